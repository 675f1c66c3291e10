/* SPDX-License-Identifier: Apache-2.0 */
/* history.c: the list of pieces, and its gaps. */
#include "store/history/history_internal.h"
#include "store/history/tiles.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "os/report.h"

/* ---- the list ---- */

size_t cr_history_place(const struct cr_history *h, uint64_t commit)
{
    size_t place = 0;
    for (size_t end = h->count; place < end;) {
        const size_t middle = place + (end - place) / 2;
        if (h->entries[middle].range.last < commit)
            place = middle + 1;
        else
            end = middle;
    }
    return place;
}

void cr_history_recount(struct cr_history *h)
{
    struct cr_piece_entry before = {0};
    h->bytes = h->damaged = 0;
    for (size_t i = 0; i < h->count; i++) {
        struct cr_piece_entry *entry = &h->entries[i];
        if (entry->range.first > before.range.last + 1)
            before.floor = before.ids_floor = entry->range.first - 1;
        entry->floor = entry->health == CR_PIECE_FOREIGN ? entry->range.last : before.floor;
        entry->ids_floor = entry->has_ids ? before.ids_floor : entry->range.last;
        h->bytes += entry->bytes;
        h->damaged += entry->health != CR_PIECE_INTACT;
        before = *entry;
    }
}

bool cr_history_find(struct cr_history *h, uint64_t commit, struct cr_piece_entry *out)
{
    pthread_mutex_lock(&h->lock);
    const size_t place = cr_history_place(h, commit);
    const bool found = place < h->count && h->entries[place].range.first <= commit;
    if (found) *out = h->entries[place];
    pthread_mutex_unlock(&h->lock);
    return found;
}

struct cr_piece_entry *cr_history_entry_of(struct cr_history *h, const struct cr_piece_entry *copy)
{
    const size_t place = cr_history_place(h, copy->range.last);
    return place < h->count && h->entries[place].file == copy->file ? &h->entries[place] : NULL;
}

uint64_t cr_history_floor(struct cr_history *h)
{
    const uint64_t floor = cr_log_floor(h->log).commit;
    struct cr_piece_entry entry;
    return cr_history_find(h, floor, &entry) ? cr_min(floor, entry.floor) : floor;
}

uint64_t cr_history_next(struct cr_history *h, uint64_t commit)
{
    const uint64_t floor = cr_history_floor(h);
    if (commit > floor) return commit;
    pthread_mutex_lock(&h->lock);
    size_t i = cr_history_place(h, commit);
    while (i < h->count && (!h->entries[i].has_ids || h->entries[i].health == CR_PIECE_FOREIGN))
        i++;
    const uint64_t first = i < h->count ? h->entries[i].range.first : UINT64_MAX;
    pthread_mutex_unlock(&h->lock);
    return cr_min(cr_max(commit, first), floor + 1);
}

bool cr_history_has(struct cr_history *h, uint64_t commit)
{
    return cr_history_next(h, commit) == commit;
}

void cr_history_stats(struct cr_history *h, struct cr_history_stats *out)
{
    const uint64_t floor = cr_log_floor(h->log).commit;
    pthread_mutex_lock(&h->lock);
    *out = (struct cr_history_stats){.bytes = h->bytes + h->ids_bytes,
                                     .damaged = h->damaged,
                                     .is_settled = h->is_settled,
                                     .awaits_peers = h->awaits_peers};
    if (h->count > 0) out->newest = h->entries[h->count - 1].range.last;
    for (size_t i = 0; h->damaged > 0 && i < h->count && h->entries[i].range.first <= floor; i++) {
        if (h->entries[i].health != CR_PIECE_INTACT)
            out->lost = cr_min(floor, h->entries[i].range.last);
    }
    const size_t next = cr_history_place(h, h->unreadable);
    if (h->unreadable > floor && (next == h->count || h->entries[next].range.first > h->unreadable))
        out->lost = h->unreadable;
    pthread_mutex_unlock(&h->lock);
}

enum cr_err cr_history_blame(struct cr_history *h, const struct cr_piece_entry *copy,
                             enum cr_err err)
{
    char name[CR_PIECE_NAME_BYTES];
    if (err != CR_ERR_CORRUPT && err != CR_ERR_MISMATCH) return err;
    const enum cr_piece_health health = err == CR_ERR_CORRUPT ? CR_PIECE_DAMAGED : CR_PIECE_FOREIGN;
    pthread_mutex_lock(&h->lock);
    struct cr_piece_entry *entry = cr_history_entry_of(h, copy);
    const bool is_news = entry && entry->health < health;
    if (is_news) {
        entry->health = health;
        h->is_settled = false;
        cr_history_recount(h);
    }
    pthread_mutex_unlock(&h->lock);
    if (!is_news) return CR_ERR_CORRUPT;
    cr_piece_name(copy->range, name);
    cr_report(CR_LOG_LEVEL_ERROR, "store", "history-damaged",
              "file=%s text=\"%s; it is made again from the log or fetched from a peer\"", name,
              health == CR_PIECE_DAMAGED ? "this piece is damaged or missing"
                                         : "this piece belongs to another history");
    return CR_ERR_CORRUPT;
}

/* ---- adding ---- */

static bool describe_file(const struct cr_history *h, struct cr_piece_entry *entry)
{
    const struct cr_files *io = h->options.io;
    char name[CR_PIECE_NAME_BYTES];
    cr_piece_name(entry->range, name);
    const int fd = cr_files_open(io, h->folder.fd, name, O_RDONLY);
    if (fd < 0) return false;
    const int64_t bytes = cr_files_size(io, fd);
    const bool done = bytes >= 0 && io->identify(io->context, fd, &entry->file) == 0;
    entry->bytes = (uint64_t)bytes;
    cr_files_close(io, fd);
    return done;
}

static bool make_room(struct cr_history *h)
{
    if (h->count < h->count_max) return true;
    const size_t count_max = cr_max(64, 2 * h->count_max);
    struct cr_piece_entry *grown = realloc(h->entries, count_max * sizeof *grown);
    if (!grown) return false;
    h->entries = grown;
    h->count_max = count_max;
    return true;
}

/* With room for one more. A piece that another one contains is not listed, but its file stays. */
static void insert(struct cr_history *h, struct cr_piece_entry entry)
{
    const struct cr_commit_range range = entry.range;
    size_t end = cr_history_place(h, range.last + 1), place = end;
    while (place > 0 && h->entries[place - 1].range.first >= range.first)
        place--;
    if (end < h->count && h->entries[end].range.first <= range.first) return;
    if (place > 0 && h->entries[place - 1].range.last == range.last) return;
    memmove(&h->entries[place + 1], &h->entries[end], (h->count - end) * sizeof entry);
    h->entries[place] = entry;
    h->count = h->count + 1 - (end - place);
}

bool cr_history_set_aside(struct cr_history *h, const struct cr_piece_entry *entry)
{
    const struct cr_files *io = h->options.io;
    char name[CR_PIECE_NAME_BYTES], aside[2 * CR_PIECE_NAME_BYTES];
    cr_piece_name(entry->range, name);
    (void)snprintf(aside, sizeof aside, "%s.other-%016" PRIx64, name, entry->file);
    return !cr_files_has(io, h->folder.fd, name) ||
           io->rename(io->context, h->folder.fd, name, aside) == 0;
}

enum cr_err cr_history_add(struct cr_history *h, struct cr_piece_writer *writer, uint32_t source,
                           struct cr_store_failure *failure)
{
    struct cr_piece_entry entry = {.range = {writer->first, writer->chain.last.index}}, old = {0};
    (void)cr_history_find(h, entry.range.last, &old);
    if (old.health == CR_PIECE_FOREIGN && !cr_history_set_aside(h, &old))
        return cr_store_fail_errno(failure, "rename a piece in", h->path);
    entry.is_unconfirmed = source < CR_FROM_LOG;
    entry.is_fetched = source != CR_FROM_LOG;
    if (entry.is_unconfirmed && !cr_piece_mark(&h->folder, entry.range, source))
        return cr_store_fail_errno(failure, "write a piece into", h->path);
    const enum cr_err err = cr_piece_finish(writer, failure);
    if (err != CR_OK) return err;
    if (old.is_unconfirmed && !entry.is_unconfirmed) cr_piece_unmark(&h->folder, entry.range);
    if (!describe_file(h, &entry)) return cr_store_fail_errno(failure, "open a piece in", h->path);
    if (!writer->chain.is_broken) cr_tiles_keep(h, &writer->subtrees);
    pthread_mutex_lock(&h->lock);
    const bool has_room = make_room(h);
    if (has_room && entry.range.last > h->forgotten) insert(h, entry);
    cr_history_recount(h);
    pthread_mutex_unlock(&h->lock);
    if (!has_room) return cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    if (old.health == CR_PIECE_INTACT) return CR_OK;
    cr_report(CR_LOG_LEVEL_INFO, "store", "history-repaired", "first=%" PRIu64 " last=%" PRIu64,
              entry.range.first, entry.range.last);
    return CR_OK;
}

enum cr_err cr_history_list_instead(struct cr_history *h, struct cr_piece_entry *entry,
                                    struct cr_store_failure *failure)
{
    const uint64_t last = entry->range.last;
    if (!describe_file(h, entry)) return cr_store_fail_errno(failure, "open a piece in", h->path);
    pthread_mutex_lock(&h->lock);
    const size_t place = cr_history_place(h, last);
    const bool has_room = make_room(h);
    if (has_room && place < h->count && h->entries[place].range.last == last)
        h->entries[place].range.first = last; /* so that the new one contains it */
    if (has_room) insert(h, *entry);
    cr_history_recount(h);
    pthread_mutex_unlock(&h->lock);
    return has_room ? CR_OK : cr_store_fail(failure, CR_ERR_FULL, "out of memory");
}

/* ---- gaps ---- */

struct cr_gap cr_history_gap_in_log(struct cr_history *h)
{
    uint64_t floor = cr_log_floor(h->log).commit;
    pthread_mutex_lock(&h->lock);
    floor = cr_max(floor, h->unreadable);
    struct cr_gap gap = {.range = {floor + 1, UINT64_MAX}};
    for (size_t i = cr_history_place(h, floor + 1); i < h->count; i++) {
        const struct cr_piece_entry *entry = &h->entries[i];
        if (entry->range.first > gap.range.first) {
            gap.range.last = entry->range.first - 1;
            break;
        }
        if (entry->health != CR_PIECE_INTACT && entry->range.first > floor) {
            gap = (struct cr_gap){entry->range, true};
            break;
        }
        gap.range.first = entry->range.last + 1;
    }
    pthread_mutex_unlock(&h->lock);
    return gap;
}

static bool find_gap(const struct cr_history *h, uint64_t last, struct cr_gap *out)
{
    size_t end = cr_history_place(h, last); /* the entries before it begin at `last` or earlier */
    if (end < h->count && h->entries[end].range.first <= last) end++;
    for (; end > 0 && h->entries[end - 1].range.last >= last; end--) {
        *out = (struct cr_gap){h->entries[end - 1].range, true};
        if (h->entries[end - 1].health != CR_PIECE_INTACT) return true;
        last = out->range.first - 1;
    }
    const uint64_t kept = end > 0 ? h->entries[end - 1].range.last : 0;
    *out = (struct cr_gap){.range = {cr_max(kept, h->forgotten) + 1, last}};
    return out->range.first <= last;
}

bool cr_history_gap_for_peers(struct cr_history *h, uint64_t before, struct cr_gap *out)
{
    const uint64_t floor = cr_log_floor(h->log).commit;
    pthread_mutex_lock(&h->lock);
    const bool found = find_gap(h, cr_min(before - 1, cr_max(floor, h->unreadable)), out);
    pthread_mutex_unlock(&h->lock);
    return found;
}

uint64_t cr_history_missing(struct cr_history *h)
{
    struct cr_gap gap;
    return cr_history_gap_for_peers(h, cr_log_floor(h->log).commit + 1, &gap) ? gap.range.last : 0;
}

/* ---- opening ---- */

struct listing {
    struct cr_history *history;
    struct cr_store_failure *failure;
    enum cr_err err;
    bool has_marks; /* of unconfirmed pieces */
};

static bool add_name(void *argument, const char *name)
{
    struct listing *listing = argument;
    struct cr_history *h = listing->history;
    struct cr_piece_entry entry = {0};
    char path[sizeof listing->failure->text];
    listing->has_marks |= cr_piece_parse_mark_name(name, &entry.range);
    if (!cr_piece_parse_name(name, &entry.range)) return true;
    (void)snprintf(path, sizeof path, "%s/%s", h->path, name);
    if (!describe_file(h, &entry))
        listing->err = cr_store_fail_errno(listing->failure, "open", path);
    else if (!make_room(h))
        listing->err = cr_store_fail(listing->failure, CR_ERR_FULL, "out of memory");
    else
        h->entries[h->count++] = entry;
    return listing->err == CR_OK;
}

static struct cr_piece_entry *find_listed(struct cr_history *h, struct cr_commit_range range)
{
    const size_t place = cr_history_place(h, range.last);
    const bool is_listed =
        place < h->count && memcmp(&h->entries[place].range, &range, sizeof range) == 0;
    return is_listed ? &h->entries[place] : NULL;
}

static bool add_mark(void *history, const char *name)
{
    struct cr_commit_range range;
    struct cr_piece_entry *entry =
        cr_piece_parse_mark_name(name, &range) ? find_listed(history, range) : NULL;
    if (entry) entry->is_unconfirmed = true;
    return true;
}

static int compare_entries(const void *a, const void *b)
{
    const struct cr_piece_entry *one = a, *other = b;
    return (one->range.last > other->range.last) - (one->range.last < other->range.last);
}

enum cr_err cr_history_list(struct cr_history *h, struct cr_store_failure *failure)
{
    struct listing listing = {.history = h, .failure = failure};
    h->count = 0;
    /* A killed process may have left a name that is not durable. */
    if (!cr_files_sync_folder(h->options.io, h->folder.fd) ||
        !cr_files_list(h->options.io, h->folder.fd, add_name, &listing))
        return cr_store_fail_errno(failure, "list", h->path);
    const size_t count = h->count;
    if (count > 0) qsort(h->entries, count, sizeof *h->entries, compare_entries);
    free(h->hidden);
    h->hidden = calloc(count + 1, sizeof *h->hidden);
    if (!h->hidden) return cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    h->count = h->hidden_count = 0;
    for (size_t i = 0; i < count; i++) {
        h->hidden[i] = h->entries[i].range;
        insert(h, h->entries[i]);
    }
    for (size_t i = 0; h->count < count && i < count; i++)
        if (!find_listed(h, h->hidden[i])) h->hidden[h->hidden_count++] = h->hidden[i];
    if (listing.has_marks && !cr_files_list(h->options.io, h->folder.fd, add_mark, h))
        return cr_store_fail_errno(failure, "list", h->path);
    return listing.err;
}
