/* SPDX-License-Identifier: Apache-2.0 */
/* bench.h: the load generator: signed transactions made before the clock starts, sent by one epoll
 * loop, measured from the time each one was meant to be sent, and checked on every node at the end.
 *
 * Threads: the signers (bench_sign.c) each write transactions of their own; `ready` hands one over
 * to the loop. Everything else belongs to the loop's thread.
 */
#ifndef CR_CLI_BENCH_H
#define CR_CLI_BENCH_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/histogram.h"
#include "cli/requests.h"

enum {
    CR_BENCH_SIGNERS_MAX = 16,
    CR_BENCH_DRAIN_S = 30, /* time to wait for answers after the last submission */
};

struct cr_bench_plan {
    uint64_t clients, ops_per_tx, op_bytes;
    uint64_t pause_s;     /* seconds before each transaction; 0: `rate` decides */
    uint64_t rate;        /* transactions per second; 0: closed loop, as fast as answers arrive */
    uint64_t seconds;     /* of submission */
    uint64_t in_flight;   /* closed loop: open transactions of a client */
    uint64_t batch_txs;   /* transactions in one request, at most */
    uint64_t connections; /* connections to one node, at most */
    uint64_t ttl;
    uint64_t rewrite;   /* records of a client, which it then writes again; 0: always new ones */
    uint64_t keys;      /* records of all clients, which they write at random; 0: no limit */
    uint64_t txs_count; /* transactions to sign */
    uint64_t payers;    /* accounts that pay each other in place of puts; 0: puts */
    uint64_t payer_funds;
    bool sign_live;
    const struct cr_op *operation; /* in place of each put; NULL: puts */
};

enum cr_bench_state {
    CR_BENCH_MADE = 1, /* or not signed yet */
    CR_BENCH_SENT,
    CR_BENCH_FINAL,
    CR_BENCH_REJECTED,
};

struct cr_bench_tx {
    uint8_t *bytes; /* owned: {bytes u32, transaction}; NULL once it is settled */
    uint32_t bytes_count;
    uint32_t position;
    uint64_t commit_index;
    uint64_t due_us; /* when to send it; latency counts from here */
    uint64_t next;   /* next one of its payer, later in a node's queue: index + 1; 0: none */
    struct cr_hash id;
    enum cr_bench_state state; /* only for the loop */
    _Atomic bool ready;        /* released by the signer, acquired by the loop */
};

struct cr_bench_client {
    uint8_t seed[32];
    uint64_t made;           /* transactions that were signed live; only for its signer */
    _Atomic uint64_t issued; /* by the loop; relaxed: it only paces the signer */
};

struct cr_bench_payer {
    struct cr_hash account; /* only of a new payer, unless transactions have several payments */
    uint64_t first_tx;      /* index + 1; 0: none */
};

struct cr_bench {
    struct cr_bench_plan plan;
    struct cr_urls urls;
    struct cr_client_chain chain;
    uint8_t run_id[8];               /* in every transaction */
    uint8_t secret[32];              /* never sent: the keys of the clients are derived from it */
    const struct cr_hash *key_seed;  /* of a registered key for all clients; NULL: none */
    struct cr_bench_client *clients; /* plan.clients */
    struct cr_bench_tx *txs; /* plan.txs_count; transaction i belongs to client i % clients */

    struct cr_bench_payer *payers;     /* plan.payers */
    struct cr_bench_tx *registrations; /* the same */
    uint64_t old_payers;               /* the first ones, which earlier runs have set up */

    pthread_t signers[CR_BENCH_SIGNERS_MAX];
    uint32_t signers_count;
    _Atomic bool signing_failed;
    _Atomic bool stop_signing;

    uint64_t submitted, final, rejected, unknown;
    uint64_t elapsed_us; /* from the first intended submission to the last final answer */
    uint32_t nodes_verified;
    uint64_t refusals;               /* attempts that a node did not take */
    struct cr_histogram accepted_us; /* from the last attempt of a transaction to its result */
    struct cr_histogram latency_us;
};

/* ---- bench_sign.c ---- */
/* Bytes of one transaction with its length prefix. 0: it exceeds CR_TX_BYTES_MAX. */
uint64_t cr_bench_tx_bytes(const struct cr_bench_plan *plan);
/* Creates and registers the clients' accounts, unless they have `key_seed`. Prints a failure and
 * returns the exit code. */
int cr_bench_register(struct cr_bench *bench);

enum cr_bench_step { CR_BENCH_REGISTER, CR_BENCH_FUND };
/* Sends transactions that precede the load in one request, waits until they are final, and frees
 * their bytes. Prints a failure and returns the exit code. */
int cr_bench_set_up(struct cr_bench *bench, enum cr_bench_step step, struct cr_bench_tx *txs,
                    uint32_t count);

/* `bytes` has room for CR_TX_BYTES_MAX. `number` tells the transactions of a key apart. */
void cr_bench_tx_begin(const struct cr_bench *bench, const struct cr_secret_key *key,
                       uint64_t number, struct cr_tx_builder *builder, uint8_t *bytes);
/* Signs the transaction and makes `out` ready. False: out of memory, or signing failed. */
bool cr_bench_tx_end(const struct cr_secret_key *key, struct cr_tx_builder *builder,
                     struct cr_bench_tx *out);
bool cr_bench_sign_registration(const struct cr_bench *bench, const struct cr_secret_key *key,
                                uint8_t *bytes, struct cr_bench_tx *out);

struct cr_bench_signer {
    struct cr_bench *bench;
    uint32_t index;
    bool (*sign)(struct cr_bench_signer *signer); /* signs the share of this thread */
    struct cr_secret_key **keys;                  /* by client, created on first use */
    uint8_t bytes[CR_TX_BYTES_MAX];
};
/* Starts the signers; join waits for them. False: out of threads, or signing failed. */
bool cr_bench_sign_start(struct cr_bench *bench, bool (*sign)(struct cr_bench_signer *signer));
bool cr_bench_sign_join(struct cr_bench *bench);
bool cr_bench_sign_puts(struct cr_bench_signer *signer);

/* ---- bench_payers.c ---- */
/* Registers and funds the payers that are missing, and draws a payer for each transaction. Prints a
 * failure and returns the exit code. */
int cr_bench_set_up_payers(struct cr_bench *bench);
bool cr_bench_sign_payments(struct cr_bench_signer *signer);

/* ---- bench_load.c ---- */
/* Submits the transactions, waits for the last answers and fills in the counts. Prints a failure
 * and returns the exit code. */
int cr_bench_load(struct cr_bench *bench);

/* ---- bench_check.c ---- */
/* Queries every node for every transaction that counts as final. CR_EXIT_FAILED: one is missing or
 * differs; CR_EXIT_UNKNOWN: a node does not answer. */
int cr_bench_check(struct cr_bench *bench);

/* ---- bench_report.c ---- */
void cr_bench_report(const struct cr_bench *bench, bool json);

#endif
