/* SPDX-License-Identifier: Apache-2.0 */
#include "node/receipts/cosigning.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "node/node_internal.h"
#include "node/receipts/collector.h"
#include "node/receipts/cosigner.h"
#include "node/receipts/key_exchange.h"
#include "os/clock.h"
#include "os/thread.h"
#include "os/wake.h"
#include "wire/features.h"

enum {
    PACE_US = 40 * 1000,          /* between two collections of a kind, at least */
    PACE_SEAT_US = 4 * 1000,      /* the same, for each seat */
    UNASKED_SEAT_US = 250 * 1000, /* the same, if no client waits */
    RESEND_US = 1000 * 1000,
    GIVE_UP_US = 10 * 1000 * 1000, /* peers may no longer have that commit */
    STATES_KEPT = 8,
    KEYS_AGAIN_US = 10 * 60 * 1000 * 1000, /* between two comparisons of keys with all peers */
    KEYS_SOON_US = 5 * 1000 * 1000,        /* the same, until those of a quorum were compared */
    /* For each peer: four by the flags OF_STATE and ANSWER, then a request for keys and an answer.
     * A newer frame replaces an older. */
    KEYS_SLOT = 4,
    SLOTS = 6,
};

struct frame {
    size_t count;
    uint8_t bytes[];
};

struct cr_cosigning {
    struct cr_node *node;
    struct cr_cosigned file;
    _Atomic bool lacks_keys;
    _Atomic bool has_output; /* spares the main loop the lock */

    /* ---- of the main loop ---- */
    uint64_t epoch;
    bool signs;
    bool has_missed_signer; /* it was away when the cosigner key was needed */

    /* ---- under the lock. The thread releases it for the disk and for signatures ---- */
    struct cr_thread thread;
    bool has_news, have_cosigners_changed;
    uint32_t seat;                        /* ours, even if we do not sign */
    uint64_t executed, log_size;          /* only the main loop writes these two */
    struct cr_authors up, older, arrived; /* only the main loop writes the first two */
    struct cr_cosigners cosigners;
    struct cr_cosigner *next_cosigner;
    uint64_t awaited; /* the first commit for whose execution a request waits */
    struct frame *inbox[CR_VALIDATORS_MAX][SLOTS], *outbox[CR_VALIDATORS_MAX][SLOTS];
    bool is_log_stale, is_wanted[CR_TREE_KINDS], has_announcement;
    struct cr_summary wanted_state;
    uint64_t began_us[CR_TREE_KINDS], resend_us[CR_TREE_KINDS];
    struct cr_signed_head *log, *states[STATES_KEPT];
    uint32_t states_count;

    /* ---- of the thread ---- */
    struct cr_state_reader *reader;
    struct cr_cosigner *cosigner;
    uint64_t wake_us, due_us[CR_VALIDATORS_MAX][SLOTS];
    struct cr_collector collector;
    struct cr_endorsements endorsements;
    struct cr_key_exchange exchange;
    uint32_t keys_peer; /* that was asked last */
    uint64_t keys_request_us, keys_compared_us;
    uint8_t keys_frame[CR_KEYS_BYTES_MAX];
};

static void wake_thread(struct cr_cosigning *c)
{
    c->has_news = true;
    cr_thread_wake(&c->thread);
}

static void wake_main_loop(struct cr_cosigning *c)
{
    if (!atomic_exchange(&c->has_output, true)) cr_wake(c->node->wake_fd);
}

/* Without memory the frame is lost, and requested again. */
static void put_frame(struct frame *slots[SLOTS], const uint8_t *bytes, size_t count)
{
    struct frame **slot =
        &slots[bytes[1] % KEYS_SLOT + (bytes[0] == CR_KEYS_MESSAGE ? KEYS_SLOT : 0)];
    free(*slot);
    *slot = malloc(sizeof **slot + count);
    if (!*slot) return;
    (*slot)->count = count;
    memcpy((*slot)->bytes, bytes, count);
}

/* ---- the thread ---- */

static bool is_due(struct cr_cosigning *c, uint64_t at_us)
{
    if (at_us <= cr_now_us()) return true;
    c->wake_us = cr_min(c->wake_us, at_us);
    return false;
}

static uint64_t pace_us(const struct cr_cosigning *c)
{
    return cr_max(PACE_US, (uint64_t)c->cosigners.count * PACE_SEAT_US);
}

static void send_frame(struct cr_cosigning *c, uint32_t seat, const uint8_t *bytes, size_t count)
{
    const bool is_own = seat == c->collector.cosigners.self;
    if (count == 0) return;
    put_frame(is_own ? c->inbox[seat] : c->outbox[seat], bytes, count);
    (is_own ? wake_thread : wake_main_loop)(c);
}

/* Zero: not known. */
static struct cr_hash read_effects(struct cr_cosigning *c, uint64_t commit)
{
    static const struct cr_hash none;
    if (cr_state_reader_begin(c->reader) != CR_OK) return none;
    const struct cr_hash effects = cr_history_effects(c->node->history, c->reader, commit);
    return cr_state_reader_end(c->reader) == CR_OK ? effects : none;
}

static void answer_request(struct cr_cosigning *c, uint32_t seat,
                           const struct cr_cosign_message *request, uint64_t commit)
{
    uint8_t answer[CR_COSIGN_BYTES_MAX];
    if (!c->cosigner || c->cosigners.self == CR_VALIDATORS_MAX) return;
    cr_thread_unlock(&c->thread);
    const struct cr_hash effects = read_effects(c, commit);
    const size_t count = cr_cosigner_answer(c->cosigner, request, &effects, answer);
    cr_thread_lock(&c->thread);
    send_frame(c, seat, answer, count);
}

/* Those that wait look again, and repeat what they want. */
static void end_collection(struct cr_cosigning *c, enum cr_tree_kind kind)
{
    c->collector.collections[kind].is_open = c->is_wanted[kind] = false;
    c->has_announcement = true;
    wake_main_loop(c);
}

static void take_answer(struct cr_cosigning *c, uint32_t seat,
                        const struct cr_cosign_message *answer)
{
    const enum cr_tree_kind kind = answer->flags & CR_COSIGN_OF_STATE;
    cr_thread_unlock(&c->thread);
    struct cr_signed_head *head = cr_collector_take(&c->collector, seat, answer);
    if (head && kind == CR_TREE_OF_LOG) cr_cosigned_put_head(&c->file, head);
    cr_thread_lock(&c->thread);
    if (!head) return;
    struct cr_signed_head **place =
        kind == CR_TREE_OF_LOG ? &c->log : &c->states[c->states_count++ % STATES_KEPT];
    free(*place);
    *place = head;
    end_collection(c, kind);
}

static void take_keys_frame(struct cr_cosigning *c, uint32_t seat, const struct frame *frame)
{
    struct cr_keys_message message;
    size_t count = 0;
    CR_ASSERT(cr_keys_message_decode(frame->bytes, frame->count, &message));
    cr_thread_unlock(&c->thread);
    if (!message.is_answer) {
        count = cr_key_exchange_answer(&c->exchange, &message, c->keys_frame);
    } else if (cr_state_reader_begin(c->reader) == CR_OK) {
        cr_key_exchange_take(&c->exchange, seat, &message, cr_state_reader_state(c->reader));
        (void)!cr_state_reader_end(c->reader); /* what it could not read looked absent */
        if (seat == c->keys_peer) c->keys_request_us = 0;
    }
    cr_thread_lock(&c->thread);
    send_frame(c, seat, c->keys_frame, count);
}

/* Peers with an older program have no keys to give. */
static bool has_compared_keys(const struct cr_cosigning *c)
{
    const struct cr_authors compared = cr_authors_or(c->exchange.compared, &c->older);
    uint64_t stake = 0;
    for (uint32_t seat = 0; seat < c->cosigners.count; seat++)
        if (seat == c->seat || cr_authors_has(&compared, seat))
            stake += c->cosigners.seats[seat].stake;
    return stake >= c->cosigners.quorum;
}

/* Asks one peer at a time, because all have about the same keys. */
static void request_keys(struct cr_cosigning *c)
{
    c->lacks_keys = !has_compared_keys(c);
    if (is_due(c, c->keys_compared_us + (c->lacks_keys ? KEYS_SOON_US : KEYS_AGAIN_US))) {
        c->arrived = c->up;
        c->keys_compared_us = cr_now_us();
        c->has_news = true;
    }
    cr_key_exchange_begin(&c->exchange, &c->arrived);
    c->arrived = (struct cr_authors){0};
    const struct cr_authors peers =
        cr_authors_without(cr_authors_and(c->exchange.pending, &c->up), &c->older);
    if (cr_authors_is_empty(&peers) || !is_due(c, c->keys_request_us)) return;
    c->keys_peer = cr_authors_next(&peers, c->keys_peer + 1);
    if (c->keys_peer == CR_VALIDATORS_MAX) c->keys_peer = cr_authors_next(&peers, 0);
    c->keys_request_us = cr_now_us() + RESEND_US;
    c->wake_us = cr_min(c->wake_us, c->keys_request_us);
    send_frame(c, c->keys_peer, c->keys_frame,
               cr_key_exchange_request(&c->exchange, c->keys_peer, c->keys_frame));
}

/* A peer gets twice the pace of a correct one, and no more. */
static void take_frame(struct cr_cosigning *c, uint32_t seat, uint32_t slot)
{
    struct frame *frame = c->inbox[seat][slot];
    struct cr_cosign_message message = {0};
    struct cr_summary summary = {0};
    if (!frame || !is_due(c, c->due_us[seat][slot])) return;
    CR_ASSERT(slot >= KEYS_SLOT || cr_cosign_message_decode(frame->bytes, frame->count, &message));
    if (message.summary &&
        cr_summary_decode(message.summary, CR_SUMMARY_BYTES, &summary) == CR_OK &&
        summary.index > c->executed) {
        c->awaited = cr_min(c->awaited, summary.index);
        return;
    }
    c->inbox[seat][slot] = NULL;
    c->due_us[seat][slot] = cr_now_us() + pace_us(c) / 2;
    if (slot >= KEYS_SLOT)
        take_keys_frame(c, seat, frame);
    else if (message.signature)
        take_answer(c, seat, &message);
    else
        answer_request(c, seat, &message, summary.index);
    free(frame);
}

/* The head is in memory. */
static bool read_newest(struct cr_state_reader *reader, struct cr_summary *out)
{
    struct cr_ledger_head head;
    if (cr_state_reader_begin(reader) != CR_OK) return false;
    const bool has_head = cr_state_reader_head(reader, &head);
    return cr_state_reader_end(reader) == CR_OK && has_head && cr_summary_of(&head, out);
}

static void begin_if_due(struct cr_cosigning *c, enum cr_tree_kind kind)
{
    const bool is_log = kind == CR_TREE_OF_LOG;
    const uint64_t pause_us =
        c->is_wanted[kind] ? pace_us(c) : (uint64_t)c->cosigners.count * UNASKED_SEAT_US;
    struct cr_summary summary = c->wanted_state;
    if (!c->is_wanted[kind] && !(is_log && c->is_log_stale)) return;
    if (!is_due(c, c->began_us[kind] + pause_us)) return;
    if (is_log && !read_newest(c->reader, &summary)) {
        c->awaited = c->executed + 1; /* the first commit of protocol 2 */
        return;
    }
    if (is_log) c->is_log_stale = false;
    cr_collector_begin(&c->collector, kind, &summary);
    c->began_us[kind] = cr_now_us();
    c->resend_us[kind] = 0;
}

static void collect(struct cr_cosigning *c, enum cr_tree_kind kind)
{
    const struct cr_collection *collection = &c->collector.collections[kind];
    uint8_t request[CR_COSIGN_BYTES_MAX];
    if (collection->is_open && is_due(c, c->began_us[kind] + GIVE_UP_US)) {
        end_collection(c, kind);
        c->is_log_stale = true;
    }
    if (!collection->is_open) begin_if_due(c, kind);
    while (collection->is_open && is_due(c, c->resend_us[kind])) {
        for (uint32_t seat = 0; seat < c->cosigners.count; seat++)
            send_frame(c, seat, request, cr_collector_request(&c->collector, kind, seat, request));
        c->resend_us[kind] = cr_now_us() + RESEND_US;
    }
}

static void forget_states(struct cr_cosigning *c)
{
    for (uint32_t i = 0; i < STATES_KEPT; i++) {
        free(c->states[i]);
        c->states[i] = NULL;
    }
}

/* New receipts get the signatures of the new validators. */
static void follow_cosigners(struct cr_cosigning *c)
{
    const struct cr_cosigners cosigners = c->cosigners;
    cr_cosigner_free(c->cosigner);
    c->cosigner = c->next_cosigner;
    c->next_cosigner = NULL;
    c->have_cosigners_changed = false;
    c->is_log_stale = c->is_wanted[CR_TREE_OF_LOG] = true;
    c->arrived = c->up; /* the state may know more of their keys now */
    forget_states(c);
    cr_thread_unlock(&c->thread);
    cr_collector_use(&c->collector, &cosigners);
    cr_thread_lock(&c->thread);
}

static void *work(void *context)
{
    struct cr_cosigning *c = context;
    cr_thread_lock(&c->thread);
    while (!c->thread.stopping) {
        c->has_news = false;
        c->wake_us = c->awaited = UINT64_MAX;
        if (c->have_cosigners_changed) follow_cosigners(c);
        for (uint32_t i = 0; i < c->cosigners.count * SLOTS; i++)
            take_frame(c, i / SLOTS, i % SLOTS);
        for (uint32_t kind = 0; kind < CR_TREE_KINDS && c->cosigners.count > 0; kind++)
            collect(c, kind);
        if (c->cosigners.count > 0) request_keys(c);
        if (!c->has_news && !c->thread.stopping) (void)cr_thread_wait_until(&c->thread, c->wake_us);
    }
    cr_thread_unlock(&c->thread);
    return NULL;
}

/* ---- the main loop ---- */

static bool open_endorsements(struct cr_cosigning *c)
{
    struct cr_kept_key key;
    if (!cr_endorsements_open(&c->endorsements, c->node->epochs)) return false;
    for (uint32_t i = 0; i < CR_VALIDATORS_MAX * CR_KEYS_OF_SEAT; i++) {
        key.seat = key.source = i / CR_KEYS_OF_SEAT;
        if (cr_cosigned_get_key(&c->file, key.seat, i % CR_KEYS_OF_SEAT, &key.endorsement))
            (void)cr_endorsements_add(&c->endorsements, &key); /* or else at the next start */
    }
    return true;
}

struct cr_cosigning *cr_cosigning_start(struct cr_node *node)
{
    char path[CR_PATH_BYTES_MAX + 32];
    struct cr_cosigning *c = calloc(1, sizeof *c);
    if (!c) return NULL;
    (void)snprintf(path, sizeof path, "%s/cosigned", node->config->data);
    c->node = node;
    c->file = (struct cr_cosigned){
        &cr_files_system, cr_files_open(&cr_files_system, CR_NO_FOLDER, path, O_RDWR | O_CREAT),
        node->genesis->id};
    if (c->file.fd < 0) {
        cr_report(CR_LOG_LEVEL_WARN, "store", "cosigned-not-kept",
                  "text=\"cannot open the file 'cosigned' in the data folder: %s\"",
                  strerror(errno));
    }
    c->log = cr_cosigned_get_head(&c->file);
    c->collector.genesis = c->exchange.genesis = node->genesis;
    c->collector.endorsements = c->exchange.keys = &c->endorsements;
    cr_thread_init(&c->thread);
    if (open_endorsements(c) && cr_state_reader_open(node->db, &c->reader) == CR_OK &&
        cr_thread_start(&c->thread, "cr-cosign", work, c))
        return c;
    cr_cosigning_stop(c);
    return NULL;
}

void cr_cosigning_stop(struct cr_cosigning *c)
{
    if (!c) return;
    cr_thread_stop(&c->thread);
    cr_thread_deinit(&c->thread);
    for (uint32_t i = 0; i < CR_VALIDATORS_MAX * SLOTS; i++) {
        free(c->inbox[i / SLOTS][i % SLOTS]);
        free(c->outbox[i / SLOTS][i % SLOTS]);
    }
    if (c->file.fd >= 0) cr_files_close(c->file.io, c->file.fd);
    cr_state_reader_close(c->reader);
    cr_endorsements_close(&c->endorsements);
    cr_cosigner_free(c->cosigner);
    cr_cosigner_free(c->next_cosigner);
    forget_states(c);
    free(c->log);
    free(c);
}

/* Programs that know only the draft would cut us off for the message. */
static void pass_cosigners(struct cr_cosigning *c)
{
    const struct cr_node *node = c->node;
    const struct cr_committee *committee = &node->view->committee;
    struct cr_cosigners now = {.era = cr_era_start(committee->epoch),
                               .quorum = committee->quorum,
                               .count = committee->validators_count,
                               .self = c->signs ? node->view->self : CR_VALIDATORS_MAX};
    c->has_missed_signer = false;
    if (!cr_protocol_has(committee->protocol, CR_FEATURE_RECEIPTS)) return;
    for (uint32_t i = 0; i < now.count; i++) {
        const struct cr_genesis_validator *validator = &node->validators[i];
        now.seats[i].stake = committee->stake[i];
        now.seats[i].consensus_key =
            cr_hash_of(validator->consensus_key.bytes, CR_MLDSA65_KEY_BYTES);
        memcpy(now.seats[i].name, validator->name, strlen(validator->name));
    }
    c->seat = node->view->self;
    if (c->cosigners.count == 0) c->lacks_keys = true; /* until the thread knows better */
    if (memcmp(&now, &c->cosigners, sizeof now) == 0) return;
    cr_cosigner_free(c->next_cosigner);
    c->next_cosigner =
        c->signs ? cr_cosigner_new(node->genesis, cr_node_name(node), now.era, node->consensus_key)
                 : NULL;
    if (!c->next_cosigner) now.self = CR_VALIDATORS_MAX;
    c->has_missed_signer = !c->next_cosigner && node->consensus_key->is_away;
    c->cosigners = now;
    c->have_cosigners_changed = true;
    wake_thread(c);
}

static void pass_output(struct cr_cosigning *c)
{
    for (uint32_t i = 0; i < c->cosigners.count * SLOTS; i++) {
        struct frame **frame = &c->outbox[i / SLOTS][i % SLOTS];
        const bool is_understood = i % SLOTS < KEYS_SLOT || !cr_authors_has(&c->older, i / SLOTS);
        if (*frame && is_understood && cr_authors_has(&c->up, i / SLOTS))
            cr_node_send_frame(c->node, i / SLOTS, (*frame)->bytes, (*frame)->count);
        free(*frame);
        *frame = NULL;
    }
    if (c->has_announcement) cr_api_announce(c->node->api, CR_NEWS_SIGNED);
    c->has_output = c->has_announcement = false;
}

void cr_cosigning_turn(struct cr_cosigning *c)
{
    const struct cr_host_view *view = c->node->view;
    const struct cr_ledger_head *head = cr_executor_head(c->node->executor);
    const struct cr_authors arrived = cr_authors_without(view->up, &c->up);
    const bool signs = c->node->member && !view->halted && !view->twin;
    const bool may_retry = signs && c->has_missed_signer && !c->node->consensus_key->is_away;
    const bool has_changed = c->epoch != view->committee.epoch || c->signs != signs || may_retry;
    const bool has_arrival = !cr_authors_is_empty(&arrived);
    c->epoch = view->committee.epoch;
    c->signs = signs;
    const bool has_same_peers = memcmp(&c->up, &view->up, sizeof c->up) == 0;
    if (!has_changed && has_same_peers && !c->has_output && head->index == c->executed) return;

    cr_thread_lock(&c->thread);
    c->up = view->up;
    c->older = view->older;
    c->arrived = cr_authors_or(c->arrived, &arrived);
    if (has_changed) pass_cosigners(c);
    if (c->has_output) pass_output(c);
    const bool has_grown = head->log.size != c->log_size;
    if (has_arrival || (has_grown && !c->is_log_stale) || head->index >= c->awaited) wake_thread(c);
    if (has_arrival) { /* it may complete a quorum, and we may need its key */
        memset(c->resend_us, 0, sizeof c->resend_us);
        c->is_wanted[CR_TREE_OF_LOG] = true;
    }
    c->is_log_stale |= has_grown || has_arrival;
    c->executed = head->index;
    c->log_size = head->log.size;
    cr_thread_unlock(&c->thread);
}

void cr_cosigning_take(struct cr_cosigning *c, uint32_t peer, const uint8_t *frame, size_t count)
{
    cr_thread_lock(&c->thread);
    put_frame(c->inbox[peer], frame, count);
    wake_thread(c);
    cr_thread_unlock(&c->thread);
}

/* ---- any thread ---- */

struct cr_signed_head *cr_cosigning_find(struct cr_cosigning *c, enum cr_tree_kind kind,
                                         uint64_t commit)
{
    cr_thread_lock(&c->thread);
    const struct cr_signed_head *head = kind == CR_TREE_OF_LOG ? c->log : NULL;
    for (uint32_t i = 0; kind == CR_TREE_OF_STATE && i < STATES_KEPT; i++)
        if (c->states[i] && c->states[i]->summary.index == commit) head = c->states[i];
    /* One from the file may be ahead of the state, or of a branch that a recovery has abandoned. */
    const bool is_ours =
        head && head->era == c->cosigners.era && head->summary.index <= c->executed;
    struct cr_signed_head *copy = is_ours ? malloc(sizeof *head + head->count) : NULL;
    if (copy) memcpy(copy, head, sizeof *head + head->count);
    cr_thread_unlock(&c->thread);
    return copy;
}

bool cr_cosigning_want(struct cr_cosigning *c, enum cr_tree_kind kind,
                       const struct cr_summary *summary)
{
    cr_thread_lock(&c->thread);
    if (!c->is_wanted[kind]) {
        c->is_wanted[kind] = true;
        if (summary) c->wanted_state = *summary;
        wake_thread(c);
    }
    const bool is_next = !summary || c->wanted_state.index == summary->index;
    cr_thread_unlock(&c->thread);
    return is_next;
}

bool cr_cosigning_lacks_keys(const struct cr_cosigning *c)
{
    return c->lacks_keys;
}

void cr_cosigning_sizes(struct cr_cosigning *c, uint64_t *size, uint64_t *signed_size)
{
    cr_thread_lock(&c->thread);
    *size = c->log_size;
    *signed_size = c->log ? c->log->summary.log_size : 0;
    cr_thread_unlock(&c->thread);
}
