/* SPDX-License-Identifier: Apache-2.0 */
/* creto epoch service, creto epoch rewards */
#include <inttypes.h>
#include <string.h>

#include "cli/query/query.h"
#include "config/quantity.h"

static void print_service(const json_t *answer)
{
    const json_t *list = json_object_get(answer, "validators");
    const bool is_scored = cr_client_number(answer, "windows") > 0;
    printf("epoch %" PRIu64 ": %" PRIu64 " commits in %" PRIu64 " rounds%s\n\n",
           cr_client_number(answer, "epoch"), cr_client_number(answer, "commits"),
           cr_client_number(answer, "rounds"),
           is_scored ? "" : "; not scored, because no score_window has ended");
    printf("%-5s %-20s %14s %8s %7s %11s\n", "seat", "validator", "stake", "uptime", "score",
           "reputation");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        char score[CR_QUANTITY_BYTES] = "-";
        if (is_scored)
            (void)snprintf(score, sizeof score, "%.3f",
                           json_number_value(json_object_get(item, "score")));
        printf("%-5" PRIu64 " %-20s %14" PRIu64 " %7.2f%% %7s %11.3f\n",
               cr_client_number(item, "seat"), cr_client_text(item, "name"),
               cr_client_number(item, "stake"), (double)cr_client_number(item, "uptime_bps") / 100,
               score, json_number_value(json_object_get(item, "reputation")));
    }
}

static void print_rewards(const json_t *answer)
{
    const json_t *list = json_object_get(answer, "validators");
    printf("epoch %" PRIu64 ": pool %s = %s paid + %s to the treasury + %s for the next epoch\n\n",
           cr_client_number(answer, "epoch"), cr_network_money(answer, "pool").text,
           cr_network_money(answer, "paid").text, cr_network_money(answer, "treasury").text,
           cr_network_money(answer, "carried").text);
    printf("%-5s %-20s %14s %14s %14s %14s\n", "seat", "validator", "for reputation", "for stake",
           "bonus", "reward");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        printf("%-5" PRIu64 " %-20s %14s %14s %14s %14s\n", cr_client_number(item, "seat"),
               cr_client_text(item, "name"), cr_network_money(item, "for_reputation").text,
               cr_network_money(item, "for_stake").text, cr_network_money(item, "bonus").text,
               cr_network_money(item, "reward").text);
    }
}

/* The route has the verb of the command. */
static int show_epoch(const struct cr_command *command, int words, char **word,
                      void (*print)(const json_t *answer))
{
    static struct cr_query query;
    const char *route = strchr(command->name, ' ') + 1;
    char path[64];
    bool by_option = false;
    const struct cr_option more[] = {CR_OPT_WORD("epoch", &by_option)};
    const int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    const char *epoch = query.words.count > 0 ? query.words.list[0] : NULL;
    if (epoch == NULL)
        (void)snprintf(path, sizeof path, "/v1/%s/latest", route);
    else if (cr_quantity_read(epoch, strlen(epoch), 0, &query.from) && query.from > 0)
        (void)snprintf(path, sizeof path, "/v1/%s/%" PRIu64, route, query.from);
    else
        return cr_cli_fail(CR_EXIT_USAGE, "'%s' is not the number of an epoch", epoch);
    return cr_cli_show(&query.urls, path, query.json, print);
}

static int run_service(const struct cr_command *command, int words, char **word)
{
    return show_epoch(command, words, word, print_service);
}

static int run_rewards(const struct cr_command *command, int words, char **word)
{
    return show_epoch(command, words, word, print_rewards);
}

const struct cr_command cr_rewards_commands[] = {
    {"epoch service", "[N]", run_service, "Show who took part in an epoch, and how well",
     "  $ creto epoch service 12\n\n"
     "Without N, the command shows the last epoch that has ended.\n",
     "service"},
    {"epoch rewards", "[N]", run_rewards, "Show how the rewards of an epoch were divided",
     "  $ creto epoch rewards 12\n\n"
     "Without N, the command shows the last epoch that has ended.\n",
     "rewards"},
    {0},
};
