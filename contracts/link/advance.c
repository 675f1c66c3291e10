/* SPDX-License-Identifier: Apache-2.0 */
/* advance.c: moves the link to a later epoch of the source.
 *
 *   beginning [112] | summary [196] | count u16 | count x {seat u16 | consensus key | vote} | table
 *
 * The table may be left out if it is the held one. */
#include "crypto/hash.h"
#include "link.h"
#include "wire/epoch_cert.h"

static struct cr_epoch take_beginning(struct cr_reader *bundle)
{
    struct cr_epoch epoch = {.number = take_number(bundle, 8)};
    epoch.index = take_number(bundle, 8);
    epoch.digest = take_hash(bundle);
    epoch.effects_digest = take_hash(bundle);
    epoch.committee = take_hash(bundle);
    REQUIRE(epoch.index > 0, "the first epoch has no certificate");
    return epoch;
}

static struct signers take_votes(struct cr_reader *bundle, const struct table *table,
                                 const struct cr_hash *origin)
{
    struct signers signers = {0};
    for (uint64_t left = take_number(bundle, 2); left > 0; left--) {
        const uint32_t seat = take_signer(bundle, table, &signers);
        const struct bytes key = take_consensus_key(bundle, &table->seats[seat]);
        const struct bytes vote = take_bytes(bundle, CR_MLDSA65_SIG_BYTES);
        REQUIRE(creto_verify(key, bytes_of(origin, sizeof *origin), TEXT(CR_EPOCH_CONTEXT), vote),
                "a vote is false");
    }
    return signers;
}

/* The link expires by the time of the source, so old certificates do not keep it open. */
static void enter(struct cr_epoch epoch, const struct cr_summary *summary, struct bytes table)
{
    const uint64_t now_ms = creto_context()->time_ms;
    const struct cr_hash effects = cr_summary_digest(summary);
    const struct cr_hash given = cr_hash_of(table.data, table.count);
    REQUIRE(cr_hash_equal(&effects, &epoch.effects_digest), "the summary is of another commit");
    REQUIRE(summary->timestamp_ms <= now_ms + CR_LINK_SKEW_MS, "the epoch begins in the future");
    REQUIRE(summary->timestamp_ms + state.period_ms > now_ms,
            "the epoch is older than the trusting period");
    if (table.count > 0 || !cr_hash_equal(&epoch.committee, &state.epoch.committee)) {
        REQUIRE(cr_hash_equal(&given, &epoch.committee), "the table is not that of the epoch");
        save_table(table);
    }
    if (state.phase == WAITING && now_ms >= state.kept_until_ms) begin_generation();
    epoch.timestamp_ms = summary->timestamp_ms;
    state.epoch = epoch;
    state.origin = cr_epoch_origin(&state.genesis_id, &epoch);
    state.phase = OPEN;
    save_state();
    emit_accepted(summary, true);
}

EXPORT(advance)
{
    load_state();
    if (state.phase != WAITING) require_open();
    const struct table table = load_table();
    struct cr_reader bundle = open_bundle();
    const struct cr_epoch epoch = take_beginning(&bundle);
    const struct cr_hash origin = cr_epoch_origin(&state.genesis_id, &epoch);
    const struct cr_summary summary = take_summary(&bundle);
    const struct signers signers = take_votes(&bundle, &table, &origin);
    const struct bytes new_table = take_bytes(&bundle, bundle.count - bundle.position);

    if (state.phase == WAITING) {
        REQUIRE(cr_hash_equal(&origin, &state.origin) && epoch.number == state.epoch.number,
                "the link waits for the epoch that its admin trusts");
    } else if (cr_era_start(epoch.number) > state.epoch.number) {
        /* One correct signer shows that the source has abandoned commits. */
        REQUIRE(signers.stake > cr_link_faulty(table.total), "too few have signed the recovery");
        freeze(TEXT("recovery"));
        return;
    } else {
        REQUIRE(epoch.number > state.epoch.number, "the link has a later epoch, or this one");
        require_quorum(&table, &signers);
    }
    enter(epoch, &summary, new_table);
}
