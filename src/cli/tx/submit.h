/* SPDX-License-Identifier: Apache-2.0 */
/* submit.h: what the parts of a command that signs share. Functions with an int print a failure
 * and return the exit code.
 *
 *   tx.c              the options, the key and the chain
 *   submit_actions.c  performs the actions of client/pay_once.h
 *   submit_entry.c    finds and writes the pending file
 *   submit_sign.c     completes the operations, and signs them
 *   submit_send.c     sends that transaction, and those that the command needs beside it */
#ifndef CR_CLI_TX_SUBMIT_H
#define CR_CLI_TX_SUBMIT_H

#include "cli/audit/receipts.h"
#include "cli/tx/proposing.h"
#include "cli/tx/tx.h"
#include "client/pending.h"

/* In place of an exit code: another process has the pending file, so the run begins again. */
enum { CR_TX_LOOK_AGAIN = -2 };

struct cr_submit {
    const struct cr_tx_command *own;
    struct cr_nodes nodes;
    const char *key_path, *wait, *client_id, *folder, *as, *account, *lifetime;
    const char *subject;                          /* of messages: the first word, or the command */
    uint64_t ttl, ttl_ms, valid_until, timeout_s; /* 0: not given */
    uint64_t fee_max;                             /* UINT64_MAX: not given */
    bool registers, again, json, is_strict, is_unique;
    bool keeps; /* saved in a file until the outcome is known */
    bool folder_given, key_is_local, is_dry;
    char name[CR_PENDING_NAME_BYTES];
    struct cr_words words;
    struct cr_urls urls;

    const json_t *root; /* the operations, as the command has made them */
    struct cr_secret_key *key;
    struct cr_public_key public;
    struct cr_path_query sender;
    struct cr_hash from; /* the sender of the operations; zero: an earlier run has signed them */
    struct cr_client_chain chain;
    uint64_t begin_us;
    uint32_t further_approvals;
    bool has_sent_aside;
    struct cr_tx fields;
    struct cr_pending pending;
    struct cr_receipt_order receipt;
    struct cr_pay pay;
    struct cr_delivery_end end; /* the last answer about `tx` */
    struct cr_tx tx;            /* the signed transaction, which is in `bytes` */
    uint8_t bytes[CR_TX_BYTES_MAX];
};

/* Whether the user has asked for a transaction that the same command makes again. */
static inline bool cr_submit_is_exact(const struct cr_submit *s)
{
    return s->client_id != NULL && s->valid_until > 0;
}

/* With which the outcome must be proven, or NULL. */
static inline const struct cr_trust *cr_submit_trust(const struct cr_submit *s)
{
    return s->receipt.trust.chain != NULL ? &s->receipt.trust : NULL;
}

static inline uint64_t cr_submit_deadline_us(const struct cr_submit *s)
{
    return s->begin_us + s->timeout_s * UINT64_C(1000000);
}

/* ---- submit_actions.c ---- */
int cr_submit_perform(struct cr_submit *s);
/* `has_key`: the user has given --id. */
struct cr_pay_options cr_submit_pay_options(bool has_key);
/* Whether a report with this exit code has left something unknown. Then the pending file stays as
 * it is, so that the same command can be repeated. */
bool cr_submit_is_unfinished(int code, const struct cr_delivery_end *end);

/* ---- submit_entry.c ---- */
int cr_submit_find_folder(struct cr_submit *s);
/* Opens and locks `pending`, if an earlier run has left a file. */
int cr_submit_open_entry(struct cr_submit *s);
/* Refuses a used --id with --unique, before `amend` can have effects. Storing checks it again. */
int cr_submit_check_unique(const struct cr_submit *s);
/* Stores `tx`. It also succeeds if the command goes on without a file. */
int cr_submit_store_entry(struct cr_submit *s);

/* ---- submit_sign.c ---- */
/* Makes `tx`. With --dry-run it signs nothing. */
int cr_submit_sign(struct cr_submit *s);
/* Looks for an outcome that one node of three cannot have invented. */
enum cr_found cr_submit_find_outcome(struct cr_submit *s, const struct cr_hash *id);
/* The exit code of a check: it is a failure only if no earlier run has an outcome. */
int cr_submit_doubt_refusal(int code, enum cr_found found);

/* ---- submit_send.c ---- */
/* Sends `tx`, and replaces `end`. */
void cr_submit_send(struct cr_submit *s);
/* As cr_tx_send_aside. */
int cr_submit_send_aside(struct cr_submit *s, const json_t *operations, const char *otherwise);
/* Registers the account, if it is new. */
int cr_submit_register(struct cr_submit *s);
/* Approves the proposal of `tx` again while it waits for fuel. */
void cr_submit_approve_again(struct cr_submit *s);

#endif
