/* SPDX-License-Identifier: Apache-2.0 */
/* read.c: the read-only routes. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/request.h"
#include "api/text.h"
#include "wire/commit_record.h"

static bool take_number(struct cr_request *request, const char *name, uint64_t preset,
                        uint64_t *out)
{
    const struct cr_pair pair = cr_request_find(request, CR_PARAMETERS, name);
    char *rest;
    *out = preset;
    if (!pair.value) return true;
    if (pair.value[0] < '0' || pair.value[0] > '9') return false;
    *out = strtoull(pair.value, &rest, 10);
    return rest == pair.value + pair.value_count;
}

enum cr_served cr_serve_state(struct cr_request *request)
{
    const size_t at = strlen("/v1/state/");
    const char *key = request->path + at;
    const size_t key_bytes = request->path_count - at;
    struct cr_record record;
    uint64_t commit;
    if (key_bytes == 0 || key_bytes > CR_STATE_KEY_BYTES_MAX)
        return cr_answer_malformed(request, "a key has 1 to 256 bytes, percent-encoded");
    if (!take_number(request, "at", UINT64_MAX, &commit))
        return cr_answer_malformed(request, "'at' is not the index of a commit");
    if (commit != UINT64_MAX)
        return cr_serve_record_at(request, (const uint8_t *)key, (uint32_t)key_bytes, commit);
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    const bool found = cr_ledger_find_record(cr_state_reader_state(request->api->reader),
                                             (const uint8_t *)key, (uint32_t)key_bytes, &record);
    json_t *json =
        found ? json_pack("{s:o, s:o, s:o, s:I, s:o*}", "key",
                          cr_json_bytes((const uint8_t *)key, key_bytes), "value",
                          cr_json_bytes(record.value, record.value_bytes), "owner",
                          cr_json_id(&record.owner), "version", (json_int_t)record.version,
                          "timestamp_ms", cr_commit_time_json(request->api->reader, record.version))
              : NULL;
    if (!cr_read_end(request)) {
        json_decref(json);
        return CR_NOT_SERVED;
    }
    if (!found)
        return cr_answer_missing(request, "no-such-key", "there is no record under this key");
    return cr_answer_json(request, CR_HTTP_OK, json);
}

/* ---- commits ---- */

/* NULL: the record cannot be read from the log. */
static json_t *leaders_json(struct cr_request *request, const struct cr_commit_row *row,
                            uint8_t *buffer)
{
    struct cr_commit_record record;
    struct cr_commit_view commit;
    enum cr_log_kind kind;
    size_t count;
    json_t *leaders = NULL;
    if (cr_log_read(request->api->config.backend.log, &row->position, &kind, buffer,
                    CR_LOG_RECORD_BYTES_MAX, &count) == CR_OK &&
        kind == CR_LOG_COMMIT && cr_commit_record_open(buffer, count, &record, &commit) == CR_OK) {
        leaders = json_array();
        for (uint32_t i = 0; leaders && i < commit.head.leaders_count; i++) {
            const struct cr_ref leader = cr_commit_view_leader(&commit, i);
            json_array_append_new(
                leaders, json_pack("{s:i, s:I, s:o}", "validator", (int)leader.author, "round",
                                   (json_int_t)leader.round, "digest", cr_json_id(&leader.digest)));
        }
    }
    return leaders;
}

static json_t *commit_json(struct cr_request *request, const struct cr_commit_row *row,
                           uint8_t *buffer)
{
    json_t *json =
        json_pack("{s:I, s:o, s:o, s:i, s:I, s:i}", "index", (json_int_t)row->index, "digest",
                  cr_json_id(&row->digest), "effects_digest", cr_json_id(&row->effects_digest),
                  "leader_round", (int)row->leader_round, "timestamp_ms",
                  (json_int_t)row->timestamp_ms, "transactions", (int)row->txs_count);
    json_t *leaders = leaders_json(request, row, buffer);
    if (json && leaders) json_object_set_new(json, "leaders", leaders);
    if (json && !cr_hash_is_zero(&row->state_root))
        json_object_set_new(json, "state_root", cr_json_id(&row->state_root));
    return json;
}

enum cr_served cr_serve_commits(struct cr_request *request)
{
    uint64_t from, limit;
    struct cr_commit_row row;
    if (!take_number(request, "from", 0, &from) || !take_number(request, "limit", 20, &limit) ||
        limit == 0 || limit > CR_COMMITS_PER_PAGE_MAX)
        return cr_answer_malformed(request,
                                   "'from' is a commit index, 'limit' a number from 1 to 1000");
    if (from == 0) from = cr_request_floor(request) + 1;
    uint8_t *buffer = malloc(CR_LOG_RECORD_BYTES_MAX);
    json_t *list = json_array();
    if (!buffer || !list || !cr_read_begin(request)) {
        free(buffer);
        json_decref(list);
        return CR_NOT_SERVED;
    }
    uint64_t index = from;
    while (index - from < limit && cr_state_reader_commit(request->api->reader, index, &row)) {
        json_array_append_new(list, commit_json(request, &row, buffer));
        index++;
    }
    const bool more = cr_state_reader_commit(request->api->reader, index, &row);
    const bool good = cr_read_end(request);
    free(buffer);
    const uint64_t floor = cr_request_floor(request); /* it may have risen meanwhile */
    if (!good || from <= floor) {
        json_decref(list);
        return good ? cr_answer_pruned(request, floor + 1) : CR_NOT_SERVED;
    }
    json_t *json = json_pack("{s:o}", "commits", list);
    if (json && more) json_object_set_new(json, "next", json_integer((json_int_t)index));
    return cr_answer_json(request, CR_HTTP_OK, json);
}

/* ---- the node itself ---- */

static json_t *sync_json(const struct cr_node_sync *sync)
{
    json_t *from = json_array();
    for (uint32_t i = 0; i < sync->from_count; i++)
        json_array_append_new(from, json_string(sync->from[i]));
    return json_pack("{s:I, s:I, s:o, s:I}", "behind", (json_int_t)sync->behind, "commits_per_s",
                     (json_int_t)sync->commits_per_s, "from", from, "forged",
                     (json_int_t)sync->forged);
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
    json_object_set_new(json, "degraded_level", json_integer((json_int_t)s->degraded_level));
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
    json_object_set_new(json, "contradicted_by", json_integer((json_int_t)s->contradicted_by));
    if (s->wrong_clocks[0] != 0)
        json_object_set_new(json, "wrong_clocks", json_string(s->wrong_clocks));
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
    struct cr_state_reader *reader = request->api->reader;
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

enum cr_served cr_serve_status(struct cr_request *request)
{
    struct cr_node_status status;
    cr_request_node_status(request, &status);
    json_t *json = status_json(&status, request->api->config.version);
    add_commit_digest(request, &status, json);
    json_object_set_new(json, "first_commit",
                        json_integer((json_int_t)cr_request_floor(request) + 1));
    return cr_answer_json(request, CR_HTTP_OK, json);
}

static enum cr_served health(struct cr_request *request, bool good, const char *because)
{
    json_t *json = json_pack("{s:s}", "status", good ? "ok" : "failing");
    if (json && !good) json_object_set_new(json, "because", json_string(because));
    return cr_answer_json(request, good ? CR_HTTP_OK : CR_HTTP_SERVICE_UNAVAILABLE, json);
}

enum cr_served cr_serve_startupz(struct cr_request *request)
{
    struct cr_node_status status;
    cr_request_node_status(request, &status);
    return health(request, status.started, status.not_ready_because);
}

enum cr_served cr_serve_livez(struct cr_request *request)
{
    struct cr_node_status status;
    cr_request_node_status(request, &status);
    return health(request, status.live || !status.started, "the main loop does not turn");
}

enum cr_served cr_serve_readyz(struct cr_request *request)
{
    struct cr_node_status status;
    cr_request_node_status(request, &status);
    return health(request, status.ready, status.not_ready_because);
}

enum cr_served cr_serve_metrics(struct cr_request *request)
{
    const struct cr_api_backend *backend = &request->api->config.backend;
    struct cr_text text = {0};
    struct cr_api_figures api;
    for (size_t i = 0; i < CR_COUNT_OF(api.requests); i++)
        api.requests[i] =
            atomic_load_explicit(&request->api->requests[2 + i], memory_order_relaxed);
    cr_refusals_copy(&request->api->refusals, &api);
    backend->metrics(backend->context, &api, &text);
    const enum cr_served result =
        cr_answer_text(request, CR_HTTP_OK, "text/plain; version=0.0.4; charset=utf-8",
                       text.bytes ? text.bytes : "", text.count);
    free(text.bytes);
    return result;
}
