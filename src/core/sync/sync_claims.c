/* SPDX-License-Identifier: Apache-2.0 */
/* sync_claims.c: what peers have said about commits, and which peers have lied (docs/spec/sync.md
 * 8.2).
 *
 * The records of a range claim the digest of each commit. A claim is never believed: it is compared
 * with the commits that are decided here, and kept until the rest are decided. The transport proves
 * which peer made it.
 */
#include "base/cover.h"
#include "core/core_internal.h"

static bool covers(const struct cr_claim *claim, uint64_t index)
{
    return index >= claim->from && index - claim->from < claim->count;
}

/* The digest of commit `index` by this claim; NULL: it says nothing about it. */
static const struct cr_hash *claimed_digest(const struct cr_claim *claim, uint64_t index)
{
    if (claim->count > 0 && index + 1 == claim->from) return &claim->previous;
    return covers(claim, index) ? &claim->digests[index - claim->from] : NULL;
}

/* Our own digest of it; NULL: not decided, or too old to be kept. */
static const struct cr_hash *own_digest(const struct cr_core *core, uint64_t index)
{
    static const struct cr_hash none; /* of commit 0 */
    if (index > core->chain.index) return NULL;
    if (index == core->chain.index) return &core->chain.digest;
    return index == 0 ? &none : cr_attest_find(core, CR_ATTESTED_COMMIT, index);
}

/* Overwrites the oldest claim. If that one was a lie, it may stay undetected. */
void cr_sync_claims_keep(struct cr_core *core, const struct cr_sync_request *request,
                         bool delivered)
{
    struct cr_sync_claims *claims = &core->sync_claims;
    claims->kept[claims->oldest] = (struct cr_sync_claim){
        .peer = request->peer,
        .to = request->part ? request->from : request->to,
        .delivered = delivered,
        .claim = request->claim,
    };
    claims->oldest = (claims->oldest + 1) % CR_SYNC_CLAIMS_KEPT;
}

bool cr_sync_claims_follow(const struct cr_core *core, const struct cr_claim *claim)
{
    const struct cr_sync_claims *claims = &core->sync_claims;
    if (claim->count == 0) return true;
    for (uint32_t i = 1; i <= CR_SYNC_CLAIMS_KEPT; i++) { /* the newest first */
        const struct cr_sync_claim *kept =
            &claims->kept[(claims->oldest + CR_SYNC_CLAIMS_KEPT - i) % CR_SYNC_CLAIMS_KEPT];
        if (kept->delivered && covers(&kept->claim, claim->from - 1))
            return cr_hash_equal(claimed_digest(&kept->claim, claim->from - 1), &claim->previous);
    }
    return true;
}

bool cr_sync_claims_closing(const struct cr_core *core, uint64_t index)
{
    for (uint32_t i = 0; i < CR_SYNC_CLAIMS_KEPT; i++) {
        const struct cr_sync_claim *kept = &core->sync_claims.kept[i];
        if (kept->delivered && kept->claim.closing && kept->to == index) return true;
    }
    return false;
}

void cr_sync_claims_pause_senders(struct cr_core *core, uint64_t index, uint64_t least_us)
{
    for (uint32_t i = 0; i < CR_SYNC_CLAIMS_KEPT; i++) {
        const struct cr_sync_claim *kept = &core->sync_claims.kept[i];
        if (kept->delivered && covers(&kept->claim, index))
            cr_sync_peers_pause(core, kept->peer, least_us);
    }
}

void cr_sync_claims_pause_useless(struct cr_core *core)
{
    const uint64_t next = core->chain.index + 1;
    for (uint32_t i = 0; i < CR_SYNC_CLAIMS_KEPT; i++) {
        const struct cr_sync_claim *kept = &core->sync_claims.kept[i];
        if (kept->delivered && kept->claim.from <= next + CR_SYNC_NEAR && kept->to >= next)
            cr_sync_peers_pause(core, kept->peer, CR_SYNC_NO_PROGRESS_US);
    }
}

void cr_sync_claims_reset(struct cr_core *core)
{
    for (uint32_t i = 0; i < CR_SYNC_CLAIMS_KEPT; i++)
        core->sync_claims.kept[i].delivered = false;
}

bool cr_sync_claims_forget(struct cr_core *core, uint32_t p)
{
    bool delivered = false;
    for (uint32_t i = 0; i < CR_SYNC_CLAIMS_KEPT; i++) {
        struct cr_sync_claim *kept = &core->sync_claims.kept[i];
        if (kept->to == 0 || kept->peer != p) continue;
        delivered = delivered || kept->delivered;
        *kept = (struct cr_sync_claim){0};
    }
    return delivered;
}

/* ---- comparison with our own commits ---- */

/* Each contradiction is also counted with those in signed headers: if more than F stake contradicts
 * this node, it is this node that is wrong, and it halts (docs/spec/decisions.md 5.5). */
bool cr_sync_claims_check(struct cr_core *core, uint32_t peer, const struct cr_claim *claim,
                          uint64_t *wrong)
{
    for (uint32_t i = 0; i <= claim->count && claim->count > 0; i++) {
        const uint64_t index = claim->from - 1 + i;
        const struct cr_hash *own = own_digest(core, index);
        const struct cr_hash *claimed = claimed_digest(claim, index);
        if (own == NULL || claimed == NULL || cr_hash_equal(own, claimed)) continue;
        CR_COVER(range_does_not_follow);
        cr_attest_range(core, peer, index, own, claimed);
        *wrong = index;
        return false;
    }
    return true;
}

uint32_t cr_sync_claims_find_false(struct cr_core *core, uint64_t index, const struct cr_hash *own)
{
    for (uint32_t i = 0; i < CR_SYNC_CLAIMS_KEPT; i++) {
        struct cr_sync_claim *kept = &core->sync_claims.kept[i];
        const struct cr_hash *claimed = claimed_digest(&kept->claim, index);
        if (claimed != NULL && !cr_hash_equal(claimed, own)) {
            CR_COVER(range_was_forged);
            cr_attest_range(core, kept->peer, index, own, claimed);
            return kept->peer;
        }
        if (kept->to == 0 || index < kept->to) continue;
        if (claimed != NULL) core->sync_peers.peers[kept->peer].pause_us = 0; /* all was true */
        *kept = (struct cr_sync_claim){0};
    }
    return core->validators_count;
}
