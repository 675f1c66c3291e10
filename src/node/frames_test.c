/* SPDX-License-Identifier: Apache-2.0 */
/* What the main loop does with a verified vertex. The test is the workers, the executor and the
 * host. */
#include "node/node_internal.h"
#include "store/testing.h"

enum { AUTHOR = 2, RELAY = 3, TXS_COUNT = 7 };

static struct cr_node node;
static struct cr_verify_job *done;
static uint32_t txs_at_workers, vertices_at_host;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl*,readability-identifier-naming) */
#define WRAP(name) __typeof__(name) __wrap_##name

WRAP(cr_node_has_room);
bool __wrap_cr_node_has_room(const struct cr_node *asked)
{
    return asked == &node;
}

WRAP(cr_verify_done);
struct cr_verify_job *__wrap_cr_verify_done(struct cr_verify *verify)
{
    (void)verify;
    return done;
}

WRAP(cr_verify_release);
void __wrap_cr_verify_release(struct cr_verify *verify)
{
    (void)verify;
    done = NULL;
}

WRAP(cr_verify_clients);
void __wrap_cr_verify_clients(struct cr_verify *verify, const struct cr_verify_clients *job)
{
    (void)verify;
    txs_at_workers += job->payload_count;
}

WRAP(cr_host_on_verified);
void __wrap_cr_host_on_verified(struct cr_host *host, const struct cr_host_verified *verified)
{
    (void)host;
    vertices_at_host += verified->fault == 0;
}

WRAP(cr_executor_admit_early_verify);
bool __wrap_cr_executor_admit_early_verify(struct cr_executor *executor, uint32_t author,
                                           uint32_t txs_count, uint64_t now_us)
{
    (void)executor, (void)now_us;
    assert_int_equal(author, AUTHOR);
    assert_int_equal(txs_count, TXS_COUNT);
    return mock() != 0;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl*,readability-identifier-naming) */

static const struct cr_body *take_vertex(bool is_admitted)
{
    static struct cr_verify_job job = {.peer = RELAY, .result = CR_VERIFY_GOOD};
    job.body = cr_body_new(&node.bodies, 100);
    struct cr_body *body = cr_body_get(&node.bodies, job.body);
    body->ref.author = AUTHOR;
    body->payload_count = TXS_COUNT;
    done = &job;
    will_return(__wrap_cr_executor_admit_early_verify, is_admitted);
    cr_node_take_verified(&node);
    return body;
}

/* A vertex beyond the limit still counts. It gets no verdicts, so the executor verifies it. */
static void senders_are_looked_up_only_within_the_limit_of_the_author(void **state)
{
    (void)state;
    node.verify = cr_verify_start(&(struct cr_verify_config){.workers = 1, .wake_fd = -1});
    assert_non_null(node.verify);
    assert_true(cr_bodies_init(&node.bodies, 4, 1 << 20, NULL));
    assert_null(take_vertex(false)->verdicts);
    assert_int_equal(txs_at_workers, 0);
    assert_non_null(take_vertex(true)->verdicts);
    assert_int_equal(txs_at_workers, TXS_COUNT);
    assert_int_equal(vertices_at_host, 2);
    cr_bodies_deinit(&node.bodies);
    cr_verify_stop(node.verify);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(senders_are_looked_up_only_within_the_limit_of_the_author),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
