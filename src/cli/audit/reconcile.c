/* SPDX-License-Identifier: Apache-2.0 */
/* creto reconcile: proves offline that an export is complete, and that it explains balances. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "audit/books.h"
#include "cli/audit/receipts.h"
#include "cli/signer.h"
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
    bool opens; /* the first receipt of an account gives its balance */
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
        mark->is_opening = the.opens && is_first_of_account(mark);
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

static int check_mark(const struct mark *mark)
{
    const struct cr_hash root = cr_tlog_root(&the.books.log);
    const int64_t sum = cr_books_balance(&the.books, &mark->account);
    if (the.books.log.size != mark->summary.log_size) {
        return cr_cli_fail(
            CR_EXIT_VERIFICATION,
            "up to commit %" PRIu64 " the export has %" PRIu64 " transactions, but %s "
            "proves %" PRIu64 "; export from commit 1, after the receipt is made",
            mark->summary.index, the.books.log.size, mark->path, mark->summary.log_size);
    }
    if (!cr_hash_equal(&root, &mark->summary.log_root)) {
        return cr_cli_fail(CR_EXIT_VERIFICATION,
                           "the transactions up to commit %" PRIu64 " are not those that %s proves",
                           mark->summary.index, mark->path);
    }
    if (mark->is_opening)
        cr_books_change(&the.books, &mark->account, mark->balance - (uint64_t)sum);
    if (!mark->has_balance || mark->is_opening || sum == (int64_t)mark->balance) return CR_EXIT_OK;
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

/* A later line that names a proven commit would pass for proven. */
static int add_line(const json_t *line)
{
    const uint64_t commit = cr_client_number(line, "commit_index");
    const int code = check_marks_before(commit);
    if (code != CR_EXIT_OK) return code;
    const bool is_later = commit > the.marks[the.marks_count - 1].summary.index;
    the.later += is_later;
    if (is_later || (the.later == 0 && cr_books_add(&the.books, line))) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_VERIFICATION, "%s, line %zu: %s", the.words.list[0], the.export.line,
                       the.later > 0 ? "it is out of order" : the.books.why);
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
        "{s:o, s:o, s:o, s:o, s:o, s:o, s:o*}", "commit_index", cr_json_number(last->index),
        "transactions", cr_json_number(last->log_size), "unproven_before",
        cr_json_number(the.unlogged), "unproven_after", cr_json_number(the.later), "proven", proven,
        "unproven_movements", cr_json_number(the.books.movements), "retired",
        the.is_retired ? json_true() : NULL));
}

static void print_text(const struct cr_summary *last)
{
    char id[2 * CR_HASH_BYTES + 1];
    printf("complete up to commit %" PRIu64 ": %" PRIu64 " transactions\n", last->index,
           last->log_size);
    for (const struct mark *mark = the.marks; mark < the.marks + the.marks_count; mark++) {
        cr_hex_encode(mark->account.bytes, CR_HASH_BYTES, id);
        if (mark->has_balance) {
            printf("  %s %" PRIu64 " units of %s after commit %" PRIu64 "\n",
                   mark->is_opening ? "opens with" : "explains", mark->balance, id,
                   mark->summary.index);
        }
    }
    if (the.books.movements > 0)
        printf("  not proven one by one, only in these sums: %" PRIu64 " movements\n",
               the.books.movements);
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
        CR_OPT_TRUST(&trust_path), CR_OPT_GENESIS(&genesis_path), CR_OPT_OFFLINE_CONTEXT(&nodes),
        CR_OPT_SWITCH("opening", &the.opens,
                      "begin each account with its earliest receipt, not with the genesis"),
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
    code = read_export(the.words.list[0]);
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
     "\nExit code 4: a transaction is missing or changed, or a balance differs.\n",
     NULL},
    {0},
};
