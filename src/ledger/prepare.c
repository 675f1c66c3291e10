/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/prepare.h"

#include "ledger/entry_name.h"

enum {
    PART_BYTES = 48 * 1024, /* a part ends with the transaction that reaches them */
    SHARED_PARTS_MIN = 4,   /* fewer take no longer than waking a worker */
    NAMES_MAX = 32,
};

/* Entry keys that wait to be hashed together. */
struct names {
    uint32_t count;
    struct cr_hash_input inputs[NAMES_MAX];
    struct cr_hash *out[NAMES_MAX];
    uint8_t bytes[NAMES_MAX][CR_ENTRY_NAME_BYTES_MAX];
};

static void flush_names(struct names *names)
{
    struct cr_hash keys[NAMES_MAX] __attribute__((uninitialized));
    cr_hash_many(names->inputs, names->count, keys);
    for (uint32_t i = 0; i < names->count; i++)
        *names->out[i] = keys[i];
    names->count = 0;
}

static void add_name(struct names *names, enum cr_entry_kind kind, const uint8_t *name,
                     size_t name_bytes, struct cr_hash *out)
{
    const uint32_t i = names->count++;
    names->inputs[i] = (struct cr_hash_input){
        names->bytes[i], cr_entry_name(kind, name, name_bytes, names->bytes[i])};
    names->out[i] = out;
    if (names->count == NAMES_MAX) flush_names(names);
}

/* False: it has other operations than puts and deletes. */
static bool name_operations(struct names *names, const struct cr_tx *tx, struct cr_hash *records,
                            struct cr_hash *receiver)
{
    struct cr_op op __attribute__((uninitialized));
    for (size_t position = 0; cr_tx_op_next(tx, &position, &op);) {
        if (op.type == CR_OP_TRANSFER)
            add_name(names, CR_ENTRY_ACCOUNT, op.to.bytes, CR_HASH_BYTES, receiver);
        if (op.type != CR_OP_PUT && op.type != CR_OP_DELETE) return false;
        add_name(names, CR_ENTRY_RECORD, op.key, op.key_bytes, records++);
    }
    return true;
}

static void hash_keys(struct cr_prepared *part)
{
    struct names names __attribute__((uninitialized));
    uint32_t used = 0;
    names.count = 0;
    for (uint32_t i = 0; i < part->count; i++) {
        const struct cr_tx *tx = &part->txs[i];
        struct cr_tx_keys *keys = &part->keys[i];
        if (!part->good[i]) continue;
        *keys = (struct cr_tx_keys){0};
        add_name(&names, CR_ENTRY_RECENT, tx->id.bytes, CR_HASH_BYTES, &keys->recent);
        add_name(&names, CR_ENTRY_ACCOUNT, tx->account.bytes, CR_HASH_BYTES, &keys->account);
        if (used + tx->ops_count > CR_OPS_MAX) continue;
        if (name_operations(&names, tx, part->records + used, &keys->receiver))
            keys->records = part->records + used;
        used += tx->ops_count;
    }
    if (names.count > 0) flush_names(&names);
}

static void prepare_part(void *parts, uint32_t number, uint32_t member)
{
    struct cr_prepared *part = (struct cr_prepared *)parts + number;
    (void)member;
    if (!part->ids) cr_tx_decode_many(part->views, part->count, part->txs, part->good);
    for (uint32_t i = 0; part->ids && i < part->count; i++) {
        const struct cr_hash_input *view = &part->views[i];
        part->good[i] =
            cr_tx_decode_known(view->bytes, view->count, &part->ids[i], &part->txs[i]) == CR_OK;
    }
    hash_keys(part);
}

static bool take_part(struct cr_payload *rest, struct cr_prepared *part)
{
    const uint8_t *bytes;
    uint32_t count, total = 0;
    part->count = 0;
    while (part->count < CR_TX_MANY && total < PART_BYTES &&
           cr_payload_next(rest, &bytes, &count)) {
        part->views[part->count++] = (struct cr_hash_input){.bytes = bytes, .count = count};
        total += count - (uint32_t)cr_min(count, CR_MLDSA44_SIG_BYTES); /* it is not hashed */
    }
    return part->count > 0;
}

uint32_t cr_prepare(struct cr_team *team, struct cr_payload *rest, const struct cr_hash *ids,
                    struct cr_prepared *parts)
{
    uint32_t count = 0;
    while (count < (team ? CR_TEAM_PARTS_MAX : 1) && take_part(rest, &parts[count])) {
        parts[count].ids = ids;
        if (ids) ids += parts[count].count;
        count++;
    }
    if (team && count >= SHARED_PARTS_MIN) {
        team->run(team, prepare_part, parts, count);
        return count;
    }
    for (uint32_t i = 0; i < count; i++)
        prepare_part(parts, i, 0);
    return count;
}
