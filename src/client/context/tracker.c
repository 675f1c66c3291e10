/* SPDX-License-Identifier: Apache-2.0 */
#include "client/context/tracker.h"

#include <inttypes.h>
#include <stdlib.h>

#include "client/call.h"
#include "client/context/updater.h"
#include "os/clock.h"

#define SECOND_US    UINT64_C(1000000)
#define PAUSE_US_MAX (AGE_MS_MAX * UINT64_C(1000))
#define ABSENT_US    (60 * SECOND_US) /* after so long without an answer, a client starts anew */
#define START_US     (10 * SECOND_US) /* a first check that begins within it holds the calls */
#define HOLD_US_MAX  (30 * SECOND_US)
#define ASKING_US    (5 * SECOND_US)

enum {
    BUSY_TICK_US = 5000,
    AGE_MS_MAX = 30 * 1000,     /* for so long, former validators can hide that they have left */
    UNPROVEN_EPOCHS_MAX = 4096, /* half of what one list of changes spans */
};

/* How long a reason for checks is ignored, because the last check has not removed it. */
struct pause {
    uint64_t length_us, until_us;
};

/* What the list of a node says about a change. A stale node cannot deny one. */
enum stance { SILENT, DENIES, SUGGESTS };

struct source {
    struct cr_attempt attempt; /* first */
    struct cr_tracker *tracker;
    uint64_t epoch;     /* of the node's last answer */
    uint64_t claimed;   /* that epoch, if the node is a reason for the running check; else 0 */
    uint64_t unchanged; /* it lists no change up to this epoch; 0: it has sent no list */
    enum stance stance;
    struct pause pause;
};

struct cr_tracker {
    struct cr_pool *pool;
    struct cr_user_context context;
    struct cr_timer tick;
    uint64_t checked_epoch, checked_ms;
    uint64_t heard_us, holds_until_us;
    struct pause age_pause;
    json_t *warned; /* the names of validators without a URL */
    /* the running check */
    uint64_t begun_us; /* 0: there is none */
    bool needs_proof;
    struct cr_updater *updater;
    char path[64], refusal[160];
    uint32_t count;
    struct source sources[];
};

static uint64_t proven_epoch(const struct cr_tracker *t)
{
    return cr_client_number(t->context.proven, "epoch");
}

/* ---- when a check is due ---- */

static bool is_missing_keys(const struct cr_tracker *t)
{
    json_t *stakes = json_object_get(cr_trust_newest(&t->context.trust), "stakes"), *stake;
    const char *signer;
    json_object_foreach(stakes, signer, stake)
    {
        if (json_array_size(json_object_get(t->context.trust.keys, signer)) == 0) return true;
    }
    return false;
}

static bool is_aged(const struct cr_tracker *t)
{
    return cr_wall_ms() - t->checked_ms > AGE_MS_MAX; /* also if the clock was set back */
}

static bool has_wrong_key(const struct cr_tracker *t, uint32_t i)
{
    return t->pool->nodes[i] && t->pool->nodes[i]->has_wrong_key;
}

static bool gives_reason(const struct cr_tracker *t, uint32_t i)
{
    return (t->sources[i].epoch > t->checked_epoch || has_wrong_key(t, i)) &&
           t->pool->loop.now_us >= t->sources[i].pause.until_us;
}

static void set_pause(struct pause *pause, bool is_in_vain, uint64_t now_us)
{
    const uint64_t longer_us = cr_min(cr_max(2 * pause->length_us, SECOND_US), PAUSE_US_MAX);
    pause->length_us = is_in_vain ? longer_us : 0;
    pause->until_us = now_us + pause->length_us;
}

/* ---- asking for changes ---- */

static void take_list(struct cr_attempt *attempt)
{
    struct source *source = (struct source *)attempt;
    struct cr_tracker *t = source->tracker;
    json_t *json = attempt->reply.status == 200 ? cr_call_parse(&attempt->reply) : NULL;
    const json_t *changes = json_object_get(json, "changes");
    if (json_is_array(changes)) source->unchanged = cr_client_number(json, "through");
    if (json_array_size(changes) > 0) source->unchanged = proven_epoch(t);
    /* Only the certificates show a recovery at a node that names no epoch. */
    if (json_array_size(changes) > 0 ||
        (source->epoch == 0 && (json || attempt->reply.status == 404)))
        source->stance = SUGGESTS;
    else if (source->unchanged > 0 && !cr_pool_reply_staleness(&attempt->reply))
        source->stance = DENIES;
    json_decref(json);
    cr_pool_reply_free(&attempt->reply);
    cr_timer_set(&t->pool->loop, &t->tick, CR_TIMER_SOON);
}

static void begin_check(struct cr_tracker *t)
{
    struct cr_pool *pool = t->pool;
    t->begun_us = pool->loop.now_us;
    pool->is_holding = t->begun_us < t->holds_until_us;
    t->holds_until_us = 0;
    t->needs_proof = false;
    (void)snprintf(t->path, sizeof t->path, "/v1/committees?after=%" PRIu64, proven_epoch(t));
    for (uint32_t i = 0; i < t->count; i++) {
        struct source *source = &t->sources[i];
        source->claimed = gives_reason(t, i) ? cr_max(source->epoch, 1) : 0;
        source->unchanged = 0;
        source->stance = SILENT;
        t->needs_proof |= source->claimed > 0 && has_wrong_key(t, i);
        source->attempt = (struct cr_attempt){
            .request = {.method = "GET", .path = t->path, .reply_bytes_max = CR_STATUS_BYTES_MAX},
            .ended = take_list};
        if (pool->nodes[i]) cr_attempt_begin(pool->nodes[i], &source->attempt);
    }
    cr_timer_set(&pool->loop, &t->tick, t->begun_us + BUSY_TICK_US);
}

/* Of the nodes that list no change up to this epoch; with 0, of all nodes. */
static uint64_t weigh_lists(const struct cr_tracker *t, uint64_t epoch)
{
    uint64_t weight = 0;
    for (uint32_t i = 0; i < t->count; i++) {
        if (t->pool->nodes[i] && t->sources[i].unchanged >= epoch)
            weight += cr_pool_guess_weight(t->pool->nodes[i]);
    }
    return weight;
}

/* Nodes that weigh too little for an answer must all agree. */
static uint64_t needed_weight(const struct cr_tracker *t)
{
    return cr_max(cr_min(cr_pool_poll(t->pool).needed, weigh_lists(t, 0)), 1);
}

static uint64_t weigh_stance(const struct cr_tracker *t, enum stance stance)
{
    uint64_t weight = 0;
    for (uint32_t i = 0; i < t->count; i++) {
        if (t->pool->nodes[i] && t->sources[i].stance == stance)
            weight += cr_pool_guess_weight(t->pool->nodes[i]);
    }
    return weight;
}

/* Certificates are no better than the word of a quorum, which could sign any. */
static bool is_change_denied(const struct cr_tracker *t)
{
    const uint64_t total = t->pool->credentials.stake_total;
    return weigh_stance(t, DENIES) >= total - (total - 1) / 3;
}

static bool has_enough_lists(const struct cr_tracker *t)
{
    const uint64_t took_us = t->pool->loop.now_us - t->begun_us, needed = needed_weight(t);
    bool is_awaiting = false;
    for (uint32_t i = 0; i < t->count; i++)
        is_awaiting |= t->sources[i].attempt.node != NULL;
    return !is_awaiting || took_us >= ASKING_US || is_change_denied(t) ||
           weigh_stance(t, SUGGESTS) >= needed ||
           (took_us >= SECOND_US && weigh_lists(t, 1) >= needed);
}

/* The last epoch up to which enough nodes list no change; 0: too few have answered. */
static uint64_t agreed_epoch(const struct cr_tracker *t)
{
    uint64_t agreed = 0;
    for (uint32_t i = 0; i < t->count; i++) {
        const uint64_t epoch = t->sources[i].unchanged;
        if (epoch > agreed && weigh_lists(t, epoch) >= needed_weight(t)) agreed = epoch;
    }
    return agreed;
}

static bool do_lists_need_proof(const struct cr_tracker *t)
{
    const uint64_t agreed = agreed_epoch(t);
    if (agreed > proven_epoch(t) + UNPROVEN_EPOCHS_MAX) return true;
    for (uint32_t i = 0; i < t->count; i++)
        if (t->sources[i].stance == SUGGESTS && !is_change_denied(t)) return true;
    /* A new member publishes its cosigner key a moment after its first epoch has begun. Later, one
     * search in each epoch is enough. */
    return is_missing_keys(t) &&
           (t->checked_ms == 0 || agreed > t->checked_epoch ||
            t->checked_epoch == cr_client_number(cr_trust_newest(&t->context.trust), "epoch"));
}

static void cancel_lists(struct cr_tracker *t)
{
    for (uint32_t i = 0; i < t->count; i++)
        if (t->sources[i].attempt.node) cr_attempt_cancel(&t->sources[i].attempt, false);
}

/* ---- the end of a check ---- */

/* False: nobody listens. */
static bool report(const struct cr_pool *pool, const char *text)
{
    if (pool->on_outdated) pool->on_outdated(text);
    if (pool->log) pool->log(pool->log_user, CR_CLIENT_LOG_WARNING, text);
    return pool->on_outdated || pool->log;
}

/* Calls still succeed, but they survive fewer failures than the network does. */
static void warn_of_new_validators(struct cr_tracker *t)
{
    char advice[CR_ADVICE_BYTES];
    if (t->pool->context != CR_CONTEXT_WIDE) return;
    while (cr_context_next_warning(&t->context, t->warned, advice))
        if (!report(t->pool, advice)) (void)fprintf(stderr, "creto: warning: %s\n", advice);
}

/* Within an era, an update only adds committees and keys. */
static void adopt(struct cr_tracker *t, json_t *proven)
{
    static const char *const replaced[] = {"epoch", "origin", "transport_keys"};
    const struct cr_trust *trust = &t->context.trust;
    const json_t *committees = json_object_get(proven, "committees");
    for (size_t i = 0; i < json_array_size(committees); i++) {
        json_t *committee = json_array_get(committees, i);
        if (json_array_set(trust->committees, i, committee) != 0 &&
            json_array_append(trust->committees, committee) != 0)
            return;
    }
    json_object_update(trust->keys, json_object_get(proven, "keys"));
    for (size_t i = 0; i < CR_COUNT_OF(replaced); i++)
        json_object_set(t->context.proven, replaced[i], json_object_get(proven, replaced[i]));
    cr_context_weigh_nodes(&t->context, t->pool);
    warn_of_new_validators(t);
}

/* False: the update is incomplete. */
static bool end_update(struct cr_tracker *t)
{
    char why[CR_WHY_BYTES] = "out of memory or threads", text[CR_WHY_BYTES + 64];
    json_t *proven = t->updater ? cr_updater_end(t->updater, why) : NULL;
    t->updater = NULL;
    if (proven) adopt(t, proven);
    json_decref(proven);
    (void)snprintf(text, sizeof text, "the context may be out of date: %s", why);
    if (why[0]) report(t->pool, text);
    return !why[0];
}

/* The nodes that give the next client no reason for a check. They are too few for an answer, so it
 * always hears the epoch of another one. */
static json_t *list_paused(const struct cr_tracker *t)
{
    json_t *paused = json_array();
    uint64_t weight = 0;
    for (uint32_t i = 0; i < t->count; i++) {
        const struct source *source = &t->sources[i];
        const bool is_paused = t->pool->loop.now_us < source->pause.until_us;
        if (!t->pool->nodes[i] || (!is_paused && source->epoch <= t->checked_epoch)) continue;
        weight += cr_pool_guess_weight(t->pool->nodes[i]);
        json_array_append_new(paused, json_integer(i));
    }
    if (weight >= needed_weight(t)) json_array_clear(paused);
    return paused;
}

static void restore_pauses(struct cr_tracker *t, const json_t *paused)
{
    for (size_t i = 0; i < json_array_size(paused) && !is_aged(t); i++) {
        const uint64_t node = (uint64_t)json_integer_value(json_array_get(paused, i));
        if (node < t->count) t->sources[node].pause.until_us = cr_now_us() + PAUSE_US_MAX;
    }
}

static void end_check(struct cr_tracker *t)
{
    const uint64_t now_us = t->pool->loop.now_us;
    const bool is_complete = t->needs_proof ? end_update(t) : agreed_epoch(t) > 0;
    t->checked_epoch = cr_max(proven_epoch(t), is_complete ? agreed_epoch(t) : 0);
    if (is_complete) t->checked_ms = cr_wall_ms();
    set_pause(&t->age_pause, !is_complete, now_us);
    for (uint32_t i = 0; i < t->count; i++) {
        struct source *source = &t->sources[i];
        const bool is_in_vain = source->claimed > t->checked_epoch || has_wrong_key(t, i);
        if (source->claimed > 0) set_pause(&source->pause, is_in_vain, now_us);
    }
    t->begun_us = 0;
    t->pool->is_holding = false;
    if (!is_complete || t->pool->options.keeps_warm) return; /* a service waits for no disk */
    json_object_set_new(t->context.proven, "checked",
                        json_pack("{s:o, s:o, s:o}", "epoch", cr_json_number(t->checked_epoch),
                                  "ms", cr_json_number(t->checked_ms), "paused", list_paused(t)));
    (void)cr_context_save_proven(&t->context, t->context.proven); /* else the next client checks */
}

/* ---- what the pool calls ---- */

static void advance_check(struct cr_tracker *t)
{
    if (t->pool->loop.now_us >= t->begun_us + HOLD_US_MAX) t->pool->is_holding = false;
    if (!t->updater) {
        if (!has_enough_lists(t)) return;
        cancel_lists(t);
        t->needs_proof |= do_lists_need_proof(t);
        if (t->needs_proof) t->updater = cr_updater_start(&t->context, t->pool);
    }
    if (!t->updater || cr_updater_is_done(t->updater)) end_check(t);
}

static void on_tick(void *context)
{
    struct cr_tracker *t = context;
    struct cr_loop *loop = &t->pool->loop;
    if (t->begun_us > 0) advance_check(t);
    for (uint32_t i = 0; i < t->count && t->begun_us == 0; i++)
        if (has_wrong_key(t, i) && gives_reason(t, i)) begin_check(t);
    cr_timer_set(loop, &t->tick, loop->now_us + (t->begun_us > 0 ? BUSY_TICK_US : SECOND_US));
}

static const char *on_epoch(struct cr_pool_node *node, uint64_t epoch, struct cr_pool_reply *reply)
{
    struct cr_tracker *t = node->pool->tracker;
    const uint64_t now_us = t->pool->loop.now_us;
    const uint64_t era = cr_era_start(epoch), known = cr_era_start(proven_epoch(t));
    const bool is_foreign = era > known ? !t->pool->takes_later_eras : epoch > 0 && era < known;
    if (is_foreign && t->pool->context != CR_CONTEXT_NONE) {
        reply->is_of_later_era = era > known;
        (void)snprintf(t->refusal, sizeof t->refusal,
                       "it reports a recovery; run 'creto context update --trusted %" PRIu64
                       ":ORIGIN' with the origin that the operators confirm%s",
                       era, t->pool->options.keeps_warm ? ", and restart" : "");
        return era > known ? t->refusal : "it has missed a recovery";
    }
    if (t->heard_us == 0) warn_of_new_validators(t); /* an earlier client may have proven them */
    if (t->heard_us == 0 || now_us > t->heard_us + ABSENT_US) t->holds_until_us = now_us + START_US;
    t->heard_us = now_us;
    if (node->index >= t->count) return NULL;
    t->sources[node->index].epoch = epoch;
    if (t->begun_us == 0 &&
        (gives_reason(t, node->index) || (now_us >= t->age_pause.until_us && is_aged(t))))
        begin_check(t);
    t->needs_proof |= era > known; /* its failure tells the user of an own node what to do */
    return NULL;
}

enum cr_err cr_tracker_open(struct cr_pool *pool, const struct cr_user_context *context,
                            char why[CR_WHY_BYTES])
{
    const json_t *checked = json_object_get(context->proven, "checked");
    const enum cr_err err = cr_context_add_nodes(context, pool, why);
    if (err != CR_OK) return err;
    struct cr_tracker *t = malloc(sizeof *t + pool->nodes_end * sizeof *t->sources);
    if (!t) return cr_client_fail(why, CR_ERR_FULL, "out of memory");
    *t = (struct cr_tracker){.pool = pool,
                             .context = *context,
                             .tick = {.fire = on_tick, .context = t},
                             .warned = json_object(),
                             .checked_ms = cr_client_number(checked, "ms"),
                             .count = pool->nodes_end};
    t->checked_epoch = cr_max(proven_epoch(t), cr_client_number(checked, "epoch"));
    json_incref(context->network);
    json_incref(context->local);
    json_incref(context->proven);
    for (uint32_t i = 0; i < t->count; i++)
        t->sources[i] = (struct source){.tracker = t};
    restore_pauses(t, json_object_get(checked, "paused"));
    pool->tracker = t;
    pool->on_epoch = on_epoch;
    cr_timer_set(&pool->loop, &t->tick, CR_TIMER_SOON);
    return CR_OK;
}

void cr_tracker_close(struct cr_pool *pool)
{
    struct cr_tracker *t = pool->tracker;
    char why[CR_WHY_BYTES];
    if (!t) return;
    cancel_lists(t);
    if (t->updater) json_decref(cr_updater_end(t->updater, why));
    cr_timer_stop(&pool->loop, &t->tick);
    cr_context_free(&t->context);
    json_decref(t->warned);
    free(t);
    pool->tracker = NULL;
    pool->on_epoch = NULL;
    pool->is_holding = false;
}
