/* SPDX-License-Identifier: Apache-2.0 */
/* epochs.c: adds every committee to a trust file, with its end (docs/spec/receipts.md).
 *
 * The nodes list the epochs in which the committee has changed. The certificates of such an epoch
 * and of the one before prove the change. One that no node has listed is found by bisection. */
#include <inttypes.h>

#include "audit/epoch_json.h"
#include "client/trust/gap.h"
#include "client/trust/job.h"
#include "wire/features.h"

enum { UNLISTED_STRIDE_MAX = 64 }; /* older nodes have no lists */

#define UNPROVEN_END "no node proves the last validators before the recovery"

/* ---- certificates ---- */

static void read_summary(struct cr_trust_job *job, const json_t *certificate)
{
    uint8_t bytes[CR_SUMMARY_BYTES];
    const bool is_read =
        cr_json_read_hex(json_object_get(certificate, "summary"), bytes, sizeof bytes) &&
        cr_summary_decode(bytes, sizeof bytes, &job->summary) == CR_OK;
    const struct cr_hash effects = cr_summary_digest(&job->summary);
    if (!is_read || !cr_hash_equal(&effects, &job->trial.began.effects_digest))
        job->summary = (struct cr_summary){0};
}

static enum cr_err try_epoch(struct cr_trust_job *job, uint32_t node, uint64_t epoch)
{
    char path[48];
    json_t *json;
    (void)snprintf(path, sizeof path, "/v1/epochs/%" PRIu64 "?full=1", epoch);
    const enum cr_err err = cr_trust_get(job, node, path, &json);
    if (err != CR_OK) return err;
    const bool is_read =
        cr_epoch_proof_from_json(json, job->order->genesis->validators_count, &job->proof);
    const bool is_of_epoch = is_read && job->proof.cert.epoch.number == epoch;
    job->trial = job->chain;
    const bool is_proven = is_of_epoch && cr_epoch_chain_add(&job->trial, &job->proof);
    if (is_proven) read_summary(job, json);
    if (is_proven) cr_trust_export_trial(job);
    json_decref(json);
    if (is_proven) return CR_OK;
    const char *why = is_read ? "it is of another epoch" : job->proof.text;
    (void)cr_client_fail(job->why, CR_OK,
                         "%s: the certificate of epoch %" PRIu64 " proves nothing: %s",
                         job->nodes[node].url, epoch, is_of_epoch ? job->trial.text : why);
    /* A true certificate proves nothing either if it is too far ahead, so that is no fault. */
    if (!is_of_epoch) cr_trust_blame(job, node);
    return CR_ERR_MISMATCH;
}

/* No single node can make us skip an epoch. */
static enum cr_err try_everywhere(struct cr_trust_job *job, uint64_t epoch)
{
    for (uint32_t node = 0; node < job->nodes_count; node++)
        if (try_epoch(job, node, epoch) == CR_OK) return CR_OK;
    return CR_ERR_NOT_FOUND;
}

/* The node that has sent the certificate may have pruned that commit, or hide its summary. */
static void complete_summary(struct cr_trust_job *job)
{
    const uint64_t epoch = job->chain.epoch;
    const struct cr_trusted_epoch trusted = job->chain.trusted;
    job->chain.trusted = (struct cr_trusted_epoch){epoch, job->chain.committee.origin};
    for (uint32_t node = 0; node < job->nodes_count && job->summary.index == 0; node++)
        (void)try_epoch(job, node, epoch);
    job->chain.trusted = trusted;
    cr_trust_export_summary(job);
}

/* ---- committees ---- */

static json_t *stakes_of(struct cr_trust_job *job, const struct cr_epoch_chain *chain)
{
    json_t *stakes = json_object();
    for (uint32_t seat = 0; seat < chain->committee.validators_count; seat++) {
        const struct cr_genesis_validator *v = &chain->validators[seat];
        char signer[CR_SIGNER_BYTES];
        cr_trust_name_signer(v->name, &v->consensus_key, cr_era_start(chain->epoch), signer);
        if (v->stake > 0) cr_trust_set(job, stakes, signer, cr_json_number(v->stake));
    }
    return stakes;
}

static bool has_changed(struct cr_trust_job *job, const struct cr_epoch_chain *chain)
{
    json_t *stakes = stakes_of(job, chain);
    const bool is_same = json_equal(stakes, cr_trust_newest_stakes(job));
    json_decref(stakes);
    return !is_same;
}

static void adopt_trial(struct cr_trust_job *job)
{
    job->chain = job->trial;
    cr_trust_export_epoch(job, has_changed(job, &job->chain));
}

/* All earlier ones have ended by then. A file of version 0.3.0 does not say when. */
void cr_trust_add_committee(struct cr_trust_job *job)
{
    const struct cr_epoch_chain *chain = &job->chain;
    json_t *committees = job->committees;
    if (!has_changed(job, chain)) return;
    if (json_array_size(committees) > 0) complete_summary(job);
    for (size_t i = json_array_size(committees); i-- > 0;) {
        json_t *earlier = json_array_get(committees, i);
        if (json_object_get(earlier, "last_commit")) break;
        cr_trust_set(job, earlier, "last_commit", cr_json_number(chain->began.index));
        if (job->summary.index > 0)
            cr_trust_set(job, earlier, "last_ms", cr_json_number(job->summary.timestamp_ms));
        else
            job->lacks_time |= cr_protocol_has(chain->committee.protocol, CR_FEATURE_SUMMARIES);
    }
    cr_trust_append(job, committees,
                    json_pack("{s:o, s:o}", "epoch", cr_json_number(chain->epoch), "stakes",
                              stakes_of(job, chain)));
}

/* ---- the lists of changes ---- */

static void fetch_list(struct cr_trust_job *job, uint32_t node)
{
    char path[64];
    json_t *json;
    (void)snprintf(path, sizeof path, "/v1/committees?after=%" PRIu64, job->after);
    job->through_of[node] = 0;
    if (cr_trust_get(job, node, path, &json) != CR_OK) return;
    const json_t *changes = json_object_get(json, "changes");
    job->through_of[node] =
        cr_min(cr_client_number(json, "through"), job->after + CR_TRUST_WINDOW_EPOCHS);
    job->through = cr_max(job->through, job->through_of[node]);
    for (size_t i = 0; i < json_array_size(changes); i++) {
        const uint64_t epoch = (uint64_t)json_integer_value(json_array_get(changes, i));
        if (epoch > job->after && epoch <= job->through_of[node])
            cr_authors_add(&job->listers[epoch - job->after - 1], node);
    }
    json_decref(json);
}

/* False: no node lists anything after the last proven epoch. */
static bool have_lists(struct cr_trust_job *job)
{
    const uint64_t epoch = job->chain.epoch;
    if (job->after > 0 && job->after <= epoch && epoch < job->through) return true;
    if (job->after > 0 && job->through == 0) return false; /* they have none at all */
    job->after = epoch;
    job->through = 0;
    memset(job->listers, 0, sizeof job->listers);
    for (uint32_t node = 0; node < job->nodes_count; node++)
        fetch_list(job, node);
    job->has_few_lists = !cr_trust_enough_answer(job);
    return epoch < job->through;
}

/* The next epoch that must not be skipped. */
static uint64_t find_stop(struct cr_trust_job *job)
{
    const uint64_t next = job->chain.epoch + 1;
    const bool has_lists = have_lists(job);
    if (job->has_few_lists) return next; /* a later certificate shows no change that was undone */
    if (!has_lists) return next - 1 + UNLISTED_STRIDE_MAX;
    for (uint64_t epoch = next; epoch <= job->through; epoch++)
        if (!cr_authors_is_empty(&job->listers[epoch - job->after - 1]))
            return cr_max(epoch - 1, next);
    return job->through;
}

/* The trial is of the epoch right after the last proven one. */
static void check_lists(struct cr_trust_job *job)
{
    const uint64_t epoch = job->trial.epoch;
    const bool is_change = has_changed(job, &job->trial);
    for (uint32_t node = 0; node < job->nodes_count; node++) {
        if (epoch <= job->after || epoch > job->through_of[node] ||
            cr_authors_has(&job->listers[epoch - job->after - 1], node) == is_change)
            continue;
        cr_trust_report(job, CR_TRUST_WARNING, "%s %s a change of the validators in epoch %" PRIu64,
                        job->nodes[node].url, is_change ? "leaves out" : "invents", epoch);
        job->through_of[node] = 0;
        for (uint32_t i = 0; i < CR_TRUST_WINDOW_EPOCHS && !is_change; i++)
            cr_authors_remove(&job->listers[i], node);
    }
}

/* ---- the walk ---- */

static void report_left_out(const struct cr_trust_job *job, uint64_t before, uint64_t after)
{
    if (job->missed_prover) return; /* the update fails */
    cr_trust_report(job, CR_TRUST_WARNING,
                    "no node proves the validators of epochs %" PRIu64 " to %" PRIu64
                    "; renew the receipts of that time that do not verify",
                    before + 1, after - 1);
}

static enum cr_err fail_at_gap(struct cr_trust_job *job)
{
    (void)cr_client_fail(job->why, CR_OK,
                         "none of these nodes has the certificates after epoch %" PRIu64
                         "; wait until they have fetched them, or add another node to --api, or "
                         "begin at a later epoch with --trusted",
                         job->chain.epoch);
    return CR_ERR_TRUNCATED;
}

/* The first epoch up to `last` that this node proves; 0: none. */
static uint64_t find_end_of_gap(struct cr_trust_job *job, uint32_t node, uint64_t last)
{
    uint64_t epoch = job->chain.epoch + 2;
    for (uint32_t tries = 0; tries < CR_GAP_TRIES_MAX && epoch <= last; tries++) {
        if (try_epoch(job, node, epoch) == CR_OK) return epoch;
        epoch = cr_max(epoch + 1, job->next_epoch);
    }
    return 0;
}

/* The nodes that still answer have no certificate between the last proven epoch and the trial. */
static enum cr_err check_gap(struct cr_trust_job *job)
{
    const bool is_long = job->trial.epoch - job->chain.epoch > CR_GAP_TRIES_MAX;
    const uint64_t last = cr_min(job->trial.epoch, job->through);
    bool has_change = has_changed(job, &job->trial) || (is_long && last < job->trial.epoch);
    bool all_fetch = true;
    for (uint64_t epoch = cr_max(job->chain.epoch, job->after); epoch < last; epoch++)
        has_change |= !cr_authors_is_empty(&job->listers[epoch - job->after]);
    has_change |= job->has_few_lists && job->is_of_context;
    if (!has_change && job->has_few_lists) report_left_out(job, job->chain.epoch, job->trial.epoch);
    if (!has_change) return CR_OK;
    for (uint32_t node = 0; node < job->nodes_count; node++) {
        if (job->nodes[node].failure != CR_OK) job->missed_prover = &job->nodes[node];
        all_fetch &= job->nodes[node].is_fetching;
    }
    if (job->is_of_context && cr_trust_enough_answer(job)) job->missed_prover = NULL;
    if (is_long && all_fetch) return fail_at_gap(job);
    report_left_out(job, job->chain.epoch, job->trial.epoch);
    return CR_OK;
}

/* No node proves the next epoch. The trial becomes the earliest later one that any node proves. */
static enum cr_err cross_gap(struct cr_trust_job *job, uint64_t last)
{
    uint64_t end = 0;
    for (uint32_t node = 0; node < job->nodes_count; node++) {
        const uint64_t found = find_end_of_gap(job, node, end > 0 ? end - 1 : last);
        if (found == 0) continue;
        end = found;
        job->after_gap = job->trial;
    }
    if (end == 0) return fail_at_gap(job);
    job->trial = job->after_gap; /* the summary is still its own: failed trials leave that */
    return check_gap(job);
}

static enum cr_err walk(struct cr_trust_job *job, uint32_t node, uint64_t last)
{
    struct cr_epoch_chain *chain = &job->chain;
    for (uint64_t stride = 1; chain->epoch < last;) {
        const uint64_t epoch = cr_min(cr_min(chain->epoch + stride, last), find_stop(job));
        enum cr_err err = try_epoch(job, node, epoch);
        if (job->nodes[node].failure != CR_OK) return err;
        if (epoch > chain->epoch + 1 && (err != CR_OK || has_changed(job, &job->trial))) {
            stride = (epoch - chain->epoch) / 2;
            continue;
        }
        if (err == CR_ERR_NOT_FOUND) err = try_everywhere(job, epoch);
        if (err == CR_ERR_NOT_FOUND) err = cross_gap(job, last);
        if (err != CR_OK) return err;
        if (job->trial.epoch == chain->epoch + 1) check_lists(job);
        adopt_trial(job);
        cr_trust_add_committee(job);
        stride = cr_min(2 * stride, CR_TRUST_WINDOW_EPOCHS);
    }
    return CR_OK;
}

/* ---- recoveries ---- */

/* Reads the digest of the last commit that the recovery has kept. False: this node gives none. */
static bool fetch_kept_digest(struct cr_trust_job *job, uint32_t node, struct cr_hash *out)
{
    char path[64];
    json_t *json;
    (void)snprintf(path, sizeof path, "/v1/commits?from=%" PRIu64 "&limit=1",
                   job->chain.began.index - 1);
    if (cr_trust_get(job, node, path, &json) != CR_OK) return false;
    const json_t *kept = json_array_get(json_object_get(json, "commits"), 0);
    const bool is_read =
        cr_json_read_hex(json_object_get(kept, "digest"), out->bytes, CR_HASH_BYTES);
    json_decref(json);
    return is_read;
}

/* The recovery commit follows from the digest before it, so nobody has to be believed. */
static bool excludes_nobody(const struct cr_trust_job *job, const struct cr_hash *kept)
{
    const struct cr_epoch *began = &job->chain.began;
    struct cr_commit commit = {.index = began->index,
                               .epoch = began->number - 1,
                               .previous = *kept,
                               .closing = true,
                               .recovery = true,
                               .timestamp_ms = job->summary.timestamp_ms};
    for (commit.row = CR_ROW_CLASSIC; commit.row <= CR_ROW_FAST; commit.row++) {
        const struct cr_hash digest = cr_commit_digest(&commit);
        if (cr_hash_equal(&digest, &began->digest)) return true;
    }
    return false;
}

/* Commit numbers tell kept commits from abandoned ones only if there was no fork, and no other
 * recovery in between. Otherwise nothing that earlier validators have signed counts any more. */
static bool keeps_earlier_eras(struct cr_trust_job *job, uint64_t era_before)
{
    if (job->chain.epoch != era_before + CR_ERA_EPOCHS) return false;
    complete_summary(job);
    bool has_digest = false;
    for (uint32_t node = 0; node < job->nodes_count && job->summary.index > 0; node++) {
        struct cr_hash kept;
        if (!fetch_kept_digest(job, node, &kept)) continue;
        cr_trust_export_kept(job, &kept);
        if (excludes_nobody(job, &kept)) return true;
        has_digest = true;
    }
    for (uint32_t node = 0; node < job->nodes_count && !has_digest; node++)
        if (job->nodes[node].failure != CR_OK) job->missed_witness = &job->nodes[node];
    return false;
}

static void lower(struct cr_trust_job *job, json_t *committee, const char *name, uint64_t most)
{
    if (!json_object_get(committee, name) || cr_client_number(committee, name) > most)
        cr_trust_set(job, committee, name, cr_json_number(most));
}

/* Drops the committees of the abandoned branch, and ends the others at the last kept commit. */
static void end_earlier_eras(struct cr_trust_job *job)
{
    json_t *committees = job->committees;
    const uint64_t kept = job->chain.began.index - 1;
    bool is_abandoned = false;
    for (size_t i = 0; i < json_array_size(committees);) {
        json_t *committee = json_array_get(committees, i);
        if (is_abandoned) {
            json_array_remove(committees, i);
            continue;
        }
        /* Without an end it is the newest, or from an older file and perhaps not the last kept. */
        is_abandoned = !json_object_get(committee, "last_commit") ||
                       cr_client_number(committee, "last_commit") > kept;
        lower(job, committee, "last_commit", kept);
        lower(job, committee, "last_ms", job->summary.timestamp_ms);
        lower(job, committee, "kept_commit", kept);
        i++;
    }
}

/* Its origin proves a trusted epoch. */
static enum cr_err jump_to(struct cr_trust_job *job, uint32_t node,
                           const struct cr_trusted_epoch *trusted)
{
    struct cr_epoch_chain *chain = &job->chain;
    if (chain->epoch >= trusted->number) return CR_OK;
    chain->trusted = *trusted;
    enum cr_err err = try_epoch(job, node, trusted->number);
    if (err == CR_ERR_NOT_FOUND && try_everywhere(job, trusted->number) == CR_OK) err = CR_OK;
    if (err == CR_OK) adopt_trial(job);
    return err;
}

/* A recovery that excludes nobody keeps the stakes and keys of the last kept epoch. */
static bool continues_newest(struct cr_trust_job *job, uint64_t era_before)
{
    struct cr_epoch_chain *same = &job->trial;
    *same = job->chain;
    same->epoch = cr_max(era_before, CR_GENESIS_EPOCH);
    json_t *stakes = stakes_of(job, same);
    const bool is_same = json_equal(stakes, cr_trust_newest_stakes(job));
    json_decref(stakes);
    return is_same;
}

static void walk_to_end_of_era(struct cr_trust_job *job, uint32_t node)
{
    while (have_lists(job)) {
        const enum cr_err err = walk(job, node, job->through);
        if (err == CR_OK) continue;
        if (err != CR_ERR_TRUNCATED || job->after == job->chain.epoch) return;
        job->after = 0; /* new lists may reach beyond the gap */
    }
}

/* Nothing later can add to the era before, so every node leads as far in it as its certificates
 * go. They lead nowhere if the file ends with an epoch that was abandoned. */
static enum cr_err enter_era(struct cr_trust_job *job, uint32_t node,
                             const struct cr_trusted_epoch *before,
                             const struct cr_trusted_epoch *trusted)
{
    for (uint32_t each = 0; each < job->nodes_count; each++) {
        if (jump_to(job, each, before) != CR_OK) continue;
        cr_trust_add_committee(job);
        walk_to_end_of_era(job, each);
    }
    const struct cr_trust_node *asked = &job->nodes[node];
    if (asked->failure != CR_OK) /* another node may still enter the era */
        return cr_client_fail(job->why, asked->failure, UNPROVEN_END ": %s", asked->fault);
    const enum cr_err err = jump_to(job, node, trusted);
    if (err != CR_OK) return err;
    if (!keeps_earlier_eras(job, cr_era_start(before->number))) {
        json_array_clear(job->committees);
        if (!job->missed_witness) {
            cr_trust_report(job, CR_TRUST_NOTE,
                            "the file has no validators from before epoch %" PRIu64
                            "; receipts of that time must be renewed",
                            trusted->number);
        }
        return CR_OK;
    }
    end_earlier_eras(job);
    if (continues_newest(job, cr_era_start(before->number))) return CR_OK;
    cr_trust_report(job, CR_TRUST_WARNING,
                    UNPROVEN_END
                    "; create the file again with more nodes, or renew the receipts of that time");
    return CR_OK;
}

/* A thief of former keys may have forged the way to the trusted epoch, with any later ends. */
static void end_before_trusted(struct cr_trust_job *job)
{
    complete_summary(job);
    for (size_t i = 0; i < json_array_size(job->committees); i++) {
        json_t *committee = json_array_get(job->committees, i);
        if (!json_object_get(committee, "last_commit")) continue;
        lower(job, committee, "last_commit", job->chain.began.index);
        if (job->summary.index > 0) lower(job, committee, "last_ms", job->summary.timestamp_ms);
    }
}

/* Adds the committees between two trusted epochs of one era, as far as certificates prove them. */
static enum cr_err walk_to_trusted(struct cr_trust_job *job, uint32_t node,
                                   const struct cr_trusted_epoch *before,
                                   const struct cr_trusted_epoch *trusted)
{
    for (uint32_t each = 0; each < job->nodes_count; each++) {
        if (jump_to(job, each, before) != CR_OK) continue;
        job->chain.trusted = *trusted;
        if (walk(job, each, trusted->number) == CR_OK) break;
    }
    const uint64_t reached = cr_max(job->chain.epoch, before->number);
    const enum cr_err err = jump_to(job, node, trusted);
    if (err != CR_OK) return err;
    end_before_trusted(job);
    if (reached + 1 >= trusted->number) return CR_OK;
    for (uint32_t each = 0; each < job->nodes_count; each++)
        if (job->nodes[each].failure != CR_OK) job->missed_prover = &job->nodes[each];
    report_left_out(job, reached, trusted->number);
    return CR_OK;
}

/* A new file begins at its first trusted epoch, and needs nothing before it in that era. */
static enum cr_err reach_trusted(struct cr_trust_job *job, uint32_t node, uint32_t index)
{
    const struct cr_trusted_epoch *trusted = &job->trusted[index];
    if (index == 0 || job->chain.epoch >= trusted->number) return jump_to(job, node, trusted);
    const struct cr_trusted_epoch *before = trusted - 1;
    if (cr_era_start(trusted->number) > before->number)
        return enter_era(job, node, before, trusted);
    const bool needs_earlier = json_array_size(job->committees) > 0 &&
                               cr_max(before->number, job->order->since) < trusted->number;
    return needs_earlier ? walk_to_trusted(job, node, before, trusted)
                         : jump_to(job, node, trusted);
}

/* Passes the epochs of --trusted, or else goes to that of the file. */
static enum cr_err pass_trusted(struct cr_trust_job *job, uint32_t node)
{
    for (uint32_t i = job->trusted_count > 1; i < job->trusted_count; i++) {
        const enum cr_err err = reach_trusted(job, node, i);
        if (err != CR_OK) return err;
        cr_trust_add_committee(job);
    }
    return CR_OK;
}

enum cr_err cr_trust_add_epochs(struct cr_trust_job *job, uint32_t node)
{
    static const char path[] = "/v1/epochs/latest";
    json_t *json;
    enum cr_err err = cr_trust_get(job, node, path, &json);
    const uint64_t latest = cr_client_number(json, "epoch");
    json_decref(json);
    if (err == CR_OK && latest == 0) return cr_trust_skip_malformed(job, node, path);
    if (err != CR_OK && err != CR_ERR_NOT_FOUND) return err;
    if (cr_era_start(latest) > cr_era_start(job->trusted[job->trusted_count - 1].number)) {
        (void)cr_client_fail(
            job->why, CR_OK,
            "%s has had a recovery, which nothing earlier proves; ask the operators for its "
            "origin, and add --trusted %" PRIu64 ":ORIGIN",
            job->nodes[node].url, cr_era_start(latest));
        return CR_ERR_UNTRUSTED;
    }
    const uint64_t last = job->order->until > 0 ? cr_min(job->order->until, latest) : latest;
    err = pass_trusted(job, node);
    return err == CR_OK ? walk(job, node, last) : err;
}
