/* SPDX-License-Identifier: Apache-2.0 */
/* peer_address.c: keeps the addresses of the other validators up to date. */
#include <netdb.h>
#include <string.h>

#include "node/node_internal.h"

/* Time for one address of a name, before the next one is dialled. */
enum { LOOKUP_PERIOD_US = 3 * 1000 * 1000 };

static const char *address_of_peer(const struct cr_node *node, uint32_t peer)
{
    const struct cr_genesis_validator *validator = cr_node_peer_profile(node, peer);
    for (uint32_t i = 0; i < node->config->peers_count; i++) {
        if (strcmp(node->config->peers[i].name, validator->name) == 0)
            return node->config->peers[i].address;
    }
    return validator->address;
}

static void set_address(struct cr_net_peer *out, const struct cr_address *address)
{
    out->address = address->storage;
    out->address_bytes = address->bytes;
}

void cr_node_add_peer(struct cr_node *node, uint32_t peer)
{
    struct cr_net_peer *out = &node->net_peers[peer];
    struct cr_addresses addresses;
    const char *text = address_of_peer(node, peer);
    const struct cr_hash address = cr_hash_of(text, strlen(text));
    out->name = cr_node_peer_profile(node, peer)->name;
    if (!cr_hash_equal(&address, &node->peers[peer].address)) {
        cr_lookup_end(node->peers[peer].lookup);
        node->peers[peer] = (struct cr_node_peer){.address = address};
        out->address_bytes = 0;
    }
    cr_address_parse(text, node->peers_family, &addresses);
    if (addresses.error != 0) return; /* a host name */
    set_address(out, &addresses.items[0]);
    node->peers[peer].lookup_due_us = UINT64_MAX;
}

static void report_unresolved(struct cr_node *node, uint32_t peer, int error)
{
    char quoted[CR_ADDRESS_BYTES_MAX + 4];
    const char *name = node->net_peers[peer].name;
    const char *kind = node->peers_family == AF_INET    ? "IPv4 address"
                       : node->peers_family == AF_INET6 ? "IPv6 address"
                                                        : "address";
    if (node->peers[peer].unresolved || node->view->committee.stake[peer] == 0) return;
    node->peers[peer].unresolved = true;
    cr_report(CR_LOG_LEVEL_WARN, "net", "unresolved",
              "validator=%s address=%s text=\"no %s is found for it: %s. It is looked up again "
              "every %d s; p2p.peer.%s can name another one\"",
              name, cr_report_quote(address_of_peer(node, peer), quoted, sizeof quoted), kind,
              gai_strerror(error), LOOKUP_PERIOD_US / 1000000, name);
}

static void take_answer(struct cr_node *node, uint32_t peer, const struct cr_addresses *answer)
{
    struct cr_node_peer *state = &node->peers[peer];
    struct cr_net_peer *out = &node->net_peers[peer];
    const struct cr_address last = {.storage = out->address, .bytes = out->address_bytes};
    if (answer->error != 0) { /* the last address may still be correct */
        report_unresolved(node, peer, answer->error);
        return;
    }
    state->unresolved = false;
    /* A validator that was connected has probably only restarted, so keep its address. */
    if (!state->was_up || !cr_address_is_in(answer, &last))
        set_address(out, cr_address_after(answer, &last));
    state->was_up = false;
}

void cr_node_look_up_peers(struct cr_node *node)
{
    for (uint32_t peer = 0; peer < cr_node_peers_count(node); peer++) {
        struct cr_node_peer *state = &node->peers[peer];
        const struct cr_addresses *answer = state->lookup ? cr_lookup_answer(state->lookup) : NULL;
        if (answer) {
            if (!cr_authors_has(&node->view->up, peer)) take_answer(node, peer, answer);
            cr_lookup_end(state->lookup);
            state->lookup = NULL;
        }
        if (cr_authors_has(&node->view->up, peer)) {
            state->was_up = true;
        } else if (!state->lookup && peer != node->view->self &&
                   state->lookup_due_us <= node->now_us) {
            state->lookup = cr_lookup_start(address_of_peer(node, peer), node->peers_family);
            state->lookup_due_us = node->now_us + LOOKUP_PERIOD_US;
        }
    }
}

void cr_node_end_lookups(struct cr_node *node)
{
    for (uint32_t peer = 0; peer < CR_VALIDATORS_MAX; peer++)
        cr_lookup_end(node->peers[peer].lookup);
}
