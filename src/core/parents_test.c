/* SPDX-License-Identifier: Apache-2.0 */
/* One core of four; the vertices of the others are written by hand. What it signs after it has
 * lost its log and gets its own vertices back, with or without their ancestors; what it does
 * when another process uses its key; when it proposes; and what it sends to peers that are
 * behind. */
#include "base/testing/unit.h"

#include "core/testing.h"

enum { LAST = 40, HELD_BACK = 8, GAP_ROUND = 3, EQUIVOCATOR = 3 };

static uint32_t proposals, own_stores, broadcasts, dropped, requeued, twins, sent, helped;

static void count(const struct cr_effect *effect)
{
    if (effect->kind == CR_EFFECT_PROPOSE) proposals++;
    if (effect->kind == CR_EFFECT_STORE && effect->store.own) own_stores++;
    if (effect->kind == CR_EFFECT_DROP && effect->verdict == CR_VERDICT_CROWDED) dropped++;
    if (effect->kind == CR_EFFECT_REQUEUE) requeued++;
    if (effect->kind == CR_EFFECT_BROADCAST) broadcasts++;
    if (effect->kind == CR_EFFECT_SEND) sent++;
    if (effect->kind == CR_EFFECT_SEND && effect->peer == EQUIVOCATOR) helped++;
    if (effect->kind == CR_EFFECT_TWIN) twins++;
}

static int begin(void **state)
{
    (void)state;
    on_effect = count;
    proposals = own_stores = broadcasts = dropped = requeued = twins = sent = helped = 0;
    return 0;
}

static void begin_again(void)
{
    free_core();
    (void)begin(NULL);
}

static void start_with_expected_twin(void)
{
    struct cr_core_config config = usual_config();
    config.twin_expected = true;
    start_configured(&config, (struct cr_event){0}, 0);
}

static bool proposed_old(uint32_t round, const struct cr_hash *digest)
{
    return proposal.old_count == 1 && proposal.old[0].round == round &&
           proposal.old[0].author == SELF && cr_hash_equal(&proposal.old[0].digest, digest);
}

/* Our last vertex came back by sync, but a vertex that it references did not. The next one
 * references our highest vertex without a gap instead, and its header can be encoded. */
static void own_vertices_with_gaps_are_not_referenced(void **state)
{
    (void)state;
    start_core(LAST, HELD_BACK + 4);
    for (uint32_t r = 1; r <= HELD_BACK; r++)
        deliver_round(r, ALL, ALL);
    assert_true(commits > GAP_ROUND);
    struct cr_core_stats stats;
    cr_core_stats(core, &stats);
    assert_true(stats.syncing);
    assert_true(stats.leader_round >= GAP_ROUND);

    /* Rounds up to 19 are only written; our vertex of round 20 comes before them, in sync. */
    for (uint32_t r = HELD_BACK + 1; r < LAST; r++) {
        for (uint32_t a = 0; a < NODES; a++)
            digests[r][a] = digest_of(write_header(r, a, ALL));
    }
    struct cr_header *last = write_header(LAST, SELF, 1 << SELF | 1 << 1 | 1 << 2);
    last->old[last->old_count++] = (struct cr_ref){GAP_ROUND, 3, {{99}}};
    deliver(last);
    for (uint32_t r = HELD_BACK + 1; r < LAST; r++)
        deliver_round(r, ALL, ALL);
    deliver_round(LAST, OTHERS, ALL);
    cr_core_stats(core, &stats);
    assert_int_equal(stats.round, LAST);
    assert_int_equal(stats.missing, 1);
    assert_false(stats.syncing);

    wait_us(200000);
    assert_int_equal(proposals, 1);
    assert_int_equal(proposal.round, LAST + 1);
    assert_false(cr_authors_has(&proposal.parents, SELF));
    assert_int_equal(cr_authors_count(&proposal.parents), NODES - 1);
    assert_true(proposed_old(LAST - 1, &digests[LAST - 1][SELF]));
    (void)digest_of(&proposal); /* asserts that others accept it */
    assert_int_equal(cr_header_judge(&committee, &proposal), CR_VERDICT_OK);
    free_core();
}

/* Every vertex of ours has a gap, because the only one that our last references does not come
 * back. The next one has no own parent, and others accept it. */
static void without_a_complete_own_vertex_there_is_no_own_parent(void **state)
{
    (void)state;
    start_core(LAST, HELD_BACK + 4);
    deliver_round(1, OTHERS, ALL);
    for (uint32_t r = 2; r <= HELD_BACK; r++)
        deliver_round(r, OTHERS, OTHERS);
    for (uint32_t r = HELD_BACK + 1; r < LAST; r++) {
        for (uint32_t a = 1; a < NODES; a++)
            digests[r][a] = digest_of(write_header(r, a, OTHERS));
    }
    struct cr_header lost = *write_header(GAP_ROUND, SELF, OTHERS);
    lost.gc_round = GAP_ROUND - 2; /* it had jumped: no parent of its own */
    struct cr_header *last = write_header(LAST, SELF, OTHERS);
    last->old[last->old_count++] = (struct cr_ref){GAP_ROUND, SELF, digest_of(&lost)};
    deliver(last);
    for (uint32_t r = HELD_BACK + 1; r <= LAST; r++)
        deliver_round(r, OTHERS, OTHERS);
    struct cr_core_stats stats;
    cr_core_stats(core, &stats);
    assert_int_equal(stats.round, LAST);
    assert_false(stats.syncing);

    wait_us(200000);
    assert_int_equal(proposals, 1);
    assert_int_equal(proposal.round, LAST + 1);
    assert_false(cr_authors_has(&proposal.parents, SELF));
    assert_int_equal(proposal.old_count, 0);
    assert_int_equal(proposal.gc_round, LAST - 1);
    assert_int_equal(cr_header_judge(&committee, &proposal), CR_VERDICT_OK);
    free_core();
}

/* A vertex of ours that the guard covers is from an earlier run: it is accepted, and the next
 * vertex follows it. */
static void own_rounds_that_came_back_are_not_signed_again(void **state)
{
    (void)state;
    start_core(1, 0);
    assert_int_equal(proposals, 0);
    deliver_round(1, ALL, ALL);
    wait_us(20000);
    assert_int_equal(twins, 0);
    assert_int_equal(proposals, 1);
    assert_int_equal(proposal.round, 2);
    assert_true(cr_hash_equal(&proposal.parent_digests[SELF], &digests[1][SELF]));
    free_core();
}

/* A vertex of our key above the guard was signed by another process. It is reported once,
 * nothing more is signed or sent, and commits go on. */
static void own_vertices_above_the_guard_stop_signing(void **state)
{
    (void)state;
    start_core(0, 0);
    assert_int_equal(proposals, 1);
    assert_int_equal(proposal.round, 1);
    const struct cr_header before = proposal;
    deliver_round(1, ALL, ALL);
    assert_int_equal(twins, 1);
    seal(&before);
    assert_int_equal(own_stores, 0);
    assert_int_equal(dropped, 1);
    assert_int_equal(requeued, 1);
    for (uint32_t r = 2; r <= LAST; r++) {
        deliver_round(r, ALL, ALL);
        wait_us(200000);
    }
    struct cr_core_stats stats;
    cr_core_stats(core, &stats);
    assert_true(stats.twin);
    assert_int_equal(twins, 1);
    assert_int_equal(proposals, 1);
    assert_int_equal(broadcasts, 0);
    assert_true(commits > LAST / 2);
    free_core();
}

/* Another process signs with our key while a vertex of ours is written to disk. That one is
 * never sent: it may be the second one of its round. */
static void a_twin_stops_a_vertex_that_is_being_stored(void **state)
{
    (void)state;
    for (uint32_t shows = 0; shows < 2; shows++) {
        start_core(0, 0);
        const struct cr_header before = proposal;
        seal(&before);
        assert_int_equal(own_stores, 1);
        const uint64_t own_sequence = sequence;
        if (shows == 1) deliver_round(1, ALL, 1 << SELF | 1 << 1 | 1 << 2);
        assert_int_equal(twins, shows);
        struct cr_event stored = {.kind = CR_EVENT_STORED, .sequence = own_sequence};
        step(&stored);
        assert_int_equal(broadcasts, 1 - shows);
        begin_again();
    }
}

/* The same while a vertex of ours is signed, and with a lower round. */
static void a_twin_stops_a_vertex_that_is_being_signed(void **state)
{
    (void)state;
    start_core(0, 0);
    struct cr_header before = proposal;
    digests[1][SELF] = digest_of(&before);
    seal(&before);
    struct cr_event stored = {.kind = CR_EVENT_STORED, .sequence = sequence};
    step(&stored);
    deliver_round(1, OTHERS, ALL);
    wait_us(20000);
    assert_int_equal(broadcasts, 1);
    assert_int_equal(proposal.round, 2);
    before = proposal;
    deliver(write_header(1, SELF, 1 << SELF | 1 << 1 | 1 << 2));
    assert_int_equal(twins, 1);
    seal(&before);
    assert_int_equal(own_stores, 1);
    assert_int_equal(requeued, 1);
    free_core();
}

/* A host that equivocates on purpose gets its own vertices back. It is not stopped. */
static void expected_twins_change_nothing(void **state)
{
    (void)state;
    start_with_expected_twin();
    deliver_round(1, ALL, ALL);
    seal(&(struct cr_header){.round = 1, .author = SELF, .validators_count = NODES});
    wait_us(20000);
    assert_int_equal(twins, 0);
    assert_int_equal(proposals, 2);
    assert_int_equal(proposal.round, 2);
    free_core();
}

/* Vertices of ours arrive whose ancestors never do. Their rounds are still never signed. */
static void own_rounds_without_ancestors_are_not_signed(void **state)
{
    (void)state;
    enum { SHOWN = LAST - 2 };
    start_with_expected_twin(); /* or the core would sign nothing at all */
    deliver_round(1, ALL, ALL);
    struct cr_hash first[NODES];
    memcpy(first, digests[1], sizeof first);
    for (uint32_t r = 2; r <= SHOWN; r++) {
        for (uint32_t a = 0; a < NODES; a++)
            digests[r - 1][a] = (struct cr_hash){{(uint8_t)r, (uint8_t)a, 77}};
        deliver(write_header(r, SELF, ALL));
    }
    memcpy(digests[1], first, sizeof first);
    for (uint32_t r = 2; r <= LAST; r++)
        deliver_round(r, OTHERS, OTHERS);
    seal(&(struct cr_header){.round = 1, .author = SELF, .validators_count = NODES});
    wait_us(20000);
    assert_int_equal(own_stores, 0);
    assert_int_equal(proposals, 2);
    assert_int_equal(proposal.round, SHOWN + 1);
    free_core();
}

/* Rounds far above the highest accepted one are refused; the highest allowed round is accepted. */
static void rounds_far_ahead_are_refused(void **state)
{
    (void)state;
    start_core(0, 0);
    deliver_round(1, OTHERS, ALL);
    struct cr_header *header = write_header(1 + CR_ROUNDS_AHEAD, 1, 0);
    for (uint32_t a = 0; a < NODES; a++) {
        cr_authors_add(&header->parents, a);
        header->parent_digests[a] = (struct cr_hash){{(uint8_t)a, 79}};
    }
    const struct cr_hash digest = {{80}};
    assert_int_equal(cr_core_admit(core, 1, header, &digest), CR_VERDICT_OK);
    header->round++;
    assert_int_equal(cr_core_admit(core, 1, header, &digest), CR_VERDICT_FAR);
    header->round = UINT32_MAX;
    assert_int_equal(cr_core_admit(core, 1, header, &digest), CR_VERDICT_FAR);
    free_core();
}

/* ---- when our vertex is ready (protocol 4.2) ---- */

enum { VOTED_ON = 12 }; /* the round whose leaders are open */

/* One more vertex can make ours a certificate, so it is waited for. Peer 3 was late in all
 * rounds and does not lead: only its votes count. It is not given up, because our own ticks were
 * late. Its vertex of round VOTED_ON came too late for us. In the next round 1 references all
 * vertices and 2 all but that of peer 1, which then has two votes and one vertex without a vote. */
static void decisive_votes_are_waited_for(void **state)
{
    (void)state;
    start_core(0, 0);
    for (uint32_t r = 1; r <= VOTED_ON; r++) {
        const uint32_t parents = r == 1 ? ALL : 1 << SELF | 1 << 1 | 1 << 2;
        assert_int_equal(proposal.round, r);
        sign_own();
        deliver_round(r, 1 << 1 | 1 << 2, parents);
        wait_us(r < VOTED_ON ? 3500 : 500);
    }
    assert_int_equal(proposal.round, VOTED_ON + 1);
    struct cr_header *late = write_header(VOTED_ON, 3, 1 << SELF | 1 << 1 | 1 << 2);
    late->gc_round = VOTED_ON - 2; /* it has jumped, and needs no vertex of its own */
    deliver(late);
    sign_own();
    deliver(write_header(VOTED_ON + 1, 1, ALL));
    deliver(write_header(VOTED_ON + 1, 2, ALL & ~(1u << 1)));
    wait_us(500);
    assert_int_equal(proposal.round, VOTED_ON + 1);
    deliver(write_header(VOTED_ON + 1, 3, ALL));
    assert_int_equal(proposal.round, VOTED_ON + 2);
    free_core();
}

/* A quorum that needs a known equivocator is no reason to propose early. */
static void a_quorum_without_equivocators_is_waited_for(void **state)
{
    (void)state;
    for (uint32_t copies = 1; copies <= 2; copies++) {
        start_core(0, 0);
        for (uint32_t r = 1; r <= VOTED_ON; r++) {
            sign_own();
            deliver_round(r, 1 << 1 | 1 << 2, r == 1 ? ALL : 1 << SELF | 1 << 1 | 1 << 2);
            struct cr_header *copy = write_header(r, 2, r == 1 ? ALL : 1 << SELF | 1 << 1 | 1 << 2);
            const struct cr_hash first = digests[r][2];
            copy->timestamp_ms++;
            if (r == VOTED_ON && copies == 2) deliver(copy);
            digests[r][2] = first;
            if (r < VOTED_ON) wait_us(3500);
        }
        wait_us(500);
        assert_int_equal(proposal.round, VOTED_ON + (copies == 1 ? 1 : 0));
        wait_us(3000);
        assert_int_equal(proposal.round, VOTED_ON + 1);
        begin_again();
    }
}

/* A peer claims to have been in another epoch. It does not get again what it was just sent. */
static void changes_of_epoch_cause_no_repetition(void **state)
{
    (void)state;
    start_core(0, 0);
    for (uint32_t r = 1; r <= 3; r++) {
        sign_own();
        deliver_round(r, OTHERS, ALL);
        wait_us(500);
    }
    sent = 0;
    for (uint64_t epoch = 0; epoch < 8; epoch++) {
        struct cr_event status = {.kind = CR_EVENT_STATUS, .peer = 1};
        status.status.epoch = epoch % 2 == 0 ? epoch + 1 : committee.epoch;
        step(&status);
    }
    assert_int_equal(sent, 0);
    free_core();
}

/* A vertex that does not reference one of the round before makes us send that one to its author;
 * the vertices of an equivocator do not. */
static void equivocators_get_no_help(void **state)
{
    (void)state;
    start_core(0, 0);
    sign_own();
    deliver_round(1, OTHERS, ALL);
    struct cr_header *header = write_header(2, EQUIVOCATOR, ALL & ~(1 << 1));
    helped = 0;
    deliver(header);
    assert_int_equal(helped, 1);
    for (uint32_t copy = 1; copy < CR_VARIANTS_MAX; copy++) {
        header->timestamp_ms++;
        deliver(header);
    }
    assert_int_equal(helped, 1);
    free_core();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(own_rounds_without_ancestors_are_not_signed, begin),
        cmocka_unit_test_setup(rounds_far_ahead_are_refused, begin),
        cmocka_unit_test_setup(own_vertices_with_gaps_are_not_referenced, begin),
        cmocka_unit_test_setup(without_a_complete_own_vertex_there_is_no_own_parent, begin),
        cmocka_unit_test_setup(own_rounds_that_came_back_are_not_signed_again, begin),
        cmocka_unit_test_setup(own_vertices_above_the_guard_stop_signing, begin),
        cmocka_unit_test_setup(a_twin_stops_a_vertex_that_is_being_stored, begin),
        cmocka_unit_test_setup(a_twin_stops_a_vertex_that_is_being_signed, begin),
        cmocka_unit_test_setup(expected_twins_change_nothing, begin),
        cmocka_unit_test_setup(decisive_votes_are_waited_for, begin),
        cmocka_unit_test_setup(a_quorum_without_equivocators_is_waited_for, begin),
        cmocka_unit_test_setup(changes_of_epoch_cause_no_repetition, begin),
        cmocka_unit_test_setup(equivocators_get_no_help, begin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
