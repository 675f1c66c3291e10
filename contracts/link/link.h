/* SPDX-License-Identifier: Apache-2.0 */
/* link.h: a light client of another Creto network, the source (docs/spec/link.md).
 *
 *   link.c      its state, and the functions for people: init, trust, freeze, check, want, status
 *   bundle.c    inputs that exceed one call
 *   table.c     the one table of validators that it holds, and their cosigner keys
 *   advance.c   certificates of epochs
 *   import.c    records, and their removal
 *   writers.c   whose records count */
#ifndef LINK_H
#define LINK_H

#include "creto.h"
#include "ledger/entry.h"
#include "ledger/summary.h"
#include "wire/cursor.h"
#include "wire/link_format.h"

enum phase { WAITING, OPEN, FROZEN };

/* What shows that a record is from a writer. Each level demands more. */
enum proof { PROOF_NONE, PROOF_OWNER, PROOF_PREFIX, PROOF_WRITER };

/* The record "state", as it lies in memory. */
struct state {
    struct cr_hash genesis_id;
    uint64_t period_ms;
    uint64_t generation;
    uint64_t phase;
    /* While it is WAITING, only `number` is set. The time is that of the epoch's beginning. */
    struct cr_epoch epoch;
    struct cr_hash origin;
    uint8_t chain_bytes, chain[CR_NAME_BYTES_MAX];
    uint8_t prefix_bytes, prefix[CR_LINK_KEY_BYTES_MAX];

    /* The record of version 0.4.0 ends here. After an upgrade the rest is zeros. */
    uint64_t proof;
    uint64_t protocol;      /* of the held table */
    uint64_t kept_until_ms; /* while it is WAITING: when the imports of this generation expire */
};

/* ---- link.c ---- */

extern struct state state;
void load_state(void);
void save_state(void);
/* Fails unless the link has a table, and is neither frozen nor expired. */
void require_open(void);
/* `cause` is for the event. */
void freeze(struct bytes cause);
/* Hides all imports. */
void begin_generation(void);
/* Tells watchers which commit of the source the link has believed, and perhaps which epoch. */
void emit_accepted(const struct cr_summary *summary, bool begins_epoch);
/* Fails unless the link takes this key of the source. */
void require_linked(struct bytes key);
/* The own key for a key of the source. `kind` is "/at/" or "/is/". */
struct bytes key_of(struct bytes kind, struct bytes key);
struct bytes key_in(uint64_t generation, struct bytes kind, struct bytes key);
/* Of a record "at". */
enum cr_link_doubt doubt_of(struct json *at);
/* `list` has one id after the other. */
bool has_id(struct bytes list, const struct id *id);

static inline struct bytes bytes_of(const void *data, size_t count)
{
    return (struct bytes){data, count};
}

static inline const struct id *id_of(const struct cr_hash *hash)
{
    return (const struct id *)hash;
}

/* ---- bundle.c ---- */

struct cr_reader open_bundle(void);
void close_bundle(const struct cr_reader *bundle);
/* These fail if the bundle ends too early. */
struct bytes take_bytes(struct cr_reader *bundle, size_t count);
uint64_t take_number(struct cr_reader *bundle, size_t count);
struct cr_hash take_hash(struct cr_reader *bundle);
/* Its length comes first, in `length_bytes`. */
struct bytes take_sized(struct cr_reader *bundle, size_t length_bytes);
struct cr_summary take_summary(struct cr_reader *bundle);
/* Takes a proof, and the entry that it shows under this key. An absent one has no bytes. */
struct cr_state_value take_proven(struct cr_reader *bundle, const struct cr_hash *top,
                                  const struct cr_hash *key);

/* ---- writers.c ---- */

struct witnesses {
    struct bytes writers; /* of the link */
    size_t count;
    struct witness *list;
};

/* Takes the rest of the bundle. */
struct witnesses take_witnesses(struct cr_reader *bundle, const struct cr_hash *top);
/* `record` is NULL for an absence. */
enum cr_link_doubt judge_writer(struct witnesses *witnesses, struct bytes key,
                                const struct cr_entry_record *record);

/* ---- table.c ---- */

struct seat {
    uint64_t stake;
    struct cr_hash key_hash; /* of its consensus key */
    uint8_t name_bytes, name[CR_NAME_BYTES_MAX];
};

struct table {
    uint64_t total;
    size_t count;
    struct seat *seats;
};

struct table load_table(void);
/* `encoded` is what the validators' hash of a certificate covers. Sets state.protocol. */
void save_table(struct bytes encoded);

/* Counts the stake of a list of signers. It begins with zeros. */
struct signers {
    uint64_t stake;
    uint32_t seats_end; /* above the last one */
};
/* Takes the next seat of such a list. It must be above the last one, and have stake. */
uint32_t take_signer(struct cr_reader *bundle, const struct table *table, struct signers *signers);
struct bytes take_consensus_key(struct cr_reader *bundle, const struct seat *seat);
void require_quorum(const struct table *table, const struct signers *signers);
/* `data` is NULL if the present holder of the seat has endorsed none for this era. */
struct bytes find_cosigner_key(const struct table *table, uint32_t seat);

#endif
