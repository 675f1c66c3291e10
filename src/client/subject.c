/* SPDX-License-Identifier: Apache-2.0 */
#include "client/subject.h"

#include <stdlib.h>
#include <string.h>

#include "client/call.h"
#include "client/contents.h"
#include "http/target.h"
#include "receipt/receipt.h"

/* ---- the request ---- */

static const struct cr_pair *find_parameter(const struct cr_http_target *target, const char *name)
{
    for (uint32_t i = 0; i < target->parameters_count; i++) {
        const struct cr_pair *pair = &target->parameters[i];
        if (pair->value && strcmp(pair->name, name) == 0) return pair;
    }
    return NULL;
}

/* Proxies decode a path, and then resolve the steps "." and "..", or refuse a byte. */
static bool breaks_path(const uint8_t *key, size_t count)
{
    for (size_t at = 0, begin = 0; at <= count; at++) {
        if (at < count && (key[at] < ' ' || key[at] == '\\')) return true;
        if (at < count && key[at] != '/') continue;
        if (at > begin && at - begin <= 2 && memcmp(key + begin, "..", at - begin) == 0)
            return true;
        begin = at + 1;
    }
    return false;
}

static bool take_name(const struct cr_route *route, const struct cr_http_target *target,
                      struct cr_subject *out)
{
    const size_t start = strlen(route->start), end = strlen(route->end);
    const char *slash = memrchr(target->path, '/', target->path_count);
    const bool goes_on = slash && end > 0 && route->end[end - 1] == '/';
    const size_t path_count = goes_on ? (size_t)(slash + 1 - target->path) : target->path_count;
    if (path_count < start + end || memcmp(target->path, route->start, start) != 0 ||
        memcmp(target->path + path_count - end, route->end, end) != 0)
        return false;
    const struct cr_pair *given =
        route->name == CR_NAMED_KEY ? find_parameter(target, "key") : NULL;
    const char *name = given ? given->value : target->path + start;
    const size_t count = given ? given->value_count : path_count - start - end;
    if (route->name == CR_NAMED_NONE) return count == 0;
    if (route->name == CR_NAMED_WORD) return count > 0;
    out->count = route->name == CR_NAMED_ID ? CR_HASH_BYTES : count;
    if (route->name == CR_NAMED_ID)
        return cr_hex_decode(name, count, out->name, CR_HASH_BYTES) == CR_OK;
    if (count == 0 || count > sizeof out->name) return false;
    memcpy(out->name, name, count);
    out->needs_parameter = !given && (name[0] == '/' || memmem(name, count, "//", 2) ||
                                      memchr(name, ';', count) || breaks_path(out->name, count));
    return true;
}

bool cr_subject_of(const char *path, struct cr_subject *out)
{
    struct cr_http_target *target = cr_http_target_decode(path);
    if (!target) return false;
    *out = (struct cr_subject){.is_of_node = strncmp(target->path, "/v1/", 4) != 0};
    for (const struct cr_route *route = cr_routes; route->start && !out->route; route++) {
        if (!take_name(route, target, out)) continue;
        out->route = route;
        out->is_of_node = route->kind == CR_ROUTE_LOCAL;
        out->is_verifiable = route->kind == CR_ROUTE_RECEIPT || route->kind == CR_ROUTE_MODULE;
        out->is_comparable = route->kind == CR_ROUTE_COMPARED;
        out->own = route->own;
        out->shape = route->kind != CR_ROUTE_OUTCOMES ? route->shape : NULL;
    }
    out->is_list = cr_subject_is(out, "/v1/state", "");
    out->is_fixed =
        find_parameter(target, "at") || (out->is_list && find_parameter(target, "cursor"));
    const struct cr_pair *prefix = find_parameter(target, "prefix");
    if (prefix) {
        out->prefix.count = cr_min(prefix->value_count, sizeof out->prefix.bytes);
        memcpy(out->prefix.bytes, prefix->value, out->prefix.count);
    }
    free(target);
    return true;
}

/* The key also stays in the path where that is harmless: older nodes know no parameter. */
char *cr_subject_path(const struct cr_subject *subject, const char *path)
{
    char key[3 * sizeof subject->name + 4], *safe;
    if (!subject->needs_parameter) return strdup(path);
    const char *query = strchr(path, '?');
    CR_ASSERT(cr_http_escape((const char *)subject->name, subject->count, key, sizeof key));
    const int count = asprintf(&safe, "%s%s?key=%s%s%s", subject->route->start,
                               breaks_path(subject->name, subject->count) ? "" : key, key,
                               query ? "&" : "", query ? query + 1 : "");
    return count < 0 ? NULL : safe;
}

/* ---- the answer ---- */

bool cr_subject_is(const struct cr_subject *subject, const char *start, const char *end)
{
    const struct cr_route *route = subject->route;
    return route && strcmp(route->start, start) == 0 && strcmp(route->end, end) == 0;
}

static bool is_name(const struct cr_subject *subject, const void *bytes, size_t count)
{
    return count == subject->count && memcmp(bytes, subject->name, count) == 0;
}

static bool is_named(const struct cr_subject *subject, const json_t *name)
{
    const json_t *hex = subject->route->name == CR_NAMED_ID ? name : json_object_get(name, "hex");
    uint8_t bytes[sizeof subject->name];
    if (!hex) return is_name(subject, json_string_value(name), json_string_length(name));
    return cr_json_read_hex(hex, bytes, subject->count) && is_name(subject, bytes, subject->count);
}

static bool is_proven(const struct cr_subject *subject, const struct cr_receipt *r)
{
    if (strcmp(subject->route->start, "/v1/transactions/") == 0)
        return r->kind == CR_TREE_OF_LOG && is_name(subject, r->leaf.id.bytes, CR_HASH_BYTES);
    if (strcmp(subject->route->start, "/v1/contracts/") == 0)
        return r->has_contract && is_name(subject, r->account.bytes, CR_HASH_BYTES);
    if (subject->route->name == CR_NAMED_ID)
        return r->has_balance && is_name(subject, r->account.bytes, CR_HASH_BYTES);
    return cr_receipt_is_of_record(r) && is_name(subject, r->key.bytes, r->key.count);
}

static bool check_receipt(const struct cr_subject *subject, const struct cr_trust *trust,
                          const struct cr_pool_reply *reply, char why[CR_JSON_WHY_BYTES])
{
    struct cr_receipt *receipt = malloc(sizeof *receipt);
    if (!receipt) return cr_json_refuse(why, "out of memory");
    const bool is_valid = cr_receipt_read(receipt, reply->body, reply->body_bytes) &&
                          (!trust->chain || cr_receipt_check(receipt, trust) == CR_OK);
    const bool is_right = is_valid && is_proven(subject, receipt);
    (void)cr_json_refuse(why, "its receipt fails: %s",
                         is_valid ? "it is about something else" : receipt->why);
    free(receipt);
    return is_right;
}

static bool is_about_subject(const struct cr_subject *subject, const struct cr_trust *trust,
                             const struct cr_pool_reply *reply, const json_t *json,
                             char why[CR_JSON_WHY_BYTES])
{
    const struct cr_route *route = subject->route;
    if (route->kind == CR_ROUTE_RECEIPT) return check_receipt(subject, trust, reply, why);
    if (route->kind == CR_ROUTE_MODULE) {
        const struct cr_hash hash = cr_hash_of(reply->body ? reply->body : "", reply->body_bytes);
        return is_name(subject, hash.bytes, CR_HASH_BYTES) ||
               cr_json_refuse(why, "its module has another hash");
    }
    return !route->names || is_named(subject, json_object_get(json, route->names)) ||
           cr_json_refuse(why, "its answer is about something else");
}

static bool are_below(const json_t *records, const struct cr_record_key *prefix)
{
    struct cr_record_key key;
    for (size_t i = 0; i < json_array_size(records) && prefix->count > 0; i++) {
        const json_t *json = json_object_get(json_array_get(records, i), "key");
        if (!cr_json_read_bytes(json, key.bytes, sizeof key.bytes, &key.count) ||
            key.count < prefix->count || memcmp(key.bytes, prefix->bytes, prefix->count) != 0)
            return false;
    }
    return true;
}

static bool is_consistent(const struct cr_subject *subject, const struct cr_pool_reply *reply,
                          const json_t *json, char why[CR_JSON_WHY_BYTES])
{
    if (cr_subject_is(subject, "/v1/transactions/", "/contents") && !cr_contents_are_true(json))
        return cr_json_refuse(why, "it sends other contents than the id stands for");
    if (subject->is_list && !are_below(json_object_get(json, "records"), &subject->prefix))
        return cr_json_refuse(why, "it lists a key that does not begin with the prefix");
    if (strstr(subject->own, "commit_index") && json_object_get(json, "commit_index") &&
        reply->height.commit > 0 && cr_client_number(json, "commit_index") != reply->height.commit)
        return cr_json_refuse(why, "its commit_index is not the commit of its header");
    return true;
}

enum cr_err cr_subject_check(const struct cr_subject *subject, const struct cr_trust *trust,
                             struct cr_pool_reply *reply, json_t *json, char why[CR_JSON_WHY_BYTES])
{
    if (!subject->route) return CR_OK;
    if (!is_about_subject(subject, trust, reply, json, why)) return CR_ERR_MISMATCH;
    if (!is_consistent(subject, reply, json, why)) return CR_ERR_UNAVAILABLE;
    if (!cr_subject_is(subject, "/v1/proposals/", "") || !json_object_get(json, "transaction"))
        return CR_OK;
    if (!cr_contents_restore_proposal(json)) {
        (void)cr_json_refuse(why, "it has forged this proposal; ask another node");
        return CR_ERR_MISMATCH;
    }
    return cr_call_set_body(reply, json) || cr_json_refuse(why, "out of memory") ? CR_OK
                                                                                 : CR_ERR_FULL;
}
