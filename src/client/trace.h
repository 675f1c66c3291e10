/* SPDX-License-Identifier: Apache-2.0 */
/* trace.h: reads what a node says about the runs of contracts (docs/reference/http-contracts.md).
 * Each function takes any JSON, also NULL. */
#ifndef CR_CLIENT_TRACE_H
#define CR_CLIENT_TRACE_H

#include "client/ask.h"
#include "wire/trace.h"

enum {
    /* A byte can take six characters, and each step and action has names and hexadecimal ids. */
    CR_TRACE_JSON_BYTES_MAX = 8 * CR_TRACE_BYTES_MAX,
    CR_RUN_JSON_BYTES_MAX = 2 * CR_TRACE_JSON_BYTES_MAX, /* of a dry run or query, with its logs */
    CR_QUERY_PATH_BYTES = 32 + 2 * CR_HASH_BYTES + CR_CALL_NAME_BYTES_MAX,
};

/* The step of the operation with this number, or NULL. */
const json_t *cr_client_step(const json_t *trace, size_t operation);
/* The first action `start` of a step, which names its contract and code, or NULL. */
const json_t *cr_client_step_start(const json_t *step);
/* The first step that has a message or a trap, or NULL. */
const json_t *cr_client_failed_step(const json_t *trace);
/* Writes the result, and the message or trap if the step has one, as one line that is safe to
 * print. Returns `out`. */
const char *cr_client_explain_step(const char *result, const json_t *step, char out[CR_WHY_BYTES]);

/* Makes the request for a query, which borrows `path`. The caller sets its body to the input. */
CR_MUST_CHECK enum cr_err cr_query_question(const char *contract, const char *function,
                                            char path[CR_QUERY_PATH_BYTES], struct cr_question *out,
                                            char why[CR_WHY_BYTES]);

#endif
