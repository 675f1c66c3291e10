/* SPDX-License-Identifier: Apache-2.0 */
/* creto tx submit, and the options and the key of all commands that sign (submit.h). */
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "cli/account_word.h"
#include "cli/passphrase.h"
#include "cli/pkcs11.h"
#include "cli/seal/guarded.h"
#include "cli/signer.h"
#include "cli/tx/dry_run.h"
#include "cli/tx/submit.h"
#include "config/quantity.h"
#include "os/clock.h"
#include "wire/features.h"

enum { TIMEOUT_PRESET_S = 30 };

static struct cr_submit running; /* a process runs one command */

enum { OWN_OPTIONS_MAX = 16 };

static bool read_lifetime(struct cr_submit *s)
{
    const size_t count = strlen(s->lifetime);
    if (cr_quantity_read(s->lifetime, count, 0, &s->ttl))
        return s->ttl > 0 && s->ttl <= CR_TX_TTL_MAX;
    return cr_quantity_read(s->lifetime, count, 1000, &s->ttl_ms) && s->ttl_ms > 0;
}

static bool names_one_transaction(const struct cr_submit *s)
{
    return s->client_id != NULL || s->as != NULL || s->receipt.path != NULL ||
           strcmp(s->wait, "final") != 0;
}

/* Checks the values, and opens the nodes that they name. */
static int apply_options(const struct cr_command *command, const struct cr_tx_command *own,
                         struct cr_submit *s)
{
    if (strcmp(s->wait, "final") != 0 && strcmp(s->wait, "accepted") != 0 &&
        strcmp(s->wait, "none") != 0) {
        return cr_cli_fail(CR_EXIT_USAGE, "--wait: '%s' is none of final, accepted, none", s->wait);
    }
    if (s->lifetime != NULL && !read_lifetime(s)) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "--ttl: '%s' is neither 1 to %d commits nor a time such as 10m",
                           s->lifetime, CR_TX_TTL_MAX);
    }
    if (s->is_unique && s->client_id == NULL)
        return cr_cli_fail(CR_EXIT_USAGE, "--unique needs --id");
    if (own->repeats != NULL && names_one_transaction(s)) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "this command sends many transactions and waits for each; "
                           "leave out --id, --as, --receipt and --wait");
    }
    s->again |= own->repeats != NULL;
    s->subject = s->words.count > 0 ? s->words.list[0] : command->name;
    if (own->home != NULL && !own->home_may_be_down) s->nodes.home = *own->home;
    int code = cr_cli_urls(&s->nodes, &s->urls);
    if (code == CR_EXIT_OK && own->home != NULL && own->home_may_be_down)
        code = cr_cli_prefer_home(&s->nodes, *own->home, &s->urls);
    /* Only now is the context chosen, which may have names for the groups. */
    if (code == CR_EXIT_OK && s->as != NULL) code = cr_group_path_read(s->as, &s->sender.as);
    return code;
}

static int read_options(const struct cr_command *command, int words, char **word,
                        const struct cr_tx_command *own, struct cr_submit *s)
{
    struct cr_option shared[] = {
        CR_OPT_JSON(&s->json),
        CR_OPT_NODES_WITH(&s->nodes, own->amend != NULL ? NULL : CR_HOME_OVERRIDDEN_BY),
        CR_OPT_TEXT("key", "FILE", &s->key_path,
                    "the signing key; default: $CRETO_KEY, or the local network's client.key"),
        CR_OPT_PASSPHRASE,
        CR_OPT_TEXT("account", "ACCOUNT", &s->account,
                    "the sender, required after a key change; default: the key's hash"),
        CR_OPT_TEXT("as", "GROUP", &s->as,
                    "send as a proposal of this group; default: the required group, if any"),
        CR_OPT_SWITCH("register", &s->registers, "register the account first if it is new",
                      .overridden_by = "dry-run"),
        CR_OPT_SWITCH("strict", &s->is_strict,
                      "exit with code 1 if any independent operation fails",
                      .overridden_by = "dry-run"),
        CR_OPT_NUMBER("max-fee", "UNITS", &s->fee_max, 0, INT64_MAX,
                      "refuse to sign if the fee is higher; requires protocol 3",
                      .repeat = CR_REPEAT_LOWEST),
        CR_OPT_UNGUARDED,
        CR_OPT_TEXT("wait", "UNTIL", &s->wait, "final (default), accepted or none",
                    .overridden_by = "dry-run"),
        CR_OPT_SECONDS("timeout", &s->timeout_s, 1, 86400, "how long to keep trying; default 30s",
                       .overridden_by = "dry-run"),
        CR_OPT_TEXT("id", "HEX", &s->client_id,
                    "a 16-byte idempotency key; reuse it when you retry; default: random"),
        CR_OPT_SWITCH("unique", &s->is_unique,
                      "exit with code 7 if this --id was used for other operations",
                      .overridden_by = "dry-run"),
        CR_OPT_NUMBER("valid-until", "N", &s->valid_until, 1, INT64_MAX,
                      "last commit that may execute the transaction; proposals expire separately"),
        CR_OPT_TEXT("ttl", "N|TIME", &s->lifetime,
                    "the transaction's lifetime, in commits or as an estimated time; default 20000",
                    .overridden_by = "valid-until"),
        CR_OPT_SWITCH("new", &s->again,
                      "sign a new transaction even if an earlier run of this command was executed",
                      .overridden_by = "id dry-run"),
        CR_OPT_TEXT("receipt", "FILE", &s->receipt.path,
                    "write the transaction's receipt to this new file", .overridden_by = "dry-run"),
        CR_OPT_DATED(&s->receipt.is_dated),
        CR_OPT_TRUST(&s->receipt.trust_flag),
        CR_OPT_TEXT("pending", "DIR", &s->folder,
                    "folder that stores transactions until their outcome is known",
                    .overridden_by = "dry-run"),
    };
    struct cr_option list[OWN_OPTIONS_MAX + CR_COUNT_OF(shared)];
    CR_ASSERT(own->options_count <= OWN_OPTIONS_MAX);
    for (size_t i = 1; i < CR_COUNT_OF(shared); i++) /* those after --json */
        if (shared[i].group == CR_OPTIONS_OWN) shared[i].group = CR_OPTIONS_SIGNING;
    for (uint32_t i = 0; i < own->options_count; i++)
        list[i] = own->options[i];
    memcpy(list + own->options_count, shared, sizeof shared);
    int code = cr_options_read(command, words, word, list, own->options_count + CR_COUNT_OF(shared),
                               &s->words);
    if (code >= 0) return code;
    code = apply_options(command, own, s);
    return code == CR_EXIT_OK ? -1 : code;
}

static int load_key(struct cr_submit *s)
{
    const char *chosen = cr_cli_signer(s->key_path, &s->nodes, &s->key_is_local);
    if (chosen == NULL) return CR_EXIT_USAGE;
    const bool is_of_node = chosen == s->own->key;
    const int code = is_of_node ? cr_cli_node_key_load(chosen, &s->key)
                                : cr_cli_secret_key_load(chosen, &s->key);
    if (code != CR_EXIT_OK) return code;
    cr_secret_key_public(s->key, &s->public);
    s->fields.account = cr_public_key_account(&s->public);
    return s->account != NULL ? cr_cli_account_of(s->account, &s->fields.account) : CR_EXIT_OK;
}

static int set_client_id(struct cr_submit *s)
{
    uint8_t *id = s->fields.client_id;
    if (s->client_id == NULL) {
        const ssize_t got = getrandom(id, CR_TX_CLIENT_ID_BYTES, 0);
        return got == CR_TX_CLIENT_ID_BYTES ? CR_EXIT_OK
                                            : cr_cli_fail(CR_EXIT_FAILED, "no random bytes");
    }
    if (cr_hex_decode(s->client_id, strlen(s->client_id), id, CR_TX_CLIENT_ID_BYTES) == CR_OK) {
        return CR_EXIT_OK;
    }
    return cr_cli_fail(CR_EXIT_USAGE, "--id: not 16 bytes in hexadecimal");
}

/* ---- for the hooks of a command ---- */

int cr_tx_keyed_hash(const void *bytes, size_t count, struct cr_hash *out)
{
    const struct cr_hash purpose = {"creto/pending/1"};
    struct cr_hash key;
    const enum cr_err err = cr_secret_key_derive(running.key, &purpose, &key);
    if (err != CR_OK)
        return cr_cli_fail(cr_cli_exit_of_signing(err), "%s", cr_secret_key_why(running.key, err));
    *out = cr_hash_keyed(key.bytes, bytes, count);
    return CR_EXIT_OK;
}

int cr_tx_send_aside(const json_t *operations, const char *otherwise)
{
    return cr_submit_send_aside(&running, operations, otherwise);
}

/* ---- the command ---- */

static json_t *read_file(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    (void)urls;
    return cr_cli_load_operations(words->list[0], cr_cli_find_account, code);
}

/* With --trust the outcome must be proven, also if its receipt is not kept. */
static bool needs_receipt(const struct cr_submit *s)
{
    const bool is_proven = s->receipt.trust_flag != NULL && strcmp(s->wait, "final") == 0;
    return !s->is_dry && (s->receipt.path != NULL || s->receipt.is_dated || is_proven);
}

static int prepare_receipt(struct cr_submit *s)
{
    uint32_t protocol;
    if (strcmp(s->wait, "final") != 0)
        return cr_cli_fail(CR_EXIT_USAGE, "a receipt needs --wait final");
    int code = cr_cli_running_protocol(&s->urls, &protocol);
    if (code == CR_EXIT_OK && !cr_protocol_has(protocol, CR_FEATURE_RECEIPTS))
        return cr_cli_fail(CR_EXIT_USAGE,
                           "receipts need protocol 2 (docs/guides/upgrade.md); nothing was sent");
    s->receipt.may_exist = s->client_id != NULL && s->chain.era > 0 && s->receipt.path != NULL &&
                           access(s->receipt.path, F_OK) == 0;
    if (code == CR_EXIT_OK) code = cr_cli_receipt_prepare(&s->receipt);
    if (code == CR_EXIT_OK && s->receipt.trust.chain != NULL &&
        !cr_hash_equal(&s->receipt.trust.genesis_id, &s->chain.genesis_id))
        return cr_cli_fail(CR_EXIT_USAGE,
                           "the trust file belongs to another chain; nothing was sent");
    return code;
}

static int take_own_key(struct cr_submit *s)
{
    cr_secret_key_free(s->key);
    s->key = NULL;
    s->key_path = s->own->key;
    s->registers = true;
    s->as = s->account = NULL;
    s->sender.as = (struct cr_group_path){0};
    return load_key(s);
}

/* A proposal may have independent operations, too. */
static bool may_fail_in_part(const struct cr_tx_file *file)
{
    for (size_t i = 0; i < cr_tx_file_count(file); i++) {
        const char *name = cr_client_text(cr_tx_file_at(file, i), "op");
        if (strcmp(name, "propose") == 0 || strcmp(name, "approve") == 0) return true;
    }
    return file->independent;
}

/* Each repetition begins as the first transaction did, with a new id, lifetime and timeout. */
static int perform_all(struct cr_submit *s)
{
    static struct cr_submit first;
    if (s->own->repeats == NULL) return cr_submit_perform(s);
    first = *s;
    for (;;) {
        int code = cr_submit_perform(s);
        if (code != CR_EXIT_OK || !*s->own->repeats) return code;
        *s = first;
        s->begin_us = cr_now_us();
        code = set_client_id(s);
        if (code == CR_EXIT_OK) code = cr_cli_chain(&s->urls, &s->chain);
        if (code != CR_EXIT_OK) return code;
    }
}

static int run(struct cr_submit *s, const struct cr_tx_command *own, json_t *root)
{
    struct cr_tx_file_failure failure;
    if (cr_tx_file_read(root, &s->sender.file, &failure) != CR_OK) {
        return cr_cli_fail(CR_EXIT_USAGE, "%s: %s", s->subject, failure.text);
    }
    if (!may_fail_in_part(&s->sender.file))
        cr_options_warn_unused("strict", "without independent operations");
    if (!needs_receipt(s) && own->amend == NULL)
        cr_options_warn_unused("trust", "unless the command waits until its outcome is final");
    int code = load_key(s);
    if (code == CR_EXIT_OK) code = set_client_id(s);
    if (code == CR_EXIT_OK && own->complete != NULL)
        code =
            own->complete(root, &s->urls, s->as != NULL ? s->sender.as.groups : &s->fields.account);
    if (code == CR_TX_NEEDS_OWN_KEY) code = take_own_key(s);
    if (code != CR_EXIT_OK) return code;
    /* Unknown, not failed: the transaction of an earlier run may have been executed. */
    code = cr_cli_chain(&s->urls, &s->chain);
    if (code != CR_EXIT_OK) return code == CR_EXIT_AUTH ? code : CR_EXIT_UNKNOWN;
    if (s->key_is_local) code = cr_cli_check_local_signer(&s->nodes, &s->chain.genesis_id);
    if (code == CR_EXIT_OK && needs_receipt(s)) code = prepare_receipt(s);
    if (code != CR_EXIT_OK) return code;
    uint64_t by_time = 0;
    if (s->lifetime != NULL) code = cr_network_confirm_height(s->urls.client, &s->chain);
    if (code == CR_EXIT_OK && s->ttl_ms > 0) code = cr_network_commits_in(s->ttl_ms, &by_time);
    if (code != CR_EXIT_OK) return code;
    if (s->ttl == 0)
        s->ttl = cr_client_fit_ttl(&s->chain,
                                   by_time > 0 ? cr_min(by_time, CR_TX_TTL_MAX) : CR_TTL_PRESET);
    memcpy(s->fields.chain, s->chain.chain, sizeof s->fields.chain);
    if (s->is_dry) return cr_submit_sign(s);
    if (s->registers) code = cr_submit_register(s);
    return code == CR_EXIT_OK ? perform_all(s) : code;
}

int cr_tx_submit_with(const struct cr_command *command, int words, char **word,
                      const struct cr_tx_command *own)
{
    struct cr_submit *s = &running;
    s->own = own;
    s->wait = "final";
    s->timeout_s = TIMEOUT_PRESET_S;
    s->fee_max = UINT64_MAX;
    s->pending.fd = -1;
    int code = read_options(command, words, word, own, s);
    if (code >= 0) return code;
    s->is_dry = own->is_dry != NULL && *own->is_dry;
    json_t *root = own->make(&s->words, &s->urls, &code);
    if (root == NULL) return code;
    if (s->receipt.path == NULL) s->receipt.path = own->receipt;
    if (own->from != NULL) s->sender.from = *own->from;
    if (s->key_path == NULL && own->key != NULL && own->key[0] != 0) {
        s->key_path = own->key;
        s->registers = true;
    }
    s->root = root;
    s->begin_us = cr_now_us();
    code = run(s, own, root);
    json_decref(root);
    cr_secret_key_free(s->key);
    return code;
}

int cr_tx_submit(const struct cr_command *command, int words, char **word, cr_tx_make *make)
{
    return cr_tx_submit_with(command, words, word, &(struct cr_tx_command){.make = make});
}

static int run_tx_submit(const struct cr_command *command, int words, char **word)
{
    static bool is_dry;
    const struct cr_option option = CR_OPT_DRY_RUN(&is_dry);
    const struct cr_tx_command own = {
        .options = &option, .options_count = 1, .make = read_file, .is_dry = &is_dry};
    return cr_tx_submit_with(command, words, word, &own);
}

const struct cr_command cr_tx_commands[] = {
    {"tx submit", "FILE|-", run_tx_submit,
     "Sign operations, send them and wait until they are final",
     "  $ echo '{\"op\":\"put\",\"key\":\"invoice/42\",\"value\":\"paid\"}' | creto tx submit -\n"
     "  $ creto tx submit ops.json --key client.key --api http://a:7080,http://b:7080\n\n"
     "FILE contains one operation, a list of them, or\n"
     "  {\"mode\":\"independent\",\"operations\":[...]}\n"
     "  {\"op\":\"put\",\"key\":K,\"value\":V}    K and V: text, or {\"hex\":\"00ff\"}\n"
     "  {\"op\":\"delete\",\"key\":K}\n"
     "  {\"op\":\"check\",\"key\":K,\"version\":N}  or \"value\":V, or \"absent\":true;\n"
     "                                      if the check fails, nothing is executed\n"
     "  {\"op\":\"transfer\",\"to\":HEX,\"amount\":N}\n"
     "  {\"op\":\"call\",\"contract\":HEX,\"function\":F,\"input\":V}\n"
     "  {\"op\":\"register\"}\n"
     "  {\"op\":\"validator-stake\",\"validator\":HEX,\"stake\":N}\n"
     "  {\"op\":\"validator-add\", plus the fields of a validator.json}\n",
     NULL},
    {0},
};
