/* SPDX-License-Identifier: Apache-2.0 */
/* cert_search.h: which missing certificates of epochs to request from which peer
 * (docs/spec/certificates.md 6.8).
 *
 * The peers take turns. Each has its own pass over all missing epochs, so every certificate is
 * requested from every peer, and a peer that gives none wastes only its own turns. Pure. */
#ifndef CR_CORE_CERT_SEARCH_H
#define CR_CORE_CERT_SEARCH_H

#include "base/authors.h"

struct cr_cert_batch {
    uint64_t first;
    uint32_t count; /* 0: there is nothing to request now */
};

/* The owner sets the first three members, and zeroes the rest. */
struct cr_cert_search {
    void *context;
    bool (*has)(void *context, uint64_t epoch);
    uint64_t (*next)(void *context, uint64_t epoch); /* of one before the running epoch */

    uint64_t whole;   /* no certificate up to this epoch is missing */
    uint64_t settled; /* the same, but for those that no member has */
    struct cr_cert_pass {
        uint64_t asked; /* the last epoch so far; 0: the next batch begins a new pass */
        uint64_t end;
        uint64_t ended[2]; /* `end` of the last whole pass, and of the one before */
        uint64_t asked_max;
        uint32_t owed; /* answers that are accepted */
    } passes[CR_VALIDATORS_MAX];
};

/* The next run of at most `count_max` missing epochs, up to the `running` one. */
struct cr_cert_batch cr_cert_search_next(struct cr_cert_search *search, uint32_t peer,
                                         uint64_t running, uint32_t count_max);
/* Counts an answer. False: it was not requested. */
bool cr_cert_search_take(struct cr_cert_search *search, uint32_t peer, uint64_t epoch);
/* Whether this answer was the last of its batch, and the pass goes on. */
bool cr_cert_search_goes_on(const struct cr_cert_search *search, uint32_t peer, uint64_t epoch);
/* Whether a certificate is missing that one of `members` may have. Those of the last two epochs do
 * not count: their votes are under way. */
bool cr_cert_search_is_behind(struct cr_cert_search *search, const struct cr_authors *members,
                              uint64_t running);

#endif
