/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include <stdlib.h>
#include <string.h>

#include "config/quantity.h"

/* What is read as a duration or an amount is below 2^63, and its text is read as the same. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    char *text = calloc(1, bytes_count + 1), written[CR_QUANTITY_BYTES];
    uint64_t number, again;
    uint32_t decimals, decimals_again;
    CR_ASSERT(text != NULL);
    if (bytes_count > 0) memcpy(text, bytes, bytes_count);
    for (uint64_t unit_us = 1; unit_us <= 1000000; unit_us *= 1000) {
        if (!cr_quantity_read(text, bytes_count, unit_us, &number)) continue;
        (void)cr_quantity_text(number, unit_us, written);
        CR_ASSERT(cr_quantity_read(written, strlen(written), unit_us, &again));
        CR_ASSERT(again == number && number <= INT64_MAX);
    }
    if (cr_amount_read(text, &number, &decimals) && decimals <= 9) {
        CR_ASSERT(
            cr_amount_read(cr_amount_text(number, decimals, written), &again, &decimals_again));
        CR_ASSERT(again == number && decimals_again == decimals && number <= INT64_MAX);
    }
    free(text);
    return 0;
}
