/* SPDX-License-Identifier: Apache-2.0 */
/* creto validator add, stake, remove, standby: the decider gives votes. */
#include <errno.h>
#include <stdlib.h>

#include "cli/account_word.h"
#include "cli/tx/tx.h"
#include "cli/validator/validator_name.h"
#include "json/members.h"

static const char *owner_word; /* of `validator add` */

static int read_economy(struct cr_urls *urls, bool *is_on)
{
    json_t *answer;
    const int code = cr_cli_get_json(urls, "/v1/validators", &answer);
    if (code != CR_EXIT_OK) return code;
    *is_on = json_object_get(answer, "supply") != NULL;
    json_decref(answer);
    return CR_EXIT_OK;
}

/* The chain accepts only a registered owner. A newcomer usually has no token for a member's node,
 * and so registers its owner later, at its own node. Then *out stays zero. */
static int find_named_owner(const char *file, const json_t *named, struct cr_urls *urls,
                            struct cr_hash *out)
{
    char hex[2 * CR_HASH_BYTES + 1], path[sizeof hex + 16];
    struct cr_public_key key;
    struct cr_read read;
    const int code = cr_cli_public_key_read(file, named, &key);
    if (code != CR_EXIT_OK) return code;
    const struct cr_hash id = cr_public_key_account(&key);
    cr_hex_encode(id.bytes, CR_HASH_BYTES, hex);
    (void)snprintf(path, sizeof path, "/v1/accounts/%s", hex);
    const enum cr_found found = cr_read(urls->client, CR_GET(path), &read);
    if (found != CR_FOUND && found != CR_ABSENT) return cr_cli_read_failure(&read);
    cr_read_free(&read);
    if (found == CR_FOUND) {
        *out = id;
        return CR_EXIT_OK;
    }
    return cr_cli_fail(
        CR_EXIT_OK,
        "the owner in %s has no account yet, so the newcomer hands its validator "
        "over when its node is ready: see docs/guides/validators.md#adding-a-validator",
        file);
}

/* The PROFILE that follows in the same transaction, so one decision covers seat and owner. NULL
 * without a failure: there is none. `named` is the owner in the file, or NULL. */
static json_t *make_owner(const char *file, const json_t *named, struct cr_urls *urls, int *code)
{
    struct cr_genesis_validator newcomer;
    struct cr_hash owner = {0};
    bool has_economy = false;
    *code = read_economy(urls, &has_economy);
    if (*code == CR_EXIT_OK && has_economy && owner_word != NULL) {
        *code = cr_cli_fail(
            CR_EXIT_USAGE,
            "leave out --owner: with the economy on, the account that runs 'creto validator "
            "join' becomes the owner");
    }
    if (*code != CR_EXIT_OK || has_economy) return NULL;
    *code = cr_cli_validator_load(file, &newcomer);
    if (*code != CR_EXIT_OK) return NULL;
    *code = owner_word != NULL ? cr_cli_account_of(owner_word, &owner)
                               : find_named_owner(file, named, urls, &owner);
    if (*code != CR_EXIT_OK || (owner_word == NULL && cr_hash_is_zero(&owner))) return NULL;
    const struct cr_hash id = cr_public_key_account(&newcomer.consensus_key);
    return json_pack("{s:s, s:o, s:o}", "op", "profile", "validator", cr_json_id(&id), "owner",
                     cr_json_id(&owner));
}

static json_t *make_add(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    json_t *root = cr_cli_load_json(words->list[0], code);
    if (root == NULL) return NULL;
    /* The file comes from a stranger, and a list of operations would be signed as it is. */
    if (!json_is_object(root) || json_object_get(root, "operations") != NULL) {
        *code = cr_cli_fail(CR_EXIT_USAGE,
                            "%s is not a validator.json; expected a file from 'creto init'",
                            words->list[0]);
        json_decref(root);
        return NULL;
    }
    json_object_set_new(root, "op", json_string("validator-add"));
    const json_t *named = json_object_get(root, "owner");
    json_t *profile = NULL;
    *code = CR_EXIT_OK;
    if (owner_word != NULL || named != NULL)
        profile = make_owner(words->list[0], named, urls, code);
    for (const char *const *field = cr_cli_off_chain_fields; *field != NULL; field++)
        json_object_del(root, *field);
    if (profile != NULL) return json_pack("[o, o]", root, profile);
    if (*code == CR_EXIT_OK) return root;
    json_decref(root);
    return NULL;
}

static json_t *make_votes(const char *op, const char *name, const char *votes, struct cr_urls *urls,
                          int *code)
{
    char *end = NULL;
    errno = 0;
    const long long stake = strtoll(votes, &end, 10);
    if (*end != 0 || votes[0] == 0 || stake < 0 || errno != 0) {
        *code = cr_cli_fail(CR_EXIT_USAGE, "'%s' is not a stake: it is a whole number, 0 or more",
                            votes);
        return NULL;
    }
    json_t *root = cr_cli_validator_op(op, name, urls, code);
    json_object_set_new(root, "stake", json_integer(stake));
    return root;
}

static json_t *make_stake(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    return make_votes("validator-stake", words->list[0], words->list[1], urls, code);
}

static json_t *make_remove(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    return make_votes("validator-stake", words->list[0], "0", urls, code);
}

static json_t *make_standby(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    return make_votes("validator-standby", words->list[0], words->list[1], urls, code);
}

static int run_validator_add(const struct cr_command *command, int words, char **word)
{
    const struct cr_option owner =
        CR_OPT_TEXT("owner", "ACCOUNT", &owner_word,
                    "votes for the validator and holds its money; default: the owner in FILE");
    return cr_tx_submit_with(
        command, words, word,
        &(struct cr_tx_command){.options = &owner, .options_count = 1, .make = make_add});
}

static int run_validator_stake(const struct cr_command *command, int words, char **word)
{
    return cr_tx_submit(command, words, word, make_stake);
}

static int run_validator_remove(const struct cr_command *command, int words, char **word)
{
    return cr_tx_submit(command, words, word, make_remove);
}

static int run_validator_standby(const struct cr_command *command, int words, char **word)
{
    return cr_tx_submit(command, words, word, make_standby);
}

const struct cr_command cr_validator_commands[] = {
    {"validator add", "FILE", run_validator_add,
     "As the decider, let a validator join with the next epoch",
     "  $ creto validator add bank-e.json --key decider.key\n\n"
     "FILE is the newcomer's validator.json. The owner in FILE applies only if it has an account.\n"
     "With the economy on, omit --owner: the newcomer's owner then runs 'validator join'.\n",
     NULL},
    {"validator stake", "NAME N", run_validator_stake,
     "As the decider, set a validator's stake for the next epoch",
     "  $ creto validator stake bank-b 20 --key decider.key\n", NULL},
    {"validator remove", "NAME", run_validator_remove,
     "As the decider, remove a validator (sets its stake to 0)",
     "  $ creto validator remove bank-b --key decider.key\n\n"
     "The node continues as an observer, and 'creto validator stake' brings it back. With the\n"
     "economy on, its money unbonds, and only 'creto validator pardon' lets it bond again.\n",
     NULL},
    {"validator standby", "NAME N", run_validator_standby,
     "As the decider, let a standby take N votes while a validator is jailed",
     "  $ creto validator standby bank-e 10 --key decider.key\n", NULL},
    {0},
};
