/* SPDX-License-Identifier: Apache-2.0 */
/* runs.c: gives a program the runs of contracts, from a submission or a query. */
#include <stdlib.h>
#include <string.h>

#include "client/deliver.h"
#include "client/trace.h"

/* Copies the bytes, and then the text of the step, into call->run. */
static bool keep_run(struct cr_call *call, const json_t *step, struct cr_run *out)
{
    const json_t *output = json_object_get(step, "output");
    char *text = json_dumps(step, JSON_COMPACT);
    free(call->run);
    call->run = text ? calloc(1, CR_CALL_BYTES_MAX + 1 + strlen(text) + 1) : NULL;
    if (call->run) {
        (void)cr_json_read_bytes(output ? output : json_object_get(step, "message"), call->run,
                                 CR_CALL_BYTES_MAX, &out->output_count);
        out->output = call->run;
        out->json = memcpy(call->run + CR_CALL_BYTES_MAX + 1, text, strlen(text));
    }
    free(text);
    return call->run != NULL;
}

static bool read_run(struct cr_call *call, const char *result, const json_t *step,
                     struct cr_run *out)
{
    struct cr_run run = {.fuel_used = cr_client_number(step, "fuel_used")};
    if (!json_object_get(step, "fuel_used") || !keep_run(call, step, &run)) return false;
    (void)snprintf(run.result, sizeof run.result, "%s", result);
    (void)snprintf(run.contract, sizeof run.contract, "%s",
                   cr_client_text(cr_client_step_start(step), "contract"));
    *out = run;
    return true;
}

bool cr_call_run(struct cr_call *call, uint32_t index, uint32_t operation, struct cr_run *out)
{
    if (cr_call_is_delivery(call)) {
        const json_t *item = cr_delivery_outcome(call, index);
        const char *result = cr_call_operation(call, index, operation);
        return read_run(call, result[0] ? result : cr_client_result(item),
                        cr_client_step(json_object_get(item, "trace"), operation), out);
    }
    json_t *answer = cr_call_status(call) == 200 ? cr_call_parse(&call->reply) : NULL;
    const bool is_read = read_run(call, cr_client_result(answer), answer, out);
    json_decref(answer);
    return is_read;
}
