/* SPDX-License-Identifier: Apache-2.0 */
#include "api/paging.h"

#include <stdlib.h>
#include <string.h>

#include "crypto/sha256.h"
#include "os/clock.h"

bool cr_paging_begin(struct cr_request *request, uint64_t limit, void *cursor, size_t cursor_bytes)
{
    struct cr_paging *paging = request->paging;
    if (paging) {
        CR_ASSERT(paging->cursor_bytes == cursor_bytes);
        memcpy(cursor, paging->cursor, cursor_bytes);
        cr_moment_show(request, paging->commit);
    } else {
        paging = request->paging = malloc(sizeof *paging + cursor_bytes);
        if (!paging) return false;
        *paging = (struct cr_paging){
            .limit = limit, .end_us = cr_now_us() + CR_PAGE_US_MAX, .cursor_bytes = cursor_bytes};
    }
    cr_paging_begin_turn(paging);
    return true;
}

void cr_paging_free(struct cr_request *request)
{
    if (request->paging) free(request->paging->text);
    free(request->paging);
    request->paging = NULL;
}

void cr_paging_begin_turn(struct cr_paging *paging)
{
    paging->turn_end_us = cr_now_us() + CR_TURN_US;
    paging->steps = 0;
    paging->is_paused = false;
}

static int append_text(const char *text, size_t count, void *context)
{
    struct cr_paging *paging = context;
    const size_t bytes = paging->bytes + count;
    if (bytes >= paging->bytes_max) {
        const size_t max = bytes + bytes / 4 + 4096;
        char *grown = realloc(paging->text, max);
        paging->has_failed |= !grown;
        if (!grown) return -1;
        paging->text = grown;
        paging->bytes_max = max;
    }
    memcpy(paging->text + paging->bytes, text, count);
    paging->text[bytes] = 0;
    paging->bytes = bytes;
    return 0;
}

static void hash_value(json_t *item)
{
    uint8_t value[CR_STATE_VALUE_BYTES_MAX];
    size_t count;
    if (!cr_json_read_bytes(json_object_get(item, "value"), value, sizeof value, &count)) return;
    const struct cr_hash hash = cr_sha256(value, count);
    if (json_object_set_new(item, "value_sha256", cr_json_id(&hash)) == 0)
        json_object_del(item, "value");
}

void cr_paging_add(struct cr_paging *paging, json_t *item)
{
    if (paging->hashes_values) hash_value(item);
    if (paging->count++ > 0) (void)append_text(",", 1, paging);
    if (json_dump_callback(item, append_text, paging, JSON_COMPACT) != 0) paging->has_failed = true;
    json_decref(item);
}

bool cr_paging_is_full(const struct cr_paging *paging)
{
    return paging->count >= paging->limit || paging->bytes >= CR_BODY_BYTES_MAX;
}

bool cr_paging_step(struct cr_paging *paging)
{
    if (cr_paging_is_full(paging) || paging->skipped >= CR_PAGE_SKIPPED_MAX) return false;
    paging->is_paused = ++paging->steps >= CR_TURN_STEPS_MIN && cr_now_us() >= paging->turn_end_us;
    return !paging->is_paused;
}

bool cr_paging_yield(struct cr_request *request, const void *cursor)
{
    struct cr_paging *paging = request->paging;
    paging->has_failed |= cr_answer_is_spoiled();
    if (!paging->is_paused || paging->has_failed || cr_now_us() >= paging->end_us ||
        request->transport->has_left(request))
        return false;
    memcpy(paging->cursor, cursor, paging->cursor_bytes);
    paging->commit = request->moment.commit;
    (void)cr_request_yield(request);
    return true;
}

/* No string of the frame can be taken for the list, because quotes in strings are escaped. */
static struct cr_answer insert_items(const struct cr_paging *paging, const char *name,
                                     const char *frame)
{
    char opening[32], *body;
    const int opening_bytes = snprintf(opening, sizeof opening, "\"%s\":[", name);
    const char *list = strstr(frame, opening);
    CR_ASSERT(list != NULL);
    const char *rest = list + opening_bytes;
    const int count = asprintf(&body, "%.*s%s%s\n", (int)(rest - frame), frame,
                               paging->text ? paging->text : "", rest);
    if (count < 0) return (struct cr_answer){0};
    return (struct cr_answer){.status = CR_HTTP_OK, .body = body, .body_count = (size_t)count};
}

enum cr_served cr_paging_answer(struct cr_request *request, const char *name, json_t *frame)
{
    struct cr_answer answer = {0};
    char *text = json_dumps(frame, JSON_COMPACT);
    if (!cr_answer_is_spoiled() && text && !request->paging->has_failed)
        answer = insert_items(request->paging, name, text);
    free(text);
    json_decref(frame);
    cr_paging_free(request);
    return cr_answer_with(request, &answer, "application/json");
}
