/* SPDX-License-Identifier: Apache-2.0 */
#include "core/bar/bar.h"

#include <string.h>

#include "base/cover.h"

enum stage { UNSAID = 0, UNWRITTEN, WRITING, SAID };

/* Bracha's broadcast, of a member's list or of one vertex of the author. */
struct broadcast {
    uint32_t sender, round; /* round 0: of a list, or unused */
    enum stage stages[CR_BAR_STEPS];
    struct cr_hash own[CR_BAR_STEPS];
    struct cr_hash *heard; /* [validators_count][CR_BAR_STEPS]; zeros: nothing */
    struct cr_hash result; /* for which a quorum is ready; zeros: none yet */
    uint32_t told;         /* entries of the result that cr_bar_take_listed has returned */
    /* Of a list. NULL: this node does not have it. */
    const uint8_t *echoed, *ready; /* the lists with the hashes in `own` */
    uint8_t *room;                 /* for `ready`, if it is not `echoed` */
    struct cr_authors served;      /* peers that were sent `echoed` since the last repeat */
};

struct cr_bar {
    struct cr_bar_config config;
    struct cr_committee committee;
    struct cr_bar_record record;
    uint32_t low, high;
    bool has_list, is_writing, is_durable, has_news;
    struct cr_ref firsts[CR_BAR_ROUNDS]; /* for our list, by round */
    uint32_t broadcasts_count;
    struct broadcast *broadcasts; /* in the order of core/bar/record.h */
    uint8_t body[CR_BAR_BYTES_MAX], frame[CR_BAR_BYTES_MAX];
};

struct cr_bar *cr_bar_init(struct cr_arena *arena, const struct cr_bar_config *config)
{
    const uint32_t n = config->committee->validators_count, count = n + CR_BAR_ROUNDS;
    struct cr_bar *bar = cr_arena_take(arena, 1, sizeof *bar);
    struct broadcast *broadcasts = cr_arena_take(arena, count, sizeof *broadcasts);
    struct cr_hash *heard = cr_arena_take(arena, (size_t)count * n * CR_BAR_STEPS, sizeof *heard);
    uint8_t *rooms = cr_arena_take_raw(arena, n, CR_BAR_LIST_BYTES_MAX);
    uint8_t *bytes = cr_arena_take(arena, 1, cr_bar_record_bytes(n));
    if (bar == NULL) return NULL;
    CR_ASSERT(config->author < n);
    bar->committee = *config->committee;
    bar->config = *config;
    bar->config.committee = &bar->committee;
    bar->record = (struct cr_bar_record){.genesis_id = config->genesis_id,
                                         .name = {bar->committee.epoch, config->author, n},
                                         .bytes = bytes};
    bar->broadcasts = broadcasts;
    bar->broadcasts_count = count;
    for (uint32_t i = 0; i < count; i++) {
        broadcasts[i].sender = i < n ? i : config->author;
        broadcasts[i].heard = heard + (size_t)i * n * CR_BAR_STEPS;
        if (i < n) broadcasts[i].room = rooms + (size_t)i * CR_BAR_LIST_BYTES_MAX;
    }
    return bar;
}

const struct cr_bar_record *cr_bar_record(const struct cr_bar *bar)
{
    return &bar->record;
}

void cr_bar_set_rounds(struct cr_bar *bar, uint32_t low, uint32_t high)
{
    CR_ASSERT(high - low <= CR_BAR_ROUNDS);
    bar->low = low;
    bar->high = high;
}

static bool is_member(const struct cr_bar *bar, uint32_t seat)
{
    return seat < bar->committee.validators_count && bar->committee.stake[seat] > 0;
}

static bool sends_list(const struct cr_bar *bar, uint32_t seat)
{
    return is_member(bar, seat) && seat != bar->config.author;
}

static struct broadcast *place_of_round(const struct cr_bar *bar, uint32_t round)
{
    return &bar->broadcasts[bar->committee.validators_count + round % CR_BAR_ROUNDS];
}

/* A round takes the place of an older one, about which this node never speaks again. NULL: a newer
 * round has the place. */
static struct broadcast *find_round(struct cr_bar *bar, uint32_t round)
{
    struct broadcast *b = place_of_round(bar, round);
    if (b->round >= round) return b->round == round ? b : NULL;
    memset(b->heard, 0, sizeof *b->heard * CR_BAR_STEPS * bar->committee.validators_count);
    *b = (struct broadcast){.sender = b->sender, .round = round, .heard = b->heard};
    return b;
}

/* NULL: this node takes no part in it. */
static struct broadcast *find_broadcast(struct cr_bar *bar, uint32_t sender, uint32_t round)
{
    if (round == 0) return sends_list(bar, sender) ? &bar->broadcasts[sender] : NULL;
    return round > bar->low && round < bar->high ? find_round(bar, round) : NULL;
}

/* ---- the rules ---- */

static struct cr_bar_vote own_vote(const struct broadcast *b, enum cr_bar_step step)
{
    return (struct cr_bar_vote){step, b->sender, b->round, b->own[step]};
}

static void say(struct cr_bar *bar, struct broadcast *b, enum cr_bar_step step,
                const struct cr_hash *hash)
{
    if (b->stages[step] != UNSAID) return;
    b->stages[step] = UNWRITTEN;
    b->own[step] = *hash;
    const struct cr_bar_vote vote = own_vote(b, step);
    cr_bar_record_put_vote(&bar->record, (uint32_t)(b - bar->broadcasts), &vote);
    if (cr_hash_equal(&b->own[CR_BAR_ECHO], &b->own[CR_BAR_READY])) b->ready = b->echoed;
    bar->has_news = true;
}

static void echo_list(struct cr_bar *bar, struct broadcast *b, const uint8_t *list)
{
    const struct cr_hash hash = cr_bar_list_hash(list);
    b->echoed = cr_bar_record_put_list(&bar->record, b->sender, list);
    say(bar, b, CR_BAR_ECHO, &hash);
}

static uint64_t stake_for(const struct cr_bar *bar, const struct broadcast *b,
                          enum cr_bar_step step, const struct cr_hash *hash)
{
    uint64_t stake = 0;
    for (uint32_t p = 0; p < bar->committee.validators_count; p++) {
        if (cr_hash_equal(&b->heard[p * CR_BAR_STEPS + step], hash))
            stake += bar->committee.stake[p];
    }
    return stake;
}

/* False: the peer has no vote, or has cast it before. */
static bool count_vote(struct cr_bar *bar, struct broadcast *b, uint32_t peer,
                       enum cr_bar_step step, const struct cr_hash *hash)
{
    const struct cr_committee *committee = &bar->committee;
    if (!is_member(bar, peer) || !cr_hash_is_zero(&b->heard[peer * CR_BAR_STEPS + step]))
        return false;
    b->heard[peer * CR_BAR_STEPS + step] = *hash;
    const uint64_t stake = stake_for(bar, b, step, hash);
    if (step == CR_BAR_ECHO) {
        if (b->round > 0 && peer == b->sender) say(bar, b, CR_BAR_ECHO, hash);
        if (stake >= committee->quorum) say(bar, b, CR_BAR_READY, hash);
        return true;
    }
    if (stake > committee->faulty) {
        if (b->stages[CR_BAR_READY] == UNSAID) CR_COVER(ready_by_others);
        say(bar, b, CR_BAR_READY, hash);
    }
    if (stake >= committee->quorum && cr_hash_is_zero(&b->result)) {
        b->result = *hash;
        bar->has_news = true;
    }
    return true;
}

/* ---- sending ---- */

static void send(struct cr_bar *bar, const struct cr_authors *to, struct cr_bar_message message)
{
    message.epoch = bar->committee.epoch;
    message.author = bar->config.author;
    bar->config.send(bar->config.context, to, bar->frame,
                     cr_bar_message_encode(&message, bar->frame));
}

static void send_list(struct cr_bar *bar, const struct cr_authors *to, const struct broadcast *b)
{
    send(bar, to,
         (struct cr_bar_message){.kind = CR_BAR_LIST,
                                 .sender = b->sender,
                                 .body = b->echoed,
                                 .body_bytes = cr_bar_list_bytes(b->echoed)});
}

static void send_votes(struct cr_bar *bar, const struct cr_authors *to, enum stage stage)
{
    size_t count = 0;
    for (uint32_t i = 0; i < bar->broadcasts_count; i++) {
        for (enum cr_bar_step step = CR_BAR_ECHO; step <= CR_BAR_READY; step++) {
            if (bar->broadcasts[i].stages[step] != stage) continue;
            const struct cr_bar_vote vote = own_vote(&bar->broadcasts[i], step);
            cr_bar_vote_store(bar->body, count++, &vote);
        }
    }
    if (count == 0) return;
    send(bar, to,
         (struct cr_bar_message){
             .kind = CR_BAR_VOTES, .body = bar->body, .body_bytes = count * CR_BAR_VOTE_BYTES});
}

static void send_proof_and_list(struct cr_bar *bar, const struct cr_authors *to,
                                enum cr_bar_kind kind)
{
    struct cr_bar_message proof = {.kind = kind};
    proof.body = cr_bar_record_get_proof(&bar->record, &proof.body_bytes);
    CR_ASSERT(proof.body != NULL);
    send(bar, to, proof);
    if (sends_list(bar, bar->config.self)) send_list(bar, to, &bar->broadcasts[bar->config.self]);
}

void cr_bar_repeat(struct cr_bar *bar, const struct cr_authors *to, enum cr_bar_kind proof)
{
    if (!bar->is_durable) return;
    send_proof_and_list(bar, to, proof);
    send_votes(bar, to, SAID);
    for (uint32_t i = 0; i < bar->committee.validators_count; i++)
        bar->broadcasts[i].served = cr_authors_without(bar->broadcasts[i].served, to);
}

/* ---- receiving ---- */

/* A peer that is ready for a list without having echoed it does not have it. */
static void serve_list(struct cr_bar *bar, struct broadcast *b, uint32_t peer,
                       const struct cr_hash *hash)
{
    struct cr_authors to = {0};
    if (b->echoed == NULL || b->stages[CR_BAR_ECHO] != SAID) return;
    if (!cr_hash_equal(&b->own[CR_BAR_ECHO], hash) || cr_authors_has(&b->served, peer)) return;
    if (is_member(bar, peer) && cr_hash_equal(&b->heard[peer * CR_BAR_STEPS + CR_BAR_ECHO], hash))
        return;
    cr_authors_add(&b->served, peer);
    cr_authors_add(&to, peer);
    send_list(bar, &to, b);
}

static bool receive_list(struct cr_bar *bar, uint32_t peer, const struct cr_bar_message *message)
{
    struct broadcast *b = find_broadcast(bar, message->sender, 0);
    if (b == NULL) return false;
    const bool is_first = peer == b->sender && b->stages[CR_BAR_ECHO] == UNSAID;
    if (is_first) echo_list(bar, b, message->body);
    if (b->ready != NULL || b->stages[CR_BAR_READY] == UNSAID) return is_first;
    const struct cr_hash hash = cr_bar_list_hash(message->body);
    if (!cr_hash_equal(&hash, &b->own[CR_BAR_READY])) return is_first;
    CR_COVER(list_from_an_echoer);
    b->ready = memcpy(b->room, message->body, message->body_bytes);
    bar->has_news = true;
    return true;
}

bool cr_bar_receive(struct cr_bar *bar, uint32_t peer, const struct cr_bar_message *message)
{
    bool is_new = false;
    if (message->kind == CR_BAR_LIST) return receive_list(bar, peer, message);
    CR_ASSERT(message->kind == CR_BAR_VOTES);
    for (size_t i = 0; i < message->body_bytes / CR_BAR_VOTE_BYTES; i++) {
        const struct cr_bar_vote vote = cr_bar_vote_load(message->body, i);
        struct broadcast *b = find_broadcast(bar, vote.sender, vote.round);
        if (b == NULL) continue;
        is_new |= count_vote(bar, b, peer, vote.step, &vote.hash);
        if (vote.step == CR_BAR_READY) serve_list(bar, b, peer, &vote.hash);
    }
    return is_new;
}

/* ---- our list ---- */

bool cr_bar_has_list(const struct cr_bar *bar)
{
    return bar->has_list;
}

void cr_bar_add_to_list(struct cr_bar *bar, uint32_t round, const struct cr_hash *digest)
{
    struct cr_ref *first = &bar->firsts[round % CR_BAR_ROUNDS];
    if (bar->config.self == bar->config.author) {
        struct broadcast *b = find_broadcast(bar, bar->config.author, round);
        if (b != NULL) say(bar, b, CR_BAR_ECHO, digest);
    } else if (first->round < round) {
        CR_ASSERT(!bar->has_list);
        *first = (struct cr_ref){round, bar->config.author, *digest};
    }
}

void cr_bar_end_list(struct cr_bar *bar)
{
    uint8_t *list = bar->body;
    uint32_t last = 0;
    bar->has_list = true;
    if (!sends_list(bar, bar->config.self)) return;
    for (uint32_t i = 0; i < CR_BAR_ROUNDS; i++)
        last = cr_max32(last, bar->firsts[i].round);
    cr_store_le(list, 0, 2);
    for (uint32_t round = last < CR_BAR_ROUNDS ? 1 : last - CR_BAR_ROUNDS + 2; round <= last;
         round++) {
        const struct cr_ref *first = &bar->firsts[round % CR_BAR_ROUNDS];
        if (first->round == round) cr_bar_list_append(list, round, &first->digest);
    }
    CR_ASSERT(bar->broadcasts[bar->config.self].stages[CR_BAR_ECHO] == UNSAID);
    echo_list(bar, &bar->broadcasts[bar->config.self], list);
}

/* ---- the disk ---- */

void cr_bar_open(struct cr_bar *bar, const uint8_t *proof, size_t count)
{
    cr_bar_record_put_proof(&bar->record, proof, count);
}

static void advance(struct cr_bar *bar, enum stage from, enum stage to)
{
    for (uint32_t i = 0; i < bar->broadcasts_count; i++) {
        struct broadcast *b = &bar->broadcasts[i];
        for (enum cr_bar_step step = CR_BAR_ECHO; step <= CR_BAR_READY; step++) {
            if (b->stages[step] != from) continue;
            b->stages[step] = to;
            if (to == SAID) (void)count_vote(bar, b, bar->config.self, step, &b->own[step]);
        }
    }
}

bool cr_bar_begin_write(struct cr_bar *bar, size_t *offset, size_t *count)
{
    struct cr_bar_record *record = &bar->record;
    if (!bar->has_list || record->changed_from == record->changed_to) return false;
    CR_ASSERT(!bar->is_writing);
    *offset = record->changed_from;
    *count = record->changed_to - record->changed_from;
    record->changed_from = record->changed_to = 0;
    bar->is_writing = true;
    advance(bar, UNWRITTEN, WRITING);
    return true;
}

void cr_bar_end_write(struct cr_bar *bar)
{
    if (!bar->is_writing) return;
    if (!bar->is_durable) send_proof_and_list(bar, NULL, CR_BAR_PROOF);
    bar->is_writing = false;
    bar->is_durable = bar->has_news = true;
    send_votes(bar, NULL, WRITING);
    advance(bar, WRITING, SAID);
}

bool cr_bar_is_durable(const struct cr_bar *bar)
{
    return bar->is_durable;
}

static void load_vote(struct cr_bar *bar, uint32_t place, enum cr_bar_step step)
{
    struct cr_bar_vote vote;
    struct broadcast *b = &bar->broadcasts[place];
    if (!cr_bar_record_get_vote(&bar->record, place, step, &vote)) return;
    if (place >= bar->committee.validators_count) {
        if (vote.round == 0 || b != find_round(bar, vote.round)) return;
    } else if (step == CR_BAR_ECHO) {
        b->echoed = cr_bar_record_get_list(&bar->record, place, &vote.hash);
        if (b->echoed == NULL) return; /* the write was torn, so the echo was never sent */
    }
    b->stages[step] = WRITING;
    b->own[step] = vote.hash;
    if (cr_hash_equal(&b->own[CR_BAR_ECHO], &b->own[CR_BAR_READY])) b->ready = b->echoed;
}

/* The author may have signed a vertex after the last write, so it makes its list anew. */
bool cr_bar_load(struct cr_bar *bar)
{
    const uint32_t self = bar->config.self;
    size_t count;
    if (cr_bar_record_get_proof(&bar->record, &count) == NULL) return false;
    for (uint32_t i = 0; i < bar->broadcasts_count; i++) {
        load_vote(bar, i, CR_BAR_ECHO);
        load_vote(bar, i, CR_BAR_READY);
    }
    advance(bar, WRITING, SAID);
    bar->is_durable = !sends_list(bar, self) || bar->broadcasts[self].echoed != NULL;
    bar->has_list = bar->is_durable && self != bar->config.author;
    CR_COVER(bar_loaded);
    return true;
}

/* ---- results ---- */

/* With more than F faulty, this node can be ready for another list than the one that counts. */
static const uint8_t *counted_list(const struct broadcast *b)
{
    return cr_hash_equal(&b->result, &b->own[CR_BAR_READY]) ? b->ready : NULL;
}

bool cr_bar_is_listed(const struct cr_bar *bar, uint32_t round, const struct cr_hash *digest)
{
    const struct broadcast *single = place_of_round(bar, round);
    if (!bar->is_durable || cr_hash_is_zero(digest)) return false;
    if (single->round == round && cr_hash_equal(&single->result, digest)) return true;
    for (uint32_t i = 0; i < bar->committee.validators_count; i++) {
        const uint8_t *list = counted_list(&bar->broadcasts[i]);
        if (list != NULL && cr_bar_list_has(list, round, digest)) return true;
    }
    return false;
}

uint32_t cr_bar_take_listed(struct cr_bar *bar, struct cr_ref *out, uint32_t count_max)
{
    uint32_t count = 0;
    if (!bar->is_durable || !bar->has_news) return 0;
    for (struct broadcast *b = bar->broadcasts; b < bar->broadcasts + bar->broadcasts_count; b++) {
        const uint8_t *list = counted_list(b);
        const bool is_single = b->round > 0 && !cr_hash_is_zero(&b->result);
        for (; b->told < (list != NULL ? cr_bar_list_count(list) : is_single); b->told++) {
            if (count == count_max) return count;
            struct cr_ref *ref = &out[count++];
            *ref = (struct cr_ref){b->round, bar->config.author, b->result};
            if (list != NULL) ref->round = cr_bar_list_entry(list, b->told, &ref->digest);
        }
    }
    bar->has_news = false;
    return count;
}
