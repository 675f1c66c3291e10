/* SPDX-License-Identifier: Apache-2.0 */
#include "client/older.h"

#include <stdlib.h>
#include <string.h>

#include "ledger/quote.h"
#include "wire/features.h"

const char *cr_older_refusal(const char *addition, const char *what, char out[CR_WHY_BYTES])
{
    const struct cr_addition *row = cr_additions;
    while (row->name && strcmp(row->name, addition) != 0)
        row++;
    CR_ASSERT(row->name != NULL);
    (void)snprintf(out, CR_WHY_BYTES, "%s needs nodes newer than %s", what, row->last_without);
    return out;
}

/* ---- recognising an older node ---- */

bool cr_older_refuses_parameter(int status)
{
    return status == 400;
}

bool cr_older_refuses_witnesses(const json_t *problem)
{
    return strstr(cr_client_text(problem, "detail"), "the only parameter") != NULL;
}

bool cr_older_has_pruned(const json_t *problem)
{
    return strstr(cr_client_text(problem, "detail"), "history begins") != NULL;
}

bool cr_older_is_behind(const struct cr_pool_reply *reply)
{
    const char *level = cr_http_head_find(&reply->head, "Creto-Level");
    return level && strtoul(level, NULL, 10) >= CR_LEVEL_READ_ONLY;
}

bool cr_older_may_misreport_expiry(const struct cr_pool_reply *reply)
{
    return !cr_http_head_find(&reply->head, "Creto-Level");
}

/* ---- working around it ---- */

static bool is_route(const struct cr_route *route, const char *start, const char *end)
{
    return route && strcmp(route->start, start) == 0 && strcmp(route->end, end) == 0;
}

/* A cursor can name a writer. */
bool cr_older_may_misread(const struct cr_route *route, const char *path)
{
    if (is_route(route, "/v1/trials", ""))
        return strstr(path, "max_fee=") || strstr(path, "notice=");
    if (is_route(route, "/v1/state", "")) return strstr(path, "writer=") || strstr(path, "cursor=");
    return is_route(route, "/v1/accounts/", "/statement") ||
           is_route(route, "/v1/contracts/", "/receipt");
}

bool cr_older_has_misread(const struct cr_route *route, const struct cr_pool_reply *reply,
                          const json_t *json)
{
    if (reply->height.commit > 0) return false;
    return cr_older_refuses_parameter(reply->status) ||
           (is_route(route, "/v1/trials", "") && !json_object_get(json, "quote"));
}

static bool have_equal(const json_t *a, const json_t *b, const char *name)
{
    return json_equal(json_object_get(a, name), json_object_get(b, name));
}

bool cr_older_dry_runs_are_alike(const json_t *a, const json_t *b)
{
    const json_t *ours = json_object_get(a, "trace"), *theirs = json_object_get(b, "trace");
    for (size_t i = 0; i < cr_max(json_array_size(ours), json_array_size(theirs)); i++) {
        const json_t *step = json_array_get(ours, i), *other = json_array_get(theirs, i);
        const uint64_t x = cr_client_number(step, "fuel_used");
        const uint64_t y = cr_client_number(other, "fuel_used");
        if (!have_equal(step, other, "operation") || x > 2 * y || y > 2 * x) return false;
    }
    if (json_object_get(a, "quote") && !have_equal(a, b, "quote")) return false;
    return have_equal(a, b, "result") && have_equal(a, b, "operations");
}

uint64_t cr_older_fuel_for(uint64_t used, uint64_t share)
{
    return cr_min(cr_max(2 * cr_min(used, share), CR_FUEL_LEAST), share);
}

/* ---- rules that released programs do not have ---- */

bool cr_older_is_strict(enum cr_strict_rule rule, uint32_t protocol)
{
    switch (rule) {
    case CR_STRICT_GROUP_CHOICE:
    case CR_STRICT_NESTED_PROPOSAL:
    case CR_STRICT_OPENED_COLUMN:
    case CR_STRICT_LINK_FREEZE:
    case CR_STRICT_JOURNAL_GAP: return cr_protocol_reaches(protocol, CR_PROTOCOL_4);
    }
    CR_UNREACHABLE();
}
