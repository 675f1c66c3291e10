/* SPDX-License-Identifier: Apache-2.0 */
#include "file.h"

#include "node/signer/consensus_key.h"
#include "node/signer/signed_headers.h"

/* The input is a request to a signer, its record of headers, and a file that refers to it. Whatever
 * the record has, a round gets one vertex. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static struct fuzz_file file;
    static struct cr_key_request request;
    struct cr_guard_record last;
    cr_consensus_key_free(
        cr_consensus_key_read_reference(fuzz_file_set(&file, bytes, bytes_count)));
    if (cr_signed_headers_last(file.fd, &last) != CR_OK) (void)fuzz_file_set(&file, bytes, 0);
    if (!cr_key_request_read(bytes, bytes_count, &request)) return 0;
    CR_ASSERT(!cr_key_request_read(bytes, bytes_count - 1, &(struct cr_key_request){0}));
    if (request.use != CR_KEY_VERTEX ||
        cr_signed_headers_add(file.fd, &request.header, &request.digest) != CR_OK)
        return 0;
    CR_ASSERT(cr_signed_headers_add(file.fd, &request.header, &request.digest) == CR_OK);
    request.digest.bytes[0] ^= 1;
    CR_ASSERT(cr_signed_headers_add(file.fd, &request.header, &request.digest) == CR_ERR_EXISTS);
    return 0;
}
