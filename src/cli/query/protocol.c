/* SPDX-License-Identifier: Apache-2.0 */
/* creto protocol show: the running protocol number, and the stake that accepts the next one. */
#include <inttypes.h>

#include "cli/query/query.h"
#include "cli/validator/binaries.h"
#include "wire/commit.h"
#include "wire/features.h"

static void print_names(const char *label, const json_t *names)
{
    for (size_t i = 0; i < json_array_size(names); i++)
        printf("%-11s %s\n", label, cr_client_word(json_array_get(names, i)));
}

static void print_next(const json_t *answer)
{
    const json_t *next = json_object_get(answer, "next");
    const json_t *names = json_object_get(next, "validators");
    const uint64_t protocol = cr_client_number(next, "protocol");
    const uint64_t stake = cr_client_number(next, "stake"),
                   quorum = cr_client_number(next, "quorum");
    if (json_is_null(next)) {
        printf("\nThis node runs a draft; a newer program changes over to protocol 2.\n");
        return;
    }
    printf("\nprotocol %" PRIu64 "  signalled by stake %" PRIu64 ", a quorum is %" PRIu64 "%s",
           protocol, stake, quorum, json_array_size(names) > 0 ? ":" : "\n");
    for (size_t i = 0; i < json_array_size(names); i++)
        printf(" %s%s", cr_client_word(json_array_get(names, i)),
               i + 1 == json_array_size(names) ? "\n" : ",");
    print_names("too old", json_object_get(next, "too_old"));
    print_names("unconfirmed", json_object_get(next, "unconfirmed"));
    if (stake > 0 && json_is_false(json_object_get(next, "decided"))) {
        printf("It waits for the decider: creto settings set protocol=%" PRIu64 "\n", protocol);
    } else if (stake >= quorum) {
        printf("The next epoch has protocol %" PRIu64 ".\n", protocol);
    }
    const uint32_t known = (uint32_t)cr_client_number(answer, "known");
    if (stake > 0 && !cr_protocol_reaches(known, (uint32_t)protocol) &&
        !cr_protocol_is_draft((uint32_t)protocol))
        printf("The program of this node does not know it: install a newer one.\n");
}

static void print_answer(const json_t *answer)
{
    printf("epoch       %" PRIu64 "\nprotocol    %" PRIu64 "\nknown here  %" PRIu64 "\n",
           cr_client_number(answer, "epoch"), cr_client_number(answer, "protocol"),
           cr_client_number(answer, "known"));
    print_next(answer);
}

static int run_protocol(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    json_t *answer;
    int code = cr_cli_open_query(command, words, word, &query, NULL, 0);
    if (code >= 0) return code;
    code = cr_cli_get_json(&query.urls, "/v1/protocol", &answer);
    if (code != CR_EXIT_OK) return code;
    json_t *next = json_object_get(answer, "next");
    const uint32_t protocol = (uint32_t)cr_client_number(next, "protocol");
    if (cr_client_number(next, "stake") > 0 && !cr_protocol_is_draft(protocol))
        json_object_update_new(next, cr_cli_check_binaries(&query.urls, protocol));
    if (query.json)
        cr_cli_print_json(json_incref(answer));
    else
        print_answer(answer);
    json_decref(answer);
    return CR_EXIT_OK;
}

const struct cr_command cr_protocol_commands[] = {
    {"protocol show", "", run_protocol,
     "Show the protocol number, and which validators are ready for the next",
     "  $ creto protocol show --api http://127.0.0.1:7080\n", "protocol"},
    {0},
};
