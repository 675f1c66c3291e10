/* SPDX-License-Identifier: Apache-2.0 */
/* The exact text of `creto status` for a node that catches up. */
#include "base/testing/unit.h"

#include "cli/query/status.h"

static void expect(const char *status, const char *line)
{
    char text[512], cut[12];
    json_t *node = json_loads(status, 0, NULL);
    assert_non_null(node);
    cr_status_sync(node, text, sizeof text);
    assert_string_equal(text, line);
    cr_status_sync(node, cut, sizeof cut); /* whatever the names are */
    assert_memory_equal(cut, line, strlen(line) < sizeof cut ? strlen(line) + 1 : sizeof cut - 1);
    json_decref(node);
}

static void the_line_is_as_written(void **state)
{
    (void)state;
    expect("{\"syncing\":false,\"ready\":true}", "in sync");
    expect("{\"syncing\":false,\"ready\":false}", "not catching up"); /* not connected yet */
    expect("{\"syncing\":true,\"sync\":{\"behind\":1234,\"commits_per_s\":0,\"from\":[],"
           "\"forged\":0}}",
           "1234 commits behind");
    expect("{\"syncing\":true,\"sync\":{\"behind\":1234,\"commits_per_s\":850,"
           "\"from\":[\"node0\",\"node2\"],\"forged\":0}}",
           "1234 commits behind, 850/s, 2 s left, from node0 node2");
    expect("{\"syncing\":true,\"sync\":{\"behind\":9,\"commits_per_s\":10,\"from\":[\"node1\"],"
           "\"forged\":1}}",
           "9 commits behind, 10/s, 1 s left, from node1, 1 forged range");
    expect("{\"syncing\":true,\"sync\":{\"behind\":9,\"commits_per_s\":10,\"from\":[\"node1\"],"
           "\"forged\":3}}",
           "9 commits behind, 10/s, 1 s left, from node1, 3 forged ranges");
}

static void expect_remark(const char *degraded, const char *because, const char *remark)
{
    char text[512];
    json_t *node = json_pack("{s:o*, s:s*}", "degraded", json_loads(degraded, 0, NULL),
                             "not_ready_because", because);
    cr_status_remark(node, text, sizeof text);
    assert_string_equal(text, remark);
    json_decref(node);
}

static void the_remark_says_each_thing_once(void **state)
{
    (void)state;
    expect_remark("", "of an older version", "of an older version");
    expect_remark("{\"level\":0,\"name\":\"normal\"}", NULL, "");
    expect_remark("{\"level\":3,\"name\":\"read-only\",\"causes\":"
                  "[{\"level\":3,\"text\":\"no quorum\"},{\"level\":2,\"text\":\"\\u001b[2J\"}]}",
                  "no quorum", "read-only: no quorum; ?");
    expect_remark("{\"level\":1,\"name\":\"strained\",\"ended\":[{\"cause\":\"unreachable\"}]}",
                  "no member", "strained: recovering from unreachable; no member");
}

static void the_remark_names_a_wrong_clock(void **state)
{
    char text[64];
    json_t *node = json_pack("{s:s}", "wrong_clocks", "node1 is 9.0 s ahead");
    (void)state;
    cr_status_remark(node, text, sizeof text);
    assert_string_equal(text, "the clock of node1 is 9.0 s ahead");
    json_decref(node);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_remark_names_a_wrong_clock),
                                       cmocka_unit_test(the_remark_says_each_thing_once),
                                       cmocka_unit_test(the_line_is_as_written)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
