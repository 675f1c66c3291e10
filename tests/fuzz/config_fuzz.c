/* SPDX-License-Identifier: Apache-2.0 */
#include "file.h"

#include "config/config.h"

/* A creto.conf is refused with a message, or each of its values can be set again as displayed. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static struct fuzz_file file;
    static struct cr_config config;
    struct cr_config_failure failure = {0};
    (void)fuzz_file_set(&file, bytes, bytes_count);
    if (cr_config_load(fuzz_folder_with(&file, "creto.conf"), &config, &failure) != CR_OK) {
        CR_ASSERT(failure.text[0] != 0);
        return 0;
    }
    uint32_t count = 0;
    const struct cr_config_key *keys = cr_config_keys(&count);
    for (uint32_t i = 1; i < count; i++) { /* key 0 is the home folder */
        char value[CR_PATH_BYTES_MAX];
        enum cr_config_source source;
        CR_ASSERT(cr_config_get(&config, keys[i].name, value, sizeof value, &source));
        CR_ASSERT(cr_config_set(&config, keys[i].name, value, &failure) == CR_OK);
    }
    return 0;
}
