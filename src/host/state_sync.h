/* SPDX-License-Identifier: Apache-2.0 */
/* state_sync.h: makes the own state equal to a snapshot of the peers (docs/spec/state-sync.md 8.6).
 *
 * Each peer proves the root of its newest snapshot. The receiver chooses one, compares digests from
 * the root down, and fetches only the subtrees that differ, from several peers at once. It checks
 * each answer against a digest that is proven already, so a peer can waste time but cannot change
 * the result. One thread calls it. */
#ifndef CR_HOST_STATE_SYNC_H
#define CR_HOST_STATE_SYNC_H

#include "host/snapshot_proof.h"
#include "ledger/tree/subtree.h"
#include "peer/peers.h"
#include "wire/state_message.h"

enum { CR_STATE_SYNC_WINDOW = 4 }; /* open requests for subtrees at one peer */

struct cr_state_sync_config {
    struct cr_snapshot_checker checker;
    const struct cr_proven_epoch *own; /* of the own state; its seats are the peers. Borrowed */
    struct cr_peers *peers;            /* suspicions, breakers and timeouts. Borrowed */
    uint32_t peers_count;              /* if there are more peers than seats in that epoch */
    uint64_t commit_min;               /* older snapshots are of no use */
    uint32_t subtrees_max;             /* that are known to differ at a time; 72 bytes each */
    uint32_t newest_protocol;          /* no snapshot of a later one is fetched */

    void *context; /* the first argument of every call */
    void (*send)(void *context, uint32_t peer, const uint8_t *frame, size_t count);
    struct cr_hash (*digest)(void *context, const struct cr_subtree_path *path);
    /* `digest` must show this change by the next cr_state_sync_run. */
    void (*replace)(void *context, const struct cr_subtree_path *path,
                    const struct cr_subtree *subtree);
    /* This peer is not asked again. `untrusted`: its history is not that of the trusted epoch. */
    void (*refuse)(void *context, uint32_t peer, bool untrusted);
};

struct cr_state_sync_view {
    struct cr_ledger_head target; /* the chosen snapshot; index 0: none yet */
    uint64_t offered_us;          /* when the first offer came */
    bool done;                    /* the own state has its root */
    uint64_t entries, bytes;      /* received and verified */
    uint64_t progress_us;         /* when the last of them came, or a new step of a proof */
    uint32_t unknown_protocol;    /* that the chain is proven to have reached; 0: none */
    /* Peers that have another origin for the trusted epoch, and the first one that was named. */
    struct cr_authors dissenters;
    struct cr_hash other_origin;
    bool needs_trusted;       /* a peer has shown a recovery that the trusted epoch is not after */
    bool has_unvouched_offer; /* it is older than the trusted epoch, which does not prove it */
};

struct cr_state_sync;

/* NULL if `arena` only measures. The configuration is copied. */
struct cr_state_sync *cr_state_sync_init(struct cr_arena *arena,
                                         const struct cr_state_sync_config *config);
const struct cr_state_sync_view *cr_state_sync_view(const struct cr_state_sync *sync);
void cr_state_sync_on_peer(struct cr_state_sync *sync, uint32_t peer, bool up);
void cr_state_sync_on_answer(struct cr_state_sync *sync, uint32_t peer,
                             const struct cr_state_message *answer, uint64_t now_us);
/* Runs the table of peers and sends requests. Call it after events, and at least ten times a
 * second. */
void cr_state_sync_run(struct cr_state_sync *sync, uint64_t now_us);

#endif
