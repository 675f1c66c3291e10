/* SPDX-License-Identifier: Apache-2.0 */
/* creto status */
#include <inttypes.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cli/query/status.h"
#include "cli/requests.h"
#include "peer/degraded.h"

enum { WATCH_MS = 500, ASK_MS = 1000, SYNC_BYTES = 512, REMARK_BYTES = 1024 };

static struct cr_read last_read;
static struct cr_read recovery; /* the failure at any node of a later era than the context */

/* Asks one node for its status. Returns {"error": "..."} if it does not answer, never NULL. */
static json_t *ask(struct cr_urls *urls, uint32_t node)
{
    struct cr_question question = {.request = {.method = "GET",
                                               .path = "/v1/node/status",
                                               .reply_bytes_max = CR_STATUS_BYTES_MAX},
                                   .timeout_ms = ASK_MS,
                                   .is_pinned = true,
                                   .node = node};
    enum cr_found found = cr_read(urls->client, &question, &last_read);
    while (found == CR_FAILED && urls->client->pool.is_holding) { /* the context is catching up */
        cr_read_free(&last_read);
        found = cr_read(urls->client, &question, &last_read);
    }
    if (last_read.status == 429) { /* the short form needs no place in a queue */
        question.request.path = "/v1/status";
        cr_read_free(&last_read);
        found = cr_read(urls->client, &question, &last_read);
    }
    json_t *answer = cr_read_take(&last_read);
    if (last_read.is_of_later_era) recovery = last_read;
    if (found != CR_FOUND) {
        const char *why = last_read.why;
        /* A table gives no advice. The text is NULL if it was cut inside a character. */
        json_t *text =
            json_stringn(why, strcspn(why, last_read.err == CR_ERR_UNAVAILABLE ? ";" : ""));
        answer = json_pack("{s:o,s:o*}", "error", text ? text : json_string("?"), "denied",
                           last_read.err == CR_ERR_PERMISSION ? json_true() : NULL);
    }
    json_object_set_new(answer, "api", json_string(urls->list[node]));
    return answer;
}

static bool is_syncing(const json_t *node)
{
    return json_is_true(json_object_get(node, "syncing"));
}

static const char *state_of(const json_t *node)
{
    if (json_object_get(node, "denied") != NULL) return "denied";
    if (json_object_get(node, "error") != NULL) return "down";
    if (json_is_true(json_object_get(node, "halted"))) return "HALTED";
    if (json_is_true(json_object_get(node, "ready"))) return "ready";
    if (json_is_true(json_object_get(node, "following"))) return "following";
    if (is_syncing(node)) return "syncing";
    return json_is_true(json_object_get(node, "probing")) ? "probing" : "not ready";
}

static void add(char *out, size_t out_bytes, const char *before, const char *text)
{
    const size_t used = strlen(out);
    (void)snprintf(out + used, out_bytes - used, "%s%s", before, text);
}

void cr_status_sync(const json_t *node, char *out, size_t out_bytes)
{
    const json_t *sync = json_object_get(node, "sync"), *from = json_object_get(sync, "from");
    if (sync == NULL) {
        const bool ready = json_is_true(json_object_get(node, "ready"));
        (void)snprintf(out, out_bytes, ready ? "in sync" : "not catching up");
        return;
    }
    const uint64_t behind = cr_client_number(sync, "behind");
    const uint64_t per_s = cr_client_number(sync, "commits_per_s");
    const uint64_t forged = cr_client_number(sync, "forged");
    char number[64] = "";
    (void)snprintf(out, out_bytes, "%" PRIu64 " commits behind", behind);
    if (per_s > 0) {
        (void)snprintf(number, sizeof number, "%" PRIu64 "/s, %" PRIu64 " s left", per_s,
                       (behind + per_s - 1) / per_s);
        add(out, out_bytes, ", ", number);
    }
    for (size_t i = 0; i < json_array_size(from); i++) {
        const char *name = cr_client_word(json_array_get(from, i));
        add(out, out_bytes, i == 0 ? ", from " : " ", name);
    }
    if (forged == 0) return;
    (void)snprintf(number, sizeof number, "%" PRIu64 " forged range%s", forged,
                   forged == 1 ? "" : "s");
    add(out, out_bytes, ", ", number);
}

/* "impaired: node3 has been silent for 12 s". Empty at level 0. */
static void describe_level(const json_t *node, char *out, size_t out_bytes)
{
    const json_t *degraded = json_object_get(node, "degraded");
    const json_t *causes = json_object_get(degraded, "causes"),
                 *ended = json_object_get(degraded, "ended");
    const uint64_t level = cr_client_number(degraded, "level");
    (void)snprintf(out, out_bytes, "%s", level > 0 ? cr_client_text(degraded, "name") : "");
    for (size_t i = 0; i < json_array_size(causes); i++)
        add(out, out_bytes, i == 0 ? ": " : "; ",
            cr_client_text(json_array_get(causes, i), "text"));
    if (cr_client_number(json_array_get(causes, 0), "level") == level) return;
    add(out, out_bytes, json_array_size(causes) > 0 ? "; " : ": ", "recovering from");
    for (size_t i = 0; i < json_array_size(ended); i++)
        add(out, out_bytes, i == 0 ? " " : ", ", cr_client_text(json_array_get(ended, i), "cause"));
}

static void describe_health(const json_t *node, const char *advice, char *out, size_t out_bytes)
{
    char sync[SYNC_BYTES];
    cr_status_sync(node, sync, sizeof sync);
    describe_level(node, out, out_bytes);
    const char *more = is_syncing(node) ? sync : cr_client_text(node, "not_ready_because");
    if (more[0] == 0) more = advice;
    if (strstr(out, more) == NULL) add(out, out_bytes, out[0] != 0 ? "; " : "", more);
    const char *clocks = cr_client_text(node, "wrong_clocks");
    if (clocks[0] != 0)
        add(out, out_bytes, out[0] != 0 ? "; the clock of " : "the clock of ", clocks);
}

void cr_status_remark(const json_t *node, char *out, size_t out_bytes)
{
    describe_health(node, cr_client_text(node, "advice"), out, out_bytes);
}

/* As in docs/reference/degraded.md. A newer node may name a cause that is not here. */
static const char *remedy_for(const char *name)
{
    static const char *const remedies[CR_CAUSES] = {
        [CR_CAUSE_HALTED] = "follow docs/guides/incidents.md#safety-halt",
        [CR_CAUSE_KEY_ELSEWHERE] = "follow docs/guides/incidents.md#key-seen-elsewhere",
        [CR_CAUSE_DISK_FULL] = "make space on the disk of storage.path",
        [CR_CAUSE_NO_QUORUM] = "start the missing validators, or repair the network",
        [CR_CAUSE_NO_COMMITS] = "read the status of the other validators, and check the disk",
        [CR_CAUSE_UNREACHABLE] = "start the missing validators, or repair the network",
        [CR_CAUSE_NO_VERTICES] = "read the status of the validators that send no vertices",
        [CR_CAUSE_CATCHING_UP] = "wait until the node has caught up",
        [CR_CAUSE_LAGGING] = "check the node's disk and network",
        [CR_CAUSE_OVERLOADED] = "send less, or put more operations into each transaction",
        [CR_CAUSE_SLOW_FINALITY] = "read the status of the other validators",
        [CR_CAUSE_DISK_SHORT] = "make space on the disk of storage.path",
        [CR_CAUSE_SLOW_DISK] = "check the disk of storage.path",
        [CR_CAUSE_SIGNATURES] = "give the node more cores",
        [CR_CAUSE_MEMPOOL] = "raise the limits mempool.* in creto.conf, or send less",
    };
    for (uint32_t cause = 0; cause < CR_CAUSES; cause++)
        if (remedies[cause] && strcmp(name, cr_cause_name(cause)) == 0) return remedies[cause];
    return "see docs/reference/degraded.md#causes";
}

static const char *remedy_if_not_ready(const json_t *node)
{
    if (is_syncing(node)) return remedy_for("catching-up");
    if (json_is_true(json_object_get(node, "following")))
        return "none if the node should have no votes; otherwise see docs/guides/validators.md";
    return "if the node stays not ready, see docs/guides/troubleshooting.md";
}

static void add_finding(json_t *list, const char *cause, const char *found, const char *advice)
{
    json_array_append_new(
        list, json_pack("{s:s, s:s*, s:s}", "cause", cause, "found", found, "advice", advice));
}

json_t *cr_status_findings(const json_t *node)
{
    const json_t *causes = json_object_get(json_object_get(node, "degraded"), "causes");
    const char *because = cr_client_text(node, "not_ready_because"),
               *advice = cr_client_text(node, "advice"),
               *clocks = cr_client_text(node, "wrong_clocks");
    char text[REMARK_BYTES];
    json_t *list = json_array();
    if (advice[0] != 0) add_finding(list, "advice", NULL, advice);
    for (size_t i = 0; i < json_array_size(causes); i++) {
        const char *name = cr_client_text(json_array_get(causes, i), "cause"),
                   *found = cr_client_text(json_array_get(causes, i), "text");
        add_finding(list, name, found, remedy_for(name));
        if (strcmp(found, because) == 0) because = "";
    }
    if (because[0] != 0) add_finding(list, "not-ready", because, remedy_if_not_ready(node));
    (void)snprintf(text, sizeof text, "the clock of %s", clocks);
    if (clocks[0] != 0)
        add_finding(list, "wrong-clocks", text, "run an NTP service where the clock is wrong");
    return list;
}

void cr_status_print_health(const json_t *node, FILE *out)
{
    char health[REMARK_BYTES];
    json_t *findings = cr_status_findings(node);
    const size_t count = json_array_size(findings);
    describe_health(node, "", health, sizeof health);
    if (health[0] == 0) add(health, sizeof health, "", count > 0 ? "needs attention" : "good");
    fprintf(out, "%-20s %s\n", "health", health);
    if (count == 0) fprintf(out, "%-20s none\n", "action");
    for (size_t i = 0; i < count; i++) {
        const char *advice = cr_client_text(json_array_get(findings, i), "advice");
        bool is_new = true;
        for (size_t k = 0; k < i; k++)
            is_new &= !strstr(cr_client_text(json_array_get(findings, k), "advice"), advice);
        if (is_new) fprintf(out, "%-20s %s\n", "action", advice);
    }
    json_decref(findings);
}

static void print_row(const json_t *node)
{
    const bool down = json_object_get(node, "error") != NULL;
    char remark[REMARK_BYTES];
    cr_status_remark(node, remark, sizeof remark);
    if (down) {
        printf("%-24s %-10s %s\n", cr_client_text(node, "api"), state_of(node),
               cr_client_text(node, "error"));
        return;
    }
    printf("%-24s %-10s %-12s %9" PRIu64 " %9" PRIu64 " %9" PRIu64 " %7" PRIu64 " %5" PRIu64
           " %" PRIu64 "/%" PRIu64 " %s\n",
           cr_client_text(node, "api"), state_of(node), cr_client_text(node, "validator"),
           cr_client_number(node, "round"), cr_client_number(node, "ordered_index"),
           cr_client_number(node, "commit_index"), cr_client_number(node, "mempool_transactions"),
           cr_client_number(node, "peers_up"), cr_client_number(node, "stake_up"),
           cr_client_number(node, "stake_quorum"), remark);
}

static void print_header(void)
{
    printf("%-24s %-10s %-12s %9s %9s %9s %7s %5s %s\n", "api", "state", "validator", "round",
           "ordered", "executed", "mempool", "peers", "stake up/quorum");
}

static void print_level(const json_t *degraded)
{
    const json_t *causes = json_object_get(degraded, "causes"),
                 *ended = json_object_get(degraded, "ended");
    char time[CR_UTC_TIME_BYTES];
    printf("%-20s %s since %s\n", "level", cr_client_text(degraded, "name"),
           cr_utc_time(cr_client_number(degraded, "since_ms"), time));
    for (size_t i = 0; i < json_array_size(causes); i++) {
        const json_t *cause = json_array_get(causes, i);
        printf("%-20s %s: %s\n", "cause", cr_client_text(cause, "cause"),
               cr_client_text(cause, "text"));
    }
    for (size_t i = 0; i < json_array_size(ended); i++) {
        const json_t *cause = json_array_get(ended, i);
        printf("%-20s %s, until %s: %s\n", "earlier", cr_client_text(cause, "cause"),
               cr_utc_time(cr_client_number(cause, "ended_ms"), time),
               cr_client_text(cause, "text"));
    }
}

static void print_peer(const json_t *peer)
{
    json_t *breakers = json_object_get(peer, "breakers");
    const uint64_t silent_ms = cr_client_number(peer, "silent_ms"),
                   rtt_us = cr_client_number(peer, "rtt_us");
    printf("%-20s %s %s", "peer", cr_client_text(peer, "validator"), cr_client_text(peer, "state"));
    if (silent_ms > 0)
        printf(", silent for %.1f s", (double)silent_ms / 1e3);
    else if (rtt_us > 0)
        printf(", round trip %.1f ms", (double)rtt_us / 1e3);
    if (json_is_false(json_object_get(peer, "member")))
        printf(", has no votes");
    else if (json_is_false(json_object_get(peer, "leads")))
        printf(", was late and does not lead");
    for (void *at = json_object_iter(breakers); at != NULL;
         at = json_object_iter_next(breakers, at)) {
        const char *class = json_object_iter_key(at),
                   *state = cr_client_word(json_object_iter_value(at));
        if (cr_name_ok(class) && strcmp(state, "closed") != 0)
            printf(", %s breaker %s", class, state);
    }
    printf("\n");
}

/* Prints every member of the status on a line of its own. */
static void print_one(json_t *node)
{
    const char *name = NULL;
    json_t *value = NULL;
    char sync[SYNC_BYTES];
    printf("%-20s %s\n", "state", state_of(node));
    cr_status_print_health(node, stdout);
    void *at = NULL;
    for (at = json_object_iter(node); at != NULL; at = json_object_iter_next(node, at)) {
        name = json_object_iter_key(at);
        value = json_object_iter_value(at);
        if (!cr_name_ok(name)) continue;
        if (strcmp(name, "syncing") == 0) {
            cr_status_sync(node, sync, sizeof sync);
            printf("%-20s %s\n", "sync", sync);
        } else if (strcmp(name, "degraded") == 0) {
            print_level(value);
        } else if (strcmp(name, "slots") == 0) {
            printf("%-20s %" PRIu64 " fast, %" PRIu64 " certified, %" PRIu64 " anchored, %" PRIu64
                   " skipped\n",
                   name, cr_client_number(value, "fast"), cr_client_number(value, "certified"),
                   cr_client_number(value, "anchored"), cr_client_number(value, "skipped"));
        } else if (strcmp(name, "peers") == 0) {
            for (size_t i = 0; i < json_array_size(value); i++)
                print_peer(json_array_get(value, i));
        } else if (json_is_string(value) && json_string_length(value) > 0) {
            printf("%-20s %s\n", name, cr_client_word(value));
        } else if (json_is_integer(value)) {
            printf("%-20s %" JSON_INTEGER_FORMAT "\n", name, json_integer_value(value));
        } else if (json_is_boolean(value)) {
            printf("%-20s %s\n", name, json_is_true(value) ? "yes" : "no");
        }
    }
}

/* 0 when every node is ready. */
static int worst(const json_t *nodes)
{
    int code = CR_EXIT_OK;
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        if (json_is_true(json_object_get(node, "halted"))) return CR_EXIT_HALT;
        if (json_object_get(node, "error") != NULL)
            code = json_object_get(node, "denied") != NULL ? CR_EXIT_AUTH : CR_EXIT_UNKNOWN;
        else if (code == CR_EXIT_OK && !json_is_true(json_object_get(node, "ready")))
            code = CR_EXIT_FAILED;
    }
    return code;
}

static json_t *ask_all(struct cr_urls *urls)
{
    json_t *nodes = json_array();
    for (uint32_t i = 0; i < urls->count; i++)
        json_array_append_new(nodes, ask(urls, i));
    return nodes;
}

static void print_json(json_t *nodes)
{
    if (json_array_size(nodes) == 1)
        cr_cli_print_json(json_incref(json_array_get(nodes, 0)));
    else
        cr_cli_print_json(json_pack("{s:O}", "nodes", nodes));
}

static void print_table(const json_t *nodes)
{
    print_header();
    for (size_t i = 0; i < json_array_size(nodes); i++)
        print_row(json_array_get(nodes, i));
}

/* Repeats the table until the user interrupts it. On a terminal it stays at the top. */
static void watch(struct cr_urls *urls, bool json)
{
    const struct timespec pause = {.tv_nsec = WATCH_MS * 1000000L};
    const bool tty = isatty(STDOUT_FILENO) == 1;
    for (;;) {
        json_t *nodes = ask_all(urls);
        if (json) {
            print_json(nodes);
        } else {
            if (tty) printf("\033[H\033[J"); /* lines may wrap, so they cannot be counted */
            print_table(nodes);
        }
        json_decref(nodes);
        if (fflush(stdout) != 0) return; /* the reader has closed the pipe */
        (void)nanosleep(&pause, NULL);
    }
}

static int run_status(const struct cr_command *command, int words, char **word)
{
    struct cr_nodes named = {0};
    bool json = false, watching = false;
    static struct cr_urls urls;
    const struct cr_option list[] = {
        CR_OPT_NODES_WITH(&named, NULL),
        CR_OPT_SWITCH("watch", &watching, "refresh the status until Ctrl-C", .letter = 'w'),
        CR_OPT_JSON(&json),
    };
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), NULL);
    if (code >= 0) return code;
    if (named.api != NULL && named.home != NULL)
        return cr_cli_fail(CR_EXIT_USAGE, "name nodes by --api or by --home, not by both");
    code = cr_cli_urls(&named, &urls);
    if (code != CR_EXIT_OK) return code;
    if (watching) {
        watch(&urls, json);
        return CR_EXIT_OK;
    }
    json_t *nodes = ask_all(&urls);
    json_t *only = json_array_size(nodes) == 1 ? json_array_get(nodes, 0) : NULL;
    if (json)
        print_json(nodes);
    else if (only == NULL)
        print_table(nodes);
    else if (json_object_get(only, "error") == NULL)
        print_one(only);
    else if (json_object_get(only, "denied") != NULL)
        cr_cli_read_failure(&last_read);
    else if (!last_read.is_of_later_era)
        cr_cli_fail(CR_EXIT_UNKNOWN, "%s%s", cr_client_text(only, "error"),
                    strchr(cr_client_text(only, "error"), '?') ? "" : "; is the node running?");
    if (recovery.is_of_later_era) cr_cli_read_failure(&recovery);
    code = worst(nodes);
    json_decref(nodes);
    return code;
}

const struct cr_command cr_status_commands[] = {
    {"status", "", run_status, "Show the status of the nodes",
     "  $ creto status --api http://127.0.0.1:7080 --watch\n"
     "  $ creto status --home /var/lib/creto\n",
     NULL},
    {0},
};
