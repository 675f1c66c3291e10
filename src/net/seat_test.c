/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: a member that names the transport key or address of another validator does not disturb that
 * validator. Method: a mesh in which the hostile seat runs no node; the others are told what it has
 * named. */
#include "net/testing/mesh.h"

enum { SEATS = 4, NAMES_KEY = 1, NAMES_LATER_KEY = 2, NAMES_ADDRESS = 4 };

static uint32_t hostile;

static void set_address(struct cr_net_peer *peer, const struct cr_net_peer *other)
{
    peer->address = other->address;
    peer->address_bytes = other->address_bytes;
}

/* Opens all nodes but the hostile one. None of them has run yet. */
static void open_honest(uint32_t count, uint32_t victim, uint32_t named)
{
    static const size_t sizes[] = {1, 1000};
    for (uint32_t i = 0; i < count; i++) {
        struct node *node = &world.nodes[i];
        node->sizes = sizes;
        node->sizes_count = CR_COUNT_OF(sizes);
        if (named & NAMES_KEY) node->peers[hostile].key = &world.publics[victim];
        if (named & NAMES_LATER_KEY) node->peers[hostile].later_key = &world.publics[victim];
        if (i != hostile) open_node(node);
    }
    for (uint32_t i = 0; (named & NAMES_ADDRESS) && i < count; i++)
        set_address(&world.nodes[i].peers[hostile], &world.nodes[i].peers[victim]);
}

static bool honest_are_up(void)
{
    for (uint32_t i = 0; i < world.nodes_count; i++)
        for (uint32_t j = 0; j < world.nodes_count; j++)
            if (i != j && i != hostile && j != hostile && !world.nodes[i].up[j]) return false;
    return true;
}

/* Each pair of honest nodes has had one connection, which carries frames under the right seats. */
static void expect_undisturbed(void)
{
    for (uint32_t i = 0; i < world.nodes_count; i++) {
        struct node *node = &world.nodes[i];
        for (uint32_t j = 0; i != hostile && j < world.nodes_count; j++) {
            const bool is_peer = j != i && j != hostile;
            assert_int_equal(node->ups[j], is_peer);
            assert_int_equal(node->downs[j], 0);
            if (is_peer) assert_int_equal(send_next(node, j, CR_NET_CONSENSUS), CR_OK);
        }
    }
    run_until(all_received, "frames arrive");
}

static uint64_t handshakes_bad(uint32_t index)
{
    struct cr_net_stats stats;
    cr_net_stats(world.nodes[index].net, &stats);
    return stats.handshakes_bad;
}

/* Every pair of seats. With the address, a victim below the hostile seat dials itself. */
static void copied_keys_and_addresses_disturb_nobody(void **state)
{
    static const uint32_t kinds[] = {NAMES_KEY | NAMES_ADDRESS, NAMES_LATER_KEY | NAMES_ADDRESS,
                                     NAMES_ADDRESS};
    (void)state;
    for (uint32_t i = 0; i < CR_COUNT_OF(kinds) * SEATS * SEATS; i++) {
        const uint32_t victim = i / SEATS % SEATS;
        hostile = i % SEATS;
        if (victim == hostile) continue;
        prepare(SEATS);
        open_honest(SEATS, victim, kinds[i / SEATS / SEATS]);
        run_until(honest_are_up, "the honest nodes connect");
        run_for(400);
        expect_undisturbed();
    }
    stop();
}

/* The address of the hostile seat is a relay to the victim, so it is dialled again and again. */
static void a_dial_for_another_seat_replaces_no_connection(void **state)
{
    (void)state;
    hostile = 2;
    prepare(3);
    open_honest(3, 1, NAMES_KEY);
    struct cr_net_peer *peers = world.nodes[0].peers;
    const struct cr_net_peer direct = peers[1];
    open_line();
    set_address(&peers[hostile], &peers[1]);
    set_address(&peers[1], &direct);
    run_for(5000);
    assert_true(handshakes_bad(0) >= 3);
    assert_non_null(strstr(world.nodes[0].reports, "'gamma'"));
    expect_undisturbed();
    stop();
}

/* The victim has dialled one node and was dialled by another. Neither costs it more handshakes. */
static void the_address_of_a_connected_validator_is_not_dialled(void **state)
{
    (void)state;
    hostile = 3;
    prepare(SEATS);
    open_honest(SEATS, 1, NAMES_KEY);
    run_until(honest_are_up, "the honest nodes connect");
    for (uint32_t i = 0; i <= 2; i += 2)
        set_address(&world.nodes[i].peers[hostile], &world.nodes[i].peers[1]);
    run_for(3000);
    assert_int_equal(handshakes_bad(0) + handshakes_bad(1) + handshakes_bad(2), 0);
    expect_undisturbed();
    stop();
}

/* Node 0 dials node 3 and shows its own key. Its hello claims a seat with another key, one that
 * must not dial the receiver, one that the receiver does not have, or none. */
static void a_claim_of_a_wrong_seat_is_refused(void **state)
{
    static const struct {
        uint32_t claimed, receiver_seat, receiver_seats;
    } cases[] = {{1, 3, SEATS}, {3, 3, SEATS}, {2, CR_NET_NOBODY, 2}, {CR_NET_NOBODY, 3, SEATS}};
    struct node *dialler = &world.nodes[0], *receiver = &world.nodes[3];
    (void)state;
    for (uint32_t i = 0; i < 2 * CR_COUNT_OF(cases); i++) {
        prepare(SEATS);
        receiver->peers[i % 2 == 0 ? 2 : 0].later_key = &world.publics[0]; /* shared, or not */
        receiver->peers[3].later_key = &world.publics[0];
        receiver->config.self = cases[i / 2].receiver_seat;
        receiver->config.peers_count = cases[i / 2].receiver_seats;
        open_node(dialler);
        open_node(receiver);
        turn(0);
        cr_net_extend(dialler->net, SEATS, cases[i / 2].claimed);
        run_for(300);
        assert_non_null(strstr(receiver->reports, "it calls itself validator"));
        for (uint32_t seat = 0; seat < SEATS; seat++)
            assert_int_equal(receiver->ups[seat], 0);
    }
    stop();
}

static bool has_2_written_its_hello(void)
{
    struct cr_net_stats stats;
    cr_net_stats(world.nodes[2].net, &stats);
    return stats.classes[CR_NET_CONSENSUS].bytes_out > 0;
}

/* Node 1 dials node 2 with a key that seat 0 has, too. Returns while node 2 awaits the hello. */
static void begin_ambiguous_dial(void)
{
    hostile = 0;
    prepare(3);
    open_honest(3, 1, NAMES_KEY);
    run_until(has_2_written_its_hello, "the handshake ends");
    assert_false(world.nodes[2].up[1]);
}

/* The hostile member gives up the key during the handshake, and is cut off. */
static void the_fate_of_the_hostile_seat_does_not_spread(void **state)
{
    struct node *receiver = &world.nodes[2];
    (void)state;
    begin_ambiguous_dial();
    receiver->peers[hostile].key = &world.publics[hostile];
    cr_net_drop_replaced_keys(receiver->net);
    run_for(100);
    expect_undisturbed();

    prepare(3);
    open_honest(3, 1, NAMES_KEY);
    receiver->records.items[hostile].score.cut_until_us = UINT64_MAX;
    run_for(100);
    expect_undisturbed();
    stop();
}

/* The key of the dialler is replaced between the handshake and the hello. */
static void a_replaced_key_does_not_pass_as_a_shared_one(void **state)
{
    struct node *receiver = &world.nodes[2];
    (void)state;
    begin_ambiguous_dial();
    receiver->peers[1].key = &world.publics[NODES_MAX];
    cr_net_drop_replaced_keys(receiver->net);
    run_for(500);
    assert_int_equal(receiver->ups[0] + receiver->ups[1], 0);
    stop();
}

static void send_when_up(void *context, uint32_t peer, bool up, const char *reason)
{
    on_peer(context, peer, up, reason);
    if (up) assert_int_equal(send_next(context, peer, CR_NET_CONSENSUS), CR_OK);
}

/* The dialler is cut off, and a frame follows its hello in the same packet. If its key is not
 * shared, it does not even get a hello. */
static void a_seat_that_is_cut_off_delivers_no_frame(void **state)
{
    struct node *dialler = &world.nodes[1], *receiver = &world.nodes[2];
    (void)state;
    hostile = 0;
    for (uint32_t named = 0; named <= NAMES_KEY; named++) {
        prepare(3);
        dialler->config.callbacks.on_peer = send_when_up;
        open_honest(3, 1, named);
        receiver->records.items[1].score.cut_until_us = UINT64_MAX;
        run_for(500);
        assert_non_null(strstr(receiver->reports, "cut off"));
        assert_int_equal(receiver->ups[1] + receiver->received[1][CR_NET_CONSENSUS], 0);
        assert_int_equal(dialler->ups[2] > 0, named == NAMES_KEY);
    }
    stop();
}

/* Node 0 dials the victim, which does not know its seat, for both seats with its key. */
static void start_seatless(uint32_t victim)
{
    hostile = 3 - victim;
    prepare(3);
    world.nodes[victim].config.self = CR_NET_NOBODY;
    open_honest(3, victim, NAMES_KEY | NAMES_ADDRESS);
}

/* Its connection is not replaced with each dial, and no seat keeps it for ever. */
static void seats_take_turns_with_a_seatless_node(void **state)
{
    const struct node *dialler = &world.nodes[0];
    (void)state;
    start_seatless(2);
    run_for(9000);
    assert_int_equal(world.nodes[2].ups[0], 1);
    run_for(5000);
    assert_int_equal(world.nodes[2].ups[0], 2);
    assert_true(dialler->ups[1] == 1 && dialler->ups[2] == 1);
    stop();
}

/* The dial for the hostile seat comes first. */
static void a_node_that_learns_its_seat_is_connected_under_it(void **state)
{
    struct node *dialler = &world.nodes[0];
    (void)state;
    for (uint32_t victim = 1; victim <= 2; victim++) {
        start_seatless(victim);
        dialler->records.items[victim].dial_us = now_us + 200 * UINT64_C(1000);
        run_for(100);
        assert_true(dialler->up[hostile]);
        cr_net_extend(world.nodes[victim].net, 3, victim);
        run_for(50);
        assert_false(dialler->up[hostile]);
        run_until(honest_are_up, "it is connected under its seat");
        const uint32_t ups = dialler->ups[victim];
        cr_net_extend(world.nodes[victim].net, 3, victim); /* as each epoch does */
        run_for(3000);
        assert_true(dialler->ups[victim] == ups && dialler->ups[hostile] == 1 && honest_are_up());
    }
    stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(copied_keys_and_addresses_disturb_nobody),
        cmocka_unit_test(a_dial_for_another_seat_replaces_no_connection),
        cmocka_unit_test(the_address_of_a_connected_validator_is_not_dialled),
        cmocka_unit_test(a_claim_of_a_wrong_seat_is_refused),
        cmocka_unit_test(the_fate_of_the_hostile_seat_does_not_spread),
        cmocka_unit_test(a_replaced_key_does_not_pass_as_a_shared_one),
        cmocka_unit_test(a_seat_that_is_cut_off_delivers_no_frame),
        cmocka_unit_test(seats_take_turns_with_a_seatless_node),
        cmocka_unit_test(a_node_that_learns_its_seat_is_connected_under_it),
    };
    return cmocka_run_group_tests(tests, make_keys, free_keys);
}
