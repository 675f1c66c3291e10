/* SPDX-License-Identifier: Apache-2.0 */
/* creto validators, creto validator add, stake, remove */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cli/shell.h"
#include "cli/tx.h"

/* ---- changes by the operator ---- */

static json_t *make_add(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    (void)urls;
    json_t *root = cr_cli_load_json(words->list[0], code);
    if (root != NULL) json_object_set_new(root, "op", json_string("validator-add"));
    return root;
}

/* Finds a validator by its name or id. NULL: there is none. */
static const char *find_id(const json_t *answer, const char *name)
{
    const json_t *list = json_object_get(answer, "validators");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        const char *id = cr_client_text(item, "validator");
        if (strcmp(cr_client_text(item, "name"), name) == 0 || strcmp(id, name) == 0) return id;
    }
    return NULL;
}

static json_t *make_stake_of(const char *name, int64_t stake, struct cr_urls *urls, int *code)
{
    json_t *answer = NULL, *root = NULL;
    *code = cr_cli_get_json(urls, "/v1/validators", &answer);
    if (*code != CR_EXIT_OK) return NULL;
    const char *id = find_id(answer, name);
    if (id != NULL) {
        root = json_pack("{s:s,s:s,s:I}", "op", "validator-stake", "validator", id, "stake",
                         (json_int_t)stake);
    } else {
        *code = cr_cli_fail(CR_EXIT_NOT_FOUND, "'%s' is not a validator; see: %s validators", name,
                            cr_shell_program());
    }
    json_decref(answer);
    return root;
}

static json_t *make_stake(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    char *end = NULL;
    const long long stake = strtoll(words->list[1], &end, 10);
    if (*end != 0 || words->list[1][0] == 0 || stake < 0) {
        *code = cr_cli_fail(CR_EXIT_USAGE, "'%s' is not a stake: it is a whole number, 0 or more",
                            words->list[1]);
        return NULL;
    }
    return make_stake_of(words->list[0], stake, urls, code);
}

static json_t *make_remove(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    return make_stake_of(words->list[0], 0, urls, code);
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

/* ---- the list ---- */

/* Changes take effect with the next epoch. */
static void print_next_epoch(struct cr_urls *urls)
{
    json_t *status = NULL;
    if (cr_cli_get_json(urls, "/v1/node/status", &status) != CR_EXIT_OK) return;
    const json_t *seconds = json_object_get(status, "next_epoch_s");
    const json_t *rounds = json_object_get(status, "next_epoch_rounds");
    if (seconds != NULL || rounds != NULL) printf("\nthe next epoch begins after");
    if (seconds != NULL) printf(" %" PRIu64 " s", cr_client_number(status, "next_epoch_s"));
    if (seconds != NULL && rounds != NULL) printf(" or");
    if (rounds != NULL)
        printf(" %" PRIu64 " rounds", cr_client_number(status, "next_epoch_rounds"));
    if (seconds != NULL && rounds != NULL) printf(", whichever comes first");
    if (seconds != NULL || rounds != NULL) putchar('\n');
    json_decref(status);
}

static void print_list(const json_t *answer)
{
    const json_t *list = json_object_get(answer, "validators");
    const uint64_t epoch = cr_client_number(answer, "epoch");
    const char *operator_account = cr_client_text(answer, "operator");
    printf("epoch %" PRIu64 ", operator %s\n\n", epoch,
           operator_account[0] != 0 ? operator_account : "none: the validators never change");
    printf("%-5s %-20s %-28s %14s %14s\n", "seat", "validator", "address", "stake", "next epoch");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        printf("%-5" PRIu64 " %-20s %-28s %14" PRIu64 " %14" PRIu64 "\n",
               cr_client_number(item, "seat"), cr_client_text(item, "name"),
               cr_client_text(item, "address"), cr_client_number(item, "stake"),
               cr_client_number(item, "next_stake"));
    }
}

int cr_cli_validators(const struct cr_command *command, int words, char **word)
{
    static struct cr_urls urls;
    const char *api = NULL;
    bool json = false;
    const struct cr_option list[] = {
        cr_cli_api_option(&api),
        cr_cli_json_option(&json),
    };
    const struct cr_options options = {
        .command = command, .list = list, .count = CR_COUNT_OF(list)};
    int code = cr_options_read(&options, words, word);
    if (code >= 0) return code;
    code = cr_cli_urls(api, &urls);
    if (code == CR_EXIT_OK) code = cr_cli_show(&urls, "/v1/validators", json, print_list);
    if (code == CR_EXIT_OK && !json) print_next_epoch(&urls);
    return code;
}
