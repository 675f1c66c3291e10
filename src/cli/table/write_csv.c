/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/table/write_csv.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/query/whole_list.h"
#include "cli/table/csv.h"
#include "cli/table/saved.h"
#include "client/older.h"
#include "json/movements.h"
#include "json/op.h"

static bool is_terminal, has_payments;

int cr_csv_check_words(const struct cr_csv_words *words, bool is_json)
{
    if (words->is_on && is_json) return cr_cli_fail(CR_EXIT_USAGE, "give either --csv or --json");
    if (words->has_mark && !words->is_on) return cr_cli_fail(CR_EXIT_USAGE, "--bom needs --csv");
    return CR_EXIT_OK;
}

static void begin_table(const struct cr_csv_words *words, const char *first_column)
{
    is_terminal = isatty(STDOUT_FILENO);
    if (words->has_mark) fputs("\xef\xbb\xbf", stdout);
    cr_cell_write(stdout, first_column, strlen(first_column), is_terminal);
}

/* Any but the first of its row. */
static void print_cell(const char *text, size_t count)
{
    putchar(',');
    if (count > 0) cr_cell_write(stdout, text, count, is_terminal);
}

static void print_string(const json_t *string)
{
    print_cell(json_string_value(string), json_string_length(string));
}

/* ---- records ----
 * The header must have the members of all records, so they are gathered first. */

enum { MEMBERS_MAX = CR_CSV_COLUMNS_MAX - 2 };

struct table {
    const struct cr_query *query;
    struct cr_sheet rows;
    json_t *columns, *known; /* a list of names, and a set of them */
    struct cr_hash *writers; /* of each row, with --with-writer; zero: not known */
    size_t writers_max;
    json_t *rows_by_writer; /* without --with-writer */
    bool has_given_row;     /* whose owner has not written it */
    bool has_whole_values;
    bool is_for_edit;
    bool has_opened_column;
    struct cr_saved_header saved;
};

static size_t place_after(const json_t *columns, const char *name)
{
    for (size_t i = 0; name != NULL && i < json_array_size(columns); i++)
        if (strcmp(json_string_value(json_array_get(columns, i)), name) == 0) return i + 1;
    return json_array_size(columns);
}

/* A new column follows the one that it follows in this record. False: there would be too many. */
static bool add_columns(struct table *t, json_t *cells)
{
    const char *before = NULL;
    size_t count = json_array_size(t->columns);
    for (void *i = json_object_iter(cells); i != NULL; i = json_object_iter_next(cells, i))
        count += json_object_get(t->known, json_object_iter_key(i)) == NULL;
    if (count + t->is_for_edit + t->has_opened_column + t->query->with_writer > MEMBERS_MAX)
        return false;
    for (void *i = json_object_iter(cells); i != NULL; i = json_object_iter_next(cells, i)) {
        const char *name = json_object_iter_key(i);
        if (json_object_get(t->known, name) == NULL) {
            json_array_insert_new(t->columns, place_after(t->columns, before), json_string(name));
            json_object_set_new(t->known, name, json_true());
        }
        before = name;
    }
    return true;
}

static int note_writer(struct table *t, const struct cr_table_row *row, const json_t *record)
{
    if (t->rows.count > t->writers_max) {
        const size_t max = (size_t)2 * t->rows.count;
        struct cr_hash *writers = realloc(t->writers, max * sizeof *writers);
        if (writers == NULL) return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
        t->writers = writers;
        t->writers_max = max;
    }
    const char *id = cr_cli_writer_of(record);
    struct cr_hash *writer = &t->writers[row - t->rows.list];
    if (cr_hex_decode(id, strlen(id), writer->bytes, CR_HASH_BYTES) != CR_OK)
        *writer = (struct cr_hash){{0}};
    return CR_EXIT_OK;
}

static void print_writer(const struct cr_hash *writer)
{
    char id[2 * CR_HASH_BYTES + 1] = "";
    if (!cr_hash_is_zero(writer)) cr_hex_encode(writer->bytes, CR_HASH_BYTES, id);
    print_cell(id, strlen(id));
}

static void count_writer(struct table *t, const json_t *record)
{
    const char *writer = cr_cli_writer_of(record), *owner = cr_client_text(record, "owner");
    const json_int_t count = json_integer_value(json_object_get(t->rows_by_writer, writer));
    if (writer[0] == 0) return;
    json_object_set_new(t->rows_by_writer, writer, json_integer(count + 1));
    t->has_given_row |= owner[0] != 0 && strcmp(writer, owner) != 0;
}

/* Anybody can write a row below a prefix that is not reserved, and give it away. */
static void name_writers(const struct table *t)
{
    enum { WRITERS_NAMED = 3 };
    json_t *counts = t->rows_by_writer;
    char list[WRITERS_NAMED * (sizeof(struct cr_phrase) + 32)];
    size_t end = 0, named = 0;
    if (json_object_size(counts) < 2 && !t->has_given_row) return;
    for (void *i = json_object_iter(counts); i != NULL && named++ < WRITERS_NAMED;
         i = json_object_iter_next(counts, i)) {
        end += (size_t)snprintf(list + end, sizeof list - end, "%s%" JSON_INTEGER_FORMAT " by %s",
                                end > 0 ? ", " : "", json_integer_value(json_object_iter_value(i)),
                                cr_network_id(json_object_iter_key(i)).text);
    }
    (void)cr_cli_fail(CR_EXIT_OK,
                      "warning: the table does not show who has written its rows: %s%s. Add "
                      "--with-writer, or choose one by --writer",
                      list, named > WRITERS_NAMED ? ", and more by others" : "");
}

static int gather(void *context, json_t *record)
{
    static uint8_t key[CR_STATE_KEY_BYTES_MAX], bytes[CR_STATE_VALUE_BYTES_MAX];
    struct table *t = context;
    size_t key_count = 0, count;
    struct cr_table_row *row;
    (void)cr_json_read_bytes(json_object_get(record, "key"), key, sizeof key, &key_count);
    if (json_object_get(record, "unreadable") != NULL)
        return cr_cli_fail(CR_EXIT_OK, "warning: '%.*s' is left out, as it is %s", (int)key_count,
                           key, cr_cli_unreadable(record).text);
    if (!cr_json_read_bytes(json_object_get(record, "value"), bytes, sizeof bytes, &count)) {
        return cr_cli_fail(CR_EXIT_UNKNOWN,
                           "the node has pruned the value of '%.*s', so the table would be "
                           "incomplete; run the command again, or ask an archive node",
                           (int)key_count, key);
    }
    const size_t skipped = t->query->contract ? cr_min(CR_CONTRACT_PREFIX_BYTES, key_count) : 0;
    const struct cr_state_value value = {bytes, (uint32_t)count};
    const int code = cr_sheet_set(
        &t->rows, (struct cr_state_value){key + skipped, (uint32_t)(key_count - skipped)}, value,
        &row);
    if (code != CR_EXIT_OK) return code;
    json_t *cells = cr_cells_of(value, NULL);
    row->is_of_cells = cells != NULL && add_columns(t, cells);
    t->has_whole_values |= !row->is_of_cells;
    json_decref(cells);
    if (t->query->with_writer) return note_writer(t, row, record);
    if (t->query->writer == NULL) count_writer(t, record);
    return code;
}

static void print_saved_header(struct table *t)
{
    char name[CR_SAVED_CELL_BYTES];
    t->saved.commit = t->query->listed_commit;
    t->saved.rows_count = t->rows.count;
    cr_saved_write_header(&t->saved, name);
    print_cell(name, strlen(name));
}

static void print_saved_cell(const struct cr_row_bytes *bytes)
{
    char cell[CR_SAVED_CELL_BYTES];
    cr_saved_write_cell(bytes->key, bytes->value, cell);
    printf(",\"%s\"", cell);
}

static void print_saved_end(const struct table *t)
{
    fputs("\"" CR_SAVED_END "\"", stdout);
    for (size_t i = 0;
         i < json_array_size(t->columns) + t->has_whole_values + t->query->with_writer; i++)
        putchar(',');
    puts(",\"" CR_SAVED_END "\"");
}

/* CR LF would make the cell "hex:". The column _saved keeps the exact bytes. */
static void print_value(const struct table *t, const char *text, size_t count)
{
    static char shown[CR_STATE_VALUE_BYTES_MAX + 1];
    if (t->is_for_edit)
        print_cell(shown, cr_cell_drop_returns(text, count, shown));
    else
        print_cell(text, count);
}

static void print_row(const struct table *t, const struct cr_table_row *row,
                      const struct cr_row_bytes *bytes)
{
    json_t *cells = row->is_of_cells ? cr_cells_of(bytes->value, NULL) : NULL;
    cr_cell_write(stdout, (const char *)bytes->key.bytes, bytes->key.count, is_terminal);
    for (size_t i = 0; i < json_array_size(t->columns); i++) {
        const json_t *cell =
            json_object_get(cells, json_string_value(json_array_get(t->columns, i)));
        print_value(t, json_string_value(cell), json_string_length(cell));
    }
    if (cells == NULL && bytes->value.count == 0 && json_array_size(t->columns) > 0)
        fputs(",\"hex:\"", stdout); /* not a row of empty cells */
    else if (t->has_whole_values)
        print_value(t, (const char *)bytes->value.bytes, cells == NULL ? bytes->value.count : 0);
    if (t->query->with_writer) print_writer(&t->writers[row - t->rows.list]);
    if (t->has_opened_column) print_cell("yes", strlen("yes"));
    if (t->is_for_edit) print_saved_cell(bytes);
    putchar('\n');
    json_decref(cells);
}

static int print_rows(struct table *t, const struct cr_csv_words *words)
{
    static struct cr_row_bytes bytes;
    int code = CR_EXIT_OK;
    cr_list_begin(CR_LIST_CSV);
    begin_table(words, CR_KEY_COLUMN);
    for (size_t i = 0; i < json_array_size(t->columns); i++)
        print_string(json_array_get(t->columns, i));
    if (t->has_whole_values) print_cell(CR_VALUE_COLUMN, strlen(CR_VALUE_COLUMN));
    if (t->query->with_writer) print_cell(CR_WRITER_COLUMN, strlen(CR_WRITER_COLUMN));
    if (t->has_opened_column) print_cell(CR_OPENED_COLUMN, strlen(CR_OPENED_COLUMN));
    if (t->is_for_edit) print_saved_header(t);
    putchar('\n');
    for (uint32_t i = 0; i < t->rows.count && code == CR_EXIT_OK && !ferror(stdout); i++) {
        code = cr_sheet_read(&t->rows, &t->rows.list[i], &bytes);
        if (code == CR_EXIT_OK) print_row(t, &t->rows.list[i], &bytes);
    }
    if (code == CR_EXIT_OK && t->is_for_edit) print_saved_end(t);
    cr_list_end(code);
    return code;
}

/* It comes before the list, so that an import also notices a recovery between the two. */
static int note_origin(struct cr_query *query, const char *path, struct cr_saved_header *out)
{
    const char *prefix = query->words.count > 0 ? query->words.list[0] : "";
    const bool is_filtered = strchr(path, '&') != NULL || query->limit < INT64_MAX;
    struct cr_client_chain chain;
    if (query->at != NULL || query->contract != NULL)
        return cr_cli_fail(CR_EXIT_USAGE, "--for-edit takes neither --at nor --contract");
    const int code = cr_cli_chain(&query->urls, &chain);
    if (code != CR_EXIT_OK) return code;
    out->era = chain.era;
    out->sealed = query->collection != NULL;
    out->chain = cr_saved_tag(chain.genesis_id.bytes, CR_HASH_BYTES);
    out->prefix = is_filtered ? 0 : cr_saved_tag(prefix, strlen(prefix));
    return code;
}

/* On older chains, released programs rely on the columns. */
static int choose_opened_column(struct cr_urls *urls, struct table *t)
{
    uint32_t protocol;
    const int code = cr_cli_running_protocol(urls, &protocol);
    t->has_opened_column =
        code == CR_EXIT_OK && cr_older_is_strict(CR_STRICT_OPENED_COLUMN, protocol);
    return code;
}

static void warn_of_opened(const struct table *t)
{
    if (t->is_for_edit || t->has_opened_column || isatty(STDOUT_FILENO)) return;
    (void)cr_cli_fail(CR_EXIT_OK,
                      "warning: this table does not say that its values were sealed, so "
                      "an import elsewhere can publish them; one of --for-edit does");
}

int cr_cli_print_table(struct cr_query *query, const char *path, const struct cr_csv_words *words)
{
    struct table t = {.query = query, .columns = json_array(), .known = json_object()};
    t.rows_by_writer = json_object();
    t.is_for_edit = words->is_for_edit;
    int code = t.is_for_edit ? note_origin(query, path, &t.saved) : CR_EXIT_OK;
    if (!t.is_for_edit && query->collection != NULL) code = choose_opened_column(&query->urls, &t);
    if (code == CR_EXIT_OK) code = cr_cli_visit_pages(query, path, "records", gather, &t);
    if (code == CR_EXIT_OK && query->collection != NULL) warn_of_opened(&t);
    if (code == CR_EXIT_OK) name_writers(&t);
    if (code == CR_EXIT_OK) code = print_rows(&t, words);
    cr_sheet_free(&t.rows);
    free(t.writers);
    json_decref(t.columns);
    json_decref(t.known);
    json_decref(t.rows_by_writer);
    if (code != CR_EXIT_OK || query->unreadable == 0) return code;
    return cr_cli_fail(CR_EXIT_VERIFICATION, "unreadable values left out: %" PRIu64,
                       query->unreadable);
}

/* ---- operations ---- */

const char *const cr_operation_columns[] = {"commit",  "position", "time",  "transaction",
                                            "account", "op",       "key",   "value",
                                            "to",      "amount",   "other", NULL};

void cr_csv_begin_operations(const struct cr_csv_words *words)
{
    begin_table(words, cr_operation_columns[0]);
    for (const char *const *name = cr_operation_columns + 1; *name != NULL; name++)
        print_cell(*name, strlen(*name));
    has_payments = words->has_payments;
    puts(has_payments ? ",\"paid_by\",\"paid_to\",\"paid\"" : "");
}

/* Takes the member out of `op`. */
static void print_member(json_t *op, const char *name)
{
    static char bytes[CR_STATE_VALUE_BYTES_MAX + 1];
    const json_t *member = json_object_get(op, name);
    size_t count = 0;
    if (json_is_integer(member)) {
        printf(",%" JSON_INTEGER_FORMAT, json_integer_value(member));
    } else if (cr_json_read_bytes(member, (uint8_t *)bytes, sizeof bytes - 1, &count)) {
        bytes[count] = 0;
        print_cell(bytes, count);
    } else {
        putchar(',');
        return;
    }
    json_object_del(op, name);
}

/* In these the member "account" is who has acted. In a GIVE, it is the receiver. */
static bool is_of_contract(const json_t *op)
{
    return cr_json_op_has(op, CR_TRAIT_ACTION) && json_object_get(op, "account") != NULL;
}

/* Each change of a balance is in one row. A call or a bond only orders what a later row pays. */
static void print_payment(const json_t *line, const json_t *op)
{
    const json_t *account = json_object_get(op, "account");
    struct cr_movement movement;
    if (strcmp(cr_client_text(op, "op"), "transfer") == 0) {
        print_string(account != NULL ? account : json_object_get(line, "account"));
        print_string(json_object_get(op, "to"));
        printf(",%" PRIu64, cr_client_number(op, "amount"));
    } else if (cr_json_read_movement(op, &movement) && cr_movement_change(&movement) != 0) {
        print_string(cr_movement_change(&movement) < 0 ? account : NULL);
        print_string(cr_movement_change(&movement) > 0 ? account : NULL);
        printf(",%" PRIu64, movement.amount);
    } else {
        fputs(",,,", stdout);
    }
}

/* `name` is the member for the column "op": a movement has "kind". */
static void print_operation(const json_t *line, const json_t *original, const char *name)
{
    char when[CR_UTC_TIME_BYTES];
    json_t *op = json_deep_copy(original);
    const bool names_actor = strcmp(name, "kind") == 0 || is_of_contract(op);
    printf("%" PRIu64 ",", cr_client_number(line, "commit_index"));
    if (json_object_get(line, "position")) printf("%" PRIu64, cr_client_number(line, "position"));
    (void)cr_utc_time(cr_client_number(line, "timestamp_ms"), when);
    print_cell(when, strlen(when));
    print_string(json_object_get(line, "id"));
    if (names_actor)
        print_member(op, "account");
    else
        print_string(json_object_get(line, "account"));
    print_member(op, name);
    print_member(op, "key");
    print_member(op, "value");
    print_member(op, "to");
    print_member(op, "amount");
    if (json_object_get(line, "unconfirmed")) json_object_set_new(op, "unconfirmed", json_true());
    char *other = json_object_size(op) > 0 ? json_dumps(op, JSON_COMPACT) : NULL;
    print_cell(other, other != NULL ? strlen(other) : 0);
    if (has_payments) print_payment(line, original);
    putchar('\n');
    free(other);
    json_decref(op);
}

void cr_csv_print_operations(const json_t *line)
{
    const json_t *operations = json_object_get(line, "operations");
    const json_t *movements = json_object_get(line, "movements");
    for (size_t i = 0; i < json_array_size(operations); i++)
        print_operation(line, json_array_get(operations, i), "op");
    for (size_t i = 0; i < json_array_size(movements); i++)
        print_operation(line, json_array_get(movements, i), "kind");
}
