/* SPDX-License-Identifier: Apache-2.0 */
/* link.c: the state of a link, and the functions that take JSON. */
#include "link.h"

struct state state;

static struct bytes proof_name(uint64_t proof)
{
    if (proof == PROOF_WRITER) return TEXT("writer");
    if (proof == PROOF_PREFIX) return TEXT("prefix");
    return proof == PROOF_OWNER ? TEXT("owner") : TEXT("none");
}

void load_state(void)
{
    const struct bytes saved = creto_get(TEXT("state"));
    memcpy(&state, saved.data, (size_t)cr_min(saved.count, sizeof state));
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

void begin_generation(void)
{
    state.generation++;
    state.kept_until_ms = UINT64_MAX; /* it has no imports yet */
}

void emit_accepted(const struct cr_summary *summary, bool begins_epoch)
{
    const struct cr_hash effects = cr_summary_digest(summary);
    struct json_writer event = {0};
    json_put_amount(&event, "generation", state.generation);
    json_put_amount(&event, "commit", summary->index);
    json_put_amount(&event, "time_ms", summary->timestamp_ms);
    json_put_id(&event, "effects_digest", id_of(&effects));
    if (begins_epoch) {
        json_put_amount(&event, "epoch", state.epoch.number);
        json_put_id(&event, "origin", id_of(&state.origin));
    }
    creto_emit(TEXT("accepted"), json_object(&event));
}

void require_linked(struct bytes key)
{
    REQUIRE(key.count <= CR_LINK_KEY_BYTES_MAX, "a key is too long for the link");
    REQUIRE(key.count >= state.prefix_bytes &&
                memcmp(key.data, state.prefix, state.prefix_bytes) == 0,
            "a key is not below the prefix");
}

struct bytes key_in(uint64_t generation, struct bytes kind, struct bytes key)
{
    return bytes_join(bytes_join(amount_to_text(generation), kind), key);
}

struct bytes key_of(struct bytes kind, struct bytes key)
{
    return key_in(state.generation, kind, key);
}

enum cr_link_doubt doubt_of(struct json *at)
{
    if (!json_has(at, "doubt")) return CR_LINK_SURE;
    return bytes_equal(json_text(at, "doubt"), TEXT("unproven")) ? CR_LINK_UNPROVEN
                                                                 : CR_LINK_STRANGER;
}

bool has_id(struct bytes list, const struct id *id)
{
    for (size_t at = 0; at < list.count; at += sizeof *id)
        if (id_equal((const void *)(list.data + at), id)) return true;
    return false;
}

/* ---- the admin and the watchers ---- */

static bool is_from_admin(void)
{
    return id_equal(&creto_context()->caller, &creto_context()->owner);
}

static bool is_from_watcher(void)
{
    return has_id(creto_get(TEXT("watchers")), &creto_context()->caller);
}

static struct bytes read_ids(struct bytes array, size_t most, struct bytes too_many)
{
    struct id *ids = creto_allocate(most * sizeof *ids);
    struct json item;
    size_t count = 0;
    for (size_t at = 0; json_next(array, &at, &item); count++) {
        if (count == most) creto_fail(too_many);
        ids[count] = *json_id(&item, "item");
    }
    return bytes_of(ids, count * sizeof *ids);
}

static void save_watchers(struct bytes array)
{
    creto_put(TEXT("watchers"),
              read_ids(array, CR_LINK_WATCHERS_MAX, TEXT("a link has at most 16 watchers")));
}

static uint64_t read_proof(struct bytes name)
{
    for (uint64_t proof = PROOF_NONE; proof <= PROOF_WRITER; proof++)
        if (bytes_equal(name, proof_name(proof))) return proof;
    creto_fail(TEXT("the proof is one of writer, prefix, owner and none"));
}

/* Takes "writers" and "proof". Returns whether one of them has changed. */
static bool take_writers(struct json *input)
{
    const struct bytes former = creto_get(TEXT("writers"));
    const uint64_t former_proof = state.proof;
    struct bytes writers = former;
    if (json_has(input, "writers")) {
        writers = read_ids(json_raw(input, "writers"), CR_LINK_WRITERS_MAX,
                           TEXT("a link has at most 80 writers"));
        REQUIRE(!has_id(writers, &(struct id){{0}}), "zeros name no writer");
        creto_put(TEXT("writers"), writers);
        if (state.proof == PROOF_NONE) state.proof = PROOF_WRITER;
    }
    if (json_has(input, "proof")) state.proof = read_proof(json_text(input, "proof"));
    REQUIRE(state.proof == PROOF_NONE || writers.count > 0, "this proof needs a writer");
    return state.proof != former_proof || !bytes_equal(writers, former);
}

/* A new generation hides imports that may be false, outdated, or from a former writer. An earlier
 * epoch needs one too, because it admits proofs from before a removed absence. */
static void trust_epoch(struct json *input)
{
    const uint64_t number = json_amount(input, "epoch");
    const struct id *origin = json_id(input, "origin");
    if (state.phase == OPEN) state.kept_until_ms = expires_ms();
    if (json_has(input, "watchers")) save_watchers(json_raw(input, "watchers"));
    if (json_has(input, "period_ms")) state.period_ms = json_amount(input, "period_ms");
    const bool has_other_writers = take_writers(input);
    json_close(input);

    REQUIRE(number > 1, "the first epoch has no certificate");
    const bool goes_on =
        number >= state.epoch.number && cr_era_start(number) == cr_era_start(state.epoch.number);
    const bool has_expired = creto_context()->time_ms >= state.kept_until_ms;
    if (state.phase == FROZEN || has_expired || has_other_writers || !goes_on) begin_generation();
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

/* {"epoch":N,"origin":ID}, and perhaps "watchers":[ID], "writers":[ID], "proof":TEXT and
 * "period_ms":N. */
EXPORT(trust)
{
    struct json input;
    REQUIRE(is_from_admin(), "only the admin trusts an epoch");
    load_state();
    json_open(&input, creto_input());
    trust_epoch(&input);
}

/* Perhaps {"generation":N}. No other input may hold up an emergency stop. */
EXPORT(freeze)
{
    const struct bytes given = creto_input(), start = TEXT("{\"generation\":");
    REQUIRE(is_from_admin() || is_from_watcher(), "only the admin and watchers freeze the link");
    load_state();
    if (given.count > start.count && memcmp(given.data, start.data, start.count) == 0) {
        struct json input;
        json_open(&input, given);
        REQUIRE(json_amount(&input, "generation") == state.generation,
                "the link has another generation");
    }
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
    REQUIRE(imported.data != NULL, CR_LINK_NOT_IMPORTED);
    json_open(&at, imported);
    const enum cr_link_doubt doubt = doubt_of(&at);
    REQUIRE(doubt != CR_LINK_UNPROVEN, CR_LINK_NO_WITNESSES);
    REQUIRE(doubt != CR_LINK_STRANGER || json_has(&at, "version"), CR_LINK_NOT_RESERVED);
    REQUIRE(doubt != CR_LINK_STRANGER, "no writer of the link stands behind this key");
    check_value(&input, creto_get(key_of(TEXT("/is/"), key)));
    if (json_has(&input, "age_ms")) {
        REQUIRE(creto_context()->time_ms <=
                    json_amount(&at, "time_ms") + json_amount(&input, "age_ms"),
                CR_LINK_TOO_OLD);
    }
    json_close(&input);
    creto_output(imported);
}

/* {"key":TEXT}. Asks the relayers to import it as it is now. */
EXPORT(want)
{
    struct json input;
    load_state();
    require_open();
    json_open(&input, creto_input());
    const struct bytes key = json_text(&input, "key");
    json_close(&input);
    require_linked(key);
    creto_emit(TEXT("wanted"), key);
}

static struct bytes ids_json(struct bytes ids)
{
    struct json_writer list = {0};
    for (size_t at = 0; at < ids.count; at += sizeof(struct id))
        json_put_id(&list, NULL, (const void *)(ids.data + at));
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
    json_put_raw(&out, "watchers", ids_json(creto_get(TEXT("watchers"))));
    json_put_raw(&out, "writers", ids_json(creto_get(TEXT("writers"))));
    json_put_text(&out, "proof", proof_name(state.proof));
    json_put_amount(&out, "format", CR_LINK_FORMAT);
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
