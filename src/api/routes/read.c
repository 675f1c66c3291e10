/* SPDX-License-Identifier: Apache-2.0 */
/* read.c: the read-only routes. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/search.h"
#include "ledger/contracts/writers.h"
#include "wire/commit_record.h"
#include "json/movements.h"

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
    struct cr_state_value key;
    struct cr_record record;
    struct cr_ledger_head head;
    const struct cr_request_moment *moment = &request->moment;
    if (!cr_param_key(request, "/v1/state/", &key))
        return cr_answer_malformed(request, CR_KEY_FORM);
    if (!cr_read_begin(request)) return CR_NOT_SERVED;
    if (cr_state_reader_head(request->reader, &head) && head.index != moment->commit) {
        if (!cr_read_end(request)) return CR_NOT_SERVED;
        return cr_serve_record_at(request, key.bytes, key.count, moment->commit);
    }
    const struct cr_genesis *genesis = request->api->config.backend.genesis;
    const struct cr_state *state = cr_state_reader_state(request->reader);
    const bool needs_writer = cr_request_prefers_writer(request);
    struct cr_hash writer = {{0}};
    const bool found = cr_ledger_find_record(state, key.bytes, key.count, &record);
    const bool has_index = request->api->config.backend.index != NULL;
    if (found && needs_writer &&
        !(has_index && cr_writers_is_given(state, key.bytes, key.count, &record)))
        writer = cr_writers_read(genesis, state, key.bytes, key.count, &record);
    json_t *json =
        found ? json_pack("{s:o, s:o, s:o, s:I, s:o*}", "key", cr_json_bytes(key.bytes, key.count),
                          "value", cr_json_bytes(record.value, record.value_bytes), "owner",
                          cr_json_id(&record.owner), "version", (json_int_t)record.version,
                          "timestamp_ms", cr_commit_time_json(request, record.version))
              : NULL;
    if (!cr_read_end(request)) {
        json_decref(json);
        return CR_NOT_SERVED;
    }
    if (!found) return cr_answer_no_record(request);
    if (needs_writer && cr_hash_is_zero(&writer))
        writer = cr_search_writer(request, key, record.version);
    if (!cr_hash_is_zero(&writer)) json_object_set_new(json, "writer", cr_json_id(&writer));
    if (moment->has_at) json_object_set_new(json, "at", cr_json_number(moment->at));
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

/* `leader_round` and `leaders` describe the DAG, so they go with the log. Takes both; NULL:
 * none. */
static json_t *commit_json(const struct cr_commit_row *row, json_t *round, json_t *leaders)
{
    return json_pack("{s:I, s:o, s:o, s:o*, s:I, s:i, s:o*, s:o*}", "index", (json_int_t)row->index,
                     "digest", cr_json_id(&row->digest), "effects_digest",
                     cr_json_id(&row->effects_digest), "leader_round", round, "timestamp_ms",
                     (json_int_t)row->timestamp_ms, "transactions", (int)row->txs_count, "leaders",
                     leaders, "state_root",
                     cr_hash_is_zero(&row->state_root) ? NULL : cr_json_id(&row->state_root));
}

/* NULL: it is pruned or damaged. */
static json_t *find_commit(struct cr_request *request, struct cr_history_cursor *cursor,
                           uint64_t index, uint8_t *buffer)
{
    struct cr_commit_row row;
    if (cr_state_reader_commit(request->reader, index, &row))
        return commit_json(&row, json_integer(row.leader_round),
                           leaders_json(request, &row, buffer));
    if (cr_history_seek(cursor, index, CR_COMMIT_END) != CR_OK) return NULL;
    row = (struct cr_commit_row){.index = index,
                                 .digest = cursor->item.digest,
                                 .effects_digest = cursor->chain->effects,
                                 .state_root = cursor->item.state_root,
                                 .timestamp_ms = cursor->item.timestamp_ms,
                                 .txs_count = cursor->item.txs_count};
    return commit_json(&row, NULL, NULL);
}

struct page {
    struct cr_place next;
    uint64_t limit, with_transactions;
    json_t *commits;
    json_t *commit, *transactions; /* the last commit, and its list */
    size_t bytes;                  /* of all transactions */
};

static bool has_failure(const struct cr_history_item *item)
{
    for (uint32_t i = 0; i < item->tx.ops_count; i++)
        if (item->ops[i] != CR_RESULT_OK) return true;
    return false;
}

static bool add_transaction(void *context, const struct cr_history_item *item)
{
    struct page *page = context;
    if (!item->is_tx) {
        cr_json_add_movements(page->commit, item->movements, item->is_unconfirmed);
        return true;
    }
    page->next.position = item->position;
    if (page->bytes >= CR_BODY_BYTES_MAX) return false;
    json_t *json = cr_executed_json(item);
    /* The commit takes the mark. Version 0.4.0 would export it, and then refuse its own export. */
    if (json_object_del(json, "unconfirmed") == 0)
        json_object_set_new(page->commit, "unconfirmed", json_true());
    json_object_set_new(json, "binary", cr_json_hex(cr_tx_bytes(&item->tx), item->tx.bytes_count));
    if (has_failure(item))
        json_object_set_new(json, "results", cr_json_hex(item->ops, item->tx.ops_count));
    if (item->trace.count > 0)
        json_object_set_new(json, "trace", cr_json_hex(item->trace.bytes, item->trace.count));
    json_array_append_new(page->transactions, json);
    page->bytes += (size_t)5 * item->trace.count;
    page->bytes += (size_t)3 * item->tx.bytes_count + (size_t)64 * item->tx.ops_count;
    return true;
}

/* Takes `commit`. False: the page ends before or in it. */
static bool add_commit(struct cr_request *request, struct page *page, json_t *commit)
{
    const struct cr_place from = page->next;
    enum cr_err err = commit ? CR_OK : CR_ERR_NOT_FOUND;
    if (commit && page->with_transactions) {
        struct cr_replay *replay = cr_read_replay(request);
        page->transactions = json_array();
        page->commit = commit;
        err = replay ? cr_replay_commit(replay, from, add_transaction, page) : CR_ERR_FULL;
        json_object_set_new(commit, "transaction_list", page->transactions);
    }
    if (err == CR_OK || err == CR_ERR_EXISTS) json_array_append(page->commits, commit);
    if (err != CR_ERR_EXISTS)
        page->next = err == CR_OK ? (struct cr_place){from.commit + 1, 0} : from;
    json_decref(commit);
    return err == CR_OK && page->bytes < CR_BODY_BYTES_MAX;
}

static bool is_kept(const struct cr_request *request, uint64_t commit)
{
    struct cr_history *history = request->api->config.backend.history;
    return history == NULL || cr_history_has(history, commit);
}

/* False: page->next is after the commit of the answer. */
static bool list_commits(struct cr_request *request, struct page *page, uint8_t *buffer)
{
    struct cr_summaries chain;
    struct cr_history_cursor cursor = {.history = request->api->config.backend.history,
                                       .chain = &chain};
    const uint64_t last = request->moment.commit;
    while (json_array_size(page->commits) < page->limit && page->next.commit <= last &&
           is_kept(request, page->next.commit)) {
        if (!add_commit(request, page, find_commit(request, &cursor, page->next.commit, buffer)))
            break;
    }
    cr_history_cursor_close(&cursor);
    return page->next.commit <= last;
}

enum cr_served cr_serve_commits(struct cr_request *request)
{
    struct page page = {0};
    uint64_t from, position;
    if (!take_number(request, "from", 0, &from) ||
        !take_number(request, "limit", 20, &page.limit) || page.limit == 0 ||
        page.limit > CR_COMMITS_PER_PAGE_MAX)
        return cr_answer_malformed(request,
                                   "'from' is a commit index, 'limit' a number from 1 to 1000");
    if (!take_number(request, "transactions", 0, &page.with_transactions) ||
        !take_number(request, "position", 0, &position) || position > CR_POSITION_MAX)
        return cr_answer_malformed(
            request, "'transactions' is 0 or 1, 'position' the 'next_position' of an answer");
    const bool has_from = from > 0;
    if (!has_from) from = cr_request_floor(request) + 1;
    uint8_t *buffer = malloc(CR_LOG_RECORD_BYTES_MAX);
    page.next = (struct cr_place){from, (uint32_t)position};
    page.commits = json_array();
    if (!buffer || !page.commits || !cr_read_begin(request)) {
        free(buffer);
        json_decref(page.commits);
        return CR_NOT_SERVED;
    }
    const bool has_more = list_commits(request, &page, buffer), good = cr_read_end(request);
    free(buffer);
    if (!good || !is_kept(request, from) || (has_more && json_array_size(page.commits) == 0)) {
        json_decref(page.commits);
        return good ? cr_answer_lost(request, from) : CR_NOT_SERVED;
    }
    json_t *json = json_pack("{s:o}", "commits", page.commits);
    if (!has_from && from > 1) json_object_set_new(json, "first_commit", cr_json_number(from));
    if (has_more) json_object_set_new(json, "next", cr_json_number(page.next.commit));
    if (has_more && page.next.position > 0)
        json_object_set_new(json, "next_position", json_integer(page.next.position));
    return cr_answer_json(request, CR_HTTP_OK, json);
}
