/* SPDX-License-Identifier: Apache-2.0 */
/* Log lines for a reader that hangs: a pipe that the test does not read at first. */
#include "base/testing/unit.h"

#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "os/log_lines.h"
#include "os/report.h"

static int ends[2];

static uint32_t put_until_dropped(void)
{
    char line[64];
    uint32_t count = 0;
    for (;;) {
        const int bytes = snprintf(line, sizeof line, "line %" PRIu32 "\n", count);
        if (!cr_log_lines_put(line, (size_t)bytes)) return count;
        count++;
    }
}

/* Must hold: a line that does not fit is counted, and the log says so before the next one. */
static void a_dropped_line_is_reported(void **state)
{
    (void)state;
    static char too_long[CR_LOG_LINES_BYTES_MAX + 2];
    char found[512] = "";
    memset(too_long, 'x', sizeof too_long - 1);
    cr_report_line(too_long);
    assert_int_equal(cr_report_dropped(), 1);
    cr_report_line("next\n");
    for (size_t count = 0; strstr(found, "next\n") == NULL; count++)
        assert_true(count + 1 < sizeof found && read(ends[0], found + count, 1) == 1);
    assert_non_null(strstr(found, "event=lines-dropped count=1 "));
}

/* Must hold: putting lines never blocks, and every accepted line arrives once the pipe is read. */
static void logging_does_not_block_on_a_hanging_reader(void **state)
{
    (void)state;
    char expected[64], found[64];
    const uint32_t count = put_until_dropped(); /* more than the pipe holds */
    assert_true(count > CR_LOG_LINES_BYTES_MAX / 64);
    cr_log_lines_flush(); /* must give up, or this test hangs */

    FILE *reader = fdopen(ends[0], "r");
    assert_non_null(reader);
    for (uint32_t i = 0; i < count; i++) {
        (void)snprintf(expected, sizeof expected, "line %" PRIu32 "\n", i);
        assert_non_null(fgets(found, sizeof found, reader));
        assert_string_equal(found, expected);
    }
    assert_true(cr_log_lines_put("last\n", 5));
    assert_non_null(fgets(found, sizeof found, reader));
    assert_string_equal(found, "last\n");
    (void)fclose(reader);
}

/* Set up: the other end of the pipe is closed. Must hold: lines are accepted and dropped. */
static void lines_are_dropped_when_the_log_cannot_be_written(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < 3; i++) {
        assert_true(cr_log_lines_put("nobody reads this\n", 18));
        cr_log_lines_flush();
    }
}

static int start(void **state)
{
    (void)state;
    (void)signal(SIGPIPE, SIG_IGN);
    return pipe2(ends, O_CLOEXEC) == 0 && cr_log_lines_start(ends[1]) ? 0 : -1;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_dropped_line_is_reported),
        cmocka_unit_test(logging_does_not_block_on_a_hanging_reader),
        cmocka_unit_test(lines_are_dropped_when_the_log_cannot_be_written),
    };
    return cmocka_run_group_tests(tests, start, NULL);
}
