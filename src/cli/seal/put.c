/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/seal/put.h"

struct cr_seal_words cr_sealed_put;

static struct {
    struct cr_collection *collection;
    size_t key_count, value_count;
    uint8_t key[CR_STATE_KEY_BYTES_MAX], value[CR_STATE_VALUE_BYTES_MAX];
} the;

int cr_cli_collection_open_to_send(const struct cr_tx_draft *draft, struct cr_seal_words words,
                                   const struct cr_seal_pin *pin, struct cr_collection **out)
{
    if (draft->is_exact)
        return cr_cli_fail(CR_EXIT_USAGE, "sealing gives other bytes each time, so --id with "
                                          "--valid-until cannot repeat them: give --id alone");
    words.trust = draft->trust_flag;
    const int code = cr_cli_collection_open(draft->urls, &words, pin, out);
    if (code != CR_EXIT_OK || cr_hash_equal(&(*out)->pin.genesis_id, draft->genesis_id))
        return code;
    return cr_cli_fail(CR_EXIT_USAGE, "the collection is of another chain; nothing was sent");
}

static int hide_value(json_t *root, struct cr_urls *urls, const struct cr_hash *sender)
{
    char hidden[sizeof CR_AGE_INTRO + (size_t)2 * CR_HASH_BYTES];
    json_t *put = json_array_get(root, json_array_size(root) - 1);
    (void)urls, (void)sender;
    if (cr_sealed_put.file == NULL) return CR_EXIT_OK;
    CR_ASSERT(
        cr_json_read_bytes(json_object_get(put, "key"), the.key, sizeof the.key, &the.key_count) &&
        cr_json_read_bytes(json_object_get(put, "value"), the.value, sizeof the.value,
                           &the.value_count));
    struct cr_hash hash;
    const int code = cr_tx_keyed_hash(the.value, the.value_count, &hash);
    if (code != CR_EXIT_OK) return code;
    cr_hex_encode(hash.bytes, CR_HASH_BYTES, mempcpy(hidden, CR_AGE_INTRO, strlen(CR_AGE_INTRO)));
    json_object_set_new(put, "value", json_string(hidden));
    return CR_EXIT_OK;
}

static int seal_value(struct cr_tx_draft *draft)
{
    if (cr_sealed_put.file == NULL) return CR_EXIT_OK;
    const int code = cr_cli_collection_open_to_send(draft, cr_sealed_put, NULL, &the.collection);
    if (code != CR_EXIT_OK) return code;
    (void)json_array_remove(draft->operations, json_array_size(draft->operations) - 1);
    const struct cr_state_value key = {the.key, (uint32_t)the.key_count};
    const struct cr_state_value value = {the.value, (uint32_t)the.value_count};
    return cr_cli_collection_check(the.collection, cr_seal_add_put(the.collection, draft->sender,
                                                                   key, value, draft->operations));
}

struct cr_tx_command cr_sealed_put_add_hooks(int words, char **word, struct cr_tx_command own)
{
    if (!cr_options_have(words, word, "seal")) return own;
    own.complete = hide_value;
    own.amend = seal_value;
    return own;
}

int cr_sealed_put_explain(void)
{
    struct cr_collection *c = the.collection;
    const uint64_t version = c != NULL ? c->current.version : 0;
    if (c == NULL) return CR_EXIT_OK;
    if (cr_seal_prove_head(c, CR_SEAL_READER) != CR_OK) {
        return cr_cli_fail(CR_EXIT_CONFLICT,
                           "nothing was done; no node says whether the readers have changed: %s",
                           c->prover.why);
    }
    if (c->current.version == version) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_CONFLICT,
                       "the readers have changed meanwhile, and nothing was written; run the "
                       "command again. The former readers can open the rejected value");
}
