/* SPDX-License-Identifier: Apache-2.0 */
/* creto import, creto delete --prefix */
#include "cli/table/import.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/account_word.h"
#include "cli/passphrase.h"
#include "cli/seal/guarded.h"
#include "cli/signer.h"
#include "cli/table/merge.h"
#include "wire/features.h"

enum { CHANGES_SHOWN = 10, ROUNDS_MAX = 5, ROUND_PAUSE_US = 200 * 1000 };

static struct cr_import import;
static struct {
    const char *key, *account, *preferred;
    bool is_dry, is_sure;
} given;

#define OPTIONS_OF_BOTH                                                                         \
    CR_OPT_SWITCH("dry-run", &given.is_dry, "show all changes without writing them"),           \
        CR_OPT_YES(&given.is_sure, .overridden_by = "dry-run"),                                 \
        CR_OPT_TEXT("key", "FILE", &given.key,                                                  \
                    "the signing key; default: $CRETO_KEY, or the local network's client.key"), \
        CR_OPT_TEXT("account", "ACCOUNT", &given.account,                                       \
                    "the sender, required after a key change"),                                 \
        CR_OPT_PASSPHRASE, CR_OPT_UNGUARDED

static int prepare_signer(void)
{
    struct cr_query *query = &import.query;
    struct cr_public_key public;
    bool is_local;
    uint32_t protocol;
    const char *path = cr_cli_signer(given.key, &query->nodes, &is_local);
    int code = path != NULL ? cr_cli_secret_key_load(path, &import.key) : CR_EXIT_USAGE;
    if (code != CR_EXIT_OK) return code;
    cr_secret_key_public(import.key, &public);
    import.account = cr_public_key_account(&public);
    if (given.account != NULL) code = cr_cli_account_of(given.account, &import.account);
    if (code == CR_EXIT_OK) code = cr_cli_chain(&query->urls, &import.chain);
    if (code == CR_EXIT_OK && is_local)
        code = cr_cli_check_local_signer(&query->nodes, &import.chain.genesis_id);
    if (code == CR_EXIT_OK) code = cr_cli_running_protocol(&query->urls, &protocol);
    import.has_checks = code == CR_EXIT_OK && cr_protocol_has(protocol, CR_FEATURE_REVISED_RULES);
    return code;
}

/* With --seal all keys must be in its collection. */
static int check_collections(void)
{
    static struct cr_row_bytes bytes;
    struct cr_source *source = &import.source;
    struct cr_collection *collection = import.query.collection;
    if (collection != NULL && !cr_hash_equal(&collection->pin.genesis_id, &import.chain.genesis_id))
        return cr_cli_fail(CR_EXIT_USAGE, "the collection is of another chain");
    if (collection == NULL) return CR_EXIT_OK;
    for (uint32_t i = 0; i < source->rows.count; i++) {
        const struct cr_table_row *row = &source->rows.list[i];
        const int code = cr_sheet_read(&source->rows, row, &bytes);
        if (code != CR_EXIT_OK) return code;
        if (cr_seal_check_record(collection, bytes.key, 0) != CR_OK)
            (void)cr_source_refuse(source, row->line, "%s", collection->prover.why);
    }
    return cr_source_judge(source);
}

static void add_to_check(struct cr_seal_check *check, const struct cr_table_row *row,
                         const struct cr_row_bytes *bytes)
{
    static struct cr_op op; /* it is too large to be cleared for each row */
    const struct cr_collection *collection = import.query.collection;
    if (collection != NULL && !row->deletes) {
        cr_seal_check_add_sealed(check, bytes->key, (uint32_t)strlen(collection->pin.name),
                                 &import.account);
        return;
    }
    op.type = row->deletes ? CR_OP_DELETE : CR_OP_PUT;
    op.key = bytes->key.bytes;
    op.key_bytes = bytes->key.count;
    op.value = bytes->value.bytes;
    op.value_bytes = bytes->value.count;
    cr_seal_check_add_op(check, &op, &import.account);
}

/* All rows pass the guard before the first is signed, so their transactions need not. */
static int guard_rows(void)
{
    enum { DOUBTS_MAX = 4096 };
    static struct cr_row_bytes bytes;
    struct cr_sheet *rows = &import.source.rows;
    struct cr_client *client = import.query.urls.client;
    struct cr_seal_check check = {.guard = cr_cli_guard(client), .chain = import.chain.chain};
    if (import.query.collection == NULL && !import.has_listed_head)
        check.headless_from = (uint32_t)cr_max(rows->common.count, 1);
    int code = CR_EXIT_OK;
    for (uint32_t i = 0; i < rows->count && code == CR_EXIT_OK; i++) {
        if (rows->list[i].state != CR_TABLE_PENDING) continue;
        code = cr_sheet_read(rows, &rows->list[i], &bytes);
        if (code == CR_EXIT_OK) add_to_check(&check, &rows->list[i], &bytes);
        if (check.doubts_count >= DOUBTS_MAX) code = cr_cli_guard_decide(client, &check);
    }
    if (code == CR_EXIT_OK) code = cr_cli_guard_decide(client, &check);
    cr_seal_check_drop_doubts(&check);
    cr_client_set_unguarded(client, true);
    return code;
}

/* The guard goes by keys, so it does not see a sealed value that has got another key. */
static int check_opened(void)
{
    struct cr_source *source = &import.source;
    if (import.query.collection != NULL || cr_cli_is_unguarded || source->path == NULL)
        return CR_EXIT_OK;
    for (uint32_t i = 0; i < source->rows.count; i++) {
        const struct cr_table_row *row = &source->rows.list[i];
        if (!row->was_sealed || row->state != CR_TABLE_PENDING || row->deletes) continue;
        (void)cr_source_refuse(source, row->line,
                               "it has the plain text of a sealed record; add --seal FILE, "
                               "or --unguarded to publish it for ever");
    }
    return cr_source_judge(source);
}

/* The list of one owner is whole for that owner, and for a copy of it on another chain. */
static int check_filter(void)
{
    const struct cr_source *source = &import.source;
    const bool is_of_another =
        source->is_of_one_owner && import.has_foreign_row && import.matched == 0;
    if (!import.deletes_missing || import.missing == 0) return CR_EXIT_OK;
    if (!source->is_partial && !is_of_another) return CR_EXIT_OK;
    return cr_cli_fail(
        CR_EXIT_USAGE,
        "%s was listed with a filter, and does not have %" PRIu64
        " of your records; nothing was signed. Leave out --delete-missing, or remove the field "
        "\"filter\" if you mean to delete them",
        source->name, import.missing);
}

/* ---- what would change ---- */

enum change { NEW, CHANGED, DELETED, UNCHANGED, CHANGES };
static const char *const change_names[CHANGES] = {"new", "changed", "deleted", "unchanged"};

static enum change change_of(const struct cr_table_row *row)
{
    if (row->state == CR_TABLE_UNCHANGED) return UNCHANGED;
    return row->deletes ? DELETED : row->version == 0 ? NEW : CHANGED;
}

static int show_row(const struct cr_table_row *row, enum change change)
{
    static struct cr_row_bytes now, old;
    int code = cr_sheet_read(&import.source.rows, row, &now);
    if (code != CR_EXIT_OK) return code;
    const struct cr_table_row *before = cr_sheet_find(&import.before, now.key);
    json_t *cells = NULL;
    if (before != NULL && (code = cr_sheet_read(&import.before, before, &old)) == CR_EXIT_OK)
        cells = cr_merge_differences(old.value, now.value);
    else if (change == NEW && import.shows_cells && import.source.saved.is_present)
        cells = cr_merge_differences((struct cr_state_value){0}, now.value);
    cr_import_show(&import, change_names[change], now.key, NULL, cells);
    return code;
}

/* A few of each kind, so that new rows do not hide the deleted ones. */
static int show_changes(uint64_t counts[CHANGES])
{
    struct cr_sheet *rows = &import.source.rows;
    const uint64_t most = given.is_dry ? UINT64_MAX : import.query.json ? 0 : CHANGES_SHOWN / 2;
    for (uint32_t i = 0; i < rows->count; i++) {
        if (rows->list[i].state == CR_TABLE_KEPT) continue;
        const enum change change = change_of(&rows->list[i]);
        if (counts[change]++ >= most || change == UNCHANGED) continue;
        const int code = show_row(&rows->list[i], change);
        if (code != CR_EXIT_OK) return code;
    }
    for (enum change change = NEW; change < CHANGES && !import.query.json; change++)
        printf("%" PRIu64 " %s%s", counts[change], change_names[change],
               change + 1 < CHANGES ? ", " : "\n");
    (void)fflush(stdout);
    cr_import_show_losses(&import);
    const bool may_be_cut = import.source.path != NULL && !import.source.saved.is_present;
    if (may_be_cut && import.deletes_missing && import.missing > 0) cr_import_show_undo(&import);
    if (import.kept > 0) {
        (void)cr_cli_fail(
            CR_EXIT_OK,
            "records that have changed since the table was saved, and stay so: %" PRIu64,
            import.kept);
    }
    if (import.missing > 0 && !import.deletes_missing) {
        (void)cr_cli_fail(CR_EXIT_OK,
                          "records below %s that the table does not have: %" PRIu64
                          "; --delete-missing deletes them",
                          import.source.prefix, import.missing);
    }
    if (import.sealed > 0) {
        (void)cr_cli_fail(CR_EXIT_OK,
                          "records that stay because a sealed collection needs them, "
                          "or because they are unreadable: %" PRIu64,
                          import.sealed);
    }
    if (import.foreign > 0) {
        (void)cr_cli_fail(CR_EXIT_OK,
                          "records that belong to other accounts, and stay so: %" PRIu64,
                          import.foreign);
    }
    return CR_EXIT_OK;
}

static int confirm(uint64_t deleted)
{
    char question[80] = "Remove these members?";
    /* A script may mean to remove members, and has nobody to answer. */
    const bool removes =
        json_object_size(import.removed) > 0 && isatty(STDIN_FILENO) && isatty(STDERR_FILENO);
    if ((deleted == 0 && !removes) || given.is_sure) return CR_EXIT_OK;
    if (deleted > 0) {
        (void)snprintf(question, sizeof question, "Delete %" PRIu64 " record%s%s?", deleted,
                       deleted == 1 ? "" : "s", removes ? ", and remove these members" : "");
    }
    if (cr_cli_confirm(question)) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_FAILED, "nothing was signed; a script confirms with --yes");
}

/* ---- writing ---- */

static uint64_t count_rows(enum cr_table_state state)
{
    uint64_t count = 0;
    for (uint32_t i = 0; i < import.source.rows.count; i++)
        count += import.source.rows.list[i].state == state;
    return count;
}

static int report_overtaken(void)
{
    static struct cr_row_bytes bytes;
    struct cr_sheet *rows = &import.source.rows;
    const struct cr_table_row *row = rows->list;
    while (row->state != CR_TABLE_OVERTAKEN)
        row++;
    const int code = cr_sheet_read(rows, row, &bytes);
    if (code != CR_EXIT_OK) return code;
    return cr_cli_fail(CR_EXIT_CONFLICT,
                       "records that were changed meanwhile, and are left so: %" PRIu64
                       ", the first is '%s'. Look at them before you run the command again",
                       count_rows(CR_TABLE_OVERTAKEN), bytes.key.bytes);
}

static int write_rows(void)
{
    int code = CR_EXIT_OK;
    for (uint32_t round = 0; code == CR_EXIT_OK && count_rows(CR_TABLE_PENDING) > 0; round++) {
        if (round == ROUNDS_MAX)
            return cr_cli_fail(CR_EXIT_CONFLICT, "the records keep changing, or the node lists "
                                                 "old ones; try again, or name another node");
        (void)usleep(round * ROUND_PAUSE_US);
        if (round > 0) code = cr_import_compare_again(&import);
        if (code == CR_EXIT_OK) code = cr_import_send(&import);
    }
    return code == CR_EXIT_OK && count_rows(CR_TABLE_OVERTAKEN) > 0 ? report_overtaken() : code;
}

static void print_json(const uint64_t counts[CHANGES], uint64_t written, int code)
{
    json_t *json = json_pack("{s:o, s:o}", "written", cr_json_number(written), "transactions",
                             cr_json_number(import.transactions));
    for (enum change change = NEW; change < CHANGES; change++)
        json_object_set_new(json, change_names[change], cr_json_number(counts[change]));
    if (import.source.saved.is_present) {
        json_object_set_new(json, "conflicts", cr_json_number(import.conflicts));
        json_object_set_new(json, "kept", cr_json_number(import.kept));
    }
    if (json_object_size(import.removed) > 0) json_object_set(json, "removed", import.removed);
    if (given.is_dry || import.conflicts > 0) json_object_set(json, "rows", import.shown);
    if (import.not_shown > 0)
        json_object_set_new(json, "more_rows", cr_json_number(import.not_shown));
    if (code != CR_EXIT_OK) json_object_set_new(json, "exit_code", json_integer(code));
    cr_cli_print_json(json);
}

static int check_conflicts(const uint64_t counts[CHANGES])
{
    if (import.conflicts == 0 || given.preferred != NULL) return CR_EXIT_OK;
    if (import.query.json) print_json(counts, 0, CR_EXIT_CONFLICT);
    return cr_cli_fail(
        CR_EXIT_CONFLICT,
        "rows with conflicts: %" PRIu64
        "; nothing was signed. Correct them, or add --prefer ledger or --prefer table",
        import.conflicts);
}

static int report(const uint64_t counts[CHANGES], int code)
{
    const uint64_t written = count_rows(CR_TABLE_WRITTEN), pending = count_rows(CR_TABLE_PENDING);
    if (import.query.json) {
        print_json(counts, written, code);
    } else if (written > 0) {
        printf("final  rows=%" PRIu64 " transactions=%" PRIu64 "\n", written, import.transactions);
    }
    if (code == CR_EXIT_OK || pending == 0) return code;
    if (code != CR_EXIT_UNKNOWN)
        return cr_cli_fail(code, "rows that are not written: %" PRIu64, pending);
    return cr_cli_fail(code,
                       "rows that are not known to be written: %" PRIu64
                       "; the same command continues with them",
                       pending);
}

static int run(void)
{
    uint64_t counts[CHANGES] = {0};
    import.shows_cells = given.is_dry;
    import.removed = json_object();
    import.replaced = json_object();
    import.shown = json_array();
    int code = prepare_signer();
    if (code == CR_EXIT_OK) code = check_collections();
    if (code == CR_EXIT_OK) code = cr_import_compare(&import);
    if (code == CR_EXIT_OK) code = guard_rows();
    if (code == CR_EXIT_OK) code = check_opened();
    if (code == CR_EXIT_OK) code = check_filter();
    if (code == CR_EXIT_OK) code = show_changes(counts);
    if (code == CR_EXIT_OK) code = check_conflicts(counts);
    if (code == CR_EXIT_OK && !given.is_dry) code = confirm(counts[DELETED]);
    if (code == CR_EXIT_OK) code = report(counts, given.is_dry ? code : write_rows());
    cr_secret_key_free(import.key);
    cr_source_free(&import.source);
    cr_sheet_free(&import.before);
    json_decref(import.removed);
    json_decref(import.replaced);
    json_decref(import.shown);
    return code;
}

/* ---- the commands ---- */

int cr_cli_delete_prefix(const struct cr_command *command, int words, char **word)
{
    const struct cr_option more[] = {CR_OPT_PREFIX(&import.deletes_missing),
                                     CR_OPT_HEX(&import.query.hex), OPTIONS_OF_BOTH};
    int code = cr_cli_open_query(command, words, word, &import.query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    import.source.name = import.source.prefix = import.query.words.list[0];
    if (import.source.prefix[0] == 0) return cr_cli_fail(CR_EXIT_USAGE, "the prefix is empty");
    code = run();
    if (code != CR_EXIT_OK || import.missing > 0 || import.foreign == 0) return code;
    return cr_cli_fail(CR_EXIT_FAILED,
                       "none of them is yours; after a change of your key, add --account");
}

static int run_import(const struct cr_command *command, int words, char **word)
{
    struct cr_source *source = &import.source;
    struct cr_seal_words *seal = &import.query.seal;
    source->prefix = "";
    const struct cr_option more[] = {
        CR_OPT_TEXT("prefix", "TEXT", &source->prefix,
                    "prefix for each key; if the file contains full keys, import only these"),
        CR_OPT_LIST("key-column", "NAME", &source->key_columns,
                    "the column that contains the key; several columns are joined with /"),
        CR_OPT_TEXT("value-column", "NAME", &source->value_column,
                    "the column that contains the value; default: all, as a JSON object"),
        CR_OPT_TEXT("encoding", "NAME", &source->encoding,
                    "the file's encoding, such as windows-1252, unless it is UTF-8 or UTF-16"),
        CR_OPT_SOURCE_SHAPE(source),
        CR_OPT_SWITCH("delete-missing", &import.deletes_missing,
                      "delete your records under --prefix that are missing from the file"),
        CR_OPT_SWITCH("only-new", &source->takes_only_new, "leave existing records unchanged"),
        CR_OPT_SWITCH("reformatted", &import.takes_reformatted,
                      "accept changes such as 007 to 7, or 1.50 to 1.5"),
        CR_OPT_SWITCH("retype", &import.takes_retyped,
                      "accept text in place of a number, true or false, or other JSON"),
        CR_OPT_SWITCH("keep-members", &import.keeps_members,
                      "keep a record's JSON fields that are missing from the file"),
        CR_OPT_SWITCH("adopt", &import.adopts,
                      "merge into values that others have written, and become their writer"),
        CR_OPT_TEXT("prefer", "ledger|table", &given.preferred,
                    "which side wins a conflict, for a table from 'list --for-edit'"),
        OPTIONS_OF_BOTH,
        CR_OPT_READER(seal)};
    int code = cr_cli_open_query(command, words, word, &import.query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    if (import.deletes_missing && source->prefix[0] == 0)
        return cr_cli_fail(CR_EXIT_USAGE, "--delete-missing needs --prefix");
    if (import.deletes_missing && source->takes_only_new)
        return cr_cli_fail(CR_EXIT_USAGE, "give either --delete-missing or --only-new");
    if (import.query.collection != NULL) import.query.collection->uses_marks = true;
    import.prefers_table = given.preferred != NULL && strcmp(given.preferred, "table") == 0;
    if (given.preferred != NULL && !import.prefers_table && strcmp(given.preferred, "ledger") != 0)
        return cr_cli_fail(CR_EXIT_USAGE, "--prefer is ledger or table, not '%s'", given.preferred);
    source->path = import.query.words.list[0];
    source->value_bytes_max = seal->file ? CR_SEALED_VALUE_BYTES_MAX : CR_STATE_VALUE_BYTES_MAX;
    code = cr_source_take_options(source, seal->file != NULL);
    if (code == CR_EXIT_OK) code = cr_source_read(source);
    if (code == CR_EXIT_OK && given.preferred != NULL && !source->saved.is_present)
        return cr_cli_fail(CR_EXIT_USAGE, "--prefer needs a table from 'creto list --for-edit'");
    return code == CR_EXIT_OK ? run() : code;
}

const struct cr_command cr_import_commands[] = {
    {"import", "FILE|-", run_import, "Write the rows of a table as records: CSV or JSON Lines",
     "  $ creto import countries.csv --prefix country/ --key-column code\n"
     "  $ creto list country/ --for-edit > edit.csv\n"
     "  $ creto import edit.csv --prefix country/ --delete-missing\n\n"
     "The command checks all rows first and writes only those that differ, so you can run it\n"
     "again after an interruption. It also reads the output of 'creto list' and 'creto export'.\n"
     "It cannot write on behalf of a group.\n",
     "record import"},
    {0},
};
