/* SPDX-License-Identifier: Apache-2.0 */
/* link.h: reads the contract of a link (docs/spec/link.md). The functions print nothing: after a
 * failure, `why` explains it. */
#ifndef CR_LINK_LINK_H
#define CR_LINK_LINK_H

#include "cli/contract/lookup.h"
#include "cli/record_word.h"
#include "wire/link_format.h"

enum cr_link_state { CR_LINK_WAITING, CR_LINK_OPEN, CR_LINK_FROZEN, CR_LINK_EXPIRED };

struct cr_link {
    struct cr_urls home; /* the nodes of the chain that has the contract */
    char id[CR_ID_TEXT_BYTES];

    /* As of the last cr_link_read. */
    json_t *status;
    uint64_t read_at; /* a commit of the home chain */
    enum cr_link_state state;
    uint64_t generation, epoch, period_ms, expires_ms, time_ms;
    struct cr_hash genesis_id, origin, validators_hash;
    struct cr_record_key prefix;

    /* As of the last cr_link_read_seats. */
    struct cr_link_seat seats[CR_VALIDATORS_MAX];
    uint32_t seats_count;
    uint64_t total;

    char why[CR_WHY_BYTES];
};

/* Sets `why`, and returns false. */
bool cr_link_fail(struct cr_link *link, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* `word` is a CONTRACT. Also reads it. This one prints a failure, and returns the exit code. */
int cr_link_open(struct cr_link *link, const char *word, const struct cr_nodes *nodes);
/* So do these two. The first is for a link that is not open. */
int cr_link_fail_closed(const struct cr_link *link);
bool cr_link_read_key(const struct cr_link *link, const char *word, struct cr_record_key *out);

bool cr_link_read(struct cr_link *link);
bool cr_link_read_seats(struct cr_link *link);

/* The whole key of the record that the link has for a key of the source. `kind`: "at" or "is". */
struct cr_record_key cr_link_key(const struct cr_link *link, const char *kind,
                                 const struct cr_record_key *key);

#define CR_OPT_WATCHERS(list) \
    CR_OPT_LIST("watcher", "ACCOUNT", list, "may freeze the link; up to 16")
/* Their ids, for an input. NULL: it has printed a failure, and set *code. */
json_t *cr_link_watchers(const struct cr_words *words, int *code);

static inline uint64_t cr_link_stake(const struct cr_link *link, uint32_t seat)
{
    return seat < link->seats_count ? cr_load_le(link->seats[seat].stake, 8) : 0;
}

static inline uint64_t cr_link_quorum(const struct cr_link *link)
{
    return link->total - cr_link_faulty(link->total);
}

/* Whether these bytes have this mark of struct cr_link_seat. */
bool cr_link_has_mark(const void *bytes, size_t count, const uint8_t mark[CR_LINK_MARK_BYTES]);

#endif
