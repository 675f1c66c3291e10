/* SPDX-License-Identifier: Apache-2.0 */
#include "client/agree.h"

#include <stdlib.h>
#include <string.h>

struct cr_claim {
    struct cr_claim *next;
    enum cr_delivery delivery;
    struct cr_authors seats;
    json_t *item;
};

static bool have_same(const json_t *a, const json_t *b, const char *name)
{
    const json_t *ours = json_object_get(a, name), *theirs = json_object_get(b, name);
    return ours == theirs || json_equal(ours, theirs);
}

/* Only some nodes have seen an expired transaction in a commit. */
static bool is_same(const struct cr_claims *claims, const struct cr_claim *claim,
                    enum cr_delivery delivery, const json_t *item)
{
    if (claims->compares_details &&
        !(have_same(claim->item, item, "timestamp_ms") && have_same(claim->item, item, "trace")))
        return false;
    if (claim->delivery != delivery || !have_same(claim->item, item, "operations") ||
        strcmp(cr_client_result(claim->item), cr_client_result(item)) != 0)
        return false;
    return delivery == CR_DELIVERY_EXPIRED ||
           (cr_client_number(claim->item, "commit_index") ==
                cr_client_number(item, "commit_index") &&
            cr_client_number(claim->item, "position") == cr_client_number(item, "position"));
}

static void keep_common_members(json_t *common, const json_t *item)
{
    const char *name;
    json_t *value;
    void *next;
    json_object_foreach_safe(common, next, name, value)
    {
        if (!json_equal(value, json_object_get(item, name))) json_object_del(common, name);
    }
}

static json_t *if_agreed(const struct cr_claim *claim, const struct cr_pool *pool)
{
    if (!claim) return NULL;
    const bool is_agreed = pool->options.agree ? cr_pool_thirds(pool, &claim->seats) >= 1
                                               : cr_authors_count(&claim->seats) >= 2;
    return is_agreed ? claim->item : NULL;
}

json_t *cr_claims_add(struct cr_claims *claims, const struct cr_pool *pool, uint32_t seat,
                      enum cr_delivery delivery, const json_t *item)
{
    struct cr_claim *claim = claims->first;
    if (seat == CR_NO_SEAT) return NULL;
    while (claim && !is_same(claims, claim, delivery, item))
        claim = claim->next;
    if (cr_authors_has(&claims->seats, seat)) return if_agreed(claim, pool);
    if (!claim) {
        claim = malloc(sizeof *claim);
        if (!claim) return NULL;
        *claim = (struct cr_claim){
            .next = claims->first, .delivery = delivery, .item = json_deep_copy(item)};
        claims->first = claim;
    }
    keep_common_members(claim->item, item);
    /* A liar may spell the result as a problem, which must not erase it. */
    if (cr_client_result(claim->item)[0] != cr_client_result(item)[0])
        json_object_set_new(claim->item, "result", json_string(cr_client_result(item)));
    cr_authors_add(&claims->seats, seat);
    cr_authors_add(&claim->seats, seat);
    return if_agreed(claim, pool);
}

void cr_claims_free(struct cr_claims *claims)
{
    for (struct cr_claim *claim = claims->first, *next; claim; claim = next) {
        next = claim->next;
        json_decref(claim->item);
        free(claim);
    }
}
