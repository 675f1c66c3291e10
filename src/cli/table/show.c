/* SPDX-License-Identifier: Apache-2.0 */
/* show.c: shows the cells that an import changes, its conflicts, and what it replaces. */
#include <inttypes.h>

#include "base/text.h"
#include "cli/table/import.h"

enum { JSON_ROWS_MAX = 10000, NAMES_MAX = 1024, WRITERS_MAX = 16 };

/* `member` has JSON as text. Numbers must keep their spelling, so only a string is parsed. */
static void print_member(const char *label, const json_t *member)
{
    static char text[2 * CR_STATE_VALUE_BYTES_MAX + 16];
    const char *written = member != NULL ? json_string_value(member) : "(none)";
    fputs(label, stdout);
    if (written[0] == '"') {
        json_t *string = json_loads(written, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
        (void)cr_print_quoted(string);
        json_decref(string);
        return;
    }
    (void)snprintf(text, sizeof text, "%s", written);
    cr_text_make_visible(text);
    fputs(text, stdout);
}

static void print_cell(const json_t *cell)
{
    fputs("           ", stdout);
    (void)cr_print_quoted(json_object_get(cell, "column"));
    if (json_object_get(cell, "table") != NULL) {
        print_member(": saved ", json_object_get(cell, "saved"));
        print_member(", table ", json_object_get(cell, "table"));
        print_member(", ledger ", json_object_get(cell, "ledger"));
    } else {
        print_member(": ", json_object_get(cell, "old"));
        print_member(" -> ", json_object_get(cell, "new"));
    }
    putchar('\n');
}

void cr_import_show(struct cr_import *import, const char *change, struct cr_state_value key,
                    const char *reason, json_t *cells)
{
    json_t *name = cr_record_json(key.bytes, key.count);
    if (!import->query.json) {
        printf("%-8s ", change);
        (void)cr_print_quoted(name);
        if (reason != NULL) printf("  %s", reason);
        putchar('\n');
        for (size_t i = 0; i < json_array_size(cells); i++)
            print_cell(json_array_get(cells, i));
    } else if (json_array_size(import->shown) < JSON_ROWS_MAX) {
        json_array_append_new(import->shown,
                              json_pack("{s:s, s:O, s:s*, s:O*}", "change", change, "key", name,
                                        "reason", reason, "cells", cells));
    } else {
        import->not_shown++;
    }
    json_decref(name);
    json_decref(cells);
}

/* ---- what a file replaces that does not know its commit ---- */

static void count_in(json_t *counts, const char *name)
{
    json_t *count = json_object_get(counts, name);
    if (count != NULL)
        json_integer_set(count, json_integer_value(count) + 1);
    else if (json_object_size(counts) < NAMES_MAX)
        json_object_set_new(counts, name, json_integer(1));
}

static void note_writer(json_t *writers, const json_t *item)
{
    const char *writer = cr_client_text(item, "writer");
    if (!json_object_get(writers, writer) && json_object_size(writers) >= WRITERS_MAX) writer = "";
    json_t *loss = json_object_get(writers, writer);
    if (loss == NULL) json_object_set_new(writers, writer, loss = json_object());
    count_in(loss, "records");
    if (cr_client_number(item, "version") <= cr_client_number(loss, "version")) return;
    json_object_update_new(loss,
                           json_pack("{s:O, s:O?}", "version", json_object_get(item, "version"),
                                     "timestamp_ms", json_object_get(item, "timestamp_ms")));
}

void cr_import_note_loss(struct cr_import *import, const struct cr_import_record *record,
                         const struct cr_state_value *now)
{
    note_writer(import->replaced, record->item);
    if (now == NULL || cr_value_keeps_names(record->value, *now)) return;
    json_t *before = cr_members_of(record->value), *after = cr_members_of(*now);
    for (void *i = json_object_iter(before); i != NULL; i = json_object_iter_next(before, i)) {
        const char *name = json_object_iter_key(i);
        if (json_object_get(after, name) == NULL) count_in(import->removed, name);
    }
    json_decref(before);
    json_decref(after);
}

void cr_import_show_losses(const struct cr_import *import)
{
    const char *name;
    json_t *loss;
    json_object_foreach(import->replaced, name, loss)
    {
        (void)cr_cli_fail(CR_EXIT_OK,
                          "records that this replaces or deletes: %" PRIu64
                          ", written by %s, last in %s",
                          cr_client_number(loss, "records"),
                          name[0] != 0 ? cr_network_id(name).text : "unknown accounts",
                          cr_network_commit(loss, "version").text);
    }
    json_object_foreach(import->removed, name, loss)
    {
        (void)cr_cli_fail(CR_EXIT_OK,
                          "warning: records that lose the member '%.100s': %" JSON_INTEGER_FORMAT
                          "; --keep-members keeps it",
                          name, json_integer_value(loss));
    }
}

void cr_import_show_undo(const struct cr_import *import)
{
    char prefix[4 * CR_STATE_KEY_BYTES_MAX + 1] = "", *end = prefix, owner[CR_ID_TEXT_BYTES];
    const char *seal = import->query.collection != NULL ? " --seal FILE" : "";
    CR_ASSERT(strlen(import->source.prefix) <= CR_STATE_KEY_BYTES_MAX);
    for (const char *at = import->source.prefix; *at != 0; at++) {
        if (*at == '\'') end = mempcpy(end, "'\\'", 3); /* for a shell */
        *end++ = *at;
    }
    cr_hex_encode(import->account.bytes, CR_HASH_BYTES, owner);
    (void)cr_cli_fail(CR_EXIT_OK,
                      "warning: this deletes %" PRIu64 " of your %" PRIu64 " records below %s. "
                      "Only a table of --for-edit shows whether it was filtered or cut",
                      import->missing, import->missing + import->matched, import->source.prefix);
    (void)cr_cli_fail(CR_EXIT_OK,
                      "to bring them back while the nodes have the history: "
                      "creto list '%s' --json --owner %s --at %" PRIu64 "%s | "
                      "creto import - --only-new%s",
                      prefix, owner, import->query.listed_commit, seal, seal);
}
