/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/assignments.h"

#include <string.h>

#include "config/genesis/genesis_file.h"
#include "config/quantity.h"

/* Reads one assignment of `count` bytes. */
static int read_one(const char *text, size_t count, json_t *out)
{
    char name[64];
    uint64_t value;
    const size_t name_bytes = strspn(text, "abcdefghijklmnopqrstuvwxyz_");
    if (name_bytes == 0 || name_bytes >= sizeof name || text[name_bytes] != '=')
        return cr_cli_fail(CR_EXIT_USAGE, "'%.*s' is not NAME=VALUE", (int)count, text);
    const char *digits = text + name_bytes + 1;
    memcpy(name, text, name_bytes);
    name[name_bytes] = 0;
    const uint64_t unit_us = cr_quantity_unit_of(name);
    if (!cr_quantity_read(digits, count - name_bytes - 1, unit_us, &value))
        return cr_cli_fail(CR_EXIT_USAGE, "%s: the value is not %s", name,
                           cr_quantity_form(unit_us));
    if (json_object_get(out, name) != NULL)
        return cr_cli_fail(CR_EXIT_USAGE, "%s is given twice", name);
    if (json_object_set_new(out, name, json_integer((json_int_t)value)) != 0)
        return cr_cli_fail(CR_EXIT_USAGE, "out of memory");
    return CR_EXIT_OK;
}

static int read_word(const char *text, json_t *out)
{
    for (;;) {
        const size_t count = strcspn(text, ",");
        const int code = read_one(text, count, out);
        if (code != CR_EXIT_OK || text[count] == 0) return code;
        text += count + 1;
    }
}

json_t *cr_assignments_read(const struct cr_words *words)
{
    json_t *values = json_object();
    for (uint32_t i = 0; i < words->count; i++) {
        if (read_word(words->list[i], values) == CR_EXIT_OK) continue;
        json_decref(values);
        return NULL;
    }
    return values;
}

struct cr_option cr_assignments_option(struct cr_words *out)
{
    return (struct cr_option)CR_OPT_LIST(
        "set", "NAME=VALUE", out,
        "a setting of the new network; repeat it, or separate with commas");
}

int cr_assignments_apply(const struct cr_words *words, struct cr_genesis *genesis)
{
    struct cr_config_failure failure;
    json_t *values = cr_assignments_read(words), *value;
    const char *name;
    int code = values != NULL ? CR_EXIT_OK : CR_EXIT_USAGE;
    json_object_foreach(values, name, value)
    {
        if (cr_genesis_set(genesis, name, (uint64_t)json_integer_value(value), &failure) == CR_OK)
            continue;
        code = cr_cli_fail(CR_EXIT_USAGE, "--set: %s", failure.text);
        break;
    }
    json_decref(values);
    return code;
}

void cr_cli_warn_of_idle_delay(uint64_t idle_delay_us)
{
    if (idle_delay_us <= UINT64_C(22000000)) return; /* docs/spec/proposing.md 4.2 */
    (void)cr_cli_fail(CR_EXIT_OK,
                      "warning: with idle_delay_us above 22s, clients can take an idle network for "
                      "outdated, and refuse to seal values; choose a shorter delay");
}
