/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include "receipt/trust.h"

/* No trust file accepts a tree head without signatures. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    json_t *json = json_loadb((const char *)bytes, bytes_count, JSON_ALLOW_NUL, NULL);
    char why[CR_JSON_WHY_BYTES];
    struct cr_reader none = cr_reader_of(bytes, 0);
    struct cr_quorum quorum;
    struct cr_trust trust;
    if (cr_trust_read(json, &trust, why))
        CR_ASSERT(cr_trust_check(&trust, &(struct cr_tree_head){.size = 1},
                                 (struct cr_moment){1, 1}, &none, &quorum, why) != CR_OK);
    json_decref(json);
    return 0;
}
