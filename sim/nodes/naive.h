/* SPDX-License-Identifier: Apache-2.0 */
/* naive.h: a ledger of plain arrays that forgets nothing. It learns only the order of transactions
 * and the rows of commits, from the node that executes them first. It computes results, balances
 * and records itself, and fails the run if a node executes anything differently. */
#ifndef CR_SIM_NODES_NAIVE_H
#define CR_SIM_NODES_NAIVE_H

#include <jansson.h>

#include "ledger/ledger.h"
#include "world.h"

enum {
    CR_NAIVE_ACCOUNTS = 3,
    CR_NAIVE_KEYS = 16,
    CR_NAIVE_OPS_MAX = 3,
    CR_NAIVE_BALANCE = 1000,
    CR_NAIVE_ANYBODY = CR_NAIVE_ACCOUNTS
};

struct cr_naive_op {
    enum cr_op_type type; /* TRANSFER, PUT, DELETE or GIVE */
    uint32_t key, to, amount;
    char value[16];
};

struct cr_naive_state {
    uint64_t balances[CR_NAIVE_ACCOUNTS];
    struct cr_naive_record {
        const struct cr_naive_tx *writer; /* NULL: it was never written */
        const char *value;                /* NULL: it does not exist */
        uint32_t owner;
    } records[CR_NAIVE_KEYS];
};

struct cr_naive_tx {
    struct cr_hash id;
    json_t *json; /* signed */
    uint64_t valid_until;
    uint32_t signer, ops_count;
    struct cr_naive_op ops[CR_NAIVE_OPS_MAX];
    /* Set when it is executed. */
    uint64_t commit;
    uint32_t position;
    enum cr_result result;
    struct cr_naive_state after;
    const struct cr_naive_tx *previous; /* in the order of execution */
};

struct cr_hash cr_naive_account(uint32_t account);
const char *cr_naive_key(uint32_t key); /* in ascending order, below "a/" and "b/" */

/* Copies a transaction before it is sent. */
const struct cr_naive_tx *cr_naive_add(const struct cr_naive_tx *tx);
uint32_t cr_naive_txs_count(void);
const struct cr_naive_tx *cr_naive_tx(uint32_t number);
uint64_t cr_naive_newest(void); /* commit */
const struct cr_naive_state *cr_naive_state_at(uint64_t commit);

/* The members that answers must have (docs/reference/http.md). The caller owns them. */
json_t *cr_naive_commit(uint64_t index);
json_t *cr_naive_outcome(const struct cr_naive_tx *tx); /* NULL: it has none yet */
json_t *cr_naive_record(uint32_t key, uint64_t commit); /* NULL: there was none */
json_t *cr_naive_list(const char *prefix, uint32_t owner, uint64_t commit);
json_t *cr_naive_versions(uint32_t key);
json_t *cr_naive_account_txs(uint32_t account);

#endif
