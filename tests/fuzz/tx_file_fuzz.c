/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include <stdlib.h>
#include <string.h>

#include "json/plain_put.h"
#include "json/tx_file.h"

static bool find_account(const char *word, struct cr_hash *out)
{
    *out = cr_hash_of(word, strlen(word));
    return word[0] == 'k';
}

/* What the fast reader takes, the general one takes too, and they give the same bytes. */
static void compare_plain_put(const char *text, size_t count, const json_t *root)
{
    static struct cr_plain_put put;
    static uint8_t bytes[2][CR_TX_BYTES_MAX];
    struct cr_tx_file_failure failure;
    struct cr_tx_file file;
    struct cr_tx_builder fast, general;
    if (!cr_plain_put_read(text, count, &put)) return;
    cr_tx_begin(&fast, bytes[0], sizeof bytes[0], &(struct cr_tx){0});
    cr_tx_begin(&general, bytes[1], sizeof bytes[1], &(struct cr_tx){0});
    cr_tx_add(&fast, &put.op);
    CR_ASSERT(root && cr_tx_file_read(root, &file, &failure) == CR_OK && !file.independent);
    CR_ASSERT(cr_tx_file_add(&file, NULL, &general, &failure) == CR_OK);
    CR_ASSERT(fast.err == CR_OK && fast.bytes_count == general.bytes_count);
    CR_ASSERT(memcmp(bytes[0], bytes[1], fast.bytes_count) == 0);
}

/* Operations written by users are refused with a message, or give a transaction that either decodes
 * or exceeds a limit of the binary form. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static const struct cr_public_key signer = {.alg = CR_ALG_MLDSA44};
    static const uint8_t signature[CR_MLDSA44_SIG_BYTES];
    static uint8_t tx_bytes[CR_TX_BYTES_MAX];
    const struct cr_tx fields = {.valid_until_commit = 7};
    struct cr_tx_file_failure failure = {0};
    struct cr_tx_file file;
    struct cr_tx_builder builder;
    struct cr_hash id;
    struct cr_tx tx;
    char *text = calloc(1, bytes_count + 1);
    CR_ASSERT(text != NULL);
    if (bytes_count > 0) memcpy(text, bytes, bytes_count);
    json_t *root = cr_tx_file_parse(text, bytes_count, find_account, &failure);
    compare_plain_put(bytes_count > 0 ? (const char *)bytes : "", bytes_count, root);
    free(text);
    CR_ASSERT(root != NULL || failure.text[0] != 0);
    if (!root) return 0;
    cr_tx_begin(&builder, tx_bytes, sizeof tx_bytes, &fields);
    if (cr_tx_file_read(root, &file, &failure) != CR_OK ||
        cr_tx_file_add(&file, &signer, &builder, &failure) != CR_OK) {
        CR_ASSERT(failure.text[0] != 0);
    } else if (cr_tx_end(&builder, &id) == CR_OK) {
        const size_t count = cr_tx_sign_with(&builder, CR_ALG_MLDSA44, signature, sizeof signature);
        CR_ASSERT(count == 0 || cr_tx_decode(tx_bytes, count, &tx) == CR_OK);
    }
    json_decref(root);
    return 0;
}
