/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include "api/routes/event_filter.h"

/* The input is the value of each parameter, more often than a filter has room for. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static const char *const names[] = {"after", "limit", "prefix", "account", "type", "result"};
    struct cr_event_filter filter = {0};
    char value[1024] = "";
    if (bytes_count == 0 || bytes_count >= sizeof value) return 0;
    memcpy(value, bytes, bytes_count);
    for (size_t i = 0; i < (CR_FILTER_VALUES_MAX + 1) * CR_COUNT_OF(names); i++) {
        const char *name = names[i % CR_COUNT_OF(names)];
        (void)cr_event_filter_add(&filter,
                                  &(struct cr_pair){name, value, strlen(name), bytes_count});
    }
    CR_ASSERT(filter.after.commit <= INT64_MAX && filter.after.position <= CR_POSITION_LAST);
    CR_ASSERT(cr_max(filter.prefixes_count, cr_max(filter.accounts_count, filter.types_count)) <=
              CR_FILTER_VALUES_MAX);
    return 0;
}
