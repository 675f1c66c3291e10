/* SPDX-License-Identifier: Apache-2.0 */
#include "store/index/money.h"

#include <stdlib.h>

#include "store/index/index_keys.h"

enum { KNOWN_SUMS_MAX = 16 * 1024, SHARED_BYTES = 1 + CR_HASH_BYTES };
enum { FEW_CHANGES = 16, AHEAD = 8 };

struct cr_money_writer {
    /* Of busy accounts, so that their rows need not be read again. */
    struct known_sum {
        struct cr_hash account;
        uint64_t order, sum; /* of its last row; order 0: the slot is free */
    } known[KNOWN_SUMS_MAX];
    struct change {
        struct cr_hash account;
        uint64_t amount;
    } changes[CR_POSTINGS_MAX], sorted[CR_POSTINGS_MAX];
};

struct row {
    uint64_t order;
    uint64_t amount; /* the change, or in ROWS_SUMS the sum */
    bool has_sum;
    uint64_t sum; /* includes this change */
};

static uint64_t order_of(struct cr_place place)
{
    return place.commit << POSITION_BITS | place.position;
}

static struct cr_place place_of(uint64_t order)
{
    return (struct cr_place){order >> POSITION_BITS, (uint32_t)(order & CR_POSITION_MAX)};
}

struct cr_place cr_money_place_of(const struct cr_history_item *item)
{
    return (struct cr_place){item->commit, item->is_tx ? item->position : CR_POSITION_MAX};
}

struct cr_place cr_money_place_after(struct cr_place place)
{
    return place_of(order_of(place) + 1);
}

void cr_money_begin_postings(struct cr_postings *postings, const struct cr_history_item *item)
{
    cr_postings_begin(postings, item->is_tx ? &item->tx : NULL, item->ops, item->trace,
                      item->movements);
}

static struct row_key key_of(enum table table, const struct cr_hash *account, uint64_t order)
{
    struct row_key key = begin_key(table, account);
    add_order(&key, table == ROWS_CHANGES ? ~order : order);
    return key;
}

/* ---- reading ---- */

/* The first change from `order` on, or the last sum up to it. */
static enum cr_err seek(struct cr_rows_cursor *cursor, enum table table,
                        const struct cr_hash *account, uint64_t order, struct row *out)
{
    const struct row_key key = key_of(table, account, order);
    struct cr_batch_record row;
    const enum cr_err err = cr_rows_cursor_seek(cursor, key.bytes, key.count, &row);
    if (err != CR_OK) return err;
    if (row.key_bytes != key.count || memcmp(row.key, key.bytes, SHARED_BYTES) != 0)
        return CR_ERR_NOT_FOUND;
    if (row.value_bytes != 8 && row.value_bytes != 16) return CR_ERR_CORRUPT;
    *out = (struct row){.order = table == ROWS_CHANGES ? ~read_order(&row) : read_order(&row),
                        .amount = cr_load_le(row.value, 8),
                        .has_sum = row.value_bytes == 16};
    if (out->has_sum) out->sum = cr_load_le(row.value + 8, 8);
    return CR_OK;
}

/* Sums sort before changes, so that one cursor can read both. Zeros: there is none. */
static enum cr_err find_sum(struct cr_rows_cursor *cursor, const struct cr_hash *account,
                            uint64_t last, struct row *out)
{
    *out = (struct row){0};
    const enum cr_err err = seek(cursor, ROWS_SUMS, account, last, out);
    return err == CR_ERR_NOT_FOUND ? CR_OK : err;
}

/* Adds the changes from `first` to `last`. From a row with a sum it leaps to `last_sum`. */
static enum cr_err add_changes(struct cr_rows_cursor *cursor, const struct cr_hash *account,
                               uint64_t first, uint64_t last, const struct row *last_sum,
                               uint64_t *total)
{
    while (first <= last) {
        struct row row;
        const enum cr_err err = seek(cursor, ROWS_CHANGES, account, first, &row);
        if (err != CR_OK) return err == CR_ERR_NOT_FOUND ? CR_OK : err;
        if (row.order > last) break;
        *total += row.amount;
        first = row.order + 1;
        if (row.has_sum && row.order < last_sum->order) {
            *total += last_sum->amount - row.sum;
            first = last_sum->order + 1;
        }
    }
    return CR_OK;
}

static enum cr_err note_damage(struct cr_index *index, enum cr_err err)
{
    if (err == CR_ERR_CORRUPT) cr_index_condemn(index);
    return err;
}

struct cr_money_extent cr_money_extent_of(const struct cr_index_search *search)
{
    return search->money;
}

enum cr_err cr_money_find(struct cr_index_search *search, const struct cr_hash *account,
                          struct cr_place from, struct cr_place *out)
{
    struct row row;
    const enum cr_err err = seek(search->cursor, ROWS_CHANGES, account, order_of(from), &row);
    if (err == CR_OK) *out = place_of(row.order);
    return note_damage(search->index, err);
}

enum cr_err cr_money_change(struct cr_index_search *search, const struct cr_hash *account,
                            struct cr_place from, uint64_t last, uint64_t *out)
{
    const uint64_t end = order_of((struct cr_place){last, CR_POSITION_MAX});
    struct cr_rows_cursor *cursor = NULL;
    struct row sum;
    CR_ASSERT(from.commit > search->money.floor && last <= search->money.newest);
    *out = 0;
    enum cr_err err = cr_rows_cursor_open(search->rows, &cursor);
    if (err == CR_OK) err = find_sum(cursor, account, end, &sum);
    if (err == CR_OK) err = add_changes(cursor, account, order_of(from), end, &sum, out);
    cr_rows_cursor_close(cursor);
    /* This cursor is younger than the search, so a merge may have pruned its rows. */
    cr_thread_lock(&search->index->thread);
    if (err == CR_OK && from.commit <= search->index->floor) err = CR_ERR_BUSY;
    cr_thread_unlock(&search->index->thread);
    return note_damage(search->index, err);
}

/* ---- writing ---- */

struct cr_money_writer *cr_money_writer_new(void)
{
    return calloc(1, sizeof(struct cr_money_writer));
}

/* It depends only on the commit, so a row that is put again has a sum again. The time keeps a
 * sender from choosing. */
static bool gets_sum(const struct cr_hash *account, uint64_t order, uint64_t timestamp_ms)
{
    const uint64_t words[] = {cr_load_le(account->bytes, 8), order, timestamp_ms};
    uint64_t mixed = 0;
    for (size_t i = 0; i < CR_COUNT_OF(words); i++) {
        mixed = (mixed ^ words[i]) * UINT64_C(0x9fb21c651e98df25);
        mixed ^= mixed >> 32;
    }
    return mixed % CR_MONEY_ROWS_PER_SUM == 0;
}

/* Only differences of sums are used, so the first one above the floor may begin anywhere. */
static enum cr_err read_sum_before(struct cr_index *index, const struct cr_hash *account,
                                   uint64_t order, uint64_t *out)
{
    struct cr_rows_cursor *cursor = NULL;
    struct row sum = {0};
    enum cr_err err = cr_rows_cursor_open(index->rows, &cursor);
    if (err == CR_OK) err = find_sum(cursor, account, order - 1, &sum);
    *out = sum.amount;
    if (err == CR_OK && place_of(sum.order).commit > index->money.added.floor)
        err = add_changes(cursor, account, sum.order + 1, order - 1, &sum, out);
    cr_rows_cursor_close(cursor);
    return note_damage(index, err);
}

static bool put_row(struct cr_index *index, enum table table, const struct cr_hash *account,
                    const struct row *row)
{
    const struct row_key key = key_of(table, account, row->order);
    uint8_t bytes[16];
    cr_store_le(bytes, row->amount, 8);
    cr_store_le(bytes + 8, row->sum, 8);
    const struct cr_batch_record record = {.kind = CR_BATCH_ROW,
                                           .key = key.bytes,
                                           .key_bytes = key.count,
                                           .value = bytes,
                                           .value_bytes = row->has_sum ? 16 : 8};
    return cr_rows_put(index->rows, &record);
}

static struct known_sum *known_sum_of(const struct cr_index *index, const struct cr_hash *account)
{
    return &index->money.writer->known[cr_load_le(account->bytes, 4) % KNOWN_SUMS_MAX];
}

static enum cr_err put_change(struct cr_index *index, const struct cr_history_item *item,
                              const struct change *change)
{
    const struct cr_hash *account = &change->account;
    const uint64_t order = order_of(cr_money_place_of(item));
    struct known_sum *known = known_sum_of(index, account);
    if (known->order >= order && cr_hash_equal(&known->account, account))
        known->order = 0; /* its rows are put again */
    const bool is_known = known->order > 0 && cr_hash_equal(&known->account, account);
    struct row row = {order, change->amount, gets_sum(account, order, item->timestamp_ms),
                      known->sum};
    if (row.has_sum && !is_known) {
        const enum cr_err err = read_sum_before(index, account, order, &row.sum);
        if (err != CR_OK) return err;
    }
    row.sum += row.amount;
    if (row.has_sum || is_known) *known = (struct known_sum){*account, order, row.sum};
    const struct row sum = {.order = order, .amount = row.sum};
    if (row.has_sum && !put_row(index, ROWS_SUMS, account, &sum)) return CR_ERR_FULL;
    return put_row(index, ROWS_CHANGES, account, &row) ? CR_OK : CR_ERR_FULL;
}

static int by_account(const void *a, const void *b)
{
    const struct change *x = a, *y = b;
    return memcmp(x->account.bytes, y->account.bytes, CR_HASH_BYTES);
}

static void sort_some(struct change *changes, uint32_t count)
{
    if (count > FEW_CHANGES) qsort(changes, count, sizeof *changes, by_account);
    for (uint32_t i = 1; count <= FEW_CHANGES && i < count; i++) {
        const struct change change = changes[i];
        uint32_t at = i;
        for (; at > 0 && by_account(&changes[at - 1], &change) > 0; at--)
            changes[at] = changes[at - 1];
        changes[at] = change;
    }
}

/* Accounts are hashes, so their first byte leaves a few in each bucket, unless they were chosen. */
static void sort_changes(struct change *changes, uint32_t count, struct change *sorted)
{
    if (count <= FEW_CHANGES) {
        sort_some(changes, count);
        return;
    }
    uint32_t ends[UINT8_MAX + 2] = {0};
    for (uint32_t i = 0; i < count; i++)
        ends[changes[i].account.bytes[0] + 1]++;
    for (uint32_t byte = 1; byte <= UINT8_MAX; byte++)
        ends[byte] += ends[byte - 1];
    for (uint32_t i = 0; i < count; i++)
        sorted[ends[changes[i].account.bytes[0]]++] = changes[i];
    for (uint32_t byte = 0, first = 0; byte <= UINT8_MAX; first = ends[byte++])
        sort_some(sorted + first, ends[byte] - first);
    memcpy(changes, sorted, count * sizeof *changes);
}

/* Lists the postings so that those of one account are neighbours. Returns their number. The first
 * account usually pays for all, so its postings are added up at once. */
static uint32_t list_changes(const struct cr_history_item *item, struct cr_money_writer *writer)
{
    struct change *out = writer->changes;
    struct cr_postings postings;
    const struct cr_posting *posting = &postings.posting;
    uint32_t count = 0;
    for (cr_money_begin_postings(&postings, item); cr_postings_next(&postings);) {
        CR_ASSERT(count < CR_POSTINGS_MAX);
        if (count > 0 && cr_hash_equal(&posting->account, &out[0].account))
            out[0].amount += (uint64_t)posting->amount;
        else
            out[count++] = (struct change){posting->account, (uint64_t)posting->amount};
    }
    if (count > 2) sort_changes(out + 1, count - 1, writer->sorted);
    return count;
}

enum cr_err cr_money_put(struct cr_index *index, const struct cr_history_item *item)
{
    struct cr_money_extent *added = &index->money.added;
    if (index->money.writer == NULL || item->commit != added->newest + 1) return CR_OK;
    struct change *changes = index->money.writer->changes;
    const uint32_t count = list_changes(item, index->money.writer);
    enum cr_err err = CR_OK;
    for (uint32_t i = 0; i < count && err == CR_OK; i++) {
        if (i + AHEAD < count)
            __builtin_prefetch(&known_sum_of(index, &changes[i + AHEAD].account)->order);
        if (i + 1 < count && cr_hash_equal(&changes[i].account, &changes[i + 1].account))
            changes[i + 1].amount += changes[i].amount;
        else
            err = put_change(index, item, &changes[i]);
    }
    if (item->is_unconfirmed)
        added->unconfirmed = item->commit;
    else if (added->first_movement == 0 && item->movements.count > 0)
        added->first_movement = item->commit;
    if (err == CR_OK && !item->is_tx) added->newest = item->commit;
    return err;
}
