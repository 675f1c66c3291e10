/* SPDX-License-Identifier: Apache-2.0 */
/* creto validator add, stake, remove, standby: the decider gives votes. */
#include <errno.h>
#include <stdlib.h>

#include "cli/tx/tx.h"
#include "cli/validator/validator_name.h"

static json_t *make_add(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    (void)urls;
    json_t *root = cr_cli_load_json(words->list[0], code);
    if (root != NULL) json_object_set_new(root, "op", json_string("validator-add"));
    return root;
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
    return cr_tx_submit(command, words, word, make_add);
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
     "  $ creto validator add bank-e/validator.json --key decider.key\n"
     "\nWith the economy on this is an invitation, and its owner goes on with 'validator join'.\n",
     NULL},
    {"validator stake", "NAME N", run_validator_stake,
     "As the decider, set the stake that a validator has next",
     "  $ creto validator stake bank-b 20 --key decider.key\n", NULL},
    {"validator remove", "NAME", run_validator_remove,
     "As the decider, remove a validator (sets its stake to 0)",
     "  $ creto validator remove bank-b --key decider.key\n\n"
     "Its node goes on as an observer; 'creto validator stake' brings it back. With the economy\n"
     "on its money unbonds, and only 'creto validator pardon' lets it bond again.\n",
     NULL},
    {"validator standby", "NAME N", run_validator_standby,
     "As the decider, give N votes while a member is jailed",
     "  $ creto validator standby bank-e 10 --key decider.key\n", NULL},
    {0},
};
