/* SPDX-License-Identifier: Apache-2.0 */
/* submit_once.c: cr_client_submit_once, which performs the actions of pay_once.h on one pending
 * file for each idempotency key. */
#include <stdlib.h>
#include <string.h>

#include "client/ask.h"
#include "client/fate.h"
#include "client/pending.h"
#include "client/prepare.h"
#include "client/sign.h"
#include "os/clock.h"

enum { KEY_BYTES_MAX = 255 };

struct run {
    struct cr_client *client;
    const struct cr_client_key *key;
    const struct cr_keyed_request *request;
    char *why;
    uint64_t deadline_us;
    json_t *operations;
    struct cr_tx_file file;
    struct cr_terms terms;
    struct cr_client_chain chain;
    char name[CR_PENDING_NAME_BYTES];
    struct cr_pending pending;
    struct cr_pay pay;
    struct cr_delivery_end end;
    struct cr_tx fields, tx;
    uint8_t bytes[CR_TX_BYTES_MAX]; /* of `tx` */
};

static enum cr_err explain_file(const struct run *r, enum cr_err err)
{
    if (err == CR_OK) return CR_OK;
    if (err == CR_ERR_BUSY)
        return cr_client_fail(r->why, err, "another call has this idempotency key now; try again");
    return cr_client_fail(r->why, err == CR_ERR_CORRUPT ? err : CR_ERR_IO, "%s/%s: %s; %s",
                          r->request->folder, r->name, cr_pending_error_text(err),
                          err == CR_ERR_CORRUPT
                              ? "find out whether it was executed before you remove this file"
                              : "the folder must exist and be writable");
}

/* ---- before the first action ---- */

/* A node that is not ready, or stale, may have missed a recovery. cr_read shows no headers. */
static enum cr_err read_chain(struct run *r)
{
    enum cr_err err = cr_client_terms(r->client, &r->terms, r->why);
    if (err != CR_OK) return err == CR_ERR_PERMISSION ? err : CR_ERR_UNAVAILABLE;
    r->terms.account = r->request->account;
    struct cr_call *call = cr_ask(r->client, &cr_status_question);
    if (call == NULL) return cr_client_fail(r->why, CR_ERR_FULL, "out of memory");
    const bool is_answered = cr_call_wait(call) == CR_OK;
    json_t *status = is_answered ? cr_call_parse(&call->reply) : NULL;
    const bool is_current = is_answered && cr_client_chain_read(status, &r->chain) &&
                            json_is_true(json_object_get(status, "ready")) &&
                            !cr_pool_reply_staleness(&call->reply);
    if (!is_current) {
        err = cr_client_fail(r->why, CR_ERR_UNAVAILABLE, "%s",
                             is_answered ? "no node is ready; try again" : cr_call_error(call));
    }
    json_decref(status);
    cr_call_free(call);
    return err;
}

static enum cr_err name_entry(struct run *r)
{
    const char *key = r->request->idempotency_key;
    const struct cr_hash hash = cr_hash_of(key, strlen(key));
    const enum cr_err err = cr_sign_fields(r->key, &r->terms, &r->fields, r->why);
    if (err != CR_OK) return err;
    json_t *no_operations = json_array();
    if (no_operations == NULL) return cr_client_fail(r->why, CR_ERR_FULL, "out of memory");
    memcpy(r->fields.client_id, hash.bytes, sizeof r->fields.client_id);
    cr_pending_name(&r->fields, key, no_operations, r->name);
    json_decref(no_operations);
    cr_pending_sweep(r->request->folder, hash.bytes[0]);
    return CR_OK;
}

/* Of the operations in their binary form, so that their spelling does not matter. */
static bool hash_request(struct run *r, const json_t *root, struct cr_hash *out)
{
    struct cr_tx_file_failure failure;
    struct cr_tx_file file;
    if (cr_tx_file_read(root, &file, &failure) != CR_OK) return false;
    json_t *list = cr_fuel_add(&file, NULL);
    file.operations = list;
    const bool is_hashed = list && cr_sign_hash_operations(&file, &r->key->public, r->bytes, out);
    json_decref(list);
    return is_hashed;
}

static enum cr_err open_entry(struct run *r)
{
    struct cr_hash stored, given;
    if (!hash_request(r, r->operations, &given))
        return cr_client_fail(r->why, CR_ERR_MALFORMED, "the operations do not fit a transaction");
    const enum cr_err err = cr_pending_open(r->request->folder, r->name, &r->pending);
    if (err == CR_ERR_NOT_FOUND) return CR_OK;
    if (err != CR_OK) return explain_file(r, err);
    if (!hash_request(r, json_object_get(r->pending.json, "operations"), &stored))
        return explain_file(r, CR_ERR_CORRUPT);
    if (!cr_hash_equal(&stored, &given)) {
        return cr_client_fail(
            r->why, CR_ERR_EXISTS,
            "this idempotency key was used for other operations; nothing was sent now");
    }
    r->pay.entry = cr_pending_entry(&r->pending.tx, r->pending.json);
    return cr_sign_again(r->key->secret, r->key->public.alg, &r->pending.tx, r->bytes, &r->tx,
                         r->why);
}

/* ---- the actions ---- */

static enum cr_err sign_request(struct run *r)
{
    struct cr_preparation p = {.policy = {.fee_max = CR_NO_FEE_LIMIT},
                               .file = r->file,
                               .fields = &r->fields,
                               .signer = &r->key->public,
                               .bytes = r->bytes};
    size_t count = 0;
    enum cr_err err = cr_prepare_tx(r->client, &p);
    cr_preparation_free(&p);
    if (err != CR_OK) return cr_client_fail(r->why, err, "%s", p.why);
    err = cr_sign_built(r->key->secret, r->key->public.alg, &p.builder, &count, r->why);
    if (err != CR_OK) return err;
    CR_ASSERT(cr_tx_decode(r->bytes, count, &r->tx) == CR_OK); /* the guard has decoded it */
    r->pay.entry = cr_pending_entry(&r->tx, NULL);
    return CR_OK;
}

static enum cr_err store_entry(struct run *r)
{
    if (r->pending.fd >= 0) return cr_pending_replace(&r->pending, &r->tx, r->bytes);
    return cr_pending_create(r->request->folder, r->name, &r->tx, r->bytes, r->operations, true,
                             &r->pending);
}

/* A refusal is reported as an open outcome, so it may end the call even after an earlier run. */
static void send_entry(struct run *r)
{
    const struct cr_parcel parcel = cr_parcel_of(&r->tx, r->bytes, r->tx.bytes_count);
    const struct cr_delivery_order order = {
        .parcels = &parcel, .count = 1, .deadline_us = r->deadline_us};
    json_decref(r->end.item);
    cr_deliver(r->client, &order, &r->end);
    r->pay.answer = cr_fate_of(&r->end, r->tx.valid_until_commit, &r->chain);
    r->pay.is_unconfirmed = r->end.is_unconfirmed;
}

static enum cr_err report_outcome(struct run *r, struct cr_keyed_result *out)
{
    (void)snprintf(out->overruled, sizeof out->overruled, "%s", r->end.overruled);
    cr_pending_apply_verdict(&r->pending, r->pay.verdict, &r->end);
    const json_t *item = r->end.item;
    struct cr_call_result *tx = &out->transaction;
    cr_hex_encode(r->tx.id.bytes, CR_HASH_BYTES, tx->id);
    (void)snprintf(tx->result, sizeof tx->result, "%s", cr_client_result(item));
    if (r->end.delivery != CR_DELIVERY_FINAL && r->end.delivery != CR_DELIVERY_REJECTED) {
        return cr_client_fail(r->why, r->end.is_denied ? CR_ERR_PERMISSION : CR_ERR_UNAVAILABLE,
                              "there is no outcome yet (%s); repeat the call with the same key",
                              r->end.text[0] != 0 ? r->end.text : cr_client_text(item, "state"));
    }
    out->json = json_dumps(item, JSON_COMPACT);
    if (out->json == NULL) return cr_client_fail(r->why, CR_ERR_FULL, "out of memory");
    out->outcome = r->end.delivery == CR_DELIVERY_FINAL ? CR_OUTCOME_FINAL : CR_OUTCOME_REJECTED;
    tx->commit_index = cr_client_number(item, "commit_index");
    tx->position = (uint32_t)cr_client_number(item, "position");
    tx->operations_failed = cr_client_count_failed(item);
    (void)snprintf(r->why, CR_WHY_BYTES, "%s", r->end.is_unconfirmed ? r->end.text : "");
    return CR_OK;
}

static enum cr_err perform_actions(struct run *r, struct cr_keyed_result *out)
{
    struct cr_pay *pay = &r->pay;
    enum cr_err err = CR_OK;
    pay->era = r->chain.era;
    pay->height = r->chain.commit_index;
    while (err == CR_OK) {
        switch (cr_pay_next(pay)) {
        case CR_PAY_SIGN: err = sign_request(r); break;
        case CR_PAY_STORE: err = explain_file(r, store_entry(r)); break;
        case CR_PAY_SEND: send_entry(r); break;
        case CR_PAY_ASK_KEPT: pay->kept_commit = cr_fate_ask_kept(r->client, pay->entry.era); break;
        case CR_PAY_STORE_OUTCOME:
            err = explain_file(r, cr_pending_keep_outcome(&r->pending, r->end.item, pay->era));
            break;
        case CR_PAY_REPORT: err = report_outcome(r, out); break;
        case CR_PAY_DONE: return CR_OK;
        case CR_PAY_BEGIN:
        case CR_PAY_FORGET: CR_UNREACHABLE();
        }
    }
    return err;
}

enum cr_err cr_client_submit_once(struct cr_client *client, const struct cr_client_key *key,
                                  const struct cr_keyed_request *request,
                                  struct cr_keyed_result *out, char why[CR_WHY_BYTES])
{
    const size_t key_bytes = request->idempotency_key ? strlen(request->idempotency_key) : 0;
    const uint64_t timeout_us = request->timeout_ms * UINT64_C(1000);
    *out = (struct cr_keyed_result){.outcome = CR_OUTCOME_OPEN};
    if (!request->folder || request->folder[0] == 0 || !request->operations || key_bytes == 0 ||
        key_bytes > KEY_BYTES_MAX) {
        return cr_client_fail(
            why, CR_ERR_MALFORMED,
            "a request needs a folder, operations, and an idempotency key of 1 to 255 bytes");
    }
    if (!cr_pool_suffices(&client->pool, false))
        return cr_client_fail(why, CR_ERR_CONFIG, "the client has too few nodes: add one");
    struct run *r = calloc(1, sizeof *r);
    if (r == NULL) return cr_client_fail(why, CR_ERR_FULL, "out of memory");
    r->client = client;
    r->key = key;
    r->request = request;
    r->why = why;
    r->deadline_us = timeout_us > 0 ? cr_now_us() + timeout_us : UINT64_MAX;
    r->pending.fd = -1;

    enum cr_err err = cr_sign_parse(request->operations, &r->operations, &r->file, why);
    if (err == CR_OK) err = read_chain(r);
    if (err == CR_OK) err = name_entry(r);
    if (err == CR_OK) err = open_entry(r);
    if (err == CR_OK) err = perform_actions(r, out);
    cr_pending_close(&r->pending);
    json_decref(r->end.item);
    json_decref(r->operations);
    free(r);
    return err;
}
