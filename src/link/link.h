/* SPDX-License-Identifier: Apache-2.0 */
/* link.h: reads the contract of a link (docs/spec/link.md). The functions print nothing: after a
 * failure, `why` explains it. */
#ifndef CR_LINK_LINK_H
#define CR_LINK_LINK_H

#include "client/read.h"
#include "client/record_key.h"
#include "wire/link_format.h"
#include "json/value.h"

enum cr_link_state { CR_LINK_WAITING, CR_LINK_OPEN, CR_LINK_FROZEN, CR_LINK_EXPIRED };

struct cr_link {
    struct cr_client *home; /* borrowed: the nodes of the chain that has the contract */
    char id[2 * CR_HASH_BYTES + 1];

    /* As of the last cr_link_read that has succeeded. */
    json_t *status;   /* owned */
    uint64_t read_at; /* a commit of the home chain */
    enum cr_link_state state;
    uint64_t format; /* 0: the contract of version 0.4.0 */
    uint64_t generation, epoch, period_ms, expires_ms, time_ms;
    uint64_t epoch_commit; /* of the source; 0 while the link waits */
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
/* The same with the reason of a read that has found nothing. Releases the read. */
bool cr_link_fail_read(struct cr_link *link, struct cr_read *read);

/* CR_ABSENT: the contract is no link. */
CR_MUST_CHECK enum cr_found cr_link_read(struct cr_link *link);
/* The link must have a table. */
CR_MUST_CHECK bool cr_link_read_seats(struct cr_link *link);

/* A commit of the source that the link has accepted. */
struct cr_link_commit {
    uint64_t index, time_ms;
    struct cr_hash effects_digest;
    bool is_impossible; /* it has come with a number from 2^63 on, which no chain reaches */
    /* Unless `epoch` is 0, the claim is that this epoch has begun then, with this origin. */
    uint64_t epoch;
    struct cr_hash origin;
};

/* What a record "at" says about the last import of a key. */
struct cr_link_import {
    struct cr_link_commit commit;
    enum cr_link_doubt doubt;
    bool exists; /* else the source had no such record, and the rest is zero */
    struct cr_hash owner;
    uint64_t version;
};

/* Parses JSON that the contract has written; the caller owns the result. A forger can make it write
 * numbers from 2^63 on, which jansson refuses. They become strings. NULL: it is no JSON. */
json_t *cr_link_parse(const char *text, size_t count);

/* These return false if a member is missing or mistyped. */
CR_MUST_CHECK bool cr_link_read_number(const json_t *object, const char *name, uint64_t *out);
CR_MUST_CHECK bool cr_link_read_hash(const json_t *object, const char *name, struct cr_hash *out);
CR_MUST_CHECK bool cr_link_read_commit(const json_t *object, struct cr_link_commit *out);
/* `value` is that of a record "at": a string with JSON. */
CR_MUST_CHECK bool cr_link_read_import(const json_t *value, struct cr_link_import *out);

/* The whole key of the record that the link has for a key of the source. `kind`: "at" or "is". */
struct cr_record_key cr_link_key(const struct cr_link *link, const char *kind,
                                 const struct cr_record_key *key);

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
