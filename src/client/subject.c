/* SPDX-License-Identifier: Apache-2.0 */
#include "client/subject.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/answers.h"
#include "http/target.h"
#include "receipt/receipt.h"

/* The first row that fits a path counts. */
static const struct cr_read_route {
    const char *start, *end; /* of the path, around the name. After a last slash, `end` goes on */
    enum { NO_NAME, KEY, ID } name;
    /* DATED is comparable but for the commit that it names, and estimates of times. */
    enum { PROOF, RECEIPT, MODULE, COMPARABLE, DATED, VARYING } answer;
    const char *names, *has; /* members of a success: with the name, and any other; or NULL */
} routes[] = {
    {"/v1/state", "", NO_NAME, COMPARABLE, NULL, "records"},
    {"/v1/state/", "", KEY, COMPARABLE, "key", "value"},
    {"/v1/history/", "", KEY, COMPARABLE, "key", "versions"},
    {"/v1/prefixes/", "", KEY, COMPARABLE, NULL, "owner"},
    {"/v1/proofs/", "", KEY, PROOF, NULL, "proof"},
    {"/v1/receipts/", "", KEY, RECEIPT, NULL, NULL},
    {"/v1/accounts/", "", ID, COMPARABLE, "id", "balance"},
    {"/v1/accounts/", "/transactions", ID, COMPARABLE, NULL, "transactions"},
    {"/v1/accounts/", "/receipt", ID, RECEIPT, NULL, NULL},
    {"/v1/transactions/", "", ID, COMPARABLE, "id", "state"},
    {"/v1/transactions/", "/contents", ID, COMPARABLE, "id", "state"},
    {"/v1/transactions/", "/receipt", ID, RECEIPT, NULL, NULL},
    {"/v1/proposals", "", NO_NAME, COMPARABLE, NULL, "proposals"},
    {"/v1/proposals/", "", ID, COMPARABLE, "id", "state"},
    {"/v1/contracts", "", NO_NAME, DATED, NULL, "contracts"},
    {"/v1/contracts/", "", ID, DATED, "id", "code"},
    {"/v1/contracts/", "/query/", ID, DATED, NULL, "result"},
    {"/v1/code/", "", ID, MODULE, NULL, NULL},
    {"/v1/validators", "", NO_NAME, VARYING, NULL, "validators"},
    {"/v1/offences", "", NO_NAME, VARYING, NULL, "offences"},
    {"/v1/commits", "", NO_NAME, VARYING, NULL, "commits"},
    {"/v1/settings", "", NO_NAME, VARYING, NULL, "settings"},
    {"/v1/transactions/query", "", NO_NAME, VARYING, NULL, NULL},
};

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

static bool take_name(const struct cr_read_route *route, const struct cr_http_target *target,
                      struct cr_subject *out)
{
    const size_t start = strlen(route->start), end = strlen(route->end);
    const char *slash = memrchr(target->path, '/', target->path_count);
    const bool goes_on = slash && end > 0 && route->end[end - 1] == '/';
    const size_t path_count = goes_on ? (size_t)(slash + 1 - target->path) : target->path_count;
    if (path_count < start + end || memcmp(target->path, route->start, start) != 0 ||
        memcmp(target->path + path_count - end, route->end, end) != 0)
        return false;
    const struct cr_pair *given = route->name == KEY ? find_parameter(target, "key") : NULL;
    const char *name = given ? given->value : target->path + start;
    const size_t count = given ? given->value_count : path_count - start - end;
    if (route->name == NO_NAME) return count == 0;
    out->count = route->name == ID ? CR_HASH_BYTES : count;
    if (route->name == ID) return cr_hex_decode(name, count, out->name, CR_HASH_BYTES) == CR_OK;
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
    *out = (struct cr_subject){0};
    out->is_of_node = strncmp(target->path, "/v1/", 4) != 0 ||
                      strncmp(target->path, "/v1/node/", 9) == 0 ||
                      strcmp(target->path, "/v1/status") == 0;
    for (size_t i = 0; i < CR_COUNT_OF(routes) && !out->route; i++)
        if (take_name(&routes[i], target, out)) out->route = &routes[i];
    free(target);
    return true;
}

/* The key also stays in the path where that is harmless: version 0.3.0 knows no parameter. */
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

bool cr_subject_varies(const struct cr_subject *subject)
{
    return subject->route && subject->route->answer == VARYING;
}

bool cr_subject_is_comparable(const struct cr_subject *subject)
{
    return subject->route &&
           (subject->route->answer == COMPARABLE || subject->route->answer == DATED);
}

bool cr_subject_is_list(const struct cr_subject *subject)
{
    return subject->route && strcmp(subject->route->start, "/v1/state") == 0;
}

static bool is_name(const struct cr_subject *subject, const void *bytes, size_t count)
{
    return count == subject->count && memcmp(bytes, subject->name, count) == 0;
}

static bool is_named(const struct cr_subject *subject, const json_t *name)
{
    const json_t *hex = subject->route->name == ID ? name : json_object_get(name, "hex");
    uint8_t bytes[sizeof subject->name];
    if (!hex) return is_name(subject, json_string_value(name), json_string_length(name));
    return cr_json_read_hex(hex, bytes, subject->count) && is_name(subject, bytes, subject->count);
}

static bool is_proven(const struct cr_subject *subject, const struct cr_receipt *r)
{
    if (strcmp(subject->route->start, "/v1/transactions/") == 0)
        return r->kind == CR_TREE_OF_LOG && is_name(subject, r->leaf.id.bytes, CR_HASH_BYTES);
    if (subject->route->name == ID)
        return r->has_balance && is_name(subject, r->account.bytes, CR_HASH_BYTES);
    return r->kind == CR_TREE_OF_STATE && !r->has_balance &&
           is_name(subject, r->key.bytes, r->key.count);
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

bool cr_subject_check(const struct cr_subject *subject, const struct cr_credentials *known,
                      const struct cr_pool_reply *reply, const json_t *json,
                      char why[CR_JSON_WHY_BYTES])
{
    const struct cr_read_route *route = subject->route;
    if (!route) return true;
    if (route->answer == RECEIPT) return check_receipt(subject, &known->trust, reply, why);
    if (route->answer == MODULE) {
        const struct cr_hash hash = cr_hash_of(reply->body ? reply->body : "", reply->body_bytes);
        return is_name(subject, hash.bytes, CR_HASH_BYTES) ||
               cr_json_refuse(why, "its module has another hash");
    }
    if (!route->has) return true; /* it is not JSON */
    return (json_object_get(json, route->has) &&
            (!route->names || is_named(subject, json_object_get(json, route->names)))) ||
           cr_json_refuse(why, "its answer is about something else");
}

static void remove_dates(json_t *answer)
{
    json_object_del(answer, "commit_index");
    json_object_del(json_object_get(answer, "upgrade"), "from_ms");
    json_object_del(json_object_get(answer, "upgrade"), "until_ms");
}

static json_t *without_dates(const json_t *answer)
{
    json_t *copy = json_deep_copy(answer);
    const json_t *contracts = json_object_get(copy, "contracts");
    remove_dates(copy);
    for (size_t i = 0; i < json_array_size(contracts); i++)
        remove_dates(json_array_get(contracts, i));
    return copy;
}

/* A page of records names its commit, also at the beginning of `next`. */
static json_t *without_progress(const struct cr_subject *subject, json_t *answer)
{
    const char *next = cr_client_text(answer, "next");
    char commit[24];
    if (json_object_get(answer, "type")) return json_incref(json_object_get(answer, "type"));
    if (subject->route->answer == DATED) return without_dates(answer);
    if (!json_object_get(answer, "records") || subject->route->name != NO_NAME)
        return json_incref(answer);
    const size_t count = (size_t)snprintf(commit, sizeof commit, "%" PRIu64 ".",
                                          cr_client_number(answer, "commit_index"));
    const bool is_same = strncmp(next, commit, count) == 0;
    return json_pack("[O,b,s]", json_object_get(answer, "records"), is_same,
                     is_same ? next + count : next);
}

bool cr_subject_same(const struct cr_subject *subject, json_t *a, json_t *b)
{
    json_t *left = without_progress(subject, a), *right = without_progress(subject, b);
    const bool is_same = json_equal(left, right);
    json_decref(left);
    json_decref(right);
    return is_same;
}
