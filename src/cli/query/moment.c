/* SPDX-License-Identifier: Apache-2.0 */
/* moment.c: --at, which names a commit by its number or by a date. */
#include <inttypes.h>
#include <stdlib.h>
#include <time.h>

#include "cli/query/query.h"
#include "config/quantity.h"

bool cr_moment_read(const char *text, uint64_t *unix_ms)
{
    struct tm time = {.tm_hour = 23, .tm_min = 59, .tm_sec = 59};
    const char *rest = strptime(text, "%Y-%m-%d", &time);
    if (rest == NULL || rest - text != 10) return false;
    if (*rest == 'T' || *rest == ' ') rest = strptime(rest + 1, "%H:%M:%S%z", &time);
    if (rest == NULL || *rest != 0) return false;
    const int day = time.tm_mday;
    const time_t offset = time.tm_gmtoff, seconds = timegm(&time) - offset;
    *unix_ms = (uint64_t)seconds * 1000 + 999;
    return seconds >= 0 && time.tm_mday == day; /* timegm moves 30 February on */
}

/* *out is UINT64_MAX if the node does not have the commit yet. */
static int find_time(struct cr_urls *urls, uint64_t commit, uint64_t *out)
{
    char path[64];
    json_t *answer;
    (void)snprintf(path, sizeof path, "/v1/commits?from=%" PRIu64 "&limit=1", commit);
    const int code = cr_cli_get_json(urls, path, &answer);
    const json_t *found = json_array_get(json_object_get(answer, "commits"), 0);
    *out = found != NULL ? cr_client_number(found, "timestamp_ms") : UINT64_MAX;
    json_decref(answer);
    return code;
}

/* Raises *early to the last commit before `late` whose agreed time is no later. That time never
 * decreases. *later_ms is the time of the next commit; UINT64_MAX: that was not seen. */
static int bisect(struct cr_query *query, uint64_t unix_ms, uint64_t *early, uint64_t late,
                  uint64_t *later_ms)
{
    *later_ms = UINT64_MAX;
    while (*early + 1 < late) {
        const uint64_t middle = *early + (late - *early) / 2;
        uint64_t time_ms;
        const int code = find_time(&query->urls, middle, &time_ms);
        if (code != CR_EXIT_OK) return code;
        *(time_ms <= unix_ms ? early : &late) = middle;
        if (time_ms > unix_ms) *later_ms = time_ms;
    }
    return CR_EXIT_OK;
}

/* The node must also have the commit after the moment, or the moment may be in a gap. */
static int find_before_gap(struct cr_query *query, uint64_t unix_ms, uint64_t *out)
{
    json_t *status;
    int code = cr_cli_get_json(&query->urls, "/v1/node/status", &status);
    const json_t *ranges = json_object_get(status, "earlier_commits");
    const size_t count = json_array_size(ranges);
    bool is_found = false;
    for (size_t i = 0; i < count && code == CR_EXIT_OK && !is_found; i++) {
        const json_t *range = json_array_get(ranges, i);
        const uint64_t first = cr_max(cr_client_number(range, "first_commit"), 1);
        uint64_t later_ms;
        *out = first - 1;
        code = bisect(query, unix_ms, out, cr_client_number(range, "last_commit") + 1, &later_ms);
        is_found = *out >= first && later_ms != UINT64_MAX;
    }
    json_decref(status);
    if (code != CR_EXIT_OK || is_found) return code;
    return cr_cli_fail(CR_EXIT_UNKNOWN, "the history of this node %s %s; ask an archive node",
                       count > 0 ? "has a gap at" : "begins after", query->at);
}

static int find_commit(struct cr_query *query, uint64_t unix_ms, uint64_t *out)
{
    struct cr_client_chain chain;
    uint64_t later_ms;
    struct cr_read read;
    if (cr_network_read_history(query->urls.client, &chain, &read) != CR_OK)
        return cr_cli_read_failure(&read);
    const uint64_t first = cr_max(chain.first_commit, 1);
    uint64_t early = first - 1, late = chain.commit_index + 1000; /* the status is a moment old */
    const int code = bisect(query, unix_ms, &early, late, &later_ms);
    *out = early;
    if (code != CR_EXIT_OK) return code;
    if (early < first && first > 1) return find_before_gap(query, unix_ms, out);
    if (later_ms != UINT64_MAX) return code;
    return cr_cli_fail(code,
                       "warning: no commit is later than %s yet, so this may still change; it is "
                       "as of commit %" PRIu64,
                       query->at, early);
}

int cr_cli_add_at(struct cr_query *query, char separator, char *path, size_t path_bytes)
{
    uint64_t commit = 0, unix_ms;
    int code = CR_EXIT_OK;
    if (query->at == NULL) return code;
    if (cr_moment_read(query->at, &unix_ms))
        code = find_commit(query, unix_ms, &commit);
    else if (!cr_quantity_read(query->at, strlen(query->at), 0, &commit) || commit > INT64_MAX) {
        code = cr_cli_fail(CR_EXIT_USAGE,
                           "--at: '%s' is no number of a commit, no day such as 2026-12-31, and no "
                           "time such as 2026-12-31T18:00:00+01:00",
                           query->at);
    }
    const size_t end = strlen(path);
    (void)snprintf(path + end, path_bytes - end, "%cat=%" PRIu64, separator, commit);
    return code;
}
