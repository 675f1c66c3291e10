/* SPDX-License-Identifier: Apache-2.0 */
/* bars.c: opens, loads and drops bars, and passes the messages of peers on to them. */
#include "base/cover.h"
#include "host/host_internal.h"
#include "ledger/epochs/validators.h"

enum { TO_ALL_US = 2 * 1000 * 1000 };

/* The place of a bar; CR_HOST_BARS_MAX: there is none. */
static uint32_t find(const struct cr_host_bars *bars, uint64_t epoch, uint32_t author)
{
    for (uint32_t i = 0; i < bars->end; i++) {
        const struct cr_host_bar *place = &bars->places[i];
        if (place->state == CR_BAR_FREE) continue;
        if (place->name.epoch == epoch && place->name.author == author) return i;
    }
    return CR_HOST_BARS_MAX;
}

/* NULL: there is none in memory. */
static struct cr_host_bar *find_loaded(const struct cr_host *host, uint64_t epoch, uint32_t author)
{
    const uint32_t i = find(host->bars, epoch, author);
    if (i == CR_HOST_BARS_MAX || host->bars->places[i].state == CR_BAR_ON_DISK) return NULL;
    return &host->bars->places[i];
}

/* With the certificate of the next epoch, all commits of an epoch are confirmed. */
static bool is_over(const struct cr_host *host, uint64_t epoch)
{
    const uint64_t running = host->view.epoch.number;
    if (epoch >= running) return false;
    return running - epoch > CR_CERTIFY_OPEN || host->io.has_cert(host->io.context, epoch + 1);
}

static void free_place(struct cr_host *host, uint32_t i)
{
    struct cr_host_bars *bars = host->bars;
    if (bars->places[i].bar != NULL) (void)host->io.bar_memory(host->io.context, i, 0);
    bars->places[i] = (struct cr_host_bar){0};
    while (bars->end > 0 && bars->places[bars->end - 1].state == CR_BAR_FREE)
        bars->end--;
}

void cr_bars_drop_ended(struct cr_host *host)
{
    for (uint32_t i = 0; i < host->bars->end; i++) {
        const struct cr_host_bar *place = &host->bars->places[i];
        if (place->state != CR_BAR_FREE && is_over(host, place->name.epoch)) free_place(host, i);
    }
}

/* ---- making a bar ---- */

/* Repeats count for the bytes that a peer may cost. */
static void send_frame(void *context, const struct cr_authors *to, const uint8_t *frame,
                       size_t count)
{
    struct cr_host *host = context;
    const uint64_t now_us = cr_host_now_us(host);
    struct cr_authors peers = cr_authors_without(host->view.up, &host->view.older);
    if (to != NULL) peers = cr_authors_and(peers, to);
    for (uint32_t peer = cr_authors_next(&peers, 0); peer < CR_VALIDATORS_MAX;
         peer = cr_authors_next(&peers, peer + 1)) {
        struct cr_budget *budget = &host->view.peers.items[peer].budget;
        if (to != NULL && cr_budget_open_us(budget, CR_COST_BYTES_SENT, now_us) > now_us) continue;
        if (to != NULL) cr_budget_charge(budget, CR_COST_BYTES_SENT, count, now_us);
        host->io.send_bar(host->io.context, peer, frame, count);
    }
}

/* Only thresholds and stakes are right for an epoch that has ended. False: they cannot be read. */
static bool read_committee(const struct cr_host *host, uint64_t epoch, struct cr_committee *out)
{
    const struct cr_log_reader *log = &host->io.log;
    const struct cr_genesis *genesis = host->config.genesis;
    struct cr_entry_committee stakes;
    *out = host->view.committee;
    if (epoch == host->view.epoch.number) return true;
    if (epoch < CR_GENESIS_EPOCH || log->begin(log->context) != CR_OK) return false;
    const bool found = cr_validators_stakes(genesis, log->state(log->context), epoch, &stakes);
    return log->end(log->context) == CR_OK && found &&
           cr_committee_init(out, &genesis->id, epoch, stakes.stake, stakes.count) == CR_OK;
}

/* False: out of memory. */
static bool make_bar(struct cr_host *host, uint32_t i, const struct cr_committee *committee,
                     uint32_t author)
{
    const struct cr_bar_config config = {.committee = committee,
                                         .genesis_id = host->config.genesis->id,
                                         .author = author,
                                         .self = host->view.self,
                                         .context = host,
                                         .send = send_frame};
    struct cr_host_bars *bars = host->bars;
    struct cr_arena arena;
    cr_arena_init_measure(&arena);
    (void)cr_bar_init(&arena, &config);
    void *memory = host->io.bar_memory(host->io.context, i, arena.bytes_used);
    if (memory == NULL) return false;
    cr_arena_init(&arena, memory, arena.bytes_used);
    struct cr_host_bar *place = &bars->places[i];
    *place = (struct cr_host_bar){.state = CR_BAR_PROVEN, .bar = cr_bar_init(&arena, &config)};
    place->name = cr_bar_record(place->bar)->name;
    if (committee->epoch < host->view.epoch.number) cr_bar_list_set_last_rounds(host, place);
    bars->end = cr_max32(bars->end, i + 1);
    bars->is_pending = true;
    return true;
}

/* A free place, or else that of the oldest epoch, if that is before `epoch`. */
static uint32_t choose_place(const struct cr_host_bars *bars, uint64_t epoch)
{
    uint32_t oldest = CR_HOST_BARS_MAX;
    for (uint32_t i = 0; i < CR_HOST_BARS_MAX; i++) {
        if (bars->places[i].state == CR_BAR_FREE) return i;
        if (bars->places[i].name.epoch >= epoch) continue;
        epoch = bars->places[i].name.epoch;
        oldest = i;
    }
    return oldest;
}

static void open_bar(struct cr_host *host, const struct cr_committee *committee, uint32_t author,
                     const uint8_t *proof, size_t count)
{
    const uint32_t i = choose_place(host->bars, committee->epoch);
    if (i == CR_HOST_BARS_MAX) return;
    free_place(host, i);
    if (!make_bar(host, i, committee, author)) return;
    struct cr_host_bar *place = &host->bars->places[i];
    cr_bar_open(place->bar, proof, count);
    if (committee->epoch < host->view.epoch.number) {
        CR_COVER(bar_of_an_ended_epoch);
        return;
    }
    struct cr_core_stats core;
    cr_core_stats(host->view.core, &core);
    cr_bar_list_set_rounds(host, place, core.leader_round, core.gc_round);
}

void cr_bars_on_conflict(struct cr_host *host, const struct cr_host_conflict *conflict)
{
    if (host->io.bar_memory == NULL || conflict->rounds[0] != conflict->rounds[1]) return;
    if (find(host->bars, host->view.epoch.number, conflict->author) != CR_HOST_BARS_MAX) return;
    const size_t count =
        cr_evidence_encode(conflict->vertices[0], conflict->bytes[0], conflict->vertices[1],
                           conflict->bytes[1], host->bars->bytes);
    if (count > 0)
        open_bar(host, &host->view.committee, conflict->author, host->bars->bytes, count);
}

/* ---- the disk ---- */

static enum cr_err read_names(struct cr_host *host)
{
    struct cr_host_bars *bars = host->bars;
    for (uint32_t i = 0; i < CR_HOST_BARS_MAX; i++) {
        uint8_t bytes[CR_BAR_RECORD_NAME_BYTES];
        struct cr_bar_name name;
        if (!host->io.read_bar(host->io.context, i, bytes, sizeof bytes)) return CR_ERR_IO;
        if (!cr_bar_record_name(bytes, &name)) continue;
        bars->places[i] = (struct cr_host_bar){.state = CR_BAR_ON_DISK, .name = name};
        bars->end = i + 1;
    }
    bars->has_read = true;
    return CR_OK;
}

/* A record of another chain or committee, or one whose first write was torn, frees its place. */
static enum cr_err load(struct cr_host *host, uint32_t i)
{
    struct cr_host_bar *place = &host->bars->places[i];
    const struct cr_bar_name name = place->name;
    struct cr_committee committee;
    free_place(host, i);
    if (find(host->bars, name.epoch, name.author) < i) return CR_OK;
    if (!read_committee(host, name.epoch, &committee)) return CR_OK;
    if (committee.validators_count != name.validators_count) return CR_OK;
    if (!make_bar(host, i, &committee, name.author)) return CR_ERR_FULL;
    if (!host->io.read_bar(host->io.context, i, cr_bar_record(place->bar)->bytes,
                           cr_bar_record_bytes(name.validators_count)))
        return CR_ERR_IO;
    if (!cr_bar_load(place->bar))
        free_place(host, i);
    else if (cr_bar_has_list(place->bar))
        place->state = CR_BAR_ACTIVE;
    return CR_OK;
}

enum cr_err cr_bars_begin_epoch(struct cr_host *host)
{
    struct cr_host_bars *bars = host->bars;
    if (host->io.bar_memory == NULL) return CR_OK;
    enum cr_err err = bars->has_read ? CR_OK : read_names(host);
    bars->told = (struct cr_event){0};
    cr_bars_drop_ended(host);
    for (uint32_t i = 0; i < bars->end && err == CR_OK; i++) {
        struct cr_host_bar *place = &bars->places[i];
        if (place->state == CR_BAR_FREE || place->name.epoch > host->view.epoch.number) continue;
        if (place->state == CR_BAR_ON_DISK)
            err = load(host, i);
        else if (place->state == CR_BAR_PROVEN)
            cr_bar_list_set_last_rounds(host, place);
    }
    return err;
}

/* ---- peers ---- */

/* False: no correct node sends it. */
static bool check_proof(struct cr_host *host, const struct cr_bar_message *message)
{
    struct cr_evidence *evidence = &host->bars->evidence;
    const struct cr_header *first = &evidence->vertices[0].header;
    return cr_evidence_decode(message->body, message->body_bytes, evidence) == CR_OK &&
           first->epoch == message->epoch && first->author == message->author &&
           first->round == evidence->vertices[1].header.round &&
           cr_evidence_verify(evidence, host->io.verify_head, host->io.context);
}

/* It is reported like two copies that have arrived. */
static void report_proof(struct cr_host *host, const struct cr_bar_message *message)
{
    const uint32_t round = host->bars->evidence.vertices[0].header.round;
    struct cr_host_conflict conflict = {.author = message->author, .rounds = {round, round}};
    struct cr_reader in = cr_reader_of(message->body + 4, message->body_bytes - 4);
    for (uint32_t i = 0; i < 2; i++) {
        conflict.bytes[i] = cr_read_le(&in, 4);
        conflict.vertices[i] = cr_read_bytes(&in, conflict.bytes[i]);
    }
    cr_host_report_conflict(host, message->epoch, &conflict);
}

static void on_new_proof(struct cr_host *host, uint32_t peer, const struct cr_bar_message *message)
{
    struct cr_committee committee;
    if (message->epoch > host->view.epoch.number || is_over(host, message->epoch)) return;
    if (!read_committee(host, message->epoch, &committee)) return;
    if (message->author >= committee.validators_count || committee.stake[message->author] == 0)
        return;
    if (!check_proof(host, message)) {
        cr_host_blame(host, peer, CR_BLAME_SIGNATURE, 1);
        return;
    }
    report_proof(host, message);
    open_bar(host, &committee, message->author, message->body, message->body_bytes);
}

/* Nodes that have left the epoch are not stuck themselves, so they do not ask for what they have
 * missed of each other. */
static void on_stuck_peer(struct cr_host *host, struct cr_host_bar *place, uint32_t peer)
{
    const uint64_t now_us = cr_host_now_us(host);
    cr_authors_add(&place->due, peer);
    if (place->name.epoch == host->view.epoch.number || now_us < place->to_all_us) return;
    place->due = host->view.up;
    place->to_all_us = now_us + TO_ALL_US;
}

bool cr_bars_on_message(struct cr_host *host, uint32_t peer, const struct cr_bar_message *message)
{
    const bool is_proof = message->kind == CR_BAR_PROOF || message->kind == CR_BAR_PROOF_STUCK;
    if (host->io.bar_memory == NULL) return false;
    if (is_proof && find(host->bars, message->epoch, message->author) == CR_HOST_BARS_MAX)
        on_new_proof(host, peer, message);
    struct cr_host_bar *place = find_loaded(host, message->epoch, message->author);
    if (place == NULL) return false;
    host->bars->is_pending = true;
    if (!is_proof) return cr_bar_receive(place->bar, peer, message);
    /* It has ignored what it was sent before it had the proof. */
    if (!cr_authors_has(&place->knowing, peer) && cr_bar_is_durable(place->bar))
        cr_authors_add(&place->due, peer);
    cr_authors_add(&place->knowing, peer);
    if (message->kind == CR_BAR_PROOF_STUCK) on_stuck_peer(host, place, peer);
    return false;
}

void cr_bars_on_peer(struct cr_host *host, uint32_t peer)
{
    for (uint32_t i = 0; i < host->bars->end; i++) {
        cr_authors_remove(&host->bars->places[i].knowing, peer);
        cr_authors_add(&host->bars->places[i].due, peer);
    }
    host->bars->is_pending = true;
}

void cr_bars_on_status(struct cr_host *host, uint32_t peer, uint64_t epoch)
{
    for (uint32_t i = 0; i < host->bars->end; i++) {
        struct cr_host_bar *place = &host->bars->places[i];
        if (place->name.epoch != epoch || cr_authors_has(&place->knowing, peer)) continue;
        cr_authors_add(&place->due, peer);
        host->bars->is_pending = true;
    }
}

/* ---- the core ---- */

void cr_bars_on_own_vertex(struct cr_host *host, uint32_t round)
{
    const struct cr_host_bar *place = find_loaded(host, host->view.epoch.number, host->view.self);
    struct cr_hash digest;
    if (place == NULL || place->state == CR_BAR_PROVEN) return;
    if (!cr_core_first_copy(host->view.core, round, host->view.self, &digest)) return;
    cr_bar_add_to_list(place->bar, round, &digest);
    host->bars->is_pending = true;
}

bool cr_bars_allow(const struct cr_host *host, const struct cr_ref *ref, bool is_confirmed)
{
    const struct cr_host_bar *place = find_loaded(host, host->view.epoch.number, ref->author);
    if (place == NULL || place->state == CR_BAR_PROVEN) return is_confirmed;
    if (is_confirmed || cr_core_is_vouched_for(host->view.core, ref))
        return cr_bar_is_durable(place->bar);
    return cr_bar_is_listed(place->bar, ref->round, &ref->digest);
}

bool cr_bars_forbid(const struct cr_host *host, const struct cr_ref *ref)
{
    const struct cr_event *told = &host->bars->told;
    return told->bars.in_force && cr_authors_has(&told->bars.authors, ref->author) &&
           !cr_bars_allow(host, ref, false);
}
