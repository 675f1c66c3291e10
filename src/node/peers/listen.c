/* SPDX-License-Identifier: Apache-2.0 */
/* listen.c: opens the UDP socket for other validators. */
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/node_internal.h"
#include "os/clock.h"

enum { WIDE_ROUND_US = 10 * 1000 }; /* between the round delays of the profiles `lan` and `wan` */

static int find_places(struct cr_node *node, struct cr_addresses *places)
{
    char text[300];
    const char *listen = node->config->p2p_listen;
    const uint32_t seat = node->rotation.seat;
    if (!listen[0] && seat == CR_NET_NOBODY) {
        return cr_node_refuse(
            CR_EXIT_USAGE, "p2p",
            "this node is not a validator yet: set p2p.listen to the UDP "
            "address where the validators will reach it. If it is one and has replaced its "
            "keys, prove that by 'creto init --epochs' (docs/guides/keys.md)");
    }
    if (!listen[0])
        memcpy(node->rotation.address, cr_node_peer_profile(node, seat)->address,
               CR_ADDRESS_BYTES_MAX);
    cr_address_listen(listen, node->rotation.address, places);
    if (places->error == 0) return CR_EXIT_OK;
    snprintf(text, sizeof text, "cannot resolve p2p.listen '%.100s': %s", listen,
             gai_strerror(places->error));
    const bool passes = places->error == EAI_AGAIN;
    return cr_node_refuse_address("p2p", passes ? CR_ERR_UNAVAILABLE : CR_ERR_CONFIG, text);
}

/* The address family that a socket with this address reaches. */
static int family_reached(const struct cr_address *address)
{
    struct sockaddr_in6 ipv6;
    if (address->storage.ss_family == AF_INET) return AF_INET;
    memcpy(&ipv6, &address->storage, sizeof ipv6);
    return IN6_IS_ADDR_UNSPECIFIED(&ipv6.sin6_addr) ? AF_UNSPEC : AF_INET6;
}

static enum cr_err open_at(struct cr_node *node, const struct cr_address *place,
                           struct cr_net_failure *failure)
{
    const struct cr_net_config config = {.listen = place->storage,
                                         .listen_bytes = place->bytes,
                                         .self = node->rotation.seat,
                                         .peers_count = cr_node_peers_count(node),
                                         .peers = node->net_peers,
                                         .records = cr_host_peers(node->host),
                                         .key = node->transport_key,
                                         .genesis_id = node->genesis->id,
                                         .seed = cr_now_us() ^ ((uint64_t)getpid() << 32),
                                         .gso = node->config->gso,
                                         .is_wide =
                                             node->genesis->params.round_delay_us >= WIDE_ROUND_US,
                                         .callbacks = {.context = node,
                                                       .on_frame = cr_node_on_frame,
                                                       .on_peer = cr_node_on_peer,
                                                       .report = cr_node_on_net_report}};
    node->peers_family = family_reached(place);
    cr_node_set_peers(node);
    return cr_net_open(&config, &node->net, failure);
}

int cr_node_open_net(struct cr_node *node)
{
    struct cr_addresses places = {0};
    struct cr_net_failure failure = {0};
    cr_node_find_own_seat(node);
    const int code = find_places(node, &places);
    if (code != CR_EXIT_OK) return code;
    node->net_peers = calloc(CR_VALIDATORS_MAX, sizeof *node->net_peers);
    if (!node->net_peers) return cr_node_refuse(CR_EXIT_FAILED, "memory", "out of memory");
    enum cr_err err = CR_ERR_UNAVAILABLE;
    for (uint32_t i = 0; err == CR_ERR_UNAVAILABLE && i < places.count; i++)
        err = open_at(node, &places.items[i], &failure);
    return err == CR_OK ? CR_EXIT_OK : cr_node_refuse_address("p2p", err, failure.text);
}
