/* SPDX-License-Identifier: Apache-2.0 */
/* creto account key, lock, cancel, recovery, enrol, prove, leave */
#include <string.h>

#include "cli/account_word.h"
#include "cli/query/query.h"
#include "cli/shell.h"
#include "cli/tx/possession.h"
#include "cli/tx/tx.h"

static struct {
    const char *word;
    const char *ward; /* --for */
    bool locks;
    struct cr_urls *urls; /* leave */
    struct cr_hash leaver;
} given;

static const struct cr_option options[] = {
    CR_OPT_TEXT("for", "ACCOUNT", &given.ward,
                "act on this account, as its recovery account or organisation"),
    CR_OPT_SWITCH("lock", &given.locks, "block the old key immediately, for example after a theft"),
};

/* Each of these operations depends on its sender, so it is completed later. */
static json_t *make_empty(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    (void)urls;
    given.word = words->count > 0 ? words->list[0] : NULL;
    *code = CR_EXIT_OK;
    return json_pack("{s:s}", "op", "key");
}

static int submit(const struct cr_command *command, int words, char **word, uint32_t options_count,
                  int (*complete)(json_t *op, struct cr_urls *urls, const struct cr_hash *sender))
{
    const struct cr_tx_command own = {.options = options,
                                      .options_count = options_count,
                                      .make = make_empty,
                                      .complete = complete};
    return cr_tx_submit_with(command, words, word, &own);
}

static void set_id(json_t *json, const char *name, const struct cr_hash *id)
{
    char hex[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(id->bytes, CR_HASH_BYTES, hex);
    json_object_set_new(json, name, json_string(hex));
}

/* ---- new keys ---- */

/* Takes key and proof from a secret key, or from what `creto account prove` has printed. */
static int add_proven_key(json_t *op, struct cr_urls *urls, enum cr_op_type purpose,
                          const struct cr_hash *holder)
{
    char hex[2 * CR_HASH_BYTES + 1];
    bool is_key;
    int code = CR_EXIT_OK;
    json_t *json = cr_cli_json_or_key(given.word, &is_key, &code);
    if (is_key) json = cr_cli_prove_possession(urls, given.word, purpose, holder, &code);
    if (json == NULL) return code;
    cr_hex_encode(holder->bytes, CR_HASH_BYTES, hex);
    if (is_key || strcmp(cr_client_text(json, "holder"), hex) == 0) {
        json_object_set(op, "key", json_object_get(json, "key"));
        json_object_set(op, "proof", cr_cli_proof_in(json, purpose));
    }
    json_decref(json);
    if (json_object_get(op, "key") != NULL) return CR_EXIT_OK;
    return cr_cli_fail(
        CR_EXIT_USAGE,
        "%s is neither a secret key nor a proof for this account; the key's holder can create a "
        "proof with: %s account prove KEY %s > proof.json",
        given.word, cr_shell_program(), hex);
}

static int run_account_prove(const struct cr_command *command, int words, char **word)
{
    static const enum cr_op_type either[] = {CR_OP_KEY, CR_OP_ENROL, CR_OP_KEY};
    static struct cr_query query;
    char path[32 + 2 * CR_HASH_BYTES] = "/v1/organisations/";
    json_t *organisation = NULL;
    struct cr_hash holder;
    int code = cr_cli_open_query(command, words, word, &query, NULL, 0);
    if (code >= 0) return code;
    code = cr_cli_account_of(query.words.list[1], &holder);
    if (code != CR_EXIT_OK) return code;
    cr_hex_encode(holder.bytes, CR_HASH_BYTES, path + strlen(path));
    code = cr_cli_look_up(&query.urls, path, &organisation);
    if (code != CR_EXIT_OK) return code;
    const enum cr_op_type *purposes = either + (organisation != NULL);
    json_decref(organisation);
    json_t *json =
        cr_cli_prove_for_file(&query.urls, query.words.list[0], purposes, &holder, &code);
    if (json == NULL) return code;
    set_id(json, "holder", &holder);
    cr_cli_print_json(json);
    return CR_EXIT_OK;
}

static int complete_enrol(json_t *op, struct cr_urls *urls, const struct cr_hash *sender)
{
    json_object_set_new(op, "op", json_string("enrol"));
    return add_proven_key(op, urls, CR_OP_ENROL, sender);
}

static int run_account_enrol(const struct cr_command *command, int words, char **word)
{
    return submit(command, words, word, 0, complete_enrol);
}

/* ---- KEY and LEAVE ---- */

/* The sender, or the account of --for. */
static int add_account(json_t *op, const struct cr_hash *sender, struct cr_hash *account)
{
    *account = *sender;
    const int code = given.ward != NULL ? cr_cli_account_of(given.ward, account) : CR_EXIT_OK;
    set_id(op, "account", account);
    return code;
}

static int complete_key(json_t *op, struct cr_urls *urls, const struct cr_hash *sender)
{
    struct cr_hash account;
    const int code = add_account(op, sender, &account);
    if (given.locks) json_object_set_new(op, "lock", json_true());
    return code == CR_EXIT_OK ? add_proven_key(op, urls, CR_OP_KEY, &account) : code;
}

/* Says more than the result no-guardian. */
static int refuse_last_key(struct cr_urls *urls, const char *account)
{
    char path[32 + 2 * CR_HASH_BYTES];
    json_t *answer = NULL;
    (void)snprintf(path, sizeof path, "/v1/accounts/%s", account);
    int code = cr_cli_get_json(urls, path, &answer);
    if (code == CR_EXIT_OK && json_object_get(answer, "recovery") == NULL &&
        json_object_get(answer, "organisation") == NULL &&
        json_object_get(json_object_get(answer, "change"), "key") == NULL) {
        code = cr_cli_fail(CR_EXIT_USAGE,
                           "nobody could unlock this account: it has no recovery account, "
                           "organisation or next key; use: %s account key NEW_KEY --lock",
                           cr_shell_program());
    }
    json_decref(answer);
    return code;
}

static int complete_lock(json_t *op, struct cr_urls *urls, const struct cr_hash *sender)
{
    struct cr_hash account;
    const int code = add_account(op, sender, &account);
    json_object_set_new(op, "lock", json_true());
    if (code != CR_EXIT_OK || !cr_hash_equal(&account, sender)) return code;
    return refuse_last_key(urls, cr_client_text(op, "account"));
}

static int complete_cancel(json_t *op, struct cr_urls *urls, const struct cr_hash *sender)
{
    struct cr_hash account;
    (void)urls;
    json_object_set_new(op, "cancel", json_true());
    return add_account(op, sender, &account);
}

static int complete_recovery(json_t *op, struct cr_urls *urls, const struct cr_hash *sender)
{
    struct cr_hash recovery; /* the account itself stands for none */
    int code = add_account(op, sender, &recovery);
    (void)urls;
    if (code == CR_EXIT_OK && strcmp(given.word, "none") != 0)
        code = cr_cli_account_of(given.word, &recovery);
    set_id(op, "recovery", &recovery);
    return code;
}

static int complete_leave(json_t *op, struct cr_urls *urls, const struct cr_hash *sender)
{
    given.urls = urls;
    json_object_set_new(op, "op", json_string("leave"));
    return add_account(op, sender, &given.leaver);
}

/* The first LEAVE of the account itself only gives notice. */
static void print_notice(void)
{
    char path[32 + 2 * CR_HASH_BYTES] = "/v1/accounts/", when[CR_UTC_TIME_BYTES];
    cr_hex_encode(given.leaver.bytes, CR_HASH_BYTES, path + strlen(path));
    json_t *account =
        cr_network_detail(path, "whether the account has left, or has only given notice");
    if (cr_utc_time(cr_client_number(account, "may_leave_from_ms"), when)[0] != 0)
        fprintf(stderr, "creto: notice is given; to leave, run this command again from %s on\n",
                when);
    json_decref(account);
}

static int run_account_leave(const struct cr_command *command, int words, char **word)
{
    const int code = submit(command, words, word, 1, complete_leave);
    if (code == CR_EXIT_OK && given.urls != NULL) print_notice();
    return code;
}

static int run_account_key(const struct cr_command *command, int words, char **word)
{
    return submit(command, words, word, 2, complete_key);
}

static int run_account_lock(const struct cr_command *command, int words, char **word)
{
    return submit(command, words, word, 1, complete_lock);
}

static int run_account_cancel(const struct cr_command *command, int words, char **word)
{
    return submit(command, words, word, 1, complete_cancel);
}

static int run_account_recovery(const struct cr_command *command, int words, char **word)
{
    return submit(command, words, word, 1, complete_recovery);
}

static json_t *make_register(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    (void)words, (void)urls;
    *code = CR_EXIT_OK;
    return json_pack("{s:s}", "op", "register");
}

static int run_account_register(const struct cr_command *command, int words, char **word)
{
    return cr_tx_submit(command, words, word, make_register);
}

const struct cr_command cr_account_keys_commands[] = {
    {"account register", "", run_account_register,
     "Register a new key's account, so that it can write and be paid",
     "  $ creto key new shop.key\n  $ creto account register --key shop.key\n", NULL},
    {"account key", "FILE", run_account_key,
     "Change an account's key from the next epoch on, keeping its id",
     "  $ creto account key new.key --key old.key\n"
     "  $ creto account key proof.json --for fc6a... --lock --key recovery.key\n\n"
     "FILE is the new secret key, or the output of 'creto account prove'. With --for, the change\n"
     "takes two epoch boundaries. Afterwards, sign with --key new.key --account ID.\n",
     NULL},
    {"account lock", "", run_account_lock,
     "Block an account's key immediately, until the account gets a new key",
     "  $ creto account lock --for fc6a... --key recovery.key\n", NULL},
    {"account cancel", "", run_account_cancel,
     "Cancel a change of key or recovery account; with --for also a lock",
     "  $ creto account cancel --key client.key\n", NULL},
    {"account recovery", "ACCOUNT|none", run_account_recovery,
     "Set the recovery account, which may replace a lost or stolen key",
     "  $ creto account recovery safe.json --key client.key\n", NULL},
    {"account enrol", "FILE", run_account_enrol,
     "As an organisation, create an account that belongs to it",
     "  $ creto account enrol proof.json --as bank-a.json --key admin.key\n\n"
     "FILE is the new account's secret key, or the output of 'creto account prove'.\n",
     NULL},
    {"account leave", "", run_account_leave, "Remove an account from its organisation",
     "  $ creto account leave --for fc6a... --as bank-a.json --key admin.key\n"
     "  $ creto account leave --key clerk.key\n\n"
     "The organisation can remove the account immediately. To leave on your own, run the command\n"
     "once to give notice, and again after the time in the setting recovery_ms has passed.\n",
     NULL},
    {"account prove", "KEY ACCOUNT", run_account_prove,
     "Prove that you hold a key, for a key change or an enrolment",
     "  $ creto account prove new.key fc6a... > proof.json\n\n"
     "The proof contains no secret. Pass it to 'creto account key' and 'creto account enrol'.\n",
     NULL},
    {0},
};
