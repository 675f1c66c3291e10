/* SPDX-License-Identifier: Apache-2.0 */
/* creto contract query, creto contract show, creto contract list, creto contract code */
#include <inttypes.h>
#include <string.h>

#include "cli/contract/interface_find.h"
#include "cli/contract/lookup.h"
#include "cli/contract/runs.h"
#include "cli/query/query.h"
#include "client/trace.h"
#include "config/quantity.h"

static struct cr_query query;

/* ---- query ---- */

static int ask_contract(const char *id, json_t **answer)
{
    static uint8_t input[CR_CALL_BYTES_MAX];
    char path[CR_QUERY_PATH_BYTES], why[CR_WHY_BYTES];
    struct cr_question question;
    struct cr_read read;
    int code = CR_EXIT_OK;
    if (cr_query_question(id, query.words.list[1], path, &question, why) != CR_OK)
        return cr_cli_fail(CR_EXIT_USAGE, "'%s': %s", query.words.list[1], why);
    json_t *given =
        query.words.count > 2 ? cr_contract_input_read(query.words.list[2], &code) : NULL;
    question.request.body = input;
    (void)cr_json_read_bytes(given, input, sizeof input, &question.request.body_bytes);
    json_decref(given);
    if (code != CR_EXIT_OK) return code;
    const enum cr_found found = cr_cli_read(&query.urls, &question, &read);
    if (found == CR_ABSENT || read.status == 405) code = cr_cli_need_contracts(&query.urls);
    if (code == CR_EXIT_OK && found != CR_FOUND) code = cr_cli_read_failure(&read);
    *answer = cr_read_take(&read);
    return code;
}

static int run_query(const struct cr_command *command, int words, char **word)
{
    char id[CR_ID_TEXT_BYTES];
    bool details = false;
    json_t *answer = NULL;
    const struct cr_option more[] = {CR_OPT_SWITCH(
        "details", &details, "also print the logs, the fuel used and the commit that was read",
        .overridden_by = "json")};
    int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    code = cr_cli_contract_id(query.words.list[0], id);
    if (code == CR_EXIT_OK) code = ask_contract(id, &answer);
    const char *result = cr_client_text(answer, "result");
    if (code == CR_EXIT_OK && query.json) {
        cr_cli_print_json(json_incref(answer));
    } else if (code == CR_EXIT_OK && details) {
        printf("commit    %" PRIu64 "\n", cr_client_number(answer, "commit_index"));
        cr_cli_print_logs(answer);
        cr_cli_print_step(0, answer);
    } else if (code == CR_EXIT_OK && strcmp(result, "ok") == 0) {
        cr_cli_print_value(json_object_get(answer, "output"));
    }
    (void)cr_cli_printed(); /* before the message */
    if (code == CR_EXIT_OK && strcmp(result, "ok") != 0) code = cr_cli_fail_run(result, answer, "");
    json_decref(answer);
    return code;
}

/* ---- show ---- */

static void print_notice(const char *label, const json_t *json)
{
    char text[CR_QUANTITY_BYTES];
    printf("%-11s %s\n", label, cr_quantity_text(cr_client_number(json, "notice_ms"), 1000, text));
}

static void print_input(const json_t *upgrade)
{
    const struct cr_hash empty = cr_hash_of("", 0);
    struct cr_hash hash;
    if (!cr_json_read_hex(json_object_get(upgrade, "input_hash"), hash.bytes, sizeof hash.bytes) ||
        cr_hash_equal(&hash, &empty))
        return;
    printf("  input     for migrate, with the hash %s;\n"
           "            the announcing transaction has its bytes\n",
           cr_client_text(upgrade, "input_hash"));
}

static void print_upgrade(const json_t *upgrade)
{
    char from[CR_UTC_TIME_BYTES], until[CR_UTC_TIME_BYTES];
    printf("upgrade     announced; it can take effect between about %s and %s\n",
           cr_utc_time(cr_client_number(upgrade, "from_ms"), from),
           cr_utc_time(cr_client_number(upgrade, "until_ms"), until));
    if (json_object_get(upgrade, "code") != NULL)
        printf("  code      %s\n", cr_client_text(upgrade, "code"));
    print_input(upgrade);
    if (json_object_get(upgrade, "owner") != NULL)
        printf("  owner     %s\n", cr_network_account(cr_client_text(upgrade, "owner")).text);
    if (json_object_get(upgrade, "notice_ms") != NULL) print_notice("  notice", upgrade);
    if (json_is_true(json_object_get(upgrade, "freeze"))) printf("  frozen    yes\n");
}

static void print_contract(const json_t *contract, bool is_paused)
{
    printf("contract    %s\ncode        %s, %" PRIu64 " bytes\n",
           cr_network_id(cr_client_text(contract, "id")).text, cr_client_text(contract, "code"),
           cr_client_number(contract, "code_bytes"));
    if (json_object_get(contract, "owner") != NULL)
        printf("owner       %s\n", cr_network_account(cr_client_text(contract, "owner")).text);
    if (json_is_true(json_object_get(contract, "frozen")))
        printf("frozen      yes: it never changes\n");
    else
        print_notice("notice", contract);
    printf("balance     %s\ndeployed    in commit %" PRIu64 "\n",
           cr_network_money(contract, "balance").text, cr_client_number(contract, "deployed_at"));
    if (json_object_get(contract, "upgraded_at") != NULL) {
        printf("upgraded    in commit %" PRIu64 "; other code may have written its records\n",
               cr_client_number(contract, "upgraded_at"));
    }
    if (json_object_get(contract, "upgrade") != NULL)
        print_upgrade(json_object_get(contract, "upgrade"));
    if (is_paused) printf("paused      like all contracts: the setting fuel_per_second is 0\n");
}

static int run_show(const struct cr_command *command, int words, char **word)
{
    const char *out = NULL;
    json_t *contract;
    const struct cr_option more[] = {CR_OPT_TEXT(
        "out", "FILE", &out, "also write a contract file, which identifies the contract")};
    int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    code = cr_cli_contract_find(&query.urls, query.words.list[0], &contract);
    json_t *interface = NULL;
    if (code == CR_EXIT_OK)
        code = cr_interface_of_code(&query.urls, cr_client_text(contract, "code"), &interface);
    json_object_del(contract, "interface"); /* a node's would be unchecked */
    if (interface != NULL) json_object_set(contract, "interface", interface);
    bool is_paused = false;
    if (code == CR_EXIT_OK && !query.json)
        code = cr_cli_contracts_are_paused(&query.urls, &is_paused);
    if (code == CR_EXIT_OK && out != NULL)
        code = cr_cli_contract_save(out, cr_client_text(contract, "id"));
    if (code == CR_EXIT_OK && query.json) cr_cli_print_json(json_incref(contract));
    if (code == CR_EXIT_OK && !query.json) print_contract(contract, is_paused);
    if (code == CR_EXIT_OK && !query.json) cr_interface_print(stdout, interface);
    json_decref(interface);
    json_decref(contract);
    return code;
}

/* ---- list ---- */

static void print_line(const json_t *contract)
{
    printf("%s  code=%s  balance=%s%s%s\n", cr_network_id(cr_client_text(contract, "id")).text,
           cr_client_text(contract, "code"), cr_network_money(contract, "balance").text,
           json_is_true(json_object_get(contract, "frozen")) ? "  frozen" : "",
           json_object_get(contract, "upgrade") != NULL ? "  upgrade-announced" : "");
}

static int run_list(const struct cr_command *command, int words, char **word)
{
    query.limit = INT64_MAX;
    const struct cr_option more[] = {cr_cli_limit_option(&query)};
    int code = cr_cli_open_query(command, words, word, &query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    code = cr_cli_need_contracts(&query.urls);
    return code == CR_EXIT_OK ? cr_cli_print_pages(&query, "/v1/contracts", "contracts", print_line)
                              : code;
}

/* ---- code ---- */

static int run_code(const struct cr_command *command, int words, char **word)
{
    char hash[CR_ID_TEXT_BYTES];
    struct cr_read module;
    int code = cr_cli_open_query(command, words, word, &query, NULL, 0);
    if (code >= 0) return code;
    code = cr_cli_code_download(&query.urls, query.words.list[0], hash, &module);
    const size_t count = module.body_bytes;
    if (code == CR_EXIT_OK) code = cr_cli_save(query.words.list[1], module.body, count);
    cr_read_free(&module);
    if (code == CR_EXIT_OK && query.json)
        cr_cli_print_json(json_pack("{s:s, s:I}", "code", hash, "bytes", (json_int_t)count));
    if (code == CR_EXIT_OK && !query.json) printf("code  %s  %zu bytes\n", hash, count);
    return code;
}

const struct cr_command cr_contract_read_commands[] = {
    {"contract query", "CONTRACT FUNCTION [INPUT]", run_query,
     "Run a function without a transaction, and print its output",
     "  $ creto contract query escrow.json show '{\"deal\":\"7\"}'\n"
     "\nThe function cannot write, and has no caller. The answer proves nothing.\n",
     NULL},
    {"contract show", "CONTRACT", run_show,
     "Show the code, owner, balance and interface of a contract, and an announced upgrade",
     "  $ creto contract show 7be1... --out escrow.json\n", NULL},
    {"contract list", "", run_list, "List the contracts, the oldest first",
     "  $ creto contract list\n", NULL},
    {"contract code", "CONTRACT|HASH FILE", run_code, "Download a module into a new file",
     "  $ creto contract code escrow.json deployed.wasm\n", NULL},
    {0},
};
