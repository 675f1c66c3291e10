/* SPDX-License-Identifier: Apache-2.0 */
/* packs.h: the keys of shared transactions, appended to the journal (docs/spec/files.md).
 *
 * A row under each key would change a page of the file for each write. So one *pack* has the keys
 * of a whole transaction. A table in memory finds the newest packs, and an index in the journal the
 * others. When the table is full, a *sweep* writes the index anew, a little with each pack.
 *
 * Damage never hides a key: every pack and every bucket of the index must exist.
 *
 * The functions cr_packs_* need a group or a reading of the journal. They return NULL, or why they
 * have failed. */
#ifndef CR_GATEWAY_PACKS_H
#define CR_GATEWAY_PACKS_H

#include "gateway/journal.h"
#include "gateway/shared.h"

enum { CR_PACKS_WINDOW_LOG2 = 20 }; /* so many keys start a sweep. Each takes 16 bytes of memory */

/* Its owner sets `journal`, and zeroes the rest. */
struct cr_packs {
    struct cr_journal *journal;
    uint64_t version; /* of the journal that the rest describes, plus 1; 0: none */
    struct cr_packs_head {
        uint64_t salt; /* odd; 0: this journal has no packs */
        uint64_t keys;
        uint32_t packs, indexed; /* numbered from 1. The index has those up to `indexed` */
        uint32_t sweeping;       /* the next index has those up to this one; 0: no sweep */
        uint32_t swept;          /* its buckets so far */
        uint32_t generation;     /* of the index; 0: there is none yet */
        uint8_t window_log2, buckets_log2, next_buckets_log2;
    } head;
    struct cr_posting *table; /* of the packs after `head.indexed`, up to `loaded` */
    uint32_t loaded;
    uint64_t weight;             /* of those */
    struct cr_hash missed[4096]; /* names that the index does not have */
};

struct cr_pack {
    struct cr_hash id;
    uint64_t valid_until;
    uint32_t count;
    struct cr_pack_row {
        uint8_t name[CR_TX_CLIENT_ID_BYTES]; /* zeros: this write has a row of its own */
        struct cr_hash request;
    } rows[CR_SHARED_WRITES_MAX]; /* by operation */
};

struct cr_packed_write {
    bool exists;
    struct cr_hash id, request;
    uint64_t valid_until;
    uint32_t operation;
};

/* The keys of the rows with a shared transaction, and with its outcome. */
struct cr_hash cr_shared_bytes_key(struct cr_journal *journal, const struct cr_hash *id);
struct cr_hash cr_shared_outcome_key(struct cr_journal *journal, const struct cr_hash *id);

void cr_packs_free(struct cr_packs *packs);
/* Lets the journal have packs from the next group on, unless it has them already. */
const char *cr_packs_begin(struct cr_packs *packs, uint8_t window_log2);
const char *cr_packs_exist(struct cr_packs *packs, bool *out);
const char *cr_packs_find(struct cr_packs *packs, const struct cr_hash *name,
                          struct cr_packed_write *out);
/* The group may call none of these functions afterwards. */
const char *cr_packs_add(struct cr_packs *packs, const struct cr_pack *pack);

#endif
