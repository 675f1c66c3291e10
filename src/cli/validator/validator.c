/* SPDX-License-Identifier: Apache-2.0 */
/* creto validator add, stake, remove, standby: the deciding account gives votes. */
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

int cr_cli_validator_add(const struct cr_command *command, int words, char **word)
{
    return cr_tx_submit(command, words, word, 1, make_add);
}

int cr_cli_validator_stake(const struct cr_command *command, int words, char **word)
{
    return cr_tx_submit(command, words, word, 2, make_stake);
}

int cr_cli_validator_remove(const struct cr_command *command, int words, char **word)
{
    return cr_tx_submit(command, words, word, 1, make_remove);
}

int cr_cli_validator_standby(const struct cr_command *command, int words, char **word)
{
    return cr_tx_submit(command, words, word, 2, make_standby);
}
