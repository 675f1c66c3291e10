/* SPDX-License-Identifier: Apache-2.0 */
/* The exact text of `creto status` for a node that catches up. */
#include "base/testing/unit.h"

#include "cli/query/status.h"
#include "peer/degraded.h"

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

static void expect_health(const char *status, const char *health, const char *action)
{
    char text[512] = "", expected[512];
    json_t *node = json_loads(status, 0, NULL);
    FILE *out = fmemopen(text, sizeof text, "w");
    assert_non_null(node);
    cr_status_print_health(node, out);
    fclose(out);
    (void)snprintf(expected, sizeof expected, "%-20s %s\n%-20s %s\n", "health", health, "action",
                   action);
    assert_string_equal(text, expected);
    json_decref(node);
}

static void health_comes_with_each_action_once(void **state)
{
    (void)state;
    expect_health("{\"ready\":true}", "good", "none");
    expect_health("{\"advice\":\"install a newer version\"}", "needs attention",
                  "install a newer version");
    expect_health("{\"not_ready_because\":\"new\"}", "new",
                  "if the node stays not ready, see docs/guides/troubleshooting.md");
    expect_health("{\"advice\":\"make space on the disk of storage.path: 2 %\","
                  "\"not_ready_because\":\"full\",\"degraded\":{\"level\":3,\"name\":\"read-only\","
                  "\"causes\":[{\"level\":3,\"cause\":\"disk-full\",\"text\":\"full\"}]}}",
                  "read-only: full", "make space on the disk of storage.path: 2 %");
}

/* Only a cause of a newer version gets the general advice. */
static void each_cause_has_its_own_remedy(void **state)
{
    (void)state;
    for (uint32_t cause = 0; cause <= CR_CAUSES; cause++) {
        json_t *node = json_pack("{s:{s:[{s:s}]}}", "degraded", "causes", "cause",
                                 cause < CR_CAUSES ? cr_cause_name(cause) : "newer");
        json_t *list = cr_status_findings(node);
        const char *advice = json_string_value(json_object_get(json_array_get(list, 0), "advice"));
        assert_int_equal(strstr(advice, "degraded.md") != NULL, cause == CR_CAUSES);
        json_decref(list);
        json_decref(node);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_remark_names_a_wrong_clock),
                                       cmocka_unit_test(the_remark_says_each_thing_once),
                                       cmocka_unit_test(health_comes_with_each_action_once),
                                       cmocka_unit_test(each_cause_has_its_own_remedy),
                                       cmocka_unit_test(the_line_is_as_written)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
