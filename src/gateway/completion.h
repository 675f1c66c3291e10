/* SPDX-License-Identifier: Apache-2.0 */
/* completion.h: completes a journal from the ledger, so that a lost or restored one pays nothing
 * twice (docs/internals/submitting.md#paying-once).
 *
 * It reads the list of the account's transactions back to the journal's mark, and stores a finding
 * for each that the journal does not have. What the nodes do not list, it reads from their log.
 * Afterwards the mark follows the chain, because the gateway stores what it signs. */
#ifndef CR_GATEWAY_COMPLETION_H
#define CR_GATEWAY_COMPLETION_H

#include "client/call.h"
#include "gateway/mark.h"
#include "gateway/stamp.h"
#include "wire/place.h"

enum { CR_IDLING_US = 600 * 1000 * 1000 }; /* without requests, the mark moves this often */

enum cr_completeness {
    CR_JOURNAL_UNCHECKED = 0, /* nothing may be signed */
    CR_JOURNAL_HAS_GAP,       /* nor here, because pruned commits may have lost keys */
    CR_JOURNAL_UNCONFIRMED,   /* too few nodes have given the list */
    CR_JOURNAL_COMPLETE,
};

/* Its owner sets the first six members, and zeroes the rest. */
struct cr_completion {
    struct cr_client *client;
    struct cr_journal *journal;
    struct cr_packs *packs;
    struct cr_hash account;
    int stamp;             /* it closes this */
    uint64_t accepted_gap; /* commits up to this one may be pruned */

    enum cr_completeness state;
    char why[CR_WHY_BYTES];       /* the last pass has failed, or has left a gap */
    struct cr_client_chain chain; /* when that pass began, or the mark has moved */
    struct cr_mark mark;
    bool has_rested, has_seen_others; /* by the passes before the first request */
    struct cr_timer marking, idling;
    uint64_t retry_at_us, pause_us; /* the pause between passes grows */
    struct cr_call *call;           /* it has no user. NULL: none is under way */
    void (*on_answer)(struct cr_completion *c, const struct cr_call *call, const json_t *answer);
    struct cr_completion_pass {
        uint64_t begun_ms;
        struct cr_place cursor; /* goes back through the list, and then forward through the log */
        uint64_t listed_from;   /* the first commit of the list; UINT64_MAX: there is no list */
        uint64_t gap_first, gap_last; /* of the pruned commits that it needs; 0: none */
        bool is_unconfirmed;
        bool is_strict; /* a gap counts without a sign of loss */
        bool had_mark, has_findings;
        bool has_others; /* findings, also of shared transactions */
        json_t *page;    /* of the list, while the contents of its shared transactions are read */
        size_t item;     /* of that page */
    } pass;
};

/* Tells it a current status. It begins a pass if one is due. */
void cr_completion_note(struct cr_completion *c, const struct cr_client_chain *chain,
                        bool is_confirmed);
/* Its call is done. */
void cr_completion_take_answer(struct cr_completion *c);
/* Ends a pass that began before the first request. It keeps what the pass has found, but the first
 * request needs another: until then, a gateway with another journal may serve the account. */
void cr_completion_rest(struct cr_completion *c);
/* A caller has a key that only the ledger knew, so the journal has lost keys. True: a gap that was
 * passed earlier counts now, and a new pass has begun. */
bool cr_completion_reopen_gap(struct cr_completion *c);
void cr_completion_close(struct cr_completion *c);
/* As cr_journal_find, for the finding of an entry's key (docs/spec/files.md). */
const char *cr_completion_find(const struct cr_completion *c, const struct cr_hash *key,
                               json_t **finding);

#endif
