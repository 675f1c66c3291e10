/* SPDX-License-Identifier: Apache-2.0 */
#include "client/trace.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "wire/op_form.h"

const json_t *cr_client_step(const json_t *trace, size_t operation)
{
    for (size_t i = 0; i < json_array_size(trace); i++) {
        const json_t *step = json_array_get(trace, i);
        if (cr_client_number(step, "operation") == operation) return step;
    }
    return NULL;
}

const json_t *cr_client_step_start(const json_t *step)
{
    const json_t *first = json_array_get(json_object_get(step, "actions"), 0);
    return strcmp(cr_client_text(first, "op"), "start") == 0 ? first : NULL;
}

const json_t *cr_client_failed_step(const json_t *trace)
{
    for (size_t i = 0; i < json_array_size(trace); i++) {
        const json_t *step = json_array_get(trace, i);
        if (json_object_get(step, "message") || json_object_get(step, "trap")) return step;
    }
    return NULL;
}

const char *cr_client_explain_step(const char *result, const json_t *step, char out[CR_WHY_BYTES])
{
    const json_t *trap = json_object_get(step, "trap");
    const json_t *words = trap ? json_object_get(trap, "name") : json_object_get(step, "message");
    char *quoted = words ? json_dumps(words, JSON_ENCODE_ANY | JSON_COMPACT) : NULL;
    char place[CR_WHY_BYTES / 2] = "";
    if (trap && quoted) {
        (void)snprintf(place, sizeof place, " in function %s", quoted);
    } else if (json_object_get(trap, "function")) {
        (void)snprintf(place, sizeof place, " in function %" PRIu64,
                       cr_client_number(trap, "function"));
    }
    if (trap) {
        (void)snprintf(out, CR_WHY_BYTES, "%.32s%s: %.32s: %.200s", result, place,
                       cr_client_text(trap, "reason"), cr_client_text(trap, "text"));
    } else {
        (void)snprintf(out, CR_WHY_BYTES, "%.32s%s%s", result, quoted ? ": " : "",
                       quoted ? quoted : "");
    }
    free(quoted);
    cr_text_make_visible(out);
    return out;
}

enum cr_err cr_query_question(const char *contract, const char *function,
                              char path[CR_QUERY_PATH_BYTES], struct cr_question *out,
                              char why[CR_WHY_BYTES])
{
    struct cr_hash id;
    if (cr_hex_decode(contract, strlen(contract), id.bytes, sizeof id.bytes) != CR_OK)
        return cr_client_fail(why, CR_ERR_MALFORMED, "a contract is 64 hexadecimal digits");
    if (!cr_label_ok((const uint8_t *)function, strlen(function))) {
        return cr_client_fail(
            why, CR_ERR_MALFORMED,
            "the name of a function has 1 to %d letters, digits, '_', '-' and '.'",
            CR_CALL_NAME_BYTES_MAX);
    }
    (void)snprintf(path, CR_QUERY_PATH_BYTES, "/v1/contracts/%s/query/%s", contract, function);
    *out = (struct cr_question){.request = {.method = "POST",
                                            .path = path,
                                            .content_type = "application/octet-stream",
                                            .reply_bytes_max = CR_RUN_JSON_BYTES_MAX}};
    return CR_OK;
}
