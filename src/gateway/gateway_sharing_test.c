/* SPDX-License-Identifier: Apache-2.0 */
/* Requests that share a commit, a delivery or a signature. The node executes each id once, and
 * lists no transactions, so only the journal can prevent a repetition. */
#include "gateway/testing.h"

#include <fcntl.h>
#include <inttypes.h>

#include "gateway/signer.h"
#include "wire/commit.h"
#include "wire/payload.h"

enum { TXS_MAX = 32 };

/* A record's key is one letter. A stranger owns the record "x". */
static struct {
    uint64_t era;
    int height, quota_bytes;
    char held;          /* transactions that write this record do not execute, */
    const char *excuse; /* and have this result */
    bool denies_writes, is_exempt;
    uint32_t submissions, txs_count;
    struct cr_hash ids[TXS_MAX]; /* each has a commit of its own */
    uint32_t kept_commit;
    struct event {
        struct cr_hash id;
        const char *op;
        char key;
    } events[2 * TXS_MAX]; /* since the recovery, each in a commit of its own */
    uint32_t events_count;
    unsigned events_status; /* with which they are refused, or 0 */
    char written[64];       /* the values, in the order of execution */
    char answer[4096];
} chain;

/* ---- the node ---- */

static bool is_new(const struct cr_hash *id)
{
    for (uint32_t i = 0; i < chain.txs_count; i++)
        if (cr_hash_equal(&chain.ids[i], id)) return false;
    CR_ASSERT(chain.txs_count < TXS_MAX);
    chain.ids[chain.txs_count++] = *id;
    return true;
}

static void add_event(struct cr_hash id, const char *op, char key)
{
    CR_ASSERT(chain.events_count < CR_COUNT_OF(chain.events));
    chain.events[chain.events_count++] = (struct event){id, op, key};
}

static json_t *execute(const struct cr_tx *tx)
{
    struct cr_op op;
    if (!chain.is_exempt && chain.quota_bytes > 0 && tx->bytes_count > (uint32_t)chain.quota_bytes)
        return json_pack("{s:s, s:s}", "state", "unknown", "result", "above-quota");
    for (size_t position = 0; cr_tx_op_next(tx, &position, &op);)
        if (op.key_bytes == 1 && op.key[0] == (uint8_t)chain.held)
            return json_pack("{s:s, s:s}", "state", "unknown", "result", chain.excuse);
    const bool has_effect = is_new(&tx->id);
    json_t *results = json_array();
    for (size_t position = 0; cr_tx_op_next(tx, &position, &op);) {
        json_array_append_new(results, json_string(op.key[0] == 'x' ? "not-owner" : "ok"));
        if (!has_effect || op.key_bytes != 1 || op.key[0] == 'x') continue;
        chain.written[strlen(chain.written)] = (char)op.value[0];
        if (chain.era > 0) add_event(tx->id, "put", (char)op.key[0]);
    }
    return json_pack("{s:s, s:s, s:i, s:i, s:o}", "state", "final", "result", "ok", "commit_index",
                     (int)chain.txs_count, "position", 0, "operations", results);
}

static void answer_submission(const struct mock *mock)
{
    struct cr_payload batch = cr_payload_begin(mock->body, mock->body_bytes, TXS_MAX);
    json_t *results = json_array(), *answer = json_pack("{s:o}", "results", results);
    const uint8_t *bytes;
    uint32_t count;
    while (batch.reader.position < mock->body_bytes && cr_payload_next(&batch, &bytes, &count)) {
        struct cr_tx tx;
        assert_int_equal(cr_tx_decode(bytes, count, &tx), CR_OK);
        json_array_append_new(results, execute(&tx));
    }
    chain.answer[json_dumpb(answer, chain.answer, sizeof chain.answer, 0)] = 0;
    chain.submissions++;
    json_decref(answer);
}

#define ANSWER(...) (void)snprintf(chain.answer, sizeof chain.answer, __VA_ARGS__)

/* A page has one event. */
static void answer_events(struct mock *mock, const char *after)
{
    const uint64_t recovery = chain.kept_commit + 1, present = recovery + chain.events_count;
    uint64_t commit = after ? strtoull(after + strlen("after="), NULL, 10) : present;
    char id[2 * CR_HASH_BYTES + 1], text[512] = "";
    mock->status = after ? chain.events_status : 0;
    if (mock->status != 0) {
        ANSWER("{\"type\":\"urn:creto:problem:%s\",\"outcome\":\"unknown\"}",
               mock->status == 410 ? "pruned" : "unavailable");
        return;
    }
    if (commit < present) {
        const struct event *event = &chain.events[commit++ - recovery];
        cr_hex_encode(event->id.bytes, CR_HASH_BYTES, id);
        (void)snprintf(text, sizeof text,
                       "{\"id\":\"%" PRIu64
                       ".0\",\"event\":\"transaction\",\"data\":{\"id\":\"%s\","
                       "\"operations\":[{\"op\":\"%s\",\"key\":\"%c\",\"value\":\"\"}],"
                       "\"commit_index\":1,\"position\":0,\"timestamp_ms\":1,\"result\":\"ok\","
                       "\"account\":" SOME_HASH "}}",
                       commit, id, event->op, event->key);
    }
    ANSWER("{\"events\":[%s],\"next\":\"%" PRIu64 "\",\"more\":false,\"era\":%" PRIu64 "}", text,
           commit, chain.era);
}

/* Each status is newer, so a request that is signed anew gets another id. */
static void serve_chain(struct mock *mock, const char *path)
{
    const char *id = strrchr(path, '/') + 1;
    mock->answer = chain.answer;
    mock->status = strstr(path, "/v1/events?") ? 409 : 0;
    if (strstr(path, "/v1/transactions?") && chain.denies_writes) {
        mock->answer = DENIED;
    } else if (strstr(path, "/v1/transactions?")) {
        answer_submission(mock);
    } else if (strstr(path, "&account=")) {
        answer_events(mock, strstr(path, "after="));
    } else if (strstr(path, "/v1/events?")) {
        ANSWER("{\"type\":\"urn:creto:problem:recovered\",\"status\":409,"
               "\"outcome\":\"definite\",\"kept_commit\":%u}",
               chain.kept_commit);
    } else if (strstr(path, "/v1/transactions/")) {
        ANSWER("{\"id\":\"%s\",\"state\":\"unknown\",\"outcome\":\"unknown\"}", id);
    } else if (strstr(path, "terms=1")) {
        ANSWER("{\"transactions\":[]}");
    } else if (strstr(path, "/v1/accounts/")) {
        ANSWER("{\"id\":\"%s\",\"balance\":0,\"registered_at\":0}", id);
    } else if (strstr(path, "/v1/organisations/")) {
        ANSWER("{\"id\":\"%s\",\"quota\":{\"transactions\":9,\"bytes\":%d,\"accounts\":0},"
               "\"used\":{\"transactions\":0,\"bytes\":0,\"accounts\":0},\"commit_index\":1,"
               "\"window\":{\"first_commit\":1,\"last_commit\":9}}",
               id, chain.quota_bytes);
    } else {
        ANSWER("{\"ready\":true,\"commit_index\":%d,\"epoch\":%" PRIu64
               ",\"genesis_id\":" SOME_HASH REST_OF_STATUS "}",
               ++chain.height, chain.era + 1);
    }
}

/* ---- the gateway and its callers ---- */

static void restart(bool shares_signatures)
{
    static struct cr_secret_key *key;
    if (!key) key = test_transport_key(9, &(struct cr_public_key){0});
    OPEN_GATEWAY(.callers_file = callers_file, .key = key, .journal_file = journal_file,
                 .shares_signatures = shares_signatures);
}

static void start_anew(bool shares_signatures)
{
    close_gateway();
    (void)unlink(journal_file);
    memset(&chain, 0, sizeof chain);
    node->prepare = serve_chain;
    restart(shares_signatures);
}

/* "a1 b2" sends two puts in one turn. The value is also the Idempotency-Key. */
static struct caller *send_puts(const char *puts)
{
    const size_t count = (strlen(puts) + 1) / 3;
    struct caller *first = &callers[callers_count];
    for (size_t i = 0; i < count; i++)
        (void)dial_gateway();
    for (size_t i = 0; i < count; i++) {
        char body[64], value[] = {puts[3 * i + 1], 0};
        (void)snprintf(body, sizeof body, "{\"op\":\"put\",\"key\":\"%c\",\"value\":\"%s\"}",
                       puts[3 * i], value);
        SEND("/v1/operations", .caller = first + i, .token = "writer", .type = "application/json",
             .field = {"Idempotency-Key", value}, .body = body);
    }
    return first;
}

static void expect_puts(int status, const char *puts)
{
    for (struct caller *caller = send_puts(puts); caller < callers + callers_count; caller++)
        assert_int_equal(await_status(caller), status);
}

/* The next start finds the file as it is now. */
static void kill_gateway(void)
{
    static char bytes[1 << 20];
    const int fd = open(journal_file, O_RDWR | O_CLOEXEC);
    const ssize_t count = read(fd, bytes, sizeof bytes);
    assert_in_range(count, 1, sizeof bytes - 1);
    forget_callers();
    close_gateway();
    assert_int_equal(pwrite(fd, bytes, (size_t)count, 0), count);
    assert_int_equal(close(fd), 0);
}

/* `written` begins anew. */
static void recover(uint32_t kept_commit)
{
    kill_gateway();
    memset(chain.written, 0, sizeof chain.written);
    chain.txs_count = chain.kept_commit = kept_commit;
    chain.era += cr_era_start(UINT64_C(1) << 40);
    chain.submissions = chain.events_count = 0;
    chain.held = 0;
    restart(true);
}

/* ---- tests ---- */

/* Each step takes at least one turn of the loop. The second run also has the other setting. */
static void a_kill_after_any_turn_repeats_no_write(void **state)
{
    (void)state;
    for (int settings = 0; settings < 4; settings++) {
        bool is_answered = false;
        for (int turns = 0; !is_answered; turns++) {
            start_anew(settings & 1);
            const struct caller *puts = send_puts("a1 b2");
            for (int i = 0; i < turns; i++)
                serve_once(UINT64_MAX);
            is_answered = puts[0].reply.is_closed && puts[1].reply.is_closed;
            kill_gateway();
            chain.submissions = 0;
            restart(settings & 2);
            expect_puts(200, "b2");
            expect_puts(200, "a1");
            assert_true(strcmp(chain.written, "12") == 0 || strcmp(chain.written, "21") == 0);
        }
        assert_int_equal(chain.submissions, 0); /* the outcome was stored before its answer */
    }
}

static void requests_share_a_delivery_but_wait_only_for_their_own(void **state)
{
    (void)state;
    start_anew(false);
    expect_puts(200, "a1 b2 d3");
    assert_int_equal(chain.submissions, 1);
    assert_int_equal(chain.txs_count, 3);
    chain.held = 'a';
    chain.excuse = "over-quota";
    struct caller *puts = send_puts("a4 b5");
    assert_int_equal(await_status(&puts[1]), 200);
    assert_false(puts[0].reply.is_closed);
}

static void a_bad_write_fails_no_other(void **state)
{
    (void)state;
    start_anew(true);
    for (int run = 0; run < 2; run++) {
        struct caller *puts = send_puts("a1 x2 \"3 b4");
        assert_int_equal(await_status(&puts[0]), 200);
        assert_true(reply_has("\"operation\":") && !reply_has("operations"));
        assert_int_equal(await_status(&puts[1]), 422);
        assert_string_equal(reply_field("Creto-Problem"), "not-owner");
        assert_int_equal(await_status(&puts[2]), 400);
        assert_int_equal(await_status(&puts[3]), 200);
        assert_string_equal(reply_field("Idempotent-Replayed"), run == 0 ? "" : "true");
    }
    assert_int_equal(chain.txs_count, 1);
}

static void a_key_that_comes_twice_at_once_executes_once(void **state)
{
    (void)state;
    for (int shares = 0; shares < 2; shares++) {
        start_anew(shares);
        expect_puts(200, "a1 a1 a1");
        struct caller *puts = send_puts("a2 b2");
        assert_int_equal(await_status(&puts[0]) + await_status(&puts[1]), 200 + 422);
        assert_string_equal(chain.written, "12");
    }
}

static void a_write_does_not_overtake_an_open_one_of_its_record(void **state)
{
    (void)state;
    start_anew(true);
    chain.held = 'x';
    chain.excuse = "unknown-account";
    expect_puts(503, "a1 x2");
    struct caller *later = send_puts("a3");
    expect_puts(200, "b4");
    chain.held = 0;
    assert_int_equal(await_status(later), 200);
    assert_string_equal(chain.written, "413");
}

static void a_record_stays_held_across_a_kill(void **state)
{
    (void)state;
    start_anew(true);
    chain.held = 'x';
    chain.excuse = "fee-unpaid";
    expect_puts(503, "a1 x2");
    kill_gateway();
    restart(true);
    struct caller *later = send_puts("a3");
    expect_puts(200, "b4");
    chain.held = 0;
    assert_int_equal(await_status(later), 200);
    assert_string_equal(chain.written, "413");
}

static void a_record_stays_held_after_a_refused_token(void **state)
{
    (void)state;
    start_anew(true);
    chain.denies_writes = true;
    expect_puts(503, "a1 x2");
    chain.denies_writes = false;
    expect_puts(200, "a3");
    expect_puts(422, "x2");
    assert_string_equal(chain.written, "13");
}

static void a_pruned_outcome_holds_no_record_for_ever(void **state)
{
    (void)state;
    start_anew(true);
    chain.held = 'x';
    chain.excuse = "pruned";
    expect_puts(503, "a1 x2");
    chain.height += 2 * CR_TTL_PRESET;
    restart(true);
    expect_puts(200, "a3");
}

static void a_stop_answers_open_and_held_writes(void **state)
{
    (void)state;
    start_anew(true);
    chain.held = 'a';
    chain.excuse = "over-quota";
    struct caller *sent = send_puts("a1");
    SERVE_UNTIL(chain.submissions > 0);
    struct caller *held = send_puts("a2");
    SERVE_UNTIL(!TAILQ_EMPTY(&gateway->signer->packing));
    close_gateway();
    assert_int_equal(await_status(sent), 503);
    assert_int_equal(await_status(held), 503);
    assert_false(reply_has("\"id\""));
}

static void after_an_expiry_only_repeated_writes_are_signed_anew(void **state)
{
    (void)state;
    start_anew(true);
    chain.held = 'b';
    chain.excuse = "expired";
    expect_puts(503, "a1 b2");
    expect_puts(200, "a1");
    assert_string_equal(chain.written, "1");
}

static void what_a_recovery_has_undone_is_sent_again_in_order(void **state)
{
    (void)state;
    start_anew(true);
    expect_puts(200, "a1 b2");
    expect_puts(200, "a3 d4");
    char before[sizeof chain.written];
    memcpy(before, chain.written, sizeof before);
    for (int recoveries = 0; recoveries < 2; recoveries++) {
        recover(0);
        expect_puts(200, "d4");
        expect_puts(200, "b2");
        assert_string_equal(chain.written, before);
    }
}

static void a_new_write_follows_the_undone_ones(void **state)
{
    (void)state;
    for (int shares = 0; shares < 2; shares++) {
        start_anew(true);
        expect_puts(200, "a0");
        expect_puts(200, "a1");
        expect_puts(200, "a2");
        recover(1);
        restart(shares);
        expect_puts(200, "a3");
        assert_int_equal(chain.submissions, 3); /* the kept one is left alone */
        expect_puts(200, "a1");
        assert_string_equal(chain.written, "123");
    }
}

static void the_order_of_undone_writes_survives_a_kill(void **state)
{
    (void)state;
    for (uint32_t sent = 1; sent <= 2; sent++) {
        start_anew(true);
        expect_puts(200, "a1");
        expect_puts(200, "a2");
        recover(0);
        (void)send_puts("a3");
        SERVE_UNTIL(chain.submissions == sent);
        kill_gateway();
        restart(true);
        expect_puts(200, "a3");
        assert_string_equal(chain.written, "123");
    }
}

static void an_undone_write_does_not_follow_one_that_was_open(void **state)
{
    (void)state;
    start_anew(true);
    expect_puts(200, "a1 b2");
    chain.held = 'a';
    chain.excuse = "fee-unpaid";
    expect_puts(503, "a3");
    recover(0);
    expect_puts(200, "a3");
    expect_puts(503, "b2");
    chain.height += 2 * CR_TTL_PRESET;
    chain.held = 'a';
    chain.excuse = "expired";
    expect_puts(200, "b2");
    assert_string_equal(chain.written, "32");
}

static void an_undone_write_does_not_follow_one_that_has_executed_since(void **state)
{
    (void)state;
    start_anew(true);
    expect_puts(200, "a1");
    chain.held = 'a';
    chain.excuse = "over-quota";
    struct caller *later = send_puts("a2");
    SERVE_UNTIL(chain.submissions > 1);
    chain.txs_count = 0;
    chain.era = cr_era_start(UINT64_C(1) << 40);
    EXPECT(404, "/v1/operations", .token = "writer", .field = {"Idempotency-Key", "other"});
    chain.held = 0;
    assert_int_equal(await_status(later), 200);
    expect_puts(503, "a1");
    assert_string_equal(chain.written, "12");
}

/* The other program writes before the first wave, and while that is under way. */
static void an_undone_write_does_not_follow_that_of_another_program(void **state)
{
    (void)state;
    const struct cr_hash other = {{7}};
    start_anew(true);
    expect_puts(200, "a1");
    expect_puts(200, "b2");
    expect_puts(200, "b3");
    expect_puts(200, "d4");
    recover(0);
    add_event(other, "check", 'b');
    add_event(other, "put", 'a');
    struct caller *later = send_puts("e5");
    SERVE_UNTIL(chain.submissions > 0);
    add_event(other, "delete", 'd');
    assert_int_equal(await_status(later), 200);
    expect_puts(503, "a1");
    assert_string_equal(chain.written, "235");
    expect_puts(200, "a6");
    recover(3);
    expect_puts(200, "e7");
    assert_string_equal(chain.written, "67"); /* that write was newer than the other program's */
}

static void undone_writes_are_not_sent_without_the_events(void **state)
{
    (void)state;
    for (int is_pruned = 0; is_pruned < 2; is_pruned++) {
        start_anew(true);
        expect_puts(200, "a1");
        recover(0);
        chain.events_status = 503;
        expect_puts(503, "b2");
        assert_string_equal(chain.written, "");
        chain.events_status = is_pruned ? 410 : 0;
        expect_puts(200, "b2");
        assert_string_equal(chain.written, is_pruned ? "2" : "12");
    }
}

/* Two operations get a transaction of their own. */
static struct caller *send_own_write(void)
{
    return SEND("/v1/operations", .token = "writer", .type = "application/json",
                .field = {"Idempotency-Key", "own"},
                .body = "[{\"op\":\"put\",\"key\":\"a\",\"value\":\"2\"},"
                        "{\"op\":\"put\",\"key\":\"other\",\"value\":\"\"}]");
}

/* The outcome does not name its era, and no request asks for a status meanwhile. */
static void an_undone_write_does_not_follow_one_that_was_in_flight(void **state)
{
    (void)state;
    for (int is_own = 0; is_own < 2; is_own++) {
        start_anew(true);
        expect_puts(200, "a1");
        chain.held = 'a';
        chain.excuse = "over-quota";
        struct caller *later = is_own ? send_own_write() : send_puts("a2");
        SERVE_UNTIL(chain.submissions > 1 && !gateway->signer->status);
        chain.txs_count = 0;
        chain.era = cr_era_start(UINT64_C(1) << 40);
        chain.held = 0;
        gateway->signer->chain_us = 0; /* a recovery takes its time */
        assert_int_equal(await_status(later), 200);
        chain.events_count = 0; /* the journal must know it, because the events may lag */
        restart(true);
        expect_puts(200, "b3");
        assert_string_equal(chain.written, "123");
    }
}

static void an_own_transaction_withholds_older_writes_only_while_it_is_open(void **state)
{
    (void)state;
    for (int is_open = 0; is_open < 2; is_open++) {
        start_anew(true);
        expect_puts(200, "a1");
        expect_puts(200, "d4");
        chain.held = is_open ? 'a' : 0;
        chain.excuse = "fee-unpaid";
        assert_int_equal(await_status(send_own_write()), is_open ? 503 : 200);
        recover(0);
        expect_puts(200, "d4");
        assert_int_equal(strchr(chain.written, '1') == NULL, is_open);
    }
}

static void a_recovery_revives_no_expired_write(void **state)
{
    (void)state;
    start_anew(true);
    chain.held = 'b';
    chain.excuse = "expired";
    expect_puts(503, "a1 b2");
    expect_puts(200, "a3");
    recover(0);
    expect_puts(200, "a3");
    expect_puts(503, "b2");
    assert_string_equal(chain.written, "3");
}

static void a_shared_transaction_fits_the_quota(void **state)
{
    (void)state;
    start_anew(true);
    const int signature_bytes = (int)cr_alg_sig_bytes(gateway->signer->public.alg);
    chain.quota_bytes = signature_bytes + CR_SHARED_FRAME_BYTES + 50;
    expect_puts(200, "a1 b2 d3 e4 f5 g6 h7 i8");
    assert_int_equal(chain.txs_count, 4);
}

/* Each would stay open until it expires, and 64 of them would stop all other writes. */
static void writes_above_an_enforced_quota_are_not_signed(void **state)
{
    (void)state;
    start_anew(true);
    chain.quota_bytes = 100;
    expect_puts(503, "a1");
    assert_true(reply_has("\"id\""));
    expect_puts(503, "b2");
    assert_string_equal(reply_field("Creto-Problem"), "above-quota");
    assert_false(reply_has("\"id\""));
}

static void no_quota_stops_the_registrar(void **state)
{
    (void)state;
    start_anew(true);
    chain.quota_bytes = 100;
    chain.is_exempt = true;
    expect_puts(200, "a1 b2");
    expect_puts(200, "a3");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GATEWAY_TEST(a_kill_after_any_turn_repeats_no_write),
        GATEWAY_TEST(requests_share_a_delivery_but_wait_only_for_their_own),
        GATEWAY_TEST(a_bad_write_fails_no_other),
        GATEWAY_TEST(a_key_that_comes_twice_at_once_executes_once),
        GATEWAY_TEST(a_write_does_not_overtake_an_open_one_of_its_record),
        GATEWAY_TEST(a_record_stays_held_across_a_kill),
        GATEWAY_TEST(a_record_stays_held_after_a_refused_token),
        GATEWAY_TEST(a_pruned_outcome_holds_no_record_for_ever),
        GATEWAY_TEST(a_stop_answers_open_and_held_writes),
        GATEWAY_TEST(after_an_expiry_only_repeated_writes_are_signed_anew),
        GATEWAY_TEST(what_a_recovery_has_undone_is_sent_again_in_order),
        GATEWAY_TEST(a_new_write_follows_the_undone_ones),
        GATEWAY_TEST(the_order_of_undone_writes_survives_a_kill),
        GATEWAY_TEST(an_undone_write_does_not_follow_one_that_was_open),
        GATEWAY_TEST(an_undone_write_does_not_follow_one_that_has_executed_since),
        GATEWAY_TEST(an_undone_write_does_not_follow_one_that_was_in_flight),
        GATEWAY_TEST(an_undone_write_does_not_follow_that_of_another_program),
        GATEWAY_TEST(undone_writes_are_not_sent_without_the_events),
        GATEWAY_TEST(an_own_transaction_withholds_older_writes_only_while_it_is_open),
        GATEWAY_TEST(a_recovery_revives_no_expired_write),
        GATEWAY_TEST(a_shared_transaction_fits_the_quota),
        GATEWAY_TEST(writes_above_an_enforced_quota_are_not_signed),
        GATEWAY_TEST(no_quota_stops_the_registrar),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
