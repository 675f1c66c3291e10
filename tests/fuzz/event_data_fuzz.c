/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include "receipt/event_data.h"
#include "json/value.h"

/* If the data of an event is JSON and has the expected members, a parser finds them, too. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    if (!cr_event_data_has(bytes, bytes_count, "{\"to\":1,\"amount\":5}")) return 0;
    json_t *json = json_loadb((const char *)bytes, bytes_count, JSON_REJECT_DUPLICATES, NULL);
    CR_ASSERT(json == NULL || json_integer_value(json_object_get(json, "to")) == 1);
    CR_ASSERT(json == NULL || json_integer_value(json_object_get(json, "amount")) == 5);
    json_decref(json);
    return 0;
}
