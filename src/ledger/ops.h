/* SPDX-License-Identifier: Apache-2.0 */
/* ops.h: runs the operations of one transaction over an overlay, so that they see each other's
 * effects and can be discarded together. The state itself changes only in cr_ops_write.
 *
 * Rules of protocol 2 (rules.h) write to the state instead. A transaction with one of them writes
 * each operation through a journal, which undoes what fails. */
#ifndef CR_LEDGER_OPS_H
#define CR_LEDGER_OPS_H

#include "ledger/context.h"
#include "ledger/effects.h"
#include "ledger/entry.h"
#include "ledger/journal.h"

enum {
    /* The signer's account, the next committee, and at most one further entry per operation. */
    CR_OPS_SLOTS = CR_OPS_MAX + 2,
    CR_OPS_INDEX_LOG2 = 12,
    CR_OPS_INDEX = 1 << CR_OPS_INDEX_LOG2,
};

_Static_assert(CR_OPS_INDEX >= 2 * CR_OPS_SLOTS, "at most half full, so that probing ends soon");

/* An entry that the transaction has touched. Views point into the transaction, never into the
 * state: the first write would invalidate those. */
struct cr_ops_slot {
    struct cr_hash key;
    enum cr_entry_kind kind;
    bool existed; /* before the transaction */
    bool exists;  /* now */
    bool changed;
    bool own;             /* RECORD: the owner is the signer */
    bool was_deleted;     /* RECORD: at some point of the transaction */
    bool is_in_custody;   /* RECORD: it needs a CUSTODY entry (governance/prefixes.h) */
    bool has_no_key;      /* ACCOUNT: a group or a contract */
    uint16_t at;          /* its place in the index */
    uint64_t balance;     /* ACCOUNT */
    const uint8_t *name;  /* RECORD: its key */
    const uint8_t *value; /* RECORD, once written here; OFFENCE: the evidence;
                             VALIDATOR: the profile */
    uint32_t name_bytes;
    uint32_t value_bytes;
    uint32_t seat; /* VALIDATOR */
};

/* Lets a dry run replace the fuel that operations declare. */
struct cr_fuel_source {
    uint64_t (*get)(void *context, uint32_t operation); /* NULL: they have what they declare */
    void *context;
};

struct cr_ops {
    uint64_t epoch;                    /* the current epoch; set before each commit */
    const struct cr_genesis *genesis;  /* borrowed, set once: validator keys for evidence */
    const struct cr_ledger_host *host; /* borrowed, set once: verifies evidence */
    const struct cr_state *state;      /* borrowed */
    const struct cr_tx *tx;            /* of the last run */
    uint64_t commit_index;
    uint64_t seed; /* hash seed of `index`: from the commit digest, unknown to a signing client */
    struct cr_public_key registered; /* the key that this transaction registered, if any */
    uint32_t slots_count;
    /* In order of first access. Slot 0 is reserved for the signer and loaded on demand. */
    struct cr_ops_slot slots[CR_OPS_SLOTS];
    bool has_signer;
    bool has_left;                      /* the signer, from an organisation */
    uint16_t index[CR_OPS_INDEX];       /* by key: slot + 1, 0 for none */
    uint8_t results[CR_OPS_MAX];        /* enum cr_result of the last run */
    struct cr_hash records[CR_OPS_MAX]; /* entry keys of its puts and deletes, in order */
    bool is_own[CR_OPS_MAX];            /* known to be the signer's before the transaction */
    uint32_t records_done;
    struct cr_hash receivers[CR_OPS_MAX]; /* entry keys of its transfers, if they were listed */
    uint32_t receivers_count, transfers_done;
    /* By a hash of the key: the low bits of the last commit with a GIVE. It only spares other puts
     * the read of their WRITER entry, so a false match changes no result. */
    uint32_t given_in[CR_OPS_INDEX];
    uint8_t scratch[CR_ENTRY_BYTES_MAX];
    struct cr_evidence evidence; /* decoded */
    struct cr_genesis_validator accused;
    struct cr_entry_committee next;   /* of the next epoch, once touched */
    const struct cr_context *context; /* borrowed; NULL in protocol 1. Set before each commit */
    uint32_t movements_before;        /* the operations: the fee stays if they fail */
    struct cr_journal own_journal, *journal; /* contracts need the larger one of their runner */
    struct cr_trace trace;                   /* of the last run */
    uint64_t fuel_used;                      /* the same */
    struct cr_fuel_source fuel;
};

/* Takes the memory of the journal. `ops` is NULL when the arena only measures. */
void cr_ops_init(struct cr_ops *ops, struct cr_arena *arena);
/* Fills ops->results (tx->ops_count of them), the trace and the overlay; returns the transaction's
 * result. `tx` is borrowed until cr_ops_write. `records`: see struct cr_tx_keys. */
enum cr_result cr_ops_run(struct cr_ops *ops, struct cr_ledger_effects *effects,
                          const struct cr_tx *tx, const struct cr_hash *records,
                          const struct cr_ledger_commit *commit);
/* Instead of that: the first operation fails with this result, which is returned. */
enum cr_result cr_ops_refuse(struct cr_ops *ops, const struct cr_tx *tx, enum cr_result result);
/* Writes what the last run has changed: nothing when it failed. */
void cr_ops_write(struct cr_ops *ops, struct cr_ledger_effects *effects);

#endif
