/* SPDX-License-Identifier: Apache-2.0 */
/* creto group new, group change, group id */
#include <stdlib.h>
#include <string.h>

#include "cli/account_word.h"
#include "cli/tx/tx.h"
#include "ledger/governance/groups.h"
#include "json/group.h"

static struct {
    uint64_t threshold;
    struct cr_words members;
    const char *salt;
    bool json;
    struct cr_hash group; /* of `group change` */
} given = {.salt = "00000000000000000000000000000000"};

/* `group change` takes the first two options, and `group new` the first three. */
static const struct cr_option rule_options[] = {
    CR_OPT_NUMBER("threshold", "K", &given.threshold, 1, INT64_MAX,
                  "the weight that must approve a proposal (required)"),
    CR_OPT_LIST("member", "ACCOUNT[=W]", &given.members,
                "a member's id or file, and its weight (default 1); repeatable"),
    CR_OPT_TEXT("salt", "HEX", &given.salt,
                "16 bytes that distinguish groups with the same initial rule; default: zeros"),
};

/* "ACCOUNT" or "ACCOUNT=WEIGHT" */
static int add_member(const char *word, json_t *members)
{
    const char *equals = strrchr(word, '=');
    char name[CR_PATH_BYTES_MAX], hex[2 * CR_HASH_BYTES + 1], *end = NULL;
    const long long weight = equals != NULL ? strtoll(equals + 1, &end, 10) : 1;
    struct cr_hash account;
    if (weight < 1 || weight > UINT32_MAX || (equals != NULL && *end != 0))
        return cr_cli_fail(CR_EXIT_USAGE, "--member: '%s' has no weight from 1 to 2^32 - 1", word);
    if (!cr_path_copy(name, word)) return cr_cli_fail(CR_EXIT_USAGE, "--member: path too long");
    if (equals != NULL) name[equals - word] = 0;
    const int code = cr_cli_account_of(name, &account);
    if (code != CR_EXIT_OK) return code;
    cr_hex_encode(account.bytes, CR_HASH_BYTES, hex);
    json_array_append_new(members,
                          json_pack("{s:s, s:I}", "account", hex, "weight", (json_int_t)weight));
    return CR_EXIT_OK;
}

static int read_rule(struct cr_genesis_group *out)
{
    char why[CR_JSON_WHY_BYTES];
    if (given.threshold == 0 || given.members.count == 0)
        return cr_cli_fail(CR_EXIT_USAGE, "--threshold K and --member ACCOUNT are required");
    json_t *rule = json_pack("{s:s, s:I, s:[]}", "salt", given.salt, "threshold",
                             (json_int_t)given.threshold, "members");
    int code = CR_EXIT_OK;
    for (uint32_t i = 0; i < given.members.count && code == CR_EXIT_OK; i++)
        code = add_member(given.members.list[i], json_object_get(rule, "members"));
    if (code == CR_EXIT_OK && !cr_group_json_read(rule, out, why))
        code = cr_cli_fail(CR_EXIT_USAGE, "%s", why);
    json_decref(rule);
    return code;
}

static json_t *make_new(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    struct cr_genesis_group group = {0};
    (void)words, (void)urls;
    *code = read_rule(&group);
    if (*code != CR_EXIT_OK) return NULL;
    json_t *op = cr_group_json(&group);
    json_object_set_new(op, "op", json_string("group"));
    return op;
}

static json_t *make_change(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    *code = cr_cli_account_of(words->list[0], &given.group);
    if (*code != CR_EXIT_OK) return NULL;
    json_t *op = make_new(words, urls, code);
    json_object_del(op, "salt");
    return op;
}

static int run_group_new(const struct cr_command *command, int words, char **word)
{
    const struct cr_tx_command new = {
        .options = rule_options, .options_count = 3, .make = make_new};
    return cr_tx_submit_with(command, words, word, &new);
}

static int run_group_change(const struct cr_command *command, int words, char **word)
{
    const struct cr_tx_command change = {
        .options = rule_options, .options_count = 2, .make = make_change, .from = &given.group};
    return cr_tx_submit_with(command, words, word, &change);
}

static int run_group_id(const struct cr_command *command, int words, char **word)
{
    const struct cr_option list[] = {rule_options[0], rule_options[1], rule_options[2],
                                     CR_OPT_JSON(&given.json)};
    struct cr_genesis_group group = {0};
    char hex[2 * CR_HASH_BYTES + 1];
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), NULL);
    if (code >= 0) return code;
    code = read_rule(&group);
    if (code != CR_EXIT_OK) return code;
    const struct cr_op op = cr_groups_op_of(&group);
    const struct cr_hash id = cr_groups_id(&op);
    cr_hex_encode(id.bytes, CR_HASH_BYTES, hex);
    if (!given.json) {
        puts(hex);
        return CR_EXIT_OK;
    }
    json_t *json = cr_group_json(&group);
    json_object_set_new(json, "id", json_string(hex));
    cr_cli_print_json(json);
    return CR_EXIT_OK;
}

const struct cr_command cr_group_commands[] = {
    {"group new", "", run_group_new,
     "Create an account that acts when enough of its members approve",
     "  $ creto group new --threshold 2 --member a.json --member b.json --member c.json\n", NULL},
    {"group change", "GROUP", run_group_change,
     "Propose new members or a new threshold for a group",
     "  $ creto group change 77a0... --threshold 2 --member a.json=2 --member d.json --key "
     "a.key\n\n"
     "Specify the complete new list of members.\n",
     NULL},
    {"group id", "", run_group_id,
     "Compute a group's id from its initial members and threshold, offline",
     "  $ creto group id --threshold 2 --member a.json --member b.json --json > board.json\n\n"
     "The file identifies the group in other commands, and in 'creto genesis new --group'.\n",
     NULL},
    {0},
};
