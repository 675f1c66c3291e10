/* SPDX-License-Identifier: Apache-2.0 */
/* creto service, creto rewards */
#include <inttypes.h>

#include "cli/query/query.h"

static void print_service(const json_t *answer)
{
    const json_t *list = json_object_get(answer, "validators");
    printf("epoch %" PRIu64 ": %" PRIu64 " commits in %" PRIu64 " rounds\n\n",
           cr_client_number(answer, "epoch"), cr_client_number(answer, "commits"),
           cr_client_number(answer, "rounds"));
    printf("%-5s %-20s %14s %8s %7s %11s\n", "seat", "validator", "stake", "uptime", "score",
           "reputation");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        printf("%-5" PRIu64 " %-20s %14" PRIu64 " %7.2f%% %7.3f %11.3f\n",
               cr_client_number(item, "seat"), cr_client_text(item, "name"),
               cr_client_number(item, "stake"), (double)cr_client_number(item, "uptime_bps") / 100,
               json_number_value(json_object_get(item, "score")),
               json_number_value(json_object_get(item, "reputation")));
    }
}

static void print_rewards(const json_t *answer)
{
    const json_t *list = json_object_get(answer, "validators");
    printf("epoch %" PRIu64 ": pool %" PRIu64 " = %" PRIu64 " paid + %" PRIu64
           " to the treasury + %" PRIu64 " for the next epoch\n\n",
           cr_client_number(answer, "epoch"), cr_client_number(answer, "pool"),
           cr_client_number(answer, "paid"), cr_client_number(answer, "treasury"),
           cr_client_number(answer, "carried"));
    printf("%-5s %-20s %14s %14s %14s %14s\n", "seat", "validator", "for reputation", "for stake",
           "bonus", "reward");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        printf("%-5" PRIu64 " %-20s %14" PRIu64 " %14" PRIu64 " %14" PRIu64 " %14" PRIu64 "\n",
               cr_client_number(item, "seat"), cr_client_text(item, "name"),
               cr_client_number(item, "for_reputation"), cr_client_number(item, "for_stake"),
               cr_client_number(item, "bonus"), cr_client_number(item, "reward"));
    }
}

/* The route has the name of the command. */
static int show_epoch(const struct cr_command *command, int words, char **word,
                      void (*print)(const json_t *answer))
{
    static struct cr_query query;
    char path[64];
    const struct cr_option more[] = {{.name = "epoch",
                                      .kind = CR_OPTION_NUMBER,
                                      .value = "N",
                                      .out = &query.at,
                                      .meaning = "default: the last one that has ended",
                                      .least = 1,
                                      .most = INT64_MAX}};
    const int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more), 0);
    if (code >= 0) return code;
    if (query.at == 0)
        (void)snprintf(path, sizeof path, "/v1/%s/latest", command->name);
    else
        (void)snprintf(path, sizeof path, "/v1/%s/%" PRIu64, command->name, query.at);
    return cr_cli_show(&query.urls, path, query.json, print);
}

int cr_cli_service(const struct cr_command *command, int words, char **word)
{
    return show_epoch(command, words, word, print_service);
}

int cr_cli_rewards(const struct cr_command *command, int words, char **word)
{
    return show_epoch(command, words, word, print_rewards);
}
