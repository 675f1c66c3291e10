/* SPDX-License-Identifier: Apache-2.0 */
/* address.h: turns "host:port" and "[v6]:port" into socket addresses.
 *
 * A name server can take more than ten seconds to answer. A thread that must not wait starts a
 * lookup instead: it runs in a thread of its own, so a slow name does not delay the others.
 */
#ifndef CR_CONFIG_ADDRESS_H
#define CR_CONFIG_ADDRESS_H

#include <netinet/in.h>
#include <sys/socket.h>

#include "base/base.h"

enum { CR_ADDRESSES_MAX = 8 }; /* per name; further addresses are ignored */

struct cr_address {
    struct sockaddr_storage storage;
    socklen_t bytes;
};

struct cr_addresses {
    int error; /* 0, or a getaddrinfo EAI_ code and no addresses */
    uint32_t count;
    struct cr_address items[CR_ADDRESSES_MAX];
};

/* Accepts numeric addresses only, so it never waits; a host name gives EAI_NONAME. `family`:
 * AF_INET, or AF_UNSPEC for IPv4 and IPv6. */
void cr_address_parse(const char *text, int family, struct cr_addresses *out);
/* Accepts host names, too, and waits for the resolver. */
void cr_address_resolve(const char *text, int family, struct cr_addresses *out);

/* Addresses on which a node can listen for its peers, in the order in which to try them.
 * `configured`: p2p.listen or "". `own`: its address in the genesis. Waits for the resolver if
 * p2p.listen is a host name. */
void cr_address_listen(const char *configured, const char *own, struct cr_addresses *out);

/* The address to try after `last`, in a cycle through all of them. The cycle is sorted, because
 * name servers reorder their answers. If `last` has 0 bytes: the resolver's first choice. */
const struct cr_address *cr_address_after(const struct cr_addresses *all,
                                          const struct cr_address *last);

bool cr_address_is_in(const struct cr_addresses *all, const struct cr_address *address);
bool cr_address_is_loopback(const struct sockaddr_storage *address);

struct cr_lookup;

/* NULL: out of memory, or no thread could be started. */
struct cr_lookup *cr_lookup_start(const char *text, int family);
/* NULL: there is no answer yet. Valid until cr_lookup_end. */
const struct cr_addresses *cr_lookup_answer(const struct cr_lookup *lookup);
/* Never waits for the answer. NULL is allowed. */
void cr_lookup_end(struct cr_lookup *lookup);

#endif
