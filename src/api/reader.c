/* SPDX-License-Identifier: Apache-2.0 */
/* reader.c: the snapshot of the state that a route reads. */
#include <stdlib.h>

#include "api/request.h"

bool cr_read_begin(struct cr_request *request)
{
    pthread_mutex_lock(&request->api->lanes[request->queue].lock);
    if (cr_state_reader_begin(request->reader) == CR_OK) {
        if (cr_moment_enter(request, request->reader)) return true;
        (void)!cr_state_reader_end(request->reader);
    }
    pthread_mutex_unlock(&request->api->lanes[request->queue].lock);
    return false;
}

bool cr_read_view(struct cr_request *request, struct cr_view *out)
{
    struct cr_ledger_head head;
    if (!cr_state_reader_head(request->reader, &head)) return false;
    cr_view_init(out, request->api->config.backend.genesis, cr_state_reader_state(request->reader),
                 &head, request->moment.wall_ms);
    return true;
}

struct cr_replay *cr_read_replay(struct cr_request *request)
{
    const struct cr_api_backend *backend = &request->api->config.backend;
    struct cr_replay **replay = &request->api->lanes[request->queue].replay;
    if (!*replay) *replay = calloc(1, sizeof **replay);
    if (!*replay) return NULL;
    (*replay)->cursor.history = backend->history;
    (*replay)->walk.log = backend->log;
    (*replay)->walk.reader = request->reader;
    return *replay;
}

bool cr_read_head(struct cr_request *request, struct cr_ledger_head *out)
{
    if (!cr_read_begin(request)) return false;
    const bool has_head = cr_state_reader_head(request->reader, out);
    return cr_read_end(request) && has_head;
}

bool cr_read_end(struct cr_request *request)
{
    struct cr_replay *replay = request->api->lanes[request->queue].replay;
    if (replay) cr_history_cursor_close(&replay->cursor);
    const enum cr_err err = cr_state_reader_end(request->reader);
    pthread_mutex_unlock(&request->api->lanes[request->queue].lock);
    return err == CR_OK;
}

bool cr_commit_time(struct cr_request *request, struct cr_state_reader *reader, uint64_t commit,
                    uint64_t *ms)
{
    struct cr_history_cursor cursor = {.history = request->api->config.backend.history};
    struct cr_commit_row row;
    if (cr_state_reader_commit(reader, commit, &row)) {
        *ms = row.timestamp_ms;
        return true;
    }
    const bool found = cr_history_seek(&cursor, commit, 0) == CR_OK;
    *ms = cursor.item.timestamp_ms;
    cr_history_cursor_close(&cursor);
    return found;
}

json_t *cr_commit_time_json(struct cr_request *request, uint64_t commit)
{
    uint64_t ms;
    if (!cr_commit_time(request, request->reader, commit, &ms)) return NULL;
    return json_integer((json_int_t)ms);
}
