/* SPDX-License-Identifier: Apache-2.0 */
#include "store/log/salt.h"

#include <sys/random.h>

#include "store/log/log_internal.h"
#include "wire/features.h"

void cr_log_follow_protocol(struct cr_log *log, uint32_t protocol)
{
    uint32_t none = 0, salt = 0;
    if (log->salt != 0 || !cr_protocol_reaches(protocol, CR_PROTOCOL_4)) return;
    while (salt == 0)
        if (getrandom(&salt, sizeof salt, 0) < 0) return; /* the next call tries again */
    (void)atomic_compare_exchange_strong(&log->salt, &none, salt);
}

enum cr_err cr_log_begin_with_protocol(struct cr_log *log, uint32_t protocol,
                                       struct cr_store_failure *failure)
{
    const struct cr_files *io = log->options.io;
    cr_log_follow_protocol(log, protocol);
    if (log->sequence_next > 1 || log->segment_salt == log->salt) return CR_OK;
    CR_ASSERT(log->offset == CR_SEGMENT_HEADER_BYTES);
    log->segment_salt = log->salt;
    cr_log_encode_header(log, log->index, 1, log->segment_salt, log->pages);
    const bool is_written = cr_files_write(io, log->fd, log->pages, CR_SEGMENT_HEADER_BYTES, 0) &&
                            cr_files_sync(io, log->fd);
    return is_written ? CR_OK : cr_log_fail(log, "write", log->index, failure);
}
