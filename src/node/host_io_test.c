/* SPDX-License-Identifier: Apache-2.0 */
/* On which streams vertices travel. Set up: the test is the network, with one lossy path. */
#include "base/testing/unit.h"

#include "node/node_internal.h"

enum { SELF, SOUND, LOSSY, PEERS };
enum { CONSENSUS = 1 << CR_NET_CONSENSUS, FETCH = 1 << CR_NET_FETCH, SYNC = 1 << CR_NET_SYNC };

static uint32_t streams[PEERS];

enum cr_err note_send(struct cr_net *net, uint32_t peer, enum cr_net_class class,
                      struct cr_net_block *block) __asm__("__wrap_cr_net_send");
void tell_loss(const struct cr_net *net, uint32_t peer,
               struct cr_net_peer_stats *out) __asm__("__wrap_cr_net_peer_stats");

enum cr_err note_send(struct cr_net *net, uint32_t peer, enum cr_net_class class,
                      struct cr_net_block *block)
{
    (void)net, (void)block;
    streams[peer] += 1u << class;
    return CR_OK;
}

void tell_loss(const struct cr_net *net, uint32_t peer, struct cr_net_peer_stats *out)
{
    (void)net;
    *out = (struct cr_net_peer_stats){.up = true, .is_lossy = peer == LOSSY};
}

static void assert_streams(size_t bytes, uint32_t if_lossy, uint32_t if_requested)
{
    static struct cr_host_view view = {.self = SELF, .committee.validators_count = PEERS};
    static struct cr_node node;
    node.view = &view;
    cr_authors_add(&view.up, SOUND);
    cr_authors_add(&view.up, LOSSY);
    assert_true(cr_bodies_init(&node.bodies, 1, bytes, NULL));
    const struct cr_host_io io = cr_node_host_io(&node);
    const uint32_t body = cr_body_new(&node.bodies, bytes);

    memset(streams, 0, sizeof streams);
    io.broadcast(&node, body);
    assert_int_equal(streams[SOUND], CONSENSUS);
    assert_int_equal(streams[LOSSY], if_lossy);
    streams[SOUND] = 0;
    assert_int_equal(io.send_vertex(&node, SOUND, body), bytes);
    assert_int_equal(streams[SOUND], if_requested);
    cr_bodies_deinit(&node.bodies);
}

static void a_small_vertex_goes_twice_over_a_lossy_path(void **state)
{
    (void)state;
    assert_streams(CR_NET_SMALL_BYTES, CONSENSUS | FETCH, FETCH);
}

static void a_large_vertex_stays_off_the_stream_of_small_ones(void **state)
{
    (void)state;
    assert_streams(CR_NET_SMALL_BYTES + 1, CONSENSUS, SYNC);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_small_vertex_goes_twice_over_a_lossy_path),
        cmocka_unit_test(a_large_vertex_stays_off_the_stream_of_small_ones),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
