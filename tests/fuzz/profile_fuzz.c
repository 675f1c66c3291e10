/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include <string.h>

#include "wire/profile.h"

/* A decoded profile encodes to the same bytes. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    uint8_t again[CR_PROFILE_BYTES_MAX];
    struct cr_profile profile;
    struct cr_reader reader = cr_reader_of(bytes, bytes_count);
    if (cr_profile_read(&reader, &profile) != CR_OK) return 0;
    CR_ASSERT(cr_profile_encode(&profile, again) == reader.position);
    CR_ASSERT(memcmp(bytes, again, reader.position) == 0);
    return 0;
}
