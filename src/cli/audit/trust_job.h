/* SPDX-License-Identifier: Apache-2.0 */
/* trust_job.h: what the files of 'creto trust new' and 'update' share. No node is trusted:
 * certificates prove the consensus keys and stakes, and these keys have signed the others. */
#ifndef CR_CLI_AUDIT_TRUST_JOB_H
#define CR_CLI_AUDIT_TRUST_JOB_H

#include "audit/epoch_chain.h"
#include "cli/audit/receipts.h"

enum {
    CR_SIGNER_BYTES = CR_NAME_BYTES_MAX + 2 * CR_HASH_BYTES + 24,
    CR_TRUSTED_MAX = 64,
    CR_TRUST_GAP = 100, /* in place of an exit code: no node has a certificate that is needed */
};

/* Too large for the stack. */
struct cr_trust_job {
    struct cr_urls urls;
    struct cr_genesis genesis;
    struct cr_epoch_chain chain; /* ends with the last proven epoch */
    /* The epoch of the file, and then those of --trusted; ascending. */
    struct cr_trusted_epoch trusted[1 + CR_TRUSTED_MAX];
    uint32_t trusted_count;
    json_t *committees; /* of all eras, oldest first */
    json_t *keys;
    char why[CR_WHY_BYTES];
};

static inline json_t *cr_trust_newest(const struct cr_trust_job *job)
{
    return json_array_get(job->committees, json_array_size(job->committees) - 1);
}

/* trust_keys.c */
void cr_trust_name_signer(const char *name, const struct cr_public_key *key, uint64_t era,
                          char out[CR_SIGNER_BYTES]);

/* These ask one node, and return an exit code. They leave a failure in job->why. */
static inline int cr_trust_get(struct cr_trust_job *job, uint32_t node, const char *path,
                               json_t **out)
{
    struct cr_call *call;
    const int code = cr_cli_get_from(&job->urls, node, path, &call, job->why);
    *out = code == CR_EXIT_OK ? cr_call_parse(&call->reply) : NULL;
    cr_call_free(call);
    return code;
}

int cr_trust_add_epochs(struct cr_trust_job *job, uint32_t node); /* trust_epochs.c */
int cr_trust_add_keys(struct cr_trust_job *job, uint32_t node);   /* trust_keys.c */

#endif
