/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include "dag/dag.h"

enum { N = 4, WINDOW = 16, MEMORY = 8 * 1024 * 1024 };

static struct cr_dag dag;
static struct cr_header header;

static int setup(void **state)
{
    static void *memory;
    struct cr_arena arena;
    (void)state;
    if (memory == NULL) memory = aligned_alloc(64, MEMORY);
    cr_arena_init(&arena, memory, MEMORY);
    cr_dag_init(&dag, &arena, &(struct cr_dag_size){N, 1, WINDOW}, 42);
    return 0;
}

static struct cr_hash name(uint32_t round, uint32_t author, uint32_t copy)
{
    return (struct cr_hash){{(uint8_t)copy, (uint8_t)round, (uint8_t)author, 1}};
}

/* A vertex with first copies of everybody as parents. */
static struct cr_dag_arrival vertex(uint32_t round, uint32_t author, uint32_t copy)
{
    static struct cr_hash digest;
    digest = name(round, author, copy);
    memset(&header, 0, sizeof header);
    header.round = round;
    header.author = author;
    header.validators_count = N;
    for (uint32_t a = 0; a < N; a++) {
        cr_authors_add(&header.parents, a);
        header.parent_digests[a] = name(round - 1, a, 0);
    }
    return (struct cr_dag_arrival){
        .header = &header, .digest = &digest, .source = author, .wait_above = dag.gc_round};
}

static uint32_t accept_ready(void)
{
    uint32_t count = 0;
    for (struct cr_dag_vertex *v = cr_dag_next_ready(&dag); v != NULL;
         v = cr_dag_next_ready(&dag), count++)
        cr_dag_accept(&dag, v);
    cr_dag_check(&dag, dag.gc_round);
    return count;
}

static uint32_t feed(uint32_t round, uint32_t author, uint32_t copy)
{
    const struct cr_dag_arrival arrival = vertex(round, author, copy);
    cr_dag_insert(&dag, &arrival);
    return accept_ready();
}

static void raise_horizon(void)
{
    struct cr_dag_round *round = cr_dag_round(&dag, dag.gc_round + 1);
    while (round->first != 0)
        cr_dag_release(&dag, cr_dag_at(&dag, round->first));
    cr_dag_raise_horizon(&dag);
}

/* Goal: acceptance is causal and cascades. Method: three rounds arrive backwards. */
static void acceptance_cascades(void **state)
{
    (void)state;
    for (uint32_t r = 3; r > 1; r--) {
        for (uint32_t a = 0; a < N; a++)
            assert_int_equal(feed(r, a, 0), 0);
    }
    assert_int_equal(dag.suspended, 2 * N);
    assert_int_equal(dag.missing, N);
    for (uint32_t a = 0; a + 1 < N; a++)
        assert_int_equal(feed(1, a, 0), 1);
    assert_int_equal(feed(1, N - 1, 0), 1 + 2 * N);
    assert_int_equal(dag.missing + dag.suspended, 0);
    assert_int_equal(dag.highest, 3);
}

/* Goal: the references of a header-only vertex are still tracked as missing, and its bytes are
 * requested again exactly when all of them are accepted. */
static void headers_alone_find_their_ancestors(void **state)
{
    (void)state;
    for (uint32_t r = 3; r > 1; r--) {
        struct cr_dag_arrival arrival = vertex(r, 1, 0);
        arrival.memory_bytes = 100;
        arrival.source = 2;
        cr_dag_strip(&dag, cr_dag_insert(&dag, &arrival));
        cr_dag_check(&dag, 0);
    }
    assert_int_equal(dag.missing, 2 * N - 1); /* rounds 1 and 2 without the one that is known */
    for (uint32_t a = 0; a < N; a++) {
        assert_int_equal(dag.refetch, 0);
        feed(1, a, 0);
    }
    struct cr_dag_vertex *v = cr_dag_at(&dag, dag.refetch);
    assert_int_equal(v->round, 2);
    assert_int_equal(v->source, 2);
    struct cr_dag_arrival again = vertex(2, 1, 0);
    again.memory_bytes = 100;
    assert_true(cr_dag_refill(&dag, v, &again, false));
    assert_int_equal(dag.refetch, 0);
    assert_int_equal(dag.memory_by[1], 100);
    assert_int_equal(accept_ready(), 1);
    assert_int_equal(dag.memory_by[1], 0);
    for (uint32_t a = 0; a < N; a++) {
        if (a != 1) feed(2, a, 0);
    }
    assert_int_equal(cr_dag_at(&dag, dag.refetch)->round, 3);
    for (uint32_t r = 1; r <= 3; r++) /* the horizon takes it off the list */
        raise_horizon();
    assert_int_equal(dag.refetch, 0);
    cr_dag_check(&dag, dag.gc_round);
}

/* Children stop waiting for a vertex once the horizon passes it, even if it never arrived. */
static void horizon_releases_what_waits(void **state)
{
    (void)state;
    for (uint32_t a = 0; a < N; a++)
        feed(2, a, 0);
    assert_int_equal(dag.accepted, 0);
    raise_horizon();
    assert_int_equal(accept_ready(), N);
    assert_int_equal(dag.missing, 0);
    for (uint32_t r = 3; r < 3 * WINDOW; r++) { /* all rings wrap */
        for (uint32_t a = 0; a < N; a++)
            assert_int_equal(feed(r, a, 0), 1);
        if (r > 6) raise_horizon();
    }
    cr_dag_check(&dag, dag.gc_round);
}

static void ids_of_dropped_vertices_resolve_to_nothing(void **state)
{
    (void)state;
    feed(1, 0, 0);
    const struct cr_hash digest = name(1, 0, 0);
    const uint32_t id = cr_dag_find(&dag, 1, 0, &digest)->id;
    assert_non_null(cr_dag_get(&dag, id));
    raise_horizon();
    assert_null(cr_dag_get(&dag, id));
    feed(2, 1, 0); /* reuses the pool entry */
    assert_null(cr_dag_get(&dag, id));
    assert_null(cr_dag_get(&dag, CR_DAG_NONE));
}

/* A reference that lies about the round must not stand in the way of the real vertex. */
static void lying_reference_is_another_vertex(void **state)
{
    (void)state;
    struct cr_dag_arrival arrival = vertex(5, 3, 0);
    header.parent_digests[1] = name(2, 1, 0);
    cr_dag_insert(&dag, &arrival);
    arrival = vertex(2, 1, 0);
    cr_dag_insert(&dag, &arrival);
    const struct cr_hash digest = name(2, 1, 0);
    assert_int_equal(cr_dag_find(&dag, 2, 1, &digest)->state, CR_DAG_SUSPENDED);
    assert_int_equal(cr_dag_find(&dag, 4, 1, &digest)->state, CR_DAG_MISSING);
    cr_dag_check(&dag, 0);
}

/* Copies fill their share of the pool. The first vertex of any slot still fits, and the horizon
 * makes room again. */
static void copies_never_take_the_room_of_a_first_vertex(void **state)
{
    (void)state;
    for (uint32_t copy = 0; cr_dag_has_room(&dag, 1 + copy / 200, 0); copy++) {
        const struct cr_dag_arrival arrival = vertex(1 + copy / 200, 0, copy % 200);
        cr_dag_insert(&dag, &arrival);
    }
    accept_ready();
    assert_int_equal(dag.copies, N * WINDOW);
    assert_false(cr_dag_has_room(&dag, 1, 0));
    assert_true(cr_dag_has_room(&dag, 1, 1));
    raise_horizon();
    accept_ready();
    assert_true(cr_dag_has_room(&dag, 2, 0));
}

/* Author 0 uses up its reserve with vertices of round 9 whose parents do not exist. */
static void use_up_reserve(void)
{
    for (uint32_t copy = 1; dag.reserve_used[0] < dag.reserve_max; copy++) {
        const struct cr_dag_arrival arrival = vertex(9, 0, copy);
        for (uint32_t a = 0; a < N; a++)
            header.parent_digests[a] = name(8, a, copy);
        cr_dag_insert(&dag, &arrival);
    }
    cr_dag_check(&dag, 0);
}

static void invented_references_cost_only_their_author(void **state)
{
    (void)state;
    use_up_reserve();
    const uint32_t before = dag.missing;
    const struct cr_dag_arrival arrival = vertex(2, 1, 0);
    assert_int_equal(cr_dag_insert(&dag, &arrival)->unlinked_round, 0);
    assert_int_equal(dag.missing, before + N);
}

/* Without a reserve, a vertex gets one missing parent each time that it arrives. */
static void a_vertex_without_a_reserve_is_completed_step_by_step(void **state)
{
    (void)state;
    use_up_reserve();
    const uint32_t before = dag.missing;
    struct cr_dag_arrival arrival = vertex(2, 0, 0);
    struct cr_dag_vertex *v = cr_dag_insert(&dag, &arrival);
    assert_int_equal(v->unlinked_round, 1);
    cr_dag_strip(&dag, v);
    for (uint32_t a = 0; a < N; a++) {
        arrival = vertex(2, 0, 0);
        assert_int_equal(cr_dag_refill(&dag, v, &arrival, true), a == N - 1);
        assert_int_equal(dag.missing, before + 1); /* however often it comes */
        assert_int_equal(feed(1, a, 0), a == N - 1 ? 2 : 1);
        assert_int_equal(cr_dag_is_wanted(v), a < N - 1);
    }
}

static struct cr_dag_vertex *accept_without_entries(void)
{
    use_up_reserve();
    struct cr_dag_arrival arrival = vertex(2, 0, 0);
    arrival.wait_above = 1;
    struct cr_dag_vertex *v = cr_dag_insert(&dag, &arrival);
    cr_dag_accept(&dag, cr_dag_next_ready(&dag));
    assert_int_equal(v->state, CR_DAG_ACCEPTED);
    return v;
}

/* A vertex with gaps is accepted without a reserve, too. The gaps stay until it arrives again,
 * although all its parents are here: it has no entry for them. */
static void a_gap_without_an_entry_closes_when_the_vertex_comes_again(void **state)
{
    (void)state;
    struct cr_dag_vertex *v = accept_without_entries();
    for (uint32_t a = 0; a < N; a++) {
        const struct cr_dag_arrival parent = vertex(1, a, 0);
        cr_dag_insert(&dag, &parent);
        cr_dag_accept(&dag, cr_dag_next_ready(&dag));
    }
    cr_dag_mark_gaps(&dag);
    assert_true(v->gap && cr_dag_is_wanted(v));
    const struct cr_dag_arrival again = vertex(2, 0, 0);
    assert_false(cr_dag_refill(&dag, v, &again, true));
    cr_dag_mark_gaps(&dag);
    assert_false(v->gap || cr_dag_is_wanted(v));
    cr_dag_check(&dag, 1);
}

static void a_gap_without_an_entry_closes_at_the_horizon(void **state)
{
    (void)state;
    const struct cr_dag_vertex *v = accept_without_entries();
    raise_horizon();
    assert_false(cr_dag_is_wanted(v));
    cr_dag_check(&dag, 1);
}

static void backers_reach_below_a_gap(void **state)
{
    (void)state;
    struct cr_dag_arrival arrival = vertex(2, 0, 0);
    arrival.wait_above = 1;
    cr_dag_insert(&dag, &arrival);
    cr_dag_accept(&dag, cr_dag_next_ready(&dag));
    arrival = vertex(3, 1, 0);
    cr_dag_insert(&dag, &arrival);
    const struct cr_hash digest = name(1, 3, 0);
    const struct cr_dag_vertex *missing = cr_dag_find(&dag, 1, 3, &digest);
    assert_non_null(missing);
    assert_int_equal(missing->backers.words[0], 0x3);
}

/* Whoever builds on a vertex, directly or not, is asked for its missing ancestors. */
static void backers_reach_the_lowest_missing_vertex(void **state)
{
    (void)state;
    feed(2, 0, 0);
    feed(3, 1, 0);
    const struct cr_hash digest = name(1, 3, 0);
    const struct cr_dag_vertex *missing = cr_dag_find(&dag, 1, 3, &digest);
    assert_non_null(missing);
    assert_int_equal(missing->backers.words[0], 0x3);
}

/* Goal: a vertex that its author withholds is requested from a peer that has built on it. */
static void a_second_teller_is_asked(void **state)
{
    (void)state;
    struct cr_dag_arrival arrival = vertex(2, 0, 0);
    arrival.source = 0;
    arrival.ask_at_us = 10;
    cr_dag_insert(&dag, &arrival);
    const struct cr_hash digest = name(1, 0, 0);
    struct cr_dag_vertex *v = cr_dag_find(&dag, 1, 0, &digest);
    v->asks = 5;
    v->ask_at_us = 1000;
    arrival = vertex(2, 2, 0);
    arrival.source = 2;
    arrival.ask_at_us = 20;
    cr_dag_insert(&dag, &arrival);
    assert_int_equal(v->source, 2);
    assert_int_equal(v->asks, 0);
    assert_int_equal(v->ask_at_us, 20);
    v->asks = 1;
    arrival = vertex(2, 3, 0); /* the source changes only once; later requests rotate */
    arrival.source = 3;
    cr_dag_insert(&dag, &arrival);
    assert_int_equal(v->source, 2);
    assert_int_equal(v->asks, 1);
}

static void votes_are_counted_by_author(void **state)
{
    (void)state;
    for (uint32_t a = 0; a < N; a++)
        feed(1, a, 0);
    feed(1, 0, 1);
    feed(2, 0, 0);
    feed(2, 1, 0);
    struct cr_dag_arrival arrival = vertex(2, 1, 1);
    header.parent_digests[0] = name(1, 0, 1);
    cr_dag_insert(&dag, &arrival);
    accept_ready();
    const struct cr_hash first = name(1, 0, 0), second = name(1, 0, 1);
    const struct cr_dag_vertex *v = cr_dag_find(&dag, 1, 0, &first);
    assert_int_equal(v->voters.words[0], 3);
    assert_int_equal(v->nonvoters.words[0], 2); /* author 1 is both voter and nonvoter */
    v = cr_dag_find(&dag, 1, 0, &second);
    assert_int_equal(v->voters.words[0], 2);
    assert_int_equal(v->nonvoters.words[0], 3);
}

static void cone_and_own_marks(void **state)
{
    (void)state;
    for (uint32_t r = 1; r <= 4; r++) {
        for (uint32_t a = 0; a < N; a++)
            feed(r, a, 0);
    }
    const struct cr_hash top = name(4, 1, 0), side = name(4, 2, 0), low = name(1, 3, 0);
    const uint32_t stamp = cr_dag_new_stamp(&dag);
    cr_dag_stamp_history(&dag, cr_dag_find(&dag, 4, 1, &top), 2, stamp);
    uint32_t stamped = 0;
    for (uint32_t i = 1; i < dag.pool_max; i++)
        stamped += cr_dag_at(&dag, i)->stamp == stamp;
    assert_int_equal(stamped, 1 + 2 * N);
    assert_true(cr_dag_find(&dag, 1, 3, &low)->stamp != stamp);
    cr_dag_mark_own(&dag, cr_dag_find(&dag, 4, 1, &top));
    assert_true(cr_dag_find(&dag, 1, 3, &low)->in_own_history);
    assert_false(cr_dag_find(&dag, 4, 2, &side)->in_own_history);
}

/* After 2^32 walks the stamps repeat. A walk must not skip what an ancient one has visited. */
static void old_stamps_do_not_survive_a_wrap(void **state)
{
    (void)state;
    assert_int_equal(feed(1, 0, 0), 1);
    struct cr_dag_vertex *v = cr_dag_at(&dag, cr_dag_round(&dag, 1)->first);
    v->stamp = 1;
    dag.stamp = UINT32_MAX;
    assert_int_equal(cr_dag_new_stamp(&dag), 1);
    assert_int_equal(v->stamp, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(acceptance_cascades, setup),
        cmocka_unit_test_setup(headers_alone_find_their_ancestors, setup),
        cmocka_unit_test_setup(horizon_releases_what_waits, setup),
        cmocka_unit_test_setup(ids_of_dropped_vertices_resolve_to_nothing, setup),
        cmocka_unit_test_setup(lying_reference_is_another_vertex, setup),
        cmocka_unit_test_setup(copies_never_take_the_room_of_a_first_vertex, setup),
        cmocka_unit_test_setup(invented_references_cost_only_their_author, setup),
        cmocka_unit_test_setup(a_vertex_without_a_reserve_is_completed_step_by_step, setup),
        cmocka_unit_test_setup(a_gap_without_an_entry_closes_when_the_vertex_comes_again, setup),
        cmocka_unit_test_setup(a_gap_without_an_entry_closes_at_the_horizon, setup),
        cmocka_unit_test_setup(backers_reach_below_a_gap, setup),
        cmocka_unit_test_setup(backers_reach_the_lowest_missing_vertex, setup),
        cmocka_unit_test_setup(a_second_teller_is_asked, setup),
        cmocka_unit_test_setup(votes_are_counted_by_author, setup),
        cmocka_unit_test_setup(cone_and_own_marks, setup),
        cmocka_unit_test_setup(old_stamps_do_not_survive_a_wrap, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
