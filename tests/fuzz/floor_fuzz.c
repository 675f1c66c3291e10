/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include "store/log/log_internal.h"
#include "store/testing/memory_disk.h"

/* The input is the file log/floor without its checksum, which is added here. An empty log is opened
 * with that file. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static const struct cr_hash genesis_id;
    struct cr_memory_disk *disk = cr_memory_disk_new();
    const struct cr_files *io = cr_memory_disk_files(disk);
    const struct cr_log_options options = {.segment_bytes = 512, .buffer_bytes = 512, .io = io};
    const struct cr_hash check = cr_hash_of(bytes, bytes_count);
    struct cr_store_failure failure;
    struct cr_log *log = NULL;
    CR_ASSERT(io->make_folder(io->context, "log") == 0);
    const int fd = cr_files_open(io, CR_NO_FOLDER, "log/floor", O_RDWR | O_CREAT);
    CR_ASSERT(cr_files_write(io, fd, bytes, bytes_count, 0) &&
              cr_files_write(io, fd, &check, sizeof check, bytes_count));
    cr_files_close(io, fd);
    if (cr_log_open_with("log", &genesis_id, 0, &options, &log, &failure) == CR_OK)
        CR_ASSERT(cr_log_floor(log).position.sequence == 1 &&
                  cr_log_floor(log).position.segment == 0);
    cr_log_close(log);
    cr_memory_disk_free(disk);
    return 0;
}
