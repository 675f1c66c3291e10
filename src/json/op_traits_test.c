/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: the traits of operations fit each other and their fields, by type and by name. */
#include "base/testing/unit.h"

#include "json/op.h"

static bool name_has(const char *name, enum cr_op_trait trait)
{
    json_t *op = json_pack("{s:s*}", "op", name);
    const bool has = cr_json_op_has(op, trait);
    json_decref(op);
    return has;
}

static void operations_with_fuel_run_code_and_can_pay(void **state)
{
    (void)state;
    for (enum cr_op_type type = CR_OP_CHECK; type <= CR_OP_START; type++) {
        const struct cr_op_form *form = cr_op_form_find(type);
        bool has_fuel = false;
        if (form == NULL) continue;
        for (const struct cr_field *field = form->fields; field->name != NULL; field++)
            has_fuel |= field->kind == CR_FIELD_FUEL;
        assert_int_equal(name_has(form->name, CR_TRAIT_RUNS_CODE), has_fuel);
        if (has_fuel) assert_true(name_has(form->name, CR_TRAIT_MOVES_MONEY));
    }
}

/* A further one gives the callers of every gateway a new power. */
static void a_gateway_signs_six_operations(void **state)
{
    static const char *const names[] = {"register", "transfer", "put", "delete", "check", "give"};
    size_t count = 0;
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(names); i++)
        assert_true(name_has(names[i], CR_TRAIT_GATEWAY_SIGNS));
    for (uint32_t type = 0; type <= UINT8_MAX; type++)
        count += cr_op_has((enum cr_op_type)type, CR_TRAIT_GATEWAY_SIGNS);
    assert_int_equal(count, CR_COUNT_OF(names));
}

static void a_name_has_the_traits_of_its_type(void **state)
{
    (void)state;
    assert_true(name_has("validator-add", CR_TRAIT_WAITS_FOR_EPOCH));
    assert_true(name_has("validator-standby", CR_TRAIT_WAITS_FOR_EPOCH));
    assert_false(name_has("validator-stake", CR_TRAIT_GATEWAY_SIGNS));
    assert_false(name_has("unknown", CR_TRAIT_GATEWAY_SIGNS));
    assert_false(name_has(NULL, CR_TRAIT_GATEWAY_SIGNS));
}

static void an_approval_can_pay_unless_it_withdraws(void **state)
{
    (void)state;
    assert_true(cr_op_moves_money(&(struct cr_op){.type = CR_OP_APPROVE}));
    assert_false(cr_op_moves_money(&(struct cr_op){.type = CR_OP_APPROVE, .flags = {true}}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(operations_with_fuel_run_code_and_can_pay),
        cmocka_unit_test(a_gateway_signs_six_operations),
        cmocka_unit_test(a_name_has_the_traits_of_its_type),
        cmocka_unit_test(an_approval_can_pay_unless_it_withdraws),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
