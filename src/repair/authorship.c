/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/authorship.h"

#include <errno.h>

enum { FILE_BYTES_MAX = 1024 * 1024, DIGITS = 2 * CR_HASH_BYTES };

void cr_authorship_add(struct cr_repair_job *job, const struct cr_hash *origin)
{
    const struct cr_files *io = job->io;
    const struct cr_repair_path path = cr_repair_in_data(job, CR_PROPOSED);
    char line[DIGITS + 1];
    if (!cr_repair_ok(job)) return;
    cr_hex_encode(origin->bytes, CR_HASH_BYTES, line);
    line[DIGITS] = '\n';
    const int fd = cr_files_open(io, CR_NO_FOLDER, path.text, O_WRONLY | O_CREAT);
    const int64_t end = fd < 0 ? -1 : cr_files_size(io, fd);
    if (end < 0 || !cr_files_write(io, fd, line, sizeof line, (uint64_t)end) ||
        !cr_files_sync(io, fd))
        cr_repair_fail(job, CR_ERR_IO, "cannot write %s: %s", path.text, strerror(errno));
    if (fd >= 0) cr_files_close(io, fd);
    cr_repair_sync_parent(job, path.text);
}

bool cr_authorship_has(struct cr_repair_job *job, const struct cr_hash *origin)
{
    const struct cr_repair_path path = cr_repair_in_data(job, CR_PROPOSED);
    struct cr_text_file file;
    char digits[DIGITS + 1];
    if (!cr_repair_load_text(job->io, path.text, FILE_BYTES_MAX, &file)) {
        if (errno != ENOENT) cr_repair_fail_disk(job, "read", path.text);
        return false;
    }
    cr_hex_encode(origin->bytes, CR_HASH_BYTES, digits);
    /* A loss of power may have left zeros in place of an earlier line. */
    const bool has = memmem(file.text, file.count, digits, DIGITS) != NULL;
    cr_text_file_free(&file);
    return has;
}
