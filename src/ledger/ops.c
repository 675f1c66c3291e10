/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/ops.h"

#include <string.h>

#include "base/cover.h"
#include "ledger/contracts/calls.h"
#include "ledger/contracts/contract_rules.h"
#include "ledger/contracts/writers.h"
#include "ledger/entry_name.h"
#include "ledger/epochs/validators.h"
#include "ledger/governance/admission.h"
#include "ledger/governance/prefixes.h"
#include "ledger/governance/rule_cache.h"
#include "ledger/rules.h"
#include "ledger/staking/movements.h"

void cr_ops_init(struct cr_ops *ops, struct cr_arena *arena)
{
    cr_journal_init(ops ? &ops->own_journal : NULL, arena,
                    (size_t)CR_RULE_OPS_MAX * CR_RULE_UNDO_BYTES);
}

static void load(struct cr_ops *ops, struct cr_ops_slot *slot)
{
    struct cr_state_value value;
    struct cr_entry_account account;
    struct cr_entry_record record;
    if (!ops->state->get(ops->state->context, &slot->key, &value)) return;

    /* An entry fails to decode only if the state backend has failed; execution is then
     * discarded. */
    switch (slot->kind) {
    case CR_ENTRY_ACCOUNT:
        if (cr_entry_decode_account(value.bytes, value.count, &account) != CR_OK) return;
        slot->balance = account.balance;
        slot->has_no_key = account.alg == 0;
        break;
    case CR_ENTRY_RECORD:
        if (cr_entry_decode_record(value.bytes, value.count, &record) != CR_OK) return;
        slot->own = cr_hash_equal(&record.owner, &ops->tx->account);
        break;
    case CR_ENTRY_OFFENCE:
    case CR_ENTRY_VALIDATOR: break; /* only existence matters */
    case CR_ENTRY_COMMITTEE:
        if (cr_entry_decode_committee(value.bytes, value.count, &ops->next) != CR_OK) return;
        break;
    case CR_ENTRY_RECENT: CR_UNREACHABLE();
    }
    slot->existed = true;
    slot->exists = true;
}

/* Multiply-shift, seeded from the commit digest so that an attacker cannot choose collisions. */
static uint64_t cell_of(const struct cr_ops *ops, const struct cr_hash *key)
{
    return (cr_load_le(key->bytes, 8) * ops->seed) >> (64 - CR_OPS_INDEX_LOG2);
}

/* Where a key is in the index, or would be. */
static uint16_t place_of(const struct cr_ops *ops, const struct cr_hash *key)
{
    uint64_t at = cell_of(ops, key);
    while (ops->index[at] != 0 && !cr_hash_equal(&ops->slots[ops->index[at] - 1].key, key))
        at = (at + 1) & (CR_OPS_INDEX - 1);
    return (uint16_t)at;
}

static struct cr_ops_slot *open_slot(struct cr_ops *ops, uint32_t number, enum cr_entry_kind kind,
                                     const struct cr_hash *key, uint16_t at, bool is_own)
{
    struct cr_ops_slot *slot = &ops->slots[number];
    CR_ASSERT(ops->index[at] == 0);
    ops->index[at] = (uint16_t)(number + 1);
    *slot = (struct cr_ops_slot){.key = *key, .kind = kind, .at = at};
    if (is_own)
        slot->existed = slot->exists = slot->own = true;
    else
        load(ops, slot);
    return slot;
}

/* The slot of an entry. At the first touch it is read from the state, unless it is known to be a
 * record of the signer. */
static struct cr_ops_slot *touch(struct cr_ops *ops, enum cr_entry_kind kind,
                                 const struct cr_hash *key, bool is_own)
{
    const uint16_t at = place_of(ops, key);
    if (ops->index[at] != 0) return &ops->slots[ops->index[at] - 1];
    CR_ASSERT(ops->slots_count < CR_OPS_SLOTS);
    return open_slot(ops, ops->slots_count++, kind, key, at, is_own);
}

static struct cr_ops_slot *touch_key(struct cr_ops *ops, enum cr_entry_kind kind,
                                     const struct cr_hash *key)
{
    return touch(ops, kind, key, false);
}

static struct cr_ops_slot *touch_record(struct cr_ops *ops, const struct cr_op *op)
{
    const uint32_t i = ops->records_done++;
    struct cr_ops_slot *slot = touch(ops, CR_ENTRY_RECORD, &ops->records[i], ops->is_own[i]);
    slot->name = op->key;
    slot->name_bytes = op->key_bytes;
    return slot;
}

/* Call before touching any other account. Operations on records do not need the signer's slot. */
static struct cr_ops_slot *touch_signer(struct cr_ops *ops)
{
    if (ops->has_signer) return &ops->slots[0];
    const struct cr_hash *account = &ops->tx->account;
    const struct cr_hash key =
        cr_entry_key(CR_ENTRY_ACCOUNT, account->bytes, sizeof account->bytes);
    ops->has_signer = true;
    return open_slot(ops, 0, CR_ENTRY_ACCOUNT, &key, place_of(ops, &key), false);
}

static enum cr_result run_register(struct cr_ops *ops, const struct cr_op *op)
{
    struct cr_ops_slot *signer = touch_signer(ops);
    const struct cr_hash account = cr_public_key_account(&op->register_key);
    if (!cr_hash_equal(&account, &ops->tx->account)) return CR_RESULT_KEY_MISMATCH;
    if (signer->exists) return CR_RESULT_ALREADY_REGISTERED;

    ops->registered = op->register_key;
    signer->exists = true;
    signer->changed = true;
    return CR_RESULT_OK;
}

static enum cr_result run_transfer(struct cr_ops *ops, const struct cr_op *op)
{
    struct cr_ops_slot *from = touch_signer(ops);
    const uint32_t number = ops->transfers_done++;
    if (from->balance < op->amount) return CR_RESULT_OVERDRAFT;
    const struct cr_hash key = number < ops->receivers_count
                                   ? ops->receivers[number]
                                   : cr_entry_key(CR_ENTRY_ACCOUNT, op->to.bytes, CR_HASH_BYTES);
    struct cr_ops_slot *to = touch_key(ops, CR_ENTRY_ACCOUNT, &key);
    if (!to->exists) return CR_RESULT_UNKNOWN_RECEIVER;
    if (to->has_no_key && cr_contracts_has(ops->state, &op->to)) return CR_RESULT_IS_CONTRACT;
    if (to == from || op->amount == 0) return CR_RESULT_OK; /* nothing changes */
    if (op->amount > CR_BALANCE_MAX - to->balance) return CR_RESULT_OVERFLOW;

    from->balance -= op->amount;
    from->changed = true;
    to->balance += op->amount;
    to->changed = true;
    return CR_RESULT_OK;
}

static enum cr_result run_put(struct cr_ops *ops, const struct cr_op *op)
{
    struct cr_ops_slot *record = touch_record(ops, op);
    if (record->exists && !record->own) return CR_RESULT_NOT_OWNER;
    if (!record->exists && ops->context) {
        if (cr_contracts_reserve(ops->state, op->key, op->key_bytes)) return CR_RESULT_RESERVED;
        const enum cr_right right =
            cr_prefixes_right_to_create(ops->context, &ops->tx->account, op->key, op->key_bytes);
        if (right == CR_RIGHT_NONE) return CR_RESULT_RESERVED;
        record->is_in_custody = right == CR_RIGHT_IN_CUSTODY;
    }

    record->exists = true;
    record->own = true;
    record->changed = true;
    record->value = op->value;
    record->value_bytes = op->value_bytes;
    return CR_RESULT_OK;
}

static enum cr_result run_delete(struct cr_ops *ops, const struct cr_op *op)
{
    struct cr_ops_slot *record = touch_record(ops, op);
    if (!record->exists) return CR_RESULT_NO_SUCH_KEY;
    if (!record->own) return CR_RESULT_NOT_OWNER;

    record->exists = record->is_in_custody = false;
    record->changed = record->was_deleted = true;
    return CR_RESULT_OK;
}

/* The record as the operations so far have left it. A check opens no slot: it changes nothing. */
static bool find_record(const struct cr_ops *ops, const struct cr_op *op, struct cr_record *out)
{
    const struct cr_hash key = cr_entry_key(CR_ENTRY_RECORD, op->key, op->key_bytes);
    const uint16_t number = ops->index[place_of(ops, &key)];
    const struct cr_ops_slot *slot = number > 0 ? &ops->slots[number - 1] : NULL;
    if (slot == NULL || !slot->changed)
        return cr_ledger_find_record(ops->state, op->key, op->key_bytes, out);
    *out = (struct cr_record){
        .version = ops->commit_index, .value = slot->value, .value_bytes = slot->value_bytes};
    return slot->exists;
}

static bool holds(const struct cr_ops *ops, const struct cr_op *check)
{
    struct cr_record record;
    const bool exists = find_record(ops, check, &record);
    if (check->flags[0] || !exists) return check->flags[0] && !exists;
    if (check->amount > 0) return record.version == check->amount;
    return record.value_bytes == check->value_bytes &&
           (record.value_bytes == 0 || memcmp(record.value, check->value, record.value_bytes) == 0);
}

static bool is_signed(void *context, const struct cr_vertex *vertex)
{
    const struct cr_ops *ops = context;
    const struct cr_public_key *key = &ops->accused.consensus_key;
    return vertex->sig_alg == key->alg && ops->host->verify_vertex(ops->host->context, key, vertex);
}

/* Cheap checks come first. An operation costs at most two signature verifications. */
static enum cr_result run_evidence(struct cr_ops *ops, const struct cr_op *op)
{
    if (cr_evidence_decode(op->value, op->value_bytes, &ops->evidence) != CR_OK)
        return CR_RESULT_BAD_EVIDENCE;
    const struct cr_header *header = &ops->evidence.vertices[0].header;
    struct cr_entry_committee committee;
    if (header->epoch > ops->epoch) return CR_RESULT_WRONG_EPOCH;
    if (!cr_validators_stakes(ops->genesis, ops->state, header->epoch, &committee))
        return CR_RESULT_WRONG_EPOCH;
    if (!cr_validators_find(ops->genesis, ops->state, header->epoch, header->author, &ops->accused))
        return CR_RESULT_UNKNOWN_VALIDATOR;
    const struct cr_hash validator = cr_public_key_account(&ops->accused.consensus_key);
    const struct cr_hash key = cr_entry_offence_key(&validator, header->epoch);
    struct cr_ops_slot *offence = touch_key(ops, CR_ENTRY_OFFENCE, &key);
    if (offence->exists) return CR_RESULT_KNOWN_OFFENCE;
    if (!cr_evidence_verify(&ops->evidence, is_signed, ops)) return CR_RESULT_BAD_EVIDENCE;

    offence->exists = true;
    offence->changed = true;
    offence->value = op->value;
    offence->value_bytes = op->value_bytes;
    return CR_RESULT_OK;
}

/* ---- the validators of the next epoch ---- */

/* Loads the pending stakes of the next epoch into ops->next. */
static struct cr_ops_slot *touch_next(struct cr_ops *ops)
{
    const struct cr_hash key = cr_entry_committee_key(ops->epoch + 1);
    struct cr_ops_slot *slot = touch_key(ops, CR_ENTRY_COMMITTEE, &key);
    if (!slot->exists) {
        (void)cr_validators_stakes(ops->genesis, ops->state, ops->epoch + 1, &ops->next);
        ops->next.epoch = ops->epoch + 1;
        slot->exists = true; /* written if it changes */
    }
    return slot;
}

/* Also finds a profile that the current transaction has added. */
static bool find_profile(const struct cr_ops *ops, uint32_t seat, struct cr_profile *out)
{
    const struct cr_hash key = cr_entry_validator_key(seat);
    for (uint32_t i = 0; i < ops->slots_count; i++) {
        const struct cr_ops_slot *slot = &ops->slots[i];
        if (slot->kind != CR_ENTRY_VALIDATOR || !cr_hash_equal(&slot->key, &key)) continue;
        struct cr_reader reader = cr_reader_of(slot->value, slot->value_bytes);
        return cr_profile_read(&reader, out) == CR_OK;
    }
    return cr_validators_profile(ops->genesis, ops->state, ops->epoch + 1, seat, out);
}

static bool same_key(const uint8_t *a, const uint8_t *b)
{
    return memcmp(a, b, CR_MLDSA65_KEY_BYTES) == 0;
}

/* Names, addresses and keys are never reused, not even a key in the other role. */
static bool collide(const struct cr_profile *a, const struct cr_profile *b)
{
    return strcmp(a->name, b->name) == 0 || strcmp(a->address, b->address) == 0 ||
           same_key(a->consensus_key, b->consensus_key) ||
           same_key(a->transport_key, b->transport_key) ||
           same_key(a->consensus_key, b->transport_key) ||
           same_key(a->transport_key, b->consensus_key);
}

static enum cr_result change(struct cr_ops *ops, struct cr_ops_slot *slot,
                             const struct cr_entry_committee *next)
{
    struct cr_entry_committee now;
    if (!cr_validators_stakes(ops->genesis, ops->state, ops->epoch, &now))
        return CR_RESULT_WRONG_EPOCH;
    const enum cr_result result = cr_validators_judge(&now, next);
    if (result != CR_RESULT_OK) {
        CR_COVER(change_of_validators_refused);
        return result;
    }
    CR_COVER(validators_change);
    ops->next = *next;
    slot->changed = true;
    return CR_RESULT_OK;
}

static enum cr_result add_validator(struct cr_ops *ops, const struct cr_op *op)
{
    struct cr_ops_slot *slot = touch_next(ops);
    struct cr_entry_committee next = ops->next;
    struct cr_profile added, other;
    struct cr_reader reader = cr_reader_of(op->value, op->value_bytes);
    const enum cr_err err = cr_profile_read(&reader, &added);
    CR_ASSERT(err == CR_OK); /* cr_tx_decode has checked its form */
    for (uint32_t seat = 0; seat < next.count; seat++) {
        if (!find_profile(ops, seat, &other)) continue;
        if (collide(&added, &other)) return CR_RESULT_KNOWN_VALIDATOR;
    }
    if (next.count == CR_VALIDATORS_MAX) return CR_RESULT_VALIDATORS_LIMIT;
    const uint32_t seat = next.count++;
    next.stake[seat] = op->amount;
    const enum cr_result result = change(ops, slot, &next);
    if (result != CR_RESULT_OK) return result;

    CR_COVER(validator_added);
    const struct cr_hash key = cr_entry_validator_key(seat);
    struct cr_ops_slot *profile = touch_key(ops, CR_ENTRY_VALIDATOR, &key);
    profile->exists = profile->changed = true;
    profile->seat = seat;
    profile->value = op->value;
    profile->value_bytes = op->value_bytes;
    return CR_RESULT_OK;
}

static enum cr_result set_stake(struct cr_ops *ops, const struct cr_op *op)
{
    struct cr_ops_slot *slot = touch_next(ops);
    struct cr_entry_committee next = ops->next;
    for (uint32_t seat = 0; seat < next.count; seat++) {
        struct cr_profile profile;
        struct cr_public_key key = {.alg = CR_ALG_MLDSA65};
        if (!find_profile(ops, seat, &profile)) continue;
        memcpy(key.bytes, profile.consensus_key, CR_MLDSA65_KEY_BYTES);
        const struct cr_hash validator = cr_public_key_account(&key);
        if (!cr_hash_equal(&validator, &op->to)) continue;
        next.stake[seat] = op->amount;
        return change(ops, slot, &next);
    }
    return CR_RESULT_UNKNOWN_VALIDATOR;
}

static enum cr_result run_validator(struct cr_ops *ops, const struct cr_op *op)
{
    const struct cr_hash *operator_account = &ops->genesis->operator_account;
    if (cr_hash_is_zero(operator_account)) return CR_RESULT_NOT_OPERATOR;
    if (!cr_hash_equal(operator_account, &ops->tx->account)) return CR_RESULT_NOT_OPERATOR;
    return op->value ? add_validator(ops, op) : set_stake(ops, op);
}

static enum cr_result run(struct cr_ops *ops, const struct cr_op *op)
{
    switch (op->type) {
    case CR_OP_REGISTER: return run_register(ops, op);
    case CR_OP_TRANSFER: return run_transfer(ops, op);
    case CR_OP_PUT: return run_put(ops, op);
    case CR_OP_DELETE: return run_delete(ops, op);
    case CR_OP_EVIDENCE: return run_evidence(ops, op);
    case CR_OP_VALIDATOR: return run_validator(ops, op);
    case CR_OPS_OF_PROTOCOL_2:
        CR_ASSERT(op->type == CR_OP_CHECK); /* all others have rules */
        return holds(ops, op) ? CR_RESULT_OK : CR_RESULT_CHECK_FAILED;
    }
    CR_UNREACHABLE(); /* cr_tx_decode has checked the type */
}

/* Empties the overlay. Clears only the used index cells: most transactions use few. */
static void forget(struct cr_ops *ops)
{
    for (uint32_t i = ops->has_signer ? 0 : 1; i < ops->slots_count; i++)
        ops->index[ops->slots[i].at] = 0;
    ops->slots_count = 0;
    ops->has_signer = false;
}

/* The state reads many entries together faster than one by one, and need not read a record of which
 * it knows the owner. A rule may change an owner later, though. Returns whether an operation has a
 * rule. */
static bool list_records(struct cr_ops *ops, const struct cr_hash *prepared)
{
    struct cr_op op __attribute__((uninitialized));
    bool has_rule = false;
    uint32_t count = prepared ? ops->tx->ops_count : 0;
    if (prepared) memcpy(ops->records, prepared, count * sizeof prepared[0]);
    for (size_t position = 0; !prepared && cr_tx_op_next(ops->tx, &position, &op);) {
        CR_ASSERT(count < CR_OPS_MAX);
        if (op.type == CR_OP_PUT || op.type == CR_OP_DELETE)
            ops->records[count++] = cr_entry_key(CR_ENTRY_RECORD, op.key, op.key_bytes);
        else if (ops->context && cr_rules_find(ops->context, op.type))
            has_rule = true;
    }
    ops->records_done = 0;
    memset(ops->is_own, 0, count * sizeof ops->is_own[0]);
    const struct cr_state_beginning own = cr_entry_record_beginning(&ops->tx->account);
    if (count > 0 && ops->state->read_ahead)
        ops->state->read_ahead(ops->state->context, ops->records, count, has_rule ? NULL : &own,
                               ops->is_own);
    return has_rule;
}

/* The same for the receivers of transfers, whose keys are also hashed together. */
static void list_receivers(struct cr_ops *ops)
{
    enum { NAMES_MAX = 64 };
    struct cr_op op __attribute__((uninitialized));
    uint8_t names[NAMES_MAX][CR_ENTRY_NAME_BYTES_MAX] __attribute__((uninitialized));
    struct cr_hash_input inputs[NAMES_MAX] __attribute__((uninitialized));
    bool known[CR_OPS_MAX] = {0};
    size_t position = 0;
    for (uint32_t count = NAMES_MAX; count == NAMES_MAX; ops->receivers_count += count) {
        for (count = 0; count < NAMES_MAX && cr_tx_op_next(ops->tx, &position, &op);) {
            if (op.type != CR_OP_TRANSFER) continue;
            inputs[count].bytes = names[count];
            inputs[count].count =
                cr_entry_name(CR_ENTRY_ACCOUNT, op.to.bytes, CR_HASH_BYTES, names[count]);
            count++;
        }
        if (count > 0) cr_hash_many(inputs, count, ops->receivers + ops->receivers_count);
    }
    if (ops->receivers_count > 0 && ops->state->read_ahead)
        ops->state->read_ahead(ops->state->context, ops->receivers, ops->receivers_count, NULL,
                               known);
}

static void begin_slots(struct cr_ops *ops)
{
    CR_ASSERT(ops->slots_count == 0);
    ops->slots[0] = (struct cr_ops_slot){.kind = CR_ENTRY_ACCOUNT};
    ops->slots_count = 1;
}

static void begin(struct cr_ops *ops, const struct cr_state *state, const struct cr_tx *tx,
                  const struct cr_ledger_commit *commit)
{
    ops->state = state;
    ops->tx = tx;
    ops->has_left = ops->context && cr_admission_has_left(ops->context, tx);
    ops->commit_index = commit->index;
    ops->seed = cr_load_le(commit->digest.bytes, 8) | 1;
    begin_slots(ops);
}

/* Encodes into ops->scratch. False: the state backend failed to return the account again. */
static bool encode_account(struct cr_ops *ops, const struct cr_ops_slot *slot, uint32_t *count)
{
    struct cr_entry_account account = {.alg = ops->registered.alg,
                                       .key = ops->registered.bytes,
                                       .registered_at = ops->commit_index};
    struct cr_state_value value;
    if (slot->existed) {
        if (!ops->state->get(ops->state->context, &slot->key, &value)) return false;
        if (cr_entry_decode_account(value.bytes, value.count, &account) != CR_OK) return false;
    }
    account.balance = slot->balance;
    *count = cr_entry_encode_account(&account, ops->scratch);
    return true;
}

static uint32_t encode_record(struct cr_ops *ops, const struct cr_ops_slot *slot)
{
    const struct cr_entry_record record = {.owner = ops->tx->account,
                                           .version = ops->commit_index,
                                           .key = slot->name,
                                           .key_bytes = slot->name_bytes,
                                           .value = slot->value,
                                           .value_bytes = slot->value_bytes};
    CR_ASSERT(slot->own);
    return cr_entry_encode_record(&record, ops->scratch);
}

static uint32_t encode_offence(struct cr_ops *ops, const struct cr_ops_slot *slot)
{
    const enum cr_err err = cr_evidence_decode(slot->value, slot->value_bytes, &ops->evidence);
    CR_ASSERT(err == CR_OK); /* it decoded when the operation ran */
    const struct cr_vertex *vertices = ops->evidence.vertices;
    const struct cr_header *header = &vertices[0].header;
    struct cr_profile profile;
    struct cr_public_key key = {.alg = CR_ALG_MLDSA65};
    const bool found =
        cr_validators_profile(ops->genesis, ops->state, header->epoch, header->author, &profile);
    CR_ASSERT(found);
    memcpy(key.bytes, profile.consensus_key, CR_MLDSA65_KEY_BYTES);
    const struct cr_entry_offence offence = {.conflict =
                                                 cr_header_conflict(header, &vertices[1].header),
                                             .validator = cr_public_key_account(&key),
                                             .epoch = header->epoch,
                                             .author = header->author,
                                             .round = header->round,
                                             .first = vertices[0].digest,
                                             .second = vertices[1].digest,
                                             .commit_index = ops->commit_index,
                                             .reporter = ops->tx->account};
    return cr_entry_encode_offence(&offence, ops->scratch);
}

static uint32_t encode_validator(struct cr_ops *ops, const struct cr_ops_slot *slot)
{
    struct cr_entry_validator entry = {.seat = slot->seat, .since_epoch = ops->epoch + 1};
    struct cr_reader reader = cr_reader_of(slot->value, slot->value_bytes);
    const enum cr_err err = cr_profile_read(&reader, &entry.profile);
    CR_ASSERT(err == CR_OK); /* it decoded when the operation ran */
    return cr_entry_encode_validator(&entry, ops->scratch);
}

static void write_custody(const struct cr_ops *ops, const struct cr_ops_slot *slot,
                          const struct cr_state *state)
{
    struct cr_context context = *ops->context;
    context.state = state;
    if (slot->was_deleted) cr_writers_forget(&context, slot->name, slot->name_bytes);
    if (slot->is_in_custody)
        cr_prefixes_begin_custody(&context, slot->name, slot->name_bytes);
    else if (slot->was_deleted)
        cr_prefixes_end_custody(&context, slot->name, slot->name_bytes);
    else /* its new version would not show that it was written for the organisation */
        cr_prefixes_keep_custody(&context, slot->name, slot->name_bytes);
}

static void note_gift(struct cr_ops *ops, const struct cr_op *give)
{
    const struct cr_hash key = cr_entry_key(CR_ENTRY_RECORD, give->key, give->key_bytes);
    ops->given_in[cell_of(ops, &key)] = (uint32_t)ops->commit_index;
}

static void replace_writer(const struct cr_ops *ops, const struct cr_ops_slot *record,
                           const struct cr_state *state)
{
    if (!ops->context || ops->given_in[cell_of(ops, &record->key)] != (uint32_t)ops->commit_index)
        return;
    struct cr_context context = *ops->context;
    context.state = state;
    cr_writers_replace(&context, record->name, record->name_bytes);
}

static void write_slot(struct cr_ops *ops, const struct cr_ops_slot *slot,
                       struct cr_ledger_effects *effects)
{
    if (!slot->changed) return;
    const bool is_leavers = ops->has_left && slot->kind == CR_ENTRY_RECORD;
    if (ops->context && (slot->is_in_custody || slot->was_deleted || is_leavers))
        write_custody(ops, slot, effects->state);
    if (!slot->exists) {
        if (slot->existed) cr_ledger_effects_erase(effects, &slot->key);
        return;
    }
    uint32_t count = 0;
    switch (slot->kind) {
    case CR_ENTRY_ACCOUNT:
        if (!encode_account(ops, slot, &count)) return;
        break;
    case CR_ENTRY_RECORD:
        replace_writer(ops, slot, effects->state);
        count = encode_record(ops, slot);
        break;
    case CR_ENTRY_OFFENCE: count = encode_offence(ops, slot); break;
    case CR_ENTRY_VALIDATOR: count = encode_validator(ops, slot); break;
    case CR_ENTRY_COMMITTEE: count = cr_entry_encode_committee(&ops->next, ops->scratch); break;
    case CR_ENTRY_RECENT: CR_UNREACHABLE();
    }
    cr_ledger_effects_put(effects, &slot->key, ops->scratch, count);
}

static void write_slots(struct cr_ops *ops, struct cr_ledger_effects *effects)
{
    for (uint32_t i = 0; i < ops->slots_count; i++)
        write_slot(ops, &ops->slots[i], effects);
    forget(ops);
}

/* ---- a whole transaction ---- */

static uint32_t count_movements(const struct cr_ops *ops)
{
    return ops->context && ops->context->movements ? ops->context->movements->count : 0;
}

static void undo(struct cr_ops *ops, size_t mark, uint32_t movements)
{
    cr_journal_undo(ops->journal, mark);
    if (count_movements(ops) > movements) ops->context->movements->count = movements;
}

/* Afterwards the state has all that the operation has changed. */
static enum cr_result run_journaled(struct cr_ops *ops, const struct cr_op *op, uint32_t number,
                                    struct cr_ledger_effects *effects)
{
    struct cr_context context = *ops->context;
    const struct cr_state *const below = effects->state;
    const size_t mark = ops->journal->count;
    const uint32_t movements = count_movements(ops);
    cr_rule *const rule = cr_rules_find(&context, op->type);
    context.tx = ops->tx;
    context.state = effects->state = ops->state = &ops->journal->state;
    context.operation = number;
    if (op->type == CR_OP_GIVE) note_gift(ops, op);
    enum cr_result result = CR_RESULT_IS_CONTRACT;
    if (!cr_contracts_are_named(&context, op)) result = rule ? rule(&context, op) : run(ops, op);
    write_slots(ops, effects);
    begin_slots(ops);
    effects->state = below;
    CR_ASSERT(ops->journal->count - mark <= CR_RULE_UNDO_BYTES || cr_op_runs_code(op->type));
    if (result != CR_RESULT_OK) undo(ops, mark, movements);
    cr_rule_cache_expire(context.cache);
    return result;
}

static enum cr_result abort_at(struct cr_ops *ops, uint32_t failed, enum cr_result result)
{
    memset(ops->results, CR_RESULT_ABORTED, ops->tx->ops_count);
    ops->results[failed] = (uint8_t)result;
    undo(ops, 0, ops->movements_before);
    forget(ops); /* nothing is left to write */
    return result;
}

static enum cr_result run_all(struct cr_ops *ops, struct cr_ledger_effects *effects,
                              const struct cr_hash *records)
{
    const struct cr_tx *tx = ops->tx;
    const bool has_rule = list_records(ops, records);
    if (has_rule && tx->ops_count > CR_RULE_OPS_MAX)
        return abort_at(ops, CR_RULE_OPS_MAX, CR_RESULT_TOO_MANY);
    ops->receivers_count = ops->transfers_done = 0;
    if (!records && !has_rule && tx->ops_count > 2) list_receivers(ops);
    const bool independent = (tx->flags & CR_TX_INDEPENDENT) != 0;
    struct cr_op op __attribute__((uninitialized));
    size_t position = 0;
    uint32_t ops_count = 0;
    while (cr_tx_op_next(tx, &position, &op)) {
        CR_ASSERT(ops_count < tx->ops_count);
        if (ops->fuel.get && cr_op_runs_code(op.type))
            op.fuel = ops->fuel.get(ops->fuel.context, ops_count);
        const enum cr_result result =
            has_rule ? run_journaled(ops, &op, ops_count, effects) : run(ops, &op);
        ops->results[ops_count] = (uint8_t)result;
        if (result != CR_RESULT_OK && !independent) return abort_at(ops, ops_count, result);
        ops_count++;
    }
    CR_ASSERT(ops_count == tx->ops_count);
    if (has_rule) {
        struct cr_context context = *ops->context;
        context.tx = tx;
        cr_rules_end_tx(&context, ops->results);
    }
    return CR_RESULT_OK;
}

static void begin_trace(struct cr_ops *ops, const struct cr_tx *tx,
                        const struct cr_ledger_commit *commit)
{
    ops->journal = &ops->own_journal;
    ops->trace = (struct cr_trace){0};
    ops->fuel_used = 0;
    if (!tx->needs_budget) return;
    struct cr_runner *runner = ops->context->host->runner;
    CR_ASSERT(runner != NULL);
    cr_calls_begin_tx(runner, commit);
    ops->journal = &runner->journal;
}

static void end_trace(struct cr_ops *ops, const struct cr_tx *tx)
{
    if (!tx->has_trace) return;
    struct cr_steps *steps = &ops->context->host->runner->steps;
    ops->trace = cr_steps_trace(steps, tx, ops->results);
    ops->fuel_used = steps->fuel_used;
}

enum cr_result cr_ops_run(struct cr_ops *ops, struct cr_ledger_effects *effects,
                          const struct cr_tx *tx, const struct cr_hash *records,
                          const struct cr_ledger_commit *commit)
{
    begin(ops, effects->state, tx, commit);
    begin_trace(ops, tx, commit);
    cr_journal_begin(ops->journal, effects->state);
    ops->movements_before = count_movements(ops);
    const enum cr_result result = run_all(ops, effects, records);
    end_trace(ops, tx);
    return result;
}

enum cr_result cr_ops_refuse(struct cr_ops *ops, const struct cr_tx *tx, enum cr_result result)
{
    CR_ASSERT(ops->slots_count == 0);
    memset(ops->results, CR_RESULT_ABORTED, tx->ops_count);
    ops->results[0] = (uint8_t)result;
    begin_trace(ops, tx, NULL);
    end_trace(ops, tx);
    return result;
}

void cr_ops_write(struct cr_ops *ops, struct cr_ledger_effects *effects)
{
    write_slots(ops, effects);
    ops->tx = NULL;
}
