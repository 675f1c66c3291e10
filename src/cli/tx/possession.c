/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/tx/possession.h"

#include "wire/op_form.h"

static json_t *proof_json(const struct cr_secret_key *key, const struct cr_hash *digest, int *code)
{
    char key_hex[2 * CR_KEY_BYTES_MAX + 1], proof_hex[2 * CR_SIG_BYTES_MAX + 1];
    uint8_t proof[CR_SIG_BYTES_MAX];
    size_t count = 0;
    struct cr_public_key public;
    if (cr_sign(key, (const uint8_t *)CR_POSSESSION_CONTEXT, CR_POSSESSION_CONTEXT_BYTES,
                digest->bytes, sizeof digest->bytes, proof, &count) != CR_OK) {
        *code = cr_cli_fail(CR_EXIT_FAILED, "cannot sign: %s", cr_err_text(CR_ERR_CRYPTO));
        return NULL;
    }
    cr_secret_key_public(key, &public);
    cr_hex_encode(public.bytes, cr_alg_key_bytes(public.alg), key_hex);
    cr_hex_encode(proof, count, proof_hex);
    return json_pack("{s:{s:s, s:s}, s:s}", "key", "algorithm", cr_alg_name(public.alg), "hex",
                     key_hex, "proof", proof_hex);
}

json_t *cr_cli_prove_possession(struct cr_urls *urls, const char *path, enum cr_op_type purpose,
                                const struct cr_hash *holder, int *code)
{
    struct cr_secret_key *key = NULL;
    struct cr_client_chain chain;
    uint32_t protocol = 0;
    json_t *json = NULL;
    *code = cr_cli_secret_key_load(path, &key);
    if (*code == CR_EXIT_OK) *code = cr_cli_chain(urls, &chain);
    if (*code == CR_EXIT_OK) *code = cr_cli_running_protocol(urls, &protocol);
    if (*code == CR_EXIT_OK) {
        const struct cr_hash digest =
            cr_possession_digest(&chain.genesis_id, protocol, purpose, holder);
        json = proof_json(key, &digest, code);
    }
    cr_secret_key_free(key);
    return json;
}

json_t *cr_cli_prove_for_file(struct cr_urls *urls, const char *path,
                              const enum cr_op_type purposes[2], const struct cr_hash *holder,
                              int *code)
{
    json_t *first = cr_cli_prove_possession(urls, path, purposes[0], holder, code);
    json_t *second =
        first != NULL ? cr_cli_prove_possession(urls, path, purposes[1], holder, code) : NULL;
    if (second == NULL) {
        json_decref(first);
        return NULL;
    }
    json_object_set_new(
        first, "proofs",
        json_pack("{s:O, s:O}", cr_op_form_find(purposes[0])->name, json_object_get(first, "proof"),
                  cr_op_form_find(purposes[1])->name, json_object_get(second, "proof")));
    json_decref(second);
    return first;
}

json_t *cr_cli_proof_in(const json_t *file, enum cr_op_type purpose)
{
    json_t *proof =
        json_object_get(json_object_get(file, "proofs"), cr_op_form_find(purpose)->name);
    return proof != NULL ? proof : json_object_get(file, "proof");
}
