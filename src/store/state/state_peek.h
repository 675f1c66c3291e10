/* SPDX-License-Identifier: Apache-2.0 */
/* state_peek.h: the head and the validators of a state, from files that may be damaged or in use.
 *
 * It reads the newest saved index that is intact, and the executions after it as far as they are
 * intact. It takes no lock and changes nothing. What cannot be read counts as absent; the caller's
 * `io` knows why. */
#ifndef CR_STORE_STATE_STATE_PEEK_H
#define CR_STORE_STATE_STATE_PEEK_H

#include "ledger/ledger.h"
#include "store/files.h"
#include "wire/log_record.h"

struct cr_state_peek;

/* CR_ERR_NOT_FOUND: the folder has no readable state of this chain. CR_ERR_VERSION, CR_ERR_FULL. */
CR_MUST_CHECK enum cr_err cr_state_peek_open(const struct cr_files *io, const char *path,
                                             const struct cr_hash *genesis_id,
                                             struct cr_state_peek **out);
void cr_state_peek_close(struct cr_state_peek *peek);
const struct cr_ledger_head *cr_state_peek_head(const struct cr_state_peek *peek);
/* It has only `get`, and is meant for the entries that ledger/epochs/validators.h reads: all others
 * are as old as the saved index. A value is valid until the next call. */
const struct cr_state *cr_state_peek_validators(const struct cr_state_peek *peek);

struct cr_peeked_vertex {
    struct cr_hash digest;
    struct cr_log_position expected; /* for the caller */
    struct cr_log_position position; /* in the log; unchanged if it has no readable row */
};
/* Sorts the vertices, and finds their positions. */
void cr_state_peek_vertices(struct cr_state_peek *peek, struct cr_peeked_vertex *vertices,
                            size_t count);

#endif
