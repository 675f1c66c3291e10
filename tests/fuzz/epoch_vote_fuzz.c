/* SPDX-License-Identifier: Apache-2.0 */
#include "file.h"

#include "store/epochs.h"

/* The file with a key's last epoch vote is either refused with a message, or its vote is
 * binding. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static struct fuzz_file certs, vote;
    static const struct cr_hash other = {{0xff, 1}};
    struct cr_store_failure failure = {0};
    struct cr_epochs *epochs;
    const char *certs_path = fuzz_file_set(&certs, NULL, 0);
    const char *vote_path = fuzz_file_set(&vote, bytes, bytes_count);
    if (cr_epochs_open(certs_path, vote_path, &epochs, &failure) != CR_OK) {
        CR_ASSERT(failure.text[0] != 0);
        return 0;
    }
    CR_ASSERT(!cr_epochs_may_sign(epochs, cr_load_le(bytes + 8, 8), &other));
    cr_epochs_close(epochs);
    return 0;
}
