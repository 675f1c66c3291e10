/* SPDX-License-Identifier: Apache-2.0 */
#include "core/certify.h"

#include <string.h>

#include "core/cert_search.h"

enum {
    SECOND_US = 1000 * 1000,
    SHOW_US =
        SECOND_US, /* own votes are sent again at this interval until there is a certificate */
    REMIND_US = 10 * SHOW_US, /* the newest one also afterwards, for nodes on another branch */
    /* Votes in the certificates that are requested: in one batch, and in a second. Two of our
     * seconds can overlap one of the peer. */
    BATCH_VOTES = 256,
    FETCHED_MAX = CR_CERTIFY_SERVED_MAX / 2 - 2 * BATCH_VOTES,
    NOBODY = CR_VALIDATORS_MAX,
    FIRST_EPOCH = 1, /* begins with the genesis, which needs no votes */
};

/* The votes on one epoch. The host keeps those that differ from ours. */
struct tally {
    struct cr_ballot ballot;
    bool done;           /* the host has stored the certificate */
    bool owes_vote;      /* signing it has failed, and no later one is signed */
    uint8_t *signatures; /* [seats_max], for our origin */
};

struct cr_certify {
    struct cr_certify_host host;
    struct cr_hash genesis_id;
    uint32_t seats_max;
    uint64_t epoch; /* the running one */
    uint32_t self;
    struct tally tallies[CR_CERTIFY_OPEN]; /* by epoch */
    struct cr_authors others; /* members of the running epoch that say they are on another branch */
    uint64_t show_us, remind_us, ask_us, second_us;
    bool refuted;
    struct cr_cert_search search;
    uint32_t turn;             /* the peer from which missing certificates are requested now */
    uint32_t fetched;          /* votes in those, in this second */
    uint32_t seats;            /* of the running epoch */
    struct cr_authors members; /* the others of them that have stake */
    uint64_t doubted[CR_VALIDATORS_MAX]; /* epoch whose certificate is requested from a peer because
                                            its vote differs from ours; 0: none */
    uint32_t served[CR_VALIDATORS_MAX], old_votes[CR_VALIDATORS_MAX]; /* in this second */
    struct cr_certify_stats stats;
    uint8_t *votes; /* of the certificate that is being made, [seats_max] */
};

struct cr_certify *cr_certify_init(struct cr_arena *arena, const struct cr_hash *genesis_id,
                                   uint32_t seats_max, const struct cr_certify_host *host)
{
    struct cr_certify *c = cr_arena_take(arena, 1, sizeof *c);
    uint8_t *votes = cr_arena_take_raw(arena, seats_max, CR_EPOCH_VOTE_BYTES);
    uint8_t *signatures =
        cr_arena_take_raw(arena, (size_t)CR_CERTIFY_OPEN * seats_max, CR_MLDSA65_SIG_BYTES);
    CR_ASSERT(seats_max <= CR_VALIDATORS_MAX);
    if (!c) return NULL; /* a measuring arena */
    c->host = *host;
    c->genesis_id = *genesis_id;
    c->seats_max = seats_max;
    c->self = NOBODY;
    c->stats.certified = FIRST_EPOCH;
    c->votes = votes;
    c->search.context = host->context;
    c->search.has = host->has;
    c->search.next = host->next_epoch;
    for (size_t i = 0; i < CR_CERTIFY_OPEN; i++)
        c->tallies[i].signatures = signatures + i * seats_max * CR_MLDSA65_SIG_BYTES;
    return c;
}

struct cr_certify_stats cr_certify_stats(const struct cr_certify *c)
{
    return c->stats;
}

static bool has(const struct cr_certify *c, uint64_t epoch)
{
    return c->host.has(c->host.context, epoch);
}

static struct tally *find_tally(struct cr_certify *c, uint64_t epoch)
{
    struct tally *tally = &c->tallies[epoch % CR_CERTIFY_OPEN];
    return tally->ballot.epoch.number == epoch ? tally : NULL;
}

/* Whether the epoch began like this here. */
static bool says_ours(struct cr_certify *c, const struct cr_epoch *epoch)
{
    const struct tally *tally = find_tally(c, epoch->number);
    if (!tally) return c->host.is_ours(c->host.context, epoch);
    const struct cr_hash origin = cr_epoch_origin(&c->genesis_id, epoch);
    return cr_hash_equal(&origin, &tally->ballot.origin);
}

/* ---- votes for our origin ---- */

static uint8_t *signature_of(const struct tally *tally, uint32_t seat)
{
    return tally->signatures + (size_t)seat * CR_MLDSA65_SIG_BYTES;
}

static void put_vote(uint8_t *at, uint32_t seat, const uint8_t *signature)
{
    cr_store_le(at, seat, 2);
    memcpy(at + 2, signature, CR_MLDSA65_SIG_BYTES);
}

static void report(const struct cr_certify *c, enum cr_certify_news news, uint32_t seat,
                   uint64_t epoch)
{
    c->host.tell(c->host.context, news, seat, epoch);
}

static void make_certificate(struct cr_certify *c, struct tally *tally)
{
    struct cr_epoch_cert cert = {.epoch = tally->ballot.epoch, .votes = c->votes};
    for (uint32_t seat = cr_authors_next(&tally->ballot.voted, 0); seat < CR_VALIDATORS_MAX;
         seat = cr_authors_next(&tally->ballot.voted, seat + 1))
        put_vote(c->votes + (size_t)cert.votes_count++ * CR_EPOCH_VOTE_BYTES, seat,
                 signature_of(tally, seat));
    tally->done = c->host.put(c->host.context, &cert);
    if (tally->done) report(c, CR_CERTIFY_CERTIFIED, NOBODY, cert.epoch.number);
}

/* ---- votes for another origin ---- */

static void keep_evidence(struct cr_certify *c, const struct cr_epoch *epoch, uint32_t seat,
                          const uint8_t *signature)
{
    uint8_t vote[CR_EPOCH_VOTE_BYTES];
    put_vote(vote, seat, signature);
    c->host.keep(c->host.context,
                 &(struct cr_epoch_cert){.epoch = *epoch, .votes_count = 1, .votes = vote});
}

static void note_differs(struct cr_certify *c, const struct cr_epoch *epoch, uint32_t seat,
                         const uint8_t *signature)
{
    keep_evidence(c, epoch, seat, signature);
    cr_authors_add(&c->stats.differed, seat);
    report(c, CR_CERTIFY_DIFFERS, seat, epoch->number);
}

static void note_conflict(struct cr_certify *c, struct tally *tally, uint32_t seat)
{
    c->stats.conflicts++;
    if (!tally->done) keep_evidence(c, &tally->ballot.epoch, seat, signature_of(tally, seat));
    report(c, CR_CERTIFY_TWO_VOTES, seat, tally->ballot.epoch.number);
}

/* Counts a verified vote, from a message or a certificate. */
static void add_vote(struct cr_certify *c, struct tally *tally, const struct cr_epoch *epoch,
                     uint32_t seat, const uint8_t *signature)
{
    const struct cr_hash origin = cr_epoch_origin(&c->genesis_id, epoch);
    const bool ours = cr_hash_equal(&origin, &tally->ballot.origin);
    if (!cr_ballot_wants(&tally->ballot, seat, &origin)) return;
    if (ours) {
        memcpy(signature_of(tally, seat), signature, CR_MLDSA65_SIG_BYTES);
    } else {
        note_differs(c, epoch, seat, signature);
    }
    if (cr_ballot_add(&tally->ballot, seat, &origin)) note_conflict(c, tally, seat);
    if (!tally->done && cr_ballot_is_whole(&tally->ballot)) make_certificate(c, tally);
}

/* A verified certificate. If it contradicts us, so does a quorum, which is more than F. */
static void add_certificate(struct cr_certify *c, const struct cr_epoch_cert *cert)
{
    struct tally *tally = find_tally(c, cert->epoch.number);
    const bool ours = says_ours(c, &cert->epoch);
    for (uint32_t i = 0; tally && i < cert->votes_count; i++) {
        const uint8_t *signature;
        const uint32_t seat = cr_epoch_cert_vote(cert, i, &signature);
        add_vote(c, tally, &cert->epoch, seat, signature);
    }
    if (!ours)
        c->refuted = true;
    else if (!tally && !has(c, cert->epoch.number))
        (void)!c->host.put(c->host.context, cert); /* if that fails it is requested again */
}

/* ---- our own vote ---- */

static void vote(struct cr_certify *c, struct tally *tally)
{
    uint8_t signature[CR_MLDSA65_SIG_BYTES];
    const struct cr_ballot *ballot = &tally->ballot;
    if (!cr_ballot_wants(ballot, c->self, &ballot->origin)) return; /* no member, or it has voted */
    if (!c->host.sign(c->host.context, ballot->epoch.number, &ballot->origin, signature)) {
        tally->owes_vote = true;
        report(c, CR_CERTIFY_NOT_SIGNED, c->self, ballot->epoch.number);
        return;
    }
    for (uint32_t i = 0; i < CR_CERTIFY_OPEN; i++)
        c->tallies[i].owes_vote &= c->tallies[i].ballot.epoch.number > ballot->epoch.number;
    add_vote(c, tally, &ballot->epoch, c->self, signature);
}

/* Oldest first: after a vote, the key signs none for an earlier epoch. */
static void retry_votes(struct cr_certify *c)
{
    for (uint32_t i = 1; i <= CR_CERTIFY_OPEN; i++) {
        struct tally *tally = &c->tallies[(c->epoch + i) % CR_CERTIFY_OPEN];
        if (tally->owes_vote && !tally->done) vote(c, tally);
    }
}

/* Loads a certificate from before a restart. It was verified then, but our state may be another one
 * by now. */
static void load_certificate(struct cr_certify *c, struct tally *tally)
{
    struct cr_epoch_cert cert;
    tally->done = c->host.get(c->host.context, tally->ballot.epoch.number, &cert);
    if (tally->done) add_certificate(c, &cert);
}

static void note_members(struct cr_certify *c)
{
    uint64_t stake[CR_VALIDATORS_MAX];
    c->seats = c->host.stakes(c->host.context, c->epoch, stake);
    c->members = (struct cr_authors){0};
    for (uint32_t seat = 0; seat < c->seats; seat++)
        if (stake[seat] > 0 && seat != c->self) cr_authors_add(&c->members, seat);
}

enum cr_err cr_certify_begin(struct cr_certify *c, const struct cr_epoch *epoch, uint32_t self,
                             bool may_sign)
{
    struct tally *tally = &c->tallies[epoch->number % CR_CERTIFY_OPEN];
    uint64_t before[CR_VALIDATORS_MAX];
    for (uint32_t i = 0; i < CR_CERTIFY_OPEN; i++)
        c->tallies[i].owes_vote &= may_sign && self == c->self;
    retry_votes(c);
    c->epoch = epoch->number;
    c->self = self;
    c->show_us = c->ask_us = 0;
    c->others = (struct cr_authors){0};
    note_members(c);
    if (c->stats.certified < cr_era_start(c->epoch))
        c->stats.certified = cr_era_start(c->epoch) - 1;
    if (epoch->number == FIRST_EPOCH) return CR_OK;
    const uint32_t seats = c->host.stakes(c->host.context, epoch->number - 1, before);
    CR_ASSERT(seats <= c->seats_max);
    tally->done = tally->owes_vote = false;
    if (cr_ballot_begin(&tally->ballot, &c->genesis_id, epoch, before, seats) != CR_OK)
        return CR_ERR_CORRUPT;
    load_certificate(c, tally);
    if (self != NOBODY && may_sign) vote(c, tally);
    return CR_OK;
}

/* ---- messages of peers ---- */

static enum cr_certify_verdict refuse(struct cr_certify *c, enum cr_certify_refusal why)
{
    c->stats.refused[why]++;
    if (why == CR_CERTIFY_MALFORMED) return CR_CERTIFY_FORM;
    return why == CR_CERTIFY_FORGED ? CR_CERTIFY_BAD : CR_CERTIFY_FINE;
}

static bool verify(struct cr_certify *c, uint64_t epoch, uint32_t seat,
                   const struct cr_hash *origin, const uint8_t *signature)
{
    c->stats.verified++;
    return c->host.verify(c->host.context, epoch, seat, origin, signature);
}

struct judged {
    struct cr_certify *certify;
    uint64_t epoch;
};

static bool verify_judged(void *context, uint32_t seat, const struct cr_hash *origin,
                          const uint8_t *signature)
{
    const struct judged *judged = context;
    return verify(judged->certify, judged->epoch, seat, origin, signature);
}

static bool has_signed(const struct cr_certify *c, const struct tally *tally)
{
    return c->self != NOBODY && cr_authors_has(&tally->ballot.voted, c->self);
}

/* Sends our vote to one peer. */
static void send_vote(const struct cr_certify *c, const struct cr_epoch *epoch,
                      const uint8_t *signature, uint32_t peer)
{
    uint8_t own[CR_EPOCH_VOTE_BYTES];
    const struct cr_message message = {.type = CR_MESSAGE_EPOCH_VOTE,
                                       .epoch_cert = {*epoch, 1, own}};
    put_vote(own, c->self, signature);
    c->host.send(c->host.context, peer, &message);
}

static void show_vote(const struct cr_certify *c, const struct tally *tally, uint32_t peer)
{
    send_vote(c, &tally->ballot.epoch, signature_of(tally, c->self), peer);
}

/* Sends our vote on an epoch whose votes are not collected any more, if the certificate has it. */
static void show_old_vote(const struct cr_certify *c, uint64_t epoch, uint32_t peer)
{
    struct cr_epoch_cert cert;
    if (!c->host.get(c->host.context, epoch, &cert)) return;
    for (uint32_t i = 0; i < cert.votes_count; i++) {
        const uint8_t *signature;
        if (cr_epoch_cert_vote(&cert, i, &signature) != c->self) continue;
        send_vote(c, &cert.epoch, signature, peer);
        return;
    }
}

/* Whether a peer is a member of the running epoch and has made another commit than this node. Each
 * digest covers those before it, so peers that differ at several indices all differ at the highest
 * of them: they are counted together. */
static bool is_other(struct cr_certify *c, uint32_t peer, uint64_t index,
                     const struct cr_hash *digest, struct cr_committee *members)
{
    uint64_t stake[CR_VALIDATORS_MAX];
    if (!c->host.is_other(c->host.context, index, digest)) return false;
    const uint32_t seats = c->host.stakes(c->host.context, c->epoch, stake);
    return cr_committee_init(members, &c->genesis_id, c->epoch, stake, seats) == CR_OK &&
           cr_authors_has(&members->members, peer);
}

static void add_other(struct cr_certify *c, uint32_t peer, const struct cr_committee *members)
{
    cr_authors_add(&c->others, peer);
    if (cr_committee_stake_of(members, &c->others) > members->faulty) c->refuted = true;
}

void cr_certify_check_commit(struct cr_certify *c, uint32_t peer, uint64_t index,
                             const struct cr_hash *digest)
{
    struct cr_committee members;
    if (c->epoch == 0 || cr_authors_has(&c->others, peer)) return;
    if (!is_other(c, peer, index, digest, &members)) return;
    cr_authors_add(&c->stats.differed, peer);
    report(c, CR_CERTIFY_OTHER_COMMIT, peer, index);
    add_other(c, peer, &members);
}

/* A vote on the end of an epoch that has not ended here. If we have made another commit of that
 * index, the peer is on another branch, where our epoch may never end. Otherwise the vote is too
 * early: the peer will send it again. */
static enum cr_certify_verdict on_early_vote(struct cr_certify *c, uint32_t peer,
                                             const struct cr_epoch *epoch, const uint8_t *signature)
{
    struct cr_committee members;
    if (epoch->number != c->epoch + 1 || cr_authors_has(&c->others, peer)) return CR_CERTIFY_FINE;
    if (c->old_votes[peer]++ >= CR_CERTIFY_OLD_VOTES_MAX) return refuse(c, CR_CERTIFY_TOO_MANY);
    if (!is_other(c, peer, epoch->index, &epoch->digest, &members)) return CR_CERTIFY_FINE;
    const struct cr_hash origin = cr_epoch_origin(&c->genesis_id, epoch);
    if (!verify(c, epoch->number, peer, &origin, signature)) return refuse(c, CR_CERTIFY_FORGED);
    note_differs(c, epoch, peer, signature);
    add_other(c, peer, &members);
    return CR_CERTIFY_FINE;
}

/* A peer may only send its own vote, so it costs at most two successful verifications for each
 * epoch; a failed one is blamed on it. */
static enum cr_certify_verdict on_vote(struct cr_certify *c, uint32_t peer,
                                       const struct cr_epoch_cert *cert)
{
    const uint8_t *signature;
    if (cert->votes_count != 1 || cr_epoch_cert_vote(cert, 0, &signature) != peer)
        return refuse(c, CR_CERTIFY_MALFORMED);
    if (cert->epoch.number > c->epoch) return on_early_vote(c, peer, &cert->epoch, signature);
    struct tally *tally = find_tally(c, cert->epoch.number);
    if (!tally && c->old_votes[peer]++ >= CR_CERTIFY_OLD_VOTES_MAX)
        return refuse(c, CR_CERTIFY_TOO_MANY);
    /* A certificate would prove what the vote only claims. */
    if (!says_ours(c, &cert->epoch)) c->doubted[peer] = cert->epoch.number;
    const struct cr_hash origin = cr_epoch_origin(&c->genesis_id, &cert->epoch);
    if (!tally || !cr_ballot_wants(&tally->ballot, peer, &origin)) return CR_CERTIFY_FINE;
    if (!verify(c, cert->epoch.number, peer, &origin, signature))
        return refuse(c, CR_CERTIFY_FORGED);
    add_vote(c, tally, &cert->epoch, peer, signature);
    /* Our vote may have reached it before the epoch had begun there. */
    if (has_signed(c, tally)) show_vote(c, tally, peer);
    if (cr_ballot_is_refuted(&tally->ballot)) c->refuted = true;
    return CR_CERTIFY_FINE;
}

/* The index of a request is the number of epochs that it asks for. */
static enum cr_certify_verdict send_certificates(struct cr_certify *c, uint32_t peer,
                                                 const struct cr_epoch *request)
{
    struct cr_message message = {.type = CR_MESSAGE_EPOCH_CERT};
    for (uint64_t i = 0; i < cr_min(request->index, CR_CERTIFY_BATCH_MAX); i++) {
        if (c->served[peer] >= CR_CERTIFY_SERVED_MAX)
            return refuse(c, CR_CERTIFY_TOO_MANY); /* the peer requests it again */
        if (!c->host.get(c->host.context, request->number + i, &message.epoch_cert)) continue;
        c->served[peer] += message.epoch_cert.votes_count;
        c->host.send(c->host.context, peer, &message);
    }
    return CR_CERTIFY_FINE;
}

static void request_batch(struct cr_certify *c, uint32_t peer, struct cr_cert_batch batch)
{
    const struct cr_message message = {
        .type = CR_MESSAGE_EPOCH_CERT,
        .epoch_cert.epoch = {.number = batch.first, .index = batch.count}};
    if (batch.count > 0) c->host.send(c->host.context, peer, &message);
}

static void request_missing(struct cr_certify *c)
{
    uint32_t count_max =
        (uint32_t)cr_min(BATCH_VOTES / cr_max32(c->seats, 1), CR_CERTIFY_BATCH_MAX);
    if (c->fetched >= FETCHED_MAX) return;
    if (!c->host.serves_batches(c->host.context, c->turn)) count_max = 1;
    request_batch(c, c->turn, cr_cert_search_next(&c->search, c->turn, c->epoch, count_max));
}

bool cr_certify_is_owed(const struct cr_certify *c, uint32_t peer)
{
    return c->search.passes[peer].owed > 0;
}

/* Whether this certificate was requested from this peer. */
static bool was_asked(struct cr_certify *c, uint32_t peer, const struct cr_epoch_cert *cert)
{
    const uint64_t epoch = cert->epoch.number;
    const bool missing = cr_cert_search_take(&c->search, peer, epoch);
    const bool doubted = c->doubted[peer] == epoch;
    const bool before = c->doubted[peer] == epoch + 1;
    if (missing && peer == c->turn) {
        c->fetched += cert->votes_count;
        if (cr_cert_search_goes_on(&c->search, peer, epoch)) request_missing(c);
    }
    if (doubted) c->doubted[peer] = 0;
    return missing || doubted || before;
}

static enum cr_certify_verdict on_cert(struct cr_certify *c, uint32_t peer,
                                       const struct cr_epoch_cert *cert)
{
    const uint64_t number = cert->epoch.number;
    uint64_t before[CR_VALIDATORS_MAX];
    struct cr_committee signers;
    if (cert->votes_count == 0) return send_certificates(c, peer, &cert->epoch); /* a request */
    if (!was_asked(c, peer, cert)) return refuse(c, CR_CERTIFY_UNASKED);
    if (has(c, number) && says_ours(c, &cert->epoch)) return CR_CERTIFY_FINE;
    /* In an earlier era it may be of the abandoned branch, which had other members. */
    if (number < cr_era_start(c->epoch) && !says_ours(c, &cert->epoch)) return CR_CERTIFY_FINE;
    const struct cr_hash origin = cr_epoch_origin(&c->genesis_id, &cert->epoch);
    const uint32_t seats = c->host.stakes(c->host.context, number - 1, before);
    if (cr_committee_init(&signers, &origin, number - 1, before, seats) != CR_OK)
        return CR_CERTIFY_FINE;
    const struct cr_cert_verdict verdict = cr_epoch_cert_judge(
        &c->genesis_id, cert, &signers, verify_judged, &(struct judged){c, number});
    if (verdict.fault != CR_CERT_GOOD) return refuse(c, CR_CERTIFY_FORGED);
    add_certificate(c, cert);
    return CR_CERTIFY_FINE;
}

enum cr_certify_verdict cr_certify_receive(struct cr_certify *c, uint32_t peer,
                                           const struct cr_message *message)
{
    const struct cr_epoch_cert *cert = &message->epoch_cert;
    if (message->type == CR_MESSAGE_EPOCH_CERT) return on_cert(c, peer, cert);
    /* The abandoned branch has valid votes on epochs before a recovery. */
    return cert->epoch.number < cr_era_start(c->epoch) ? CR_CERTIFY_FINE : on_vote(c, peer, cert);
}

/* ---- what is repeated ---- */

static void show_votes(struct cr_certify *c, const struct cr_authors *up, bool remind)
{
    for (uint32_t i = 0; i < CR_CERTIFY_OPEN; i++) {
        const struct tally *tally = &c->tallies[i];
        if (!has_signed(c, tally)) continue;
        if (tally->done && !(remind && tally->ballot.epoch.number == c->epoch)) continue;
        for (uint32_t peer = cr_authors_next(up, 0); peer < CR_VALIDATORS_MAX;
             peer = cr_authors_next(up, peer + 1))
            show_vote(c, tally, peer);
    }
}

/* Certificates that the host could not store when they were made. */
static void store_again(struct cr_certify *c)
{
    for (uint32_t i = 0; i < CR_CERTIFY_OPEN; i++) {
        struct tally *tally = &c->tallies[i];
        if (tally->ballot.epoch.number > 0 && !tally->done && cr_ballot_is_whole(&tally->ballot))
            make_certificate(c, tally);
    }
}

/* The vote of this peer differs from ours: requests the certificate of that epoch. There may never
 * be one, if too few validators are on its branch, so the one before is requested, too. The peer
 * also gets our vote on that epoch: if it is far behind, our newest vote tells it nothing. */
static void request_proof(struct cr_certify *c, uint32_t peer)
{
    const uint64_t epoch = c->doubted[peer];
    const struct tally *tally = find_tally(c, epoch);
    if (epoch == 0) return;
    request_batch(c, peer, (struct cr_cert_batch){epoch, 1});
    if (epoch > FIRST_EPOCH + 1) request_batch(c, peer, (struct cr_cert_batch){epoch - 1, 1});
    if (!tally)
        show_old_vote(c, epoch, peer);
    else if (has_signed(c, tally))
        show_vote(c, tally, peer);
}

/* A gap is skipped once no member has its certificates, and a later epoch has one. */
static void count_certified(struct cr_certify *c)
{
    for (uint64_t epoch = c->stats.certified + 1; epoch <= c->epoch; epoch++) {
        if (has(c, epoch)) {
            c->stats.skipped += epoch - 1 - c->stats.certified;
            c->stats.certified = epoch;
        } else if (epoch > c->search.settled) {
            return;
        }
    }
}

static void request_certificates(struct cr_certify *c, const struct cr_authors *up)
{
    c->stats.is_behind = cr_cert_search_is_behind(&c->search, &c->members, c->epoch);
    count_certified(c);
    if (cr_authors_is_empty(up)) return;
    c->turn = cr_authors_next(up, c->turn + 1);
    if (c->turn == CR_VALIDATORS_MAX) c->turn = cr_authors_next(up, 0);
    request_missing(c);
    for (uint32_t peer = cr_authors_next(up, 0); peer < CR_VALIDATORS_MAX;
         peer = cr_authors_next(up, peer + 1))
        request_proof(c, peer);
}

const struct cr_ballot *cr_certify_ballot(const struct cr_certify *c, uint64_t epoch)
{
    const struct cr_ballot *ballot = &c->tallies[epoch % CR_CERTIFY_OPEN].ballot;
    return ballot->epoch.number == epoch ? ballot : NULL;
}

const uint8_t *cr_certify_signature(const struct cr_certify *c, uint64_t epoch, uint32_t seat)
{
    const struct tally *tally = &c->tallies[epoch % CR_CERTIFY_OPEN];
    if (tally->ballot.epoch.number != epoch || !cr_authors_has(&tally->ballot.voted, seat))
        return NULL;
    return signature_of(tally, seat);
}

bool cr_certify_is_due(const struct cr_certify *c, uint64_t now_us)
{
    return c->refuted || (c->epoch > 0 && (now_us >= c->show_us || now_us >= c->ask_us));
}

void cr_certify_run(struct cr_certify *c, const struct cr_authors *up, uint64_t now_us)
{
    if (c->refuted) c->host.refuted(c->host.context);
    c->refuted = false;
    if (c->epoch == 0) return;
    if (now_us >= c->second_us) {
        c->second_us = now_us + SECOND_US;
        c->fetched = 0;
        memset(c->served, 0, sizeof c->served);
        memset(c->old_votes, 0, sizeof c->old_votes);
    }
    if (now_us >= c->show_us) {
        const bool remind = now_us >= c->remind_us;
        c->show_us = now_us + SHOW_US;
        if (remind) c->remind_us = now_us + REMIND_US;
        if (remind) retry_votes(c);
        store_again(c);
        show_votes(c, up, remind);
    }
    if (now_us >= c->ask_us) {
        c->ask_us = now_us + SHOW_US;
        request_certificates(c, up);
    }
}
