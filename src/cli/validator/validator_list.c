/* SPDX-License-Identifier: Apache-2.0 */
/* creto validators, creto validator show */
#include <inttypes.h>

#include "cli/query/query.h"
#include "cli/validator/validator_name.h"

static double reputation_of(const json_t *item)
{
    return json_number_value(json_object_get(item, "reputation"));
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

static void print_stakes(const json_t *list)
{
    printf("%-5s %-20s %-28s %14s %14s\n", "seat", "validator", "address", "stake", "next epoch");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        printf("%-5" PRIu64 " %-20s %-28s %14" PRIu64 " %14" PRIu64 "\n",
               cr_client_number(item, "seat"), cr_client_text(item, "name"),
               cr_client_text(item, "address"), cr_client_number(item, "stake"),
               cr_client_number(item, "next_stake"));
    }
}

static void print_states(const json_t *list, bool has_money)
{
    printf("%-5s %-20s %-10s %10s %12s %12s", "seat", "validator", "state", "reputation", "stake",
           "next epoch");
    if (has_money) printf(" %12s %12s", "bonded", "to claim");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        printf("\n%-5" PRIu64 " %-20s %-10s %10.3f %12" PRIu64 " %12" PRIu64,
               cr_client_number(item, "seat"), cr_client_text(item, "name"),
               cr_client_text(item, "state"), reputation_of(item), cr_client_number(item, "stake"),
               cr_client_number(item, "next_stake"));
        if (!has_money) continue;
        printf(" %12" PRIu64 " %12" PRIu64, cr_client_number(item, "bonded"),
               cr_client_number(item, "pending"));
    }
    putchar('\n');
}

static void print_list(const json_t *answer)
{
    const json_t *list = json_object_get(answer, "validators");
    const char *operator_account = cr_client_text(answer, "operator");
    const bool has_states = json_object_get(json_array_get(list, 0), "state") != NULL;
    const char *nobody = has_states ? "none" : "none: the validators never change";
    printf("epoch %" PRIu64 ", operator %s\n\n", cr_client_number(answer, "epoch"),
           operator_account[0] != 0 ? operator_account : nobody);
    if (has_states)
        print_states(list, json_object_get(answer, "supply") != NULL);
    else
        print_stakes(list);
}

int cr_cli_validators(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    int code = cr_cli_open_query(command, words, word, &query, NULL, 0, 0);
    if (code >= 0) return code;
    code = cr_cli_show(&query.urls, "/v1/validators", query.json, print_list);
    if (code == CR_EXIT_OK && !query.json) print_next_epoch(&query.urls);
    return code;
}

/* ---- one validator ---- */

/* Where a time decides, the epoch is an estimate. */
static void print_from(const json_t *json, const char *epoch, const char *time)
{
    char when[CR_CLI_TIME_BYTES];
    if (cr_cli_time(cr_client_number(json, time), when)[0] != 0)
        printf(" after %s, from about epoch %" PRIu64 " on", when, cr_client_number(json, epoch));
    else
        printf(" from epoch %" PRIu64 " on", cr_client_number(json, epoch));
}

static void print_money(const json_t *item)
{
    const json_t *unbondings = json_object_get(item, "unbondings");
    const json_t *commission = json_object_get(item, "commission");
    printf("bonded      %" PRIu64 ", of which %" PRIu64 " is leaving\n",
           cr_client_number(item, "bonded"), cr_client_number(item, "leaving"));
    for (size_t i = 0; i < json_array_size(unbondings); i++) {
        const json_t *unbonding = json_array_get(unbondings, i);
        printf("unbonding   %" PRIu64 ", can be withdrawn", cr_client_number(unbonding, "amount"));
        print_from(unbonding, "withdraw_epoch", "withdraw_from_ms");
        putchar('\n');
    }
    printf("slashed     %" PRIu64 "\nrewards     %" PRIu64 " to claim\n",
           cr_client_number(item, "slashed"), cr_client_number(item, "pending"));
    if (commission == NULL) return;
    printf("commission  %.2f %% for %s, %" PRIu64 " to claim\n",
           (double)cr_client_number(commission, "share_bps") / 100,
           cr_client_text(commission, "account"), cr_client_number(commission, "pending"));
}

static void print_changes(const json_t *item)
{
    const char *owner = cr_client_text(item, "next_owner"),
               *signer = cr_client_text(item, "signer");
    const bool has_keys =
        signer[0] != 0 && strcmp(signer, cr_client_text(item, "next_signer")) != 0;
    const bool has_owner = strcmp(owner, cr_client_text(item, "owner")) != 0;
    if (has_keys) printf("next keys   of the account %s\n", cr_client_text(item, "next_signer"));
    if (has_owner) printf("next owner  %s\n", owner);
    if ((has_keys || has_owner) && json_is_true(json_object_get(item, "next_is_final")))
        printf("            from the first epoch on in which the others are a quorum without it\n");
}

static void print_validator(const json_t *item, uint64_t epoch)
{
    printf("name        %s\nid          %s\nseat        %" PRIu64 "\naddress     %s\n"
           "stake       %" PRIu64 " in epoch %" PRIu64 ", %" PRIu64 " in the next\n",
           cr_client_text(item, "name"), cr_client_text(item, "validator"),
           cr_client_number(item, "seat"), cr_client_text(item, "address"),
           cr_client_number(item, "stake"), epoch, cr_client_number(item, "next_stake"));
    if (json_object_get(item, "state") == NULL) return;
    printf("owner       %s\nstate       %s", cr_client_text(item, "owner"),
           cr_client_text(item, "state"));
    if (json_object_get(item, "jailed_for") != NULL) {
        printf(" (%s), can be unjailed", cr_client_text(item, "jailed_for"));
        print_from(item, "unjail_epoch", "unjail_from_ms");
    }
    if (json_is_true(json_object_get(item, "expelled")))
        printf(", removed by the deciding account");
    printf("\nreputation  %.3f\n", reputation_of(item));
    print_changes(item);
    if (json_object_get(item, "bonded") != NULL)
        print_money(item);
    else
        printf("granted     %" PRIu64 " votes\n", cr_client_number(item, "granted"));
}

int cr_cli_validator_show(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    json_t *answer = NULL;
    int code = cr_cli_open_query(command, words, word, &query, NULL, 0, 1);
    if (code >= 0) return code;
    code = cr_cli_get_json(&query.urls, "/v1/validators", &answer);
    if (code != CR_EXIT_OK) return code;
    json_t *item = cr_cli_find_validator(answer, query.words.list[0], &code);
    if (item != NULL && query.json)
        cr_cli_print_json(json_incref(item));
    else if (item != NULL)
        print_validator(item, cr_client_number(answer, "epoch"));
    json_decref(answer);
    return code;
}
