/* SPDX-License-Identifier: Apache-2.0 */
/* creto receipt renew: has today's validators sign what an old receipt states. */
#include <inttypes.h>

#include "cli/audit/receipts.h"
#include "cli/query/query.h"

static int run_receipt_renew(const struct cr_command *command, int words, char **word)
{
    static struct cr_query query;
    static struct cr_receipt old;
    static struct cr_receipt_order order;
    const struct cr_option list[] = {
        CR_OPT_TEXT("out", "FILE", &order.path, "a new file; default: standard output"),
        CR_OPT_TRUST(&order.trust_flag), CR_OPT_NODES(&query.nodes)};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &query.words);
    if (code >= 0) return code;
    code = cr_cli_receipt_load(query.words.list[0], NULL, &old);
    if (code == CR_EXIT_OK) (void)cr_cli_trust_load(order.trust_flag, true, &order.trust, &code);
    if (code == CR_EXIT_OK) code = cr_cli_urls(&query.nodes, &query.urls);
    if (code == CR_EXIT_OK) code = cr_cli_receipt_check_free(&order);
    order.renews = &old;
    if (old.kind == CR_TREE_OF_LOG) order.id = &old.leaf.id;
    return code == CR_EXIT_OK ? cr_cli_receipt_fetch(&query.urls, &order) : code;
}

const struct cr_command cr_receipt_commands[] = {
    {"receipt renew", "FILE", run_receipt_renew,
     "Ask the current validators to sign an old receipt again",
     "  $ creto receipt renew paid.tlog-proof --trust trust.json --out renewed.tlog-proof\n\n"
     "The exit code is 4 if the history contradicts the receipt, which is then forged or "
     "abandoned,\n"
     "and 3 if the history does not contain the transaction.\n",
     NULL},
    {0},
};
