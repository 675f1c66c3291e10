/* SPDX-License-Identifier: Apache-2.0 */
/* manage.c: begins generations, and grants them to readers (rules 5 to 7, and 10). */
#include <inttypes.h>
#include <stdlib.h>

#include "client/seal/collection.h"
#include "crypto/sha256.h"

enum {
    KEYS_TRIED = 64,
    GRANTS_PER_TX = 100,
    GRANT_BYTES = CR_AGE_ADDED_BYTES + CR_AGE_IDENTITY_TEXT_BYTES,
};

struct id_text {
    char text[2 * CR_HASH_BYTES + 1];
};

static struct id_text id_text(const uint8_t *bytes, size_t count)
{
    struct id_text id;
    cr_hex_encode(bytes, count, id.text);
    return id;
}

static struct id_text random_text(void)
{
    uint8_t bytes[8];
    cr_cipher_random(bytes, sizeof bytes);
    return id_text(bytes, sizeof bytes);
}

static enum cr_err refuse(struct cr_collection *c, enum cr_err err, const struct cr_hash *account,
                          const char *text)
{
    return cr_client_fail(c->prover.why, err, "account %s %s",
                          id_text(account->bytes, CR_HASH_BYTES).text, text);
}

/* ---- the key of a reader ---- */

struct key {
    struct cr_seal_reader reader;
    struct cr_age_recipient recipient;
};

struct key_search {
    struct cr_collection *c;
    struct cr_hash account;
    const struct cr_seal_reader *named; /* by the head; may be NULL */
    struct key *out;
    bool is_named_listed;
    size_t count;
    struct cr_seal_reader *listed; /* owned */
};

static bool is_named(const struct key_search *s, const struct cr_seal_reader *key)
{
    return s->named != NULL && s->named->key_version == key->key_version &&
           cr_hash_equal(&s->named->key_hash, &key->key_hash);
}

static void note_key(void *context, const struct cr_listed *record)
{
    struct key_search *s = context;
    struct cr_age_recipient recipient;
    if (!cr_age_recipient_read((const char *)record->value.bytes, record->value.count, &recipient))
        return;
    const struct cr_seal_reader key = {s->account, cr_seal_key_hash(&recipient), record->version};
    if (strcmp(record->key, cr_reader_key_record(&s->account, &key.key_hash).text) != 0) return;
    s->listed = reallocarray(s->listed, s->count + 1, sizeof key);
    CR_ASSERT(s->listed != NULL);
    s->listed[s->count++] = key;
    s->is_named_listed |= is_named(s, &key);
}

static int newest_first(const void *a, const void *b)
{
    const struct cr_seal_reader *x = a, *y = b;
    if (x->key_version != y->key_version) return x->key_version < y->key_version ? 1 : -1;
    return cr_hash_compare(&x->key_hash, &y->key_hash);
}

/* The remembered head, if a recovery has undone it (rule 7). */
static const struct cr_seal_head *find_undone(const struct cr_collection *c)
{
    const struct cr_seal_head *known = &c->remembered.head;
    const bool is_undone = known->era < cr_trust_era(c->prover.trust) &&
                           known->generation > c->current.head.generation;
    return is_undone ? known : NULL;
}

/* The reader has replaced it, perhaps because it was stolen. */
static bool is_replaced(const struct key_search *s, const struct cr_seal_reader *key)
{
    const struct cr_seal_head *undone = find_undone(s->c);
    const struct cr_seal_reader *later = undone ? cr_seal_head_find(undone, &s->account) : NULL;
    if (s->named == NULL) return false;
    return key->key_version < s->named->key_version ||
           (is_named(s, key) && later != NULL && !cr_hash_equal(&later->key_hash, &key->key_hash));
}

/* A member of a managing group could name a false key, so the head vouches only after pruning. */
static enum cr_err prove_key(struct cr_prover *p, const struct key_search *s,
                             const struct cr_seal_reader *key)
{
    const struct cr_seal_key name = cr_reader_key_record(&s->account, &key->key_hash);
    const struct cr_entry_record *record = &p->record.record;
    enum cr_err err = cr_prove_record(p, cr_text_value(name.text));
    if (err != CR_OK) return err;
    if (!cr_is_fresh(p->record.summary.timestamp_ms) || !p->record.has_record ||
        record->version != key->key_version ||
        !cr_age_recipient_read((const char *)record->value, record->value_bytes,
                               &s->out->recipient))
        return refuse(s->c, CR_ERR_UNAVAILABLE, &s->account,
                      "has a key that no fresh receipt shows; try again");
    s->out->reader = *key;
    s->out->reader.key_hash = cr_seal_key_hash(&s->out->recipient);
    if (!cr_hash_equal(&s->out->reader.key_hash, &key->key_hash)) return CR_ERR_SIGNATURE;
    err = cr_prove_writer(p, &s->account);
    return err == CR_ERR_NOT_FOUND && is_named(s, key) ? CR_OK : err;
}

/* Strangers can give a reader any number of false keys. That must not block their removal: the
 * search goes to the end, and skips ahead to the key of the head if that is still there. */
static enum cr_err find_key_at_node(struct cr_prover *p, void *context)
{
    struct key_search *s = context;
    const struct cr_seal_key prefix = cr_reader_key_record(&s->account, NULL);
    s->count = 0;
    s->is_named_listed = false;
    enum cr_err err = cr_prover_list(p, prefix.text, &s->account, note_key, s);
    if (err != CR_OK) return err;
    if (s->count > 0) qsort(s->listed, s->count, sizeof *s->listed, newest_first);
    for (size_t i = 0; i < s->count; i++) {
        if (i >= KEYS_TRIED && s->is_named_listed && !is_named(s, &s->listed[i])) continue;
        if (is_replaced(s, &s->listed[i])) break;
        err = prove_key(p, s, &s->listed[i]);
        if (err != CR_ERR_SIGNATURE && err != CR_ERR_NOT_FOUND) return err;
    }
    return refuse(s->c, CR_ERR_NOT_FOUND, &s->account,
                  "has no current key that it provably wrote itself: let it run 'creto seal key' "
                  "again, or remove it");
}

static enum cr_err find_key(struct cr_collection *c, const struct cr_hash *account, struct key *out)
{
    struct key_search s = {c, *account, cr_seal_head_find(&c->current.head, account), out,
                           .count = 0};
    const enum cr_err err = cr_prove_with_any(&c->prover, find_key_at_node, &s);
    free(s.listed);
    return err;
}

/* ---- grants ---- */

static enum cr_err add_grant(struct cr_collection *c, const struct key *key, uint32_t generation,
                             const struct cr_age_identity *identity, json_t *operations)
{
    char text[CR_AGE_IDENTITY_TEXT_BYTES], name[CR_KEY_NAME_BYTES];
    uint8_t grant[GRANT_BYTES];
    cr_age_identity_write(identity, text);
    text[sizeof text - 1] = '\n';
    const bool is_valid = cr_age_encrypt(&key->recipient, (uint8_t *)text, sizeof text, grant);
    cr_cipher_wipe(text, sizeof text);
    if (!is_valid)
        return refuse(c, CR_ERR_SIGNATURE, &key->reader.account,
                      "has published an invalid key: let it run 'creto seal key', or remove it");
    const struct cr_seal_key record =
        cr_seal_key_of(c, ".grant/%s/%" PRIu32 "/%s", cr_seal_key_name(&key->reader.key_hash, name),
                       generation, random_text().text);
    json_array_append_new(operations, cr_seal_put_op(record.text, grant, sizeof grant));
    return CR_OK;
}

enum cr_err cr_seal_grant(struct cr_collection *c, const struct cr_hash *reader,
                          json_t *transactions)
{
    struct key key;
    json_t *operations = NULL;
    enum cr_err err = cr_seal_load_generations(c);
    if (err == CR_OK) err = cr_seal_prove_head(c, CR_SEAL_WRITER);
    if (err == CR_OK && cr_seal_head_find(&c->current.head, reader) == NULL)
        err = refuse(c, CR_ERR_CONFIG, reader, "is no reader; the manager adds it first");
    if (err == CR_OK) err = find_key(c, reader, &key);
    for (uint32_t i = 0; i < c->generations_count && err == CR_OK; i++) {
        const struct cr_seal_generation *generation = &c->generations[i];
        if (generation->identity == NULL) continue;
        if (operations == NULL || json_array_size(operations) == GRANTS_PER_TX)
            json_array_append_new(transactions, operations = json_array());
        err = add_grant(c, &key, generation->number, generation->identity, operations);
    }
    if (err != CR_OK || operations != NULL) return err;
    return cr_client_fail(c->prover.why, CR_ERR_PERMISSION,
                          "this identity was granted no generation of the collection");
}

/* ---- the next head ---- */

static bool has(const struct cr_hash *list, uint32_t count, const struct cr_hash *account)
{
    for (uint32_t i = 0; i < count; i++)
        if (cr_hash_equal(&list[i], account)) return true;
    return false;
}

static bool was_removed(const struct cr_collection *c, const struct cr_hash *account)
{
    const struct cr_seal_head *undone = find_undone(c);
    return undone != NULL && cr_seal_head_find(undone, account) == NULL;
}

static int compare_readers(const void *a, const void *b)
{
    return cr_hash_compare(&((const struct cr_seal_reader *)a)->account,
                           &((const struct cr_seal_reader *)b)->account);
}

static enum cr_err choose_readers(struct cr_collection *c, const struct cr_seal_change *change,
                                  struct cr_seal_head *next)
{
    const struct cr_seal_head *head = &c->current.head;
    for (uint32_t i = 0; i < change->removed_count; i++) {
        if (cr_seal_head_find(head, &change->removed[i]) == NULL)
            return refuse(c, CR_ERR_NOT_FOUND, &change->removed[i], "is no reader");
    }
    for (uint32_t i = 0; i < head->readers_count; i++) {
        const struct cr_hash *account = &head->readers[i].account;
        if (!has(change->removed, change->removed_count, account) && !was_removed(c, account))
            next->readers[next->readers_count++].account = *account;
    }
    for (uint32_t i = 0; i < change->added_count; i++) {
        if (cr_seal_head_find(next, &change->added[i]) != NULL) continue;
        if (next->readers_count == CR_SEAL_READERS_MAX)
            return cr_client_fail(c->prover.why, CR_ERR_TOO_BIG,
                                  "a collection has at most %d readers", CR_SEAL_READERS_MAX);
        next->readers[next->readers_count++].account = change->added[i];
    }
    qsort(next->readers, next->readers_count, sizeof next->readers[0], compare_readers);
    if (cr_seal_head_find(next, &change->maker) || cr_seal_head_find(next, &c->pin.manager))
        return CR_OK;
    return refuse(c, CR_ERR_CONFIG, &change->maker,
                  "makes the secret of the new generation, so it must be one of the readers");
}

static enum cr_err prove_former(struct cr_collection *c, bool is_first)
{
    const enum cr_err err = cr_seal_prove_head(c, CR_SEAL_MANAGER);
    if (!is_first) return err;
    if (err == CR_OK || err == CR_ERR_SIGNATURE || err == CR_ERR_UNTRUSTED) {
        return cr_client_fail(c->prover.why, CR_ERR_EXISTS,
                              "the record %s exists already; choose another name",
                              cr_seal_key_of(c, ".seal").text);
    }
    return err == CR_ERR_NOT_FOUND ? CR_OK : err;
}

static void add_head(struct cr_collection *c, struct cr_seal_head *next, json_t *operations)
{
    uint8_t bytes[CR_SEAL_HEAD_BYTES_MAX];
    const struct cr_seal_head *former = &c->current.head;
    if (former->generation > 0) {
        const struct cr_seal_link link = cr_seal_link_of(former);
        const struct cr_seal_key key =
            cr_seal_key_of(c, ".former/%" PRIu32 "/%s", former->generation, random_text().text);
        json_array_append_new(operations,
                              cr_seal_put_op(key.text, (const uint8_t *)&link, sizeof link));
        next->previous = cr_sha256(&link, sizeof link);
    }
    const size_t count = cr_seal_head_encode(next, bytes);
    json_array_append_new(operations,
                          cr_seal_put_op(cr_seal_key_of(c, ".seal").text, bytes, count));
}

enum cr_err cr_seal_change(struct cr_collection *c, const struct cr_seal_change *change,
                           json_t *grants, json_t *head_operations, struct cr_seal_head *next)
{
    struct cr_age_identity identity;
    enum cr_err err = prove_former(c, change->is_first);
    if (err != CR_OK) return err;
    *next = (struct cr_seal_head){.era = cr_trust_era(c->prover.trust),
                                  .generation = c->current.head.generation + 1};
    err = choose_readers(c, change, next);
    cr_age_identity_new(&identity);
    next->recipient = identity.recipient;
    json_array_append_new(head_operations, cr_seal_head_check_op(c));
    for (uint32_t i = 0; i < next->readers_count && err == CR_OK; i++) {
        struct key key;
        err = find_key(c, &next->readers[i].account, &key);
        if (err != CR_OK) break;
        next->readers[i] = key.reader;
        const struct cr_seal_key record =
            cr_reader_key_record(&key.reader.account, &key.reader.key_hash);
        json_array_append_new(head_operations,
                              cr_seal_check_op(record.text, key.reader.key_version));
        err = add_grant(c, &key, next->generation, &identity, grants);
    }
    cr_age_identity_free(&identity);
    if (err == CR_OK) add_head(c, next, head_operations);
    return err;
}

json_t *cr_seal_gives(const struct cr_collection *c, const struct cr_hash *maker,
                      const json_t *grants)
{
    if (cr_hash_equal(maker, &c->pin.manager)) return NULL;
    json_t *gives = json_array();
    for (size_t i = 0; i < json_array_size(grants); i++) {
        json_array_append_new(gives, json_pack("{s:s, s:O, s:o}", "op", "give", "key",
                                               json_object_get(json_array_get(grants, i), "key"),
                                               "account", cr_json_id(&c->pin.manager)));
    }
    return gives;
}
