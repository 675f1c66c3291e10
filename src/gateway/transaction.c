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
    json_t *fuelled = cr_fuel_is_missing(&s->file) ? cr_fuel_add(&s->file, fuel) : NULL;
    const struct cr_tx_file file = {fuelled ? fuelled : s->file.operations, s->file.independent};
    const bool is_added = cr_tx_file_add(&file, &signer->public, builder, failure) == CR_OK;
    json_decref(fuelled);
    return is_added;
}

/* The id follows from the request, and "valid_until" and "fuel" of its entry. So the same
 * transaction can be signed again, also by a new key of the account. */
static struct cr_hash build(struct cr_gateway_signer *signer, const struct cr_signing *s,
                            const json_t *entry, struct cr_tx_builder *builder)
{
    struct cr_tx_file_failure failure;
    struct cr_hash id = {{0}};
    cr_signing_begin(signer, s, cr_client_number(entry, "valid_until"), builder);
    if (cr_signing_add_operations(signer, s, json_object_get(entry, "fuel"), builder, &failure)) {
        struct cr_tx_builder ended = *builder;
        (void)!cr_tx_end(&ended, &id); /* signing reports a failure */
    }
    return id;
}

uint64_t cr_signing_valid_until(const struct cr_signing *s)
{
    return cr_min(cr_client_valid_until(&s->chain), INT64_MAX);
}

json_t *cr_signing_new_entry(struct cr_gateway_signer *signer, const struct cr_signing *s,
                             json_t *fuel)
{
    struct cr_tx_builder builder;
    json_t *entry = json_pack("{s:o, s:I, s:O*}", "request", cr_json_id(&s->request), "valid_until",
                              (json_int_t)cr_signing_valid_until(s), "fuel", fuel);
    const struct cr_hash id = build(signer, s, entry, &builder);
    if (json_object_set_new(entry, "id", cr_json_id(&id)) == 0) return entry;
    json_decref(entry);
    return NULL;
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
    return cr_sign_built(signer->key, signer->public.alg, &builder, &out->count, why);
}
