/* SPDX-License-Identifier: Apache-2.0 */
/* creto watch, creto export: executed transactions as JSON, one on each line. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <sys/file.h>
#include <unistd.h>

#include "api/request.h"
#include "api/routes/event_filter.h"
#include "base/text.h"
#include "cli/account_word.h"
#include "cli/query/query.h"

enum { PATH_BYTES = 8192, POSITION_BYTES = 64, WAIT_S = 5 };

static struct {
    struct cr_query query;
    struct cr_words prefixes, accounts, types;
    const char *after, *position;
    bool with_rejected, with_epoch_ends, has_place, has_era, is_cut_off;
    struct cr_place place;                       /* of the last event */
    struct cr_place searched[CR_VALIDATORS_MAX]; /* by each node, as it says */
    uint32_t node;
    uint64_t era, printed;
    int fd; /* of the file `position` */
    char path[PATH_BYTES];
} the;

/* ---- the position ---- */

/* An id with an era sets the era. */
static bool read_id(const char *text, size_t count, struct cr_place *out)
{
    struct cr_event_id id;
    if (!cr_event_id_read(text, count, &id)) return false;
    if (id.has_era) the.era = id.era;
    the.has_era |= id.has_era;
    *out = id.place;
    return true;
}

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
    if (got > 0)
        the.has_era = era != NULL && cr_param_number(era + 5, (size_t)(text + count - era) - 5,
                                                     INT64_MAX, &the.era);
    if (era != NULL && the.has_era) count = (size_t)(era - text);
    if (got == sizeof bytes || (got > 0 && !read_id(text, count, &the.place)))
        return cr_cli_fail(CR_EXIT_USAGE, "%s does not hold the id of an event; name another file",
                           the.position);
    the.has_place |= got > 0;
    (void)sigaction(SIGINT, &once, NULL);
    (void)sigaction(SIGTERM, &once, NULL);
    return CR_EXIT_OK;
}

static int move_to(struct cr_place place)
{
    char id[POSITION_BYTES], line[POSITION_BYTES + 1];
    the.place = place;
    the.has_place = true;
    (void)snprintf(id, sizeof id, "%" PRIu64 ".%" PRIu32 " era %" PRIu64, place.commit,
                   place.position, the.era);
    (void)snprintf(line, sizeof line, "%-*s\n", POSITION_BYTES - 1, id);
    if (the.position == NULL || (pwrite(the.fd, line, POSITION_BYTES, 0) == POSITION_BYTES &&
                                 ftruncate(the.fd, POSITION_BYTES) == 0))
        return CR_EXIT_OK;
    return cr_cli_check_written(the.position, CR_ERR_IO);
}

/* False: this member is no id, or not after the last one. */
static bool read_later(const json_t *json, const char *name, struct cr_place *out)
{
    const char *text = cr_client_text(json, name);
    struct cr_event_id id;
    const bool is_id = cr_event_id_read(text, strlen(text), &id);
    *out = id.place;
    return is_id && (!the.has_place || cr_place_is_before(the.place, *out));
}

/* ---- watch ---- */

static int add_filter(const char *name, const struct cr_words *values)
{
    char id[2 * CR_HASH_BYTES + 1];
    for (uint32_t i = 0; i < values->count; i++) {
        const char *value = values == &the.accounts ? id : values->list[i];
        const int code = value == id ? cr_cli_account_hex(values->list[i], id) : CR_EXIT_OK;
        if (code != CR_EXIT_OK) return code;
        size_t end = strlen(the.path);
        if (end + 16 + 3 * strlen(value) > sizeof the.path)
            return cr_cli_fail(CR_EXIT_USAGE, "--%s: too long, or too many", name);
        end += (size_t)snprintf(the.path + end, sizeof the.path - end, "&%s=", name);
        CR_ASSERT(cr_http_escape(value, strlen(value), the.path + end, sizeof the.path - end));
    }
    return CR_EXIT_OK;
}

/* That there are no events up to a place needs the word of a second node, if there is one. */
static int skip_to(struct cr_place next)
{
    struct cr_place confirmed = the.place;
    the.searched[the.node] = next;
    if (!the.has_place || the.query.urls.count == 1) return move_to(next);
    for (uint32_t i = 0; i < the.query.urls.count; i++)
        if (i != the.node && cr_place_is_before(confirmed, the.searched[i]))
            confirmed = the.searched[i];
    return move_to(cr_place_is_before(next, confirmed) ? next : confirmed);
}

static int print_page(const json_t *page)
{
    const json_t *events = json_object_get(page, "events");
    struct cr_place place;
    for (size_t i = 0; i < json_array_size(events); i++) {
        const json_t *event = json_array_get(events, i);
        if (!read_later(event, "id", &place)) continue;
        json_t *line = json_pack("{s:s, s:s, s:o}", "event", cr_client_text(event, "event"),
                                 "event_id", cr_client_text(event, "id"), "resume",
                                 json_sprintf("%" PRIu64 ".%" PRIu32 ".%" PRIu64, place.commit,
                                              place.position, the.era));
        json_object_update_missing(line, json_object_get(event, "data"));
        is_printing = true;
        cr_cli_print_json(line);
        const int code = ferror(stdout) ? CR_EXIT_UNKNOWN : move_to(place);
        is_printing = false;
        if (postponed) (void)raise(postponed);
        if (code != CR_EXIT_OK || ++the.printed == the.query.limit) return code;
    }
    return read_later(page, "next", &place) ? skip_to(place) : CR_EXIT_OK;
}

static int wait_for_nodes(const char *why)
{
    if (!the.is_cut_off) (void)cr_cli_fail(CR_EXIT_OK, "%s (trying again)", why);
    the.is_cut_off = true;
    (void)sleep(1);
    return CR_EXIT_OK;
}

/* A node of version 0.3.0 does not name the last kept commit. */
static enum cr_err explain_recovery(char why[CR_WHY_BYTES])
{
    char path[64], kept[48] = "the last commit that was kept";
    struct cr_call *call;
    (void)snprintf(path, sizeof path, "/v1/events?limit=1&after=0.0.%" PRIu64, the.era);
    (void)cr_cli_get_from(&the.query.urls, the.node, path, &call, why);
    json_t *problem =
        call != NULL && call->reply.status == 409 ? cr_call_parse(&call->reply) : NULL;
    if (problem != NULL)
        (void)snprintf(kept, sizeof kept, "the last kept commit, %" PRIu64 ",",
                       cr_client_number(problem, "kept_commit"));
    json_decref(problem);
    cr_call_free(call);
    return cr_client_fail(why, CR_ERR_EXISTS,
                          "%s: a recovery may have abandoned events; begin again with a new "
                          "--position, and %s as --after",
                          the.query.urls.list[the.node], kept);
}

/* CR_ERR_UNAVAILABLE: it may answer later. */
static enum cr_err fetch_page(json_t **page, char why[CR_WHY_BYTES])
{
    const struct cr_place own = the.searched[the.node],
                          after = cr_place_is_before(own, the.place) ? the.place : own;
    const char *url = the.query.urls.list[the.node];
    char path[PATH_BYTES + 48];
    const struct cr_question question = {.request = {.method = "GET",
                                                     .path = path,
                                                     .wait_seconds = WAIT_S,
                                                     .reply_bytes_max = 4 << 20},
                                         .is_pinned = true,
                                         .node = the.node};
    int status;
    (void)snprintf(path, sizeof path, "%s&after=%" PRIu64 ".%" PRIu32, the.path, after.commit,
                   after.position);
    if (!the.has_place) path[strlen(the.path)] = 0;
    enum cr_err err = cr_ask_json(the.query.urls.client, &question, &status, page, why);
    if (status == 429 || status >= 500) err = CR_ERR_UNAVAILABLE;
    if (status != 200 && *page != NULL) {
        if (err == CR_OK) err = status == 400 ? CR_ERR_MALFORMED : CR_ERR_NOT_FOUND;
        return cr_client_fail(why, err, "%s answers %d: %s", url, status,
                              cr_client_text(*page, "detail"));
    }
    if (status != 200 && err == CR_OK)
        return cr_client_fail(why, CR_ERR_NOT_FOUND, "%s answers %d", url, status);
    if (err != CR_OK) return err;
    if (!the.has_era) the.era = cr_client_number(*page, "era");
    the.has_era = true;
    if (the.era == cr_client_number(*page, "era")) return CR_OK;
    if (the.era > cr_client_number(*page, "era"))
        return cr_client_fail(why, CR_ERR_UNAVAILABLE, "%s has not applied the last recovery", url);
    return explain_recovery(why);
}

/* It fails if no node answers, and most of them refuse. */
static int watch_once(void)
{
    const uint32_t count = the.query.urls.count;
    char why[CR_WHY_BYTES], refusal[CR_WHY_BYTES];
    enum cr_err failure = CR_OK;
    uint32_t refusals = 0;
    for (uint32_t i = 0; i < count; i++) {
        json_t *page;
        const enum cr_err err = fetch_page(&page, why);
        const int code = err == CR_OK ? print_page(page) : CR_EXIT_OK;
        /* A node without news may be cut off from the others. */
        if (err != CR_OK || json_array_size(json_object_get(page, "events")) == 0)
            the.node = (the.node + 1) % count;
        json_decref(page);
        the.is_cut_off &= err != CR_OK;
        if (err == CR_OK) return code;
        if (err == CR_ERR_UNAVAILABLE) continue;
        memcpy(refusal, why, sizeof refusal);
        failure = err;
        refusals++;
    }
    if (2 * refusals <= count) return wait_for_nodes(why);
    return cr_cli_fail(failure == CR_ERR_NOT_FOUND ? CR_EXIT_UNKNOWN : cr_cli_exit_of(failure),
                       "%s", refusal);
}

static int run_watch(const struct cr_command *command, int words, char **word)
{
    const struct cr_option more[] = {
        CR_OPT_LIST("prefix", "TEXT", &the.prefixes, "only if it writes a key that begins so"),
        CR_OPT_LIST("account", "ACCOUNT", &the.accounts,
                    "only if this one sends it, or is named in it"),
        CR_OPT_LIST("type", "NAME", &the.types,
                    "an operation such as put; or transaction, commit, epoch, movement"),
        CR_OPT_SWITCH("rejected", &the.with_rejected, "also transactions that had no effect"),
        CR_OPT_TEXT("after", "ID", &the.after,
                    "begin after this event; 0.0: with the first. Default: now"),
        CR_OPT_TEXT("position", "FILE", &the.position,
                    "keeps the id of the last line; the next run goes on there"),
        CR_OPT_NUMBER("limit", "N", &the.query.limit, 1, INT64_MAX, "end after so many events"),
    };
    the.query.limit = UINT64_MAX;
    int code = cr_cli_open_query(command, words, word, &the.query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    the.has_place = the.after != NULL;
    if (the.has_place && !read_id(the.after, strlen(the.after), &the.place))
        return cr_cli_fail(CR_EXIT_USAGE, "--after: '%s' is not COMMIT.POSITION, such as 0.0",
                           the.after);
    (void)snprintf(the.path, sizeof the.path, "/v1/events?limit=1000&result=%s",
                   the.with_rejected ? "all" : "ok");
    code = add_filter("prefix", &the.prefixes);
    if (code == CR_EXIT_OK) code = add_filter("account", &the.accounts);
    if (code == CR_EXIT_OK) code = add_filter("type", &the.types);
    if (code == CR_EXIT_OK && the.position != NULL) code = open_position();
    cr_progress_end();
    while (code == CR_EXIT_OK && the.printed < the.query.limit)
        code = watch_once();
    return code;
}

/* ---- export ---- */

static void print_epoch_end(const json_t *commit)
{
    json_t *movements = json_object_get(commit, "movements");
    if (movements == NULL) return;
    cr_cli_print_json(json_pack("{s:O?, s:O?, s:O}", "commit_index",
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
            cr_cli_print_json(json_incref(json_array_get(list, k)));
        if (the.with_epoch_ends) print_epoch_end(json_array_get(commits, i));
    }
    const uint32_t position = (uint32_t)cr_client_number(page, "next_position");
    if (json_array_size(commits) == 0) return next;
    return (struct cr_place){next.commit + json_array_size(commits) - (position > 0), position};
}

/* The status may be half a second old. */
static int find_newest(uint64_t *out)
{
    struct cr_place newest = {0};
    json_t *page;
    int code = cr_cli_get_json(&the.query.urls, "/v1/status", &page);
    if (code != CR_EXIT_OK) return code;
    if (!json_is_true(json_object_get(page, "ready")))
        (void)cr_cli_fail(CR_EXIT_OK,
                          "warning: this node is not ready, so others may have later commits");
    json_decref(page);
    code = cr_cli_get_json(&the.query.urls, "/v1/events?limit=1", &page);
    if (code == CR_EXIT_OK && !read_later(page, "next", &newest))
        code = cr_cli_fail(CR_EXIT_UNKNOWN, "the node does not name its newest commit");
    json_decref(page);
    *out = newest.commit;
    return code;
}

static int run_export(const struct cr_command *command, int words, char **word)
{
    struct cr_place next = {1, 0};
    uint64_t last = 0;
    const struct cr_option more[] = {
        CR_OPT_NUMBER("from", "N", &next.commit, 1, INT64_MAX, "the first commit; default: 1"),
        CR_OPT_NUMBER("to", "N", &last, 1, INT64_MAX, "the last commit; default: the newest"),
        CR_OPT_SWITCH("epoch-ends", &the.with_epoch_ends,
                      "also a line for the money that the end of an epoch moves")};
    int code = cr_cli_open_query(command, words, word, &the.query, more, CR_COUNT_OF(more));
    if (code >= 0) return code;
    if (last > 0 && last < next.commit) return cr_cli_fail(CR_EXIT_USAGE, "--to is before --from");
    code = last == 0 ? find_newest(&last) : CR_EXIT_OK;
    while (code == CR_EXIT_OK && next.commit <= last && !ferror(stdout)) {
        const struct cr_place from = next;
        json_t *page;
        (void)snprintf(the.path, sizeof the.path,
                       "/v1/commits?transactions=1&from=%" PRIu64 "&position=%" PRIu32
                       "&limit=%" PRIu64,
                       next.commit, next.position, cr_min(last - next.commit + 1, 1000));
        code = cr_cli_get_json(&the.query.urls, the.path, &page);
        next = print_commits(page, from);
        json_decref(page);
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
     "\nEach filter may be given 8 times. If a node fails, it goes on at the next one.\n",
     NULL},
    {"export", "", run_export, "Print all executed transactions, as lines of JSON",
     "  $ creto export > ledger.jsonl\n", NULL},
    {0},
};
