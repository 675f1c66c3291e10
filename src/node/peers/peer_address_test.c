/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "node/node_internal.h"

/* What the resolver answers: see CMakeLists.txt. Names that begin with "slow" are not answered
 * before `released`. */
static struct {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    const char *addresses[3]; /* answer for every name; none: unknown name */
    bool released;
} resolver = {.lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};

int real_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                     struct addrinfo **out) __asm__("__real_getaddrinfo");
int wrap_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                     struct addrinfo **out) __asm__("__wrap_getaddrinfo");

int wrap_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                     struct addrinfo **out)
{
    struct addrinfo numeric = *hints, *last = NULL;
    numeric.ai_flags |= AI_NUMERICHOST;
    if (hints->ai_flags & AI_NUMERICHOST) return real_getaddrinfo(host, port, hints, out);
    int error = EAI_NONAME;
    pthread_mutex_lock(&resolver.lock);
    while (strncmp(host, "slow", 4) == 0 && !resolver.released)
        pthread_cond_wait(&resolver.changed, &resolver.lock);
    for (uint32_t i = 0; i < CR_COUNT_OF(resolver.addresses) && resolver.addresses[i]; i++) {
        struct addrinfo *found;
        if (real_getaddrinfo(resolver.addresses[i], port, &numeric, &found) != 0) continue;
        if (last) last->ai_next = found;
        if (!last) *out = found;
        last = found;
        error = 0;
    }
    pthread_mutex_unlock(&resolver.lock);
    return error;
}

static void set_answer(const char *first, const char *second, const char *third)
{
    pthread_mutex_lock(&resolver.lock);
    resolver.addresses[0] = first;
    resolver.addresses[1] = second;
    resolver.addresses[2] = third;
    pthread_mutex_unlock(&resolver.lock);
}

static void release(bool released)
{
    pthread_mutex_lock(&resolver.lock);
    resolver.released = released;
    pthread_cond_broadcast(&resolver.changed);
    pthread_mutex_unlock(&resolver.lock);
}

static struct {
    struct cr_node *node;
    struct cr_config config;
    struct cr_host_view view;
} world;

/* Four validators; we are the first one. */
static int begin(void **state)
{
    static const char *const addresses[] = {"own.example:7000", "10.0.0.1:7000", "b.example:7000",
                                            "slow.example:7000"};
    (void)state;
    struct cr_node *node = calloc(1, sizeof *node);
    if (!node) return -1;
    world.node = node;
    node->config = &world.config;
    world.view = (struct cr_host_view){.self = 0};
    node->view = &world.view;
    node->validators = calloc(CR_VALIDATORS_MAX, sizeof *node->validators);
    node->net_peers = calloc(CR_VALIDATORS_MAX, sizeof *node->net_peers);
    if (!node->validators || !node->net_peers) return -1;
    node->now_us = 1;
    node->peers_family = AF_INET;
    world.view.committee.validators_count = CR_COUNT_OF(addresses);
    for (uint32_t i = 0; i < CR_COUNT_OF(addresses); i++) {
        world.view.committee.stake[i] = 1;
        snprintf(node->validators[i].name, sizeof node->validators[i].name, "node%u", (unsigned)i);
        snprintf(node->validators[i].address, sizeof node->validators[i].address, "%s",
                 addresses[i]);
        cr_node_add_peer(node, i);
    }
    release(false);
    return 0;
}

static int end(void **state)
{
    (void)state;
    cr_node_end_lookups(world.node);
    release(true);
    free(world.node->validators);
    free(world.node->net_peers);
    free(world.node);
    return 0;
}

static const char *dialled(uint32_t peer)
{
    static char text[INET6_ADDRSTRLEN];
    const struct cr_net_peer *it = &world.node->net_peers[peer];
    if (it->address_bytes == 0) return "";
    if (getnameinfo((const struct sockaddr *)&it->address, it->address_bytes, text, sizeof text,
                    NULL, 0, NI_NUMERICHOST) != 0)
        return "?";
    return text;
}

/* Starts a lookup of node2 and waits for its answer. */
static void look_up(void)
{
    struct cr_node *node = world.node;
    node->now_us += UINT64_C(3000000);
    cr_node_look_up_peers(node);
    assert_non_null(node->peers[2].lookup);
    while (!cr_lookup_answer(node->peers[2].lookup))
        usleep(100);
    cr_node_look_up_peers(node);
    assert_null(node->peers[2].lookup);
}

/* Must hold: a name without an answer blocks neither the caller nor the lookup of another name, and
 * numeric addresses need no resolver. */
static void slow_names_hold_nobody_up(void **state)
{
    (void)state;
    set_answer("10.0.0.2", NULL, NULL);
    assert_string_equal(dialled(1), "10.0.0.1");
    assert_string_equal(dialled(2), "");
    look_up();
    assert_string_equal(dialled(2), "10.0.0.2");
    assert_string_equal(dialled(3), "");
    assert_non_null(world.node->peers[3].lookup);
    assert_null(world.node->peers[0].lookup); /* this node */
    assert_null(world.node->peers[1].lookup);
}

/* Must hold: a name is looked up again until its validator is connected. The last address stays if
 * a lookup fails. */
static void moved_validators_are_found(void **state)
{
    struct cr_node *node = world.node;
    (void)state;
    set_answer(NULL, NULL, NULL);
    look_up();
    assert_string_equal(dialled(2), "");
    assert_true(node->peers[2].unresolved);
    set_answer("10.0.0.2", NULL, NULL);
    look_up();
    assert_string_equal(dialled(2), "10.0.0.2");
    assert_false(node->peers[2].unresolved);
    cr_authors_add(&world.view.up, 2);
    node->now_us += UINT64_C(60000000);
    cr_node_look_up_peers(node);
    assert_null(node->peers[2].lookup);
    cr_authors_remove(&world.view.up, 2);
    set_answer(NULL, NULL, NULL);
    look_up();
    assert_string_equal(dialled(2), "10.0.0.2");
    set_answer("10.0.0.9", NULL, NULL);
    look_up();
    assert_string_equal(dialled(2), "10.0.0.9");
}

/* Set up: a name server that changes the order of its answers. Must hold: all addresses are tried
 * in turn, and one that has worked is kept when the connection is lost. */
static void all_addresses_have_their_turn(void **state)
{
    struct cr_node *node = world.node;
    (void)state;
    set_answer("10.0.0.7", "10.0.0.3", "10.0.0.5");
    look_up();
    assert_string_equal(dialled(2), "10.0.0.7"); /* the first address of the answer */
    set_answer("10.0.0.5", "10.0.0.7", "10.0.0.3");
    look_up();
    assert_string_equal(dialled(2), "10.0.0.3");
    set_answer("10.0.0.3", "10.0.0.7", "10.0.0.5");
    look_up();
    assert_string_equal(dialled(2), "10.0.0.5");
    cr_authors_add(&world.view.up, 2);
    cr_node_look_up_peers(node);
    cr_authors_remove(&world.view.up, 2);
    look_up();
    assert_string_equal(dialled(2), "10.0.0.5");
    look_up();
    assert_string_equal(dialled(2), "10.0.0.7");
}

/* Set up: a name with IPv6 addresses only. Must hold: a node with an IPv6 socket finds them, and
 * one with an IPv4 socket logs that there is no address for it. */
static void addresses_suit_the_socket(void **state)
{
    (void)state;
    set_answer("fd00::2", NULL, NULL);
    look_up();
    assert_string_equal(dialled(2), "");
    assert_true(world.node->peers[2].unresolved);
    world.node->peers_family = AF_UNSPEC;
    look_up();
    assert_string_equal(dialled(2), "fd00::2");
}

/* Must hold: the host name of this node is not looked up, its own numeric address is tried before
 * the wildcard addresses, and p2p.listen replaces both. */
static void own_names_mean_all_addresses(void **state)
{
    struct cr_addresses places, expected;
    (void)state;
    set_answer("127.0.1.1", NULL, NULL); /* from /etc/hosts of Debian */
    cr_address_listen("", "own.example:7000", &places);
    cr_address_parse("[::]:7000", AF_UNSPEC, &expected);
    assert_int_equal(places.count, 2);
    assert_true(cr_address_is_in(&expected, &places.items[0]));
    cr_address_listen("", "192.0.2.1:7000", &places);
    assert_int_equal(places.count, 3);
    cr_address_parse("192.0.2.1:7000", AF_UNSPEC, &expected);
    assert_true(cr_address_is_in(&expected, &places.items[0]));
    set_answer("192.0.2.1", "192.0.2.2", NULL);
    cr_address_listen("listen.example:7000", "own.example:7000", &places);
    assert_int_equal(places.count, 1);
    assert_true(cr_address_is_in(&expected, &places.items[0]));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(slow_names_hold_nobody_up, begin, end),
        cmocka_unit_test_setup_teardown(moved_validators_are_found, begin, end),
        cmocka_unit_test_setup_teardown(all_addresses_have_their_turn, begin, end),
        cmocka_unit_test_setup_teardown(addresses_suit_the_socket, begin, end),
        cmocka_unit_test(own_names_mean_all_addresses),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
