/* SPDX-License-Identifier: Apache-2.0 */
/* imports.c: the host functions of contracts (docs/spec/host.md).
 *
 * Each one takes its arguments from left to right. Like a cursor, a request remembers its first
 * failure and yields empty views from then on, so a function checks once before it works. */
#include <string.h>

#include "crypto/sha256.h"
#include "ledger/accounts.h"
#include "ledger/contracts/calls.h"
#include "ledger/contracts/writers.h"
#include "ledger/governance/admission.h"
#include "ledger/governance/groups.h"

/* bench/contracts_bench.c measures what each of these buys. */
enum {
    FUEL_CHEAP = 50,
    FUEL_HASH = 200,
    FUEL_STATE = 2000,
    FUEL_TRANSFER = 4000, /* it writes an account with its key */
    FUEL_VERIFY = 100 * 1000,
    FUEL_PER_HASHED_BYTE = 4, /* by SHA-256 or SHAKE */
    READ_HEAD_BYTES = 2 * CR_HASH_BYTES + 8,
    CONTEXT_BYTES = 6 * CR_HASH_BYTES + 3 * 8,
    SIGNED_CONTEXT_BYTES_MAX = 255,
};

enum kind { KIND_NONE = 0, KIND_ACCOUNT = 1, KIND_GROUP = 2, KIND_CONTRACT = 3 };

#define NOTHING UINT64_MAX /* -1 */

struct request {
    struct cr_frame *frame;
    struct cr_runner *runner;
    const struct cr_context *context;
    uint64_t *values;
    uint32_t taken;
    enum cr_result result;
};

struct room {
    uint8_t *bytes;
    uint32_t count;
};

/* The whole key of an own record. */
struct own_key {
    uint32_t count;
    uint8_t bytes[CR_STATE_KEY_BYTES_MAX];
};

/* ---- requests ---- */

static bool is_good(const struct request *r)
{
    return r->result == CR_RESULT_OK;
}

static void pay(struct request *r, uint64_t fuel)
{
    if (is_good(r)) r->result = cr_calls_pay(r->runner, fuel);
}

static void demand(struct request *r, bool holds, enum cr_trap_reason reason)
{
    if (is_good(r) && !holds) r->result = cr_calls_trap(r->runner, reason);
}

static struct request begin(void *frame, uint64_t *values, uint64_t fuel)
{
    struct request r = {.frame = frame};
    r.values = values;
    r.runner = r.frame->runner;
    r.context = r.runner->context;
    pay(&r, fuel);
    if (is_good(&r) && (fuel == FUEL_STATE || fuel == FUEL_TRANSFER)) r.runner->reads++;
    return r;
}

static enum cr_wasm_trap end(const struct request *r)
{
    r->runner->stopped_with = r->result;
    return is_good(r) ? CR_WASM_OK : CR_WASM_STOPPED;
}

/* For a function whose result is an i32. */
static enum cr_wasm_trap end_with(const struct request *r, uint64_t value)
{
    r->values[0] = (uint32_t)value;
    return end(r);
}

/* ---- arguments ---- */

static struct room locate(struct request *r, uint64_t address, uint64_t count)
{
    uint8_t *bytes = cr_wasm_memory(r->runner->machine, address, count);
    demand(r, bytes != NULL, CR_TRAP_OUT_OF_BOUNDS);
    static uint8_t nowhere[CR_HASH_BYTES]; /* a failed request has an empty room, never NULL */
    if (bytes == NULL || !is_good(r)) return (struct room){nowhere, 0};
    return (struct room){bytes, (uint32_t)count};
}

static struct room take_room(struct request *r)
{
    const uint64_t address = r->values[r->taken++];
    return locate(r, address, r->values[r->taken++]);
}

static struct room take_hash_room(struct request *r)
{
    return locate(r, r->values[r->taken++], CR_HASH_BYTES);
}

static struct cr_hash take_hash(struct request *r)
{
    const struct room room = take_hash_room(r);
    struct cr_hash hash = {{0}};
    if (room.bytes) memcpy(hash.bytes, room.bytes, sizeof hash.bytes);
    return hash;
}

static struct cr_state_value take_bytes(struct request *r)
{
    const struct room room = take_room(r);
    pay(r, room.count);
    return (struct cr_state_value){room.bytes, room.count};
}

static struct cr_state_value take_value(struct request *r)
{
    const struct cr_state_value value = take_bytes(r);
    demand(r, value.count <= CR_CALL_BYTES_MAX, CR_TRAP_TOO_LONG);
    return value;
}

static struct cr_state_value take_label(struct request *r)
{
    const struct cr_state_value label = take_bytes(r);
    demand(r, cr_label_ok(label.bytes, label.count), CR_TRAP_BAD_NAME);
    return label;
}

static struct cr_state_value take_key(struct request *r, uint32_t bytes_max)
{
    const struct cr_state_value key = take_bytes(r);
    demand(r, key.count >= 1 && key.count <= bytes_max, CR_TRAP_BAD_KEY);
    return key;
}

static void take_own_key(struct request *r, struct own_key *out)
{
    const struct cr_state_value key = take_key(r, CR_OWN_KEY_BYTES_MAX);
    if (!is_good(r)) return;
    cr_contract_prefix(&r->frame->call->contract, out->bytes);
    memcpy(out->bytes + CR_CONTRACT_PREFIX_BYTES, key.bytes, key.count);
    out->count = CR_CONTRACT_PREFIX_BYTES + key.count;
}

static uint64_t take_amount(struct request *r)
{
    const uint64_t amount = r->values[r->taken++];
    demand(r, amount <= INT64_MAX, CR_TRAP_BAD_ARGUMENT);
    return amount;
}

/* Ends a function that has `out`. */
static enum cr_wasm_trap give(struct request *r, struct room out, const uint8_t *bytes,
                              size_t count)
{
    const size_t copied = cr_min(count, out.count);
    pay(r, count);
    if (is_good(r) && copied > 0) memcpy(out.bytes, bytes, copied);
    return end_with(r, count);
}

#define HOST_FUNCTION(name)        \
    static enum cr_wasm_trap name( \
        void *frame, struct cr_wasm_machine *machine __attribute__((unused)), uint64_t *values)

/* ---- this call ---- */

HOST_FUNCTION(host_input)
{
    struct request r = begin(frame, values, FUEL_CHEAP);
    const struct cr_state_value input = r.frame->call->input;
    return give(&r, take_room(&r), input.bytes, input.count);
}

HOST_FUNCTION(host_output)
{
    struct request r = begin(frame, values, FUEL_CHEAP);
    const struct cr_state_value output = take_value(&r);
    if (!is_good(&r)) return end(&r);
    memcpy(r.frame->output, output.bytes, output.count);
    r.frame->output_bytes = output.count;
    return end(&r);
}

HOST_FUNCTION(host_amount)
{
    const struct request r = begin(frame, values, FUEL_CHEAP);
    r.frame->has_asked_amount = true;
    values[0] = r.frame->call->amount;
    return end(&r);
}

HOST_FUNCTION(host_fail)
{
    struct request r = begin(frame, values, FUEL_CHEAP);
    const struct cr_state_value message = take_bytes(&r);
    if (!is_good(&r)) return end(&r);
    r.runner->message_bytes = (uint32_t)cr_min(message.count, CR_FAILURE_BYTES_MAX);
    memcpy(r.runner->message, message.bytes, r.runner->message_bytes);
    r.result = CR_RESULT_CONTRACT_FAILED;
    return end(&r);
}

HOST_FUNCTION(host_log)
{
    struct request r = begin(frame, values, FUEL_CHEAP);
    const struct cr_state_value line = take_bytes(&r);
    const struct cr_ledger_host *host = r.context->host;
    if (is_good(&r) && host->on_log) host->on_log(host->log_context, line.bytes, line.count);
    return end(&r);
}

HOST_FUNCTION(host_context)
{
    struct request r = begin(frame, values, FUEL_STATE);
    const struct room out = take_room(&r);
    if (!is_good(&r)) return end(&r);
    const struct cr_call *call = r.frame->call;
    const struct cr_hash organisation = cr_admission_organisation(r.context->state, &call->caller);
    uint8_t bytes[CONTEXT_BYTES];
    struct cr_writer writer = cr_writer_of(bytes, sizeof bytes);
    cr_write_hash(&writer, &call->contract);
    cr_write_hash(&writer, &r.frame->owner);
    cr_write_hash(&writer, &call->caller);
    cr_write_hash(&writer, &organisation);
    cr_write_hash(&writer, &r.context->tx->id);
    cr_write_hash(&writer, &r.context->genesis->id);
    cr_write_le(&writer, r.context->commit_index, 8);
    cr_write_le(&writer, r.runner->commit->timestamp_ms, 8);
    cr_write_le(&writer, r.context->now_ms, 8);
    return give(&r, out, bytes, writer.position);
}

/* ---- reading the state ---- */

HOST_FUNCTION(host_get)
{
    struct request r = begin(frame, values, FUEL_STATE);
    struct own_key key __attribute__((uninitialized));
    struct cr_record record;
    take_own_key(&r, &key);
    const struct room out = take_room(&r);
    if (!is_good(&r) || !cr_ledger_find_record(r.context->state, key.bytes, key.count, &record))
        return end_with(&r, NOTHING);
    return give(&r, out, record.value, record.value_bytes);
}

HOST_FUNCTION(host_read)
{
    struct request r = begin(frame, values, FUEL_STATE);
    const struct cr_state_value key = take_key(&r, CR_STATE_KEY_BYTES_MAX);
    const struct room out = take_room(&r);
    uint8_t bytes[READ_HEAD_BYTES + CR_STATE_VALUE_BYTES_MAX] __attribute__((uninitialized));
    struct cr_writer answer = cr_writer_of(bytes, sizeof bytes);
    struct cr_record record;
    if (is_good(&r) && r.runner->is_rehearsal) /* the record may only look absent */
        cr_writers_touch(r.context->state, key.bytes, key.count);
    if (!is_good(&r) || !cr_ledger_find_record(r.context->state, key.bytes, key.count, &record))
        return end_with(&r, NOTHING);
    const struct cr_hash writer = cr_writers_find(r.context->state, key.bytes, key.count, &record);
    cr_write_hash(&answer, &record.owner);
    cr_write_hash(&answer, &writer);
    cr_write_le(&answer, record.version, 8);
    cr_write_bytes(&answer, record.value, record.value_bytes);
    return give(&r, out, bytes, answer.position);
}

HOST_FUNCTION(host_balance)
{
    struct request r = begin(frame, values, FUEL_STATE);
    const struct cr_hash id = take_hash(&r);
    struct cr_account account __attribute__((uninitialized));
    const bool found = is_good(&r) && cr_ledger_find_account(r.context->state, &id, &account);
    values[0] = found ? account.balance : NOTHING;
    return end(&r);
}

HOST_FUNCTION(host_weight)
{
    struct request r = begin(frame, values, FUEL_STATE);
    const struct cr_hash id = take_hash(&r);
    const struct cr_hash member = take_hash(&r);
    struct cr_group group __attribute__((uninitialized));
    const bool found = is_good(&r) && cr_groups_find(r.context, &id, &group);
    values[0] = found ? cr_group_weight(&group, &member) : NOTHING;
    return end(&r);
}

/* Groups and contracts are the accounts without a key. */
HOST_FUNCTION(host_kind)
{
    struct request r = begin(frame, values, FUEL_STATE);
    const struct cr_hash id = take_hash(&r);
    struct cr_account account __attribute__((uninitialized));
    if (!is_good(&r) || !cr_ledger_find_account(r.context->state, &id, &account))
        return end_with(&r, KIND_NONE);
    if (account.key.alg != 0) return end_with(&r, KIND_ACCOUNT);
    return end_with(&r, cr_contracts_has(r.context->state, &id) ? KIND_CONTRACT : KIND_GROUP);
}

HOST_FUNCTION(host_paused)
{
    const struct request r = begin(frame, values, FUEL_STATE);
    if (is_good(&r)) values[0] = cr_contracts_paused_ms(r.context);
    return end(&r);
}

/* ---- actions ---- */

static void act(struct request *r, const struct cr_op *action)
{
    if (is_good(r)) r->result = cr_calls_act(r->runner, &r->frame->call->contract, action);
}

/* The journal copies the old value, so it is paid for like a read. False: there is none. */
static bool pay_for_old_value(struct request *r, const struct cr_hash *entry_key)
{
    const struct cr_state *state = r->context->state;
    struct cr_state_value entry;
    struct cr_entry_record record;
    if (!state->get(state->context, entry_key, &entry) ||
        cr_entry_decode_record(entry.bytes, entry.count, &record) != CR_OK)
        return false;
    pay(r, record.value_bytes);
    return true;
}

HOST_FUNCTION(host_put)
{
    struct request r = begin(frame, values, FUEL_STATE);
    const struct cr_state *state = r.context->state;
    struct own_key key __attribute__((uninitialized));
    take_own_key(&r, &key);
    const struct cr_state_value value = take_value(&r);
    if (!is_good(&r)) return end(&r);

    const struct cr_hash entry_key = cr_entry_key(CR_ENTRY_RECORD, key.bytes, key.count);
    (void)pay_for_old_value(&r, &entry_key);
    act(&r, &(struct cr_op){.type = CR_OP_PUT,
                            .key = key.bytes,
                            .key_bytes = key.count,
                            .value = value.bytes,
                            .value_bytes = value.count});
    if (!is_good(&r)) return end(&r);
    const struct cr_entry_record record = {.owner = r.frame->call->contract,
                                           .version = r.context->commit_index,
                                           .key = key.bytes,
                                           .key_bytes = key.count,
                                           .value = value.bytes,
                                           .value_bytes = value.count};
    uint8_t bytes[CR_ENTRY_BYTES_MAX] __attribute__((uninitialized));
    state->put(state->context, &entry_key, bytes, cr_entry_encode_record(&record, bytes));
    return end(&r);
}

HOST_FUNCTION(host_delete)
{
    struct request r = begin(frame, values, FUEL_STATE);
    const struct cr_state *state = r.context->state;
    struct own_key key __attribute__((uninitialized));
    take_own_key(&r, &key);
    if (!is_good(&r)) return end(&r);

    const struct cr_hash entry_key = cr_entry_key(CR_ENTRY_RECORD, key.bytes, key.count);
    if (!pay_for_old_value(&r, &entry_key)) return end(&r);
    act(&r, &(struct cr_op){.type = CR_OP_DELETE, .key = key.bytes, .key_bytes = key.count});
    if (is_good(&r)) state->erase(state->context, &entry_key);
    return end(&r);
}

HOST_FUNCTION(host_transfer)
{
    struct request r = begin(frame, values, FUEL_TRANSFER);
    const struct cr_hash to = take_hash(&r);
    const uint64_t amount = take_amount(&r);
    if (is_good(&r)) r.result = cr_calls_transfer(r.runner, &r.frame->call->contract, &to, amount);
    return end(&r);
}

HOST_FUNCTION(host_emit)
{
    struct request r = begin(frame, values, FUEL_STATE);
    const struct cr_state_value name = take_label(&r);
    const struct cr_state_value data = take_value(&r);
    act(&r, &(struct cr_op){.type = CR_OP_EVENT,
                            .key = name.bytes,
                            .key_bytes = name.count,
                            .value = data.bytes,
                            .value_bytes = data.count});
    return end(&r);
}

/* The caller's memory cannot change while the callee runs, so name and input stay there. */
HOST_FUNCTION(host_call)
{
    struct request r = begin(frame, values, FUEL_CHEAP);
    struct cr_call call = {.caller = r.frame->call->contract, .contract = take_hash(&r)};
    const struct cr_hash code = take_hash(&r);
    call.function = take_label(&r);
    call.amount = take_amount(&r);
    call.input = take_value(&r);
    const struct room out = take_room(&r);
    if (is_good(&r)) r.result = cr_calls_nest(r.runner, &call, &code);
    if (!is_good(&r)) return end(&r);
    const struct cr_frame *callee = &r.runner->frames[r.runner->depth];
    return give(&r, out, callee->output, callee->output_bytes);
}

/* ---- cryptography ---- */

HOST_FUNCTION(host_blake3)
{
    struct request r = begin(frame, values, FUEL_HASH);
    const struct cr_state_value key = take_bytes(&r);
    demand(&r, key.count == 0 || key.count == CR_HASH_BYTES, CR_TRAP_BAD_ARGUMENT);
    const struct cr_state_value data = take_bytes(&r);
    const struct room out = take_hash_room(&r);
    if (!is_good(&r)) return end(&r);
    const struct cr_hash hash = key.count == 0 ? cr_hash_of(data.bytes, data.count)
                                               : cr_hash_keyed(key.bytes, data.bytes, data.count);
    memcpy(out.bytes, hash.bytes, sizeof hash.bytes);
    return end(&r);
}

HOST_FUNCTION(host_sha256)
{
    struct request r = begin(frame, values, FUEL_HASH);
    const struct cr_state_value data = take_bytes(&r);
    const struct room out = take_hash_room(&r);
    pay(&r, (uint64_t)data.count * FUEL_PER_HASHED_BYTE);
    if (!is_good(&r)) return end(&r);
    const struct cr_hash hash = cr_sha256(data.bytes, data.count);
    memcpy(out.bytes, hash.bytes, sizeof hash.bytes);
    return end(&r);
}

static bool is_valid(struct cr_state_value key_bytes, struct cr_verify_item item)
{
    struct cr_public_key key = {.alg = CR_ALG_MLDSA44};
    while (key.alg < CR_ALG_MLDSA87 && cr_alg_key_bytes(key.alg) != key_bytes.count)
        key.alg++;
    if (key_bytes.count != cr_alg_key_bytes(key.alg) ||
        item.signature_bytes != cr_alg_sig_bytes(key.alg) ||
        item.context_bytes > SIGNED_CONTEXT_BYTES_MAX)
        return false;
    memcpy(key.bytes, key_bytes.bytes, key_bytes.count);
    struct cr_prepared_key *prepared = cr_verifier()->prepare(&key);
    item.key = prepared;
    cr_verifier()->verify(&item, 1);
    cr_verifier()->forget(prepared);
    return item.valid;
}

HOST_FUNCTION(host_verify)
{
    struct request r = begin(frame, values, FUEL_VERIFY);
    const struct cr_state_value key = take_bytes(&r);
    const struct cr_state_value message = take_bytes(&r);
    const struct cr_state_value context = take_bytes(&r);
    const struct cr_state_value signature = take_bytes(&r);
    const struct cr_verify_item item = {.context = context.bytes,
                                        .context_bytes = context.count,
                                        .message = message.bytes,
                                        .message_bytes = message.count,
                                        .signature = signature.bytes,
                                        .signature_bytes = signature.count};
    pay(&r, (uint64_t)message.count * FUEL_PER_HASHED_BYTE);
    return end_with(&r, is_good(&r) && is_valid(key, item));
}

/* Name, signature and first protocol. Rows are in the order of their protocols, and
 * tests/golden/features.txt freezes the released ones. */
#define HOST_FUNCTIONS(X)                  \
    X(input, "ii:i", CR_PROTOCOL_3)        \
    X(output, "ii:", CR_PROTOCOL_3)        \
    X(amount, ":I", CR_PROTOCOL_3)         \
    X(fail, "ii:", CR_PROTOCOL_3)          \
    X(log, "ii:", CR_PROTOCOL_3)           \
    X(context, "ii:i", CR_PROTOCOL_3)      \
    X(get, "iiii:i", CR_PROTOCOL_3)        \
    X(read, "iiii:i", CR_PROTOCOL_3)       \
    X(balance, "i:I", CR_PROTOCOL_3)       \
    X(weight, "ii:I", CR_PROTOCOL_3)       \
    X(put, "iiii:", CR_PROTOCOL_3)         \
    X(delete, "ii:", CR_PROTOCOL_3)        \
    X(transfer, "iI:", CR_PROTOCOL_3)      \
    X(emit, "iiii:", CR_PROTOCOL_3)        \
    X(call, "iiiiIiiii:i", CR_PROTOCOL_3)  \
    X(blake3, "iiiii:", CR_PROTOCOL_3)     \
    X(sha256, "iii:", CR_PROTOCOL_3)       \
    X(verify, "iiiiiiii:i", CR_PROTOCOL_3) \
    X(kind, "i:i", CR_PROTOCOL_4)          \
    X(paused, ":I", CR_PROTOCOL_4)

#define IMPORT(name, signature, since) {"creto1", #name, signature, host_##name},
#define SINCE(name, signature, since)  since,
static const struct cr_wasm_import imports[] = {HOST_FUNCTIONS(IMPORT)};
static const uint32_t first_protocols[] = {HOST_FUNCTIONS(SINCE)};

struct cr_wasm_environment cr_contract_environment(uint32_t protocol)
{
    struct cr_wasm_environment environment = {&cr_wasm_contract_limits, imports, 0};
    for (uint32_t i = 0; i < CR_COUNT_OF(imports); i++) {
        if (!cr_protocol_reaches(protocol, first_protocols[i])) continue;
        CR_ASSERT(environment.imports_count == i);
        environment.imports_count++;
    }
    return environment;
}
