/* SPDX-License-Identifier: Apache-2.0 */
/* log_lines.h: writes log lines from a thread of its own.
 *
 * Whatever reads the log may be slow or hang: a pipe, a stopped terminal, a disk. No other thread
 * waits for it: lines are queued in memory, and a line that does not fit there is dropped.
 */
#ifndef CR_OS_LOG_LINES_H
#define CR_OS_LOG_LINES_H

#include "base/base.h"

enum {
    CR_LOG_LINES_BYTES_MAX = 256 * 1024, /* of queued lines */
    CR_LOG_LINES_FLUSH_MS = 500,
};

/* Call it once per process; the thread runs until exit. False: no thread could be started. */
CR_MUST_CHECK bool cr_log_lines_start(int fd);
/* Queues lines until cr_log_lines_start, for a program that may not start a thread yet. */
void cr_log_lines_hold(void);
/* Any thread. A line ends with a newline. False: the line is dropped, because the queue is full.
 * Before a start or a hold, the calling thread writes to standard error itself. */
CR_MUST_CHECK bool cr_log_lines_put(const char *line, size_t count);
/* Waits until all queued lines are written, CR_LOG_LINES_FLUSH_MS at most. */
void cr_log_lines_flush(void);

#endif
