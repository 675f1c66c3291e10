/* SPDX-License-Identifier: Apache-2.0 */
/* epoch_votes.c: the callbacks of core/certify.h, for votes on the ends of epochs and their
 * certificates. */
#include <string.h>

#include "host/host_internal.h"
#include "ledger/epochs/eras.h"
#include "ledger/epochs/validators.h"

/* ---- the executed state ---- */

/* Whether `epoch` matches what this node executed: the commit and effects digests at its start
 * (unless that commit is pruned), and the hash of its table of validators. */
static bool is_known(const struct cr_genesis *genesis, const struct cr_log_reader *log,
                     const struct cr_epoch *epoch)
{
    struct cr_commit_place place;
    struct cr_hash table;
    const bool agrees = log->find_commit(log->context, epoch->index, &place)
                            ? cr_hash_equal(&place.digest, &epoch->digest) &&
                                  cr_hash_equal(&place.effects_digest, &epoch->effects_digest)
                            : epoch->index <= cr_log_reader_floor(log).commit; /* pruned */
    return agrees &&
           cr_validators_hash_of(genesis, log->state(log->context), epoch->number, &table) &&
           cr_hash_equal(&table, &epoch->committee);
}

bool cr_host_began_here(const struct cr_genesis *genesis, const struct cr_log_reader *log,
                        const struct cr_epoch *epoch)
{
    if (log->begin(log->context) != CR_OK) return true; /* unknown, so it does not contradict */
    const bool known = is_known(genesis, log, epoch);
    return log->end(log->context) != CR_OK || known;
}

static bool is_ours(void *context, const struct cr_epoch *epoch)
{
    const struct cr_host *host = context;
    return cr_host_began_here(host->config.genesis, &host->io.log, epoch);
}

static uint32_t stakes_of(void *context, uint64_t epoch, uint64_t *stake)
{
    const struct cr_host *host = context;
    const struct cr_log_reader *log = &host->io.log;
    struct cr_entry_committee stakes = {0};
    if (log->begin(log->context) != CR_OK) return 0;
    bool known =
        cr_validators_stakes(host->config.genesis, log->state(log->context), epoch, &stakes);
    known = log->end(log->context) == CR_OK && known;
    for (uint32_t seat = 0; known && seat < stakes.count; seat++)
        stake[seat] = stakes.stake[seat];
    return known ? stakes.count : 0;
}

/* If the state cannot be read, the rest of an earlier era is left out. */
static uint64_t next_epoch(void *context, uint64_t epoch)
{
    const struct cr_host *host = context;
    const struct cr_log_reader *log = &host->io.log;
    const uint64_t running = host->view.epoch.number;
    if (epoch >= cr_era_start(running)) return epoch + 1;
    if (log->begin(log->context) != CR_OK) return cr_era_start(running);
    const uint64_t next = cr_eras_next_epoch(log->state(log->context), epoch, running);
    return log->end(log->context) == CR_OK ? next : cr_era_start(running);
}

static bool is_other(void *context, uint64_t index, const struct cr_hash *digest)
{
    const struct cr_host *host = context;
    const struct cr_log_reader *log = &host->io.log;
    struct cr_commit_place place;
    if (log->begin(log->context) != CR_OK) return false;
    const bool known = log->find_commit(log->context, index, &place);
    return log->end(log->context) == CR_OK && known && !cr_hash_equal(&place.digest, digest);
}

/* ---- keys and files ---- */

static bool sign(void *context, uint64_t epoch, const struct cr_hash *origin, uint8_t *signature)
{
    const struct cr_host *host = context;
    if (host->view.halted || host->view.twin) return false;
    return host->io.sign_epoch(host->io.context, epoch, origin, signature);
}

static bool verify(void *context, uint64_t epoch, uint32_t seat, const struct cr_hash *origin,
                   const uint8_t *signature)
{
    const struct cr_host *host = context;
    return host->io.verify_epoch(host->io.context, epoch, seat, origin, signature);
}

static bool has(void *context, uint64_t epoch)
{
    const struct cr_host *host = context;
    return host->io.has_cert(host->io.context, epoch);
}

static bool get(void *context, uint64_t epoch, struct cr_epoch_cert *out)
{
    const struct cr_host *host = context;
    const size_t count = host->io.get_cert(host->io.context, epoch, host->cert_read);
    struct cr_reader reader = cr_reader_of(host->cert_read, count);
    return cr_epoch_cert_read(&reader, out) == CR_OK;
}

static size_t encode(const struct cr_host *host, const struct cr_epoch_cert *cert)
{
    struct cr_writer writer = cr_writer_of(host->cert_written, CR_EPOCH_CERT_BYTES_MAX);
    cr_epoch_cert_write(&writer, cert);
    return writer.position;
}

static bool put(void *context, const struct cr_epoch_cert *cert)
{
    const struct cr_host *host = context;
    const size_t count = encode(host, cert);
    return host->io.put_cert(host->io.context, cert->epoch.number, host->cert_written, count);
}

static void keep(void *context, const struct cr_epoch_cert *vote)
{
    const struct cr_host *host = context;
    const size_t count = encode(host, vote);
    host->io.keep_vote(host->io.context, vote->epoch.number, host->cert_written, count);
    cr_evidence_add_vote(host->evidence, vote);
}

/* ---- messages and reports ---- */

static void send_to(void *context, uint32_t peer, const struct cr_message *message)
{
    const struct cr_host *host = context;
    (void)!host->io.send(host->io.context, peer, CR_STREAM_SYNC, message);
}

static bool serves_batches(void *context, uint32_t peer)
{
    const struct cr_host *host = context;
    return !cr_authors_has(&host->view.older, peer);
}

static void on_refuted(void *context)
{
    cr_host_step(context, &(struct cr_event){.kind = CR_EVENT_REFUTED});
}

/* The vote for the other end has gone through `keep`; that for our end only if it was not part of
 * a certificate. */
static void add_vote_for_ours(const struct cr_host *host, uint32_t seat, uint64_t epoch)
{
    const struct cr_certify *certify = host->view.certify;
    const uint8_t *signature = cr_certify_signature(certify, epoch, seat);
    uint8_t vote[CR_EPOCH_VOTE_BYTES];
    if (!signature) return;
    cr_store_le(vote, seat, 2);
    memcpy(vote + 2, signature, CR_MLDSA65_SIG_BYTES);
    cr_evidence_add_vote(
        host->evidence, &(struct cr_epoch_cert){cr_certify_ballot(certify, epoch)->epoch, 1, vote});
}

static void tell(void *context, enum cr_certify_news news, uint32_t seat, uint64_t number)
{
    static const enum cr_host_news_kind kinds[] = {
        [CR_CERTIFY_CERTIFIED] = CR_HOST_EPOCH_CERTIFIED,
        [CR_CERTIFY_DIFFERS] = CR_HOST_EPOCH_DIFFERS,
        [CR_CERTIFY_TWO_VOTES] = CR_HOST_EPOCH_TWO_VOTES,
        [CR_CERTIFY_NOT_SIGNED] = CR_HOST_EPOCH_NOT_SIGNED,
        [CR_CERTIFY_OTHER_COMMIT] = CR_HOST_COMMIT_DIFFERS,
    };
    if (news == CR_CERTIFY_TWO_VOTES) add_vote_for_ours(context, seat, number);
    cr_host_tell(context,
                 &(struct cr_host_news){.kind = kinds[news], .seat = seat, .number = number});
}

struct cr_certify *cr_host_init_votes(struct cr_arena *arena, struct cr_host *host)
{
    const struct cr_certify_host table = {.context = host,
                                          .stakes = stakes_of,
                                          .next_epoch = next_epoch,
                                          .serves_batches = serves_batches,
                                          .is_ours = is_ours,
                                          .is_other = is_other,
                                          .sign = sign,
                                          .verify = verify,
                                          .has = has,
                                          .get = get,
                                          .put = put,
                                          .keep = keep,
                                          .send = send_to,
                                          .refuted = on_refuted,
                                          .tell = tell};
    static const struct cr_hash none;
    return cr_certify_init(arena, host ? &host->config.genesis->id : &none, CR_VALIDATORS_MAX,
                           &table);
}
