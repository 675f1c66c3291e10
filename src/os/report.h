/* SPDX-License-Identifier: Apache-2.0 */
/* report.h: log lines in logfmt on standard error, one write per line, from any thread. A thread
 * that logs never waits for the reader of the log (os/log_lines.h).
 *
 *   2026-11-23T10:15:02.123Z level=info part=consensus event=commit index=12 round=40
 *
 * Quote whatever a peer, a client or the operator has chosen, such as a path, with cr_report_quote.
 * Never log a secret.
 */
#ifndef CR_OS_REPORT_H
#define CR_OS_REPORT_H

#include "base/base.h"

enum cr_log_level {
    CR_LOG_LEVEL_ERROR = 1,
    CR_LOG_LEVEL_WARN,
    CR_LOG_LEVEL_INFO,
    CR_LOG_LEVEL_DEBUG
};

void cr_report_level(enum cr_log_level level);
bool cr_report_wanted(enum cr_log_level level);

/* `fields` is a format string for "key=value key=value", or "". Lines above 1 KiB are cut. */
void cr_report(enum cr_log_level level, const char *part, const char *event, const char *fields,
               ...) __attribute__((format(printf, 4, 5)));
/* A line of another form, with its newline. It is queued, or dropped and counted, like an event. */
void cr_report_line(const char *line);

/* Number of lines dropped since the process started, because the reader of the log was too slow. */
uint64_t cr_report_dropped(void);

/* Quotes text as a logfmt value. Quotation marks and backslashes get a backslash in front; bytes
 * that cannot be printed become question marks. Text that does not fit is cut. out_bytes >= 3. */
const char *cr_report_quote(const char *text, char *out, size_t out_bytes);

/* Limits lines of one kind to `per_second`. False: do not log this one. */
struct cr_report_limit {
    uint64_t second;
    uint32_t count;
    uint64_t suppressed;
};
bool cr_report_allowed(struct cr_report_limit *limit, uint32_t per_second, uint64_t now_us);

#endif
