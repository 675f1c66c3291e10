/* SPDX-License-Identifier: Apache-2.0 */
/* link.c: the state of a link, and the functions that take JSON. */
#include "link.h"

struct state state;

void load_state(void)
{
    memcpy(&state, creto_get(TEXT("state")).data, sizeof state);
}

void save_state(void)
{
    creto_put(TEXT("state"), bytes_of(&state, sizeof state));
}

static uint64_t expires_ms(void)
{
    return state.epoch.timestamp_ms + state.period_ms;
}

static struct bytes phase_name(void)
{
    if (state.phase == FROZEN) return TEXT("frozen");
    if (state.phase == WAITING) return TEXT("waiting");
    return creto_context()->time_ms < expires_ms() ? TEXT("open") : TEXT("expired");
}

void require_open(void)
{
    REQUIRE(state.phase != FROZEN, "the link is frozen");
    REQUIRE(state.phase != WAITING, "the link has no table yet");
    REQUIRE(creto_context()->time_ms < expires_ms(), "the link has expired");
}

void freeze(struct bytes cause)
{
    state.phase = FROZEN;
    save_state();
    creto_emit(TEXT("frozen"), cause);
}

void emit_accepted(const struct cr_summary *summary)
{
    const struct cr_hash effects = cr_summary_digest(summary);
    struct json_writer event = {0};
    json_put_amount(&event, "generation", state.generation);
    json_put_amount(&event, "commit", summary->index);
    json_put_amount(&event, "time_ms", summary->timestamp_ms);
    json_put_id(&event, "effects_digest", id_of(&effects));
    creto_emit(TEXT("accepted"), json_object(&event));
}

struct bytes key_of(struct bytes kind, struct bytes key)
{
    return bytes_join(bytes_join(amount_to_text(state.generation), kind), key);
}

/* ---- the admin and the watchers ---- */

static bool is_from_admin(void)
{
    return id_equal(&creto_context()->caller, &creto_context()->owner);
}

static bool is_from_watcher(void)
{
    const struct bytes watchers = creto_get(TEXT("watchers"));
    for (size_t at = 0; at < watchers.count; at += sizeof(struct id))
        if (id_equal((const void *)(watchers.data + at), &creto_context()->caller)) return true;
    return false;
}

static void save_watchers(struct bytes array)
{
    struct id watchers[CR_LINK_WATCHERS_MAX];
    struct json item;
    size_t count = 0;
    for (size_t at = 0; json_next(array, &at, &item); count++) {
        REQUIRE(count < CR_LINK_WATCHERS_MAX, "a link has at most 16 watchers");
        watchers[count] = *json_id(&item, "item");
    }
    creto_put(TEXT("watchers"), bytes_of(watchers, count * sizeof *watchers));
}

/* What was imported before a freeze or a recovery may be false, so a new generation hides it. */
static void trust_epoch(struct json *input)
{
    const uint64_t number = json_amount(input, "epoch");
    const struct id *origin = json_id(input, "origin");
    if (json_has(input, "watchers")) save_watchers(json_raw(input, "watchers"));
    json_close(input);

    REQUIRE(number > 1, "the first epoch has no certificate");
    if (state.phase == FROZEN || cr_era_start(number) != cr_era_start(state.epoch.number))
        state.generation++;
    state.phase = WAITING;
    state.epoch = (struct cr_epoch){.number = number};
    memcpy(&state.origin, origin, sizeof *origin);
    save_state();
    creto_emit(TEXT("trusted"), amount_to_text(number));
}

/* {"genesis_id":ID,"chain":TEXT,"prefix":TEXT,"period_ms":N}, and the members of `trust`. */
EXPORT(init)
{
    struct json input;
    json_open(&input, creto_input());
    const struct bytes chain = json_text(&input, "chain"), prefix = json_text(&input, "prefix");
    REQUIRE(!id_is_zero(&creto_context()->owner), "a link needs an owner, who is its admin");
    REQUIRE(chain.count >= 1 && chain.count <= sizeof state.chain, "the chain has no valid name");
    REQUIRE(prefix.count >= 1 && prefix.count <= sizeof state.prefix,
            "the prefix has 1 to 176 bytes");
    memcpy(&state.genesis_id, json_id(&input, "genesis_id"), sizeof state.genesis_id);
    state.period_ms = json_amount(&input, "period_ms");
    state.chain_bytes = (uint8_t)chain.count;
    memcpy(state.chain, chain.data, chain.count);
    state.prefix_bytes = (uint8_t)prefix.count;
    memcpy(state.prefix, prefix.data, prefix.count);
    state.phase = FROZEN; /* so the first generation is 1 */
    trust_epoch(&input);
}

/* {"epoch":N,"origin":ID}, and perhaps "watchers":[ID]. */
EXPORT(trust)
{
    struct json input;
    REQUIRE(is_from_admin(), "only the admin trusts an epoch");
    load_state();
    json_open(&input, creto_input());
    trust_epoch(&input);
}

EXPORT(freeze)
{
    REQUIRE(is_from_admin() || is_from_watcher(), "only the admin and watchers freeze the link");
    load_state();
    freeze(id_to_hex(&creto_context()->caller));
}

/* ---- readers ---- */

static void check_value(struct json *input, struct bytes value)
{
    if (json_has(input, "absent")) {
        REQUIRE(json_bool(input, "absent"), "\"absent\" must be true");
        REQUIRE(value.data == NULL, "the source has this key");
        return;
    }
    REQUIRE(value.data != NULL, "the source does not have this key");
    const bool is_equal = json_has(input, "value_blake3")
                              ? id_equal(creto_blake3(NULL, value), json_id(input, "value_blake3"))
                              : bytes_equal(value, json_text(input, "value"));
    REQUIRE(is_equal, "the source has another value");
}

/* {"key":TEXT}, one of "value":TEXT, "value_blake3":ID and "absent":true, and perhaps "age_ms":N
 * -> the record "at" of the key. */
EXPORT(check)
{
    struct json input, at;
    load_state();
    require_open();
    json_open(&input, creto_input());
    const struct bytes key = json_text(&input, "key");
    REQUIRE(key.count <= CR_LINK_KEY_BYTES_MAX, "a key is too long for the link");
    const struct bytes imported = creto_get(key_of(TEXT("/at/"), key));
    REQUIRE(imported.data != NULL, "the link has not imported this key");
    check_value(&input, creto_get(key_of(TEXT("/is/"), key)));
    if (json_has(&input, "age_ms")) {
        json_open(&at, imported);
        REQUIRE(creto_context()->time_ms <=
                    json_amount(&at, "time_ms") + json_amount(&input, "age_ms"),
                "the import of this key is too old");
    }
    json_close(&input);
    creto_output(imported);
}

static struct bytes watchers_json(void)
{
    const struct bytes watchers = creto_get(TEXT("watchers"));
    struct json_writer list = {0};
    for (size_t at = 0; at < watchers.count; at += sizeof(struct id))
        json_put_id(&list, NULL, (const void *)(watchers.data + at));
    return json_array(&list);
}

EXPORT(status)
{
    struct json_writer out = {0};
    load_state();
    json_put_text(&out, "state", phase_name());
    json_put_amount(&out, "generation", state.generation);
    json_put_id(&out, "genesis_id", id_of(&state.genesis_id));
    json_put_text(&out, "chain", bytes_of(state.chain, state.chain_bytes));
    json_put_text(&out, "prefix", bytes_of(state.prefix, state.prefix_bytes));
    json_put_amount(&out, "period_ms", state.period_ms);
    json_put_id(&out, "admin", &creto_context()->owner);
    json_put_raw(&out, "watchers", watchers_json());
    json_put_amount(&out, "epoch", state.epoch.number);
    json_put_id(&out, "origin", id_of(&state.origin));
    if (state.epoch.index > 0) {
        json_put_amount(&out, "commit", state.epoch.index);
        json_put_id(&out, "effects_digest", id_of(&state.epoch.effects_digest));
        json_put_id(&out, "validators_hash", id_of(&state.epoch.committee));
        json_put_amount(&out, "expires_ms", expires_ms());
    }
    json_put_amount(&out, "time_ms", creto_context()->time_ms);
    creto_output(json_object(&out));
}
