/* SPDX-License-Identifier: Apache-2.0 */
/* open.c: finds the generations that a reader was granted, and opens values with them (rule 8). */
#include <stdlib.h>

#include "client/seal/collection.h"
#include "crypto/sha256.h"
#include "os/clock.h"

enum {
    GENERATIONS_MAX = 1 << 16, /* further back a reader does not go */
    ASK_AGAIN_US = 10 * 1000 * 1000,
};

#define NOT_GRANTED "it is not sealed to a generation that this identity was granted"

/* ---- generations ---- */

static void add_generation(struct cr_collection *c, uint32_t number, struct cr_seal_link link)
{
    c->generations = reallocarray(c->generations, c->generations_count + 1, sizeof *c->generations);
    CR_ASSERT(c->generations != NULL);
    c->generations[c->generations_count++] = (struct cr_seal_generation){number, link.key_hash, 0};
    const bool is_last = number == 1 || c->generations_count == GENERATIONS_MAX;
    c->wanted_link = is_last ? (struct cr_hash){{0}} : link.previous;
}

/* Starts over if the head has changed. */
static enum cr_err follow_head(struct cr_collection *c)
{
    if (c->identities.count == 0)
        return cr_client_fail(c->prover.why, CR_ERR_CONFIG,
                              "opening a sealed value needs the identity of a reader");
    const enum cr_err err = cr_seal_prove_head(c, CR_SEAL_READER);
    if (err != CR_OK) return err;
    const struct cr_seal_link link = cr_seal_link_of(&c->current.head);
    const bool is_same =
        c->generations_count > 0 && cr_hash_equal(&c->generations[0].key_hash, &link.key_hash);
    if (!is_same || cr_now_us() >= c->granting_until_us) c->granting = (struct cr_authors){0};
    if (is_same) return CR_OK;
    cr_seal_forget_generations(c);
    add_generation(c, c->current.head.generation, link);
    return CR_OK;
}

static void keep_link(void *context, const struct cr_listed *record)
{
    json_t *links = context;
    if (record->value.count != sizeof(struct cr_seal_link) ||
        json_object_size(links) >= (size_t)2 * GENERATIONS_MAX)
        return;
    const struct cr_hash digest = cr_sha256(record->value.bytes, record->value.count);
    json_object_setn_new_nocheck(links, (const char *)digest.bytes, CR_HASH_BYTES,
                                 cr_json_hex(record->value.bytes, record->value.count));
}

static enum cr_err read_links(struct cr_collection *c)
{
    if (cr_hash_is_zero(&c->wanted_link)) return CR_OK;
    json_t *links = json_object(); /* by their digests */
    const enum cr_err err = cr_prover_list(&c->prover, cr_seal_key_of(c, ".former/").text,
                                           &c->pin.manager, keep_link, links);
    struct cr_seal_link link;
    while (
        cr_json_read_hex(json_object_getn(links, (const char *)c->wanted_link.bytes, CR_HASH_BYTES),
                         (uint8_t *)&link, sizeof link))
        add_generation(c, c->generations[c->generations_count - 1].number - 1, link);
    json_decref(links);
    return err;
}

struct granting {
    struct cr_collection *c;
    const struct cr_age_identity *own;
    size_t prefix_bytes;
};

static bool open_grant(const struct cr_age_identity *own, struct cr_state_value value,
                       struct cr_age_identity *out)
{
    char text[CR_AGE_IDENTITY_TEXT_BYTES];
    struct cr_age_file file;
    struct cr_age_file_key key;
    const bool is_open =
        cr_age_read(value.bytes, value.count, &file) && file.plain_bytes == sizeof text &&
        cr_age_unwrap(own, &file.stanza, &key) && cr_age_decrypt(&file, &key, (uint8_t *)text) &&
        text[sizeof text - 1] == '\n' && cr_age_identity_read(text, sizeof text - 1, out);
    cr_cipher_wipe(text, sizeof text);
    cr_cipher_wipe(&key, sizeof key);
    return is_open;
}

/* Anybody can write a grant. */
static void take_grant(void *context, const struct cr_listed *record)
{
    const struct granting *g = context;
    struct cr_age_identity identity;
    if (strlen(record->key) <= g->prefix_bytes) return;
    const uint64_t number = strtoull(record->key + g->prefix_bytes, NULL, 10);
    const uint64_t back = g->c->generations[0].number - number;
    if (back >= g->c->generations_count) return;
    struct cr_seal_generation *generation = &g->c->generations[back];
    if (generation->identity != NULL || !open_grant(g->own, record->value, &identity)) return;
    const struct cr_hash key_hash = cr_seal_key_hash(&identity.recipient);
    if (cr_hash_equal(&key_hash, &generation->key_hash))
        generation->identity = malloc(sizeof identity);
    if (generation->identity == NULL) {
        cr_age_identity_free(&identity);
        return;
    }
    *generation->identity = identity;
    cr_cipher_wipe(&identity, sizeof identity);
}

static enum cr_err read_grants(struct cr_collection *c)
{
    char name[CR_KEY_NAME_BYTES];
    if (cr_authors_has(&c->granting, c->prover.node)) return CR_OK;
    enum cr_err err = read_links(c);
    for (uint32_t i = 0; i < c->identities.count && err == CR_OK; i++) {
        const struct cr_age_identity *own = &c->identities.list[i];
        const struct cr_hash key_hash = cr_seal_key_hash(&own->recipient);
        const struct cr_seal_key prefix =
            cr_seal_key_of(c, ".grant/%s/", cr_seal_key_name(&key_hash, name));
        err = cr_prover_list(&c->prover, prefix.text, NULL, take_grant,
                             &(struct granting){c, own, strlen(prefix.text)});
    }
    /* A node that hangs must not delay each unreadable value of a list. */
    if (err == CR_OK || cr_authors_count(&c->granting) > 0)
        cr_authors_add(&c->granting, c->prover.node);
    c->granting_until_us = cr_now_us() + ASK_AGAIN_US;
    return err;
}

static enum cr_err find_all_at_node(struct cr_prover *p, void *context)
{
    struct cr_collection *c = context;
    const enum cr_err err = read_grants(c);
    bool has_all = cr_hash_is_zero(&c->wanted_link);
    for (uint32_t i = 0; i < c->generations_count; i++)
        has_all &= c->generations[i].identity != NULL;
    (void)p;
    return err != CR_OK || has_all ? err : CR_ERR_MISMATCH;
}

enum cr_err cr_seal_load_generations(struct cr_collection *c)
{
    c->granting_until_us = 0;
    enum cr_err err = follow_head(c);
    if (err == CR_OK) err = cr_prove_with_any(&c->prover, find_all_at_node, c);
    return err == CR_ERR_MISMATCH ? CR_OK : err;
}

/* ---- one value ---- */

struct opening {
    struct cr_collection *c;
    struct cr_claimed_put written;
    struct cr_state_value value; /* if `written` needs it, it comes from `put` */
    struct cr_proven_put put;
    bool is_author_guessed;
    struct cr_age_file file;
    struct cr_unsealed *out;
};

static bool unwrap(const struct opening *o)
{
    for (uint32_t i = 0; i < o->c->generations_count; i++) {
        const struct cr_age_identity *identity = o->c->generations[i].identity;
        if (identity != NULL && cr_age_unwrap(identity, &o->file.stanza, &o->out->file_key))
            return true;
    }
    return false;
}

/* Whether the identities open earlier generations, but not the newest. */
static bool is_outdated(const struct cr_collection *c)
{
    for (uint32_t i = 0; i < c->generations_count; i++)
        if (c->generations[i].identity != NULL) return i > 0;
    return false;
}

static enum cr_err unwrap_at_node(struct cr_prover *p, void *context)
{
    const struct opening *o = context;
    const bool is_new = !cr_authors_has(&o->c->granting, p->node);
    const enum cr_err err = read_grants(o->c);
    if (err != CR_OK || (is_new && unwrap(o))) return err;
    if (!is_outdated(o->c)) return cr_client_fail(p->why, CR_ERR_MISMATCH, NOT_GRANTED);
    char name[CR_KEY_NAME_BYTES];
    const struct cr_identities *own = &o->c->identities;
    const struct cr_hash key_hash = cr_seal_key_hash(&own->list[own->count - 1].recipient);
    return cr_client_fail(
        p->why, CR_ERR_MISMATCH,
        NOT_GRANTED
        "; its key is %s. If 'creto seal show' names another one for you, you need a newer secret",
        cr_seal_key_name(&key_hash, name));
}

static enum cr_err prove_author_at_node(struct cr_prover *p, void *context)
{
    struct opening *o = context;
    const enum cr_err err = cr_prove_author(p, &o->written, &o->put);
    if (err != CR_OK) return err;
    o->out->sender = o->put.author;
    o->out->transaction = o->put.transaction;
    if (o->written.needs_value)
        o->value = (struct cr_state_value){o->put.value, (uint32_t)o->put.value_bytes};
    return CR_OK;
}

/* One node has shown the PUT before a GIVE. It may have left out a later PUT of the same bytes. */
static enum cr_err confirm_author(struct opening *o)
{
    struct cr_hash writer;
    json_t *record;
    enum cr_err err = cr_prover_peek(&o->c->prover, o->written.key, &record);
    if (cr_client_number(record, "version") == o->written.version &&
        cr_json_read_hex(json_object_get(record, "writer"), writer.bytes, CR_HASH_BYTES) &&
        !cr_hash_equal(&writer, &o->out->sender)) {
        o->out->sender = (struct cr_hash){{0}};
        err = cr_client_fail(o->c->prover.why, CR_ERR_MISMATCH,
                             "it is a copy that another account has written");
    }
    json_decref(record);
    return err;
}

static enum cr_err find_author(struct opening *o, const json_t *record)
{
    struct cr_prover *p = &o->c->prover;
    if (o->c->is_unproven) {
        if (o->written.needs_value)
            return cr_client_fail(p->why, CR_ERR_CONFIG,
                                  "an unproven history needs the values: ask without hashes=1");
        (void)cr_json_read_hex(json_object_get(record, "owner"), o->out->owner.bytes,
                               CR_HASH_BYTES);
        o->is_author_guessed = !cr_json_read_hex(json_object_get(record, "writer"),
                                                 o->out->sender.bytes, CR_HASH_BYTES);
        if (o->is_author_guessed) o->out->sender = o->out->owner;
        return CR_OK;
    }
    const enum cr_err err = cr_prove_with_any(p, prove_author_at_node, o);
    if (err == CR_ERR_NOT_FOUND) {
        return cr_client_fail(p->why, CR_ERR_MISMATCH,
                              "the nodes have pruned the proof of its sender: ask an archive node, "
                              "or read it unproven");
    }
    if (err == CR_OK && o->written.writer == NULL && o->put.commit != o->written.version)
        return confirm_author(o);
    return err == CR_ERR_SIGNATURE ? CR_ERR_MISMATCH : err;
}

static enum cr_err open_value(struct opening *o)
{
    struct cr_collection *c = o->c;
    const struct cr_binding binding = {&c->pin.genesis_id, &o->out->sender, o->written.key};
    enum cr_err err = CR_OK;
    if (!cr_age_read(o->value.bytes, o->value.count, &o->file))
        return cr_client_fail(c->prover.why, CR_ERR_MISMATCH, "it is not a sealed value");
    memcpy(&o->out->nonce, o->value.bytes + CR_AGE_HEADER_BYTES, sizeof o->out->nonce);
    if (!unwrap(o)) {
        err = follow_head(c);
        if (err == CR_OK) err = cr_prove_with_any(&c->prover, unwrap_at_node, o);
    }
    if (err != CR_OK) return err;
    err = cr_sealed_open(&o->file, &o->out->file_key, &binding, &o->out->value);
    if (err == CR_ERR_MISMATCH && o->is_author_guessed) {
        err = cr_sealed_open(&o->file, &o->out->file_key, NULL, &o->out->value);
        cr_cipher_wipe(&o->out->file_key, sizeof o->out->file_key);
        o->out->is_sender_unknown = err == CR_OK;
        c->unknown_senders += o->out->is_sender_unknown;
    }
    if (err == CR_OK) return err;
    return cr_client_fail(c->prover.why, CR_ERR_MISMATCH,
                          err == CR_ERR_MISMATCH ? "it was sealed for another sender, key or chain"
                                                 : "its ciphertext is damaged");
}

enum cr_err cr_seal_open_record(struct cr_collection *c, const json_t *key, const json_t *record,
                                struct cr_unsealed *out)
{
    uint8_t key_bytes[CR_STATE_KEY_BYTES_MAX], value[CR_STATE_VALUE_BYTES_MAX];
    size_t key_count, value_count;
    struct cr_hash transaction, hash, writer;
    memset(out, 0, sizeof *out);
    const bool has_value =
        cr_json_read_bytes(json_object_get(record, "value"), value, sizeof value, &value_count);
    const bool has_hash =
        cr_json_read_hex(json_object_get(record, "value_sha256"), hash.bytes, sizeof hash);
    if (!cr_json_read_bytes(key, key_bytes, sizeof key_bytes, &key_count) ||
        !(has_value || has_hash))
        return cr_client_fail(c->prover.why, CR_ERR_MISMATCH, "the node sends no value");
    struct opening o = {
        .c = c,
        .written = {.key = {key_bytes, (uint32_t)key_count},
                    .value_sha256 = has_value ? cr_sha256(value, value_count) : hash,
                    .version = cr_client_number(record, "version"),
                    .needs_value = !has_value},
        .value = {value, has_value ? (uint32_t)value_count : 0},
        .out = out};
    if (cr_json_read_hex(json_object_get(record, "transaction"), transaction.bytes, CR_HASH_BYTES))
        o.written.transaction = &transaction;
    if (cr_json_read_hex(json_object_get(record, "writer"), writer.bytes, CR_HASH_BYTES))
        o.written.writer = &writer;
    enum cr_err err = cr_seal_check_record(c, o.written.key, 0);
    if (err == CR_OK) err = find_author(&o, record);
    return err == CR_OK ? open_value(&o) : err;
}

struct fetching {
    struct cr_state_value key;
    bool has_met_old, takes_old;
};

static enum cr_err fetch_at_node(struct cr_prover *p, void *context)
{
    struct fetching *f = context;
    const enum cr_err err = cr_prove_record(p, f->key);
    if (err != CR_OK || f->takes_old || cr_is_fresh(p->record.summary.timestamp_ms)) return err;
    f->has_met_old = true;
    return CR_ERR_UNAVAILABLE;
}

enum cr_err cr_seal_fetch(struct cr_collection *c, struct cr_state_value key, json_t **out)
{
    struct cr_prover *p = &c->prover;
    struct fetching f = {.key = key};
    *out = NULL;
    enum cr_err err = cr_seal_check_record(c, key, 0);
    if (err != CR_OK) return err;
    err = c->is_unproven ? cr_prover_peek(p, key, out) : cr_prove_with_any(p, fetch_at_node, &f);
    f.takes_old = true;
    if (err != CR_OK && f.has_met_old) err = cr_prove_with_any(p, fetch_at_node, &f);
    const struct cr_entry_record *record = &p->record.record;
    if (err == CR_OK && !c->is_unproven && p->record.has_record) {
        *out = json_pack("{s:o, s:o, s:o, s:o}", "key", cr_json_bytes(key.bytes, key.count),
                         "value", cr_json_bytes(record->value, record->value_bytes), "owner",
                         cr_json_id(&record->owner), "version", cr_json_number(record->version));
    }
    if (err != CR_OK || *out != NULL) return err;
    return cr_client_fail(p->why, CR_ERR_NOT_FOUND, "there is no such record");
}

enum cr_err cr_seal_get(struct cr_collection *c, struct cr_state_value key, struct cr_unsealed *out)
{
    json_t *record;
    memset(out, 0, sizeof *out);
    enum cr_err err = cr_seal_fetch(c, key, &record);
    if (err == CR_OK) err = cr_seal_open_record(c, json_object_get(record, "key"), record, out);
    json_decref(record);
    return err;
}

/* ---- answers of a node ---- */

static enum cr_seal_place place_of(const struct cr_collection *c, const json_t *key)
{
    uint8_t bytes[CR_STATE_KEY_BYTES_MAX];
    size_t count;
    if (!cr_json_read_bytes(key, bytes, sizeof bytes, &count)) return CR_SEAL_OUTSIDE;
    return cr_seal_place_of(&c->pin, (struct cr_state_value){bytes, (uint32_t)count});
}

/* `record` says where `item` has its value from. */
static enum cr_err open_item(struct cr_collection *c, const json_t *key, const json_t *record,
                             json_t *item, uint64_t *unreadable)
{
    struct cr_unsealed opened;
    json_object_del(item, "sender"); /* only we may say that */
    json_object_del(item, "unreadable");
    json_object_del(item, "sender_unknown");
    json_object_del(item, "mark");
    const bool has_value = json_object_get(item, "value") || json_object_get(item, "value_sha256");
    if (place_of(c, key) != CR_SEAL_VALUE || !has_value) return CR_OK;
    const enum cr_err err = cr_seal_open_record(c, key, record, &opened);
    if (err != CR_OK && err != CR_ERR_MISMATCH) return err;
    json_object_del(item, "value_sha256");
    if (err == CR_OK) {
        json_object_set_new(item, "value", cr_json_bytes(opened.value.bytes, opened.value.count));
    } else {
        json_object_del(item, "value");
        json_object_set_new(item, "unreadable", json_string(c->prover.why));
        ++*unreadable;
    }
    if (!c->is_unproven && !cr_hash_is_zero(&opened.sender))
        json_object_set_new(item, "sender", cr_json_id(&opened.sender));
    if (opened.is_sender_unknown) json_object_set_new(item, "sender_unknown", json_true());
    if (err != CR_OK && c->uses_marks) {
        json_object_set_new(item, "mark",
                            json_pack("{s:o, s:o}", "author", cr_json_id(&opened.sender), "nonce",
                                      cr_json_hex(opened.nonce.bytes, sizeof opened.nonce)));
    }
    cr_cipher_wipe(&opened, sizeof opened);
    return CR_OK;
}

static enum cr_err open_operation(struct cr_collection *c, const json_t *event, json_t *op,
                                  uint64_t *unreadable)
{
    if (strcmp(cr_client_text(op, "op"), "put") != 0) return CR_OK;
    json_t *actor = json_object_get(json_object_get(op, "account") ? op : event, "account");
    json_t *record = json_pack("{s:O?, s:O?, s:O?, s:O?}", "value", json_object_get(op, "value"),
                               "writer", actor, "version", json_object_get(event, "commit_index"),
                               "transaction", json_object_get(event, "id"));
    const enum cr_err err = open_item(c, json_object_get(op, "key"), record, op, unreadable);
    json_decref(record);
    return err;
}

static enum cr_err open_page(struct cr_collection *c, json_t *page, uint64_t *unreadable)
{
    json_t *records = json_object_get(page, "records");
    const bool has_values = json_object_get(json_array_get(records, 0), "value") != NULL;
    enum cr_err err = CR_OK;
    cr_write_cache_open(&c->prover.cache, has_values ? 0 : CR_CACHED_VALUE_BYTES_MAX);
    for (size_t i = 0; i < json_array_size(records) && err == CR_OK;) {
        json_t *record = json_array_get(records, i);
        const json_t *key = json_object_get(record, "key");
        if (place_of(c, key) != CR_SEAL_VALUE) {
            (void)json_array_remove(records, i);
            continue;
        }
        if (c->is_unproven && json_object_get(record, "value_sha256") &&
            !json_object_get(record, "value"))
            err = cr_prover_add_values(&c->prover, page, i);
        if (err == CR_OK) err = open_item(c, key, record, record, unreadable);
        i++;
    }
    if (json_object_get(page, "next") == NULL) cr_write_cache_close(&c->prover.cache);
    return err;
}

enum cr_err cr_seal_open_answer(struct cr_collection *c, json_t *answer, uint64_t *unreadable)
{
    const json_t *key = json_object_get(answer, "key");
    const json_t *versions = json_object_get(answer, "versions");
    const json_t *operations = json_object_get(answer, "operations");
    enum cr_err err = open_item(c, key, answer, answer, unreadable);
    for (size_t i = 0; i < json_array_size(versions) && err == CR_OK; i++)
        err =
            open_item(c, key, json_array_get(versions, i), json_array_get(versions, i), unreadable);
    for (size_t i = 0; i < json_array_size(operations) && err == CR_OK; i++)
        err = open_operation(c, answer, json_array_get(operations, i), unreadable);
    return err == CR_OK && json_object_get(answer, "records") ? open_page(c, answer, unreadable)
                                                              : err;
}
