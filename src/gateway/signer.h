/* SPDX-License-Identifier: Apache-2.0 */
/* signer.h: what the files share that serve /v1/operations. */
#ifndef CR_GATEWAY_SIGNER_H
#define CR_GATEWAY_SIGNER_H

#include "client/pay_once.h"
#include "gateway/completion.h"
#include "gateway/forward.h"
#include "json/tx_file.h"

struct cr_gateway_signer {
    const struct cr_secret_key *key;
    struct cr_public_key public;
    struct cr_hash account;
    struct cr_journal *journal;
    const char *path;
    const char *once; /* as in the options */
    struct cr_completion completion;
    TAILQ_HEAD(, cr_signing) waiting; /* for that */
    uint8_t bytes[CR_TX_BYTES_MAX];
};

struct cr_signing {
    struct cr_forward *forward;
    bool is_lookup;         /* it has no operations, and changes nothing */
    struct cr_hash name;    /* of its entry in the journal */
    struct cr_hash request; /* of the account and the operations, in their binary form */
    json_t *root;
    struct cr_tx_file file;
    struct cr_client_chain chain;
    json_t *entry;   /* as the journal has it; NULL: none */
    json_t *finding; /* a later transaction of the ledger for its key; NULL: none */
    uint64_t deadline_us;
    bool has_trace;
    struct cr_pay pay;
    json_t *signed_entry;       /* between CR_PAY_SIGN and CR_PAY_STORE */
    struct cr_delivery_end end; /* the last answer */
    bool is_adopted;            /* that is about the transaction of another gateway */
    uint64_t failed_commit;     /* of its rejection or its failed dry run */
    void (*if_unpaid)(struct cr_forward *forward); /* follows if the key has no record */
    char warning[400];
    bool is_waiting;
    TAILQ_ENTRY(cr_signing) in_waiting;
    struct cr_timer timeout; /* of that wait */
};

/* ---- signer.c ---- */
/* The first request makes the journal that of its account and chain. Returns the failure, or
 * NULL. */
const char *cr_signer_claim_journal(struct cr_gateway_signer *signer,
                                    const struct cr_hash *genesis_id);

/* ---- operations.c ---- */
/* False: the request is answered. */
bool cr_signing_read_operations(struct cr_forward *forward);
/* Of the Idempotency-Key. False: it is not valid. */
bool cr_signing_read_name(const struct cr_http_head *head, struct cr_hash *out);

/* ---- transaction.c. All build in signer->bytes ---- */
uint64_t cr_signing_valid_until(const struct cr_signing *s);
void cr_signing_begin(struct cr_gateway_signer *signer, const struct cr_signing *s,
                      uint64_t valid_until, struct cr_tx_builder *builder);
/* `fuel` has the amounts that the request leaves out (client/fuel.h), or is NULL. */
bool cr_signing_add_operations(const struct cr_gateway_signer *signer, const struct cr_signing *s,
                               const json_t *fuel, struct cr_tx_builder *builder,
                               struct cr_tx_file_failure *failure);
/* NULL: out of memory. */
json_t *cr_signing_new_entry(struct cr_gateway_signer *signer, const struct cr_signing *s,
                             json_t *fuel);
/* The entry for which the request gives the transaction of a finding. CR_ERR_MISMATCH: that has
 * other operations. CR_ERR_FULL: out of memory. */
CR_MUST_CHECK enum cr_err cr_signing_entry_of(struct cr_gateway_signer *signer,
                                              const struct cr_signing *s, const json_t *finding,
                                              json_t **out);
/* Of the record that --once writes. Returns `out`. */
const char *cr_signing_record_key(const struct cr_signing *s, const char *prefix,
                                  char out[CR_STATE_KEY_BYTES_MAX]);
/* Adds its check and its put. False: they do not fit. */
bool cr_signing_add_record(const struct cr_signing *s, const char *prefix,
                           struct cr_tx_builder *builder);
/* The transaction of s->entry. */
CR_MUST_CHECK enum cr_err cr_signing_sign(struct cr_gateway_signer *signer,
                                          const struct cr_signing *s, struct cr_parcel *out,
                                          char why[CR_WHY_BYTES]);

#endif
