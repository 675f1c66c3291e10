/* SPDX-License-Identifier: Apache-2.0 */
/* differences.c: compares the rows of an import with the records that a node lists. */
#include "cli/table/import.h"

#define AS_A_NUMBER                                                                             \
    ", as when a spreadsheet takes text for a number. Open the table with columns of text, or " \
    "confirm this by --reformatted"

struct listed {
    struct cr_state_value key, value;
    bool has_value; /* false: it is pruned or unreadable */
    bool is_unreadable, is_own;
    const char *owner;
    uint64_t version;
    const json_t *item;
};

/* The views last until the next call. False: the node sends no key. */
static bool read_listed(const struct cr_import *import, const json_t *record, struct listed *out)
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

static bool is_equal(const struct cr_import *import, const struct listed *record,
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
    if (row == NULL || row->line == 0) return;
    (void)cr_source_refuse(&import->source, row->line,
                           "its key is '%.*s' without its zeros" AS_A_NUMBER, (int)key.count,
                           key.bytes);
}

static int note_missing(struct cr_import *import, const struct listed *record)
{
    const size_t prefix_bytes = strlen(import->source.prefix) / (import->query.hex ? 2 : 1);
    struct cr_table_row *row;
    if (prefix_bytes == 0) return CR_EXIT_OK;
    /* A table cannot have what its maker could not open. */
    if (record->is_unreadable || is_key_of_collection(record->key, prefix_bytes)) {
        import->sealed += import->deletes_missing;
        return CR_EXIT_OK;
    }
    if (!record->is_own) {
        import->foreign += import->deletes_missing;
        return CR_EXIT_OK;
    }
    import->missing++;
    if (!import->deletes_missing) return CR_EXIT_OK;
    const int code =
        cr_sheet_set(&import->source.rows, record->key, (struct cr_state_value){0}, &row);
    if (code != CR_EXIT_OK) return code;
    row->deletes = true;
    row->version = record->version;
    return code;
}

/* A row from cells may equal its record in another spelling, and keeps the types of that. */
static int merge(struct cr_import *import, const struct listed *record, struct cr_state_value value,
                 struct cr_table_row *row)
{
    static struct cr_merged merged;
    struct cr_source *source = &import->source;
    if (row->is_of_cells)
        cr_cells_merge(record->value, value, row->is_sparse, &merged);
    else
        cr_cells_replace(record->value, value, &merged);
    if (merged.is_same) row->state = CR_TABLE_UNCHANGED;
    if (merged.reformatted[0] != 0 && !import->takes_reformatted)
        return cr_source_refuse(source, row->line, "%s" AS_A_NUMBER, merged.reformatted);
    if (merged.is_same || merged.value.count > source->value_bytes_max) return CR_EXIT_OK;
    return cr_sheet_set(&source->rows, record->key,
                        (struct cr_state_value){merged.value.bytes, (uint32_t)merged.value.count},
                        &row);
}

static int compare(void *context, json_t *item)
{
    static struct cr_row_bytes bytes;
    struct cr_import *import = context;
    struct listed record;
    if (!read_listed(import, item, &record)) return CR_EXIT_OK;
    import->has_listed_head |= is_key_of_collection(record.key, 1);
    struct cr_table_row *row = cr_sheet_find(&import->source.rows, record.key);
    if (row == NULL && record.is_own) check_lost_zeros(import, record.key);
    if (row == NULL) return note_missing(import, &record);
    row->version = record.version;
    int code = row->deletes ? CR_EXIT_OK : cr_sheet_read(&import->source.rows, row, &bytes);
    if (code != CR_EXIT_OK) return code;
    if (!row->deletes && is_equal(import, &record, bytes.value))
        row->state = CR_TABLE_UNCHANGED;
    else if (import->source.is_csv && !row->deletes && record.has_value)
        code = merge(import, &record, bytes.value, row);
    if (code != CR_EXIT_OK || record.is_own) return code;
    import->foreign++;
    if (row->state == CR_TABLE_UNCHANGED) return code;
    return cr_source_refuse(&import->source, row->line,
                            "the record '%.*s' belongs to account %s, so you cannot change it",
                            (int)record.key.count, record.key.bytes, record.owner);
}

int cr_import_compare(struct cr_import *import)
{
    struct cr_sheet *rows = &import->source.rows;
    const int code = walk(import, compare);
    for (uint32_t i = 0; i < rows->count; i++) {
        if (rows->list[i].deletes && rows->list[i].version == 0)
            rows->list[i].state = CR_TABLE_UNCHANGED;
    }
    return code == CR_EXIT_OK ? cr_source_judge(&import->source) : code;
}

/* ---- after a CHECK has failed: an interrupted run, or somebody else, has written ---- */

static int compare_again(void *context, json_t *item)
{
    static struct cr_row_bytes bytes;
    struct cr_import *import = context;
    struct listed record;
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
