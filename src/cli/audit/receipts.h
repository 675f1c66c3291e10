/* SPDX-License-Identifier: Apache-2.0 */
/* receipts.h: what the commands share that fetch and check receipts. Functions that return an exit
 * code have printed their failure. */
#ifndef CR_CLI_AUDIT_RECEIPTS_H
#define CR_CLI_AUDIT_RECEIPTS_H

#include "cli/record_word.h"
#include "cli/requests.h"
#include "receipt/receipt.h"

#define CR_OPT_TRUST(path)             \
    CR_OPT_TEXT("trust", "FILE", path, \
                "of 'creto trust new', to check receipts; default: $CRETO_TRUST")

/* `flag` or $CRETO_TRUST. Returns the JSON of the file, which lasts until the program ends. NULL:
 * there is none, which sets *code only if it `is_needed`; or it is wrong. */
json_t *cr_cli_trust_load(const char *flag, bool is_needed, struct cr_trust *out, int *code);

struct cr_receipt_order {
    const char *path; /* of a new file; NULL: standard output */
    const char *trust_flag;
    struct cr_trust trust;           /* `chain` NULL: signatures are not checked */
    const struct cr_hash *id;        /* of a transaction, */
    const struct cr_record_key *key; /* or else of a record */
    enum cr_delivery state;          /* that it must show; CR_DELIVERY_OPEN: any */
    struct cr_receipt receipt;       /* the result */
};

/* Loads the trust file, and checks that the receipt could be written. */
int cr_cli_receipt_prepare(struct cr_receipt_order *order);
/* Asks the nodes in turn until one has the right receipt, and writes it. */
int cr_cli_receipt_fetch(struct cr_urls *urls, struct cr_receipt_order *order);

#endif
