/* SPDX-License-Identifier: Apache-2.0 */
/* creto put, creto delete, creto transfer: one operation, after the checks of its conditions. */
#include <inttypes.h>
#include <string.h>

#include "cli/account_word.h"
#include "cli/link/condition.h"
#include "cli/link/refresh.h"
#include "cli/record_word.h"
#include "cli/seal/put.h"
#include "cli/table/import.h"
#include "cli/tx/once.h"
#include "cli/tx/tx.h"
#include "config/quantity.h"
#include "ledger/ledger.h"

static struct {
    struct cr_words if_values, if_versions;
    bool if_absent, hex;
    struct cr_record_key key; /* count 0: there is none */
} given;

#define OPTIONS_OF_ALL CR_OPT_ONCE, CR_OPT_IF_LINKED
#define OPTIONS_OF_RECORDS                                                                      \
    OPTIONS_OF_ALL, CR_OPT_HEX(&given.hex),                                                     \
        CR_OPT_LIST("if-version", "N", &given.if_versions,                                      \
                    "only if the record was last written in commit N", .least = 1,              \
                    .most = INT64_MAX, .repeat = CR_REPEAT_EACH),                               \
        CR_OPT_LIST("if-value", "VALUE", &given.if_values, "only if the record has this value", \
                    .repeat = CR_REPEAT_EACH)

static json_t *on_key(const char *op, const struct cr_record_key *key)
{
    return json_pack("{s:s, s:o}", "op", op, "key", cr_record_json(key->bytes, key->count));
}

static void add(json_t *list, json_t *op, const char *name, json_t *value)
{
    json_object_set_new(op, name, value);
    json_array_append_new(list, op);
}

static bool expects_record(void)
{
    return given.if_versions.count > 0 || given.if_values.count > 0;
}

static json_t *version_of(const char *word)
{
    uint64_t version = 0;
    CR_ASSERT(cr_quantity_read(word, strlen(word), 0, &version)); /* its row has a range */
    return json_integer((json_int_t)version);
}

static int add_conditions(json_t *list, const json_t *op)
{
    int code = CR_EXIT_OK;
    if (given.if_absent && expects_record())
        return cr_cli_fail(CR_EXIT_USAGE, "a record that is absent has no version and no value");
    if (given.if_values.count > 0 && cr_sealed_put.file != NULL)
        return cr_cli_fail(CR_EXIT_USAGE,
                           "--if-value would show a value to everybody: use --if-version");
    if (cr_once_add_check(list) != CR_EXIT_OK) return CR_EXIT_USAGE;
    const bool deletes = strcmp(cr_client_text(op, "op"), "delete") == 0;
    if (deletes && cr_once_check_delete(&given.key) != CR_EXIT_OK) return CR_EXIT_USAGE;
    if (given.if_absent) add(list, on_key("check", &given.key), "absent", json_true());
    for (uint32_t i = 0; i < given.if_versions.count; i++)
        add(list, on_key("check", &given.key), "version", version_of(given.if_versions.list[i]));
    for (uint32_t i = 0; i < given.if_values.count && code == CR_EXIT_OK; i++)
        add(list, on_key("check", &given.key), "value",
            cr_record_value_read(given.if_values.list[i], &code));
    if (code == CR_EXIT_OK) code = cr_linked_add_check(list);
    cr_once_add_put(list, cr_client_text(op, "op"));
    return code;
}

/* Takes over `op`. Without conditions it stays alone, as in a file of `tx submit`. */
static json_t *with_conditions(json_t *op, int *code)
{
    json_t *list = json_array();
    if (*code == CR_EXIT_OK) *code = add_conditions(list, op);
    json_array_append_new(list, op);
    const bool is_list = json_array_size(list) > 1 || cr_sealed_put.file != NULL;
    json_t *root = json_incref(*code != CR_EXIT_OK ? NULL : is_list ? list : op);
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

static int explain_condition(const struct cr_tx_outcome *outcome, int code)
{
    if (outcome->result == CR_RESULT_CONTRACT_FAILED) return CR_EXIT_CONFLICT; /* --if-linked */
    if (outcome->result != CR_RESULT_CHECK_FAILED) return cr_once_explain_failure(outcome, code);
    const int once_code = cr_once_check(outcome->sender);
    if (once_code != CR_EXIT_OK) return once_code;
    if (cr_sealed_put_explain() != CR_EXIT_OK) return CR_EXIT_CONFLICT;
    if (!given.if_absent && !expects_record()) return cr_once_fail_unseen(code);
    char path[3 * CR_STATE_KEY_BYTES_MAX + 32] = "/v1/state/";
    struct cr_read read;
    cr_record_key_add(&given.key, path, sizeof path);
    const enum cr_found found = cr_read(cr_network_client(), CR_GET(path), &read);
    json_t *record = cr_read_take(&read);
    if (found == CR_ABSENT)
        return cr_cli_fail(CR_EXIT_CONFLICT, "nothing was done; no such record is found");
    if (found != CR_FOUND) { /* the condition has failed all the same */
        return cr_cli_fail(CR_EXIT_CONFLICT,
                           "nothing was done; no node says how the record is now: %s", read.why);
    }
    const struct cr_phrase written = cr_network_commit(record, "version");
    json_decref(record);
    return cr_cli_fail(CR_EXIT_CONFLICT, "nothing was done; the record was last written in %s",
                       written.text);
}

/* ---- the commands ---- */

static int (*amend_first)(struct cr_tx_draft *draft); /* that of the command, or NULL */

static int amend_linked(struct cr_tx_draft *draft)
{
    const int code = amend_first != NULL ? amend_first(draft) : CR_EXIT_OK;
    return code == CR_EXIT_OK ? cr_linked_refresh(draft) : code;
}

static int submit(const struct cr_command *command, int words, char **word,
                  struct cr_tx_command own)
{
    amend_first = own.amend;
    if (cr_options_have(words, word, "if-linked")) own.amend = amend_linked;
    own.check_proposal = cr_once_check;
    own.former = cr_linked_former_operations;
    own.conclude = explain_condition;
    return cr_tx_submit_with(command, words, word, &own);
}

static int run_put(const struct cr_command *command, int words, char **word)
{
    const struct cr_option options[] = {
        OPTIONS_OF_RECORDS,
        CR_OPT_SWITCH("if-absent", &given.if_absent, "only if there is no such record"),
        CR_OPT_SEAL(&cr_sealed_put)};
    return submit(command, words, word,
                  cr_sealed_put_add_hooks(
                      words, word,
                      (struct cr_tx_command){options, CR_COUNT_OF(options), .make = make_record}));
}

static int run_delete(const struct cr_command *command, int words, char **word)
{
    static bool is_prefix, is_sure;
    const struct cr_option options[] = {OPTIONS_OF_RECORDS, CR_OPT_PREFIX(&is_prefix),
                                        CR_OPT_YES(&is_sure, .needs = "prefix")};
    if (cr_options_have(words, word, "prefix")) return cr_cli_delete_prefix(command, words, word);
    return submit(command, words, word,
                  (struct cr_tx_command){options, CR_COUNT_OF(options), .make = make_record});
}

static int run_transfer(const struct cr_command *command, int words, char **word)
{
    const struct cr_option options[] = {
        OPTIONS_OF_ALL,
        CR_OPT_SWITCH("hex", &given.hex, "has no effect on this command", .needs = "")};
    return submit(command, words, word,
                  (struct cr_tx_command){options, CR_COUNT_OF(options), .make = make_transfer});
}

const struct cr_command cr_record_commands[] = {
    {"put", "KEY VALUE", run_put, "Write a record",
     "  $ creto put invoice/42 open --if-absent\n"
     "  $ creto put invoice/42 paid --if-version 118\n"
     "  $ creto put contract/7 @contract.json\n\n"
     "As VALUE, @FILE reads a file and - reads standard input. In scripts, pass untrusted text\n"
     "in one of these two ways. If a condition does not hold, the exit code is 7.\n",
     "record put"},
    {"delete", "KEY", run_delete, "Delete a record; its history stays",
     "  $ creto delete invoice/42 --if-value paid\n"
     "  $ creto delete --prefix town/\n\n"
     "With --prefix, the command accepts only --yes, --dry-run, --hex, --json, and the options\n"
     "that select the signing key and the nodes.\n",
     "record delete"},
    {"transfer", "ACCOUNT AMOUNT", run_transfer, "Pay an account",
     "  $ creto transfer shop.json 250\n"
     "  $ creto transfer fc6a... 10.50 --once bank-a/rent/2026-12\n\n"
     "With --once, the ledger refuses a second payment with the same KEY, even from another\n"
     "machine. The command then exits with code 7.\n",
     "account transfer"},
    {0},
};
