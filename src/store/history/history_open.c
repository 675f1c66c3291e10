/* SPDX-License-Identifier: Apache-2.0 */
/* history_open.c: opens and closes pieces and ids together. */
#include <stdio.h>
#include <stdlib.h>

#include "store/history/history_internal.h"

enum cr_err cr_history_open(const char *path, const struct cr_genesis *genesis,
                            const struct cr_history_options *options, struct cr_log *log,
                            struct cr_history **out, struct cr_store_failure *failure)
{
    struct cr_history *h = malloc(sizeof *h);
    if (!h) return cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    *h = (struct cr_history){
        .options = *options, .genesis = genesis, .log = log, .path = strdup(path)};
    h->folder = (struct cr_piece_folder){options->io, -1, h->path, genesis->id};
    pthread_mutex_init(&h->lock, NULL);
    pthread_mutex_init(&h->ids_lock, NULL);
    if (asprintf(&h->ids_path, "%s/ids", path) < 0) h->ids_path = NULL;
    enum cr_err err = h->path && h->ids_path
                          ? cr_files_open_folder(options->io, path, &h->folder.fd, failure)
                          : cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    if (err == CR_OK) err = cr_history_list(h, failure);
    if (err == CR_OK) err = cr_history_open_ids(h, failure);
    if (err == CR_OK)
        *out = h;
    else
        cr_history_close(h);
    return err;
}

/* Compares the ends of the pieces that were never checked, from the newest down. */
static const struct cr_piece_entry *find_foreign(struct cr_history *h,
                                                 struct cr_state_reader *reader)
{
    const uint64_t executed = cr_history_executed(reader);
    for (size_t i = h->count; i > 0; i--) {
        struct cr_piece_entry *entry = &h->entries[i - 1];
        const uint64_t commit = cr_min(entry->range.last, executed);
        struct cr_hash anchor;
        entry->was_ahead = entry->range.last > executed;
        if (!entry->is_checked && cr_history_place(h, commit) == i - 1 &&
            cr_history_anchor(h, reader, commit, &anchor) == CR_OK &&
            cr_history_contradicts(h, commit, &anchor))
            return entry;
    }
    return NULL;
}

static bool has_commit(struct cr_commit_range range, uint64_t commit)
{
    return range.first <= commit && commit <= range.last;
}

static bool is_intact(const struct cr_history *h, struct cr_commit_range range)
{
    return cr_piece_verify(&h->folder, range, &(struct cr_piece_check){0}) == CR_OK;
}

/* Whether its neighbours and the hidden pieces have all commits of this entry. */
static bool is_covered(const struct cr_history *h, size_t place, bool verifies)
{
    const struct cr_commit_range range = h->entries[place].range;
    const struct cr_commit_range none = {0},
                                 before = place > 0 ? h->entries[place - 1].range : none,
                                 after = place + 1 < h->count ? h->entries[place + 1].range : none;
    uint64_t commit = range.first;
    for (size_t i = 0; i < h->hidden_count + 2 && commit <= range.last; i++) {
        const struct cr_commit_range other = i == 0                 ? before
                                             : i <= h->hidden_count ? h->hidden[i - 1]
                                                                    : after;
        if (has_commit(other, commit) && (!verifies || is_intact(h, other)))
            commit = other.last + 1;
    }
    return commit > range.last;
}

/* A repair or a restore may have brought the commits of a damaged piece in other files. */
static const struct cr_piece_entry *find_superseded(const struct cr_history *h)
{
    for (size_t i = 0; i < h->count; i++) {
        struct cr_piece_check check = {0};
        if (is_covered(h, i, false) &&
            cr_piece_verify(&h->folder, h->entries[i].range, &check) == CR_ERR_CORRUPT &&
            is_covered(h, i, true))
            return &h->entries[i];
    }
    return NULL;
}

enum cr_err cr_history_sort_out(struct cr_history *h, struct cr_state_reader *reader,
                                struct cr_store_failure *failure)
{
    const struct cr_piece_entry *unwanted;
    enum cr_err err = CR_OK;
    while (err == CR_OK && ((unwanted = find_foreign(h, reader)) != NULL ||
                            (unwanted = find_superseded(h)) != NULL)) {
        if (!cr_history_set_aside(h, unwanted))
            return cr_store_fail_errno(failure, "rename a piece in", h->path);
        err = cr_history_list(h, failure); /* it may have hidden others */
        if (err == CR_OK) err = cr_history_open_ids(h, failure);
    }
    return err;
}

void cr_history_close(struct cr_history *h)
{
    struct cr_store_failure failure;
    if (!h) return;
    if (h->ids) {
        cr_rows_end_merges(h->ids);
        (void)!cr_rows_flush(h->ids, &failure); /* what is missing is added again */
    }
    cr_rows_close(h->ids);
    if (h->folder.fd >= 0) cr_files_close(h->options.io, h->folder.fd);
    pthread_mutex_destroy(&h->lock);
    pthread_mutex_destroy(&h->ids_lock);
    free(h->entries);
    free(h->hidden);
    free(h->path);
    free(h->ids_path);
    free(h);
}
