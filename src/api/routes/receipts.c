/* SPDX-License-Identifier: Apache-2.0 */
/* receipts.c: receipts of transactions, records and balances, and the keys that sign them. */
#include <stdlib.h>

#include "api/routes/tlog.h"
#include "receipt/receipt.h"

enum {
    KEYS_PER_PAGE = 32,  /* a page ends with the seat that reaches this ... */
    KEYS_MAX = 256,      /* ... or within it */
    CURSOR_SEATS = 1000, /* `next` is a seat, plus this for each of its keys that was sent */
};

static enum cr_served await_quorum(struct cr_request *request)
{
    static const char text[] = "{\"state\":\"unsigned\",\"detail\":\"no quorum has signed a tree "
                               "head with it yet; ask again\"}\n";
    if (cr_request_await(request, CR_SIGNED_WAIT_S)) return CR_SERVED;
    const struct cr_answer answer = {.status = CR_HTTP_ACCEPTED,
                                     .headers = {{"Retry-After", "1"}},
                                     .headers_count = 1,
                                     .body = strdup(text),
                                     .body_count = strlen(text)};
    return cr_answer_with(request, &answer, "application/json");
}

static enum cr_served answer_receipt(struct cr_request *request,
                                     const struct cr_receipt_claim *claim,
                                     const struct cr_signed_head *head)
{
    const size_t max = CR_RECEIPT_BYTES_MAX - CR_NOTE_BYTES_MAX + head->count;
    struct cr_writer out = cr_writer_of(malloc(max), max);
    if (!out.bytes) return CR_NOT_SERVED;
    cr_receipt_claim_write(&out, claim);
    cr_write_bytes(&out, head->note, head->count);
    const struct cr_answer answer = {
        .status = CR_HTTP_OK, .body = (char *)out.bytes, .body_count = out.position};
    return cr_answer_with(request, &answer, CR_TEXT_TYPE);
}

/* ---- GET /v1/transactions/{id}/receipt ---- */

struct of_tx {
    struct cr_hash id;
    struct cr_tx_row row;
    struct cr_signed_head *head;
    struct cr_receipt_claim claim;
};

/* What would not verify is not sent. */
static enum cr_err prove_tx(struct cr_leaves *leaves, void *context)
{
    struct of_tx *t = context;
    const struct cr_summary *tree = &t->head->summary;
    struct cr_history_item item;
    struct cr_tlog before;
    uint8_t leaf[CR_TLOG_LEAF_BYTES];
    enum cr_err err = cr_leaves_find(
        leaves, (struct cr_place){t->row.commit_index, t->row.position}, &before, &item);
    if (err != CR_OK) return err;
    if (!cr_hash_equal(&item.tx.id, &t->id) || before.size >= tree->log_size)
        return CR_ERR_MISMATCH;
    cr_history_item_leaf(&item, leaf);
    cr_receipt_claim_tx(&t->claim, leaf, &item.tx, item.ops, item.trace);
    err = cr_leaves_prove(leaves, &before, tree->log_size, &t->claim.path);
    if (err != CR_OK) return err;
    const struct cr_hash hash = cr_tlog_hash_leaf(leaf, sizeof leaf);
    return cr_tlog_includes(&tree->log_root, tree->log_size, hash, &t->claim.path)
               ? CR_OK
               : CR_ERR_MISMATCH;
}

enum cr_served cr_serve_tx_receipt(struct cr_request *request)
{
    const struct cr_api_backend *backend = &request->api->config.backend;
    struct of_tx t;
    enum cr_served served;
    if (!cr_param_id_between(request, "/v1/transactions/", "/receipt", &t.id))
        return cr_answer_malformed(request, "a transaction id is 64 hexadecimal digits");
    if (!cr_tlog_newest(request, &(struct cr_summary){0}, &served) ||
        !cr_read_outcome(request, &t.id, &t.row, &served))
        return served;
    if (t.row.ops_results_count == 0)
        return cr_answer_missing(request, "no-proof",
                                 "the transaction was not executed, so it has no receipt");
    cr_request_listen(request, CR_NEWS_SIGNED);
    t.head = backend->find_signed(backend->context, CR_TREE_OF_LOG, 0);
    if (t.head && t.head->summary.index >= t.row.commit_index) {
        const enum cr_err err = cr_tlog_read(request, prove_tx, &t);
        served = err == CR_OK ? answer_receipt(request, &t.claim, t.head)
                              : cr_tlog_fail(request, err, t.row.commit_index);
    } else {
        (void)backend->want_signed(backend->context, CR_TREE_OF_LOG, NULL);
        served = await_quorum(request);
    }
    free(t.head);
    return served;
}

/* ---- GET /v1/receipts/{key}, /v1/accounts/{id}/receipt, /v1/contracts/{id}/receipt ---- */

/* The state keeps no old roots. So the proof comes first, and then its commit is signed. */
struct of_entry {
    bool is_proven, exists;
    struct cr_summary summary;
    struct cr_receipt_claim claim;
};

static bool prove_entry(struct cr_request *request, struct cr_receipt_entry entry,
                        struct of_entry *r)
{
    const struct cr_hash key = cr_entry_key(entry.kind, entry.name.bytes, entry.name.count);
    const struct cr_state *state = cr_state_reader_state(request->reader);
    uint8_t proof[CR_STATE_PROOF_BYTES_MAX];
    struct cr_ledger_head head;
    if (!cr_read_begin(request)) return false;
    r->exists = state->get(state->context, &key, &entry.bytes);
    if (!r->exists) entry.bytes.count = 0;
    entry.proof = (struct cr_state_value){
        proof, (uint32_t)cr_state_reader_prove(request->reader, &key, proof)};
    r->is_proven = entry.proof.count > 0 && cr_state_reader_head(request->reader, &head) &&
                   cr_summary_of(&head, &r->summary);
    if (r->is_proven) cr_receipt_claim_entry(&r->claim, &r->summary, &entry);
    return cr_read_end(request) && r->is_proven;
}

static enum cr_served serve_entry(struct cr_request *request, struct cr_receipt_entry entry)
{
    const struct cr_api_backend *backend = &request->api->config.backend;
    enum cr_served served;
    if (!cr_tlog_newest(request, &(struct cr_summary){0}, &served)) return served;
    if (!request->progress) request->progress = calloc(1, sizeof(struct of_entry));
    struct of_entry *r = request->progress;
    if (!r || (!r->is_proven && !prove_entry(request, entry, r))) return CR_NOT_SERVED;
    if (entry.kind == CR_ENTRY_ACCOUNT && !r->exists)
        return cr_answer_missing(request, "unknown-account", "there is no such account");
    if ((int)entry.kind == CR_ENTRY_CONTRACT && !r->exists)
        return cr_answer_missing(request, "no-such-contract", "there is no contract with this id");
    cr_request_listen(request, CR_NEWS_SIGNED);
    struct cr_signed_head *head =
        backend->find_signed(backend->context, CR_TREE_OF_STATE, r->summary.index);
    /* Those that have to wait for another commit prove again, together, and share the next one. */
    if (!head) r->is_proven = backend->want_signed(backend->context, CR_TREE_OF_STATE, &r->summary);
    served = head ? answer_receipt(request, &r->claim, head) : await_quorum(request);
    free(head);
    return served;
}

enum cr_served cr_serve_record_receipt(struct cr_request *request)
{
    struct cr_state_value name;
    if (!cr_param_key(request, "/v1/receipts/", &name))
        return cr_answer_malformed(request, CR_KEY_FORM);
    return serve_entry(request, (struct cr_receipt_entry){.kind = CR_ENTRY_RECORD, .name = name});
}

enum cr_served cr_serve_balance_receipt(struct cr_request *request)
{
    struct cr_hash id;
    if (!cr_param_id_between(request, "/v1/accounts/", "/receipt", &id))
        return cr_answer_malformed(request, "an account id is 64 hexadecimal digits");
    return serve_entry(request, (struct cr_receipt_entry){.kind = CR_ENTRY_ACCOUNT,
                                                          .name = {id.bytes, sizeof id}});
}

enum cr_served cr_serve_contract_receipt(struct cr_request *request)
{
    struct cr_hash id;
    if (!cr_param_id_between(request, "/v1/contracts/", "/receipt", &id))
        return cr_answer_malformed(request, "a contract id is 64 hexadecimal digits");
    return serve_entry(request,
                       (struct cr_receipt_entry){.kind = (enum cr_entry_kind)CR_ENTRY_CONTRACT,
                                                 .name = {id.bytes, sizeof id}});
}

/* ---- GET /v1/tlog/state ---- */

/* Renews the receipt of a record, whose proof the client has kept. */
enum cr_served cr_serve_state_head(struct cr_request *request)
{
    const struct cr_api_backend *backend = &request->api->config.backend;
    struct cr_param given = {.name = "summary"};
    uint8_t bytes[CR_SUMMARY_BYTES];
    struct cr_summary summary, newest;
    enum cr_served served;
    if (!cr_request_params(request, &given, 1) || !given.text ||
        cr_hex_decode(given.text, given.count, bytes, sizeof bytes) != CR_OK ||
        cr_summary_decode(bytes, sizeof bytes, &summary) != CR_OK)
        return cr_answer_malformed(request, "the only parameter is 'summary', in hexadecimal");
    if (!cr_tlog_newest(request, &newest, &served)) return served;
    if (summary.index > newest.index)
        return cr_answer_missing(request, "no-proof", "this node has not executed that commit");
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    const struct cr_hash ours =
        cr_history_effects(backend->history, request->reader, summary.index);
    const struct cr_hash theirs = cr_summary_digest(&summary);
    if (!cr_read_end(request)) return CR_NOT_SERVED;
    if (cr_hash_is_zero(&ours)) return cr_answer_lost(request, summary.index);
    if (!cr_hash_equal(&ours, &theirs)) {
        const struct cr_problem problem = {.status = CR_HTTP_CONFLICT,
                                           .label = "other-history",
                                           .title = "Another history",
                                           .outcome = "definite"};
        return cr_answer_problem(request, &problem, "that commit has another summary here");
    }
    cr_request_listen(request, CR_NEWS_SIGNED);
    struct cr_signed_head *head =
        backend->find_signed(backend->context, CR_TREE_OF_STATE, summary.index);
    if (!head) (void)backend->want_signed(backend->context, CR_TREE_OF_STATE, &summary);
    served = head ? cr_answer_text(request, CR_HTTP_OK, CR_TEXT_TYPE, (const char *)head->note,
                                   head->count)
                  : await_quorum(request);
    free(head);
    return served;
}

/* ---- GET /v1/cosigners ---- */

static json_t *key_json(uint64_t seat, const struct cr_endorsement *e)
{
    return json_pack("{s:i, s:o, s:o, s:o, s:o}", "seat", (int)seat, "era",
                     cr_json_number(cr_load_le(e->era, sizeof e->era)), "key",
                     cr_json_hex(e->key, sizeof e->key), "consensus_key",
                     cr_json_hex(e->consensus_key, sizeof e->consensus_key), "signature",
                     cr_json_hex(e->signature, sizeof e->signature));
}

/* Adds the keys of a seat, without its first `skip` ones. Returns where to go on. */
static uint64_t add_keys(struct cr_epochs *epochs, uint64_t seat, uint64_t skip, json_t *list)
{
    struct cr_kept_key key;
    uint64_t seen = 0;
    for (uint32_t number = 0; number < cr_epochs_keys_count(epochs); number++) {
        if (cr_epochs_key_seat(epochs, number) != seat || seen++ < skip) continue;
        if (json_array_size(list) == KEYS_MAX) return seat + (seen - 1) * CURSOR_SEATS;
        if (cr_epochs_get_key(epochs, number, &key))
            json_array_append_new(list, key_json(seat, &key.endorsement));
    }
    return seat + 1;
}

enum cr_served cr_serve_cosigners(struct cr_request *request)
{
    struct cr_param from = {.name = "from"};
    uint64_t next = 0;
    enum cr_served served;
    if (!cr_request_params(request, &from, 1) ||
        (from.text && !cr_param_number(from.text, from.count, INT64_MAX, &next)))
        return cr_answer_malformed(request,
                                   "the only parameter is 'from', the 'next' of an answer");
    if (!cr_tlog_newest(request, &(struct cr_summary){0}, &served)) return served;
    json_t *list = json_array();
    while (next % CURSOR_SEATS < CR_VALIDATORS_MAX && json_array_size(list) < KEYS_PER_PAGE)
        next = add_keys(request->api->config.backend.epochs, next % CURSOR_SEATS,
                        next / CURSOR_SEATS, list);
    return cr_answer_json(
        request, CR_HTTP_OK,
        json_pack("{s:o, s:o*}", "cosigners", list, "next",
                  next % CURSOR_SEATS < CR_VALIDATORS_MAX ? cr_json_number(next) : NULL));
}
