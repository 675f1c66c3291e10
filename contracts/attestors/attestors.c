/* SPDX-License-Identifier: Apache-2.0 */
/* attestors.c: the side of Creto of a bridge to an EVM chain (docs/spec/attestors.md).
 *
 *   chain                          what `init` has pinned, as JSON
 *   filters                        the events that attestors report, as JSON
 *   callers/ID                     may send messages
 *   successors/ID                  the lost caller under whose id it sends
 *   set, set/N, members/N          the number of the present set; a set as JSON; its accounts
 *   votes/0xTX/POSITION            set u64 | the hash of each attestor's vote, or zeros
 *   in/0xTX/POSITION               an event, once a quorum has voted for the same bytes
 *   out/CALLER/ID                  a message: receiver [20] | data
 *   open/CALLER/ID                 until the inbox has taken it: nothing, or who has reported that
 *   open                           exists if each message that is not taken has such a record
 *   listed                         until then: who has listed the messages of version 1
 *   signed/CALLER/ID/SET/NUMBER    the signature of an attestor for it */
#include "creto.h"

enum {
    ATTESTORS_LEAST = 4,
    ATTESTORS_MAX = 32,
    ADDRESS_BYTES = 20,
    DATA_BYTES_MAX = 4096,
    SIGNATURE_BYTES = 65,
    FINGERPRINT_BYTES = 16,
};

/* The first byte of the id of the inbox's own messages, whose caller is zeros. */
enum own_kind { ANCHOR = 1, NEW_SET = 2 };

static const struct id nobody;

static struct bytes path(struct bytes folder, struct bytes name)
{
    return bytes_join(bytes_join(folder, TEXT("/")), name);
}

static struct bytes bytes_of(const void *data, size_t count)
{
    return (struct bytes){data, count};
}

/* Lower case only, so that one event has one key. */
static struct bytes json_hex(struct json *input, const char *name, size_t count)
{
    const struct bytes text = json_text(input, name);
    bool is_hex = text.count == 2 + 2 * count && text.data[0] == '0' && text.data[1] == 'x';
    for (size_t i = 2; i < text.count && is_hex; i++) {
        const uint8_t c = text.data[i];
        is_hex = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
    }
    REQUIRE(is_hex, "expected 0x and lower-case hexadecimal digits of the right length");
    return text;
}

static bool is_from_admin(void)
{
    return id_equal(&creto_context()->caller, &creto_context()->owner);
}

/* ---- sets of attestors ---- */

struct attestor {
    size_t number, count; /* its place in the set, and the size of that */
};

static struct attestor find_caller_in(uint64_t set)
{
    const struct bytes members = creto_get(path(TEXT("members"), amount_to_text(set)));
    const struct id *accounts = (const void *)members.data;
    const size_t count = members.count / sizeof *accounts;
    for (size_t i = 0; i < count; i++)
        if (id_equal(&accounts[i], &creto_context()->caller)) return (struct attestor){i, count};
    creto_fail(TEXT("the caller is no attestor of this set"));
}

/* [{"account":ID,"address":"0x..."}]. Returns the number of the set. */
static uint64_t add_set(struct bytes array)
{
    struct id accounts[ATTESTORS_MAX];
    struct bytes addresses[ATTESTORS_MAX];
    struct json item, attestor;
    size_t count = 0;
    for (size_t at = 0; json_next(array, &at, &item); count++) {
        REQUIRE(count < ATTESTORS_MAX, "a set has 4 to 32 attestors");
        json_open(&attestor, json_raw(&item, "item"));
        accounts[count] = *json_id(&attestor, "account");
        addresses[count] = json_hex(&attestor, "address", ADDRESS_BYTES);
        json_close(&attestor);
        REQUIRE(creto_balance(&accounts[count]) >= 0, "an attestor has no account");
        for (size_t i = 0; i < count; i++) {
            REQUIRE(!id_equal(&accounts[i], &accounts[count]) &&
                        !bytes_equal(addresses[i], addresses[count]),
                    "an attestor is named twice");
        }
    }
    REQUIRE(count >= ATTESTORS_LEAST, "a set has 4 to 32 attestors");

    const uint64_t set = creto_get_amount(TEXT("set")) + 1;
    creto_put_amount(TEXT("set"), set);
    creto_put(path(TEXT("set"), amount_to_text(set)), array);
    creto_put(path(TEXT("members"), amount_to_text(set)),
              bytes_of(accounts, count * sizeof *accounts));
    return set;
}

/* ---- messages ---- */

static struct bytes message_name(const struct id *caller, const struct id *id)
{
    return path(id_to_hex(caller), id_to_hex(id));
}

static struct bytes open_key(const struct id *caller, const struct id *id)
{
    return path(TEXT("open"), message_name(caller, id));
}

static void add_message(const struct id *caller, const struct id *id, struct bytes message)
{
    const struct bytes name = message_name(caller, id), key = path(TEXT("out"), name);
    REQUIRE(creto_get(key).data == NULL, "this id has been sent before");
    creto_put(key, message);
    creto_emit(TEXT("sent"), name);
}

/* Its record is empty: attestors find the data by the id. */
static void add_own_message(enum own_kind kind, uint64_t number)
{
    struct id id = {{(uint8_t)kind}};
    const uint64_t big_endian = __builtin_bswap64(number);
    memcpy(id.bytes + sizeof id - sizeof big_endian, &big_endian, sizeof big_endian);
    add_message(&nobody, &id, TEXT(""));
}

static void require_listed_caller(void)
{
    const struct bytes key = path(TEXT("callers"), id_to_hex(&creto_context()->caller));
    REQUIRE(creto_get(key).data != NULL, "the admin has not allowed this caller");
}

static const struct id *sender(void)
{
    const struct id *caller = &creto_context()->caller;
    const struct bytes lost = creto_get(path(TEXT("successors"), id_to_hex(caller)));
    return lost.data ? (const void *)lost.data : caller;
}

/* id [32] | receiver [20] | data */
EXPORT(send)
{
    const struct bytes input = creto_input();
    const size_t id_bytes = sizeof(struct id);
    require_listed_caller();
    REQUIRE(input.count >= id_bytes + ADDRESS_BYTES, "a message begins with its id and receiver");
    REQUIRE(input.count <= id_bytes + ADDRESS_BYTES + DATA_BYTES_MAX,
            "a message has at most 4,096 bytes of data");
    const struct id *caller = sender();
    add_message(caller, (const void *)input.data,
                bytes_of(input.data + id_bytes, input.count - id_bytes));
    creto_put(open_key(caller, (const void *)input.data), TEXT(""));
}

/* {"epoch":N} */
EXPORT(anchor)
{
    struct json input;
    json_open(&input, creto_input());
    const uint64_t epoch = json_amount(&input, "epoch");
    json_close(&input);

    if (!is_from_admin()) require_listed_caller();
    add_own_message(ANCHOR, epoch);
}

/* caller [32] | id [32] | set u64 | signature [65]. The inbox may still have an earlier set. */
EXPORT(sign)
{
    const struct bytes input = creto_input();
    const struct id *ids = (const void *)input.data;
    uint64_t set;
    REQUIRE(input.count == 2 * sizeof *ids + sizeof set + SIGNATURE_BYTES,
            "expected caller, id, set and signature");
    memcpy(&set, &ids[2], sizeof set);
    const struct bytes name = message_name(&ids[0], &ids[1]);
    const struct bytes signer =
        path(amount_to_text(set), amount_to_text(find_caller_in(set).number));
    REQUIRE(creto_get(path(TEXT("out"), name)).data != NULL, "there is no such message");
    creto_put(path(path(TEXT("signed"), name), signer),
              bytes_of(input.data + input.count - SIGNATURE_BYTES, SIGNATURE_BYTES));
}

struct reports {
    uint64_t set;
    uint64_t attestors; /* a bit for each place */
};

/* Returns whether a quorum has reported, which erases the record. */
static bool report(struct bytes key, struct bytes kept, uint64_t set, struct attestor attestor)
{
    struct reports reports = {0};
    if (kept.count == sizeof reports) memcpy(&reports, kept.data, sizeof reports);
    if (reports.set != set) reports = (struct reports){.set = set};
    reports.attestors |= UINT64_C(1) << attestor.number;
    const bool is_quorum = 3 * (size_t)__builtin_popcountll(reports.attestors) > 2 * attestor.count;
    if (is_quorum)
        creto_delete(key);
    else
        creto_put(key, bytes_of(&reports, sizeof reports));
    return is_quorum;
}

/* Any number of caller [32] | id [32]. A message that is not open can still be signed. */
EXPORT(taken)
{
    const struct bytes input = creto_input();
    const struct id *ids = (const void *)input.data;
    const uint64_t set = creto_get_amount(TEXT("set"));
    const struct attestor attestor = find_caller_in(set);
    REQUIRE(input.count % (2 * sizeof *ids) == 0, "expected pairs of caller and id");
    for (size_t i = 0; i < input.count / sizeof *ids; i += 2) {
        const struct bytes key = open_key(&ids[i], &ids[i + 1]), kept = creto_get(key);
        if (kept.data != NULL) (void)report(key, kept, set, attestor);
    }
}

/* Any number of caller [32] | id [32]. Opens messages of version 1, which had no such records. */
EXPORT(list)
{
    const struct bytes input = creto_input();
    const struct id *ids = (const void *)input.data;
    (void)find_caller_in(creto_get_amount(TEXT("set")));
    REQUIRE(input.count % (2 * sizeof *ids) == 0, "expected pairs of caller and id");
    if (creto_get(TEXT("open")).data != NULL) return;
    for (size_t i = 0; i < input.count / sizeof *ids; i += 2) {
        const struct bytes name = message_name(&ids[i], &ids[i + 1]),
                           key = path(TEXT("open"), name);
        const bool is_of_a_caller = creto_get(path(TEXT("out"), name)).count > 0;
        if (is_of_a_caller && creto_get(key).data == NULL) creto_put(key, TEXT(""));
    }
}

/* The caller has listed all messages that the inbox has not taken. */
EXPORT(listed)
{
    const uint64_t set = creto_get_amount(TEXT("set"));
    const struct attestor attestor = find_caller_in(set);
    if (creto_get(TEXT("open")).data != NULL) return;
    if (report(TEXT("listed"), creto_get(TEXT("listed")), set, attestor))
        creto_put(TEXT("open"), TEXT("all"));
}

/* ---- events ---- */

struct votes {
    uint64_t set;
    struct id of[ATTESTORS_MAX];
};

/* {"transaction":"0x...","position":N,"event":{...}}. A vote after the decision changes nothing. */
EXPORT(attest)
{
    struct json input;
    json_open(&input, creto_input());
    const struct bytes transaction = json_hex(&input, "transaction", sizeof(struct id));
    const struct bytes name = path(transaction, amount_to_text(json_amount(&input, "position")));
    const struct bytes event = json_raw(&input, "event");
    json_close(&input);

    struct votes votes = {.set = creto_get_amount(TEXT("set"))};
    const struct attestor attestor = find_caller_in(votes.set);
    const struct bytes event_key = path(TEXT("in"), name), votes_key = path(TEXT("votes"), name);
    if (creto_get(event_key).data != NULL) return;
    const struct bytes kept = creto_get(votes_key);
    if (kept.data != NULL && ((const struct votes *)(const void *)kept.data)->set == votes.set)
        memcpy(&votes, kept.data, kept.count);

    size_t equal = 0;
    votes.of[attestor.number] = *creto_blake3(NULL, event);
    for (size_t i = 0; i < attestor.count; i++)
        equal += id_equal(&votes.of[i], &votes.of[attestor.number]);
    if (3 * equal <= 2 * attestor.count) {
        creto_put(votes_key, bytes_of(&votes, sizeof votes.set + attestor.count * sizeof nobody));
        return;
    }
    creto_put(event_key, event);
    creto_delete(votes_key);
    creto_emit(TEXT("arrived"), name);
}

/* ---- the admin ---- */

/* Checks {"address":"0x...","topics":[...],"from":N}. The result does not depend on its layout. */
static struct bytes fingerprint_filter(struct bytes text)
{
    struct json filter, topic;
    json_open(&filter, text);
    struct bytes parts = json_hex(&filter, "address", ADDRESS_BYTES);
    const struct bytes topics = json_raw(&filter, "topics");
    for (size_t at = 0; json_next(topics, &at, &topic);) {
        const bool is_any = bytes_equal(json_raw(&topic, "item"), TEXT("null"));
        parts = path(parts, is_any ? TEXT("null") : json_hex(&topic, "item", sizeof(struct id)));
    }
    parts = path(parts, amount_to_text(json_amount(&filter, "from")));
    json_close(&filter);
    return bytes_of(id_to_hex(creto_blake3(NULL, parts)).data, FINGERPRINT_BYTES);
}

/* Checks an array of filters, and returns their fingerprints in a row. */
static struct bytes fingerprint_filters(struct bytes array)
{
    struct bytes row = TEXT("");
    struct json item;
    for (size_t at = 0; json_next(array, &at, &item);)
        row = bytes_join(row, fingerprint_filter(json_raw(&item, "item")));
    return row;
}

static struct bytes fingerprint_at(struct bytes row, size_t position)
{
    return bytes_of(row.data + position * FINGERPRINT_BYTES, FINGERPRINT_BYTES);
}

static bool has_fingerprint(struct bytes row, struct bytes fingerprint)
{
    for (size_t i = 0; i < row.count / FINGERPRINT_BYTES; i++)
        if (bytes_equal(fingerprint_at(row, i), fingerprint)) return true;
    return false;
}

/* Removes from the present filters, and adds to them, only what differs between old and wanted. */
static struct bytes merge_filters(struct bytes old_array, struct bytes wanted_array)
{
    const struct bytes present_array = creto_get(TEXT("filters"));
    const struct bytes present = fingerprint_filters(present_array);
    const struct bytes wanted = fingerprint_filters(wanted_array);
    struct bytes old = TEXT("");
    struct json item;
    for (size_t at = 0; json_next(old_array, &at, &item);) {
        const struct bytes fingerprint = json_text(&item, "item");
        REQUIRE(fingerprint.count == FINGERPRINT_BYTES, "a fingerprint has 16 digits");
        old = bytes_join(old, fingerprint);
    }
    struct json_writer merged = {0};
    for (size_t at = 0, i = 0; json_next(present_array, &at, &item); i++) {
        const struct bytes each = fingerprint_at(present, i);
        if (has_fingerprint(wanted, each) || !has_fingerprint(old, each))
            json_put_raw(&merged, NULL, json_raw(&item, "item"));
    }
    for (size_t at = 0, i = 0; json_next(wanted_array, &at, &item); i++) {
        const struct bytes each = fingerprint_at(wanted, i);
        if (!has_fingerprint(old, each) && !has_fingerprint(present, each))
            json_put_raw(&merged, NULL, json_raw(&item, "item"));
    }
    return json_array(&merged);
}

static void save_filters(struct json *input)
{
    struct bytes filters = json_raw(input, "filters");
    if (json_has(input, "old_filters"))
        filters = merge_filters(json_raw(input, "old_filters"), filters);
    else
        (void)fingerprint_filters(filters);
    creto_put(TEXT("filters"), filters);
}

/* {"caller":ID,"of":ID}. A contract that a recovery has lost never gets its id again, but receivers
 * on the EVM chain have pinned that id. */
static void save_successor(struct bytes text)
{
    struct json successor;
    json_open(&successor, text);
    const struct id *caller = json_id(&successor, "caller"), *lost = json_id(&successor, "of");
    json_close(&successor);
    REQUIRE(!id_is_zero(lost) && creto_balance(lost) < 0, "only a lost caller has a successor");
    creto_put(path(TEXT("successors"), id_to_hex(caller)), bytes_of(lost, sizeof *lost));
}

static void list_callers(struct bytes array, bool are_allowed)
{
    struct json item;
    for (size_t at = 0; json_next(array, &at, &item);) {
        const struct bytes key = path(TEXT("callers"), id_to_hex(json_id(&item, "item")));
        if (are_allowed)
            creto_put(key, TEXT("allowed"));
        else
            creto_delete(key);
    }
}

static void configure(struct json *input)
{
    if (json_has(input, "filters")) save_filters(input);
    if (json_has(input, "successor")) save_successor(json_raw(input, "successor"));
    if (json_has(input, "allow")) list_callers(json_raw(input, "allow"), true);
    if (json_has(input, "forbid")) list_callers(json_raw(input, "forbid"), false);
}

/* {"chain":{...},"attestors":[...]}, and perhaps the members of `configure`. */
EXPORT(init)
{
    struct json input;
    json_open(&input, creto_input());
    REQUIRE(!id_is_zero(&creto_context()->owner), "a bridge needs an owner, who is its admin");
    creto_put(TEXT("chain"), json_raw(&input, "chain"));
    creto_put(TEXT("filters"), TEXT("[]"));
    creto_put(TEXT("open"), TEXT("all"));
    (void)add_set(json_raw(&input, "attestors"));
    /* This message is never sent. Attestors sign it to prove their keys. */
    const struct id first_set = {{[0] = NEW_SET, [sizeof first_set - 1] = 1}};
    creto_put(path(TEXT("out"), message_name(&nobody, &first_set)), TEXT(""));
    configure(&input);
    json_close(&input);
}

/* Any of {"filters":[...],"allow":[ID],"forbid":[ID],"attestors":[...],"successor":{...}}, and
 * what the change was made from: {"old_filters":[FINGERPRINT],"old_set":N}. */
EXPORT(configure)
{
    struct json input;
    json_open(&input, creto_input());
    REQUIRE(is_from_admin(), "only the admin configures the bridge");
    if (json_has(&input, "old_set")) {
        REQUIRE(json_amount(&input, "old_set") == creto_get_amount(TEXT("set")),
                "another set has been named since; prepare this change again");
    }
    configure(&input);
    if (json_has(&input, "attestors"))
        add_own_message(NEW_SET, add_set(json_raw(&input, "attestors")));
    json_close(&input);
}

/* Version 1 does not have this function. */
EXPORT(version)
{
    creto_output(TEXT("2"));
}
