/* SPDX-License-Identifier: Apache-2.0 */
#include "receipt/sealed.h"

#include "crypto/sha256.h"

#define BINDING_BEGIN "creto-sealed-1 "
_Static_assert(sizeof BINDING_BEGIN + 2 * sizeof(struct cr_hash) == CR_BINDING_BYTES, "one line");

static void write_binding(const struct cr_binding *binding, char out[CR_BINDING_BYTES])
{
    uint8_t bytes[2 * CR_HASH_BYTES + CR_STATE_KEY_BYTES_MAX];
    struct cr_writer input = cr_writer_of(bytes, sizeof bytes);
    cr_write_hash(&input, binding->genesis_id);
    cr_write_hash(&input, binding->sender);
    cr_write_bytes(&input, binding->key.bytes, binding->key.count);
    const struct cr_hash hash = cr_sha256(bytes, input.position);
    cr_hex_encode(hash.bytes, sizeof hash.bytes,
                  mempcpy(out, BINDING_BEGIN, strlen(BINDING_BEGIN)));
    out[CR_BINDING_BYTES - 1] = '\n';
}

bool cr_sealed_write(const struct cr_age_recipient *recipient, const struct cr_age_nonce *nonce,
                     const struct cr_binding *binding, struct cr_state_value value, uint8_t *out)
{
    uint8_t plain[CR_BINDING_BYTES + CR_SEALED_VALUE_BYTES_MAX];
    CR_ASSERT(value.count <= CR_SEALED_VALUE_BYTES_MAX);
    write_binding(binding, (char *)plain);
    if (value.count > 0) memcpy(plain + CR_BINDING_BYTES, value.bytes, value.count);
    const bool is_valid =
        cr_age_encrypt_with(recipient, nonce, plain, CR_BINDING_BYTES + value.count, out);
    cr_cipher_wipe(plain, sizeof plain);
    return is_valid;
}

enum cr_err cr_sealed_open(const struct cr_age_file *file, const struct cr_age_file_key *key,
                           const struct cr_binding *binding, struct cr_plaintext *out)
{
    uint8_t plain[CR_BINDING_BYTES + CR_SEALED_VALUE_BYTES_MAX];
    char expected[CR_BINDING_BYTES] = BINDING_BEGIN;
    if (file->plain_bytes > sizeof plain || !cr_age_decrypt(file, key, plain))
        return CR_ERR_SIGNATURE;
    if (binding != NULL) write_binding(binding, expected);
    const size_t compared = binding != NULL ? CR_BINDING_BYTES : strlen(BINDING_BEGIN);
    const bool fits =
        file->plain_bytes >= CR_BINDING_BYTES && memcmp(plain, expected, compared) == 0;
    if (fits) {
        out->count = (uint32_t)file->plain_bytes - CR_BINDING_BYTES;
        memcpy(out->bytes, plain + CR_BINDING_BYTES, out->count);
    }
    cr_cipher_wipe(plain, sizeof plain);
    return fits ? CR_OK : CR_ERR_MISMATCH;
}

bool cr_receipt_find_put(const struct cr_receipt *r, struct cr_state_value key,
                         struct cr_applied *out)
{
    struct cr_applied applied;
    bool is_put = false;
    if (r->kind != CR_TREE_OF_LOG) return false;
    for (cr_applied_begin(&applied, &r->tx, r->results.bytes, r->trace);
         cr_applied_next(&applied);) {
        const struct cr_op *op = &applied.op;
        if ((op->type != CR_OP_PUT && op->type != CR_OP_DELETE) || op->key_bytes != key.count ||
            memcmp(op->key, key.bytes, key.count) != 0)
            continue;
        is_put = op->type == CR_OP_PUT;
        *out = applied;
    }
    return is_put;
}

/* Reads one word, and skips the white space around it. */
static bool take_hex(const char **text, uint8_t *out, size_t out_bytes)
{
    const char *word = *text + strspn(*text, " \t\r\n");
    const size_t count = strcspn(word, " \t\r\n");
    *text = word + count + strspn(word + count, " \t\r\n");
    return cr_hex_decode(word, count, out, out_bytes) == CR_OK;
}

bool cr_receipt_disclose(struct cr_receipt *r, const struct cr_hash *genesis_id, const char *secret,
                         struct cr_plaintext *plaintext)
{
    struct cr_age_file_key file_key;
    struct cr_applied applied, last;
    const char *fault = "it opens no value of this transaction";
    if (!take_hex(&secret, file_key.bytes, sizeof file_key) || *secret != 0)
        return cr_json_refuse(r->why, "secret: it is not 32 hexadecimal digits");
    if (r->kind != CR_TREE_OF_LOG)
        return cr_json_refuse(r->why, "secret: it needs the receipt of a transaction");
    for (cr_applied_begin(&applied, &r->tx, r->results.bytes, r->trace);
         cr_applied_next(&applied);) {
        const struct cr_op *op = &applied.op;
        const struct cr_binding binding = {genesis_id, &applied.account, {op->key, op->key_bytes}};
        struct cr_age_file file;
        if (op->type != CR_OP_PUT || !cr_age_read(op->value, op->value_bytes, &file) ||
            !cr_receipt_find_put(r, binding.key, &last) || last.number != applied.number)
            continue;
        const enum cr_err err = cr_sealed_open(&file, &file_key, &binding, plaintext);
        if (err == CR_ERR_MISMATCH) fault = "the value was sealed for another sender, key or chain";
        if (err != CR_OK) continue;
        r->disclosed = (struct cr_disclosed){.key = binding.key,
                                             .ciphertext = {op->value, op->value_bytes},
                                             .value = {plaintext->bytes, plaintext->count},
                                             .sender = applied.account};
        return true;
    }
    return cr_json_refuse(r->why, "secret: %s", fault);
}

bool cr_receipt_disclose_record(struct cr_receipt *r, const struct cr_hash *genesis_id,
                                const char *secret, struct cr_plaintext *plaintext)
{
    struct cr_age_file_key file_key;
    struct cr_age_file file;
    struct cr_hash account;
    if (!take_hex(&secret, file_key.bytes, sizeof file_key) ||
        !take_hex(&secret, account.bytes, sizeof account) || *secret != 0)
        return cr_json_refuse(r->why, "secret: it is not from 'creto seal disclose --unproven'");
    if (r->kind != CR_TREE_OF_STATE || !r->has_record ||
        !cr_age_read(r->record.value, r->record.value_bytes, &file))
        return cr_json_refuse(r->why, "secret: the receipt shows no sealed record");
    const struct cr_binding binding = {genesis_id, &account, r->key};
    const enum cr_err err = cr_sealed_open(&file, &file_key, &binding, plaintext);
    if (err == CR_ERR_MISMATCH)
        return cr_json_refuse(r->why,
                              "secret: the value was sealed for another sender, key or chain");
    if (err != CR_OK) return cr_json_refuse(r->why, "secret: it does not open this record");
    r->disclosed = (struct cr_disclosed){.key = r->key,
                                         .ciphertext = {r->record.value, r->record.value_bytes},
                                         .value = {plaintext->bytes, plaintext->count}};
    return true;
}
