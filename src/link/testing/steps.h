/* SPDX-License-Identifier: Apache-2.0 */
/* steps.h: the records, events and expectations that the tests of a relayer share. */
#ifndef CR_LINK_TESTING_STEPS_H
#define CR_LINK_TESTING_STEPS_H

#include "link/testing/chains.h"

/* A step has failed for this reason, and has sent no call. */
#define EXPECT_FAILURE(is_done, reason)                                                        \
    do {                                                                                       \
        the_link.why[0] = 0;                                                                   \
        assert_false(is_done);                                                                 \
        if (strstr(the_link.why, reason) == NULL) fail_msg("the reason is: %s", the_link.why); \
        assert_string_equal(sent.calls, "");                                                   \
    } while (0)

/* The calls since the last time. */
#define EXPECT_CALLS(functions)                     \
    do {                                            \
        assert_string_equal(sent.calls, functions); \
        sent.calls[0] = 0;                          \
    } while (0)

#define SOURCE_LIST "/v1/state?prefix=cargo/"
#define LINK_LIST   "/v1/state?prefix=" LINK

/* The chores are due at each step. */
#define STEP_UNTIL(condition)                                               \
    for (const uint64_t until_us = cr_now_us() + 30000000; !(condition);) { \
        assert_true(cr_now_us() < until_us);                                \
        cr_relay_wait(relay, cr_now_us() + 10000);                          \
        relay->chores_us = 0;                                               \
        (void)cr_relay_step(relay);                                         \
    }

#define TEST(name) cmocka_unit_test_teardown(name, stop_relay)

/* The link has accepted this commit, with the digest ONES. */
enum { ACCEPTED = 900 };

static inline void note_change(const char *text, bool is_hearsay)
{
    struct cr_record_key key = {.count = strlen(text)};
    memcpy(key.bytes, text, key.count);
    cr_relay_note_change(relay, &key, (struct cr_relay_need){.is_hearsay = is_hearsay});
}

/* The last character of each key that waits for its import. */
static inline const char *changed_keys(void)
{
    static uint8_t text[16];
    const char *hex;
    json_t *need;
    size_t count = 0;
    json_object_foreach(relay->changed, hex, need)
    {
        assert_int_equal(cr_hex_decode(hex + strlen(hex) - 2, 2, &text[count++], 1), CR_OK);
    }
    text[count] = 0;
    return (const char *)text;
}

static inline void expect_advance(uint64_t epoch, uint32_t votes)
{
    assert_true(cr_relay_keep_up(relay));
    EXPECT_CALLS("advance ");
    assert_int_equal(cr_load_le(sent.bundle, 8), epoch);
    assert_int_equal(cr_load_le(sent.bundle + CR_EPOCH_CERT_HEAD_BYTES - 2 + CR_SUMMARY_BYTES, 2),
                     votes);
}

static inline json_t *accepted_json(void)
{
    return json_pack("{s:i, s:o, s:s}", "commit", ACCEPTED, "time_ms", cr_json_number(NOW_MS),
                     "effects_digest", ONES);
}

static inline void note_accepted(void)
{
    struct cr_link_commit commit;
    json_t *json = accepted_json();
    assert_true(cr_link_read_commit(json, &commit));
    json_decref(json);
    relay->is_watcher = true;
    relay->feeds.generation = 1;
    cr_relay_note_accepted(relay, &commit);
}

/* It is the answer for every index. A NULL `effects` leaves that member out. */
static inline struct route *serve_commit(int index, uint64_t time_ms, const char *effects)
{
    return serve("/v1/commits",
                 json_pack("{s:[{s:i, s:s, s:o, s:i, s:s*}]}", "commits", "index", index, "digest",
                           ONES, "timestamp_ms", cr_json_number(time_ms), "transactions", 0,
                           "effects_digest", effects));
}

static inline void expect_watch(const char *calls, uint32_t unchecked)
{
    assert_true(cr_relay_watch(relay));
    EXPECT_CALLS(calls);
    assert_int_equal(relay->unchecked_count, unchecked);
}

/* Its owner at the source is ONES. Version 0 is an absence. */
static inline json_t *link_record(char name, int version)
{
    json_t *at = accepted_json();
    if (version > 0)
        json_object_update_new(at, json_pack("{s:i, s:s}", "version", version, "owner", ONES));
    return json_pack("{s:s, s:i, s:o, s:o}", "owner", LINK, "version", 1, "key",
                     json_sprintf(LINK "/1/at/cargo/%c", name), "value", as_text(at));
}

static inline json_t *serve_page(const char *path, json_t *records, const char *next)
{
    return serve(path, json_pack("{s:i, s:o*, s:s*}", "commit_index", 1000, "records", records,
                                 "next", next))
        ->answer;
}

/* One transaction with this operation. With NULL it has no member "operations". */
static inline json_t *events_of(json_t *op)
{
    json_t *data = json_loads("{\"movements\":[]" REST_OF_EVENT "}", 0, NULL);
    json_object_set_new(data, "operations", json_pack("[o]", op));
    return json_pack("[{s:s, s:s, s:o}]", "id", "1001.0", "event", "transaction", "data", data);
}

static inline bool take(bool (*take_events)(struct cr_relay *, const json_t *), json_t *op)
{
    json_t *events = events_of(op);
    const bool is_taken = take_events(relay, events);
    json_decref(events);
    return is_taken;
}

static inline json_t *op_of(const char *name, const char *key)
{
    return json_pack("{s:s*, s:s*}", "op", name, "key", key);
}

static inline json_t *import_put(char name, int version)
{
    json_t *op = link_record(name, version);
    json_object_set_new(op, "op", json_string("put"));
    return op;
}

static inline json_t *accepted_event(const char *contract, json_t *generation)
{
    json_t *data = accepted_json();
    json_object_set_new(data, "generation", generation);
    return json_pack("{s:s, s:s, s:s, s:o}", "op", "event", "name", "accepted", "account", contract,
                     "data", as_text(data));
}

static inline void serve_events(const char *path, json_t *events, const char *next)
{
    serve(path, json_pack("{s:o, s:s, s:i, s:b}", "events", events, "next", next, "era", 0, "more",
                          false));
}

/* Replaces a number in the JSON text that is this member of `holder`. Returns `holder`. */
static inline json_t *forge(json_t *holder, const char *member, const char *name,
                            const char *digits)
{
    json_t *rest = json_loads(cr_client_text(holder, member), 0, NULL);
    json_object_del(rest, name);
    rest = as_text(rest);
    json_object_set_new(holder, member,
                        json_sprintf("{\"%s\":%s,%s", name, digits, json_string_value(rest) + 1));
    json_decref(rest);
    return holder;
}

/* No node of the source shows any commit yet. */
static inline void start_watcher(void)
{
    start_relay(1);
    relay->is_watcher = true;
    relay->feeds.generation = 1;
    serve_page("/v1/state", json_array(), NULL);
}

/* One transaction with this operation, and then the link's event. */
static inline json_t *accepted_after(json_t *op)
{
    json_t *events = events_of(op), *data = json_object_get(json_array_get(events, 0), "data");
    json_array_append_new(json_object_get(data, "operations"),
                          accepted_event(LINK, json_integer(1)));
    return events;
}

#endif
