/* SPDX-License-Identifier: Apache-2.0 */
#include "host/state_sync.h"

#include "wire/features.h"

enum {
    REQUESTS_MAX = 4 * CR_STATE_SYNC_WINDOW,
    PATHS_MAX = 512, /* in a request */
    /* With one subtree at a time, the stack grows by at most this much. */
    RESERVE = (UINT8_MAX + 1) * CR_SUBTREE_PARTS,
    CHOICE_US = 500 * 1000,       /* from the first offer on, for those of other peers */
    OFFER_US = 2 * 1000 * 1000,   /* between two requests for the offer of a peer */
    TIMEOUT_US = 4 * 1000 * 1000, /* for a proof; doubles each time that a peer misses it */
    TIMEOUT_DOUBLINGS_MAX = 4,
    /* While another peer has nothing to do, a request waits for this many of its answer times. */
    STRAGGLER_FACTOR = 8,
    STRAGGLER_US_MIN = 100 * 1000,
};

struct provider {
    bool up, refused;
    struct cr_ledger_head offer; /* its newest snapshot; index 0: none */
    uint64_t missing;            /* it has said that it has no snapshot of this commit */
    bool stepped;                /* its proof has come as far as `proven` */
    bool asks_trusted;           /* the next request is for the table of the trusted epoch */
    struct cr_proven_epoch *proven;
    uint32_t proof_id;  /* of the open request for a step; 0: none */
    uint64_t proof_us;  /* when the next one is due */
    uint32_t requests;  /* open ones for subtrees */
    uint64_t since_us;  /* since when an answer is due */
    uint64_t due_us;    /* its timeout */
    uint64_t answer_us; /* what its last answer took; 0: none has come */
    uint32_t timeouts;  /* of proofs */
};

struct request {
    uint32_t id; /* 0: free */
    uint32_t peer, count;
    struct cr_subtree_ref subtrees[PATHS_MAX];
};

struct cr_state_sync {
    struct cr_state_sync_config config;
    struct cr_state_sync_view view;
    struct provider *providers;      /* by seat */
    struct cr_proven_epoch *trusted; /* number 0: no peer has shown it */
    uint64_t proven_max;             /* the newest epoch that any peer has proven */
    uint64_t chosen_us, stay_us;     /* the target stays that long, if any peer serves it */
    uint64_t answered_us; /* of the first answer to a request for a step; 0: none has come */
    uint32_t last_id;
    uint32_t requested; /* subtrees in open requests */
    struct request requests[REQUESTS_MAX];
    /* Subtrees that differ. Depth first, so that their number does not grow with the state. */
    struct cr_subtree_ref *stack;
    uint32_t stack_count;
    struct cr_subtree subtree; /* scratch */
};

struct cr_state_sync *cr_state_sync_init(struct cr_arena *arena,
                                         const struct cr_state_sync_config *config)
{
    const uint32_t count = (uint32_t)cr_max(config->peers_count, config->own->count);
    struct cr_state_sync *s = cr_arena_take(arena, 1, sizeof *s);
    struct provider *providers = cr_arena_take(arena, count, sizeof *providers);
    struct cr_proven_epoch *proven = cr_arena_take_raw(arena, count + 1, sizeof *proven);
    struct cr_subtree_ref *stack =
        cr_arena_take_raw(arena, (size_t)config->subtrees_max + RESERVE, sizeof *stack);
    if (!s) return NULL;
    s->config = *config;
    s->config.peers_count = count;
    s->providers = providers;
    s->stack = stack;
    s->trusted = &proven[count];
    s->trusted->number = 0;
    for (uint32_t peer = 0; peer < count; peer++)
        providers[peer].proven = &proven[peer];
    return s;
}

const struct cr_state_sync_view *cr_state_sync_view(const struct cr_state_sync *s)
{
    return &s->view;
}

/* ---- subtrees that differ ---- */

static void push(struct cr_state_sync *s, const struct cr_subtree_ref *subtree)
{
    CR_ASSERT(s->stack_count < s->config.subtrees_max + RESERVE);
    s->stack[s->stack_count++] = *subtree;
}

static void compare(struct cr_state_sync *s, const struct cr_subtree_ref *theirs)
{
    static const struct cr_subtree empty;
    const struct cr_hash ours = s->config.digest(s->config.context, &theirs->path);
    if (cr_hash_equal(&ours, &theirs->digest)) return;
    struct cr_subtree_ref wanted = *theirs;
    wanted.path.divide = !cr_hash_is_zero(&ours);
    if (cr_hash_is_zero(&theirs->digest))
        s->config.replace(s->config.context, &theirs->path, &empty);
    else
        push(s, &wanted);
}

/* The subtrees after the first `answered` are requested again. */
static void close_request(struct cr_state_sync *s, struct request *request, uint32_t answered)
{
    for (uint32_t i = request->count; i > answered; i--)
        push(s, &request->subtrees[i - 1]);
    s->requested -= request->count;
    s->providers[request->peer].requests--;
    request->id = 0;
}

/* The peer gets no requests for subtrees until it makes a new offer. */
static void drop_provider(struct cr_state_sync *s, uint32_t peer, uint64_t proof_us)
{
    struct provider *p = &s->providers[peer];
    if (p->requests > 0) p->answer_us = TIMEOUT_US; /* so it makes no other peer a straggler */
    for (uint32_t i = 0; i < REQUESTS_MAX; i++)
        if (s->requests[i].id != 0 && s->requests[i].peer == peer)
            close_request(s, &s->requests[i], 0);
    p->offer.index = 0;
    p->stepped = p->asks_trusted = false;
    p->proof_id = 0;
    p->proof_us = proof_us;
}

/* The answers of a peer come one after the other, so the time from one to the next counts. */
static void await_answer(struct cr_state_sync *s, uint32_t peer, uint64_t now_us)
{
    struct provider *p = &s->providers[peer];
    p->since_us = now_us;
    p->due_us = now_us + cr_peers_timeout_us(s->config.peers, peer, CR_REQUEST_STATE);
    if (p->requests > 0) cr_peers_asked(s->config.peers, peer, CR_REQUEST_STATE, 0, now_us);
}

static void refuse_provider(struct cr_state_sync *s, uint32_t peer, bool untrusted)
{
    drop_provider(s, peer, 0);
    s->providers[peer].refused = true;
    s->config.refuse(s->config.context, peer, untrusted);
}

void cr_state_sync_on_peer(struct cr_state_sync *s, uint32_t peer, bool up)
{
    s->providers[peer].up = up;
    drop_provider(s, peer, s->providers[peer].proof_us); /* a new connection ends no pause */
}

/* ---- answers ---- */

static const struct cr_proven_epoch *proven_by(const struct cr_state_sync *s,
                                               const struct provider *p)
{
    return p->stepped ? p->proven : s->config.own;
}

/* `step` begins with the certificate that the trusted epoch does not vouch for. */
static void note_dissent(struct cr_state_sync *s, uint32_t peer, struct cr_reader step)
{
    const struct cr_snapshot_checker *checker = &s->config.checker;
    struct cr_epoch_cert cert;
    CR_ASSERT(cr_epoch_cert_read(&step, &cert) == CR_OK); /* it was checked */
    if (cert.epoch.number != checker->trusted.number) {
        s->view.needs_trusted = true;
        return;
    }
    const struct cr_hash origin = cr_epoch_origin(&checker->genesis_id, &cert.epoch);
    if (cr_authors_is_empty(&s->view.dissenters)) s->view.other_origin = origin;
    if (cr_hash_equal(&origin, &s->view.other_origin)) cr_authors_add(&s->view.dissenters, peer);
}

/* Retired keys can forge an epoch before the trusted one, but not the votes of its validators. */
static bool is_vouched_for(struct cr_state_sync *s, uint32_t peer, struct cr_reader step,
                           uint64_t now_us)
{
    struct provider *p = &s->providers[peer];
    const bool has_table = s->trusted->number > 0, may_ask = !has_table && !p->asks_trusted;
    if (p->proven->number >= s->config.checker.trusted.number ||
        (has_table && cr_snapshot_is_vouched_for(&s->config.checker, s->trusted, step)))
        return true;
    s->view.has_unvouched_offer = true;
    drop_provider(s, peer, may_ask ? now_us : p->proof_us);
    p->asks_trusted = may_ask;
    return false;
}

static void on_proof(struct cr_state_sync *s, uint32_t peer, struct cr_reader body, uint64_t now_us)
{
    struct provider *p = &s->providers[peer];
    if (s->answered_us == 0) s->answered_us = now_us;
    if (body.count == 0) {
        drop_provider(s, peer, now_us + OFFER_US);
        return;
    }
    const struct cr_reader whole = body;
    const enum cr_proof_step step =
        cr_snapshot_proof_check(&s->config.checker, proven_by(s, p), &body, p->proven, &p->offer);
    p->proof_id = 0;
    p->stepped = step == CR_PROOF_GOES_ON;
    p->proof_us = p->stepped ? now_us : now_us + OFFER_US;
    if (step == CR_PROOF_UNTRUSTED) note_dissent(s, peer, whole);
    if (step >= CR_PROOF_FORGED) {
        refuse_provider(s, peer, step == CR_PROOF_UNTRUSTED);
        return;
    }
    if (s->view.target.index == 0 && p->proven->number > s->proven_max) {
        s->proven_max = p->proven->number;
        s->view.progress_us = now_us;
    }
    if (p->proven->number == s->config.checker.trusted.number) *s->trusted = *p->proven;
    /* An older program sends another step than the one that was asked for. */
    if (p->stepped && p->asks_trusted)
        drop_provider(s, peer, s->trusted->number > 0 ? now_us : now_us + OFFER_US);
    if (step == CR_PROOF_GOES_ON) return;
    /* It may be of an abandoned branch, whose results would outlast a later choice. */
    if (p->proven->number < cr_era_start(s->config.checker.trusted.number)) {
        drop_provider(s, peer, p->proof_us);
        return;
    }
    if (!cr_protocol_is_known(p->proven->protocol, s->config.newest_protocol)) {
        /* Retired keys can forge an epoch before the trusted one. */
        if (p->proven->number >= s->config.checker.trusted.number)
            s->view.unknown_protocol = p->proven->protocol;
        drop_provider(s, peer, p->proof_us);
        return;
    }
    if (!is_vouched_for(s, peer, whole, now_us)) return;
    if (s->view.offered_us == 0) s->view.offered_us = now_us;
    /* It has the snapshot but could not read it. Its next offer counts again. */
    if (p->offer.index == p->missing) p->offer.index = p->missing = 0;
}

static bool take_subtree(struct cr_state_sync *s, const struct cr_subtree_ref *wanted,
                         struct cr_reader *body)
{
    const struct cr_subtree *subtree = &s->subtree;
    if (!cr_subtree_read(body, wanted, &s->subtree)) return false;
    if (subtree->parts_count == 0) s->config.replace(s->config.context, &wanted->path, subtree);
    for (uint32_t i = 0; i < subtree->parts_count; i++)
        compare(s, &subtree->parts[i]);
    s->view.entries += subtree->entries_count;
    return true;
}

static void on_subtrees(struct cr_state_sync *s, struct request *request, struct cr_reader body,
                        uint64_t now_us)
{
    const uint32_t peer = request->peer;
    struct provider *p = &s->providers[peer];
    uint32_t answered = 0;
    bool good = true;
    if (body.count == 0) {
        p->missing = s->view.target.index;
        drop_provider(s, peer, now_us);
        return;
    }
    while (good && body.position < body.count) {
        good = answered < request->count && take_subtree(s, &request->subtrees[answered], &body);
        answered += good;
    }
    /* Only a full frame is a reason to leave subtrees out. */
    good = good && (answered == request->count || body.count > CR_FRAME_BYTES_MAX / 2);
    close_request(s, request, answered);
    if (!good) {
        refuse_provider(s, peer, false);
        return;
    }
    p->answer_us = now_us - p->since_us + 1;
    s->view.progress_us = now_us;
    await_answer(s, peer, now_us);
    s->view.bytes += body.count;
}

/* An answer to a request that was given up counts only for the breaker and the timeout. */
void cr_state_sync_on_answer(struct cr_state_sync *s, uint32_t peer,
                             const struct cr_state_message *answer, uint64_t now_us)
{
    if (answer->id == 0) return;
    if (answer->what == CR_STATE_SUBTREES) {
        cr_peers_ended(s->config.peers, peer, CR_REQUEST_STATE, 0,
                       answer->body.count > 0 ? CR_REQUEST_ANSWERED : CR_REQUEST_REFUSED, now_us);
    }
    if (answer->id == s->providers[peer].proof_id) on_proof(s, peer, answer->body, now_us);
    for (uint32_t i = 0; i < REQUESTS_MAX; i++) {
        struct request *request = &s->requests[i];
        if (request->id == answer->id && request->peer == peer)
            on_subtrees(s, request, answer->body, now_us);
    }
}

/* ---- the choice of a snapshot ---- */

/* A peer with a newer snapshot probably has this one, too. */
static bool may_have(const struct provider *p, uint64_t commit)
{
    return commit > 0 && p->offer.index >= commit && p->missing != commit;
}

static uint64_t weight_of(const struct cr_state_sync *s, uint64_t commit, bool newest_only)
{
    uint64_t weight = 0;
    for (uint32_t peer = 0; peer < s->config.peers_count; peer++) {
        const struct provider *p = &s->providers[peer];
        const struct cr_proven_epoch *own = s->config.own;
        if (!may_have(p, commit) || (newest_only && p->offer.index != commit)) continue;
        weight += 1 + (peer < own->count ? own->validators[peer].stake : 0); /* observers serve */
    }
    return weight;
}

static bool awaits_offers(const struct cr_state_sync *s, uint64_t now_us)
{
    if (s->view.target.index > 0 || now_us >= s->view.offered_us + CHOICE_US) return false;
    for (uint32_t peer = 0; peer < s->config.peers_count; peer++)
        if (s->providers[peer].proof_id != 0) return true;
    return false;
}

/* Follows the most stake, so that faulty peers cannot hold the node on a snapshot that only they
 * serve. What was fetched for an earlier choice mostly does not differ from the next one. */
static void choose_snapshot(struct cr_state_sync *s, uint64_t now_us)
{
    const struct cr_ledger_head *best = NULL;
    uint64_t most = weight_of(s, s->view.target.index, false);
    const bool is_served = most > 0;
    if (is_served && now_us < s->chosen_us + s->stay_us) return;
    for (uint32_t peer = 0; peer < s->config.peers_count; peer++) {
        const struct cr_ledger_head *offer = &s->providers[peer].offer;
        if (offer->index < s->config.commit_min || offer->index == s->view.target.index) continue;
        const uint64_t weight = weight_of(s, offer->index, true);
        if (weight < most || (weight == most && (!best || offer->index <= best->index))) continue;
        best = offer;
        most = weight;
    }
    if (!best) return;
    /* A change can undo all work, and one peer may outweigh the others by the old stakes. */
    if (is_served) s->stay_us = 2 * s->stay_us + CHOICE_US;
    s->chosen_us = now_us;
    for (uint32_t i = 0; i < REQUESTS_MAX; i++)
        if (s->requests[i].id != 0) close_request(s, &s->requests[i], s->requests[i].count);
    s->stack_count = 0;
    s->view.target = *best;
    compare(s, &(struct cr_subtree_ref){.digest = best->state_root});
}

/* ---- requests ---- */

static uint64_t proof_timeout_us(const struct provider *p)
{
    return (uint64_t)TIMEOUT_US << cr_min(p->timeouts, TIMEOUT_DOUBLINGS_MAX);
}

static uint32_t begin_request(struct cr_state_sync *s, enum cr_state_what what, uint64_t number,
                              struct cr_writer *frame)
{
    s->last_id = s->last_id % UINT32_MAX + 1;
    cr_state_message_begin(
        frame, &(struct cr_state_message){
                   .type = CR_STATE_GET, .what = what, .id = s->last_id, .number = number});
    return s->last_id;
}

/* Whether the first round of offers has had no snapshot that this node can use. */
static bool needs_new_snapshot(const struct cr_state_sync *s, uint64_t now_us)
{
    return s->view.target.index == 0 && s->answered_us > 0 && now_us >= s->answered_us + OFFER_US;
}

static void request_proof(struct cr_state_sync *s, uint32_t peer, uint64_t now_us)
{
    struct provider *p = &s->providers[peer];
    uint8_t bytes[CR_STATE_HEAD_BYTES + 8 + 1];
    struct cr_writer frame = cr_writer_of(bytes, sizeof bytes);
    if (!p->up || p->refused || now_us < p->proof_us) return;
    /* A proof can be as large as an answer with entries, and a peer that serves needs none. */
    if (may_have(p, s->view.target.index)) return;
    p->timeouts += p->proof_id != 0;
    p->proof_id = begin_request(s, CR_STATE_EPOCH, proven_by(s, p)->number, &frame);
    p->proof_us = now_us + proof_timeout_us(p);
    cr_write_le(&frame, s->config.checker.trusted.number, 8);
    if (p->asks_trusted)
        cr_write_le(&frame, CR_WISH_TRUSTED_STEP, 1);
    else if (!p->stepped && needs_new_snapshot(s, now_us))
        cr_write_le(&frame, CR_WISH_NEW_SNAPSHOT, 1);
    s->config.send(s->config.context, peer, bytes, frame.position);
}

/* Each subtree that is requested may put all its parts on the stack. */
static bool may_request_more(const struct cr_state_sync *s)
{
    return s->stack_count > 0 &&
           (s->requested == 0 ||
            s->stack_count + (s->requested + 1) * CR_SUBTREE_PARTS <= s->config.subtrees_max);
}

static void request_subtrees(struct cr_state_sync *s, uint32_t peer, struct request *request,
                             uint64_t now_us)
{
    struct provider *p = &s->providers[peer];
    uint8_t bytes[CR_STATE_GET_BYTES_MAX];
    struct cr_writer frame = cr_writer_of(bytes, sizeof bytes);
    request->id = begin_request(s, CR_STATE_SUBTREES, s->view.target.index, &frame);
    request->peer = peer;
    request->count = 0;
    while (may_request_more(s) && request->count < PATHS_MAX &&
           frame.position + CR_SUBTREE_PATH_BYTES_MAX <= sizeof bytes) {
        request->subtrees[request->count] = s->stack[--s->stack_count];
        cr_subtree_path_write(&frame, &request->subtrees[request->count++].path);
        s->requested++;
    }
    if (p->requests++ == 0) await_answer(s, peer, now_us);
    s->config.send(s->config.context, peer, bytes, frame.position);
}

static bool is_suspected(const struct cr_state_sync *s, uint32_t peer)
{
    return s->config.peers->items[peer].suspected_us != 0;
}

static bool is_healthy(const struct cr_state_sync *s, uint32_t peer)
{
    return !is_suspected(s, peer) && cr_peers_may_request(s->config.peers, peer, CR_REQUEST_STATE);
}

/* Without one, suspicions and breakers are ignored. */
static bool has_healthy_provider(const struct cr_state_sync *s)
{
    for (uint32_t peer = 0; peer < s->config.peers_count; peer++)
        if (may_have(&s->providers[peer], s->view.target.index) && is_healthy(s, peer)) return true;
    return false;
}

/* The peer with the fewest open requests; of those an untried one, or else the quickest. */
static const struct provider *choose_provider(const struct cr_state_sync *s)
{
    const struct provider *best = NULL;
    const bool has_choice = has_healthy_provider(s);
    for (uint32_t peer = 0; peer < s->config.peers_count; peer++) {
        const struct provider *p = &s->providers[peer];
        if (!may_have(p, s->view.target.index) || p->requests == CR_STATE_SYNC_WINDOW) continue;
        if (has_choice && !is_healthy(s, peer)) continue;
        if (!best || p->requests < best->requests ||
            (p->requests == best->requests && p->answer_us < best->answer_us))
            best = p;
    }
    return best;
}

static void send_requests(struct cr_state_sync *s, uint64_t now_us)
{
    for (uint32_t i = 0; i < REQUESTS_MAX && may_request_more(s); i++) {
        const struct provider *p = choose_provider(s);
        if (p && s->requests[i].id == 0)
            request_subtrees(s, (uint32_t)(p - s->providers), &s->requests[i], now_us);
    }
}

/* Answers grow from a few digests to full frames, and one that is given up is wasted. So a short
 * timeout counts only if another peer has answered meanwhile. */
static bool is_overdue(const struct cr_state_sync *s, const struct provider *p, uint64_t now_us)
{
    return now_us >= p->due_us &&
           (s->view.progress_us > p->since_us || now_us - p->since_us >= TIMEOUT_US);
}

static void drop_stragglers(struct cr_state_sync *s, uint64_t now_us)
{
    const struct provider *idle = choose_provider(s);
    uint64_t patience_us = UINT64_MAX;
    if (idle && idle->requests == 0) {
        patience_us = idle->answer_us == 0
                          ? CHOICE_US
                          : cr_max(STRAGGLER_US_MIN, STRAGGLER_FACTOR * idle->answer_us);
    }
    for (uint32_t peer = 0; peer < s->config.peers_count; peer++) {
        struct provider *p = &s->providers[peer];
        if (p->requests == 0) continue;
        if (now_us - p->since_us >= patience_us || is_overdue(s, p, now_us))
            drop_provider(s, peer, now_us + OFFER_US);
        else if (is_suspected(s, peer) && has_healthy_provider(s))
            drop_provider(s, peer, now_us);
        else /* after a timeout: the next one is longer */
            cr_peers_asked(s->config.peers, peer, CR_REQUEST_STATE, 0, p->since_us);
    }
}

void cr_state_sync_run(struct cr_state_sync *s, uint64_t now_us)
{
    s->view.done = s->view.target.index > 0 && s->stack_count == 0 && s->requested == 0;
    if (s->view.done) return;
    cr_peers_run(s->config.peers, now_us);
    for (uint32_t peer = 0; peer < s->config.peers_count; peer++)
        request_proof(s, peer, now_us);
    if (awaits_offers(s, now_us)) return;
    choose_snapshot(s, now_us);
    send_requests(s, now_us);
    drop_stragglers(s, now_us);
    send_requests(s, now_us); /* what the stragglers had */
}
