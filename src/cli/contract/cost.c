/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/contract/cost.h"

#include "ledger/contracts/calls.h"
#include "ledger/governance/settings.h"

enum { LARGEST_MAX = 5, NAME_BYTES_MAX = 80 };

/* A name can have any bytes, so only printable ones are kept. */
static json_t *describe_function(const uint8_t *code, size_t count, struct cr_wasm_size size)
{
    char text[NAME_BYTES_MAX + 1] = "";
    uint32_t name_bytes = 0;
    const uint8_t *name = cr_wasm_function_name(code, count, size.function, &name_bytes);
    for (size_t i = 0; name != NULL && i < name_bytes && i < NAME_BYTES_MAX; i++)
        text[i] = (char)(name[i] >= ' ' && name[i] <= '~' ? name[i] : '?');
    if (text[0] == 0) (void)snprintf(text, sizeof text, "function %u", size.function);
    return json_pack("{s:s,s:I}", "name", text, "bytes", (json_int_t)size.bytes);
}

void cr_cli_cost_add(json_t *report, const uint8_t *code, size_t count)
{
    const json_int_t fuel = (json_int_t)count * CR_FUEL_PER_CODE_BYTE;
    const json_int_t budget = (json_int_t)cr_setting_named("fuel_per_second")->preset;
    (void)json_object_set_new(report, "size_fuel", json_integer(fuel));
    (void)json_object_set_new(report, "calls_per_second",
                              json_integer(budget / (CR_FUEL_PER_RUN + fuel)));

    struct cr_wasm_size sizes[LARGEST_MAX];
    const size_t found = cr_wasm_largest_functions(code, count, sizes, LARGEST_MAX);
    json_t *largest = json_array();
    for (size_t i = 0; i < found; i++)
        (void)json_array_append_new(largest, describe_function(code, count, sizes[i]));
    (void)json_object_set_new(report, "largest", largest);
}

void cr_cli_cost_print(const json_t *report)
{
    printf("fuel       %lld in each call, for these bytes\n",
           json_integer_value(json_object_get(report, "size_fuel")));
    printf("calls      at most %lld a second, in protocol 3 with the default budget\n",
           json_integer_value(json_object_get(report, "calls_per_second")));
    const json_t *largest = json_object_get(report, "largest");
    for (size_t i = 0; i < json_array_size(largest); i++) {
        const json_t *function = json_array_get(largest, i);
        printf("%-10s %lld bytes: %s\n", i == 0 ? "largest" : "",
               json_integer_value(json_object_get(function, "bytes")),
               json_string_value(json_object_get(function, "name")));
    }
}
