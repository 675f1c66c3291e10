/* SPDX-License-Identifier: Apache-2.0 */
/* library.c: sealed records for programs. It checks what they pass in, and returns JSON as text. */
#include <stdlib.h>

#include "client/seal/collection.h"
#include "client/seal/guard.h"

_Static_assert((int)CR_OPENED_BYTES_MAX == (int)CR_SEALED_VALUE_BYTES_MAX,
               "the header stands alone");

static enum cr_err read_account(const char *text, struct cr_hash *out, char why[CR_WHY_BYTES])
{
    if (text != NULL && cr_hex_decode(text, strlen(text), out->bytes, CR_HASH_BYTES) == CR_OK)
        return CR_OK;
    return cr_client_fail(why, CR_ERR_MALFORMED, "an account is 64 hexadecimal digits");
}

static enum cr_err read_accounts(const char *const *texts, struct cr_hash *out, uint32_t *count,
                                 char why[CR_WHY_BYTES])
{
    enum cr_err err = CR_OK;
    for (; texts != NULL && *texts != NULL && err == CR_OK; texts++) {
        if (*count == CR_SEAL_READERS_MAX)
            return cr_client_fail(why, CR_ERR_TOO_BIG, "a collection has at most %d readers",
                                  CR_SEAL_READERS_MAX);
        err = read_account(*texts, &out[(*count)++], why);
    }
    return err;
}

static struct cr_state_value value_of(const void *bytes, size_t count)
{
    return (struct cr_state_value){bytes, (uint32_t)cr_min(count, UINT32_MAX)};
}

/* Takes `json`. Unless `err` is an error, *out is its text. */
static enum cr_err finish(enum cr_err err, json_t *json, char **out, char why[CR_WHY_BYTES])
{
    *out = err == CR_OK ? json_dumps(json, JSON_COMPACT) : NULL;
    json_decref(json);
    return err != CR_OK || *out ? err : cr_client_fail(why, CR_ERR_FULL, "out of memory");
}

static enum cr_err pass_on(const struct cr_collection *c, enum cr_err err, char why[CR_WHY_BYTES])
{
    return err == CR_OK ? err : cr_client_fail(why, err, "%s", c->prover.why);
}

enum cr_err cr_client_reader_key(const char *identity_file, const char *account, char **operations,
                                 char why[CR_WHY_BYTES])
{
    struct cr_age_recipient recipient;
    struct cr_hash id;
    enum cr_err err = read_account(account, &id, why);
    if (err == CR_OK) err = cr_identities_provide(identity_file, &recipient, why);
    return finish(err, err == CR_OK ? cr_reader_key_put(&id, &recipient) : NULL, operations, why);
}

enum cr_err cr_collection_make_file(struct cr_client *client, const char *path, const char *name,
                                    const char *manager, char why[CR_WHY_BYTES])
{
    const struct cr_trust *trust = &client->pool.credentials.trust;
    struct cr_seal_pin pin = {.genesis_id = trust->genesis_id};
    if (!trust->chain) return cr_client_fail(why, CR_ERR_CONFIG, "the client has no trust_file");
    enum cr_err err = read_account(manager, &pin.manager, why);
    if (err == CR_OK) err = cr_seal_pin_name(&pin, name, why);
    return err == CR_OK ? cr_seal_pin_save(path, &pin, why) : err;
}

enum cr_err cr_collection_open(struct cr_client *client,
                               const struct cr_collection_options *options,
                               struct cr_collection **out, char why[CR_WHY_BYTES])
{
    struct cr_seal_pin pin;
    *out = NULL;
    if (!options->file) return cr_client_fail(why, CR_ERR_CONFIG, "the collection has no file");
    enum cr_err err = cr_seal_pin_load(options->file, &pin, why);
    if (err == CR_OK) err = cr_seal_protect(client->guard, &pin, why);
    if (err != CR_OK) return err;
    return cr_seal_open(client, &client->pool.credentials.trust, &pin, options, out, why);
}

enum cr_err cr_collection_seal(struct cr_collection *c, const char *sender,
                               const struct cr_plain_record *record, char **operations,
                               char why[CR_WHY_BYTES])
{
    json_t *list = json_array();
    struct cr_hash id;
    enum cr_err err = read_account(sender, &id, c->prover.why);
    if (err == CR_OK)
        err = cr_seal_add_put(c, &id, value_of(record->key, record->key_count),
                              value_of(record->value, record->value_count), list);
    return finish(pass_on(c, err, why), list, operations, why);
}

static void write_id(const struct cr_hash *id, char out[2 * CR_HASH_BYTES + 1])
{
    if (!cr_hash_is_zero(id)) cr_hex_encode(id->bytes, CR_HASH_BYTES, out);
}

enum cr_err cr_collection_get(struct cr_collection *c, const void *key, size_t key_count,
                              struct cr_opened *out, char why[CR_WHY_BYTES])
{
    struct cr_unsealed unsealed;
    const enum cr_err err = cr_seal_get(c, value_of(key, key_count), &unsealed);
    memset(out, 0, sizeof *out);
    if (!c->is_unproven) write_id(&unsealed.sender, out->sender);
    write_id(&unsealed.transaction, out->transaction);
    if (err == CR_OK) {
        out->count = unsealed.value.count;
        memcpy(out->value, unsealed.value.bytes, out->count);
        if (!unsealed.is_sender_unknown)
            cr_hex_encode(unsealed.file_key.bytes, sizeof unsealed.file_key, out->secret);
    }
    cr_cipher_wipe(&unsealed, sizeof unsealed);
    return pass_on(c, err, why);
}

enum cr_err cr_collection_open_answer(struct cr_collection *c, const char *answer, char **out,
                                      char why[CR_WHY_BYTES])
{
    json_t *json = json_loads(answer, JSON_ALLOW_NUL, NULL);
    const enum cr_err err =
        json_is_object(json)
            ? pass_on(c, cr_seal_open_answer(c, json, &(uint64_t){0}), why)
            : cr_client_fail(why, CR_ERR_MALFORMED, "the answer is not a JSON object");
    return finish(err, json, out, why);
}

enum cr_err cr_collection_change(struct cr_collection *c, const struct cr_readers_change *change,
                                 struct cr_change_operations *out, char why[CR_WHY_BYTES])
{
    struct cr_seal_change wanted = {.is_first = change->is_first};
    struct cr_seal_head next;
    json_t *grants = json_array(), *head = json_array();
    *out = (struct cr_change_operations){0};
    enum cr_err err = read_account(change->maker, &wanted.maker, why);
    if (err == CR_OK) err = read_accounts(change->added, wanted.added, &wanted.added_count, why);
    if (err == CR_OK)
        err = read_accounts(change->removed, wanted.removed, &wanted.removed_count, why);
    if (err == CR_OK) err = pass_on(c, cr_seal_change(c, &wanted, grants, head, &next), why);
    json_t *gives = cr_seal_gives(c, &wanted.maker, grants);
    if (gives != NULL) err = finish(err, gives, &out->gives, why);
    err = finish(err, grants, &out->grants, why);
    err = finish(err, head, &out->head, why);
    if (err == CR_OK) return err;
    free(out->gives);
    free(out->grants);
    *out = (struct cr_change_operations){0};
    return err;
}

enum cr_err cr_collection_grant(struct cr_collection *c, const char *reader, uint32_t part,
                                char **operations, char why[CR_WHY_BYTES])
{
    json_t *transactions = json_array();
    struct cr_hash id;
    enum cr_err err = read_account(reader, &id, why);
    if (err == CR_OK) err = pass_on(c, cr_seal_grant(c, &id, transactions), why);
    json_t *chosen = json_incref(json_array_get(transactions, part));
    json_decref(transactions);
    *operations = NULL;
    return chosen != NULL ? finish(err, chosen, operations, why) : err;
}
