/* SPDX-License-Identifier: Apache-2.0 */
#include "receipt/expect.h"

#include <inttypes.h>
#include <stdlib.h>

#include "receipt/event_data.h"
#include "wire/applied.h"

/* ---- what is expected ---- */

static const struct {
    const char *name, *form;
} kinds[CR_EXPECTED_KINDS] = {
    [CR_EXPECTED_STATE] = {"state", "final, rejected, present, absent, balance or contract"},
    [CR_EXPECTED_ID] = {"id", "64 hexadecimal digits"},
    [CR_EXPECTED_SENDER] = {"sender", "64 hexadecimal digits"},
    [CR_EXPECTED_KEY] = {"key", "a text that is not empty"},
    [CR_EXPECTED_VALUE] = {"value", "a text"},
    [CR_EXPECTED_OWNER] = {"owner", "64 hexadecimal digits"},
    [CR_EXPECTED_RECEIVER] = {"receiver", "64 hexadecimal digits"},
    [CR_EXPECTED_AMOUNT] = {"amount", "a whole number of units, from 1"},
    [CR_EXPECTED_ACCOUNT] = {"account", "64 hexadecimal digits"},
    [CR_EXPECTED_AGE] = {"age", "a whole number of seconds, from 1"},
    [CR_EXPECTED_CONTRACT] = {"contract", "64 hexadecimal digits"},
    [CR_EXPECTED_CODE] = {"code", "64 hexadecimal digits"},
    [CR_EXPECTED_FUNCTION] = {"function", "a text that is not empty"},
    [CR_EXPECTED_EVENT] = {"event", "a text that is not empty"},
    [CR_EXPECTED_DATA] = {"data", "a text"},
    [CR_EXPECTED_NOTICE] = {"notice", "a whole number of seconds, from 1"},
};

/* Anybody can deploy the same code, or emit the same event. */
static const enum cr_expected needs[][2] = {
    {CR_EXPECTED_VALUE, CR_EXPECTED_KEY},         {CR_EXPECTED_CODE, CR_EXPECTED_CONTRACT},
    {CR_EXPECTED_FUNCTION, CR_EXPECTED_CONTRACT}, {CR_EXPECTED_EVENT, CR_EXPECTED_CONTRACT},
    {CR_EXPECTED_DATA, CR_EXPECTED_EVENT},
};

static bool read_id(const char *text, struct cr_hash *out)
{
    return cr_hex_decode(text, strlen(text), out->bytes, sizeof out->bytes) == CR_OK;
}

static bool read_number(const char *text, uint64_t *out)
{
    if (text[strspn(text, "0123456789")] != 0) return false;
    *out = strtoull(text, NULL, 10);
    return *out >= 1 && *out <= INT64_MAX;
}

static bool is_state(const char *text)
{
    static const char *const states[] = {"final",  "rejected", "present",
                                         "absent", "balance",  "contract"};
    for (size_t i = 0; i < CR_COUNT_OF(states); i++)
        if (strcmp(text, states[i]) == 0) return true;
    return false;
}

static bool read_value(enum cr_expected kind, const char *text, struct cr_expectation *out)
{
    switch (kind) {
    case CR_EXPECTED_STATE: return is_state(text);
    case CR_EXPECTED_ID: return read_id(text, &out->id);
    case CR_EXPECTED_SENDER: return read_id(text, &out->sender);
    case CR_EXPECTED_FUNCTION:
    case CR_EXPECTED_EVENT:
    case CR_EXPECTED_KEY: return text[0] != 0;
    case CR_EXPECTED_DATA:
    case CR_EXPECTED_VALUE: return true;
    case CR_EXPECTED_OWNER: return read_id(text, &out->owner);
    case CR_EXPECTED_RECEIVER: return read_id(text, &out->receiver);
    case CR_EXPECTED_AMOUNT: return read_number(text, &out->amount);
    case CR_EXPECTED_ACCOUNT: return read_id(text, &out->account);
    case CR_EXPECTED_AGE: return read_number(text, &out->age_s);
    case CR_EXPECTED_CONTRACT: return read_id(text, &out->contract);
    case CR_EXPECTED_CODE: return read_id(text, &out->code);
    case CR_EXPECTED_NOTICE: return read_number(text, &out->notice_s);
    case CR_EXPECTED_KINDS: break;
    }
    CR_UNREACHABLE();
}

bool cr_expectation_add(struct cr_expectation *expected, const char *word,
                        char why[CR_JSON_WHY_BYTES])
{
    for (enum cr_expected kind = 0; kind < CR_EXPECTED_KINDS; kind++) {
        const char *name = kinds[kind].name;
        const size_t count = strlen(name);
        if (strncmp(word, name, count) != 0 || word[count] != '=') continue;
        if (expected->texts[kind]) return cr_json_refuse(why, "%s is given twice", name);
        expected->texts[kind] = word + count + 1;
        return read_value(kind, expected->texts[kind], expected) ||
               cr_json_refuse(why, "%s must be %s", name, kinds[kind].form);
    }
    return cr_json_refuse(why, "it takes NAME=VALUE, for state, id, sender, key, value, owner, "
                               "receiver, amount, account, age, contract, code, function, "
                               "event, data or notice");
}

bool cr_expectation_end(const struct cr_expectation *expected, char why[CR_JSON_WHY_BYTES])
{
    const char *const *texts = expected->texts;
    const bool is_of_contract =
        texts[CR_EXPECTED_STATE] && strcmp(texts[CR_EXPECTED_STATE], "contract") == 0;
    for (size_t i = 0; i < CR_COUNT_OF(needs); i++) {
        const enum cr_expected kind = needs[i][0], needed = needs[i][1];
        if (texts[kind] && !texts[needed])
            return cr_json_refuse(why, "%s needs %s", kinds[kind].name, kinds[needed].name);
    }
    if (is_of_contract && !texts[CR_EXPECTED_CONTRACT])
        return cr_json_refuse(why, "this state needs contract");
    if (texts[CR_EXPECTED_NOTICE] && !is_of_contract)
        return cr_json_refuse(why, "notice needs the state contract");
    if (texts[CR_EXPECTED_OWNER] && !texts[CR_EXPECTED_KEY] && !is_of_contract)
        return cr_json_refuse(why, "owner needs key");
    return !texts[CR_EXPECTED_RECEIVER] == !texts[CR_EXPECTED_AMOUNT] ||
           cr_json_refuse(why, "receiver and amount need each other");
}

/* ---- what is proven ---- */

/* `text` NULL: any. */
static bool is_text(const char *text, const uint8_t *bytes, size_t count)
{
    return !text || (strlen(text) == count && (count == 0 || memcmp(text, bytes, count) == 0));
}

/* Anybody can call a contract that writes. So an expected sender must have written itself, unless
 * the owner is named. */
static bool is_expected_writer(const struct cr_expectation *expected, const struct cr_hash *account)
{
    if (expected->texts[CR_EXPECTED_OWNER]) return cr_hash_equal(account, &expected->owner);
    return !expected->texts[CR_EXPECTED_SENDER] || cr_hash_equal(account, &expected->sender);
}

/* Of a transaction, the last operation on the key counts; of a disclosure, the opened value. */
static bool has_record(const struct cr_receipt *r, const struct cr_expectation *expected)
{
    const char *key = expected->texts[CR_EXPECTED_KEY], *value = expected->texts[CR_EXPECTED_VALUE];
    struct cr_applied applied;
    bool has = false;
    if (r->kind == CR_TREE_OF_STATE && expected->texts[CR_EXPECTED_OWNER] &&
        !(r->has_record && cr_hash_equal(&r->record.owner, &expected->owner)))
        return false;
    if (r->disclosed.key.count > 0) {
        if (!is_text(key, r->disclosed.key.bytes, r->disclosed.key.count) ||
            !is_text(value, r->disclosed.value.bytes, r->disclosed.value.count))
            return false;
        value = NULL; /* the ledger has the sealed one */
    }
    if (r->kind == CR_TREE_OF_STATE) {
        return cr_receipt_is_of_record(r) && is_text(key, r->key.bytes, r->key.count) &&
               (r->has_record ? is_text(value, r->record.value, r->record.value_bytes) : !value);
    }
    for (cr_applied_begin(&applied, &r->tx, r->results.bytes, r->trace);
         cr_applied_next(&applied);) {
        const struct cr_op *op = &applied.op;
        if ((op->type == CR_OP_PUT || op->type == CR_OP_DELETE) &&
            is_text(key, op->key, op->key_bytes)) {
            has = op->type == CR_OP_PUT && is_text(value, op->value, op->value_bytes) &&
                  is_expected_writer(expected, &applied.account);
        }
    }
    return has;
}

/* An expected sender must have paid itself: anybody can call a contract that pays. What the
 * receiver pays is subtracted, or the same money could go in and out many times. */
static uint64_t paid_to(const struct cr_receipt *r, const struct cr_expectation *expected)
{
    struct cr_applied applied;
    cr_u128 in = 0, out = 0;
    if (r->kind == CR_TREE_OF_STATE) return 0;
    for (cr_applied_begin(&applied, &r->tx, r->results.bytes, r->trace);
         cr_applied_next(&applied);) {
        const struct cr_op *op = &applied.op;
        if (op->type != CR_OP_TRANSFER) continue;
        const bool counts = !expected->texts[CR_EXPECTED_SENDER] ||
                            cr_hash_equal(&applied.account, &expected->sender);
        if (counts && cr_hash_equal(&op->to, &expected->receiver)) in += op->amount;
        if (cr_hash_equal(&applied.account, &expected->receiver)) out += op->amount;
    }
    if (in <= out) return 0;
    return in - out < UINT64_MAX ? (uint64_t)(in - out) : UINT64_MAX;
}

static bool is_expected_start(const struct cr_expectation *expected, const struct cr_applied *start)
{
    const char *const *texts = expected->texts;
    return (!texts[CR_EXPECTED_CODE] || cr_hash_equal(&start->op.other, &expected->code)) &&
           (!texts[CR_EXPECTED_SENDER] || cr_hash_equal(&start->account, &expected->sender)) &&
           is_text(texts[CR_EXPECTED_FUNCTION], start->op.key, start->op.key_bytes);
}

/* No contract runs within itself, so its events belong to its last START. */
static bool has_run(const struct cr_receipt *r, const struct cr_expectation *expected)
{
    const char *event = expected->texts[CR_EXPECTED_EVENT];
    const char *data = expected->texts[CR_EXPECTED_DATA];
    struct cr_applied applied;
    bool is_running = false;
    if (r->kind == CR_TREE_OF_STATE) return false;
    for (cr_applied_begin(&applied, &r->tx, r->results.bytes, r->trace);
         cr_applied_next(&applied);) {
        const struct cr_op *op = &applied.op;
        if (op->type == CR_OP_START && cr_hash_equal(&op->to, &expected->contract))
            is_running = is_expected_start(expected, &applied);
        if (!is_running) continue;
        if (!event) return true;
        if (op->type == CR_OP_EVENT && cr_hash_equal(&applied.account, &expected->contract) &&
            is_text(event, op->key, op->key_bytes) &&
            (!data || cr_event_data_has(op->value, op->value_bytes, data)))
            return true;
    }
    return false;
}

/* NULL: there is none. */
static const char *find_contract_fault(const struct cr_receipt *r,
                                       const struct cr_expectation *expected)
{
    const char *const *texts = expected->texts;
    const struct cr_contract *contract = &r->contract;
    if (!r->has_contract || texts[CR_EXPECTED_FUNCTION] || texts[CR_EXPECTED_EVENT]) {
        if (has_run(r, expected)) return NULL;
        return texts[CR_EXPECTED_EVENT] ? "it does not show such a call with this event"
                                        : "it does not show such a call";
    }
    if (!cr_hash_equal(&r->account, &expected->contract)) return "it is not about this contract";
    if (texts[CR_EXPECTED_CODE] && !cr_hash_equal(&contract->code, &expected->code))
        return "the contract has other code";
    if (texts[CR_EXPECTED_OWNER] &&
        (cr_hash_is_zero(&contract->owner) || !cr_hash_equal(&contract->owner, &expected->owner)))
        return "the contract does not have this owner";
    if (!texts[CR_EXPECTED_NOTICE] || contract->is_frozen) return NULL;
    if (contract->due_ms > 0) return "an upgrade was announced";
    return contract->notice_ms / 1000 < expected->notice_s ? "the notice is shorter" : NULL;
}

static bool has_failed_in_part(const struct cr_receipt *r)
{
    for (uint32_t i = 0; i < r->results.count; i++)
        if (r->results.bytes[i] != CR_RESULT_OK) return r->leaf.result == CR_RESULT_OK;
    return false;
}

static bool is_sent_by(const struct cr_receipt *r, const struct cr_hash *sender)
{
    if (r->kind == CR_TREE_OF_LOG) return cr_hash_equal(&r->tx.account, sender);
    return cr_receipt_has_writer(r) && cr_hash_equal(&r->put_by, sender);
}

bool cr_receipt_meets(struct cr_receipt *r, const struct cr_expectation *expected, uint64_t now_ms)
{
    const char *const *texts = expected->texts;
    const bool is_tx = r->kind == CR_TREE_OF_LOG;
    const char *usual = is_tx ? "final" : "present";
    if (texts[CR_EXPECTED_ACCOUNT]) usual = "balance";
    const char *state = cr_receipt_state(r);
    const char *key = texts[CR_EXPECTED_KEY];
    const uint64_t then_ms = cr_receipt_moment(r).timestamp_ms;
    const uint64_t age_s = now_ms > then_ms ? (now_ms - then_ms) / 1000 : 0;
    const uint64_t paid = paid_to(r, expected);
    if (strcmp(state, texts[CR_EXPECTED_STATE] ? texts[CR_EXPECTED_STATE] : usual) != 0)
        return cr_json_refuse(r->why, "expected: its state is %s", state);
    if (texts[CR_EXPECTED_ID] && !(is_tx && cr_hash_equal(&r->leaf.id, &expected->id)))
        return cr_json_refuse(r->why, "expected: it is not about this id");
    if (texts[CR_EXPECTED_SENDER] && !is_sent_by(r, &expected->sender))
        return cr_json_refuse(r->why, "expected: it does not show this sender");
    if (texts[CR_EXPECTED_ACCOUNT] &&
        !(r->has_balance && cr_hash_equal(&r->account, &expected->account)))
        return cr_json_refuse(r->why, "expected: it is not about this account");
    if (key && !has_record(r, expected))
        return cr_json_refuse(r->why, "expected: it does not show this record");
    if (texts[CR_EXPECTED_RECEIVER] && paid != expected->amount)
        return cr_json_refuse(r->why, "expected: it pays this receiver %" PRIu64 " units", paid);
    const char *fault = texts[CR_EXPECTED_CONTRACT] ? find_contract_fault(r, expected) : NULL;
    if (fault) return cr_json_refuse(r->why, "expected: %s", fault);
    if (!key && !texts[CR_EXPECTED_RECEIVER] && !texts[CR_EXPECTED_CONTRACT] &&
        has_failed_in_part(r))
        return cr_json_refuse(r->why, "expected: some of its operations had no effect");
    if (texts[CR_EXPECTED_AGE] && age_s > expected->age_s)
        return cr_json_refuse(r->why, "expected: it is %" PRIu64 " s old", age_s);
    return true;
}
