/* SPDX-License-Identifier: Apache-2.0 */
/* write.c: signs, submits and judges a write in one call (docs/spec/client-rules.md, Writing
 * in one call). */
#include <stdlib.h>
#include <string.h>

#include "client/deliver.h"
#include "client/once.h"
#include "client/prepare.h"
#include "client/sign.h"
#include "client/withdrawal.h"
#include "os/clock.h"
#include "json/value.h"

enum { TIMEOUT_MS_PRESET = 30000, OPERATIONS_OF_ONCE = 2 };

struct run {
    struct cr_client *client;
    const struct cr_client_key *key;
    struct cr_written *out;
    struct cr_record_key once; /* empty: there is none */
    uint32_t timeout_ms;
    json_t *operations; /* with those of `once` */
    size_t once_index;  /* of the first of these */
    struct cr_bytes tx;
    char why[CR_WHY_BYTES];
};

static bool has_once(const struct run *r)
{
    return r->once.count > 0;
}

static const char *name_at(const struct run *r, size_t index)
{
    return cr_client_text(json_array_get(r->operations, index), "op");
}

/* ---- signing ---- */

static enum cr_err read_options(struct run *r, const struct cr_write_options *options)
{
    r->timeout_ms = options && options->timeout_ms > 0 ? options->timeout_ms : TIMEOUT_MS_PRESET;
    if (!options || !options->once) return CR_OK;
    r->once.count = strlen(options->once);
    if (r->once.count == 0 || r->once.count > sizeof r->once.bytes)
        return cr_client_fail(r->why, CR_ERR_MALFORMED, "the key of once has 1 to %zu bytes",
                              sizeof r->once.bytes);
    memcpy(r->once.bytes, options->once, r->once.count);
    return CR_OK;
}

static enum cr_err read_operations(struct run *r, const char *text)
{
    struct cr_tx_file file;
    json_t *root;
    if (text == NULL) return cr_client_fail(r->why, CR_ERR_MALFORMED, "a write needs operations");
    enum cr_err err = cr_sign_parse(text, &root, &file, r->why);
    if (err == CR_OK && file.independent) {
        err = cr_client_fail(r->why, CR_ERR_MALFORMED,
                             "a write is atomic; use cr_client_submit for independent operations");
    }
    r->operations = json_array();
    for (size_t i = 0; err == CR_OK && i < cr_tx_file_count(&file); i++)
        if (json_array_append_new(r->operations, json_deep_copy(cr_tx_file_at(&file, i))) != 0)
            err = cr_client_fail(r->why, CR_ERR_FULL, "out of memory");
    json_decref(root);
    return err;
}

/* After a delete of that record, a repetition would take effect again. */
static bool deletes_once(const struct run *r)
{
    for (size_t i = 0; i < json_array_size(r->operations); i++) {
        struct cr_record_key key;
        const json_t *text = json_object_get(json_array_get(r->operations, i), "key");
        if (strcmp(name_at(r, i), "delete") == 0 &&
            cr_json_read_bytes(text, key.bytes, sizeof key.bytes, &key.count) &&
            key.count == r->once.count && memcmp(key.bytes, r->once.bytes, key.count) == 0)
            return true;
    }
    return false;
}

/* The same operations as those of the CLI's --once. A registration must stay the first. */
static enum cr_err add_once(struct run *r)
{
    if (deletes_once(r))
        return cr_client_fail(r->why, CR_ERR_MALFORMED,
                              "a write must not delete the record of once; choose another key");
    const size_t index = r->once_index = strcmp(name_at(r, 0), "register") == 0;
    json_t *key = cr_json_bytes(r->once.bytes, r->once.count);
    json_t *check = json_pack("{s:s, s:O, s:b}", "op", "check", "key", key, "absent", true);
    json_t *put = json_pack("{s:s, s:o, s:s}", "op", "put", "key", key, "value",
                            name_at(r, json_array_size(r->operations) - 1));
    const bool has_put = json_array_insert_new(r->operations, index, put) == 0;
    const bool has_check = json_array_insert_new(r->operations, index, check) == 0;
    return has_put && has_check ? CR_OK : cr_client_fail(r->why, CR_ERR_FULL, "out of memory");
}

/* It comes before the terms, because the answers to its questions show a recent height. */
static enum cr_err guard_operations(struct run *r)
{
    struct cr_preparation p = {.file.operations = r->operations,
                               .fields = &(struct cr_tx){.account = r->key->account},
                               .signer = &r->key->public,
                               .bytes = malloc(CR_TX_BYTES_MAX)};
    if (p.bytes == NULL) return cr_client_fail(r->why, CR_ERR_FULL, "out of memory");
    enum cr_err err = cr_prepare_build(&p);
    if (err == CR_OK) err = cr_prepare_guard(r->client, &p);
    free(p.bytes);
    return err == CR_OK ? CR_OK : cr_client_fail(r->why, err, "%s", p.why);
}

static enum cr_err sign_operations(struct run *r)
{
    struct cr_terms terms;
    enum cr_err err = cr_client_terms(r->client, &terms, r->why);
    if (err != CR_OK) return err;
    char *text = json_dumps(r->operations, JSON_COMPACT);
    err = text ? cr_client_sign(r->key, &terms, text, &r->tx, r->why)
               : cr_client_fail(r->why, CR_ERR_FULL, "out of memory");
    free(text);
    return err;
}

/* ---- a transaction that is not final ---- */

/* Its index in the transaction, or -1. Only a failed check comes with the outcome. */
static int32_t find_failed(struct run *r, const json_t *outcome)
{
    char path[128];
    struct cr_read read = {0};
    int32_t failed = -1;
    (void)snprintf(path, sizeof path, "/v1/transactions/%s", r->out->id);
    if (!json_object_get(outcome, "operations") && r->out->commit_index > 0 &&
        cr_read(r->client, CR_GET(path), &read) == CR_FOUND)
        outcome = read.json;
    const json_t *results = json_object_get(outcome, "operations");
    for (size_t i = 0; failed < 0 && i < json_array_size(r->operations); i++)
        if (strcmp(cr_client_word(json_array_get(results, i)), r->out->result) == 0)
            failed = (int32_t)i;
    cr_read_free(&read);
    return failed;
}

static enum cr_err reject(struct run *r, const char *culprit)
{
    return cr_client_fail(r->why, CR_ERR_REJECTED, "%s was rejected (%s), so nothing was written",
                          culprit, r->out->result);
}

static enum cr_err ask_to_repeat(struct run *r, const char *reason)
{
    return cr_client_fail(
        r->why, CR_ERR_OUTCOME_OPEN,
        "it is not known whether the write is done (%s); repeat the call with the same once",
        reason);
}

static enum cr_err explain_failure(struct run *r, const json_t *outcome)
{
    char culprit[64];
    const int32_t failed = find_failed(r, outcome), start = (int32_t)r->once_index;
    const int32_t added = has_once(r) ? OPERATIONS_OF_ONCE : 0;
    const bool is_check = strcmp(r->out->result, "check-failed") == 0;
    if (has_once(r) && is_check && (failed < 0 || failed == start))
        return ask_to_repeat(r, "the key of once was taken, but the nodes do not show its record");
    if (failed < 0) return reject(r, "the transaction");
    if (failed >= start && failed < start + added) return reject(r, "the record of once");
    r->out->operation = failed < start ? failed : failed - added;
    (void)snprintf(culprit, sizeof culprit, "operation %d, a %s,", r->out->operation,
                   name_at(r, (size_t)failed));
    return reject(r, culprit);
}

/* Completes the result if the sender has used the key. */
static enum cr_once_user find_user(struct run *r, struct cr_read *record)
{
    if (!has_once(r)) return CR_ONCE_NOBODY;
    const enum cr_once_user user = cr_once_find_user(r->client, &r->once, &r->key->account, record);
    if (user == CR_ONCE_SENDER) {
        r->out->status = CR_DONE_BEFORE;
        r->out->id[0] = 0;
        r->out->commit_index = cr_client_number(record->json, "version");
        (void)snprintf(r->out->result, sizeof r->out->result, "ok");
        if (record->warning[0]) memcpy(r->out->warning, record->warning, sizeof r->out->warning);
    }
    cr_read_free(record);
    return user;
}

static enum cr_err judge_rejection(struct run *r, const json_t *outcome)
{
    struct cr_read record;
    switch (find_user(r, &record)) {
    case CR_ONCE_NOBODY: return explain_failure(r, outcome);
    case CR_ONCE_SENDER: return CR_OK;
    case CR_ONCE_OTHER:
        (void)snprintf(r->out->result, sizeof r->out->result, "key-taken");
        return reject(r, "the key of once, which another account has written,");
    case CR_ONCE_UNREAD: return ask_to_repeat(r, record.why);
    case CR_ONCE_UNNAMED:
        return ask_to_repeat(r, "the record of once exists, but no node names its writer");
    }
    CR_UNREACHABLE();
}

/* An earlier payment can cause a refusal, by leaving no money for the fee of this transaction. */
static enum cr_err judge_open(struct run *r, const struct cr_delivery_end *end)
{
    struct cr_read record;
    const char *reason = end->text[0] != 0        ? end->text
                         : r->out->result[0] != 0 ? r->out->result
                                                  : "no result yet";
    char refusal[128];
    if (end->delivery == CR_DELIVERY_REFUSED) {
        if (find_user(r, &record) == CR_ONCE_SENDER) return CR_OK;
        (void)snprintf(refusal, sizeof refusal,
                       "the nodes refuse it with %s, so fix that cause first", r->out->result);
        reason = refusal;
    }
    if (has_once(r)) return ask_to_repeat(r, reason);
    r->out->transaction = r->tx;
    r->tx = (struct cr_bytes){0};
    return cr_client_fail(r->why, CR_ERR_OUTCOME_OPEN,
                          "the outcome of %s is not known (%s); submit the same bytes again",
                          r->out->id, reason);
}

/* ---- the call ---- */

static enum cr_err judge_call(struct run *r, const struct cr_call *call)
{
    struct cr_written *out = r->out;
    struct cr_call_result result;
    struct cr_delivery_end end;
    enum cr_err err = CR_OK;
    const enum cr_outcome outcome = cr_call_outcome(call, 0, &result);
    cr_delivery_end_of(call, 0, &end);
    memcpy(out->id, result.id, sizeof out->id);
    memcpy(out->result, result.result, sizeof out->result);
    out->commit_index = result.commit_index;
    (void)snprintf(out->warning, sizeof out->warning, "%s", cr_call_warning(call));
    (void)snprintf(out->overruled, sizeof out->overruled, "%s", cr_call_overruled(call));
    switch (outcome) {
    case CR_OUTCOME_FINAL: out->status = CR_DONE; break;
    case CR_OUTCOME_REJECTED:
    case CR_OUTCOME_EXPIRED: err = judge_rejection(r, end.item); break;
    case CR_OUTCOME_OPEN: err = judge_open(r, &end); break;
    }
    json_decref(end.item);
    return err;
}

static enum cr_err submit_signed(struct run *r)
{
    struct cr_tx tx;
    if (cr_tx_decode(r->tx.bytes, r->tx.count, &tx) != CR_OK)
        return cr_client_fail(r->why, CR_ERR_MALFORMED,
                              "the operations do not form a valid transaction");
    char warning[CR_WHY_BYTES];
    cr_withdrawal_check(r->client, &tx, warning);
    const struct cr_parcel parcel = cr_parcel_of(&tx, r->tx.bytes, r->tx.count);
    const struct cr_delivery_order order = {.parcels = &parcel,
                                            .count = 1,
                                            .deadline_us =
                                                cr_now_us() + r->timeout_ms * UINT64_C(1000)};
    struct cr_call *call = cr_delivery_start(r->client, &order);
    if (call == NULL) return cr_client_fail(r->why, CR_ERR_FULL, "out of memory");
    (void)cr_call_wait(call); /* an error leaves the outcome open */
    const enum cr_err err = judge_call(r, call);
    cr_call_free(call);
    const size_t used = strlen(r->out->warning);
    if (warning[0] != 0) {
        (void)snprintf(r->out->warning + used, sizeof r->out->warning - used, "%s%s",
                       used > 0 ? "; " : "", warning);
    }
    return err;
}

enum cr_err cr_client_write(struct cr_client *client, const struct cr_client_key *key,
                            const char *operations, const struct cr_write_options *options,
                            struct cr_written *out)
{
    struct run r = {.client = client, .key = key, .out = out};
    struct cr_call *none;
    *out = (struct cr_written){.operation = -1};
    enum cr_err err = cr_client_check_nodes(client, &none);
    if (err != CR_OK) return err;
    err = read_options(&r, options);
    if (err == CR_OK) err = read_operations(&r, operations);
    if (err == CR_OK && has_once(&r)) err = add_once(&r);
    if (err == CR_OK) err = guard_operations(&r);
    if (err == CR_OK) err = sign_operations(&r);
    if (err == CR_OK) err = submit_signed(&r);
    json_decref(r.operations);
    free(r.tx.bytes);
    if (err != CR_OK) memcpy(client->why, r.why, sizeof client->why);
    return err;
}

/* ---- single operations ---- */

/* Takes over `operation`, which is NULL if an argument is. */
static enum cr_err write_one(struct cr_client *client, const struct cr_client_key *key,
                             json_t *operation, const struct cr_write_options *options,
                             struct cr_written *out)
{
    char *text = json_dumps(operation, JSON_COMPACT);
    const enum cr_err err = cr_client_write(client, key, text, options, out);
    free(text);
    json_decref(operation);
    return err;
}

static json_t *bytes_of(const char *text)
{
    return text ? cr_json_bytes((const uint8_t *)text, strlen(text)) : NULL;
}

enum cr_err cr_client_put(struct cr_client *client, const struct cr_client_key *key,
                          const char *record_key, const char *value,
                          const struct cr_write_options *options, struct cr_written *out)
{
    json_t *put = json_pack("{s:s, s:o, s:o}", "op", "put", "key", bytes_of(record_key), "value",
                            bytes_of(value));
    return write_one(client, key, put, options, out);
}

enum cr_err cr_client_delete(struct cr_client *client, const struct cr_client_key *key,
                             const char *record_key, const struct cr_write_options *options,
                             struct cr_written *out)
{
    json_t *delete = json_pack("{s:s, s:o}", "op", "delete", "key", bytes_of(record_key));
    return write_one(client, key, delete, options, out);
}

enum cr_err cr_client_transfer(struct cr_client *client, const struct cr_client_key *key,
                               const char *to, uint64_t amount,
                               const struct cr_write_options *options, struct cr_written *out)
{
    json_t *transfer =
        json_pack("{s:s, s:s, s:I}", "op", "transfer", "to", to, "amount", (json_int_t)amount);
    return write_one(client, key, transfer, options, out);
}
