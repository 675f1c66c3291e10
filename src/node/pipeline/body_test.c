/* SPDX-License-Identifier: Apache-2.0 */
/* The cache of vertices. Set up: memory for two vertices, and a log that the test writes and syncs
 * itself. */
#include "node/pipeline/body.h"

#include "store/testing.h"
#include "wire/message.h"

enum { VERTEX = 1000, PAYLOAD = 900, BLOCK = 1 + VERTEX, BODIES = 8 };

static struct cr_log *chain_log;
static struct cr_bodies bodies;
static struct cr_store_failure failure;

static int set_up(void **state)
{
    static const struct cr_hash id = {{7}};
    (void)state;
    test_root_make();
    assert_int_equal(cr_log_open(path_of("log").text, &id, 0, &chain_log, &failure), CR_OK);
    assert_true(cr_bodies_init(&bodies, BODIES, UINT64_C(2) * BLOCK, chain_log));
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    cr_bodies_deinit(&bodies);
    cr_log_close(chain_log);
    remove_tree(test_root);
    return 0;
}

static uint32_t new_body(uint8_t fill)
{
    const struct cr_vertex vertex = {.header = {.payload_bytes = PAYLOAD, .payload_count = 1}};
    const uint32_t handle = cr_body_new(&bodies, BLOCK);
    assert_int_not_equal(handle, CR_BODY_NONE);
    struct cr_body *body = cr_body_get(&bodies, handle);
    memset(body->block->bytes, fill, BLOCK);
    body->block->bytes[0] = CR_MESSAGE_VERTEX;
    cr_body_describe(body, &vertex);
    return handle;
}

static void write_to_log(uint32_t handle)
{
    const struct cr_net_block *block = cr_body_get(&bodies, handle)->block;
    struct cr_log_position position;
    assert_int_equal(cr_log_append(chain_log, CR_LOG_VERTEX, cr_block_vertex(block), VERTEX, NULL,
                                   0, &position, &failure),
                     CR_OK);
    cr_body_logged(&bodies, handle, &position);
}

static void assert_reads(uint32_t handle, uint8_t fill)
{
    struct cr_net_block *block = cr_body_read(&bodies, handle);
    assert_non_null(block);
    assert_int_equal(block->bytes_count, BLOCK);
    assert_int_equal(block->bytes[0], CR_MESSAGE_VERTEX);
    assert_int_equal(block->bytes[1], fill);
    assert_int_equal(block->bytes[VERTEX], fill);
    cr_net_block_give(block);
}

/* Must hold: only durable vertices are evicted, and reading them again returns the same bytes. */
static void room_comes_from_what_is_durable(void **state)
{
    (void)state;
    const uint32_t first = new_body(1), second = new_body(2);
    assert_false(cr_bodies_have_room(&bodies, BLOCK));
    write_to_log(first);
    assert_false(cr_bodies_have_room(&bodies, BLOCK)); /* written, but not synced */
    assert_non_null(cr_body_get(&bodies, first)->block);
    assert_int_equal(cr_log_sync(chain_log, &failure), CR_OK);
    assert_true(cr_bodies_have_room(&bodies, BLOCK));
    assert_null(cr_body_get(&bodies, first)->block);
    assert_non_null(cr_body_get(&bodies, second)->block);
    assert_reads(first, 1);
    assert_reads(second, 2);
    assert_int_equal(bodies.reads_total, 1);
}

/* Must hold: an own vertex fits into a full cache, and later its excess is evicted first. */
static void own_vertices_always_fit(void **state)
{
    (void)state;
    const uint32_t peers[] = {new_body(1), new_body(2)};
    assert_false(cr_bodies_have_room(&bodies, BLOCK));
    const uint32_t own = new_body(3);
    assert_int_equal(bodies.bytes_used, 3 * BLOCK);
    write_to_log(own);
    assert_int_equal(cr_log_sync(chain_log, &failure), CR_OK);
    assert_false(cr_bodies_have_room(&bodies, BLOCK));
    assert_int_equal(bodies.bytes_used, 2 * BLOCK);
    assert_reads(own, 3);
    assert_int_equal(bodies.bytes_used, 2 * BLOCK); /* read without a place in the full cache */
    cr_body_give(&bodies, peers[0]);
    assert_true(cr_bodies_have_room(&bodies, BLOCK));
}

/* Must hold: blocks that workers read are not evicted. */
static void bytes_stay_while_they_are_verified(void **state)
{
    (void)state;
    const uint32_t first = new_body(1), second = new_body(2);
    cr_body_get(&bodies, first)->verifying = true;
    write_to_log(first);
    assert_int_equal(cr_log_sync(chain_log, &failure), CR_OK);
    assert_false(cr_bodies_have_room(&bodies, BLOCK));
    cr_body_verified(&bodies, first);
    assert_true(cr_bodies_have_room(&bodies, BLOCK));
    assert_reads(first, 1);
    assert_reads(second, 2);
}

/* Must hold: a start allocates no blocks for vertices in the log; they are read when needed. */
static void logged_bodies_begin_without_bytes(void **state)
{
    (void)state;
    const struct cr_vertex vertex = {.header = {.payload_bytes = PAYLOAD, .payload_count = 1}};
    const uint32_t before = new_body(5);
    write_to_log(before);
    assert_int_equal(cr_log_sync(chain_log, &failure), CR_OK);
    const struct cr_log_position position = cr_body_get(&bodies, before)->position;
    cr_body_give(&bodies, before);
    assert_int_equal(bodies.bytes_used, 0);
    const uint32_t again = cr_body_new_logged(&bodies, &vertex, VERTEX, &position);
    assert_int_equal(bodies.bytes_used, 0);
    assert_reads(again, 5);
}

/* Workers may still read the payload when the core gives it up. */
static void a_head_stays_without_its_payload(void **state)
{
    (void)state;
    const uint32_t handle = new_body(3);
    struct cr_body *body = cr_body_get(&bodies, handle);
    body->verifying = true;
    cr_body_strip(&bodies, handle);
    assert_int_equal(body->block->bytes_count, BLOCK);
    cr_body_verified(&bodies, handle);
    assert_int_equal(body->block->bytes_count, BLOCK - PAYLOAD);
    assert_int_equal(body->block->bytes[BLOCK - PAYLOAD - 1], 3);
    assert_int_equal(bodies.bytes_used, 0);
    cr_body_give(&bodies, handle);
    assert_int_equal(bodies.bytes_used, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(room_comes_from_what_is_durable, set_up, tear_down),
        cmocka_unit_test_setup_teardown(own_vertices_always_fit, set_up, tear_down),
        cmocka_unit_test_setup_teardown(bytes_stay_while_they_are_verified, set_up, tear_down),
        cmocka_unit_test_setup_teardown(logged_bodies_begin_without_bytes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_head_stays_without_its_payload, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
