/* SPDX-License-Identifier: Apache-2.0 */
#include "link/relay.h"

#include <inttypes.h>
#include <poll.h>

#include "client/follow.h"
#include "link/relay_internal.h"
#include "os/clock.h"
#include "os/report.h"

enum {
    CHORES_US = 1000 * 1000,
    SEND_MS = 20 * 1000,
    REPEAT_US = 60 * 1000 * 1000,
};

/* The same failure is logged once a minute. */
static bool check(struct cr_relay *relay, bool is_done)
{
    json_t *logged = relay->logged.failures;
    char quoted[CR_WHY_BYTES + 64];
    if (is_done) return true;
    relay->failures++;
    if (cr_now_us() >= relay->logged.forget_us) {
        json_object_clear(logged);
        relay->logged.forget_us = cr_now_us() + REPEAT_US;
    }
    if (json_object_get(logged, relay->link->why) != NULL) return false;
    json_object_set_new_nocheck(logged, relay->link->why, json_true());
    cr_report(CR_LOG_LEVEL_WARN, "link", "failed", "text=%s",
              cr_report_quote(relay->link->why, quoted, sizeof quoted));
    return false;
}

/* ---- following ---- */

/* The unchecked commits stay: the link may have no other trace of them. */
static void stop_following(struct cr_relay *relay)
{
    struct cr_relay_feeds *feeds = &relay->feeds;
    cr_call_free(feeds->changes);
    cr_call_free(feeds->accepted);
    cr_call_free(feeds->past);
    *feeds = (struct cr_relay_feeds){.generation = feeds->generation};
    json_object_clear(relay->changed);
    json_object_clear(relay->seen);
    relay->wishes_count = 0;
    relay->commit_least = relay->turn.import_us = 0;
    relay->removal.generation = relay->removal.due_us = 0;
    cr_relay_forget_comparisons(relay);
}

static bool is_watcher(const struct cr_relay *relay)
{
    const json_t *watchers = json_object_get(relay->link->status, "watchers");
    for (size_t i = 0; i < json_array_size(watchers); i++)
        if (strcmp(cr_client_word(json_array_get(watchers, i)), relay->account) == 0) return true;
    return false;
}

static void start_following(struct cr_relay *relay)
{
    struct cr_relay_feeds *feeds = &relay->feeds;
    char query[64 + 3 * CR_STATE_KEY_BYTES_MAX] = "limit=1000&type=transaction&prefix=";
    const struct cr_follow_order order = {.query = query, .wait_seconds = CR_RELAY_FOLLOW_SECONDS};
    cr_record_key_add(&relay->link->prefix, query, sizeof query);
    feeds->generation = relay->link->generation;
    feeds->changes = cr_follow_start(relay->source, &order);
    (void)snprintf(query, sizeof query, "limit=1000&event=accepted,wanted&account=%s",
                   relay->link->id);
    feeds->accepted = cr_follow_start(relay->link->home, &order);
    relay->is_watcher = is_watcher(relay);
}

/* Of a call that is done. False: it cannot go on, as after a recovery. */
static bool take_events(struct cr_relay *relay, struct cr_call *call,
                        bool (*take)(struct cr_relay *, const json_t *))
{
    if (!check(relay, take(relay, cr_follow_page_of(call).events))) return false;
    if (call->err != CR_OK)
        (void)check(relay, cr_link_fail(relay->link, "%s", cr_call_error(call)));
    return call->err == CR_OK || call->err == CR_ERR_UNAVAILABLE;
}

static bool is_compared(const struct cr_relay *relay)
{
    return cr_source_are_enough(relay->source, relay->compared, cr_source_reachable(relay->source));
}

/* The next events wait until these are imported, which bounds the memory. */
static bool take_changes(struct cr_relay *relay)
{
    struct cr_relay_feeds *feeds = &relay->feeds;
    const struct cr_follow_page page = cr_follow_page_of(feeds->changes);
    if (!take_events(relay, feeds->changes, cr_relay_take_source_events)) return false;
    if (feeds->changes->err == CR_OK) {
        if (!feeds->has_position || json_array_size(page.events) > 0)
            relay->commit_least = page.after.place.commit;
        if (!feeds->has_position) feeds->first_commit = page.after.place.commit;
        feeds->has_position = true;
        (void)check(relay, cr_relay_import(relay));
    }
    feeds->is_held = true;
    return true;
}

static void release_changes(struct cr_relay *relay)
{
    struct cr_relay_feeds *feeds = &relay->feeds;
    if (!feeds->is_held || cr_relay_count_changes(relay) > 0) return;
    CR_ASSERT(feeds->changes != NULL);
    const struct cr_follow_page page = cr_follow_page_of(feeds->changes);
    if (feeds->changes->err == CR_OK && !page.more && !page.stale && is_compared(relay))
        relay->current_us = cr_now_us();
    feeds->is_held = false;
    cr_follow_again(feeds->changes, CR_RELAY_FOLLOW_SECONDS);
}

static void follow(struct cr_relay *relay)
{
    struct cr_relay_feeds *feeds = &relay->feeds;
    bool goes_on = true;
    (void)check(relay, cr_relay_review(relay));
    if (feeds->accepted != NULL && feeds->accepted->is_done) {
        if (!feeds->has_home_position && feeds->accepted->err == CR_OK) {
            feeds->has_home_position = true;
            feeds->first_home_commit = cr_follow_page_of(feeds->accepted).after.place.commit;
        }
        goes_on = take_events(relay, feeds->accepted, cr_relay_take_link_events) &&
                  check(relay, cr_relay_watch(relay));
        if (goes_on) cr_follow_again(feeds->accepted, CR_RELAY_FOLLOW_SECONDS);
    }
    if (goes_on && feeds->changes != NULL && feeds->changes->is_done && !feeds->is_held)
        goes_on = take_changes(relay);
    if (!goes_on) stop_following(relay);
    release_changes(relay);
}

/* ---- once a second ---- */

static void report_state(struct cr_relay *relay)
{
    const struct cr_link *link = relay->link;
    if (relay->logged.has_state && relay->logged.state == link->state) return;
    relay->logged.has_state = true;
    relay->logged.state = link->state;
    cr_report(link->state >= CR_LINK_FROZEN ? CR_LOG_LEVEL_ERROR : CR_LOG_LEVEL_INFO, "link",
              "state", "state=%s generation=%" PRIu64, cr_client_text(link->status, "state"),
              link->generation);
}

/* A relayer reads the link after its own advance, so a new epoch is the work of another one. */
static bool read_link(struct cr_relay *relay)
{
    struct cr_link *link = relay->link;
    const uint64_t epoch = link->epoch;
    const enum cr_link_state state = link->state;
    if (cr_link_read(link) != CR_FOUND) return false;
    if (link->epoch == epoch && link->state == state) return true;
    /* Short steps must not keep retired keys in force. */
    if (link->state != state || link->epoch >= relay->turn.epoch) relay->turn.advance_us = 0;
    relay->known_keys = relay->fickle = (struct cr_authors){0};
    if (link->state == CR_LINK_OPEN) cr_relay_stand_by(relay);
    return true;
}

/* Each time another node has its turn, so that one honest node is enough. */
static void do_chores(struct cr_relay *relay)
{
    struct cr_relay_feeds *feeds = &relay->feeds;
    struct cr_link *link = relay->link;
    if (!check(relay, read_link(relay))) return;
    relay->node = cr_source_next(relay->source, relay->node);
    (void)check(relay, cr_relay_watch(relay));
    (void)check(relay, cr_relay_keep_up(relay));
    report_state(relay);
    if (link->generation != feeds->generation) {
        relay->unchecked_count = 0;
        relay->watched_origin = (struct cr_hash){{0}};
    }
    if (link->state != CR_LINK_OPEN || link->generation != feeds->generation) stop_following(relay);
    if (link->state != CR_LINK_OPEN) return;
    if (relay->is_watcher != is_watcher(relay)) stop_following(relay);
    if (feeds->changes == NULL) start_following(relay);

    cr_relay_note_held_epoch(relay);
    (void)check(relay, cr_relay_begin_review(relay));
    if (feeds->has_position && feeds->has_home_position && !is_compared(relay) &&
        !cr_authors_has(&relay->compared, relay->node))
        (void)check(relay, cr_relay_compare(relay, relay->node));
    if (link->state == CR_LINK_OPEN && check(relay, cr_relay_import(relay)) && is_compared(relay))
        (void)check(relay, cr_relay_remove_some(relay));
    (void)check(relay, cr_relay_check_premises(relay));
}

/* A random wait must end on time, or two relayers would meet at their next chores. */
static void plan_chores(struct cr_relay *relay, uint64_t due_us)
{
    if (due_us > cr_now_us()) relay->chores_us = cr_min(relay->chores_us, due_us);
}

static bool has_arrived(const struct cr_call *call)
{
    return call != NULL && call->is_done;
}

/* ---- relay.h ---- */

struct cr_relay *cr_relay_open(const struct cr_relay_config *config)
{
    CR_ASSERT(cr_source_count(config->source) > 0);
    struct cr_relay *relay = calloc(1, sizeof *relay);
    if (relay == NULL) return NULL;
    relay->link = config->link;
    relay->source = config->source;
    relay->source->pool.takes_later_eras = true; /* it must see a recovery to freeze the link */
    relay->key = config->key;
    relay->account = config->account;
    relay->scratch = config->scratch;
    relay->ignores_wishes = config->ignores_wishes;
    relay->budget.given = config->wish_budget;
    relay->turn.role = config->takes_turns ? CR_RELAY_STARTING : CR_RELAY_ACTIVE;
    relay->sent.timeout_ms = SEND_MS;
    relay->changed = json_object();
    relay->seen = json_object();
    relay->logged.failures = json_object();
    relay->current_us = cr_now_us();
    if (relay->changed != NULL && relay->seen != NULL && relay->logged.failures != NULL)
        return relay;
    cr_relay_close(relay);
    return NULL;
}

void cr_relay_close(struct cr_relay *relay)
{
    stop_following(relay);
    if (relay->metrics.server != NULL) cr_http_server_stop(relay->metrics.server);
    cr_http_tcp_listener_close(relay->metrics.listener);
    cr_http_server_free(relay->metrics.server);
    if (relay->single.file != NULL) cr_pending_close(relay->single.file);
    free(relay->single.file);
    free(relay->sent.open.bytes);
    json_decref(relay->changed);
    json_decref(relay->seen);
    json_decref(relay->logged.failures);
    free(relay);
}

uint64_t cr_relay_step(struct cr_relay *relay)
{
    const struct cr_relay_feeds *feeds = &relay->feeds;
    if (cr_now_us() >= relay->chores_us) {
        do_chores(relay);
        relay->chores_us = cr_now_us() + CHORES_US;
    }
    follow(relay);
    plan_chores(relay, relay->turn.import_us);
    plan_chores(relay, relay->turn.advance_us);
    const bool has_news =
        has_arrived(feeds->accepted) || (has_arrived(feeds->changes) && !feeds->is_held);
    return has_news ? 0 : relay->chores_us;
}

void cr_relay_wait(struct cr_relay *relay, uint64_t until_us)
{
    struct cr_client *clients[] = {relay->link->home, relay->source};
    struct pollfd fds[CR_COUNT_OF(clients)];
    for (size_t i = 0; i < CR_COUNT_OF(clients); i++) {
        fds[i] = (struct pollfd){.fd = cr_client_fd(clients[i]), .events = POLLIN};
        until_us = cr_min(until_us, cr_client_deadline_us(clients[i]));
    }
    const uint64_t now_us = cr_now_us();
    (void)poll(fds, CR_COUNT_OF(fds), (int)((cr_max(until_us, now_us) - now_us + 999) / 1000));
    for (size_t i = 0; i < CR_COUNT_OF(clients); i++)
        cr_client_run(clients[i]);
}
