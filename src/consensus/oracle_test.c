/* SPDX-License-Identifier: Apache-2.0 */
/* The deciders, the chain and the schedule against oracle.h: random DAGs with equivocations,
 * unequal stakes, suspended leaders and a near horizon. CR_SEEDS=100000 makes it a long search. */
#include <stdlib.h>
#include <string.h>

#include "base/testing/sample.h"
#include "base/testing/unit.h"

#include "consensus/testing/scene.h"

#include "consensus/testing/oracle.h"
#include "wire/features.h"

static struct scene scene;
static struct oracle oracle;
static struct cr_chain chain;

/* What was committed, as numbers: for each commit round, horizon, time, schedule, leaders,
 * vertices. The record of a partial view must be a prefix of the record of the whole DAG. */
struct story {
    uint32_t count;
    uint64_t words[8192];
};

/* What one seed has drawn. */
struct draw {
    uint32_t protocol;
    enum cr_row row;
    uint64_t begin_ms; /* when the epoch has begun */
    uint32_t validators, gc_depth;
    const uint64_t *stakes;
    bool absent[ORACLE_AUTHORS];
    uint8_t present[ORACLE_AUTHORS];
};

static void tell(struct story *story, uint64_t word)
{
    CR_ASSERT(story->count < CR_COUNT_OF(story->words));
    story->words[story->count++] = word;
}

/* ---- the implementation ---- */

static void prepare(const struct draw *draw)
{
    const uint32_t count = scene.count;
    scene_init(&scene, draw->validators, draw->stakes);
    scene.count = count;
    for (uint32_t a = 0; a < draw->validators; a++) {
        scene.schedule.authors[a].present = draw->present[a];
        if (draw->absent[a]) cr_authors_add(&scene.schedule.absent, a);
    }
    scene.schedule.allowed = cr_authors_without(scene.schedule.allowed, &scene.schedule.absent);
    scene.committee.protocol = draw->protocol;
    scene.committee.row = draw->row;
    cr_chain_init(&chain, &scene.committee, draw->gc_depth);
    chain.timestamp_ms = draw->begin_ms;
}

static void raise_horizon(void)
{
    while (scene.dag.gc_round < chain.gc_round) {
        const struct cr_dag_round *lowest = cr_dag_round(&scene.dag, scene.dag.gc_round + 1);
        while (lowest->first != 0)
            cr_dag_release(&scene.dag, cr_dag_at(&scene.dag, lowest->first));
        cr_dag_raise_horizon(&scene.dag);
    }
    scene_settle(&scene);
}

static void deliver(struct story *story)
{
    static struct cr_ref refs[2 * SCENE_VERTICES_MAX];
    static uint32_t bodies[SCENE_VERTICES_MAX];
    for (;;) {
        const uint32_t round = cr_decider_run(&scene.decider);
        assert_null(scene.decider.conflict);
        if (round == 0) return;
        struct cr_chain_commit made = {
            .refs = refs, .refs_max = (uint32_t)CR_COUNT_OF(refs), .bodies = bodies};
        assert_true(cr_chain_append(&chain, &scene.dag, &scene.decider, round, &made));
        tell(story, round);
        tell(story, made.record.gc_round);
        tell(story, made.record.timestamp_ms);
        tell(story, made.record.schedule);
        for (uint32_t i = 0; i < made.record.leaders_count; i++)
            tell(story, (uint64_t)oracle_named(&oracle, &made.record.leaders[i].digest));
        for (uint32_t i = 0; i < made.record.vertices_count; i++)
            tell(story, bodies[i]);
        cr_decider_deliver(&scene.decider, round);
        cr_schedule_advance(&scene.schedule, &made.in_time);
        raise_horizon();
    }
}

/* ---- the oracle ---- */

static void oracle_prepare(const struct draw *draw)
{
    oracle_read(&oracle, &scene);
    oracle.time = draw->begin_ms;
    for (uint32_t a = 0; a < draw->validators; a++) {
        oracle.absent[a] = draw->absent[a];
        for (uint32_t i = 0; i < 8; i++)
            oracle.in_time[a][i] = draw->present[a] >> i & 1;
    }
}

static void oracle_deliver(uint32_t gc_depth, struct story *story)
{
    for (;;) {
        oracle_decide(&oracle);
        const int round = oracle_next_round(&oracle);
        if (round == 0) return;
        int order[ORACLE_AUTHORS] = {0}, leaders[ORACLE_AUTHORS], list[SCENE_VERTICES_MAX];
        int count = 0;
        const int allowed = oracle_leaders(&oracle, round, order);
        for (int i = 0; i < allowed; i++) {
            const struct oracle_slot *slot = &oracle.slots[round][order[i]];
            if (slot->decision == CR_DECISION_COMMIT) leaders[count++] = slot->vertex;
        }
        const int listed = oracle_list(&oracle, leaders, count, list);
        oracle.time = oracle_time(&oracle, leaders, count);
        oracle.leader_round = round;
        oracle.gc_round = round > (int)gc_depth ? round - (int)gc_depth : 0;
        tell(story, (uint64_t)round);
        tell(story, (uint64_t)oracle.gc_round);
        tell(story, oracle.time);
        tell(story, oracle.schedule);
        for (int i = 0; i < count; i++)
            tell(story, (uint64_t)leaders[i]);
        for (int i = 0; i < listed; i++)
            tell(story, (uint64_t)list[i]);
        oracle_advance(&oracle, leaders, count);
    }
}

/* Implementation and oracle must have the same commits and agree on the undelivered slots. */
static void agree(const struct story *product, const struct story *definition)
{
    assert_int_equal(product->count, definition->count);
    assert_memory_equal(product->words, definition->words, product->count * sizeof(uint64_t));
    for (int round = oracle.leader_round + 1; round <= (int)scene.dag.highest; round++) {
        const struct cr_leader_round *leaders = &scene.decider.rounds[round];
        int order[ORACLE_AUTHORS] = {0};
        assert_int_equal(leaders->count, oracle_leaders(&oracle, round, order));
        for (uint32_t i = 0; i < leaders->count; i++) {
            const struct oracle_slot *slot = &oracle.slots[round][leaders->order[i]];
            assert_int_equal(leaders->order[i], order[i]);
            assert_int_equal(leaders->slots[i].decision, slot->decision);
            if (slot->decision != CR_DECISION_COMMIT) continue;
            const struct cr_dag_vertex *v = cr_dag_get(&scene.dag, leaders->slots[i].vertex);
            assert_int_equal(v->body, slot->vertex);
        }
    }
}

/* ---- random DAGs ---- */

static const uint64_t seven[] = {2, 1, 3, 2, 2, 1, 2};        /* N 13, F 4 */
static const uint64_t ten[] = {1, 1, 4, 1, 2, 3, 1, 1, 1, 3}; /* N 18, F 5 */

static void draw_suspended(struct draw *draw, struct cr_prng *random)
{
    uint64_t left = scene.committee.total;
    for (uint32_t a = 0; a < draw->validators; a++) {
        draw->present[a] = (uint8_t)cr_prng_below(random, 256);
        if (cr_prng_below(random, 2)) draw->present[a] = draw->present[a] & 1 ? 0xff : 0x80;
        const uint64_t stake = scene.committee.stake[a];
        if (cr_prng_below(random, 5) > 0 || left - stake < scene.committee.quorum) continue;
        draw->absent[a] = true;
        left -= stake;
    }
}

static struct draw draw_dag(enum cr_row row, uint32_t rounds, struct cr_prng *random)
{
    static const struct draw kinds[] = {{.validators = 4},
                                        {.validators = 7},
                                        {.validators = 7, .stakes = seven},
                                        {.validators = 10, .stakes = ten}};
    struct draw draw = kinds[cr_prng_below(random, CR_COUNT_OF(kinds))];
    uint32_t liars = 0;
    uint64_t stake = 0;
    draw.gc_depth = 4 + (uint32_t)cr_prng_below(random, 12);
    scene_init(&scene, draw.validators, draw.stakes);
    scene.committee.row = draw.row = row;
    while (stake + scene.committee.stake[liars] <= scene.committee.faulty)
        stake += scene.committee.stake[liars++];
    liars = (uint32_t)cr_prng_below(random, liars + 1);
    draw_suspended(&draw, random);
    scene_draw(&scene, rounds, liars, random);
    for (uint32_t i = 0; i < scene.count; i++) /* add clock skew */
        scene.vertices[i].header.timestamp_ms += cr_prng_below(random, 300);
    draw.protocol = cr_prng_below(random, 2) ? CR_PROTOCOL_1 : CR_PROTOCOL_NEWEST;
    draw.begin_ms = cr_prng_below(random, 500);
    return draw;
}

/* A random part that is closed under references. */
static void draw_view(struct cr_prng *random)
{
    const uint64_t lost = 1 + cr_prng_below(random, 30);
    for (int x = 0; x < (int)scene.count; x++) { /* parents come before children */
        bool closed = cr_prng_below(random, 200) >= lost;
        for (int a = 0; a < oracle_authors(&oracle); a++) {
            const int p = oracle.parent[x][a], old = oracle.old[x][a];
            if ((p != NOBODY && !oracle.known[p]) || (old != NOBODY && !oracle.known[old]))
                closed = false;
        }
        oracle.known[x] = closed;
    }
}

/* Feeds the vertices one by one and commits in between, as a node does. */
static void live(const uint32_t *order, struct story *story)
{
    for (uint32_t i = 0; i < scene.count; i++) {
        const uint32_t x = order[i];
        if (scene.vertices[x].header.round <= scene.dag.gc_round) continue; /* too late */
        scene_feed(&scene, x);
        deliver(story);
    }
}

struct totals {
    uint32_t commits, reschedules, views;
};

static void try_seed(uint64_t seed, struct totals *totals)
{
    static struct story whole, now, definition;
    struct cr_prng random = cr_prng_stream(seed, 0x0AC1E, 0);
    uint32_t order[SCENE_VERTICES_MAX] = {0};
    scene.count = 0;
    const enum cr_row row = seed % 2 ? CR_ROW_FAST : CR_ROW_CLASSIC;
    const struct draw draw = draw_dag(row, 5 + (uint32_t)cr_prng_below(&random, 15), &random);

    /* The whole DAG: fed at once, evaluated by the oracle, and fed vertex by vertex. */
    whole.count = definition.count = now.count = 0;
    prepare(&draw);
    oracle_prepare(&draw);
    for (uint32_t i = 0; i < scene.count; i++)
        oracle.known[i] = true;
    scene_feed_all(&scene);
    deliver(&whole);
    oracle_deliver(draw.gc_depth, &definition);
    agree(&whole, &definition);
    totals->commits += (uint32_t)chain.index;
    totals->reschedules += oracle.schedule > 1;

    prepare(&draw);
    scene_shuffle(order, scene.count, &random);
    live(order, &now);
    agree(&now, &definition);

    /* A partial view must agree with the oracle, and its commits must be a prefix of the whole. */
    now.count = definition.count = 0;
    prepare(&draw);
    oracle_prepare(&draw);
    draw_view(&random);
    for (uint32_t i = 0; i < scene.count; i++) {
        if (oracle.known[i]) scene_feed(&scene, i);
    }
    deliver(&now);
    oracle_deliver(draw.gc_depth, &definition);
    agree(&now, &definition);
    assert_true(now.count <= whole.count);
    assert_memory_equal(now.words, whole.words, now.count * sizeof(uint64_t));
    totals->views += now.count > 0 && now.count < whole.count;
}

static uint64_t count_seeds(void)
{
    const char *more = getenv("CR_SEEDS");
    if (more != NULL) return strtoull(more, NULL, 10);
    return test_is_exhaustive() ? 3000 : 600;
}

/* Goal: the implementation, with its masks and caches, agrees with the oracle on decisions,
 * leaders, order, time, horizon and schedule. The order of arrival changes nothing, more vertices
 * change no commit, two views of one DAG never contradict each other. In protocol 1 and in protocol
 * 2, with both rows. */
static void the_product_is_as_defined(void **state)
{
    (void)state;
    const uint64_t seeds = count_seeds();
    struct totals totals = {0};
    for (uint64_t seed = 1; seed <= seeds; seed++)
        try_seed(seed, &totals);
    /* The seeds must have exercised commits, schedule changes and partial views. */
    assert_true(totals.commits > 2 * seeds);
    assert_true(totals.reschedules > seeds / 20);
    assert_true(totals.views > seeds / 20);
}

/* Whether some vertex of round 4, as an anchor, contradicts a direct decision of round 1. */
static bool has_contradiction(uint64_t seed, uint32_t liars, struct oracle_errors errors)
{
    struct cr_prng random = cr_prng_stream(seed, 0xFA57, 0);
    scene.count = 0;
    scene.committee.row = CR_ROW_FAST;
    scene_draw(&scene, 4, liars, &random);
    oracle_read(&oracle, &scene);
    oracle.errors = errors;
    memset(oracle.known, true, scene.count);
    for (int leader = 0; leader < oracle_authors(&oracle); leader++) {
        const struct oracle_slot direct = oracle_direct(&oracle, 1, leader);
        if (direct.decision == CR_DECISION_NONE) continue;
        for (int anchor = oracle.begin[4]; anchor < (int)scene.count; anchor++)
            if (oracle_by_anchor(&oracle, anchor, 1, leader).vertex != direct.vertex) return true;
    }
    return false;
}

/* The rule itself: it is safe, and with any threshold one off it is not. */
static void fast_commits_need_each_threshold(void **state)
{
    static const struct oracle_errors wrong[] = {
        {.votes = -1},     {.plain = -1},      {.exposed = -1},  {.exposed = 1},
        {.opponents = -1}, {.supporters = -1}, {.supporters = 1}};
    uint64_t seeds = count_seeds();
    (void)state;
    scene_init(&scene, 4, NULL);
    for (size_t i = 0; i < CR_COUNT_OF(wrong); i++) {
        uint64_t seed = 1;
        while (!has_contradiction(seed, 1, wrong[i]))
            assert_in_range(++seed, 1, 100000);
        seeds = cr_max(seeds, seed);
    }
    for (uint64_t seed = 1; seed <= seeds; seed++)
        assert_false(has_contradiction(seed, 1, (struct oracle_errors){0}));
    scene_init(&scene, 7, seven);
    for (uint64_t seed = 1; seed <= count_seeds(); seed++)
        assert_false(has_contradiction(seed, 2, (struct oracle_errors){0}));
}

static int free_scene(void **state)
{
    (void)state;
    scene_free(&scene);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_product_is_as_defined),
                                       cmocka_unit_test(fast_commits_need_each_threshold)};
    return cmocka_run_group_tests(tests, NULL, free_scene);
}
