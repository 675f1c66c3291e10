/* SPDX-License-Identifier: Apache-2.0 */
/* records.c: records by prefix, owner and writer, and records as they were after a commit. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/search.h"
#include "crypto/sha256.h"

/* ---- GET /v1/state ---- */

/* A list cursor, encoded as "COMMIT.KEY.PREFIX.OWNER[.WRITER]" with hexadecimal bytes. It holds the
 * commit so that all pages show the same state. */
struct list {
    uint64_t commit;
    struct cr_index_key key, prefix; /* the next key; what all keys begin with */
    bool has_cursor, has_owner, has_writer, without_values;
    struct cr_hash owner, writer;
    uint64_t hashes;
    struct cr_hash known;  /* the SHA-256 of records that the client has; or zero */
    bool is_writer_pruned; /* that of the next key, so the filter cannot go on */
};

enum {
    CURSOR_BYTES = 24 + 4 * (CR_STATE_KEY_BYTES_MAX + 1) + 4 * CR_HASH_BYTES + 5,
    OTHER_WRITER_WEIGHT = CR_PAGE_SKIPPED_MAX / 10000, /* a page reads at most 10,000 in vain */
};

static json_t *cursor_json(const struct list *list)
{
    char text[CURSOR_BYTES];
    size_t at = (size_t)snprintf(text, sizeof text, "%" PRIu64 ".", list->commit);
    cr_hex_encode(list->key.bytes, list->key.count, text + at);
    at += (size_t)2 * list->key.count;
    text[at++] = '.';
    cr_hex_encode(list->prefix.bytes, list->prefix.count, text + at);
    at += (size_t)2 * list->prefix.count;
    text[at++] = '.';
    text[at] = 0;
    if (list->has_owner) cr_hex_encode(list->owner.bytes, CR_HASH_BYTES, text + at);
    if (list->has_writer) {
        at = strlen(text);
        text[at++] = '.';
        cr_hex_encode(list->writer.bytes, CR_HASH_BYTES, text + at);
    }
    return json_string(text);
}

static bool take_key(const char **text, size_t *count, size_t most, struct cr_index_key *out)
{
    const char *part;
    size_t part_count;
    if (!cr_param_part(text, count, &part, &part_count) || part_count > 2 * most) return false;
    out->count = (uint32_t)part_count / 2;
    return cr_hex_decode(part, part_count, out->bytes, out->count) == CR_OK;
}

static bool read_owner(const char *text, size_t count, struct list *out)
{
    out->has_owner = true;
    return cr_hex_decode(text, count, out->owner.bytes, CR_HASH_BYTES) == CR_OK;
}

static bool read_writer(const char *text, size_t count, struct list *out)
{
    out->has_writer = true;
    return cr_hex_decode(text, count, out->writer.bytes, CR_HASH_BYTES) == CR_OK;
}

/* The end of a cursor. */
static bool read_accounts(const char *text, size_t count, struct list *out)
{
    const char *dot = memchr(text, '.', count);
    const size_t owner_count = dot ? (size_t)(dot - text) : count;
    return (owner_count == 0 || read_owner(text, owner_count, out)) &&
           (dot == NULL || read_writer(dot + 1, count - owner_count - 1, out));
}

static bool read_cursor(const char *text, size_t count, struct list *out)
{
    const char *number;
    size_t number_count;
    return cr_param_part(&text, &count, &number, &number_count) &&
           cr_param_number(number, number_count, INT64_MAX, &out->commit) &&
           take_key(&text, &count, CR_STATE_KEY_BYTES_MAX + 1, &out->key) &&
           take_key(&text, &count, CR_STATE_KEY_BYTES_MAX, &out->prefix) &&
           read_accounts(text, count, out);
}

/* False: the request is malformed. */
static bool read_list(struct cr_request *request, struct list *out, uint64_t *limit)
{
    struct cr_param params[] = {{.name = "limit"},  {.name = "cursor"}, {.name = "prefix"},
                                {.name = "owner"},  {.name = "values"}, {.name = "hashes"},
                                {.name = "writer"}, {.name = "known"}};
    uint64_t values = 1;
    const struct cr_param *cursor = &params[1], *prefix = &params[2], *owner = &params[3];
    const struct cr_param *writer = &params[6], *known = &params[7];
    if (!cr_request_params(request, params, CR_COUNT_OF(params)) ||
        !cr_param_limit(&params[0], limit))
        return false;
    if (params[4].text && !cr_param_number(params[4].text, params[4].count, 1, &values))
        return false;
    if (params[5].text && !cr_param_number(params[5].text, params[5].count, 1, &out->hashes))
        return false;
    if (known->text &&
        cr_hex_decode(known->text, known->count, out->known.bytes, CR_HASH_BYTES) != CR_OK)
        return false;
    out->without_values = values == 0;
    out->has_cursor = cursor->text != NULL;
    if (out->has_cursor) {
        return prefix->text == NULL && owner->text == NULL && writer->text == NULL &&
               !request->moment.has_at && read_cursor(cursor->text, cursor->count, out);
    }
    if (prefix->text != NULL) {
        if (prefix->count > CR_STATE_KEY_BYTES_MAX) return false;
        memcpy(out->prefix.bytes, prefix->text, prefix->count);
        out->prefix.count = (uint32_t)prefix->count;
    }
    out->key = out->prefix;
    if (writer->text != NULL && !read_writer(writer->text, writer->count, out)) return false;
    return owner->text == NULL || read_owner(owner->text, owner->count, out);
}

static json_t *record_json(struct cr_search *search, const struct cr_index_key *key,
                           const struct cr_written_record *found)
{
    const struct cr_record *record = &found->record;
    return json_pack("{s:o, s:o, s:o, s:I, s:o*, s:o*}", "key",
                     cr_json_bytes(key->bytes, key->count), "value",
                     cr_json_bytes(record->value, record->value_bytes), "owner",
                     cr_json_id(&record->owner), "version", (json_int_t)record->version,
                     "timestamp_ms", cr_search_time_json(search, record->version), "writer",
                     cr_search_writer_json(search, &found->writer));
}

/* Adds the record unless another account has written it. False: the node cannot read it, or cannot
 * tell whether it passes the filter. */
static bool add_record(struct cr_search *search, struct list *list,
                       const struct cr_version *version)
{
    struct cr_paging *paging = search->request->paging;
    const struct cr_index_key *key = &list->key;
    struct cr_written_record found;
    const bool is_found = cr_search_record(search, key->bytes, key->count, version, &found);
    const bool is_pruned = version->value_commit <= search->floor;
    if (list->has_writer && (!is_found || cr_hash_is_zero(&found.writer))) {
        list->is_writer_pruned = is_pruned;
        return false;
    }
    if (!is_found && !is_pruned) return false;
    if (list->has_writer && !cr_hash_equal(&found.writer, &list->writer)) {
        paging->skipped += OTHER_WRITER_WEIGHT;
        return true;
    }
    /* Mark a pruned value and go on: after a 410 the client would start again. */
    json_t *item = is_found
                       ? record_json(search, key, &found)
                       : json_pack("{s:o, s:I, s:b}", "key", cr_json_bytes(key->bytes, key->count),
                                   "version", (json_int_t)version->commit, "pruned", true);
    if (!item) return false;
    if (list->without_values) json_object_del(item, "value");
    cr_paging_add(paging, item);
    return true;
}

static enum cr_served refuse_unknown_writer(struct cr_search *search)
{
    const struct cr_problem problem = {.status = CR_HTTP_GONE,
                                       .label = "pruned",
                                       .title = "Not kept at this node",
                                       .outcome = "unknown",
                                       .first_commit = search->first_commit};
    return cr_answer_problem(
        search->request, &problem,
        "this node does not know the writer of a record in this list; ask a node that has "
        "more history, or list without the filter to see which record it is");
}

static bool has_prefix(const struct list *list)
{
    return list->key.count >= list->prefix.count &&
           memcmp(list->key.bytes, list->prefix.bytes, list->prefix.count) == 0;
}

/* CR_ERR_NOT_FOUND: the list is complete. CR_ERR_UNAVAILABLE: see add_record.
 * Keys without a record do not end a page: their number depends on later commits, and on the merges
 * of the index. */
static enum cr_err find_records(struct cr_search *search, struct list *list)
{
    struct cr_paging *paging = search->request->paging;
    do {
        struct cr_version version;
        const enum cr_err err =
            cr_index_next_record(search->index, list->has_owner ? &list->owner : NULL, &list->key,
                                 list->commit, &version);
        if (err != CR_OK) return err;
        if (!has_prefix(list)) return CR_ERR_NOT_FOUND;
        if (version.commit > 0 && !version.deleted && !add_record(search, list, &version))
            return CR_ERR_UNAVAILABLE;
        cr_index_key_succeed(&list->key);
    } while (cr_paging_step(paging));
    return CR_OK;
}

/* Empties the page if the client has these very records. */
static bool drop_known(struct cr_paging *paging, const struct cr_hash *known)
{
    if (paging->text == NULL || cr_hash_is_zero(known)) return false;
    const struct cr_hash hash = cr_sha256((const uint8_t *)paging->text, paging->bytes);
    if (!cr_hash_equal(&hash, known)) return false;
    paging->text[0] = 0;
    paging->bytes = 0;
    return true;
}

static enum cr_served answer_list(struct cr_search *search, struct list *list)
{
    list->commit = search->newest;
    search->needs_writers |= list->has_writer;
    if (list->commit < search->floor) (void)cr_search_move_to(search, list->commit);
    if (list->commit < search->complete_from)
        return cr_search_pruned(search, search->complete_from);
    const enum cr_err err = find_records(search, list);
    if (list->is_writer_pruned) return refuse_unknown_writer(search);
    if (err != CR_OK && err != CR_ERR_NOT_FOUND)
        return err == CR_ERR_UNAVAILABLE ? cr_answer_unreadable(search->request) : CR_NOT_SERVED;
    if (cr_paging_yield(search->request, &list->key)) return CR_SERVED;
    const bool is_known = drop_known(search->request->paging, &list->known);
    return cr_paging_answer(search->request, "records",
                            json_pack("{s:I, s:[], s:o*, s:o*}", "commit_index",
                                      (json_int_t)list->commit, "records", "next",
                                      err == CR_OK ? cursor_json(list) : NULL, "known",
                                      is_known ? json_true() : NULL));
}

enum cr_served cr_serve_list(struct cr_request *request)
{
    struct list list = {0};
    uint64_t limit;
    enum cr_served result;
    if (!read_list(request, &list, &limit)) {
        return cr_answer_malformed(
            request,
            "the parameters are 'prefix', 'owner' and 'writer' (account ids), 'at' (a commit) and "
            "'limit', from 1 to 1000; or 'cursor', which is the 'next' of an answer, and 'limit'. "
            "Both may have 'values=0' or 'hashes=1', and 'known' (a SHA-256)");
    }
    if (!cr_moment_await(request, list.commit, &result)) return result;
    if (list.has_cursor) cr_moment_show(request, list.commit);
    if (!cr_paging_begin(request, limit, &list.key, sizeof list.key)) return CR_NOT_SERVED;
    request->paging->hashes_values = list.hashes == 1;
    struct cr_search *search = cr_search_open(request, &result);
    if (!search) return result;
    result = answer_list(search, &list);
    cr_search_close(search);
    return result;
}

/* ---- GET /v1/state/{key}?at=N ---- */

static enum cr_served answer_record(struct cr_search *search, const struct cr_index_key *key,
                                    uint64_t commit)
{
    struct cr_version version = {0};
    if (commit < search->floor && !cr_search_move_to(search, commit))
        return cr_search_pruned(search, search->floor);
    const enum cr_err err =
        cr_index_version(search->index, key->bytes, key->count, commit, &version);
    if (err != CR_OK && err != CR_ERR_NOT_FOUND) return CR_NOT_SERVED;
    if (search->is_earlier && err == CR_OK && version.commit <= search->floor)
        return cr_search_pruned(search, search->floor); /* a gap may have replaced it */
    if (err == CR_ERR_NOT_FOUND && commit < search->complete_from)
        return cr_search_pruned(search, search->complete_from);
    if (err == CR_ERR_NOT_FOUND || version.deleted) return cr_answer_no_record(search->request);
    struct cr_written_record found;
    const bool is_found = cr_search_record(search, key->bytes, key->count, &version, &found);
    if (!is_found && version.value_commit <= search->floor)
        return cr_search_pruned(search, search->floor);
    if (!is_found) return cr_answer_unreadable(search->request);
    json_t *json = record_json(search, key, &found);
    json_object_set_new(json, "at", json_integer((json_int_t)commit));
    return cr_answer_json(search->request, CR_HTTP_OK, json);
}

enum cr_served cr_serve_record_at(struct cr_request *request, const uint8_t *key,
                                  uint32_t key_bytes, uint64_t commit)
{
    struct cr_index_key copy = {.count = key_bytes};
    enum cr_served result;
    struct cr_search *search = cr_search_open(request, &result);
    if (!search) return result;
    memcpy(copy.bytes, key, key_bytes);
    result = answer_record(search, &copy, commit);
    cr_search_close(search);
    return result;
}

/* With `time` a client compares nodes, and its user has asked about the present. */
enum cr_served cr_answer_no_record(struct cr_request *request)
{
    const bool is_past =
        request->moment.has_at && !cr_request_find(request, CR_PARAMETERS, "time").value;
    return cr_answer_missing(request, "no-such-key",
                             is_past ? "there was no record under this key after that commit"
                                     : "there is no record under this key");
}
