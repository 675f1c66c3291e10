/* SPDX-License-Identifier: Apache-2.0 */
#include "store/state/state_peek.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "ledger/entry.h"
#include "ledger/named_entry.h"
#include "store/rows/run_name.h"
#include "store/state/state_check.h"
#include "store/state/state_internal.h"

/* An entry about validators that was written after the saved index. */
struct newer_entry {
    struct cr_hash key;
    uint64_t place;
};

struct cr_state_peek {
    struct cr_state state;
    const struct cr_files *io;
    int folder;
    struct cr_hash genesis_id;
    struct cr_saved_state *saved; /* NULL: there is none */
    struct cr_batch_files *files;
    struct cr_ledger_head head;
    bool has_head, is_out_of_memory;
    struct newer_entry *newer; /* the oldest first */
    size_t newer_count, newer_max;
    uint8_t buffer[CR_RUN_BLOCK_BYTES_MAX];
};

/* ---- the saved index ---- */

struct search {
    char below[NAME_MAX + 1], found[NAME_MAX + 1];
};

static bool note_save(void *argument, const char *name)
{
    struct search *search = argument;
    if (fnmatch("+([0-9a-f]).@(tree|snapshot)", name, FNM_EXTMATCH) == 0 &&
        strcmp(name, search->below) < 0 && strcmp(name, search->found) > 0)
        (void)snprintf(search->found, sizeof search->found, "%s", name);
    return true;
}

static enum cr_err open_newest_save(struct cr_state_peek *peek, const struct cr_hash *genesis_id)
{
    struct search search = {.below = "g"};
    while (cr_files_list(peek->io, peek->folder, note_save, &search) && search.found[0] != 0) {
        const enum cr_err err =
            cr_saved_state_open(peek->io, peek->folder, search.found, genesis_id, &peek->saved);
        if (err == CR_OK) {
            peek->head = *cr_saved_state_head(peek->saved);
            peek->has_head = true;
        }
        if (err == CR_OK || err == CR_ERR_VERSION || err == CR_ERR_FULL) return err;
        memcpy(search.below, search.found, sizeof search.below);
        search.found[0] = 0;
    }
    return CR_OK;
}

/* ---- the executions after it ---- */

static bool is_about_validators(const struct cr_batch_record *record)
{
    if (record->kind != CR_BATCH_ENTRY || record->key_bytes != CR_HASH_BYTES) return false;
    const int kind = record->value_bytes > 0 ? record->value[0] : 0;
    return kind == CR_ENTRY_COMMITTEE || kind == CR_ENTRY_VALIDATOR || kind == CR_ENTRY_SEAT ||
           kind == CR_ENTRY_PROFILE;
}

static bool note_record(void *context, uint64_t place, const struct cr_batch_record *record)
{
    struct cr_state_peek *peek = context;
    if (record->kind == CR_BATCH_HEAD) {
        const struct cr_state_value value = {.bytes = record->value, .count = record->value_bytes};
        peek->has_head = cr_row_decode_head(&value, &peek->head);
        return peek->has_head;
    }
    if (!is_about_validators(record)) return true;
    if (peek->newer_count == peek->newer_max) {
        const size_t max = 2 * peek->newer_max + 64;
        struct newer_entry *grown = realloc(peek->newer, max * sizeof *grown);
        peek->is_out_of_memory = grown == NULL;
        if (grown == NULL) return false;
        peek->newer = grown;
        peek->newer_max = max;
    }
    struct newer_entry *entry = &peek->newer[peek->newer_count++];
    memcpy(entry->key.bytes, record->key, CR_HASH_BYTES);
    entry->place = place;
    return true;
}

static enum cr_err replay(const struct cr_state_peek *peek, struct cr_batch_files **files,
                          bool (*each)(void *, uint64_t, const struct cr_batch_record *),
                          void *context)
{
    struct cr_store_failure ignored;
    const struct cr_batch_point *point = peek->saved ? cr_saved_state_point(peek->saved) : NULL;
    const enum cr_err err = cr_batch_files_open(peek->io, peek->folder, "", &peek->genesis_id,
                                                CR_BATCH_FILES_READ_ONLY, files, &ignored);
    if (err != CR_OK) return err;
    return cr_batch_files_replay(*files, point, CR_STATE_IMPORTED - 1, each, context, &ignored);
}

static enum cr_err read_executions(struct cr_state_peek *peek)
{
    const enum cr_err err = replay(peek, &peek->files, note_record, peek);
    if (peek->is_out_of_memory) return CR_ERR_FULL;
    return err == CR_ERR_VERSION || err == CR_ERR_FULL ? err : CR_OK;
}

static bool get(void *context, const struct cr_hash *key, struct cr_state_value *out)
{
    struct cr_state_peek *peek = context;
    for (size_t i = peek->newer_count; i-- > 0;) {
        struct cr_batch_record record;
        if (!cr_hash_equal(&peek->newer[i].key, key)) continue;
        if (cr_batch_files_read(peek->files, peek->newer[i].place, peek->buffer, &record) != CR_OK)
            return false;
        *out = (struct cr_state_value){.bytes = record.value, .count = record.value_bytes};
        return true;
    }
    if (peek->saved == NULL) return false;
    const struct cr_state *saved = cr_saved_state_entries(peek->saved);
    return saved->get(saved->context, key, out);
}

enum cr_err cr_state_peek_open(const struct cr_files *io, const char *path,
                               const struct cr_hash *genesis_id, struct cr_state_peek **out)
{
    struct cr_state_peek *peek = calloc(1, sizeof *peek);
    if (peek == NULL) return CR_ERR_FULL;
    peek->state = (struct cr_state){.context = peek, .get = get};
    peek->io = io;
    peek->genesis_id = *genesis_id;
    peek->folder = cr_files_open(io, CR_NO_FOLDER, path, O_RDONLY | O_DIRECTORY);
    enum cr_err err = peek->folder < 0 ? CR_ERR_NOT_FOUND : open_newest_save(peek, genesis_id);
    if (err == CR_OK) err = read_executions(peek);
    if (err == CR_OK && !peek->has_head) err = CR_ERR_NOT_FOUND;
    if (err == CR_OK)
        *out = peek;
    else
        cr_state_peek_close(peek);
    return err;
}

void cr_state_peek_close(struct cr_state_peek *peek)
{
    if (peek->saved != NULL) cr_saved_state_close(peek->saved);
    cr_batch_files_close(peek->files);
    if (peek->folder >= 0) cr_files_close(peek->io, peek->folder);
    free(peek->newer);
    free(peek);
}

const struct cr_ledger_head *cr_state_peek_head(const struct cr_state_peek *peek)
{
    return &peek->head;
}

const struct cr_state *cr_state_peek_validators(const struct cr_state_peek *peek)
{
    return &peek->state;
}

/* ---- the rows of vertices ---- */

struct vertex_search {
    struct cr_state_peek *peek;
    int runs; /* their folder */
    struct cr_peeked_vertex *vertices;
    size_t count;
};

_Static_assert(offsetof(struct cr_peeked_vertex, digest) == 0, "it compares like its digest");
static int compare_digests(const void *a, const void *b)
{
    return memcmp(a, b, CR_HASH_BYTES);
}

static void visit_row(const struct vertex_search *search, const struct cr_batch_record *record)
{
    const struct cr_state_value value = {.bytes = record->value, .count = record->value_bytes};
    if (record->kind != CR_BATCH_ROW || record->key_bytes != 1 + CR_HASH_BYTES ||
        record->key[0] != CR_ROWS_VERTICES)
        return;
    struct cr_peeked_vertex *vertex =
        bsearch(record->key + 1, search->vertices, search->count, sizeof *vertex, compare_digests);
    if (vertex != NULL) (void)cr_row_decode_vertex(&value, &(uint64_t){0}, &vertex->position);
}

static bool visit_run(void *context, const char *name)
{
    const struct vertex_search *search = context;
    struct cr_state_peek *peek = search->peek;
    struct cr_store_failure ignored;
    struct cr_run *run;
    if (!cr_run_parse_name(name, &(uint32_t){0}, &(uint32_t){0}) ||
        cr_run_open(peek->io, search->runs, name, &peek->genesis_id, &run, &ignored) != CR_OK)
        return true;
    struct cr_run_cursor cursor = {.run = run, .buffer = peek->buffer};
    for (size_t i = 0; i < search->count; i++) {
        const struct cr_row_key key =
            cr_row_key_hash(CR_ROWS_VERTICES, &search->vertices[i].digest);
        if (cr_run_seek(&cursor, key.bytes, key.count) != CR_OK) break;
        visit_row(search, &cursor.row);
    }
    cr_run_close(run);
    return true;
}

static bool visit_execution(void *context, uint64_t place, const struct cr_batch_record *record)
{
    (void)place;
    visit_row(context, record);
    return true;
}

void cr_state_peek_vertices(struct cr_state_peek *peek, struct cr_peeked_vertex *vertices,
                            size_t count)
{
    const int runs = cr_files_open(peek->io, peek->folder, "history", O_RDONLY | O_DIRECTORY);
    struct vertex_search search = {peek, runs, vertices, count};
    struct cr_batch_files *files = NULL;
    qsort(vertices, count, sizeof vertices[0], compare_digests);
    if (runs >= 0) {
        (void)cr_files_list(peek->io, runs, visit_run, &search);
        cr_files_close(peek->io, runs);
    }
    (void)replay(peek, &files, visit_execution, &search);
    cr_batch_files_close(files);
}
