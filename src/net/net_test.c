/* SPDX-License-Identifier: Apache-2.0 */
#include "net/testing/mesh.h"

/* Goal: every size arrives whole and in order, both ways, in all classes, in a mesh of four. */
static void frames_of_all_sizes_arrive(void **state)
{
    (void)state;
    start(4);
    const uint64_t ms = run_until(all_up, "mesh is up");
    exchange(2);
    struct cr_net_stats stats;
    struct cr_net_peer_stats peer;
    cr_net_stats(world.nodes[0].net, &stats);
    cr_net_peer_stats(world.nodes[0].net, 1, &peer);
    printf("mesh of 4 up in %llu ms; gso %d, gro %d; %llu datagrams in %llu sends; rtt %llu us\n",
           (unsigned long long)ms, stats.gso, stats.gro, (unsigned long long)stats.datagrams_out,
           (unsigned long long)stats.syscalls_out, (unsigned long long)peer.rtt_us);
    assert_true(peer.up);
    assert_int_equal(peer.connects, 1);
    assert_int_equal(peer.frames_out, 1 + 2 * CR_COUNT_OF(sizes_all) * CR_NET_CLASSES);
    assert_int_equal(peer.frames_in, peer.frames_out);
    assert_int_equal(stats.handshakes_bad, 0);
    assert_string_equal(world.nodes[0].reports, "");
    stop();
}

/* Goal: the mesh comes up when more nodes dial from one host than are admitted without a Retry. */
static void many_dial_at_once(void **state)
{
    (void)state;
    static const size_t sizes[] = {1, 1000, 30000};
    prepare(8);
    for (uint32_t i = 0; i < 8; i++) {
        world.nodes[i].sizes = sizes;
        world.nodes[i].sizes_count = CR_COUNT_OF(sizes);
        open_node(&world.nodes[i]);
    }
    const uint64_t ms = run_until(all_up, "mesh is up");
    printf("mesh of 8 up in %llu ms\n", (unsigned long long)ms);
    exchange(1);
    stop();
}

/* Goal: frames also arrive without UDP_SEGMENT. */
static void frames_arrive_without_gso(void **state)
{
    (void)state;
    prepare(2);
    for (uint32_t i = 0; i < 2; i++) {
        world.nodes[i].config.gso = false;
        open_node(&world.nodes[i]);
    }
    run_until(all_up, "pair is up");
    exchange(1);
    struct cr_net_stats stats;
    cr_net_stats(world.nodes[0].net, &stats);
    assert_false(stats.gso);
    stop();
}

static uint64_t queued(uint32_t from, uint32_t to)
{
    struct cr_net_peer_stats stats;
    cr_net_peer_stats(world.nodes[from].net, to, &stats);
    return stats.queued_bytes;
}

/* Goal: a reader that refuses frames stops the sender, loses nothing and holds back no other class.
 * Method: fill the queue while the reader is closed; open it; all that was accepted arrives. */
static void back_pressure_stops_the_sender(void **state)
{
    (void)state;
    start(2);
    run_until(all_up, "pair is up");
    struct node *from = &world.nodes[0], *to = &world.nodes[1];
    to->closed = true;
    uint32_t full = 0;
    for (uint32_t k = 0; k < 4000; k++) {
        const enum cr_err err = send_next(from, 1, CR_NET_SYNC);
        assert_true(err == CR_OK || err == CR_ERR_FULL);
        if (err == CR_ERR_FULL) full++;
        if (k % 100 == 0) turn(1);
    }
    assert_true(full > 0);
    run_for(300);
    assert_in_range(queued(0, 1), CR_NET_QUEUE_BYTES_MAX / 2, CR_NET_QUEUE_BYTES_MAX);
    assert_int_equal(to->received[0][CR_NET_SYNC], 0);
    const uint64_t refused = to->refused;
    run_for(100);
    assert_int_equal(to->refused, refused); /* no new offer before cr_net_resume */
    struct cr_net_peer_stats stats;
    cr_net_peer_stats(from->net, 1, &stats);
    assert_int_equal(stats.refused_full, full);
    struct cr_net_stats all;
    cr_net_stats(from->net, &all);
    assert_int_equal(all.classes[CR_NET_SYNC].dropped_full, full);

    to->closed = false; /* now the consensus class passes, while sync still waits */
    const uint64_t sent = from->sent[1][CR_NET_SYNC];
    assert_int_equal(send_next(from, 1, CR_NET_CONSENSUS), CR_OK);
    run_for(100);
    assert_int_equal(to->received[0][CR_NET_CONSENSUS], 1);
    assert_int_equal(to->received[0][CR_NET_SYNC], 0);
    for (uint32_t k = 0; k < 50; k++) { /* opened and closed again and again */
        to->closed = k % 2 == 1;
        cr_net_resume(to->net, 0);
        turn(1);
    }
    to->closed = false;
    cr_net_resume(to->net, 0);
    run_until(all_received, "held frames arrive");
    assert_int_equal(to->received[0][CR_NET_SYNC], sent);
    run_for(100);
    assert_int_equal(queued(0, 1), 0);
    stop();
}

static bool is_reported_by_0(void)
{
    return world.nodes[0].reports[0] != 0;
}

static bool is_reported_by_1(void)
{
    return world.nodes[1].reports[0] != 0;
}

static uint64_t handshakes_bad(uint32_t index)
{
    struct cr_net_stats stats;
    cr_net_stats(world.nodes[index].net, &stats);
    return stats.handshakes_bad;
}

/* Goal: neither side accepts another key than the one it expects. Method: the others are told that
 * `liar` has a key which it does not have. */
static void try_wrong_key(uint32_t liar)
{
    prepare(2);
    world.nodes[1 - liar].peers[liar].key = &world.publics[NODES_MAX];
    open_node(&world.nodes[0]);
    open_node(&world.nodes[1]);
    run_until(liar == 1 ? is_reported_by_0 : is_reported_by_1, "the key is refused");
    run_for(300);
    assert_false(world.nodes[0].up[1]);
    assert_false(world.nodes[1].up[0]);
    assert_true(handshakes_bad(1 - liar) > 0);
    assert_non_null(strstr(world.nodes[1 - liar].reports, "shows a key"));
    stop();
}

static void wrong_keys_are_refused(void **state)
{
    (void)state;
    try_wrong_key(0);
    try_wrong_key(1);
}

/* Goal: a connection outlives a rotation until the other side drops it, and is back sooner than any
 * pause between two dials; the replaced key is refused from then on. */
static void try_rotation(uint32_t rotating)
{
    struct node *own = &world.nodes[rotating], *other = &world.nodes[1 - rotating];
    struct cr_net_failure failure;
    start(2);
    run_until(all_up, "they connect");
    other->peers[rotating].later_key = &world.publics[NODES_MAX];
    assert_int_equal(cr_net_use_key(own->net, world.keys[NODES_MAX], &failure), CR_OK);
    cr_net_drop_replaced_keys(other->net);
    run_for(1100);
    assert_int_equal(other->downs[rotating], 0);

    other->peers[rotating].key = other->peers[rotating].later_key;
    other->peers[rotating].later_key = NULL;
    cr_net_drop_replaced_keys(other->net);
    run_for(40);
    assert_int_equal(other->ups[rotating], 2);
    assert_true(all_up());

    assert_int_equal(cr_net_use_key(own->net, world.keys[rotating], &failure), CR_OK);
    cr_net_disconnect(other->net, rotating, "for a new handshake");
    run_until(rotating == 1 ? is_reported_by_0 : is_reported_by_1, "the end is reported");
    run_for(500);
    assert_int_equal(other->ups[rotating], 2);
    assert_true(handshakes_bad(1 - rotating) > 0);
    stop();
}

static void replaced_keys_are_dropped(void **state)
{
    (void)state;
    try_rotation(0);
    try_rotation(1);
}

static void expect_down_after(uint32_t ms, bool is_reachable)
{
    run_for(ms);
    for (uint32_t i = 0; i < 2; i++) {
        const struct node *node = &world.nodes[i];
        assert_false(node->up[1 - i]);
        assert_int_equal(cr_peer_is_reachable(&node->records.items[1 - i], now_us), is_reachable);
    }
}

/* Goal: neither side of a connection counts the other as lost while they renew it after a rotation.
 * Method: node 1 never shows its new key, so the renewal lasts beyond its two seconds. */
static void a_peer_stays_reachable_during_a_renewal(void **state)
{
    (void)state;
    start(2);
    run_until(all_up, "they connect");
    run_for(1100);
    cr_net_disconnect(world.nodes[0].net, 1, "no renewal");
    expect_down_after(20, false);

    run_until(all_up, "they connect again");
    run_for(1100);
    world.nodes[0].peers[1].key = &world.publics[NODES_MAX];
    cr_net_drop_replaced_keys(world.nodes[0].net);
    expect_down_after(20, true);
    expect_down_after(1800, true);
    expect_down_after(300, false);
    stop();
}

/* Goal: a peer cannot stay reachable by ending each new connection as if for a renewal. */
static void a_young_connection_is_not_renewed(void **state)
{
    (void)state;
    start(2);
    run_until(all_up, "they connect");
    world.nodes[0].peers[1].key = &world.publics[NODES_MAX];
    cr_net_drop_replaced_keys(world.nodes[0].net);
    expect_down_after(20, false);
    stop();
}

static bool both_reported(void)
{
    return is_reported_by_0() && is_reported_by_1();
}

/* Goal: nodes of different networks disconnect, and both report both genesis ids. */
static void another_genesis_is_refused(void **state)
{
    (void)state;
    prepare(2);
    world.nodes[1].config.genesis_id = other_genesis;
    open_node(&world.nodes[0]);
    open_node(&world.nodes[1]);
    run_until(both_reported, "the genesis is refused");
    char ours[2 * CR_HASH_BYTES + 1], theirs[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(genesis.bytes, CR_HASH_BYTES, ours);
    cr_hex_encode(other_genesis.bytes, CR_HASH_BYTES, theirs);
    for (uint32_t i = 0; i < 2; i++) {
        assert_non_null(strstr(world.nodes[i].reports, ours));
        assert_non_null(strstr(world.nodes[i].reports, theirs));
        assert_int_equal(world.nodes[i].ups[1 - i], 0);
    }
    assert_true(handshakes_bad(0) > 0 && handshakes_bad(1) > 0);
    printf("%s", world.nodes[0].reports);
    stop();
}

/* Goal: a configuration that cannot work is refused with a message. */
static void bad_configurations_are_refused(void **state)
{
    (void)state;
    prepare(2);
    struct cr_net_failure failure;
    struct cr_net *net = NULL;
    world.nodes[0].config.key = world.keys[1];
    assert_int_equal(cr_net_open(&world.nodes[0].config, &net, &failure), CR_ERR_CONFIG);
    assert_non_null(strstr(failure.text, "alpha"));
    open_node(&world.nodes[1]);
    world.nodes[0].config.key = world.keys[0];
    world.nodes[0].config.listen = world.nodes[1].config.listen;
    assert_int_equal(cr_net_open(&world.nodes[0].config, &net, &failure), CR_ERR_BUSY);
    assert_non_null(strstr(failure.text, "cannot bind 127.0.0.1:"));
    assert_null(net);
    stop();
}

static bool has_1_seen_0_down(void)
{
    return world.nodes[1].downs[0] > 0;
}

/* Goal: a node that is killed and started again is connected within about a second, whoever dials
 * and whether or not there is traffic. */
static void restart(uint32_t victim, bool traffic)
{
    start(2);
    run_until(all_up, "pair is up");
    exchange(1);
    kill_node(&world.nodes[victim]);
    run_for(50);
    open_node(&world.nodes[victim]);
    if (traffic) (void)send_next(&world.nodes[1 - victim], victim, CR_NET_CONSENSUS);
    const uint64_t down_ms = run_until(victim == 1 ? has_0_seen_1_down : has_1_seen_0_down, "down");
    const uint64_t up_ms = run_until(all_up, "up again");
    printf("restart of the %s, %s: down after %llu ms, up %llu ms later (%s)\n",
           victim == 0 ? "dialler" : "listener", traffic ? "traffic" : "idle",
           (unsigned long long)down_ms, (unsigned long long)up_ms, world.nodes[1 - victim].reason);
    assert_in_range(down_ms + up_ms, 0, 2500);
    exchange(1);
    stop();
}

static void killed_peers_come_back(void **state)
{
    (void)state;
    restart(0, false);
    restart(0, true);
    restart(1, false);
    restart(1, true);
}

/* Goal: a peer that stops without closing its connection is noticed. */
static void silence_is_noticed(void **state)
{
    (void)state;
    start(2);
    run_until(all_up, "pair is up");
    run_for(100);
    kill_node(&world.nodes[1]);
    assert_int_equal(send_next(&world.nodes[0], 1, CR_NET_CONSENSUS), CR_OK);
    const uint64_t ms = run_until(has_0_seen_1_down, "silence is noticed");
    printf("silence noticed after %llu ms (%s)\n", (unsigned long long)ms, world.nodes[0].reason);
    assert_in_range(ms, 1000, 3000);
    assert_int_equal(send_next(&world.nodes[0], 1, CR_NET_CONSENSUS), CR_ERR_UNAVAILABLE);
    struct cr_net_stats stats;
    cr_net_stats(world.nodes[0].net, &stats);
    assert_int_equal(stats.classes[CR_NET_CONSENSUS].dropped_down, 1);
    stop();
}

/* Goal: a node does not mistake its own pause for the peer's silence. Method: pause all nodes for
 * longer than the silence timeout while a frame is in flight. */
static void own_pause_is_no_silence(void **state)
{
    (void)state;
    start(2);
    run_until(all_up, "pair is up");
    run_for(100);
    assert_int_equal(send_next(&world.nodes[0], 1, CR_NET_CONSENSUS), CR_OK);
    cr_net_flush(world.nodes[0].net, now_us);
    now_us += 1700000;
    run_until(all_received, "the frame arrives");
    run_for(100);
    assert_int_equal(world.nodes[0].downs[1] + world.nodes[1].downs[0], 0);
    stop();
}

/* Goal: an orderly end is seen at once. */
static void goodbye_is_seen(void **state)
{
    (void)state;
    start(2);
    run_until(all_up, "pair is up");
    close_node(&world.nodes[1]);
    assert_in_range(run_until(has_0_seen_1_down, "goodbye"), 0, 500);
    stop();
}

/* Goal: a validator that breaks the protocol is cut off, and nothing else happens. Method: corrupt
 * the prefix of a frame that is already queued. */
static void bent_frames_cut_the_peer_off(void **state)
{
    (void)state;
    start(3);
    run_until(all_up, "mesh is up");
    struct cr_net_block *block = cr_net_block_new(100);
    assert_non_null(block);
    memset(block->bytes, 0, 100);
    assert_int_equal(cr_net_send(world.nodes[1].net, 0, CR_NET_FETCH, block), CR_OK);
    cr_store_le(block->prefix, CR_FRAME_BYTES_MAX + 1, CR_NET_PREFIX_BYTES);
    run_until(has_0_seen_1_down, "cut off");
    cr_net_block_give(block);
    assert_non_null(strstr(world.nodes[0].reason, "above the limit"));
    assert_non_null(strstr(world.nodes[0].reports, "'beta'"));
    assert_int_equal(world.nodes[0].downs[2] + world.nodes[2].downs[0], 0);
    run_until(all_up, "it may come back");
    assert_string_equal(world.nodes[1].reason, "it says that we have broken the protocol");
    exchange(1);
    stop();
}

/* Goal: stray datagrams of all kinds change nothing and are counted. Method: random bytes, with
 * first bytes that look like each type of packet, with versions and ids. */
static void garbage_is_harmless(void **state)
{
    (void)state;
    start(2);
    run_until(all_up, "pair is up");
    const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK, 0);
    assert_true(fd >= 0);
    struct cr_prng prng = cr_prng_stream(5, 0, 0);
    const struct sockaddr *to = (const struct sockaddr *)&world.nodes[1].config.listen;
    for (uint32_t k = 0; k < 6000; k++) {
        uint8_t bytes[1500];
        for (size_t i = 0; i < sizeof bytes; i++)
            bytes[i] = (uint8_t)cr_prng_next(&prng);
        if (k % 4 != 0) bytes[0] = (uint8_t)(0x40 | bytes[0] | (k % 4 == 1 ? 0x80 : 0));
        if (k % 3 == 0) memcpy(bytes + 1, "\0\0\0\1", 4);
        if (k % 5 == 0) memset(bytes + 1, 0, 4);
        if (k % 2 == 0) bytes[5] = 8 + bytes[5] % 13;
        if (k % 6 == 0) { /* an Initial that can be parsed */
            bytes[0] = 0xc0;
            memcpy(bytes + 1, "\0\0\0\1\10", 5);
            bytes[14] = 8, bytes[23] = 0;
            bytes[24] = 0x44, bytes[25] = 0x90;
        }
        const size_t count = k % 7 == 0 ? cr_prng_below(&prng, sizeof bytes) : sizeof bytes;
        (void)sendto(fd, bytes, count, 0, to, sizeof(struct sockaddr_in));
        if (k % 20 == 0) turn(0);
    }
    close(fd);
    run_for(50);
    struct cr_net_stats stats;
    cr_net_stats(world.nodes[1].net, &stats);
    printf("garbage: %llu bad datagrams of 6000, %llu bad handshakes\n",
           (unsigned long long)stats.datagrams_bad, (unsigned long long)stats.handshakes_bad);
    assert_true(stats.datagrams_bad > 3000);
    assert_int_equal(world.nodes[1].downs[0], 0);
    exchange(1);
    stop();
}

/* Goal: a mesh without traffic costs nothing worth mentioning. */
static void idle_is_cheap(void **state)
{
    (void)state;
    start(4);
    run_until(all_up, "mesh is up");
    run_for(500);
    struct timespec before, after;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &before);
    const uint64_t begin = now_us;
    uint32_t turns = 0;
    while (now_us < begin + 2000000) {
        turn(2000);
        turns++;
    }
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &after);
    const double ms = (double)(after.tv_sec - before.tv_sec) * 1e3 +
                      (double)(after.tv_nsec - before.tv_nsec) / 1e6;
    printf("idle mesh of 4: %.1f ms of CPU and %u turns in 2 s\n", ms, turns);
    /* About 300. On a busy machine the timers drift apart, so that each of some 750 heartbeats may
     * be sent in one turn and received in another. A loop that polls each millisecond has more. */
    assert_true(turns < 1600);
    assert_true(all_up());
    stop();
}

static bool none_up(void)
{
    return !world.nodes[0].up[1] && !world.nodes[1].up[0];
}

/* Goal: a peer that is cut off stays disconnected for the pause and then reconnects, whichever side
 * dials. Other peers are unaffected. */
static void cut_off_and_back(void **state)
{
    (void)state;
    start(3);
    run_until(all_up, "all up");
    for (uint32_t by = 0; by < 2; by++) {
        const uint64_t begin_us = now_us;
        const uint32_t downs = world.nodes[2].downs[0] + world.nodes[2].downs[1];
        world.nodes[by].records.items[1 - by].score.cut_until_us = begin_us + UINT64_C(1000000);
        cr_net_disconnect(world.nodes[by].net, 1 - by, "a test");
        assert_int_equal(send_next(&world.nodes[by], 1 - by, CR_NET_CONSENSUS), CR_ERR_UNAVAILABLE);
        run_until(none_up, "cut off");
        while (now_us < begin_us + UINT64_C(900000)) {
            turn(10);
            assert_false(world.nodes[by].up[1 - by]);
        }
        run_until(all_up, "back again");
        assert_true(now_us >= begin_us + UINT64_C(1000000));
        assert_int_equal(world.nodes[2].downs[0] + world.nodes[2].downs[1], downs);
    }
    stop();
}

/* Returns the milliseconds until node 0 suspects node 1, or `ms_max`. */
static uint64_t ms_until_suspicion(uint64_t ms_max)
{
    struct cr_peers *peers = &world.nodes[0].records;
    const uint64_t began_us = now_us;
    while (peers->items[1].suspicions_total == 0 && now_us < began_us + ms_max * 1000) {
        turn(1);
        cr_peers_run(peers, now_us);
    }
    return cr_min((now_us - began_us) / 1000, ms_max);
}

/* Goal: an idle connection feeds the failure detector. A pause of both nodes is not suspicious,
 * the death of one is. The time is virtual. */
static void heartbeats_end_with_the_peer(void **state)
{
    (void)state;
    start(2);
    run_until(all_up, "pair is up");
    cr_peers_connected(&world.nodes[0].records, 1, now_us);
    assert_int_equal(ms_until_suspicion(2000), 2000);
    now_us += 500000;
    assert_int_equal(ms_until_suspicion(200), 200);
    kill_node(&world.nodes[1]);
    assert_in_range(ms_until_suspicion(1000), 50, 100);
    stop();
}

/* Goal: a peer that restarts again and again is back at once each time, or a standby would replace
 * it. */
static void a_restarted_peer_is_dialled_at_once(void **state)
{
    (void)state;
    start(2);
    run_until(all_up, "pair is up");
    for (uint64_t down_ms = 0; down_ms < 4000; down_ms += down_ms < 100 ? 10 : 300) {
        run_for(50);
        kill_node(&world.nodes[1]);
        run_for(down_ms);
        open_node(&world.nodes[1]);
        assert_in_range(run_until(all_up, "pair is up again"), 0, 300);
    }
    stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_restarted_peer_is_dialled_at_once),
        cmocka_unit_test(heartbeats_end_with_the_peer),
        cmocka_unit_test(frames_of_all_sizes_arrive),
        cmocka_unit_test(frames_arrive_without_gso),
        cmocka_unit_test(many_dial_at_once),
        cmocka_unit_test(back_pressure_stops_the_sender),
        cmocka_unit_test(wrong_keys_are_refused),
        cmocka_unit_test(replaced_keys_are_dropped),
        cmocka_unit_test(a_peer_stays_reachable_during_a_renewal),
        cmocka_unit_test(a_young_connection_is_not_renewed),
        cmocka_unit_test(another_genesis_is_refused),
        cmocka_unit_test(bad_configurations_are_refused),
        cmocka_unit_test(killed_peers_come_back),
        cmocka_unit_test(silence_is_noticed),
        cmocka_unit_test(own_pause_is_no_silence),
        cmocka_unit_test(goodbye_is_seen),
        cmocka_unit_test(bent_frames_cut_the_peer_off),
        cmocka_unit_test(garbage_is_harmless),
        cmocka_unit_test(idle_is_cheap),
        cmocka_unit_test(cut_off_and_back),
    };
    return cmocka_run_group_tests(tests, make_keys, free_keys);
}
