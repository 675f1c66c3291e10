/* SPDX-License-Identifier: Apache-2.0 */
/* clients.h: simulated clients: their accounts, their transactions of every kind, and the results.
 *
 * A client sends a transaction to one node, or to another one if that is down; sometimes to two. It
 * sends it again only if the process that accepted it has ended or belongs to a liar: what a
 * running process of a correct node has accepted must become final without help.
 */
#ifndef CR_SIM_CLIENTS_H
#define CR_SIM_CLIENTS_H

#include "body.h"
#include "ledger/ledger.h"

struct cr_sim;
struct cr_sim_node;

enum {
    CR_SIM_CLIENTS_ACCOUNTS = 12, /* the last third is not in the genesis: it has to register */
    CR_SIM_CLIENTS_GENESIS_ACCOUNTS = 8,
};

struct cr_client_tx {
    struct cr_hash id;
    uint8_t *bytes;
    uint32_t bytes_count;
    bool signed_well;
    bool of_liar;            /* made by a liar or a double: it need not become final */
    bool is_leaked;          /* a liar has used it before its client was to send it */
    bool of_process;         /* made by a node: lost if its process ends */
    uint32_t counter_client; /* from 1: which client of the counter has made it (counter.h) */
    uint64_t expires;        /* a mempool drops it after this commit; 0: never */
    uint64_t submit_us;      /* when it is sent first */
    bool taken;              /* accepted by this process of `node` */
    uint32_t node;
    uint32_t incarnation;
    bool final;        /* some node has executed it ... */
    uint64_t final_us; /* ... at this time */
    bool executed;     /* executed with a valid signature: once, and at the same place everywhere */
    uint64_t commit_index;
    uint32_t position;
};

struct cr_sim_clients {
    struct cr_hash accounts[CR_SIM_CLIENTS_ACCOUNTS];
    struct cr_public_key keys[CR_SIM_CLIENTS_ACCOUNTS];
    struct cr_client_tx *txs;
    uint32_t txs_count, txs_max;
    uint32_t final_count;
    struct cr_map by_id;
    uint64_t latency_us_max; /* of what was submitted after the faults had ended */
};

/* Writes the accounts into the genesis. */
void cr_sim_clients_init(struct cr_sim *sim);
/* Makes `count` transactions and schedules their submission in [from_us, to_us). */
void cr_sim_clients_schedule(struct cr_sim *sim, uint32_t count, uint64_t from_us, uint64_t to_us);
/* Adds a transaction, which is sent to `node` at its submit_us. Takes over its bytes. */
void cr_sim_clients_send(struct cr_sim *sim, const struct cr_client_tx *tx, uint32_t node);
void cr_sim_clients_send_new(struct cr_sim *sim, uint32_t node); /* any transaction, now */
/* A client sends transaction `number` to node `first`, or to one after it. */
void cr_sim_clients_submit(struct cr_sim *sim, uint32_t first, uint32_t number);
/* Whether a transaction that a node has sent itself has no result yet. */
bool cr_sim_clients_is_pending(const struct cr_sim_node *node, const struct cr_hash *id);
/* Whether this transaction must still become final. */
bool cr_sim_clients_is_promised(const struct cr_sim *sim, const struct cr_client_tx *tx);
/* Puts a transaction that a node has made into its mempool. Takes over its bytes. */
void cr_sim_clients_take(struct cr_sim_node *node, const struct cr_client_tx *tx);
/* Sends the transactions again that were accepted by a process that has ended, or by a liar. */
void cr_sim_clients_resubmit(struct cr_sim *sim);
void cr_sim_clients_on_result(struct cr_sim *sim, uint32_t node,
                              const struct cr_ledger_tx_result *result);
/* Verifies the signatures of a payload. `verdicts` gets one enum cr_sig_verdict for each
 * transaction. */
void cr_sim_clients_verdicts(const struct cr_sim *sim, const struct cr_sim_body *body,
                             uint8_t *verdicts);
/* The number of a transaction; CR_MAP_NONE for one that no client has sent. */
uint32_t cr_sim_clients_find(const struct cr_sim *sim, const uint8_t *tx, uint32_t tx_bytes);

#endif
