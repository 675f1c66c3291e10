/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include "client/context/nodes.h"

/* The input is [NETWORK, LOCAL]. A context is refused with a message, or its nodes together weigh
 * no more than the committee. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    struct cr_user_context context = {0};
    char why[CR_JSON_WHY_BYTES] = "", advice[CR_ADVICE_BYTES];
    json_t *files = json_loadb((const char *)bytes, bytes_count, 0, NULL);
    json_t *local = json_array_get(files, 1);
    if (cr_context_read(json_incref(json_array_get(files, 0)), &context, why) &&
        (!local || cr_context_read_local(json_incref(local), &context, why)) &&
        cr_context_check_urls(&context, why)) {
        const json_t *nodes = cr_context_nodes(&context);
        uint64_t total, weight = 0;
        (void)cr_trust_quorum_of(cr_trust_newest(&context.trust), &total);
        for (size_t i = 0; i < json_array_size(nodes); i++)
            weight += cr_context_weight(&context.trust, json_array_get(nodes, i));
        CR_ASSERT(weight <= total);
        CR_ASSERT(weight < total || cr_context_count_missing(&context, advice) == 0);
        CR_ASSERT(cr_context_is_narrow(&context) == (weight <= total / 3));
    } else {
        CR_ASSERT(why[0] != 0);
    }
    cr_context_free(&context);
    json_decref(files);
    return 0;
}
