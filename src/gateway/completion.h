/* SPDX-License-Identifier: Apache-2.0 */
/* completion.h: completes a journal from the ledger, so that a lost or restored one pays nothing
 * twice (docs/internals/paying-once.md).
 *
 * It reads the list of the account's transactions back to the journal's mark, and stores a finding
 * for each that the journal does not have. Afterwards the mark follows the chain without a request,
 * because the gateway stores what it signs. */
#ifndef CR_GATEWAY_COMPLETION_H
#define CR_GATEWAY_COMPLETION_H

#include "client/call.h"
#include "gateway/journal.h"
#include "wire/place.h"

enum cr_completeness {
    CR_JOURNAL_UNCHECKED = 0, /* nothing may be signed */
    CR_JOURNAL_UNLISTED,      /* the nodes are too old for the list, or have no index */
    CR_JOURNAL_UNCONFIRMED,   /* too few nodes have given the list */
    CR_JOURNAL_COMPLETE,
};

/* Its owner sets the first three members, and zeroes the rest. */
struct cr_completion {
    struct cr_client *client;
    struct cr_journal *journal;
    struct cr_hash account;

    enum cr_completeness state;
    char why[CR_WHY_BYTES]; /* the last pass has failed */
    struct cr_height present;
    struct cr_timer marking;
    uint64_t retry_at_us, pause_us; /* the pause between passes grows */
    /* of a pass through the list */
    struct cr_call *call; /* it has no user. NULL: no pass is under way */
    struct cr_height mark;
    struct cr_place cursor;
    bool is_unconfirmed;
    struct cr_page_search {
        struct cr_authors skipped; /* these nodes do not have the whole page */
        struct cr_authors heard;
        bool is_pruned; /* else they are too old for the list */
    } search;
};

/* Tells it the height of a current status. It begins a pass if one is due. */
void cr_completion_note(struct cr_completion *c, struct cr_height present, bool is_confirmed);
/* Its call is done. */
void cr_completion_take_page(struct cr_completion *c);
void cr_completion_close(struct cr_completion *c);
/* As cr_journal_find, for the finding of an entry's key (docs/spec/files.md). */
const char *cr_completion_find(const struct cr_completion *c, const struct cr_hash *key,
                               json_t **finding);

#endif
