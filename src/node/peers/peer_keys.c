/* SPDX-License-Identifier: Apache-2.0 */
/* peer_keys.c: which keys the verifier and the net accept for each seat. They are those of the
 * running epoch. The net also accepts those of the next one, or instead the ones that epochs.json
 * proves for a later epoch (docs/guides/keys.md). */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ledger/epochs/validators.h"
#include "node/node_internal.h"
#include "node/peers/epochs_file.h"
#include "wire/features.h"

enum {
    SECOND_US = 1000 * 1000,
    /* A connection keeps a replaced key for so long, because the peer may still need it to end the
     * last epoch. */
    GRACE_US = 2 * SECOND_US,
    /* For each of our two transport keys; longer than the pause between two dials. */
    TURN_US = 3 * SECOND_US,
    STRANDED_US = 2 * TURN_US,
};

/* ---- epochs.json ---- */

int cr_node_read_epochs_file(struct cr_node *node)
{
    struct cr_node_rotation *rotation = &node->rotation;
    char path[CR_PATH_BYTES_MAX + 32], text[CR_PATH_BYTES_MAX + 400];
    (void)snprintf(path, sizeof path, "%s/" CR_EPOCHS_FILE, node->config->home);
    if (access(path, F_OK) != 0) return CR_EXIT_OK;
    struct cr_epochs_file *r = calloc(1, sizeof *r);
    if (!r) return cr_node_refuse(CR_EXIT_FAILED, "memory", "out of memory");
    const char *why = cr_epochs_file_read(path, node->genesis, r) ? NULL : r->why;
    if (why) {
        (void)snprintf(text, sizeof text, "'%s' proves nothing: %.200s; run 'creto repair'", path,
                       why);
    } else {
        rotation->file_epoch = r->chain.epoch;
        rotation->later_count = r->chain.committee.validators_count;
        memcpy(rotation->later, r->chain.validators, sizeof rotation->later);
    }
    free(r);
    return why ? cr_node_refuse(CR_EXIT_USAGE, "epochs", text) : CR_EXIT_OK;
}

/* ---- the peers of the net ---- */

static void read_next_epoch(struct cr_node *node)
{
    struct cr_node_rotation *rotation = &node->rotation;
    if (cr_node_is_behind_file(node)) return;
    rotation->later_count = 0;
    if (!cr_protocol_has(node->view->committee.protocol, CR_FEATURE_KEY_ROTATION)) return;
    if (cr_state_reader_begin(node->reader) != CR_OK) return;
    const uint32_t count = cr_validators_list(node->genesis, cr_state_reader_state(node->reader),
                                              node->view->epoch.number + 1, rotation->later);
    if (cr_state_reader_end(node->reader) == CR_OK) rotation->later_count = count;
}

/* Our seat decides whom we dial. In an epoch in which it had other keys, the core has no seat. */
static uint32_t find_own_seat(const struct cr_node *node)
{
    if (node->view->self != CR_NET_NOBODY) return node->view->self;
    struct cr_public_key next; /* epochs.json may be from after a rotation that we have missed */
    const bool has_next = cr_node_next_key(node, &next);
    for (uint32_t seat = 0; seat < cr_node_peers_count(node); seat++) {
        const struct cr_public_key *key = &cr_node_peer_profile(node, seat)->consensus_key;
        if (cr_public_key_equal(key, &node->own_key) || cr_node_had_key(node, key)) return seat;
        if (has_next && cr_public_key_equal(key, &next)) return seat;
    }
    return CR_NET_NOBODY;
}

static void set_keys(struct cr_node *node)
{
    const struct cr_node_rotation *rotation = &node->rotation;
    read_next_epoch(node);
    for (uint32_t seat = 0; seat < cr_node_peers_count(node); seat++) {
        struct cr_net_peer *peer = &node->net_peers[seat];
        peer->key = &cr_node_peer_profile(node, seat)->transport_key;
        peer->later_key =
            seat < rotation->later_count ? &rotation->later[seat].transport_key : NULL;
        /* The net compares its own key with these when it opens. */
        if (seat == node->view->self)
            peer->key = &node->validators[seat].transport_key;
        else if (seat == rotation->seat)
            peer->key = &rotation->transport;
    }
}

void cr_node_find_own_seat(struct cr_node *node)
{
    node->rotation.seat = find_own_seat(node);
}

void cr_node_set_peers(struct cr_node *node)
{
    for (uint32_t seat = 0; seat < cr_node_peers_count(node); seat++)
        cr_node_add_peer(node, seat);
    set_keys(node);
}

/* Without p2p.listen the socket is bound by our address, so the node opens itself again. */
static void follow_own_address(struct cr_node *node)
{
    const uint32_t seat = node->rotation.seat;
    if (seat == CR_NET_NOBODY || node->config->p2p_listen[0] != 0) return;
    const char *address = cr_node_peer_profile(node, seat)->address;
    if (strcmp(address, node->rotation.address) == 0) return;
    cr_report(CR_LOG_LEVEL_INFO, "net", "address-changed", "address=%s", address);
    node->next_phase = CR_PHASE_AFTER_SYNC;
    node->stopping = true;
}

/* Not while it catches up through epochs in which it had other keys. */
static void report_lost_seat(struct cr_node *node)
{
    const uint32_t seat = node->rotation.seat;
    if (node->view->self != CR_NET_NOBODY) node->rotation.is_replaced = false;
    if (seat == CR_NET_NOBODY || node->view->self != CR_NET_NOBODY || !node->view->spoken) return;
    node->rotation.is_replaced = true;
    cr_report(CR_LOG_LEVEL_ERROR, "node", "key-replaced",
              "epoch=%" PRIu64
              " seat=%u text=\"the seat has a consensus key that is neither in keys "
              "nor in keys/next, so this node signs nothing; see docs/guides/keys.md\"",
              node->view->epoch.number, seat);
}

/* Other threads may still read the name of the last holder. */
static void publish_name(struct cr_node *node, uint32_t seat)
{
    struct cr_node_seat_name *shown = &node->rotation.names[seat];
    const char *name = node->validators[seat].name;
    if (strcmp(cr_node_seat_name(node, seat), name) == 0) return;
    const uint32_t other = 1 - atomic_load_explicit(&shown->current, memory_order_relaxed);
    memcpy(shown->texts[other], name, sizeof shown->texts[other]);
    atomic_store_explicit(&shown->current, other, memory_order_release);
}

bool cr_node_follow_validators(struct cr_node *node, uint32_t known)
{
    const struct cr_host_view *view = node->view;
    for (uint32_t seat = 0; seat < view->committee.validators_count; seat++) {
        const struct cr_public_key *key = &node->validators[seat].consensus_key;
        publish_name(node, seat);
        if (seat >= known && !cr_verify_know(node->verify, key)) return false;
        if (!cr_authors_has(&view->replaced, seat)) continue;
        if (!cr_verify_replace(node->verify, seat, key)) return false;
        if (node->rotation.grace_us == 0) node->rotation.grace_us = node->now_us + GRACE_US;
    }
    if (!node->net) return true;
    report_lost_seat(node);
    cr_node_find_own_seat(node);
    cr_node_set_peers(node);
    cr_net_extend(node->net, cr_node_peers_count(node), node->rotation.seat);
    follow_own_address(node);
    return true;
}

/* ---- what is repeated ---- */

static bool is_cut_off(const struct cr_node *node)
{
    const struct cr_host_view *view = node->view;
    struct cr_authors up = view->up;
    if (view->self != CR_NET_NOBODY) cr_authors_add(&up, view->self);
    return cr_committee_stake_of(&view->committee, &up) < view->committee.quorum;
}

/* No quorum for some time, while handshakes fail: the others may have replaced their keys. */
static void watch_handshakes(struct cr_node *node, bool cut_off)
{
    struct cr_node_rotation *rotation = &node->rotation;
    struct cr_net_stats stats;
    cr_net_stats(node->net, &stats);
    if (!cut_off || rotation->is_replaced || rotation->connected_us == 0) {
        rotation->connected_us = node->now_us;
        rotation->handshakes_bad = stats.handshakes_refused;
        rotation->is_stranded = false;
    }
    if (rotation->is_stranded || node->now_us < rotation->connected_us + STRANDED_US) return;
    /* Without a seat it dials nobody, and nobody dials seat 0: then no handshake can fail. */
    const bool is_unplaced = rotation->seat == CR_NET_NOBODY && !cr_node_is_behind_file(node) &&
                             cr_authors_is_empty(&node->view->up);
    if (stats.handshakes_refused == rotation->handshakes_bad && !is_unplaced) return;
    if (!cr_protocol_has(node->view->committee.protocol, CR_FEATURE_KEY_ROTATION) &&
        !cr_node_keys_may_change(node))
        return;
    rotation->is_stranded = true;
    cr_report(
        CR_LOG_LEVEL_WARN, "net", "unknown-keys",
        "epoch=%" PRIu64
        " text=\"no handshake succeeds; %sif this or other validators have replaced their keys "
        "since this epoch, run 'creto epoch show --proof --out FILE' against one of them, "
        "then 'creto init --epochs FILE' here, and restart this node\"",
        node->view->epoch.number,
        rotation->seat == CR_NET_NOBODY
            ? "a new validator must wait for the epoch after the vote on it; "
            : "");
}

void cr_node_watch_keys(struct cr_node *node)
{
    struct cr_node_rotation *rotation = &node->rotation;
    const bool cut_off = is_cut_off(node);
    if (node->now_us < rotation->watched_us + SECOND_US) return;
    rotation->watched_us = node->now_us;
    if (node->phase != CR_PHASE_STATE_SYNC) set_keys(node); /* else the state is being replaced */
    if (node->now_us >= rotation->grace_us) {
        rotation->grace_us = 0;
        cr_net_drop_replaced_keys(node->net);
    }
    watch_handshakes(node, cut_off);
    if (node->now_us < rotation->turn_us + TURN_US) return;
    if (rotation->turn_us > 0) cr_node_choose_transport_key(node, cut_off);
    rotation->turn_us = node->now_us;
}
