/* SPDX-License-Identifier: Apache-2.0 */
/* The standing of nodes passes the vectors that all clients share. */
#include "client/standing_rule.h"

#include <string.h>

#include "tests/vectors/vectors.h"

enum { NODES_MAX = 8 };

/* What the pool notes for each event of the vectors. */
static const struct {
    const char *name;
    enum cr_standing_event event;
} translations[] = {
    {"answer", CR_STANDING_CURRENT},      {"answer", CR_STANDING_SERVED},
    {"stale", CR_STANDING_STALE},         {"stale", CR_STANDING_SERVED},
    {"late", CR_STANDING_SILENT},         {"late", CR_STANDING_LATE},
    {"failure", CR_STANDING_UNREACHABLE}, {"outvoted", CR_STANDING_OUTVOTED},
    {"overruled", CR_STANDING_OVERRULED},
};

static uint64_t number_of(const json_t *json)
{
    return (uint64_t)json_integer_value(json);
}

/* Returns how often the user is told. */
static json_int_t replay(const json_t *events, struct cr_standing nodes[NODES_MAX])
{
    json_int_t reports = 0;
    for (size_t i = 0; i < json_array_size(events); i++) {
        const json_t *event = json_array_get(events, i);
        const uint64_t now_us = 1000000 * number_of(json_array_get(event, 0));
        struct cr_standing *node = &nodes[number_of(json_array_get(event, 1))];
        for (size_t k = 0; k < sizeof translations / sizeof *translations; k++) {
            if (strcmp(translations[k].name, json_string_value(json_array_get(event, 2))) == 0)
                reports += cr_standing_note(node, translations[k].event, now_us);
        }
    }
    return reports;
}

static json_t *run_history(const json_t *history)
{
    struct cr_standing nodes[NODES_MAX] = {0};
    const json_int_t reports = replay(json_object_get(history, "events"), nodes);
    const uint64_t now_us = 1000000 * number_of(json_object_get(history, "at"));
    const json_int_t count = json_integer_value(json_object_get(history, "nodes"));
    json_t *order = json_array(), *avoided = json_array();
    for (enum cr_rank rank = CR_RANK_HEALTHY; rank <= CR_RANK_ABSENT; rank++) {
        for (json_int_t i = 0; i < count; i++)
            if (cr_standing_rank(&nodes[i], now_us) == rank)
                json_array_append_new(order, json_integer(i));
    }
    for (json_int_t i = 0; i < count; i++)
        if (cr_standing_is_avoided(&nodes[i], now_us))
            json_array_append_new(avoided, json_integer(i));
    return json_pack("{s:o, s:o, s:I}", "order", order, "avoided", avoided, "reports", reports);
}

static void histories_give_the_shared_standings(void **state)
{
    (void)state;
    json_t *vectors = vectors_load("standing");
    const json_t *histories = json_object_get(vectors, "histories");
    assert_true(json_array_size(histories) > 0);
    for (size_t i = 0; i < json_array_size(histories); i++) {
        const json_t *history = json_array_get(histories, i);
        json_t *wanted = json_pack("{s:[], s:i}", "avoided", "reports", 0);
        json_t *got = run_history(history);
        json_object_update(wanted, json_object_get(history, "standing"));
        json_object_update(wanted, json_object_get(history, "c"));
        if (!json_equal(got, wanted))
            fail_msg("%s: %s", vector_text(history, "name"), json_dumps(got, JSON_COMPACT));
        json_decref(got);
        json_decref(wanted);
    }
    json_decref(vectors);
}

static void only_several_slow_nodes_blame_the_link(void **state)
{
    (void)state;
    json_t *vectors = vectors_load("standing");
    const json_t *links = json_object_get(vectors, "links");
    assert_true(json_array_size(links) > 0);
    for (size_t i = 0; i < json_array_size(links); i++) {
        const json_t *link = json_array_get(links, i), *slow = json_object_get(link, "slow");
        uint64_t weight = 0;
        for (size_t k = 0; k < json_array_size(slow); k++)
            weight += number_of(json_array_get(slow, k));
        const bool is_blamed = cr_standing_blames_link(json_array_size(slow), weight,
                                                       number_of(json_object_get(link, "needed")));
        if (is_blamed != json_is_true(json_object_get(link, "blamed")))
            fail_msg("%s", vector_text(link, "name"));
    }
    json_decref(vectors);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(histories_give_the_shared_standings),
                                       cmocka_unit_test(only_several_slow_nodes_blame_the_link)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
