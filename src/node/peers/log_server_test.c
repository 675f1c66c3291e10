/* SPDX-License-Identifier: Apache-2.0 */
/* Answers from the log. Set up: the test takes the place of the main loop, and the log has two
 * commits. */
#include "node/peers/log_server.h"

#include <poll.h>
#include <sys/eventfd.h>

#include "node/testing/ranges_sample.h"
#include "os/clock.h"
#include "peer/budget.h"
#include "store/repair/records.h"
#include "wire/state_message.h"

enum { GREEDY = 1, OTHER = 3, PATIENCE_MS = 60 * 1000 };

static struct cr_log_server *server;
static int wake_fd;

static int set_up(void **state)
{
    (void)state;
    open_chain();
    wake_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    server = cr_log_server_start(chain_log, &(struct cr_snapshot_server){.db = db}, wake_fd);
    assert_non_null(server);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    cr_log_server_stop(server);
    close(wake_fd);
    close_chain();
    return 0;
}

static bool request_commit(uint32_t peer, uint64_t index)
{
    return cr_log_server_request_range(
        server, peer,
        &(struct cr_message){.type = CR_MESSAGE_SYNC, .from_commit = index, .to_commit = index});
}

/* Waits for the next answer. Returns its message type and sets its peer. */
static enum cr_message_type next_answer(uint32_t *peer)
{
    struct cr_log_answer answer;
    uint64_t ignored;
    while (!cr_log_server_take(server, &answer)) {
        struct pollfd wake = {.fd = wake_fd, .events = POLLIN};
        assert_int_equal(poll(&wake, 1, PATIENCE_MS), 1);
        assert_int_equal(read(wake_fd, &ignored, sizeof ignored), sizeof ignored);
    }
    const enum cr_message_type type = (enum cr_message_type)answer.frame->bytes[0];
    assert_int_equal(answer.class, type == CR_MESSAGE_VERTEX ? CR_NET_FETCH : CR_NET_SYNC);
    *peer = answer.peer;
    cr_net_block_give(answer.frame);
    return type;
}

/* Must hold: answers have the order of the requests, for ranges and vertices. */
static void requests_are_answered_in_order(void **state)
{
    (void)state;
    uint32_t peer;
    assert_true(request_commit(OTHER, 1));
    assert_true(cr_log_server_request_vertex(server, OTHER, &at[FIRST]));
    assert_true(request_commit(OTHER, 2));
    assert_int_equal(next_answer(&peer), CR_MESSAGE_RANGE);
    assert_int_equal(next_answer(&peer), CR_MESSAGE_VERTEX);
    assert_int_equal(next_answer(&peer), CR_MESSAGE_RANGE);
    assert_int_equal(peer, OTHER);
}

/* Must hold: a peer with too many requests is refused, and another peer is served in turn. */
static void a_greedy_peer_holds_up_nobody(void **state)
{
    (void)state;
    uint32_t peer, waited = 0;
    while (request_commit(GREEDY, 1))
        assert_true(++waited <= CR_LOG_SERVER_REQUESTS_MAX + 1); /* one may be served already */
    assert_true(request_commit(OTHER, 2));
    for (waited = 0; next_answer(&peer) != CR_MESSAGE_RANGE || peer != OTHER;)
        assert_true(++waited <= 2);
}

/* Must hold: answers to requests of an earlier connection are dropped. */
static void answers_end_with_the_connection(void **state)
{
    (void)state;
    uint32_t peer;
    for (uint32_t i = 0; i < 8; i++)
        assert_true(request_commit(OTHER, 1));
    cr_log_server_forget(server, OTHER);
    assert_true(cr_log_server_request_vertex(server, OTHER, &at[FIRST]));
    assert_int_equal(next_answer(&peer), CR_MESSAGE_VERTEX);
}

/* Must hold: a peer gets no more answers than its budget allows. */
static void answers_stay_within_the_budget(void **state)
{
    (void)state;
    const uint64_t start_us = cr_now_us();
    uint64_t answers = 0, passed_us = 0;
    while (passed_us < UINT64_C(1000) * 1000) {
        uint32_t peer;
        while (request_commit(GREEDY, 3)) /* no such vertex: the cheapest request */
            ;
        (void)next_answer(&peer);
        answers++;
        passed_us = cr_now_us() - start_us;
    }
    const uint64_t allowed_ms = CR_BUDGET_BURST_MS + passed_us / 1000 + 1;
    assert_true(answers > 0 && answers <= allowed_ms * CR_BUDGET_REQUESTS_PER_S / 1000 + 1);
}

static void slow_snapshots_get_a_quarter_of_the_budget(void **state)
{
    static const uint8_t request[CR_STATE_HEAD_BYTES] = {CR_STATE_GET, CR_STATE_SUBTREES};
    const uint64_t start_us = cr_now_us();
    uint32_t peer;
    (void)state;
    cr_log_server_slow_snapshots(server, true);
    for (uint64_t answers = 0; answers < 560; answers++) {
        assert_true(cr_log_server_request_state(server, GREEDY, request, sizeof request));
        (void)next_answer(&peer);
        const uint64_t allowed_ms = CR_BUDGET_BURST_MS + (cr_now_us() - start_us) / 1000 + 1;
        assert_true(4 * answers <= allowed_ms * CR_BUDGET_REQUESTS_PER_S / 1000);
    }
}

static bool gets_by_round(uint32_t peer, const struct cr_ref *ref)
{
    static uint8_t answer[CR_FRAME_BYTES_MAX];
    uint8_t request[CR_STATE_HEAD_BYTES + CR_RECORDS_REQUEST_BYTES];
    struct cr_writer out = cr_writer_of(request, sizeof request);
    struct cr_snapshot_server direct = {.db = db, .log = chain_log, .peer = peer};
    cr_state_message_begin(&out, &(struct cr_state_message){
                                     .type = CR_STATE_GET, .what = CR_STATE_HISTORY, .number = 2});
    cr_write_le(&out, CR_RECORDS_ROUND, 4);
    cr_write_le(&out, EPOCH, 8);
    cr_write_le(&out, ref->round, 4);
    cr_write_le(&out, ref->author, 4);
    assert_int_equal(cr_state_reader_open(db, &direct.reader), CR_OK);
    const size_t count = cr_snapshot_server_answer(&direct, request, out.position, answer);
    cr_state_reader_close(direct.reader);
    return count > CR_STATE_HEAD_BYTES;
}

/* Must hold: no peer can take a vertex from the log that this node has signed, but not sent. */
static void only_its_author_gets_a_vertex_by_its_round(void **state)
{
    (void)state;
    assert_true(gets_by_round(refs[LATER].author, &refs[LATER]));
    assert_false(gets_by_round(GREEDY, &refs[LATER]));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_its_author_gets_a_vertex_by_its_round, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(requests_are_answered_in_order, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_greedy_peer_holds_up_nobody, set_up, tear_down),
        cmocka_unit_test_setup_teardown(answers_end_with_the_connection, set_up, tear_down),
        cmocka_unit_test_setup_teardown(answers_stay_within_the_budget, set_up, tear_down),
        cmocka_unit_test_setup_teardown(slow_snapshots_get_a_quarter_of_the_budget, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
