/* SPDX-License-Identifier: Apache-2.0 */
/* byz.c: the lies, each a row of CR_FAULTS (plan.h) and a few lines here. */
#include "faults/byz.h"

#include <inttypes.h>
#include <string.h>

#include "base/cover.h"
#include "cluster.h"
#include "faults/fault_coverage.h"
#include "faults/forge_chain.h"
#include "faults/forge_epoch.h"
#include "faults/forge_range.h"
#include "faults/forge_request.h"
#include "wire/bar_message.h"

/* Values of lie-range from here on; below, see twist_range. */
enum {
    RANGE_TOO_LATE = 6,
    RANGE_OF_THE_PAST,
    RANGE_FORGED, /* and further on, CR_RANGE_FORGERIES of them: up to 17 (plan.h) */
    LATE_US = 3 * 1000 * 1000,
};

enum {
    RELAPSE_WAITS = 2,  /* for a leader: so late */
    RELAPSE_ROUNDS = 8, /* of these it says nothing in the first ... */
    RELAPSE_HIDDEN = 5,
    TURNS_MAX = 4, /* who is late by turns is so in one of so many rounds, or fewer */
    COPIES_MAX = 3,
    TRANSACTIONS_EVERY = 4, /* proposals with one that is no use */
};

/* ---- who, and when ---- */

/* One alone is: the ledger takes no committee in which anybody has more than F. */
bool cr_sim_byz_is_bounded(const struct cr_sim *sim, const uint64_t *least, const uint64_t *most)
{
    uint64_t lies = 0, others = 0;
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        const bool liar = cr_sim_byz_is_liar(sim, i);
        lies += liar ? most[i] : 0;
        others += liar ? 0 : least[i];
    }
    return __builtin_popcount(sim->liars) <= 1 || 2 * lies < others; /* lies <= (all - 1) / 3 */
}

void cr_sim_byz_init(struct cr_sim *sim)
{
    const uint64_t *stake = sim->committee.stake;
    uint64_t least[CR_SIM_NODES_MAX];
    memcpy(least, stake, sizeof least);
    if (sim->plan.setup.joiner) least[sim->nodes_count - 1] = 0;
    sim->liars = 0;
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        if (!((sim->plan.setup.liars >> i) & 1)) continue;
        sim->liars |= 1u << i;
        if (sim->plan.expect == CR_EXPECT_HELD && !cr_sim_byz_is_bounded(sim, least, stake))
            sim->liars &= ~(1u << i);
    }
}

bool cr_sim_byz_is_liar(const struct cr_sim *sim, uint32_t node)
{
    return (sim->liars >> node) & 1;
}

bool cr_sim_byz_goes_on(const struct cr_sim *sim, uint32_t number)
{
    const struct cr_plan_entry *entry = &sim->plan.entries[number];
    if (entry->fault == CR_FAULT_COLLUDE) return false;
    return cr_fault_is_lie(entry->fault) && entry->to_us >= sim->plan.faults_until_us;
}

/* The active lie of this kind at this node; NULL: it is honest in this respect. */
static const struct cr_plan_entry *lie(const struct cr_sim_node *node, enum cr_fault fault)
{
    const struct cr_sim *sim = node->sim;
    for (uint32_t i = 0; i < sim->plan.entries_count; i++) {
        const struct cr_plan_entry *entry = &sim->plan.entries[i];
        if (sim->active[i] && entry->fault == fault && entry->node == node->self) return entry;
    }
    return NULL;
}

static const struct cr_plan_entry *lie_to(const struct cr_sim_node *node, enum cr_fault fault,
                                          uint32_t peer)
{
    const struct cr_plan_entry *entry = lie(node, fault);
    return entry != NULL && ((entry->group >> peer) & 1) ? entry : NULL;
}

/* Keyed by how many frames the link has carried: the same lies whatever else is left out. */
static struct cr_prng chance(const struct cr_sim_node *node, uint32_t peer, uint64_t purpose)
{
    const struct cr_sim *sim = node->sim;
    return cr_prng_stream(sim->seed, CR_PURPOSE_LIES,
                          purpose << 48 | (uint64_t)node->self << 40 | (uint64_t)peer << 32 |
                              sim->network.links[node->self][peer].frames_total);
}

/* The values of relapse: what a node does as long as the schedule lets it lead. Then it serves well
 * until it may lead again. */
enum relapse {
    RELAPSE_HIDES = 0, /* nobody gets its vertices: soon it is absent */
    RELAPSE_IS_LATE,   /* all get them late */
    RELAPSE_IS_SCARCE, /* it pushes some of them: never absent, but bad by its score */
};

static bool relapses(const struct cr_sim_node *node, enum relapse way)
{
    const struct cr_plan_entry *entry = lie(node, CR_FAULT_RELAPSE);
    if (entry == NULL || entry->value != way) return false;
    return !cr_authors_has(&node->stats.suspended_leaders, node->self);
}

void cr_sim_byz_check_stake(const struct cr_sim_node *node, const struct cr_committee *before)
{
    const struct cr_sim *sim = node->sim;
    const struct cr_committee *committee = &node->view->committee;
    struct cr_authors liars = {0};
    if (sim->liars == 0 || sim->plan.expect != CR_EXPECT_HELD) return;
    for (uint32_t i = 0; i < committee->validators_count; i++) {
        if (cr_sim_byz_is_liar(sim, i)) cr_authors_add(&liars, i);
    }
    const uint64_t stake = cr_committee_stake_of(committee, &liars);
    if (stake > committee->faulty)
        cr_run_fail("the liars of epoch %" PRIu64 " hold %" PRIu64 " stake, more than F",
                    committee->epoch, stake);
    if (committee->epoch == CR_GENESIS_EPOCH || cr_committee_same_stakes(before, committee)) return;
    CR_COVER(liars_meet_other_stakes);
}

/* ---- what is signed ---- */

static void censor(const struct cr_sim_node *node, struct cr_header *header, uint32_t group)
{
    const struct cr_committee *committee = &node->view->committee;
    if (header->round == 1) return;
    for (uint32_t a = 0; a < header->validators_count; a++) {
        if (a == node->self || !((group >> a) & 1) || !cr_authors_has(&header->parents, a))
            continue;
        struct cr_authors left = header->parents;
        cr_authors_remove(&left, a);
        if (cr_committee_stake_of(committee, &left) < committee->quorum) return;
        header->parents = left;
        cr_act(CR_FAULT_CENSOR, 0);
        memset(&header->parent_digests[a], 0, sizeof header->parent_digests[a]);
    }
}

static void attest(struct cr_header *header, uint32_t kinds)
{
    if ((kinds & 1) && header->commit_index > 0) header->commit_digest.bytes[0] ^= 1;
    if ((kinds & 2) && header->executed_index > 0) header->effects_digest.bytes[0] ^= 1;
    if ((kinds & 4) && header->checkpoint_index > 0) header->state_root.bytes[0] ^= 1;
}

enum { TIME_LIES = 3 }; /* below: beside them, all vertices are there */

/* The end of all numbers, the year 9999, the past. */
static void lie_about_time(const struct cr_sim_node *node, struct cr_header *header)
{
    static const uint64_t times_ms[TIME_LIES] = {UINT64_MAX, UINT64_C(253402300799000), 0};
    const struct cr_plan_entry *entry = lie(node, CR_FAULT_LIE_TIME);
    if (entry == NULL) return;
    header->timestamp_ms = times_ms[entry->value % TIME_LIES];
    cr_act(CR_FAULT_LIE_TIME, entry->value);
}

void cr_sim_byz_propose(struct cr_sim_node *node, struct cr_header *header)
{
    lie_about_time(node, header);
    const struct cr_plan_entry *entry = lie(node, CR_FAULT_CENSOR);
    if (entry != NULL) censor(node, header, entry->group);
    entry = lie(node, CR_FAULT_LIE_DIGEST);
    if (entry != NULL) {
        attest(header, entry->value);
        cr_act(CR_FAULT_LIE_DIGEST, 0);
    }
    struct cr_prng prng =
        cr_prng_stream(node->sim->seed, CR_PURPOSE_LIES,
                       UINT64_C(1) << 63 | (uint64_t)node->place << 40 | node->proposals_total);
    if (cr_prng_below(&prng, TRANSACTIONS_EVERY) > 0) return;
    entry = lie(node, CR_FAULT_FALSE_EVIDENCE);
    if (entry != NULL && cr_perjure(node, entry->value, entry->group))
        cr_act(CR_FAULT_FALSE_EVIDENCE, entry->value);
    entry = lie(node, CR_FAULT_FOREIGN);
    if (entry != NULL && entry->value == CR_CHAIN_TWO_VOICES &&
        cr_perjure(node, CR_PERJURY_ELSEWHERE, entry->group))
        cr_act(CR_FAULT_FOREIGN, entry->value);
    entry = lie(node, CR_FAULT_JUNK);
    if (entry != NULL) cr_send_junk(node, entry->value, &prng);
}

/* ---- what leaves the node ---- */

static void send(struct cr_sim_node *node, uint32_t peer, struct cr_frame *frame)
{
    enum cr_stream stream = CR_STREAM_CONSENSUS;
    if (!cr_twins_is_heard(node, peer)) { /* it is connected to another process with this key */
        cr_frame_give(frame);
        return;
    }
    if (frame->bytes_count > 0 &&
        (frame->bytes[0] == CR_MESSAGE_FETCH || frame->bytes[0] == CR_MESSAGE_HAVE))
        stream = CR_STREAM_FETCH;
    if (frame->bytes_count > 0 &&
        (frame->bytes[0] == CR_MESSAGE_RANGE || frame->bytes[0] == CR_MESSAGE_EPOCH_VOTE ||
         frame->bytes[0] == CR_MESSAGE_EPOCH_CERT))
        stream = CR_STREAM_SYNC;
    cr_network_send(node->sim, node->self, peer, stream, frame);
}

static void send_later(struct cr_sim_node *node, uint32_t peer, struct cr_frame *frame, uint64_t us)
{
    cr_heap_push(&node->sim->heap, (struct cr_happening){.at_us = node->sim->now_us + us,
                                                         .kind = CR_HAPPENING_RELEASE,
                                                         .node = node->place,
                                                         .incarnation = node->incarnation,
                                                         .peer = peer,
                                                         .item = frame});
}

void cr_sim_byz_release(struct cr_sim_node *node, uint32_t peer, struct cr_frame *frame)
{
    send(node, peer, frame);
}

/* No receiver can prevent these vertices, so they are not its cost (cr_check_price). */
static void send_unasked(struct cr_sim_node *node, uint32_t peer, struct cr_frame *frame)
{
    if (!cr_sim_byz_is_liar(node->sim, peer)) node->sim->check.flooded++;
    send(node, peer, frame);
}

static void flood(struct cr_sim_node *node, uint32_t peer, const struct cr_vertex *own)
{
    const struct cr_plan_entry *entry = lie_to(node, CR_FAULT_FLOOD, peer);
    struct cr_prng prng = chance(node, peer, CR_FAULT_FLOOD);
    if (entry != NULL) cr_act(CR_FAULT_FLOOD, 0);
    for (uint32_t i = 0; entry != NULL && i < entry->value; i++) {
        const bool copy = cr_prng_next(&prng) & 1;
        const uint32_t kind = copy ? 0 : (uint32_t)cr_prng_below(&prng, CR_FORGERIES);
        send_unasked(node, peer,
                     copy ? cr_forge_copy(own, 100 + i)
                          : cr_forge_broken(own, kind, &node->view->committee, &prng));
    }
}

/* What is signed well and was there before, by whomever. */
static void repeat(struct cr_sim_node *node, uint32_t peer)
{
    const struct cr_plan_entry *entry = lie_to(node, CR_FAULT_REPEAT, peer);
    struct cr_prng prng = chance(node, peer, CR_FAULT_REPEAT);
    for (uint32_t i = 0; entry != NULL && i < entry->value && node->disk.count > 0; i++) {
        const struct cr_sim_disk_record *record =
            &node->disk.records[cr_prng_below(&prng, node->disk.count)];
        if (record->kind != CR_RECORD_VERTEX) continue;
        cr_act(CR_FAULT_REPEAT, 0);
        send_unasked(node, peer, cr_sim_body_push(record->body));
    }
}

/* They are valid, so whoever gets them has to hold them, or to know when to stop. */
static void send_orphans(struct cr_sim_node *node, uint32_t peer, const struct cr_vertex *own)
{
    const struct cr_plan_entry *entry = lie_to(node, CR_FAULT_ORPHAN, peer);
    const struct cr_sim_clients *clients = &node->sim->clients;
    if (entry == NULL || clients->txs_count == 0) return;
    struct cr_prng prng = chance(node, peer, CR_FAULT_ORPHAN);
    struct cr_client_tx *tx = &clients->txs[cr_prng_below(&prng, clients->txs_count)];
    if (tx->of_process) return; /* it may be none */
    tx->is_leaked |= tx->submit_us > node->sim->now_us;
    cr_act(CR_FAULT_ORPHAN, 0);
    for (uint32_t i = 0; i < entry->value; i++)
        send_unasked(node, peer,
                     cr_forge_orphan(own, 1 + i, tx, node->config.payload_bytes_max, &prng));
}

static void request(struct cr_sim_node *node, uint32_t peer)
{
    const struct cr_plan_entry *entry = lie_to(node, CR_FAULT_GREED, peer);
    struct cr_prng prng = chance(node, peer, CR_FAULT_GREED);
    for (uint32_t i = 0; entry != NULL && i < entry->value; i++) {
        cr_act(CR_FAULT_GREED, 0);
        send(node, peer, cr_forge_request(node, &prng));
    }
}

/* The copy that an equivocator shows to some peers. In the row `fast` it also votes differently:
 * it leaves out some leaders, so that nodes count votes on both sides of a threshold. */
static struct cr_frame *forge_rival(const struct cr_sim_node *node, const struct cr_vertex *own,
                                    uint32_t salt)
{
    static struct cr_vertex rival;
    const struct cr_committee *committee = &node->view->committee;
    rival = *own;
    if (committee->row == CR_ROW_FAST && committee->epoch == own->header.epoch)
        censor(node, &rival.header, (uint32_t)cr_load_le(own->digest.bytes + salt, 4));
    return cr_forge_copy(&rival, salt);
}

/* What goes out beside the vertex, to peers of the group. */
static void send_extras(struct cr_sim_node *node, uint32_t peer, const struct cr_vertex *own,
                        const struct cr_frame *frame)
{
    struct cr_prng prng = chance(node, peer, CR_FAULT_FORGE);
    const struct cr_plan_entry *entry = lie_to(node, CR_FAULT_FORGE, peer);
    if (entry != NULL) {
        cr_act(CR_FAULT_FORGE, entry->value);
        send(node, peer, cr_forge_broken(own, entry->value, &node->view->committee, &prng));
    }
    entry = lie_to(node, CR_FAULT_GARBAGE, peer);
    if (entry != NULL) {
        cr_act(CR_FAULT_GARBAGE, entry->value);
        send(node, peer, cr_forge_garbage(frame, entry->value, &prng));
    }
    entry = lie_to(node, CR_FAULT_FOREIGN, peer);
    struct cr_frame *foreign =
        entry ? cr_forge_foreign(node, (enum cr_chain_forgery)entry->value, own) : NULL;
    if (foreign != NULL) {
        cr_act(CR_FAULT_FOREIGN, entry->value);
        send(node, peer, foreign);
    }
    entry = lie_to(node, CR_FAULT_LATE_COPY, peer);
    if (entry != NULL) {
        cr_act(CR_FAULT_LATE_COPY, 0);
        send_later(node, peer, forge_rival(node, own, 1), entry->value * UINT64_C(1000));
    }
    flood(node, peer, own);
    repeat(node, peer);
    send_orphans(node, peer, own);
    request(node, peer);
}

/* Whether this round's first slot is ours, as far as the last commit tells. */
static bool leads(const struct cr_sim_node *node, uint32_t round)
{
    static struct cr_schedule schedule;
    uint8_t order[CR_VALIDATORS_MAX];
    const struct cr_sim_disk_record *record = cr_sim_disk_commit(&node->disk, node->commit_index);
    cr_schedule_init(&schedule, &node->view->committee);
    if (record != NULL) {
        const struct cr_commit *commit = cr_sim_disk_record_commit(record);
        if (commit->epoch == node->view->committee.epoch) schedule.number = commit->schedule;
        schedule.allowed = cr_authors_without(schedule.allowed, &node->stats.suspended_leaders);
    }
    return cr_schedule_leaders(&schedule, round, order) > 0 && order[0] == node->self;
}

/* Whether nobody shall see this vertex, or not this peer. */
static bool withholds(const struct cr_sim_node *node, uint32_t peer, uint32_t round, bool pushed)
{
    if (cr_adversary_hides(node->sim, peer)) return true;
    const struct cr_plan_entry *entry = lie_to(node, CR_FAULT_WITHHOLD, peer);
    if (entry != NULL && (pushed || entry->value == 1)) {
        cr_act(CR_FAULT_WITHHOLD, entry->value);
        return true;
    }
    if (lie(node, CR_FAULT_ONE_LISTENER) != NULL && round % node->sim->nodes_count != peer) {
        cr_act(CR_FAULT_ONE_LISTENER, 0);
        return true;
    }
    if (relapses(node, RELAPSE_HIDES)) {
        cr_act(CR_FAULT_RELAPSE, RELAPSE_HIDES);
        return true;
    }
    if (pushed && round % RELAPSE_ROUNDS < RELAPSE_HIDDEN && relapses(node, RELAPSE_IS_SCARCE)) {
        cr_act(CR_FAULT_RELAPSE, RELAPSE_IS_SCARCE);
        return true;
    }
    entry = lie(node, CR_FAULT_LIE_TIME);
    if (entry != NULL && entry->value >= TIME_LIES && round > 1) return true;
    if (lie(node, CR_FAULT_SHY) == NULL || !leads(node, round)) return false;
    cr_act(CR_FAULT_SHY, 0);
    return true;
}

/* An own vertex: in time or late, this copy or another, or not at all. */
static void send_own(struct cr_sim_node *node, uint32_t peer, const struct cr_vertex *own,
                     bool pushed, struct cr_frame *frame)
{
    send_extras(node, peer, own, frame);
    const struct cr_plan_entry *entry = lie_to(node, CR_FAULT_EQUIVOCATE, peer);
    if (entry != NULL) {
        cr_act(CR_FAULT_EQUIVOCATE, 0);
        cr_frame_give(frame);
        frame = forge_rival(node, own, 1 + peer % entry->value);
    }
    struct cr_prng prng = chance(node, peer, CR_FAULT_BAD_SIGNATURE);
    entry = lie(node, CR_FAULT_BAD_SIGNATURE);
    if (entry != NULL && cr_prng_below(&prng, 1000) < entry->value) {
        struct cr_frame *bad = cr_frame_copy(frame);
        cr_act(CR_FAULT_BAD_SIGNATURE, 0);
        bad->bytes[1 + own->header_bytes + 3] ^= 1;
        cr_frame_give(frame);
        frame = bad;
    }
    if (withholds(node, peer, own->header.round, pushed)) {
        cr_frame_give(frame);
        return;
    }
    if (relapses(node, RELAPSE_IS_LATE)) {
        cr_act(CR_FAULT_RELAPSE, RELAPSE_IS_LATE);
        send_later(node, peer, frame, RELAPSE_WAITS * node->stats.round_timeout_us);
        return;
    }
    entry = lie_to(node, CR_FAULT_LAST_MOMENT, peer);
    if (entry == NULL || (own->header.round + node->self) % (1 + entry->value % TURNS_MAX) != 0) {
        send(node, peer, frame);
        return;
    }
    cr_act(CR_FAULT_LAST_MOMENT, 0);
    send_later(node, peer, frame, entry->value);
}

static void twist_status(struct cr_status *status, uint32_t kind)
{
    switch (kind) {
    case 0: status->commit_index += 1000000; return;
    case 1: status->commit_index = UINT64_MAX; return;
    case 2: status->commit_index /= 2; return;
    case 3: status->round_of_receiver = 0; return; /* push me everything again */
    case 4: status->round_of_receiver = UINT32_MAX; return;
    case 5: status->oldest_commit = UINT64_MAX; return;
    case 6: status->round = UINT32_MAX; return;
    default: CR_UNREACHABLE();
    }
}

/* False: no answer at all. */
static void twist_reply(struct cr_probe_reply *reply, uint32_t way)
{
    if (way % 4 == 0) reply->round = reply->round_of_receiver = 0;
    if (way % 4 == 1) reply->round += 1000000;
    if (way % 4 == 2) reply->round_of_receiver += 1000000;
    reply->recovering = reply->recovering != (way % 4 == 3);
}

static bool twist_range(struct cr_message *range, uint32_t kind)
{
    switch (kind) {
    case 0: return false;
    case 1:
        range->to_commit = range->from_commit - 1;
        range->range_count = 0;
        range->range_bytes = 0;
        return true; /* "I cannot" */
    case 2:
        range->to_commit += 3;
        range->leftovers = false;
        return true;
    case 3:
        range->range_count = 0;
        range->range_bytes = 0;
        return true;                                                /* all of it: nothing */
    case 4: range->to_commit = range->from_commit - 1; return true; /* a part, for ever */
    case 5:
        range->from_commit++;
        range->to_commit++;
        return true;
    case RANGE_TOO_LATE:
    case RANGE_OF_THE_PAST: return true;
    default: break;
    }
    const bool forged = cr_forge_range(range, (enum cr_range_forgery)(kind - RANGE_FORGED));
    if (forged) cr_act(CR_FAULT_LIE_RANGE, kind);
    return true;
}

void cr_sim_byz_misread(struct cr_sim_node *node, uint32_t peer, struct cr_message *sync)
{
    const struct cr_plan_entry *entry = lie_to(node, CR_FAULT_LIE_RANGE, peer);
    if (entry == NULL || entry->value != RANGE_OF_THE_PAST) return;
    sync->to_commit -= sync->from_commit - 1;
    sync->from_commit = 1;
}

/* Takes over the frame, which is an answer to SYNC. */
static void send_range(struct cr_sim_node *node, uint32_t peer, struct cr_message *range,
                       struct cr_frame *frame)
{
    const struct cr_plan_entry *entry = lie_to(node, CR_FAULT_LIE_RANGE, peer);
    if (entry == NULL) {
        send(node, peer, frame);
        return;
    }
    if (entry->value < RANGE_FORGED) cr_act(CR_FAULT_LIE_RANGE, entry->value);
    if (entry->value == RANGE_TOO_LATE) {
        send_later(node, peer, frame, LATE_US);
    } else if (twist_range(range, entry->value)) {
        send(node, peer, cr_frame_take(range));
        cr_frame_give(frame);
    } else {
        cr_frame_give(frame);
    }
}

static void lie_of_epochs(struct cr_sim_node *node, uint32_t peer)
{
    const struct cr_plan_entry *entry = lie_to(node, CR_FAULT_LIE_EPOCH, peer);
    if (entry == NULL) return;
    const enum cr_epoch_forgery kind = (enum cr_epoch_forgery)entry->value;
    const uint64_t times = node->sim->network.links[node->self][peer].frames_total;
    for (uint32_t i = 0;; i++) {
        struct cr_frame *frame = cr_forge_epoch(node, kind, i, times);
        if (frame == NULL) return;
        cr_act(CR_FAULT_LIE_EPOCH, entry->value);
        send(node, peer, frame);
    }
}

static struct cr_frame *replace(struct cr_frame *frame, const struct cr_message *message)
{
    struct cr_frame *made = cr_frame_take(message);
    cr_frame_give(frame);
    return made;
}

void cr_sim_byz_send(struct cr_sim_node *node, uint32_t peer, enum cr_stream stream,
                     struct cr_frame *frame)
{
    static struct cr_message message;
    static struct cr_vertex vertex;
    if (lie_to(node, CR_FAULT_MUTE, peer) != NULL) {
        cr_act(CR_FAULT_MUTE, 0);
        cr_frame_give(frame);
        return;
    }
    if (frame->bytes[0] == CR_BAR_MESSAGE) {
        if (cr_adversary_hides(node->sim, peer))
            cr_frame_give(frame);
        else
            send(node, peer, frame);
        return;
    }
    CR_ASSERT(cr_message_decode(frame->bytes, frame->bytes_count, &message) == CR_OK);
    const struct cr_plan_entry *entry;
    if (message.type == CR_MESSAGE_VERTEX) {
        CR_ASSERT(cr_vertex_decode(message.vertex, message.vertex_bytes, &vertex) == CR_OK);
        if (vertex.header.author == node->self) {
            send_own(node, peer, &vertex, stream == CR_STREAM_CONSENSUS, frame);
            return;
        }
    } else if (message.type == CR_MESSAGE_STATUS) {
        lie_of_epochs(node, peer);
        entry = lie_to(node, CR_FAULT_LIE_STATUS, peer);
        if (entry != NULL) {
            twist_status(&message.status, entry->value);
            cr_act(CR_FAULT_LIE_STATUS, entry->value);
            frame = replace(frame, &message);
        }
    } else if (message.type == CR_MESSAGE_PROBE_REPLY) {
        entry = lie_to(node, CR_FAULT_LIE_STATUS, peer);
        if (entry != NULL) {
            twist_reply(&message.probe_reply, entry->value);
            frame = replace(frame, &message);
        }
    } else if (message.type == CR_MESSAGE_EPOCH_VOTE && lie(node, CR_FAULT_LIE_DIGEST) != NULL) {
        static uint8_t vote[CR_EPOCH_VOTE_BYTES];
        message.epoch_cert.epoch.digest.bytes[0] ^= 1;
        message.epoch_cert.votes = vote;
        cr_certs_sign(node, &message.epoch_cert.epoch, vote);
        frame = replace(frame, &message);
    } else if (message.type == CR_MESSAGE_EPOCH_CERT && message.epoch_cert.votes_count > 0) {
        entry = lie_to(node, CR_FAULT_LIE_EPOCH, peer);
        struct cr_frame *answer = frame;
        if (entry != NULL) {
            frame = cr_forge_certificate(node, (enum cr_epoch_forgery)entry->value,
                                         &message.epoch_cert);
            cr_frame_give(answer);
        }
    } else if (message.type == CR_MESSAGE_RANGE) {
        send_range(node, peer, &message, frame);
        return;
    }
    send(node, peer, frame);
}

/* ---- what it is asked for ---- */

static void serve_copy(struct cr_sim_node *node, uint32_t peer, const struct cr_ref *ref)
{
    static struct cr_message message;
    static struct cr_vertex own, copy;
    for (uint32_t i = 0; i < node->disk.count; i++) {
        const struct cr_sim_disk_record *record = &node->disk.records[node->disk.count - 1 - i];
        if (record->kind != CR_RECORD_VERTEX || record->body->author != node->self) continue;
        if (record->body->round != ref->round) continue;
        cr_sim_body_decode(record->body, &own);
        for (uint32_t salt = 1; salt <= COPIES_MAX; salt++) {
            struct cr_frame *frame = forge_rival(node, &own, salt);
            CR_ASSERT(cr_message_decode(frame->bytes, frame->bytes_count, &message) == CR_OK);
            CR_ASSERT(cr_vertex_decode(message.vertex, message.vertex_bytes, &copy) == CR_OK);
            if (cr_hash_equal(&copy.digest, &ref->digest)) {
                send(node, peer, frame);
                return;
            }
            cr_frame_give(frame);
        }
        return;
    }
}

void cr_sim_byz_answer(struct cr_sim_node *node, uint32_t peer, const struct cr_message *fetch)
{
    if (lie_to(node, CR_FAULT_MUTE, peer) != NULL) return;
    const struct cr_plan_entry *withhold = lie_to(node, CR_FAULT_WITHHOLD, peer);
    if (withhold != NULL && withhold->value == 1) return;
    const struct cr_plan_entry *foreign = lie_to(node, CR_FAULT_FOREIGN, peer);
    const bool grafts = foreign != NULL && foreign->value == CR_CHAIN_GRAFTED;
    for (uint32_t i = 0; i < fetch->refs_count; i++) {
        cr_adversary_serve(node, peer, &fetch->refs[i]);
        if (fetch->refs[i].author == node->self) serve_copy(node, peer, &fetch->refs[i]);
        struct cr_frame *parent = grafts ? cr_forge_foreign_parent(node, &fetch->refs[i]) : NULL;
        if (parent != NULL) send(node, peer, parent);
    }
}
