/* SPDX-License-Identifier: Apache-2.0 */
#include "json/event_id.h"

#include <inttypes.h>
#include <stdio.h>

#include "wire/commit.h"

bool cr_event_id_read(const char *text, size_t count, struct cr_event_id *out)
{
    uint64_t numbers[3] = {0};
    uint32_t dots = 0, digits = 0;
    *out = (struct cr_event_id){0};
    for (size_t i = 0; i < count; i++) {
        if (text[i] == '.' && digits > 0 && dots < 2) {
            dots++;
            digits = 0;
        } else if (text[i] >= '0' && text[i] <= '9' && ++digits <= 19) { /* below 2^64 */
            numbers[dots] = numbers[dots] * 10 + (uint64_t)(text[i] - '0');
        } else {
            return false;
        }
    }
    if (digits == 0 || numbers[0] > INT64_MAX || numbers[1] > CR_POSITION_LAST ||
        numbers[2] > INT64_MAX || numbers[2] != cr_era_start(numbers[2]))
        return false;
    out->place = (struct cr_place){numbers[0], dots > 0 ? (uint32_t)numbers[1] : CR_POSITION_LAST};
    out->has_era = dots == 2;
    out->era = numbers[2];
    return true;
}

const char *cr_event_id_write(struct cr_event_id id, char out[CR_EVENT_ID_BYTES])
{
    const int count = snprintf(out, CR_EVENT_ID_BYTES, "%" PRIu64 ".%" PRIu32, id.place.commit,
                               id.place.position);
    if (id.has_era)
        (void)snprintf(out + count, CR_EVENT_ID_BYTES - (size_t)count, ".%" PRIu64, id.era);
    return out;
}
