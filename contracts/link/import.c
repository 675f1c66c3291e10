/* SPDX-License-Identifier: Apache-2.0 */
/* import.c: takes records of the source, and their absence.
 *
 *   summary [196] | count u16 | count x {seat u16 | cosignature}
 *   | count u8 | count x {bytes u16, key | bytes u16, proof | bytes u16, entry or nothing}
 *   | witnesses */
#include "link.h"

/* ---- cosignatures (docs/spec/receipts.md) ---- */

static struct bytes big_endian(uint64_t number)
{
    uint64_t *swapped = creto_allocate(sizeof *swapped);
    *swapped = __builtin_bswap64(number);
    return bytes_of(swapped, sizeof *swapped);
}

static struct bytes with_length(struct bytes text)
{
    const uint8_t length = (uint8_t)text.count;
    return bytes_join(bytes_of(&length, 1), text);
}

/* "creto/CHAIN/" and the rest. */
static struct bytes name_in_chain(struct bytes rest)
{
    const struct bytes chain = bytes_of(state.chain, state.chain_bytes);
    return bytes_join(bytes_join(TEXT("creto/"), chain), bytes_join(TEXT("/"), rest));
}

/* What all cosigners sign after their name: the time, and the head of a tree with one leaf. */
static struct bytes signed_head(const struct cr_summary *summary)
{
    uint8_t leaf[2 + 8 + CR_HASH_BYTES] = {0, 2};
    const struct cr_hash effects = cr_summary_digest(summary);
    cr_store_le(leaf + 2, summary->index, 8);
    memcpy(leaf + 2 + 8, &effects, sizeof effects);
    const struct bytes root = bytes_of(creto_sha256(bytes_of(leaf, sizeof leaf)), CR_HASH_BYTES);

    const struct bytes commit = bytes_join(TEXT("/state/"), amount_to_text(summary->index));
    const struct bytes origin =
        name_in_chain(bytes_join(id_to_hex(id_of(&state.genesis_id)), commit));
    const struct bytes range = bytes_join(big_endian(0), big_endian(1));
    return bytes_join(bytes_join(big_endian(summary->timestamp_ms / 1000), with_length(origin)),
                      bytes_join(range, root));
}

static void take_cosignatures(struct cr_reader *bundle, const struct cr_summary *summary)
{
    const struct table table = load_table();
    const struct bytes head = signed_head(summary);
    struct signers signers = {0};
    for (uint64_t left = take_number(bundle, 2); left > 0; left--) {
        const uint32_t number = take_signer(bundle, &table, &signers);
        const struct seat *seat = &table.seats[number];
        const struct bytes signature = take_bytes(bundle, CR_MLDSA44_SIG_BYTES);
        const struct bytes key = find_cosigner_key(&table, number);
        REQUIRE(key.data != NULL, "a signer has no cosigner key here");
        const struct bytes name =
            with_length(name_in_chain(bytes_of(seat->name, seat->name_bytes)));
        const struct bytes message = bytes_join(bytes_join(TEXT("subtree/v1\n\0"), name), head);
        REQUIRE(creto_verify(key, message, TEXT(""), signature), "a cosignature is false");
    }
    require_quorum(&table, &signers);
}

/* ---- records ---- */

struct fact {
    struct bytes key;
    struct cr_entry_record *record; /* NULL for an absence */
    enum cr_link_doubt doubt;
};

/* Anybody can leave out the witnesses. That must not undo what is known of an unchanged key, so
 * the fact may lose its doubt. False: it is no news. */
static bool merge_with_last(struct fact *fact, uint64_t commit)
{
    const struct bytes last = creto_get(key_of(TEXT("/at/"), fact->key));
    struct json at;
    if (last.data == NULL) return true;
    json_open(&at, last);
    const uint64_t last_commit = json_amount(&at, "commit");
    const enum cr_link_doubt last_doubt = doubt_of(&at);
    if (fact->doubt != CR_LINK_UNPROVEN)
        return last_doubt == CR_LINK_UNPROVEN ? commit >= last_commit : commit > last_commit;
    if (!json_has(&at, "version")) return fact->record != NULL && commit > last_commit;
    if (fact->record != NULL && fact->record->version == json_amount(&at, "version")) {
        if (last_doubt != CR_LINK_SURE) return false; /* a later commit would bar the witnesses */
        fact->doubt = CR_LINK_SURE;
    }
    return commit > last_commit;
}

static void save_fact(const struct fact *fact, const struct cr_summary *summary,
                      const struct cr_hash *effects)
{
    const struct cr_entry_record *record = fact->record;
    const struct bytes value_key = key_of(TEXT("/is/"), fact->key);
    struct json_writer at = {0};
    json_put_amount(&at, "commit", summary->index);
    json_put_amount(&at, "time_ms", summary->timestamp_ms);
    json_put_id(&at, "effects_digest", id_of(effects));
    if (record != NULL) {
        const struct bytes held = creto_get(value_key);
        const bool is_same = held.data != NULL && held.count == record->value_bytes &&
                             memcmp(held.data, record->value, held.count) == 0;
        if (!is_same) creto_put(value_key, bytes_of(record->value, record->value_bytes));
        json_put_id(&at, "owner", id_of(&record->owner));
        json_put_amount(&at, "version", record->version);
    } else {
        creto_delete(value_key);
    }
    if (fact->doubt == CR_LINK_UNPROVEN) json_put_text(&at, "doubt", TEXT("unproven"));
    if (fact->doubt == CR_LINK_STRANGER) json_put_text(&at, "doubt", TEXT("stranger"));
    creto_put(key_of(TEXT("/at/"), fact->key), json_object(&at));
}

static struct fact take_fact(struct cr_reader *bundle, const struct cr_hash *top)
{
    struct fact fact = {.key = take_sized(bundle, 2)};
    require_linked(fact.key);
    const struct cr_hash name = cr_entry_key(CR_ENTRY_RECORD, fact.key.data, fact.key.count);
    const struct cr_state_value entry = take_proven(bundle, top, &name);
    if (entry.count == 0) return fact;
    fact.record = creto_allocate(sizeof *fact.record);
    REQUIRE(cr_entry_decode_record(entry.bytes, entry.count, fact.record) == CR_OK,
            "an entry has an unknown format");
    return fact;
}

EXPORT(import)
{
    load_state();
    require_open();
    const uint64_t now_ms = creto_context()->time_ms;
    struct cr_reader bundle = open_bundle();
    const struct cr_summary summary = take_summary(&bundle);
    const struct cr_hash effects = cr_summary_digest(&summary);
    REQUIRE(summary.index >= state.epoch.index, "the commit is before the epoch of the link");
    REQUIRE(summary.timestamp_ms <= now_ms + CR_LINK_SKEW_MS &&
                now_ms <= summary.timestamp_ms + CR_LINK_SKEW_MS,
            "the time of the commit is not within 10 minutes of ours");
    take_cosignatures(&bundle, &summary);

    const uint64_t count = take_number(&bundle, 1);
    REQUIRE(count >= 1 && count <= CR_LINK_RECORDS_MAX, "an import has 1 to 64 records");
    struct fact facts[CR_LINK_RECORDS_MAX];
    for (uint64_t i = 0; i < count; i++)
        facts[i] = take_fact(&bundle, &summary.top);
    struct witnesses witnesses = take_witnesses(&bundle, &summary.top);
    for (struct fact *fact = facts; fact < facts + count; fact++) {
        fact->doubt = judge_writer(&witnesses, fact->key, fact->record);
        if (merge_with_last(fact, summary.index)) save_fact(fact, &summary, &effects);
    }
    emit_accepted(&summary, false);
}

/* ---- removal ---- */

/* An absence bars older proofs of its record, until the link refuses them for their epoch. */
static void remove_old_absence(struct bytes key)
{
    const struct bytes own = key_of(TEXT("/at/"), key), last = creto_get(own);
    struct json at;
    if (last.data == NULL) return;
    json_open(&at, last);
    if (json_has(&at, "version")) return;
    if (json_amount(&at, "time_ms") + state.period_ms >= creto_context()->time_ms) return;
    if (json_amount(&at, "commit") <= state.epoch.index) creto_delete(own);
}

/* generation u64 | count u8 | count x {bytes u16, key} */
EXPORT(remove)
{
    load_state();
    struct cr_reader bundle = open_bundle();
    const uint64_t generation = take_number(&bundle, 8), count = take_number(&bundle, 1);
    REQUIRE(generation <= state.generation, "the link has no such generation");
    REQUIRE(count >= 1 && count <= CR_LINK_RECORDS_MAX, "a removal has 1 to 64 keys");
    for (uint64_t i = 0; i < count; i++) {
        const struct bytes key = take_sized(&bundle, 2);
        require_linked(key);
        if (generation == state.generation) {
            remove_old_absence(key);
        } else {
            creto_delete(key_in(generation, TEXT("/at/"), key));
            creto_delete(key_in(generation, TEXT("/is/"), key));
        }
    }
    close_bundle(&bundle);
}
