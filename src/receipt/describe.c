/* SPDX-License-Identifier: Apache-2.0 */
/* describe.c: says what a receipt proves, for programs and for people. */
#include <inttypes.h>

#include "age/age.h"
#include "receipt/receipt.h"
#include "json/op.h"
#include "json/print.h"
#include "json/trace.h"

/* A later protocol may have more. */
static const char *label_of(uint8_t result)
{
    const char *label = cr_result_label((enum cr_result)result);
    return label ? label : "unknown";
}

const char *cr_receipt_state(const struct cr_receipt *r)
{
    if (r->has_balance) return "balance";
    if (r->has_contract) return "contract";
    if (r->kind == CR_TREE_OF_STATE) return r->has_record ? "present" : "absent";
    return r->leaf.result == CR_RESULT_OK ? "final" : "rejected";
}

static json_t *tx_json(const struct cr_receipt *r)
{
    return json_pack("{s:s, s:o, s:s, s:o, s:I, s:o, s:o, s:o, s:o*}", "state", cr_receipt_state(r),
                     "id", cr_json_id(&r->leaf.id), "result", label_of(r->leaf.result),
                     "commit_index", cr_json_number(r->leaf.commit_index), "position",
                     (json_int_t)r->leaf.position, "timestamp_ms",
                     cr_json_number(r->leaf.timestamp_ms), "account", cr_json_id(&r->tx.account),
                     "operations", cr_json_effects(&r->tx, r->results.bytes, r->trace), "trace",
                     cr_json_trace(r->trace, r->results.bytes, r->results.count));
}

static json_t *balance_json(const struct cr_receipt *r)
{
    return json_pack("{s:s, s:o, s:o, s:o, s:o}", "state", cr_receipt_state(r), "account",
                     cr_json_id(&r->account), "balance", cr_json_number(r->balance), "commit_index",
                     cr_json_number(r->summary.index), "timestamp_ms",
                     cr_json_number(r->summary.timestamp_ms));
}

static json_t *id_unless_zero(const struct cr_hash *id)
{
    return cr_hash_is_zero(id) ? NULL : cr_json_id(id);
}

/* Other entries say when it is due by the calendar, and whether it has lapsed. */
static json_t *upgrade_json(const struct cr_upgrade *upgrade)
{
    return json_pack(
        "{s:o*, s:o*, s:o*, s:o*, s:o}", "code", id_unless_zero(&upgrade->code), "owner",
        id_unless_zero(&upgrade->owner), "notice_ms",
        upgrade->notice_ms == CR_NUMBER_STAYS ? NULL : cr_json_number(upgrade->notice_ms), "freeze",
        upgrade->freezes ? json_true() : NULL, "input_hash", cr_json_id(&upgrade->input));
}

static json_t *contract_json(const struct cr_receipt *r)
{
    const struct cr_contract *c = &r->contract;
    return json_pack(
        "{s:s, s:o, s:o, s:o*, s:o, s:b, s:o*, s:o*, s:o, s:o}", "state", cr_receipt_state(r),
        "contract", cr_json_id(&r->account), "code", cr_json_id(&c->code), "owner",
        id_unless_zero(&c->owner), "notice_ms", cr_json_number(c->notice_ms), "frozen",
        c->is_frozen, "upgraded_at", c->upgraded_at > 0 ? cr_json_number(c->upgraded_at) : NULL,
        "upgrade", c->due_ms > 0 ? upgrade_json(&c->announced) : NULL, "commit_index",
        cr_json_number(r->summary.index), "timestamp_ms", cr_json_number(r->summary.timestamp_ms));
}

static json_t *record_json(const struct cr_receipt *r)
{
    if (r->has_balance) return balance_json(r);
    if (r->has_contract) return contract_json(r);
    json_t *json = json_pack("{s:s, s:o, s:o, s:o}", "state", cr_receipt_state(r), "key",
                             cr_json_bytes(r->key.bytes, r->key.count), "commit_index",
                             cr_json_number(r->summary.index), "timestamp_ms",
                             cr_json_number(r->summary.timestamp_ms));
    if (!r->has_record) return json;
    json_object_set_new(json, "value", cr_json_bytes(r->record.value, r->record.value_bytes));
    json_object_set_new(json, "owner", cr_json_id(&r->record.owner));
    json_object_set_new(json, "version", cr_json_number(r->record.version));
    return json;
}

static json_t *disclosed_json(const struct cr_receipt *r)
{
    const struct cr_disclosed *d = &r->disclosed;
    return json_pack("{s:o, s:o, s:o*}", "key", cr_json_bytes(d->key.bytes, d->key.count), "value",
                     cr_json_bytes(d->value.bytes, d->value.count), "sender",
                     r->kind == CR_TREE_OF_LOG ? cr_json_id(&d->sender) : NULL);
}

json_t *cr_receipt_json(const struct cr_receipt *r)
{
    json_t *json = r->kind == CR_TREE_OF_LOG ? tx_json(r) : record_json(r), *names = json_array();
    for (uint32_t i = 0; i < r->quorum.count; i++)
        json_array_append_new(names, json_string(r->quorum.names[i]));
    json_object_set_new(json, "signers", names);
    json_object_set_new(json, "epoch", cr_json_number(r->quorum.epoch));
    if (r->put_commit > 0) {
        json_object_set_new(json, "put_by", cr_json_id(&r->put_by));
        json_object_set_new(json, "put_commit", cr_json_number(r->put_commit));
    }
    if (cr_receipt_has_writer(r)) json_object_set_new(json, "writer", cr_json_id(&r->put_by));
    if (r->disclosed.key.count > 0) json_object_set_new(json, "disclosed", disclosed_json(r));
    if (r->existed_by_ms > 0)
        json_object_set_new(json, "existed_by_ms", cr_json_number(r->existed_by_ms));
    if (r->quorum.is_retired) json_object_set_new(json, "retired", json_true());
    return json;
}

static void print_members(json_t *object)
{
    const char *name;
    json_t *value;
    json_object_foreach(object, name, value)
    {
        if (strcmp(name, "op") == 0) continue;
        printf(" %s=", name);
        (void)cr_print_quoted(value);
        if (strcmp(name, "amount") == 0 || strcmp(name, "balance") == 0)
            fputs(" units", stdout); /* it knows no decimals */
    }
    putchar('\n');
}

static void print_operation(const char *indent, json_t *op)
{
    printf("%s%s", indent, json_string_value(json_object_get(op, "op")));
    print_members(op);
}

static void print_step(const struct cr_receipt *r, uint32_t operation)
{
    struct cr_step step;
    if (!cr_trace_find(r->trace, operation, &step)) return;
    json_t *json = cr_json_step(&step, r->results.bytes[operation]);
    const json_t *actions = json_object_get(json, "actions");
    for (size_t i = 0; i < json_array_size(actions); i++)
        print_operation("    ", json_array_get(actions, i));
    if (actions != NULL && step.actions_count == 0) puts("    " CR_UPGRADE_WITHOUT_START);
    json_object_del(json, "operation");
    json_object_del(json, "actions");
    fputs("   ", stdout);
    print_members(json);
    json_decref(json);
}

/* A module stands for itself by its hash. */
static void shorten_module(json_t *op, const struct cr_op *code)
{
    const struct cr_hash hash = cr_hash_of(code->value, code->value_bytes);
    json_object_del(op, "module");
    json_object_set_new(op, "code", cr_json_id(&hash));
}

/* Beside a disclosed value, the other sealed ones stand for themselves by their size. */
static void open_value(const struct cr_disclosed *disclosed, json_t *op, const struct cr_op *put)
{
    const size_t intro = strlen(CR_AGE_INTRO);
    if (put->value_bytes < intro || memcmp(put->value, CR_AGE_INTRO, intro) != 0) return;
    json_object_del(op, "value");
    if (put->value == disclosed->ciphertext.bytes) {
        json_object_set_new(op, "sealed",
                            cr_json_bytes(disclosed->value.bytes, disclosed->value.count));
    } else {
        json_object_set_new(op, "undisclosed_bytes", json_integer(put->value_bytes));
    }
}

/* A contract has put it, so it is none of the operations. */
static void print_disclosed_action(const struct cr_receipt *r)
{
    if (r->disclosed.key.count == 0 || cr_hash_equal(&r->disclosed.sender, &r->tx.account)) return;
    json_t *json = disclosed_json(r);
    fputs("  disclosed", stdout);
    print_members(json);
    json_decref(json);
}

/* A disclosed row of a table must not get lost among the other rows of its transaction. */
static bool is_other_row(const struct cr_receipt *r, const struct cr_op *op, const json_t *shown)
{
    enum { SHORT_TX_OPS = 16 };
    if (r->disclosed.key.count == 0 || r->tx.ops_count <= SHORT_TX_OPS) return false;
    return op->type == CR_OP_CHECK || json_object_get(shown, "undisclosed_bytes") != NULL;
}

static void print_tx(const struct cr_receipt *r)
{
    char id[2 * CR_HASH_BYTES + 1], when[CR_UTC_TIME_BYTES];
    json_t *operations = cr_json_operations(&r->tx);
    struct cr_op decoded;
    size_t position = 0, left_out = 0;
    cr_hex_encode(r->leaf.id.bytes, CR_HASH_BYTES, id);
    printf("%s  tx=%s  commit=%" PRIu64 " pos=%" PRIu32 "  %s\n", cr_receipt_state(r), id,
           r->leaf.commit_index, r->leaf.position, cr_utc_time(r->leaf.timestamp_ms, when));
    for (uint32_t i = 0; cr_tx_op_next(&r->tx, &position, &decoded); i++) {
        json_t *op = json_array_get(operations, i);
        if (decoded.type == CR_OP_CODE) shorten_module(op, &decoded);
        if (decoded.type == CR_OP_PUT && r->disclosed.key.count > 0)
            open_value(&r->disclosed, op, &decoded);
        if (r->results.bytes[i] == CR_RESULT_OK && is_other_row(r, &decoded, op)) {
            left_out++;
            continue;
        }
        if (r->results.bytes[i] != CR_RESULT_OK)
            printf("  WITHOUT EFFECT (%s):", label_of(r->results.bytes[i]));
        print_operation("  ", op);
        print_step(r, i);
        if (json_object_get(op, "transaction") || json_object_get(op, "proposal"))
            puts("    only the proposal's own receipt shows that it has executed");
    }
    json_decref(operations);
    if (left_out > 0)
        printf("  checks and undisclosed values that only --json lists: %zu\n", left_out);
    for (uint32_t i = 0; r->tx.ops_count == 0 && i < r->results.count; i++)
        print_step(r, i);
    print_disclosed_action(r);
    cr_hex_encode(r->tx.account.bytes, CR_HASH_BYTES, id);
    printf("  sent by account %s\n", id);
}

/* Anybody can give a record to anybody. */
static void print_writer(const struct cr_receipt *r)
{
    char id[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(r->put_by.bytes, CR_HASH_BYTES, id);
    if (cr_receipt_has_writer(r)) {
        printf("  written by account %s\n", id);
    } else if (r->put_commit > 0) {
        printf("  writer not proven: account %s put this value in commit %" PRIu64 "\n", id,
               r->put_commit);
    } else {
        puts("  writer not proven: the owner may have been given this record");
    }
}

static void print_record(const struct cr_receipt *r)
{
    char when[CR_UTC_TIME_BYTES];
    json_t *record = record_json(r);
    printf("%s  commit=%" PRIu64 "  %s\n ", cr_receipt_state(r), r->summary.index,
           cr_utc_time(r->summary.timestamp_ms, when));
    json_object_del(record, "state");
    json_object_del(record, "commit_index");
    json_object_del(record, "timestamp_ms");
    if (r->disclosed.key.count > 0) {
        json_object_del(record, "value");
        json_object_set_new(record, "sealed",
                            cr_json_bytes(r->disclosed.value.bytes, r->disclosed.value.count));
    }
    print_members(record);
    json_decref(record);
    if (r->has_record) print_writer(r);
}

void cr_quorum_print(const struct cr_quorum *quorum)
{
    printf("  signed by");
    for (uint32_t i = 0; i < quorum->count; i++)
        printf(" %s", quorum->names[i]);
    printf(": stake %" PRIu64 " of %" PRIu64 ", %" PRIu64 " needed, as in epoch %" PRIu64 "\n",
           quorum->stake, quorum->total, quorum->needed, quorum->epoch);
    if (quorum->is_retired) puts("  warning: " CR_RETIRED_TEXT);
}

void cr_receipt_print(const struct cr_receipt *r)
{
    (r->kind == CR_TREE_OF_LOG ? print_tx : print_record)(r);
    if (r->existed_by_ms > 0)
        printf("  existed by %s\n",
               cr_utc_time(r->existed_by_ms + 999, (char[CR_UTC_TIME_BYTES]){0}));
    if (r->quorum.count > 0) cr_quorum_print(&r->quorum);
}
