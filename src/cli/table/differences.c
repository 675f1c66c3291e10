/* SPDX-License-Identifier: Apache-2.0 */
/* differences.c: compares the rows of an import with the records that a node lists. */
#include "cli/table/import.h"

#include "cli/table/names.h"
#include "cli/table/spelling.h"

/* The views last until the next call. False: the node sends no key. */
static bool read_listed(const struct cr_import *import, const json_t *record,
                        struct cr_import_record *out)
{
    static uint8_t key[CR_STATE_KEY_BYTES_MAX], value[CR_STATE_VALUE_BYTES_MAX];
    size_t key_count, count = 0;
    struct cr_hash owner;
    if (!cr_json_read_bytes(json_object_get(record, "key"), key, sizeof key, &key_count))
        return false;
    out->key = (struct cr_state_value){key, (uint32_t)key_count};
    out->has_value =
        cr_json_read_bytes(json_object_get(record, "value"), value, sizeof value, &count);
    out->value = (struct cr_state_value){value, (uint32_t)count};
    out->is_own = !cr_json_read_hex(json_object_get(record, "owner"), owner.bytes, CR_HASH_BYTES) ||
                  cr_hash_equal(&owner, &import->account);
    out->is_unreadable = json_object_get(record, "unreadable") != NULL;
    out->item = record;
    out->owner = cr_client_text(record, "owner");
    out->version = cr_client_number(record, "version");
    return key_count > 0;
}

static bool is_equal(const struct cr_import *import, const struct cr_import_record *record,
                     struct cr_state_value value)
{
    if (record->is_unreadable)
        return cr_seal_is_marked(import->query.collection, record->item, &import->account,
                                 record->key, value);
    return record->has_value && record->value.count == value.count &&
           memcmp(record->value.bytes, value.bytes, value.count) == 0;
}

static int walk(struct cr_import *import, cr_item_visit *visit)
{
    const struct cr_source *source = &import->source;
    char path[3 * CR_STATE_KEY_BYTES_MAX + 32] = "/v1/state?prefix=";
    struct cr_record_key prefix = source->rows.common;
    if (source->prefix[0] != 0 && !cr_record_key_read(source->prefix, import->query.hex, &prefix))
        return CR_EXIT_USAGE;
    cr_record_key_add(&prefix, path, sizeof path);
    import->query.limit = INT64_MAX;
    return cr_cli_visit_pages(&import->query, path, "records", visit, import);
}

/* ---- before anything is sent ---- */

/* Without these records no value of a sealed collection opens. A prefix may still name them. */
static bool is_key_of_collection(struct cr_state_value key, size_t prefix_bytes)
{
    static const char *const parts[] = {"/.seal", "/.grant/", "/.former/"};
    const size_t from = cr_min(prefix_bytes - 1, key.count);
    bool has_part = false;
    for (size_t i = 0; i < CR_COUNT_OF(parts); i++)
        has_part |= memmem(key.bytes + from, key.count - from, parts[i], strlen(parts[i])) != NULL;
    return has_part;
}

/* A spreadsheet that turns the cell 004 of a key into 4 would make a second record. */
static void check_lost_zeros(struct cr_import *import, struct cr_state_value key)
{
    uint8_t shorter[CR_STATE_KEY_BYTES_MAX];
    size_t digits = key.count, zeros = 0;
    while (digits > 0 && key.bytes[digits - 1] >= '0' && key.bytes[digits - 1] <= '9')
        digits--;
    digits = cr_max(digits, cr_min(strlen(import->source.prefix), key.count));
    while (digits + zeros + 1 < key.count && key.bytes[digits + zeros] == '0')
        zeros++;
    if (zeros == 0 || !import->source.is_csv || import->takes_reformatted) return;
    memcpy(mempcpy(shorter, key.bytes, digits), key.bytes + digits + zeros,
           key.count - digits - zeros);
    const struct cr_state_value found = {shorter, (uint32_t)(key.count - zeros)};
    const struct cr_table_row *row = cr_sheet_find(&import->source.rows, found);
    if (row == NULL || row->line == 0 || row->was_saved) return;
    (void)cr_source_refuse(&import->source, row->line,
                           "its key is '%.*s' without its zeros" CR_SPELLING_ADVICE, (int)key.count,
                           key.bytes);
}

static int note_missing(struct cr_import *import, const struct cr_import_record *record)
{
    const size_t prefix_bytes = strlen(import->source.prefix) / (import->query.hex ? 2 : 1);
    struct cr_table_row *row;
    if (prefix_bytes == 0 || import->source.takes_only_new) return CR_EXIT_OK;
    /* A table cannot have what its maker could not open. */
    if (record->is_unreadable || is_key_of_collection(record->key, prefix_bytes)) {
        import->sealed += import->deletes_missing;
        return CR_EXIT_OK;
    }
    if (!record->is_own) {
        import->foreign += import->deletes_missing;
        return CR_EXIT_OK;
    }
    const struct cr_saved_table *saved = &import->source.saved;
    const bool is_newer = saved->is_present && record->version > saved->header.commit;
    import->missing += !is_newer;
    import->kept += is_newer && !import->deletes_missing;
    if (!import->deletes_missing) return CR_EXIT_OK;
    if (import->source.path != NULL && !saved->is_present)
        cr_import_note_loss(import, record, NULL);
    const int code = cr_sheet_set(&import->source.rows, record->key,
                                  is_newer ? record->value : (struct cr_state_value){0}, &row);
    if (code != CR_EXIT_OK) return code;
    row->deletes = true;
    row->version = record->version;
    return code;
}

/* Adds the other members of the record. False: only the record is an object. */
static bool keep_members(const struct cr_source *source, struct cr_state_value old,
                         struct cr_merged *merged)
{
    json_t *before = cr_members_of(old), *given = cr_members_of(cr_value_view(&merged->value));
    const bool is_empty = cr_value_equal(cr_value_view(&merged->value), cr_text_value("{}"));
    const bool fits = before == NULL || given != NULL || is_empty;
    if (before != NULL && fits) {
        json_t *after = json_copy(before), *unused;
        const char *name;
        json_object_update(after, given);
        json_object_foreach(source->members, name, unused)
        {
            if (!json_object_get(given, name)) json_object_del(after, name); /* a sparse row */
        }
        merged->is_same = json_equal(before, after);
        cr_value_of_members(&merged->value, after);
        json_decref(after);
    }
    json_decref(before);
    json_decref(given);
    return fits;
}

/* For a file that does not know its commit. A row from cells may equal its record in another
 * spelling, and keeps the types of that. */
static int replace(struct cr_import *import, const struct cr_import_record *record,
                   struct cr_state_value value, struct cr_table_row *row)
{
    static struct cr_merged merged;
    struct cr_source *source = &import->source;
    if (import->keeps_members && !record->has_value)
        return cr_source_refuse(source, row->line,
                                "its record is unreadable, so no member can stay");
    if (!record->has_value || (!source->is_csv && !import->keeps_members)) {
        cr_import_note_loss(import, record, &value);
        return CR_EXIT_OK;
    }
    if (row->is_of_cells)
        cr_cells_merge(record->value, value, row->is_sparse, &merged);
    else
        cr_cells_replace(record->value, value, &merged);
    if (merged.reformatted[0] != 0 && source->is_csv && !import->takes_reformatted)
        return cr_source_refuse(source, row->line, "%s", merged.reformatted);
    if (merged.retyped[0] != 0 && !import->takes_retyped)
        return cr_source_refuse(source, row->line, "%s", merged.retyped);
    if (import->keeps_members && !merged.is_same && merged.value.count <= source->value_bytes_max &&
        !keep_members(source, record->value, &merged))
        return cr_source_refuse(source, row->line, "it has no members, so none can stay");
    value = cr_value_view(&merged.value);
    if (merged.is_same || cr_value_equal(record->value, value)) {
        row->state = CR_TABLE_UNCHANGED;
        return CR_EXIT_OK;
    }
    if (value.count <= source->value_bytes_max) cr_import_note_loss(import, record, &value);
    return cr_source_replace(source, row, record->key, &merged.value);
}

/* A merge signs the cells that it keeps. Those of a stranger would then count as the owner's. */
static void check_writer(struct cr_import *import, const struct cr_import_record *record,
                         uint32_t line)
{
    const char *id = cr_cli_writer_of(record->item);
    struct cr_hash writer;
    if (cr_hex_decode(id, strlen(id), writer.bytes, CR_HASH_BYTES) != CR_OK) {
        if (import->source.saved.is_present) cr_import_note_loss(import, record, NULL);
    } else if (!import->adopts && !cr_hash_equal(&writer, &import->account)) {
        (void)cr_source_refuse(&import->source, line,
                               "account %s has written its record; check all its cells, because "
                               "--adopt makes you their writer",
                               id);
    }
}

static const char *find_alike(json_t *members, const char *name)
{
    for (void *i = json_object_iter(members); i != NULL; i = json_object_iter_next(members, i))
        if (cr_names_are_alike(json_object_iter_key(i), name)) return json_object_iter_key(i);
    return NULL;
}

/* A merge would put "Total" beside "total", and programs would go on reading the old one. */
static bool check_letter_case(struct cr_source *source, struct cr_state_value old,
                              struct cr_state_value now, uint32_t line)
{
    json_t *before = cr_members_of(old), *given = cr_members_of(now);
    const json_t *columns = source->is_csv ? source->members : given;
    bool is_fine = true;
    for (void *i = json_object_iter(given); i && is_fine; i = json_object_iter_next(given, i)) {
        const char *name = json_object_iter_key(i);
        const char *stored = json_object_get(before, name) ? NULL : find_alike(before, name);
        is_fine = stored == NULL || json_object_get(columns, stored) != NULL;
        if (is_fine) continue;
        (void)cr_source_refuse(source, line,
                               "its record spells '%.40s' as '%.40s'; rename the column, or choose "
                               "each wanted one, as by --column '%.40s=%.40s'",
                               name, stored, name, stored);
    }
    json_decref(before);
    json_decref(given);
    return is_fine;
}

static int compare_row(struct cr_import *import, const struct cr_import_record *record,
                       struct cr_table_row *row)
{
    static struct cr_row_bytes bytes;
    const struct cr_saved_table *saved = &import->source.saved;
    if (row->deletes) cr_import_note_loss(import, record, NULL);
    if (saved->is_present && row->state == CR_TABLE_UNCHANGED)
        import->kept += record->version > saved->header.commit;
    if (row->deletes || row->state == CR_TABLE_UNCHANGED) return CR_EXIT_OK;
    int code = cr_sheet_read(&import->source.rows, row, &bytes);
    if (code != CR_EXIT_OK) return code;
    const uint64_t mistakes = import->source.mistakes;
    if (is_equal(import, record, bytes.value))
        row->state = CR_TABLE_UNCHANGED;
    else if (saved->is_present)
        code = cr_saved_merge(import, record, bytes.value, row);
    else
        code = replace(import, record, bytes.value, row);
    if (code != CR_EXIT_OK || row->state == CR_TABLE_UNCHANGED) return code;
    const bool merges = record->is_own && (saved->is_present || import->keeps_members);
    if (merges && import->source.mistakes == mistakes &&
        check_letter_case(&import->source, record->value, bytes.value, row->line))
        check_writer(import, record, row->line);
    if (!import->shows_cells || !record->has_value) return code;
    struct cr_table_row *before;
    return cr_sheet_set(&import->before, record->key, record->value, &before);
}

static int compare(void *context, json_t *item)
{
    struct cr_import *import = context;
    struct cr_import_record record;
    if (!read_listed(import, item, &record)) return CR_EXIT_OK;
    import->has_listed_head |= is_key_of_collection(record.key, 1);
    struct cr_table_row *row = cr_sheet_find(&import->source.rows, record.key);
    if (row == NULL && record.is_own) check_lost_zeros(import, record.key);
    if (row == NULL) return note_missing(import, &record);
    row->version = record.version;
    import->matched += record.is_own;
    if (import->source.takes_only_new) {
        row->state = CR_TABLE_UNCHANGED;
        import->foreign += !record.is_own;
        return CR_EXIT_OK;
    }
    import->has_foreign_row |= !record.is_own;
    const int code = compare_row(import, &record, row);
    if (code != CR_EXIT_OK || record.is_own) return code;
    import->foreign++;
    if (row->state == CR_TABLE_UNCHANGED) return code;
    return cr_source_refuse(&import->source, row->line,
                            "the record '%.*s' belongs to account %s, so you cannot change it; "
                            "after a change of your key, add --account",
                            (int)record.key.count, record.key.bytes, record.owner);
}

int cr_import_compare(struct cr_import *import)
{
    struct cr_sheet *rows = &import->source.rows;
    const bool is_saved = import->source.saved.is_present;
    int code = is_saved ? cr_saved_find_edits(import) : CR_EXIT_OK;
    if (code == CR_EXIT_OK) code = walk(import, compare);
    if (code == CR_EXIT_OK && is_saved) code = cr_saved_judge_rest(import);
    for (uint32_t i = 0; i < rows->count; i++) {
        if (rows->list[i].deletes && rows->list[i].version == 0)
            rows->list[i].state = CR_TABLE_UNCHANGED;
        if (code == CR_EXIT_OK && rows->list[i].is_unreadable && rows->list[i].version == 0) {
            (void)cr_source_refuse(&import->source, rows->list[i].line,
                                   "its value could not be read when it was listed");
        }
    }
    return code == CR_EXIT_OK ? cr_source_judge(&import->source) : code;
}

/* ---- after a CHECK has failed: an interrupted run, or somebody else, has written ---- */

static int compare_again(void *context, json_t *item)
{
    static struct cr_row_bytes bytes;
    struct cr_import *import = context;
    struct cr_import_record record;
    if (!read_listed(import, item, &record)) return CR_EXIT_OK;
    struct cr_table_row *row = cr_sheet_find(&import->source.rows, record.key);
    if (row == NULL || row->state != CR_TABLE_PENDING) return CR_EXIT_OK;
    row->is_listed = true;
    if (record.version <= row->version) return CR_EXIT_OK;
    const int code = cr_sheet_read(&import->source.rows, row, &bytes);
    const bool is_done = code == CR_EXIT_OK && record.is_own && !row->deletes;
    row->state =
        is_done && is_equal(import, &record, bytes.value) ? CR_TABLE_WRITTEN : CR_TABLE_OVERTAKEN;
    return code;
}

int cr_import_compare_again(struct cr_import *import)
{
    struct cr_sheet *rows = &import->source.rows;
    const int code = walk(import, compare_again);
    for (uint32_t i = 0; i < rows->count && code == CR_EXIT_OK; i++) {
        struct cr_table_row *row = &rows->list[i];
        if (row->state == CR_TABLE_PENDING && row->version > 0 && !row->is_listed)
            row->state = row->deletes ? CR_TABLE_WRITTEN : CR_TABLE_OVERTAKEN;
        row->is_listed = false;
    }
    return code;
}
