/* SPDX-License-Identifier: Apache-2.0 */
#include "os/report.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/text.h"
#include "os/log_lines.h"

enum { LINE_BYTES = 1024 };

static _Atomic int level_now = CR_LOG_LEVEL_INFO;
static _Atomic uint64_t dropped, dropped_unreported;

static const char *const level_names[] = {
    [CR_LOG_LEVEL_ERROR] = "error",
    [CR_LOG_LEVEL_WARN] = "warn",
    [CR_LOG_LEVEL_INFO] = "info",
    [CR_LOG_LEVEL_DEBUG] = "debug",
};

void cr_report_level(enum cr_log_level level)
{
    atomic_store_explicit(&level_now, (int)level, memory_order_relaxed);
}

bool cr_report_wanted(enum cr_log_level level)
{
    return (int)level <= atomic_load_explicit(&level_now, memory_order_relaxed);
}

/* The length of the line after one more snprintf, which returned `added`. A line that is cut keeps
 * room for its newline. */
static size_t length_after(size_t count, int added)
{
    if (added < 0) return count;
    const size_t sum = count + (size_t)added;
    return sum < LINE_BYTES - 1 ? sum : LINE_BYTES - 2;
}

static bool put(enum cr_log_level level, const char *part, const char *event, const char *fields,
                va_list args) __attribute__((format(printf, 4, 0)));

/* False: the line is dropped. */
static bool put(enum cr_log_level level, const char *part, const char *event, const char *fields,
                va_list args)
{
    char line[LINE_BYTES];
    struct timespec t;
    struct tm utc;
    clock_gettime(CLOCK_REALTIME, &t);
    gmtime_r(&t.tv_sec, &utc);
    size_t count = strftime(line, sizeof line, "%Y-%m-%dT%H:%M:%S", &utc);
    count = length_after(count, snprintf(line + count, LINE_BYTES - count,
                                         ".%03ldZ level=%s part=%s event=%s%s", t.tv_nsec / 1000000,
                                         level_names[level], part, event, fields[0] ? " " : ""));
    count = length_after(count, vsnprintf(line + count, LINE_BYTES - count, fields, args));
    line[count++] = '\n';
    return cr_log_lines_put(line, count);
}

static bool put_one(enum cr_log_level level, const char *part, const char *event,
                    const char *fields, ...) __attribute__((format(printf, 4, 5)));

static bool put_one(enum cr_log_level level, const char *part, const char *event,
                    const char *fields, ...)
{
    va_list args;
    va_start(args, fields);
    const bool good = put(level, part, event, fields, args);
    va_end(args);
    return good;
}

/* Logs how many lines are missing at this place, as soon as there is room again. */
static void report_dropped(void)
{
    const uint64_t count = atomic_exchange_explicit(&dropped_unreported, 0, memory_order_relaxed);
    if (count == 0) return;
    if (!put_one(CR_LOG_LEVEL_WARN, "log", "lines-dropped",
                 "count=%" PRIu64 " text=\"whoever reads this log was too slow\"", count))
        atomic_fetch_add_explicit(&dropped_unreported, count, memory_order_relaxed);
}

static void count_dropped(void)
{
    atomic_fetch_add_explicit(&dropped, 1, memory_order_relaxed);
    atomic_fetch_add_explicit(&dropped_unreported, 1, memory_order_relaxed);
}

void cr_report(enum cr_log_level level, const char *part, const char *event, const char *fields,
               ...)
{
    va_list args;
    if (!cr_report_wanted(level)) return;
    report_dropped();
    va_start(args, fields);
    const bool good = put(level, part, event, fields, args);
    va_end(args);
    if (!good) count_dropped();
}

void cr_report_line(const char *line)
{
    report_dropped();
    if (!cr_log_lines_put(line, strlen(line))) count_dropped();
}

uint64_t cr_report_dropped(void)
{
    return atomic_load_explicit(&dropped, memory_order_relaxed);
}

const char *cr_report_quote(const char *text, char *out, size_t out_bytes)
{
    size_t count = 0;
    out[count++] = '"';
    for (size_t bytes; *text != 0; text += bytes) {
        const bool escaped = *text == '"' || *text == '\\';
        const size_t visible = cr_text_visible(text);
        bytes = visible > 0 ? visible : 1;
        if (count + bytes + (escaped ? 1 : 0) + 2 > out_bytes) break;
        if (escaped) out[count++] = '\\';
        memcpy(out + count, visible > 0 ? text : "?", bytes);
        count += bytes;
    }
    out[count++] = '"';
    out[count] = 0;
    return out;
}

bool cr_report_allowed(struct cr_report_limit *limit, uint32_t per_second, uint64_t now_us)
{
    const uint64_t second = now_us / 1000000;
    if (second != limit->second) {
        limit->second = second;
        limit->count = 0;
    }
    if (limit->count >= per_second) {
        limit->suppressed++;
        return false;
    }
    limit->count++;
    return true;
}
