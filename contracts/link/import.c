/* SPDX-License-Identifier: Apache-2.0 */
/* import.c: takes records of the source, and their absence.
 *
 *   summary [196] | count u16 | count x {seat u16 | cosignature}
 *   | count u8 | count x {bytes u16, key | bytes u16, proof | bytes u16, entry or nothing} */
#include "ledger/entry.h"
#include "ledger/state_proof.h"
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

static bool is_news(struct bytes key, uint64_t commit)
{
    const struct bytes last = creto_get(key_of(TEXT("/at/"), key));
    struct json at;
    if (last.data == NULL) return true;
    json_open(&at, last);
    return commit > json_amount(&at, "commit");
}

/* `record` is NULL for an absence. */
static void save_record(struct bytes key, const struct cr_entry_record *record,
                        const struct cr_summary *summary, const struct cr_hash *effects)
{
    const struct bytes value_key = key_of(TEXT("/is/"), key);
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
    creto_put(key_of(TEXT("/at/"), key), json_object(&at));
}

static void take_record(struct cr_reader *bundle, const struct cr_summary *summary,
                        const struct cr_hash *effects)
{
    const struct bytes key = take_sized(bundle, 2), proof = take_sized(bundle, 2);
    const struct bytes encoded = take_sized(bundle, 2);
    const struct cr_state_value entry = {encoded.data, encoded.count};
    const bool exists = entry.count > 0;
    struct cr_entry_record record;
    REQUIRE(key.count <= CR_LINK_KEY_BYTES_MAX, "a key is too long for the link");
    REQUIRE(key.count >= state.prefix_bytes &&
                memcmp(key.data, state.prefix, state.prefix_bytes) == 0,
            "a key is not below the prefix");
    REQUIRE(!exists || cr_entry_decode_record(entry.bytes, entry.count, &record) == CR_OK,
            "an entry has an unknown format");

    const struct cr_hash entry_key = cr_entry_key(CR_ENTRY_RECORD, key.data, key.count);
    REQUIRE(cr_state_proof_check(&summary->top, &entry_key, exists ? &entry : NULL, proof.data,
                                 proof.count) == CR_OK,
            "a proof is false");
    if (is_news(key, summary->index)) save_record(key, exists ? &record : NULL, summary, effects);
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
    for (uint64_t i = 0; i < count; i++)
        take_record(&bundle, &summary, &effects);
    close_bundle(&bundle);
    emit_accepted(&summary);
}
