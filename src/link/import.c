/* SPDX-License-Identifier: Apache-2.0 */
/* import.c: gives the link proofs of changed keys, with the cosignatures of a quorum. */
#include <inttypes.h>

#include "ledger/entry.h"
#include "ledger/state_proof.h"
#include "link/relay_internal.h"
#include "os/report.h"

enum {
    PATH_BYTES = 6000, /* proxies limit a request to 8 KiB */
    /* Of the trace. The rest is for the calls of `key` before the import. */
    TRACE_BYTES = 20 * 1000,
    TRACE_BYTES_PER_RECORD = 600, /* besides its key and value */
    /* Of fuel: the same. */
    FUEL = 7500 * 1000,
    FUEL_PER_SIGNER = 125 * 1000,
    FUEL_PER_RECORD = 90 * 1000,
    FUEL_PER_KEY = 400 * 1000,
    KEYS_PER_TX = 16,
    KEY_PAGES_MAX = 8,
};

struct proven {
    struct cr_record_key key;
    bool is_hearsay;
    size_t proof_bytes, entry_bytes;
    uint8_t proof[CR_STATE_PROOF_BYTES_MAX], entry[CR_ENTRY_BYTES_MAX];
};

/* The import that is being prepared. */
static struct {
    struct proven records[CR_LINK_RECORDS_MAX];
    uint32_t count;
    uint8_t summary_bytes[CR_SUMMARY_BYTES];
    struct cr_summary summary;
    struct cr_authors signers;
    uint8_t signatures[CR_VALIDATORS_MAX][CR_MLDSA44_SIG_BYTES];
    uint8_t bundle[CR_LINK_BUNDLE_BYTES_MAX];
} the;

void cr_relay_note_change(struct cr_relay *relay, const struct cr_record_key *key, bool is_hearsay)
{
    const struct cr_record_key *prefix = &relay->link.prefix;
    char hex[2 * sizeof key->bytes + 1];
    if (key->count < prefix->count || memcmp(key->bytes, prefix->bytes, prefix->count) != 0) return;
    cr_hex_encode(key->bytes, key->count, hex);
    if (key->count <= CR_LINK_KEY_BYTES_MAX) {
        json_object_set_new(relay->changed, hex, json_boolean(is_hearsay));
        return;
    }
    relay->passed_over++;
    cr_report(CR_LOG_LEVEL_WARN, "link", "key-too-long", "hex=%s", hex);
}

/* ---- proofs ---- */

static void choose_keys(const struct cr_relay *relay, char path[PATH_BYTES])
{
    size_t end = (size_t)snprintf(path, PATH_BYTES, "/v1/proofs?keys=");
    const char *hex;
    json_t *is_hearsay;
    the.count = 0;
    json_object_foreach(relay->changed, hex, is_hearsay)
    {
        if (the.count == CR_LINK_RECORDS_MAX || end + strlen(hex) + 2 > PATH_BYTES) break;
        end += (size_t)snprintf(path + end, PATH_BYTES - end, "%s%s", the.count ? "," : "", hex);
        struct proven *record = &the.records[the.count++];
        record->is_hearsay = json_is_true(is_hearsay);
        record->key.count = strlen(hex) / 2;
        CR_ASSERT(cr_hex_decode(hex, strlen(hex), record->key.bytes, record->key.count) == CR_OK);
    }
}

/* Null gives no bytes. */
static bool read_hex(const json_t *text, uint8_t *out, size_t room, size_t *count)
{
    *count = json_string_length(text) / 2;
    return json_is_null(text) || (*count <= room && cr_json_read_hex(text, out, *count));
}

static bool read_proof(const json_t *json, struct proven *r)
{
    if (!read_hex(json_object_get(json, "proof"), r->proof, sizeof r->proof, &r->proof_bytes) ||
        !read_hex(json_object_get(json, "entry"), r->entry, sizeof r->entry, &r->entry_bytes))
        return false;
    const struct cr_hash key = cr_entry_key(CR_ENTRY_RECORD, r->key.bytes, r->key.count);
    const struct cr_state_value entry = {r->entry, (uint32_t)r->entry_bytes};
    return cr_state_proof_check(&the.summary.top, &key, entry.count > 0 ? &entry : NULL, r->proof,
                                r->proof_bytes) == CR_OK;
}

static bool fetch_proofs(struct cr_relay *relay)
{
    const char *url = relay->source.list[relay->node];
    char path[PATH_BYTES];
    choose_keys(relay, path);
    json_t *json = cr_source_get(&relay->source, relay->node, path, relay->link.why);
    if (json == NULL) return false;
    bool are_true =
        cr_json_read_hex(json_object_get(json, "summary"), the.summary_bytes, CR_SUMMARY_BYTES) &&
        cr_summary_decode(the.summary_bytes, CR_SUMMARY_BYTES, &the.summary) == CR_OK;
    for (uint32_t i = 0; i < the.count && are_true; i++)
        are_true = read_proof(json_array_get(json_object_get(json, "proofs"), i), &the.records[i]);
    json_decref(json);
    if (!are_true) return cr_link_fail(&relay->link, "%s has sent a false proof", url);
    return the.summary.index >= relay->commit_least ||
           cr_link_fail(&relay->link, "%s is behind the other nodes", url);
}

/* ---- cosignatures ---- */

static bool has_signed(const struct cr_endorsement *e, const struct cr_cosignature *line,
                       const struct cr_tree_head *head)
{
    const struct cr_public_key key = cr_public_key_of(CR_ALG_MLDSA44, e->key);
    return cr_cosignature_is_valid(line, head, &key);
}

static bool is_of_seat(const struct cr_link *link, uint32_t seat, const struct cr_endorsement *e)
{
    return cr_load_le(e->era, sizeof e->era) == cr_era_start(link->epoch) &&
           cr_link_has_mark(e->consensus_key, sizeof e->consensus_key,
                            link->seats[seat].consensus_mark);
}

static bool read_endorsement(const json_t *json, struct cr_endorsement *e)
{
    cr_store_le(e->era, cr_client_number(json, "era"), sizeof e->era);
    return cr_json_read_hex(json_object_get(json, "key"), e->key, sizeof e->key) &&
           cr_json_read_hex(json_object_get(json, "consensus_key"), e->consensus_key,
                            sizeof e->consensus_key) &&
           cr_json_read_hex(json_object_get(json, "signature"), e->signature, sizeof e->signature);
}

/* Whether the holder of the seat has endorsed the key of this line. That endorsement is kept. */
static bool find_endorsement(struct cr_relay *relay, uint32_t seat,
                             const struct cr_cosignature *line, const struct cr_tree_head *head)
{
    struct cr_link *link = &relay->link;
    struct cr_endorsement e = relay->endorsements[seat];
    bool is_found = is_of_seat(link, seat, &e) && has_signed(&e, line, head);
    uint64_t from = seat;
    for (uint32_t pages = 0; !is_found && pages < KEY_PAGES_MAX; pages++) {
        char path[48];
        (void)snprintf(path, sizeof path, "/v1/cosigners?from=%" PRIu64, from);
        json_t *page = cr_source_get(&relay->source, relay->node, path, link->why);
        const json_t *list = json_object_get(page, "cosigners");
        for (size_t i = 0; i < json_array_size(list) && !is_found; i++) {
            is_found = read_endorsement(json_array_get(list, i), &e) &&
                       is_of_seat(link, seat, &e) && has_signed(&e, line, head) &&
                       cr_endorsement_is_valid(&e, &link->genesis_id);
        }
        from = cr_client_number(page, "next");
        json_decref(page);
        if (from == 0) break;
    }
    if (is_found) relay->endorsements[seat] = e;
    return is_found;
}

/* CR_VALIDATORS_MAX: no validator with stake has this name. */
static uint32_t find_seat(const struct cr_link *link, const char *cosigner)
{
    char start[CR_NOTE_NAME_BYTES];
    cr_cosigner_name(cr_client_text(link->status, "chain"), "", start);
    if (strncmp(cosigner, start, strlen(start)) != 0) return CR_VALIDATORS_MAX;
    const char *name = cosigner + strlen(start);
    for (uint32_t seat = 0; seat < link->seats_count; seat++) {
        if (cr_link_stake(link, seat) > 0 &&
            cr_link_has_mark(name, strlen(name), link->seats[seat].name_mark))
            return seat;
    }
    return CR_VALIDATORS_MAX;
}

/* Returns their stake. The link takes the time of a signature from the summary. */
static uint64_t take_cosignatures(struct cr_relay *relay, struct cr_reader *note)
{
    const struct cr_link *link = &relay->link;
    const struct cr_tree_head head = cr_tree_head_of(
        cr_client_text(link->status, "chain"), &link->genesis_id, CR_TREE_OF_STATE, &the.summary);
    struct cr_authors tried = {0};
    struct cr_cosignature line;
    uint64_t stake = 0;
    the.signers = (struct cr_authors){0};
    (void)cr_tree_head_read(note);
    while (stake < cr_link_quorum(link) && cr_cosignature_next(note, &line)) {
        const uint32_t seat = find_seat(link, line.name);
        if (seat == CR_VALIDATORS_MAX || cr_authors_has(&tried, seat)) continue;
        cr_authors_add(&tried, seat);
        cr_store_be(line.value.time_s, the.summary.timestamp_ms / 1000, sizeof line.value.time_s);
        if (!find_endorsement(relay, seat, &line, &head)) continue;
        cr_authors_add(&the.signers, seat);
        memcpy(the.signatures[seat], line.value.signature, CR_MLDSA44_SIG_BYTES);
        stake += cr_link_stake(link, seat);
    }
    return stake;
}

static bool fetch_cosignatures(struct cr_relay *relay)
{
    struct cr_link *link = &relay->link;
    char path[32 + 2 * CR_SUMMARY_BYTES] = "/v1/tlog/state?summary=";
    size_t count;
    cr_hex_encode(the.summary_bytes, CR_SUMMARY_BYTES, path + strlen(path));
    struct cr_call *call = cr_source_call(&relay->source, relay->node, path, link->why);
    if (call == NULL) return false;
    const uint8_t *text = cr_call_body(call, &count);
    const uint64_t stake = take_cosignatures(relay, &(struct cr_reader){text, count, 0, false});
    cr_call_free(call);
    return stake >= cr_link_quorum(link) ||
           cr_link_fail(link, "the cosigners of %s are no quorum of the link's epoch %" PRIu64,
                        relay->source.list[relay->node], link->epoch);
}

/* ---- the transaction ---- */

static json_t *key_call(struct cr_relay *relay, uint32_t seat)
{
    uint8_t bundle[2 + sizeof(struct cr_endorsement)];
    cr_store_le(bundle, seat, 2);
    memcpy(bundle + 2, &relay->endorsements[seat], sizeof(struct cr_endorsement));
    json_t *call = cr_relay_small_call(relay, "key", bundle, sizeof bundle);
    json_object_set_new(call, "fuel", json_integer(FUEL_PER_KEY));
    return call;
}

/* A hostile validator can replace its key before each import. So a key that the link has lost
 * again goes into the transaction of every import. NULL: sending the others has failed. */
static json_t *make_key_calls(struct cr_relay *relay)
{
    json_t *beside = json_array(), *earlier = json_array();
    bool is_sent = true;
    for (uint32_t seat = 0; seat < relay->link.seats_count && is_sent; seat++) {
        if (!cr_authors_has(&the.signers, seat)) continue;
        const bool is_held = cr_link_has_mark(relay->endorsements[seat].key, CR_MLDSA44_KEY_BYTES,
                                              relay->link.seats[seat].cosigner_mark);
        const bool is_replaced = !is_held && cr_authors_has(&relay->known_keys, seat);
        if (is_replaced) cr_authors_add(&relay->fickle, seat);
        if (is_held) cr_authors_add(&relay->known_keys, seat);
        if (cr_authors_has(&relay->fickle, seat) &&
            json_array_size(beside) < CR_RELAY_CALLS_BEFORE_MAX)
            json_array_append_new(beside, key_call(relay, seat));
        else if (!is_held)
            json_array_append_new(earlier, key_call(relay, seat));
        if (json_array_size(earlier) < KEYS_PER_TX) continue;
        is_sent = cr_relay_submit(relay, earlier);
        earlier = json_array();
    }
    if (json_array_size(beside) + json_array_size(earlier) <= CR_RELAY_CALLS_BEFORE_MAX)
        json_array_extend(beside, earlier);
    else if (is_sent)
        is_sent = cr_relay_submit(relay, json_incref(earlier));
    json_decref(earlier);
    if (is_sent) return beside;
    json_decref(beside);
    return NULL;
}

static void write_sized(struct cr_writer *out, const uint8_t *bytes, size_t count)
{
    cr_write_le(out, count, 2);
    cr_write_bytes(out, bytes, count);
}

/* A node that lists keys which do not exist shall cost no fees. */
static bool is_invented(const struct proven *record)
{
    return record->is_hearsay && record->entry_bytes == 0;
}

/* Lowers the.count to the records that fit. Returns how many it has written. */
static uint32_t write_bundle(struct cr_writer *out)
{
    const uint64_t signers = cr_authors_count(&the.signers);
    uint64_t fuel = signers * FUEL_PER_SIGNER, trace = 0;
    uint32_t written = 0;
    cr_write_bytes(out, the.summary_bytes, CR_SUMMARY_BYTES);
    cr_write_le(out, signers, 2);
    for (uint32_t seat = 0; seat < CR_VALIDATORS_MAX; seat++) {
        if (!cr_authors_has(&the.signers, seat)) continue;
        cr_write_le(out, seat, 2);
        cr_write_bytes(out, the.signatures[seat], CR_MLDSA44_SIG_BYTES);
    }
    uint8_t *count_at = out->bytes + out->position;
    cr_write_le(out, 0, 1);
    for (uint32_t i = 0; i < the.count; i++) {
        const struct proven *r = &the.records[i];
        if (is_invented(r)) continue;
        fuel += FUEL_PER_RECORD + 32 * r->entry_bytes;
        trace += TRACE_BYTES_PER_RECORD + r->key.count + r->entry_bytes;
        if (written > 0 && (fuel > FUEL || trace > TRACE_BYTES)) {
            the.count = i;
            break;
        }
        write_sized(out, r->key.bytes, r->key.count);
        write_sized(out, r->proof, r->proof_bytes);
        write_sized(out, r->entry, r->entry_bytes);
        *count_at = (uint8_t)++written;
    }
    return written;
}

static bool import_some(struct cr_relay *relay)
{
    struct cr_writer bundle = cr_writer_of(the.bundle, sizeof the.bundle);
    if (!fetch_proofs(relay) || !fetch_cosignatures(relay)) return false;
    const uint32_t written = write_bundle(&bundle);
    if (written > 0) {
        json_t *keys = make_key_calls(relay);
        if (keys == NULL || !cr_relay_call(relay, keys, "import", &bundle)) return false;
        cr_report(CR_LOG_LEVEL_INFO, "link", "imported", "records=%" PRIu32 " commit=%" PRIu64,
                  written, the.summary.index);
    }
    relay->imported += written;
    for (uint32_t i = 0; i < the.count; i++) {
        char hex[2 * CR_LINK_KEY_BYTES_MAX + 1];
        cr_hex_encode(the.records[i].key.bytes, the.records[i].key.count, hex);
        json_object_del(relay->changed, hex);
    }
    return true;
}

bool cr_relay_import(struct cr_relay *relay)
{
    for (uint32_t failures = 0; json_object_size(relay->changed) > 0;) {
        if (failures == relay->source.count || !cr_link_read_seats(&relay->link)) return false;
        failures = import_some(relay) ? 0 : failures + 1;
        if (failures > 0) cr_relay_next_node(relay);
    }
    return true;
}
