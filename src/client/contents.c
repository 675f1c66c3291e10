/* SPDX-License-Identifier: Apache-2.0 */
#include "client/contents.h"

#include <stdlib.h>

static bool has_hash(const json_t *answer, const char *name, const struct cr_hash *hash)
{
    struct cr_hash named;
    return cr_json_read_hex(json_object_get(answer, name), named.bytes, sizeof named) &&
           cr_hash_equal(&named, hash);
}

bool cr_contents_read(const json_t *answer, uint8_t bytes[CR_TX_BYTES_MAX], struct cr_tx *out)
{
    const json_t *binary = json_object_get(answer, "binary");
    size_t count = cr_min(json_string_length(binary) / 2, CR_TX_BYTES_MAX);
    if (!binary) {
        char why[CR_JSON_WHY_BYTES];
        struct cr_tx_builder builder;
        struct cr_hash id;
        if (!cr_tx_json_read_signed_part(json_object_get(answer, "transaction"), bytes, &builder,
                                         &id, why))
            return false;
        count = builder.bytes_count;
    } else if (!cr_json_read_hex(binary, bytes, count)) {
        return false;
    }
    return (cr_tx_decode_unsigned(bytes, count, out) == CR_OK ||
            cr_tx_decode(bytes, count, out) == CR_OK) &&
           has_hash(answer, "id", &out->id);
}

bool cr_contents_are_true(const json_t *answer)
{
    uint8_t *bytes = malloc(CR_TX_BYTES_MAX);
    struct cr_tx tx;
    bool are_true =
        bytes && cr_contents_read(answer, bytes, &tx) && has_hash(answer, "account", &tx.account);
    if (are_true && json_object_get(answer, "binary")) {
        json_t *own = cr_tx_json(&tx);
        are_true = json_equal(own, json_object_get(answer, "transaction"));
        json_decref(own);
    }
    free(bytes);
    return are_true;
}

bool cr_contents_restore_proposal(json_t *proposal)
{
    uint8_t bytes[CR_PROPOSAL_BYTES_MAX];
    struct cr_tx tx;
    const json_t *hex = json_object_get(proposal, "transaction");
    const size_t count = json_string_length(hex) / 2;
    if (count > sizeof bytes || !cr_json_read_hex(hex, bytes, count) ||
        cr_tx_decode_unsigned(bytes, count, &tx) != CR_OK || !has_hash(proposal, "id", &tx.id))
        return false;
    json_t *contents = json_pack("{s:o, s:s, s:o}", "group", cr_json_id(&tx.account), "mode",
                                 (tx.flags & CR_TX_INDEPENDENT) != 0 ? "independent" : "atomic",
                                 "operations", cr_json_operations_opened(&tx));
    return json_object_update_new(proposal, contents) == 0;
}
