/* SPDX-License-Identifier: Apache-2.0 */
/* trace.h: the trace of a transaction in JSON (docs/reference/http-contracts.md#steps). */
#ifndef CR_JSON_TRACE_H
#define CR_JSON_TRACE_H

#include "wire/trace.h"
#include "json/value.h"

/* `result`: the enum cr_result of its operation. */
json_t *cr_json_step(const struct cr_step *step, uint8_t result);
/* The list of its steps. NULL: the trace is empty. `results` has `count` of them. */
json_t *cr_json_trace(struct cr_trace trace, const uint8_t *results, uint32_t count);

/* For people, of a step with the result `ok` and no actions. Only an UPGRADE has such a step. */
#define CR_UPGRADE_WITHOUT_START "NO CHANGE: this only announces an upgrade, or cancels one"

#endif
