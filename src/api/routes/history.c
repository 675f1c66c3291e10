/* SPDX-License-Identifier: Apache-2.0 */
/* history.c: old versions of records. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/search.h"

/* A GIVE keeps the value, which may be older than the log. */
static json_t *given_json(struct cr_search *search, const uint8_t *key, uint32_t key_bytes,
                          const struct cr_version *version)
{
    struct cr_write write;
    const bool has_value = cr_search_write(search, key, key_bytes, version, &write);
    if (!has_value && version->value_commit > search->floor) return NULL;
    return json_pack("{s:I, s:o*, s:o*, s:o, s:b, s:o}", "version", (json_int_t)version->commit,
                     "timestamp_ms", cr_search_time_json(search, version->commit), "value",
                     has_value ? cr_json_bytes(write.value.bytes, write.value.count) : NULL,
                     "owner", cr_json_id(&version->given_to), "given", true, "transaction",
                     cr_json_id(&version->given_by_tx));
}

/* NULL: the version is pruned, or the log cannot be read there. */
static json_t *version_json(struct cr_search *search, const uint8_t *key, uint32_t key_bytes,
                            const struct cr_version *version)
{
    struct cr_write write;
    if (!cr_hash_is_zero(&version->given_to) && version->commit > search->floor)
        return given_json(search, key, key_bytes, version);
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
    return json;
}

/* A version that is not in the log is known while the state has it, but its transaction is not. */
static void add_if_current(struct cr_search *search, const uint8_t *key, uint32_t key_bytes,
                           const struct cr_version *version, json_t *list)
{
    struct cr_record record;
    if (!cr_search_current(search, key, key_bytes, version, &record)) return;
    json_array_append_new(list,
                          json_pack("{s:I, s:o*, s:o, s:o}", "version", (json_int_t)record.version,
                                    "timestamp_ms", cr_search_time_json(search, record.version),
                                    "value", cr_json_bytes(record.value, record.value_bytes),
                                    "owner", cr_json_id(&record.owner)));
}

/* ---- GET /v1/history/{key} ---- */

static enum cr_served answer_versions(struct cr_search *search, const uint8_t *key,
                                      uint32_t key_bytes, uint64_t newest, uint64_t limit)
{
    if (newest < search->floor) return cr_answer_pruned(search->request, search->floor + 1);
    json_t *list = json_array();
    struct cr_version version = {.commit = newest + 1};
    bool more = true;
    enum cr_err err = CR_OK;
    for (uint64_t i = 0; more && i < limit && version.commit > 0; i++) {
        err = cr_index_version(search->index, key, key_bytes, version.commit - 1, &version);
        if (err != CR_OK) break;
        json_t *item = version_json(search, key, key_bytes, &version);
        if (!item && version.commit <= search->floor) {
            add_if_current(search, key, key_bytes, &version, list);
            err = CR_ERR_NOT_FOUND;
            break;
        }
        if (!item) {
            json_decref(list);
            return cr_answer_unreadable(search->request);
        }
        more = cr_search_add(search, list, item);
    }
    if (err != CR_OK && err != CR_ERR_NOT_FOUND) {
        json_decref(list);
        return CR_NOT_SERVED;
    }
    if (json_array_size(list) == 0 && newest == search->newest) {
        json_decref(list);
        if (search->floor > 0) return cr_answer_pruned(search->request, search->floor + 1);
        return cr_answer_missing(search->request, "no-such-key",
                                 "there was never a record under this key");
    }
    json_t *json = json_pack("{s:o, s:o}", "key", cr_json_bytes(key, key_bytes), "versions", list);
    if (err == CR_OK) {
        char next[24];
        (void)snprintf(next, sizeof next, "%" PRIu64, version.commit);
        json_object_set_new(json, "next", json_string(next));
    }
    return cr_search_answer(search, json);
}

enum cr_served cr_serve_history(struct cr_request *request)
{
    struct cr_state_value key;
    struct cr_param params[] = {{.name = "limit"}, {.name = "cursor"}, {.name = "key"}};
    uint64_t limit, cursor = INT64_MAX;
    enum cr_served result;
    if (!cr_param_key(request, "/v1/history/", &key))
        return cr_answer_malformed(request, CR_KEY_FORM);
    if (!cr_request_params(request, params, CR_COUNT_OF(params)) ||
        !cr_param_limit(&params[0], &limit))
        return cr_answer_malformed(request,
                                   "the parameters are 'limit', from 1 to 1000, and 'cursor'");
    if (params[1].text != NULL &&
        (!cr_param_number(params[1].text, params[1].count, INT64_MAX, &cursor) || cursor == 0))
        return cr_answer_malformed(request, "'cursor' is not the 'next' of an answer");
    struct cr_search *search = cr_search_open(request, &result);
    if (!search) return result;
    const uint64_t newest = params[1].text != NULL ? cursor - 1 : search->newest;
    if (params[1].text != NULL && cursor > search->newest)
        result = cr_search_too_early(search, cursor); /* this node may miss earlier versions */
    else
        result = answer_versions(search, key.bytes, key.count, newest, limit);
    cr_search_close(search);
    return result;
}
