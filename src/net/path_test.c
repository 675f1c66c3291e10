/* SPDX-License-Identifier: Apache-2.0 */
/* Tests faults of the path between two nodes, and between a node and its network card. */
#include "net/testing/mesh.h"

ssize_t real_sendmsg(int fd, const struct msghdr *message, int flags) __asm__("__real_sendmsg");
ssize_t wrap_sendmsg(int fd, const struct msghdr *message, int flags) __asm__("__wrap_sendmsg");
int real_sendmmsg(int fd, struct mmsghdr *messages, unsigned count,
                  int flags) __asm__("__real_sendmmsg");
int wrap_sendmmsg(int fd, struct mmsghdr *messages, unsigned count,
                  int flags) __asm__("__wrap_sendmmsg");

/* Fails one call in eight. When a connection's window is down to two datagrams, this is its loss
 * rate; at one in three the window would not recover for minutes. */
static bool is_time_for_fault(void)
{
    return fault.errno_now_and_then != 0 && cr_prng_below(&fault.prng, 8) == 0;
}

ssize_t wrap_sendmsg(int fd, const struct msghdr *message, int flags)
{
    errno = fault.segmented_errno;
    if (fault.segmented_errno != 0 && message->msg_controllen > 0) return -1;
    errno = fault.errno_now_and_then;
    if (is_time_for_fault()) return -1;
    errno = fault.errno_always;
    if (errno != 0) return -1;
    return real_sendmsg(fd, message, flags);
}

int wrap_sendmmsg(int fd, struct mmsghdr *messages, unsigned count, int flags)
{
    errno = fault.errno_now_and_then;
    if (is_time_for_fault()) return -1;
    errno = fault.errno_always;
    if (errno != 0) return -1;
    /* The kernel may take fewer than it is given. */
    const unsigned some = fault.errno_now_and_then == 0 || count < 2 ? count : count / 2;
    return real_sendmmsg(fd, messages, some, flags);
}

/* Goal: a dual-stack IPv6 socket reaches, and is reached from, an IPv4 one. */
static void both_families_meet(void **state)
{
    (void)state;
    for (uint32_t which = 0; which < 2; which++) {
        prepare(2);
        struct node *dual = &world.nodes[which];
        memset(&dual->config.listen, 0, sizeof dual->config.listen);
        const struct sockaddr_in6 any = {.sin6_family = AF_INET6};
        memcpy(&dual->config.listen, &any, sizeof any);
        dual->config.listen_bytes = sizeof any;
        open_node(dual);
        struct sockaddr_in6 bound;
        memcpy(&bound, &dual->config.listen, sizeof bound);
        open_node(&world.nodes[1 - which]);
        struct cr_net_peer *dialled = &world.nodes[1 - which].peers[which];
        set_loopback(&dialled->address, &dialled->address_bytes, bound.sin6_port);
        run_until(all_up, "pair is up");
        exchange(1);
        stop();
    }
}

/* Goal: a node that listens on all its addresses answers from the one that was dialled. Method: by
 * itself the kernel does not answer from 127.0.0.2. */
static void all_addresses_answer(void **state)
{
    (void)state;
    for (uint32_t ipv6 = 0; ipv6 < 2; ipv6++) {
        prepare(2);
        struct node *all = &world.nodes[1];
        const struct sockaddr_in any4 = {.sin_family = AF_INET};
        const struct sockaddr_in6 any6 = {.sin6_family = AF_INET6};
        memset(&all->config.listen, 0, sizeof all->config.listen);
        memcpy(&all->config.listen, ipv6 ? (const void *)&any6 : &any4,
               ipv6 ? sizeof any6 : sizeof any4);
        all->config.listen_bytes = ipv6 ? sizeof any6 : sizeof any4;
        open_node(all);
        open_node(&world.nodes[0]);
        struct cr_net_peer *dialled = &world.nodes[0].peers[1];
        /* Same offset in IPv4 and IPv6. */
        const in_port_t port = ipv4(&all->config.listen)->sin_port;
        set_loopback(&dialled->address, &dialled->address_bytes, port);
        ipv4(&dialled->address)->sin_addr.s_addr = htonl(INADDR_LOOPBACK + 1);
        run_until(all_up, "pair is up");
        exchange(1);
        stop();
    }
}

/* Goal: a peer that moves is found as soon as its new address is known. */
static void moved_peers_are_found(void **state)
{
    (void)state;
    start(2);
    run_until(all_up, "pair is up");
    close_node(&world.nodes[1]);
    run_until(has_0_seen_1_down, "goodbye");
    ipv4(&world.nodes[1].config.listen)->sin_addr.s_addr = htonl(INADDR_LOOPBACK + 1);
    open_node(&world.nodes[1]);
    assert_in_range(run_until(all_up, "up again"), 0, 2500);
    stop();
}

/* Goal: no single lost datagram keeps a pair apart for long. Method: lose the first one, or the
 * second, or ... of each side. */
static void handshakes_survive_any_loss(void **state)
{
    (void)state;
    uint64_t ms_max = 0;
    for (uint32_t k = 1; k <= 16; k++) {
        start(2);
        open_line();
        line.lose = k;
        const uint64_t ms = run_until(all_up, "pair is up");
        if (ms > ms_max) ms_max = ms;
        stop();
    }
    printf("one lost datagram: up after %llu ms at most\n", (unsigned long long)ms_max);
    assert_in_range(ms_max, 0, 1000);
}

/* Goal: lost bytes are sent again from the blocks that were kept; handshakes get through too. */
static void frames_survive_a_bad_line(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 6; seed++) {
        prepare(2);
        open_node(&world.nodes[0]);
        open_node(&world.nodes[1]);
        open_line();
        line.prng = cr_prng_stream(seed, 1, 0);
        line.lost_per_100 = line.doubled_per_100 = line.late_per_100 = seed == 0 ? 0 : 8;
        run_until(all_up, "pair is up");
        exchange(1);
        stop();
    }
}

/* Goal: an attacker who corrupts, truncates and reflects datagrams, but cannot block them, does no
 * harm. */
static void bent_datagrams_are_harmless(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 4; seed++) {
        start(2);
        open_line();
        line.prng = cr_prng_stream(seed, 3, 0);
        line.bent = true;
        run_until(all_up, "pair is up");
        exchange(1);
        assert_int_equal(world.nodes[0].downs[1] + world.nodes[1].downs[0], 0);
        stop();
    }
}

/* Goal: a network card that refuses segmentation, a full socket buffer and a network that is down
 * for moments lose nothing. */
static void refused_sends_lose_nothing(void **state)
{
    (void)state;
    static const struct {
        int segmented_errno, errno_now_and_then;
        bool gso_stays;
    } cases[] = {{EIO, 0, false},    {EINVAL, 0, false},   {EMSGSIZE, 0, true},
                 {0, EAGAIN, true},  {EIO, EAGAIN, false}, {0, ENETUNREACH, true},
                 {0, ENOBUFS, true}, {EIO, EINTR, false}};
    for (size_t i = 0; i < CR_COUNT_OF(cases); i++) {
        prepare(2);
        fault.segmented_errno = cases[i].segmented_errno;
        fault.errno_now_and_then = cases[i].errno_now_and_then;
        fault.prng = cr_prng_stream(i, 2, 0);
        open_node(&world.nodes[0]);
        open_node(&world.nodes[1]);
        run_until(all_up, "pair is up");
        exchange(1);
        struct cr_net_stats stats;
        cr_net_stats(world.nodes[0].net, &stats);
        assert_int_equal(stats.gso, cases[i].gso_stays);
        stop();
    }
}

/* Goal: while the kernel takes no datagram the loop can sleep. Method: count its turns in a second,
 * in which several timers are due. */
static void busy_sockets_do_not_spin(void **state)
{
    (void)state;
    start(2);
    run_until(all_up, "pair is up");
    run_for(100);
    struct cr_net *net = world.nodes[0].net;
    fault.errno_always = EAGAIN;
    assert_int_equal(send_next(&world.nodes[0], 1, CR_NET_CONSENSUS), CR_OK);
    uint32_t turns = 0;
    for (const uint64_t end = now_us + 1000000; now_us < end; turns++) {
        cr_net_run(net, now_us);
        cr_net_flush(net, now_us);
        assert_true(cr_net_wants_write(net));
        const uint64_t deadline = cr_net_deadline_us(net);
        now_us = deadline > now_us + TURN_US ? deadline : now_us + TURN_US;
    }
    assert_in_range(turns, 1, 50);
    fault.errno_always = 0;
    run_until(all_received, "the frame arrives");
    stop();
}

/* Two nodes that send frames of one size, with this delay each way. */
static void start_far_pair(const size_t *size, uint32_t delay_us, bool is_wide)
{
    prepare(2);
    for (uint32_t i = 0; i < 2; i++) {
        world.nodes[i].config.is_wide = is_wide;
        world.nodes[i].sizes = size;
        world.nodes[i].sizes_count = 1;
        open_node(&world.nodes[i]);
    }
    open_line();
    line.delay_us = delay_us;
    run_until(all_up, "pair is up");
}

/* Goal: throughput nears the capacity of a high-latency path with a bottleneck. Method: 20 ms each
 * way, 50 MB/s, and a 5 ms queue at the bottleneck, which a burst of a whole window overflows. */
static void bursts_suit_a_long_way(void **state)
{
    (void)state;
    static const size_t size = 500000;
    start_far_pair(&size, 20000, false);
    const uint64_t begin_us = now_us;
    const uint32_t frames = 100;
    while (world.nodes[1].received[0][CR_NET_FETCH] < frames) {
        if (world.nodes[0].sent[1][CR_NET_FETCH] < frames)
            (void)send_next(&world.nodes[0], 1, CR_NET_FETCH);
        turn(10);
        if (now_us > begin_us + UINT64_C(1000) * TIMEOUT_MS) fail_msg("timeout");
    }
    const uint64_t ms = (now_us - begin_us) / 1000;
    struct cr_net_stats stats;
    cr_net_stats(world.nodes[0].net, &stats);
    printf("50 MB over a way of 50 MB/s and 40 ms: %llu ms, %llu datagrams in %llu sends\n",
           (unsigned long long)ms, (unsigned long long)stats.datagrams_out,
           (unsigned long long)stats.syscalls_out);
    assert_in_range(ms, 1000, 2700); /* 3600 if the whole window is sent as one burst */
    stop();
}

/* Lowers the MTU between nodes that use large packets. True if their loss ended the connection. */
static bool narrower_path_is_the_reason(void)
{
    start(2);
    open_line();
    run_until(all_up, "pair is up");
    exchange(2);
    assert_true(line.largest > 1250);
    line.bytes_max = 1250;
    send_all_sizes(&world.nodes[0]);
    const uint64_t down_ms = run_until(has_0_seen_1_down, "the connection is given up");
    const uint64_t up_ms = run_until(all_up, "up again");
    const char *reason = world.nodes[1].reason;
    printf("narrower path: down after %llu ms (%s), up %llu ms later\n",
           (unsigned long long)down_ms, reason, (unsigned long long)up_ms);
    const bool found = strcmp(reason, "what it sends does not arrive here") == 0;
    if (found) {
        assert_in_range(down_ms + up_ms, 0, 6000);
        exchange(1);
    }
    stop();
    return found;
}

/* Goal: nodes recover quickly when the path MTU shrinks. Method: drop the large packets that the
 * pair was using; acknowledgements and keep-alives still pass. If the machine stalls for over a
 * second, late keep-alives end the connection first, so the test retries. */
static void narrower_paths_are_noticed(void **state)
{
    (void)state;
    for (int attempt = 0; attempt < 5; attempt++)
        if (narrower_path_is_the_reason()) return;
    fail_msg("the connection never ended because large packets were lost");
}

/* With so many validators no heartbeat comes between the datagrams that a test counts. */
static void make_heartbeats_rare(void)
{
    world.nodes[0].records.count = world.nodes[1].records.count = CR_VALIDATORS_MAX;
}

/* Node `from` sends one frame. Returns the datagrams that the other one sends within `ms`. */
static uint32_t answers_to_a_frame(uint32_t from, uint64_t ms)
{
    const uint32_t before = line.passed[1 - from];
    const uint64_t end_us = now_us + 1000 * ms;
    assert_int_equal(send_next(&world.nodes[from], 1 - from, CR_NET_CONSENSUS), CR_OK);
    while (now_us < end_us)
        turn(0);
    assert_true(all_received());
    return line.passed[1 - from] - before;
}

/* Goal: near peers that exchange small frames need no packets for acknowledgements. Still, a last
 * frame is acknowledged in the promised time, and a large one at once. */
static void frames_carry_acknowledgements(void **state)
{
    (void)state;
    static const size_t small = 1000, large = 12000;
    start(2);
    open_line();
    run_until(all_up, "pair is up");
    make_heartbeats_rare();
    run_for(200); /* the size of packets is found */
    world.nodes[0].sizes = world.nodes[1].sizes = &small;
    world.nodes[0].sizes_count = world.nodes[1].sizes_count = 1;
    for (uint32_t i = 0; i < 40; i++)
        assert_int_equal(answers_to_a_frame(i % 2, 2), 0);
    run_for(20);
    assert_int_equal(answers_to_a_frame(0, 5), 1);
    run_for(20);
    world.nodes[0].sizes = world.nodes[1].sizes = &large;
    assert_in_range(answers_to_a_frame(0, 2), 1, 2);
    stop();
}

/* Goal: a far peer is not acknowledged later than QUIC would, after an eighth of the round trip. */
static void far_peers_are_not_kept_waiting(void **state)
{
    (void)state;
    static const size_t small = 1000;
    start_far_pair(&small, 5000, false);
    make_heartbeats_rare();
    bool is_answered_once = false; /* if the machine stalls, a probe adds an answer */
    for (uint32_t i = 0; i < 5 && !is_answered_once; i++) {
        run_for(300);
        is_answered_once = answers_to_a_frame(0, 5 + 3) == 1;
    }
    assert_true(is_answered_once);
    stop();
}

static bool is_lossy(void)
{
    struct cr_net_peer_stats stats;
    cr_net_peer_stats(world.nodes[0].net, 1, &stats);
    return stats.is_lossy;
}

/* In virtual milliseconds. */
static uint64_t send_over_lossy_line(bool is_wide)
{
    static const size_t size = 100000;
    start_far_pair(&size, 20000, is_wide);
    assert_false(is_lossy());
    line.lost_per_100 = 1;
    for (uint32_t i = 0; i < 150; i++)
        assert_int_equal(send_next(&world.nodes[0], 1, CR_NET_CONSENSUS), CR_OK);
    const uint64_t ms = run_until(all_received, "frames arrive");
    run_until(is_lossy, "the loss is noticed");
    stop();
    return ms;
}

static void wide_networks_do_not_take_loss_for_congestion(void **state)
{
    (void)state;
    assert_in_range(send_over_lossy_line(true), 0, send_over_lossy_line(false) / 2);
}

static bool has_small_frame(void)
{
    return world.nodes[1].received[0][CR_NET_FETCH] > 0;
}

static void small_frames_overtake_a_busy_class(void **state)
{
    static const size_t size = 8000;
    (void)state;
    start_far_pair(&size, 20000, true);
    for (uint32_t i = 0; i < 100; i++)
        assert_int_equal(send_next(&world.nodes[0], 1, CR_NET_CONSENSUS), CR_OK);
    assert_int_equal(send_next(&world.nodes[0], 1, CR_NET_FETCH), CR_OK);
    run_until(has_small_frame, "the small frame arrives");
    assert_in_range(world.nodes[1].received[0][CR_NET_CONSENSUS], 0, 50);
    stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_families_meet),
        cmocka_unit_test(all_addresses_answer),
        cmocka_unit_test(moved_peers_are_found),
        cmocka_unit_test(handshakes_survive_any_loss),
        cmocka_unit_test(frames_survive_a_bad_line),
        cmocka_unit_test(bent_datagrams_are_harmless),
        cmocka_unit_test(refused_sends_lose_nothing),
        cmocka_unit_test(busy_sockets_do_not_spin),
        cmocka_unit_test(bursts_suit_a_long_way),
        cmocka_unit_test(narrower_paths_are_noticed),
        cmocka_unit_test(frames_carry_acknowledgements),
        cmocka_unit_test(far_peers_are_not_kept_waiting),
        cmocka_unit_test(wide_networks_do_not_take_loss_for_congestion),
        cmocka_unit_test(small_frames_overtake_a_busy_class),
    };
    return cmocka_run_group_tests(tests, make_keys, free_keys);
}
