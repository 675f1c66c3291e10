/* SPDX-License-Identifier: Apache-2.0 */
/* faults.c: from active entries to states of nodes. */
#include "faults/faults.h"

#include "faults/fault_coverage.h"
#include "faults/programs.h"
#include "faults/replace.h"

enum { DAY_S = 24 * 3600 };

/* What all active entries together want of one node. */
struct wishes {
    bool dead, power, wiped, forgotten, paused;
    int64_t rate_ppm;
    int64_t wall_rate;
    int64_t wall_offset_ms;
    struct cr_sim_node_faults faults;
};

static int64_t wall_rate_of(uint32_t value)
{
    static const int64_t rates[] = {0, -1, 3};
    return rates[value % CR_COUNT_OF(rates)];
}

static void break_disk(struct cr_sim_node_faults *faults, const struct cr_plan_entry *entry)
{
    if (entry->fault == CR_FAULT_SYNC_ERROR) faults->sync_fails = true;
    if (entry->fault == CR_FAULT_FULL) faults->disk_full = true;
    if (entry->to_us > faults->repaired_us) faults->repaired_us = entry->to_us;
}

#define CASE(kind, ...) case CR_FAULT_##kind:

static void wish(struct wishes *wishes, const struct cr_plan_entry *entry)
{
    switch (entry->fault) {
    case CR_FAULT_WIPE: wishes->dead = wishes->wiped = true; return;
    case CR_FAULT_FORGET: wishes->dead = wishes->forgotten = true; return;
    case CR_FAULT_CRASH:
        wishes->dead = true;
        wishes->power = wishes->power || entry->value == 1;
        return;
    case CR_FAULT_PAUSE:
    case CR_FAULT_SLEEP: wishes->paused = true; return;
    case CR_FAULT_DISK: wishes->faults.sync_extra_us += entry->value; return;
    case CR_FAULT_CLOCK: wishes->wall_offset_ms += (int64_t)entry->value - 3000; return;
    case CR_FAULT_DAY: wishes->wall_offset_ms += ((int64_t)entry->value - DAY_S) * 1000; return;
    case CR_FAULT_RATE: wishes->rate_ppm = ((int64_t)entry->value - 1000) * 1000; return;
    case CR_FAULT_WALL: wishes->wall_rate = wall_rate_of(entry->value); return;
    case CR_FAULT_SYNC_ERROR:
    case CR_FAULT_FULL: break_disk(&wishes->faults, entry); return;
    case CR_FAULT_POWER: /* of all nodes */
    case CR_FAULT_ROT:
    case CR_FAULT_BACKUP:
    case CR_FAULT_ROLLBACK:
    case CR_FAULT_DOUBLE:
    case CR_FAULT_CRASH_AT: /* of a moment */
    case CR_FAULT_PARTITION:
    case CR_FAULT_ISOLATE:
    case CR_FAULT_ONE_WAY:
    case CR_FAULT_BRIDGE:
    case CR_FAULT_RING:
    case CR_FAULT_FLAP:
    case CR_FAULT_SPLIT:
    case CR_FAULT_LOSS:
    case CR_FAULT_DUPLICATE:
    case CR_FAULT_CORRUPT:
    case CR_FAULT_REORDER:
    case CR_FAULT_STALL:
    case CR_FAULT_DELAY:
    case CR_FAULT_LINK:
    case CR_FAULT_BANDWIDTH:
    case CR_FAULT_RESET: /* of links */ CR_LIES(CASE) /* of what it says */
    case CR_FAULT_SHY:
    case CR_FAULT_REPEAT:
    case CR_FAULT_LIE_EPOCH:
    case CR_FAULT_RELAPSE:
    case CR_FAULT_FOREIGN:
    case CR_FAULT_GREED:
    case CR_FAULT_OLD_PROGRAM:
    case CR_FAULT_LIE_TIME:
    case CR_FAULT_ORPHAN:
    case CR_FAULT_COLLUDE:
    case CR_FAULT_NO_BARS:
    case CR_FAULT_SIGNER:
    case CR_FAULT_REPLACE: /* of all nodes in turn */
    case CR_FAULT_STATE:   /* state_disk.c */
    case CR_FAULT_NONE:
    case CR_FAULTS_END: return;
    }
    CR_UNREACHABLE();
}

static struct wishes wishes_for(const struct cr_sim *sim, const struct cr_sim_node *node)
{
    struct wishes wishes = {.rate_ppm = node->drift_ppm,
                            .wall_rate = 1,
                            .wall_offset_ms = node->wall_skew_ms,
                            .dead = sim->now_us < node->down_until_us ||
                                    !cr_twins_is_wanted(node) || (sim->absent >> node->self & 1)};
    for (uint32_t i = 0; i < sim->plan.entries_count; i++) {
        const struct cr_plan_entry *entry = &sim->plan.entries[i];
        if (!sim->active[i]) continue;
        if (entry->fault == CR_FAULT_POWER) wishes.dead = wishes.power = true;
        if (entry->node == node->self) wish(&wishes, entry);
    }
    return wishes;
}

static void apply_to_host(struct cr_sim *sim, struct cr_sim_node *node)
{
    const struct wishes wishes = wishes_for(sim, node);
    node->wall_offset_ms = wishes.wall_offset_ms;
    node->faults = wishes.faults;
    cr_sim_node_set_clock(node, wishes.rate_ppm, wishes.wall_rate);
    if (wishes.dead && node->alive) {
        cr_trace_note(sim, node->self, wishes.power ? "power lost" : "killed", node->incarnation);
        cr_sim_node_crash(node, wishes.power);
    }
    if (wishes.wiped && node->disk.count > 0) {
        cr_trace_note(sim, node->self, "data lost", node->incarnation);
        cr_act(CR_FAULT_WIPE, 0);
        cr_sim_disk_wipe(&node->disk);
    }
    if (wishes.forgotten && (node->disk.count > 0 || !node->disk.guard.lost)) {
        cr_trace_note(sim, node->self, "data and guard lost", node->incarnation);
        cr_act(CR_FAULT_FORGET, 0);
        cr_sim_disk_forget(&node->disk);
    }
    if (!wishes.dead && !node->alive) {
        cr_trace_note(sim, node->self, "boot", node->incarnation);
        cr_sim_node_start(node);
    }
    node->paused = wishes.paused && node->alive;
}

void cr_faults_apply(struct cr_sim *sim)
{
    cr_network_apply(sim);
    for (uint32_t i = 0; i < sim->hosts_count; i++)
        apply_to_host(sim, &sim->nodes[i]);
}

void cr_faults_bury(struct cr_sim *sim)
{
    while (sim->crashes_pending) { /* a start may end in the next death */
        sim->crashes_pending = false;
        for (uint32_t i = 0; i < sim->hosts_count; i++) {
            struct cr_sim_node *node = &sim->nodes[i];
            if (node->pending_crash == CR_CRASH_NONE) continue;
            const bool power = node->pending_crash == CR_CRASH_POWER;
            cr_trace_note(sim, node->self,
                          power ? "ends, its cache lost:" : "ends:", node->incarnation);
            cr_sim_node_crash(node, power);
            cr_heap_push(&sim->heap,
                         (struct cr_happening){.at_us = node->down_until_us > sim->now_us
                                                            ? node->down_until_us
                                                            : sim->now_us,
                                               .kind = CR_HAPPENING_BOOT,
                                               .node = i});
        }
    }
}

/* ---- what an entry does at its beginning, at its end, and in between ---- */

static bool happens_again(const struct cr_plan_entry *entry)
{
    return entry->fault == CR_FAULT_RESET || entry->fault == CR_FAULT_FLAP ||
           entry->fault == CR_FAULT_TWIN || entry->fault == CR_FAULT_OLD_TWIN ||
           entry->fault == CR_FAULT_DOUBLE || entry->fault == CR_FAULT_REPLACE ||
           entry->fault == CR_FAULT_COLLUDE;
}

/* What works as soon as it begins; all others are counted where something comes of them. */
static void count_beginning(const struct cr_sim *sim, const struct cr_plan_entry *entry)
{
    const bool alive = sim->nodes[entry->node].alive;
    switch (entry->fault) {
    case CR_FAULT_PARTITION:
    case CR_FAULT_ISOLATE:
    case CR_FAULT_ONE_WAY:
    case CR_FAULT_BRIDGE:
    case CR_FAULT_RING:
    case CR_FAULT_FLAP:
    case CR_FAULT_SPLIT:
    case CR_FAULT_DELAY:
    case CR_FAULT_LINK:
    case CR_FAULT_RESET:
    case CR_FAULT_POWER: cr_act(entry->fault, 0); return;
    case CR_FAULT_CRASH:
    case CR_FAULT_PAUSE:
    case CR_FAULT_SLEEP:
    case CR_FAULT_CLOCK:
    case CR_FAULT_DAY:
    case CR_FAULT_RATE:
    case CR_FAULT_WALL:
        if (alive) cr_act(entry->fault, entry->value);
        return;
    default: return;
    }
}

static void begin(struct cr_sim *sim, uint32_t place)
{
    const struct cr_plan_entry *entry = &sim->plan.entries[place];
    struct cr_sim_node *node = &sim->nodes[entry->node];
    if (entry->fault == CR_FAULT_ROT) {
        cr_sim_disk_rot(&node->disk, entry->value);
        if (node->disk.rotten != 0) cr_act(CR_FAULT_ROT, 0);
    }
    if (entry->fault == CR_FAULT_BACKUP || entry->fault == CR_FAULT_ROLLBACK) {
        sim->backups[place] = node->disk.durable;
        sim->backup_wipes[place] = node->disk.wipes_total;
        sim->backup_guards[place] = node->disk.guard_durable;
    }
    if (entry->fault == CR_FAULT_CRASH_AT) {
        node->operations_left = entry->value / 2;
        node->operations_end_power = entry->value % 2 == 1;
    }
    if (!happens_again(entry)) return;
    cr_heap_push(
        &sim->heap,
        (struct cr_happening){.at_us = sim->now_us, .kind = CR_HAPPENING_AGAIN, .number = place});
}

/* Whether a durable record from number `from` on is a vertex of `author` that the guard does not
 * know. */
static bool has_newer(const struct cr_sim_disk *disk, uint32_t from, uint32_t author,
                      const struct cr_guard_record *guard)
{
    for (uint32_t i = from; i < disk->durable; i++) {
        const struct cr_sim_disk_record *record = &disk->records[i];
        if (record->kind == CR_RECORD_VERTEX && record->body->author == author &&
            cr_sim_disk_guard_allows(guard, record->body->epoch, record->body->round))
            return true;
    }
    return false;
}

/* Whether in any answers that a start waits for there is one of a correct node that has accepted
 * a vertex of `node` newer than this copy of its guard, and will not forget it. Without that, a
 * node that the chain needs may sign a round twice (4.8). */
static bool is_remembered(const struct cr_sim *sim, const struct cr_sim_node *node,
                          const struct cr_guard_record *guard)
{
    struct cr_authors set = {0};
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        if (i != node->self && !cr_sim_byz_is_liar(sim, i) &&
            has_newer(&sim->nodes[i].disk, 0, node->self, guard))
            cr_authors_add(&set, i);
    }
    for (uint32_t i = 0; i < sim->plan.entries_count; i++) {
        if (cr_fault_forgets(sim->plan.entries[i].fault))
            cr_authors_remove(&set, sim->plan.entries[i].node);
    }
    return cr_committee_stake_of(&sim->committee, &set) > sim->committee.faulty;
}

/* Whether a log cut to `count` records lacks nothing but what its guard, one vertex behind, does
 * not know yet: then nothing on the machine shows that something lacks. */
static bool passes_for_whole(const struct cr_sim_node *node, uint32_t count)
{
    const struct cr_sim_disk *disk = &node->disk;
    const struct cr_guard_record *guard = &disk->guard_durable;
    if (!has_newer(disk, count, node->self, guard)) return false;
    for (uint32_t i = 0; i < count; i++) {
        const struct cr_sim_disk_record *record = &disk->records[i];
        if (record->kind == CR_RECORD_VERTEX && record->body->author == node->self &&
            !cr_sim_disk_guard_allows(&(struct cr_guard_record){.epoch = record->body->epoch,
                                                                .round = record->body->round},
                                      guard->epoch, guard->round))
            return true;
    }
    return false;
}

/* A copy of a folder that was emptied since is of another life: nobody would put it back. */
static void restore(struct cr_sim *sim, uint32_t place)
{
    const struct cr_plan_entry *entry = &sim->plan.entries[place];
    struct cr_sim_node *node = &sim->nodes[entry->node];
    if (node->disk.wipes_total != sim->backup_wipes[place]) return;
    if (node->alive) cr_sim_node_crash(node, false);
    if (entry->fault == CR_FAULT_BACKUP && passes_for_whole(node, sim->backups[place]) &&
        !is_remembered(sim, node, &node->disk.guard_durable))
        node->is_old_unprovably = true;
    cr_trace_note(sim, node->self, "data of old", sim->backups[place]);
    cr_act(entry->fault, entry->value);
    if (entry->fault == CR_FAULT_ROLLBACK) {
        const struct cr_guard_record *guard = &sim->backup_guards[place];
        /* If the log is lost before the next start, one round more counts as signed: it proves
         * nothing (docs/spec/signing.md 4.8; seed 0x1513c8b). */
        struct cr_guard_record covered = *guard;
        covered.round++;
        const bool is_noticed = entry->value == 0; /* the guard is in another file */
        if (!is_noticed && !is_remembered(sim, node, &covered)) node->is_old_unprovably = true;
        cr_sim_disk_restore_guard(&node->disk, guard, is_noticed);
    }
    cr_sim_disk_restore(&node->disk, sim->backups[place]);
}

static void end(struct cr_sim *sim, uint32_t place)
{
    const struct cr_plan_entry *entry = &sim->plan.entries[place];
    if (entry->fault == CR_FAULT_BACKUP || entry->fault == CR_FAULT_ROLLBACK) restore(sim, place);
    cr_twins_end(sim, place);
    cr_programs_upgrade(sim, place);
    if (entry->fault == CR_FAULT_CRASH_AT) sim->nodes[entry->node].operations_left = 0;
}

void cr_faults_on_plan(struct cr_sim *sim, uint32_t place, bool begins)
{
    const struct cr_plan_entry *entry = &sim->plan.entries[place];
    cr_trace_note(sim, entry->node,
                  begins ? "plan entry begins:" : "plan entry ends:", entry->number);
    sim->active[place] = begins;
    cr_check_canary(sim);
    if (begins) count_beginning(sim, entry);
    if (begins)
        cr_twins_prepare(sim, place);
    else
        end(sim, place);
    cr_faults_apply(sim);
    if (begins) begin(sim, place);
}

/* Breaks one connection; returns when to come again. */
static uint64_t reset_one(struct cr_sim *sim, const struct cr_plan_entry *entry, uint32_t times)
{
    struct cr_prng prng =
        cr_prng_stream(sim->seed, CR_PURPOSE_RESET, (uint64_t)entry->number << 32 | times);
    const uint32_t a = (uint32_t)cr_prng_below(&prng, sim->nodes_count);
    const uint32_t step = 1 + (uint32_t)cr_prng_below(&prng, sim->nodes_count - 1);
    sim->network.resets_total++;
    cr_network_disconnect(sim, a, (a + step) % sim->nodes_count);
    return sim->now_us + 1 + cr_prng_below(&prng, (uint64_t)entry->value * 2000);
}

void cr_faults_again(struct cr_sim *sim, struct cr_happening again)
{
    const struct cr_plan_entry *entry = &sim->plan.entries[again.number];
    if (entry->fault == CR_FAULT_RESET) {
        again.at_us = reset_one(sim, entry, again.incarnation);
    } else if (entry->fault == CR_FAULT_COLLUDE) {
        again.at_us = cr_adversary_move(sim, entry, again.incarnation);
    } else {
        if (entry->fault == CR_FAULT_FLAP) cr_network_apply(sim);
        if (entry->fault == CR_FAULT_REPLACE) cr_replace_next(sim, entry, again.incarnation);
        cr_twins_deal(sim, again.number, again.incarnation);
        again.at_us = sim->now_us + 1 + (uint64_t)entry->value * 1000;
    }
    again.incarnation++; /* counts the times of this entry */
    if (again.at_us < entry->to_us || cr_sim_byz_goes_on(sim, again.number))
        cr_heap_push(&sim->heap, again);
}
