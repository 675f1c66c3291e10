/* SPDX-License-Identifier: Apache-2.0 */
/* creto validator bond, unbond, exit, withdraw, claim, commission, unjail, pardon: the commands
 * that send one operation about a validator that has a seat. */
#include "cli/account_word.h"
#include "cli/tx/tx.h"
#include "cli/validator/validator_name.h"
#include "ledger/staking/amounts.h"

static struct {
    const char *op;
    const struct cr_option *option; /* required; NULL: none */
    uint64_t number;                /* its value; UINT64_MAX: not given */
} wanted;

static json_t *make_plain(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    if (wanted.option == NULL || wanted.number != UINT64_MAX)
        return cr_cli_validator_op(wanted.op, words->list[0], urls, code);
    *code = cr_cli_fail(CR_EXIT_USAGE, "--%s N is missing: %s", wanted.option->name,
                        wanted.option->meaning);
    return NULL;
}

static json_t *make_amount(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    json_t *root = make_plain(words, urls, code);
    json_object_set_new(root, "amount", json_integer((json_int_t)wanted.number));
    return root;
}

static json_t *make_exit(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    json_t *root = make_plain(words, urls, code);
    json_object_set_new(root, "all", json_true());
    return root;
}

static json_t *make_commission(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    struct cr_hash account;
    char hex[2 * CR_HASH_BYTES + 1];
    *code = cr_cli_account_of(words->list[1], &account);
    if (*code != CR_EXIT_OK) return NULL;
    cr_hex_encode(account.bytes, CR_HASH_BYTES, hex);
    json_t *root = make_plain(words, urls, code);
    json_object_set_new(root, "account", json_string(hex));
    json_object_set_new(root, "share_bps", json_integer((json_int_t)wanted.number));
    return root;
}

static int send_op(const struct cr_command *command, int words, char **word, const char *op,
                   const struct cr_option *option, cr_tx_make *make)
{
    const uint32_t count = make == make_commission ? 2 : 1;
    wanted.op = op;
    wanted.option = option;
    wanted.number = UINT64_MAX;
    return cr_tx_submit_with(command, words, word,
                             &(struct cr_tx_command){.words_least = count,
                                                     .words_most = count,
                                                     .options = option,
                                                     .options_count = option != NULL,
                                                     .make = make});
}

static const struct cr_option amount = {.name = "amount",
                                        .kind = CR_OPTION_NUMBER,
                                        .value = "N",
                                        .out = &wanted.number,
                                        .meaning = "how many units",
                                        .most = INT64_MAX};
static const struct cr_option share = {.name = "share-bps",
                                       .kind = CR_OPTION_NUMBER,
                                       .value = "N",
                                       .out = &wanted.number,
                                       .meaning = "its share of the rewards; 100 is 1 %",
                                       .most = CR_BPS_ALL};

int cr_cli_validator_bond(const struct cr_command *command, int words, char **word)
{
    return send_op(command, words, word, "bond", &amount, make_amount);
}

int cr_cli_validator_unbond(const struct cr_command *command, int words, char **word)
{
    return send_op(command, words, word, "unbond", &amount, make_amount);
}

int cr_cli_validator_exit(const struct cr_command *command, int words, char **word)
{
    return send_op(command, words, word, "unbond", NULL, make_exit);
}

int cr_cli_validator_withdraw(const struct cr_command *command, int words, char **word)
{
    return send_op(command, words, word, "withdraw", NULL, make_plain);
}

int cr_cli_validator_claim(const struct cr_command *command, int words, char **word)
{
    return send_op(command, words, word, "claim", NULL, make_plain);
}

int cr_cli_validator_commission(const struct cr_command *command, int words, char **word)
{
    return send_op(command, words, word, "commission", &share, make_commission);
}

int cr_cli_validator_unjail(const struct cr_command *command, int words, char **word)
{
    return send_op(command, words, word, "unjail", NULL, make_plain);
}

int cr_cli_validator_pardon(const struct cr_command *command, int words, char **word)
{
    return send_op(command, words, word, "pardon", NULL, make_plain);
}
