/* SPDX-License-Identifier: Apache-2.0 */
/* moment.c: --at, --from and --to, which name a commit by its number or by a date. */
#include <inttypes.h>
#include <stdlib.h>
#include <time.h>

#include "cli/query/period.h"
#include "config/quantity.h"
#include "os/clock.h"
#include "store/history/commit_set.h"

#define DIGITS "0123456789"

/* Such as "18:00:00.250+01:00". Returns what follows, or NULL. */
static const char *read_time(const char *text, struct tm *time, uint32_t *ms)
{
    const char *rest = strptime(text, "%H:%M:%S", time);
    if (rest == NULL) return NULL;
    if (*rest == '.') {
        const size_t digits = strspn(++rest, DIGITS);
        if (digits == 0) return NULL;
        *ms = 0;
        for (size_t i = 0; i < 3; i++)
            *ms = *ms * 10 + (i < digits ? (uint32_t)(rest[i] - '0') : 0);
        rest += digits;
    }
    return strptime(rest, "%z", time);
}

bool cr_moment_read(const char *text, uint64_t *unix_ms)
{
    struct tm time = {.tm_hour = 23, .tm_min = 59, .tm_sec = 59};
    uint32_t ms = 999;
    const char *rest = strptime(text, "%Y-%m-%d", &time);
    if (rest == NULL || rest - text != 10) return false;
    if (*rest == 'T' || *rest == ' ') rest = read_time(rest + 1, &time, &ms);
    if (rest == NULL || *rest != 0) return false;
    const int day = time.tm_mday;
    const time_t offset = time.tm_gmtoff, seconds = timegm(&time) - offset;
    *unix_ms = (uint64_t)seconds * 1000 + ms;
    return seconds >= 0 && time.tm_mday == day; /* timegm moves 30 February on */
}

struct search {
    struct cr_urls *urls;
    uint64_t unix_ms;
    uint64_t commit;     /* the last one whose agreed time is no later */
    bool has_next;       /* the commit after it was seen */
    bool is_unconfirmed; /* one of those times is */
    bool may_be_behind;  /* the node that has named no later commit */
    struct cr_read read; /* the last one */
};

/* Searches from `first` to before `late`. Time never decreases. False: s->read has failed. */
static bool bisect(struct search *s, uint64_t first, uint64_t late)
{
    s->commit = first - 1;
    s->has_next = s->is_unconfirmed = false;
    while (s->commit + 1 < late) {
        const uint64_t middle = s->commit + (late - s->commit) / 2;
        char path[64];
        (void)snprintf(path, sizeof path, "/v1/commits?from=%" PRIu64 "&limit=1", middle);
        if (cr_cli_read(s->urls, CR_GET(path), &s->read) != CR_FOUND) return false;
        const json_t *found = json_array_get(json_object_get(s->read.json, "commits"), 0);
        if (found != NULL && cr_client_number(found, "timestamp_ms") <= s->unix_ms) {
            s->commit = middle;
        } else {
            late = middle;
            s->has_next = found != NULL;
            s->may_be_behind = s->read.warning[0] != 0;
        }
        s->is_unconfirmed |= s->read.is_unconfirmed;
        cr_read_free(&s->read);
    }
    return true;
}

/* A range must also have the commit after the moment, or the moment may be in a gap. */
static enum cr_found search_ranges(struct search *s, uint32_t node, bool *has_ranges)
{
    const struct cr_question *question = CR_GET_FROM(node, "/v1/node/status", .timeout_ms = 5000);
    enum cr_found found =
        cr_cli_read(s->urls, question, &s->read) == CR_FOUND ? CR_ABSENT : CR_FAILED;
    json_t *status = cr_read_take(&s->read);
    const json_t *ranges = json_object_get(status, "earlier_commits");
    const size_t count = cr_min(json_array_size(ranges), CR_COMMIT_SET_RANGES_MAX);
    *has_ranges |= count > 0;
    for (size_t i = 0; i < count && found != CR_FOUND; i++) {
        const json_t *range = json_array_get(ranges, i);
        const uint64_t first = cr_max(cr_client_number(range, "first_commit"), 1);
        if (!bisect(s, first, cr_client_number(range, "last_commit") + 1))
            found = CR_FAILED;
        else if (s->commit >= first && s->has_next)
            found = CR_FOUND;
        cr_read_free(&s->read);
    }
    json_decref(status);
    return found;
}

/* A status only says where to look, so each node's is tried until the times are confirmed. */
static int find_before_gap(struct search *s, const char *moment, uint64_t *out)
{
    bool is_found = false, is_absent = false, has_ranges = false;
    for (uint32_t node = 0; node < s->urls->count; node++) {
        const enum cr_found found = search_ranges(s, node, &has_ranges);
        is_absent |= found == CR_ABSENT;
        if (found != CR_FOUND) continue;
        is_found = true;
        *out = s->commit;
        if (!s->is_unconfirmed) break;
    }
    if (is_found) return CR_EXIT_OK;
    if (!is_absent) return cr_cli_unknown("which commit the date names", &s->read);
    return cr_cli_fail(CR_EXIT_UNKNOWN, "the history of this node %s %s; ask an archive node",
                       has_ranges ? "has a gap at" : "begins after", moment);
}

static int find_commit(struct cr_urls *urls, const char *word, uint64_t unix_ms, bool is_of_period,
                       uint64_t *out)
{
    struct cr_client_chain chain;
    struct search s = {.urls = urls, .unix_ms = unix_ms};
    if (cr_network_read_history(urls->client, &chain, &s.read) != CR_OK)
        return cr_cli_read_failure(&s.read);
    const uint64_t first = cr_max(chain.first_commit, 1);
    if (!bisect(&s, first, chain.commit_index + 1000)) /* the status is a moment old */
        return cr_cli_read_failure(&s.read);
    *out = s.commit;
    if (s.commit < first && first > 1) return find_before_gap(&s, word, out);
    if (s.has_next) return CR_EXIT_OK;
    if (is_of_period && s.may_be_behind && unix_ms < cr_wall_ms()) {
        return cr_cli_fail(
            CR_EXIT_UNKNOWN,
            "the node has not reached %s; ask another node, or specify commit numbers", word);
    }
    return cr_cli_fail(CR_EXIT_OK,
                       "warning: no commit is later than %s yet, so this may still change; it is "
                       "as of commit %" PRIu64,
                       word, s.commit);
}

static int refuse_word(const char *option, const char *word)
{
    return cr_cli_fail(CR_EXIT_USAGE,
                       "--%s: '%s' is no number of a commit, no day such as 2026-12-31, and no "
                       "time such as 2026-12-31T18:00:00+01:00",
                       option, word);
}

/* Whether a number is a year, a month or a day, in one of the years that a chain can have. */
static bool read_digits_as_date(const char *word, bool is_start, struct tm *out)
{
    static const struct {
        const char *format;
        size_t digits;
    } forms[] = {{"%Y", 4}, {"%Y%m", 6}, {"%Y%m%d", 8}, {"%d%m%Y", 8}, {"%m%d%Y", 8}};
    enum { FIRST_YEAR = 2020 };
    const time_t now = (time_t)(cr_wall_ms() / 1000);
    struct tm today;
    if (word[strspn(word, DIGITS)] != 0 || gmtime_r(&now, &today) == NULL) return false;
    for (size_t i = 0; i < CR_COUNT_OF(forms); i++) {
        *out = (struct tm){.tm_mon = is_start ? 0 : 11};
        const char *rest = strptime(word, forms[i].format, out);
        if (strlen(word) != forms[i].digits || rest == NULL || *rest != 0) continue;
        if (out->tm_year + 1900 < FIRST_YEAR || out->tm_year > today.tm_year + 1) continue;
        if (out->tm_mday == 0 && is_start) out->tm_mday = 1;
        if (out->tm_mday == 0) out->tm_mon++; /* timegm takes day 0 for the last one before */
        return timegm(out) >= 0;
    }
    return false;
}

/* 2027 and 20261231 stay the numbers of commits, because every chain reaches them. */
static void warn_if_like_a_date(const char *option, const char *word)
{
    char day[16];
    struct tm date;
    if (!read_digits_as_date(word, strcmp(option, "from") == 0, &date)) return;
    (void)strftime(day, sizeof day, "%Y-%m-%d", &date);
    (void)cr_cli_fail(CR_EXIT_OK, "warning: --%s %s names a commit; for a date, write --%s %s",
                      option, word, option, day);
}

int cr_cli_add_at(struct cr_query *query, char separator, char *path, size_t path_bytes)
{
    uint64_t commit = 0, unix_ms;
    int code = CR_EXIT_OK;
    if (query->at == NULL) return code;
    warn_if_like_a_date("at", query->at);
    if (cr_moment_read(query->at, &unix_ms))
        code = find_commit(&query->urls, query->at, unix_ms, false, &commit);
    else if (!cr_quantity_read(query->at, strlen(query->at), 0, &commit) || commit > INT64_MAX)
        code = refuse_word("at", query->at);
    const size_t end = strlen(path);
    (void)snprintf(path + end, path_bytes - end, "%cat=%" PRIu64, separator, commit);
    return code;
}

/* ---- periods ---- */

static bool read_bound(const char *option, struct cr_bound *bound, uint64_t preset)
{
    bound->value = preset;
    if (bound->word == NULL) return true;
    warn_if_like_a_date(option, bound->word);
    bound->is_time = cr_moment_read(bound->word, &bound->value);
    return bound->is_time ||
           (cr_quantity_read(bound->word, strlen(bound->word), 0, &bound->value) &&
            bound->value > 0 && bound->value <= INT64_MAX);
}

int cr_period_read(struct cr_period *period)
{
    enum { SECOND_MS = 1000, DAY_MS = 86400 * SECOND_MS };
    struct cr_bound *from = &period->from, *to = &period->to;
    if (!read_bound("from", from, 1)) return refuse_word("from", from->word);
    if (!read_bound("to", to, INT64_MAX)) return refuse_word("to", to->word);
    if (from->is_time && strchr(from->word, '.') == NULL)
        from->value -= from->value % (strchr(from->word, ':') ? SECOND_MS : DAY_MS);
    if (from->is_time == to->is_time && to->value < from->value)
        return cr_cli_fail(CR_EXIT_USAGE, "--to is before --from");
    return CR_EXIT_OK;
}

int cr_period_find_commits(struct cr_urls *urls, struct cr_period *period)
{
    struct cr_bound *from = &period->from, *to = &period->to;
    int code = CR_EXIT_OK;
    if (from->is_time && from->value > 0)
        code = find_commit(urls, from->word, from->value - 1, true, &from->value);
    from->value += from->is_time;
    if (code == CR_EXIT_OK && to->is_time)
        code = find_commit(urls, to->word, to->value, true, &to->value);
    from->is_time = to->is_time = false;
    return code;
}
