/* SPDX-License-Identifier: Apache-2.0 */
/* creto validator bond, unbond, exit, withdraw, claim, commission, unjail, pardon: the commands
 * that send one operation about a validator that has a seat. */
#include <inttypes.h>
#include <string.h>

#include "cli/account_word.h"
#include "cli/tx/tx.h"
#include "cli/validator/validator_name.h"
#include "config/quantity.h"
#include "ledger/ledger.h"
#include "ledger/staking/amounts.h"

static struct {
    const char *op, *name;
    bool by_option; /* the last word was given as --amount or --share-bps */
    uint64_t amount;
    json_t *before; /* the answer of /v1/validators */
} wanted;

static json_t *make_plain(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    wanted.name = words->list[0];
    json_t *root = cr_cli_validator_op(wanted.op, wanted.name, urls, code);
    if (root != NULL) *code = cr_cli_get_json(urls, "/v1/validators", &wanted.before);
    if (*code == CR_EXIT_OK) return root;
    json_decref(root);
    return NULL;
}

static json_t *make_amount(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    *code = cr_network_read_amount(words->list[1], wanted.by_option, &wanted.amount);
    json_t *root = *code == CR_EXIT_OK ? make_plain(words, urls, code) : NULL;
    json_object_set_new(root, "amount", json_integer((json_int_t)wanted.amount));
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
    char hex[2 * CR_HASH_BYTES + 1];
    const char *share = words->list[2];
    uint64_t bps;
    if (!cr_quantity_read(share, strlen(share), 0, &bps) || bps > CR_BPS_ALL) {
        *code = cr_cli_fail(CR_EXIT_USAGE, "'%s' is not a share from 0 to %d; 100 is 1 %%", share,
                            CR_BPS_ALL);
        return NULL;
    }
    *code = cr_cli_account_hex(words->list[1], hex);
    json_t *root = *code == CR_EXIT_OK ? make_plain(words, urls, code) : NULL;
    json_object_set_new(root, "account", json_string(hex));
    json_object_set_new(root, "share_bps", json_integer((json_int_t)bps));
    return root;
}

/* ---- what has moved ---- */

/* A result has no amount, so it is what the validator had before and has no more. The end of an
 * epoch in between adds to these sums, and then the difference says nothing. */
static void print_taken(const json_t *before, const json_t *after, const char *label,
                        const char *sum)
{
    const uint64_t had = cr_client_number(before, sum), has = cr_client_number(after, sum);
    if (had > has) printf("%-11s %s\n", label, cr_network_amount(had - has).text);
}

static void print_balance(const struct cr_hash *account)
{
    char path[32 + 2 * CR_HASH_BYTES] = "/v1/accounts/";
    cr_hex_encode(account->bytes, CR_HASH_BYTES, path + strlen(path));
    json_t *answer = cr_network_detail(path, "what the balance is now");
    if (answer != NULL) printf("balance     %s\n", cr_network_money(answer, "balance").text);
    json_decref(answer);
}

static void explain_stake(const json_t *validator)
{
    const uint64_t stays =
        cr_client_number(validator, "bonded") - cr_client_number(validator, "leaving");
    if (cr_client_number(validator, "next_stake") >= stays) return;
    if (json_object_get(validator, "jailed_for") != NULL)
        puts("            a jailed validator has no stake; 'creto validator show' says more");
    else
        puts("            less than is bonded: stake grows over several epochs, and stays below a "
             "third of all");
}

static void print_moved(const struct cr_tx_outcome *outcome, const json_t *before,
                        const json_t *after)
{
    const bool bonds = strcmp(wanted.op, "bond") == 0;
    if (bonds) printf("added       %s\n", cr_network_amount(wanted.amount).text);
    if (strcmp(wanted.op, "claim") == 0) {
        print_taken(before, after, "claimed", "pending");
        print_taken(json_object_get(before, "commission"), json_object_get(after, "commission"),
                    "commission", "pending");
    } else {
        print_taken(before, after, "withdrawn", "unbonding");
        cr_cli_print_bonds(after);
    }
    print_balance(outcome->sender);
    if (!bonds && strcmp(wanted.op, "unbond") != 0) return;
    printf("stake       %" PRIu64 " now, %" PRIu64 " in the next epoch\n",
           cr_client_number(after, "stake"), cr_client_number(after, "next_stake"));
    if (bonds)
        explain_stake(after);
    else
        puts("            what leaves can be withdrawn unbonding_ms after its last vote; 'creto "
             "validator show' says when");
}

static int tell_money(const struct cr_tx_outcome *outcome, int code)
{
    const bool too_early = outcome->result == CR_RESULT_TOO_EARLY;
    if (!outcome->prints || (!outcome->is_executed && !too_early)) return code;
    json_t *answer = cr_network_detail("/v1/validators", "how much money the validator has now");
    const bool same_epoch =
        json_equal(json_object_get(answer, "epoch"), json_object_get(wanted.before, "epoch"));
    int ignored;
    const json_t *after =
        answer != NULL ? cr_cli_find_validator(answer, wanted.name, &ignored) : NULL;
    if (after != NULL && too_early) {
        cr_cli_print_bonds(after);
        if (cr_client_number(after, "unbonding") == 0 && cr_client_number(after, "leaving") == 0)
            puts("            nothing is unbonding, so waiting does not help");
    } else if (after != NULL) {
        print_moved(outcome,
                    same_epoch ? cr_cli_find_validator(wanted.before, wanted.name, &ignored) : NULL,
                    after);
    }
    json_decref(answer);
    return code;
}

/* ---- the commands ---- */

static int send_op(const struct cr_command *command, int words, char **word, const char *op,
                   struct cr_tx_command own)
{
    wanted.op = op;
    own.options_count = own.options != NULL;
    const int code = cr_tx_submit_with(command, words, word, &own);
    json_decref(wanted.before);
    return code;
}

static const struct cr_option amount = CR_OPT_WORD("amount", &wanted.by_option);
static const struct cr_option share = CR_OPT_WORD("share-bps", &wanted.by_option);

static int run_validator_bond(const struct cr_command *command, int words, char **word)
{
    return send_op(
        command, words, word, "bond",
        (struct cr_tx_command){.options = &amount, .make = make_amount, .conclude = tell_money});
}

static int run_validator_unbond(const struct cr_command *command, int words, char **word)
{
    return send_op(
        command, words, word, "unbond",
        (struct cr_tx_command){.options = &amount, .make = make_amount, .conclude = tell_money});
}

static int run_validator_exit(const struct cr_command *command, int words, char **word)
{
    return send_op(command, words, word, "unbond",
                   (struct cr_tx_command){.make = make_exit, .conclude = tell_money});
}

static int run_validator_withdraw(const struct cr_command *command, int words, char **word)
{
    return send_op(command, words, word, "withdraw",
                   (struct cr_tx_command){.make = make_plain, .conclude = tell_money});
}

static int run_validator_claim(const struct cr_command *command, int words, char **word)
{
    return send_op(command, words, word, "claim",
                   (struct cr_tx_command){.make = make_plain, .conclude = tell_money});
}

static int run_validator_commission(const struct cr_command *command, int words, char **word)
{
    return send_op(command, words, word, "commission",
                   (struct cr_tx_command){.options = &share, .make = make_commission});
}

static int run_validator_unjail(const struct cr_command *command, int words, char **word)
{
    return send_op(command, words, word, "unjail", (struct cr_tx_command){.make = make_plain});
}

static int run_validator_pardon(const struct cr_command *command, int words, char **word)
{
    return send_op(command, words, word, "pardon", (struct cr_tx_command){.make = make_plain});
}

const struct cr_command cr_validator_owner_commands[] = {
    {"validator bond", "NAME AMOUNT", run_validator_bond, "As a validator's owner, bond more money",
     "  $ creto validator bond bank-e 1000 --key owner.key\n", NULL},
    {"validator unbond", "NAME AMOUNT", run_validator_unbond,
     "As a validator's owner, begin to unbond money",
     "  $ creto validator unbond bank-e 1000 --key owner.key\n", NULL},
    {"validator exit", "NAME", run_validator_exit, "As a validator's owner, unbond all its money",
     "  $ creto validator exit bank-e --key owner.key\n"
     "\nLet the node run until 'creto validator show' says that its stake is 0.\n",
     NULL},
    {"validator withdraw", "NAME", run_validator_withdraw,
     "As a validator's owner, withdraw money that has finished unbonding",
     "  $ creto validator withdraw bank-e --key owner.key\n", NULL},
    {"validator claim", "NAME", run_validator_claim,
     "Move the rewards of a validator to the balance",
     "  $ creto validator claim bank-e --key owner.key\n", NULL},
    {"validator commission", "NAME ACCOUNT SHARE", run_validator_commission,
     "As a validator's owner, give an account a share of the rewards",
     "  $ creto validator commission bank-e host.json 500 --key owner.key\n\n"
     "SHARE is in basis points: 500 is 5 %.\n",
     NULL},
    {"validator unjail", "NAME", run_validator_unjail,
     "As a validator's owner, release the validator from jail",
     "  $ creto validator unjail bank-e --key owner.key\n\n"
     "If the validator was jailed for being absent, its node does this automatically.\n",
     NULL},
    {"validator pardon", "NAME", run_validator_pardon,
     "As the decider, let a tombstoned or removed validator return",
     "  $ creto validator pardon bank-e --key decider.key\n", NULL},
    {0},
};
