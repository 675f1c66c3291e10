/* SPDX-License-Identifier: Apache-2.0 */
#include "client/fuel.h"

#include <inttypes.h>
#include <stdio.h>

#include "client/older.h"
#include "client/trace.h"

bool cr_fuel_is_missing(const struct cr_tx_file *file)
{
    for (size_t i = 0; i < cr_tx_file_count(file); i++)
        if (cr_tx_file_lacks_fuel(cr_tx_file_at(file, i))) return true;
    return false;
}

/* Of the fuel that the other operations leave. */
static uint64_t share_of(const struct cr_tx_file *file)
{
    uint64_t left = CR_FUEL_MAX, takers = 0;
    for (size_t i = 0; i < cr_tx_file_count(file); i++) {
        const json_t *op = cr_tx_file_at(file, i);
        takers += cr_tx_file_lacks_fuel(op);
        left -= cr_min(left, cr_client_number(op, "fuel"));
    }
    return left / cr_max(takers, 1);
}

json_t *cr_fuel_choose(const struct cr_tx_file *file, const json_t *trace)
{
    const uint64_t share = share_of(file);
    json_t *amounts = json_array();
    for (size_t i = 0; i < cr_tx_file_count(file); i++) {
        if (!cr_tx_file_lacks_fuel(cr_tx_file_at(file, i))) continue;
        const json_t *step = cr_client_step(trace, i);
        const uint64_t fuel =
            step ? cr_older_fuel_for(cr_client_number(step, "fuel_used"), share) : share;
        if (json_array_append_new(amounts, cr_json_number(fuel)) == 0) continue;
        json_decref(amounts);
        return NULL;
    }
    return amounts;
}

json_t *cr_fuel_add(const struct cr_tx_file *file, const json_t *amounts)
{
    json_t *list = json_array();
    bool is_whole = true;
    for (size_t i = 0, taken = 0; i < cr_tx_file_count(file) && is_whole; i++) {
        json_t *op = json_deep_copy(cr_tx_file_at(file, i));
        if (cr_tx_file_lacks_fuel(op)) {
            const json_int_t fuel = json_integer_value(json_array_get(amounts, taken++));
            is_whole = json_object_set_new(op, "fuel", json_integer(fuel)) == 0;
        }
        is_whole &= json_array_append_new(list, op) == 0;
    }
    if (is_whole) return list;
    json_decref(list);
    return NULL;
}

uint32_t cr_fuel_open(const struct cr_tx_file *file)
{
    uint32_t open = 0;
    for (size_t i = 0; i < cr_min(cr_tx_file_count(file), CR_RULE_OPS_MAX); i++)
        if (cr_tx_file_lacks_fuel(cr_tx_file_at(file, i))) open |= 1U << i;
    return open;
}

json_t *cr_fuel_take(const struct cr_tx_file *file, const json_t *answer)
{
    const json_t *quoted = json_object_get(json_object_get(answer, "quote"), "fuel");
    return quoted ? json_deep_copy(quoted) : cr_fuel_choose(file, json_object_get(answer, "trace"));
}

enum cr_err cr_fuel_build(const struct cr_tx_file *file, const struct cr_public_key *signer,
                          struct cr_tx_builder *builder, char why[CR_WHY_BYTES])
{
    struct cr_tx_file_failure failure = {"out of memory"};
    struct cr_hash id;
    json_t *shares = cr_fuel_choose(file, NULL), *list = shares ? cr_fuel_add(file, shares) : NULL;
    const struct cr_tx_file fuelled = {list, file->independent};
    enum cr_err err = list ? cr_tx_file_add(&fuelled, signer, builder, &failure) : CR_ERR_FULL;
    json_decref(list);
    json_decref(shares);
    if (err != CR_OK) return cr_client_fail(why, err, "%s", failure.text);
    err = cr_tx_end(builder, &id);
    if (err != CR_OK)
        return cr_client_fail(why, err, "the transaction cannot be encoded: %s", cr_err_text(err));
    return CR_OK;
}

/* ---- quotes ---- */

struct cr_question cr_quote_question(const uint8_t *signed_part, size_t count,
                                     const struct cr_quote_order *order,
                                     char path[CR_QUOTE_PATH_BYTES])
{
    const char *before = "&open=";
    size_t at = (size_t)snprintf(path, CR_QUOTE_PATH_BYTES, "/v1/trials?quote=1%s",
                                 order->skips_notice ? "&notice=skip" : "");
    for (uint32_t i = 0; i < CR_RULE_OPS_MAX; i++) {
        if (!(order->open >> i & 1)) continue;
        at += (size_t)snprintf(path + at, CR_QUOTE_PATH_BYTES - at, "%s%u", before, i);
        before = ".";
    }
    if (order->fee_max <= INT64_MAX)
        (void)snprintf(path + at, CR_QUOTE_PATH_BYTES - at, "&max_fee=%" PRIu64, order->fee_max);
    return (struct cr_question){.request = {.method = "POST",
                                            .path = path,
                                            .content_type = "application/octet-stream",
                                            .body = signed_part,
                                            .body_bytes = count,
                                            .reply_bytes_max = CR_RUN_JSON_BYTES_MAX}};
}

enum cr_err cr_quote_check_fee(const json_t *answer, uint64_t fee_max, char why[CR_WHY_BYTES])
{
    const json_t *quote = json_object_get(answer, "quote");
    if (fee_max == UINT64_MAX) return CR_OK;
    if (!quote) {
        (void)cr_older_refusal("/v1/trials?quote", "the nodes name no fee; that", why);
        return CR_ERR_VERSION;
    }
    const uint64_t fee = cr_client_number(quote, "fee");
    if (fee <= fee_max) return CR_OK;
    return cr_client_fail(why, CR_ERR_TOO_BIG,
                          "the fee of %" PRIu64 " units is above the limit of %" PRIu64, fee,
                          fee_max);
}
