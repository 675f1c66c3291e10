/* SPDX-License-Identifier: Apache-2.0 */
/* naive.h: a ledger of plain arrays that forgets nothing. It learns only the order of transactions
 * and the rows of commits, from the node that executes them first. It computes results, balances
 * and records itself, and fails the run if a node executes anything differently. It runs no code:
 * what contracts have done, it rebuilds from the trace of that first execution. */
#ifndef CR_SIM_NODES_NAIVE_H
#define CR_SIM_NODES_NAIVE_H

#include <jansson.h>

#include "ledger/testing/rebuilt.h"
#include "world.h"

enum {
    CR_NAIVE_ACCOUNTS = 3,
    CR_NAIVE_KEYS = 16,
    CR_NAIVE_OPS_MAX = 3,
    CR_NAIVE_BALANCE = 1000,
    CR_NAIVE_CONTRACTS = 2, /* their accounts and keys follow those of the clients */
    CR_NAIVE_ALL_ACCOUNTS = CR_NAIVE_ACCOUNTS + CR_NAIVE_CONTRACTS,
    CR_NAIVE_ALL_KEYS = CR_NAIVE_KEYS + CR_NAIVE_CONTRACTS * SCRIPT_KEYS,
    CR_NAIVE_ANYBODY = CR_NAIVE_ALL_ACCOUNTS
};

/* Ballast is records of account 0 below "z/", whose keys have the numbers from CR_NAIVE_ALL_KEYS
 * on. A transaction writes or deletes a whole batch, with the value of its first operation. That is
 * so many changes that several threads apply them. */
enum { CR_BALLAST_BATCH = 600, CR_BALLAST_BATCHES_MAX = 4, CR_BALLAST_OWNER = 0 };

static inline uint32_t cr_ballast_key(uint32_t batch, uint32_t number)
{
    return CR_NAIVE_ALL_KEYS + batch * CR_BALLAST_BATCH + number;
}

struct cr_naive_op {
    enum cr_op_type type; /* TRANSFER, PUT, DELETE or GIVE */
    uint32_t key, to, amount;
    char value[16];
};

struct cr_naive_state {
    uint64_t balances[CR_NAIVE_ALL_ACCOUNTS];
    struct cr_naive_record {
        const struct cr_naive_tx *writer; /* NULL: it was never written */
        const char *value;                /* NULL: it does not exist */
        uint32_t value_bytes, owner;
    } records[CR_NAIVE_ALL_KEYS];
};

struct cr_naive_tx {
    struct cr_hash id;
    json_t *json; /* signed */
    uint64_t valid_until;
    uint32_t signer, ops_count; /* without operations: it deploys or calls */
    struct cr_naive_op ops[CR_NAIVE_OPS_MAX];
    enum cr_op_type ballast_type; /* PUT, DELETE, or 0 */
    uint32_t ballast_batch;
    /* Set when it is executed. */
    uint64_t commit;
    uint32_t position;
    enum cr_result result;
    json_t *trace;      /* NULL: it has none */
    uint32_t concerned; /* a bit for each account that a contract has run or paid */
    struct cr_naive_state after;
    const struct cr_naive_tx *previous; /* in the order of execution */
};

struct cr_hash cr_naive_account(uint32_t account);
const char *cr_naive_key(uint32_t key); /* those of the clients are below "a/" and "b/" */
/* With those of the contracts so far. */
uint32_t cr_naive_accounts_count(void);
uint32_t cr_naive_keys_count(void);
uint64_t cr_naive_created_at(uint32_t account); /* a commit; 0: the genesis */

/* Copies a transaction before it is sent. */
const struct cr_naive_tx *cr_naive_add(const struct cr_naive_tx *tx);
/* Forgets what follows the commit that a recovery keeps. Returns how many transactions it had. */
uint32_t cr_naive_rewind(uint64_t kept);
uint32_t cr_naive_txs_count(void);
const struct cr_naive_tx *cr_naive_tx(uint32_t number);
uint64_t cr_naive_newest(void); /* commit */
const struct cr_naive_state *cr_naive_state_at(uint64_t commit);
struct cr_naive_record cr_naive_record_at(uint32_t key, uint64_t commit); /* also of ballast */

/* The members that answers must have (docs/reference/http.md). The caller owns them. */
json_t *cr_naive_commit(uint64_t index);
json_t *cr_naive_outcome(const struct cr_naive_tx *tx); /* NULL: it has none yet */
json_t *cr_naive_record(uint32_t key, uint64_t commit); /* NULL: there was none */
json_t *cr_naive_list(const char *prefix, uint32_t owner, uint64_t commit);
json_t *cr_naive_versions(uint32_t key);
json_t *cr_naive_account_txs(uint32_t account);

#endif
