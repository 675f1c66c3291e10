/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include <stdlib.h>

#include "client/fuel.h"
#include "client/older.h"

#define CALL                  "{\"op\":\"call\"}"
#define USED(operation, fuel) "{\"operation\":" #operation ",\"fuel_used\":" #fuel "}"

static void expect_amounts(const char *operations, const char *trace, const char *expected)
{
    json_t *list = json_loads(operations, 0, NULL),
           *steps = trace ? json_loads(trace, 0, NULL) : NULL;
    json_t *amounts = cr_fuel_choose(&(struct cr_tx_file){.operations = list}, steps);
    char *text = json_dumps(amounts, JSON_COMPACT);
    assert_string_equal(text, expected);
    free(text);
    json_decref(amounts);
    json_decref(steps);
    json_decref(list);
}

static void the_fuel_is_twice_the_use_within_its_bounds(void **state)
{
    (void)state;
    expect_amounts(CALL, "[" USED(0, 300000) "]", "[600000]");
    expect_amounts(CALL, "[" USED(0, 7) "]", "[200000]");
    expect_amounts(CALL, "[" USED(0, 6000000) "]", "[10000000]");
    expect_amounts(CALL, "[" USED(0, 9223372036854775807) "]", "[10000000]");
}

/* Must hold: the sum never exceeds what a transaction may declare. */
static void operations_share_what_the_named_fuel_leaves(void **state)
{
    static const char list[] =
        "[{\"op\":\"put\"}," CALL ",{\"op\":\"call\",\"fuel\":4000000},{\"op\":\"deploy\"}]";
    (void)state;
    expect_amounts(list, NULL, "[3000000,3000000]");
    expect_amounts(list, "[" USED(1, 150000) "," USED(2, 1) "," USED(3, 2000000) "]",
                   "[300000,3000000]");
}

/* A liar may pose as an old node, whose dry runs need only be similar. */
static void a_quote_counts_only_with_an_equal_one(void **state)
{
    (void)state;
    json_t *old = json_pack("{s:s, s:[]}", "result", "ok", "operations");
    json_t *quoted = json_copy(old);
    json_object_set_new(quoted, "quote", json_pack("{s:i, s:[]}", "fee", 9, "fuel"));
    assert_true(cr_older_dry_runs_are_alike(old, quoted));
    assert_false(cr_older_dry_runs_are_alike(quoted, old));
    json_decref(old);
    json_decref(quoted);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_fuel_is_twice_the_use_within_its_bounds),
        cmocka_unit_test(operations_share_what_the_named_fuel_leaves),
        cmocka_unit_test(a_quote_counts_only_with_an_equal_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
