/* SPDX-License-Identifier: Apache-2.0 */
/* saved_import.c: decides what the rows of a saved table write
 * (docs/reference/tables.md#saved-tables). */
#include <inttypes.h>

#include "cli/table/edit.h"
#include "cli/table/import.h"
#include "cli/table/merge.h"

#define SAVE_AGAIN "save the table again by 'creto list --for-edit'"

/* A look into the history costs a request, and only finds edits that somebody has undone. */
enum { HISTORIES_MAX = 1000, VERSIONS_MAX = 100 };

/* The value lasts until the next call. Its `bytes` are NULL if the row has none. */
static int read_saved(struct cr_import *import, struct cr_state_value key,
                      struct cr_state_value *out)
{
    static struct cr_row_bytes bytes;
    struct cr_sheet *values = &import->source.saved.values;
    const struct cr_table_row *row = cr_sheet_find(values, key);
    const int code = row != NULL ? cr_sheet_read(values, row, &bytes) : CR_EXIT_OK;
    *out = row != NULL ? bytes.value : (struct cr_state_value){0};
    return code;
}

/* ---- what the user has edited ---- */

static int check_origin(const struct cr_import *import)
{
    const struct cr_source *source = &import->source;
    const struct cr_saved_header *header = &source->saved.header;
    const char *fault = NULL;
    if (header->chain != cr_saved_tag(import->chain.genesis_id.bytes, CR_HASH_BYTES)) {
        fault = "was saved from another chain; to copy records, use 'creto list --json'";
    } else if (header->sealed && import->query.collection == NULL) {
        fault = "has the plain text of sealed records, so add --seal FILE";
    } else if (source->value_column != NULL) {
        fault = "was saved for editing, so leave out --value-column";
    } else if (import->deletes_missing && !source->saved.has_end) {
        fault = "does not have its row " CR_SAVED_END ", so it may be incomplete; leave out "
                "--delete-missing, or " SAVE_AGAIN;
    } else if (import->deletes_missing &&
               header->prefix != cr_saved_tag(source->prefix, strlen(source->prefix))) {
        fault = "was saved with a filter or another prefix; give that prefix, or leave out "
                "--delete-missing";
    }
    return fault != NULL ? cr_cli_fail(CR_EXIT_USAGE, "%s %s", source->name, fault) : CR_EXIT_OK;
}

static int gather_examples(struct cr_sheet *values, json_t *examples)
{
    static struct cr_row_bytes bytes;
    for (uint32_t i = 0; i < values->count; i++) {
        const int code = cr_sheet_read(values, &values->list[i], &bytes);
        if (code != CR_EXIT_OK) return code;
        cr_edit_add_examples(examples, bytes.value);
    }
    return CR_EXIT_OK;
}

static int edit_row(struct cr_import *import, struct cr_editor *editor, struct cr_table_row *row)
{
    static struct cr_row_bytes bytes;
    struct cr_source *source = &import->source;
    struct cr_state_value saved;
    int code = cr_sheet_read(&source->rows, row, &bytes);
    if (code == CR_EXIT_OK) code = read_saved(import, bytes.key, &saved);
    if (code != CR_EXIT_OK) return code;
    cr_edit_row(editor, saved, bytes.value, row->is_of_cells);
    if (editor->needs_examples) {
        editor->examples = json_object();
        code = gather_examples(&source->saved.values, editor->examples);
        if (code != CR_EXIT_OK) return code;
        cr_edit_row(editor, saved, bytes.value, row->is_of_cells);
    }
    if (editor->refusal[0] != 0) return cr_source_refuse(source, row->line, "%s", editor->refusal);
    if (!row->was_saved || !cr_value_equal(saved, cr_value_view(&editor->value)))
        return cr_source_replace(source, row, bytes.key, &editor->value);
    row->state = CR_TABLE_UNCHANGED;
    return CR_EXIT_OK;
}

int cr_saved_find_edits(struct cr_import *import)
{
    static struct cr_editor editor;
    struct cr_source *source = &import->source;
    uint32_t day_first = 0, month_first = 0; /* a line with such a date */
    uint64_t respelled = 0;
    uint32_t first_respelled = 0;
    editor = (struct cr_editor){.columns = source->members,
                                .takes_reformatted = import->takes_reformatted,
                                .takes_retyped = import->takes_retyped};
    int code = check_origin(import);
    for (uint32_t i = 0; i < source->rows.count && code == CR_EXIT_OK; i++) {
        const uint32_t line = source->rows.list[i].line;
        code = edit_row(import, &editor, &source->rows.list[i]);
        if (respelled == 0) first_respelled = line;
        for (enum cr_spelling same = CR_SPELLING_SAME; same < CR_SPELLINGS; same++)
            respelled += editor.spellings[same];
        if (editor.spellings[CR_SPELLING_SAME_IF_DAY_FIRST] > 0) day_first = line;
        if (editor.spellings[CR_SPELLING_SAME_IF_MONTH_FIRST] > 0) month_first = line;
    }
    json_decref(editor.examples);
    if (day_first > 0 && month_first > 0) {
        (void)cr_source_refuse(source, day_first,
                               "a date has its day first, and one in line %" PRIu32
                               " its month; format the dates as YYYY-MM-DD",
                               month_first);
    }
    if (code == CR_EXIT_OK) code = cr_source_judge(source);
    if (code != CR_EXIT_OK || respelled == 0) return code;
    return cr_cli_fail(code,
                       "cells that are only spelled differently, and stay as they were: %" PRIu64
                       ", the first in line %" PRIu32
                       ". If you have typed them all, --reformatted writes them",
                       respelled, first_respelled);
}

/* ---- rows against records ---- */

static void show_conflict(struct cr_import *import, struct cr_state_value key, const char *reason,
                          json_t *cells)
{
    import->conflicts++;
    cr_import_show(import, "conflict", key, reason, cells);
}

/* The list of versions since the table was saved. NULL: the nodes do not have them. */
static int read_versions(struct cr_import *import, struct cr_state_value key, json_t **out)
{
    char path[3 * CR_STATE_KEY_BYTES_MAX + 32] = "/v1/history/";
    struct cr_record_key name = {.count = key.count};
    *out = NULL;
    if (++import->histories > HISTORIES_MAX) return CR_EXIT_OK;
    memcpy(name.bytes, key.bytes, key.count);
    cr_record_key_add(&name, path, sizeof path);
    struct cr_pages pages = {.client = import->query.urls.client,
                             .question = *CR_GET(path),
                             .list = "versions",
                             .limit = VERSIONS_MAX};
    if (cr_pages_next(&pages) == CR_FAILED)
        return cr_cli_unknown("what has changed since the table was saved", &pages.page);
    cr_network_warn(pages.page.warning);
    json_t *versions = json_object_get(pages.page.json, "versions");
    for (size_t i = json_array_size(versions); i-- > 0;) {
        const uint64_t version = cr_client_number(json_array_get(versions, i), "version");
        if (version <= import->source.saved.header.commit) json_array_remove(versions, i);
    }
    const int code = json_array_size(versions) > 0
                         ? cr_cli_open_answer(&import->query, pages.page.json)
                         : CR_EXIT_OK;
    *out = json_incref(json_object_get(pages.page.json, "versions"));
    cr_read_free(&pages.page);
    return code;
}

static int find_undone(struct cr_import *import, struct cr_state_value key, struct cr_merge *merge)
{
    static struct cr_value_text past;
    json_t *versions;
    const int code = read_versions(import, key, &versions);
    merge->undone = json_object();
    for (size_t i = 0; i < json_array_size(versions); i++) {
        const json_t *value = json_object_get(json_array_get(versions, i), "value");
        if (cr_json_read_bytes(value, past.bytes, sizeof past.bytes, &past.count))
            cr_merge_note_version(merge, cr_value_view(&past));
    }
    json_decref(versions);
    return code;
}

int cr_saved_merge(struct cr_import *import, const struct cr_import_record *record,
                   struct cr_state_value value, struct cr_table_row *row)
{
    static struct cr_value_text merged;
    struct cr_merge merge = {
        .table = value, .ledger = record->value, .prefers_table = import->prefers_table};
    const bool is_newer = record->version > import->source.saved.header.commit;
    if (!record->has_value) {
        show_conflict(import, record->key,
                      record->is_unreadable ? cr_cli_unreadable(record->item).text
                                            : "its present value cannot be read",
                      NULL);
        if (!import->prefers_table) row->state = CR_TABLE_UNCHANGED;
        return CR_EXIT_OK;
    }
    int code = row->was_saved ? read_saved(import, record->key, &merge.saved) : CR_EXIT_OK;
    if (row->was_saved && !is_newer && cr_value_equal(merge.saved, merge.ledger)) return code;
    if (code == CR_EXIT_OK && row->was_saved) code = find_undone(import, record->key, &merge);
    json_t *conflicts = code == CR_EXIT_OK ? cr_merge_values(&merge, &merged) : NULL;
    if (json_array_size(conflicts) > 0) {
        show_conflict(import, record->key,
                      row->was_saved ? "changed in the table and in the ledger"
                                     : "new in the table, but the ledger has this key",
                      json_incref(conflicts));
    }
    json_decref(conflicts);
    json_decref(merge.undone);
    if (code != CR_EXIT_OK) return code;
    if (!cr_value_equal(record->value, cr_value_view(&merged)))
        return cr_source_replace(&import->source, row, record->key, &merged);
    row->state = CR_TABLE_UNCHANGED;
    return CR_EXIT_OK;
}

/* ---- rows without records, and records without rows ---- */

static int judge_unlisted(struct cr_import *import, struct cr_table_row *row,
                          const struct cr_row_bytes *bytes)
{
    struct cr_state_value saved = {0};
    json_t *versions = NULL;
    const int code = row->was_saved ? read_saved(import, bytes->key, &saved)
                                    : read_versions(import, bytes->key, &versions);
    const bool is_deleted = row->was_saved || json_array_size(versions) > 0;
    json_decref(versions);
    if (code != CR_EXIT_OK || !is_deleted) return code;
    show_conflict(import, bytes->key, "edited in the table, but deleted in the ledger",
                  cr_merge_differences(saved, bytes->value));
    if (!import->prefers_table) row->state = CR_TABLE_UNCHANGED;
    return CR_EXIT_OK;
}

/* The record stays, and is no row of the table. */
static void keep_record(struct cr_import *import, struct cr_table_row *row)
{
    row->state = CR_TABLE_KEPT;
    import->kept++;
}

static void keep_in_doubt(struct cr_import *import, struct cr_table_row *row,
                          struct cr_state_value key)
{
    show_conflict(import, key, "not in the table, which may never have had it; it stays", NULL);
    keep_record(import, row);
}

/* The record is newer than the table. Only the history tells whether it had a row. */
static int judge_newer(struct cr_import *import, struct cr_table_row *row,
                       const struct cr_row_bytes *bytes)
{
    static struct cr_value_text saved;
    char path[3 * CR_STATE_KEY_BYTES_MAX + 64] = "/v1/state/";
    struct cr_record_key name = {.count = bytes->key.count};
    struct cr_read read;
    int code = CR_EXIT_OK;
    memcpy(name.bytes, bytes->key.bytes, name.count);
    cr_record_key_add(&name, path, sizeof path);
    (void)snprintf(path + strlen(path), sizeof path - strlen(path), "?at=%" PRIu64,
                   import->source.saved.header.commit);
    const enum cr_found found = cr_cli_read(&import->query.urls, CR_GET(path), &read);
    if (found == CR_FAILED) return cr_cli_unknown("which records the table had", &read);
    if (found == CR_ABSENT) keep_record(import, row);
    if (found == CR_PRUNED) keep_in_doubt(import, row, bytes->key);
    if (found == CR_FOUND && (code = cr_cli_open_answer(&import->query, read.json)) == CR_EXIT_OK) {
        const bool has_value = cr_json_read_bytes(json_object_get(read.json, "value"), saved.bytes,
                                                  sizeof saved.bytes, &saved.count);
        show_conflict(import, bytes->key, "deleted in the table, but changed in the ledger",
                      has_value ? cr_merge_differences(cr_value_view(&saved), bytes->value) : NULL);
        if (!import->prefers_table) keep_record(import, row);
    }
    cr_read_free(&read);
    return code;
}

struct deletions {
    uint64_t rows;    /* that the user has deleted */
    uint64_t records; /* that have no row, and are not newer than the table */
};

static int judge_missing(struct cr_import *import, const struct deletions *deleted,
                         struct cr_table_row *row, const struct cr_row_bytes *bytes)
{
    const struct cr_saved_header *header = &import->source.saved.header;
    /* A recovery uses the numbers of commits again, and can bring deleted records back. */
    const bool do_versions_tell =
        header->era == import->chain.era && deleted->records <= deleted->rows;
    if (deleted->rows > 0 && !do_versions_tell)
        keep_in_doubt(import, row, bytes->key);
    else if (row->version > header->commit && deleted->records < deleted->rows)
        return judge_newer(import, row, bytes);
    else if (row->version > header->commit || deleted->rows == 0)
        keep_record(import, row);
    return CR_EXIT_OK;
}

int cr_saved_judge_rest(struct cr_import *import)
{
    static struct cr_row_bytes bytes;
    struct cr_sheet *rows = &import->source.rows;
    const struct cr_saved_header *header = &import->source.saved.header;
    struct deletions deleted = {header->rows_count, 0};
    if (import->chain.era < header->era ||
        (import->chain.era == header->era && import->query.listed_commit < header->commit))
        return cr_cli_fail(CR_EXIT_UNKNOWN, "the node is behind the table; try again later");
    for (uint32_t i = 0; i < rows->count; i++) {
        deleted.rows -= rows->list[i].was_saved && deleted.rows > 0;
        deleted.records += rows->list[i].deletes && rows->list[i].version <= header->commit;
    }
    int code = CR_EXIT_OK;
    for (uint32_t i = 0; i < rows->count && code == CR_EXIT_OK; i++) {
        struct cr_table_row *row = &rows->list[i];
        import->kept += row->state == CR_TABLE_UNCHANGED && row->version == 0;
        if (row->state != CR_TABLE_PENDING || (!row->deletes && row->version > 0)) continue;
        if ((code = cr_sheet_read(rows, row, &bytes)) != CR_EXIT_OK) break;
        code = row->deletes ? judge_missing(import, &deleted, row, &bytes)
                            : judge_unlisted(import, row, &bytes);
    }
    if (code != CR_EXIT_OK || import->histories <= HISTORIES_MAX) return code;
    return cr_cli_fail(code,
                       "warning: only %d rows were checked for edits that others have undone; if "
                       "this file was imported before, " SAVE_AGAIN,
                       HISTORIES_MAX);
}
