/* SPDX-License-Identifier: Apache-2.0 */
#include "store/log/length.h"

#include "store/log/log_internal.h"

/* The file is the header of an empty blank that has the number of the last durable record. */
static const char name[] = "length";

uint64_t cr_log_noted_length(const struct cr_log *log)
{
    const struct cr_files *io = log->options.io;
    uint8_t bytes[CR_RECORD_HEADER_BYTES];
    struct cr_record_header header;
    const int fd = cr_files_open(io, log->folder, name, O_RDONLY);
    if (fd < 0) return 0;
    const bool is_intact = cr_files_read(io, fd, bytes, sizeof bytes, 0) == sizeof bytes &&
                           cr_record_decode(bytes, &header) && header.bytes == 0 &&
                           cr_record_is_valid(&log->hasher, &header, bytes);
    cr_files_close(io, fd);
    return is_intact ? header.sequence : 0;
}

static bool write_length(const struct cr_log *log, uint64_t durable)
{
    const struct cr_files *io = log->options.io;
    const struct cr_record_header header = {.sequence = durable, .kind = CR_LOG_BLANK};
    uint8_t bytes[CR_RECORD_HEADER_BYTES] = {0};
    if (durable > 0) cr_record_encode(&log->hasher, &header, bytes, NULL, 0, bytes);
    const int fd = cr_files_open(io, log->folder, name, O_WRONLY | O_CREAT);
    if (fd < 0) return false;
    const bool is_written = cr_files_write(io, fd, bytes, sizeof bytes, 0) && cr_files_sync(io, fd);
    cr_files_close(io, fd);
    return is_written && cr_files_sync_folder(io, log->folder);
}

void cr_log_note_length(const struct cr_log *log, uint64_t durable)
{
    const uint64_t noted = cr_log_noted_length(log);
    if (noted == durable || write_length(log, durable)) return;
    /* Too great a number would make a hole of the next torn tail. */
    if (noted > durable) (void)cr_files_remove(log->options.io, log->folder, name);
}
