/* SPDX-License-Identifier: Apache-2.0 */
#include "client/answers.h"

#include <string.h>

#include "base/text.h"
#include "client/routes.h"
#include "wire/commit.h"

const char *cr_client_word(const json_t *string)
{
    const char *text = json_string_value(string);
    for (size_t at = 0, bytes; at < json_string_length(string); at += bytes) {
        bytes = cr_text_visible(text + at);
        if (bytes == 0) return "?";
    }
    return text == NULL ? "" : text;
}

const char *cr_client_text(const json_t *object, const char *name)
{
    return cr_client_word(json_object_get(object, name));
}

uint64_t cr_client_number(const json_t *object, const char *name)
{
    const json_int_t number = json_integer_value(json_object_get(object, name));
    return number < 0 ? 0 : (uint64_t)number;
}

const char *cr_client_result(const json_t *item)
{
    static const char problem[] = "urn:creto:problem:";
    const char *result = cr_client_text(item, "result"), *type = cr_client_text(item, "type");
    if (result[0] != 0 || strncmp(type, problem, sizeof problem - 1) != 0) return result;
    return type + sizeof problem - 1;
}

enum cr_result cr_tx_result_named(const char *label)
{
    for (uint32_t number = 0; number < CR_RESULTS_END; number++) {
        const char *known = cr_result_label((enum cr_result)number);
        if (known != NULL && strcmp(known, label) == 0) return (enum cr_result)number;
    }
    return CR_RESULT_OK;
}

uint32_t cr_client_count_failed(const json_t *item)
{
    const json_t *results = json_object_get(item, "operations");
    uint32_t count = 0;
    for (size_t i = 0; i < json_array_size(results); i++)
        count += strcmp(cr_client_word(json_array_get(results, i)), "ok") != 0;
    return count;
}

static enum cr_result_class class_of(const char *result)
{
    for (const struct cr_classed_result *row = cr_classed_results; row->label; row++)
        if (strcmp(result, row->label) == 0) return row->is;
    return CR_CLASS_OTHER;
}

enum cr_delivery cr_delivery_judge(int status, const json_t *answer)
{
    const char *state = cr_client_text(answer, "state"), *result = cr_client_result(answer);
    const bool ordered = cr_client_number(answer, "commit_index") > 0;
    if (status == 429 || status >= 500) return CR_DELIVERY_OPEN;
    if (strcmp(state, "final") == 0) return CR_DELIVERY_FINAL;
    if (strcmp(state, "received") == 0) return CR_DELIVERY_RECEIVED;
    if (strcmp(result, "expired") == 0) return CR_DELIVERY_EXPIRED;
    if (strcmp(state, "rejected") == 0 && ordered) return CR_DELIVERY_REJECTED;
    if (class_of(result) == CR_CLASS_INVALID) return CR_DELIVERY_INVALID;
    return class_of(result) == CR_CLASS_REFUSED ? CR_DELIVERY_REFUSED : CR_DELIVERY_OPEN;
}

bool cr_client_is_denial(const json_t *problem)
{
    return class_of(cr_client_result(problem)) == CR_CLASS_DENIED;
}

bool cr_client_chain_read(const json_t *status, struct cr_client_chain *out)
{
    const char *hex = cr_client_text(status, "genesis_id");
    if (cr_hex_decode(hex, strlen(hex), out->genesis_id.bytes, CR_HASH_BYTES) != CR_OK)
        return false;
    memcpy(out->chain, out->genesis_id.bytes, sizeof out->chain);
    out->commit_index = cr_client_number(status, "commit_index");
    out->era = cr_era_start(cr_client_number(status, "epoch"));
    out->tx_ttl_max = cr_client_number(status, "tx_ttl_max");
    out->first_commit = cr_client_number(status, "first_commit");
    return !cr_hash_is_zero(&out->genesis_id);
}

uint64_t cr_client_fit_ttl(const struct cr_client_chain *chain, uint64_t ttl)
{
    const uint64_t most = chain->tx_ttl_max;
    return most == 0 ? ttl : cr_min(ttl, most - most / 16);
}

uint64_t cr_client_valid_until(const struct cr_client_chain *chain)
{
    return chain->commit_index + cr_client_fit_ttl(chain, CR_TTL_PRESET);
}
