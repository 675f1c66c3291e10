/* SPDX-License-Identifier: Apache-2.0 */
/* creto validator rotate, creto validator profile (docs/guides/keys.md) */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/account_word.h"
#include "cli/node_key.h"
#include "cli/shell.h"
#include "cli/signer.h"
#include "cli/tx/possession.h"
#include "cli/tx/tx.h"
#include "cli/validator/validator_name.h"
#include "config/genesis/genesis_file.h"
#include "node/signer/consensus_key.h"
#include "os/clock.h"
#include "store/files.h"
#include "wire/features.h"
#include "json/members.h"

static struct {
    const char *home, *owner;
    const char *token_signer; /* rotate: --signer */
    bool resumes, renews, leaves_token;
    bool was_accepted; /* rotate: an earlier attempt has brought the new keys to the chain */
    struct cr_config config;
    char signer[CR_PATH_BYTES_MAX]; /* rotate: the consensus key, if its account is the owner */
    struct cr_hash held;            /* rotate: its account; zeros if only a signer has the key */
    json_t *profile;                /* rotate: with the new keys */
    uint64_t balance;               /* rotate: of the account of the old consensus key */
    json_t *item;                   /* profile: the validator, if there is a file */
    struct cr_public_key key;       /* profile: the consensus key of the file */
} wishes;

static json_t *account_json(const struct cr_hash *account)
{
    char hex[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(account->bytes, CR_HASH_BYTES, hex);
    return json_string(hex);
}

static bool names_key(const json_t *item, const char *member, const struct cr_public_key *key)
{
    const struct cr_hash account = cr_public_key_account(key);
    struct cr_hash named;
    return cr_json_read_hex(json_object_get(item, member), named.bytes, CR_HASH_BYTES) &&
           cr_hash_equal(&named, &account);
}

static int fetch_validators(struct cr_urls *urls, json_t **out)
{
    const int code = cr_cli_get_json(urls, "/v1/validators", out);
    if (code != CR_EXIT_OK) return code;
    if (json_object_get(json_array_get(json_object_get(*out, "validators"), 0), "owner"))
        return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_USAGE,
                       "in protocol 1 the keys and the address of a validator cannot change; see: "
                       "%s protocol show",
                       cr_shell_program());
}

/* `path`: the new consensus key. */
static int add_proof(json_t *op, struct cr_urls *urls, const char *path)
{
    struct cr_hash id;
    int code = CR_EXIT_OK;
    if (!cr_json_read_hex(json_object_get(op, "validator"), id.bytes, CR_HASH_BYTES))
        return cr_cli_fail(CR_EXIT_FAILED, "the node does not name the id of the validator");
    json_t *proof = cr_cli_prove_possession(urls, path, CR_OP_PROFILE, &id, &code);
    if (proof != NULL) json_object_set(op, "proof", json_object_get(proof, "proof"));
    json_decref(proof);
    return code;
}

/* A replaced key must lose the seat, too. So an owner that is the account of the consensus key
 * follows that key. The decider builds on the running epoch, unless the pending change is
 * its own. */
static void move_owner(json_t *op, const json_t *item, const struct cr_public_key *key,
                       bool by_owner)
{
    const bool keeps_pending = by_owner || json_is_true(json_object_get(item, "next_is_final")) ||
                               json_object_get(item, "signer") == NULL;
    const char *signer = keeps_pending ? "next_signer" : "signer";
    const char *owner = cr_client_text(item, keeps_pending ? "next_owner" : "owner");
    const struct cr_hash account = cr_public_key_account(key);
    if (strcmp(owner, cr_client_text(item, signer)) == 0 && !names_key(item, signer, key))
        json_object_set_new(op, "owner", account_json(&account));
}

static json_t *finish(json_t *op, json_t *answer, int code)
{
    json_decref(answer);
    if (code == CR_EXIT_OK) return op;
    json_decref(op);
    return NULL;
}

/* ---- rotate ---- */

static bool has_file(const char *name)
{
    char path[CR_PATH_BYTES_MAX];
    return cr_path_join(path, wishes.config.keys, name) && access(path, F_OK) == 0;
}

/* The chain accepts no key that has signed before. So a key that it has not accepted yet may get a
 * guard that says "nothing signed". */
static int make_guard(const struct cr_public_key *key, bool is_accepted)
{
    char path[CR_PATH_BYTES_MAX];
    CR_ASSERT(cr_path_join(path, wishes.config.keys, "next/guard")); /* shorter than the keys' */
    return is_accepted ? CR_EXIT_OK : cr_cli_make_guard(path, key);
}

/* Keys that are there already are used, so the command can be repeated. */
static int make_next_keys(const json_t *item, struct cr_public_key *consensus,
                          struct cr_public_key *transport)
{
    const char *keys = wishes.config.keys;
    char folder[CR_PATH_BYTES_MAX];
    if (!cr_path_join(folder, keys, "next"))
        return cr_cli_fail(CR_EXIT_USAGE, "%s: too long", keys);
    if (has_file("next/guard") && !has_file("next/consensus.key")) {
        return cr_cli_fail(CR_EXIT_CONFLICT,
                           "%s has a guard but no consensus.key: start the node, which completes "
                           "the last rotation; if that folder is still there then, add --fresh",
                           folder);
    }
    const enum cr_err err = cr_cli_make_folder(folder);
    if (err != CR_OK)
        return cr_cli_fail(cr_cli_exit_of(err), "cannot make %s: %s", folder, cr_cli_reason(err));
    int code = cr_cli_make_consensus_key(folder, "consensus.key", wishes.token_signer, consensus);
    if (code == CR_EXIT_OK)
        code = cr_cli_make_key(folder, "transport.key", CR_ALG_MLDSA65, transport);
    if (code == CR_EXIT_OK) code = make_guard(consensus, names_key(item, "next_signer", consensus));
    if (code == CR_EXIT_OK && !cr_files_sync_parent(&cr_files_system, folder))
        code = cr_cli_fail(CR_EXIT_IO, "cannot sync %s: %s", keys, cr_cli_reason(CR_ERR_IO));
    return code;
}

static json_t *profile_json(const json_t *item, const struct cr_public_key *consensus,
                            const struct cr_public_key *transport)
{
    char hex[2][2 * CR_MLDSA65_KEY_BYTES + 1];
    cr_hex_encode(consensus->bytes, CR_MLDSA65_KEY_BYTES, hex[0]);
    cr_hex_encode(transport->bytes, CR_MLDSA65_KEY_BYTES, hex[1]);
    return json_pack("{s:s, s:s, s:I, s:s, s:s}", "name", cr_client_text(item, "name"), "address",
                     cr_client_text(item, "address"), "stake",
                     (json_int_t)cr_max(cr_client_number(item, "next_stake"), 1), "consensus_key",
                     hex[0], "transport_key", hex[1]);
}

/* The operation names no address, so that it cannot undo a change of the address. */
static int add_new_keys(json_t *op, struct cr_urls *urls)
{
    uint32_t protocol;
    const int code = cr_cli_running_protocol(urls, &protocol);
    json_t *profile = json_copy(wishes.profile);
    if (!cr_protocol_is_draft(protocol)) json_object_del(profile, "address");
    json_object_set_new(op, "profile", profile);
    return code;
}

static int find_balance(struct cr_urls *urls, const char *account)
{
    char path[32 + 2 * CR_HASH_BYTES];
    json_t *answer = NULL;
    (void)snprintf(path, sizeof path, "/v1/accounts/%.64s", account);
    const int code = cr_cli_look_up(urls, path, &answer);
    wishes.balance = cr_client_number(answer, "balance");
    json_decref(answer);
    return code;
}

/* The node can change the file meanwhile, and a reference can name any key. So only a secret counts
 * as held. */
static int load_own_key(char path[CR_PATH_BYTES_MAX], struct cr_public_key *out)
{
    struct cr_secret_key *secret = NULL;
    struct cr_consensus_key *moved = NULL;
    if (!cr_path_join(path, wishes.config.keys, "consensus.key") || access(path, F_OK) != 0 ||
        (moved = cr_consensus_key_read_reference(path)) != NULL) {
        cr_consensus_key_free(moved);
        return cr_cli_validator_key(&wishes.config, "consensus.key", path, out);
    }
    const int code = cr_cli_node_key_load(path, &secret);
    if (code != CR_EXIT_OK) return code;
    cr_secret_key_public(secret, out);
    cr_secret_key_free(secret);
    wishes.held = cr_public_key_account(out);
    return CR_EXIT_OK;
}

/* An operator with a signer does not trust the node, which can write keys/next. */
static int refuse_planted_keys(void)
{
    const bool has_keys = has_file("next/consensus.key") || has_file("next/transport.key");
    if (!cr_hash_is_zero(&wishes.held) || !has_keys || wishes.resumes) return CR_EXIT_OK;
    return cr_cli_fail(
        CR_EXIT_CONFLICT,
        "%s/next exists. If your last attempt created it, add --resume; otherwise an intruder may "
        "have created it, see docs/guides/signer.md",
        wishes.config.keys);
}

/* 'key restore --replace' can leave the keys in use there. Naming them would rotate nothing. */
static bool is_next_key_in_use(const struct cr_public_key *own)
{
    char path[CR_PATH_BYTES_MAX];
    struct cr_public_key next;
    return has_file("next/consensus.key") && !has_file("next/guard") &&
           cr_cli_validator_key(&wishes.config, "next/consensus.key", path, &next) == CR_EXIT_OK &&
           cr_public_key_equal(&next, own);
}

/* Keys that a proposal still names may be needed after all, so they are only renamed. */
static int give_up_next_keys(const json_t *item, const struct cr_public_key *own)
{
    char next[CR_PATH_BYTES_MAX], unused[CR_PATH_BYTES_MAX + 32];
    if (!has_file("next") || !(wishes.renews || is_next_key_in_use(own))) return CR_EXIT_OK;
    if (!json_equal(json_object_get(item, "signer"), json_object_get(item, "next_signer"))) {
        return cr_cli_fail(CR_EXIT_CONFLICT, "the chain has accepted new keys for this validator: "
                                             "wait for their epoch, then rotate again");
    }
    CR_ASSERT(cr_path_join(next, wishes.config.keys, "next")); /* it exists */
    (void)snprintf(unused, sizeof unused, "%s.unused-%" PRIu64, next, cr_wall_ms());
    if (rename(next, unused) == 0 && cr_files_sync_parent(&cr_files_system, next))
        return cr_cli_fail(CR_EXIT_OK, "the keys of the last attempt are now in %s", unused);
    return cr_cli_check_written(unused, CR_ERR_IO);
}

/* The ledger compares the name with the id, so the node cannot get the seat of another. */
static int check_name(const json_t *item)
{
    char path[CR_PATH_BYTES_MAX];
    if (!cr_path_join(path, wishes.config.home, "validator.json")) return CR_EXIT_OK;
    json_t *own = json_load_file(path, 0, NULL);
    const json_t *name = json_object_get(own, "name");
    const bool differs = name != NULL && !json_equal(name, json_object_get(item, "name"));
    json_decref(own);
    if (!differs) return CR_EXIT_OK;
    return cr_cli_fail(
        CR_EXIT_CONFLICT,
        "the node claims another name than the one in %s; correct that file, or look for "
        "an intruder",
        path);
}

/* A key leaves its token only on request. A key in a token cannot act as the owner, because the
 * signer refuses such transactions. */
static int check_token(const json_t *item, const char *path)
{
    if (wishes.token_signer == NULL) {
        if (wishes.leaves_token || cr_cli_node_key_label(path).text[0] == 0) return CR_EXIT_OK;
        return cr_cli_fail(
            CR_EXIT_USAGE,
            "the consensus key is in a hardware module: give --signer FOLDER to generate the next "
            "key there, or --to-file");
    }
    if (!json_equal(json_object_get(item, "next_owner"), json_object_get(item, "next_signer")))
        return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_CONFLICT,
                       "the consensus key owns this validator, but a signer does not sign for an "
                       "owner; first run: %s validator profile NAME --owner ACCOUNT",
                       cr_shell_program());
}

/* An interrupted attempt may have had --signer. */
static int refuse_next_key_in_token(void)
{
    char path[CR_PATH_BYTES_MAX];
    if (!wishes.leaves_token || wishes.token_signer != NULL ||
        !cr_path_join(path, wishes.config.keys, "next/consensus.key") ||
        cr_cli_node_key_label(path).text[0] == 0)
        return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_CONFLICT,
                       "%s is in a hardware module; for a key in a file, give --fresh", path);
}

static int fill_rotation(json_t *op, const json_t *answer, struct cr_urls *urls)
{
    const json_t *list = json_object_get(answer, "validators"), *item = NULL;
    struct cr_public_key own, consensus = {0}, transport = {0};
    char path[CR_PATH_BYTES_MAX];
    int code = load_own_key(path, &own);
    if (code != CR_EXIT_OK) return code;
    for (size_t i = 0; i < json_array_size(list); i++)
        if (names_key(json_array_get(list, i), "signer", &own)) item = json_array_get(list, i);
    if (item == NULL) {
        return cr_cli_fail(CR_EXIT_NOT_FOUND,
                           "no validator of the running epoch has the key %s; if the node is "
                           "behind, let it catch up first",
                           path);
    }
    if (names_key(item, "owner", &own)) memcpy(wishes.signer, path, sizeof wishes.signer);
    code = check_name(item);
    if (code == CR_EXIT_OK) code = check_token(item, path);
    if (code == CR_EXIT_OK) code = give_up_next_keys(item, &own);
    if (code == CR_EXIT_OK) code = refuse_next_key_in_token();
    if (code == CR_EXIT_OK) code = refuse_planted_keys();
    if (code == CR_EXIT_OK) code = make_next_keys(item, &consensus, &transport);
    if (code != CR_EXIT_OK) return code;
    wishes.was_accepted = names_key(item, "next_signer", &consensus);
    wishes.profile = profile_json(item, &consensus, &transport);
    json_object_set(op, "validator", json_object_get(item, "validator"));
    move_owner(op, item, &consensus, true);
    code = add_new_keys(op, urls);
    if (code == CR_EXIT_OK) code = find_balance(urls, cr_client_text(item, "signer"));
    if (code != CR_EXIT_OK) return code;
    CR_ASSERT(cr_path_join(path, wishes.config.keys, "next/consensus.key")); /* it was made */
    return add_proof(op, urls, path);
}

static json_t *make_rotation(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    (void)words;
    json_t *answer = NULL, *op = json_pack("{s:s}", "op", "profile");
    *code = cr_cli_config_load(wishes.home, &wishes.config);
    if (*code == CR_EXIT_OK) *code = fetch_validators(urls, &answer);
    if (*code == CR_EXIT_OK) *code = fill_rotation(op, answer, urls);
    return finish(op, answer, *code);
}

static bool is_operator(const struct cr_hash *account)
{
    static struct cr_genesis genesis;
    struct cr_config_failure failure;
    return cr_genesis_load(wishes.config.genesis, &genesis, &failure) == CR_OK &&
           cr_hash_equal(account, &genesis.operator_account);
}

/* The node can read the new key, so its word alone must not make that key the owner. The operator
 * account may name any owner, so the old key signs in its place: then the ledger checks the
 * claim. */
static int complete_rotation(json_t *op, struct cr_urls *urls, const struct cr_hash *sender)
{
    (void)urls;
    if (!json_object_get(op, "owner") || cr_hash_equal(sender, &wishes.held)) return CR_EXIT_OK;
    if (!cr_hash_is_zero(&wishes.held) && wishes.signer[0] != 0 && is_operator(sender)) {
        (void)cr_cli_fail(
            CR_EXIT_OK,
            "the node says that its consensus key owns this validator, so that key signs");
        return CR_TX_NEEDS_OWN_KEY;
    }
    return cr_cli_fail(
        CR_EXIT_CONFLICT,
        "the node says that its consensus key owns this validator. If that is "
        "wrong, look for an intruder; else run with a backup "
        "of that key or as the decider: %s validator profile NAME --owner ACCOUNT; then rotate "
        "with --fresh",
        cr_shell_program());
}

/* The keys are on their way to the chain, so a failure here is only reported. */
static void update_validator_json(void)
{
    char path[CR_PATH_BYTES_MAX];
    if (!cr_path_join(path, wishes.config.home, "validator.json")) return;
    json_t *former = json_load_file(path, 0, NULL), *json = json_deep_copy(wishes.profile);
    for (const char *const *field = cr_cli_off_chain_fields; *field != NULL; field++) {
        if (json_object_get(former, *field) != NULL)
            json_object_set(json, *field, json_object_get(former, *field));
    }
    char *text = json_dumps(json, JSON_INDENT(2));
    const enum cr_err err = text != NULL ? cr_cli_replace_file(path, text) : CR_OK;
    if (err != CR_OK) fprintf(stderr, "%s keeps the old keys: %s\n", path, cr_cli_reason(err));
    free(text);
    json_decref(json);
    json_decref(former);
}

static int run_validator_rotate(const struct cr_command *command, int words, char **word)
{
    const struct cr_option list[] = {
        CR_OPT_HOME(&wishes.home), CR_OPT_SIGNER(&wishes.token_signer),
        CR_OPT_SWITCH("to-file", &wishes.leaves_token,
                      "replace a key in a hardware module with a key file",
                      .overridden_by = "signer"),
        CR_OPT_SWITCH("resume", &wishes.resumes,
                      "with a signer: confirm that you generated the keys in keys/next"),
        CR_OPT_SWITCH("fresh", &wishes.renews,
                      "generate new keys instead of reusing those of the last attempt")};
    const int code = cr_tx_submit_with(command, words, word,
                                       &(struct cr_tx_command){.options = list,
                                                               .options_count = CR_COUNT_OF(list),
                                                               .make = make_rotation,
                                                               .home = &wishes.home,
                                                               .key = wishes.signer,
                                                               .complete = complete_rotation});
    if (code == CR_EXIT_OK && wishes.profile != NULL) {
        update_validator_json();
        fprintf(
            stderr,
            "back up the keys in %s/next by 'creto key backup --next'; the node changes to them "
            "by itself when an epoch begins with them\n",
            wishes.config.keys);
        if (wishes.balance > 0) {
            fprintf(stderr,
                    "the account of the old consensus key keeps its balance of %s; "
                    "transfer it before you destroy that key in %s/old\n",
                    cr_network_amount(wishes.balance).text, wishes.config.keys);
        }
    } else if (wishes.was_accepted) { /* their epoch may have begun, with another owner */
        fprintf(stderr, "the node says that an earlier attempt with these keys has succeeded, so "
                        "no other is needed; see 'creto validator list'\n");
    } else if (wishes.profile != NULL) {
        fprintf(stderr,
                "the next attempt uses the keys in %s/next again; only after the result known-key, "
                "add --fresh\n",
                wishes.config.keys);
    }
    json_decref(wishes.profile);
    return code;
}

/* ---- profile ---- */

/* Without --home the validator's folder is the one in which the file lies. */
static const char *folder_of(const char *file, char out[CR_PATH_BYTES_MAX])
{
    const char *slash = strrchr(file, '/');
    (void)snprintf(out, CR_PATH_BYTES_MAX, "%.*s.", slash != NULL ? (int)(slash - file) + 1 : 0,
                   file);
    return wishes.home != NULL ? wishes.home : out;
}

/* Whether this user can read a key of that name, in use or next, and it is that of the profile. */
static bool folder_has(const json_t *profile, const char *role)
{
    struct cr_public_key named = {.alg = CR_ALG_MLDSA65};
    char name[32], path[CR_PATH_BYTES_MAX];
    bool has = false;
    (void)snprintf(name, sizeof name, "%s_key", role);
    if (!cr_json_read_hex(json_object_get(profile, name), named.bytes, CR_MLDSA65_KEY_BYTES))
        return false;
    for (int is_next = 0; is_next < 2 && !has; is_next++) {
        struct cr_consensus_key *key = NULL;
        (void)snprintf(name, sizeof name, "%s%s.key", is_next ? "next/" : "", role);
        if (!cr_path_join(path, wishes.config.keys, name) ||
            cr_consensus_key_load(path, &key) != CR_OK)
            continue;
        has = (key->secret || key->label.text[0] != 0) && cr_public_key_equal(&key->public, &named);
        cr_consensus_key_free(key);
    }
    return has;
}

/* No proof covers the transport key, and with a wrong one the node cannot start. A script may put
 * the key there later. */
static int check_transport_key(const char *file, const json_t *profile)
{
    char folder[CR_PATH_BYTES_MAX];
    struct cr_config_failure failure;
    if (cr_config_load(folder_of(file, folder), &wishes.config, &failure) != CR_OK ||
        !folder_has(profile, "consensus") || folder_has(profile, "transport"))
        return CR_EXIT_OK;
    const bool stops = cr_cli_is_person();
    return cr_cli_fail(
        stops ? CR_EXIT_USAGE : CR_EXIT_OK,
        "%s%s names a transport key that is not in %s, so that node would stop when the next "
        "epoch begins; was the file damaged by an edit?",
        stops ? "" : "warning: ", file, wishes.config.keys);
}

static int prove_by_folder(json_t *op, struct cr_urls *urls, const char *file,
                           const struct cr_public_key *wanted)
{
    char folder[CR_PATH_BYTES_MAX], path[CR_PATH_BYTES_MAX];
    struct cr_public_key key;
    int code = cr_cli_config_load(folder_of(file, folder), &wishes.config);
    if (code != CR_EXIT_OK) return code;
    const char *name = has_file("next/consensus.key") ? "next/consensus.key" : "consensus.key";
    if (has_file(name)) code = cr_cli_validator_key(&wishes.config, name, path, &key);
    if (code != CR_EXIT_OK) return code;
    if (has_file(name) && cr_public_key_equal(&key, wanted)) return add_proof(op, urls, path);
    return cr_cli_fail(CR_EXIT_USAGE,
                       "%s names a new consensus key, which is not in %s. Name its folder with "
                       "--home, or make the file on its machine: %s validator offer --owner %s",
                       file, wishes.config.keys, cr_shell_program(),
                       cr_client_text(op, "validator"));
}

/* `json`: a validator.json, or an offer, which has one and the proof. */
static int fill_profile(json_t *op, const json_t *item, struct cr_urls *urls, const char *file,
                        json_t *json)
{
    json_t *proof = cr_cli_proof_in(json, CR_OP_PROFILE);
    json_t *profile = proof != NULL ? json_object_get(json, "profile") : json;
    struct cr_public_key key = {.alg = CR_ALG_MLDSA65};
    if (!cr_json_read_hex(json_object_get(profile, "consensus_key"), key.bytes,
                          CR_MLDSA65_KEY_BYTES))
        return cr_cli_fail(CR_EXIT_USAGE,
                           "%s has no consensus key; expected a file from 'creto init'", file);
    if (strcmp(cr_client_text(profile, "name"), cr_client_text(item, "name")) != 0) {
        return cr_cli_fail(CR_EXIT_USAGE, "%s: \"name\" must be '%s': a validator keeps its name",
                           file, cr_client_text(item, "name"));
    }
    const int code = check_transport_key(file, profile);
    if (code != CR_EXIT_OK) return code;
    json_object_set(op, "profile", profile);
    wishes.key = key;
    wishes.item = json_deep_copy(item);
    if (proof != NULL) json_object_set(op, "proof", proof);
    if (proof != NULL || names_key(item, "signer", &key) || names_key(item, "next_signer", &key))
        return CR_EXIT_OK;
    return prove_by_folder(op, urls, file, &key);
}

static json_t *make_profile(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    json_t *answer = NULL, *op = json_pack("{s:s}", "op", "profile");
    struct cr_hash owner;
    *code = wishes.owner != NULL ? cr_cli_account_of(wishes.owner, &owner) : CR_EXIT_OK;
    if (wishes.owner == NULL && words->count < 2)
        *code = cr_cli_fail(CR_EXIT_USAGE, "nothing would change: give FILE or --owner ACCOUNT");
    if (*code == CR_EXIT_OK) *code = fetch_validators(urls, &answer);
    const json_t *item =
        *code == CR_EXIT_OK ? cr_cli_find_validator(answer, words->list[0], code) : NULL;
    if (item == NULL) return finish(op, answer, *code);
    json_object_set(op, "validator", json_object_get(item, "validator"));
    json_t *json = words->count > 1 ? cr_cli_load_json(words->list[1], code) : NULL;
    if (json != NULL) *code = fill_profile(op, item, urls, words->list[1], json);
    if (wishes.owner != NULL) json_object_set_new(op, "owner", account_json(&owner));
    json_decref(json);
    return finish(op, answer, *code);
}

static int complete_profile(json_t *op, struct cr_urls *urls, const struct cr_hash *sender)
{
    json_t *account = account_json(sender);
    (void)urls;
    if (wishes.item != NULL && wishes.owner == NULL)
        move_owner(op, wishes.item, &wishes.key,
                   json_equal(account, json_object_get(wishes.item, "owner")));
    json_decref(account);
    if (wishes.owner == NULL && json_object_get(op, "owner") != NULL)
        fprintf(stderr, "the new consensus key becomes the owner; --owner names another\n");
    return CR_EXIT_OK;
}

static int run_validator_profile(const struct cr_command *command, int words, char **word)
{
    const struct cr_option options[] = {
        CR_OPT_TEXT("owner", "ACCOUNT", &wishes.owner, "the owner from the next epoch on"),
        CR_OPT_TEXT(
            "home", "DIR", &wishes.home,
            "home folder with a new consensus key; a running node is queried; default: FILE's")};
    return cr_tx_submit_with(command, words, word,
                             &(struct cr_tx_command){.options = options,
                                                     .options_count = CR_COUNT_OF(options),
                                                     .make = make_profile,
                                                     .home = &wishes.home,
                                                     .home_may_be_down = true,
                                                     .complete = complete_profile});
}

const struct cr_command cr_validator_profile_commands[] = {
    {"validator rotate", "", run_validator_rotate,
     "Replace both keys of a running validator with the next epoch",
     "  $ creto validator rotate --home /var/lib/creto\n\n"
     "The consensus key signs the change. If another account owns the validator, give --key.\n",
     NULL},
    {"validator profile", "NAME [FILE]", run_validator_profile,
     "Change the address, keys or owner of a validator",
     "  $ creto validator profile bank-b /var/lib/creto/validator.json --key owner.key\n"
     "  $ creto validator profile bank-b --owner board.json --key owner.key\n\n"
     "The decider can also run this command, for example to replace lost keys.\n",
     NULL},
    {0},
};
