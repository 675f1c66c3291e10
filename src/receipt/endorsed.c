/* SPDX-License-Identifier: Apache-2.0 */
#include "receipt/endorsed.h"

#include <inttypes.h>
#include <stdio.h>

#include "json/members.h"

bool cr_endorsement_read(const json_t *json, struct cr_endorsement *out)
{
    cr_store_le(out->era, (uint64_t)json_integer_value(json_object_get(json, "era")),
                sizeof out->era);
    return cr_json_read_hex(json_object_get(json, "key"), out->key, sizeof out->key) &&
           cr_json_read_hex(json_object_get(json, "consensus_key"), out->consensus_key,
                            sizeof out->consensus_key) &&
           cr_json_read_hex(json_object_get(json, "signature"), out->signature,
                            sizeof out->signature);
}

json_t *cr_endorsement_json(const struct cr_endorsement *e)
{
    return json_pack("{s:o, s:o, s:o, s:o}", "era",
                     cr_json_number(cr_load_le(e->era, sizeof e->era)), "key",
                     cr_json_hex(e->key, sizeof e->key), "consensus_key",
                     cr_json_hex(e->consensus_key, sizeof e->consensus_key), "signature",
                     cr_json_hex(e->signature, sizeof e->signature));
}

static void add_once(json_t *list, json_t *item)
{
    for (size_t i = 0; i < json_array_size(list); i++)
        if (json_equal(json_array_get(list, i), item)) return;
    json_array_append(list, item);
}

static void add_key(const struct cr_trust *trust, const struct cr_endorsement *e)
{
    const struct cr_public_key endorser = cr_public_key_of(CR_ALG_MLDSA65, e->consensus_key);
    char id[2 * CR_HASH_BYTES + 1], ending[sizeof id + 24];
    cr_hex_encode(cr_public_key_account(&endorser).bytes, CR_HASH_BYTES, id);
    (void)snprintf(ending, sizeof ending, "/%s/%" PRIu64, id, cr_load_le(e->era, sizeof e->era));
    json_t *key = cr_json_hex(e->key, sizeof e->key), *keys;
    const char *signer;
    json_object_foreach(trust->keys, signer, keys)
    {
        if (strcmp(signer + strcspn(signer, "/"), ending) == 0) add_once(keys, key);
    }
    json_decref(key);
}

bool cr_trust_add_endorsed(const struct cr_trust *trust, const json_t *endorsements)
{
    struct cr_endorsement e;
    if (!json_is_array(endorsements) || json_array_size(endorsements) > CR_ENDORSEMENTS_MAX)
        return false;
    for (size_t i = 0; i < json_array_size(endorsements); i++) {
        if (!cr_endorsement_read(json_array_get(endorsements, i), &e) ||
            !cr_endorsement_is_valid(&e, &trust->genesis_id))
            return false;
        add_key(trust, &e);
    }
    return true;
}
