/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/join_proof.h"

#include "config/json_members.h"
#include "wire/op_form.h"

int cr_cli_add_proof(json_t *json, struct cr_urls *urls, struct cr_secret_key *key,
                     const struct cr_hash *holder)
{
    uint8_t signature[CR_SIG_BYTES_MAX];
    char hex[2 * CR_SIG_BYTES_MAX + 1];
    struct cr_hash genesis_id;
    size_t count = 0;
    json_t *status = NULL;
    const int code = cr_cli_get_json(urls, "/v1/node/status", &status);
    if (code != CR_EXIT_OK) return code;
    const bool known =
        cr_json_read_hex(json_object_get(status, "genesis_id"), genesis_id.bytes, CR_HASH_BYTES);
    json_decref(status);
    if (!known) return cr_cli_fail(CR_EXIT_FAILED, "the node does not name its genesis");
    const struct cr_hash digest = cr_possession_digest(&genesis_id, holder);
    if (cr_sign(key, (const uint8_t *)CR_POSSESSION_CONTEXT, CR_POSSESSION_CONTEXT_BYTES,
                digest.bytes, CR_HASH_BYTES, signature, &count) != CR_OK)
        return cr_cli_fail(CR_EXIT_FAILED, "cannot sign: %s", cr_err_text(CR_ERR_CRYPTO));
    cr_hex_encode(signature, count, hex);
    json_object_set_new(json, "proof", json_string(hex));
    return CR_EXIT_OK;
}
