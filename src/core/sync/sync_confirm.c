/* SPDX-License-Identifier: Apache-2.0 */
/* sync_confirm.c: which commits beyond ours a correct validator has made (docs/spec/copies.md,
 * "Confirmed commits").
 *
 * The records of the delivered ranges form a chain of digests after our last commit. A member that
 * vouches for one of these digests vouches for all before it. What more than F stake vouches for is
 * confirmed, and never changes again.
 */
#include "base/cover.h"
#include "core/core_internal.h"

static bool has_digest(const struct cr_core *core, uint64_t index, const struct cr_hash *digest)
{
    const struct cr_sync_confirm *confirm = &core->sync_confirm;
    if (index == core->chain.index) return cr_hash_equal(digest, &core->chain.digest);
    return index > core->chain.index && index <= confirm->last &&
           cr_hash_equal(digest, &confirm->digests[index % CR_SYNC_CHAIN_MAX]);
}

static uint64_t vouched_index(const struct cr_core *core, uint32_t member)
{
    const struct cr_sync_voucher *voucher = &core->sync_confirm.vouchers[member];
    return has_digest(core, voucher->index, &voucher->digest) ? voucher->index : 0;
}

/* Raises `confirmed` to `index`, if enough stake vouches for that. */
static void try_to_confirm(struct cr_core *core, uint64_t index)
{
    struct cr_sync_confirm *confirm = &core->sync_confirm;
    uint64_t stake = 0;
    if (index <= confirm->confirmed || index <= core->chain.index) return;
    for (uint32_t a = 0; a < core->validators_count; a++) {
        if (vouched_index(core, a) >= index) stake += core->committee->stake[a];
    }
    if (stake > core->committee->faulty) confirm->confirmed = index;
}

static void recount(struct cr_core *core)
{
    for (uint32_t a = 0; a < core->validators_count; a++)
        try_to_confirm(core, vouched_index(core, a));
}

void cr_sync_confirm_vouch(struct cr_core *core, uint32_t member, uint64_t index,
                           const struct cr_hash *digest)
{
    if (index <= cr_max(core->chain.index, core->sync_confirm.confirmed)) return;
    if (!has_digest(core, index, digest) || index <= vouched_index(core, member)) return;
    core->sync_confirm.vouchers[member] = (struct cr_sync_voucher){index, *digest};
    recount(core);
}

void cr_sync_confirm_certify(struct cr_core *core, const struct cr_event *event)
{
    const struct cr_sync_voucher voucher = {event->certified.index, event->certified.digest};
    for (uint32_t a = 0; a < core->validators_count; a++) {
        if (cr_authors_has(&event->certified.signers, a)) core->sync_confirm.vouchers[a] = voucher;
    }
    recount(core);
}

void cr_sync_confirm_extend(struct cr_core *core, uint32_t peer, const struct cr_claim *claim)
{
    struct cr_sync_confirm *confirm = &core->sync_confirm;
    const struct cr_hash *previous = &claim->previous;
    for (uint32_t i = 0; i < claim->count; previous = &claim->digests[i++]) {
        const uint64_t index = claim->from + i;
        if (index <= core->chain.index || has_digest(core, index, &claim->digests[i])) continue;
        if (index <= confirm->confirmed || index - core->chain.index >= CR_SYNC_CHAIN_MAX) break;
        if (!has_digest(core, index - 1, previous)) break;
        confirm->digests[index % CR_SYNC_CHAIN_MAX] = claim->digests[i];
        confirm->last = index;
    }
    recount(core);
    if (claim->count == 0) return;
    cr_sync_confirm_vouch(core, peer, claim->from + claim->count - 1,
                          &claim->digests[claim->count - 1]);
}

bool cr_sync_is_confirmed(const struct cr_core *core, uint64_t index, const struct cr_hash *digest)
{
    return index > core->chain.index && index <= core->sync_confirm.confirmed &&
           has_digest(core, index, digest);
}

bool cr_sync_confirm_commit(struct cr_core *core, uint64_t index, const struct cr_hash *digest)
{
    struct cr_sync_confirm *confirm = &core->sync_confirm;
    if (index > confirm->last) return true;
    if (cr_hash_equal(digest, &confirm->digests[index % CR_SYNC_CHAIN_MAX])) return true;
    confirm->last = index - 1; /* the rest was invented */
    return index > confirm->confirmed;
}
