/* SPDX-License-Identifier: Apache-2.0 */
/* review.c: a watcher that starts reads what the link has accepted in the last period. The records
 * do not show a forgery that a later import has replaced, but the events do. */
#include <inttypes.h>

#include "client/follow.h"
#include "link/relay_internal.h"
#include "os/report.h"

/* Of the commit of the home chain after this one. CR_ABSENT: it is older than the period. */
static enum cr_found find_in_period(struct cr_link *link, uint64_t after)
{
    char path[80];
    struct cr_read read;
    uint64_t time_ms;
    (void)snprintf(path, sizeof path, "/v1/events?limit=1&type=commit&after=%" PRIu64, after);
    const enum cr_found found = cr_read(link->home, CR_GET(path), &read);
    if (found != CR_FOUND) {
        (void)cr_link_fail_read(link, &read);
        return found == CR_PRUNED ? CR_PRUNED : CR_FAILED;
    }
    const json_t *event = json_array_get(json_object_get(read.json, "events"), 0);
    const bool is_older =
        cr_link_read_number(json_object_get(event, "data"), "timestamp_ms", &time_ms) &&
        time_ms + link->period_ms < link->time_ms;
    cr_read_free(&read);
    return is_older ? CR_ABSENT : CR_FOUND;
}

/* Moves feeds.reviewed past the commits that are too old or pruned, by a binary search. */
static bool skip_old_commits(struct cr_relay *relay)
{
    uint64_t low = relay->feeds.reviewed, high = relay->feeds.first_home_commit;
    bool is_pruned = false;
    for (uint64_t probe = low; low < high; probe = low + (high - low) / 2) {
        const enum cr_found found = find_in_period(relay->link, probe);
        if (found == CR_FAILED) return false;
        if (found == CR_FOUND) {
            high = probe;
        } else {
            low = probe + 1;
            is_pruned = found == CR_PRUNED;
        }
    }
    relay->feeds.reviewed = low;
    if (is_pruned) {
        cr_report(CR_LOG_LEVEL_WARN, "link", "not-reviewed",
                  "commit=%" PRIu64 " text=\"the home nodes have pruned the imports up to this "
                  "commit; name an archive to check the whole period\"",
                  low);
    }
    return true;
}

bool cr_relay_begin_review(struct cr_relay *relay)
{
    struct cr_relay_feeds *feeds = &relay->feeds;
    char query[128];
    if (!relay->is_watcher || feeds->past != NULL || feeds->reviewed >= feeds->first_home_commit)
        return true;
    if (!skip_old_commits(relay)) return false;
    (void)snprintf(query, sizeof query, "limit=100&event=accepted&account=%s", relay->link->id);
    const struct cr_follow_order order = {
        .query = query, .has_after = true, .after.place = {feeds->reviewed, CR_POSITION_LAST}};
    feeds->past = cr_follow_start(relay->link->home, &order);
    return feeds->past != NULL || cr_link_fail(relay->link, "out of memory");
}

bool cr_relay_review(struct cr_relay *relay)
{
    struct cr_relay_feeds *feeds = &relay->feeds;
    struct cr_call *call = feeds->past;
    if (call == NULL || !call->is_done || relay->unchecked_count > CR_RELAY_UNCHECKED_MAX / 2)
        return true;
    const struct cr_follow_page page = cr_follow_page_of(call);
    const bool is_taken = call->err == CR_OK ? cr_relay_take_past_events(relay, page.events)
                                             : cr_link_fail(relay->link, "%s", cr_call_error(call));
    const bool is_within = page.searched.position < CR_POSITION_LAST && page.searched.commit > 0;
    if (is_taken) feeds->reviewed = page.searched.commit - is_within;
    if (is_taken && page.more && feeds->reviewed < feeds->first_home_commit) {
        cr_follow_again(call, 0);
    } else {
        cr_call_free(call);
        feeds->past = NULL;
    }
    return is_taken && cr_relay_watch(relay);
}
