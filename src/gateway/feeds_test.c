/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include <stdio.h>

#include "gateway/feeds.h"

static struct cr_feeds feeds;

static struct cr_event_id at(uint64_t commit)
{
    return (struct cr_event_id){.place = {commit, 0}, .has_era = true};
}

/* A page with one event of `bytes` in each commit from `after` + 1 to `last`. */
static void add(const char *query, uint64_t after, uint64_t last, size_t bytes)
{
    static const char text[200000];
    const struct cr_follow_page page = {.events = json_array(), .after = at(last)};
    for (uint64_t commit = after + 1; commit <= last; commit++) {
        json_array_append_new(page.events,
                              json_pack("{s:o, s:s%}", "id", json_sprintf("%u.0", (unsigned)commit),
                                        "data", text, bytes / 6)); /* a NUL takes six */
    }
    cr_feeds_add(&feeds, query, at(after).place, &page);
    json_decref(page.events);
}

static void expect(uint64_t after, uint64_t limit, uint64_t last, bool more)
{
    struct cr_feed_page page;
    assert_true(cr_feeds_read(&feeds, "q", at(after), limit, &page));
    assert_int_equal(page.count, last - after);
    for (size_t i = 0; i < page.count; i++) {
        assert_int_equal(page.events[i].place.commit, after + 1 + i);
        assert_memory_equal(page.events[i].text, "{\"data\":", 8);
    }
    assert_int_equal(page.after.place.commit, last);
    assert_int_equal(page.more, more);
}

static bool misses(const char *query, struct cr_event_id after)
{
    return !cr_feeds_read(&feeds, query, after, 1, &(struct cr_feed_page){0});
}

static void pages_that_overlap_give_each_event_once(void **state)
{
    (void)state;
    add("q", 10, 13, 0);
    add("q", 12, 15, 0);
    add("q", 2, 11, 0);
    expect(2, 100, 15, false);
    expect(11, 2, 13, true);
    expect(15, 100, 15, false);
    cr_feeds_clear(&feeds);
}

static void it_answers_only_where_it_has_all_events(void **state)
{
    (void)state;
    add("q", 10, 13, 0);
    assert_true(misses("q", at(9)) && misses("q", at(14)) && misses("other", at(10)));
    assert_true(misses("q", (struct cr_event_id){at(10).place, true, 1000000000}));
    add("q", 14, 16, 0);
    add("q", 10, 13, 0);
    assert_true(misses("q", at(13)));
    expect(14, 100, 16, false);
    cr_feeds_clear(&feeds);
}

static void its_memory_is_bounded(void **state)
{
    char query[8];
    (void)state;
    add("q", 0, 5, 200000);
    assert_true(misses("q", at(2)));
    expect(3, 100, 5, false);
    for (unsigned i = 0; i < CR_FEEDS; i++) {
        (void)snprintf(query, sizeof query, "%u", i);
        add(query, 0, 1, 0);
    }
    assert_true(misses("q", at(3)) && !misses("0", at(0)));
    cr_feeds_clear(&feeds);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pages_that_overlap_give_each_event_once),
        cmocka_unit_test(it_answers_only_where_it_has_all_events),
        cmocka_unit_test(its_memory_is_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
