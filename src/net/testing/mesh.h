/* SPDX-License-Identifier: Apache-2.0 */
/* mesh.h: test harness for this folder: several nets in one process, with virtual time and a link
 * with configurable faults between two of them. */
#ifndef CR_NET_TESTING_MESH_H
#define CR_NET_TESTING_MESH_H

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "base/prng.h"
#include "base/testing/unit.h"
#include "net/net.h"

enum {
    NODES_MAX = 8,
    TURN_US = 50,
    WAIT_US_MAX = 1000,
    TIMEOUT_MS = 30 * 1000,
    REPORTS_BYTES = 4096
};

/* A node that checks all it receives: frame number k of (sender, class) has the size and the bytes
 * that `fill` makes from these three. */
struct node {
    uint32_t index;
    struct cr_net *net;
    struct cr_net_config config;
    struct cr_net_peer peers[NODES_MAX];
    struct cr_peers records;
    bool up[NODES_MAX];
    uint32_t ups[NODES_MAX], downs[NODES_MAX];
    uint64_t sent[NODES_MAX][CR_NET_CLASSES], received[NODES_MAX][CR_NET_CLASSES];
    uint64_t refused; /* times on_frame returned false */
    bool closed;      /* on_frame returns false */
    const size_t *sizes;
    size_t sizes_count;
    uint64_t latency_us_max;
    char reports[REPORTS_BYTES];
    char reason[256];
};

static struct {
    struct cr_secret_key *keys[NODES_MAX + 1];
    struct cr_public_key publics[NODES_MAX + 1];
    struct node nodes[NODES_MAX];
    uint32_t nodes_count;
} world;

/* A faulty link between nodes 0 and 1: drops, duplicates and reorders datagrams. */
static struct {
    int fd;
    struct cr_prng prng;
    uint32_t lost_per_100, doubled_per_100, late_per_100;
    uint32_t lose;    /* the n-th datagram of each side */
    size_t bytes_max; /* larger ones are lost; 0: none */
    size_t largest;   /* largest datagram seen */
    bool bent;        /* each datagram comes after damaged copies of it */
    uint32_t passed[2];
    struct sockaddr_in late_to;
    uint8_t late[65536];
    size_t late_count;
    uint64_t delay_us; /* one-way; if set, the link also has limited bandwidth and a queue */
    uint64_t free_us[2];
    struct delayed *first[2], *last[2];
} line;

enum { LINE_BYTES_PER_MS = 50 * 1000, LINE_QUEUE_MS_MAX = 5 };

struct delayed {
    struct delayed *next;
    uint64_t due_us;
    struct sockaddr_in to;
    size_t count;
    uint8_t bytes[];
};

/* What the wrapped calls of udp.c do instead of sending: see CMakeLists.txt. */
static struct {
    int segmented_errno, errno_now_and_then, errno_always;
    struct cr_prng prng;
} fault;

static const char *const names[NODES_MAX] = {"alpha",   "beta", "gamma", "delta",
                                             "epsilon", "zeta", "eta",   "theta"};
static const struct cr_hash genesis = {{0xaa, 1, 2, 3}};
static const struct cr_hash other_genesis = {{0xbb, 4, 5, 6}};
static const size_t sizes_all[] = {0,    1,    2,    3,     4,       5,       100,
                                   1199, 1200, 4096, 65535, 65536,   100000,  512000,
                                   0,    0,    7,    70000, 1 << 20, 1 << 20, 1};

/* Virtual time. It advances by TURN_US per loop turn and by each wait that times out, of which at
 * most WAIT_US_MAX passes in real time. So a busy machine or a slow build cannot make a peer look
 * late or silent. */
static uint64_t now_us = 1;

static inline void fill(uint8_t *bytes, size_t count, uint32_t from, enum cr_net_class class,
                        uint64_t k)
{
    struct cr_prng prng = cr_prng_stream(from, class, k);
    size_t at = 0;
    for (; at + 8 <= count; at += 8)
        cr_store_le(bytes + at, cr_prng_next(&prng), 8);
    for (; at < count; at++)
        bytes[at] = (uint8_t)(k + at);
}

static inline bool on_frame(void *context, uint32_t from, enum cr_net_class class,
                            const uint8_t *bytes, size_t count)
{
    struct node *node = context;
    static uint8_t expected[CR_FRAME_BYTES_MAX];
    if (node->closed) {
        node->refused++;
        return false;
    }
    const uint64_t k = node->received[from][class]++;
    assert_true(node->up[from]);
    assert_int_equal(count, node->sizes[k % node->sizes_count]);
    fill(expected, count, from, class, k);
    assert_memory_equal(bytes, expected, count);
    return true;
}

static inline void on_peer(void *context, uint32_t peer, bool up, const char *reason)
{
    struct node *node = context;
    assert_int_equal(node->up[peer], !up);
    node->up[peer] = up;
    if (up) {
        node->ups[peer]++;
        node->received[peer][0] = node->received[peer][1] = node->received[peer][2] = 0;
        node->sent[peer][0] = node->sent[peer][1] = node->sent[peer][2] = 0;
    } else {
        node->downs[peer]++;
        snprintf(node->reason, sizeof node->reason, "%s", reason);
    }
}

static inline void on_report(void *context, const char *text)
{
    struct node *node = context;
    const size_t at = strlen(node->reports);
    snprintf(node->reports + at, sizeof node->reports - at, "%s\n", text);
}

static inline struct sockaddr_in *ipv4(struct sockaddr_storage *storage)
{
    return (struct sockaddr_in *)(void *)storage;
}

static inline void set_loopback(struct sockaddr_storage *storage, socklen_t *bytes, in_port_t port)
{
    memset(storage, 0, sizeof *storage);
    *ipv4(storage) = (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = port, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    *bytes = sizeof(struct sockaddr_in);
}

static inline void close_node(struct node *node)
{
    cr_net_close(node->net);
    node->net = NULL;
    memset(node->up, 0, sizeof node->up);
    memset(&node->records, 0, sizeof node->records);
}

/* Releases everything that a test has opened. */
static inline void stop(void)
{
    for (uint32_t i = 0; i < world.nodes_count; i++)
        close_node(&world.nodes[i]);
    if (line.fd > 0) close(line.fd);
    for (int way = 0; way < 2; way++) {
        for (struct delayed *it = line.first[way], *next; it; it = next) {
            next = it->next;
            free(it);
        }
    }
    memset(&line, 0, sizeof line);
    memset(&fault, 0, sizeof fault);
}

static inline void prepare(uint32_t count)
{
    stop(); /* cleans up after a failed test */
    world.nodes_count = count;
    for (uint32_t i = 0; i < count; i++) {
        struct node *node = &world.nodes[i];
        memset(node, 0, sizeof *node);
        node->index = i;
        node->sizes = sizes_all;
        node->sizes_count = CR_COUNT_OF(sizes_all);
        for (uint32_t j = 0; j < count; j++)
            node->peers[j] = (struct cr_net_peer){.name = names[j], .key = &world.publics[j]};
        node->config = (struct cr_net_config){
            .self = i,
            .peers_count = count,
            .peers = node->peers,
            .records = &node->records,
            .key = world.keys[i],
            .genesis_id = genesis,
            .seed = 7,
            .gso = true,
            .callbacks = {.context = node,
                          .on_frame = on_frame,
                          .on_peer = on_peer,
                          .report = on_report},
        };
        set_loopback(&node->config.listen, &node->config.listen_bytes, 0);
    }
}

/* The first open picks a free port and tells the other nodes; reopening reuses that port. */
static inline void open_node(struct node *node)
{
    struct cr_net_failure failure;
    const enum cr_err err = cr_net_open(&node->config, &node->net, &failure);
    if (err != CR_OK) fail_msg("%s", failure.text);
    struct sockaddr_storage bound;
    socklen_t bytes = sizeof bound;
    assert_int_equal(getsockname(cr_net_fd(node->net), (struct sockaddr *)&bound, &bytes), 0);
    node->config.listen = bound;
    for (uint32_t j = 0; j < world.nodes_count; j++) {
        world.nodes[j].peers[node->index].address = bound;
        world.nodes[j].peers[node->index].address_bytes = bytes;
    }
}

/* As if by SIGKILL: nothing more is sent. */
static inline void kill_node(struct node *node)
{
    const int nowhere = open("/dev/null", O_RDWR);
    assert_true(nowhere >= 0);
    assert_true(dup2(nowhere, cr_net_fd(node->net)) >= 0);
    close(nowhere);
    close_node(node);
}

static inline void start(uint32_t count)
{
    prepare(count);
    for (uint32_t i = 0; i < count; i++)
        open_node(&world.nodes[i]);
}

static inline void pass(const uint8_t *bytes, size_t count, const struct sockaddr_in *to)
{
    (void)sendto(line.fd, bytes, count, 0, (const struct sockaddr *)to, sizeof *to);
}

static inline void pass_damaged(const uint8_t *bytes, size_t count, const struct sockaddr_in *to,
                                const struct sockaddr_in *from)
{
    static uint8_t copy[65536];
    memcpy(copy, bytes, count);
    const uint64_t flips = 1 + cr_prng_below(&line.prng, 3);
    const size_t reach = cr_prng_below(&line.prng, 2) == 0 && count > 48 ? 48 : count;
    for (uint64_t i = 0; i < flips; i++)
        copy[cr_prng_below(&line.prng, reach)] ^= (uint8_t)(1u << cr_prng_below(&line.prng, 8));
    pass(copy, count, to);
    pass(bytes, cr_prng_below(&line.prng, count), to);
    pass(cr_prng_below(&line.prng, 2) == 0 ? bytes : copy, count, from);
}

static inline void pass_later(const uint8_t *bytes, size_t count, const struct sockaddr_in *to,
                              int way)
{
    const uint64_t begin_us = line.free_us[way] > now_us ? line.free_us[way] : now_us;
    if (begin_us > now_us + UINT64_C(1000) * LINE_QUEUE_MS_MAX) return; /* the queue is full */
    struct delayed *it = malloc(sizeof *it + count);
    assert_non_null(it);
    line.free_us[way] = begin_us + count * 1000 / LINE_BYTES_PER_MS;
    *it = (struct delayed){
        .due_us = line.free_us[way] + line.delay_us, .to = *to, .count = count, .next = NULL};
    memcpy(it->bytes, bytes, count);
    *(line.first[way] ? &line.last[way]->next : &line.first[way]) = it;
    line.last[way] = it;
}

/* Delivers the datagrams that are due. Returns when the next one is due. */
static inline uint64_t pass_due(void)
{
    uint64_t due_us = UINT64_MAX;
    for (int way = 0; way < 2; way++) {
        struct delayed *it;
        while ((it = line.first[way]) && it->due_us <= now_us) {
            pass(it->bytes, it->count, &it->to);
            line.first[way] = it->next;
            free(it);
        }
        if (it && it->due_us < due_us) due_us = it->due_us;
    }
    return due_us;
}

static inline void relay(void)
{
    static uint8_t bytes[65536];
    struct sockaddr_in from = {0};
    socklen_t from_bytes = sizeof from;
    for (;;) {
        const ssize_t count =
            recvfrom(line.fd, bytes, sizeof bytes, 0, (struct sockaddr *)&from, &from_bytes);
        if (count <= 0) return;
        const struct sockaddr_in *dialler = ipv4(&world.nodes[0].config.listen);
        const struct sockaddr_in *to =
            from.sin_port == dialler->sin_port ? ipv4(&world.nodes[1].config.listen) : dialler;
        if (++line.passed[to == dialler] == line.lose) continue;
        if ((size_t)count > line.largest) line.largest = (size_t)count;
        if (line.bytes_max != 0 && (size_t)count > line.bytes_max) continue;
        if (line.delay_us != 0) {
            if (line.lost_per_100 > 0 && line.passed[to == dialler] % 100 < line.lost_per_100)
                continue;
            pass_later(bytes, (size_t)count, to, to == dialler);
            continue;
        }
        if (line.bent) pass_damaged(bytes, (size_t)count, to, &from);
        const uint64_t dice = cr_prng_below(&line.prng, 100);
        if (dice < line.lost_per_100) continue;
        if (dice < line.lost_per_100 + line.late_per_100 && line.late_count == 0) {
            memcpy(line.late, bytes, (size_t)count);
            line.late_count = (size_t)count;
            line.late_to = *to;
            continue;
        }
        pass(bytes, (size_t)count, to);
        if (dice >= 100 - line.doubled_per_100) pass(bytes, (size_t)count, to);
        if (line.late_count > 0) pass(line.late, line.late_count, &line.late_to);
        line.late_count = 0;
    }
}

/* One turn of every node's main loop. */
static inline void turn(int wait_ms_max)
{
    struct pollfd fds[NODES_MAX + 1];
    nfds_t fds_count = 0;
    uint64_t deadline = pass_due();
    for (uint32_t i = 0; i < world.nodes_count; i++) {
        const struct cr_net *net = world.nodes[i].net;
        if (!net) continue;
        const short events = (short)(POLLIN | (cr_net_wants_write(net) ? POLLOUT : 0));
        fds[fds_count++] = (struct pollfd){.fd = cr_net_fd(net), .events = events};
        const uint64_t due = cr_net_deadline_us(net);
        if (due < deadline) deadline = due;
    }
    uint64_t wait_us = deadline > now_us ? deadline - now_us : 0;
    if (wait_us > (uint64_t)wait_ms_max * 1000) wait_us = (uint64_t)wait_ms_max * 1000;
    const uint64_t real_us = wait_us < WAIT_US_MAX ? wait_us : WAIT_US_MAX;
    const struct timespec wait = {.tv_nsec = (long)real_us * 1000};
    if (line.fd > 0) fds[fds_count++] = (struct pollfd){.fd = line.fd, .events = POLLIN};
    if (ppoll(fds, fds_count, &wait, NULL) == 0) now_us += wait_us;
    now_us += TURN_US;
    if (line.fd > 0) relay();
    for (uint32_t i = 0; i < world.nodes_count; i++) {
        if (!world.nodes[i].net) continue;
        cr_net_run(world.nodes[i].net, now_us);
        cr_net_flush(world.nodes[i].net, now_us);
    }
}

static inline void run_for(uint64_t ms)
{
    const uint64_t end = now_us + ms * 1000;
    while (now_us < end)
        turn(10);
}

static inline bool all_up(void)
{
    for (uint32_t i = 0; i < world.nodes_count; i++) {
        for (uint32_t j = 0; j < world.nodes_count; j++) {
            if (i != j && !world.nodes[i].up[j]) return false;
        }
    }
    return true;
}

/* Returns the milliseconds it took. */
static inline uint64_t run_until(bool (*done)(void), const char *what)
{
    const uint64_t begin = now_us;
    while (!done()) {
        if (now_us > begin + UINT64_C(1000) * TIMEOUT_MS) fail_msg("timeout: %s", what);
        turn(20);
    }
    return (now_us - begin) / 1000;
}

static inline enum cr_err send_next(struct node *from, uint32_t to, enum cr_net_class class)
{
    const uint64_t k = from->sent[to][class];
    struct cr_net_block *block = cr_net_block_new(from->sizes[k % from->sizes_count]);
    assert_non_null(block);
    fill(block->bytes, block->bytes_count, from->index, class, k);
    const enum cr_err err = cr_net_send(from->net, to, class, block);
    if (err == CR_OK) from->sent[to][class]++;
    cr_net_block_give(block);
    return err;
}

static inline bool all_received(void)
{
    for (uint32_t i = 0; i < world.nodes_count; i++) {
        for (uint32_t j = 0; j < world.nodes_count; j++) {
            const size_t bytes = sizeof world.nodes[i].sent[j];
            if (i != j && memcmp(world.nodes[i].sent[j], world.nodes[j].received[i], bytes) != 0) {
                return false;
            }
        }
    }
    return true;
}

/* Each node sends each other one all sizes in all classes. */
static inline void send_all_sizes(struct node *from)
{
    for (uint32_t to = 0; to < world.nodes_count; to++) {
        for (uint32_t k = 0; to != from->index && k < from->sizes_count * CR_NET_CLASSES; k++) {
            const enum cr_net_class class = (enum cr_net_class)(k % CR_NET_CLASSES);
            assert_int_equal(send_next(from, to, class), CR_OK);
        }
    }
}

static inline void exchange(uint32_t rounds)
{
    for (uint32_t round = 0; round < rounds; round++) {
        for (uint32_t i = 0; i < world.nodes_count; i++) {
            send_all_sizes(&world.nodes[i]);
            turn(0); /* making the frames takes long under the sanitizers */
        }
        run_until(all_received, "frames arrive");
    }
}

static inline bool has_0_seen_1_down(void)
{
    return world.nodes[0].downs[1] > 0;
}

static inline int make_keys(void **state)
{
    (void)state;
    for (uint32_t i = 0; i <= NODES_MAX; i++) {
        uint8_t seed[32] = {(uint8_t)(i + 1)};
        if (cr_secret_key_from_seed(CR_ALG_MLDSA65, seed, &world.keys[i]) != CR_OK) return -1;
        cr_secret_key_public(world.keys[i], &world.publics[i]);
    }
    return 0;
}

static inline int free_keys(void **state)
{
    (void)state;
    for (uint32_t i = 0; i <= NODES_MAX; i++)
        cr_secret_key_free(world.keys[i]);
    return 0;
}

static inline void open_line(void)
{
    line.fd = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK, 0);
    struct sockaddr_storage bound;
    socklen_t bytes;
    set_loopback(&bound, &bytes, 0);
    assert_int_equal(bind(line.fd, (struct sockaddr *)&bound, bytes), 0);
    assert_int_equal(getsockname(line.fd, (struct sockaddr *)&bound, &bytes), 0);
    world.nodes[0].peers[1].address = bound;
}

#endif
