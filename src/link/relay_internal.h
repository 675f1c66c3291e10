/* SPDX-License-Identifier: Apache-2.0 */
/* relay_internal.h: what the files of a relayer share. A function that returns false has set `why`
 * of the link. */
#ifndef CR_LINK_RELAY_INTERNAL_H
#define CR_LINK_RELAY_INTERNAL_H

#include <stdlib.h>
#include <string.h>

#include "client/pending.h"
#include "http/tcp_listener.h"
#include "link/relay.h"
#include "link/source.h"
#include "receipt/note.h"

enum { CR_RELAY_UNCHECKED_MAX = 10 * 1000, CR_RELAY_SENT_MAX = 256, CR_RELAY_FOLLOW_SECONDS = 5 };

enum cr_relay_role { CR_RELAY_ACTIVE, CR_RELAY_STARTING, CR_RELAY_STANDBY };

/* What an import of a waiting key must show, whoever sends it. */
struct cr_relay_need {
    uint64_t commit;  /* at least; of the source */
    uint64_t time_ms; /* at least; 0 unless a user wants a fresh import */
    bool is_wish;     /* no change of the source is behind it, so anybody can cause any number */
    bool is_hearsay;  /* only a node's list says that the key exists */
    bool is_listed;   /* an import that equals `listed` may be of an earlier commit */
    struct cr_link_import listed;
};

/* What a relayer follows while the link is open. */
struct cr_relay_feeds {
    uint64_t generation;
    struct cr_call *changes, *accepted; /* at the source; of the link */
    bool has_position, has_home_position;
    uint64_t first_commit; /* of the source; it sees all changes after that */
    bool is_held;          /* `changes` is done, and goes on when its keys are imported */

    struct cr_call *past;                 /* the link's events from before `accepted` */
    uint64_t reviewed, first_home_commit; /* `past` is at the first, and ends at the second */
};

struct cr_relay {
    /* As in struct cr_relay_config. */
    struct cr_link *link;
    struct cr_client *source;
    const struct cr_client_key *key;
    const char *account, *scratch;
    bool ignores_wishes;

    uint32_t node;      /* of the source, whose turn it is */
    uint64_t chores_us; /* when they are due */
    struct cr_relay_feeds feeds;

    struct {
        enum cr_relay_role role;
        uint64_t import_us, advance_us; /* when it takes that work over; 0: none waits */
        uint64_t epoch;                 /* to which it would have advanced when that wait began */
    } turn;

    /* Both have keys of the source, in hexadecimal, and the bytes of a struct for each. */
    json_t *changed;            /* struct cr_relay_need: what is to be imported */
    json_t *seen;               /* struct cr_link_import: the latest imports of anybody */
    size_t wishes_count;        /* among `changed` */
    bool is_wanted;             /* a user has asked for one of `changed` */
    uint64_t commit_least;      /* that an import must have */
    struct cr_authors compared; /* the nodes of the source whose list has ended */
    struct cr_relay_walk *walks[CR_VALIDATORS_MAX]; /* NULL: this node's list is not being read */

    bool is_watcher;
    struct cr_link_commit unchecked[CR_RELAY_UNCHECKED_MAX];
    uint32_t unchecked_count;
    struct cr_hash watched_origin; /* of the last held epoch that was put among them */

    struct {
        struct cr_hash ids[CR_RELAY_SENT_MAX]; /* a ring */
        uint64_t count;
        struct cr_bytes open; /* owned: a transaction whose outcome is unknown; or no bytes */
        char open_id[2 * CR_HASH_BYTES + 1];
        uint64_t give_up_us;
        uint32_t timeout_ms; /* of each wait for an outcome */
    } sent;
    struct {
        uint64_t given;             /* `wish_budget` of struct cr_relay_config */
        uint64_t spent, day_end_us; /* a day begins with its first fee */
        uint64_t report_us;         /* when it may log unserved wishes again */
        bool is_charged;            /* an import with a wish is being sent */
    } budget;
    struct {
        struct cr_pending *file; /* owned; NULL: transactions are not stored */
        uint64_t commit;         /* the present at the first attempt; 0: not known yet */
        uint64_t wanted_time_ms; /* of the source's commit; 0 in a relayer */
    } single;
    struct {
        uint64_t due_us;
        char first_owner[2 * CR_HASH_BYTES + 1]; /* of the prefix; may be empty */
        bool is_prefix_lost, is_period_unsafe;
    } premises;
    struct {
        uint64_t due_us;
        uint64_t generation; /* whose records it lists; 0: none */
        struct cr_pages pages;
        char path[128];
    } removal;

    struct cr_endorsement endorsements[CR_VALIDATORS_MAX]; /* the last one of each seat */
    struct cr_authors known_keys, fickle; /* the link has had their keys; and has lost them */
    uint64_t imported, passed_over, failures, removed, strangers;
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

/* ---- turns.c ---- */

/* Whether it shall now pay for work that is due. `due_us` is a member of relay->turn. */
bool cr_relay_has_turn(struct cr_relay *relay, uint64_t *due_us);
/* Somebody else has imported or advanced. */
void cr_relay_stand_by(struct cr_relay *relay);
/* Somebody else has imported a waiting key. */
void cr_relay_extend_wait(struct cr_relay *relay);

/* ---- backlog.c ---- */

/* Keys that the link cannot take are reported and skipped. */
void cr_relay_note_change(struct cr_relay *relay, const struct cr_record_key *key,
                          struct cr_relay_need need);
/* The link has this import. The key stops waiting if that meets its need. */
void cr_relay_note_import(struct cr_relay *relay, const struct cr_record_key *key,
                          const struct cr_link_import *import, bool is_own);
void cr_relay_forget_change(struct cr_relay *relay, const struct cr_record_key *key);
/* The waiting keys that are no wishes. */
size_t cr_relay_count_changes(const struct cr_relay *relay);
/* These decode a member of relay->changed. */
struct cr_record_key cr_relay_key_of(const char *hex);
struct cr_relay_need cr_relay_need_of(const json_t *value);
/* Whether an import of the record `listed` would tell the link nothing new. */
bool cr_relay_is_same_record(const struct cr_link_import *held,
                             const struct cr_link_import *listed);

/* ---- budget.c ---- */

/* Of each transaction that it signs. */
void cr_relay_note_fee(struct cr_relay *relay, uint64_t fee);
/* Whether the next import may have wishes. It drops them if their budget is used up, and keeps them
 * if the budget is unknown. */
bool cr_relay_admit_wishes(struct cr_relay *relay);

/* ---- sender.c ---- */

enum { CR_RELAY_CALLS_BEFORE_MAX = 6 };

/* A call of the link whose bundle fits its input. */
json_t *cr_relay_small_call(const struct cr_relay *relay, const char *function,
                            const uint8_t *bundle, size_t count);
/* Sends one transaction and waits for its outcome. Takes `operations`. */
bool cr_relay_submit(struct cr_relay *relay, json_t *operations);
/* Copies a signed transaction to relay->sent.open, which must be empty. */
bool cr_relay_hold_open(struct cr_relay *relay, const struct cr_bytes *tx);
/* Sends that transaction again, if there is one. False: its outcome is still unknown. */
bool cr_relay_settle(struct cr_relay *relay);
bool cr_relay_has_sent(const struct cr_relay *relay, const struct cr_hash *id);
/* Calls the link with a bundle of any size, in one transaction with `before`, which it takes. */
bool cr_relay_call(struct cr_relay *relay, json_t *before, const char *function,
                   const struct cr_writer *bundle);

/* ---- advance.c ---- */

/* Gives a waiting link its table. Advances an open one if the source has other validators, or a
 * third of the trusting period is over; after a recovery that freezes it. It asks relay->node. */
bool cr_relay_keep_up(struct cr_relay *relay);

/* ---- import.c ---- */

/* Until no change is left, or it is another relayer's turn. Wishes get one import, or the room
 * beside changes. Each node gets one chance for each import. */
bool cr_relay_import(struct cr_relay *relay);

/* ---- compare.c ---- */

/* Goes on for a second to import what differs between the link and the list of this node, which
 * must be as of relay->commit_least or later. At its end the node is in relay->compared. */
bool cr_relay_compare(struct cr_relay *relay, uint32_t node);
void cr_relay_forget_comparisons(struct cr_relay *relay);

/* ---- watch.c ---- */

/* Does nothing unless it is a watcher. */
void cr_relay_note_accepted(struct cr_relay *relay, const struct cr_link_commit *accepted);
/* The same for the epoch that an open link holds. */
void cr_relay_note_held_epoch(struct cr_relay *relay);
/* Freezes an open link if one of these is impossible, or enough nodes contradict it. */
bool cr_relay_watch(struct cr_relay *relay);

/* ---- events.c ---- */

/* Each takes the events of a page: of the source, and of the link. False: one is malformed, so a
 * change may have been missed. */
bool cr_relay_take_source_events(struct cr_relay *relay, const json_t *events);
bool cr_relay_take_link_events(struct cr_relay *relay, const json_t *events);
/* Takes only the events `accepted`. */
bool cr_relay_take_past_events(struct cr_relay *relay, const json_t *events);
/* Takes a page of feeds.accepted that has arrived. It leaves a failure to the next step. */
void cr_relay_take_link_news(struct cr_relay *relay);

/* ---- review.c ---- */

/* Starts feeds.past, unless it runs or is not needed. */
bool cr_relay_begin_review(struct cr_relay *relay);
/* Takes its next page, if that has arrived. */
bool cr_relay_review(struct cr_relay *relay);

/* ---- premises.c ---- */

/* Reads the source's unbonding time and the owner of the prefix, if that is due. */
bool cr_relay_check_premises(struct cr_relay *relay);

/* ---- removal.c ---- */

/* Removes the useless records of one page, if that is due. */
bool cr_relay_remove_some(struct cr_relay *relay);

#endif
