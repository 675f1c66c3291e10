/* SPDX-License-Identifier: Apache-2.0 */
/* mempool.h: signed transactions that clients have sent to this node and that have no result yet.
 *
 * A transaction is WAITING until a vertex of this node takes it. Then it is CARRIED by that vertex
 * until some vertex with it is executed, until it expires, or until the vertex is dropped without a
 * commit. Entries, bytes and entries for each account are limited: a full mempool refuses
 * transactions and never grows. It is thread-safe: API threads add, and the main loop takes, under
 * one lock.
 *
 * A *call* is a transaction that needs the budget of fuel, or approves a proposal that does. Calls
 * wait apart, so that the others pass them, and have at most half of the room. Their senders take
 * turns, by the fuel that they declare. A vertex takes only as many as the budget should cover,
 * by what such calls have lately taken (fuel_guess.h).
 *
 * A transaction that reads much may have to wait, too (read_pace.h). Only those of other accounts
 * pass it. */
#ifndef CR_NODE_PIPELINE_MEMPOOL_H
#define CR_NODE_PIPELINE_MEMPOOL_H

#include "base/histogram.h"
#include "wire/tx.h"

struct cr_mempool;
struct cr_read_report;

struct cr_mempool_limits {
    uint32_t txs_max;
    uint32_t txs_per_account_max;
    uint64_t bytes_max;
    uint32_t payload_bytes_max; /* a transaction that fits into no payload would block all others */
    uint32_t protocol;          /* a vertex with an operation of a later one would be invalid */
};

/* NULL: out of memory. */
struct cr_mempool *cr_mempool_new(const struct cr_mempool_limits *limits);
/* For tests, before the first transaction. It decides which parties share a queue of calls. */
void cr_mempool_set_seed(struct cr_mempool *mempool, uint64_t seed);
void cr_mempool_free(struct cr_mempool *mempool);

/* Sets the limits that depend on the epoch, and drops the transactions that fit into no payload any
 * more. The protocol never falls. */
void cr_mempool_begin_epoch(struct cr_mempool *mempool, uint32_t protocol,
                            uint32_t payload_bytes_max);

/* Copies the transaction. CR_ERR_EXISTS: the mempool has it; CR_ERR_FULL: a limit is reached;
 * CR_ERR_TOO_BIG: it fits into no payload; CR_ERR_VERSION: it needs a later protocol. */
CR_MUST_CHECK enum cr_err cr_mempool_add(struct cr_mempool *mempool, const struct cr_tx *tx,
                                         const uint8_t *bytes);
/* The same, and calls with the same `party` share their turn. Without one it is the account.
 * `proposals_fuel` is as cr_fuel_of_proposals returns it. */
CR_MUST_CHECK enum cr_err cr_mempool_add_for(struct cr_mempool *mempool, const struct cr_tx *tx,
                                             const uint8_t *bytes, const struct cr_hash *party,
                                             uint64_t proposals_fuel);
bool cr_mempool_find(struct cr_mempool *mempool, const struct cr_hash *id, bool *carried);
bool cr_mempool_has_account(struct cr_mempool *mempool, const struct cr_hash *account);
/* Whether the mempool has this transaction with the same signature. */
bool cr_mempool_has_copy(struct cr_mempool *mempool, const struct cr_tx *tx);

struct cr_mempool_carrier {
    uint32_t round;
    size_t bytes_max;
    uint64_t arrived_us_max;
    uint64_t enough_bytes; /* nothing is added to so many */
};
/* Fills a payload (wire/payload.h) with waiting transactions in the order of arrival, within the
 * limits of the carrier and CR_PAYLOAD_TXS_MAX. Marks them as carried. Returns the length of the
 * payload. */
size_t cr_mempool_take(struct cr_mempool *mempool, struct cr_mempool_carrier carrier,
                       uint8_t *payload, uint32_t *txs_count);
/* Makes the first waiting transaction the last, and copies it to `out`, which has room for any.
 * Returns its length; 0: none waits, or it is of the account `except`. It passes over calls. */
size_t cr_mempool_rotate(struct cr_mempool *mempool, const struct cr_hash *except, uint8_t *out);
/* The carrier was dropped without a commit: its transactions wait again, before all others. */
void cr_mempool_requeue(struct cr_mempool *mempool, uint32_t carrier);
/* Removes a transaction that has a result, or was refused by the ledger. */
void cr_mempool_remove(struct cr_mempool *mempool, const struct cr_hash *id);
/* After each run of the executor, before its transactions are removed. */
void cr_mempool_learn_reads(struct cr_mempool *mempool, const struct cr_read_report *report);
/* While reads are limited, this transaction need not wait behind a flood. Calls and unknown ids are
 * ignored. */
void cr_mempool_mark_urgent(struct cr_mempool *mempool, const struct cr_hash *id);

/* ---- calls ---- */
/* As cr_ledger_fuel_available returns it. Until the first time, one call fits. */
void cr_mempool_set_fuel(struct cr_mempool *mempool, int64_t available);
/* While no fuel is available, calls ask for no rounds before this time. */
void cr_mempool_expect_fuel(struct cr_mempool *mempool, uint64_t due_us);
/* While the state is cold, no call is added to carried ones that declare CR_FUEL_MAX together,
 * because their time for the disk is known only afterwards. */
void cr_mempool_set_cold(struct cr_mempool *mempool, bool is_cold);
/* A transaction has taken this much from the budgets. Unknown ids are ignored. */
void cr_mempool_learn_fuel(struct cr_mempool *mempool, const struct cr_hash *id, uint64_t fuel);
/* Whether the fuel is worth computing again: there are calls, or the budget was not full. */
bool cr_mempool_wants_fuel(struct cr_mempool *mempool);
/* A transaction that a vertex of this node has carried got `over-fuel`: it waits again. */
void cr_mempool_retry(struct cr_mempool *mempool, const struct cr_hash *id);
/* A carried call has taken so long for the disk, while so many seats propose such calls. Later
 * ones wait, until all have taken a half of this seat's share of the time, and those of its party a
 * quarter. Other ids are ignored. */
void cr_mempool_charge_disk(struct cr_mempool *mempool, const struct cr_hash *id, uint64_t disk_us,
                            uint32_t seats, uint64_t now_us);
/* Forgets the waiting ones, so that their clients turn to another node. */
void cr_mempool_drop_calls(struct cr_mempool *mempool);

struct cr_mempool_expired {
    struct cr_hash id;
    uint64_t valid_until_commit;
};
/* Removes up to `max` transactions that can no longer execute after commit `index`, and returns
 * them. */
uint32_t cr_mempool_expire(struct cr_mempool *mempool, uint64_t index,
                           struct cr_mempool_expired *out, uint32_t max);

/* Calls wait for fuel, which is no sign of overload. So only `calls` and `waiting` count them; the
 * latter neither during a pause, nor before fuel is due. */
struct cr_mempool_stats {
    uint32_t txs, waiting, calls;
    uint64_t bytes;
    uint64_t oldest_us;         /* when the oldest one arrived; UINT64_MAX: there is none */
    uint64_t final_bytes_total; /* of those that were removed with a result */
};
void cr_mempool_stats(struct cr_mempool *mempool, struct cr_mempool_stats *out);

/* The times since the arrival of transactions. */
struct cr_mempool_delays {
    struct cr_histogram proposed_us; /* until a vertex took them */
    struct cr_histogram final_us;    /* until they had a result; expired ones do not count */
};
void cr_mempool_delays(struct cr_mempool *mempool, struct cr_mempool_delays *out);

#endif
