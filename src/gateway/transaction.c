/* SPDX-License-Identifier: Apache-2.0 */
/* transaction.c: the transaction that a request and its entry in the journal stand for. */
#include <string.h>

#include "client/fuel.h"
#include "client/sign.h"
#include "gateway/signer.h"

void cr_signing_begin(struct cr_gateway_signer *signer, const struct cr_signing *s,
                      uint64_t valid_until, struct cr_tx_builder *builder)
{
    struct cr_tx fields = {.account = signer->account,
                           .valid_until_commit = valid_until,
                           .flags = s->file.independent ? CR_TX_INDEPENDENT : 0};
    memcpy(fields.chain, s->chain.chain, sizeof fields.chain);
    memcpy(fields.client_id, s->name.bytes, sizeof fields.client_id);
    cr_tx_begin(builder, signer->bytes, sizeof signer->bytes, &fields);
}

bool cr_signing_add_operations(const struct cr_gateway_signer *signer, const struct cr_signing *s,
                               const json_t *fuel, struct cr_tx_builder *builder,
                               struct cr_tx_file_failure *failure)
{
    if (!s->root) {
        struct cr_reader reader = cr_reader_of(s->encoded, s->encoded_bytes);
        struct cr_op put;
        CR_ASSERT(cr_op_read(&reader, &put) == CR_OK);
        cr_tx_add(builder, &put);
        return true;
    }
    json_t *fuelled = cr_fuel_is_missing(&s->file) ? cr_fuel_add(&s->file, fuel) : NULL;
    const struct cr_tx_file file = {fuelled ? fuelled : s->file.operations, s->file.independent};
    const bool is_added = cr_tx_file_add(&file, &signer->public, builder, failure) == CR_OK;
    json_decref(fuelled);
    return is_added;
}

const char *cr_signing_record_key(const struct cr_signing *s, const char *prefix,
                                  char out[CR_STATE_KEY_BYTES_MAX])
{
    char client_id[2 * CR_TX_CLIENT_ID_BYTES + 1];
    cr_hex_encode(s->name.bytes, CR_TX_CLIENT_ID_BYTES, client_id);
    (void)snprintf(out, CR_STATE_KEY_BYTES_MAX, "%.*s%s", CR_GATEWAY_ONCE_BYTES_MAX, prefix,
                   client_id);
    return out;
}

/* They come last, so that the caller's operations keep their numbers. */
bool cr_signing_add_record(const struct cr_signing *s, const char *prefix,
                           struct cr_tx_builder *builder)
{
    struct cr_tx_file_failure failure;
    char key[CR_STATE_KEY_BYTES_MAX];
    cr_signing_record_key(s, prefix, key);
    json_t *list =
        json_pack("[{s:s, s:s, s:b}, {s:s, s:s, s:o}]", "op", "check", "key", key, "absent", true,
                  "op", "put", "key", key, "value", cr_json_id(&s->request));
    const struct cr_tx_file file = {list, s->file.independent};
    const bool is_added = list && cr_tx_file_add(&file, NULL, builder, &failure) == CR_OK;
    json_decref(list);
    return is_added && builder->err == CR_OK;
}

/* The id follows from the request and the other members of its entry. So the same
 * transaction can be signed again, also by a new key of the account. */
static struct cr_hash build(struct cr_gateway_signer *signer, const struct cr_signing *s,
                            const json_t *entry, struct cr_tx_builder *builder)
{
    struct cr_tx_file_failure failure;
    struct cr_hash id = {{0}};
    const char *once = json_string_value(json_object_get(entry, "once"));
    cr_signing_begin(signer, s, cr_client_number(entry, "valid_until"), builder);
    if (cr_signing_add_operations(signer, s, json_object_get(entry, "fuel"), builder, &failure) &&
        (!once || cr_signing_add_record(s, once, builder))) {
        struct cr_tx_builder ended = *builder;
        (void)!cr_tx_end(&ended, &id); /* signing reports a failure */
    }
    return id;
}

uint64_t cr_signing_valid_until(const struct cr_signing *s)
{
    return cr_min(cr_client_valid_until(&s->chain), INT64_MAX);
}

bool cr_signing_build_trial(struct cr_gateway_signer *signer, const struct cr_signing *s,
                            struct cr_tx_builder *builder)
{
    json_t *entry =
        json_pack("{s:I, s:o, s:s*}", "valid_until", (json_int_t)cr_signing_valid_until(s), "fuel",
                  cr_fuel_choose(&s->file, NULL), "once", signer->once);
    if (!entry) return false;
    struct cr_hash id = build(signer, s, entry, builder);
    json_decref(entry);
    return !cr_hash_is_zero(&id) && cr_tx_end(builder, &id) == CR_OK;
}

static json_t *make_entry(struct cr_gateway_signer *signer, const struct cr_signing *s,
                          uint64_t valid_until, json_t *fuel, const char *once)
{
    struct cr_tx_builder builder;
    json_t *entry = json_pack("{s:o, s:I, s:O*, s:s*}", "request", cr_json_id(&s->request),
                              "valid_until", (json_int_t)valid_until, "fuel", fuel, "once", once);
    const struct cr_hash id = build(signer, s, entry, &builder);
    if (json_object_set_new(entry, "id", cr_json_id(&id)) == 0) return entry;
    json_decref(entry);
    return NULL;
}

json_t *cr_signing_new_entry(struct cr_gateway_signer *signer, const struct cr_signing *s,
                             json_t *fuel)
{
    return make_entry(signer, s, cr_signing_valid_until(s), fuel, signer->once);
}

static json_t *records_of(struct cr_gateway_signer *signer, const struct cr_signing *s,
                          const json_t *entry)
{
    struct cr_tx_builder builder;
    struct cr_tx tx;
    struct cr_op op;
    json_t *records = json_array();
    struct cr_hash id = build(signer, s, entry, &builder);
    if (cr_tx_end(&builder, &id) != CR_OK ||
        cr_tx_decode_unsigned(builder.bytes, builder.bytes_count, &tx) != CR_OK)
        return records; /* signing reports a failure */
    for (size_t position = 0; cr_tx_op_next(&tx, &position, &op);) {
        if (op.type != CR_OP_PUT && op.type != CR_OP_DELETE) continue;
        json_t *record = json_integer((json_int_t)cr_shared_record_of(&op));
        if (json_array_append_new(records, record) == 0) continue;
        json_decref(records);
        return NULL;
    }
    return records;
}

const char *cr_signing_add_to_sequence(struct cr_gateway_signer *signer, const struct cr_signing *s,
                                       const json_t *entry)
{
    return cr_sequence_add_own(signer->journal, &s->name, s->chain.era,
                               records_of(signer, s, entry));
}

/* Of the fuel of all operations, the amounts that the request leaves out. NULL: out of memory. */
static json_t *missing_fuel_of(const struct cr_signing *s, const json_t *all)
{
    json_t *amounts = json_array();
    for (size_t i = 0; i < cr_min(cr_tx_file_count(&s->file), json_array_size(all)); i++) {
        if (!cr_tx_file_lacks_fuel(cr_tx_file_at(&s->file, i))) continue;
        if (json_array_append(amounts, json_array_get(all, i)) == 0) continue;
        json_decref(amounts);
        return NULL;
    }
    return amounts;
}

static enum cr_err shared_entry_of(const struct cr_signing *s, const json_t *finding, json_t **out)
{
    if (!cr_journal_has_hash(finding, "request", &s->request)) return CR_ERR_MISMATCH;
    *out = json_deep_copy(finding);
    json_object_del(*out, "state");
    json_object_del(*out, "era");
    return *out ? CR_OK : CR_ERR_FULL;
}

enum cr_err cr_signing_entry_of(struct cr_gateway_signer *signer, const struct cr_signing *s,
                                const json_t *finding, json_t **out)
{
    if (json_object_get(finding, "operation")) return shared_entry_of(s, finding, out);
    const char *prefixes[] = {signer->once, NULL}; /* it may be older than the option */
    json_t *fuel = missing_fuel_of(s, json_object_get(finding, "fuel"));
    enum cr_err err = fuel ? CR_ERR_MISMATCH : CR_ERR_FULL;
    for (size_t i = 0; i < CR_COUNT_OF(prefixes) && err == CR_ERR_MISMATCH; i++) {
        json_t *entry =
            make_entry(signer, s, cr_client_number(finding, "valid_until"), fuel, prefixes[i]);
        if (!entry) err = CR_ERR_FULL;
        if (json_equal(json_object_get(entry, "id"), json_object_get(finding, "id"))) err = CR_OK;
        if (err == CR_OK) *out = json_incref(entry);
        json_decref(entry);
    }
    json_decref(fuel);
    return err;
}

static enum cr_err sign_built(struct cr_gateway_signer *signer, struct cr_tx_builder *builder,
                              size_t *count, char why[CR_WHY_BYTES])
{
    const enum cr_alg alg = signer->public.alg;
    if (!signer->hardware) return cr_sign_built(signer->key, alg, builder, count, why);
    uint8_t signature[CR_SIG_BYTES_MAX];
    struct cr_hash id;
    enum cr_err err = cr_sign_end(builder, &id, why);
    if (err == CR_OK) err = cr_hardware_sign(signer->hardware, &id, signature, why);
    return err == CR_OK ? cr_sign_append(builder, alg, signature, count, why) : err;
}

static enum cr_err sign_stored(struct cr_gateway_signer *signer, const struct cr_tx *tx,
                               struct cr_tx *out, char why[CR_WHY_BYTES])
{
    struct cr_tx_builder builder = cr_sign_rebuild(tx, signer->bytes);
    size_t count = 0;
    const enum cr_err err = sign_built(signer, &builder, &count, why);
    return err == CR_OK ? cr_sign_decode_rebuilt(&builder, &tx->id, out, why) : err;
}

enum cr_err cr_signing_sign(struct cr_gateway_signer *signer, const struct cr_signing *s,
                            struct cr_parcel *out, char why[CR_WHY_BYTES])
{
    struct cr_tx_builder builder;
    out->bytes = signer->bytes;
    out->has_trace = s->has_trace;
    out->is_independent = s->file.independent;
    out->id = build(signer, s, s->entry, &builder);
    if (!cr_journal_has_hash(s->entry, "id", &out->id))
        return cr_client_fail(why, CR_ERR_MISMATCH, "the journal has another transaction for it");
    return sign_built(signer, &builder, &out->count, why);
}

/* One that was found in the ledger keeps its signature. Otherwise a node could invent neighbours
 * for a write, and have them signed. */
enum cr_err cr_signing_load_shared(struct cr_gateway_signer *signer, const struct cr_hash *id,
                                   struct cr_tx *out, char why[CR_WHY_BYTES])
{
    const struct cr_hash key = cr_shared_bytes_key(signer->journal, id);
    size_t count = CR_TX_BYTES_MAX;
    struct cr_tx own;
    const char *fault = cr_journal_get(signer->journal, &key, signer->batch, &count);
    if (fault) return cr_client_fail(why, CR_ERR_IO, "the journal of the gateway: %s", fault);
    if (cr_tx_decode_unsigned(signer->batch, count, &own) == CR_OK && cr_hash_equal(&own.id, id))
        return sign_stored(signer, &own, out, why);
    if (cr_tx_decode(signer->batch, count, out) == CR_OK && cr_hash_equal(&out->id, id))
        return CR_OK;
    return cr_client_fail(why, CR_ERR_MISMATCH, "the journal does not have its transaction");
}

json_t *cr_signing_add_outcome(const struct cr_signing *s, json_t *row)
{
    json_t *outcome = s->end.item;
    json_object_set_new(outcome, "state",
                        json_string(s->end.delivery == CR_DELIVERY_FINAL ? "final" : "rejected"));
    json_object_set_new(outcome, "outcome", json_string("definite"));
    if (json_object_set(row, "outcome", outcome) == 0 &&
        json_object_set_new(row, "era", cr_json_number(s->chain.era)) == 0)
        return row;
    json_decref(row);
    return NULL;
}
