/* SPDX-License-Identifier: Apache-2.0 */
/* send.c: packs the pending rows of an import into transactions, and keeps several under way. */
#include <inttypes.h>
#include <sys/random.h>

#include "cli/pkcs11.h"
#include "cli/table/import.h"
#include "cli/tx/result.h"
#include "client/deliver.h"
#include "client/sign.h"

enum {
    WINDOW = 32,
    TIMEOUT_MS = 60 * 1000,
    /* What a row needs besides its value and its key, which it has twice; and the signature. */
    ROW_BYTES = 32 + CR_SEALED_ADDED_BYTES,
    END_BYTES = 8 + CR_SIG_BYTES_MAX,
};

/* The pending rows among those from `first` up to `end`. */
struct batch {
    uint32_t first, end, rows_count;
    uint32_t operations_before; /* that are of no row */
    struct cr_call *call;
};

struct sender {
    struct cr_import *import;
    struct cr_sheet *rows;
    uint32_t next_row, written, pending;
    uint32_t sent, settled; /* batches; those between them are under way */
    struct batch window[WINDOW];
};

/* ---- signing ---- */

static void add_check(struct cr_tx_builder *builder, struct cr_state_value key, uint64_t version)
{
    cr_tx_add(builder, &(struct cr_op){.type = CR_OP_CHECK,
                                       .key = key.bytes,
                                       .key_bytes = key.count,
                                       .amount = version,
                                       .flags = {version == 0}});
}

static int add_row(struct sender *s, const struct cr_table_row *row, struct cr_tx_builder *builder)
{
    static struct cr_row_bytes bytes;
    static uint8_t sealed[CR_STATE_VALUE_BYTES_MAX];
    struct cr_collection *collection = s->import->query.collection;
    int code = cr_sheet_read(s->rows, row, &bytes);
    struct cr_state_value value = bytes.value;
    if (code == CR_EXIT_OK && collection != NULL && !row->deletes) {
        code = cr_cli_collection_check(
            collection, cr_seal_value(collection, &s->import->account, bytes.key, value, sealed));
        value = (struct cr_state_value){sealed, value.count + CR_SEALED_ADDED_BYTES};
    }
    if (code != CR_EXIT_OK) return code;
    if (s->import->has_checks) add_check(builder, bytes.key, row->version);
    cr_tx_add(builder, &(struct cr_op){.type = row->deletes ? CR_OP_DELETE : CR_OP_PUT,
                                       .key = bytes.key.bytes,
                                       .key_bytes = bytes.key.count,
                                       .value = row->deletes ? NULL : value.bytes,
                                       .value_bytes = row->deletes ? 0 : value.count});
    return code;
}

static bool has_room(const struct cr_tx_builder *builder, const struct cr_table_row *row)
{
    const size_t bytes = ROW_BYTES + (size_t)2 * row->key_bytes + row->value_bytes + END_BYTES;
    return builder->ops_count + 2 <= CR_OPS_MAX && builder->bytes_count + bytes <= CR_TX_BYTES_MAX;
}

static int fill(struct sender *s, struct batch *batch, struct cr_tx_builder *builder)
{
    struct cr_collection *collection = s->import->query.collection;
    int code = CR_EXIT_OK;
    if (collection != NULL) {
        code = cr_cli_collection_check(collection, cr_seal_prove_head(collection, CR_SEAL_WRITER));
        add_check(builder, cr_text_value(cr_seal_key_of(collection, ".seal").text),
                  collection->current.version);
    }
    *batch = (struct batch){.first = s->next_row, .operations_before = builder->ops_count};
    for (; s->next_row < s->rows->count && code == CR_EXIT_OK; s->next_row++) {
        const struct cr_table_row *row = &s->rows->list[s->next_row];
        if (row->state != CR_TABLE_PENDING) continue;
        if (!has_room(builder, row) ||
            (batch->rows_count > 0 && batch->rows_count == s->import->rows_max))
            break;
        code = add_row(s, row, builder);
        batch->rows_count++;
    }
    batch->end = s->next_row;
    return code;
}

static int send_batch(struct sender *s)
{
    static uint8_t bytes[CR_TX_BYTES_MAX];
    struct cr_import *import = s->import;
    struct cr_client *client = import->query.urls.client;
    struct batch *batch = &s->window[s->sent % WINDOW];
    struct cr_tx fields = {.account = import->account,
                           .valid_until_commit = cr_client_valid_until(&import->chain)};
    struct cr_bytes tx = {.bytes = bytes};
    struct cr_tx_builder builder;
    struct cr_public_key public;
    char why[CR_WHY_BYTES];
    memcpy(fields.chain, import->chain.chain, sizeof fields.chain);
    CR_ASSERT(getrandom(fields.client_id, CR_TX_CLIENT_ID_BYTES, 0) == CR_TX_CLIENT_ID_BYTES);
    cr_tx_begin(&builder, bytes, sizeof bytes, &fields);
    const int code = fill(s, batch, &builder);
    if (code != CR_EXIT_OK || batch->rows_count == 0) return code;
    cr_secret_key_public(import->key, &public);
    const enum cr_err err = cr_sign_built(import->key, public.alg, &builder, &tx.count, why);
    if (err != CR_OK) return cr_cli_fail(cr_cli_exit_of_signing(err), "%s", why);
    if (cr_client_submit(client, &tx, 1, TIMEOUT_MS, &batch->call) != CR_OK)
        return cr_cli_fail(CR_EXIT_FAILED, "%s", cr_client_error(client));
    cr_client_run(client);
    s->sent++;
    return CR_EXIT_OK;
}

/* ---- outcomes ---- */

/* The row whose operation has failed; NULL: the transaction has failed as a whole. */
static const struct cr_table_row *find_culprit(const struct sender *s, const struct batch *batch,
                                               const char *id)
{
    char path[32 + 2 * CR_HASH_BYTES];
    const struct cr_table_row *culprit = NULL;
    (void)snprintf(path, sizeof path, "/v1/transactions/%s", id);
    json_t *answer = cr_network_detail(path, "which row has failed");
    const json_t *results = json_object_get(answer, "operations");
    size_t operation = batch->operations_before + s->import->has_checks;
    for (uint32_t i = batch->first; i < batch->end && culprit == NULL; i++) {
        if (s->rows->list[i].state != CR_TABLE_PENDING) continue;
        const char *result = cr_client_word(json_array_get(results, operation));
        if (result[0] != 0 && strcmp(result, "ok") != 0 && strcmp(result, "aborted") != 0)
            culprit = &s->rows->list[i];
        operation += 1 + s->import->has_checks;
    }
    json_decref(answer);
    return culprit;
}

static int explain(struct sender *s, const struct batch *batch, const struct cr_call_result *result,
                   enum cr_outcome outcome)
{
    static struct cr_row_bytes bytes;
    struct cr_delivery_end end;
    const struct cr_table_row *row =
        outcome == CR_OUTCOME_REJECTED ? find_culprit(s, batch, result->id) : NULL;
    if (batch->call->err == CR_ERR_PERMISSION) return cr_cli_call_failure(batch->call);
    if (strcmp(result->result, "unknown-account") == 0) {
        return cr_cli_fail(
            CR_EXIT_FAILED,
            "the account is not registered: run 'creto account register', or after a key change "
            "specify the account with --account");
    }
    if (result->result[0] != 0) cr_tx_explain(result->result);
    if (row != NULL && cr_sheet_read(s->rows, row, &bytes) == CR_EXIT_OK && row->line > 0)
        return cr_cli_fail(CR_EXIT_FAILED, "%s: line %" PRIu32 ": '%s' is rejected: %s",
                           s->import->source.name, row->line, bytes.key.bytes, result->result);
    cr_delivery_end_of(batch->call, 0, &end);
    json_decref(end.item);
    return cr_cli_fail(outcome == CR_OUTCOME_REJECTED || end.delivery == CR_DELIVERY_REFUSED ||
                               end.delivery == CR_DELIVERY_INVALID
                           ? CR_EXIT_FAILED
                           : CR_EXIT_UNKNOWN,
                       "the transaction %s is not final: %s", result->id,
                       result->result[0] != 0 ? result->result : cr_call_error(batch->call));
}

/* Waits for the oldest batch. After a failure, further ones are not explained. */
static int settle_batch(struct sender *s, int code)
{
    struct batch *batch = &s->window[s->settled++ % WINDOW];
    struct cr_client_chain *chain = &s->import->chain;
    struct cr_call_result result;
    (void)!cr_call_wait(batch->call);
    const enum cr_outcome outcome = cr_call_outcome(batch->call, 0, &result);
    if (outcome == CR_OUTCOME_FINAL) {
        for (uint32_t i = batch->first; i < batch->end; i++)
            if (s->rows->list[i].state == CR_TABLE_PENDING)
                s->rows->list[i].state = CR_TABLE_WRITTEN;
        s->written += batch->rows_count;
        s->import->transactions++;
        chain->commit_index = cr_max(chain->commit_index, result.commit_index);
    } else if (strcmp(result.result, "above-quota") == 0 && batch->rows_count > 1) {
        s->import->rows_max = batch->rows_count / 2;
        if (s->settled == s->sent) s->next_row = batch->first; /* else the next round has them */
    } else if (code == CR_EXIT_OK && strcmp(result.result, "check-failed") != 0) {
        code = explain(s, batch, &result, outcome);
    }
    cr_call_free(batch->call);
    return code;
}

int cr_import_send(struct cr_import *import)
{
    struct sender s = {.import = import, .rows = &import->source.rows};
    int code = cr_cli_chain(&import->query.urls, &import->chain);
    for (uint32_t i = 0; i < s.rows->count; i++)
        s.pending += s.rows->list[i].state == CR_TABLE_PENDING;
    while ((code == CR_EXIT_OK && s.next_row < s.rows->count) || s.settled < s.sent) {
        /* What stops the first transaction would cost the fee of each. */
        const uint32_t window = s.written > 0 ? WINDOW : 1;
        cr_progress("%" PRIu32 " of %" PRIu32 " rows are written", s.written, s.pending);
        if (code == CR_EXIT_OK && s.next_row < s.rows->count && s.sent - s.settled < window)
            code = send_batch(&s);
        else
            code = settle_batch(&s, code);
    }
    return code;
}
