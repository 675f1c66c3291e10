/* SPDX-License-Identifier: Apache-2.0 */
#include "checks/certs.h"

#include <inttypes.h>

#include "cluster.h"
#include "faults/operator.h"
#include "faults/programs.h"
#include "ledger/epochs/validators.h"

static struct cr_certs_epoch *epoch_at(struct cr_sim *sim, uint64_t epoch)
{
    struct cr_certs *certs = &sim->certs;
    CR_ASSERT(epoch < UINT32_MAX);
    certs->epochs =
        cr_run_grow(certs->epochs, &certs->count_max, (uint32_t)epoch + 1, sizeof certs->epochs[0]);
    if (epoch >= certs->count) certs->count = (uint32_t)epoch + 1;
    return &certs->epochs[epoch];
}

/* Of whom everything is demanded. */
static bool is_held(const struct cr_sim_node *node)
{
    return !cr_sim_byz_is_liar(node->sim, node->self) && node->sim->plan.expect == CR_EXPECT_HELD;
}

/* ---- while it runs ---- */

void cr_certs_begin(struct cr_sim_node *node)
{
    const struct cr_epoch *epoch = &node->config.epoch;
    node->votes.begun++;
    if (!is_held(node) || node->forked || epoch->number <= 1) return;
    struct cr_certs_epoch *agreed = epoch_at(node->sim, epoch->number);
    const struct cr_hash origin = cr_epoch_origin(&node->sim->genesis->id, epoch);
    if (cr_hash_is_zero(&agreed->origin)) agreed->origin = origin;
    if (cr_hash_equal(&agreed->origin, &origin)) return;
    cr_run_fail("epoch %" PRIu64 " begins differently at node %" PRIu32, epoch->number, node->self);
}

void cr_certs_vote(struct cr_sim_node *node, uint64_t epoch, const struct cr_hash *origin)
{
    struct cr_certs_epoch *known = epoch_at(node->sim, epoch);
    if (cr_sim_byz_is_liar(node->sim, node->self)) return;
    if (!known->signers) known->signers = cr_run_take(CR_SIM_NODES_MAX * sizeof *known->signers);
    struct cr_hash *signed_before = &known->signers[node->self];
    if (cr_hash_is_zero(signed_before)) *signed_before = *origin;
    if (cr_hash_equal(signed_before, origin)) return;
    cr_run_fail("node %" PRIu32 " signs two ends of the epoch before %" PRIu64, node->self, epoch);
}

/* Counted here once more, by definition: distinct members, each with a signature that holds. */
static uint64_t stake_that_signed(const struct cr_epoch_cert *cert, const struct cr_hash *origin,
                                  const struct cr_committee *committee)
{
    struct cr_authors counted = {0};
    uint64_t stake = 0;
    for (uint32_t i = 0; i < cert->votes_count; i++) {
        const uint8_t *signature;
        const uint32_t seat = cr_epoch_cert_vote(cert, i, &signature);
        if (seat >= committee->validators_count || cr_authors_has(&counted, seat)) continue;
        if (!cr_certs_is_signed(origin, seat, signature)) continue;
        cr_authors_add(&counted, seat);
        stake += committee->stake[seat];
    }
    return stake;
}

/* ---- signatures ---- */

bool cr_certs_is_signed(const struct cr_hash *origin, uint32_t seat, const uint8_t *signature)
{
    uint8_t author[4];
    cr_store_le(author, seat, sizeof author);
    return cr_stub_verify(origin, author, sizeof author, signature, CR_MLDSA65_SIG_BYTES);
}

void cr_certs_sign_origin(const struct cr_sim_node *node, const struct cr_hash *origin,
                          uint8_t *signature)
{
    uint8_t author[4];
    cr_store_le(author, node->self, sizeof author);
    cr_stub_sign(origin, author, sizeof author, signature, CR_MLDSA65_SIG_BYTES);
}

void cr_certs_sign(const struct cr_sim_node *node, const struct cr_epoch *epoch, uint8_t *vote)
{
    const struct cr_hash origin = cr_epoch_origin(&node->sim->genesis->id, epoch);
    cr_store_le(vote, node->self, 2);
    cr_certs_sign_origin(node, &origin, vote + 2);
}

/* Of an epoch that has begun at this node. */
static void find_committee(const struct cr_sim_node *node, uint64_t epoch, struct cr_committee *out)
{
    struct cr_entry_committee known;
    CR_ASSERT(cr_validators_stakes(node->sim->genesis, &node->executor.host.state, epoch, &known));
    CR_ASSERT(cr_committee_init(out, &node->sim->genesis->id, epoch, known.stake, known.count) ==
              CR_OK);
}

/* ---- what was written ---- */

void cr_certs_put(struct cr_sim_node *node, uint64_t number)
{
    struct cr_epoch_cert cert;
    struct cr_committee committee;
    if (cr_sim_byz_is_liar(node->sim, node->self)) return;
    CR_ASSERT(cr_epoch_file_get(&node->disk.epochs, number, &cert));
    const struct cr_hash origin = cr_epoch_origin(&node->sim->genesis->id, &cert.epoch);
    find_committee(node, number - 1, &committee);
    const uint64_t stake = stake_that_signed(&cert, &origin, &committee);
    if (stake < committee.quorum) {
        cr_run_fail("node %" PRIu32 ": stake %" PRIu64 " of %" PRIu64
                    " has signed the certificate of epoch %" PRIu64,
                    node->self, stake, committee.total, number);
    }
    if (!is_held(node) || cr_hash_equal(&epoch_at(node->sim, number)->origin, &origin)) return;
    cr_run_fail("node %" PRIu32 " has a certificate of another end of epoch %" PRIu64, node->self,
                number - 1);
}

void cr_certs_two_votes(struct cr_sim_node *node, uint32_t seat)
{
    if (cr_sim_byz_is_liar(node->sim, node->self) || cr_sim_byz_is_liar(node->sim, seat)) return;
    cr_run_fail("node %" PRIu32 " says that node %" PRIu32 " has signed two ends of an epoch",
                node->self, seat);
}

void cr_certs_sent(struct cr_sim_node *node, uint32_t peer, const struct cr_epoch_cert *cert)
{
    struct cr_sim_votes *votes = &node->votes;
    if (cert->votes_count == 0) {
        votes->requested += cert->epoch.index;
        return;
    }
    /* The first second and the one under way may be parts of one. */
    const uint64_t seconds = (node->sim->now_us - votes->started_us) / 1000000 + 2;
    votes->served[peer] += cert->votes_count;
    if (votes->served[peer] <= seconds * (CR_CERTIFY_SERVED_MAX + cert->votes_count)) return;
    cr_run_fail("STORM: node %" PRIu32 " gives node %" PRIu32 " %" PRIu64 " votes in %" PRIu64
                " seconds",
                node->self, peer, votes->served[peer], seconds);
}

void cr_certs_check(struct cr_sim_node *node)
{
    const struct cr_sim_votes *votes = &node->votes;
    const struct cr_certify_stats stats = cr_certify_stats(node->view->certify);
    const uint64_t seats = node->sim->nodes_count;
    const uint64_t forged = stats.refused[CR_CERTIFY_FORGED];
    /* Three votes of each on each epoch (one before it begins), those that failed, and a
     * certificate for each question. */
    const uint64_t work = 3 * seats * votes->begun + forged + seats * votes->requested;
    if (stats.verified > work) {
        cr_run_fail("STORM: node %" PRIu32 " has verified %" PRIu64
                    " votes on epochs, no more than %" PRIu64 " are to be expected",
                    node->self, stats.verified, work);
    }
    if (!is_held(node) || node->forked) return; /* to who has strayed, all others are liars */
    const uint64_t liars =
        (uint64_t)__builtin_popcount(node->sim->liars) + cr_programs_strays(node->sim);
    if (votes->kept <= 3 * liars * votes->begun) return;
    cr_run_fail("node %" PRIu32 " keeps too much: %" PRIu64 " votes as evidence against %" PRIu64
                " liars, of %" PRIu64 " epochs",
                node->self, votes->kept, liars, votes->begun);
}

/* ---- at the end ---- */

static bool holds(const struct cr_sim_node *node, uint64_t epoch)
{
    struct cr_epoch_cert cert;
    return cr_epoch_file_get(&node->disk.epochs, epoch, &cert);
}

/* Whether those whose votes still stand at correct nodes, and are shown, are a quorum. */
static bool is_due(const struct cr_sim *sim, uint64_t epoch)
{
    struct cr_authors voters = {0};
    const struct cr_ballot *ballot = NULL;
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        if (cr_sim_byz_is_liar(sim, i)) continue;
        const struct cr_ballot *own = cr_certify_ballot(sim->nodes[i].view->certify, epoch);
        if (!own) continue;
        ballot = own;
        if (cr_authors_has(&own->voted, i)) cr_authors_add(&voters, i);
    }
    return ballot && cr_committee_stake_of(&ballot->signers, &voters) >= ballot->signers.quorum;
}

/* No process of a correct node has ended: then all that was signed could be shown. */
static bool nobody_died(const struct cr_sim *sim)
{
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        if (!cr_sim_byz_is_liar(sim, i) && sim->nodes[i].counters.restarts > 0) return false;
    }
    return true;
}

/* The first correct node without it; CR_SIM_NODES_MAX: all have it. */
static uint32_t first_without(const struct cr_sim *sim, uint64_t epoch, uint32_t *holders)
{
    uint32_t first = CR_SIM_NODES_MAX;
    const uint32_t seats = cr_operator_seats(sim);
    *holders = 0;
    for (uint32_t i = 0; i < seats; i++) {
        if (cr_sim_byz_is_liar(sim, i)) continue;
        if (holds(&sim->nodes[i], epoch))
            ++*holders;
        else if (sim->nodes[i].config.epoch.number >= epoch && first == CR_SIM_NODES_MAX)
            first = i;
    }
    return first;
}

uint64_t cr_certs_newest(const struct cr_sim *sim)
{
    return sim->certs.count > 0 ? sim->certs.count - 1 : 0;
}

bool cr_certs_are_complete(struct cr_sim *sim, uint64_t last, bool why)
{
    struct cr_certs *certs = &sim->certs;
    certs->made_total = certs->gaps_total = 0;
    for (uint64_t epoch = 2; epoch <= last; epoch++) {
        uint32_t holders;
        const uint32_t node = first_without(sim, epoch, &holders);
        if (holders > 0)
            certs->made_total++;
        else if (node < CR_SIM_NODES_MAX)
            certs->gaps_total++;
        if (node == CR_SIM_NODES_MAX) continue;
        if (holders == 0 && !is_due(sim, epoch) && !nobody_died(sim)) continue;
        if (!why) return false;
        cr_run_fail("UNCERTIFIED: node %" PRIu32 " has no certificate of epoch %" PRIu64
                    ", %" PRIu32 " others have",
                    node, epoch, holders);
    }
    return true;
}
