/* SPDX-License-Identifier: Apache-2.0 */
/* What a client checks beside the rule, with mock nodes. tests/e2e/one_liar.sh has real
 * receipts. */
#include "client/testing/mock_nodes.h"

#include "client/read.h"
#include "ledger/summary.h"

enum { PRESENT = 7 };

static struct cr_summary proven[NODES];
static char text[1024];

static const char *digest_of(const struct cr_summary *summary)
{
    static char hex[2 * CR_HASH_BYTES + 1];
    const struct cr_hash digest = cr_summary_digest(summary);
    cr_hex_encode(digest.bytes, CR_HASH_BYTES, hex);
    return hex;
}

static void write_proofs(const struct cr_summary *summary)
{
    uint8_t bytes[CR_SUMMARY_BYTES];
    char hex[2 * sizeof bytes + 1];
    cr_summary_encode(summary, bytes);
    cr_hex_encode(bytes, sizeof bytes, hex);
    (void)snprintf(text, sizeof text,
                   "{\"genesis_id\":" SOME_HASH ",\"commit_index\":%u,\"effects_digest\":\"%s\","
                   "\"summary\":\"%s\",\"proofs\":[]}",
                   (unsigned)summary->index, digest_of(summary), hex);
}

/* As nodes that name no commit in their headers. A true summary has only its index. */
static void serve_chain(struct mock *mock, const char *path)
{
    const char *from = strstr(path, "from=");
    mock->answer = text;
    mock->status = 200;
    if (strstr(path, "/proofs")) {
        write_proofs(&proven[mock - mocks]);
    } else if (strstr(path, "/events")) {
        mock->answer = "{\"events\":[],\"next\":\"7.0\",\"era\":0,\"more\":false}";
    } else if (from) {
        (void)snprintf(text, sizeof text,
                       "{\"commits\":[{\"index\":1,\"digest\":" SOME_HASH ",\"timestamp_ms\":1,"
                       "\"transactions\":0,\"effects_digest\":\"%s\"}]}",
                       digest_of(&(struct cr_summary){.index = strtoul(from + 5, NULL, 10)}));
    } else {
        mock->status = 404;
        mock->answer = "{\"type\":\"urn:creto:problem:not-found\"}";
    }
}

/* Only the last node proves the present state. */
static void an_old_or_invented_state_is_skipped(void **state)
{
    static const struct cr_summary lies[] = {{.index = PRESENT - 1},
                                             {.index = PRESENT + 1, .txs_count = 1}};
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(lies); i++) {
        struct cr_read read;
        start(false, CR_TRANSPORT_TCP);
        for (uint8_t node = 0; node < (uint8_t)NODES; node++) {
            add(node, NULL)->prepare = serve_chain;
            proven[node] = node < NODES - 1 ? lies[i] : (struct cr_summary){.index = PRESENT};
        }
        assert_int_equal(cr_read(client, CR_GET("/v1/proofs?keys=00"), &read), CR_FOUND);
        assert_int_equal(cr_client_number(read.json, "commit_index"), PRESENT);
        assert_null(cr_client_next_done(client));
        cr_read_free(&read);
        stop();
    }
}

/* Lets the request time out at once. */
static void hang(struct mock *mock, const char *path)
{
    (void)path;
    struct cr_attempt *attempt = TAILQ_FIRST(&pool->nodes[mock - mocks]->sent);
    if (attempt) cr_timer_set(&pool->loop, &attempt->timeout, CR_TIMER_SOON);
}

/* The last node is cut off from the others, so each step would look for a better answer. */
static void a_proof_waits_once_for_nodes_that_hang(void **state)
{
    (void)state;
    for (unsigned commit = 0; commit <= PRESENT; commit += PRESENT) {
        struct cr_read read;
        start(false, CR_TRANSPORT_TCP);
        for (uint8_t node = 0; node < (uint8_t)NODES; node++)
            add(node, NULL)->prepare = node < NODES - 1 ? hang : serve_chain;
        mocks[NODES - 1].stale = "cut-off";
        mocks[NODES - 1].commit = commit;
        proven[NODES - 1] = (struct cr_summary){.index = PRESENT};
        assert_int_equal(cr_read(client, CR_GET("/v1/proofs?keys=00"), &read), CR_FOUND);
        assert_true(read.is_unconfirmed);
        cr_read_free(&read);
        assert_int_not_equal(cr_read(client, CR_GET_FROM(NODES - 1, "/v1/receipts/k"), &read),
                             CR_FOUND);
        assert_string_equal(mocks[NODES - 1].path, "/v1/receipts/k");
        for (uint32_t node = 0; node < NODES - 1; node++)
            assert_int_equal(mocks[node].requests, 1);
        cr_read_free(&read);
        stop();
    }
}

static void a_call_ends_with_its_parts(void **state)
{
    struct cr_call *call;
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    for (uint8_t node = 0; node < (uint8_t)NODES; node++)
        add(node, NULL);
    assert_int_equal(cr_client_get(client, "/v1/receipts/k", 0, &call), CR_OK);
    UNTIL(mocks[0].requests > 0) continue;
    cr_call_free(call);
    assert_true(TAILQ_EMPTY(&client->open) && TAILQ_EMPTY(&client->done));
    stop();
}

#define DRY_RUN(fuel, output)                                                                \
    "{\"result\":\"ok\",\"operations\":[\"ok\"],\"trace\":[{\"operation\":0,\"actions\":[]," \
    "\"fuel_used\":" #fuel ",\"output\":\"" output "\"}]}"

/* The first node overstates the fuel. */
static void dry_runs_of_older_nodes_may_differ_by_their_clocks(void **state)
{
    struct cr_read read;
    (void)state;
    start(false, CR_TRANSPORT_HTTP3);
    pool->options.agree = true;
    add(0, DRY_RUN(900, "12:00"));
    add(1, DRY_RUN(100, "12:01"));
    add(2, DRY_RUN(101, "12:02"));
    assert_int_equal(cr_read(client, CR_GET("/v1/trials"), &read), CR_FOUND);
    const json_t *step = json_array_get(json_object_get(read.json, "trace"), 0);
    assert_in_range(cr_client_number(step, "fuel_used"), 100, 101);
    assert_non_null(strstr(read.warning, "only in the result"));
    cr_read_free(&read);
    stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_old_or_invented_state_is_skipped),
        cmocka_unit_test(a_proof_waits_once_for_nodes_that_hang),
        cmocka_unit_test(a_call_ends_with_its_parts),
        cmocka_unit_test(dry_runs_of_older_nodes_may_differ_by_their_clocks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
