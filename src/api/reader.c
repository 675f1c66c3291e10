/* SPDX-License-Identifier: Apache-2.0 */
/* reader.c: the snapshot of the state that a route reads. */
#include "api/request.h"
#include "os/clock.h"

/* The API's reader serves one request at a time. */
bool cr_read_begin(struct cr_request *request)
{
    pthread_mutex_lock(&request->api->lock);
    if (cr_state_reader_begin(request->api->reader) == CR_OK) return true;
    pthread_mutex_unlock(&request->api->lock);
    return false;
}

bool cr_read_view(struct cr_request *request, struct cr_view *out)
{
    struct cr_ledger_head head;
    if (!cr_state_reader_head(request->api->reader, &head)) return false;
    cr_view_init(out, request->api->config.backend.genesis,
                 cr_state_reader_state(request->api->reader), &head, cr_wall_ms());
    return true;
}

bool cr_read_end(struct cr_request *request)
{
    const enum cr_err err = cr_state_reader_end(request->api->reader);
    pthread_mutex_unlock(&request->api->lock);
    return err == CR_OK;
}

json_t *cr_commit_time_json(struct cr_state_reader *reader, uint64_t commit)
{
    struct cr_commit_row row;
    if (!cr_state_reader_commit(reader, commit, &row)) return NULL;
    return json_integer((json_int_t)row.timestamp_ms);
}
