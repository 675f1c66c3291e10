/* SPDX-License-Identifier: Apache-2.0 */
#include "host/evidence_reporter.h"

#include <string.h>

#include "ledger/governance/seats.h"
#include "ledger/staking/economy.h"
#include "ledger/staking/offences.h"
#include "wire/features.h"

enum {
    PAST_LOOKUPS = 1024, /* per run; they take some milliseconds */
    KINDS = CR_CONFLICT_EPOCH,
};
_Static_assert((int)CR_EPOCH_EVIDENCE_BYTES <= (int)CR_EVIDENCE_BYTES_MAX, "a proof holds both");

struct proof {
    uint8_t *bytes; /* [CR_EVIDENCE_BYTES_MAX] */
    size_t count;   /* 0: there is nothing left to report */
    enum cr_conflict kind;
    uint64_t epoch; /* of the offence */
    struct cr_own_tx report;
};

struct accused {
    struct cr_hash id;
    struct proof proofs[KINDS]; /* protocol 1 uses only the first */
    struct cr_epoch voted;      /* its newest vote that was added; number 0: none */
    uint8_t *vote;              /* [CR_EPOCH_VOTE_BYTES] */
    bool recorded;
    struct cr_entry_offence offence; /* the gravest of the newest epoch that has one */
};

struct cr_evidence_reporter {
    struct cr_own_sender *sender;
    uint64_t epoch;     /* the running one */
    uint64_t ids_epoch; /* in which the ids were read */
    uint32_t seats;
    struct accused accused[CR_VALIDATORS_MAX];
    bool has_news; /* evidence was executed since the last run */
    bool search;   /* for offences of earlier epochs, from the newest on */
    uint64_t past; /* the next epoch to search; 0: done */
};

struct cr_evidence_reporter *cr_evidence_init(struct cr_arena *arena, struct cr_own_sender *sender)
{
    struct cr_evidence_reporter *r = cr_arena_take(arena, 1, sizeof *r);
    uint8_t *proofs =
        cr_arena_take_raw(arena, (size_t)CR_VALIDATORS_MAX * KINDS, CR_EVIDENCE_BYTES_MAX);
    uint8_t *votes = cr_arena_take_raw(arena, CR_VALIDATORS_MAX, CR_EPOCH_VOTE_BYTES);
    if (!r) return NULL;
    r->sender = sender;
    r->search = true; /* an earlier process may have found some */
    for (size_t seat = 0; seat < CR_VALIDATORS_MAX; seat++) {
        r->accused[seat].vote = votes + seat * CR_EPOCH_VOTE_BYTES;
        for (size_t i = 0; i < KINDS; i++)
            r->accused[seat].proofs[i].bytes = proofs + (seat * KINDS + i) * CR_EVIDENCE_BYTES_MAX;
    }
    return r;
}

void cr_evidence_begin_epoch(struct cr_evidence_reporter *r, uint64_t epoch, uint32_t seats)
{
    r->epoch = epoch;
    r->seats = seats;
}

/* Protocol 1 records one offence of a validator in each epoch, protocol 2 one of each kind. */
static bool is_by_kind(const struct cr_evidence_reporter *r)
{
    return cr_protocol_has(r->sender->view->committee.protocol, CR_FEATURE_REPUTATION);
}

/* ---- new evidence ---- */

/* NULL: such evidence is being reported already, or is on record. Kept until the next run, that
 * would take the place of evidence from the next epoch. */
static struct proof *begin_proof(struct cr_evidence_reporter *r, uint32_t seat,
                                 enum cr_conflict kind, uint64_t epoch)
{
    CR_ASSERT(seat < CR_VALIDATORS_MAX);
    struct proof *proof = &r->accused[seat].proofs[is_by_kind(r) ? kind - 1 : 0];
    const struct cr_entry_offence *known = cr_evidence_recorded(r, seat);
    if (proof->count > 0) return NULL;
    if (known && known->epoch == epoch && (known->conflict == kind || !is_by_kind(r))) return NULL;
    *proof = (struct proof){.bytes = proof->bytes, .kind = kind, .epoch = epoch};
    return proof;
}

void cr_evidence_add(struct cr_evidence_reporter *r, uint64_t epoch,
                     const struct cr_host_conflict *c)
{
    const enum cr_conflict kind =
        c->rounds[0] == c->rounds[1] ? CR_CONFLICT_EQUIVOCATION : CR_CONFLICT_STATEMENT;
    struct proof *proof = begin_proof(r, c->author, kind, epoch);
    if (!proof) return;
    proof->count =
        cr_evidence_encode(c->vertices[0], c->bytes[0], c->vertices[1], c->bytes[1], proof->bytes);
}

void cr_evidence_add_vote(struct cr_evidence_reporter *r, const struct cr_epoch_cert *vote)
{
    const uint8_t *signature;
    const uint32_t seat = cr_epoch_cert_vote(vote, 0, &signature);
    struct accused *accused = &r->accused[seat];
    if (!is_by_kind(r) || vote->epoch.number < accused->voted.number) return;
    if (vote->epoch.number > accused->voted.number) {
        accused->voted = vote->epoch;
        memcpy(accused->vote, vote->votes, CR_EPOCH_VOTE_BYTES);
        return;
    }
    /* A vote names the epoch that begins; its signer is a member of the one that ends. */
    struct proof *proof = begin_proof(r, seat, CR_CONFLICT_EPOCH, vote->epoch.number - 1);
    const struct cr_epoch_cert first = {accused->voted, 1, accused->vote};
    if (proof) proof->count = cr_epoch_evidence_encode(&first, vote, proof->bytes);
}

/* ---- what the chain has recorded ---- */

static const struct cr_state *state_of(const struct cr_evidence_reporter *r)
{
    const struct cr_log_reader *log = &r->sender->io->log;
    return log->state(log->context);
}

/* A seat that was given to another validator begins without offences. */
static void read_ids(struct cr_evidence_reporter *r)
{
    for (uint32_t seat = 0; seat < r->seats; seat++) {
        struct accused *accused = &r->accused[seat];
        struct cr_seat holder;
        if (!cr_seats_find(r->sender->config->genesis, state_of(r), r->epoch, seat, &holder))
            continue;
        if (!cr_hash_equal(&accused->id, &holder.id)) accused->recorded = false;
        accused->id = holder.id;
    }
}

static void look_up(struct cr_evidence_reporter *r, uint32_t seat, uint64_t epoch)
{
    const struct cr_host_io *io = r->sender->io;
    struct accused *accused = &r->accused[seat];
    struct cr_entry_offence offence;
    /* The offence of an earlier epoch may be recorded after one of a later epoch. */
    if (accused->recorded && accused->offence.epoch > epoch) return;
    if (!cr_ledger_find_offence(state_of(r), &accused->id, epoch, &offence)) return;
    if (accused->recorded && accused->offence.epoch == epoch &&
        accused->offence.conflict == offence.conflict)
        return;
    accused->recorded = true;
    accused->offence = offence;
    io->report(io->context, &(struct cr_host_news){.kind = CR_HOST_OFFENCE,
                                                   .seat = seat,
                                                   .offence = &accused->offence});
}

/* Whether the chain has recorded this offence, or does not accept evidence of its epoch. */
static bool is_settled(const struct cr_evidence_reporter *r, const struct cr_hash *id,
                       const struct proof *proof)
{
    const struct cr_genesis *genesis = r->sender->config->genesis;
    const struct cr_state *state = state_of(r);
    struct cr_entry_offence offence;
    if (!is_by_kind(r)) return cr_ledger_find_offence(state, id, proof->epoch, &offence);
    const struct cr_economy economy = cr_economy_get(genesis, state);
    const struct cr_settings settings = cr_settings_running(genesis, state);
    return proof->epoch < cr_economy_first_punishable(&economy, &settings, r->epoch) ||
           cr_offences_find(state, id, proof->epoch, proof->kind, &offence);
}

static void look_at_seat(struct cr_evidence_reporter *r, uint32_t seat)
{
    struct accused *accused = &r->accused[seat];
    for (struct proof *proof = accused->proofs; proof < accused->proofs + KINDS; proof++) {
        if (proof->count == 0 || !is_settled(r, &accused->id, proof)) continue;
        proof->count = 0;
        look_up(r, seat, proof->epoch);
    }
    if (r->has_news || !accused->recorded || accused->offence.epoch < r->epoch)
        look_up(r, seat, r->epoch);
}

void cr_evidence_search(struct cr_evidence_reporter *r)
{
    r->has_news = r->search = true;
}

/* Searches the epochs before the running one for the newest offence of each validator. A search
 * ends before the next one begins. Otherwise evidence in every commit would keep it from ending. */
static void look_back(struct cr_evidence_reporter *r)
{
    if (r->search && r->past == 0) {
        r->past = r->epoch - 1;
        r->search = false;
    }
    for (uint32_t done = 0; r->past > 0 && done < PAST_LOOKUPS; done += r->seats) {
        for (uint32_t seat = 0; seat < r->seats; seat++)
            look_up(r, seat, r->past);
        r->past = r->past > cr_era_start(r->epoch) ? r->past - 1 : 0;
    }
}

/* ---- reports ---- */

static void report(struct cr_evidence_reporter *r, struct accused *accused)
{
    for (struct proof *proof = accused->proofs; proof < accused->proofs + KINDS; proof++) {
        if (proof->count == 0) continue;
        const struct cr_op op = {
            .type = CR_OP_EVIDENCE, .value = proof->bytes, .value_bytes = (uint32_t)proof->count};
        cr_own_tx_send(r->sender, &proof->report, &op);
    }
}

void cr_evidence_run(struct cr_evidence_reporter *r, bool may_send)
{
    const struct cr_log_reader *log = &r->sender->io->log;
    if (log->begin(log->context) != CR_OK) return;
    if (r->ids_epoch != r->epoch) read_ids(r);
    for (uint32_t seat = 0; seat < r->seats; seat++)
        look_at_seat(r, seat);
    look_back(r);
    if (log->end(log->context) != CR_OK) return;
    r->ids_epoch = r->epoch;
    r->has_news = false;
    for (uint32_t seat = 0; may_send && seat < r->seats; seat++)
        report(r, &r->accused[seat]);
}

const struct cr_entry_offence *cr_evidence_recorded(const struct cr_evidence_reporter *r,
                                                    uint32_t author)
{
    return r->accused[author].recorded ? &r->accused[author].offence : NULL;
}
