/* SPDX-License-Identifier: Apache-2.0 */
#include "store/rows/rows.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/prefetch.h"
#include "os/thread.h"
#include "store/budget.h"
#include "store/rows/gain.h"
#include "store/rows/merge.h"
#include "store/rows/run_mend.h"
#include "store/rows/run_name.h"

enum {
    RUNS_MAX = 256,
    MERGED = CR_MERGED_RUNS_MAX, /* neighbouring runs that become one */
    ROWS_FOR_A_STEP = 16,     /* a merge of so many takes about as long as one step of a search */
    FORESEEN_STEPS_MIN = 256, /* of a new run; fewer are not worth a merge in advance */
    MERGED_BETWEEN_LOOKS = 4096, /* rows; then the thread looks for more urgent work */
};
/* Merges that searches pay for write at most two memtables, and so many times the bytes of new
 * runs. Otherwise anybody who may read could wear out the disk. */
enum { PAID_TIMES_NEW = 8 };
#define MERGED_BYTES_MAX (UINT64_C(4) << 30)

/* ---- new rows ---- */

/* A memtable and its users: this object, and cursors that search it. */
struct memory {
    struct cr_memtable *table;
    uint32_t users;
};

/* ---- runs ---- */

/* A run: the rows of the memtables with the numbers `from` to `to`. */
struct piece {
    uint32_t from, to;
    struct cr_run *run;
    uint32_t users; /* searches and merges that read it */
    bool gone;      /* merged into another one: closed and deleted after its last user */
    bool replaced;  /* that other one has taken the name of its file */
};

/* Of cr_rows_delete. */
struct deletion {
    cr_match_row *matches; /* NULL: none is under way */
    uint64_t commit;
};

struct cr_rows {
    struct cr_rows_options options;
    struct cr_hash genesis_id;
    char *path;
    int folder;
    struct cr_thread thread;
    _Atomic bool merges_end; /* relaxed: a thread that sees it late works a little longer */
    struct memory *newest;
    struct memory *frozen;                /* the thread writes it; NULL: there is none */
    uint64_t frozen_count, written_count; /* how many were frozen, and written */
    struct piece *pieces[RUNS_MAX];       /* the newest last */
    uint32_t pieces_count, next;          /* next: number of the next run */
    uint64_t floor;                       /* 0: nothing is pruned */
    bool may_prune;                       /* floor or runs have changed since the last estimate */
    uint64_t wasted_steps;           /* of searches, past or foreseen, that no merge has used up */
    bool has_new_waste;              /* since the last such merge began */
    uint64_t paid_bytes_left;        /* that such merges may write */
    struct cr_store_failure failure; /* of the thread; err CR_OK: none */
    struct deletion deletion;
};

static void delete_piece(struct cr_rows *rows, struct piece *piece)
{
    char name[CR_RUN_NAME_BYTES];
    cr_run_name(piece->from, piece->to, name);
    cr_run_close(piece->run);
    /* If it stays, the next start deletes it. */
    if (!piece->replaced) (void)cr_files_remove(rows->options.io, rows->folder, name);
    free(piece);
}

/* With the lock, but releases it to delete a file: that may take long, and executions put rows. */
static void leave_piece(struct cr_rows *rows, struct piece *piece)
{
    if (--piece->users > 0 || !piece->gone) return;
    cr_thread_unlock(&rows->thread);
    delete_piece(rows, piece); /* no other thread can reach it */
    cr_thread_lock(&rows->thread);
}

static struct memory *new_memory(const struct cr_rows *rows)
{
    struct memory *memory = calloc(1, sizeof *memory);
    if (memory == NULL) return NULL;
    memory->table = cr_memtable_new(rows->options.weigh);
    memory->users = 1;
    if (memory->table != NULL) return memory;
    free(memory);
    return NULL;
}

/* With the lock. NULL is allowed. A full memtable is likely to be followed by another. */
static void leave_memory(struct cr_rows *rows, struct memory *memory)
{
    if (memory == NULL || --memory->users > 0) return;
    const bool has_heir =
        memory != rows->newest && cr_memtable_bytes(memory->table) >= rows->options.memory_bytes;
    cr_memtable_free(memory->table, has_heir ? rows->newest->table : NULL);
    free(memory);
}

/* ---- putting and finding ---- */

/* With the lock: hands the new rows to the thread, unless it still has older ones. False: out of
 * memory; the rows stay where they are. */
static bool freeze(struct cr_rows *rows)
{
    if (rows->frozen != NULL || cr_memtable_rows(rows->newest->table) == 0) return true;
    struct memory *memory = new_memory(rows);
    if (memory == NULL) return false;
    rows->frozen = rows->newest;
    rows->newest = memory;
    rows->frozen_count++;
    cr_thread_wake(&rows->thread);
    return true;
}

/* With the lock: whether rows come so much faster than they are written that they must wait. */
static bool is_piling_up(const struct cr_rows *rows)
{
    if (rows->frozen == NULL || rows->failure.err != CR_OK || rows->options.no_thread) return false;
    return cr_memtable_bytes(rows->newest->table) >=
           cr_budget_share(rows->options.budget_bytes, CR_SHARE_PILED_ROWS);
}

bool cr_rows_put(struct cr_rows *rows, const struct cr_batch_record *row)
{
    cr_thread_lock(&rows->thread);
    while (is_piling_up(rows))
        cr_thread_wait(&rows->thread);
    const bool done = cr_memtable_put(rows->newest->table, row);
    if (cr_memtable_bytes(rows->newest->table) >= rows->options.memory_bytes)
        (void)freeze(rows); /* else the next row tries again */
    cr_thread_unlock(&rows->thread);
    return done;
}

void cr_rows_write_soon(struct cr_rows *rows)
{
    cr_thread_lock(&rows->thread);
    (void)freeze(rows); /* it is only advice */
    cr_thread_unlock(&rows->thread);
}

/* Whether no older row can override one of this weight. */
static bool ends_search(enum cr_row_weight weight)
{
    return weight == CR_ROW_PLAIN || weight == CR_ROW_FINAL;
}

/* True: found, and no older row can override it. */
static bool find_in_memory(const struct cr_rows *rows, const struct memory *memory,
                           const uint8_t *key, uint32_t key_bytes, uint8_t *buffer,
                           struct cr_batch_record *out)
{
    const uint8_t *found = memory != NULL ? cr_memtable_find(memory->table, key, key_bytes) : NULL;
    if (found == NULL) return false;
    struct cr_batch_record row = cr_memtable_row(found);
    const enum cr_row_weight weight = rows->options.weigh(&row);
    if (out->kind != 0 && weight <= rows->options.weigh(out)) return false; /* `out` is newer */
    const uint32_t bytes = cr_batch_record_bytes(row.key_bytes, row.value_bytes);
    memcpy(buffer, found, bytes);
    CR_ASSERT(cr_batch_record_read(buffer, bytes, out) == bytes);
    return ends_search(weight);
}

static enum cr_err find_in_runs(struct cr_rows *rows, struct piece **pieces, uint32_t count,
                                const uint8_t *key, uint32_t key_bytes, uint8_t *buffer,
                                struct cr_batch_record *out)
{
    uint8_t *block = malloc(CR_RUN_BLOCK_BYTES_MAX);
    if (block == NULL) return CR_ERR_FULL;
    enum cr_err err = CR_ERR_NOT_FOUND;
    for (uint32_t i = count; i > 0; i--) {
        struct cr_batch_record row;
        err = cr_run_find(pieces[i - 1]->run, key, key_bytes, block, &row);
        if (err == CR_ERR_NOT_FOUND) continue;
        if (err != CR_OK) break;
        const enum cr_row_weight weight = rows->options.weigh(&row);
        if (out->kind == 0 || weight > rows->options.weigh(out)) {
            const uint32_t bytes = cr_batch_record_bytes(row.key_bytes, row.value_bytes);
            cr_batch_record_write(&row, buffer);
            CR_ASSERT(cr_batch_record_read(buffer, bytes, out) == bytes);
        }
        if (ends_search(weight)) break;
    }
    free(block);
    if (err != CR_OK && err != CR_ERR_NOT_FOUND) return err;
    return out->kind != 0 ? CR_OK : CR_ERR_NOT_FOUND;
}

enum cr_err cr_rows_find(struct cr_rows *rows, const uint8_t *key, uint32_t key_bytes,
                         uint8_t *buffer, struct cr_batch_record *out)
{
    struct piece *pieces[RUNS_MAX];
    *out = (struct cr_batch_record){0};
    cr_thread_lock(&rows->thread);
    const bool over = find_in_memory(rows, rows->newest, key, key_bytes, buffer, out) ||
                      find_in_memory(rows, rows->frozen, key, key_bytes, buffer, out);
    const uint32_t count = over ? 0 : rows->pieces_count;
    for (uint32_t i = 0; i < count; i++) {
        pieces[i] = rows->pieces[i];
        pieces[i]->users++;
    }
    cr_thread_unlock(&rows->thread);
    if (over) return CR_OK;
    const enum cr_err err = find_in_runs(rows, pieces, count, key, key_bytes, buffer, out);
    cr_thread_lock(&rows->thread);
    for (uint32_t i = 0; i < count; i++)
        leave_piece(rows, pieces[i]);
    cr_thread_unlock(&rows->thread);
    return err;
}

/* ---- ordered rows ---- */

struct cr_rows_cursor {
    struct cr_rows *rows;
    struct memory *memories[2];       /* the newest first; NULL: there is none */
    struct cr_memtable_mark marks[2]; /* of each, if the rows are unordered */
    struct piece *pieces[RUNS_MAX];
    struct cr_run_cursor runs[RUNS_MAX]; /* of each piece; the newest last */
    uint32_t count;
    uint8_t *buffers;
    uint8_t key[CR_ROW_KEY_BYTES_MAX]; /* the last one that was sought */
    uint32_t key_bytes;
};

enum cr_err cr_rows_cursor_open(struct cr_rows *rows, struct cr_rows_cursor **out)
{
    return cr_rows_cursor_open_after(rows, 0, out);
}

enum cr_err cr_rows_cursor_open_after(struct cr_rows *rows, uint32_t run,
                                      struct cr_rows_cursor **out)
{
    struct cr_rows_cursor *cursor = calloc(1, sizeof *cursor);
    if (cursor == NULL) return CR_ERR_FULL;
    cursor->rows = rows;
    cr_thread_lock(&rows->thread);
    cursor->memories[0] = rows->newest;
    cursor->memories[1] = rows->frozen;
    for (uint32_t i = 0; i < CR_COUNT_OF(cursor->memories); i++) {
        if (cursor->memories[i] == NULL) continue;
        cursor->memories[i]->users++;
        cursor->marks[i] = cr_memtable_mark(cursor->memories[i]->table);
    }
    for (uint32_t i = 0; i < rows->pieces_count; i++) {
        if (rows->pieces[i]->to <= run) continue;
        cursor->pieces[cursor->count++] = rows->pieces[i];
        rows->pieces[i]->users++;
    }
    cr_thread_unlock(&rows->thread);
    cursor->buffers = malloc((size_t)cursor->count * CR_RUN_BLOCK_BYTES_MAX + 1);
    if (cursor->buffers == NULL) {
        cr_rows_cursor_close(cursor);
        return CR_ERR_FULL;
    }
    for (uint32_t i = 0; i < cursor->count; i++) {
        cursor->runs[i].run = cursor->pieces[i]->run;
        cursor->runs[i].buffer = cursor->buffers + (size_t)i * CR_RUN_BLOCK_BYTES_MAX;
    }
    *out = cursor;
    return CR_OK;
}

void cr_rows_cursor_close(struct cr_rows_cursor *cursor)
{
    if (cursor == NULL) return;
    cr_thread_lock(&cursor->rows->thread);
    for (uint32_t i = 0; i < cursor->count; i++)
        leave_piece(cursor->rows, cursor->pieces[i]);
    for (uint32_t i = 0; i < CR_COUNT_OF(cursor->memories); i++)
        leave_memory(cursor->rows, cursor->memories[i]);
    cr_thread_unlock(&cursor->rows->thread);
    free(cursor->buffers);
    free(cursor);
}

enum cr_err cr_rows_verify(struct cr_rows *rows)
{
    struct cr_rows_cursor *cursor = NULL;
    enum cr_err err = cr_rows_cursor_open(rows, &cursor);
    for (uint32_t i = 0; err == CR_OK && i < cursor->count; i++) {
        while (err == CR_OK)
            err = cr_run_next(&cursor->runs[i]);
        if (err == CR_ERR_NOT_FOUND) err = CR_OK;
    }
    cr_rows_cursor_close(cursor);
    return err;
}

static bool is_before(const struct cr_batch_record *row, const struct cr_batch_record *other)
{
    return other->kind == 0 ||
           cr_row_compare(row->key, row->key_bytes, other->key, other->key_bytes) < 0;
}

static const uint8_t *seek_in_memory(struct cr_rows_cursor *cursor, uint32_t which,
                                     const uint8_t *key, uint32_t key_bytes)
{
    if (cursor->rows->options.weigh) return cr_memtable_scan(cursor->marks[which], key, key_bytes);
    cr_thread_lock(&cursor->rows->thread);
    const uint8_t *found = cr_memtable_seek(cursor->memories[which]->table, key, key_bytes);
    cr_thread_unlock(&cursor->rows->thread);
    return found;
}

/* `commit`: of cr_rows_cursor_seek_current; NULL: all rows count. */
static enum cr_err seek(struct cr_rows_cursor *cursor, const uint8_t *key, uint32_t key_bytes,
                        const uint64_t *commit, struct cr_batch_record *out)
{
    CR_ASSERT(cr_row_compare(cursor->key, cursor->key_bytes, key, key_bytes) < 0);
    memcpy(cursor->key, key, key_bytes);
    cursor->key_bytes = key_bytes;
    *out = (struct cr_batch_record){0};
    for (uint32_t i = 0; i < CR_COUNT_OF(cursor->memories); i++) {
        if (cursor->memories[i] == NULL) continue;
        const uint8_t *found = seek_in_memory(cursor, i, key, key_bytes);
        if (found == NULL) continue;
        const struct cr_batch_record row = cr_memtable_row(found);
        if (is_before(&row, out)) *out = row;
    }
    /* Newest run first: among rows with the same key, the first one found wins. */
    for (uint32_t i = cursor->count; i > 0; i--) {
        struct cr_run_cursor *run = &cursor->runs[i - 1];
        const enum cr_err err =
            commit != NULL
                ? cr_run_seek_current(run, key, key_bytes, cursor->rows->options.end, *commit)
                : cr_run_seek(run, key, key_bytes);
        if (err == CR_ERR_NOT_FOUND) continue;
        if (err != CR_OK) return err;
        if (is_before(&run->row, out)) *out = run->row;
    }
    return out->kind != 0 ? CR_OK : CR_ERR_NOT_FOUND;
}

enum cr_err cr_rows_cursor_seek(struct cr_rows_cursor *cursor, const uint8_t *key,
                                uint32_t key_bytes, struct cr_batch_record *out)
{
    return seek(cursor, key, key_bytes, NULL, out);
}

enum cr_err cr_rows_cursor_seek_current(struct cr_rows_cursor *cursor, const uint8_t *key,
                                        uint32_t key_bytes, uint64_t commit,
                                        struct cr_batch_record *out)
{
    return seek(cursor, key, key_bytes, &commit, out);
}

/* ---- the thread ---- */

static enum cr_err create_run(struct cr_rows *rows, const char *name,
                              const struct cr_run_counts *most, struct cr_run_writer **out,
                              struct cr_store_failure *failure)
{
    const enum cr_err err =
        cr_run_create(rows->options.io, rows->folder, name, &rows->genesis_id, most, out, failure);
    if (err == CR_OK && rows->options.end != NULL) cr_run_keep_ends(*out, rows->options.end);
    return err;
}

/* Its tail gets at most half of what the first `others` runs have left of their share, because the
 * newer and smaller runs that follow are searched more often. */
static enum cr_err open_piece(const struct cr_rows *rows, uint32_t others, struct piece *piece,
                              struct cr_store_failure *failure)
{
    char name[CR_RUN_NAME_BYTES];
    uint64_t left = cr_budget_share(rows->options.budget_bytes, CR_SHARE_TAILS);
    for (uint32_t i = 0; i < others; i++)
        left -= cr_run_kept_bytes(rows->pieces[i]->run);
    cr_run_name(piece->from, piece->to, name);
    const struct cr_files *io = rows->options.io;
    enum cr_err err =
        cr_run_open_with(io, rows->folder, name, &rows->genesis_id, left / 2, &piece->run, failure);
    if (err == CR_ERR_CORRUPT && rows->options.repairs != NULL) {
        ++*rows->options.repairs;
        if (cr_run_mend(io, rows->folder, name, &rows->genesis_id))
            err = cr_run_open_with(io, rows->folder, name, &rows->genesis_id, left / 2, &piece->run,
                                   failure);
    }
    if (err == CR_OK) cr_run_repair_in_place(piece->run, rows->folder, name, rows->options.repairs);
    return err;
}

/* Renames a run that was written, and opens it. */
static enum cr_err name_run(struct cr_rows *rows, const char *written, uint32_t from, uint32_t to,
                            struct piece **out, struct cr_store_failure *failure)
{
    char name[CR_RUN_NAME_BYTES];
    cr_run_name(from, to, name);
    struct piece *piece = calloc(1, sizeof *piece);
    if (piece == NULL) return cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    piece->from = from;
    piece->to = to;
    enum cr_err err = CR_OK;
    const struct cr_files *io = rows->options.io;
    if (io->rename(io->context, rows->folder, written, name) != 0 ||
        !cr_files_sync_folder(io, rows->folder))
        err = cr_store_fail_errno(failure, "name a new file in", rows->path);
    if (err == CR_OK) err = open_piece(rows, rows->pieces_count, piece, failure);
    if (err == CR_OK)
        *out = piece;
    else
        free(piece);
    return err;
}

/* The frozen memory does not change, so it is read without the lock. `foreseen_steps`: what a
 * search would waste because of this run. */
static enum cr_err write_frozen(struct cr_rows *rows, struct piece **out, uint32_t *foreseen_steps,
                                struct cr_store_failure *failure)
{
    struct cr_memtable *memory = rows->frozen->table;
    const uint8_t **sorted = malloc(cr_memtable_rows(memory) * sizeof *sorted);
    struct cr_run_writer *writer;
    if (sorted == NULL) return cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    const uint32_t count = cr_memtable_sort(memory, sorted);
    const bool ordered = rows->options.weigh == NULL;
    const struct cr_run_counts counts = {.rows = count, .filtered = ordered ? 0 : count};
    enum cr_err err = create_run(rows, CR_RUN_NEW, &counts, &writer, failure);
    if (err == CR_OK) {
        struct cr_batch_record previous = {0};
        bool good = true;
        for (uint32_t i = 0; good && i < count; i++) {
            cr_prefetch(sorted[cr_min(i + 8, count - 1)], 128);
            const struct cr_batch_record row = cr_memtable_row(sorted[i]);
            good = cr_run_add(writer, &row);
            *foreseen_steps += cr_row_deletes_in_older_run(rows->options.end, &previous, &row);
            previous = row;
        }
        err = cr_run_finish(writer, failure);
    }
    free(sorted);
    return err == CR_OK ? name_run(rows, CR_RUN_NEW, rows->next, rows->next, out, failure) : err;
}

static void add_piece(struct cr_rows *rows, struct piece *piece)
{
    CR_ASSERT(rows->pieces_count < RUNS_MAX);
    rows->pieces[rows->pieces_count++] = piece;
}

/* With the lock. */
static void add_waste(struct cr_rows *rows, uint32_t steps)
{
    rows->wasted_steps += steps;
    rows->has_new_waste = true;
}

/* With the lock, but releases it. */
static enum cr_err write_some(struct cr_rows *rows, struct cr_store_failure *failure)
{
    struct piece *piece = NULL;
    uint32_t foreseen_steps = 0;
    cr_thread_unlock(&rows->thread);
    const enum cr_err err = write_frozen(rows, &piece, &foreseen_steps, failure);
    cr_thread_lock(&rows->thread);
    if (err != CR_OK) return err;
    CR_ASSERT(piece != NULL);
    add_piece(rows, piece);
    if (foreseen_steps >= FORESEEN_STEPS_MIN) add_waste(rows, foreseen_steps);
    rows->paid_bytes_left =
        cr_min(rows->paid_bytes_left + PAID_TIMES_NEW * cr_run_bytes(piece->run), MERGED_BYTES_MAX);
    leave_memory(rows, rows->frozen);
    rows->frozen = NULL;
    rows->next++;
    rows->written_count++;
    rows->may_prune = true;
    cr_thread_wake(&rows->thread);
    return CR_OK;
}

/* Neighbouring runs that become one. */
struct merge {
    uint32_t first, count;
    uint64_t floor; /* 0: all rows stay */
    struct deletion deletion;
};

/* New rows do not wait for the end of a merge, which can take a minute. CR_ERR_BUSY: merges end. */
static enum cr_err look_up_from_merge(struct cr_rows *rows, struct cr_store_failure *failure)
{
    if (atomic_load_explicit(&rows->merges_end, memory_order_relaxed)) return CR_ERR_BUSY;
    cr_thread_lock(&rows->thread);
    const bool is_due = rows->frozen != NULL && rows->pieces_count < RUNS_MAX / 2;
    const enum cr_err err = is_due ? write_some(rows, failure) : CR_OK;
    cr_thread_unlock(&rows->thread);
    return err;
}

static enum cr_err fail_merge(const struct cr_rows *rows, enum cr_err err,
                              struct cr_store_failure *failure)
{
    return cr_store_fail(failure, err, "cannot merge the files in '%s': %s", rows->path,
                         err == CR_ERR_CORRUPT ? "one is damaged" : cr_err_text(err));
}

static bool is_deleted(struct deletion deletion, const struct cr_batch_record *row)
{
    return deletion.matches != NULL && deletion.matches(row, deletion.commit);
}

static enum cr_err merge_into(struct cr_rows *rows, const struct merge *plan,
                              struct cr_run_merge *runs, struct cr_run_writer *writer,
                              struct cr_store_failure *failure)
{
    uint8_t key[CR_ROW_KEY_BYTES_MAX];
    struct cr_batch_record previous = {.key = key};
    const struct cr_batch_record *row = NULL;
    const uint64_t floor = plan->floor;
    for (uint64_t count = 0;; count++) {
        enum cr_err err =
            count % MERGED_BETWEEN_LOOKS == 0 ? look_up_from_merge(rows, failure) : CR_OK;
        if (err != CR_OK) return err;
        err = cr_run_merge_next(runs, &row);
        if (err != CR_OK) return err == CR_ERR_NOT_FOUND ? CR_OK : fail_merge(rows, err, failure);
        if (is_deleted(plan->deletion, row)) continue;
        const bool stays =
            floor == 0 || rows->options.age(row, &previous, floor) != CR_ROW_OBSOLETE;
        if (stays && !cr_run_add(writer, row)) return CR_OK; /* cr_run_finish says why */
        if (floor == 0) continue;
        previous.key_bytes = row->key_bytes;
        memcpy(key, row->key, row->key_bytes);
    }
}

static enum cr_err merge(struct cr_rows *rows, const struct merge *plan, struct piece **out,
                         struct cr_store_failure *failure)
{
    struct piece *const *pieces = &rows->pieces[plan->first]; /* only this thread changes them */
    struct cr_run_merge runs = {.weigh = rows->options.weigh};
    struct cr_run_writer *writer = NULL;
    struct cr_run_counts most = {0};
    enum cr_err err = CR_OK;
    for (; err == CR_OK && runs.count < plan->count; runs.count++) {
        const struct piece *piece = pieces[runs.count];
        char name[CR_RUN_NAME_BYTES];
        cr_run_name(piece->from, piece->to, name);
        err = cr_run_stream_open(piece->run, rows->folder, name, &runs.cursors[runs.count]);
        most.rows += cr_run_counts(piece->run).rows;
        most.filtered += cr_run_counts(piece->run).filtered;
    }
    err = err == CR_OK ? create_run(rows, CR_RUN_MERGING, &most, &writer, failure)
                       : fail_merge(rows, err, failure);
    if (err == CR_OK) {
        err = merge_into(rows, plan, &runs, writer, failure);
        if (err == CR_OK)
            err = cr_run_finish(writer, failure);
        else
            cr_run_give_up(writer);
    }
    for (uint32_t i = 0; i < runs.count; i++)
        cr_run_stream_close(&runs.cursors[i]);
    if (err != CR_OK) {
        /* If it stays, the next start deletes it. */
        (void)cr_files_remove(rows->options.io, rows->folder, CR_RUN_MERGING);
        return err;
    }
    return name_run(rows, CR_RUN_MERGING, pieces[0]->from, pieces[plan->count - 1]->to, out,
                    failure);
}

/* With the lock: finds MERGED adjacent runs of which none is larger than the others together, and
 * returns the index of the first. Failing that, if there are many files, picks the smallest
 * group. A merge has its tail in memory, so a large one waits while there are few files. */
static uint32_t find_merge(const struct cr_rows *rows)
{
    const uint64_t tail_max = cr_budget_share(rows->options.budget_bytes, CR_SHARE_MERGE);
    uint64_t least = UINT64_MAX;
    uint32_t smallest = RUNS_MAX;
    for (uint32_t end = rows->pieces_count; end >= MERGED; end--) {
        uint64_t sum = 0, most = 0, tail = 0;
        for (uint32_t i = end - MERGED; i < end; i++) {
            const uint64_t bytes = cr_run_bytes(rows->pieces[i]->run);
            sum += bytes;
            tail += cr_run_tail_bytes(rows->pieces[i]->run);
            most = bytes > most ? bytes : most;
        }
        const bool fits = tail <= tail_max || rows->pieces_count > RUNS_MAX / 4;
        if (fits && sum <= MERGED_BYTES_MAX && most <= sum - most) return end - MERGED;
        if (sum >= least) continue;
        least = sum;
        smallest = end - MERGED;
    }
    return rows->pieces_count > RUNS_MAX / 2 ? smallest : RUNS_MAX;
}

/* With the lock: how many of the newest runs can be merged in the time that searches wasted. */
static uint32_t count_paid_runs(const struct cr_rows *rows)
{
    uint64_t merged_rows = 0, bytes = 0;
    uint32_t count = 0;
    if (!rows->has_new_waste) return 0;
    for (; count < cr_min(rows->pieces_count, MERGED); count++) {
        const struct cr_run *run = rows->pieces[rows->pieces_count - 1 - count]->run;
        merged_rows += cr_run_counts(run).rows;
        bytes += cr_run_bytes(run);
        if (merged_rows > rows->wasted_steps * ROWS_FOR_A_STEP || bytes > rows->paid_bytes_left)
            break;
    }
    return count;
}

/* With the lock. The merged file lies beside the old ones for a while, and the log needs space,
 * too. */
static bool has_space(const struct cr_rows *rows, uint32_t first, uint32_t count)
{
    const struct cr_files *io = rows->options.io;
    uint64_t bytes = 0;
    for (uint32_t i = first; i < first + count; i++)
        bytes += cr_run_bytes(rows->pieces[i]->run);
    return io->free_bytes(io->context, rows->folder) / 2 > bytes;
}

/* With the lock, but releases it during the merge. */
static enum cr_err merge_some(struct cr_rows *rows, uint32_t first, uint32_t count,
                              struct cr_store_failure *failure)
{
    struct piece *old[MERGED];
    struct piece *merged = NULL;
    /* A row that is deleted from a later run could uncover one in an earlier run. */
    const struct merge plan = {first, count, first == 0 ? rows->floor : 0, rows->deletion};
    memcpy(old, &rows->pieces[first], count * sizeof(struct piece *));
    cr_thread_unlock(&rows->thread);
    const enum cr_err err = merge(rows, &plan, &merged, failure);
    cr_thread_lock(&rows->thread);
    if (err == CR_ERR_BUSY) return CR_OK; /* the next start merges them */
    if (err != CR_OK) return err;
    /* Runs were only appended meanwhile, so `first` is still valid. */
    rows->pieces[first] = merged;
    rows->pieces_count -= count - 1;
    rows->may_prune = true;
    memmove(&rows->pieces[first + 1], &rows->pieces[first + count],
            (rows->pieces_count - first - 1) * sizeof(struct piece *));
    for (uint32_t i = 0; i < count; i++) {
        old[i]->gone = true;
        old[i]->replaced = count == 1;
        old[i]->users++;
        leave_piece(rows, old[i]);
    }
    return CR_OK;
}

/* With the lock, but releases it. Rewrites the oldest runs if that can delete a third of their
 * bytes, so the work is proportional to what was put. Old rows of the first run do not count: there
 * is nothing that they make obsolete. */
static enum cr_err prune_some(struct cr_rows *rows, struct cr_store_failure *failure)
{
    const uint64_t floor = rows->floor;
    uint64_t all = 0, old = 0;
    uint32_t count = 0;
    rows->may_prune = false;
    cr_thread_unlock(&rows->thread);
    while (3 * old <= all && count < cr_min(rows->pieces_count, MERGED)) {
        const struct cr_run *run = rows->pieces[count]->run;
        all += cr_run_bytes(run);
        old += cr_run_estimate_bytes(run, rows->options.age, floor,
                                     count == 0 ? CR_ROW_OBSOLETE : CR_ROW_OLD);
        count++;
    }
    cr_thread_lock(&rows->thread);
    return 3 * old > all && has_space(rows, 0, count) ? merge_some(rows, 0, count, failure) : CR_OK;
}

static enum cr_err merge_newest(struct cr_rows *rows, uint32_t count,
                                struct cr_store_failure *failure)
{
    uint64_t merged_rows = 0, bytes = 0;
    for (uint32_t i = rows->pieces_count - count; i < rows->pieces_count; i++) {
        merged_rows += cr_run_counts(rows->pieces[i]->run).rows;
        bytes += cr_run_bytes(rows->pieces[i]->run);
    }
    const uint64_t steps_before = rows->wasted_steps;
    const enum cr_err err = merge_some(rows, rows->pieces_count - count, count, failure);
    if (rows->merges_end) return err; /* closing tries again */
    rows->has_new_waste = rows->wasted_steps > steps_before;
    rows->wasted_steps -= (merged_rows + ROWS_FOR_A_STEP - 1) / ROWS_FOR_A_STEP;
    rows->paid_bytes_left -= bytes;
    return err;
}

/* With the lock, but releases it. The search of a run ends at damage, which its readers report. */
static enum cr_err delete_matches(struct cr_rows *rows, struct cr_store_failure *failure)
{
    const struct deletion deletion = rows->deletion;
    uint8_t *buffer = malloc(CR_RUN_BLOCK_BYTES_MAX);
    enum cr_err err = buffer != NULL ? CR_OK : fail_merge(rows, CR_ERR_FULL, failure);
    for (uint32_t i = 0; err == CR_OK && i < rows->pieces_count; i++) {
        struct cr_run_cursor cursor = {.run = rows->pieces[i]->run, .buffer = buffer};
        cr_thread_unlock(&rows->thread);
        enum cr_err found = cr_run_next(&cursor);
        while (found == CR_OK && !is_deleted(deletion, &cursor.row))
            found = cr_run_next(&cursor);
        cr_thread_lock(&rows->thread);
        if (found == CR_OK)
            err = merge_some(rows, i, 1, failure);
        else if (found != CR_ERR_NOT_FOUND && found != CR_ERR_CORRUPT)
            err = fail_merge(rows, found, failure);
    }
    free(buffer);
    rows->deletion.matches = NULL;
    cr_thread_wake(&rows->thread);
    return err;
}

/* With the lock. False: there is nothing to do. */
static bool work_once(struct cr_rows *rows)
{
    struct cr_store_failure failure = {.err = CR_OK};
    enum cr_err err;
    if (rows->failure.err != CR_OK) return false;
    const uint32_t first = rows->merges_end ? RUNS_MAX : find_merge(rows);
    const uint32_t paid = rows->merges_end ? 0 : count_paid_runs(rows);
    if (rows->frozen != NULL)
        err = write_some(rows, &failure);
    else if (rows->deletion.matches != NULL)
        err = delete_matches(rows, &failure);
    else if (first < RUNS_MAX && has_space(rows, first, MERGED))
        err = merge_some(rows, first, MERGED, &failure);
    else if (paid > 1 && has_space(rows, rows->pieces_count - paid, paid))
        err = merge_newest(rows, paid, &failure);
    else if (rows->floor > 0 && rows->may_prune && !rows->merges_end)
        err = prune_some(rows, &failure);
    else
        return false;
    if (err == CR_OK) return true;
    rows->failure = failure;
    if (strstr(failure.text, rows->path) == NULL) /* a run knows only its name */
        (void)cr_store_fail(&rows->failure, failure.err, "in '%s': %s", rows->path, failure.text);
    cr_thread_wake(&rows->thread);
    return true;
}

static void *work(void *context)
{
    struct cr_rows *rows = context;
    cr_thread_lock(&rows->thread);
    while (!rows->thread.stopping)
        if (!work_once(rows)) cr_thread_wait(&rows->thread);
    cr_thread_unlock(&rows->thread);
    return NULL;
}

void cr_rows_work(struct cr_rows *rows)
{
    CR_ASSERT(rows->options.no_thread);
    cr_thread_lock(&rows->thread);
    (void)work_once(rows);
    cr_thread_unlock(&rows->thread);
}

/* With the lock. */
static void await_work(struct cr_rows *rows)
{
    if (rows->options.no_thread)
        (void)work_once(rows);
    else
        cr_thread_wait(&rows->thread);
}

bool cr_rows_has_room(struct cr_rows *rows)
{
    cr_thread_lock(&rows->thread);
    const bool has_room =
        rows->frozen == NULL || cr_memtable_bytes(rows->newest->table) < rows->options.memory_bytes;
    cr_thread_unlock(&rows->thread);
    return has_room;
}

void cr_rows_prune(struct cr_rows *rows, uint64_t floor)
{
    cr_thread_lock(&rows->thread);
    if (floor > rows->floor) {
        rows->floor = floor;
        rows->may_prune = true;
        cr_thread_wake(&rows->thread);
    }
    cr_thread_unlock(&rows->thread);
}

void cr_rows_note_waste(struct cr_rows *rows, uint32_t steps)
{
    cr_thread_lock(&rows->thread);
    add_waste(rows, steps);
    if (count_paid_runs(rows) > 1) cr_thread_wake(&rows->thread);
    cr_thread_unlock(&rows->thread);
}

void cr_rows_end_merges(struct cr_rows *rows)
{
    atomic_store_explicit(&rows->merges_end, true, memory_order_relaxed);
}

enum cr_err cr_rows_failure(struct cr_rows *rows, struct cr_store_failure *failure)
{
    cr_thread_lock(&rows->thread);
    if (rows->failure.err != CR_OK) *failure = rows->failure;
    const enum cr_err err = rows->failure.err;
    cr_thread_unlock(&rows->thread);
    return err;
}

enum cr_err cr_rows_flush(struct cr_rows *rows, struct cr_store_failure *failure)
{
    cr_thread_lock(&rows->thread);
    while (rows->frozen != NULL && rows->failure.err == CR_OK)
        await_work(rows);
    const bool frozen = freeze(rows);
    const uint64_t wanted = rows->frozen_count;
    while (rows->written_count < wanted && rows->failure.err == CR_OK)
        await_work(rows);
    if (rows->failure.err != CR_OK) *failure = rows->failure;
    enum cr_err err = rows->failure.err;
    if (err == CR_OK && !frozen) err = cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    cr_thread_unlock(&rows->thread);
    return err;
}

enum cr_err cr_rows_delete(struct cr_rows *rows, cr_match_row *matches, uint64_t commit,
                           struct cr_store_failure *failure)
{
    CR_ASSERT(!rows->merges_end);
    const enum cr_err err = cr_rows_flush(rows, failure);
    if (err != CR_OK) return err;
    cr_thread_lock(&rows->thread);
    rows->deletion = (struct deletion){matches, commit};
    cr_thread_wake(&rows->thread);
    while (rows->deletion.matches != NULL && rows->failure.err == CR_OK)
        await_work(rows);
    cr_thread_unlock(&rows->thread);
    return cr_rows_failure(rows, failure);
}

uint64_t cr_rows_bytes(struct cr_rows *rows)
{
    uint64_t bytes = 0;
    cr_thread_lock(&rows->thread);
    for (uint32_t i = 0; i < rows->pieces_count; i++)
        bytes += cr_run_bytes(rows->pieces[i]->run);
    cr_thread_unlock(&rows->thread);
    return bytes;
}

uint32_t cr_rows_newest_run(struct cr_rows *rows)
{
    cr_thread_lock(&rows->thread);
    const uint32_t number = rows->next - 1;
    cr_thread_unlock(&rows->thread);
    return number;
}

/* ---- opening ---- */

static int compare_pieces(const void *a, const void *b)
{
    const struct piece *first = *(struct piece *const *)a, *second = *(struct piece *const *)b;
    if (first->from != second->from) return first->from < second->from ? -1 : 1;
    return first->to > second->to ? -1 : first->to < second->to; /* the merged one first */
}

struct run_list {
    struct cr_rows *rows;
    bool is_full;
};

static bool add_run(void *argument, const char *name)
{
    struct run_list *list = argument;
    struct cr_rows *rows = list->rows;
    uint32_t from, to;
    if (!cr_run_parse_name(name, &from, &to)) return true;
    struct piece *piece = calloc(1, sizeof *piece);
    if (piece == NULL || rows->pieces_count == RUNS_MAX) {
        free(piece);
        list->is_full = true;
        return false;
    }
    piece->from = from;
    piece->to = to;
    add_piece(rows, piece);
    return true;
}

static enum cr_err list_runs(struct cr_rows *rows, struct cr_store_failure *failure)
{
    struct run_list list = {.rows = rows};
    if (!cr_files_list(rows->options.io, rows->folder, add_run, &list))
        return cr_store_fail_errno(failure, "list", rows->path);
    if (!list.is_full) return CR_OK;
    return cr_store_fail(failure, CR_ERR_FULL, "'%s' has too many files", rows->path);
}

/* Deletes merged runs that a crash has left behind. The remaining runs must cover all numbers from
 * 1 on. */
static enum cr_err open_runs(struct cr_rows *rows, struct cr_store_failure *failure)
{
    uint32_t kept = 0;
    enum cr_err err = CR_OK;
    qsort(rows->pieces, rows->pieces_count, sizeof(struct piece *), compare_pieces);
    for (uint32_t i = 0; i < rows->pieces_count; i++) {
        struct piece *piece = rows->pieces[i];
        if (err == CR_OK && kept > 0 && piece->to <= rows->pieces[kept - 1]->to) {
            delete_piece(rows, piece);
            continue;
        }
        if (err == CR_OK) err = open_piece(rows, kept, piece, failure);
        if (err == CR_OK && piece->from > (kept == 0 ? 0 : rows->pieces[kept - 1]->to) + 1)
            err = cr_store_fail(failure, CR_ERR_CORRUPT, "a file in '%s' is missing", rows->path);
        rows->pieces[kept++] = piece;
    }
    rows->pieces_count = kept;
    rows->next = kept == 0 ? 1 : rows->pieces[kept - 1]->to + 1;
    return err;
}

static void free_rows(struct cr_rows *rows)
{
    for (uint32_t i = 0; i < rows->pieces_count; i++) {
        cr_run_close(rows->pieces[i]->run);
        free(rows->pieces[i]);
    }
    leave_memory(rows, rows->frozen);
    leave_memory(rows, rows->newest);
    if (rows->folder >= 0) cr_files_close(rows->options.io, rows->folder);
    cr_thread_deinit(&rows->thread);
    free(rows->path);
    free(rows);
}

enum cr_err cr_rows_open(const char *path, const struct cr_hash *genesis_id,
                         const struct cr_rows_options *options, struct cr_rows **out,
                         struct cr_store_failure *failure)
{
    struct cr_rows *rows = calloc(1, sizeof *rows);
    if (rows != NULL) rows->path = strdup(path);
    if (rows == NULL || rows->path == NULL) {
        free(rows);
        return cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    }
    rows->options = *options;
    rows->genesis_id = *genesis_id;
    rows->folder = -1;
    rows->paid_bytes_left = UINT64_C(2) * options->memory_bytes;
    cr_thread_init(&rows->thread);
    rows->newest = new_memory(rows);
    enum cr_err err =
        rows->newest != NULL ? CR_OK : cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    if (err == CR_OK) err = cr_files_open_folder(options->io, path, &rows->folder, failure);
    if (err == CR_OK) err = list_runs(rows, failure);
    if (err == CR_OK) err = open_runs(rows, failure);
    if (err == CR_OK && cr_files_has(options->io, rows->folder, CR_RUN_MERGING))
        (void)cr_files_remove(options->io, rows->folder, CR_RUN_MERGING); /* of a crash */
    if (err == CR_OK && !options->no_thread &&
        !cr_thread_start(&rows->thread, "cr-rows", work, rows))
        err = cr_store_fail(failure, CR_ERR_FULL, "cannot start a thread");
    if (err == CR_OK)
        *out = rows;
    else
        free_rows(rows);
    return err;
}

/* The next start does not know what has been paid for, so a short merge is done now. */
static void merge_before_closing(struct cr_rows *rows)
{
    cr_thread_lock(&rows->thread);
    rows->merges_end = false;
    rows->paid_bytes_left = cr_min(rows->paid_bytes_left, UINT64_C(2) * rows->options.memory_bytes);
    const uint32_t paid = rows->failure.err == CR_OK ? count_paid_runs(rows) : 0;
    if (paid > 1 && has_space(rows, rows->pieces_count - paid, paid))
        (void)merge_newest(rows, paid, &rows->failure); /* if it fails, the runs stay */
    cr_thread_unlock(&rows->thread);
}

void cr_rows_close(struct cr_rows *rows)
{
    if (rows == NULL) return;
    cr_rows_end_merges(rows);
    cr_thread_stop(&rows->thread);
    merge_before_closing(rows);
    free_rows(rows);
}
