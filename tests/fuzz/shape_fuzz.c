/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include "client/routes.h"

/* Any JSON is judged as the answer of each route. No message can control a terminal. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    json_t *answer = json_loadb((const char *)bytes, bytes_count, JSON_ALLOW_NUL, NULL);
    for (const struct cr_route *route = cr_routes; route->start; route++) {
        char why[CR_JSON_WHY_BYTES];
        if (!route->shape || cr_shape_check(route->shape, answer, why)) continue;
        CR_ASSERT(why[0] != 0);
        for (const char *at = why; *at; at++)
            CR_ASSERT(*at >= ' ' && *at <= '~');
    }
    json_decref(answer);
    return 0;
}
