/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include "link/link.h"

/* A record "at" with a number from 2^63 on is read only as impossible. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    struct cr_link_import import;
    json_t *value = json_stringn_nocheck((const char *)bytes, bytes_count);
    if (cr_link_read_import(value, &import)) {
        const uint64_t bits = import.commit.index | import.commit.time_ms | import.version;
        CR_ASSERT(import.commit.is_impossible == (bits > INT64_MAX));
    }
    json_decref(value);
    return 0;
}
