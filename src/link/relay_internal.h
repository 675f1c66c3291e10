/* SPDX-License-Identifier: Apache-2.0 */
/* relay.h: what the files of a relayer share. It keeps nothing on disk, and trusts no node of the
 * source: it verifies what it sends, and so does the contract.
 *
 * The functions print nothing. After a failure, link.why explains it. */
#ifndef CR_LINK_RELAY_INTERNAL_H
#define CR_LINK_RELAY_INTERNAL_H

#include "audit/epoch_chain.h"
#include "link/link.h"
#include "receipt/note.h"

struct cr_relay {
    struct cr_link link;
    struct cr_urls source;
    uint32_t node; /* of the source, whose turn it is */

    struct cr_client_key *key;
    char account[CR_ID_TEXT_BYTES];
    const char *scratch; /* the beginning of the keys of its own records */

    /* The keys to import, in hexadecimal. True: only a node's list says that it exists. */
    json_t *changed;
    uint64_t commit_least;      /* that an import must have */
    json_t *unchecked;          /* of a watcher: what the link has accepted, as in its events */
    struct cr_authors compared; /* the nodes of the source whose list has ended */

    struct cr_endorsement endorsements[CR_VALIDATORS_MAX]; /* the last one of each seat */
    struct cr_authors known_keys, fickle; /* the link has had their keys; and has lost them */
    uint64_t imported, passed_over, failures;
    uint64_t current_us; /* when nothing was left to import */
};

#define CR_OPT_SOURCE(nodes) \
    CR_OPT_TEXT("from", "URL[,URL]", &(nodes)->api, "nodes of the source; one must be honest")

/* ---- source.c ---- */

/* Opens a second client, with the files for access that `home` names. Prints a failure, and returns
 * the exit code. */
int cr_source_open(struct cr_nodes *nodes, const struct cr_nodes *home, struct cr_urls *out);
/* GET from one node. NULL: there is no answer with the status 200. The caller frees the result. */
struct cr_call *cr_source_call(struct cr_urls *source, uint32_t node, const char *path,
                               char why[CR_WHY_BYTES]);
json_t *cr_source_get(struct cr_urls *source, uint32_t node, const char *path,
                      char why[CR_WHY_BYTES]);
/* The answer of /v1/epochs/N with all its keys, which is also read into *out. */
json_t *cr_source_epoch(struct cr_urls *source, uint32_t node, uint64_t epoch,
                        struct cr_epoch_proof *out, char why[CR_WHY_BYTES]);
/* Passes over nodes that seem to be down, unless all do. */
void cr_relay_next_node(struct cr_relay *relay);
/* Sets relay->commit_least to the newest commit that enough nodes have reached. */
bool cr_relay_find_present(struct cr_relay *relay);
/* So many nodes of the source include an honest one. */
static inline uint32_t cr_relay_enough_nodes(const struct cr_relay *relay)
{
    return (relay->source.count - 1) / 3 + 1;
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

/* `accepted` has "commit", "time_ms" and "effects_digest". Does nothing unless it is a watcher. */
void cr_relay_note_accepted(struct cr_relay *relay, const json_t *accepted);
/* Freezes the link if enough nodes of the source contradict one of these. */
bool cr_relay_watch(struct cr_relay *relay);

/* ---- metrics.c ---- */

/* Serves them while the client of the home chain runs. Prints a failure, and returns the exit
 * code. */
int cr_relay_serve_metrics(struct cr_relay *relay, const char *address);

#endif
