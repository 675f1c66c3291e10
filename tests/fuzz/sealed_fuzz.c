/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include <stdlib.h>

#include "age/age.h"
#include "client/seal/head.h"
#include "receipt/sealed.h"

/* No secret opens a receipt without a value, and each refusal has a reason. */
static void try_as_secret(const uint8_t *bytes, size_t bytes_count)
{
    static struct cr_receipt receipt = {.kind = CR_TREE_OF_STATE};
    static struct cr_plaintext plaintext;
    static const struct cr_hash genesis_id;
    char *secret = calloc(bytes_count + 1, 1);
    CR_ASSERT(secret != NULL);
    if (bytes_count > 0) memcpy(secret, bytes, bytes_count);
    CR_ASSERT(!cr_receipt_disclose(&receipt, &genesis_id, secret, &plaintext));
    receipt.why[0] = 0;
    CR_ASSERT(!cr_receipt_disclose_record(&receipt, &genesis_id, secret, &plaintext));
    CR_ASSERT(receipt.why[0] != 0);
    free(secret);
}

/* The input as an age file, as a head, and as the text of a recipient. A head or a recipient
 * encodes to the same bytes, and no file opens with a key that is not its own. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static uint8_t again[CR_AGE_PLAIN_BYTES_MAX];
    static const struct cr_age_file_key key;
    struct cr_age_file file;
    struct cr_seal_head head;
    struct cr_age_recipient recipient;
    if (cr_age_read(bytes, bytes_count, &file)) CR_ASSERT(!cr_age_decrypt(&file, &key, again));
    if (cr_seal_head_decode(bytes, bytes_count, &head))
        CR_ASSERT(cr_seal_head_encode(&head, again) == bytes_count &&
                  memcmp(again, bytes, bytes_count) == 0);
    if (cr_age_recipient_read((const char *)bytes, bytes_count, &recipient)) {
        cr_age_recipient_write(&recipient, (char *)again);
        CR_ASSERT(memcmp(again, bytes, bytes_count) == 0);
    }
    try_as_secret(bytes, bytes_count);
    return 0;
}
