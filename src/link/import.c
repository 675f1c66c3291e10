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
    FUEL_PER_WITNESS_BYTE = 60,
    FUEL_PER_KEY = 400 * 1000,
    KEYS_PER_TX = 16,
    KEY_PAGES_MAX = 8,
    ROLL_CALLS_MAX = 3,              /* two give a commit of the present, and one node may fail */
    WITNESSES_BYTES_MAX = 24 * 1024, /* of one record */
};

struct proven {
    struct cr_record_key key;
    bool is_hearsay, is_wish;
    size_t proof_bytes, entry_bytes;
    uint8_t proof[CR_STATE_PROOF_BYTES_MAX], entry[CR_ENTRY_BYTES_MAX];
    size_t witnesses_bytes; /* later records may need them, too */
    uint8_t witnesses[WITNESSES_BYTES_MAX];
};

/* The import that is being prepared. */
struct batch {
    struct proven records[CR_LINK_RECORDS_MAX];
    uint32_t count;
    bool takes_wishes;
    uint64_t commit_least, wanted_time_ms;
    uint8_t summary_bytes[CR_SUMMARY_BYTES];
    struct cr_summary summary;
    struct cr_authors signers;
    bool has_unknown_signer; /* the read of an endorsement has failed */
    uint8_t signatures[CR_VALIDATORS_MAX][CR_MLDSA44_SIG_BYTES];
    uint8_t bundle[CR_LINK_BUNDLE_BYTES_MAX];
};

/* ---- proofs ---- */

static bool needs_witnesses(const struct cr_link *link)
{
    const char *proof = cr_client_text(link->status, "proof");
    return strcmp(proof, "writer") == 0 || strcmp(proof, "prefix") == 0;
}

/* Adds either wishes or changes to the batch, and to the path of its request. */
static void choose_keys(const struct cr_relay *relay, bool are_wishes, struct batch *batch,
                        char path[PATH_BYTES])
{
    size_t end = strlen(path);
    const char *hex;
    json_t *value;
    json_object_foreach(relay->changed, hex, value)
    {
        const struct cr_relay_need need = cr_relay_need_of(value);
        if (need.is_wish != are_wishes) continue;
        if (batch->count == CR_LINK_RECORDS_MAX || end + strlen(hex) + 2 > PATH_BYTES) break;
        end += (size_t)snprintf(path + end, PATH_BYTES - end, "%s%s", batch->count ? "," : "", hex);
        struct proven *record = &batch->records[batch->count++];
        record->is_hearsay = need.is_hearsay;
        record->is_wish = need.is_wish;
        record->key = cr_relay_key_of(hex);
        batch->commit_least = cr_max(batch->commit_least, need.commit);
        batch->wanted_time_ms = cr_max(batch->wanted_time_ms, need.time_ms);
    }
}

/* Null gives no bytes. */
static bool read_hex(const json_t *text, uint8_t *out, size_t room, size_t *count)
{
    *count = json_string_length(text) / 2;
    return json_is_null(text) || (*count <= room && cr_json_read_hex(text, out, *count));
}

static bool read_proof(const json_t *json, const struct cr_hash *top, struct proven *r)
{
    if (!read_hex(json_object_get(json, "proof"), r->proof, sizeof r->proof, &r->proof_bytes) ||
        !read_hex(json_object_get(json, "entry"), r->entry, sizeof r->entry, &r->entry_bytes))
        return false;
    const struct cr_hash key = cr_entry_key(CR_ENTRY_RECORD, r->key.bytes, r->key.count);
    const struct cr_state_value entry = {r->entry, (uint32_t)r->entry_bytes};
    return cr_state_proof_check(top, &key, entry.count > 0 ? &entry : NULL, r->proof,
                                r->proof_bytes) == CR_OK;
}

/* The dry run verifies them, and fails if some are missing but not all. */
static bool read_witnesses(const json_t *proofs, struct batch *batch)
{
    for (uint32_t i = 0; i < batch->count; i++) {
        struct proven *r = &batch->records[i];
        const json_t *text = json_object_get(json_array_get(proofs, i), "witnesses");
        if (!read_hex(text, r->witnesses, sizeof r->witnesses, &r->witnesses_bytes)) return false;
    }
    return batch->records[0].witnesses_bytes > 0;
}

static bool fetch_proofs(struct cr_relay *relay, struct batch *batch)
{
    const char *url = cr_relay_url(relay);
    char path[PATH_BYTES];
    (void)snprintf(path, sizeof path,
                   "/v1/proofs?%skeys=", needs_witnesses(relay->link) ? "witnesses=1&" : "");
    choose_keys(relay, false, batch, path);
    if (batch->takes_wishes) choose_keys(relay, true, batch, path);
    struct cr_read read;
    if (cr_read(relay->source, CR_SOURCE_GET(relay->node, path), &read) != CR_FOUND)
        return cr_link_fail_read(relay->link, &read);
    json_t *json = cr_read_take(&read);
    bool are_true =
        cr_json_read_hex(json_object_get(json, "summary"), batch->summary_bytes,
                         CR_SUMMARY_BYTES) &&
        cr_summary_decode(batch->summary_bytes, CR_SUMMARY_BYTES, &batch->summary) == CR_OK;
    for (uint32_t i = 0; i < batch->count && are_true; i++)
        are_true = read_proof(json_array_get(json_object_get(json, "proofs"), i),
                              &batch->summary.top, &batch->records[i]);
    if (are_true && needs_witnesses(relay->link))
        are_true = read_witnesses(json_object_get(json, "proofs"), batch);
    json_decref(json);
    if (!are_true) return cr_link_fail(relay->link, "%s has sent a false proof", url);
    return batch->summary.index >= cr_max(relay->commit_least, batch->commit_least) ||
           cr_link_fail(relay->link, "%s is behind the other nodes", url);
}

/* The newest commit of an idle source is up to two minutes old, which is too old for a user who
 * demands an age. A relayer has no account there, but a roll call makes the source sign two rounds.
 * A relayer's changes do not wait for that. */
static bool fetch_fresh_proofs(struct cr_relay *relay, struct batch *batch)
{
    const bool may_wait = relay->single.wanted_time_ms > 0 || cr_relay_count_changes(relay) == 0;
    uint32_t node = relay->node;
    for (uint32_t roll_calls = 0; fetch_proofs(relay, batch); roll_calls++) {
        const bool is_fresh = batch->summary.timestamp_ms >= batch->wanted_time_ms;
        if (is_fresh || !may_wait || roll_calls == ROLL_CALLS_MAX) return true;
        struct cr_read read;
        (void)!cr_read(relay->source, CR_SOURCE_GET(node, "/v1/node/may-stop"), &read);
        cr_read_free(&read);
        node = cr_source_next(relay->source, node);
        batch->count = 0;
    }
    return false;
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
    uint64_t era;
    if (!cr_link_read_number(json, "era", &era)) return false;
    cr_store_le(e->era, era, sizeof e->era);
    return cr_json_read_hex(json_object_get(json, "key"), e->key, sizeof e->key) &&
           cr_json_read_hex(json_object_get(json, "consensus_key"), e->consensus_key,
                            sizeof e->consensus_key) &&
           cr_json_read_hex(json_object_get(json, "signature"), e->signature, sizeof e->signature);
}

/* Reads the endorsements from *from on, and sets it to those of the next page, or to 0 after the
 * last. The caller owns the list. NULL: the read has failed. */
static json_t *fetch_endorsements(struct cr_relay *relay, uint64_t *from)
{
    char path[48];
    struct cr_endorsement e;
    struct cr_read read;
    (void)snprintf(path, sizeof path, "/v1/cosigners?from=%" PRIu64, *from);
    if (cr_read(relay->source, CR_SOURCE_GET(relay->node, path), &read) != CR_FOUND) {
        (void)cr_link_fail_read(relay->link, &read);
        return NULL;
    }
    *from = 0;
    json_t *list = json_incref(json_object_get(read.json, "cosigners"));
    bool is_read = json_is_array(list) && (json_object_get(read.json, "next") == NULL ||
                                           cr_link_read_number(read.json, "next", from));
    for (size_t i = 0; i < json_array_size(list) && is_read; i++)
        is_read = read_endorsement(json_array_get(list, i), &e);
    cr_read_free(&read);
    if (is_read) return list;
    json_decref(list);
    (void)cr_link_fail(relay->link, "%s sends a malformed list of cosigners", cr_relay_url(relay));
    return NULL;
}

/* Finds the endorsement that the holder of the seat has given to the key of this line, and keeps
 * it. */
static enum cr_found find_endorsement(struct cr_relay *relay, uint32_t seat,
                                      const struct cr_cosignature *line,
                                      const struct cr_tree_head *head)
{
    const struct cr_link *link = relay->link;
    struct cr_endorsement e = relay->endorsements[seat];
    bool is_found = is_of_seat(link, seat, &e) && has_signed(&e, line, head);
    uint64_t from = seat;
    for (uint32_t pages = 0; !is_found && pages < KEY_PAGES_MAX; pages++) {
        json_t *list = fetch_endorsements(relay, &from);
        if (list == NULL) return CR_FAILED;
        for (size_t i = 0; i < json_array_size(list) && !is_found; i++) {
            is_found = read_endorsement(json_array_get(list, i), &e) &&
                       is_of_seat(link, seat, &e) && has_signed(&e, line, head) &&
                       cr_endorsement_is_valid(&e, &link->genesis_id);
        }
        json_decref(list);
        if (from == 0) break;
    }
    if (is_found) relay->endorsements[seat] = e;
    return is_found ? CR_FOUND : CR_ABSENT;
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
static uint64_t take_cosignatures(struct cr_relay *relay, struct batch *batch,
                                  struct cr_reader *note)
{
    const struct cr_link *link = relay->link;
    const struct cr_tree_head head =
        cr_tree_head_of(cr_client_text(link->status, "chain"), &link->genesis_id, CR_TREE_OF_STATE,
                        &batch->summary);
    struct cr_authors tried = {0};
    struct cr_cosignature line;
    uint64_t stake = 0;
    (void)cr_tree_head_read(note);
    while (stake < cr_link_quorum(link) && cr_cosignature_next(note, &line)) {
        const uint32_t seat = find_seat(link, line.name);
        if (seat == CR_VALIDATORS_MAX || cr_authors_has(&tried, seat)) continue;
        cr_authors_add(&tried, seat);
        cr_store_be(line.value.time_s, batch->summary.timestamp_ms / 1000,
                    sizeof line.value.time_s);
        const enum cr_found found = find_endorsement(relay, seat, &line, &head);
        batch->has_unknown_signer |= found == CR_FAILED;
        if (found != CR_FOUND) continue;
        cr_authors_add(&batch->signers, seat);
        memcpy(batch->signatures[seat], line.value.signature, CR_MLDSA44_SIG_BYTES);
        stake += cr_link_stake(link, seat);
    }
    return stake;
}

static bool fetch_cosignatures(struct cr_relay *relay, struct batch *batch)
{
    struct cr_link *link = relay->link;
    char path[32 + 2 * CR_SUMMARY_BYTES] = "/v1/tlog/state?summary=";
    struct cr_question *question = CR_SOURCE_GET(relay->node, path);
    struct cr_read read;
    question->is_raw = true;
    cr_hex_encode(batch->summary_bytes, CR_SUMMARY_BYTES, path + strlen(path));
    if (cr_read(relay->source, question, &read) != CR_FOUND) return cr_link_fail_read(link, &read);
    struct cr_reader note = cr_reader_of((const uint8_t *)read.body, read.body_bytes);
    const uint64_t stake = take_cosignatures(relay, batch, &note);
    cr_read_free(&read);
    if (stake >= cr_link_quorum(link)) return true;
    if (batch->has_unknown_signer) return false; /* `why` has the failed read */
    return cr_link_fail(link, "the cosigners of %s are no quorum of the link's epoch %" PRIu64,
                        cr_relay_url(relay), link->epoch);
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
static json_t *make_key_calls(struct cr_relay *relay, const struct batch *batch)
{
    json_t *beside = json_array(), *earlier = json_array();
    bool is_sent = true;
    for (uint32_t seat = 0; seat < relay->link->seats_count && is_sent; seat++) {
        if (!cr_authors_has(&batch->signers, seat)) continue;
        const bool is_held = cr_link_has_mark(relay->endorsements[seat].key, CR_MLDSA44_KEY_BYTES,
                                              relay->link->seats[seat].cosigner_mark);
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

/* Lowers batch->count to the records that fit. Returns how many it has written. */
static uint32_t write_bundle(struct batch *batch, struct cr_writer *out)
{
    const uint64_t signers = cr_authors_count(&batch->signers);
    uint64_t fuel = signers * FUEL_PER_SIGNER, trace = 0;
    uint32_t written = 0;
    cr_write_bytes(out, batch->summary_bytes, CR_SUMMARY_BYTES);
    cr_write_le(out, signers, 2);
    for (uint32_t seat = 0; seat < CR_VALIDATORS_MAX; seat++) {
        if (!cr_authors_has(&batch->signers, seat)) continue;
        cr_write_le(out, seat, 2);
        cr_write_bytes(out, batch->signatures[seat], CR_MLDSA44_SIG_BYTES);
    }
    uint8_t *count_at = out->bytes + out->position;
    cr_write_le(out, 0, 1);
    for (uint32_t i = 0; i < batch->count; i++) {
        const struct proven *r = &batch->records[i];
        fuel += FUEL_PER_WITNESS_BYTE * r->witnesses_bytes;
        if (!is_invented(r)) {
            fuel += FUEL_PER_RECORD + 32 * r->entry_bytes;
            trace += TRACE_BYTES_PER_RECORD + r->key.count + r->entry_bytes;
        }
        if (i > 0 && (fuel > FUEL || trace > TRACE_BYTES)) {
            batch->count = i;
            break;
        }
        if (is_invented(r)) continue;
        write_sized(out, r->key.bytes, r->key.count);
        write_sized(out, r->proof, r->proof_bytes);
        write_sized(out, r->entry, r->entry_bytes);
        *count_at = (uint8_t)++written;
    }
    for (uint32_t i = 0; i < batch->count; i++)
        cr_write_bytes(out, batch->records[i].witnesses, batch->records[i].witnesses_bytes);
    return written;
}

static bool import_some(struct cr_relay *relay, struct batch *batch)
{
    struct cr_writer bundle = cr_writer_of(batch->bundle, sizeof batch->bundle);
    if (!fetch_fresh_proofs(relay, batch) || !fetch_cosignatures(relay, batch)) return false;
    const uint32_t written = write_bundle(batch, &bundle);
    if (written > 0) {
        relay->budget.is_charged = batch->records[batch->count - 1].is_wish; /* they come last */
        json_t *keys = make_key_calls(relay, batch);
        const bool is_final = keys != NULL && cr_relay_call(relay, keys, "import", &bundle);
        relay->budget.is_charged = false;
        if (!is_final) return false;
        cr_report(CR_LOG_LEVEL_INFO, "link", "imported", "records=%" PRIu32 " commit=%" PRIu64,
                  written, batch->summary.index);
    }
    relay->imported += written;
    for (uint32_t i = 0; i < batch->count; i++)
        cr_relay_forget_change(relay, &batch->records[i].key);
    return true;
}

/* A key that a user wants needs a proof of the present. */
static bool import_batch(struct cr_relay *relay, bool takes_wishes)
{
    uint64_t present;
    struct batch *batch = calloc(1, sizeof *batch);
    if (batch == NULL) return cr_link_fail(relay->link, "out of memory");
    batch->takes_wishes = takes_wishes;
    batch->wanted_time_ms = relay->single.wanted_time_ms;
    if (relay->is_wanted && cr_source_present(relay->source, &present, relay->link->why))
        batch->commit_least = present;
    const bool is_done = import_some(relay, batch);
    free(batch);
    return is_done;
}

bool cr_relay_import(struct cr_relay *relay)
{
    /* The link's events will say which keys that transaction has brought. */
    if (relay->sent.open.bytes != NULL) return cr_relay_settle(relay);
    /* Wishes that keep coming must not keep it from its other work. */
    size_t keys_left = cr_max(cr_relay_count_changes(relay), relay->wishes_count > 0);
    for (uint32_t failures = 0; keys_left > 0;) {
        cr_relay_take_link_news(relay);
        if (json_object_size(relay->changed) == 0 ||
            !cr_relay_has_turn(relay, &relay->turn.import_us))
            break;
        const bool takes_wishes = cr_relay_admit_wishes(relay);
        if (!takes_wishes && cr_relay_count_changes(relay) == 0) break;
        if (!cr_link_read_seats(relay->link)) return false;
        const size_t before = json_object_size(relay->changed);
        failures = import_batch(relay, takes_wishes) ? 0 : failures + 1;
        keys_left -= cr_min(keys_left, before - json_object_size(relay->changed));
        if (failures > 0) relay->node = cr_source_next(relay->source, relay->node);
        if (failures == cr_source_count(relay->source) || relay->sent.open.bytes != NULL)
            return false;
    }
    return true;
}
