/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include "receipt/receipt.h"

/* A receipt has only one spelling. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static struct cr_receipt receipt;
    static uint8_t again[CR_RECEIPT_BYTES_MAX];
    struct cr_writer out = cr_writer_of(again, sizeof again);
    struct cr_reader *in = &receipt.signatures;
    struct cr_cosignature line;
    if (bytes_count > sizeof again || !cr_receipt_read(&receipt, bytes, bytes_count)) return 0;
    json_decref(cr_receipt_json(&receipt));
    cr_receipt_claim_write(&out, &receipt.claim);
    cr_tree_head_write(&out, &receipt.head);
    for (cr_cosignature_read(in, &line); !in->bad; cr_cosignature_read(in, &line))
        cr_cosignature_write(&out, &line);
    CR_ASSERT(out.position <= bytes_count && memcmp(again, bytes, out.position) == 0);
    return 0;
}
