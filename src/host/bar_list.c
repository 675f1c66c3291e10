/* SPDX-License-Identifier: Apache-2.0 */
/* bar_list.c: collects the first copies of a barred author for our list. The list reaches below the
 * horizon, because a node that is behind may need those vertices, so the log is read for them. */
#include "base/cover.h"
#include "host/host_internal.h"

static uint32_t window_of(const struct cr_host *host)
{
    return host->config.round_window != 0 ? host->config.round_window : CR_ROUND_WINDOW;
}

void cr_bar_list_set_rounds(const struct cr_host *host, struct cr_host_bar *place,
                            uint32_t leader_round, uint32_t gc_round)
{
    const uint32_t window = window_of(host);
    const uint32_t low = leader_round > window ? leader_round - window : 0;
    if (place->state == CR_BAR_PROVEN) {
        place->low = low;
        place->horizon = gc_round;
    }
    cr_bar_set_rounds(place->bar, low, gc_round + window);
}

/* ---- the log ---- */

struct logged {
    struct cr_log_position position;
    struct cr_commit_record record;
    struct cr_commit_view commit;
};

static bool read_commit(struct cr_host *host, uint64_t index, struct logged *out)
{
    const struct cr_log_reader *log = &host->io.log;
    struct cr_commit_place place;
    enum cr_log_kind kind;
    size_t count;
    if (!log->find_commit(log->context, index, &place)) return false;
    out->position = place.position;
    return cr_log_reader_read(log, &place.position, &kind, host->bars->record,
                              CR_LOG_RECORD_BYTES_MAX, &count) == CR_OK &&
           kind == CR_LOG_COMMIT &&
           cr_commit_record_open(host->bars->record, count, &out->record, &out->commit) == CR_OK;
}

/* The last executed commit that is of an earlier epoch, or of `epoch` with a horizon of at most
 * `gc_round`. False: the log has none. Only the newest commits can be unreadable, because they are
 * not durable yet. */
static bool find_commit(struct cr_host *host, uint64_t epoch, uint32_t gc_round, struct logged *out)
{
    const struct cr_log_reader *log = &host->io.log;
    uint64_t low = cr_log_reader_floor(log).commit + 1;
    uint64_t high = host->io.head(host->io.context)->index;
    struct logged logged;
    bool found = false;
    if (log->begin(log->context) != CR_OK) return false;
    while (low <= high) {
        const uint64_t middle = low + (high - low) / 2;
        const struct cr_commit *commit = &logged.commit.head;
        if (read_commit(host, middle, &logged) &&
            (commit->epoch < epoch || (commit->epoch == epoch && commit->gc_round <= gc_round))) {
            *out = logged;
            found = true;
            low = middle + 1;
        } else {
            high = middle - 1;
        }
    }
    return log->end(log->context) == CR_OK && found;
}

void cr_bar_list_set_last_rounds(struct cr_host *host, struct cr_host_bar *place)
{
    struct logged last;
    const uint64_t epoch = place->name.epoch;
    if (find_commit(host, epoch, UINT32_MAX, &last) && last.commit.head.epoch == epoch) {
        cr_bar_list_set_rounds(host, place, last.commit.head.leader_round,
                               last.commit.head.gc_round);
    } else {
        cr_bar_list_set_rounds(host, place, 0, 0);
    }
    place->horizon += window_of(host); /* no core has any of it */
}

/* The log has no vertex of the epoch above `low` before this position. */
static struct cr_log_position find_begin(struct cr_host *host, uint64_t epoch, uint32_t low)
{
    struct logged before;
    if (!find_commit(host, epoch, low, &before)) return cr_log_reader_floor(&host->io.log).position;
    return before.commit.head.epoch == epoch ? before.record.scan : before.position;
}

/* It reads only the heads of vertices. Of two copies, the first in the log is the first copy. */
static void add_logged(struct cr_host *host, const struct cr_host_bar *place)
{
    const struct cr_log_reader *log = &host->io.log;
    struct cr_vertex *vertex = &host->bars->evidence.vertices[0];
    const struct cr_header *header = &vertex->header;
    uint8_t *head = host->bars->record;
    struct cr_log_position at = find_begin(host, place->name.epoch, place->low);
    enum cr_log_kind kind;
    size_t count;
    while (log->peek(log->context, &at, &kind, head, CR_HEADER_BYTES_MAX, &count) == CR_OK) {
        if (kind != CR_LOG_VERTEX) continue;
        if (cr_vertex_decode_head(head, cr_min(count, CR_HEADER_BYTES_MAX), vertex) != CR_OK)
            continue;
        if (header->epoch > place->name.epoch) return;
        if (header->epoch < place->name.epoch || header->author != place->name.author) continue;
        if (header->round <= place->low || header->round > place->horizon) continue;
        CR_COVER(listed_from_the_log);
        cr_bar_add_to_list(place->bar, header->round, &vertex->digest);
    }
}

/* ---- the list ---- */

void cr_bar_list_begin(struct cr_host *host, struct cr_host_bar *place)
{
    place->stored = host->stored;
    if (place->name.epoch != host->view.epoch.number) return;
    for (uint32_t round = place->horizon + 1; round < place->horizon + window_of(host); round++) {
        struct cr_hash digest;
        if (cr_core_first_copy(host->view.core, round, place->name.author, &digest))
            cr_bar_add_to_list(place->bar, round, &digest);
    }
}

void cr_bar_list_end(struct cr_host *host, struct cr_host_bar *place)
{
    if (place->horizon > place->low) add_logged(host, place);
    cr_bar_end_list(place->bar);
}
