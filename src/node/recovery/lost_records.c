/* SPDX-License-Identifier: Apache-2.0 */
#include "node/recovery/lost_records.h"

#include <inttypes.h>

void cr_node_note_lost_records(struct cr_node *node)
{
    const struct cr_log_source *source = &node->log_source;
    if (source->first_skipped == 0) return;
    cr_state_db_renew_saves(node->db);
    cr_report(
        CR_LOG_LEVEL_ERROR, "store", "log-records-lost",
        "first=%" PRIu64 " last=%" PRIu64
        " text=\"the log has lost records, and the node continues from its state; you can restore "
        "them from a backup with 'creto repair --from'\"",
        source->first_skipped, source->last_skipped);
}
