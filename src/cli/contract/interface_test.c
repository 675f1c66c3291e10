/* SPDX-License-Identifier: Apache-2.0 */
/* The JSON of these tests has ' in place of ". */
#include "cli/contract/interface.h"

#include <string.h>

#include "base/testing/unit.h"
#include "cli/contract/bindings.h"

enum { TEXT_BYTES = 2048 };

static char why[CR_JSON_WHY_BYTES];

static char *requote(const char *text, char out[TEXT_BYTES])
{
    (void)snprintf(out, TEXT_BYTES, "%s", text);
    for (char *at = out; (at = strchr(at, '\'')) != NULL;)
        *at = '"';
    return out;
}

static json_t *parse(const char *members)
{
    char text[TEXT_BYTES + 64];
    (void)snprintf(text, sizeof text, "{\"format\":\"creto-interface-1\",%s}",
                   requote(members, (char[TEXT_BYTES]){0}));
    why[0] = 0;
    return cr_interface_parse(text, strlen(text), why);
}

/* An interface whose function f has this schema for its input and output. */
static json_t *with_schema(const char *schema)
{
    char text[TEXT_BYTES];
    (void)snprintf(text, sizeof text, "'functions':{'f':{'input':%s,'output':%s}}", schema, schema);
    json_t *interface = parse(text);
    assert_non_null(interface);
    return interface;
}

/* An empty `part` expects an empty text. */
static void assert_says(const char *text, const char *part)
{
    if (part[0] == 0 || strstr(text, part) == NULL) assert_string_equal(text, part);
}

static void text_that_could_become_code_is_refused(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"'functions':{'f()':{}}", "letters"},
        {"'events':{'a\\nb':{}}", "letters"},
        {"'events':{'e':{'items':{'properties':{'a\\'':{}}}}}", "letters"},
        {"'events':{'e':{'$ref':'#/$defs/a'}},'$defs':{'a':{'enum':['a\\'']}}", "letters"},
        {"'events':{'e':{'type':'exit()'}}", "a type"},
        {"'events':{'e':{'format':'\\u001b'}}", "id, amount"},
        {"'events':{'e':{'description':'\\u202e'}}", "visible"},
        {"'events':{'e':{'\\u001b':1}}", "\"?\" is not supported"},
        {"'events':{'e':{'$ref':'other.json'}}", "not a schema"},
        {"'events':{'e':{'required':['a']}}", "not in"},
        {"'events':{'e':{'$ref':'#/$defs/a'}},'$defs':{'a':{'$ref':'#/$defs/a'}}", "itself"},
    };
    for (size_t i = 0; i < CR_COUNT_OF(cases); i++) {
        assert_null(parse(cases[i][0]));
        assert_says(why, cases[i][1]);
    }
}

/* Each of 6 definitions refers to the next 5 times. */
static void references_cannot_multiply_without_bound(void **state)
{
    (void)state;
    char text[TEXT_BYTES];
    FILE *out = fmemopen(text, sizeof text, "w");
    fputs("'events':{'e':{'$ref':'#/$defs/0'}},'$defs':{", out);
    for (int level = 0; level < 6; level++) {
        fprintf(out, "'%d':{'properties':{", level);
        for (int i = 0; i < 5; i++)
            fprintf(out, "'%d':{'$ref':'#/$defs/%d'}%s", i, level + 1, i < 4 ? "," : "}},");
    }
    fputs("'6':{}}", out);
    assert_int_equal(fclose(out), 0);
    assert_null(parse(text));
    assert_says(why, "more than 10000");
}

static void inputs_are_checked(void **state)
{
    (void)state;
    static const char *const cases[][4] = {
        /* a schema, an input that fits, another, and the reason */
        {"{'type':'object'}", "", "[]", "type array"},
        {"{'type':['number','null']}", "1", "true", "type boolean"},
        {"{}", "{'a':1}", "{'a':1,'a':2}", "not JSON"},
        {"{'format':'amount'}", "'9223372036854775807'", "'9223372036854775808'", "whole"},
        {"{'format':'amount'}", "0", "-1", "whole"},
        {"{'format':'amount','minimum':2}", "'2'", "'1'", "minimum of 2"},
        {"{'format':'id'}", "null", "'ab'", "not an id"},
        {"{'maximum':9007199254740992}", "9007199254740992", "9007199254740993", "maximum"},
        {"{'maxLength':1}", "'\\u00fc'", "'ab'", "maxLength"},
        {"{'minItems':1}", "[0]", "[]", "minItems"},
        {"{'items':{'enum':['a']}}", "['a']", "['a','a\\u0000']", "input[1] is not one"},
        {"{'properties':{'a':{}},'required':['a']}", "{'a':1,'b':2}", "", "input.a is missing"},
        {"{'additionalProperties':false}", "{}", "{'b':2}", "input.b is an unknown"},
    };
    for (size_t i = 0; i < CR_COUNT_OF(cases); i++) {
        char text[TEXT_BYTES];
        const char *right = cases[i][1], *wrong = cases[i][2];
        json_t *interface = with_schema(cases[i][0]);
        assert_true(cr_interface_allows(interface, "f", requote(right, text), strlen(right), why));
        assert_false(cr_interface_allows(interface, "g", text, strlen(right), why));
        assert_false(cr_interface_allows(interface, "f", requote(wrong, text), strlen(wrong), why));
        assert_says(why, cases[i][3]);
        json_decref(interface);
    }
}

static void assert_change(const char *from, const char *to, const char *change)
{
    char text[TEXT_BYTES] = "";
    json_t *before = with_schema(from), *after = with_schema(to);
    FILE *out = fmemopen(text, sizeof text, "w");
    cr_interface_print_changes(out, before, after);
    assert_int_equal(fclose(out), 0);
    assert_says(text, change);
    json_decref(before);
    json_decref(after);
}

static void stricter_inputs_and_wider_outputs_are_listed(void **state)
{
    (void)state;
    static const char *const wide_and_strict[][2] = {
        {"{'type':'number'}", "{'type':'integer'}"},
        {"{'enum':['a','b']}", "{'enum':['a']}"},
        {"{'maxLength':2}", "{'maxLength':1}"},
        {"{'minimum':1}", "{'minimum':2}"},
        {"{}", "{'format':'id'}"},
    };
    for (size_t i = 0; i < CR_COUNT_OF(wide_and_strict); i++) {
        const char *wide = wide_and_strict[i][0], *strict = wide_and_strict[i][1];
        assert_change(wide, strict, "f.input accepts fewer values");
        assert_change(strict, wide, "f.output can have other values");
    }
    const char *optional = "{'items':{'properties':{'a':{}}}}";
    const char *required = "{'items':{'properties':{'a':{}},'required':['a']}}";
    assert_change("{}", optional, "");
    assert_change(optional, "{}", "f.output[].a goes away");
    assert_change(optional, required, "f.input[].a becomes required");
    assert_change(required, optional, "f.output[].a can be missing");
}

static void no_method_replaces_another(void **state)
{
    (void)state;
    json_t *interface = parse("'functions':{'pay_out':{},'pay-out':{}}");
    assert_false(cr_bindings_are_possible(interface, why));
    json_decref(interface);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(text_that_could_become_code_is_refused),
        cmocka_unit_test(references_cannot_multiply_without_bound),
        cmocka_unit_test(inputs_are_checked),
        cmocka_unit_test(stricter_inputs_and_wider_outputs_are_listed),
        cmocka_unit_test(no_method_replaces_another),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
