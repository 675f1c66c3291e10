/* SPDX-License-Identifier: Apache-2.0 */
/* job.h: the state of one cr_trust_update, which the files of this folder share. */
#ifndef CR_CLIENT_TRUST_JOB_H
#define CR_CLIENT_TRUST_JOB_H

#include "audit/epoch_chain.h"
#include "client/read.h"
#include "client/trust/update.h"

enum {
    CR_SIGNER_BYTES = CR_NAME_BYTES_MAX + 2 * CR_HASH_BYTES + 24,
    CR_TRUSTED_MAX = 64,
    CR_TRUST_WINDOW_EPOCHS = 8192,
};

struct cr_trust_node {
    uint32_t index; /* in the pool */
    const char *url, *name;
    uint64_t spent_ms;        /* on its requests */
    enum cr_err failure;      /* of a request; the node gets no further one */
    char fault[CR_WHY_BYTES]; /* that failure, or another reason for a warning; or empty */
    bool is_fetching;         /* it may get further certificates from its peers */
};

/* Too large for the stack. */
struct cr_trust_job {
    struct cr_client *client;
    const struct cr_trust_order *order;
    bool is_of_context;
    uint32_t patience_ms; /* with each node of a context, for all its requests */
    struct cr_trust_node nodes[CR_VALIDATORS_MAX];
    uint32_t nodes_count;
    struct cr_epoch_chain chain; /* ends with the last proven epoch */
    /* The epoch of the file, and then the trusted ones of the order; ascending. */
    struct cr_trusted_epoch trusted[1 + CR_TRUSTED_MAX];
    uint32_t trusted_count;
    json_t *file;
    json_t *committees; /* of all eras, oldest first */
    bool is_out_of_memory;
    bool lacks_time; /* of the end of some committee */
    /* A node that has failed, and that alone may know what a recovery has kept; or NULL. */
    const struct cr_trust_node *missed_witness;
    /* The same for the certificates of a gap in which the committee has changed. */
    const struct cr_trust_node *missed_prover;
    uint64_t next_epoch; /* what cr_gap_next finds in the last answer */
    char why[CR_WHY_BYTES];

    /* These belong to export.c. */
    json_t *certificate;    /* of the last trial that was proven */
    bool may_skip_exported; /* the last exported epoch is neither trusted nor a change */

    /* The rest belongs to epochs.c. */
    struct cr_epoch_proof proof;
    struct cr_epoch_chain trial;     /* the chain with the certificate that was tried last */
    struct cr_summary summary;       /* of the commit before that epoch; zeros: not known */
    struct cr_epoch_chain after_gap; /* the earliest trial so far that has crossed a gap */
    /* What the nodes say about the epochs after `after`. */
    uint64_t after, through, through_of[CR_VALIDATORS_MAX];
    bool has_few_lists; /* so many nodes have failed that the others may all lie */
    struct cr_authors listers[CR_TRUST_WINDOW_EPOCHS];
};

/* ---- job.c ---- */
/* Reads from one node. CR_ERR_NOT_FOUND: absent or pruned.
 * After any other error the node is skipped. An error leaves *out NULL, and sets job->why. */
CR_MUST_CHECK enum cr_err cr_trust_get(struct cr_trust_job *job, uint32_t node, const char *path,
                                       json_t **out);
/* Skips a node whose answer is unusable. Sets job->why, and returns CR_ERR_UNAVAILABLE. */
enum cr_err cr_trust_skip_malformed(struct cr_trust_job *job, uint32_t node, const char *path);
/* Whether these are all nodes, or so many that one of them is honest. */
bool cr_trust_are_enough(const struct cr_trust_job *job, const struct cr_authors *nodes);
/* The same for the nodes that have not been skipped. */
bool cr_trust_enough_answer(const struct cr_trust_job *job);
/* Keeps job->why for the warning about this node. */
void cr_trust_blame(struct cr_trust_job *job, uint32_t node);
void cr_trust_report(const struct cr_trust_job *job, enum cr_trust_event event, const char *format,
                     ...) __attribute__((format(printf, 3, 4)));
/* These take `value`, which may be NULL, and note if memory is out. */
void cr_trust_set(struct cr_trust_job *job, json_t *object, const char *name, json_t *value);
void cr_trust_append(struct cr_trust_job *job, json_t *list, json_t *value);
json_t *cr_trust_newest_stakes(const struct cr_trust_job *job);
void cr_trust_name_signer(const char *name, const struct cr_public_key *key, uint64_t era,
                          char out[CR_SIGNER_BYTES]);

/* ---- export.c ----
 * These do nothing unless the order has `exported`. */
void cr_trust_export_begin(struct cr_trust_job *job);
/* Remembers job->proof, which has proven job->trial. */
void cr_trust_export_trial(struct cr_trust_job *job);
/* Adds that certificate when the trial has become job->chain. Of a run of epochs without a change
 * of the committee, only the last one stays. */
void cr_trust_export_epoch(struct cr_trust_job *job, bool is_change);
/* These add to the certificate of job->chain: its summary, and what its recovery has kept. */
void cr_trust_export_summary(struct cr_trust_job *job);
void cr_trust_export_kept(struct cr_trust_job *job, const struct cr_hash *digest);
void cr_trust_export_key(struct cr_trust_job *job, const struct cr_endorsement *e);

/* ---- epochs.c and keys.c ----
 * These add what one node has. Errors are those of cr_trust_update, and CR_ERR_TRUNCATED if no node
 * has a certificate on the way. job->why explains them. */
CR_MUST_CHECK enum cr_err cr_trust_add_epochs(struct cr_trust_job *job, uint32_t node);
CR_MUST_CHECK enum cr_err cr_trust_add_keys(struct cr_trust_job *job, uint32_t node);
/* Adds the committee of job->chain, unless it is the newest. */
void cr_trust_add_committee(struct cr_trust_job *job);

#endif
