/* SPDX-License-Identifier: Apache-2.0 */
/* What a peer gets that requests old commits, and what is in none of them. */
#include "host/range_server.h"

#include "core/range.h"
#include "node/peers/log_source.h"
#include "node/testing/ranges_sample.h"
#include "wire/payload.h"

static struct cr_log_source source;
static struct cr_range_server *ranges;
static void *memory;
static struct cr_message said;
static uint8_t frame[CR_FRAME_BYTES_MAX];

static int set_up(void **state)
{
    (void)state;
    open_chain();
    static const struct cr_range_limits limits = {.answer_bytes = CR_SYNC_BYTES_MAX,
                                                  .record_bytes = CR_SYNC_RECORD_BYTES_MAX};
    struct cr_arena arena;
    source.log = chain_log;
    assert_int_equal(cr_state_reader_open(db, &source.reader), CR_OK);
    const struct cr_log_reader reader = cr_log_source_reader(&source);
    cr_arena_init_measure(&arena);
    assert_null(cr_range_server_init(&arena, &reader, &limits));
    memory = aligned_alloc(64, arena.bytes_used);
    cr_arena_init(&arena, memory, arena.bytes_used);
    ranges = cr_range_server_init(&arena, &reader, &limits);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    cr_state_reader_close(source.reader);
    free(memory);
    close_chain();
    return 0;
}

static void ask(uint64_t from, uint64_t to, uint32_t skip)
{
    const struct cr_message asked = {
        .type = CR_MESSAGE_SYNC, .from_commit = from, .to_commit = to, .skip = skip};
    const struct cr_message answer = cr_range_server_answer(ranges, &asked);
    const size_t count = cr_message_bytes(&answer);
    assert_true(count <= sizeof frame);
    cr_message_encode(&answer, frame, count);
    assert_int_equal(cr_message_decode(frame, count, &said), CR_OK);
    assert_true(said.type == CR_MESSAGE_RANGE && said.from_commit == from && said.skip == skip);
}

static struct cr_hash digest_of_answered(uint32_t i)
{
    static struct cr_vertex vertex;
    struct cr_payload vertices = cr_payload_begin(said.range, said.range_bytes, said.range_count);
    const uint8_t *bytes = NULL;
    uint32_t count = 0;
    for (uint32_t k = 0; k <= i; k++)
        assert_true(cr_payload_next(&vertices, &bytes, &count));
    assert_int_equal(cr_vertex_decode(bytes, count, &vertex), CR_OK);
    return vertex.digest;
}

/* Goal: commits come with their records and their vertices, in order, and agree with themselves. */
static void commits_are_served(void **state)
{
    (void)state;
    static struct cr_vertex scratch;
    static struct cr_claim claim;
    ask(1, 9, 0);
    assert_int_equal(said.to_commit, 2);
    assert_int_equal(said.range_count, 3);
    assert_true(cr_range_check(&said, CR_SYNC_RECORD_BYTES_MAX, &scratch, &claim));
    assert_int_equal(claim.count, 2);
    for (uint32_t i = 0; i < 3; i++) {
        const struct cr_hash digest = digest_of_answered(i);
        assert_true(cr_hash_equal(&digest, &refs[FIRST + i].digest));
    }
    ask(3, 9, 0);
    assert_true(cr_range_is_refusal(&said));
}

/* Goal: the leftovers of a commit are what was accepted before it was made, above the horizon of
 * the one before, in its epoch, and in no commit; each once. */
static void leftovers_are_served(void **state)
{
    (void)state;
    ask(2, 1, 0);
    assert_int_equal(said.range_count, 1);
    assert_int_equal(said.records_count, 0);
    assert_true(said.to_commit < said.from_commit);
    const struct cr_hash digest = digest_of_answered(0);
    assert_true(cr_hash_equal(&digest, &refs[LEFT].digest));
    ask(2, 1, 1);
    assert_true(cr_range_is_refusal(&said));
    ask(2, 1, UINT32_MAX);
    assert_true(cr_range_is_refusal(&said));
    ask(3, 2, 0); /* not made here */
    assert_true(cr_range_is_refusal(&said));
    ask(UINT64_MAX, UINT64_MAX - 1, 0);
    assert_true(cr_range_is_refusal(&said));
}

/* Goal: what a request skips is not read with its payload. */
static void skipped_payloads_are_not_read(void **state)
{
    (void)state;
    ask(2, 1, 0);
    assert_true(ranges->bytes_read > PAYLOAD);
    ranges->bytes_read = 0;
    ask(2, 1, UINT32_MAX);
    assert_true(ranges->bytes_read > 0 && ranges->bytes_read < PAYLOAD);
}

/* Goal: a vertex comes as it lies in the log; of anything else there is no answer. */
static void single_vertices_are_served(void **state)
{
    (void)state;
    static struct cr_vertex vertex;
    assert_true(cr_range_server_vertex(ranges, &at[LEFT], &said));
    assert_int_equal(said.type, CR_MESSAGE_VERTEX);
    assert_int_equal(cr_vertex_decode(said.vertex, said.vertex_bytes, &vertex), CR_OK);
    assert_true(cr_hash_equal(&vertex.digest, &refs[LEFT].digest));
    assert_false(cr_range_server_vertex(ranges, &commit_at[1], &said));
    assert_false(
        cr_range_server_vertex(ranges, &(struct cr_log_position){.sequence = 1000}, &said));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(commits_are_served, set_up, tear_down),
        cmocka_unit_test_setup_teardown(leftovers_are_served, set_up, tear_down),
        cmocka_unit_test_setup_teardown(skipped_payloads_are_not_read, set_up, tear_down),
        cmocka_unit_test_setup_teardown(single_vertices_are_served, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
