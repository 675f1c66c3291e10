/* SPDX-License-Identifier: Apache-2.0 */
/* sandbox.h: a chain in memory, for tests of contracts. It is the ledger of a node,
 * without consensus and signatures. Each transaction is a commit, and time passes only on request.
 * The same calls always give the same ids and results. */
#ifndef CR_CLI_CONTRACT_SANDBOX_H
#define CR_CLI_CONTRACT_SANDBOX_H

#include "ledger/ledger.h"

#define CR_SANDBOX_START_MS UINT64_C(1893456000000) /* 2030-01-01T00:00:00Z */

enum { CR_SANDBOX_LOGS_MAX = 64, CR_SANDBOX_LOG_BYTES_MAX = 256 }; /* as in the dry run of a node */

/* Of one operation. */
struct cr_sandbox_outcome {
    enum cr_result result;
    struct cr_step step; /* zeros if it runs no code */
    uint32_t logs_count;
    struct {
        uint32_t count;
        uint8_t bytes[CR_SANDBOX_LOG_BYTES_MAX];
    } logs[CR_SANDBOX_LOGS_MAX];
    uint8_t trace[CR_TRACE_BYTES_MAX]; /* `step` points into it */
};

struct cr_sandbox;

/* NULL: out of memory. */
struct cr_sandbox *cr_sandbox_open(void);
/* For the state of a network: it begins at this time, and has four times the room. */
struct cr_sandbox *cr_sandbox_open_at(uint64_t start_ms);
void cr_sandbox_close(struct cr_sandbox *sandbox);

const struct cr_state *cr_sandbox_state(const struct cr_sandbox *sandbox);
/* Whether the state can take a few more transactions. Ask before each statement of a script. */
bool cr_sandbox_has_room(const struct cr_sandbox *sandbox);
uint64_t cr_sandbox_start_ms(const struct cr_sandbox *sandbox);
uint64_t cr_sandbox_time_ms(const struct cr_sandbox *sandbox);
/* Advances the agreed time and the ledger time. */
void cr_sandbox_wait(struct cr_sandbox *sandbox, uint64_t ms);
/* Waits for 1 ms, and then for so long with contracts paused. */
void cr_sandbox_pause(struct cr_sandbox *sandbox, uint64_t ms);

/* The account that has all money at first, and gives quotas. */
struct cr_hash cr_sandbox_bank(void);
/* A key for this name. Nobody has its secret, and the sandbox asks for none. */
void cr_sandbox_key(const char *name, struct cr_public_key *out);

/* The sender is an account with such a key, or a group of these. A group's members propose the
 * operation until it runs. CR_RESULT_MALFORMED: it does not fit a transaction or proposal. */
void cr_sandbox_send(struct cr_sandbox *sandbox, const struct cr_hash *sender,
                     const struct cr_op *op, struct cr_sandbox_outcome *out);
void cr_sandbox_query(struct cr_sandbox *sandbox, const struct cr_op *call,
                      struct cr_sandbox_outcome *out);

#endif
