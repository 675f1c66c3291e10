/* SPDX-License-Identifier: Apache-2.0 */
#include "file.h"

#include "cli/cli.h"

/* Key files that users supply: secret keys, what `creto keys show --json` printed, and a
 * validator.json. Error messages are discarded. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static struct fuzz_file file;
    static struct cr_genesis_validator validator;
    struct cr_public_key key;
    const char *path = fuzz_file_set(&file, bytes, bytes_count);
    FILE *const said = stderr;
    stderr = fuzz_nowhere();
    const int key_code = cr_cli_public_key_load(path, &key);
    const int validator_code = cr_cli_validator_load(path, &validator);
    stderr = said;
    CR_ASSERT(key_code != CR_EXIT_OK || cr_alg_key_bytes(key.alg) > 0);
    CR_ASSERT(validator_code != CR_EXIT_OK ||
              (cr_name_ok(validator.name) && cr_address_ok(validator.address) &&
               validator.stake <= INT64_MAX));
    return 0;
}
