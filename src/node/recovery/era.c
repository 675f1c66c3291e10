/* SPDX-License-Identifier: Apache-2.0 */
/* era.c: keeps a node that has signed or applied a recovery manifest off the abandoned branch
 * (docs/spec/recovery.md). */
#include <stdio.h>

#include "node/node_internal.h"

_Static_assert((int)CR_EPOCH_CERT_BYTES_MAX <= (int)CR_LOG_RECORD_BYTES_MAX, "it fits the scratch");

struct cr_trusted_epoch cr_node_checkpoint(struct cr_node *node)
{
    const struct cr_trusted_epoch configured = node->config->trusted_epoch;
    const uint64_t epoch = cr_era_start(cr_epochs_latest(node->epochs, UINT64_MAX));
    struct cr_epoch_cert cert;
    if (epoch <= configured.number) return configured;
    struct cr_reader reader = cr_reader_of(
        node->record_scratch, cr_epochs_get(node->epochs, epoch, node->record_scratch));
    if (cr_epoch_cert_read(&reader, &cert) != CR_OK) return configured;
    return (struct cr_trusted_epoch){epoch, cr_epoch_origin(&node->genesis->id, &cert.epoch)};
}

/* An operator can replace the guard, so the vote counts too. The start has checked its file. */
uint64_t cr_node_promised_era(const struct cr_node *node)
{
    char path[CR_PATH_BYTES_MAX + 32];
    uint64_t voted = 0;
    (void)snprintf(path, sizeof path, "%s/epoch", node->config->keys);
    if (cr_epochs_read_vote(path, &voted, &(struct cr_store_failure){0}) != CR_OK) voted = 0;
    return cr_era_start(cr_max(voted, node->guard_record.epoch));
}

int cr_node_check_era(struct cr_node *node)
{
    const struct cr_ledger_head *head = cr_executor_head(node->executor);
    const uint64_t trusted = cr_era_start(cr_node_checkpoint(node).number);
    const uint64_t promised = cr_node_promised_era(node);
    if (head->epoch.number >= cr_max(trusted, promised)) return CR_EXIT_OK;
    if (head->index > 0 || trusted < promised || node->config->archive) {
        return cr_node_refuse(CR_EXIT_HALT, "recovery",
                              "this node has signed or trusts a recovery that its data does not "
                              "have: run 'creto recover apply' with the newest manifest; see "
                              "docs/guides/recovery.md");
    }
    node->next_phase = CR_PHASE_STATE_SYNC;
    node->stopping = true;
    return CR_EXIT_OK;
}
