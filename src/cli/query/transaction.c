/* SPDX-License-Identifier: Apache-2.0 */
/* creto tx status, creto tx show, creto tx receipt */
#include <inttypes.h>
#include <string.h>

#include "cli/audit/receipts.h"
#include "cli/query/query.h"
#include "cli/tx/result.h"
#include "cli/tx/tx_report.h"

static void print_status(const json_t *tx)
{
    char when[CR_UTC_TIME_BYTES];
    const char *result = cr_client_text(tx, "result");
    printf("%s", cr_client_text(tx, "state"));
    if (result[0] != 0) printf("  result=%s", result);
    if (json_object_get(tx, "commit_index") != NULL) {
        printf("  commit=%" PRIu64 " pos=%" PRIu64, cr_client_number(tx, "commit_index"),
               cr_client_number(tx, "position"));
    }
    if (cr_utc_time(cr_client_number(tx, "timestamp_ms"), when)[0] != 0) printf("  %s", when);
    putchar('\n');
    cr_tx_print_operations(tx);
}

static void print_contents(const json_t *answer)
{
    const json_t *tx = json_object_get(answer, "transaction");
    const bool is_proposal = json_is_true(json_object_get(answer, "proposal"));
    const char *result = cr_client_text(answer, "result");
    printf("transaction %s\nstate       %s%s%s\nin          %s, position %" PRIu64 "\n"
           "sender      %s%s\n",
           cr_client_text(answer, "id"), cr_client_text(answer, "state"),
           strcmp(result, "ok") != 0 ? ", without effect: " : "",
           strcmp(result, "ok") != 0 ? result : "", cr_network_commit(answer, "commit_index").text,
           cr_client_number(answer, "position"),
           cr_network_account(cr_client_text(answer, "account")).text,
           is_proposal ? ", by a proposal" : "");
    cr_cli_print_operations(tx, answer);
    const json_t *movements = json_object_get(answer, "movements");
    for (size_t i = 0; i < json_array_size(movements); i++) {
        const json_t *movement = json_array_get(movements, i);
        printf("%-11s %+" JSON_INTEGER_FORMAT " units  %s\n", cr_client_text(movement, "kind"),
               json_integer_value(json_object_get(movement, "amount")),
               cr_network_account(cr_client_text(movement, "account")).text);
    }
    if (json_object_get(answer, "unconfirmed"))
        puts("unconfirmed only one peer has supplied its signature, fees and rewards");
}

/* As `tx submit` would have ended. */
static int exit_of(const json_t *tx)
{
    const char *state = cr_client_text(tx, "state"), *result = cr_client_text(tx, "result");
    if (strcmp(state, "unknown") == 0) return CR_EXIT_NOT_FOUND;
    if (strcmp(state, "rejected") == 0 || strcmp(state, "expired") == 0) return CR_EXIT_FAILED;
    return strcmp(state, "final") == 0 && strcmp(result, "ok") != 0 ? CR_EXIT_FAILED : CR_EXIT_OK;
}

static const char *id_of(const char *word)
{
    if (strncmp(word, "tx=", 3) == 0) word += 3; /* as a command that signs prints it */
    if (cr_cli_is_id(word)) return word;
    (void)cr_cli_fail(CR_EXIT_USAGE, "'%s' is not a transaction id of 64 hexadecimal digits", word);
    return NULL;
}

static int show(const struct cr_command *command, int words, char **word, const char *part,
                void (*print)(const json_t *tx))
{
    static struct cr_query query;
    char path[32 + 2 * CR_HASH_BYTES];
    json_t *tx = NULL;
    int code = cr_cli_open_query(command, words, word, &query, NULL, 0);
    if (code >= 0) return code;
    const char *id = id_of(query.words.list[0]);
    if (id == NULL) return CR_EXIT_USAGE;
    (void)snprintf(path, sizeof path, "/v1/transactions/%.64s%s", id, part);
    code = cr_cli_get_json(&query.urls, path, &tx);
    if (code != CR_EXIT_OK) return code;
    if (query.json)
        cr_cli_print_json(json_incref(tx));
    else
        print(tx);
    code = exit_of(tx);
    if (code == CR_EXIT_OK && print == print_status) code = cr_tx_judge_operations(tx, false);
    json_decref(tx);
    return code;
}

static int run_tx_status(const struct cr_command *command, int words, char **word)
{
    return show(command, words, word, "", print_status);
}

static int run_tx_show(const struct cr_command *command, int words, char **word)
{
    return show(command, words, word, "/contents", print_contents);
}

static int run_tx_receipt(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    static struct cr_hash id;
    static struct cr_receipt_order order;
    const struct cr_option list[] = {
        CR_OPT_TEXT("out", "FILE", &order.path, "a new file; default: standard output"),
        CR_OPT_DATED(&order.is_dated), CR_OPT_TRUST(&order.trust_flag), CR_OPT_NODES(&query.nodes)};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &query.words);
    if (code >= 0) return code;
    const char *hex = id_of(query.words.list[0]);
    if (hex == NULL || cr_hex_decode(hex, strlen(hex), id.bytes, sizeof id) != CR_OK)
        return CR_EXIT_USAGE;
    order.id = &id;
    code = cr_cli_urls(&query.nodes, &query.urls);
    if (code == CR_EXIT_OK) code = cr_cli_receipt_prepare(&order);
    if (code == CR_EXIT_OK) code = cr_cli_receipt_fetch_dated(&query.urls, &order);
    if (code == CR_EXIT_UNKNOWN) cr_cli_receipt_remove(&order);
    return code;
}

const struct cr_command cr_transaction_commands[] = {
    {"tx show", "ID", run_tx_show, "Show a transaction's sender, time and operations",
     "  $ creto tx show 5f1c...\n\nThe exit code is 1 if the transaction was rejected.\n", NULL},
    {"tx status", "ID", run_tx_status, "Show the outcome of a transaction",
     "  $ creto tx status 5f1c...\n", NULL},
    {"tx receipt", "ID", run_tx_receipt, "Fetch the receipt of a transaction, for creto-verify",
     "  $ creto tx receipt 5f1c... --out pay.tlog-proof\n", NULL},
    {0},
};
