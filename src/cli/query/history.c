/* SPDX-License-Identifier: Apache-2.0 */
/* creto history, creto list, creto tx list */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/account_word.h"
#include "cli/query/query.h"
#include "cli/query/whole_list.h"
#include "cli/table/write_csv.h"

enum { VALUE_COLUMNS = 16 };

/* A sealed one is followed by its sender. Returns the bytes printed. */
static int print_value(const json_t *item)
{
    if (json_object_get(item, "unreadable") != NULL)
        return printf("(%s)", cr_cli_unreadable(item).text);
    const int width = (int)cr_print_quoted(json_object_get(item, "value"));
    const char *sender = cr_client_text(item, "sender");
    return width + (sender[0] != 0 ? printf("  sent by %s", cr_network_id(sender).text) : 0);
}

#define OPT_WITH_WRITER(query)                          \
    CR_OPT_SWITCH("with-writer", &(query)->with_writer, \
                  "show each record's writer; the default on a terminal")

static bool shows_writers; /* in text. Scripts expect the lines without them */

static void print_writer(const json_t *item)
{
    const char *writer = cr_cli_writer_of(item);
    printf("  writer %s", writer[0] != 0 ? cr_network_id(writer).text : "unknown");
}

static void print_version(const json_t *version)
{
    char when[CR_UTC_TIME_BYTES];
    int width;
    printf("%10" PRIu64 "  %s  ", cr_client_number(version, "version"),
           cr_client_text(version, "transaction"));
    if (json_is_true(json_object_get(version, "deleted")))
        width = printf("deleted");
    else if (json_is_true(json_object_get(version, "given")))
        width = printf("given to %s", cr_network_id(cr_client_text(version, "owner")).text);
    else
        width = print_value(version);
    printf("%*s  %s", width < VALUE_COLUMNS ? VALUE_COLUMNS - width : 0, "",
           cr_utc_time(cr_client_number(version, "timestamp_ms"), when));
    if (shows_writers) print_writer(version);
    putchar('\n');
}

static int run_history(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    query.limit = INT64_MAX;
    const struct cr_option more[] = {
        cr_cli_limit_option(&query),
        CR_OPT_HEX(&query.hex),
        CR_OPT_WRITER(&query, "only versions that this account has written"),
        OPT_WITH_WRITER(&query),
        CR_OPT_CONTRACT(&query),
        CR_OPT_READER(&query.seal)};
    const int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    char path[3 * CR_STATE_KEY_BYTES_MAX + 32] = "/v1/history/";
    shows_writers = query.with_writer || isatty(STDOUT_FILENO);
    if (!cr_cli_add_key(&query, path, sizeof path)) return CR_EXIT_USAGE;
    return cr_cli_print_pages(&query, path, "versions", print_version);
}

/* ---- list ---- */

static void print_record(const json_t *record)
{
    (void)cr_print_quoted(json_object_get(record, "key"));
    printf("  ");
    if (json_is_true(json_object_get(record, "pruned")))
        printf("(changed meanwhile; the earlier value is pruned)");
    else
        (void)print_value(record);
    if (shows_writers) print_writer(record);
    putchar('\n');
}

static void print_own_record(const json_t *record)
{
    struct cr_record_key key = {0};
    json_t *own = json_deep_copy(record);
    (void)cr_json_read_bytes(json_object_get(record, "key"), key.bytes, sizeof key.bytes,
                             &key.count);
    if (key.count > CR_CONTRACT_PREFIX_BYTES) {
        json_object_set_new(own, "key",
                            cr_record_json(key.bytes + CR_CONTRACT_PREFIX_BYTES,
                                           key.count - CR_CONTRACT_PREFIX_BYTES));
    }
    print_record(own);
    json_decref(own);
}

struct json_list {
    const struct cr_query *query;
    uint64_t count;
};

static bool is_opened_unproven(const struct cr_collection *collection, const json_t *record)
{
    struct cr_record_key key;
    if (collection == NULL || !collection->is_unproven || !json_object_get(record, "value") ||
        !cr_json_read_bytes(json_object_get(record, "key"), key.bytes, sizeof key.bytes,
                            &key.count))
        return false;
    const struct cr_state_value bytes = {key.bytes, (uint32_t)key.count};
    return cr_seal_place_of(&collection->pin, bytes) == CR_SEAL_VALUE;
}

/* It tells an import that the list is only a part, or that a value without a sender was sealed. */
static int print_json_record(void *context, json_t *record)
{
    struct json_list *list = context;
    const char *filter = NULL;
    if (list->query->owner != NULL) filter = "owner";
    if (list->query->writer != NULL) filter = "writer";
    if (++list->count == list->query->limit) filter = "limit";
    json_object_del(record, "filter");
    json_object_del(record, "opened");
    if (is_opened_unproven(list->query->collection, record))
        json_object_set_new(record, "opened", json_true());
    if (filter != NULL) json_object_set_new(record, "filter", json_string(filter));
    cr_cli_print_json(json_incref(record));
    return CR_EXIT_OK;
}

static int write_list_path(struct cr_query *query, char *path, size_t path_bytes)
{
    static char whole_collection[CR_STATE_KEY_BYTES_MAX + 1];
    char owner[2 * CR_HASH_BYTES + 1];
    if (query->collection != NULL && query->words.count == 0) {
        (void)snprintf(whole_collection, sizeof whole_collection, "%s/",
                       query->collection->pin.name);
        query->words.list[query->words.count++] = whole_collection;
    }
    (void)snprintf(path, path_bytes, "/v1/state?prefix=");
    if (!cr_cli_add_key(query, path, path_bytes) ||
        (query->owner != NULL && cr_cli_account_hex(query->owner, owner) != CR_EXIT_OK))
        return CR_EXIT_USAGE;
    size_t end = strlen(path);
    if (query->owner != NULL) (void)snprintf(path + end, path_bytes - end, "&owner=%s", owner);
    end = strlen(path);
    if (query->writer != NULL)
        (void)snprintf(path + end, path_bytes - end, "&writer=%s", query->writer_id);
    return cr_cli_add_at(query, '&', path, path_bytes);
}

static int run_list(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    static struct cr_csv_words csv;
    query.limit = INT64_MAX;
    const struct cr_option more[] = {
        cr_cli_limit_option(&query),
        CR_OPT_TEXT("owner", "ACCOUNT", &query.owner, "only records of this account",
                    .repeat = CR_REPEAT_SAME),
        CR_OPT_WRITER(&query, "only records whose values this account has written"),
        OPT_WITH_WRITER(&query),
        CR_OPT_AT(&query),
        CR_OPT_CSV(&csv),
        CR_OPT_SWITCH("for-edit", &csv.is_for_edit,
                      "print CSV to edit; importing it preserves concurrent changes by others"),
        CR_OPT_CONTRACT(&query),
        CR_OPT_READER(&query.seal)};
    int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    char path[3 * CR_STATE_KEY_BYTES_MAX + 4 * CR_HASH_BYTES + 96];
    shows_writers = query.with_writer || isatty(STDOUT_FILENO);
    csv.is_on |= csv.is_for_edit;
    code = cr_csv_check_words(&csv, query.json);
    if (code == CR_EXIT_OK) code = write_list_path(&query, path, sizeof path);
    if (code != CR_EXIT_OK) return code;
    if (csv.is_on) return cr_cli_print_table(&query, path, &csv);
    if (query.json) {
        cr_list_begin(CR_LIST_JSON);
        return cr_cli_visit_pages(&query, path, "records", print_json_record,
                                  &(struct json_list){.query = &query});
    }
    return cr_cli_print_pages(&query, path, "records",
                              query.contract != NULL ? print_own_record : print_record);
}

/* ---- tx list ---- */

static void print_tx(const json_t *tx)
{
    char when[CR_UTC_TIME_BYTES];
    printf("%10" PRIu64 " %6" PRIu64 "  %s  %s  %s\n", cr_client_number(tx, "commit_index"),
           cr_client_number(tx, "position"), cr_client_text(tx, "id"), cr_client_text(tx, "result"),
           cr_utc_time(cr_client_number(tx, "timestamp_ms"), when));
}

static int run_tx_list(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    query.limit = INT64_MAX;
    const struct cr_option more[] = {cr_cli_limit_option(&query)};
    const int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    char path[2 * CR_HASH_BYTES + 64], account[2 * CR_HASH_BYTES + 1];
    if (cr_cli_account_hex(query.words.list[0], account) != CR_EXIT_OK) return CR_EXIT_USAGE;
    (void)snprintf(path, sizeof path, "/v1/accounts/%.64s/transactions", account);
    return cr_cli_print_pages(&query, path, "transactions", print_tx);
}

const struct cr_command cr_history_commands[] = {
    {"tx list", "ACCOUNT", run_tx_list,
     "List what an account has signed or received, the newest first",
     "  $ creto tx list fc6a... --limit 10\n", NULL},
    {"list", "[PREFIX]", run_list, "List the records whose keys begin with PREFIX",
     "  $ creto list invoice/ --writer fc6a...\n"
     "  $ creto list invoice/ --at 2026-12-31 --csv > invoices.csv\n\n"
     "A date without a time means the end of that day in UTC. A time may include milliseconds.\n",
     "record list"},
    {"history", "KEY", run_history, "List the versions of a record, the newest first",
     "  $ creto history invoice/42 --limit 10\n", "record history"},
    {0},
};
