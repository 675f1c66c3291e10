/* SPDX-License-Identifier: Apache-2.0 */
/* index_earlier.c: the index of the commits before a gap (docs/spec/rows.md). Its rows are apart
 * from the others, so that a record that was deleted in the gap appears in no later list. */
#include "store/index/index_keys.h"
#include "wire/cursor.h"

enum { RANGE_BYTES = 16 };

static const uint8_t added_key[] = {ROWS_EXTENT, 2};

static bool put_added(const struct cr_earlier *earlier)
{
    uint8_t bytes[CR_COMMIT_SET_RANGES_MAX * RANGE_BYTES];
    struct cr_writer writer = cr_writer_of(bytes, sizeof bytes);
    for (uint32_t i = 0; i < earlier->added.count; i++) {
        cr_write_le(&writer, earlier->added.ranges[i].first, 8);
        cr_write_le(&writer, earlier->added.ranges[i].last, 8);
    }
    const struct cr_batch_record row = {.kind = CR_BATCH_ROW,
                                        .key = added_key,
                                        .key_bytes = sizeof added_key,
                                        .value = bytes,
                                        .value_bytes = (uint32_t)writer.position};
    return cr_rows_put(earlier->index->rows, &row);
}

static enum cr_err read_added(struct cr_earlier *earlier)
{
    struct cr_rows_cursor *cursor = NULL;
    struct cr_batch_record row;
    CR_ASSERT(earlier->index != NULL);
    enum cr_err err = cr_rows_cursor_open(earlier->index->rows, &cursor);
    if (err == CR_OK) err = cr_rows_cursor_seek(cursor, added_key, sizeof added_key, &row);
    const uint32_t bytes = err == CR_OK && row.key[0] == ROWS_EXTENT ? row.value_bytes : 0;
    for (uint32_t at = 0; at + RANGE_BYTES <= bytes; at += RANGE_BYTES) {
        const struct cr_commit_range range = {cr_load_le(row.value + at, 8),
                                              cr_load_le(row.value + at + 8, 8)};
        cr_commit_set_add(&earlier->added, range);
    }
    cr_rows_cursor_close(cursor);
    return err == CR_ERR_NOT_FOUND ? CR_OK : err;
}

void cr_earlier_close(struct cr_index *index)
{
    struct cr_earlier *earlier = &index->earlier;
    if (earlier->index == NULL) return;
    cr_thread_lock(&index->thread);
    earlier->served.count = 0;
    cr_thread_unlock(&index->thread);
    cr_thread_lock(&earlier->index->thread);
    while (earlier->index->searches > 0)
        cr_thread_wait(&earlier->index->thread);
    cr_thread_unlock(&earlier->index->thread);
    cr_index_close(earlier->index);
    earlier->index = NULL;
    earlier->added.count = 0;
    earlier->pruned = 0;
}

static enum cr_err discard(struct cr_index *index)
{
    struct cr_store_failure failure;
    if (index->earlier.is_deleted) return CR_OK;
    cr_earlier_close(index);
    const enum cr_err err = cr_index_delete_earlier(index->options.io, index->path, &failure);
    index->earlier.is_deleted = err == CR_OK;
    return err;
}

/* CR_ERR_CORRUPT: the rows are damaged. */
static enum cr_err open_or_check(struct cr_index *index)
{
    struct cr_earlier *earlier = &index->earlier;
    struct cr_store_failure failure;
    if (earlier->index == NULL) {
        earlier->is_deleted = false;
        const enum cr_err err =
            cr_index_open(cr_earlier_path(index->path).text, &index->genesis_id, &index->options,
                          UINT64_MAX, &earlier->index, &failure);
        return err == CR_OK ? read_added(earlier) : err;
    }
    cr_thread_lock(&earlier->index->thread);
    const bool is_damaged = earlier->index->damaged;
    cr_thread_unlock(&earlier->index->thread);
    return is_damaged ? CR_ERR_CORRUPT : cr_rows_failure(earlier->index->rows, &failure);
}

/* The disk must not name a commit as added once a merge can delete its rows. */
static enum cr_err keep_only(struct cr_earlier *earlier, const struct cr_commit_set *kept)
{
    struct cr_store_failure failure;
    const uint64_t floor = kept->ranges[0].first - 1;
    const bool has_older = cr_commit_set_find(&earlier->added, floor).last > 0;
    cr_commit_set_intersect(&earlier->added, kept);
    if (!has_older) return CR_OK;
    if (!put_added(earlier)) return CR_ERR_FULL;
    const enum cr_err err = cr_rows_flush(earlier->index->rows, &failure);
    if (err != CR_OK) return err;
    earlier->pruned = floor;
    cr_rows_prune(earlier->index->rows, floor);
    return CR_OK;
}

enum cr_err cr_earlier_follow_history(struct cr_index *index, struct cr_commit_range *missing)
{
    struct cr_earlier *earlier = &index->earlier;
    struct cr_history_stats stats;
    struct cr_commit_set kept;
    *missing = (struct cr_commit_range){0};
    cr_commit_set_of_history(index->history, index->floor, &kept);
    if (kept.count == 0 || kept.ranges[0].first <= earlier->pruned) return discard(index);
    cr_thread_lock(&index->thread);
    cr_commit_set_intersect(&earlier->served, &kept);
    cr_thread_unlock(&index->thread);
    cr_history_stats(index->history, &stats);
    if (!stats.is_settled) return CR_OK; /* peers may still fill the gap */

    enum cr_err err = open_or_check(index);
    if (err == CR_OK) err = keep_only(earlier, &kept);
    if (err != CR_OK) return err == CR_ERR_CORRUPT ? discard(index) : err;
    if (cr_commit_set_find_missing(&earlier->added, &kept, missing)) return CR_OK;
    cr_rows_write_soon(earlier->index->rows);
    cr_thread_lock(&index->thread);
    earlier->served = kept;
    cr_thread_unlock(&index->thread);
    return CR_OK;
}

bool cr_earlier_put_range(struct cr_earlier *earlier, struct cr_commit_range range)
{
    cr_commit_set_add(&earlier->added, range);
    return put_added(earlier);
}

enum cr_err cr_index_begin_earlier(struct cr_index *index, uint64_t commit,
                                   struct cr_commit_range *range, struct cr_index_search **out)
{
    cr_thread_lock(&index->thread);
    const struct cr_commit_range found = cr_commit_set_find(&index->earlier.served, commit);
    const enum cr_err err =
        found.last > 0 ? cr_index_begin(index->earlier.index, 0, out) : CR_ERR_NOT_FOUND;
    cr_thread_unlock(&index->thread);
    if (err == CR_OK) *range = found;
    return err;
}
