/* SPDX-License-Identifier: Apache-2.0 */
/* A core that restarts makes the commits and the counts of one that does not.
 *
 * Set up: two liars of seven withhold a vertex each, and name it as an old parent much later. One
 * of these arrives after the vertices that decide the next commit, so one step makes several. */
#include "base/testing/unit.h"

#include "core/testing.h"

enum { SEATS = 7, LIAR = 5, WITHHELD = 14, NAMED = 68, ROUNDS_MAX = 400 };
enum { VERTICES = (ROUNDS_MAX + 1) * SEATS };

static struct vertex {
    struct cr_header header;
    struct cr_hash digest;
    uint64_t commit;
} vertices[VERTICES]; /* by body handle */

static struct journal {
    uint32_t count, bodies[VERTICES];
    uint32_t count_at[ROUNDS_MAX]; /* by commit */
    struct cr_core_head heads[ROUNDS_MAX];
    uint64_t last;
} journal;

static uint64_t remade; /* the last commit after a restart */

static uint32_t body_of(uint32_t round, uint32_t author)
{
    return round * SEATS + author;
}

static void write_vertex(uint32_t round, uint32_t author)
{
    struct vertex *v = &vertices[body_of(round, author)];
    struct cr_header *h = &v->header;
    *v = (struct vertex){.header = {.round = round, .author = author, .validators_count = SEATS}};
    for (uint32_t a = 0; a < SEATS; a++) {
        const bool is_withheld = a >= LIAR && round == WITHHELD + 1;
        if (a == author && a >= LIAR && (is_withheld || round == NAMED + a - LIAR)) {
            const uint32_t old = is_withheld ? WITHHELD - 1 : WITHHELD;
            h->old[h->old_count++] = (struct cr_ref){old, a, vertices[body_of(old, a)].digest};
        } else if (!is_withheld && !(a == LIAR && author == 0 && round == WITHHELD)) {
            cr_authors_add(&h->parents, a);
            h->parent_digests[a] = round == 1 ? cr_committee_genesis_digest(&committee, a)
                                              : vertices[body_of(round - 1, a)].digest;
        }
    }
    v->digest = digest_of(h);
}

static void give(enum cr_event_kind kind, uint32_t body, bool committed)
{
    struct cr_event event = {.kind = kind, .peer = body % SEATS, .committed = committed};
    event.vertex = (struct cr_event_vertex){&vertices[body].header, vertices[body].digest, body};
    step(&event);
}

static void write_journal(const struct cr_effect *effect)
{
    if (effect->kind == CR_EFFECT_STORE) journal.bodies[journal.count++] = effect->body;
    if (effect->kind != CR_EFFECT_COMMIT) return;
    const struct cr_commit *record = &effect->commit.record;
    for (uint32_t i = 0; i < record->vertices_count; i++)
        vertices[effect->commit.bodies[i]].commit = record->index;
    journal.last = record->index;
    journal.count_at[record->index] = journal.count;
    journal.heads[record->index] = (struct cr_core_head){.commit_index = record->index,
                                                         .commit_digest = effect->commit.digest,
                                                         .leader_round = record->leader_round,
                                                         .gc_round = record->gc_round,
                                                         .schedule = *effect->commit.schedule};
}

static void compare(const struct cr_effect *effect)
{
    if (effect->kind != CR_EFFECT_COMMIT) return;
    const struct cr_core_head *head = &journal.heads[++remade];
    assert_memory_equal(&effect->commit.digest, &head->commit_digest, CR_HASH_BYTES);
    assert_memory_equal(effect->commit.schedule, &head->schedule, sizeof head->schedule);
}

static void make_observer(void (*watch)(const struct cr_effect *effect))
{
    static const uint64_t stakes[SEATS] = {1, 1, 1, 1, 1, 1, 1};
    struct cr_core_config config = usual_config();
    config.self = CR_VALIDATORS_MAX;
    config.observer = true;
    config.gc_depth = CR_GC_DEPTH;
    core_protocol = CR_PROTOCOL_2;
    on_effect = watch;
    make_core(stakes, SEATS, &config);
}

static void run(uint32_t rounds)
{
    journal.count = 0;
    make_observer(write_journal);
    step(&(struct cr_event){.kind = CR_EVENT_START});
    for (uint32_t round = 1; round <= rounds; round++) {
        for (uint32_t a = 0; a < SEATS; a++) {
            write_vertex(round, a);
            if (round != WITHHELD || a < LIAR) give(CR_EVENT_VERTEX, body_of(round, a), false);
        }
        if (round == NAMED) give(CR_EVENT_VERTEX, body_of(WITHHELD, LIAR + 1), false);
        if (round == NAMED + 3) give(CR_EVENT_VERTEX, body_of(WITHHELD, LIAR), false);
    }
    free_core();
}

static void restart_from(uint64_t commit)
{
    const struct cr_core_head *head = &journal.heads[commit];
    remade = commit;
    make_observer(compare);
    step(&(struct cr_event){.kind = CR_EVENT_RESTORE_HEAD, .head = head});
    for (uint32_t i = 0; i < journal.count; i++) {
        const struct vertex *v = &vertices[journal.bodies[i]];
        if (v->header.round > head->gc_round)
            give(CR_EVENT_RESTORE_VERTEX, journal.bodies[i], v->commit > 0 && v->commit <= commit);
    }
    step(&(struct cr_event){.kind = CR_EVENT_START});
    assert_int_equal(remade, journal.last);
    free_core();
}

static void the_head_may_lie_between_the_commits_of_a_step(void **state)
{
    (void)state;
    run(NAMED + 8);
    const uint64_t late = vertices[body_of(WITHHELD, LIAR)].commit;
    assert_true(late > 0 && journal.count_at[late] == journal.count_at[late + 1]);
    for (uint64_t commit = late - 1; commit <= late + 1; commit++)
        restart_from(commit);
}

static void the_head_may_lie_a_window_behind_the_log(void **state)
{
    (void)state;
    run(ROUNDS_MAX);
    assert_true(journal.last > CR_ROUND_WINDOW);
    restart_from(1);
}

/* Goal: a fresh core that loads the image of another has its vertices, and admits only others. */
static void an_image_brings_back_the_vertices(void **state)
{
    (void)state;
    const struct cr_core_config config = usual_config();
    start_core(0, 0);
    deliver(write_header(1, 1, ALL));
    const size_t count = cr_core_image_bytes(core);
    uint8_t *image = test_malloc(count);
    memcpy(image, cr_core_image(core), count);
    free_core();

    make_core((const uint64_t[]){1, 1, 1, 1}, NODES, &config);
    assert_true(cr_core_load(core, image, count));
    for (uint32_t author = 1; author <= 2; author++) {
        const struct cr_header *header = write_header(1, author, ALL);
        const struct cr_hash digest = digest_of(header);
        assert_int_equal(cr_core_admit_requested(core, header, &digest),
                         author == 1 ? CR_VERDICT_KNOWN : CR_VERDICT_OK);
    }
    test_free(image);
    free_core();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_head_may_lie_between_the_commits_of_a_step),
        cmocka_unit_test(the_head_may_lie_a_window_behind_the_log),
        cmocka_unit_test(an_image_brings_back_the_vertices),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
