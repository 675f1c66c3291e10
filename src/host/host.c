/* SPDX-License-Identifier: Apache-2.0 */
/* host.c: start of the host, evidence, and everything that depends on time. */
#include "host/host_internal.h"

enum {
    RETRY_US = 1000, /* between two checks for room, while frames are held back */
    EVIDENCE_PERIOD_US = 100 * 1000,
    LAG_COMMITS_MAX = 16, /* of a node that has caught up */
};

const struct cr_host_view *cr_host_view(const struct cr_host *host)
{
    return &host->view;
}

struct cr_peers *cr_host_peers(struct cr_host *host)
{
    return &host->view.peers;
}

/* ---- evidence and jail ---- */

void cr_host_on_evidence(struct cr_host *host)
{
    cr_evidence_search(host->evidence);
    host->jail.has_evidence = true;
}

void cr_host_on_conflict(struct cr_host *host, const struct cr_host_conflict *conflict)
{
    cr_host_report_conflict(host, host->view.epoch.number, conflict);
    cr_bars_on_conflict(host, conflict);
}

const struct cr_entry_offence *cr_host_offence(const struct cr_host *host, uint32_t seat)
{
    return cr_evidence_recorded(host->evidence, seat);
}

/* Whether this node could sign in time if it had votes. A node without peers cannot know. */
static bool has_caught_up(const struct cr_host *host)
{
    const struct cr_host_view *view = &host->view;
    struct cr_core_stats core;
    cr_core_stats(view->core, &core);
    return !view->halted && !view->twin && !cr_host_awaits_trusted(host) && !core.syncing &&
           cr_committee_stake_of(&view->committee, &view->ahead) <= view->committee.faulty &&
           cr_committee_stake_of(&view->committee, &view->up) > view->committee.faulty &&
           core.commit_index_quorum <= host->io.head(host->io.context)->index + LAG_COMMITS_MAX;
}

/* Whether this node may send READY, and so take the place of a silent member. A slow standby is
 * better than none. */
static bool is_fit_standby(const struct cr_host *host)
{
    struct cr_core_stats core;
    cr_core_stats(host->view.core, &core);
    return has_caught_up(host) && core.probe.memory != CR_MEMORY_LOST &&
           host->view.degraded.level < CR_DEGRADED_READ_ONLY;
}

static void send_own_txs(struct cr_host *host)
{
    cr_evidence_run(host->evidence, !host->view.halted);
    host->jail.alarm_index = cr_core_alarm_index(host->view.core);
    cr_jail_watch_run(&host->jail, &host->sender);
    if (host->jail.request == CR_OP_READY && !is_fit_standby(host)) return;
    if (host->jail.request != 0 && has_caught_up(host))
        cr_jail_watch_send(&host->jail, &host->sender);
}

/* ---- timers ---- */

/* When to check again whether peers that wait can go on. A check in every turn would keep the main
 * loop busy and take processor time from the threads that make room. */
static uint64_t retry_us(const struct cr_host *host)
{
    return cr_authors_is_empty(&host->paused) ? UINT64_MAX : host->view.paused_us + RETRY_US;
}

static void resume_peers(struct cr_host *host, uint64_t now_us)
{
    const struct cr_host_io *io = &host->io;
    if (now_us < retry_us(host)) return;
    host->view.paused_us = now_us;
    if (!io->has_room(io->context)) return;
    const struct cr_authors paused = host->paused;
    host->paused = (struct cr_authors){0};
    for (uint32_t peer = cr_authors_next(&paused, 0); peer < CR_VALIDATORS_MAX;
         peer = cr_authors_next(&paused, peer + 1))
        io->resume(io->context, peer);
}

enum cr_err cr_host_run(struct cr_host *host, struct cr_host_failure *failure)
{
    const uint64_t now_us = cr_host_now_us(host);
    struct cr_event tick = {.kind = CR_EVENT_TICK};
    resume_peers(host, now_us);
    cr_ranges_run(host);
    cr_host_watch_traffic(host);
    if (cr_core_deadline_us(host->view.core) <= now_us && host->io.has_room(host->io.context))
        cr_host_step(host, &tick);
    if (!cr_bars_run(host, now_us)) return cr_host_fail(failure, CR_ERR_IO, CR_HOST_OUTSIDE);
    const enum cr_err err = cr_host_end_epoch(host, failure);
    if (err != CR_OK) return err;
    cr_host_watch_peers(host, now_us);
    if (cr_certify_is_due(host->view.certify, now_us))
        cr_certify_run(host->view.certify, &host->view.up, now_us);
    if (now_us >= host->evidence_us + EVIDENCE_PERIOD_US) {
        host->evidence_us = now_us;
        send_own_txs(host);
    }
    return CR_OK;
}

uint64_t cr_host_deadline_us(const struct cr_host *host)
{
    const uint64_t core_us = cr_core_deadline_us(host->view.core), room_us = retry_us(host);
    const uint64_t peers_us = cr_peers_deadline_us(&host->view.peers);
    return cr_min(cr_min(core_us, room_us), cr_min(peers_us, cr_bars_deadline_us(host)));
}

void cr_host_on_stored(struct cr_host *host, uint64_t sequence)
{
    struct cr_event event = {.kind = CR_EVENT_STORED, .sequence = sequence};
    if (sequence <= host->durable_told) return;
    host->durable_told = sequence;
    cr_host_step(host, &event);
    cr_drafts_sign_if_durable(host);
}

/* ---- start ---- */

struct cr_host *cr_host_init(struct cr_arena *arena, const struct cr_host_config *config,
                             const struct cr_host_io *io)
{
    struct cr_host *host = cr_arena_take(arena, 1, sizeof *host);
    uint8_t *cert_read = cr_arena_take_raw(arena, 1, CR_EPOCH_CERT_BYTES_MAX);
    uint8_t *cert_written = cr_arena_take_raw(arena, 1, CR_EPOCH_CERT_BYTES_MAX);
    struct cr_host_bars *bars = cr_arena_take(arena, 1, sizeof *bars);
    uint8_t *record = cr_arena_take_raw(arena, 1, CR_LOG_RECORD_BYTES_MAX);
    const struct cr_genesis *genesis = config->genesis;
    uint64_t stake[CR_VALIDATORS_MAX];
    cr_ranges_init(arena, host ? &host->ranges : NULL);
    if (host) {
        host->config = *config;
        host->guard_lost = config->guard.lost;
        host->io = *io;
        cr_own_sender_init(&host->sender, &host->config, &host->io, &host->view);
        host->bars = bars;
        bars->record = record;
        host->cert_read = cert_read;
        host->cert_written = cert_written;
        host->view.self = CR_VALIDATORS_MAX;
        host->view.params = genesis->params;
        for (uint32_t seat = 0; seat < genesis->validators_count; seat++)
            stake[seat] = genesis->validators[seat].stake;
        const enum cr_err err =
            cr_committee_init(&host->view.committee, &genesis->id, CR_GENESIS_EPOCH, stake,
                              genesis->validators_count);
        CR_ASSERT(err == CR_OK); /* the genesis was validated */
    }
    struct cr_certify *certify = cr_host_init_votes(arena, host);
    struct cr_evidence_reporter *evidence = cr_evidence_init(arena, host ? &host->sender : NULL);
    if (!host) return NULL;
    host->view.certify = certify;
    host->evidence = evidence;
    return host;
}

bool cr_host_start(struct cr_host *host)
{
    enum cr_memory memory = host->config.guard.lost ? CR_MEMORY_LOST : CR_MEMORY_KEPT;
    if (host->config.trusts_itself) memory = CR_MEMORY_SURE;
    if (!cr_host_start_core(host, host->start_round, memory)) return false;
    cr_host_on_executed(host);
    cr_drafts_sign_if_durable(host);
    return true;
}
