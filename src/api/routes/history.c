/* SPDX-License-Identifier: Apache-2.0 */
/* history.c: old versions of records. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/search.h"
#include "store/history/commit_set.h"

/* Whether this commit is damaged, and no peer has it. */
static bool is_lost(const struct cr_search *search, uint64_t commit)
{
    struct cr_history_stats stats;
    struct cr_commit_set intact;
    cr_history_stats(search->cursor.history, &stats);
    if (search->is_earlier || !stats.is_settled || commit > stats.lost) return false;
    cr_commit_set_of_history(search->cursor.history, commit, &intact);
    return cr_commit_set_find(&intact, commit).last < commit;
}

/* A GIVE keeps the value, which may be older than the log. */
static json_t *given_json(struct cr_search *search, const uint8_t *key, uint32_t key_bytes,
                          const struct cr_version *version)
{
    struct cr_written_record found;
    const bool has_value = cr_search_record(search, key, key_bytes, version, &found);
    if (!has_value && version->value_commit > search->floor &&
        !is_lost(search, version->value_commit))
        return NULL;
    return json_pack("{s:I, s:o*, s:o*, s:o, s:b, s:o, s:o*}", "version",
                     (json_int_t)version->commit, "timestamp_ms",
                     cr_search_time_json(search, version->commit), "value",
                     has_value ? cr_json_bytes(found.record.value, found.record.value_bytes) : NULL,
                     "owner", cr_json_id(&version->given_to), "given", true, "transaction",
                     cr_json_id(&version->given_by_tx), "writer",
                     has_value ? cr_search_writer_json(search, &found.writer) : NULL);
}

/* NULL: the version is pruned, or the log cannot be read there. */
static json_t *version_json(struct cr_search *search, const uint8_t *key, uint32_t key_bytes,
                            const struct cr_version *version)
{
    struct cr_write write;
    if (version->commit <= search->floor) return NULL;
    if (!cr_hash_is_zero(&version->given_to)) return given_json(search, key, key_bytes, version);
    if (!cr_search_write(search, key, key_bytes, version, &write)) return NULL;
    json_t *json = json_pack("{s:I, s:o*}", "version", (json_int_t)version->commit, "timestamp_ms",
                             cr_search_time_json(search, version->commit));
    if (version->deleted) {
        json_object_set_new(json, "deleted", json_true());
    } else {
        json_object_set_new(json, "value", cr_json_bytes(write.value.bytes, write.value.count));
        json_object_set_new(json, "owner", cr_json_id(&write.account));
    }
    json_object_set_new(json, "transaction", cr_json_id(&write.tx_id));
    if (search->needs_writers) json_object_set_new(json, "writer", cr_json_id(&write.account));
    return json;
}

/* A version that is not in the log is known while the state has it, but its transaction is not. */
static void add_if_current(struct cr_search *search, const uint8_t *key, uint32_t key_bytes,
                           const struct cr_version *version)
{
    struct cr_written_record found;
    if (!cr_search_current(search, key, key_bytes, version, &found)) return;
    const struct cr_record record = found.record;
    cr_paging_add(search->request->paging,
                  json_pack("{s:I, s:o*, s:o, s:o, s:o*}", "version", (json_int_t)record.version,
                            "timestamp_ms", cr_search_time_json(search, record.version), "value",
                            cr_json_bytes(record.value, record.value_bytes), "owner",
                            cr_json_id(&record.owner), "writer",
                            cr_search_writer_json(search, &found.writer)));
}

/* ---- GET /v1/history/{key} ---- */

struct page {
    struct cr_state_value key;
    uint64_t before; /* the list continues before this commit */
    json_t *gap;     /* at which the list has ended; NULL: none */
};

/* The last version up to the floor of the main index is certain. So if that version is before a
 * gap, the gap has not written the record, and the list goes on. */
static enum cr_err find_version(struct cr_search *search, const struct page *page,
                                struct cr_version *out)
{
    const struct cr_state_value key = page->key;
    const enum cr_err err =
        cr_index_version(search->index, key.bytes, key.count, page->before - 1, out);
    if (err != CR_OK || out->commit > search->floor || search->is_earlier) return err;
    if (!cr_search_move_to(search, out->commit)) return CR_OK;
    return cr_index_version(search->index, key.bytes, key.count, out->commit, out);
}

/* The gap that ends with the floor, if the record has versions before it. */
static json_t *find_gap(struct cr_search *search, struct cr_state_value key)
{
    struct cr_version version;
    uint64_t first;
    struct cr_index_search *earlier = cr_search_before_gap(search, &first);
    const bool has_more =
        earlier != NULL &&
        cr_index_version(earlier, key.bytes, key.count, first - 1, &version) != CR_ERR_NOT_FOUND;
    cr_index_end(earlier);
    return has_more ? cr_gap_json(first, search->floor, "") : NULL;
}

/* CR_OK: more may follow. CR_ERR_NOT_FOUND: the list has ended. CR_ERR_UNAVAILABLE: a version
 * cannot be read now. */
static enum cr_err fill_page(struct cr_search *search, struct page *page)
{
    const struct cr_state_value key = page->key;
    struct cr_version version;
    for (;;) {
        const enum cr_err err = find_version(search, page, &version);
        if (err == CR_ERR_NOT_FOUND) page->gap = find_gap(search, key);
        if (err != CR_OK) return err;
        json_t *item = version_json(search, key.bytes, key.count, &version);
        if (item == NULL) break;
        page->before = version.commit;
        cr_paging_add(search->request->paging, item);
        if (!cr_paging_step(search->request->paging)) return CR_OK;
    }
    if (version.commit <= search->floor) {
        page->gap = find_gap(search, key);
    } else if (is_lost(search, version.commit)) {
        page->gap = cr_gap_json(version.commit, version.commit, "");
        search->floor = version.commit;
    } else {
        return CR_ERR_UNAVAILABLE;
    }
    if (!search->is_earlier) add_if_current(search, key.bytes, key.count, &version);
    return CR_ERR_NOT_FOUND;
}

static enum cr_served answer_versions(struct cr_search *search, struct cr_state_value key,
                                      uint64_t newest)
{
    if (newest < search->floor && !cr_search_move_to(search, newest) &&
        !cr_search_move_to(search, newest + 1))
        return cr_search_pruned(search, search->floor);
    struct page page = {.key = key, .before = newest + 1};
    const enum cr_err err = fill_page(search, &page);
    if (err != CR_OK && err != CR_ERR_NOT_FOUND)
        return err == CR_ERR_UNAVAILABLE ? cr_answer_unreadable(search->request) : CR_NOT_SERVED;
    if (cr_paging_yield(search->request, &page.before)) return CR_SERVED;
    if (search->request->paging->count == 0 && newest == search->newest) {
        if (search->floor > 0) return cr_answer_gap(search->request, search->floor + 1, page.gap);
        return cr_answer_missing(search->request, "no-such-key",
                                 "there was never a record under this key");
    }
    json_t *next = err == CR_OK ? json_sprintf("%" PRIu64, page.before) : NULL;
    return cr_search_answer(search, "versions",
                            json_pack("{s:o, s:[], s:o*, s:o*}", "key",
                                      cr_json_bytes(key.bytes, key.count), "versions", "next", next,
                                      "gap", page.gap));
}

enum cr_served cr_serve_history(struct cr_request *request)
{
    struct cr_state_value key;
    struct cr_param params[] = {
        {.name = "limit"}, {.name = "cursor"}, {.name = "key"}, {.name = "hashes"}};
    uint64_t limit, cursor = INT64_MAX, hashes = 0;
    enum cr_served result;
    if (!cr_param_key(request, "/v1/history/", &key))
        return cr_answer_malformed(request, CR_KEY_FORM);
    if (!cr_request_params(request, params, CR_COUNT_OF(params)) ||
        !cr_param_limit(&params[0], &limit))
        return cr_answer_malformed(request,
                                   "the parameters are 'limit', from 1 to 1000, and 'cursor'");
    if (params[3].text && !cr_param_number(params[3].text, params[3].count, 1, &hashes))
        return cr_answer_malformed(request, "'hashes' is 0 or 1");
    if (params[1].text != NULL &&
        (!cr_param_number(params[1].text, params[1].count, INT64_MAX, &cursor) || cursor == 0))
        return cr_answer_malformed(request, "'cursor' is not the 'next' of an answer");
    if (params[1].text && !request->moment.has_at && !cr_moment_await(request, cursor, &result))
        return result;
    if (!cr_paging_begin(request, limit, &cursor, sizeof cursor)) return CR_NOT_SERVED;
    request->paging->hashes_values = hashes == 1;
    struct cr_search *search = cr_search_open(request, &result);
    if (!search) return result;
    result = answer_versions(search, key, cr_min(cursor - 1, search->newest));
    cr_search_close(search);
    return result;
}
