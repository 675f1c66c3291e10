/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: a follower asks, delivers and filters as those of the other libraries do.
 * Method: the vectors that all libraries share. */
#include "tests/vectors/vectors.h"

#include "client/answers.h"
#include "client/follow_changes.h"
#include "client/follow_rule.h"
#include "client/rule.h"
#include "json/value.h"

static const char *const states[] = {"unasked",   "asked",   "late",   "page",
                                     "recovered", "refused", "failed", NULL};
static const char *const steps[] = {"ask",       "wait",    "deliver", "unserved",
                                    "recovered", "refused", NULL};

static unsigned index_of(const char *word, const char *const *words)
{
    unsigned i = 0;
    while (words[i] && strcmp(word, words[i]) != 0)
        i++;
    assert_non_null(words[i]);
    return i;
}

static bool flag_of(const json_t *object, const char *name, bool preset)
{
    return json_object_get(object, name) ? json_is_true(json_object_get(object, name)) : preset;
}

static uint64_t number_of(const json_t *object, const char *name, uint64_t preset)
{
    return json_object_get(object, name) ? cr_client_number(object, name) : preset;
}

/* Text after a space is not part of the id. NULL: the start. */
static struct cr_place place_of(const char *text)
{
    struct cr_event_id id = {0};
    if (text) assert_true(cr_event_id_read(text, strcspn(text, " "), &id));
    return id.place;
}

static struct cr_follow_source source_of(const json_t *node)
{
    const char *state = vector_text(node, "state"), *problem = vector_text(node, "refuses");
    const json_t *events = json_object_get(node, "events");
    if (!state) state = problem ? "refused" : vector_text(node, "next") ? "page" : "unasked";
    struct cr_follow_source source = {
        .state = index_of(state, states),
        .weight = number_of(node, "weight", 1),
        .seat = CR_VALIDATORS_MAX,
        .is_avoided = flag_of(node, "avoided", false),
        .is_repeated = flag_of(node, "repeated", false),
        .searched = place_of(vector_text(node, "searched")),
        .events = json_array(),
        .next = {place_of(vector_text(node, "next")), true, number_of(node, "era", 0)},
        .more = flag_of(node, "more", false),
        .is_stale = flag_of(node, "stale", false),
        .kept_commit = vector_text(node, "kept")
                           ? CR_KEPT_OUTDATED
                           : (int64_t)number_of(node, "kept", CR_KEPT_UNNAMED)};
    (void)snprintf(source.problem, sizeof source.problem, "%s", problem ? problem : "");
    for (size_t i = 0; i < json_array_size(events); i++) {
        const char *text = json_string_value(json_array_get(events, i));
        const char *name = strstr(text, "unconfirmed") ? "unconfirmed" : "text";
        json_array_append_new(source.events, json_pack("{s:s%, s:{s:s}}", "id", text,
                                                       strcspn(text, " "), "data", name, text));
    }
    return source;
}

static bool is_set(const struct cr_authors *set, const json_t *wanted, const char *name)
{
    const json_t *list = json_object_get(wanted, name);
    for (size_t i = 0; i < json_array_size(list); i++)
        if (!cr_authors_has(set, (uint32_t)json_integer_value(json_array_get(list, i))))
            return false;
    return cr_authors_count(set) == json_array_size(list);
}

static bool is_place(struct cr_place place, const char *text)
{
    return place.commit == place_of(text).commit && place.position == place_of(text).position;
}

static bool is_verdict(const struct cr_follow_verdict *v, const json_t *wanted)
{
    const json_t *searched = json_object_get(wanted, "searched");
    for (uint32_t i = 0; i < CR_VALIDATORS_MAX && v->step > CR_FOLLOW_WAIT; i++)
        if (!is_place(v->searched[i], json_string_value(json_array_get(searched, i)))) return false;
    return v->step == index_of(vector_text(wanted, "step"), steps) &&
           is_set(&v->nodes, wanted, "nodes") && v->node == number_of(wanted, "node", 0) &&
           v->wait_seconds == number_of(wanted, "wait", 0) &&
           v->count == number_of(wanted, "count", 0) &&
           is_place(v->after.place, vector_text(wanted, "after")) &&
           v->is_confirmed == flag_of(wanted, "confirmed", false) &&
           v->is_ahead == flag_of(wanted, "ahead", false) &&
           v->more == flag_of(wanted, "more", false) &&
           is_set(&v->overruled, wanted, "overruled") && is_set(&v->reports, wanted, "reports");
}

static void rounds_have_the_shared_verdicts(void **state)
{
    (void)state;
    json_t *vectors = vectors_load("follow");
    const json_t *rounds = json_object_get(vectors, "rounds");
    assert_true(json_array_size(rounds) > 0);
    for (size_t i = 0; i < json_array_size(rounds); i++) {
        const json_t *round = json_array_get(rounds, i), *nodes = json_object_get(round, "nodes");
        const bool has_after = !json_is_null(json_object_get(round, "after"));
        struct cr_follow_verdict verdict;
        struct cr_follow_survey survey = {
            .needed = number_of(round, "needed", 2),
            .is_strict = flag_of(round, "strict", false),
            .compares = flag_of(round, "compares", true),
            .has_after = has_after,
            .after = {{has_after, 0}, flag_of(round, "has_era", has_after), 0},
            .wait_seconds = 5};
        for (uint32_t k = 0; k < json_array_size(nodes); k++) {
            cr_authors_add(&survey.nodes, k);
            survey.sources[k] = source_of(json_array_get(nodes, k));
        }
        cr_follow_judge(&survey, &verdict);
        if (!is_verdict(&verdict, json_object_get(round, "verdict")))
            fail_msg("%s", vector_text(round, "name"));
        CR_FOR_EACH_VOICE (k, &survey.nodes)
            json_decref(survey.sources[k].events);
    }
    json_decref(vectors);
}

/* Only this library takes several URLs for one validator. */
static void a_validator_counts_once(void **state)
{
    (void)state;
    const struct cr_follow_source quiet = {.state = CR_SOURCE_PAGE, .weight = 1, .seat = 3};
    struct cr_follow_survey survey = {
        .needed = 2, .is_strict = true, .has_after = true, .sources = {quiet, quiet}};
    struct cr_follow_verdict verdict;
    cr_authors_add(&survey.nodes, 0);
    cr_authors_add(&survey.nodes, 1);
    cr_follow_judge(&survey, &verdict);
    assert_int_equal(verdict.step, CR_FOLLOW_UNSERVED);
    survey.sources[1].seat = 2;
    cr_follow_judge(&survey, &verdict);
    assert_int_equal(verdict.step, CR_FOLLOW_DELIVER);
}

static void events_have_the_shared_changes(void **state)
{
    (void)state;
    json_t *vectors = vectors_load("follow"), *found = json_array();
    const json_t *vector = json_object_get(vectors, "changes");
    struct cr_record_key prefix;
    struct cr_change_cursor at = {0};
    struct cr_change c;
    assert_true(cr_json_read_bytes(json_object_get(vector, "prefix"), prefix.bytes,
                                   sizeof prefix.bytes, &prefix.count));
    while (cr_changes_next(json_object_get(vector, "events"), &prefix, &at, &c)) {
        json_array_append_new(found,
                              json_pack("{s:s, s:o, s:o*, s:s, s:s, s:I}", "op",
                                        c.is_delete ? "delete" : "put", "key",
                                        cr_json_bytes(c.key, c.key_count), "value",
                                        c.is_delete ? NULL : cr_json_bytes(c.value, c.value_count),
                                        "writer", c.writer, "transaction", c.transaction,
                                        "commit_index", (json_int_t)c.commit_index));
    }
    assert_true(json_equal(found, json_object_get(vector, "changes")));
    json_decref(found);
    json_decref(vectors);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rounds_have_the_shared_verdicts),
        cmocka_unit_test(a_validator_counts_once),
        cmocka_unit_test(events_have_the_shared_changes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
