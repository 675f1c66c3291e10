/* SPDX-License-Identifier: Apache-2.0 */
#include "file.h"

#include "node/signer/consensus_key.h"
#include "node/signer/process.h"
#include "node/signer/signed_headers.h"

/* A label goes into a URI and into a path, where it must stay one word. */
static void check_label(const struct cr_token_label *label)
{
    const struct cr_pkcs11_place token = {.uri = "pkcs11:token=t"};
    struct cr_pkcs11_place key;
    if (label->text[0] == 0) return;
    CR_ASSERT(strpbrk(label->text, "/;%?=") == NULL);
    CR_ASSERT(cr_token_place_key(&token, label, &key) && cr_token_has_place(&token, &key));
}

/* The input is a request to a signer, its record of headers, and a file that refers to it. Whatever
 * the record has, a round gets one vertex. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static struct fuzz_file file;
    static struct cr_key_request request;
    struct cr_guard_record last;
    struct cr_token_label label;
    struct cr_consensus_key *key =
        cr_consensus_key_read_reference(fuzz_file_set(&file, bytes, bytes_count));
    if (key) check_label(&key->label);
    cr_consensus_key_free(key);
    if (bytes_count >= sizeof label && cr_token_label_read((const char *)bytes, &label))
        check_label(&label);
    if (cr_signed_headers_last(file.fd, &last) != CR_OK) (void)fuzz_file_set(&file, bytes, 0);
    if (!cr_key_request_read(bytes, bytes_count, &request)) return 0;
    CR_ASSERT(!cr_key_request_read(bytes, bytes_count - 1, &(struct cr_key_request){0}));
    CR_ASSERT(cr_key_answer_bytes(request.use) != CR_SIGNER_AWAY_BYTES);
    if (request.use != CR_KEY_VERTEX ||
        cr_signed_headers_add(file.fd, &request.header, &request.digest) != CR_OK)
        return 0;
    CR_ASSERT(cr_signed_headers_add(file.fd, &request.header, &request.digest) == CR_OK);
    request.digest.bytes[0] ^= 1;
    CR_ASSERT(cr_signed_headers_add(file.fd, &request.header, &request.digest) == CR_ERR_EXISTS);
    return 0;
}
