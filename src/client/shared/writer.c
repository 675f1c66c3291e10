/* SPDX-License-Identifier: Apache-2.0 */
/* writer.c: puts and deletes that share a signature (docs/spec/shared-signatures.md).
 *
 * A write waits in the queue until it is signed in a batch. The batch holds the records of its
 * writes until it has an outcome, even if all its callers have left: transactions execute in any
 * order, so no two that can still execute may write the same record.
 *
 * The writer is itself a call, whose parts are its reads and deliveries. So the client's loop
 * drives it, and closing the client ends it. */
#include <stdlib.h>
#include <string.h>

#include "client/deliver.h"
#include "client/seal/guard.h"
#include "client/shared/bounds.h"
#include "client/shared/records.h"
#include "client/sign.h"
#include "os/clock.h"
#include "receipt/receipt.h"

enum {
    AWAITED_MAX = 16, /* batches for which a caller waits */
    PARTIAL_MAX = 4,  /* of these, batches that had room for more writes */
    BATCHES_MAX = 64, /* all batches, with those that were refused, or whose callers have left */
    RESEND_US = 1000 * 1000,
    SIGNATURE_HEAD_BYTES = 3,
    TIMEOUT_MS_PRESET = 30 * 1000,
    CALLS_PRESET = 8192,
    BYTES_PRESET = 16 << 20,
};

struct write {
    struct cr_call call;
    enum cr_outcome outcome;
    struct cr_write_result result;
    /* The rest is valid until the call is done. */
    struct cr_shared_writer *writer;
    struct batch *batch;             /* NULL: it is in the queue */
    TAILQ_ENTRY(write) entry;        /* of the queue, or of its batch */
    struct cr_shared_record *record; /* its batch takes over the reference */
    struct cr_call *permit;          /* of the guard of sealed collections; NULL: it needs none */
    enum cr_op_type type;
    uint32_t value_bytes;
    uint8_t value[];
};
TAILQ_HEAD(writes, write);

struct batch {
    TAILQ_ENTRY(batch) entry;
    struct writes writes;     /* whose calls are not done */
    struct cr_call *delivery; /* NULL: it pauses until `resend_us` */
    uint64_t resend_us;       /* 0: this is its first delivery */
    uint64_t valid_until_commit;
    struct cr_parcel parcel;
    bool is_full;
    uint32_t ops_count;
    struct cr_shared_record *records[CR_OPS_MAX];
    uint8_t bytes[CR_RECEIPT_TX_BYTES_MAX + SIGNATURE_HEAD_BYTES + CR_SIG_BYTES_MAX];
};

struct cr_shared_writer {
    struct cr_call call;
    const struct cr_client_key *key;
    uint32_t timeout_ms, calls_max, bytes_max;
    uint64_t calls, bytes; /* of the writes that are not done */
    struct writes queue;
    TAILQ_HEAD(, batch) batches;
    struct cr_shared_records records;
    struct cr_shared_bounds bounds;
};

/* Later writes wait behind one that is not, because they could be of the same record. */
static bool is_permitted(const struct write *write)
{
    return !write->permit || (write->permit->is_done && write->permit->err == CR_OK);
}

/* ---- the end of a write ---- */

static void set_label(struct cr_write_result *result, const char *label)
{
    const size_t count = strnlen(label, sizeof result->result - 1);
    memcpy(result->result, label, count);
    result->result[count] = 0;
}

static void report_unsent(struct write *write, enum cr_err err, const char *why)
{
    write->outcome = CR_OUTCOME_REJECTED;
    write->result = (struct cr_write_result){.result = "not-sent"};
    write->call.err = err;
    (void)snprintf(write->call.reply.text, sizeof write->call.reply.text,
                   "the write was not sent: %.350s", why);
}

static void report_open(struct write *write, enum cr_err err, const char *why)
{
    write->outcome = CR_OUTCOME_OPEN;
    write->call.err = err;
    (void)snprintf(write->call.reply.text, sizeof write->call.reply.text,
                   "the outcome of the write is not known: %.350s", why);
}

/* Gives a write its part of what is known about its transaction. */
static void report_sent(struct write *write, enum cr_outcome outcome,
                        const struct cr_call_result *tx)
{
    const struct cr_call *delivery = write->batch->delivery;
    const json_t *results = json_object_get(cr_delivery_outcome(delivery, 0), "operations");
    memcpy(write->result.id, tx->id, sizeof tx->id);
    write->result.commit_index = tx->commit_index;
    write->result.position = tx->position;
    write->outcome = outcome;
    write->call.err = CR_OK;
    cr_call_adopt_warning(&write->call, delivery);
    if (outcome != CR_OUTCOME_FINAL) {
        set_label(&write->result, tx->result);
        if (outcome == CR_OUTCOME_OPEN) report_open(write, delivery->err, cr_call_error(delivery));
    } else if (json_array_size(results) != write->batch->ops_count) {
        report_open(write, CR_ERR_UNAVAILABLE,
                    "the nodes give no result for it; read its transaction");
    } else {
        set_label(&write->result, cr_client_word(json_array_get(results, write->result.operation)));
        if (strcmp(write->result.result, "ok") != 0) write->outcome = CR_OUTCOME_REJECTED;
    }
}

/* The call is refused by the guard, has timed out or was freed, or its client closes. */
static void report_abandoned(struct write *write)
{
    const struct cr_shared_bounds *bounds = &write->writer->bounds;
    if (write->batch) {
        struct cr_call_result tx;
        report_sent(write, cr_call_outcome(write->batch->delivery, 0, &tx), &tx);
        return;
    }
    if (!is_permitted(write)) {
        report_unsent(write, write->permit->err, cr_call_error(write->permit));
        return;
    }
    const char *why = "no node has answered in time";
    if (!TAILQ_EMPTY(&write->writer->batches)) why = "earlier writes have no outcome yet";
    report_unsent(write, CR_ERR_UNAVAILABLE, bounds->err != CR_OK ? bounds->why : why);
}

static void conclude_write(struct cr_call *call)
{
    struct write *write = (struct write *)call;
    struct cr_shared_writer *writer = write->writer;
    const bool is_reported = write->outcome != CR_OUTCOME_OPEN || write->result.id[0];
    if (!is_reported) report_abandoned(write);
    if (!is_permitted(write)) cr_call_wake(&writer->call);
    cr_call_free(write->permit);
    writer->calls--;
    writer->bytes -= write->record->key_bytes + write->value_bytes;
    struct writes *list = write->batch ? &write->batch->writes : &writer->queue;
    TAILQ_REMOVE(list, write, entry);
    if (!write->batch) cr_shared_records_give(&writer->records, write->record);
    if (TAILQ_EMPTY(&writer->queue)) cr_shared_bounds_pause(&writer->bounds);
    if (TAILQ_EMPTY(list)) cr_call_wake(&writer->call);
}

static void fail_unsent(struct writes *writes, enum cr_err err, const char *why)
{
    for (struct write *write; (write = TAILQ_FIRST(writes)) != NULL;) {
        report_unsent(write, err, why);
        cr_call_end(&write->call);
    }
}

/* ---- batches ---- */

static void free_batch(struct cr_shared_writer *writer, struct batch *batch)
{
    CR_ASSERT(TAILQ_EMPTY(&batch->writes));
    for (uint32_t i = 0; i < batch->ops_count; i++) {
        batch->records[i]->holder = NULL;
        cr_shared_records_give(&writer->records, batch->records[i]);
    }
    TAILQ_REMOVE(&writer->batches, batch, entry);
    cr_call_free(batch->delivery);
    free(batch);
}

/* Moves writes from the queue into the batch, beginning with `write`. It stops at the first one
 * that does not fit, because a later one could be of the same record. */
static void fill_batch(struct batch *batch, struct write *write, struct cr_tx_builder *builder)
{
    struct cr_shared_writer *writer = write->writer;
    const size_t signature_bytes = SIGNATURE_HEAD_BYTES + cr_alg_sig_bytes(writer->key->public.alg);
    struct cr_op op = {0};
    for (struct write *next; write && batch->ops_count < CR_OPS_MAX; write = next) {
        struct cr_shared_record *record = write->record;
        next = TAILQ_NEXT(write, entry);
        if (!is_permitted(write)) break;
        if (record->holder && record->holder != batch) continue;
        op.type = write->type;
        op.key = record->key;
        op.key_bytes = record->key_bytes;
        op.value = write->value;
        op.value_bytes = write->value_bytes;
        const size_t signed_bytes = builder->bytes_count + cr_op_bytes(&op);
        if (signed_bytes > CR_RECEIPT_TX_BYTES_MAX) break;
        if (batch->ops_count > 0 && signed_bytes + signature_bytes > writer->bounds.quota_bytes)
            break;
        cr_tx_add(builder, &op);
        TAILQ_REMOVE(&writer->queue, write, entry);
        TAILQ_INSERT_TAIL(&batch->writes, write, entry);
        write->batch = batch;
        write->result.operation = batch->ops_count;
        record->holder = batch;
        batch->records[batch->ops_count++] = record;
    }
    batch->is_full = write != NULL && is_permitted(write);
    CR_ASSERT(batch->ops_count > 0);
}

/* Only a lone write can be too large. It would stay open until it expires, and take a place from
 * other writes. */
static enum cr_err check_quota(struct cr_shared_writer *writer, size_t signed_bytes,
                               char why[CR_WHY_BYTES])
{
    struct cr_shared_bounds *bounds = &writer->bounds;
    const size_t bytes =
        signed_bytes + SIGNATURE_HEAD_BYTES + cr_alg_sig_bytes(writer->key->public.alg);
    if (!bounds->is_enforced || bounds->quota_bytes == 0 || bytes <= bounds->quota_bytes)
        return CR_OK;
    bounds->quota_due_us = 0; /* so that the next attempt sees a raised one */
    return cr_client_fail(
        why, CR_ERR_TOO_BIG,
        "it is larger than the whole quota; ask the registrar to raise the quota");
}

static enum cr_err sign_batch(struct batch *batch, struct write *first, char why[CR_WHY_BYTES])
{
    const struct cr_shared_bounds *bounds = &first->writer->bounds;
    const struct cr_client_key *key = first->writer->key;
    struct cr_tx_builder builder;
    struct cr_tx tx;
    size_t count = 0;
    enum cr_err err = cr_sign_fields(key, &bounds->terms, &tx, why);
    CR_ASSERT(err == CR_OK); /* these terms name no account */
    tx.account = bounds->account;
    tx.flags = CR_TX_INDEPENDENT;
    cr_tx_begin(&builder, batch->bytes, sizeof batch->bytes, &tx);
    fill_batch(batch, first, &builder);
    err = check_quota(first->writer, builder.bytes_count, why);
    if (err == CR_OK) err = cr_sign_built(key->secret, key->public.alg, &builder, &count, why);
    if (err != CR_OK) return err;
    err = cr_tx_decode(batch->bytes, count, &tx);
    CR_ASSERT(err == CR_OK);
    batch->parcel = cr_parcel_of(&tx, batch->bytes, count);
    batch->valid_until_commit = tx.valid_until_commit;
    return CR_OK;
}

/* False: out of memory. */
static bool deliver_batch(struct cr_shared_writer *writer, struct batch *batch)
{
    const struct cr_delivery_order order = {.parcels = &batch->parcel,
                                            .count = 1,
                                            .deadline_us = UINT64_MAX,
                                            .sent_before = batch->resend_us > 0};
    batch->delivery =
        cr_call_add_part(&writer->call, cr_delivery_start(writer->call.client, &order));
    return batch->delivery != NULL;
}

static void begin_batch(struct cr_shared_writer *writer, struct write *first)
{
    char why[CR_WHY_BYTES] = "out of memory";
    struct batch *batch = calloc(1, sizeof *batch);
    if (!batch) {
        fail_unsent(&writer->queue, CR_ERR_FULL, why);
        return;
    }
    TAILQ_INIT(&batch->writes);
    TAILQ_INSERT_TAIL(&writer->batches, batch, entry);
    const enum cr_err err = sign_batch(batch, first, why);
    if (err == CR_OK && deliver_batch(writer, batch)) return;
    fail_unsent(&batch->writes, err == CR_OK ? CR_ERR_FULL : err, why);
    free_batch(writer, batch);
}

/* Ends the calls of a batch, and its delivery. False: the transaction can still execute. */
static bool end_delivery(struct cr_shared_writer *writer, struct batch *batch)
{
    struct cr_call_result tx;
    const enum cr_outcome outcome = cr_call_outcome(batch->delivery, 0, &tx);
    for (struct write *write; (write = TAILQ_FIRST(&batch->writes)) != NULL;) {
        report_sent(write, outcome, &tx);
        cr_call_end(&write->call);
    }
    cr_call_free(batch->delivery);
    batch->delivery = NULL;
    batch->resend_us = writer->call.client->pool.loop.now_us + RESEND_US;
    if (strcmp(tx.result, "above-quota") == 0) {
        writer->bounds.quota_due_us = 0;
        writer->bounds.is_enforced = true;
    }
    /* If the nodes have pruned the outcome, only the height shows that it cannot come later. */
    return outcome != CR_OUTCOME_OPEN || writer->bounds.commit_index > batch->valid_until_commit;
}

/* ---- the writer's plan ---- */

/* Takes outcomes, and resends what has none. Returns when to look again. */
static uint64_t advance_batches(struct cr_shared_writer *writer)
{
    const uint64_t now_us = writer->call.client->pool.loop.now_us;
    uint64_t wake_us = CR_AFTER_PART;
    for (struct batch *batch = TAILQ_FIRST(&writer->batches), *next; batch; batch = next) {
        next = TAILQ_NEXT(batch, entry);
        if (batch->delivery && batch->delivery->is_done && end_delivery(writer, batch)) {
            free_batch(writer, batch);
            continue;
        }
        if (!batch->delivery && now_us >= batch->resend_us && !deliver_batch(writer, batch))
            batch->resend_us = now_us + RESEND_US;
        if (!batch->delivery) wake_us = cr_min(wake_us, batch->resend_us);
    }
    return wake_us;
}

/* The first write of the next batch. NULL: no batch can begin now. */
static struct write *find_sendable(const struct cr_shared_writer *writer)
{
    uint32_t count = 0, awaited = 0, partial = 0;
    for (struct batch *b = TAILQ_FIRST(&writer->batches); b; b = TAILQ_NEXT(b, entry)) {
        count++;
        if (TAILQ_EMPTY(&b->writes)) continue;
        awaited++;
        partial += !b->is_full;
    }
    if (count == BATCHES_MAX || awaited == AWAITED_MAX || partial == PARTIAL_MAX) return NULL;
    struct write *write = TAILQ_FIRST(&writer->queue);
    while (write && is_permitted(write) && write->record->holder)
        write = TAILQ_NEXT(write, entry);
    return write && is_permitted(write) ? write : NULL;
}

static uint64_t plan_writer(struct cr_call *call)
{
    struct cr_shared_writer *writer = (struct cr_shared_writer *)call;
    const uint64_t wake_us = advance_batches(writer);
    if (TAILQ_EMPTY(&writer->queue)) return wake_us;
    const enum cr_err err = cr_shared_bounds_update(&writer->bounds);
    if (err == CR_ERR_BUSY) return wake_us;
    if (err == CR_ERR_PERMISSION || err == CR_ERR_MISMATCH) /* waiting does not help */
        fail_unsent(&writer->queue, err, writer->bounds.why);
    if (err != CR_OK) return cr_min(wake_us, writer->bounds.status_due_us);
    for (struct write *first; (first = find_sendable(writer)) != NULL;)
        begin_batch(writer, first);
    return wake_us;
}

static void conclude_writer(struct cr_call *call)
{
    struct cr_shared_writer *writer = (struct cr_shared_writer *)call;
    fail_unsent(&writer->queue, CR_ERR_UNAVAILABLE, "the client was closed");
    for (struct batch *batch = TAILQ_FIRST(&writer->batches), *next; batch; batch = next) {
        next = TAILQ_NEXT(batch, entry);
        if (batch->delivery) (void)end_delivery(writer, batch);
        free_batch(writer, batch);
    }
    cr_shared_bounds_deinit(&writer->bounds);
    CR_ASSERT(writer->calls == 0);
    CR_ASSERT(writer->bytes == 0);
    CR_ASSERT(writer->records.root == NULL);
}

/* Only the guard, the writer or the deadline ends a write. */
static uint64_t plan_write(struct cr_call *call)
{
    const struct write *write = (struct write *)call;
    if (!is_permitted(write)) return write->permit->is_done ? UINT64_MAX : CR_AFTER_PART;
    if (!write->batch) cr_call_wake(&write->writer->call);
    return CR_AFTER_PART;
}

static const struct cr_call_kind writer_kind = {.conclude = conclude_writer, .plan = plan_writer};
static const struct cr_call_kind write_kind = {.conclude = conclude_write, .plan = plan_write};

/* ---- client.h ---- */

enum cr_err cr_shared_writer_open(struct cr_client *client, const struct cr_client_key *key,
                                  const struct cr_shared_writer_options *options,
                                  struct cr_shared_writer **out, char why[CR_WHY_BYTES])
{
    static const struct cr_shared_writer_options none = {0};
    struct cr_tx fields;
    *out = NULL;
    if (!options) options = &none;
    const enum cr_err err =
        cr_sign_fields(key, &(struct cr_terms){.account = options->account}, &fields, why);
    if (err != CR_OK) return err;
    struct cr_shared_writer *writer = *out = malloc(sizeof *writer);
    if (!writer) return cr_client_fail(why, CR_ERR_FULL, "out of memory");
    *writer = (struct cr_shared_writer){
        .call = {.kind = &writer_kind, .deadline_us = UINT64_MAX},
        .key = key,
        .timeout_ms = options->timeout_ms > 0 ? options->timeout_ms : TIMEOUT_MS_PRESET,
        .calls_max = options->calls_max > 0 ? options->calls_max : CALLS_PRESET,
        .bytes_max = options->bytes_max > 0 ? options->bytes_max : BYTES_PRESET,
        .bounds = {.whole = &writer->call, .account = fields.account}};
    TAILQ_INIT(&writer->queue);
    TAILQ_INIT(&writer->batches);
    cr_call_start(client, &writer->call);
    return CR_OK;
}

static enum cr_err admit_write(const struct cr_shared_writer *writer, const struct cr_op *op,
                               struct cr_call **permit)
{
    struct cr_client *client = writer->call.client;
    if (op->key_bytes == 0)
        return cr_client_fail(client->why, CR_ERR_MALFORMED, "the key of a record is empty");
    if (op->key_bytes > CR_STATE_KEY_BYTES_MAX || op->value_bytes > CR_STATE_VALUE_BYTES_MAX) {
        return cr_client_fail(client->why, CR_ERR_TOO_BIG,
                              "a key has at most %d bytes, and a value %d", CR_STATE_KEY_BYTES_MAX,
                              CR_STATE_VALUE_BYTES_MAX);
    }
    const uint64_t bytes = writer->bytes + op->key_bytes + op->value_bytes;
    if (writer->calls == writer->calls_max || (writer->calls > 0 && bytes > writer->bytes_max))
        return cr_client_fail(client->why, CR_ERR_FULL,
                              "the writer's queue is full; wait for an earlier call");
    struct cr_seal_check check = {.guard = client->guard};
    cr_seal_check_add_op(&check, op, &writer->bounds.account);
    if (cr_seal_check_start(&check, client, true, permit) == CR_OK) return CR_OK;
    return cr_client_fail(client->why, check.err, "%s", check.why);
}

static enum cr_err begin_write(struct cr_shared_writer *writer, const struct cr_op *op,
                               struct cr_call **out)
{
    CR_ASSERT(!writer->call.is_done); /* its client is open */
    struct cr_client *client = writer->call.client;
    struct cr_call *permit = NULL;
    enum cr_err err = cr_client_check_nodes(client, out);
    if (err == CR_OK) err = admit_write(writer, op, &permit);
    if (err != CR_OK) return err;
    struct write *write = calloc(1, sizeof *write + op->value_bytes);
    if (write) write->record = cr_shared_records_take(&writer->records, op->key, op->key_bytes);
    if (!write || !write->record) {
        cr_call_free(permit);
        free(write);
        return cr_client_fail(client->why, CR_ERR_FULL, "out of memory");
    }
    write->call.kind = &write_kind;
    write->call.deadline_us = cr_now_us() + writer->timeout_ms * UINT64_C(1000);
    write->writer = writer;
    write->permit = cr_call_add_part(&write->call, permit);
    write->type = op->type;
    write->value_bytes = op->value_bytes;
    if (op->value_bytes > 0) memcpy(write->value, op->value, op->value_bytes);
    TAILQ_INSERT_TAIL(&writer->queue, write, entry);
    writer->calls++;
    writer->bytes += op->key_bytes + op->value_bytes;
    cr_call_start(client, &write->call);
    /* A write has nothing to plan, so it skips its first turn in the loop. */
    cr_timer_set(&client->pool.loop, &write->call.timer, write->call.deadline_us);
    if (!write->record->holder) cr_call_wake(&writer->call);
    *out = &write->call;
    return CR_OK;
}

enum cr_err cr_shared_writer_put(struct cr_shared_writer *writer, const void *key, size_t key_count,
                                 const void *value, size_t value_count, struct cr_call **out)
{
    const struct cr_op op = {.type = CR_OP_PUT,
                             .key = key,
                             .key_bytes = (uint32_t)cr_min(key_count, UINT32_MAX),
                             .value = value,
                             .value_bytes = (uint32_t)cr_min(value_count, UINT32_MAX)};
    return begin_write(writer, &op, out);
}

enum cr_err cr_shared_writer_delete(struct cr_shared_writer *writer, const void *key,
                                    size_t key_count, struct cr_call **out)
{
    const struct cr_op op = {
        .type = CR_OP_DELETE, .key = key, .key_bytes = (uint32_t)cr_min(key_count, UINT32_MAX)};
    return begin_write(writer, &op, out);
}

void cr_shared_writer_flush(struct cr_shared_writer *writer)
{
    while (writer->calls > 0)
        cr_loop_turn(&writer->call.client->pool.loop, UINT64_MAX);
}

void cr_shared_writer_close(struct cr_shared_writer *writer)
{
    if (!writer) return;
    cr_shared_writer_flush(writer);
    cr_call_free(&writer->call);
}

enum cr_outcome cr_call_write_outcome(const struct cr_call *call, struct cr_write_result *out)
{
    CR_ASSERT(call->kind == &write_kind);
    const struct write *write = (const struct write *)call;
    if (out) *out = write->result;
    return write->outcome;
}
