/* SPDX-License-Identifier: Apache-2.0 */
/* creto reconcile: proves offline that an export is complete, and that it explains balances. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "audit/books.h"
#include "cli/audit/receipts.h"
#include "cli/signer.h"
#include "config/quantity.h"
#include "wire/features.h"
#include "json/stream.h"

/* What a receipt says about the state after its commit. */
struct mark {
    const char *path;
    struct cr_summary summary;
    bool has_balance, is_opening;
    struct cr_hash account;
    uint64_t balance;
};

static struct {
    struct cr_words words;
    struct cr_genesis genesis;
    struct cr_trust trust;
    struct cr_json_stream export;
    struct cr_books books;
    uint32_t marks_count, marks_done;
    struct mark marks[CR_WORDS_MAX];
    uint64_t unlogged, later; /* transactions of protocol 1; lines after the last mark */
    bool is_retired;
    bool opens;           /* the first receipt of an account gives its balance */
    bool is_period;       /* nothing before the first receipt is needed */
    struct cr_words fees; /* at that receipt */
    uint64_t summed;      /* unproven movements in the balances that are explained */
} the;

static int by_commit(const void *a, const void *b)
{
    const struct mark *x = a, *y = b;
    return (x->summary.index > y->summary.index) - (x->summary.index < y->summary.index);
}

static bool is_first_of_account(const struct mark *mark)
{
    for (const struct mark *earlier = the.marks; earlier < mark; earlier++)
        if (earlier->has_balance && cr_hash_equal(&earlier->account, &mark->account)) return false;
    return mark->has_balance;
}

static int read_marks(void)
{
    static struct cr_receipt receipt;
    for (uint32_t i = 1; i < the.words.count; i++) {
        const char *path = the.words.list[i];
        const int code = cr_cli_receipt_load(path, &the.trust, &receipt);
        if (code != CR_EXIT_OK) return code;
        if (receipt.kind != CR_TREE_OF_STATE) {
            return cr_cli_fail(CR_EXIT_USAGE,
                               "%s is of a transaction; take one of 'creto account receipt'", path);
        }
        the.is_retired |= receipt.quorum.is_retired;
        the.marks[the.marks_count++] = (struct mark){.path = path,
                                                     .summary = receipt.summary,
                                                     .has_balance = receipt.has_balance,
                                                     .account = receipt.account,
                                                     .balance = receipt.balance};
    }
    qsort(the.marks, the.marks_count, sizeof the.marks[0], by_commit);
    for (struct mark *mark = the.marks; mark < the.marks + the.marks_count; mark++)
        mark->is_opening = (the.opens || the.is_period) && is_first_of_account(mark);
    if (the.is_period && the.marks[0].summary.index == the.marks[the.marks_count - 1].summary.index)
        return cr_cli_fail(CR_EXIT_USAGE,
                           "--period needs receipts of its beginning and of its end");
    return CR_EXIT_OK;
}

/* The log begins with protocol 2, so its size tells how many transactions came before. */
static int count_unlogged(const char *path)
{
    const struct cr_summary *first = &the.marks[0].summary;
    struct stat kind;
    uint64_t count = 0;
    json_t *line;
    if (cr_protocol_has(the.genesis.protocol, CR_FEATURE_SUMMARIES)) return CR_EXIT_OK;
    if (strcmp(path, "-") == 0 || (stat(path, &kind) == 0 && !S_ISREG(kind.st_mode))) {
        return cr_cli_fail(CR_EXIT_USAGE, "this chain began with protocol 1, so its export is read "
                                          "twice; save it in a file");
    }
    int code = CR_EXIT_OK;
    cr_cli_stream_open(&the.export, path);
    while (code == CR_EXIT_OK && (line = cr_json_stream_next(&the.export)) != NULL) {
        count += json_object_get(line, "binary") &&
                 cr_client_number(line, "commit_index") <= first->index;
        json_decref(line);
    }
    code = cr_cli_stream_close(&the.export, path, code);
    the.unlogged = count - cr_min(count, first->log_size);
    return code;
}

static bool read_tariff(const char *text, struct cr_tariff *out)
{
    uint64_t *const parts[] = {&out->transaction, &out->operation, &out->kib};
    for (size_t i = 0; i < CR_COUNT_OF(parts); i++) {
        const size_t count = strcspn(text, ",");
        if (text[count] != (i + 1 < CR_COUNT_OF(parts) ? ',' : 0) ||
            !cr_quantity_read(text, count, 0, parts[i]))
            return false;
        text += count + 1;
    }
    return true;
}

static int begin_period(void)
{
    struct cr_tariffs *tariffs = &the.books.tariffs;
    struct cr_tariff given[CR_WORDS_MAX];
    the.books.unchecked_until = the.marks[0].summary.index;
    tariffs->may_have_economy = true;
    for (uint32_t i = 0; i < the.fees.count; i++) {
        if (read_tariff(the.fees.list[i], &given[i])) continue;
        return cr_cli_fail(CR_EXIT_USAGE,
                           "--fees: '%s' is not three numbers of units, such as 7,0,1",
                           the.fees.list[i]);
    }
    if (the.fees.count > 0) {
        tariffs->count = 0;
        the.books.same_fees_until = the.marks[0].summary.index;
    }
    for (uint32_t i = 0; i < the.fees.count * the.fees.count; i++)
        cr_tariffs_add(tariffs, given[i / the.fees.count], given[i % the.fees.count]);
    return CR_EXIT_OK;
}

static int check_log(const struct mark *mark, uint64_t size, struct cr_hash root)
{
    if (size != mark->summary.log_size) {
        return cr_cli_fail(
            CR_EXIT_VERIFICATION,
            "up to commit %" PRIu64 " the export has %" PRIu64 " transactions, but %s "
            "proves %" PRIu64 "; export %sfrom commit %" PRIu64 ", after the receipt is made",
            mark->summary.index, size, mark->path, mark->summary.log_size,
            the.is_period ? "with --books " : "", the.books.unchecked_until + 1);
    }
    if (!cr_hash_equal(&root, &mark->summary.log_root)) {
        return cr_cli_fail(CR_EXIT_VERIFICATION,
                           "the transactions up to commit %" PRIu64 " are not those that %s proves",
                           mark->summary.index, mark->path);
    }
    return CR_EXIT_OK;
}

/* Until its first transaction, a period has the log of its first receipt. */
static int check_mark(const struct mark *mark)
{
    const struct cr_summary *first = &the.marks[0].summary;
    const int code = the.is_period && !the.books.has_tx
                         ? check_log(mark, first->log_size, first->log_root)
                         : check_log(mark, the.books.log.size, cr_tlog_root(&the.books.log));
    if (code != CR_EXIT_OK) return code;
    if (the.books.timestamp_ms > mark->summary.timestamp_ms) {
        return cr_cli_fail(CR_EXIT_VERIFICATION,
                           "the line of commit %" PRIu64 " has a later time than %s; export again",
                           the.books.commit, mark->path);
    }
    the.books.timestamp_ms = mark->summary.timestamp_ms;
    if (!mark->has_balance) return CR_EXIT_OK;
    const int64_t sum = cr_books_balance(&the.books, &mark->account);
    const uint64_t unproven = cr_books_take_unproven(&the.books, &mark->account);
    if (!mark->is_opening) the.summed += unproven;
    if (mark->is_opening)
        cr_books_change(&the.books, &mark->account, mark->balance - (uint64_t)sum);
    if (cr_books_take_wrap(&the.books, &mark->account) && !mark->is_opening) {
        return cr_cli_fail(CR_EXIT_VERIFICATION,
                           "the account of %s moves more units than exist; export again",
                           mark->path);
    }
    if (mark->is_opening || sum == (int64_t)mark->balance) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_VERIFICATION,
                       "%s proves %" PRIu64 " units, but the export leads to %" PRId64
                       ": its movements are wrong or missing; export with --epoch-ends, or at "
                       "another node; commits of version 0.3.0 have none, and need --opening",
                       mark->path, mark->balance, sum);
}

static int check_marks_before(uint64_t commit)
{
    int code = CR_EXIT_OK;
    while (code == CR_EXIT_OK && the.marks_done < the.marks_count &&
           the.marks[the.marks_done].summary.index < commit)
        code = check_mark(&the.marks[the.marks_done++]);
    return code;
}

/* Otherwise an anchor could stand for transactions of the period. */
static int take_anchor(const json_t *line)
{
    cr_books_take_anchor(&the.books, line);
    if (the.marks_done == 0) return CR_EXIT_OK;
    return check_log(&the.marks[0], the.books.log.size, cr_tlog_root(&the.books.log));
}

static const char *advice(void)
{
    if (!the.books.has_wrong_movements) return "";
    if (the.is_period)
        return "; export at another node, or give the first receipt's fees as --fees";
    return "; export at another node, or begin later with --opening or --period";
}

/* A later line that names a proven commit would pass for proven. */
static int add_line(const json_t *line)
{
    const uint64_t commit = cr_client_number(line, "commit_index");
    const bool is_later = commit > the.marks[the.marks_count - 1].summary.index;
    int code = check_marks_before(commit);
    if (code == CR_EXIT_OK && the.is_period && !is_later && !the.books.has_tx &&
        json_object_get(line, "binary"))
        code = take_anchor(line);
    if (code != CR_EXIT_OK) return code;
    the.later += is_later;
    if (is_later || (the.later == 0 && cr_books_add(&the.books, line))) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_VERIFICATION, "%s, line %zu: %s%s", the.words.list[0],
                       the.export.line, the.later > 0 ? "it is out of order" : the.books.why,
                       advice());
}

static int read_export(const char *path)
{
    json_t *line;
    int code = CR_EXIT_OK;
    cr_cli_stream_open(&the.export, path);
    while (code == CR_EXIT_OK && (line = cr_json_stream_next(&the.export)) != NULL) {
        code = add_line(line);
        json_decref(line);
    }
    code = cr_cli_stream_close(&the.export, path, code);
    return code == CR_EXIT_OK ? check_marks_before(UINT64_MAX) : code;
}

static uint64_t count_proven(const struct cr_summary *last)
{
    return last->log_size - (the.is_period ? the.marks[0].summary.log_size : 0);
}

/* The values of --fees for the next period. */
static json_t *closing_fees(void)
{
    struct cr_tariffs *tariffs = &the.books.tariffs;
    json_t *list = json_array();
    cr_tariffs_begin_commit(tariffs);
    for (uint32_t i = 0; i < tariffs->count && !tariffs->is_unknown; i++) {
        const struct cr_tariff t = tariffs->list[i].running;
        uint32_t first = 0;
        while (memcmp(&tariffs->list[first].running, &t, sizeof t) != 0)
            first++;
        if (first < i) continue;
        json_array_append_new(list, json_sprintf("%" PRIu64 ",%" PRIu64 ",%" PRIu64, t.transaction,
                                                 t.operation, t.kib));
    }
    return list;
}

static void print_movements(void)
{
    const struct cr_books *books = &the.books;
    if (books->recomputed > 0)
        printf("  recomputed: %" PRIu64 " fees and bonds\n", books->recomputed);
    if (the.summed > 0)
        printf("  not proven one by one, only in these sums: %" PRIu64 " movements\n", the.summed);
    if (books->unproven > the.summed)
        printf("  not proven: %" PRIu64 " movements that are in none of these sums\n",
               books->unproven - the.summed);
    if (books->unnoted > 0)
        printf("  missing: the movements of %" PRIu64 " early transactions\n", books->unnoted);
    json_t *fees = closing_fees();
    if (books->tariffs.may_have_economy && json_array_size(fees) > 0) {
        fputs("  the next period begins with", stdout);
        for (size_t i = 0; i < json_array_size(fees); i++)
            printf(" --fees %s", json_string_value(json_array_get(fees, i)));
        putchar('\n');
    }
    json_decref(fees);
}

static void print_json(const struct cr_summary *last)
{
    json_t *proven = json_array();
    for (const struct mark *mark = the.marks; mark < the.marks + the.marks_count; mark++) {
        if (!mark->has_balance || mark->is_opening) continue;
        json_array_append_new(proven,
                              json_pack("{s:o, s:o, s:o}", "account", cr_json_id(&mark->account),
                                        "balance", cr_json_number(mark->balance), "commit_index",
                                        cr_json_number(mark->summary.index)));
    }
    cr_cli_print_json(json_pack(
        "{s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o*}", "commit_index",
        cr_json_number(last->index), "transactions", cr_json_number(count_proven(last)),
        "unproven_before", cr_json_number(the.unlogged), "unproven_after",
        cr_json_number(the.later), "proven", proven, "unproven_movements",
        cr_json_number(the.books.unproven), "summed_movements", cr_json_number(the.summed),
        "recomputed_movements", cr_json_number(the.books.recomputed), "without_movements",
        cr_json_number(the.books.unnoted), "from_commit",
        cr_json_number(the.books.unchecked_until + 1), "fees", closing_fees(), "retired",
        the.is_retired ? json_true() : NULL));
}

static void print_text(const struct cr_summary *last)
{
    char id[2 * CR_HASH_BYTES + 1];
    fputs("complete ", stdout);
    if (the.is_period) printf("from commit %" PRIu64 " ", the.marks[0].summary.index + 1);
    printf("up to commit %" PRIu64 ": %" PRIu64 " transactions\n", last->index, count_proven(last));
    for (const struct mark *mark = the.marks; mark < the.marks + the.marks_count; mark++) {
        cr_hex_encode(mark->account.bytes, CR_HASH_BYTES, id);
        if (mark->has_balance) {
            printf("  %s %" PRIu64 " units of %s after commit %" PRIu64 "\n",
                   mark->is_opening ? "opens with" : "explains", mark->balance, id,
                   mark->summary.index);
        }
    }
    print_movements();
    if (the.unlogged > 0)
        printf("  not proven: the first %" PRIu64 " transactions, of protocol 1\n", the.unlogged);
    if (the.later > 0) printf("  not proven: %" PRIu64 " lines of later commits\n", the.later);
    if (the.is_retired) puts("  warning: " CR_RETIRED_TEXT);
}

static int run_reconcile(const struct cr_command *command, int words, char **word)
{
    const char *trust_path = NULL, *genesis_path = NULL;
    struct cr_nodes nodes = {0};
    bool json = false;
    const struct cr_option list[] = {
        CR_OPT_TRUST(&trust_path),
        CR_OPT_GENESIS(&genesis_path),
        CR_OPT_OFFLINE_CONTEXT(&nodes),
        CR_OPT_SWITCH("opening", &the.opens,
                      "begin each account with its earliest receipt, not with the genesis"),
        CR_OPT_SWITCH("period", &the.is_period,
                      "like --opening, and prove only what follows the first receipt"),
        CR_OPT_LIST("fees", "T,O,K", &the.fees,
                    "fee_transaction, fee_operation and fee_kib at that receipt",
                    .needs = "period"),
        CR_OPT_JSON(&json)};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &the.words);
    if (code >= 0) return code;
    if (!cr_cli_trust_load(trust_path, true, &the.trust, &code)) return code;
    code = cr_cli_genesis_load(genesis_path, &nodes, &the.genesis);
    if (code != CR_EXIT_OK) return code;
    if (!cr_hash_equal(&the.trust.genesis_id, &the.genesis.id))
        return cr_cli_fail(CR_EXIT_USAGE, "the trust file is of another chain than the genesis");
    code = read_marks();
    if (code == CR_EXIT_OK) code = count_unlogged(the.words.list[0]);
    if (code != CR_EXIT_OK) return code;
    cr_books_begin(&the.books, &the.genesis, the.unlogged);
    if (the.opens)
        the.books.unnoted_until = cr_max(the.books.unnoted_until, the.marks[0].summary.index);
    if (the.is_period) code = begin_period();
    if (code == CR_EXIT_OK) code = read_export(the.words.list[0]);
    if (code == CR_EXIT_OK)
        (json ? print_json : print_text)(&the.marks[the.marks_count - 1].summary);
    cr_books_end(&the.books);
    return code;
}

const struct cr_command cr_reconcile_commands[] = {
    {"reconcile", "EXPORT RECEIPT...", run_reconcile,
     "Prove offline that an export is complete, and explains balances",
     "  $ creto account receipt shop.json --out shop.tlog-proof\n"
     "  $ creto export --epoch-ends > ledger.jsonl\n"
     "  $ creto reconcile ledger.jsonl shop.tlog-proof --trust trust.json --genesis genesis.json\n"
     "  $ creto export --books --from 2026-01-01 > 2026.jsonl\n"
     "  $ creto reconcile 2026.jsonl 2025.tlog-proof 2026.tlog-proof --period\n"
     "\nExit code 4: a transaction is missing or changed, or a fee or balance differs.\n",
     NULL},
    {0},
};
