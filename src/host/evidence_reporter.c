/* SPDX-License-Identifier: Apache-2.0 */
#include "host/evidence_reporter.h"

#include <string.h>

#include "wire/evidence.h"
#include "wire/tx.h"

enum {
    /* Time to live of a report: long enough for a slow network, short enough to send it again
     * soon. */
    TTL_COMMITS = 1000,
    OVERHEAD_BYTES = 16 * 1024, /* of a transaction: head, REGISTER, signature */
    PAST_LOOKUPS = 1024,        /* per run; they take some milliseconds */
};

struct accused {
    struct cr_hash account;
    uint8_t *evidence;     /* [CR_EVIDENCE_BYTES_MAX] */
    size_t evidence_bytes; /* 0: there is no evidence left to report */
    struct cr_hash report; /* id of its newest transaction */
    uint64_t epoch;        /* of the evidence */
    bool recorded;
    struct cr_entry_offence offence; /* the newest that is recorded */
};

struct cr_evidence_reporter {
    const struct cr_genesis *genesis;
    const struct cr_genesis_validator *validators; /* by seat */
    const struct cr_public_key *key;               /* our consensus key */
    struct cr_host_io io;
    struct cr_hash account;
    uint64_t epoch; /* the running one */
    uint32_t seats;
    uint64_t reports; /* made so far; makes their transaction ids unique */
    struct accused accused[CR_VALIDATORS_MAX];
    bool search;   /* for offences of earlier epochs, from the newest on */
    uint64_t past; /* the next epoch to search; 0: done */
    uint8_t scratch[CR_EVIDENCE_BYTES_MAX + OVERHEAD_BYTES];
};

struct cr_evidence_reporter *cr_evidence_init(struct cr_arena *arena,
                                              const struct cr_host_config *config,
                                              const struct cr_host_io *io)
{
    struct cr_evidence_reporter *r = cr_arena_take(arena, 1, sizeof *r);
    uint8_t *evidence = cr_arena_take_raw(arena, CR_VALIDATORS_MAX, CR_EVIDENCE_BYTES_MAX);
    if (!r) return NULL;
    r->genesis = config->genesis;
    r->validators = config->validators;
    r->key = config->key;
    r->io = *io;
    r->account = cr_public_key_account(config->key);
    r->search = true; /* an earlier process may have found some */
    for (size_t seat = 0; seat < CR_VALIDATORS_MAX; seat++)
        r->accused[seat].evidence = evidence + seat * CR_EVIDENCE_BYTES_MAX;
    return r;
}

void cr_evidence_begin_epoch(struct cr_evidence_reporter *r, uint64_t epoch, uint32_t seats)
{
    r->epoch = epoch;
    r->seats = seats;
    for (uint32_t seat = 0; seat < seats; seat++)
        r->accused[seat].account = cr_public_key_account(&r->validators[seat].consensus_key);
}

/* The chain records one offence of a validator in each epoch. */
static bool is_on_record(const struct cr_evidence_reporter *r, const struct accused *accused)
{
    return accused->recorded && accused->offence.epoch >= r->epoch;
}

void cr_evidence_add(struct cr_evidence_reporter *r, uint32_t author, const uint8_t *a,
                     size_t a_bytes, const uint8_t *b, size_t b_bytes)
{
    CR_ASSERT(author < r->seats);
    struct accused *accused = &r->accused[author];
    if (accused->evidence_bytes > 0 || is_on_record(r, accused)) return;
    accused->evidence_bytes = cr_evidence_encode(a, a_bytes, b, b_bytes, accused->evidence);
    accused->epoch = r->epoch;
}

/* The operations are independent, because REGISTER fails if this node has an account already. */
static size_t make_report(struct cr_evidence_reporter *r, const struct accused *accused,
                          uint64_t index)
{
    const struct cr_genesis *genesis = r->genesis;
    const uint32_t ttl = genesis->params.tx_ttl_max;
    struct cr_tx fields = {.account = r->account,
                           .flags = CR_TX_INDEPENDENT,
                           .valid_until_commit = index + (ttl < TTL_COMMITS ? ttl : TTL_COMMITS)};
    const struct cr_op introduce = {.type = CR_OP_REGISTER, .register_key = *r->key};
    const struct cr_op prove = {.type = CR_OP_EVIDENCE,
                                .value = accused->evidence,
                                .value_bytes = (uint32_t)accused->evidence_bytes};
    struct cr_tx_builder builder;
    struct cr_hash id;
    uint8_t signature[CR_SIG_BYTES_MAX];
    size_t signature_bytes = 0;
    memcpy(fields.chain, genesis->id.bytes, sizeof fields.chain);
    memcpy(fields.client_id, "evidence", 8);
    cr_store_le(fields.client_id + 8, ++r->reports, 8);
    cr_tx_begin(&builder, r->scratch, sizeof r->scratch, &fields);
    cr_tx_add(&builder, &introduce);
    cr_tx_add(&builder, &prove);
    if (cr_tx_end(&builder, &id) != CR_OK) return 0;
    if (!r->io.sign_tx(r->io.context, &id, signature, &signature_bytes)) return 0;
    return cr_tx_sign_with(&builder, r->key->alg, signature, signature_bytes);
}

static void report(struct cr_evidence_reporter *r, struct accused *accused, uint64_t index)
{
    struct cr_tx tx;
    if (r->io.is_pending(r->io.context, &accused->report)) return;
    const size_t count = make_report(r, accused, index);
    if (count == 0 || cr_tx_decode(r->scratch, count, &tx) != CR_OK) return;
    if (r->io.submit(r->io.context, &tx, r->scratch, count)) accused->report = tx.id;
}

static void look_up(struct cr_evidence_reporter *r, uint32_t author, uint64_t epoch)
{
    struct accused *accused = &r->accused[author];
    const struct cr_log_reader *log = &r->io.log;
    struct cr_entry_offence offence;
    if (!cr_ledger_find_offence(log->state(log->context), &accused->account, epoch, &offence))
        return;
    if (accused->epoch == epoch) accused->evidence_bytes = 0;
    /* The offence of an earlier epoch may be recorded after one of a later epoch. */
    if (accused->recorded && accused->offence.epoch >= epoch) return;
    accused->recorded = true;
    accused->offence = offence;
    r->io.report(r->io.context, &(struct cr_host_news){.kind = CR_HOST_OFFENCE,
                                                       .seat = author,
                                                       .offence = &accused->offence});
}

void cr_evidence_search(struct cr_evidence_reporter *r)
{
    r->search = true;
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
        for (uint32_t author = 0; author < r->seats; author++) {
            const struct accused *accused = &r->accused[author];
            if (accused->recorded && accused->offence.epoch >= r->past) continue;
            look_up(r, author, r->past);
        }
        r->past--;
    }
}

void cr_evidence_run(struct cr_evidence_reporter *r, bool may_send)
{
    const struct cr_log_reader *log = &r->io.log;
    if (log->begin(log->context) != CR_OK) return;
    for (uint32_t author = 0; author < r->seats; author++) {
        const struct accused *accused = &r->accused[author];
        if (accused->evidence_bytes > 0)
            look_up(r, author, accused->epoch);
        else if (!is_on_record(r, accused))
            look_up(r, author, r->epoch);
    }
    look_back(r);
    if (log->end(log->context) != CR_OK) return;
    const uint64_t index = r->io.head(r->io.context)->index;
    for (uint32_t author = 0; may_send && author < r->seats; author++) {
        if (r->accused[author].evidence_bytes > 0) report(r, &r->accused[author], index);
    }
}

const struct cr_entry_offence *cr_evidence_recorded(const struct cr_evidence_reporter *r,
                                                    uint32_t author)
{
    return r->accused[author].recorded ? &r->accused[author].offence : NULL;
}
