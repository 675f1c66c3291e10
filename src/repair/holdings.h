/* SPDX-License-Identifier: Apache-2.0 */
/* holdings.h: what the files of a node, of a repair or of a backup contain.
 *
 * Files are read either as an original that is to be deleted, or as a copy of that original. In
 * doubt an original has a thing, and a copy does not: only what is intact, and of the same branch,
 * counts in a copy. Failures stay in the job; damage is none. */
#ifndef CR_REPAIR_HOLDINGS_H
#define CR_REPAIR_HOLDINGS_H

#include "repair/job.h"
#include "store/backup/backup.h"
#include "store/epochs_places.h"

/* Pairs of numbers, ascending by key once the files are read. */
struct cr_pairs {
    struct cr_pair {
        uint64_t key, value;
    } * list;
    size_t count, max;
};
bool cr_pairs_has(const struct cr_pairs *pairs, uint64_t key);

struct cr_holdings {
    /* The caller sets these, and zeroes the rest. */
    struct cr_repair_job *job;
    struct cr_hash genesis_id;
    const struct cr_holdings *original; /* NULL: this is one */
    uint64_t aged_ms;                   /* of an original: see `aged` */

    struct cr_commit_ranges logged, history; /* commits in the log, and in pieces; joined */
    uint64_t state;                          /* its commit; 0: there is none */
    uint64_t era;                            /* the newest one in log and state */
    /* Of `epochs`, by their kind: the fingerprint of each record, and a certificate's commit. */
    struct cr_pairs records[CR_EPOCHS_KEY + 1];

    /* Only of an original. */
    struct cr_pairs landmarks; /* some commits, and the fingerprints of their digests */
    uint64_t aged;             /* the newest commit that is older than `aged_ms` */
    bool has_head;             /* the state is readable, so its era is known */
    bool is_foreign;           /* some files are of another chain */
    bool is_unreadable;        /* the disk does not give some bytes, so it may hold more */

    /* Only of a copy. */
    uint64_t branch;          /* from this commit on it may differ from the original; 0: nowhere */
    uint64_t oldest_snapshot; /* 0: none */
    uint64_t needed_segments; /* of the log, from that snapshot on */
};

/* The files that a repair keeps, or with 0 those that the node uses. */
void cr_holdings_read_node(struct cr_holdings *holdings, uint64_t repair);
/* Its state is not verified here. The pieces of the folder belong only to a copy, because no
 * command deletes them. */
void cr_holdings_read_backup(struct cr_holdings *holdings, struct cr_backup_job *folder,
                             const struct cr_backup *backup);
void cr_holdings_free(struct cr_holdings *holdings);

#endif
