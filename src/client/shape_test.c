/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: an answer with a missing or mistyped member is a failure of its node, in every kind of
 * call. */
#include "client/testing/mock_nodes.h"
#include "tests/vectors/vectors.h"

#include "client/deliver.h"
#include "client/read.h"
#include "client/routes.h"
#include "ledger/governance/admission.h"

/* `path` is like "records[1].key". Without a `value` the member is removed. */
static char *spoil(const json_t *answer, const char *path, json_t *value)
{
    json_t *copy = json_deep_copy(answer), *at = copy;
    char *steps = strdup(path), *rest, *step = strtok_r(steps, ".[]", &rest);
    for (char *next; (next = strtok_r(NULL, ".[]", &rest)) != NULL; step = next)
        at = json_is_array(at) ? json_array_get(at, strtoul(step, NULL, 10))
                               : json_object_get(at, step);
    if (value == NULL)
        assert_int_equal(json_object_del(at, step), 0);
    else if (json_is_array(at))
        assert_int_equal(json_array_set(at, strtoul(step, NULL, 10), value), 0);
    else
        assert_int_equal(json_object_set(at, step, value), 0);
    char *text = json_dumps(copy, 0);
    json_decref(copy);
    free(steps);
    return text;
}

static void expect_named(const char *message, const char *member)
{
    char quoted[128];
    (void)snprintf(quoted, sizeof quoted, "\"%s\" is ", member);
    if (!strstr(message, quoted)) fail_msg("'%s' does not name %s", message, member);
}

static void expect_skipped(const char *path, const char *bad, const char *member, const char *good)
{
    struct cr_question question = {.request = {.method = "GET", .path = path}};
    struct cr_read read;
    start(false, CR_TRANSPORT_TCP);
    add(0, bad);
    add(1, good);
    assert_int_equal(cr_read(client, &question, &read), CR_FOUND);
    assert_true(mocks[0].requests == 1 && mocks[1].requests == 1);
    cr_read_free(&read);

    question.is_pinned = true;
    assert_int_equal(cr_read(client, &question, &read), CR_FAILED);
    assert_int_equal(read.err, CR_ERR_UNAVAILABLE);
    expect_named(read.why, member);
    cr_read_free(&read);
    stop();
}

static void a_read_skips_the_node_and_names_the_member(void **state)
{
    (void)state;
    json_t *all = vectors_load("shapes");
    for (size_t i = 0; i < json_array_size(all); i++) {
        const json_t *vector = json_array_get(all, i), *answer = json_object_get(vector, "answer");
        const json_t *faults = json_object_get(vector, "faults");
        char *good = json_dumps(answer, 0);
        for (size_t k = 0; k < json_array_size(faults); k++) {
            const json_t *fault = json_array_get(faults, k);
            const char *member = json_string_value(json_array_get(fault, 0));
            char *bad = spoil(answer, member, json_array_get(fault, 1));
            expect_skipped(vector_text(vector, "path"), bad, member, good);
            free(bad);
        }
        free(good);
    }
    json_decref(all);
}

static void nothing_is_signed_on_a_status_without_a_height(void **state)
{
    struct cr_terms terms;
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, "{\"ready\":true,\"epoch\":1,\"genesis_id\":" SOME_HASH REST_OF_STATUS "}");
    assert_int_equal(cr_client_terms(client, &terms, why), CR_ERR_UNAVAILABLE);
    expect_named(why, "commit_index");
    stop();
}

#define FINAL(more) "{\"state\":\"final\",\"result\":\"ok\",\"position\":0" more "}"

/* The status of a problem must not get it past the check. */
static void a_final_outcome_without_its_commit_stays_open(void **state)
{
    const struct cr_parcel parcel = {.bytes = (const uint8_t *)"tx", .count = 2};
    const struct cr_delivery_order order = {
        .parcels = &parcel, .count = 1, .deadline_us = UINT64_MAX};
    struct cr_call_result result;
    (void)state;
    for (unsigned status = 200; status <= 400; status += 200) {
        start(false, CR_TRANSPORT_TCP);
        add(0, FINAL(""))->status = status;
        struct cr_call *call = cr_delivery_start(client, &order);
        UNTIL(call->is_done || call->reply.text[0] != 0) continue;
        expect_named(cr_call_error(call), "commit_index");
        add(1, FINAL(",\"commit_index\":9"));
        UNTIL(call->is_done) continue;
        assert_int_equal(cr_call_outcome(call, 0, &result), CR_OUTCOME_FINAL);
        assert_int_equal(result.commit_index, 9);
        stop();
    }
}

static void an_event_without_its_operations_is_not_delivered(void **state)
{
    struct cr_call *call;
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, "{\"next\":\"5.0\",\"more\":false,\"era\":0,\"events\":[{\"id\":\"5.0\","
           "\"event\":\"transaction\",\"data\":{\"movements\":[]" REST_OF_EVENT "}}]}");
    assert_int_equal(cr_client_follow(client, "prefix=a", "1", &call), CR_OK);
    UNTIL(call->is_done) continue;
    assert_int_equal(call->err, CR_ERR_UNAVAILABLE);
    expect_named(cr_call_error(call), "events[0].data.operations");
    stop();
}

/* A new result of this kind needs a row in "x-results" of docs/openapi.json. */
static void each_result_that_leaves_the_id_usable_has_a_class(void **state)
{
    (void)state;
    for (enum cr_result result = 0; (int)result < (int)CR_RESULTS_END; result++) {
        if (!cr_result_leaves_id_usable(result)) continue;
        const struct cr_classed_result *row = cr_classed_results;
        while (row->label && strcmp(row->label, cr_result_label(result)) != 0)
            row++;
        assert_true(row->is == CR_CLASS_REFUSED || row->is == CR_CLASS_PASSING);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_read_skips_the_node_and_names_the_member),
        cmocka_unit_test(nothing_is_signed_on_a_status_without_a_height),
        cmocka_unit_test(a_final_outcome_without_its_commit_stays_open),
        cmocka_unit_test(an_event_without_its_operations_is_not_delivered),
        cmocka_unit_test(each_result_that_leaves_the_id_usable_has_a_class),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
