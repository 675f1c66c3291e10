/* SPDX-License-Identifier: Apache-2.0 */
/* advance.c: keeps the link's epoch and table of validators current. */
#include <inttypes.h>

#include "client/trust/gap.h"
#include "ledger/epochs/validators.h"
#include "link/relay_internal.h"
#include "os/report.h"

enum { BEGINNING_BYTES = CR_EPOCH_CERT_HEAD_BYTES - 2 };

/* The certificate that was fetched last, as a bundle. */
struct advance {
    struct cr_epoch_proof proof;
    struct cr_writer bundle;
    uint64_t stake;      /* that the held table gives to its valid votes */
    uint64_t next_epoch; /* that may have a certificate */
    uint8_t bytes[CR_LINK_BUNDLE_BYTES_MAX + CR_VALIDATORS_MAX * 2048];
    char unknown[CR_WHY_BYTES]; /* why the read of some certificate has failed; or empty */
    uint64_t without_summary;   /* an epoch whose certificate has come without one; 0: none */
};

/* Leaves out the votes of keys that the link does not hold, and those beyond a quorum. */
static void write_votes(struct advance *a, const struct cr_link *link, const json_t *certificate)
{
    const struct cr_epoch_cert *cert = &a->proof.cert;
    const struct cr_hash origin = cr_epoch_origin(&link->genesis_id, &cert->epoch);
    uint8_t *count_at = a->bytes + a->bundle.position;
    uint32_t count = 0;
    cr_write_le(&a->bundle, 0, 2);
    a->stake = 0;
    if (link->state == CR_LINK_WAITING) return;
    for (uint32_t i = 0; i < cert->votes_count && a->stake < cr_link_quorum(link); i++) {
        const json_t *vote = json_array_get(json_object_get(certificate, "votes"), i);
        struct cr_public_key key = {.alg = CR_ALG_MLDSA65};
        const uint8_t *signature;
        const uint32_t seat = cr_epoch_cert_vote(cert, i, &signature);
        if (cr_link_stake(link, seat) == 0 ||
            !cr_json_read_hex(json_object_get(vote, "consensus_key"), key.bytes,
                              CR_MLDSA65_KEY_BYTES) ||
            !cr_link_has_mark(key.bytes, CR_MLDSA65_KEY_BYTES, link->seats[seat].consensus_mark) ||
            !cr_epoch_vote_valid(&origin, &key, signature))
            continue;
        cr_write_le(&a->bundle, seat, 2);
        cr_write_bytes(&a->bundle, key.bytes, CR_MLDSA65_KEY_BYTES);
        cr_write_bytes(&a->bundle, signature, CR_MLDSA65_SIG_BYTES);
        cr_store_le(count_at, ++count, 2);
        a->stake += cr_link_stake(link, seat);
    }
}

static bool write_table(struct advance *a)
{
    struct cr_epoch_proof *proof = &a->proof;
    const size_t start = a->bundle.position;
    for (uint32_t seat = 0; seat < proof->count; seat++)
        proof->added[seat].stake = proof->stake[seat];
    cr_validators_write(&a->bundle, proof->protocol, &proof->settings, proof->added, proof->count);
    const struct cr_hash hash = cr_hash_of(a->bytes + start, a->bundle.position - start);
    return cr_hash_equal(&hash, &proof->cert.epoch.committee);
}

/* A recovery needs no table: it only freezes the link. */
static bool write_bundle(struct advance *a, const struct cr_link *link, const json_t *certificate)
{
    const struct cr_epoch *began = &a->proof.cert.epoch;
    uint8_t summary[CR_SUMMARY_BYTES];
    if (!cr_json_read_hex(json_object_get(certificate, "summary"), summary, sizeof summary))
        return false;
    const struct cr_hash effects = cr_hash_of(summary, sizeof summary);
    const bool needs_table = cr_era_start(began->number) <= link->epoch &&
                             !cr_hash_equal(&began->committee, &link->validators_hash);
    a->bundle = cr_writer_of(a->bytes, sizeof a->bytes);
    cr_write_bytes(&a->bundle, a->proof.bytes, BEGINNING_BYTES);
    cr_write_bytes(&a->bundle, summary, sizeof summary);
    write_votes(a, link, certificate);
    return cr_hash_equal(&effects, &began->effects_digest) && (!needs_table || write_table(a));
}

static bool fail_for_summary(struct cr_relay *relay, const struct advance *a)
{
    return cr_link_fail(relay->link,
                        "%s has the certificate of epoch %" PRIu64 ", but not its summary; add an "
                        "archive to --from, or have the admin send 'creto link trust'",
                        cr_relay_url(relay), a->without_summary);
}

static bool fetch(struct cr_relay *relay, struct advance *a, uint64_t epoch)
{
    struct cr_read read;
    const enum cr_found found =
        cr_source_epoch(relay->source, relay->node, epoch, &a->proof, &read);
    if (found == CR_FAILED) memcpy(a->unknown, read.why, sizeof a->unknown);
    a->next_epoch = cr_gap_next(&read, epoch);
    if (found != CR_FOUND) return cr_link_fail_read(relay->link, &read);
    const bool fits = write_bundle(a, relay->link, read.json);
    const bool has_summary = json_object_get(read.json, "summary") != NULL;
    cr_read_free(&read);
    if (!has_summary) {
        a->without_summary = epoch;
        return fail_for_summary(relay, a);
    }
    return fits || cr_link_fail(relay->link, "%s has no summary and table that fit epoch %" PRIu64,
                                cr_relay_url(relay), epoch);
}

static bool send_bundle(struct cr_relay *relay, struct advance *a)
{
    struct cr_link *link = relay->link;
    if (a->bundle.position > CR_LINK_BUNDLE_BYTES_MAX)
        return cr_link_fail(link, "the source has too many validators for a link");
    /* A recovery freezes the link, which must not wait. */
    if (cr_era_start(a->proof.cert.epoch.number) <= link->epoch) {
        if (relay->turn.advance_us == 0) relay->turn.epoch = a->proof.cert.epoch.number;
        if (!cr_relay_has_turn(relay, &relay->turn.advance_us)) return true;
        if (!cr_relay_settle(relay)) return false;
    }
    if (!cr_relay_call(relay, json_array(), "advance", &a->bundle)) return false;
    relay->turn.advance_us = 0;
    relay->known_keys = relay->fickle = (struct cr_authors){0}; /* keys may have been rotated */
    cr_report(CR_LOG_LEVEL_INFO, "link", "advanced", "epoch=%" PRIu64, a->proof.cert.epoch.number);
    return cr_link_read(link) == CR_FOUND;
}

static bool supply_table(struct cr_relay *relay, struct advance *a)
{
    struct cr_link *link = relay->link;
    if (!fetch(relay, a, link->epoch)) return false;
    const struct cr_hash origin = cr_epoch_origin(&link->genesis_id, &a->proof.cert.epoch);
    if (cr_hash_equal(&origin, &link->origin)) return send_bundle(relay, a);
    return cr_link_fail(link, "at %s, epoch %" PRIu64 " has another origin than the admin trusts",
                        cr_relay_url(relay), link->epoch);
}

/* The newest certificate may not have the held keys. Then one halfway may have them, and so on, or
 * one of the first after a gap. */
static bool advance_towards(struct cr_relay *relay, struct advance *a, uint64_t latest)
{
    struct cr_link *link = relay->link;
    for (uint64_t stride = latest - link->epoch; stride > 0; stride /= 2)
        if (fetch(relay, a, link->epoch + stride) && a->stake >= cr_link_quorum(link))
            return send_bundle(relay, a);
    for (uint32_t i = 0; i < CR_GAP_TRIES_MAX && a->next_epoch < latest && !a->unknown[0]; i++)
        if (fetch(relay, a, a->next_epoch) && a->stake >= cr_link_quorum(link))
            return send_bundle(relay, a);
    if (a->unknown[0] != 0) return cr_link_fail(link, "%s", a->unknown);
    if (a->without_summary != 0) return fail_for_summary(relay, a);
    return cr_link_fail(link,
                        "%s has no certificate after epoch %" PRIu64 " that the link's validators "
                        "have signed; if no node has one, the admin sends 'creto link trust'",
                        cr_relay_url(relay), link->epoch);
}

/* The link may be so far behind that it must first come nearer to the end of its era. */
static bool report_recovery(struct cr_relay *relay, struct advance *a, uint64_t latest)
{
    struct cr_link *link = relay->link;
    const uint64_t next_era = cr_era_start(link->epoch) + CR_ERA_EPOCHS;
    const uint64_t candidates[] = {next_era, cr_era_start(latest), latest};
    for (size_t i = 0; i < CR_COUNT_OF(candidates); i++)
        if (fetch(relay, a, candidates[i]) && a->stake > cr_link_faulty(link->total))
            return send_bundle(relay, a);
    return advance_towards(relay, a, next_era - 1);
}

static bool advance_if_due(struct cr_relay *relay, struct advance *a)
{
    struct cr_link *link = relay->link;
    struct cr_source_latest latest;
    if (cr_source_latest(relay->source, relay->node, &latest, link->why) != CR_FOUND) return false;
    const bool has_recovered = cr_era_start(latest.epoch) > link->epoch;
    const bool is_due = has_recovered ||
                        !cr_hash_equal(&latest.validators_hash, &link->validators_hash) ||
                        link->time_ms + 2 * (link->period_ms / 3) >= link->expires_ms;
    if (latest.epoch <= link->epoch || !is_due) return true;
    if (!cr_link_read_seats(link)) return false;
    return has_recovered ? report_recovery(relay, a, latest.epoch)
                         : advance_towards(relay, a, latest.epoch);
}

bool cr_relay_keep_up(struct cr_relay *relay)
{
    const enum cr_link_state state = relay->link->state;
    if (state != CR_LINK_WAITING && state != CR_LINK_OPEN) return true;
    struct advance *a = calloc(1, sizeof *a);
    if (a == NULL) return cr_link_fail(relay->link, "out of memory");
    const bool is_done = state == CR_LINK_OPEN ? advance_if_due(relay, a) : supply_table(relay, a);
    free(a);
    return is_done;
}
