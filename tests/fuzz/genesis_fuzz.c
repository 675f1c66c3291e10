/* SPDX-License-Identifier: Apache-2.0 */
#include "file.h"

#include "config/genesis/genesis_file.h"
#include "crypto/hash.h"

/* A genesis is refused with a message, or its id is the BLAKE3 of exactly these bytes. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static struct cr_genesis genesis;
    static struct fuzz_file file;
    struct cr_config_failure failure = {0};
    if (cr_genesis_load(fuzz_file_set(&file, bytes, bytes_count), &genesis, &failure) == CR_OK) {
        const struct cr_hash id = cr_hash_of(bytes, bytes_count);
        CR_ASSERT(cr_hash_equal(&id, &genesis.id));
    } else {
        CR_ASSERT(failure.text[0] != 0);
    }
    return 0;
}
