/* SPDX-License-Identifier: Apache-2.0 */
/* creto validator list, creto validator show */
#include <inttypes.h>

#include "cli/query/query.h"
#include "cli/survey.h"
#include "cli/validator/validator_name.h"
#include "config/quantity.h"

static double reputation_of(const json_t *item)
{
    return json_number_value(json_object_get(item, "reputation"));
}

/* 1 if the node cannot reach the validator with this name, else 0. */
static double measure_down(const json_t *status, const void *name)
{
    const json_t *peers = json_object_get(status, "peers");
    bool is_down = false;
    for (size_t i = 0; i < json_array_size(peers); i++) {
        const json_t *peer = json_array_get(peers, i);
        if (json_equal(json_object_get(peer, "validator"), name))
            is_down = strcmp(cr_client_text(peer, "state"), "down") == 0;
    }
    return is_down;
}

/* A standby says once in an epoch that it is ready, and may die afterwards. */
static const char *remark_of_ready(const json_t *item)
{
    const double down = cr_survey_median(cr_network_client(), "which standbys can be reached",
                                         measure_down, json_object_get(item, "name"));
    if (down < 0) return "has said that it is ready, but may be down by now";
    return down > 0 ? "down: this node cannot reach it, so it would not help as a member"
                    : "ready to replace a silent member";
}

/* What the state does not say about a replacement; NULL: nothing. */
static const char *remark_of(const json_t *item)
{
    if (json_is_true(json_object_get(item, "ready"))) return remark_of_ready(item);
    if (json_is_true(json_object_get(item, "replaced"))) return "replaced because it was silent";
    if (strcmp(cr_client_text(item, "state"), "standby") != 0 ||
        cr_client_number(item, "next_stake") > 0)
        return NULL;
    return "not ready to replace a member in this epoch";
}

/* ---- the list ---- */

/* Changes take effect with the next epoch. */
static void print_next_epoch(uint64_t running)
{
    char text[CR_QUANTITY_BYTES];
    struct cr_client *client = cr_network_client();
    const char *what = "when the next epoch begins";
    const double seconds = cr_survey_median(client, what, cr_survey_member, "next_epoch_s");
    const double rounds = cr_survey_median(client, what, cr_survey_member, "next_epoch_rounds");
    const bool has_both = seconds >= 0 && rounds >= 0;
    if (seconds < 0 && rounds < 0) return;
    printf("\nthe next epoch begins after");
    if (seconds >= 0) printf(" %s", cr_quantity_text(cr_max((uint64_t)seconds, 1), 1000000, text));
    if (has_both) printf(" or");
    if (rounds >= 0) printf(" %.0f rounds", rounds);
    if (has_both) printf(", whichever comes first");
    printf(" (%s)\n", cr_network_future_epoch(running + 1).text);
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
        printf(" %12s %12s", cr_network_money(item, "bonded").text,
               cr_network_money(item, "pending").text);
    }
    putchar('\n');
}

static void print_remarks(const json_t *list, bool is_off)
{
    const char *gap = "\n";
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        const char *remark = remark_of(item);
        if (remark == NULL) continue;
        printf("%s%s: %s\n", gap, cr_client_text(item, "name"), remark);
        gap = "";
    }
    if (is_off && gap[0] == 0)
        printf("nobody is replaced in this epoch: see "
               "docs/reference/validators.md#when-nobody-is-replaced\n");
}

static void print_list(const json_t *answer)
{
    const json_t *list = json_object_get(answer, "validators");
    const char *decider = cr_network_account_word(cr_client_text(answer, "operator"));
    const bool has_states = json_object_get(json_array_get(list, 0), "state") != NULL;
    const char *nobody = has_states ? "none" : "none: the validators never change";
    printf("epoch %" PRIu64 ", decider %s\n\n", cr_client_number(answer, "epoch"),
           decider[0] != 0 ? decider : nobody);
    if (has_states)
        print_states(list, json_object_get(answer, "supply") != NULL);
    else
        print_stakes(list);
    print_remarks(list, cr_client_number(answer, "replace_ms") == 0);
}

static void print_with_next_epoch(const json_t *answer)
{
    print_list(answer);
    print_next_epoch(cr_client_number(answer, "epoch"));
}

static int run_validators(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    int code = cr_cli_open_query(command, words, word, &query, NULL, 0);
    if (code >= 0) return code;
    return cr_cli_show(&query.urls, "/v1/validators", query.json, print_with_next_epoch);
}

/* ---- one validator ---- */

void cr_cli_print_bonds(const json_t *item)
{
    const json_t *unbondings = json_object_get(item, "unbondings");
    printf("bonded      %s, of which %s is leaving\n", cr_network_money(item, "bonded").text,
           cr_network_money(item, "leaving").text);
    for (size_t i = 0; i < json_array_size(unbondings); i++) {
        const json_t *unbonding = json_array_get(unbondings, i);
        printf("unbonding   %s, can be withdrawn %s\n", cr_network_money(unbonding, "amount").text,
               cr_network_from(unbonding, "withdraw_epoch", "withdraw_from_ms").text);
    }
}

static void print_money(const json_t *item)
{
    const json_t *commission = json_object_get(item, "commission");
    cr_cli_print_bonds(item);
    printf("slashed     %s\nrewards     %s to claim\n", cr_network_money(item, "slashed").text,
           cr_network_money(item, "pending").text);
    if (commission == NULL) return;
    printf("commission  %.2f %% for %s, %s to claim\n",
           (double)cr_client_number(commission, "share_bps") / 100,
           cr_network_id(cr_client_text(commission, "account")).text,
           cr_network_money(commission, "pending").text);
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
    printf("owner       %s\nstate       %s", cr_network_id(cr_client_text(item, "owner")).text,
           cr_client_text(item, "state"));
    if (json_object_get(item, "jailed_for") != NULL) {
        printf(" (%s), can be unjailed %s", cr_client_text(item, "jailed_for"),
               cr_network_from(item, "unjail_epoch", "unjail_from_ms").text);
    }
    if (json_is_true(json_object_get(item, "expelled"))) printf(", removed by the decider");
    const char *remark = remark_of(item);
    if (remark != NULL) printf(", %s", remark);
    printf("\nreputation  %.3f\n", reputation_of(item));
    print_changes(item);
    if (json_object_get(item, "bonded") != NULL)
        print_money(item);
    else
        printf("granted     %" PRIu64 " votes\n", cr_client_number(item, "granted"));
}

static int run_validator_show(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    json_t *answer = NULL;
    int code = cr_cli_open_query(command, words, word, &query, NULL, 0);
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

const struct cr_command cr_validator_list_commands[] = {
    {"validator list", "", run_validators,
     "List the validators, their stakes now and in the next epoch",
     "  $ creto validator list --api http://127.0.0.1:7080\n", "validators"},
    {"validator show", "NAME", run_validator_show,
     "Show the state, reputation and money of a validator", "  $ creto validator show bank-b\n",
     NULL},
    {0},
};
