/* SPDX-License-Identifier: Apache-2.0 */
/* history_merge.c: replaces small pieces of a node by larger ones. Only old ones are merged,
 * because a recovery that abandons a part of a piece has to write the rest again. */
#include "store/history/history_internal.h"
#include "store/history/merge.h"

static bool is_sound(const struct cr_piece_entry *entry)
{
    return entry->has_ids && entry->health == CR_PIECE_INTACT && !entry->is_unconfirmed;
}

/* With the lock. Finds the next two or more pieces that belong together. */
static bool plan(struct cr_history *h, struct cr_merge *merge)
{
    for (size_t i = cr_history_place(h, h->merged + 1); i < h->count; i++) {
        const struct cr_piece_entry *entry = &h->entries[i];
        if (!cr_merge_is_due(merge, entry->range)) break;
        if (is_sound(entry) && cr_merge_add(merge, entry->range, entry->bytes)) continue;
        if (merge->count > 1) break;
        h->merged = entry->range.first - 1;
        merge->bytes = merge->count = 0;
        if (is_sound(entry)) (void)cr_merge_add(merge, entry->range, entry->bytes);
    }
    return merge->count > 1;
}

enum cr_err cr_history_replace(struct cr_history *h, struct cr_commit_range range,
                               bool is_unconfirmed, struct cr_store_failure *failure)
{
    const struct cr_files *io = h->options.io;
    struct cr_piece_entry entry = {.range = range,
                                   .has_ids = true,
                                   .is_checked = true,
                                   .is_unconfirmed = is_unconfirmed,
                                   .replaced_us = io->now_us(io->context) + 1};
    const enum cr_err err = cr_history_list_instead(h, &entry, failure);
    if (err == CR_OK && h->ids) (void)!cr_history_put_piece(h, &entry); /* else a start checks it */
    return err;
}

static enum cr_err merge_planned(struct cr_history *h, struct cr_merge *merge,
                                 struct cr_store_failure *failure)
{
    enum cr_err err = cr_merge_write(&h->folder, merge, failure);
    if (err == CR_OK) err = cr_history_replace(h, cr_merge_range(merge), false, failure);
    if (err != CR_OK && err != CR_ERR_NOT_FOUND) return err;
    for (uint32_t i = 0; err == CR_OK && i < merge->count; i++)
        (void)cr_merge_absorb(&h->folder, cr_merge_range(merge), merge->parts[i]);
    h->merged = cr_merge_range(merge).last;
    h->has_new_marks |= err == CR_OK;
    return CR_OK;
}

static void absorb_hidden(struct cr_history *h, struct cr_commit_range part, uint64_t until)
{
    struct cr_piece_entry whole;
    if (cr_history_find(h, part.last, &whole) && whole.range.first <= part.first &&
        memcmp(&whole.range, &part, sizeof part) != 0 && is_sound(&whole) &&
        whole.range.last <= until)
        (void)cr_merge_absorb(&h->folder, whole.range, part);
}

/* A crash during a merge leaves its parts, and a restore may bring others. */
static enum cr_err tidy(struct cr_history *h, uint64_t until, struct cr_store_failure *failure)
{
    while (h->hidden_count > 0)
        absorb_hidden(h, h->hidden[--h->hidden_count], until);
    const enum cr_err err = h->has_new_marks ? cr_rows_flush(h->ids, failure) : CR_OK;
    h->has_new_marks = false;
    return err == CR_OK ? CR_ERR_NOT_FOUND : err;
}

enum cr_err cr_history_merge(struct cr_history *h, uint64_t aged, struct cr_store_failure *failure)
{
    struct cr_merge merge = {.commits = h->options.merge_commits,
                             .until = cr_log_floor(h->log).commit};
    pthread_mutex_lock(&h->lock);
    const uint64_t written = h->count > 0 ? h->entries[h->count - 1].range.last : 0;
    merge.until = cr_max(merge.until, cr_min(aged, written));
    /* A limit deletes whole pieces. While pieces are fetched, each would cause a merge. */
    merge.bytes_max = cr_min(h->options.piece_bytes, h->limits.bytes / 8);
    const bool may_merge = h->is_settled && h->ids, is_planned = may_merge && plan(h, &merge);
    pthread_mutex_unlock(&h->lock);
    if (!may_merge) return CR_ERR_NOT_FOUND;
    return is_planned ? merge_planned(h, &merge, failure) : tidy(h, merge.until, failure);
}
