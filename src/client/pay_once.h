/* SPDX-License-Identifier: Apache-2.0 */
/* pay_once.h: decides how a request that may be repeated executes at most once
 * (docs/internals/submitting.md#paying-once). It does no I/O. The command, the gateway and
 * cr_client_submit_once perform its actions.
 *
 * A caller has these duties in each run of a request:
 * 1. Read the era and the height from a node, and then the stored entry of the request.
 * 2. Call cr_pay_next and perform the action, until it is CR_PAY_DONE.
 * 3. Stop if an action fails. A run can stop or crash at any point, and be repeated.
 * 4. Never overwrite an entry that another run has written meanwhile. */
#ifndef CR_CLIENT_PAY_ONCE_H
#define CR_CLIENT_PAY_ONCE_H

#include "base/base.h"

/* What is known about a transaction. */
enum cr_fate {
    CR_FATE_UNKNOWN = 0,
    CR_FATE_PRUNED,    /* it may have executed before the history of the nodes begins */
    CR_FATE_RECEIVED,  /* a node has it, and the user waits no longer */
    CR_FATE_REFUSED,   /* by all nodes; a hostile one can still submit it later */
    CR_FATE_TOO_EARLY, /* refused because the user has chosen too long a lifetime */
    CR_FATE_INVALID,   /* malformed, or of another chain */
    CR_FATE_EXPIRED,
    CR_FATE_REJECTED,
    CR_FATE_ALL_FAILED, /* final, but none of its independent operations has taken effect */
    CR_FATE_FINAL,
};

/* How the command differs from the gateway and the library, which set none of these. */
struct cr_pay_options {
    /* Only its operations identify the request, so after a reported outcome it is a new one. */
    bool has_no_key;
    /* Without a key: pay again although an earlier run has paid (--new). */
    bool wants_new;
    /* A rejected transaction is sent again after a recovery, and replaced after its last valid
     * commit. Otherwise the rejection stands, because the user may have paid by another key. */
    bool retries_rejected;
    /* The user is told that a refusal or an expiry is a failure, so the entry must not stay open.
     * Otherwise the user is told to repeat the request. */
    bool closes_failures;
    /* The report comes before the outcome is stored, because it verifies and completes it. */
    bool reports_first;
};

struct cr_pay_entry {
    bool exists;
    bool moves_money;
    uint64_t valid_until;
    enum cr_fate outcome;       /* UNKNOWN: the entry is open */
    uint64_t era, commit_index; /* of that outcome */
};

enum cr_pay_action {
    CR_PAY_BEGIN = 0,     /* is never returned */
    CR_PAY_SIGN,          /* make a new transaction, and describe it in `entry` */
    CR_PAY_STORE,         /* store the transaction durably, without an outcome */
    CR_PAY_SEND,          /* send it, and set `answer` and `is_unconfirmed` */
    CR_PAY_ASK_KEPT,      /* set `kept_commit`, if a node names it */
    CR_PAY_STORE_OUTCOME, /* add the answer and `era` to the entry */
    CR_PAY_REPORT,        /* tell the user; `verdict` says what */
    CR_PAY_FORGET,        /* remove the entry */
    CR_PAY_DONE,
};

enum cr_pay_verdict {
    CR_PAY_AS_ANSWERED = 0,
    CR_PAY_AS_STORED,
    CR_PAY_PAID_EARLIER, /* final so long ago that the user may mean a second payment */
    CR_PAY_NODES_BEHIND, /* unknown: the answer is from before a recovery */
};
#define CR_PAY_NODES_BEHIND_TEXT "the nodes have not applied the last recovery yet"

/* One run of a request. It begins with the first four members set, and the others zero. */
struct cr_pay {
    struct cr_pay_options options;
    struct cr_pay_entry entry;
    uint64_t era, height;

    enum cr_fate answer;
    bool is_unconfirmed;  /* too few nodes stand behind `answer` */
    uint64_t kept_commit; /* the last commit of `entry.era` that the recovery has kept */

    /* Only cr_pay_next writes these. */
    enum cr_pay_action action; /* the last one */
    enum cr_pay_verdict verdict;
    bool has_signed, has_reported;
};

CR_MUST_CHECK enum cr_pay_action cr_pay_next(struct cr_pay *pay);

/* What `answer` means for the entry: CR_PAY_STORE_OUTCOME, CR_PAY_FORGET or CR_PAY_DONE. */
CR_MUST_CHECK enum cr_pay_action cr_pay_closing(const struct cr_pay *pay);
/* Whether an honest node may have the transaction from an earlier run. */
bool cr_pay_was_sent(const struct cr_pay *pay);
/* Whether the entry has an outcome that a recovery may have undone. */
bool cr_pay_is_reopened(const struct cr_pay *pay);
/* Whether `answer` may tell of an execution before this run. */
bool cr_pay_is_repeated(const struct cr_pay *pay);

#endif
