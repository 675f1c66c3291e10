/* SPDX-License-Identifier: Apache-2.0 */
/* node.c: the routes about the node itself: status, health and metrics. */
#include <stdlib.h>

#include "api/request.h"
#include "api/text.h"
#include "store/history/commit_set.h"

static json_t *sync_json(const struct cr_node_sync *sync)
{
    json_t *from = json_array();
    for (uint32_t i = 0; i < sync->from_count; i++)
        json_array_append_new(from, json_string(sync->from[i]));
    return json_pack("{s:I, s:I, s:o, s:I}", "behind", (json_int_t)sync->behind, "commits_per_s",
                     (json_int_t)sync->commits_per_s, "from", from, "forged",
                     (json_int_t)sync->forged);
}

static json_t *degraded_json(const struct cr_node_degraded *degraded)
{
    json_t *causes = json_array(), *ended = json_array();
    for (uint32_t c = 0; c < CR_CAUSES; c++) {
        const struct cr_node_cause *cause = &degraded->causes[c];
        if (!cause->active && cause->ended_ms == 0) continue;
        json_t *json = json_pack("{s:s, s:i, s:s}", "cause", cr_cause_name(c), "level",
                                 (int)cr_cause_level(c), "text", cause->text);
        if (!cause->active)
            json_object_set_new(json, "ended_ms", json_integer((json_int_t)cause->ended_ms));
        json_array_append_new(cause->active ? causes : ended, json);
    }
    return json_pack("{s:i, s:s, s:I, s:o, s:o}", "level", (int)degraded->level, "name",
                     cr_degraded_name((enum cr_degraded)degraded->level), "since_ms",
                     (json_int_t)degraded->since_ms, "causes", causes, "ended", ended);
}

static json_t *peer_json(const struct cr_node_peer_status *peer)
{
    json_t *breakers = json_object();
    for (uint32_t c = 0; c < CR_REQUEST_CLASSES; c++) {
        const char *state = cr_breaker_state_name((enum cr_breaker_state)peer->breakers[c]);
        json_object_set_new(breakers, cr_request_class_name(c), json_string(state));
    }
    json_t *known = peer->known_protocol > 0 ? json_integer(peer->known_protocol) : NULL;
    return json_pack("{s:s, s:s, s:I, s:I, s:b, s:b, s:o, s:o*}", "validator", peer->name, "state",
                     cr_peer_state_name((enum cr_peer_state)peer->state), "silent_ms",
                     (json_int_t)peer->silent_ms, "rtt_us", (json_int_t)peer->rtt_us, "member",
                     peer->member, "leads", peer->leads, "breakers", breakers, "known_protocol",
                     known);
}

static json_t *peers_json(const struct cr_node_status *s)
{
    json_t *list = json_array();
    for (uint32_t seat = 0; seat < CR_VALIDATORS_MAX; seat++)
        if (s->peers[seat].name) json_array_append_new(list, peer_json(&s->peers[seat]));
    return list;
}

static json_t *status_json(const struct cr_node_status *s, const char *version)
{
    json_t *json =
        json_pack("{s:s, s:o, s:s, s:i, s:i, s:I, s:i}", "chain", s->chain, "genesis_id",
                  cr_json_id(&s->genesis_id), "validator", s->validator, "validator_index",
                  (int)s->validator_index, "validators", (int)s->validators_count, "epoch",
                  (json_int_t)s->epoch, "round", (int)s->round);
    if (!json) return NULL;
    if (s->validator[0] == 0) { /* no seat in this epoch */
        json_object_set_new(json, "validator", json_null());
        json_object_set_new(json, "validator_index", json_null());
    }
    if (s->next_epoch_rounds != UINT32_MAX)
        json_object_set_new(json, "next_epoch_rounds", json_integer(s->next_epoch_rounds));
    if (s->next_epoch_s != UINT32_MAX)
        json_object_set_new(json, "next_epoch_s", json_integer(s->next_epoch_s));
    if (s->tx_ttl_max > 0) json_object_set_new(json, "tx_ttl_max", json_integer(s->tx_ttl_max));
    /* commit_index is what clients can see: ordered and executed. */
    json_object_set_new(json, "commit_index", json_integer((json_int_t)s->executed_index));
    json_object_set_new(json, "ordered_index", json_integer((json_int_t)s->commit_index));
    json_object_set_new(json, "effects_digest", cr_json_id(&s->effects_digest));
    json_object_set_new(json, "checkpoint_index", json_integer((json_int_t)s->checkpoint_index));
    json_object_set_new(json, "state_root", cr_json_id(&s->state_root));
    json_object_set_new(json, "degraded_level", json_integer((json_int_t)s->degraded.level));
    json_object_set_new(json, "peers_up", json_integer((json_int_t)s->peers_up));
    json_object_set_new(json, "stake_up", json_integer((json_int_t)s->stake_up));
    json_object_set_new(json, "stake_quorum", json_integer((json_int_t)s->stake_quorum));
    json_object_set_new(json, "mempool_transactions", json_integer((json_int_t)s->mempool_txs));
    json_object_set_new(json, "syncing", json_boolean(s->syncing));
    if (s->syncing) json_object_set_new(json, "sync", sync_json(&s->sync));
    json_object_set_new(json, "probing", json_boolean(s->probing));
    json_object_set_new(json, "halted", json_boolean(s->halted));
    json_object_set_new(json, "leaders_absent", json_integer((json_int_t)s->leaders_absent));
    json_object_set_new(json, "leaders_bad", json_integer((json_int_t)s->leaders_bad));
    json_object_set_new(json, "slots",
                        json_pack("{sI sI sI sI}", "fast", (json_int_t)s->slots.fast, "certified",
                                  (json_int_t)s->slots.certified, "anchored",
                                  (json_int_t)s->slots.anchored, "skipped",
                                  (json_int_t)s->slots.skipped));
    json_object_set_new(json, "contradicted_by", json_integer((json_int_t)s->contradicted_by));
    if (s->wrong_clocks[0] != 0)
        json_object_set_new(json, "wrong_clocks", json_string(s->wrong_clocks));
    if (s->following) json_object_set_new(json, "following", json_true());
    if (s->lacks_certificates) json_object_set_new(json, "lacks_certificates", json_true());
    if (s->lacks_cosigner_keys) json_object_set_new(json, "lacks_cosigner_keys", json_true());
    json_object_set_new(json, "ready", json_boolean(s->ready));
    if (!s->ready)
        json_object_set_new(json, "not_ready_because", json_string(s->not_ready_because));
    if (s->advice[0] != 0) json_object_set_new(json, "advice", json_string(s->advice));
    json_object_set_new(json, "version", json_string(version));
    return json;
}

/* Looks up the digest of the commit shown: the state may have advanced since status was read. */
static void add_commit_digest(struct cr_request *request, const struct cr_node_status *status,
                              json_t *json)
{
    struct cr_commit_row row = {.digest = status->genesis_id};
    struct cr_state_reader *reader = request->reader;
    struct cr_ledger_head head;
    const uint64_t index = status->executed_index;
    if (!json || !cr_read_begin(request)) return;
    bool found = index == 0 || cr_state_reader_commit(reader, index, &row);
    /* The commit of a state sync has no row. An epoch begins after it. */
    if (!found && cr_state_reader_head(reader, &head) && head.epoch.index == index) {
        row.digest = head.epoch.digest;
        found = true;
    }
    if (!cr_read_end(request) || !found) return;
    json_object_set_new(json, "commit_digest", cr_json_id(&row.digest));
}

static void add_kept_commits(struct cr_request *request, json_t *json)
{
    const uint64_t floor = cr_request_floor(request);
    struct cr_commit_set earlier;
    json_object_set_new(json, "first_commit", cr_json_number(floor + 1));
    cr_commit_set_of_history(request->api->config.backend.history, floor, &earlier);
    if (earlier.count == 0) return;
    json_t *list = json_array();
    for (uint32_t i = 0; i < earlier.count; i++) {
        const struct cr_commit_range range = earlier.ranges[i];
        json_array_append_new(list, json_pack("{s:I, s:I}", "first_commit", (json_int_t)range.first,
                                              "last_commit", (json_int_t)range.last));
    }
    json_object_set_new(json, "earlier_commits", list);
}

enum cr_served cr_serve_status(struct cr_request *request)
{
    struct cr_node_status status;
    cr_request_node_status(request, &status);
    json_t *json = status_json(&status, request->api->config.version);
    add_commit_digest(request, &status, json);
    add_kept_commits(request, json);
    json_object_set_new(json, "degraded", degraded_json(&status.degraded));
    json_object_set_new(json, "peers", peers_json(&status));
    return cr_answer_json(request, CR_HTTP_OK, json);
}

enum cr_served cr_serve_short_status(struct cr_request *request)
{
    struct cr_node_status s;
    cr_request_node_status(request, &s);
    json_t *json = json_pack("{s:s, s:s?, s:I, s:b, s:s*, s:i, s:o}", "chain", s.chain, "validator",
                             s.validator[0] != 0 ? s.validator : NULL, "commit_index",
                             (json_int_t)s.executed_index, "ready", s.ready, "not_ready_because",
                             s.ready ? NULL : s.not_ready_because, "degraded_level",
                             (int)s.degraded.level, "degraded", degraded_json(&s.degraded));
    return cr_answer_json(request, CR_HTTP_OK, json);
}

/* `degraded` may be NULL. */
static enum cr_served health(struct cr_request *request, bool good, const char *because,
                             const struct cr_node_degraded *degraded)
{
    json_t *json = json_pack("{s:s}", "status", good ? "ok" : "failing");
    if (json && !good) json_object_set_new(json, "because", json_string(because));
    if (degraded && degraded->level > 0)
        json_object_set_new(json, "degraded", degraded_json(degraded));
    return cr_answer_json(request, good ? CR_HTTP_OK : CR_HTTP_SERVICE_UNAVAILABLE, json);
}

enum cr_served cr_serve_startupz(struct cr_request *request)
{
    struct cr_node_status status;
    cr_request_node_status(request, &status);
    return health(request, status.started, status.not_ready_because, NULL);
}

enum cr_served cr_serve_livez(struct cr_request *request)
{
    struct cr_node_status status;
    cr_request_node_status(request, &status);
    return health(request, status.live || !status.started, "the main loop does not turn", NULL);
}

enum cr_served cr_serve_readyz(struct cr_request *request)
{
    struct cr_node_status status;
    cr_request_node_status(request, &status);
    return health(request, status.ready, status.not_ready_because, &status.degraded);
}

static void copy_listeners(const struct cr_api *api, struct cr_api_figures *out)
{
    out->access = cr_access_figures(api->config.access);
    for (uint32_t i = 0; i < CR_HTTP_PROTOCOLS; i++)
        out->connections[i] = api->http[i].connections;
    for (size_t i = 0; i < CR_COUNT_OF(out->handshakes); i++) {
        const struct cr_http_figures *figures = &api->http[CR_HTTP_TLS + i];
        out->handshakes[i][0] = figures->handshakes_full;
        out->handshakes[i][1] = figures->handshakes_resumed;
        out->handshakes[i][2] = figures->handshakes_refused;
    }
}

enum cr_served cr_serve_metrics(struct cr_request *request)
{
    const struct cr_api_backend *backend = &request->api->config.backend;
    struct cr_text text = {0};
    struct cr_api_figures api;
    for (size_t i = 0; i < CR_COUNT_OF(api.requests); i++)
        api.requests[i] =
            atomic_load_explicit(&request->api->requests[2 + i], memory_order_relaxed);
    copy_listeners(request->api, &api);
    api.streams = request->api->followers;
    pthread_mutex_lock(&request->api->routes_lock);
    memcpy(api.routes, request->api->routes, sizeof api.routes);
    pthread_mutex_unlock(&request->api->routes_lock);
    cr_refusals_copy(&request->api->refusals, &api);
    backend->metrics(backend->context, &api, &text);
    const enum cr_served result =
        cr_answer_text(request, CR_HTTP_OK, "text/plain; version=0.0.4; charset=utf-8",
                       text.bytes ? text.bytes : "", text.count);
    free(text.bytes);
    return result;
}
