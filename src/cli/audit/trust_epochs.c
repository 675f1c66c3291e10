/* SPDX-License-Identifier: Apache-2.0 */
/* trust_epochs.c: adds every committee to a trust file, with its end (docs/spec/receipts.md).
 *
 * The nodes list the epochs in which the committee has changed. The certificates of such an epoch
 * and of the one before prove the change. One that no node has listed is found by bisection. */
#include <inttypes.h>

#include "audit/epoch_json.h"
#include "cli/audit/trust_job.h"

enum {
    WINDOW_EPOCHS = 8192,
    UNLISTED_STRIDE_MAX = 64, /* nodes of version 0.3.0 have no lists */
    GAP_MAX = 64,             /* epochs in a row that may have no certificate */
};

static struct {
    struct cr_trust_job *job;
    struct cr_epoch_proof proof;
    struct cr_epoch_chain trial; /* the chain with the certificate that was tried last */
    struct cr_summary summary;   /* of the commit before that epoch; zeros: not known */
    /* What the nodes say about the epochs after `after`. */
    uint64_t after, through, through_of[CR_VALIDATORS_MAX];
    struct cr_authors listers[WINDOW_EPOCHS];
} the;

/* ---- certificates ---- */

static void read_summary(const json_t *certificate)
{
    uint8_t bytes[CR_SUMMARY_BYTES];
    const bool is_read =
        cr_json_read_hex(json_object_get(certificate, "summary"), bytes, sizeof bytes) &&
        cr_summary_decode(bytes, sizeof bytes, &the.summary) == CR_OK;
    const struct cr_hash effects = cr_summary_digest(&the.summary);
    if (!is_read || !cr_hash_equal(&effects, &the.trial.began.effects_digest))
        the.summary = (struct cr_summary){0};
}

static int try_epoch(uint32_t node, uint64_t epoch)
{
    struct cr_trust_job *job = the.job;
    char path[48];
    json_t *json;
    (void)snprintf(path, sizeof path, "/v1/epochs/%" PRIu64 "?full=1", epoch);
    const int code = cr_trust_get(job, node, path, &json);
    if (code != CR_EXIT_OK) return code;
    const bool is_read = cr_epoch_proof_from_json(json, job->genesis.validators_count, &the.proof);
    const bool is_of_epoch = is_read && the.proof.cert.epoch.number == epoch;
    the.trial = job->chain;
    const bool is_proven = is_of_epoch && cr_epoch_chain_add(&the.trial, &the.proof);
    if (is_proven) read_summary(json);
    json_decref(json);
    if (is_proven) return CR_EXIT_OK;
    const char *why = is_read ? "it is of another epoch" : the.proof.text;
    (void)cr_client_fail(job->why, CR_OK,
                         "%s: the certificate of epoch %" PRIu64 " proves nothing: %s",
                         job->urls.list[node], epoch, is_of_epoch ? the.trial.text : why);
    return CR_EXIT_VERIFICATION;
}

/* No single node can make us skip an epoch. */
static int try_everywhere(uint64_t epoch)
{
    for (uint32_t node = 0; node < the.job->urls.count; node++)
        if (try_epoch(node, epoch) == CR_EXIT_OK) return CR_EXIT_OK;
    return CR_EXIT_NOT_FOUND;
}

/* The node that has sent the certificate may have pruned that commit, or hide its summary. */
static void complete_summary(void)
{
    const uint64_t epoch = the.job->chain.epoch;
    const struct cr_trusted_epoch trusted = the.job->chain.trusted;
    the.job->chain.trusted = (struct cr_trusted_epoch){epoch, the.job->chain.committee.origin};
    for (uint32_t node = 0; node < the.job->urls.count && the.summary.index == 0; node++)
        (void)try_epoch(node, epoch);
    the.job->chain.trusted = trusted;
}

/* ---- committees ---- */

static json_t *stakes_of(const struct cr_epoch_chain *chain)
{
    json_t *stakes = json_object();
    for (uint32_t seat = 0; seat < chain->committee.validators_count; seat++) {
        const struct cr_genesis_validator *v = &chain->validators[seat];
        char signer[CR_SIGNER_BYTES];
        cr_trust_name_signer(v->name, &v->consensus_key, cr_era_start(chain->epoch), signer);
        if (v->stake > 0) json_object_set_new(stakes, signer, cr_json_number(v->stake));
    }
    return stakes;
}

static bool has_changed(const struct cr_epoch_chain *chain)
{
    json_t *stakes = stakes_of(chain);
    const bool is_same = json_equal(stakes, json_object_get(cr_trust_newest(the.job), "stakes"));
    json_decref(stakes);
    return !is_same;
}

/* All earlier ones have ended by then. A file of version 0.3.0 does not say when. */
static void add_committee(void)
{
    const struct cr_epoch_chain *chain = &the.job->chain;
    json_t *committees = the.job->committees;
    if (!has_changed(chain)) return;
    if (json_array_size(committees) > 0) complete_summary();
    for (size_t i = json_array_size(committees); i-- > 0;) {
        json_t *earlier = json_array_get(committees, i);
        if (json_object_get(earlier, "last_commit")) break;
        json_object_set_new(earlier, "last_commit", cr_json_number(chain->began.index));
        if (the.summary.index > 0)
            json_object_set_new(earlier, "last_ms", cr_json_number(the.summary.timestamp_ms));
    }
    json_array_append_new(committees, json_pack("{s:o, s:o}", "epoch", cr_json_number(chain->epoch),
                                                "stakes", stakes_of(chain)));
}

/* ---- the lists of changes ---- */

static void fetch_list(uint32_t node)
{
    char path[64];
    json_t *json;
    (void)snprintf(path, sizeof path, "/v1/committees?after=%" PRIu64, the.after);
    (void)cr_trust_get(the.job, node, path, &json);
    const json_t *changes = json_object_get(json, "changes");
    the.through_of[node] = cr_min(cr_client_number(json, "through"), the.after + WINDOW_EPOCHS);
    the.through = cr_max(the.through, the.through_of[node]);
    for (size_t i = 0; i < json_array_size(changes); i++) {
        const uint64_t epoch = (uint64_t)json_integer_value(json_array_get(changes, i));
        if (epoch > the.after && epoch <= the.through_of[node])
            cr_authors_add(&the.listers[epoch - the.after - 1], node);
    }
    json_decref(json);
}

/* False: no node lists anything after the last proven epoch. */
static bool have_lists(void)
{
    const uint64_t epoch = the.job->chain.epoch;
    if (the.after > 0 && the.after <= epoch && epoch < the.through) return true;
    if (the.after > 0 && the.through == 0) return false; /* they have none at all */
    the.after = epoch;
    the.through = 0;
    memset(the.listers, 0, sizeof the.listers);
    for (uint32_t node = 0; node < the.job->urls.count; node++)
        fetch_list(node);
    return epoch < the.through;
}

/* The next epoch that must not be skipped. */
static uint64_t find_stop(void)
{
    const uint64_t next = the.job->chain.epoch + 1;
    if (!have_lists()) return next - 1 + UNLISTED_STRIDE_MAX;
    for (uint64_t epoch = next; epoch <= the.through; epoch++)
        if (!cr_authors_is_empty(&the.listers[epoch - the.after - 1]))
            return cr_max(epoch - 1, next);
    return the.through;
}

/* The trial is of the epoch right after the last proven one. */
static void check_lists(void)
{
    const uint64_t epoch = the.trial.epoch;
    const bool is_change = has_changed(&the.trial);
    for (uint32_t node = 0; node < the.job->urls.count; node++) {
        if (epoch <= the.after || epoch > the.through_of[node] ||
            cr_authors_has(&the.listers[epoch - the.after - 1], node) == is_change)
            continue;
        (void)cr_cli_fail(CR_EXIT_OK, "warning: %s %s a change of the validators in epoch %" PRIu64,
                          the.job->urls.list[node], is_change ? "leaves out" : "invents", epoch);
        the.through_of[node] = 0;
        for (uint32_t i = 0; i < WINDOW_EPOCHS && !is_change; i++)
            cr_authors_remove(&the.listers[i], node);
    }
}

/* ---- the walk ---- */

static int fail_at_gap(void)
{
    (void)cr_client_fail(the.job->why, CR_OK,
                         "none of these nodes has the certificates after epoch %" PRIu64
                         "; wait until they have fetched them, or add another node to --api, or "
                         "begin at a later epoch with --trusted",
                         the.job->chain.epoch);
    return CR_TRUST_GAP;
}

static int walk(uint32_t node, uint64_t last)
{
    struct cr_epoch_chain *chain = &the.job->chain;
    for (uint64_t stride = 1; chain->epoch < last;) {
        uint64_t epoch = cr_min(cr_min(chain->epoch + stride, last), find_stop());
        int code = try_epoch(node, epoch);
        if (code == CR_EXIT_UNKNOWN) return code;
        if (epoch > chain->epoch + 1 && (code != CR_EXIT_OK || has_changed(&the.trial))) {
            stride = (epoch - chain->epoch) / 2;
            continue;
        }
        if (code == CR_EXIT_NOT_FOUND) code = try_everywhere(epoch);
        while (code == CR_EXIT_NOT_FOUND && epoch < cr_min(last, chain->epoch + GAP_MAX))
            code = try_everywhere(++epoch);
        if (code != CR_EXIT_OK) return code == CR_EXIT_NOT_FOUND ? fail_at_gap() : code;
        if (epoch == chain->epoch + 1) check_lists();
        *chain = the.trial;
        add_committee();
        stride = cr_min(2 * stride, WINDOW_EPOCHS);
    }
    return CR_EXIT_OK;
}

/* ---- recoveries ---- */

/* The recovery commit follows from the digest before it, so nobody has to be believed. */
static bool excludes_nobody(uint32_t node)
{
    const struct cr_epoch *began = &the.job->chain.began;
    char path[64];
    json_t *json;
    struct cr_commit commit = {.index = began->index,
                               .epoch = began->number - 1,
                               .closing = true,
                               .recovery = true,
                               .timestamp_ms = the.summary.timestamp_ms};
    (void)snprintf(path, sizeof path, "/v1/commits?from=%" PRIu64 "&limit=1", began->index - 1);
    (void)cr_trust_get(the.job, node, path, &json);
    const json_t *kept = json_array_get(json_object_get(json, "commits"), 0);
    bool is_proven = false;
    if (cr_json_read_hex(json_object_get(kept, "digest"), commit.previous.bytes, CR_HASH_BYTES)) {
        for (commit.row = CR_ROW_CLASSIC; commit.row <= CR_ROW_FAST; commit.row++) {
            const struct cr_hash digest = cr_commit_digest(&commit);
            is_proven |= cr_hash_equal(&digest, &began->digest);
        }
    }
    json_decref(json);
    return is_proven;
}

/* Commit numbers tell kept commits from abandoned ones only if there was no fork, and no other
 * recovery in between. Otherwise nothing that earlier validators have signed counts any more. */
static bool keeps_earlier_eras(uint64_t era_before)
{
    if (the.job->chain.epoch != era_before + CR_ERA_EPOCHS) return false;
    complete_summary();
    for (uint32_t node = 0; node < the.job->urls.count && the.summary.index > 0; node++)
        if (excludes_nobody(node)) return true;
    return false;
}

static void lower(json_t *committee, const char *name, uint64_t most)
{
    if (!json_object_get(committee, name) || cr_client_number(committee, name) > most)
        json_object_set_new(committee, name, cr_json_number(most));
}

/* Drops the committees of the abandoned branch, and ends the others at the last kept commit. */
static void end_earlier_eras(void)
{
    json_t *committees = the.job->committees;
    const uint64_t kept = the.job->chain.began.index - 1;
    bool is_abandoned = false;
    for (size_t i = 0; i < json_array_size(committees);) {
        json_t *committee = json_array_get(committees, i);
        if (is_abandoned) {
            json_array_remove(committees, i);
            continue;
        }
        /* Without an end it is the newest, or of version 0.3.0 and perhaps not the last kept. */
        is_abandoned = !json_object_get(committee, "last_commit") ||
                       cr_client_number(committee, "last_commit") > kept;
        lower(committee, "last_commit", kept);
        lower(committee, "last_ms", the.summary.timestamp_ms);
        lower(committee, "kept_commit", kept);
        i++;
    }
}

/* Its origin proves a trusted epoch. */
static int jump_to(uint32_t node, const struct cr_trusted_epoch *trusted)
{
    struct cr_epoch_chain *chain = &the.job->chain;
    if (chain->epoch >= trusted->number) return CR_EXIT_OK;
    chain->trusted = *trusted;
    int code = try_epoch(node, trusted->number);
    if (code == CR_EXIT_NOT_FOUND && try_everywhere(trusted->number) == CR_EXIT_OK)
        code = CR_EXIT_OK;
    if (code == CR_EXIT_OK) *chain = the.trial;
    return code;
}

/* A recovery that excludes nobody keeps the stakes and keys of the last kept epoch. */
static bool continues_newest(uint64_t era_before)
{
    struct cr_epoch_chain *same = &the.trial;
    *same = the.job->chain;
    same->epoch = cr_max(era_before, CR_GENESIS_EPOCH);
    json_t *stakes = stakes_of(same);
    const bool is_same = json_equal(stakes, json_object_get(cr_trust_newest(the.job), "stakes"));
    json_decref(stakes);
    return is_same;
}

/* Nothing later can add to the era before, so every node leads as far in it as its certificates
 * go. They lead nowhere if the file ends with an epoch that was abandoned. */
static int enter_era(uint32_t node, const struct cr_trusted_epoch *before,
                     const struct cr_trusted_epoch *trusted)
{
    for (uint32_t each = 0; each < the.job->urls.count; each++) {
        if (jump_to(each, before) != CR_EXIT_OK) continue;
        add_committee();
        while (have_lists() && walk(each, the.through) == CR_EXIT_OK)
            continue;
    }
    const int code = jump_to(node, trusted);
    if (code != CR_EXIT_OK) return code;
    if (!keeps_earlier_eras(cr_era_start(before->number))) {
        json_array_clear(the.job->committees);
        return CR_EXIT_OK;
    }
    end_earlier_eras();
    if (json_array_size(the.job->committees) == 0 || continues_newest(cr_era_start(before->number)))
        return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_OK,
                       "warning: no node proves the last validators before the recovery; make "
                       "the file anew with more nodes, or renew the receipts of that time");
}

/* Passes the epochs of --trusted, or else goes to that of the file. */
static int pass_trusted(uint32_t node)
{
    const struct cr_trust_job *job = the.job;
    for (uint32_t i = job->trusted_count > 1; i < job->trusted_count; i++) {
        const struct cr_trusted_epoch *trusted = &job->trusted[i];
        const bool is_new_era = i > 0 && cr_era_start(trusted->number) > trusted[-1].number &&
                                job->chain.epoch < trusted->number;
        const int code =
            is_new_era ? enter_era(node, trusted - 1, trusted) : jump_to(node, trusted);
        if (code != CR_EXIT_OK) return code;
        add_committee();
    }
    return CR_EXIT_OK;
}

int cr_trust_add_epochs(struct cr_trust_job *job, uint32_t node)
{
    json_t *json;
    int code = cr_trust_get(job, node, "/v1/epochs/latest", &json);
    const uint64_t latest = cr_client_number(json, "epoch");
    json_decref(json);
    the.job = job;
    if (code != CR_EXIT_OK && code != CR_EXIT_NOT_FOUND) return code;
    if (cr_era_start(latest) > cr_era_start(job->trusted[job->trusted_count - 1].number)) {
        (void)cr_client_fail(
            job->why, CR_OK,
            "%s has had a recovery, which nothing earlier proves; ask the members for its "
            "origin, and add --trusted %" PRIu64 ":ORIGIN",
            job->urls.list[node], cr_era_start(latest));
        return CR_EXIT_VERIFICATION;
    }
    code = pass_trusted(node);
    return code == CR_EXIT_OK ? walk(node, latest) : code;
}
