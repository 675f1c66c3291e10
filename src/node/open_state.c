/* SPDX-License-Identifier: Apache-2.0 */
/* open_state.c: opens the state, and undoes commits that are not in the log: a power failure can
 * destroy the end of the log, but not that of the state. */
#include <inttypes.h>
#include <stdio.h>

#include "node/node_internal.h"

/* Whether the log has the record of this commit. */
static bool log_has(const struct cr_node *node, const struct cr_commit_row *row)
{
    struct cr_log_position position = row->position;
    enum cr_log_kind kind;
    uint8_t first;
    size_t count;
    if (position.sequence >= cr_log_end(node->log).sequence) return false;
    return cr_log_peek(node->log, &position, &kind, &first, 1, &count) == CR_OK &&
           kind == CR_LOG_COMMIT;
}

/* The newest executed commit that the log has, or else its floor. *has_row: of the head. */
static uint64_t newest_in_log(const struct cr_node *node, bool *has_row)
{
    const uint64_t floor = cr_log_floor(node->log).commit;
    uint64_t index = node->recovered_head.index;
    struct cr_state_reader *reader;
    struct cr_commit_row row;
    *has_row = true;
    if (cr_state_reader_open(node->db, &reader) != CR_OK) return floor;
    const bool begun = cr_state_reader_begin(reader) == CR_OK;
    if (begun) *has_row = cr_state_reader_commit(reader, index, &row);
    if (!begun || !*has_row || cr_log_end(node->log).sequence == 1) index = floor;
    while (index > floor && (!cr_state_reader_commit(reader, index, &row) || !log_has(node, &row)))
        index--;
    if (begun &&
        cr_state_reader_end(reader) != CR_OK) { /* damaged rows say nothing about the log */
        *has_row = true;
        index = floor > 0 ? node->recovered_head.index - 1 : 0;
    }
    cr_state_reader_close(reader);
    return index;
}

bool cr_node_is_below_floor(const struct cr_node *node)
{
    return node->recovered_head.index < cr_log_floor(node->log).commit;
}

bool cr_node_may_drop_history(const struct cr_node *node)
{
    const struct cr_config *config = node->config;
    /* An upgrade deletes nothing that the operator has not asked for. */
    return !config->archive && (node->genesis->protocol >= CR_PROTOCOL_2 ||
                                cr_config_is_set(config, "storage.keep_days") ||
                                cr_config_is_set(config, "storage.keep_bytes"));
}

/* The newest snapshot, if going back to commit `index` would delete all of them and the log could
 * not make them again: they may be the last copy of the state. Otherwise 0. */
static uint64_t snapshot_to_keep(const struct cr_node *node, uint64_t index)
{
    struct cr_ledger_head heads[CR_SNAPSHOTS];
    const uint32_t count = cr_snapshots_list(node->db, heads);
    const bool was_moved = cr_log_end(node->log).sequence == 1 && cr_node_may_drop_history(node);
    if (count == 0 || index >= heads[count - 1].index) return 0;
    return was_moved || cr_log_floor(node->log).commit > 0 ? heads[0].index : 0;
}

/* One step towards a state that the log continues. *fits: it needs none. */
static enum cr_err fit_to_log(struct cr_node *node, bool *fits, bool *rebuilt,
                              struct cr_store_failure *failure)
{
    const struct cr_ledger_head *head = &node->recovered_head;
    struct cr_log_floor floor = cr_log_floor(node->log);
    bool has_row = true;
    const uint64_t index =
        head->index <= floor.commit ? head->index : newest_in_log(node, &has_row);
    *fits = index == head->index;
    if (*fits) return CR_OK;
    if (!has_row && floor.commit > 0) {
        /* A snapshot without the rows of its past. Only a whole log could make them again. */
        floor.commit = head->index;
        if (head->epoch.index == head->index) return cr_log_prune(node->log, &floor, failure);
        return cr_state_db_go_back(node->db, head->epoch.index, &node->recovered_head, failure);
    }
    floor.commit = snapshot_to_keep(node, index);
    if (floor.commit > 0) return cr_log_prune(node->log, &floor, failure);
    *rebuilt = *rebuilt || index == 0;
    if (index > 0) {
        cr_report(CR_LOG_LEVEL_WARN, "store", "state-goes-back",
                  "commit=%" PRIu64 " to=%" PRIu64
                  " text=\"the log has lost commits of the state; they are executed again\"",
                  head->index, index);
    }
    return cr_state_db_go_back(node->db, index, &node->recovered_head, failure);
}

enum cr_err cr_node_open_state(struct cr_node *node, bool *rebuilt,
                               struct cr_store_failure *failure)
{
    char path[CR_PATH_BYTES_MAX + 32];
    snprintf(path, sizeof path, "%s/state", node->config->data);
    enum cr_err err = cr_state_db_open(path, &node->genesis->id, &node->db, &node->recovered_head,
                                       rebuilt, failure);
    for (bool fits = false; err == CR_OK && !fits;)
        err = fit_to_log(node, &fits, rebuilt, failure);
    return err;
}
