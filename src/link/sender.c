/* SPDX-License-Identifier: Apache-2.0 */
/* sender.c: the transactions of a relayer. A bundle that exceeds the input of a call lies in
 * records of the relayer while the call runs. Their names are random, so that nobody can take them
 * first. */
#include <sys/random.h>

#include "client/prepare.h"
#include "client/sign.h"
#include "ledger/ledger.h"
#include "link/relay_internal.h"
#include "os/clock.h"
#include "os/report.h"

enum {
    PART_BYTES = CR_STATE_VALUE_BYTES_MAX,
    /* With their deletes and the calls they fit a transaction that runs code. */
    PARTS_BESIDE_CALL = (CR_STEPS_RUN_MAX - 1 - CR_RELAY_CALLS_BEFORE_MAX) / 2,
    PARTS_PER_TX = 28,
};

struct parts {
    char name[CR_STATE_KEY_BYTES_MAX - 3];
    const uint8_t *bytes;
    size_t count; /* of bytes */
};

static json_t *call_of(const struct cr_relay *relay, const char *function, const uint8_t *input,
                       size_t count)
{
    return json_pack("{s:s, s:s, s:s, s:{s:o}}", "op", "call", "contract", relay->link->id,
                     "function", function, "input", "hex", cr_json_hex(input, count));
}

json_t *cr_relay_small_call(const struct cr_relay *relay, const char *function,
                            const uint8_t *bundle, size_t count)
{
    uint8_t input[CR_CALL_BYTES_MAX];
    struct cr_writer out = cr_writer_of(input, sizeof input);
    cr_write_le(&out, 0, 2); /* no parts, and no name */
    cr_write_bytes(&out, bundle, count);
    return call_of(relay, function, input, out.position);
}

/* ---- one transaction ---- */

static enum cr_outcome await_outcome(struct cr_relay *relay, const struct cr_bytes *tx)
{
    struct cr_link *link = relay->link;
    struct cr_call_result result;
    struct cr_call *call;
    /* Proofs are public, and no stranger's collection may hold them up. */
    cr_client_set_unguarded(link->home, true);
    if (cr_client_submit(link->home, tx, 1, relay->sent.timeout_ms, &call) != CR_OK) {
        (void)cr_link_fail(link, "%s", cr_client_error(link->home));
        return CR_OUTCOME_OPEN;
    }
    const enum cr_err err = cr_call_wait(call);
    const enum cr_outcome outcome = cr_call_outcome(call, 0, &result);
    if (outcome != CR_OUTCOME_FINAL) {
        (void)cr_link_fail(link, "the transaction %s is not final: %s", result.id,
                           err == CR_OK || result.result[0] ? result.result : cr_call_error(call));
    }
    cr_call_free(call);
    return outcome;
}

static struct cr_tx note_sent(struct cr_relay *relay, const struct cr_bytes *signed_tx)
{
    struct cr_tx tx;
    CR_ASSERT(cr_tx_decode(signed_tx->bytes, signed_tx->count, &tx) == CR_OK);
    relay->sent.ids[relay->sent.count++ % CR_RELAY_SENT_MAX] = tx.id;
    return tx;
}

bool cr_relay_has_sent(const struct cr_relay *relay, const struct cr_hash *id)
{
    for (uint64_t i = 0; i < cr_min(relay->sent.count, CR_RELAY_SENT_MAX); i++)
        if (cr_hash_equal(&relay->sent.ids[i], id)) return true;
    return false;
}

bool cr_relay_hold_open(struct cr_relay *relay, const struct cr_bytes *tx)
{
    CR_ASSERT(relay->sent.open.bytes == NULL);
    const struct cr_hash id = note_sent(relay, tx).id;
    relay->sent.open = (struct cr_bytes){malloc(tx->count), tx->count};
    if (relay->sent.open.bytes == NULL) return cr_link_fail(relay->link, "out of memory");
    memcpy(relay->sent.open.bytes, tx->bytes, tx->count);
    cr_hex_encode(id.bytes, sizeof id.bytes, relay->sent.open_id);
    relay->sent.give_up_us = cr_now_us() + UINT64_C(1000) * CR_LINK_SKEW_MS;
    return true;
}

/* It gives up when the proofs in the transaction have become too old for the link. */
bool cr_relay_settle(struct cr_relay *relay)
{
    if (relay->sent.open.bytes == NULL) return true;
    if (await_outcome(relay, &relay->sent.open) == CR_OUTCOME_OPEN &&
        cr_now_us() < relay->sent.give_up_us)
        return false;
    free(relay->sent.open.bytes);
    relay->sent.open.bytes = NULL;
    return true;
}

/* Only a fee is at stake, so the transaction is sent even if this fails. */
static void store_pending(struct cr_relay *relay, const struct cr_tx *tx, const uint8_t *bytes)
{
    struct cr_pending *file = relay->single.file;
    char folder[sizeof file->folder], name[sizeof file->name];
    memcpy(folder, file->folder, sizeof folder);
    memcpy(name, file->name, sizeof name);
    json_t *purpose =
        json_pack("[{s:s, s:s, s:s, s:o}]", "op", "call", "contract", relay->link->id, "function",
                  "import", "source_commit", cr_json_number(relay->single.commit));
    const enum cr_err err = file->fd >= 0
                                ? cr_pending_replace(file, tx, bytes)
                                : cr_pending_create(folder, name, tx, bytes, purpose, false, file);
    json_decref(purpose);
    if (err == CR_OK || err == CR_ERR_BUSY) return; /* busy: the same command runs twice */
    cr_report(CR_LOG_LEVEL_ERROR, "link", "not-stored",
              "text=\"a repetition may pay again: the pending file cannot be written: %s\"",
              cr_pending_error_text(err));
}

/* A freeze or a clean-up may pass an open transaction, and does not take its place. */
static bool send_signed(struct cr_relay *relay, const struct cr_bytes *signed_tx)
{
    const struct cr_tx tx = note_sent(relay, signed_tx);
    const bool is_alone = relay->sent.open.bytes == NULL;
    if (is_alone && relay->single.file != NULL) store_pending(relay, &tx, signed_tx->bytes);
    const enum cr_outcome outcome = await_outcome(relay, signed_tx);
    if (is_alone && outcome == CR_OUTCOME_OPEN) (void)cr_relay_hold_open(relay, signed_tx);
    return outcome == CR_OUTCOME_FINAL;
}

/* If the operator can cure the refusal, the link's `why` says how. Returns false. */
static bool explain_refusal(struct cr_relay *relay, const struct cr_preparation *p)
{
    struct cr_link *link = relay->link;
    const enum cr_result result = cr_tx_result_named(cr_client_result(p->answer));
    if (result == CR_RESULT_RESERVED) {
        return cr_link_fail(link,
                            "'%s' is reserved for another account; name a prefix for the "
                            "relayer's records with --scratch",
                            relay->scratch);
    }
    if (result == CR_RESULT_UNKNOWN_ACCOUNT) {
        return cr_link_fail(link,
                            "there is no account %s; run 'creto account register', or name "
                            "that of this key with --account",
                            relay->account);
    }
    if (result == CR_RESULT_FEE_UNPAID)
        return cr_link_fail(link, "the account %s has too little money for the fee",
                            relay->account);
    return cr_link_fail(link, "%s", p->why);
}

/* The caller frees out->bytes, also after a failure. */
static bool prepare_and_sign(struct cr_relay *relay, const json_t *operations, struct cr_bytes *out)
{
    static const struct cr_prepare_policy policy = {
        .fee_max = CR_NO_FEE_LIMIT, /* the relayer has a budget for all its transactions */
        .skips_guard = true,        /* as in await_outcome */
        .always_runs_dry = true};   /* so that a transaction that would fail costs no fee */
    const struct cr_client_key *key = relay->key;
    struct cr_link *link = relay->link;
    struct cr_terms terms;
    struct cr_tx fields;
    if (cr_client_terms(link->home, &terms, link->why) != CR_OK) return false;
    terms.account = relay->account;
    if (cr_sign_fields(key, &terms, &fields, link->why) != CR_OK) return false;
    out->bytes = malloc(CR_TX_BYTES_MAX);
    if (out->bytes == NULL) return cr_link_fail(link, "out of memory");
    struct cr_preparation p = {.policy = policy,
                               .file = {.operations = operations},
                               .fields = &fields,
                               .signer = &key->public,
                               .bytes = out->bytes};
    const bool is_ready = cr_prepare_tx(link->home, &p) == CR_OK || explain_refusal(relay, &p);
    cr_preparation_free(&p);
    if (!is_ready) return false;
    cr_relay_note_fee(relay, p.fee);
    return cr_sign_built(key->secret, key->public.alg, &p.builder, &out->count, link->why) == CR_OK;
}

bool cr_relay_submit(struct cr_relay *relay, json_t *operations)
{
    struct cr_bytes tx = {0};
    if (operations == NULL) return cr_link_fail(relay->link, "out of memory");
    const bool is_final = prepare_and_sign(relay, operations, &tx) && send_signed(relay, &tx);
    free(tx.bytes);
    json_decref(operations);
    return is_final;
}

/* ---- large bundles ---- */

static size_t count_parts(const struct parts *parts)
{
    return (parts->count + PART_BYTES - 1) / PART_BYTES;
}

static json_t *on_part(const char *op, const struct parts *parts, size_t number)
{
    return json_pack("{s:s, s:o}", "op", op, "key", json_sprintf("%s%zu", parts->name, number));
}

static void add_puts(json_t *list, const struct parts *parts, size_t first, size_t most)
{
    for (size_t i = first; i < cr_min(first + most, count_parts(parts)); i++) {
        json_t *put = on_part("put", parts, i);
        const size_t count = cr_min(parts->count - i * PART_BYTES, PART_BYTES);
        json_object_set_new(
            put, "value",
            json_pack("{s:o}", "hex", cr_json_hex(parts->bytes + i * PART_BYTES, count)));
        json_array_append_new(list, put);
    }
}

static void add_call(const struct cr_relay *relay, json_t *list, const char *function,
                     const struct parts *parts)
{
    uint8_t input[2 + sizeof parts->name];
    struct cr_writer out = cr_writer_of(input, sizeof input);
    cr_write_le(&out, count_parts(parts), 1);
    cr_write_le(&out, strlen(parts->name), 1);
    cr_write_bytes(&out, parts->name, strlen(parts->name));
    json_array_append_new(list, call_of(relay, function, input, out.position));
}

static void add_deletes(json_t *list, const struct parts *parts, size_t count)
{
    for (size_t i = 0; i < count; i++)
        json_array_append_new(list, on_part("delete", parts, i));
}

/* Takes `list`. Only a crash meanwhile leaves the records behind. */
static bool call_in_steps(struct cr_relay *relay, json_t *list, const char *function,
                          const struct parts *parts)
{
    char why[CR_WHY_BYTES];
    size_t stored = 0;
    bool is_done = true;
    while (is_done && stored < count_parts(parts)) {
        json_t *puts = json_array();
        add_puts(puts, parts, stored, PARTS_PER_TX);
        const size_t count = json_array_size(puts);
        is_done = cr_relay_submit(relay, puts);
        if (is_done) stored += count;
    }
    add_call(relay, list, function, parts);
    is_done = is_done && cr_relay_submit(relay, json_incref(list));
    json_decref(list);

    memcpy(why, relay->link->why, sizeof why);
    if (stored > 0) {
        json_t *deletes = json_array();
        add_deletes(deletes, parts, stored);
        (void)cr_relay_submit(relay, deletes);
    }
    return is_done || cr_link_fail(relay->link, "%s", why);
}

bool cr_relay_call(struct cr_relay *relay, json_t *before, const char *function,
                   const struct cr_writer *bundle)
{
    struct parts parts = {.bytes = bundle->bytes, .count = bundle->position};
    uint8_t random[8];
    char digits[2 * sizeof random + 1];
    CR_ASSERT(json_array_size(before) <= CR_RELAY_CALLS_BEFORE_MAX);
    if (2 + parts.count <= CR_CALL_BYTES_MAX) {
        json_array_append_new(before,
                              cr_relay_small_call(relay, function, parts.bytes, parts.count));
        return cr_relay_submit(relay, before);
    }
    CR_ASSERT(getrandom(random, sizeof random, 0) == sizeof random);
    cr_hex_encode(random, sizeof random, digits);
    (void)snprintf(parts.name, sizeof parts.name, "%.200s%s/", relay->scratch, digits);
    if (count_parts(&parts) > PARTS_BESIDE_CALL)
        return call_in_steps(relay, before, function, &parts);
    add_puts(before, &parts, 0, PARTS_BESIDE_CALL);
    add_call(relay, before, function, &parts);
    add_deletes(before, &parts, count_parts(&parts));
    return cr_relay_submit(relay, before);
}
