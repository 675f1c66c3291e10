/* SPDX-License-Identifier: Apache-2.0 */
/* receipts.h: what the commands share that fetch and check receipts. Functions that return an exit
 * code have printed their failure. */
#ifndef CR_CLI_AUDIT_RECEIPTS_H
#define CR_CLI_AUDIT_RECEIPTS_H

#include "cli/record_word.h"
#include "cli/requests.h"
#include "receipt/receipt.h"

#define CR_OPT_TRUST(path) CR_OPT_TRUST_FOR(path, NULL)
#define CR_OPT_TRUST_FOR(path, needed)                                            \
    CR_OPT_TEXT("trust", "FILE", path,                                            \
                "a network or trust file; default: $CRETO_TRUST, or the context", \
                .needs = (needed))

/* `flag`, $CRETO_TRUST or the context. Returns the JSON of the file, which lasts until the program
 * ends. NULL: there is none, which sets *code only if it `is_needed`; or it is wrong. */
json_t *cr_cli_trust_load(const char *flag, bool is_needed, struct cr_trust *out, int *code);

struct cr_receipt_order {
    const char *path; /* of a new file; NULL: standard output */
    const char *trust_flag;
    struct cr_trust trust; /* `chain` NULL: signatures are not checked */
    bool is_dated;         /* FILE.date is saved, too */
    bool may_exist;        /* the caller runs cr_cli_receipt_check_free later */
    /* What it is about: one of these. */
    const struct cr_hash *id, *account, *contract;
    const struct cr_record_key *key;
    const struct cr_receipt *renews; /* of a transaction also `id` */
    /* What it must show. */
    enum cr_delivery state;        /* CR_DELIVERY_OPEN: any */
    const struct cr_receipt *puts; /* the PUT of this record; may be NULL */
    const char *owner;             /* of the record, if it exists; in hexadecimal. May be NULL */
    uint64_t commit_least;
    bool is_optional; /* it is not printed if no node has it */

    bool is_found;                 /* though perhaps it could not be saved */
    bool is_large;                 /* its transaction is saved as FILE.tx */
    bool is_saved, has_saved_date; /* by cr_cli_receipt_fetch_dated */
    struct cr_receipt receipt;
};

#define CR_OPT_DATED(on)                                                                     \
    CR_OPT_SWITCH(                                                                           \
        "dated", on,                                                                         \
        "also write FILE.date, which proves that the transaction existed by a certain time", \
        .overridden_by = "dry-run")
#define CR_DATE_ENDING ".date"
#define CR_PUT_ENDING  ".put"

/* Loads the trust file, and checks that the receipt could be written. */
int cr_cli_receipt_prepare(struct cr_receipt_order *order);
int cr_cli_receipt_check_free(const struct cr_receipt_order *order);
/* Asks the nodes in turn until one has the right receipt, and writes it. */
int cr_cli_receipt_fetch(struct cr_urls *urls, struct cr_receipt_order *order);
/* Reads the file of a receipt. Without `trust` its signatures are not checked. */
int cr_cli_receipt_load(const char *path, const struct cr_trust *trust, struct cr_receipt *out);

/* ---- companions.c ---- */

/* The fetch, and then that of FILE.date if the order `is_dated`. */
int cr_cli_receipt_fetch_dated(struct cr_urls *urls, struct cr_receipt_order *order);
/* Removes the files that this fetch has made. They would block the repetition of a command that
 * exits with 5. */
void cr_cli_receipt_remove(struct cr_receipt_order *order);
/* If the file of the order is a receipt of this transaction, it becomes FILE.before-ERA, with its
 * companions. */
int cr_cli_receipt_set_aside(const struct cr_receipt_order *order, const struct cr_hash *id,
                             uint64_t era);
/* After the fetch. The history may no longer have the PUT of a record. */
void cr_cli_receipt_add_put(struct cr_urls *urls, struct cr_receipt_order *order);

#endif
