/* SPDX-License-Identifier: Apache-2.0 */
/* open_state.c: opens the state, and undoes commits that are not in the log: a power failure can
 * destroy the end of the log, but not that of the state. A hole in the log takes nothing from the
 * state, which may be all that is left of its records. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "ledger/epochs/validators.h"
#include "node/node_internal.h"
#include "store/log/hole_walk.h"
#include "store/state/state_on.h"
#include "wire/features.h"

static bool is_log_empty(const struct cr_node *node)
{
    return cr_log_end(node->log).sequence == 1;
}

/* CR_ERR_NOT_FOUND: the log does not have the record of this commit. */
static enum cr_err find_in_log(const struct cr_node *node, const struct cr_commit_row *row,
                               struct cr_store_failure *failure)
{
    struct cr_log_position position = row->position;
    enum cr_log_kind kind;
    uint8_t first;
    size_t count;
    if (position.sequence >= cr_log_end(node->log).sequence) return CR_ERR_NOT_FOUND;
    const enum cr_err err = cr_log_peek(node->log, &position, &kind, &first, 1, &count);
    if (err == CR_ERR_IO && cr_files_is_obstacle(errno))
        return cr_store_fail_errno(failure, "read the log in", node->config->data);
    return err == CR_OK && kind == CR_LOG_COMMIT ? CR_OK : CR_ERR_NOT_FOUND;
}

/* The same, but a record in a hole counts. So does one after a hole at the end of the log, because
 * nobody knows how many records that has taken. */
static enum cr_err find_in_log_or_hole(const struct cr_node *node, const struct cr_commit_row *row,
                                       struct cr_store_failure *failure)
{
    const struct cr_log_position end = cr_log_end(node->log);
    const enum cr_err err = find_in_log(node, row, failure);
    if (err != CR_ERR_NOT_FOUND || is_log_empty(node)) return err;
    return cr_log_find_lost(node->log, (uint32_t)cr_min(row->position.segment, end.segment),
                            cr_min(row->position.sequence, end.sequence - 1), failure);
}

/* In doubt it has one. */
static bool has_hole(const struct cr_node *node)
{
    struct cr_log_hole hole;
    struct cr_store_failure ignored;
    return cr_log_seek_hole(node->log, cr_log_floor(node->log).position, UINT64_MAX, &hole,
                            &ignored) != CR_ERR_NOT_FOUND;
}

static bool has_one_member(const struct cr_node *node, struct cr_state_reader *reader)
{
    struct cr_entry_committee votes;
    uint32_t count = 0;
    if (!cr_validators_stakes(node->genesis, cr_state_reader_state(reader),
                              node->recovered_head.epoch.number, &votes))
        return false;
    for (uint32_t seat = 0; seat < votes.count; seat++)
        count += votes.stake[seat] > 0;
    return count == 1;
}

struct overlap {
    uint64_t index;            /* the newest executed commit that the log has, or else its floor */
    bool has_row;              /* of the head */
    struct cr_commit_row head; /* index 0: not read */
    bool stays_without_rows;   /* no log can make them again */
};

/* Lowers *index to the newest commit that the log has. A search for holes reads a segment, so it is
 * made only for the head and for the first commit that lies within the log. */
static enum cr_err find_newest(const struct cr_node *node, struct cr_state_reader *reader,
                               uint64_t *index, struct cr_store_failure *failure)
{
    bool was_within = false;
    for (; *index > cr_log_floor(node->log).commit; --*index) {
        struct cr_commit_row row;
        if (!cr_state_reader_commit(reader, *index, &row)) continue;
        const bool is_within = row.position.sequence < cr_log_end(node->log).sequence;
        const bool searches = *index == node->recovered_head.index || (is_within && !was_within);
        const enum cr_err err =
            searches ? find_in_log_or_hole(node, &row, failure) : find_in_log(node, &row, failure);
        if (err != CR_ERR_NOT_FOUND) return err;
        was_within = is_within;
    }
    return CR_OK;
}

static enum cr_err find_overlap(const struct cr_node *node, struct overlap *out,
                                struct cr_store_failure *failure)
{
    const uint64_t floor = cr_log_floor(node->log).commit;
    struct cr_state_reader *reader;
    *out = (struct overlap){.index = node->recovered_head.index, .has_row = true};
    if (out->index <= floor) return CR_OK;
    if (cr_state_reader_open(node->db, &reader) != CR_OK)
        return cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    const bool begun = cr_state_reader_begin(reader) == CR_OK;
    if (begun) out->has_row = cr_state_reader_commit(reader, out->index, &out->head);
    if (!begun || !out->has_row || is_log_empty(node)) out->index = floor;
    if (!out->has_row)
        out->stays_without_rows = floor > 0 || (has_one_member(node, reader) && has_hole(node));
    const enum cr_err err = find_newest(node, reader, &out->index, failure);
    const enum cr_err read = begun ? cr_state_reader_end(reader) : CR_ERR_CORRUPT;
    cr_state_reader_close(reader);
    if (read == CR_ERR_FULL) return cr_store_fail(failure, read, "out of memory");
    if (read != CR_OK) { /* damaged rows say nothing about the log */
        const bool is_whole = floor == 0 && !has_hole(node);
        *out = (struct overlap){.index = is_whole ? 0 : node->recovered_head.index - 1,
                                .has_row = true};
    }
    return err;
}

bool cr_node_is_below_floor(const struct cr_node *node)
{
    return node->recovered_head.index < cr_log_floor(node->log).commit;
}

bool cr_node_may_drop_history(const struct cr_node *node)
{
    const struct cr_config *config = node->config;
    /* An upgrade deletes nothing that the operator has not asked for. */
    return !config->archive && (cr_protocol_has(node->genesis->protocol, CR_FEATURE_SUMMARIES) ||
                                cr_config_is_set(config, "storage.log_days") ||
                                cr_config_is_set(config, "storage.log_bytes") ||
                                cr_config_is_set(config, "storage.keep_days") ||
                                cr_config_is_set(config, "storage.keep_bytes"));
}

/* The newest snapshot, if going back to commit `index` would delete all of them and the log could
 * not make them again: they may be the last copy of the state. Otherwise 0. */
static uint64_t snapshot_to_keep(const struct cr_node *node, uint64_t index)
{
    struct cr_ledger_head heads[CR_SNAPSHOTS];
    const uint32_t count = cr_snapshots_list(node->db, heads);
    const bool was_moved = is_log_empty(node) && cr_node_may_drop_history(node);
    if (count == 0 || index >= heads[count - 1].index) return 0;
    return was_moved || cr_log_floor(node->log).commit > 0 ? heads[0].index : 0;
}

/* One step towards a state that the log continues. *fits: it needs none. */
static enum cr_err fit_to_log(struct cr_node *node, bool *fits, bool *rebuilt,
                              struct cr_store_failure *failure)
{
    const struct cr_ledger_head *head = &node->recovered_head;
    struct cr_log_floor floor = cr_log_floor(node->log);
    struct overlap overlap;
    enum cr_err err = find_overlap(node, &overlap, failure);
    if (err != CR_OK) return err;
    const uint64_t index = overlap.index;
    /* A recovery goes on from the state: all that it has executed is final. */
    const bool is_ahead = overlap.head.position.sequence >= cr_log_end(node->log).sequence;
    *fits = index == head->index || (is_ahead && node->phase == CR_PHASE_STOPPED);
    if (*fits) return CR_OK;
    if (is_log_empty(node) && floor.commit == 0 && overlap.head.index > 0)
        err = cr_state_db_set_aside(node->db, &overlap.head, failure);
    if (err != CR_OK) return err;
    if (overlap.stays_without_rows) {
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

/* A state that was set aside because its log was away returns with that log. It also returns if
 * nothing was fetched meanwhile: the settings may now allow to go on from its snapshot, and a
 * recovery needs no log. */
static enum cr_err recall_state(struct cr_node *node, struct cr_store_failure *failure)
{
    const struct cr_commit_row *head = &cr_state_db_aside(node->db)->head;
    struct overlap overlap;
    if (head->index == 0) return CR_OK;
    enum cr_err err = find_overlap(node, &overlap, failure);
    if (err != CR_OK || overlap.index >= head->index) return err;
    if (!is_log_empty(node) || (node->recovered_head.index > 0 && node->phase != CR_PHASE_STOPPED))
        err = find_in_log_or_hole(node, head, failure);
    if (err != CR_OK) return err == CR_ERR_NOT_FOUND ? CR_OK : err;
    return cr_state_db_put_back(node->db, &node->recovered_head, failure);
}

enum cr_err cr_node_open_state(struct cr_node *node, const struct cr_files *io, bool *rebuilt,
                               struct cr_store_failure *failure)
{
    char path[CR_PATH_BYTES_MAX + 32];
    snprintf(path, sizeof path, "%s/state", node->config->data);
    const struct cr_state_machine machine = {io, node->config->memory_bytes};
    enum cr_err err = cr_state_db_open_on(machine, path, &node->genesis->id, &node->db,
                                          &node->recovered_head, rebuilt, failure);
    if (err == CR_OK) err = recall_state(node, failure);
    for (bool fits = false; err == CR_OK && !fits;)
        err = fit_to_log(node, &fits, rebuilt, failure);
    if (err == CR_OK && cr_state_db_aside(node->db)->is_complete) {
        cr_report(
            CR_LOG_LEVEL_INFO, "store", "state-set-aside",
            "text=\"the former state stays in state/aside until this node has caught up; if it "
            "cannot, see docs/guides/incidents.md#damaged-files\"");
    }
    return err;
}
