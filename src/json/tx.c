/* SPDX-License-Identifier: Apache-2.0 */
#include "json/tx.h"

#include <string.h>

static bool read_hex(const json_t *json, const char *name, uint8_t *out, size_t count, char *why)
{
    const json_t *member = json_object_get(json, name);
    if (cr_json_read_hex(member, out, count)) return true;
    return cr_json_refuse(why, "\"%s\" %s be %zu hexadecimal digits", name,
                          member == NULL ? "is missing; it must" : "must", 2 * count);
}

static bool read_fields(const json_t *json, struct cr_tx *tx, char *why)
{
    const char *mode = cr_json_word(json_object_get(json, "mode"));
    const json_t *until = json_object_get(json, "valid_until_commit");
    if (!json_is_object(json)) return cr_json_refuse(why, "the body must be a JSON object");
    if (!read_hex(json, "chain", tx->chain, CR_TX_CHAIN_BYTES, why) ||
        !read_hex(json, "account", tx->account.bytes, CR_HASH_BYTES, why) ||
        !read_hex(json, "client_id", tx->client_id, CR_TX_CLIENT_ID_BYTES, why))
        return false;
    if (until == NULL) return cr_json_refuse(why, "\"valid_until_commit\" is missing");
    if (!cr_json_is_count(until))
        return cr_json_refuse(why, "\"valid_until_commit\" must be a whole number, without quotes");
    tx->valid_until_commit = (uint64_t)json_integer_value(until);
    if (mode != NULL && strcmp(mode, "independent") == 0) tx->flags = CR_TX_INDEPENDENT;
    if (mode == NULL || tx->flags != 0 || strcmp(mode, "atomic") == 0) return true;
    return cr_json_refuse(why, "\"mode\" must be \"atomic\" or \"independent\"");
}

static bool refuse_size(char *why)
{
    return cr_json_refuse(why, "the transaction exceeds %d KiB; split its operations",
                          CR_TX_BYTES_MAX / 1024);
}

bool cr_tx_json_read_signed_part(const json_t *json, uint8_t *bytes, struct cr_tx_builder *builder,
                                 struct cr_hash *id, char *why)
{
    const json_t *list = json_object_get(json, "operations");
    struct cr_tx fields = {0};
    struct cr_json_op read __attribute__((uninitialized));
    char inner[CR_JSON_WHY_BYTES];
    if (!read_fields(json, &fields, why)) return false;
    if (json_array_size(list) == 0 || json_array_size(list) > CR_OPS_MAX)
        return cr_json_refuse(why, "\"operations\" must be a list of 1 to %d", CR_OPS_MAX);
    cr_tx_begin(builder, bytes, CR_TX_BYTES_MAX, &fields);
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (!cr_op_json_read(json_array_get(list, i), NULL, fields.flags, &read, inner))
            return cr_json_refuse(why, "operation %zu: %s", i, inner);
        cr_tx_add(builder, &read.op);
    }
    const enum cr_err err = cr_tx_end(builder, id);
    if (err == CR_ERR_TOO_BIG) return refuse_size(why);
    if (builder->fuel > CR_FUEL_MAX)
        return cr_json_refuse(why, "its operations declare more than %d fuel", CR_FUEL_MAX);
    return err == CR_OK ||
           cr_json_refuse(why, "the operations cannot be encoded: %s", cr_err_text(err));
}

static bool add_signature(const json_t *json, struct cr_tx_builder *builder, char *why)
{
    uint8_t signature[CR_SIG_BYTES_MAX];
    const char *name = cr_json_word(json_object_get(json, "algorithm"));
    const enum cr_alg alg = cr_alg_parse(name != NULL ? name : "");
    const size_t count = cr_alg_sig_bytes(alg);
    if (json == NULL) return cr_json_refuse(why, "\"signature\" is missing");
    if (alg == 0)
        return cr_json_refuse(why, "\"signature.algorithm\" must be ML-DSA-44, -65 or -87");
    if (!cr_json_read_hex(json_object_get(json, "hex"), signature, count))
        return cr_json_refuse(why, "\"signature.hex\" must be %zu hexadecimal digits", 2 * count);
    return cr_tx_sign_with(builder, alg, signature, count) > 0 || refuse_size(why);
}

size_t cr_tx_json_read(const json_t *json, uint8_t bytes[CR_TX_BYTES_MAX],
                       char why[CR_JSON_WHY_BYTES])
{
    struct cr_tx_builder builder = {0};
    struct cr_hash id;
    const bool is_read = cr_tx_json_read_signed_part(json, bytes, &builder, &id, why) &&
                         add_signature(json_object_get(json, "signature"), &builder, why);
    return is_read ? builder.bytes_count : 0;
}

json_t *cr_tx_json(const struct cr_tx *tx)
{
    json_t *json =
        json_pack("{s:o, s:o, s:o, s:o, s:s, s:o}", "chain",
                  cr_json_hex(tx->chain, sizeof tx->chain), "account", cr_json_id(&tx->account),
                  "client_id", cr_json_hex(tx->client_id, sizeof tx->client_id),
                  "valid_until_commit", cr_json_number(tx->valid_until_commit), "mode",
                  (tx->flags & CR_TX_INDEPENDENT) != 0 ? "independent" : "atomic", "operations",
                  cr_json_operations(tx));
    if (tx->signature == NULL) return json;
    json_object_set_new(json, "signature",
                        json_pack("{s:s, s:o}", "algorithm", cr_alg_name(tx->sig_alg), "hex",
                                  cr_json_hex(tx->signature, tx->signature_bytes)));
    return json;
}

size_t cr_tx_json_find_loss(const json_t *json, const struct cr_tx *tx,
                            uint8_t bytes[CR_TX_BYTES_MAX])
{
    char why[CR_JSON_WHY_BYTES];
    struct cr_tx_builder builder;
    struct cr_hash id;
    struct cr_op op;
    if (cr_tx_json_read_signed_part(json, bytes, &builder, &id, why) && cr_hash_equal(&id, &tx->id))
        return 0;
    cr_tx_begin(&builder, bytes, CR_TX_BYTES_MAX, tx);
    for (size_t position = 0; cr_tx_op_next(tx, &position, &op);)
        cr_tx_add(&builder, &op);
    if (cr_tx_end(&builder, &id) != CR_OK) return 0;
    (void)cr_tx_sign_with(&builder, tx->sig_alg, tx->signature, tx->signature_bytes);
    return builder.bytes_count;
}

size_t cr_tx_json_parse(const char *text, size_t text_count, uint8_t bytes[CR_TX_BYTES_MAX],
                        struct cr_tx *tx, char why[CR_JSON_WHY_BYTES])
{
    json_error_t error;
    if (text_count == 0) return cr_json_refuse(why, "the body is empty");
    json_t *json = json_loadb(text, text_count, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, &error);
    if (!json) return cr_json_refuse(why, "line %d: %.120s", error.line, error.text);
    const size_t count = cr_tx_json_read(json, bytes, why);
    json_decref(json);
    if (count == 0 || cr_tx_decode(bytes, count, tx) == CR_OK) return count;
    return cr_json_refuse(why, "the transaction breaks a limit of the binary form");
}
