/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include "receipt/receipt.h"

static void tidy_twice(const uint8_t *bytes, size_t count)
{
    static char text[CR_RECEIPT_BYTES_MAX + 2];
    if (count > 0) memcpy(text, bytes, count);
    count = cr_lines_tidy(text, count);
    CR_ASSERT(cr_lines_tidy(text, count) == count);
}

/* A tidy text stays as it is. A receipt has only one spelling, but for the lines of others. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static struct cr_receipt receipt;
    static uint8_t again[CR_RECEIPT_BYTES_MAX];
    struct cr_writer out = cr_writer_of(again, sizeof again);
    struct cr_reader *in = &receipt.signatures;
    struct cr_cosignature line;
    if (bytes_count > sizeof again) return 0;
    tidy_twice(bytes, bytes_count);
    if (!cr_receipt_read(&receipt, bytes, bytes_count)) return 0;
    for (struct cr_reader all = *in; cr_cosignature_next(&all, &line);)
        CR_ASSERT(all.position <= all.count);
    json_decref(cr_receipt_json(&receipt));
    cr_receipt_claim_write(&out, &receipt.claim);
    cr_tree_head_write(&out, &receipt.head);
    for (cr_cosignature_read(in, &line); !in->bad; cr_cosignature_read(in, &line))
        cr_cosignature_write(&out, &line);
    CR_ASSERT(out.position <= bytes_count && memcmp(again, bytes, out.position) == 0);
    return 0;
}
