/* SPDX-License-Identifier: Apache-2.0 */
/* Followers of a ledger that is at commit 5, until commit 6 puts the key "a". */
#include "gateway/testing.h"

#define PAGE(next, list) "{\"events\":[" list "],\"next\":\"" next "\",\"more\":false,\"era\":0}"
#define EVENT                                              \
    "{\"id\":\"6.0\",\"event\":\"transaction\",\"data\":{" \
    "\"operations\":[{\"op\":\"put\",\"key\":\"a\",\"value\":\"b\"}]" REST_OF_EVENT "}}"
#define FOLLOW(filter) SEND("/v1/events?limit=9&" filter, .field = {"Prefer", "wait=60"})

static struct ledger {
    bool has_event, is_recovered;
    uint32_t watches, searches_of_a, searches_of_b; /* requests to the node */
} ledger;

static const char *answer_events(const char *path)
{
    const bool is_of_b = strstr(path, "prefix=b") != NULL;
    ledger.watches += strstr(path, "result=all") != NULL;
    ledger.searches_of_a += strstr(path, "prefix=a") != NULL;
    ledger.searches_of_b += is_of_b;
    node->status = ledger.is_recovered ? 410 : 200;
    if (ledger.is_recovered) return "{\"type\":\"urn:creto:problem:recovered\",\"kept_commit\":4}";
    if (!ledger.has_event) return PAGE("5", "");
    return is_of_b || strstr(path, "after=6") ? PAGE("6", "") : PAGE("6", EVENT);
}

static void open_ledger(void)
{
    ledger = (struct ledger){0};
    node->answer_to = answer_events;
    OPEN_GATEWAY(0);
}

/* Serves until the gateway has taken an answer to its watch that the node gives from now on. */
static void await_news(void)
{
    const uint32_t before = ledger.watches;
    SERVE_UNTIL(ledger.watches >= before + 2);
}

static void an_event_wakes_only_the_followers_that_it_concerns(void **state)
{
    (void)state;
    open_ledger();
    struct caller *of_a = FOLLOW("prefix=a&after=5"), *of_b = FOLLOW("prefix=b&after=5");
    SERVE_UNTIL(ledger.searches_of_a == 1 && ledger.searches_of_b == 1);
    await_news();
    assert_false(of_a->reply.is_closed);
    ledger.has_event = true;
    assert_int_equal(await_status(of_a), 200);
    assert_true(reply_has("\"id\":\"6.0\""));
    await_news();
    assert_int_equal(ledger.searches_of_b, 1);
    close_gateway();
    assert_int_equal(await_status(of_b), 503);
}

/* A follower of another key keeps the watch alive, which would tell of a recovery. */
static void followers_share_a_page_until_a_recovery(void **state)
{
    (void)state;
    open_ledger();
    ledger.has_event = true;
    struct caller *of_b = FOLLOW("prefix=b&after=5.0.0");
    await_news();
    for (int i = 0; i < 3; i++) {
        assert_int_equal(await_status(FOLLOW("prefix=a&after=5")), 200);
        assert_true(reply_has("\"id\":\"6.0\""));
    }
    assert_int_equal(ledger.searches_of_a, 1);

    ledger.is_recovered = true;
    assert_int_equal(await_status(of_b), 410);
    assert_true(reply_has("kept_commit"));
    ledger = (struct ledger){0}; /* the event is abandoned */
    FOLLOW("prefix=b&after=5");
    await_news();
    EXPECT(200, "/v1/events?limit=9&prefix=a&after=5");
    assert_true(reply_has("\"events\":[]"));
}

static void a_follower_asks_for_pages_after_its_last_event(void **state)
{
    (void)state;
    open_ledger();
    ledger.has_event = true;
    EXPECT(400, "/v1/events?after=5");
    EXPECT(200, "/v1/events?limit=9&after=5", .field = {"Last-Event-ID", "6.0"});
    assert_true(reply_has("\"events\":[]"));
}

static void a_failed_search_is_no_empty_page(void **state)
{
    (void)state;
    OPEN_GATEWAY(0);
    node->status = 503;
    node->answer = "{\"type\":\"urn:creto:problem:unavailable\"}";
    EXPECT(503, "/v1/events?limit=9&after=5");
}

static void a_place_that_only_one_node_names_has_a_warning(void **state)
{
    (void)state;
    struct mock *other = add(1, PAGE("5", ""));
    open_ledger();
    EXPECT(200, "/v1/events?limit=9&after=1");
    assert_string_equal(reply_field("Creto-Warning"), "");
    other->cuts = UINT32_MAX;
    EXPECT(200, "/v1/events?limit=9&after=1");
    assert_non_null(strstr(reply_field("Creto-Warning"), "too few"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GATEWAY_TEST(a_place_that_only_one_node_names_has_a_warning),
        GATEWAY_TEST(an_event_wakes_only_the_followers_that_it_concerns),
        GATEWAY_TEST(followers_share_a_page_until_a_recovery),
        GATEWAY_TEST(a_follower_asks_for_pages_after_its_last_event),
        GATEWAY_TEST(a_failed_search_is_no_empty_page),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
