/* SPDX-License-Identifier: Apache-2.0 */
/* prepare.h: the one way from operations to the bytes that are signed. A preparation encodes the
 * operations, applies the guard of sealed collections, gets a dry run if its policy requires one,
 * enforces the fee limit, and fills in the fuel
 * (docs/internals/submitting.md#preparing-a-transaction).
 *
 * cr_prepare_tx does all of that. A caller with an event loop, or with its own checks between two
 * steps, calls the steps. Callers keep their own advice, files and queues. */
#ifndef CR_CLIENT_PREPARE_H
#define CR_CLIENT_PREPARE_H

#include "client/fuel.h"
#include "client/read.h"

#define CR_NO_FEE_LIMIT UINT64_MAX

/* A policy of zeros makes every check, so a caller has to name each check that it leaves out. */
struct cr_prepare_policy {
    uint64_t fee_max;      /* in units, or CR_NO_FEE_LIMIT */
    bool defers_fee_limit; /* `fee_max` only shrinks the fuel reserve; a later check enforces it */
    bool skips_guard;      /* of sealed collections */
    bool accepts_failure;  /* of the dry run, if the nodes still quote the fee */
    bool always_runs_dry;  /* also if neither the fuel nor the fee limit requires a dry run */
    bool skips_notice;     /* the dry run treats the notice period of an upgrade as over */
};

enum cr_prepare_verdict {
    CR_PREPARE_READY,
    CR_PREPARE_NOT_BUILT,    /* the operations make no transaction, or memory has run out */
    CR_PREPARE_GUARDED,      /* the guard refuses an operation, or cannot decide */
    CR_PREPARE_UNANSWERED,   /* no node makes the dry run; `read` says why */
    CR_PREPARE_NO_RESULT,    /* the answer to the dry run contains no result */
    CR_PREPARE_WOULD_FAIL,   /* `answer` has the result */
    CR_PREPARE_NO_QUOTE,     /* there is a fee limit, but the nodes are too old to name a fee */
    CR_PREPARE_FEE_TOO_HIGH, /* `fee` is above the limit */
};

struct cr_preparation {
    /* The caller sets these and zeroes the rest. All are borrowed. */
    struct cr_prepare_policy policy;
    struct cr_tx_file file;
    /* Only cr_prepare_build uses these three. A caller without them sets `builder`. */
    const struct cr_tx *fields;         /* as for cr_tx_begin, but the flags follow from `file` */
    const struct cr_public_key *signer; /* for "register" */
    uint8_t *bytes;                     /* has room for CR_TX_BYTES_MAX */

    struct cr_tx_builder builder; /* the transaction without its signature */
    enum cr_prepare_verdict verdict;
    enum cr_err err;        /* the verdict, as client.h reports it */
    char why[CR_WHY_BYTES]; /* of a refusal; else the warning of the dry run, or empty */
    struct cr_read read;
    json_t *answer; /* to the dry run, or NULL */
    json_t *fuel;   /* the amounts for the operations that leave it out; NULL before an answer */
    uint64_t fee;   /* 0 without a quote */
};

/* Blocks. With CR_OK, `builder` is ready for cr_sign_built. If this function or one of its steps
 * refuses the transaction, it sets `verdict`, `err` and `why`. */
CR_MUST_CHECK enum cr_err cr_prepare_tx(struct cr_client *client, struct cr_preparation *p);
/* Releases `read`, `answer` and `fuel`. */
void cr_preparation_free(struct cr_preparation *p);

/* ---- the steps of cr_prepare_tx: build, check, and build again ---- */

/* Before a dry run, operations without fuel get equal shares of the maximum. */
CR_MUST_CHECK enum cr_err cr_prepare_build(struct cr_preparation *p);
/* Makes the checks of the policy on `builder`, and blocks. */
CR_MUST_CHECK enum cr_err cr_prepare_check(struct cr_client *client, struct cr_preparation *p);

/* ---- the steps of cr_prepare_check, of which only the guard blocks ---- */

/* `builder` is ended. Of its fields only the account counts, so the terms can follow later. */
CR_MUST_CHECK enum cr_err cr_prepare_guard(struct cr_client *client, struct cr_preparation *p);
bool cr_prepare_needs_dry_run(const struct cr_preparation *p);
/* Starts the dry run of `builder`, which is ended. NULL: out of memory. */
struct cr_call *cr_prepare_ask(struct cr_client *client, const struct cr_preparation *p);
/* Takes the answer to the dry run, which may be NULL. */
enum cr_prepare_verdict cr_prepare_judge(struct cr_preparation *p, json_t *answer);
/* For a caller that computes the fee without a dry run. CR_ERR_TOO_BIG: it is above the limit. */
CR_MUST_CHECK enum cr_err cr_prepare_limit_fee(uint64_t fee, uint64_t fee_max,
                                               char why[CR_WHY_BYTES]);

#endif
