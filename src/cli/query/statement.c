/* SPDX-License-Identifier: Apache-2.0 */
/* creto statement: prints the statement that the nodes compute, and checks that it adds up. Only a
 * complete one ends with its closing balance. */
#include <inttypes.h>
#include <unistd.h>

#include "cli/account_word.h"
#include "cli/context/chosen.h"
#include "cli/query/period.h"
#include "cli/query/whole_list.h"
#include "cli/table/csv.h"
#include "cli/table/write_csv.h"
#include "client/older.h"
#include "os/clock.h"
#include "json/print.h"

enum { PAGE_ROWS = 1000 };
#define TEXT_COLUMNS "%-20s  %-10s %15s %15s"

static struct {
    struct cr_query query;
    struct cr_period period;
    struct cr_csv_words csv;
    char account[CR_ID_TEXT_BYTES];
    bool is_terminal, is_begun;
    uint64_t last_commit, closing; /* of the first page */
    uint64_t balance;
} the;

/* ---- rows ---- */

/* Empty if the row does not have this member. */
static struct cr_phrase money_of(const json_t *row, const char *name, const char *plus)
{
    const json_t *member = json_object_get(row, name);
    const bool is_negative = json_integer_value(member) < 0;
    const uint64_t units = (uint64_t)json_integer_value(member);
    struct cr_phrase out = {""};
    if (member == NULL) return out;
    (void)snprintf(out.text, sizeof out.text, "%s%.64s", is_negative ? "-" : plus,
                   cr_network_amount(is_negative ? -units : units).text);
    return out;
}

static struct cr_phrase time_of(const json_t *row)
{
    struct cr_phrase out = {""};
    if (json_object_get(row, "timestamp_ms") != NULL)
        (void)cr_utc_time(cr_client_number(row, "timestamp_ms"), out.text);
    return out;
}

static struct cr_phrase party_name_of(const json_t *row)
{
    const char *party = cr_client_text(row, "party");
    return party[0] != 0 ? cr_network_name(party) : (struct cr_phrase){""};
}

static void print_cell(const char *text)
{
    if (text[0] != 0) cr_cell_write(stdout, text, strlen(text), the.is_terminal);
    putchar(',');
}

static void print_csv_row(const json_t *row)
{
    char key[CR_STATE_KEY_BYTES_MAX + 1] = "";
    size_t count;
    print_cell(time_of(row).text);
    print_cell(cr_client_text(row, "kind"));
    print_cell(cr_client_text(row, "party"));
    print_cell(party_name_of(row).text);
    if (cr_json_read_bytes(json_object_get(row, "reference"), (uint8_t *)key, sizeof key - 1,
                           &count))
        cr_cell_write(stdout, key, count, the.is_terminal);
    printf(",%s,%s,", money_of(row, "amount", "").text, money_of(row, "balance", "").text);
    print_cell(cr_client_text(row, "transaction"));
    if (json_object_get(row, "commit_index") != NULL)
        printf("%" PRIu64, cr_client_number(row, "commit_index"));
    putchar('\n');
}

static void print_text_row(const json_t *row)
{
    const struct cr_phrase name = party_name_of(row);
    const char *id = cr_client_text(row, "party"), *party = name.text[0] != 0 ? name.text : id;
    printf(TEXT_COLUMNS, time_of(row).text, cr_client_text(row, "kind"),
           money_of(row, "amount", "+").text, money_of(row, "balance", "").text);
    if (party[0] != 0) printf("  %s", party);
    /* Another account may have had that role at the time of the payment. */
    if (name.text[0] != 0 && cr_cli_own_name_of(id) == NULL) printf(" today (%.8s)", id);
    if (json_object_get(row, "reference") != NULL) {
        fputs("  for ", stdout);
        (void)cr_print_quoted(json_object_get(row, "reference"));
    }
    putchar('\n');
}

/* Takes the row. */
static void print_row(json_t *row)
{
    if (the.query.json)
        cr_cli_print_json(json_incref(row));
    else
        (the.csv.is_on ? print_csv_row : print_text_row)(row);
    json_decref(row);
}

static void print_balance(const char *kind, uint64_t commit)
{
    print_row(json_pack("{s:o, s:s, s:o}", "commit_index", cr_json_number(commit), "kind", kind,
                        "balance", cr_json_number(the.balance)));
}

/* ---- pages ---- */

static void print_heading(bool is_open)
{
    const struct cr_bound *from = &the.period.from, *to = &the.period.to;
    printf("Statement of %s\nfrom %s%s to ", cr_network_account(the.account).text,
           from->is_time ? "" : "commit ", from->word != NULL ? from->word : "1");
    if (to->is_time && !is_open)
        printf("%s\n\n", to->word);
    else
        printf("commit %" PRIu64 "\n\n", the.last_commit);
    printf(TEXT_COLUMNS "  other party\n", "time", "kind", "amount", "balance");
}

/* A node that is behind takes a period for open that has long ended. */
static bool may_have_ended(const struct cr_read *read)
{
    const struct cr_bound *to = &the.period.to;
    return read->warning[0] != 0 && to->word != NULL && (!to->is_time || to->value < cr_wall_ms());
}

static int begin_statement(const struct cr_read *read)
{
    const json_t *page = read->json;
    const bool is_open = json_is_true(json_object_get(page, "open"));
    if (is_open && may_have_ended(read)) {
        return cr_cli_fail(
            CR_EXIT_UNKNOWN,
            "the node has not reached the end of the period; ask another node, or leave out --to");
    }
    if (!the.query.json && !cr_network_knows_decimals()) {
        return cr_cli_fail(
            CR_EXIT_UNKNOWN,
            "a statement needs the setting token_decimals, which could not be read; try again");
    }
    the.is_begun = true;
    the.balance = cr_client_number(page, "opening");
    the.closing = cr_client_number(page, "closing");
    the.last_commit = cr_client_number(page, "to_commit");
    if (is_open && the.period.from.is_time && the.period.from.value > cr_wall_ms()) {
        (void)cr_cli_fail(CR_EXIT_OK,
                          "warning: the period has not begun, so its opening balance may still "
                          "change; it is as of commit %" PRIu64,
                          the.last_commit);
    } else if (is_open && the.period.to.word != NULL) {
        (void)cr_cli_fail(CR_EXIT_OK,
                          "warning: the period has not ended, so this statement may still grow; it "
                          "is as of commit %" PRIu64,
                          the.last_commit);
    }
    const enum cr_list_form form = the.query.json ? CR_LIST_JSON : CR_LIST_TEXT;
    cr_list_begin(the.csv.is_on ? CR_LIST_CSV : form);
    if (the.csv.has_mark) fputs("\xef\xbb\xbf", stdout);
    if (the.csv.is_on)
        puts("time,kind,party,party_name,reference,amount,balance,transaction,commit_index");
    else if (!the.query.json)
        print_heading(is_open);
    print_balance("opening", cr_max(cr_client_number(page, "from_commit"), 1) - 1);
    return CR_EXIT_OK;
}

static int refuse_sum(void)
{
    return cr_cli_fail(CR_EXIT_VERIFICATION,
                       "the amounts of the statement do not lead to its balances; ask other nodes");
}

static int print_page(struct cr_pages *pages)
{
    if (cr_pages_next(pages) != CR_FOUND) {
        if (pages->page.err != CR_ERR_CONFIG) return cr_cli_read_failure(&pages->page);
        char why[CR_WHY_BYTES];
        return cr_cli_fail(CR_EXIT_UNKNOWN, "%s (%s)",
                           cr_older_refusal("/v1/accounts/{id}/statement", "a statement", why),
                           pages->page.why);
    }
    cr_network_warn(pages->page.warning);
    const int code = the.is_begun ? CR_EXIT_OK : begin_statement(&pages->page);
    if (code != CR_EXIT_OK) return code;
    for (size_t i = 0; i < json_array_size(pages->items); i++) {
        json_t *row = json_array_get(pages->items, i);
        the.balance += (uint64_t)json_integer_value(json_object_get(row, "amount"));
        if (the.balance != cr_client_number(row, "balance")) return refuse_sum();
        print_row(json_incref(row));
    }
    return pages->is_done && the.balance != the.closing ? refuse_sum() : CR_EXIT_OK;
}

static int print_statement(const char *path)
{
    struct cr_pages pages = {.client = the.query.urls.client,
                             .question = *CR_GET(path),
                             .list = "rows",
                             .limit = PAGE_ROWS};
    int code = CR_EXIT_OK;
    the.is_terminal = isatty(STDOUT_FILENO);
    while (code == CR_EXIT_OK && !pages.is_done && !ferror(stdout))
        code = print_page(&pages);
    cr_read_free(&pages.page);
    if (code == CR_EXIT_OK && !ferror(stdout)) print_balance("closing", the.last_commit);
    return code;
}

static int run_statement(const struct cr_command *command, int words, char **word)
{
    const struct cr_option more[] = {CR_OPT_PERIOD(&the.period), CR_OPT_CSV(&the.csv)};
    const struct cr_bound *from = &the.period.from, *to = &the.period.to;
    char path[256];
    int code = cr_cli_open_query(command, words, word, &the.query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    code = cr_csv_check_words(&the.csv, the.query.json);
    if (code == CR_EXIT_OK) code = cr_period_read(&the.period);
    if (code == CR_EXIT_OK) code = cr_cli_account_hex(the.query.words.list[0], the.account);
    if (code != CR_EXIT_OK) return code;
    (void)snprintf(path, sizeof path, "/v1/accounts/%s/statement?%s=%" PRIu64 "&%s=%" PRIu64,
                   the.account, from->is_time ? "from_ms" : "from", from->value,
                   to->is_time ? "to_ms" : "to", to->value);
    return print_statement(path);
}

const struct cr_command cr_statement_commands[] = {
    {"statement", "ACCOUNT", run_statement, "Print the payments and balances of an account",
     "  $ creto statement shop.json --from 2026-01-01 --to 2026-12-31\n"
     "  $ creto statement shop.json --csv > shop.csv\n"
     "\nDays are in UTC. Only a complete statement ends with its closing balance.\n",
     NULL},
    {0},
};
