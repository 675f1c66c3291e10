/* SPDX-License-Identifier: Apache-2.0 */
/* creto put, creto delete, creto transfer: one operation, after the checks of its conditions. */
#include <inttypes.h>
#include <string.h>

#include "cli/account_word.h"
#include "cli/record_word.h"
#include "cli/shell.h"
#include "cli/tx/tx.h"
#include "ledger/ledger.h"

static struct {
    const char *if_value, *once;
    uint64_t if_version;
    bool if_absent, hex;
    struct cr_record_key key, once_key; /* count 0: there is none */
} given;

/* `transfer` takes the first, and `delete` all but the last. */
static const struct cr_option options[] = {
    CR_OPT_TEXT("once", "KEY", &given.once,
                "only if this record does not exist; it is written, too"),
    CR_OPT_HEX(&given.hex),
    CR_OPT_NUMBER("if-version", "N", &given.if_version, 1, INT64_MAX,
                  "only if the record was last written in commit N"),
    CR_OPT_TEXT("if-value", "VALUE", &given.if_value, "only if the record has this value"),
    CR_OPT_SWITCH("if-absent", &given.if_absent, "only if there is no such record"),
};

static json_t *on_key(const char *op, const struct cr_record_key *key)
{
    return json_pack("{s:s, s:o}", "op", op, "key", cr_record_json(key->bytes, key->count));
}

static void add(json_t *list, json_t *op, const char *name, json_t *value)
{
    json_object_set_new(op, name, value);
    json_array_append_new(list, op);
}

static int add_conditions(json_t *list, const json_t *op)
{
    int code = CR_EXIT_OK;
    if (given.if_absent && (given.if_version > 0 || given.if_value != NULL))
        return cr_cli_fail(CR_EXIT_USAGE, "a record that is absent has no version and no value");
    if (given.once != NULL) {
        if (!cr_record_key_read(given.once, false, &given.once_key)) return CR_EXIT_USAGE;
        add(list, on_key("check", &given.once_key), "absent", json_true());
    }
    if (given.if_absent) add(list, on_key("check", &given.key), "absent", json_true());
    if (given.if_version > 0)
        add(list, on_key("check", &given.key), "version",
            json_integer((json_int_t)given.if_version));
    if (given.if_value != NULL)
        add(list, on_key("check", &given.key), "value",
            cr_record_value_read(given.if_value, &code));
    if (given.once != NULL)
        add(list, on_key("put", &given.once_key), "value", json_string(cr_client_text(op, "op")));
    return code;
}

/* Takes over `op`. Without conditions it stays alone, as in a file of `tx submit`. */
static json_t *with_conditions(json_t *op, int *code)
{
    json_t *list = json_array();
    if (*code == CR_EXIT_OK) *code = add_conditions(list, op);
    json_array_append_new(list, op);
    json_t *root = json_incref(*code != CR_EXIT_OK ? NULL : json_array_size(list) > 1 ? list : op);
    json_decref(list);
    return root;
}

static json_t *make_record(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    const bool puts = words->count > 1;
    (void)urls;
    *code = cr_record_key_read(words->list[0], given.hex, &given.key) ? CR_EXIT_OK : CR_EXIT_USAGE;
    if (*code != CR_EXIT_OK) return NULL;
    json_t *op = on_key(puts ? "put" : "delete", &given.key);
    if (puts) json_object_set_new(op, "value", cr_record_value_read(words->list[1], code));
    return with_conditions(op, code);
}

static json_t *make_transfer(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    char to[2 * CR_HASH_BYTES + 1];
    uint64_t amount = 0;
    (void)urls;
    *code = cr_cli_account_hex(words->list[0], to);
    if (*code == CR_EXIT_OK) *code = cr_network_read_amount(words->list[1], false, &amount);
    if (*code == CR_EXIT_OK && amount == 0) *code = cr_cli_fail(CR_EXIT_USAGE, "the amount is 0");
    return with_conditions(
        json_pack("{s:s, s:s, s:I}", "op", "transfer", "to", to, "amount", (json_int_t)amount),
        code);
}

/* ---- a condition that does not hold ---- */

static json_t *fetch(const char *route, const struct cr_record_key *key, const char *query)
{
    char path[3 * CR_STATE_KEY_BYTES_MAX + 32];
    if (key->count == 0) return NULL;
    (void)snprintf(path, sizeof path, "/v1/%s/", route);
    cr_record_key_add(key, path, sizeof path);
    (void)snprintf(path + strlen(path), sizeof path - strlen(path), "%s", query);
    return cr_network_ask(path);
}

/* Anybody can write a free key, and give that record to the sender. Only its history tells. */
static bool has_written(const json_t *record, const struct cr_hash *sender)
{
    char own[2 * CR_HASH_BYTES + 1];
    json_t *history = fetch("history", &given.once_key, "?limit=1");
    const json_t *newest = json_array_get(json_object_get(history, "versions"), 0);
    cr_hex_encode(sender->bytes, CR_HASH_BYTES, own);
    const bool has =
        json_equal(json_object_get(newest, "version"), json_object_get(record, "version")) &&
        json_object_get(newest, "transaction") != NULL &&
        json_object_get(newest, "given") == NULL &&
        strcmp(cr_client_text(newest, "owner"), own) == 0;
    json_decref(history);
    return has;
}

/* CR_EXIT_OK: the key of --once is free. */
static int check_once(const struct cr_hash *sender)
{
    char word[CR_SHELL_WORD_BYTES];
    json_t *record = fetch("state", &given.once_key, "");
    if (record == NULL) return CR_EXIT_OK;
    const struct cr_phrase written = cr_network_commit(record, "version");
    const bool is_own = has_written(record, sender);
    json_decref(record);
    if (is_own) {
        return cr_cli_fail(
            CR_EXIT_CONFLICT,
            "--once: this key was used in %s, so nothing was done now; see: %s history %s",
            written.text, cr_shell_program(), cr_shell_word(given.once, word));
    }
    return cr_cli_fail(
        CR_EXIT_FAILED,
        "--once: nothing was done now. The key is taken, but another account has written it, or "
        "this node no longer knows who; see: %s history %s",
        cr_shell_program(), cr_shell_word(given.once, word));
}

static int explain_condition(const struct cr_tx_outcome *outcome, int code)
{
    if (outcome->result != CR_RESULT_CHECK_FAILED) return code;
    const int once_code = check_once(outcome->sender);
    if (once_code != CR_EXIT_OK) return once_code;
    if (!given.if_absent && given.if_version == 0 && given.if_value == NULL) return code;
    json_t *record = fetch("state", &given.key, "");
    if (record == NULL)
        return cr_cli_fail(CR_EXIT_CONFLICT, "nothing was done; no such record is found");
    const struct cr_phrase written = cr_network_commit(record, "version");
    json_decref(record);
    return cr_cli_fail(CR_EXIT_CONFLICT, "nothing was done; the record was last written in %s",
                       written.text);
}

/* ---- the commands ---- */

static int submit(const struct cr_command *command, int words, char **word, uint32_t options_count,
                  cr_tx_make *make)
{
    const struct cr_tx_command own = {.options = options,
                                      .options_count = options_count,
                                      .make = make,
                                      .check_proposal = check_once,
                                      .conclude = explain_condition};
    return cr_tx_submit_with(command, words, word, &own);
}

static int run_put(const struct cr_command *command, int words, char **word)
{
    return submit(command, words, word, CR_COUNT_OF(options), make_record);
}

static int run_delete(const struct cr_command *command, int words, char **word)
{
    return submit(command, words, word, CR_COUNT_OF(options) - 1, make_record);
}

static int run_transfer(const struct cr_command *command, int words, char **word)
{
    return submit(command, words, word, 1, make_transfer);
}

const struct cr_command cr_record_commands[] = {
    {"put", "KEY VALUE", run_put, "Write a record",
     "  $ creto put invoice/42 open --if-absent\n"
     "  $ creto put invoice/42 paid --if-version 118\n"
     "  $ creto put contract/7 @contract.json\n"
     "\nA VALUE of @FILE is the bytes of that file, and - those of standard input; a script "
     "passes the\n"
     "text of others that way. If a condition does not hold, the exit code is 7.\n",
     "record put"},
    {"delete", "KEY", run_delete, "Delete a record; its history stays",
     "  $ creto delete invoice/42 --if-value paid\n", "record delete"},
    {"transfer", "ACCOUNT AMOUNT", run_transfer, "Pay an account",
     "  $ creto transfer shop.json 250\n"
     "  $ creto transfer fc6a... 10.50 --once bank-a/rent/2026-12\n"
     "\nWith --once the ledger refuses a second payment, also from another machine: exit code 7.\n",
     "account transfer"},
    {0},
};
