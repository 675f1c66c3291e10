/* SPDX-License-Identifier: Apache-2.0 */
/* What each protocol has: features, operations, settings and host functions. */
#include "base/testing/golden.h"

#include "ledger/contracts/runner.h"
#include "ledger/governance/settings.h"
#include "wire/op_form.h"

/* From the oldest to the newest; the last three are unknown. */
static const uint32_t order[] = {1, 1003, 2, 3, 4, 5, 1004, UINT32_MAX};
enum { RELEASED = 5, KNOWN = 5 };

#define NAME(name) #name,
static const char *const names[] = {CR_FEATURES(NAME)};

static void print_protocol(FILE *out, uint32_t protocol)
{
    const struct cr_settings settings = {.rules = protocol};
    fprintf(out, "protocol %u\n  features:", protocol);
    for (enum cr_feature feature = 0; feature < CR_FEATURES_COUNT; feature++)
        if (cr_protocol_has(protocol, feature)) fprintf(out, " %s", names[feature]);
    fputs("\n  operations from 7 on:", out);
    for (uint32_t type = 0; type <= UINT8_MAX; type++) {
        const struct cr_op_form *form = cr_op_form_find((enum cr_op_type)type);
        if (form != NULL && cr_protocol_reaches(protocol, form->since)) fprintf(out, " %u", type);
    }
    fputs("\n  stored settings:", out);
    for (uint32_t i = 0; cr_setting_at(i) != NULL; i++)
        if (cr_settings_store(&settings, cr_setting_at(i)))
            fprintf(out, " %u", cr_setting_at(i)->id);
    fputs("\n  host functions:\n", out);
    const struct cr_wasm_environment environment = cr_contract_environment(protocol);
    for (uint32_t i = 0; i < environment.imports_count; i++) {
        const struct cr_wasm_import *import = &environment.imports[i];
        fprintf(out, "    %s.%s %s\n", import->module, import->name, import->signature);
    }
}

/* `make golden` does not write this file: a difference would split released chains. */
static void released_protocols_never_change(void **state)
{
    char text[4096] = "";
    FILE *out = fmemopen(text, sizeof text - 1, "w");
    (void)state;
    assert_non_null(out);
    for (size_t i = 0; i < RELEASED; i++)
        print_protocol(out, order[i]);
    assert_int_equal(fclose(out), 0);
    assert_string_equal(text, golden_read("tests/golden/features.txt"));
    assert_int_equal(order[RELEASED - 1], CR_PROTOCOL_NEWEST);
}

static void no_protocol_loses_a_feature(void **state)
{
    (void)state;
    for (enum cr_feature feature = 0; feature < CR_FEATURES_COUNT; feature++) {
        assert_false(cr_protocol_has(0, feature));
        assert_true(cr_protocol_has(order[KNOWN - 1], feature));
        for (size_t i = 1; i < CR_COUNT_OF(order); i++)
            assert_true(cr_protocol_has(order[i], feature) >=
                        cr_protocol_has(order[i - 1], feature));
    }
}

static void protocols_are_ordered_by_age(void **state)
{
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(order); i++) {
        for (size_t k = 0; k < CR_COUNT_OF(order); k++) {
            assert_int_equal(cr_protocol_reaches(order[i], order[k]), i >= k);
            assert_int_equal(cr_protocol_is_known(order[i], order[k]),
                             k < KNOWN ? i <= k : i < RELEASED);
        }
    }
}

static void a_genesis_gets_the_rules_of_its_protocol(void **state)
{
    static struct cr_genesis genesis;
    (void)state;
    for (size_t i = 1; i < KNOWN; i++) {
        genesis.protocol = order[i];
        const struct cr_settings settings = cr_settings_of_genesis(&genesis);
        assert_int_equal(settings.rules, order[i]);
        assert_int_equal(settings.protocol, order[i]);
        assert_int_equal(settings.takeover_ms > 0, order[i] != CR_PROTOCOL_DRAFT);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(released_protocols_never_change),
                                       cmocka_unit_test(no_protocol_loses_a_feature),
                                       cmocka_unit_test(protocols_are_ordered_by_age),
                                       cmocka_unit_test(a_genesis_gets_the_rules_of_its_protocol)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
