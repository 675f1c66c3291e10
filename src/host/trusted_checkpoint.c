/* SPDX-License-Identifier: Apache-2.0 */
/* trusted_checkpoint.c: the trusted checkpoint (docs/spec/certificates.md 6.8). With the keys of
 * former validators an attacker can sign another history from their epoch on, and a new node cannot
 * tell it from the real one. So the operator names a later epoch, learned from a trusted source. */
#include "host/host_internal.h"
#include "ledger/epochs/validators.h"

bool cr_host_awaits_trusted(const struct cr_host *host)
{
    return host->config.trusted.number > host->view.epoch.number;
}

static bool read_commit(const struct cr_host *host, uint64_t index, struct cr_commit_view *out)
{
    const struct cr_log_reader *log = &host->io.log;
    struct cr_commit_place place;
    struct cr_commit_record record;
    enum cr_log_kind kind;
    size_t count;
    return log->find_commit(log->context, index, &place) &&
           cr_log_reader_read(log, &place.position, &kind, host->log_record,
                              CR_LOG_RECORD_BYTES_MAX, &count) == CR_OK &&
           kind == CR_LOG_COMMIT &&
           cr_commit_record_open(host->log_record, count, &record, out) == CR_OK;
}

/* Finds how a past epoch began, by a binary search in the log: the epochs of commits never fall.
 * The certificate is not used, because it may be missing or withheld. */
static bool find_past(struct cr_host *host, const struct cr_epoch *running, uint64_t number,
                      struct cr_epoch *out)
{
    const struct cr_log_reader *log = &host->io.log;
    struct cr_commit_view commit;
    struct cr_commit_place place;
    /* The searched commit is in [before, since), unless it is pruned. */
    uint64_t before = cr_log_reader_floor(log).commit + 1, since = running->index;
    if (before > 1 && (!read_commit(host, before, &commit) || commit.head.epoch >= number))
        return false;
    while (since - before > 1) {
        const uint64_t middle = before + (since - before) / 2;
        if (!read_commit(host, middle, &commit)) return false;
        *(commit.head.epoch < number ? &before : &since) = middle;
    }
    if (!log->find_commit(log->context, before, &place)) return false;
    *out = (struct cr_epoch){.number = number,
                             .index = before,
                             .digest = place.digest,
                             .effects_digest = place.effects_digest};
    return cr_validators_hash_of(host->config.genesis, log->state(log->context), number,
                                 &out->committee);
}

/* In a damaged state, entries that exist may not be found. */
static enum cr_err find(struct cr_host *host, const struct cr_epoch *running, uint64_t number,
                        struct cr_epoch *out, struct cr_host_failure *failure)
{
    const struct cr_log_reader *log = &host->io.log;
    *out = *running;
    if (running->number == number) return CR_OK;
    enum cr_err err = log->begin(log->context);
    if (err != CR_OK) return cr_host_fail(failure, err, CR_HOST_STATE_DAMAGED);
    const bool found = find_past(host, running, number, out);
    err = log->end(log->context);
    if (err != CR_OK) return cr_host_fail(failure, err, CR_HOST_STATE_DAMAGED);
    return found ? CR_OK : cr_host_fail(failure, CR_ERR_CORRUPT, CR_HOST_TRUSTED_UNKNOWN);
}

enum cr_err cr_host_check_trusted(struct cr_host *host, const struct cr_epoch *running,
                                  struct cr_host_failure *failure)
{
    const struct cr_trusted_epoch *trusted = &host->config.trusted;
    struct cr_epoch began;
    if (trusted->number == 0 || running->number < trusted->number) return CR_OK;
    if (trusted->number < cr_era_start(running->number)) return CR_OK; /* it may be abandoned */
    /* In later epochs only a start compares: a running process has done so before. */
    if (running->number > trusted->number && !host->log_record) return CR_OK;
    const struct cr_trusted_epoch passed = cr_log_reader_floor(&host->io.log).trusted;
    if (running->number > trusted->number && passed.number == trusted->number &&
        cr_hash_equal(&passed.origin, &trusted->origin))
        return CR_OK;
    const enum cr_err err = find(host, running, trusted->number, &began, failure);
    if (err != CR_OK) return err;
    const struct cr_hash origin = cr_epoch_origin(&host->config.genesis->id, &began);
    if (cr_hash_equal(&origin, &trusted->origin)) {
        cr_host_tell(
            host, &(struct cr_host_news){.kind = CR_HOST_TRUSTED_REACHED, .number = began.number});
        return CR_OK;
    }
    *failure = (struct cr_host_failure){
        .err = CR_ERR_UNTRUSTED, .problem = CR_HOST_UNTRUSTED, .origin = origin};
    return CR_ERR_UNTRUSTED;
}
