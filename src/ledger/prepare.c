/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/prepare.h"

#include "ledger/entry.h"

enum {
    PART_BYTES = 48 * 1024, /* a part ends with the transaction that reaches them */
    SHARED_PARTS_MIN = 4,   /* fewer take no longer than waking a worker */
};

/* False: it has other operations than puts and deletes. */
static bool hash_records(const struct cr_tx *tx, struct cr_hash *out)
{
    struct cr_op op __attribute__((uninitialized));
    for (size_t position = 0; cr_tx_op_next(tx, &position, &op);) {
        if (op.type != CR_OP_PUT && op.type != CR_OP_DELETE) return false;
        *out++ = cr_entry_key(CR_ENTRY_RECORD, op.key, op.key_bytes);
    }
    return true;
}

static void prepare_part(void *parts, uint32_t number, uint32_t member)
{
    struct cr_prepared *part = (struct cr_prepared *)parts + number;
    uint32_t used = 0;
    (void)member;
    if (!part->ids) cr_tx_decode_many(part->views, part->count, part->txs, part->good);
    for (uint32_t i = 0; part->ids && i < part->count; i++) {
        const struct cr_hash_input *view = &part->views[i];
        part->good[i] =
            cr_tx_decode_known(view->bytes, view->count, &part->ids[i], &part->txs[i]) == CR_OK;
    }
    for (uint32_t i = 0; i < part->count; i++) {
        const struct cr_tx *tx = &part->txs[i];
        if (!part->good[i]) continue;
        part->keys[i] = (struct cr_tx_keys){
            .recent = cr_entry_key(CR_ENTRY_RECENT, tx->id.bytes, sizeof tx->id.bytes)};
        if (used + tx->ops_count > CR_OPS_MAX || !hash_records(tx, part->records + used)) continue;
        part->keys[i].records = part->records + used;
        used += tx->ops_count;
    }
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
