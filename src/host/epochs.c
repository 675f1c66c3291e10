/* SPDX-License-Identifier: Apache-2.0 */
/* epochs.c: makes a core for the epoch that the executed state is in, and replaces it when the
 * epoch ends (docs/spec/epochs.md 6.6). */
#include <string.h>

#include "host/host_internal.h"
#include "ledger/epochs/validators.h"
#include "ledger/governance/settings.h"
#include "ledger/staking/replacement.h"
#include "ledger/staking/service.h"
#include "wire/features.h"

enum { EXECUTION_LAG_US = 50 * 1000 };

/* The memory for vertices depends on the committee, which may have grown. */
static struct cr_vertex_memory divide_memory(const struct cr_host *host)
{
    const uint32_t count = host->view.committee.validators_count;
    return cr_vertex_memory_divide(
        count, cr_vertex_memory_plan(count, host->view.params.payload_bytes_max,
                                     host->config.vertex_bytes_min, host->config.vertex_bytes_max));
}

static uint64_t signer_epoch(const struct cr_host *host)
{
    return host->config.signer ? host->config.signer->epoch : 0;
}

static struct cr_core_config configure(const struct cr_host *host)
{
    const struct cr_host_view *view = &host->view;
    const struct cr_params *params = &view->params;
    const uint32_t chosen_us = host->config.round_timeout_us;
    const uint32_t timeout_us = chosen_us > 0 ? chosen_us : params->round_delay_us * 2 + 30000;
    return (struct cr_core_config){.committee = &view->committee,
                                   .self = view->self,
                                   .gc_depth = params->gc_depth,
                                   .round_delay_us = params->round_delay_us,
                                   .idle_delay_us = params->idle_delay_us,
                                   .round_timeout_us = timeout_us,
                                   .round_timeout_us_max = cr_max32(timeout_us, 2000000),
                                   .payload_bytes_max = params->payload_bytes_max,
                                   .score_window = params->score_window,
                                   .round_window = host->config.round_window,
                                   .epoch = view->epoch,
                                   .epoch_rounds = params->epoch_rounds,
                                   .epoch_ms = params->epoch_ms,
                                   .sequence = host->stored,
                                   .waiting_bytes_max = view->memory.waiting_bytes,
                                   .open_bytes_max = view->memory.open_bytes,
                                   .execution_lag_us = EXECUTION_LAG_US,
                                   .observer = view->twin || !cr_host_is_member(view) ||
                                               cr_host_awaits_trusted(host) ||
                                               signer_epoch(host) > view->epoch.number ||
                                               host->config.guard.epoch > view->epoch.number,
                                   .twin_expected = host->config.twin_expected};
}

static uint32_t find_seat(const struct cr_host *host, uint32_t count)
{
    for (uint32_t seat = 0; seat < count; seat++) {
        if (cr_public_key_equal(&host->config.validators[seat].consensus_key, host->config.key))
            return seat;
    }
    return CR_VALIDATORS_MAX;
}

/* Reads the limits, stakes and profiles of this epoch from the state. In protocol 1 a profile never
 * changes. */
static bool read_seats(struct cr_host *host, uint32_t known, struct cr_entry_committee *out)
{
    const struct cr_state *state = host->io.log.state(host->io.log.context);
    const struct cr_genesis *genesis = host->config.genesis;
    const uint64_t epoch = host->view.epoch.number;
    host->view.replaced = (struct cr_authors){0};
    if (!cr_validators_stakes(genesis, state, epoch, out)) return false;
    host->view.params = cr_settings_params(genesis, state, out->protocol);
    const bool keys_change = cr_protocol_has(out->protocol, CR_FEATURE_KEY_ROTATION);
    for (uint32_t seat = keys_change ? 0 : known; seat < out->count; seat++) {
        struct cr_genesis_validator *before = &host->config.validators[seat], now;
        if (!cr_validators_find(genesis, state, epoch, seat, &now)) return false;
        if (seat < known && (!cr_public_key_equal(&before->consensus_key, &now.consensus_key) ||
                             !cr_public_key_equal(&before->transport_key, &now.transport_key)))
            cr_authors_add(&host->view.replaced, seat);
        *before = now;
    }
    return true;
}

/* Finds our seat, if need be with our next key. If the guard is lost, that of the next key may be
 * as old, and an earlier run may have signed with that key already. */
static enum cr_err take_seat(struct cr_host *host, const struct cr_entry_committee *stakes)
{
    const struct cr_host_io *io = &host->io;
    host->view.self = find_seat(host, stakes->count);
    if (host->view.self != CR_VALIDATORS_MAX ||
        !cr_protocol_has(stakes->protocol, CR_FEATURE_KEY_ROTATION) || !io->rotate_keys)
        return CR_OK;
    host->config.guard.lost = host->guard_lost;
    const enum cr_err err = io->rotate_keys(io->context, stakes->count, &host->config.guard);
    if (err != CR_OK) return err == CR_ERR_NOT_FOUND ? CR_OK : err;
    host->config.guard.lost |= host->guard_lost;
    host->guard_lost = host->config.guard.lost;
    host->has_new_key = true;
    host->view.self = find_seat(host, stakes->count);
    return CR_OK;
}

static void sort_peers(struct cr_host *host)
{
    struct cr_host_view *view = &host->view;
    const struct cr_authors connected = cr_authors_or(view->up, &view->seatless);
    view->up = view->seatless = (struct cr_authors){0};
    for (uint32_t peer = cr_authors_next(&connected, 0); peer < CR_VALIDATORS_MAX;
         peer = cr_authors_next(&connected, peer + 1))
        cr_authors_add(cr_host_is_peer(host, peer) ? &view->up : &view->seatless, peer);
}

static enum cr_err begin_committee(struct cr_host *host, uint32_t known,
                                   struct cr_host_failure *failure)
{
    const struct cr_log_reader *log = &host->io.log;
    const struct cr_genesis *genesis = host->config.genesis;
    struct cr_committee *committee = &host->view.committee;
    const struct cr_hash origin = cr_epoch_origin(&genesis->id, &host->view.epoch);
    struct cr_entry_committee stakes;
    enum cr_err err = log->begin(log->context);
    if (err != CR_OK) return cr_host_fail(failure, err, CR_HOST_STATE_DAMAGED);
    const bool read = read_seats(host, known, &stakes);
    const bool is_fast = cr_settings_running(genesis, log->state(log->context)).fast_commits;
    err = log->end(log->context);
    if (err == CR_OK && !read) err = CR_ERR_CORRUPT;
    if (err != CR_OK) return cr_host_fail(failure, err, CR_HOST_STATE_DAMAGED);
    err = take_seat(host, &stakes);
    if (err != CR_OK) return cr_host_fail(failure, err, CR_HOST_OUTSIDE);
    err =
        cr_committee_init(committee, &origin, host->view.epoch.number, stakes.stake, stakes.count);
    CR_ASSERT(err == CR_OK); /* the genesis and all later changes were validated */
    if (is_fast && cr_authors_count(&committee->members) >= 4) committee->row = CR_ROW_FAST;
    committee->protocol = stakes.protocol;
    committee->payload_bytes_max = host->view.params.payload_bytes_max;
    cr_peers_begin_epoch(&host->view.peers, committee->stake, stakes.count, committee->faulty);
    return CR_OK;
}

enum cr_err cr_host_start_state_sync(struct cr_host *host, struct cr_state_sync *sync,
                                     struct cr_host_failure *failure)
{
    host->state_sync = sync;
    host->has_no_core = true;
    host->view.epoch = host->io.head(host->io.context)->epoch;
    /* The last core may have ended before it began this epoch. */
    const enum cr_err err = cr_host_check_trusted(host, &host->view.epoch, failure);
    return err == CR_OK ? begin_committee(host, 0, failure) : err;
}

enum cr_err cr_host_start_without_core(struct cr_host *host, struct cr_host_failure *failure)
{
    host->has_no_core = true;
    host->view.epoch = host->io.head(host->io.context)->epoch;
    const enum cr_err err = cr_host_check_trusted(host, &host->view.epoch, failure);
    if (err != CR_OK && failure->problem != CR_HOST_TRUSTED_UNKNOWN) return err;
    return begin_committee(host, 0, failure);
}

/* Reads the reputation with which the epoch before has ended. That entry never changes, so a
 * restart finds the same first leaders. Without it all validators are new, and equal. The rule
 * for silent members is as constant during the epoch. */
static enum cr_err read_reputation(const struct cr_host *host, struct cr_core_config *config,
                                   struct cr_host_failure *failure)
{
    const struct cr_log_reader *log = &host->io.log;
    struct cr_service service;
    enum cr_err err = log->begin(log->context);
    if (err != CR_OK) return cr_host_fail(failure, err, CR_HOST_STATE_DAMAGED);
    const bool found =
        cr_service_find(log->state(log->context), config->epoch.number - 1, &service);
    config->silence = cr_replacement_get(log->state(log->context)).rule;
    err = log->end(log->context);
    if (err != CR_OK) return cr_host_fail(failure, err, CR_HOST_STATE_DAMAGED);
    for (uint32_t seat = 0; found && seat < service.count; seat++)
        config->reputation[seat] = service.seats[seat].reputation;
    return CR_OK;
}

static bool make_core(struct cr_host *host, const struct cr_core_config *config)
{
    struct cr_arena arena;
    struct cr_effects measured;
    cr_arena_init_measure(&arena);
    cr_core_init(&arena, config);
    cr_effects_init(&arena, &measured, config);
    void *memory = host->io.core_memory(host->io.context, arena.bytes_used);
    if (!memory) return false;
    host->view.core_bytes = arena.bytes_used;
    cr_arena_init(&arena, memory, arena.bytes_used);
    host->view.core = cr_core_init(&arena, config);
    cr_effects_init(&arena, &host->effects, config);
    cr_arena_seal(&arena);
    return true;
}

enum cr_err cr_host_begin_epoch(struct cr_host *host, struct cr_host_failure *failure)
{
    struct cr_host_view *view = &host->view;
    const struct cr_host_io *io = &host->io;
    const struct cr_epoch *epoch = &io->head(io->context)->epoch;
    const uint32_t known = view->core ? view->committee.validators_count : 0;
    enum cr_err err = cr_host_check_trusted(host, epoch, failure);
    if (err != CR_OK) return err;
    view->epoch = *epoch;
    err = begin_committee(host, known, failure);
    if (err != CR_OK) return err;
    sort_peers(host);
    host->had_votes = cr_authors_or(host->had_votes, &view->committee.members);
    view->memory = divide_memory(host);
    cr_evidence_begin_epoch(host->evidence, view->epoch.number, view->committee.validators_count);
    struct cr_core_config config = configure(host);
    host->is_observer = config.observer;
    if (cr_protocol_has(view->committee.protocol, CR_FEATURE_REPUTATION))
        err = read_reputation(host, &config, failure);
    if (err != CR_OK) return err;
    if (!io->random(io->context, &config.table_key, sizeof config.table_key) ||
        !make_core(host, &config) || !io->begin_epoch(io->context, known, &config))
        return cr_host_fail(failure, CR_ERR_FULL, CR_HOST_MEMORY);
    err = cr_bars_begin_epoch(host);
    if (err != CR_OK)
        return cr_host_fail(failure, err, err == CR_ERR_FULL ? CR_HOST_MEMORY : CR_HOST_OUTSIDE);
    const bool may_sign = !view->halted && !view->twin && !cr_host_awaits_trusted(host);
    err = cr_certify_begin(view->certify, &view->epoch, view->self, may_sign);
    if (err != CR_OK) return cr_host_fail(failure, err, CR_HOST_STATE_DAMAGED);
    memset(host->health_told, 0, sizeof host->health_told);
    /* The positions are indexed by round, and rounds begin again. */
    memset(host->first_of_round, 0, sizeof host->first_of_round);
    memset(host->round_of_first, 0, sizeof host->round_of_first);
    return CR_OK;
}

/* ---- change of epoch ---- */

bool cr_host_start_core(struct cr_host *host, uint32_t signed_round, enum cr_memory memory)
{
    host->view.skips_round =
        signer_epoch(host) == host->view.epoch.number && host->config.signer->round > signed_round;
    if (host->view.skips_round) signed_round = host->config.signer->round;
    struct cr_event start = {
        .kind = CR_EVENT_START, .signed_round = signed_round, .memory = memory};
    if (!host->io.random(host->io.context, &start.nonce, sizeof start.nonce)) return false;
    host->view.peers.prng = cr_prng_stream(start.nonce, 0, 0);
    start.has_draft = cr_drafts_resume(host, signed_round);
    cr_bars_tell_core(host);
    cr_host_step(host, &start);
    return true;
}

static void tell_peers(struct cr_host *host)
{
    const struct cr_authors up = host->view.up;
    for (uint32_t peer = cr_authors_next(&up, 0); peer < CR_VALIDATORS_MAX;
         peer = cr_authors_next(&up, peer + 1)) {
        struct cr_event event = {.kind = CR_EVENT_PEER,
                                 .peer = peer,
                                 .up = true,
                                 .sends_have = cr_authors_has(&host->sending_have, peer)};
        cr_host_step(host, &event);
    }
}

/* Whether the closing commit is executed, and the old core waits for no record. */
static bool is_over(const struct cr_host *host)
{
    return host->io.head(host->io.context)->epoch.number != host->view.epoch.number &&
           host->stores_open == 0 && host->durable_told == host->stored && !host->view.halted;
}

enum cr_err cr_host_retire_round(struct cr_host *host, uint32_t round,
                                 struct cr_host_failure *failure)
{
    const struct cr_guard_record record = {.epoch = host->view.epoch.number, .round = round};
    if (host->io.write_guard(host->io.context, &record)) return CR_OK;
    return cr_host_fail(failure, CR_ERR_IO, CR_HOST_OUTSIDE);
}

/* If the guard is already in this epoch, the log was lost. */
static enum cr_err find_signed_round(struct cr_host *host, uint32_t *out,
                                     struct cr_host_failure *failure)
{
    const struct cr_guard_record *guard = &host->config.guard;
    *out = 0;
    if (guard->epoch != host->view.epoch.number) return CR_OK;
    if (guard->round == 0) return CR_OK;
    *out = cr_core_signed_round(guard->round, cr_host_guard_may_lag(host), 0, 0);
    return host->guard_lost ? CR_OK : cr_host_retire_round(host, *out, failure);
}

enum cr_err cr_host_end_epoch(struct cr_host *host, struct cr_host_failure *failure)
{
    const struct cr_host_view *view = &host->view;
    if (!is_over(host)) return CR_OK;
    cr_drafts_withdraw(host);
    if (host->signing) return CR_OK;
    struct cr_event close = {.kind = CR_EVENT_CLOSE};
    struct cr_core_stats before;
    cr_core_stats(view->core, &before);
    cr_host_step(host, &close);
    cr_ranges_void(host);
    host->waiting_told = 0;
    host->has_new_key = false;
    const uint64_t core_bytes = view->core_bytes, vertex_bytes = view->memory.bytes;
    enum cr_err err = cr_host_begin_epoch(host, failure);
    if (err != CR_OK) return err;
    if (view->core_bytes != core_bytes || view->memory.bytes != vertex_bytes)
        cr_host_tell(host, &(struct cr_host_news){.kind = CR_HOST_MEMORY_CHANGED});
    uint32_t signed_round;
    err = find_signed_round(host, &signed_round, failure);
    if (err != CR_OK) return err;
    const bool is_lost = host->has_new_key && host->config.guard.lost;
    if (!cr_host_start_core(host, signed_round, is_lost ? CR_MEMORY_LOST : before.probe.memory))
        return cr_host_fail(failure, CR_ERR_IO, CR_HOST_MEMORY);
    tell_peers(host);
    cr_host_tell(host, &(struct cr_host_news){.kind = CR_HOST_EPOCH_BEGINS});
    cr_host_on_executed(host);
    return CR_OK;
}
