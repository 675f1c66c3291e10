/* SPDX-License-Identifier: Apache-2.0 */
/* Which holes of its log a start may pass (docs/spec/lost-records.md). Method: recover.c runs alone
 * over a short log, of which every subset of the records is lost in turn. */
#include "base/testing/unit.h"

#include "host/host_internal.h"

/* The log: our vertices of rounds 1 to 5. Commit n has the vertex of round n. */
enum { V1 = 1, V2, V3, C1, V4, C2, V5, C3, END };
enum { ROUNDS = 5, COMMITS = 3 };
static const uint32_t vertex_at[] = {0, V1, V2, V3, V4, V5}, commit_at[] = {0, C1, C2, C3};

static struct record {
    enum cr_log_kind kind;
    size_t count;
    uint8_t bytes[4096];
} records[END];
static struct cr_ref refs[ROUNDS + 1];
static struct cr_host host;
static uint32_t lost;      /* a bit for each record */
static uint32_t committed; /* a bit for each round that the core has got as committed */

static bool is_lost(uint64_t sequence)
{
    return lost >> sequence & 1;
}

static int make_log(void **state)
{
    (void)state;
    static const uint8_t signature[CR_MLDSA44_SIG_BYTES];
    static struct cr_header header = {.epoch = 1, .validators_count = 2};
    cr_authors_add(&header.parents, 0);
    refs[0].digest.bytes[0] = 1;
    for (header.round = 1; header.round <= ROUNDS; header.round++) {
        struct record *record = &records[vertex_at[header.round]];
        header.parent_digests[0] = refs[header.round - 1].digest;
        record->kind = CR_LOG_VERTEX;
        record->count = cr_vertex_encode_head(&header, CR_ALG_MLDSA44, signature, sizeof signature,
                                              record->bytes, sizeof record->bytes);
        refs[header.round] = (struct cr_ref){
            header.round, 0, cr_header_digest(record->bytes, cr_header_bytes(&header))};
    }
    for (uint32_t index = 1; index <= COMMITS; index++) {
        struct record *record = &records[commit_at[index]];
        const struct cr_commit commit = {.index = index,
                                         .epoch = 1,
                                         .row = CR_ROW_CLASSIC,
                                         .leader_round = index,
                                         .leaders_count = 1,
                                         .leaders = &refs[index],
                                         .vertices_count = 1,
                                         .vertices = &refs[index]};
        record->kind = CR_LOG_COMMIT;
        record->count = cr_commit_record_encode(&(struct cr_commit_record){.scan.sequence = 1},
                                                &commit, record->bytes, sizeof record->bytes);
    }
    return 0;
}

/* ---- the parts around it ---- */

void cr_host_step(struct cr_host *h, struct cr_event *event)
{
    (void)h;
    if (event->kind != CR_EVENT_RESTORE_VERTEX || !event->committed) return;
    const uint32_t round = event->vertex.header->round;
    committed |= 1u << round;
    if (!is_lost(vertex_at[round + 1]))
        assert_true(cr_hash_equal(&event->vertex.digest, &refs[round].digest));
}

void cr_host_note_position(struct cr_host *h, uint32_t round,
                           const struct cr_log_position *position)
{
    h->first_of_round[round] = *position;
}

void cr_drafts_restore(struct cr_host *h, const struct cr_event_vertex *vertex)
{
    (void)h, (void)vertex;
    fail();
}

enum cr_err cr_host_begin_epoch(struct cr_host *h, struct cr_host_failure *failure)
{
    (void)failure;
    memset(h->first_of_round, 0, sizeof h->first_of_round);
    return CR_OK;
}

enum cr_err cr_host_retire_round(struct cr_host *h, uint32_t round, struct cr_host_failure *failure)
{
    (void)h, (void)round, (void)failure;
    fail();
    return CR_OK;
}

static enum cr_err next(void *context, struct cr_log_position *position, enum cr_log_kind *kind,
                        uint8_t *buffer, size_t buffer_bytes, size_t *count)
{
    (void)context, (void)buffer_bytes;
    if (position->sequence >= END) return CR_ERR_NOT_FOUND;
    if (is_lost(position->sequence)) return CR_ERR_CHECKSUM;
    const struct record *record = &records[position->sequence++];
    *kind = record->kind;
    *count = record->count;
    memcpy(buffer, record->bytes, record->count);
    return CR_OK;
}

static bool skip_hole(void *context, struct cr_log_position *position)
{
    (void)context;
    while (is_lost(position->sequence))
        position->sequence++;
    return true;
}

static enum cr_err succeed(void *context)
{
    (void)context;
    return CR_OK;
}

static bool find_commit(void *context, uint64_t index, struct cr_commit_place *out)
{
    (void)context;
    *out = (struct cr_commit_place){.position.sequence = commit_at[index]};
    return true;
}

static bool find_vertex(void *context, const struct cr_hash *digest, struct cr_log_position *out)
{
    (void)context, (void)out;
    for (uint32_t round = 1; round <= COMMITS; round++)
        if (cr_hash_equal(digest, &refs[round].digest)) return true;
    return false;
}

static const struct cr_ledger_head *head(void *context)
{
    static const struct cr_ledger_head executed = {.index = COMMITS};
    (void)context;
    return &executed;
}

static bool go_on(void *context, uint64_t replayed, const struct cr_log_position *position)
{
    (void)context, (void)position;
    return replayed == 0;
}

static uint32_t restore(void *context, const struct cr_vertex *vertex, uint32_t vertex_bytes,
                        const struct cr_log_position *position)
{
    (void)context, (void)vertex_bytes, (void)position;
    return vertex->header.round;
}

/* A core that starts has all committed vertices, and the next start will find them, too. */
static bool starts(uint32_t members, struct cr_guard_record guard)
{
    static const uint64_t stakes[] = {1, 1};
    const size_t bytes = cr_host_recovery_bytes();
    static void *memory;
    struct cr_host_failure failure;
    struct cr_arena arena;
    if (!memory) memory = aligned_alloc(64, bytes);
    assert_non_null(memory);
    cr_arena_init(&arena, memory, bytes);
    assert_int_equal(cr_committee_init(&host.view.committee, &refs[0].digest, 1, stakes, members),
                     CR_OK);
    host.view.epoch.number = 1;
    host.config.guard = guard;
    host.io = (struct cr_host_io){.head = head, .go_on = go_on, .restore = restore};
    host.io.log = (struct cr_log_reader){.next = next,
                                         .skip = skip_hole,
                                         .begin = succeed,
                                         .end = succeed,
                                         .find_commit = find_commit,
                                         .find_vertex = find_vertex};
    committed = 0;
    if (cr_host_recover(&host, &arena, &failure) != CR_OK) return false;
    assert_int_equal(host.start_round, ROUNDS);
    for (uint32_t round = 1; round <= COMMITS; round++) {
        assert_true(committed >> round & 1);
        assert_in_range(host.first_of_round[round].sequence, 1, vertex_at[round]);
    }
    return true;
}

/* ---- tests ---- */

static const struct cr_guard_record newest = {.epoch = 1, .round = ROUNDS, .log_sequence = C3};

static void a_lone_member_needs_its_last_leader_and_all_after_it(void **state)
{
    (void)state;
    const uint32_t needed = 1 << V3 | 1 << V4 | 1 << V5 | 1 << C3;
    for (lost = 0; lost < 1 << END; lost += 2)
        assert_int_equal(starts(1, newest), (lost & needed) == 0);
}

static void other_members_need_all_that_may_be_committed(void **state)
{
    (void)state;
    const uint32_t old_commits = 1 << C1 | 1 << C2;
    for (lost = 0; lost < 1 << END; lost += 2)
        assert_int_equal(starts(2, newest), (lost & ~old_commits) == 0 || lost == 1 << V4);
}

/* Goal: no round is signed twice, although the guard may be one round behind the log. */
static void a_hole_behind_the_guard_may_hide_a_vertex(void **state)
{
    (void)state;
    lost = 1 << V5;
    assert_false(starts(1, (struct cr_guard_record){.epoch = 1, .round = 4, .log_sequence = V4}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_lone_member_needs_its_last_leader_and_all_after_it),
        cmocka_unit_test(other_members_need_all_that_may_be_committed),
        cmocka_unit_test(a_hole_behind_the_guard_may_hide_a_vertex),
    };
    return cmocka_run_group_tests(tests, make_log, NULL);
}
