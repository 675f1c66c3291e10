/* SPDX-License-Identifier: Apache-2.0 */
/* relay_internal.h: what the files of a relayer share. A function that returns false has set `why`
 * of the link. */
#ifndef CR_LINK_RELAY_INTERNAL_H
#define CR_LINK_RELAY_INTERNAL_H

#include <stdlib.h>
#include <string.h>

#include "http/tcp_listener.h"
#include "link/relay.h"
#include "link/source.h"
#include "receipt/note.h"

enum { CR_RELAY_UNCHECKED_MAX = 10 * 1000 };

/* What a relayer follows while the link is open. */
struct cr_relay_feeds {
    uint64_t generation;
    struct cr_call *changes, *accepted; /* at the source; of the link */
    bool has_position, has_home_position;
    uint64_t first_commit; /* of the source; it sees all changes after that */
    bool is_held;          /* `changes` is done, and goes on when its keys are imported */
};

struct cr_relay {
    /* As in struct cr_relay_config. */
    struct cr_link *link;
    struct cr_client *source;
    const struct cr_client_key *key;
    const char *account, *scratch;

    uint32_t node;      /* of the source, whose turn it is */
    uint64_t chores_us; /* when they are due */
    struct cr_relay_feeds feeds;

    /* The keys to import, in hexadecimal. True: only a node's list says that it exists. */
    json_t *changed;
    uint64_t commit_least;      /* that an import must have */
    struct cr_authors compared; /* the nodes of the source whose list has ended */
    struct cr_relay_walk *walks[CR_VALIDATORS_MAX]; /* NULL: this node's list is not being read */

    bool is_watcher;
    struct cr_link_commit unchecked[CR_RELAY_UNCHECKED_MAX];
    uint32_t unchecked_count;

    struct cr_endorsement endorsements[CR_VALIDATORS_MAX]; /* the last one of each seat */
    struct cr_authors known_keys, fickle; /* the link has had their keys; and has lost them */
    uint64_t imported, passed_over, failures;
    uint64_t current_us; /* when nothing was left to import */

    struct {
        json_t *failures; /* their texts are the keys */
        uint64_t forget_us;
        bool has_state;
        enum cr_link_state state;
    } logged;
    struct {
        struct cr_http_figures figures;
        struct cr_http_server *server;
        struct cr_http_tcp_listener *listener;
    } metrics;
};

/* Of the node whose turn it is. */
static inline const char *cr_relay_url(const struct cr_relay *relay)
{
    return cr_source_url(relay->source, relay->node);
}

/* ---- sender.c ---- */

enum { CR_RELAY_CALLS_BEFORE_MAX = 6 };

/* A call of the link whose bundle fits its input. */
json_t *cr_relay_small_call(const struct cr_relay *relay, const char *function,
                            const uint8_t *bundle, size_t count);
/* Sends one transaction and waits for its outcome. Takes `operations`. */
bool cr_relay_submit(struct cr_relay *relay, json_t *operations);
/* Calls the link with a bundle of any size, in one transaction with `before`, which it takes. */
bool cr_relay_call(struct cr_relay *relay, json_t *before, const char *function,
                   const struct cr_writer *bundle);

/* ---- advance.c ---- */

/* Gives a waiting link its table. Advances an open one if the source has other validators, or a
 * third of the trusting period is over; after a recovery that freezes it. It asks relay->node. */
bool cr_relay_keep_up(struct cr_relay *relay);

/* ---- import.c ---- */

/* Keys that the link cannot take are reported and passed over. */
void cr_relay_note_change(struct cr_relay *relay, const struct cr_record_key *key, bool is_hearsay);
/* Until none is left. Each node gets one chance for each import. */
bool cr_relay_import(struct cr_relay *relay);

/* ---- compare.c ---- */

/* Goes on for a second to import what differs between the link and the list of this node, which
 * must be as of relay->commit_least or later. At its end the node is in relay->compared. */
bool cr_relay_compare(struct cr_relay *relay, uint32_t node);
void cr_relay_forget_comparisons(struct cr_relay *relay);

/* ---- watch.c ---- */

/* Does nothing unless it is a watcher. */
void cr_relay_note_accepted(struct cr_relay *relay, const struct cr_link_commit *accepted);
/* Freezes an open link if one of these is impossible, or enough nodes contradict it. */
bool cr_relay_watch(struct cr_relay *relay);

/* ---- events.c ---- */

/* Each takes the events of a page: of the source, and of the link. False: one is malformed, so a
 * change may have been missed. */
bool cr_relay_take_source_events(struct cr_relay *relay, const json_t *events);
bool cr_relay_take_link_events(struct cr_relay *relay, const json_t *events);

#endif
