/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include "crypto/hash.h"
#include "store/epochs_places.h"

/* The input changes the beginning of a valid block, which then gets the right check. What is
 * accepted has one encoding. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    enum { FIELDS_BYTES = CR_PLACES_BYTES - 8 };
    static struct cr_places places;
    static uint8_t block[CR_PLACES_BYTES], again[CR_PLACES_BYTES];
    places.from = 0;
    for (uint32_t i = 0; i < CR_PLACES_RECORDS; i++)
        places.records[i] = (struct cr_epochs_record){.bytes = 1, .offset = (uint64_t)i << 20};
    cr_places_encode(&places, block);
    for (size_t i = 0; i < cr_min(bytes_count, FIELDS_BYTES - 4); i++)
        block[4 + i] ^= bytes[i];
    memcpy(block + FIELDS_BYTES, cr_hash_of(block, FIELDS_BYTES).bytes, 8);
    if (!cr_places_decode(block, &places)) return 0;
    cr_places_encode(&places, again);
    CR_ASSERT(memcmp(block, again, sizeof block) == 0);
    return 0;
}
