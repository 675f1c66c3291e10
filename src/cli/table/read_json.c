/* SPDX-License-Identifier: Apache-2.0 */
/* read_json.c: makes records of JSON objects: of rows with key columns, of operations, and of what
 * `list --json`, `export` and `watch` have printed. */
#include "cli/query/whole_list.h"
#include "cli/table/names.h"
#include "cli/table/source.h"
#include "client/answers.h"
#include "json/members.h"
#include "json/stream.h"

static struct cr_source_row row;
static bool is_chosen_found[CR_WORDS_MAX];

static void begin_row(size_t line, bool is_of_log)
{
    row.line = line;
    row.key.count = row.value.count = 0;
    row.deletes = row.is_of_cells = row.was_sealed = row.is_unreadable = false;
    row.is_of_log = is_of_log;
}

/* Text, or {"hex": ...}. False: it is neither. */
static bool add_bytes(const json_t *json, struct cr_value_text *out)
{
    const json_t *hex = json_object_size(json) == 1 ? json_object_get(json, "hex") : NULL;
    if (json_is_string(json)) cr_value_add(out, json_string_value(json), json_string_length(json));
    if (!json_is_string(hex)) return json_is_string(json);
    out->count = json_string_length(hex) / 2;
    return out->count > sizeof out->bytes || cr_json_read_hex(hex, out->bytes, out->count);
}

/* ---- with --key-column ---- */

/* Without that member, the only one whose name differs in letter case. */
static const json_t *member_of(json_t *object, const char *name)
{
    const json_t *found = json_object_get(object, name);
    const char *other;
    json_t *member;
    if (found != NULL) return found;
    json_object_foreach(object, other, member)
    {
        if (!cr_names_are_alike(other, name)) continue;
        if (found != NULL) return NULL;
        found = member;
    }
    return found;
}

static void add_chosen(const struct cr_source *source, json_t *written)
{
    for (uint32_t i = 0; i < source->columns.count; i++) {
        const struct cr_chosen_column chosen = cr_source_chosen(source, i);
        const char *json = json_string_value(member_of(written, chosen.name));
        if (json != NULL) cr_value_add_member(&row.value, chosen.member, json);
        is_chosen_found[i] |= json != NULL;
    }
    cr_value_end_object(&row.value);
}

static int check_chosen(const struct cr_source *source)
{
    for (uint32_t i = 0; i < source->columns.count && source->value_column == NULL; i++) {
        if (is_chosen_found[i] || source->mistakes > 0) continue;
        return cr_cli_fail(CR_EXIT_USAGE, "%s: no object has the member of --column %s",
                           source->name, source->columns.list[i]);
    }
    return CR_EXIT_OK;
}

static const json_t *cell_of(json_t *object, json_t *written, const char *name)
{
    const json_t *member = member_of(object, name);
    return json_is_string(member) ? member : member_of(written, name);
}

static int read_columns(struct cr_source *source, json_t *object, json_t *written, const char *text)
{
    for (uint32_t i = 0; i < source->key_columns.count; i++) {
        const char *name = source->key_columns.list[i];
        const json_t *member = member_of(object, name), *cell = cell_of(object, written, name);
        if (!json_is_string(member) && !json_is_number(member))
            return cr_source_refuse(source, row.line, "it has no text or number called %s", name);
        if (!cr_source_add_to_key(source, row.line, i, json_string_value(cell),
                                  json_string_length(cell), &row.key))
            return CR_EXIT_OK;
    }
    if (source->value_column == NULL && source->columns.count > 0)
        add_chosen(source, written);
    else if (source->value_column == NULL)
        cr_value_add_json(&row.value, text);
    else if (!add_bytes(cell_of(object, written, source->value_column), &row.value))
        return cr_source_refuse(source, row.line, "it has no member %s", source->value_column);
    return cr_source_add(source, &row);
}

/* ---- with keys of their own ---- */

/* `written` may be NULL: then a value must be text. */
static int read_record(struct cr_source *source, const json_t *object, const json_t *written)
{
    static const char *const members[] = {"op",      "key",          "value",  "owner", "account",
                                          "version", "timestamp_ms", "sender", "at",    "writer",
                                          "filter",  "opened",       NULL};
    const char *op = json_object_get(object, "op") ? cr_client_text(object, "op") : "put";
    const char *unknown = cr_json_find_unknown(object, members);
    const json_t *value = json_object_get(object, "value");
    row.deletes = strcmp(op, "delete") == 0;
    if (!row.deletes && strcmp(op, "put") != 0) {
        source->left_out++;
        if (row.is_of_log) return CR_EXIT_OK;
        return cr_source_refuse(source, row.line,
                                "only put and delete are imported; 'creto tx submit' sends %s", op);
    }
    row.is_unreadable = json_object_get(object, "unreadable") || json_object_get(object, "pruned");
    if (row.is_unreadable && source->takes_only_new &&
        add_bytes(json_object_get(object, "key"), &row.key))
        return cr_source_add(source, &row); /* no value is needed if its record exists */
    if (row.is_unreadable)
        return cr_source_refuse(source, row.line, "its value could not be read when it was listed");
    if (unknown != NULL || !add_bytes(json_object_get(object, "key"), &row.key)) {
        return cr_source_refuse(
            source, row.line,
            "it is not a \"key\" with a \"value\"; specify the field that contains the key with "
            "--key-column, or add --make-key content");
    }
    const bool is_json =
        json_is_number(value) || json_is_array(value) ||
        (json_is_object(value) && (json_object_size(value) != 1 || !json_object_get(value, "hex")));
    if (is_json && written != NULL)
        cr_value_add_json(&row.value, json_string_value(json_object_get(written, "value")));
    else if (!row.deletes && !add_bytes(value, &row.value))
        return cr_source_refuse(source, row.line, "its \"value\" is missing, or not text");
    return cr_source_add(source, &row);
}

/* What a record of `list --json` says about that list. */
static void note_origin(struct cr_source *source, const json_t *object)
{
    if (!json_object_get(object, "key") || !json_object_get(object, "value")) return;
    /* A table from elsewhere may have columns with these names. */
    if (cr_source_makes_keys(source) &&
        !(json_object_get(object, "version") && json_object_get(object, "owner")))
        return;
    row.was_sealed = json_object_get(object, "sender") ||
                     json_object_get(object, "sender_unknown") || json_object_get(object, "opened");
    if (strcmp(cr_client_text(object, "filter"), "owner") == 0)
        source->is_of_one_owner = true;
    else if (json_object_get(object, "filter") != NULL)
        source->is_partial = true;
}

static int read_object(struct cr_source *source, json_t *object,
                       const struct cr_json_stream *stream)
{
    const json_t *operations = json_object_get(object, "operations");
    const bool is_of_log = json_object_get(object, "commit_index") != NULL;
    int code = CR_EXIT_OK;
    if (strcmp(cr_client_text(object, "error"), CR_LIST_INCOMPLETE) == 0)
        return cr_source_refuse(source, stream->line, "the list has failed here; make it again");
    if (!cr_source_makes_keys(source) && (is_of_log || operations != NULL)) {
        for (size_t i = 0; i < json_array_size(operations) && code == CR_EXIT_OK; i++) {
            begin_row(stream->line, is_of_log);
            code = read_record(source, json_array_get(operations, i), NULL);
        }
        return code;
    }
    json_t *written = cr_members_as_written(object, stream->text);
    begin_row(stream->line, false);
    note_origin(source, object);
    code = cr_source_makes_keys(source) ? read_columns(source, object, written, stream->text)
                                        : read_record(source, object, written);
    json_decref(written);
    return code;
}

int cr_source_read_json(struct cr_source *source, FILE *file)
{
    struct cr_json_stream stream;
    int code = CR_EXIT_OK;
    if (source->columns.count > 0 && !cr_source_makes_keys(source))
        code = cr_cli_fail(CR_EXIT_USAGE, "with JSON, --column needs --key-column or --make-key");
    if (source->footer_rows > 0) code = cr_cli_fail(CR_EXIT_USAGE, "JSON has no --footer");
    cr_json_stream_open(&stream, file);
    cr_json_stream_go_to(&stream, source->first_line);
    stream.flags = JSON_DECODE_INT_AS_REAL; /* numbers of any length are taken as written */
    for (json_t *object; code == CR_EXIT_OK && (object = cr_json_stream_next(&stream));) {
        code = read_object(source, object, &stream);
        json_decref(object);
    }
    code = cr_cli_stream_close(&stream, source->name, code);
    return code == CR_EXIT_OK ? check_chosen(source) : code;
}
