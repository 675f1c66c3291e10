/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/tx/possession.h"

#include "cli/pkcs11.h"
#include "cli/shell.h"
#include "node/signer/consensus_key.h"
#include "wire/op_form.h"

struct claim {
    struct cr_client_chain chain;
    uint32_t protocol;
    enum cr_op_type purpose;
    const struct cr_hash *holder;
};

static json_t *proof_json(const struct cr_public_key *public, const uint8_t *proof)
{
    return json_pack("{s:{s:s, s:o}, s:o}", "key", "algorithm", cr_alg_name(public->alg), "hex",
                     cr_json_hex(public->bytes, cr_alg_key_bytes(public->alg)), "proof",
                     cr_json_hex(proof, cr_alg_sig_bytes(public->alg)));
}

static json_t *prove_by_key(const struct cr_secret_key *key, const struct claim *claim, int *code)
{
    uint8_t proof[CR_SIG_BYTES_MAX];
    struct cr_public_key public;
    const struct cr_hash digest = cr_possession_digest(&claim->chain.genesis_id, claim->protocol,
                                                       claim->purpose, claim->holder);
    const enum cr_err err =
        cr_sign(key, (const uint8_t *)CR_POSSESSION_CONTEXT, CR_POSSESSION_CONTEXT_BYTES,
                digest.bytes, sizeof digest.bytes, proof, &(size_t){0});
    cr_secret_key_public(key, &public);
    if (err == CR_OK) return proof_json(&public, proof);
    *code = cr_cli_fail(cr_cli_exit_of(err), "cannot sign: %s", cr_secret_key_why(key, err));
    return NULL;
}

static json_t *prove_by_signer(struct cr_consensus_key *key, const struct claim *claim, int *code)
{
    struct cr_key_possession body = {.operation = (uint8_t)claim->purpose,
                                     .holder = *claim->holder};
    struct cr_store_failure failure;
    union cr_key_answer answer;
    cr_store_le(body.protocol, claim->protocol, sizeof body.protocol);
    const enum cr_err err = cr_consensus_key_use(key, CR_KEY_POSSESSION, &claim->chain.genesis_id,
                                                 &body, sizeof body, &answer, &failure);
    if (err == CR_OK) return proof_json(&key->public, answer.signature);
    *code = cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
    return NULL;
}

/* Somebody else may have sent the file as a proof, so the code that it names must not run. */
static int load_without_module(const char *path, const struct cr_hash *holder,
                               struct cr_secret_key **key)
{
    char hex[2 * CR_HASH_BYTES + 1];
    const int code = cr_cli_secret_key_read(path, key);
    if (code != CR_EXIT_OK || cr_pkcs11_file_of(*key) == NULL) return code;
    cr_hex_encode(holder->bytes, CR_HASH_BYTES, hex);
    return cr_cli_fail(
        CR_EXIT_USAGE,
        "%s names a hardware module, and is no proof; only the user who created that file should "
        "run: %s account prove KEY %s > proof.json",
        path, cr_shell_program(), hex);
}

static json_t *prove_key_at(struct cr_urls *urls, const char *path, bool may_run_module,
                            enum cr_op_type purpose, const struct cr_hash *holder, int *code)
{
    const bool is_of_node = purpose == CR_OP_JOIN || purpose == CR_OP_PROFILE;
    struct cr_consensus_key *reference = is_of_node ? cr_consensus_key_read_reference(path) : NULL;
    const bool asks_signer = reference != NULL && reference->label.text[0] != 0;
    struct claim claim = {.purpose = purpose, .holder = holder};
    struct cr_secret_key *key = NULL;
    json_t *json = NULL;
    *code = CR_EXIT_OK;
    if (!is_of_node) {
        *code = may_run_module ? cr_cli_secret_key_load(path, &key)
                               : load_without_module(path, holder, &key);
    } else if (!asks_signer) {
        *code = cr_cli_node_key_load(path, &key);
    }
    if (*code == CR_EXIT_OK) *code = cr_cli_chain(urls, &claim.chain);
    if (*code == CR_EXIT_OK) *code = cr_cli_running_protocol(urls, &claim.protocol);
    if (*code == CR_EXIT_OK)
        json = asks_signer ? prove_by_signer(reference, &claim, code)
                           : prove_by_key(key, &claim, code);
    cr_consensus_key_free(reference);
    cr_secret_key_free(key);
    return json;
}

json_t *cr_cli_prove_possession(struct cr_urls *urls, const char *path, enum cr_op_type purpose,
                                const struct cr_hash *holder, int *code)
{
    return prove_key_at(urls, path, false, purpose, holder, code);
}

json_t *cr_cli_prove_for_file(struct cr_urls *urls, const char *path,
                              const enum cr_op_type purposes[2], const struct cr_hash *holder,
                              int *code)
{
    json_t *first = prove_key_at(urls, path, true, purposes[0], holder, code);
    json_t *second =
        first != NULL ? prove_key_at(urls, path, true, purposes[1], holder, code) : NULL;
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
