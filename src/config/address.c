/* SPDX-License-Identifier: Apache-2.0 */
#include "config/address.h"

#include <netdb.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "os/thread.h"

static bool split(const char *text, char host[CR_ADDRESS_BYTES_MAX], const char **port)
{
    const char *colon = strrchr(text, ':');
    if (!colon || colon == text || !colon[1]) return false;
    size_t host_bytes = (size_t)(colon - text);
    if (text[0] == '[') {
        if (host_bytes < 3 || text[host_bytes - 1] != ']') return false;
        text++;
        host_bytes -= 2;
    }
    if (host_bytes >= CR_ADDRESS_BYTES_MAX) return false;
    memcpy(host, text, host_bytes);
    host[host_bytes] = 0;
    *port = colon + 1;
    return true;
}

static void call_resolver(const char *text, int family, int flags, struct cr_addresses *out)
{
    char host[CR_ADDRESS_BYTES_MAX];
    const char *port;
    const struct addrinfo hints = {
        .ai_family = family, .ai_socktype = SOCK_DGRAM, .ai_flags = AI_NUMERICSERV | flags};
    struct addrinfo *found = NULL;
    memset(out, 0, sizeof *out);
    out->error = split(text, host, &port) ? getaddrinfo(host, port, &hints, &found) : EAI_NONAME;
    if (out->error != 0) return;
    for (const struct addrinfo *at = found; at && out->count < CR_ADDRESSES_MAX; at = at->ai_next) {
        struct cr_address *item = &out->items[out->count++];
        memcpy(&item->storage, at->ai_addr, at->ai_addrlen);
        item->bytes = at->ai_addrlen;
    }
    freeaddrinfo(found);
}

void cr_address_parse(const char *text, int family, struct cr_addresses *out)
{
    call_resolver(text, family, AI_NUMERICHOST, out);
}

void cr_address_resolve(const char *text, int family, struct cr_addresses *out)
{
    call_resolver(text, family, 0, out);
}

static void add_parsed(struct cr_addresses *out, const char *text)
{
    struct cr_addresses one;
    cr_address_parse(text, AF_UNSPEC, &one);
    if (one.error == 0) out->items[out->count++] = one.items[0];
}

/* Peers dial the address in the genesis. Behind a NAT this machine does not have that address. A
 * host name may mean the loopback interface here (Debian's /etc/hosts), several addresses, or none
 * yet. In these cases the node listens on all addresses. */
void cr_address_listen(const char *configured, const char *own, struct cr_addresses *out)
{
    char all[32];
    if (configured[0]) {
        cr_address_resolve(configured, AF_UNSPEC, out);
        if (out->count > 1) out->count = 1;
        return;
    }
    const char *port = strrchr(own, ':') + 1;
    memset(out, 0, sizeof *out);
    add_parsed(out, own);
    snprintf(all, sizeof all, "[::]:%.5s", port);
    add_parsed(out, all);
    snprintf(all, sizeof all, "0.0.0.0:%.5s", port); /* a kernel without IPv6 */
    add_parsed(out, all);
}

static int compare(const struct cr_address *a, const struct cr_address *b)
{
    return memcmp(&a->storage, &b->storage, sizeof a->storage);
}

const struct cr_address *cr_address_after(const struct cr_addresses *all,
                                          const struct cr_address *last)
{
    const struct cr_address *least = &all->items[0], *next = NULL;
    if (last->bytes == 0) return least;
    for (uint32_t i = 0; i < all->count; i++) {
        const struct cr_address *item = &all->items[i];
        if (compare(item, least) < 0) least = item;
        if (compare(item, last) > 0 && (!next || compare(item, next) < 0)) next = item;
    }
    return next ? next : least;
}

bool cr_address_is_loopback(const struct sockaddr_storage *address)
{
    const struct sockaddr_in *v4 = (const struct sockaddr_in *)address;
    const struct sockaddr_in6 *v6 = (const struct sockaddr_in6 *)address;
    if (address->ss_family == AF_INET) return ntohl(v4->sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
    return address->ss_family == AF_INET6 && IN6_IS_ADDR_LOOPBACK(&v6->sin6_addr);
}

bool cr_address_is_in(const struct cr_addresses *all, const struct cr_address *address)
{
    for (uint32_t i = 0; i < all->count; i++) {
        if (compare(&all->items[i], address) == 0) return true;
    }
    return false;
}

/* ---- lookups in a thread of their own ---- */

struct cr_lookup {
    char text[CR_ADDRESS_BYTES_MAX];
    int family;
    struct cr_addresses answer;
    _Atomic bool answered;
    _Atomic int holders; /* the thread and the caller; the last one frees it */
};

static void release_lookup(struct cr_lookup *lookup)
{
    if (atomic_fetch_sub(&lookup->holders, 1) == 1) free(lookup);
}

static void *look_up(void *context)
{
    struct cr_lookup *lookup = context;
    cr_address_resolve(lookup->text, lookup->family, &lookup->answer);
    atomic_store_explicit(&lookup->answered, true, memory_order_release);
    release_lookup(lookup);
    return NULL;
}

struct cr_lookup *cr_lookup_start(const char *text, int family)
{
    struct cr_lookup *lookup = calloc(1, sizeof *lookup);
    if (!lookup) return NULL;
    snprintf(lookup->text, sizeof lookup->text, "%s", text);
    lookup->family = family;
    atomic_init(&lookup->holders, 2);
    if (cr_thread_create(NULL, "cr-lookup", look_up, lookup)) return lookup;
    free(lookup);
    return NULL;
}

const struct cr_addresses *cr_lookup_answer(const struct cr_lookup *lookup)
{
    return atomic_load_explicit(&lookup->answered, memory_order_acquire) ? &lookup->answer : NULL;
}

void cr_lookup_end(struct cr_lookup *lookup)
{
    if (lookup) release_lookup(lookup);
}
