/* SPDX-License-Identifier: Apache-2.0 */
#include "client/follow.h"
#include "client/testing/mock_nodes.h"

#define EVENT(id) \
    "{\"id\":\"" id "\",\"event\":\"transaction\",\"data\":{\"operations\":[]" REST_OF_EVENT "}}"
#define PAGE_OF(era, next, list) \
    "{\"events\":[" list "],\"next\":\"" next "\",\"more\":false,\"era\":" era "}"
#define PAGE(next, list)     PAGE_OF("0", next, list)
#define PAGE_WITH_MORE(next) "{\"events\":[],\"next\":\"" next "\",\"more\":true,\"era\":0}"
#define BOTH                 PAGE("9", EVENT("5.0") "," EVENT("7.0"))

static struct cr_call *call;

static void start_with(const char *first, const char *second, const char *third)
{
    start(false, CR_TRANSPORT_TCP);
    add(0, first);
    add(1, second);
    if (third) add(2, third);
}

static enum cr_err follow(const char *after)
{
    assert_int_equal(cr_client_follow(client, "prefix=a", after, &call), CR_OK);
    UNTIL(call->is_done) continue;
    return call->err;
}

static void follow_on(void)
{
    cr_call_follow_on(call);
    UNTIL(call->is_done) continue;
}

/* `ids` has a space after each. */
static void expect(const char *ids, const char *position, bool is_warned)
{
    char seen[200] = "", *at = seen, id[CR_EVENT_ID_TEXT_BYTES];
    struct cr_event event;
    for (uint32_t i = 0; cr_call_event(call, i, &event); i++)
        at += snprintf(at, (size_t)(seen + sizeof seen - at), "%s ", event.id);
    assert_int_equal(call->err, CR_OK);
    assert_string_equal(seen, ids);
    assert_true(cr_call_position(call, id));
    assert_string_equal(id, position);
    assert_int_equal(cr_call_warning(call)[0] != 0, is_warned);
}

static void one_node_neither_hides_nor_invents_an_event(void **state)
{
    static const char *const lies[] = {PAGE("999", ""),
                                       PAGE("9", EVENT("7.0")),
                                       PAGE("999", EVENT("998.0")),
                                       PAGE("9", EVENT("2.0")),
                                       PAGE("9", EVENT("7.0") "," EVENT("5.0")),
                                       PAGE_OF("1000000000", "9", EVENT("5.0"))};
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(lies); i++) {
        start_with(lies[i], BOTH, BOTH);
        (void)follow("1");
        expect("5.0.0 7.0.0 ", "9.999999999.0", false);
        stop();
    }
}

static void an_event_that_no_other_node_has_reached_waits(void **state)
{
    (void)state;
    start_with(PAGE("999", EVENT("998.0")), PAGE("9", ""), NULL);
    (void)follow("1");
    expect("", "1.999999999.0", true);
    stop();
}

static void the_last_node_moves_no_position_but_gives_its_events(void **state)
{
    (void)state;
    start_with(PAGE("4", ""), "<html>", "<html>");
    (void)follow("1");
    expect("", "1.999999999.0", false);
    mocks[0].answer = BOTH;
    follow_on();
    assert_non_null(strstr(mocks[0].path, "after=4.999999999"));
    expect("5.0.0 7.0.0 ", "7.0.0", true);
    stop();
}

static void stale_nodes_are_no_quiet_ledger(void **state)
{
    (void)state;
    start_with(PAGE("3", ""), PAGE("3", ""), BOTH);
    mocks[0].stale = mocks[1].stale = "cut-off";
    (void)follow("1");
    expect("5.0.0 7.0.0 ", "7.0.0", true);
    mocks[2].answer = "<html>";
    mocks[0].answer = mocks[1].answer = PAGE("7.0", "");
    follow_on();
    expect("", "7.0.0", true);
    stop();
}

static void one_node_does_not_choose_the_present(void **state)
{
    static const char *const lies[][2] = {{PAGE("999", ""), "9.999999999.0"},
                                          {PAGE("0", ""), "8.999999999.0"}};
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(lies); i++) {
        start_with(lies[i][0], PAGE("8", ""), PAGE("9", ""));
        (void)follow(NULL);
        expect("", lies[i][1], false);
        stop();
    }
}

/* The first node has missed the recovery. */
static void a_recovery_ends_it_if_two_nodes_say_so(void **state)
{
    (void)state;
    start_with(PAGE("9", ""), PAGE_OF("1000000000", "9", ""), PAGE("9", ""));
    assert_int_equal(follow("1.0.0"), CR_OK);
    mocks[2].answer = mocks[1].answer;
    assert_int_equal(follow("1.0.0"), CR_ERR_MISMATCH);
    stop();
}

/* Gives the first node this page for a round. Returns whether the round after it waits for news. */
static bool waits_after(const char *page)
{
    mocks[0].answer = page;
    follow_on();
    mocks[0].was_asked_to_wait = mocks[1].was_asked_to_wait = false;
    follow_on();
    return mocks[0].was_asked_to_wait || mocks[1].was_asked_to_wait;
}

/* Otherwise one node could make the follower ask without any pause. */
static void more_commits_end_the_waiting_only_while_the_position_moves(void **state)
{
    (void)state;
    start_with(PAGE("2", ""), PAGE("9", ""), NULL);
    assert_int_equal(follow("1"), CR_OK);
    assert_true(waits_after(PAGE("3", "")));
    assert_false(waits_after(PAGE_WITH_MORE("5.1")));
    assert_true(waits_after(PAGE_WITH_MORE("5.1")));
    assert_true(waits_after(PAGE_WITH_MORE("5.2")));
    stop();
}

/* The mocks answer at once, as a liar can, or a node behind a proxy that drops the header. */
static void idle_rounds_keep_their_distance(void **state)
{
    (void)state;
    start_with(PAGE_WITH_MORE("9"), PAGE("9", ""), NULL);
    const uint64_t begin_us = cr_now_us();
    assert_int_equal(follow("9"), CR_OK);
    for (int round = 0; round < 3; round++)
        follow_on();
    assert_true(cr_now_us() - begin_us >= 300000);
    stop();
}

static bool goes_on_at_once(uint32_t wait_seconds)
{
    cr_follow_again(call, wait_seconds);
    UNTIL(call->retry_at_us[0] != 0 || call->retry_at_us[1] != 0) continue; /* it is planned */
    const bool has_asked = !LIST_EMPTY(&call->attempts) || call->is_done;
    UNTIL(call->is_done) continue;
    return has_asked;
}

static void no_pause_follows_an_event_or_delays_a_search(void **state)
{
    (void)state;
    start_with(PAGE("5.1", EVENT("5.1")), PAGE("5.1", EVENT("5.1")), NULL);
    assert_int_equal(follow("5.0"), CR_OK);
    mocks[0].answer = mocks[1].answer = PAGE("5.1", "");
    assert_true(goes_on_at_once(5));
    assert_true(goes_on_at_once(0));
    stop();
}

static void no_node_waits_if_the_client_knows_of_the_recovery(void **state)
{
    const char *page = PAGE_OF("1000000000", "9", "");
    (void)state;
    start_with(page, page, page);
    pool->credentials.trust_json = json_pack("{s:i}", "epoch", 1000000001);
    assert_int_equal(follow("9.0.0"), CR_ERR_MISMATCH);
    assert_false(mocks[0].was_asked_to_wait || mocks[1].was_asked_to_wait);
    assert_int_equal(follow("9.0.1000000000"), CR_OK);
    assert_true(mocks[0].was_asked_to_wait);
    stop();
}

static void it_ends_only_if_most_nodes_refuse(void **state)
{
    (void)state;
    start_with("{\"type\":\"urn:creto:problem:pruned\",\"outcome\":\"unknown\"}", "<html>",
               "<html>");
    mocks[0].status = 410;
    assert_int_equal(follow("1"), CR_ERR_UNAVAILABLE);
    mocks[1].answer = mocks[0].answer;
    mocks[1].status = 410;
    assert_int_equal(follow("1"), CR_ERR_NOT_FOUND);
    stop();
}

static void a_hung_node_is_waited_for_once(void **state)
{
    (void)state;
    start_with(PAGE("4", ""), NULL, PAGE("4", ""));
    (void)follow("1");
    for (uint32_t i = 0; i < 10; i++)
        follow_on();
    assert_int_equal(mocks[1].requests, 1);
    stop();
}

static void nodes_that_were_late_are_asked_before_one_is_believed(void **state)
{
    (void)state;
    start_with(PAGE("9", EVENT("2.0")), BOTH, BOTH);
    pool->nodes[1]->standing.late_until_us = pool->nodes[2]->standing.late_until_us = UINT64_MAX;
    (void)follow("1");
    expect("5.0.0 7.0.0 ", "9.999999999.0", false);
    stop();
}

#define RECOVERED(kept) "{\"type\":\"urn:creto:problem:recovered\",\"kept_commit\":" kept "}"

static void one_node_names_neither_a_recovery_nor_its_commit(void **state)
{
    static const char *const truths[] = {RECOVERED("4"), RECOVERED("6"),
                                         "{\"type\":\"urn:creto:problem:pruned\"}"};
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(truths); i++) {
        start_with(RECOVERED("5"), truths[i], truths[i]);
        mocks[0].status = mocks[1].status = mocks[2].status = 409;
        assert_int_equal(follow("9.0.0"), i < 2 ? CR_ERR_MISMATCH : CR_ERR_NOT_FOUND);
        assert_string_equal(call->reply.body, truths[i]);
        stop();
    }
}

static void nor_if_the_others_are_stale_or_down(void **state)
{
    (void)state;
    start_with(RECOVERED("5"), PAGE("9", ""), PAGE("9", ""));
    mocks[0].status = 409;
    mocks[1].stale = mocks[2].stale = "cut-off";
    (void)follow("1.0.0");
    expect("", "9.999999999.0", true);
    mocks[1].answer = BOTH; /* which may be abandoned */
    mocks[2].answer = "<html>";
    assert_int_equal(follow("1.0.0"), CR_ERR_UNAVAILABLE);
    stop();
}

static const char *refuse_later_era(struct cr_pool_node *node, uint64_t epoch,
                                    struct cr_pool_reply *reply)
{
    (void)epoch;
    reply->is_of_later_era = node->index > 0;
    return reply->is_of_later_era ? "it reports a recovery" : NULL;
}

static void nor_if_an_outdated_context_discards_the_other_answers(void **state)
{
    (void)state;
    start_with(RECOVERED("5"), BOTH, BOTH);
    mocks[0].status = 409;
    pool->on_epoch = refuse_later_era;
    assert_int_equal(follow("9.0.0"), CR_ERR_MISMATCH);
    assert_null(call->reply.body);
    stop();
}

#define PUT(key) "{\"op\":\"put\",\"key\":\"" key "\",\"value\":\"v\"}"
#define WRITES(id, list)                                                           \
    "{\"id\":\"" id "\",\"event\":\"transaction\",\"data\":{\"operations\":[" list \
    "]" REST_OF_EVENT "}}"

static void each_round_has_its_changes_and_a_position(void **state)
{
    const char *const pages[] = {PAGE("6", WRITES("5.0", PUT("b") "," PUT("a 1"))),
                                 PAGE("8", WRITES("7.0", PUT("a 1"))), PAGE("9", "")};
    const char *const positions[] = {"6.999999999.0", "8.999999999.0", "9.999999999.0"};
    char position[CR_EVENT_ID_TEXT_BYTES];
    struct cr_change change;
    (void)state;
    start_with(NULL, NULL, NULL);
    assert_int_equal(
        cr_client_changes(client, change.value, CR_CHANGE_KEY_BYTES_MAX + 1, "1", &call),
        CR_ERR_MALFORMED);
    assert_int_equal(cr_client_changes(client, "a ", 2, "", &call), CR_ERR_MALFORMED);
    assert_int_equal(cr_client_changes(client, "a ", 2, "1", &call), CR_OK);
    for (size_t i = 0; i < CR_COUNT_OF(pages); i++, cr_call_follow_on(call)) {
        mocks[0].answer = mocks[1].answer = pages[i];
        UNTIL(call->is_done) continue;
        assert_non_null(strstr(mocks[0].path, "type=put,delete&prefix=a%20&"));
        assert_int_equal(cr_call_next_change(call, &change), i < 2);
        assert_string_equal((const char *)change.key, "a 1");
        assert_false(cr_call_next_change(call, &change));
        assert_true(cr_call_position(call, position));
        assert_string_equal(position, positions[i]);
    }
    stop();
}

static void a_list_ends_at_a_position_with_its_era(void **state)
{
    static const char *const list = "{\"commit_index\":7,\"records\":[]}";
    char position[CR_EVENT_ID_TEXT_BYTES];
    (void)state;
    start_with(list, list, list);
    for (uint32_t i = 0; i < 3; i++) {
        mocks[i].commit = 7;
        mocks[i].epoch = 1000000004;
    }
    assert_int_equal(cr_client_get(client, "/v1/state?prefix=a", 0, &call), CR_OK);
    assert_false(cr_call_position(call, position));
    UNTIL(call->is_done) continue;
    assert_true(cr_call_position(call, position));
    assert_string_equal(position, "7.999999999.1000000000");
    stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_node_neither_hides_nor_invents_an_event),
        cmocka_unit_test(an_event_that_no_other_node_has_reached_waits),
        cmocka_unit_test(the_last_node_moves_no_position_but_gives_its_events),
        cmocka_unit_test(stale_nodes_are_no_quiet_ledger),
        cmocka_unit_test(one_node_does_not_choose_the_present),
        cmocka_unit_test(a_recovery_ends_it_if_two_nodes_say_so),
        cmocka_unit_test(more_commits_end_the_waiting_only_while_the_position_moves),
        cmocka_unit_test(idle_rounds_keep_their_distance),
        cmocka_unit_test(no_pause_follows_an_event_or_delays_a_search),
        cmocka_unit_test(no_node_waits_if_the_client_knows_of_the_recovery),
        cmocka_unit_test(it_ends_only_if_most_nodes_refuse),
        cmocka_unit_test(a_hung_node_is_waited_for_once),
        cmocka_unit_test(nodes_that_were_late_are_asked_before_one_is_believed),
        cmocka_unit_test(one_node_names_neither_a_recovery_nor_its_commit),
        cmocka_unit_test(nor_if_the_others_are_stale_or_down),
        cmocka_unit_test(nor_if_an_outdated_context_discards_the_other_answers),
        cmocka_unit_test(each_round_has_its_changes_and_a_position),
        cmocka_unit_test(a_list_ends_at_a_position_with_its_era),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
