/* SPDX-License-Identifier: Apache-2.0 */
#include "node/recovery/lost_records.h"

#include <inttypes.h>

#include "store/log/correct.h"
#include "store/log/hole_walk.h"

enum { HOLES_MAX = 16 }; /* bounds the time of a start */

static uint32_t first_suspect(struct cr_log *log)
{
    uint32_t segments[CR_LOG_SUSPECTS_MAX], first = cr_log_end(log).segment;
    for (uint32_t i = cr_log_suspects(log, segments); i-- > 0;)
        first = (uint32_t)cr_min(first, segments[i]);
    return first;
}

static enum cr_err correct_bits(struct cr_log *log, struct cr_store_failure *failure)
{
    struct cr_log_position from = cr_log_segment_start(log, first_suspect(log));
    for (uint32_t i = 0; i < HOLES_MAX; i++) {
        struct cr_log_hole hole;
        enum cr_err err = cr_log_seek_hole(log, from, UINT64_MAX, &hole, failure);
        if (err != CR_OK) return err == CR_ERR_NOT_FOUND ? CR_OK : err;
        err = cr_log_correct(log, &hole, failure);
        from = err == CR_OK ? hole.first : hole.next;
        if (err == CR_ERR_NOT_FOUND) continue;
        if (err != CR_OK) return err;
        cr_report(CR_LOG_LEVEL_WARN, "store", "log-corrected",
                  "record=%" PRIu64 " text=\"one bit was wrong; nothing is lost. Check the disk\"",
                  hole.first.sequence);
    }
    return CR_OK;
}

int cr_node_go_on_without_copy(struct cr_node *node)
{
    struct cr_store_failure failure;
    if (correct_bits(node->log, &failure) != CR_OK) return cr_node_refuse_store(&failure);
    node->next_phase = CR_PHASE_WITHOUT_COPY;
    node->stopping = true;
    return CR_EXIT_OK;
}

void cr_node_note_lost_records(struct cr_node *node)
{
    const struct cr_log_source *source = &node->log_source;
    if (source->first_skipped == 0) return;
    cr_state_db_renew_saves(node->db);
    cr_report(CR_LOG_LEVEL_ERROR, "store", "log-records-lost",
              "first=%" PRIu64 " last=%" PRIu64
              " text=\"the log has lost records, and the node goes on from its state; a backup "
              "that has them gives them back with 'creto repair --from'\"",
              source->first_skipped, source->last_skipped);
}
