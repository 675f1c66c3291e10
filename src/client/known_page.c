/* SPDX-License-Identifier: Apache-2.0 */
#include "client/known_page.h"

#include <string.h>

#include "crypto/sha256.h"

/* The hash covers all arrays of the body. So a liar cannot show one to it, and another to us. */
static bool keep_records(struct cr_known_page *known, const char *body, const json_t *page)
{
    const char *open = strchr(body, '['), *close = strrchr(body, ']');
    if (open == NULL || close == NULL || close < open) return true;
    known->records = json_deep_copy(json_object_get(page, "records"));
    if (known->records == NULL) return false;
    const struct cr_hash hash = cr_sha256((const uint8_t *)open + 1, (size_t)(close - open - 1));
    cr_hex_encode(hash.bytes, CR_HASH_BYTES, mempcpy(known->parameter, "&known=", 7));
    return true;
}

bool cr_known_page_complete(struct cr_known_page *known, struct cr_pool_reply *reply, json_t *page)
{
    if (reply->status != 200) return true;
    if (known->records == NULL) return keep_records(known, reply->body, page);
    if (!json_is_true(json_object_get(page, "known"))) return true;
    json_object_del(page, "known");
    return json_object_set_new(page, "records", json_deep_copy(known->records)) == 0 &&
           cr_call_set_body(reply, page);
}
