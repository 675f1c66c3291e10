/* SPDX-License-Identifier: Apache-2.0 */
/* creto watch, creto export: executed transactions as JSON, one on each line. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <sys/file.h>
#include <unistd.h>

#include "api/request.h"
#include "audit/anchor.h"
#include "base/text.h"
#include "cli/account_word.h"
#include "cli/query/period.h"
#include "cli/query/whole_list.h"
#include "cli/table/write_csv.h"
#include "client/follow.h"
#include "receipt/receipt.h"

enum { PATH_BYTES = 8192, POSITION_BYTES = 64, WAIT_S = 5 };

static struct {
    struct cr_query query;
    struct cr_csv_words csv;
    struct cr_listing exported;
    struct cr_words prefixes, accounts, writers, types, events;
    const char *after, *position;
    bool with_rejected, with_epoch_ends, needs_anchor, has_place, is_cut_off;
    struct cr_event_id last; /* the position: all events up to here are printed */
    uint64_t printed;
    char warning[CR_WHY_BYTES]; /* that was printed last; empty: confirmed events have come since */
    int fd;                     /* of the file `position` */
    char path[PATH_BYTES];
} the;

/* ---- the position ---- */

static volatile sig_atomic_t is_printing, postponed;

/* A line and its position are written together. */
static void on_signal(int number)
{
    postponed = number;
    if (!is_printing) (void)raise(number);
}

static int open_position(void)
{
    const struct sigaction once = {.sa_handler = on_signal, .sa_flags = (int)SA_RESETHAND};
    uint8_t bytes[4 * POSITION_BYTES];
    char text[CR_TEXT_PLAIN_BYTES(sizeof bytes)];
    the.fd = open(the.position, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
    if (the.fd >= 0 && flock(the.fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
        return cr_cli_fail(CR_EXIT_CONFLICT, "another process uses %s", the.position);
    const ssize_t got = the.fd >= 0 ? pread(the.fd, bytes, sizeof bytes, 0) : -1;
    if (got < 0) return cr_cli_fail(CR_EXIT_USAGE, "%s: %s", the.position, strerror(errno));
    size_t count = cr_text_plain(bytes, (size_t)got, text);
    while (count > 0 && (text[count - 1] == ' ' || text[count - 1] == '\n'))
        count--;
    const char *era = memmem(text, count, " era ", 5);
    uint64_t number;
    const bool has_era = era != NULL && cr_param_number(era + 5, (size_t)(text + count - era) - 5,
                                                        INT64_MAX, &number);
    if (has_era) count = (size_t)(era - text);
    if (got == sizeof bytes || (got > 0 && !cr_event_id_read(text, count, &the.last))) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "%s does not contain the id of an event; specify another file",
                           the.position);
    }
    if (has_era) the.last = (struct cr_event_id){the.last.place, true, number};
    if (got > 0)
        cr_options_warn_unused("after", "because the --position file already contains a position");
    the.has_place |= got > 0;
    (void)sigaction(SIGINT, &once, NULL);
    (void)sigaction(SIGTERM, &once, NULL);
    return CR_EXIT_OK;
}

static int keep_position(struct cr_place place, uint64_t era)
{
    char id[POSITION_BYTES], line[POSITION_BYTES + 1];
    (void)snprintf(id, sizeof id, "%" PRIu64 ".%" PRIu32 " era %" PRIu64, place.commit,
                   place.position, era);
    (void)snprintf(line, sizeof line, "%-*s\n", POSITION_BYTES - 1, id);
    the.last = (struct cr_event_id){place, true, era};
    if (the.position == NULL || (pwrite(the.fd, line, POSITION_BYTES, 0) == POSITION_BYTES &&
                                 ftruncate(the.fd, POSITION_BYTES) == 0))
        return CR_EXIT_OK;
    return cr_cli_check_written(the.position, CR_ERR_IO);
}

/* ---- watch ---- */

static int add_filter(const char *name, const struct cr_words *values)
{
    char id[2 * CR_HASH_BYTES + 1];
    for (uint32_t i = 0; i < values->count; i++) {
        const char *value =
            values == &the.accounts || values == &the.writers ? id : values->list[i];
        const int code = value == id ? cr_cli_account_hex(values->list[i], id) : CR_EXIT_OK;
        if (code != CR_EXIT_OK) return code;
        const bool is_own = values == &the.prefixes && the.query.contract != NULL;
        size_t end = strlen(the.path);
        if (end + 16 + CR_CONTRACT_PREFIX_BYTES + 3 * strlen(value) > sizeof the.path)
            return cr_cli_fail(CR_EXIT_USAGE, "--%s: too long, or too many", name);
        end += (size_t)snprintf(the.path + end, sizeof the.path - end, "&%s=%s%s", name,
                                is_own ? the.query.contract_id : "", is_own ? "/" : "");
        CR_ASSERT(cr_http_escape(value, strlen(value), the.path + end, sizeof the.path - end));
    }
    return CR_EXIT_OK;
}

/* It waits for the proofs, as it does for events. */
static int open_values(json_t *line)
{
    struct cr_collection *collection = the.query.collection;
    for (bool is_told = false; collection != NULL; is_told = true) {
        json_t *copy = json_deep_copy(line);
        const enum cr_err err = cr_seal_open_answer(collection, copy, &the.query.unreadable);
        if (err == CR_OK) json_object_update(line, copy);
        json_decref(copy);
        if (err != CR_ERR_UNAVAILABLE) return cr_cli_collection_check(collection, err);
        if (!is_told) (void)cr_cli_fail(CR_EXIT_OK, "%s (trying again)", collection->prover.why);
        (void)sleep(1);
    }
    return CR_EXIT_OK;
}

static int print_page(const struct cr_follow_page *page)
{
    char resume[CR_EVENT_ID_BYTES];
    for (size_t i = 0; i < json_array_size(page->events); i++) {
        const json_t *event = json_array_get(page->events, i);
        const struct cr_event_id id = {cr_follow_place_of(event), true, page->after.era};
        json_t *line =
            json_pack("{s:s, s:s, s:s}", "event", cr_client_text(event, "event"), "event_id",
                      cr_client_text(event, "id"), "resume", cr_event_id_write(id, resume));
        json_object_update_missing(line, json_object_get(event, "data"));
        const int failure = open_values(line);
        if (failure != CR_EXIT_OK) {
            json_decref(line);
            return failure;
        }
        is_printing = true;
        cr_cli_print_json(line);
        const int code = ferror(stdout) ? CR_EXIT_UNKNOWN : keep_position(id.place, id.era);
        is_printing = false;
        if (postponed) (void)raise(postponed);
        if (code != CR_EXIT_OK || ++the.printed == the.query.limit) return code;
    }
    return keep_position(page->after.place, page->after.era);
}

/* One that lasts is printed once. */
static void warn(const char *warning)
{
    if (warning[0] != 0 && strcmp(warning, the.warning) != 0)
        (void)cr_cli_fail(CR_EXIT_OK, "warning: %s", warning);
    (void)snprintf(the.warning, sizeof the.warning, "%s", warning);
}

/* An older node does not name the last kept commit. */
static int explain_recovery(const struct cr_call *call)
{
    char kept[80] = "the last commit that was kept, or your last event if it is earlier,";
    if (call->reply.is_of_later_era)
        return cr_cli_fail(CR_EXIT_CONFLICT, "%s", cr_call_error(call));
    json_t *problem = cr_call_parse(&call->reply);
    const uint64_t commit = cr_client_number(problem, "kept_commit");
    if (json_object_get(problem, "kept_commit") != NULL && the.last.place.commit > commit)
        (void)snprintf(kept, sizeof kept, "the last kept commit, %" PRIu64 ",", commit);
    else if (json_object_get(problem, "kept_commit") != NULL) /* or it would skip kept events */
        (void)snprintf(kept, sizeof kept, "your last event, %" PRIu64 ".%" PRIu32 ",",
                       the.last.place.commit, the.last.place.position);
    json_decref(problem);
    return cr_cli_fail(CR_EXIT_CONFLICT,
                       "%s: a recovery may have abandoned events; begin again with a new "
                       "--position, and %s as --after",
                       the.query.urls.list[call->reply.node], kept);
}

static int take_round(struct cr_call *call)
{
    const enum cr_err err = cr_call_wait(call);
    const struct cr_follow_page page = cr_follow_page_of(call);
    if (err == CR_OK) {
        if (page.events != NULL || cr_call_warning(call)[0] != 0) warn(cr_call_warning(call));
        return print_page(&page);
    }
    if (err == CR_ERR_MISMATCH) return explain_recovery(call);
    if (err != CR_ERR_UNAVAILABLE)
        return cr_cli_fail(err == CR_ERR_NOT_FOUND ? CR_EXIT_UNKNOWN : cr_cli_exit_of(err), "%s",
                           cr_call_error(call));
    if (!the.is_cut_off) (void)cr_cli_fail(CR_EXIT_OK, "%s (trying again)", cr_call_error(call));
    return CR_EXIT_OK;
}

static int follow(void)
{
    const struct cr_follow_order order = {the.path, the.has_place, the.last, WAIT_S};
    struct cr_call *call = cr_follow_start(the.query.urls.client, &order);
    if (call == NULL) return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    int code;
    while ((code = take_round(call)) == CR_EXIT_OK && the.printed < the.query.limit) {
        the.is_cut_off = call->err != CR_OK;
        cr_follow_again(call, WAIT_S);
    }
    cr_call_free(call);
    return code;
}

static int run_watch(const struct cr_command *command, int words, char **word)
{
    const struct cr_option more[] = {
        CR_OPT_LIST("prefix", "TEXT", &the.prefixes,
                    "only transactions that write a record key with this prefix"),
        CR_OPT_LIST("account", "ACCOUNT", &the.accounts,
                    "only transactions that this account sends or appears in"),
        CR_OPT_LIST("writer", "ACCOUNT", &the.writers,
                    "only transactions in which this account puts or deletes a record"),
        CR_OPT_LIST("type", "NAME", &the.types,
                    "an operation such as put; or transaction, commit, epoch, movement"),
        CR_OPT_LIST("event", "NAME", &the.events,
                    "only transactions in which a contract emits this event"),
        CR_OPT_TEXT("contract", "CONTRACT", &the.query.contract,
                    "like --account; omit the contract id from --prefix", .repeat = CR_REPEAT_SAME),
        CR_OPT_SWITCH("rejected", &the.with_rejected, "include rejected transactions"),
        CR_OPT_TEXT("after", "ID", &the.after,
                    "begin after this event, or at the start with 0.0; default: now"),
        CR_OPT_TEXT("position", "FILE", &the.position,
                    "store the last event id here, so that the next run continues after it"),
        CR_OPT_NUMBER("limit", "N", &the.query.limit, 1, INT64_MAX, "exit after N events"),
        CR_OPT_READER(&the.query.seal),
    };
    the.query.limit = UINT64_MAX;
    int code = cr_cli_open_query(command, words, word, &the.query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    the.has_place = the.after != NULL;
    if (the.has_place && !cr_event_id_read(the.after, strlen(the.after), &the.last))
        return cr_cli_fail(CR_EXIT_USAGE, "--after: '%s' is not COMMIT.POSITION, such as 0.0",
                           the.after);
    (void)snprintf(the.path, sizeof the.path, "limit=1000&result=%s",
                   the.with_rejected ? "all" : "ok");
    if (the.query.contract != NULL && the.accounts.count > 0)
        return cr_cli_fail(CR_EXIT_USAGE, "give either --contract or --account");
    if (the.query.contract != NULL) the.accounts.list[the.accounts.count++] = the.query.contract_id;
    code = add_filter("prefix", &the.prefixes);
    if (code == CR_EXIT_OK) code = add_filter("account", &the.accounts);
    if (code == CR_EXIT_OK) code = add_filter("writer", &the.writers);
    if (code == CR_EXIT_OK) code = add_filter("type", &the.types);
    if (code == CR_EXIT_OK) code = add_filter("event", &the.events);
    if (code == CR_EXIT_OK && the.position != NULL) code = open_position();
    cr_progress_end();
    return code == CR_EXIT_OK ? follow() : code;
}

/* ---- export ---- */

/* Takes the line. */
static void print_line(const json_t *commit, json_t *line)
{
    cr_cli_count_row(&the.exported, commit, line);
    if (the.csv.is_on)
        cr_csv_print_operations(line);
    else
        cr_cli_print_json(json_incref(line));
    json_decref(line);
}

static void print_epoch_end(const json_t *commit)
{
    json_t *movements = json_object_get(commit, "movements");
    if (movements == NULL) return;
    print_line(commit, json_pack("{s:O?, s:O?, s:O}", "commit_index",
                                 json_object_get(commit, "index"), "timestamp_ms",
                                 json_object_get(commit, "timestamp_ms"), "movements", movements));
}

/* Returns the place after the page. */
static struct cr_place print_commits(const json_t *page, struct cr_place next)
{
    const json_t *commits = json_object_get(page, "commits");
    for (size_t i = 0; i < json_array_size(commits); i++) {
        const json_t *list = json_object_get(json_array_get(commits, i), "transaction_list");
        if (list == NULL) return next;
        for (size_t k = 0; k < json_array_size(list); k++)
            print_line(json_array_get(commits, i), json_incref(json_array_get(list, k)));
        if (the.with_epoch_ends) print_epoch_end(json_array_get(commits, i));
    }
    const uint32_t position = (uint32_t)cr_client_number(page, "next_position");
    if (json_array_size(commits) == 0) return next;
    return (struct cr_place){next.commit + json_array_size(commits) - (position > 0), position};
}

/* The first transaction gets it, from its receipt. */
static int add_anchor(const json_t *page)
{
    static struct cr_receipt receipt;
    const json_t *commits = json_object_get(page, "commits");
    json_t *line = NULL;
    struct cr_read read;
    char path[128];
    for (size_t i = 0; i < json_array_size(commits) && line == NULL; i++)
        line = json_array_get(json_object_get(json_array_get(commits, i), "transaction_list"), 0);
    if (line == NULL) return CR_EXIT_OK;
    (void)snprintf(path, sizeof path, "/v1/transactions/%.64s/receipt", cr_client_text(line, "id"));
    if (cr_cli_read(&the.query.urls, CR_GET(path, .is_raw = true), &read) != CR_FOUND)
        return cr_cli_unknown("the receipt of the first transaction", &read);
    const bool is_read = cr_receipt_read(&receipt, read.body, read.body_bytes);
    cr_read_free(&read);
    if (!is_read)
        return cr_cli_fail(CR_EXIT_UNKNOWN, "the first transaction has no receipt yet; try again");
    json_object_set_new(line, "anchor", cr_anchor_json(&receipt.claim.path, receipt.head.size));
    the.needs_anchor = false;
    return CR_EXIT_OK;
}

/* The status may be half a second old, and one node may be behind. */
static int find_newest(uint64_t *out)
{
    const struct cr_follow_order order = {.query = "limit=1"};
    struct cr_call *call = cr_follow_start(the.query.urls.client, &order);
    if (call == NULL) return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    const enum cr_err err = cr_call_wait(call);
    if (call->reply.is_of_later_era) call->err = CR_ERR_UNAVAILABLE; /* as for any read */
    const int code = err == CR_OK ? CR_EXIT_OK : cr_cli_call_failure(call);
    cr_network_warn(cr_call_warning(call));
    *out = cr_follow_page_of(call).after.place.commit;
    cr_call_free(call);
    return code;
}

static int run_export(const struct cr_command *command, int words, char **word)
{
    struct cr_period period = {0};
    bool for_books = false;
    const struct cr_option more[] = {
        CR_OPT_PERIOD(&period),
        CR_OPT_SWITCH("epoch-ends", &the.with_epoch_ends,
                      "also print a line for the money that moves at each epoch boundary"),
        CR_OPT_SWITCH(
            "books", &for_books,
            "like --epoch-ends, plus data for 'reconcile --period'; in CSV, who pays whom"),
        CR_OPT_CSV(&the.csv)};
    int code = cr_cli_open_query(command, words, word, &the.query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    the.csv.has_payments = for_books;
    code = cr_csv_check_words(&the.csv, the.query.json);
    if (code == CR_EXIT_OK) code = cr_period_read(&period);
    if (code == CR_EXIT_OK) code = cr_period_find_commits(&the.query.urls, &period);
    struct cr_place next = {period.from.value, 0};
    uint64_t last = period.to.value;
    the.with_epoch_ends |= for_books;
    the.needs_anchor = for_books && !the.csv.is_on && next.commit > 1;
    if (code == CR_EXIT_OK && period.to.word == NULL) code = find_newest(&last);
    cr_list_begin(the.csv.is_on ? CR_LIST_CSV : CR_LIST_JSON);
    if (code == CR_EXIT_OK && the.csv.is_on) cr_csv_begin_operations(&the.csv);
    while (code == CR_EXIT_OK && next.commit <= last && !ferror(stdout)) {
        const struct cr_place from = next;
        struct cr_read page;
        (void)snprintf(the.path, sizeof the.path,
                       "/v1/commits?transactions=1&from=%" PRIu64 "&position=%" PRIu32
                       "&limit=%" PRIu64,
                       next.commit, next.position, cr_min(last - next.commit + 1, 1000));
        if (cr_cli_read(&the.query.urls, CR_GET(the.path, .history = "commits"), &page) != CR_FOUND)
            return cr_cli_read_failure(&page);
        if (the.needs_anchor) code = add_anchor(page.json);
        if (code == CR_EXIT_OK) next = print_commits(page.json, from);
        cr_read_free(&page);
        if (code == CR_EXIT_OK && !cr_place_is_before(from, next)) {
            code = cr_cli_fail(CR_EXIT_UNKNOWN,
                               "the export is not complete: the node does not have commit %" PRIu64
                               " yet, or is too old a version",
                               from.commit);
        }
    }
    return code;
}

const struct cr_command cr_watch_commands[] = {
    {"watch", "", run_watch, "Print transactions as they execute, as lines of JSON",
     "  $ creto watch --prefix invoice/ --position watch.position\n"
     "  $ creto watch --contract escrow.json --event released\n\n"
     "Each filter may be given 8 times. If a node fails, the command continues with "
     "another node.\n",
     NULL},
    {"export", "", run_export, "Print all executed transactions, as lines of JSON",
     "  $ creto export > ledger.jsonl\n"
     "  $ creto export --csv --from 2026-01-01 --to 2026-12-31 > 2026.csv\n\n"
     "The CSV contains a row for each operation that took effect, and for each fee or reward.\n",
     NULL},
    {0},
};
