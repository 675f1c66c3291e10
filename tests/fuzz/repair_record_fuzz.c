/* SPDX-License-Identifier: Apache-2.0 */
#include "file.h"

#include "repair/aside.h"

/* Loads the input as the record of an interrupted repair. An accepted record names no file outside
 * the data folder. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static struct fuzz_file file;
    static struct cr_config config;
    struct cr_repair_job job = {.io = &cr_files_system, .config = &config};
    (void)fuzz_file_set(&file, bytes, bytes_count);
    CR_ASSERT(cr_path_copy(config.data, fuzz_folder_with(&file, CR_REPAIRING)));
    json_t *record = cr_aside_load(&job, CR_REPAIRING);
    CR_ASSERT((record != NULL) == cr_repair_ok(&job));
    for (size_t i = 0; i < cr_aside_moves_count(record); i++) {
        const struct cr_aside_move move = cr_aside_move(record, i);
        CR_ASSERT(strstr(move.from, "..") == NULL && strstr(move.to, "..") == NULL);
    }
    json_decref(record);
    return 0;
}
