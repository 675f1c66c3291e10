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
