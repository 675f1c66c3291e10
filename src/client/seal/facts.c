/* SPDX-License-Identifier: Apache-2.0 */
#include "client/seal/facts.h"

#include "client/seal/collection.h"
#include "os/clock.h"

enum {
    ID_DIGITS = 2 * CR_HASH_BYTES,
    SUBJECT_BYTES = 1 + 2 * CR_STATE_KEY_BYTES_MAX + 1 + ID_DIGITS + 1,
    RECORDS_MAX = 100,
    PAGES_MAX = 1000,
    FILTER_NAMES_LEAST = 5,
    FILTER_NAMES_MAX = 256,
    PATH_BYTES = 7000, /* proxies take 8 KiB */
};

static const struct {
    const char *route, *ending, *absence; /* without an ending, the subject is an id */
} questions[] = {
    [CR_FACT_HEAD] = {"/v1/state/", "/.seal", "no-such-key"},
    [CR_FACT_RECORDS] = {"/v1/state?prefix=", "/", NULL},
    [CR_FACT_TABLE] = {"/v1/state?prefix=", "/", NULL},
    [CR_FACT_RESERVED] = {"/v1/prefixes/", "/", "no-such-prefix"},
    [CR_FACT_VALUE] = {"/v1/state/", "", "no-such-key"},
    [CR_FACT_ACCOUNT] = {"/v1/accounts/", NULL, "unknown-account"},
    [CR_FACT_EXECUTED] = {"/v1/transactions/", NULL, "unknown-transaction"},
};

static bool begins_with(struct cr_state_value value, const char *text)
{
    return value.count >= strlen(text) && memcmp(value.bytes, text, strlen(text)) == 0;
}

bool cr_seal_is_ciphertext(struct cr_state_value value)
{
    return begins_with(value, CR_AGE_INTRO);
}

bool cr_seal_is_head(struct cr_state_value value)
{
    return begins_with(value, "CSH1");
}

/* ---- subjects: a digit for the kind, the name in hexadecimal, and perhaps ".ACCOUNT" ---- */

static const char *write_subject(enum cr_seal_fact kind, struct cr_state_value name,
                                 const struct cr_hash *account, char out[SUBJECT_BYTES])
{
    CR_ASSERT(name.count <= CR_STATE_KEY_BYTES_MAX);
    char *end = out + 1 + (size_t)2 * name.count;
    out[0] = (char)('0' + kind);
    cr_hex_encode(name.bytes, name.count, out + 1);
    if (account != NULL) {
        *end = '.';
        cr_hex_encode(account->bytes, CR_HASH_BYTES, end + 1);
    }
    return out;
}

static enum cr_seal_fact kind_of(const char *subject)
{
    return (enum cr_seal_fact)(subject[0] - '0');
}

static const char *account_of(const char *subject)
{
    return subject + strlen(subject) - ID_DIGITS;
}

static size_t name_bytes_of(const char *subject)
{
    return strcspn(subject + 1, ".") / 2;
}

static void fail(struct cr_seal_facts *facts, enum cr_err err, const char *why)
{
    facts->err = cr_client_fail(facts->why, err, "%s", why);
    facts->may_pass = false;
    json_object_clear(facts->wanted); /* the checks that go on will want theirs again */
}

/* Takes `value`. */
static void store(struct cr_seal_facts *facts, json_t **object, const char *subject, json_t *value)
{
    if (*object == NULL) *object = json_object();
    if (json_object_set_new_nocheck(*object, subject, value) != 0)
        fail(facts, CR_ERR_FULL, "out of memory");
}

const json_t *cr_seal_facts_find(const struct cr_seal_facts *facts, enum cr_seal_fact kind,
                                 struct cr_state_value name, const struct cr_hash *account)
{
    char subject[SUBJECT_BYTES];
    return json_object_get(facts->known, write_subject(kind, name, account, subject));
}

/* Its value in `wanted` says whether the filter can answer it. */
void cr_seal_facts_want(struct cr_seal_facts *facts, enum cr_seal_fact kind,
                        struct cr_state_value name, const struct cr_hash *account)
{
    char subject[SUBJECT_BYTES];
    store(facts, &facts->wanted, write_subject(kind, name, account, subject),
          json_boolean(kind == CR_FACT_HEAD));
}

/* ---- questions ---- */

static void write_path(const char *subject, char path[PATH_BYTES])
{
    const enum cr_seal_fact kind = kind_of(subject);
    const char *ending = questions[kind].ending;
    (void)snprintf(path, PATH_BYTES, "%s%s", questions[kind].route, ending ? "" : subject + 1);
    if (ending == NULL) return;
    struct cr_record_key key = {.count = name_bytes_of(subject)};
    CR_ASSERT(key.count + strlen(ending) <= sizeof key.bytes);
    CR_ASSERT(cr_hex_decode(subject + 1, 2 * key.count, key.bytes, key.count) == CR_OK);
    while (*ending != 0)
        key.bytes[key.count++] = (uint8_t)*ending++;
    cr_record_key_add(&key, path, PATH_BYTES);
    const size_t at = strlen(path);
    if (kind == CR_FACT_RECORDS) {
        (void)snprintf(path + at, PATH_BYTES - at, "&owner=%s&limit=%d", account_of(subject),
                       RECORDS_MAX);
    }
}

/* Chooses the wanted subjects of the next question, and writes its path. */
static json_t *choose_subjects(const struct cr_seal_facts *facts, char path[PATH_BYTES])
{
    json_t *subjects = json_array(), *can_filter;
    size_t at = (size_t)snprintf(path, PATH_BYTES, "/v1/seals?names");
    const char *subject;
    json_object_foreach(facts->wanted, subject, can_filter)
    {
        const size_t count = json_array_size(subjects);
        if (facts->has_no_filter || !json_is_true(can_filter) || count == FILTER_NAMES_MAX ||
            at > PATH_BYTES - SUBJECT_BYTES ||
            json_array_append_new(subjects, json_string_nocheck(subject)) != 0)
            break;
        at += (size_t)snprintf(path + at, PATH_BYTES - at, "%c%s", count ? '.' : '=', subject + 1);
    }
    if (json_array_size(subjects) >= FILTER_NAMES_LEAST) return subjects;
    json_decref(subjects);
    subject = json_object_iter_key(json_object_iter(facts->wanted));
    write_path(subject, path);
    return json_pack("[s]", subject);
}

static const char *subject_at(const struct cr_facts_read *read, size_t index)
{
    return json_string_value(json_array_get(read->subjects, index));
}

static void end_read(struct cr_facts_read *read)
{
    cr_call_free(read->call);
    json_decref(read->subjects);
    json_decref(read->records);
    *read = (struct cr_facts_read){0};
}

static void ask(struct cr_seal_facts *facts, struct cr_facts_read *read, struct cr_call *whole,
                const char *path)
{
    cr_call_free(read->call);
    read->call = read->subjects ? cr_ask(whole->client,
                                         CR_GET(path, .ignores_times = true, .may_be_old = true))
                                : NULL;
    if (cr_call_add_part(whole, read->call)) return;
    end_read(read);
    fail(facts, CR_ERR_FULL, "out of memory");
}

static void begin_read(struct cr_seal_facts *facts, struct cr_facts_read *read,
                       struct cr_call *whole)
{
    char path[PATH_BYTES];
    read->plain_since = read->sealed_since = UINT64_MAX;
    read->subjects = choose_subjects(facts, path);
    for (size_t i = 0; i < json_array_size(read->subjects); i++)
        json_object_del(facts->wanted, subject_at(read, i));
    ask(facts, read, whole, path);
}

/* ---- answers. NULL: the answer does not have the fact ---- */

static const char *writer_of(const json_t *record)
{
    return cr_client_text(record, json_object_get(record, "writer") ? "writer" : "owner");
}

static bool read_value(const json_t *record, uint8_t bytes[CR_STATE_VALUE_BYTES_MAX],
                       struct cr_state_value *out)
{
    size_t count = 0;
    const bool is_read = cr_json_read_bytes(json_object_get(record, "value"), bytes,
                                            CR_STATE_VALUE_BYTES_MAX, &count);
    *out = (struct cr_state_value){bytes, (uint32_t)count};
    return is_read;
}

static json_t *read_head(const json_t *record)
{
    uint8_t bytes[CR_STATE_VALUE_BYTES_MAX];
    struct cr_state_value value;
    struct cr_seal_head head;
    if (!read_value(record, bytes, &value)) return NULL;
    if (!cr_seal_is_head(value)) return json_false();
    if (!cr_seal_head_decode(value.bytes, value.count, &head)) head.readers_count = 0;
    json_t *readers = json_array();
    for (uint32_t i = 0; i < head.readers_count; i++) {
        if (json_array_append_new(readers, cr_json_id(&head.readers[i].account)) == 0) continue;
        json_decref(readers);
        return NULL;
    }
    return json_pack("{s:s, s:s, s:o}", "owner", cr_client_text(record, "owner"), "writer",
                     writer_of(record), "readers", readers);
}

static json_t *read_sealed(const json_t *record)
{
    uint8_t bytes[CR_STATE_VALUE_BYTES_MAX];
    struct cr_state_value value;
    return read_value(record, bytes, &value) ? json_boolean(cr_seal_is_ciphertext(value)) : NULL;
}

/* Adds those that the account has written to read->records. */
static bool read_records(struct cr_facts_read *read, const json_t *page)
{
    const json_t *records = json_object_get(page, "records");
    if (read->records == NULL) read->records = json_array();
    for (size_t i = 0; i < json_array_size(records); i++) {
        const json_t *record = json_array_get(records, i);
        if (json_array_size(read->records) == RECORDS_MAX) break;
        json_t *is_sealed = read_sealed(record);
        if (is_sealed && strcmp(writer_of(record), account_of(subject_at(read, 0))) != 0) continue;
        json_t *item =
            json_pack("{s:O, s:o}", "key", json_object_get(record, "key"), "sealed", is_sealed);
        if (json_array_append_new(read->records, item) != 0) return false;
    }
    return json_is_array(records);
}

/* Whether the pages so far show a plain table. The grants come before the head. */
static json_t *read_table(struct cr_facts_read *read, const json_t *page)
{
    const json_t *records = json_object_get(page, "records");
    const char *subject = subject_at(read, 0);
    const size_t name = name_bytes_of(subject);
    if (!json_is_array(records)) return NULL;
    for (size_t i = 0; i < json_array_size(records); i++) {
        const json_t *record = json_array_get(records, i);
        const uint64_t version = cr_client_number(record, "version");
        struct cr_record_key key;
        if (!cr_json_read_bytes(json_object_get(record, "key"), key.bytes, sizeof key.bytes,
                                &key.count) ||
            key.count <= name)
            return NULL;
        const struct cr_state_value rest = {key.bytes + name, (uint32_t)(key.count - name)};
        const bool is_head = rest.count == strlen("/.seal") && begins_with(rest, "/.seal");
        read->has_passed_head |= is_head;
        if (is_head || begins_with(rest, "/.grant/"))
            read->sealed_since = cr_min(read->sealed_since, version);
        if (memmem(rest.bytes, rest.count, "/.", 2) != NULL) continue;
        const json_t *is_sealed = read_sealed(record);
        if (json_is_false(is_sealed) && strcmp(writer_of(record), account_of(subject)) != 0)
            read->plain_since = cr_min(read->plain_since, version);
    }
    return json_boolean(read->has_passed_head && read->plain_since < read->sealed_since);
}

static json_t *read_fact(struct cr_facts_read *read, const json_t *answer)
{
    const enum cr_seal_fact kind = kind_of(subject_at(read, 0));
    const int status = read->call->reply.status;
    const char *absence = questions[kind].absence;
    if (status == 404 && absence && strcmp(cr_client_result(answer), absence) == 0)
        return json_false();
    if (kind == CR_FACT_RECORDS && strcmp(cr_client_result(answer), "not-indexed") == 0)
        return json_false();
    if (status != 200) return NULL;
    switch (kind) {
    case CR_FACT_HEAD: return read_head(answer);
    case CR_FACT_RECORDS: return read_records(read, answer) ? json_incref(read->records) : NULL;
    case CR_FACT_RESERVED: return json_string(cr_client_text(answer, "owner"));
    case CR_FACT_TABLE: return read_table(read, answer);
    case CR_FACT_VALUE:
        return json_pack("{s:s, s:o}", "writer", writer_of(answer), "sealed", read_sealed(answer));
    case CR_FACT_ACCOUNT:
        return json_pack("{s:s, s:O*}", "organisation", cr_client_text(answer, "organisation"),
                         "members", json_object_get(answer, "members"));
    case CR_FACT_EXECUTED: /* one that a node has only received is not settled */
        return cr_client_number(answer, "commit_index") > 0 ? json_true() : NULL;
    }
    CR_UNREACHABLE();
}

/* Begins the list anew: with the filter by writer, or without it if that has failed. */
static void restart_records(struct cr_facts_read *read, char path[PATH_BYTES])
{
    const char *subject = subject_at(read, 0);
    read->gifts = read->gifts == CR_GIFTS_UNSEEN ? CR_GIFTS_FILTERED : CR_GIFTS_LISTED;
    read->pages = 0;
    json_array_clear(read->records);
    write_path(subject, path);
    const size_t at = strlen(path);
    if (read->gifts == CR_GIFTS_FILTERED)
        (void)snprintf(path + at, PATH_BYTES - at, "&writer=%s", account_of(subject));
}

/* False: the list goes on at `path`. */
static bool take_fact(struct cr_seal_facts *facts, struct cr_facts_read *read, const json_t *answer,
                      char path[PATH_BYTES])
{
    struct cr_call *call = read->call;
    const int status = call->reply.status;
    json_t *fact = answer ? read_fact(read, answer) : NULL;
    const char *next = cr_client_text(answer, "next");
    const enum cr_seal_fact kind = kind_of(subject_at(read, 0));
    const bool is_short = json_is_array(fact) && json_array_size(fact) < RECORDS_MAX && next[0];
    if ((is_short && read->gifts == CR_GIFTS_UNSEEN) ||
        (!fact && read->gifts == CR_GIFTS_FILTERED)) {
        json_decref(fact);
        restart_records(read, path);
        return false;
    }
    if (is_short || (kind == CR_FACT_TABLE && json_is_false(fact) && next[0] != 0)) {
        json_decref(fact);
        fact = NULL;
        (void)snprintf(path, PATH_BYTES, "/v1/state?cursor=%s&limit=1000", next);
        if (++read->pages < PAGES_MAX && cr_ask_path_ok(path)) return false;
    }
    if (fact == NULL) {
        const bool is_denied = call->err == CR_ERR_PERMISSION;
        const char *why =
            call->err != CR_OK ? cr_call_error(call) : cr_client_text(answer, "detail");
        fail(facts, is_denied ? CR_ERR_PERMISSION : CR_ERR_UNAVAILABLE,
             why[0] != 0 ? why : "the nodes give no usable answer");
        facts->may_pass = !is_denied && (status == 0 || status == 429 || status >= 500);
    }
    store(facts, &facts->known, subject_at(read, 0), fact ? fact : json_null());
    return true;
}

/* Each name that may have a head is asked for again, by itself. */
static void take_filter(struct cr_seal_facts *facts, const struct cr_facts_read *read,
                        const json_t *answer)
{
    const json_t *present = json_object_get(answer, "present");
    const size_t count = json_array_size(read->subjects);
    bool is_present[FILTER_NAMES_MAX] = {0};
    bool is_usable = read->call->reply.status == 200 && json_is_array(present);
    for (size_t i = 0; is_usable && i < json_array_size(present); i++) {
        const uint64_t position = (uint64_t)json_integer_value(json_array_get(present, i));
        is_usable = position < count;
        if (is_usable) is_present[position] = true;
    }
    facts->has_no_filter |= !is_usable;
    for (size_t i = 0; i < count; i++) {
        store(facts, is_usable && !is_present[i] ? &facts->known : &facts->wanted,
              subject_at(read, i), json_false());
    }
}

static void take_answer(struct cr_seal_facts *facts, struct cr_facts_read *read,
                        struct cr_call *whole)
{
    char path[PATH_BYTES];
    bool has_ended = true;
    json_t *answer = read->call->err == CR_OK ? cr_call_parse(&read->call->reply) : NULL;
    if (json_array_size(read->subjects) > 1)
        take_filter(facts, read, answer);
    else
        has_ended = take_fact(facts, read, answer, path);
    json_decref(answer);
    if (has_ended)
        end_read(read);
    else
        ask(facts, read, whole, path);
}

bool cr_seal_facts_fetch(struct cr_seal_facts *facts, struct cr_call *whole)
{
    struct cr_facts_read *end = facts->reads + CR_FACTS_READS_MAX;
    bool is_asking = false;
    for (struct cr_facts_read *read = facts->reads; read < end; read++)
        if (read->call && read->call->is_done) take_answer(facts, read, whole);
    for (struct cr_facts_read *read = facts->reads; read < end; read++) {
        if (!read->call && json_object_size(facts->wanted) > 0) begin_read(facts, read, whole);
        is_asking |= read->call != NULL;
    }
    return is_asking;
}

void cr_seal_facts_cancel(struct cr_seal_facts *facts)
{
    for (size_t i = 0; i < CR_FACTS_READS_MAX; i++)
        end_read(&facts->reads[i]);
    json_decref(facts->wanted);
    facts->wanted = NULL;
}

void cr_seal_facts_clear(struct cr_seal_facts *facts)
{
    cr_seal_facts_cancel(facts);
    json_decref(facts->known);
    *facts = (struct cr_seal_facts){.since_us = cr_now_us()};
}
