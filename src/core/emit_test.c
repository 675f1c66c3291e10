/* SPDX-License-Identifier: Apache-2.0 */
/* When a member that may have to be replaced keeps a core from being idle. */
#include "base/testing/unit.h"

#include "core/core_internal.h"

enum { WATCHED = 3, LIMIT_MS = 3000 };

static struct cr_core core;

/* Only the watched peer is connected. */
static int set_up(void **state)
{
    (void)state;
    core = (struct cr_core){.validators_count = 4, .config.silence.limit_ms = LIMIT_MS};
    core.peers[WATCHED].up = true;
    cr_authors_add(&core.config.silence.watched, core.self);
    cr_authors_add(&core.config.silence.watched, WATCHED);
    cr_chain_watch(&core.chain, &core.config.silence, &core.score.counts.silence);
    return 0;
}

static void a_lost_connection_ends_the_pauses_for_the_limit(void **state)
{
    (void)state;
    assert_true(cr_core_is_idle(&core));
    cr_authors_add(&core.suspected, WATCHED);
    assert_false(cr_core_is_idle(&core));
    core.peers[WATCHED].up = false;
    core.now_us = 1000 * LIMIT_MS - 1;
    assert_false(cr_core_is_idle(&core));
    core.now_us++;
    assert_true(cr_core_is_idle(&core));
}

static void a_connected_member_without_vertices_ends_the_pauses(void **state)
{
    (void)state;
    core.score.counts.silence.ms[WATCHED] = LIMIT_MS / 8 - 1;
    assert_true(cr_core_is_idle(&core));
    core.score.counts.silence.ms[WATCHED]++;
    assert_false(cr_core_is_idle(&core));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_lost_connection_ends_the_pauses_for_the_limit, set_up),
        cmocka_unit_test_setup(a_connected_member_without_vertices_ends_the_pauses, set_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
