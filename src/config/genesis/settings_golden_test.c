/* SPDX-License-Identifier: Apache-2.0 */
/* Generates the table of docs/reference/settings.md from the ledger's table of settings and the
 * profiles of a new genesis. Only the last column, the meaning, is taken from the page itself. */
#include "base/testing/golden.h"

#include <inttypes.h>
#include <string.h>

#include "config/genesis/genesis_file.h"
#include "config/quantity.h"
#include "ledger/governance/settings.h"

#define PAGE   "docs/reference/settings.md"
#define HEADER "| id | setting | range | default | from protocol | meaning |\n"

static struct cr_settings defaults_of(const char *profile)
{
    static struct cr_genesis genesis;
    genesis = (struct cr_genesis){.protocol = CR_PROTOCOL_NEWEST};
    assert_true(cr_genesis_profile(profile, &genesis.params));
    cr_genesis_profile_settings(profile, &genesis);
    return cr_settings_of_genesis(&genesis);
}

/* Some settings allow 0, which turns them off, but no other small value. */
static uint64_t least_above_zero(const struct cr_setting *setting)
{
    struct cr_settings settings = defaults_of("wan");
    settings.economy = 1; /* for the fees */
    for (uint64_t value = 1; value < setting->most; value++) {
        cr_setting_set(&settings, setting, value);
        if (cr_settings_conflict(&settings, &settings) == NULL) return value;
    }
    return setting->most;
}

static void print_number(FILE *out, uint64_t number)
{
    uint64_t group = 1;
    while (number / group >= 1000)
        group *= 1000;
    fprintf(out, "%" PRIu64, number / group);
    while ((group /= 1000) > 0)
        fprintf(out, ",%03" PRIu64, number / group % 1000);
}

static void print_value(FILE *out, const struct cr_setting *setting, uint64_t value)
{
    char text[CR_QUANTITY_BYTES];
    const uint64_t unit_us = cr_quantity_unit_of(setting->name);
    if (unit_us != 0)
        fputs(cr_quantity_text(value, unit_us, text), out);
    else if (value >= 1 << 30 && (value & (value - 1)) == 0)
        fprintf(out, "2^%d", __builtin_ctzll(value));
    else
        print_number(out, value);
}

static void print_range(FILE *out, const struct cr_setting *setting)
{
    const uint64_t most = cr_setting_most(setting, CR_PROTOCOL_NEWEST);
    uint64_t least = setting->least;
    if (least == 0 && least_above_zero(setting) > 1) {
        fputs("0, or ", out);
        least = least_above_zero(setting);
    }
    print_value(out, setting, least);
    fputs(most == least + 1 ? " or " : " to ", out);
    print_value(out, setting, most);
    if (most == setting->most) return;
    fprintf(out, "; in protocol %" PRIu32 " up to ", setting->since);
    print_value(out, setting, setting->most);
}

static void print_default(FILE *out, const struct cr_setting *setting)
{
    const struct cr_settings wan = defaults_of("wan"), lan = defaults_of("lan");
    print_value(out, setting, cr_setting_get(&wan, setting));
    if (cr_setting_get(&lan, setting) == cr_setting_get(&wan, setting)) return;
    fputs(" (`lan`: ", out);
    print_value(out, setting, cr_setting_get(&lan, setting));
    fputs(")", out);
}

static void print_meaning(FILE *out, const struct cr_setting *setting, const char *table)
{
    char cell[64];
    (void)snprintf(cell, sizeof cell, "| `%s` |", setting->name);
    const char *row = strstr(table, cell);
    if (row == NULL) fail_msg("add the row \"%s MEANING |\" to " PAGE, cell);
    const char *end = row + strcspn(row, "\n"), *meaning = end - 1;
    while (meaning[-1] != '|')
        meaning--;
    fprintf(out, "%.*s\n", (int)(end - meaning), meaning);
}

static void print_row(FILE *out, const struct cr_setting *setting, const char *table)
{
    fprintf(out, "| %" PRIu32 " | `%s` | ", setting->id, setting->name);
    if (strcmp(setting->name, "protocol") == 0)
        fputs("the running protocol or the next one", out);
    else
        print_range(out, setting);
    fputs(" | ", out);
    print_default(out, setting);
    fprintf(out, " | %" PRIu32 " |",
            cr_protocol_is_draft(setting->since) ? (uint32_t)CR_PROTOCOL_2 : setting->since);
    print_meaning(out, setting, table);
}

static void print_page(FILE *out)
{
    const struct cr_setting *setting;
    const char *page = golden_read(PAGE), *table = strstr(page, HEADER);
    assert_non_null(table);
    const char *rest = strstr(table, "\n\n");
    assert_non_null(rest);
    fprintf(out, "%.*s" HEADER "|---:|---|---|---|---:|---|\n", (int)(table - page), page);
    for (uint32_t i = 0; (setting = cr_setting_at(i)) != NULL; i++)
        if (setting->successor == 0) print_row(out, setting, table);
    fputs(rest + 1, out);
}

static void the_page_is_current(void **state)
{
    (void)state;
    golden_expect_printed(PAGE, print_page);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_page_is_current)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
