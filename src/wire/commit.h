/* SPDX-License-Identifier: Apache-2.0 */
/* commit.h: the record of one commit: a leader round and the vertices it adds to the total order.
 *
 * encoded, little-endian:
 *   tag "CCM1" | version u16 | row u8 | flags u8 | index u64 | previous[32] | epoch u64
 *   | leader_round u32 | gc_round u32 | schedule u64 | timestamp_ms u64
 *   | leaders_count u16 | leaders x ref | vertices_count u32 | vertices x ref
 * flags = 1 for the closing commit of an epoch, otherwise 0
 * ref = round u32 | author u16 | digest[32]
 * A recovery commit (docs/spec/recovery.md) has flags = 3, empty lists, and then excluded[16].
 * The commit digest is BLAKE3 of these bytes: a chain, because `previous` is part of them.
 */
#ifndef CR_WIRE_COMMIT_H
#define CR_WIRE_COMMIT_H

#include "wire/vertex.h"

enum { CR_COMMIT_VERSION = 1 };

/* The threshold table in force (docs/spec/terms.md 2). */
enum cr_row {
    CR_ROW_CLASSIC = 1,
    CR_ROW_FAST = 2, /* docs/spec/fast.md */
};

/* The protocol version of an epoch (docs/spec/upgrades.md 6.9); 0 counts as 1. A chain can have had
 * the draft between 1 and 2. wire/features.h says what each one has. */
enum cr_protocol {
    CR_PROTOCOL_1 = 1,
    CR_PROTOCOL_2 = 2,
    CR_PROTOCOL_3 = 3,
    CR_PROTOCOL_4 = 4,
    CR_PROTOCOL_DRAFT = 1003,
};

/* The start of an epoch: the closing commit of the previous epoch. The first epoch starts at the
 * genesis, which is commit 0 with a zero digest. */
struct cr_epoch {
    uint64_t number; /* 1 is the first */
    uint64_t index;
    struct cr_hash digest;
    struct cr_hash effects_digest; /* of that commit: all results and writes up to it */
    struct cr_hash committee;      /* hash of the validator table (ledger/epochs/validators.h) */
    uint64_t timestamp_ms;
};

/* The hash that ties an epoch to its past: the genesis id for the first epoch, then a hash of that
 * id and all of `epoch` but the time. Nodes with different pasts share no vertex. */
struct cr_hash cr_epoch_origin(const struct cr_hash *genesis_id, const struct cr_epoch *epoch);

/* A recovery begins an era: its epoch is the next multiple of this number, so that no signature of
 * the abandoned branch is about an epoch of the new one (docs/spec/recovery.md). */
enum { CR_ERA_EPOCHS = 1000 * 1000 * 1000, CR_ERAS_MAX = 1000 * 1000 };

/* The epoch with which the era of `epoch` began; 0: no recovery came before it. */
static inline uint64_t cr_era_start(uint64_t epoch)
{
    return epoch - epoch % CR_ERA_EPOCHS;
}

static inline bool cr_epoch_is_recovery(uint64_t epoch)
{
    return epoch > 0 && epoch == cr_era_start(epoch) && epoch / CR_ERA_EPOCHS <= CR_ERAS_MAX;
}

/* Trusted checkpoint: an epoch that a trusted party gave the operator
 * (docs/spec/certificates.md 6.8). */
struct cr_trusted_epoch {
    uint64_t number; /* 0: none. Never 1: the genesis defines that epoch */
    struct cr_hash origin;
};

struct cr_commit {
    uint64_t index; /* 1 is the first */
    struct cr_hash previous;
    uint64_t epoch;
    enum cr_row row;
    bool closing; /* the last one of its epoch */
    uint32_t leader_round;
    uint32_t gc_round;     /* horizon after this commit */
    uint64_t schedule;     /* number of the leader schedule that decided it */
    uint64_t timestamp_ms; /* stake-weighted median, never decreasing */
    uint32_t leaders_count;
    const struct cr_ref *leaders; /* ascending position in the schedule */
    uint32_t vertices_count;
    const struct cr_ref *vertices; /* in linear order */
    bool recovery; /* a closing commit without vertices; an era begins with epoch + 1 */
    struct cr_authors excluded; /* by a recovery */
};

size_t cr_commit_bytes(const struct cr_commit *commit);
/* Asserts that the commit is well-formed. Returns cr_commit_bytes(commit). */
size_t cr_commit_encode(const struct cr_commit *commit, uint8_t *bytes, size_t bytes_max);
/* BLAKE3 of the encoding, computed without a buffer. */
struct cr_hash cr_commit_digest(const struct cr_commit *commit);

/* A record whose lists are left as they are encoded (wire/ref.h): needs no memory for them. */
struct cr_commit_view {
    struct cr_commit head; /* without its lists */
    const uint8_t *leaders, *vertices;
    const uint8_t *bytes; /* the whole encoding */
    size_t bytes_count;
};
/* Checks the form as cr_commit_decode does. Views point into `bytes`; `out` is written only on
 * CR_OK. */
CR_MUST_CHECK enum cr_err cr_commit_open(const uint8_t *bytes, size_t count,
                                         struct cr_commit_view *out);
struct cr_hash cr_commit_view_digest(const struct cr_commit_view *view); /* of the commit */
struct cr_ref cr_commit_view_leader(const struct cr_commit_view *view, uint32_t i);
struct cr_ref cr_commit_view_vertex(const struct cr_commit_view *view, uint32_t i);

/* Decodes into the caller's array (`refs` of refs_max entries holds leaders, then vertices).
 * CR_ERR_TOO_BIG when they do not fit. Form: known version and row, flags 0 or 1, index >= 1, 1..
 * CR_VALIDATORS_MAX leaders, at least one vertex, authors < CR_VALIDATORS_MAX, nothing left over;
 * or the form of a recovery commit. `refs` and `out` are written only on CR_OK. */
CR_MUST_CHECK enum cr_err cr_commit_decode(const uint8_t *bytes, size_t count, struct cr_ref *refs,
                                           uint32_t refs_max, struct cr_commit *out);

#endif
