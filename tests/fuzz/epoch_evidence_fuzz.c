/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include <string.h>

#include "wire/epoch_cert.h"

/* Accepted evidence has votes by one seat for two different ends of one epoch. Encoding these votes
 * in either order gives the same bytes. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static uint8_t again[CR_EPOCH_EVIDENCE_BYTES];
    struct cr_epoch_evidence evidence;
    if (cr_epoch_evidence_decode(bytes, bytes_count, &evidence) != CR_OK) return 0;
    const struct cr_epoch_cert *a = &evidence.votes[0], *b = &evidence.votes[1];
    const uint8_t *signature;
    CR_ASSERT(a->epoch.number == b->epoch.number);
    CR_ASSERT(cr_epoch_cert_vote(a, 0, &signature) == cr_epoch_cert_vote(b, 0, &signature));
    CR_ASSERT(cr_epoch_evidence_encode(b, a, again) == bytes_count);
    CR_ASSERT(memcmp(bytes, again, bytes_count) == 0);
    CR_ASSERT(cr_epoch_evidence_encode(a, a, again) == 0);
    return 0;
}
