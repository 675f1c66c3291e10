/* SPDX-License-Identifier: Apache-2.0 */
/* write.c: seals values to the proven head. */
#include "client/seal/collection.h"

json_t *cr_seal_put_op(const char *key, const uint8_t *value, size_t count)
{
    return json_pack("{s:s, s:s, s:{s:o}}", "op", "put", "key", key, "value", "hex",
                     cr_json_hex(value, count));
}

json_t *cr_seal_check_op(const char *key, uint64_t version)
{
    return json_pack("{s:s, s:s, s:o}", "op", "check", "key", key,
                     version > 0 ? "version" : "absent",
                     version > 0 ? cr_json_number(version) : json_true());
}

json_t *cr_seal_head_check_op(const struct cr_collection *c)
{
    return cr_seal_check_op(cr_seal_key_of(c, ".seal").text, c->current.version);
}

enum cr_err cr_seal_check_record(struct cr_collection *c, struct cr_state_value key,
                                 size_t value_bytes)
{
    if (key.count > CR_STATE_KEY_BYTES_MAX || cr_seal_place_of(&c->pin, key) != CR_SEAL_VALUE) {
        return cr_client_fail(c->prover.why, CR_ERR_MALFORMED,
                              "a key of this collection begins with '%s/', has no dot after that, "
                              "and has at most %d bytes",
                              c->pin.name, CR_STATE_KEY_BYTES_MAX);
    }
    if (value_bytes <= CR_SEALED_VALUE_BYTES_MAX) return CR_OK;
    return cr_client_fail(c->prover.why, CR_ERR_TOO_BIG,
                          "a sealed value has at most %d bytes, and this one has %zu; keep it "
                          "outside with 'creto file add --seal'",
                          CR_SEALED_VALUE_BYTES_MAX, value_bytes);
}

enum cr_err cr_seal_value(struct cr_collection *c, const struct cr_hash *sender,
                          struct cr_state_value key, struct cr_state_value value, uint8_t *out)
{
    const struct cr_binding binding = {&c->pin.genesis_id, sender, key};
    CR_ASSERT(c->current.timestamp_ms > 0);
    const struct cr_age_nonce nonce = cr_seal_make_nonce(c, key, value);
    if (cr_sealed_write(&c->current.head.recipient, &nonce, &binding, value, out)) return CR_OK;
    return cr_client_fail(c->prover.why, CR_ERR_SIGNATURE,
                          "collection %s: its head has an invalid key", c->pin.name);
}

enum cr_err cr_seal_add_put(struct cr_collection *c, const struct cr_hash *sender,
                            struct cr_state_value key, struct cr_state_value value,
                            json_t *operations)
{
    uint8_t sealed[CR_STATE_VALUE_BYTES_MAX];
    enum cr_err err = cr_seal_check_record(c, key, value.count);
    if (err == CR_OK) err = cr_seal_prove_head(c, CR_SEAL_WRITER);
    if (err == CR_OK) err = cr_seal_value(c, sender, key, value, sealed);
    if (err != CR_OK) return err;
    json_t *put = cr_seal_put_op("", sealed, value.count + CR_SEALED_ADDED_BYTES);
    json_object_set_new(put, "key", cr_json_bytes(key.bytes, key.count));
    json_array_append_new(operations, cr_seal_head_check_op(c));
    json_array_append_new(operations, put);
    return CR_OK;
}
