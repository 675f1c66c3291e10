/* SPDX-License-Identifier: Apache-2.0 */
#include "sweep.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "advice.h"
#include "api/transport.h"
#include "damage.h"
#include "disk.h"
#include "network.h"
#include "pages.h"
#include "payers.h"
#include "readers.h"
#include "signers.h"
#include "store/log/log_internal.h"
#include "wire/features.h"

#define SILENT_PEER_US (15 * CR_SECOND) /* a repair waits ten seconds for a peer that withholds */
#define REPAIR_US      (3 * CR_SECOND)  /* a node looks for suspect segments only once a second */
#define HEAL_US        (150 * CR_SECOND)

enum {
    LOG_TARGETS = 3, /* the first ones, which get more seeds */
    FETCH_FACTOR = 10,
    FETCH_EXTRA_BYTES = 1000 * 1000,
    RECORD_OF_REPAIR_BYTES = 64 * 1024,
    CHECKS_MAX = 4,
};

enum retention {
    WHOLE_LOGS,
    PRUNED_LOGS,
    ONE_ARCHIVE, /* node 0; the others prune their logs */
    ONE_HISTORY, /* node 0 has a limit of ten years, and the others keep nothing */
    RETENTIONS,
};

enum moment { STOPPED, KILLED, POWERLESS, RUNNING, MOMENTS };

static struct {
    enum retention retention;
    bool is_old;
    uint64_t backup_epoch; /* the backup has its certificate */
} network;

static struct victim {
    struct cr_machine *machine;
    enum moment moment;
    struct cr_injury injury;
    uint64_t commit, fetched_bytes; /* before the damage */
    size_t saves;                   /* of its state, before the damage */
} victims[2];
static uint32_t victims_count;
static uint64_t newest_epoch; /* that node 0 had a certificate of before the damage */

/* ---- the table of seeds that have held ---- */

enum { ROWS_MAX = 96 };

static struct row {
    const char *name;
    uint32_t seeds[CR_EFFORTS];
} * rows;

static struct row *get_row(const char *name)
{
    struct row *row = rows;
    while (row->name && strcmp(row->name, name) != 0)
        row++;
    CR_ASSERT(row + 1 < rows + ROWS_MAX);
    row->name = name;
    return row;
}

static const char *const sizes[] = {"4 validators", "3 validators", "1 validator",
                                    "grown from 1 to 4"};
static const char *const retentions[] = {"whole logs", "pruned logs", "one archive", "one history"};
static const char *const moments[] = {"stopped", "killed", "without power", "running"};
static const char *size;

void cr_sweep_init(void)
{
    rows = mmap(NULL, ROWS_MAX * sizeof *rows, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS,
                -1, 0);
    CR_ASSERT(rows != MAP_FAILED);
    for (uint32_t i = 0; i < CR_TARGETS; i++)
        (void)get_row(cr_targets[i].name);
    for (enum cr_harm harm = 0; harm < CR_HARMS; harm++)
        (void)get_row(cr_harm_name(harm));
    for (uint32_t i = 0; i < MOMENTS; i++)
        (void)get_row(moments[i]);
    for (uint32_t i = 0; i < CR_COUNT_OF(sizes); i++)
        (void)get_row(sizes[i]);
    for (uint32_t i = 0; i < RETENTIONS; i++)
        (void)get_row(retentions[i]);
}

static void count_seed(const char *name, bool applies)
{
    get_row(name)->seeds[cr_advice.effort] += applies;
}

void cr_sweep_print(void)
{
    printf("%-20s %9s %9s %9s %9s\n", "", "by itself", "command", "restore", "recovery");
    for (const struct row *row = rows; row->name; row++)
        printf("%-20s %9u %9u %9u %9u\n", row->name, row->seeds[0], row->seeds[1], row->seeds[2],
               row->seeds[3]);
}

/* ---- waiting ---- */

/* Pauses grow with the wait. False: it has lasted too long. */
static bool pause_since(uint64_t began_us)
{
    cr_threads_sleep(100 * CR_MS + (cr_world.now_us - began_us) / 8);
    return cr_world.now_us < began_us + HEAL_US;
}

/* Follows all advice until each node is ready, and a new payment is final at node 0. */
static void heal_network(void)
{
    const uint64_t began_us = cr_world.now_us;
    while (!cr_advice_attend() || !cr_payers_pay_at(0))
        if (!pause_since(began_us)) cr_world_fail("STUCK: %s", cr_advice_complaint());
}

static void make_payments(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        (void)cr_payers_pay_at(cr_draw(cr_world.machines));
        cr_threads_sleep(cr_draw(400 * CR_MS));
    }
}

/* ---- the network ---- */

static void set_retention(struct cr_machine *machine)
{
    const bool is_first = machine->number == 0;
    if (network.retention == ONE_ARCHIVE && is_first)
        cr_machine_set(machine, "storage.archive", "true");
    else
        cr_machine_set(machine, "storage.log_bytes",
                       network.retention == WHOLE_LOGS ? "1TiB" : "0");
    if (network.retention != ONE_HISTORY) return;
    cr_machine_set(machine, is_first ? "storage.keep_days" : "storage.keep_bytes",
                   is_first ? "3650" : "0");
}

static uint64_t read_newest_epoch(void)
{
    struct cr_reply reply = {0};
    cr_http_get(&reply, "/v1/epochs/latest");
    const uint64_t epoch = cr_member_number(reply.json, "epoch");
    json_decref(reply.json);
    return epoch;
}

static void make_backup(void)
{
    const struct cr_output output = cr_creto(cr_machine(0), "backup new backup");
    const char *commit = strstr(output.text, "up to commit ");
    if (output.code != 0 || !commit) cr_world_fail("VERDICT: no backup: %s", output.text);
    cr_advice.backup_commit = strtoull(commit + strlen("up to commit "), NULL, 10);
}

void cr_sweep_prepare(uint64_t number)
{
    static const uint32_t machines[] = {4, 3, 1, 4}, founders[] = {4, 3, 1, 1};
    const size_t shape = number % CR_COUNT_OF(sizes);
    size = sizes[shape];
    cr_world.machines = machines[shape];
    cr_world.founders = founders[shape];
    network.retention = (enum retention)((number / CR_COUNT_OF(sizes) + shape) % RETENTIONS);
    cr_advice.peers_keep_history = cr_world.machines > 1 && network.retention != ONE_HISTORY;
    network.is_old = number % 13 == 12;
    cr_world_note(0, "--- NETWORK: %s, %s", size, retentions[network.retention]);
    cr_machines_start();
    for (uint32_t i = 0; i < cr_world.machines; i++)
        set_retention(cr_machine(i));
    cr_payers_add_validators();
    if (cr_world.founders < cr_world.machines) cr_threads_sleep(10 * CR_SECOND);
    heal_network();
    if (cr_world.setup.first_protocol != cr_world.setup.protocol) {
        if (cr_world.founders < cr_world.machines) cr_payers_choose_protocol();
        cr_payers_await_protocol();
    }
    make_payments(6);
    if (network.is_old) cr_threads_sleep(150 * CR_SECOND);
    /* Pruning begins after two snapshots, and a lone validator never prunes. */
    while (network.retention != WHOLE_LOGS && cr_world.machines > 1 &&
           cr_world.counts.prunings == 0) {
        if (cr_naive_txs_count() > 100) cr_world_fail("STUCK: no node prunes its log");
        make_payments(1);
        cr_threads_sleep(CR_SECOND);
    }
    cr_payers_write_ballast();
    make_payments(8);
    cr_pages_judge();
    network.backup_epoch = read_newest_epoch();
    make_backup();
    make_payments(cr_draw(6));
    cr_advice.effort = CR_EFFORT_NONE; /* a node that joins may have asked for a proof of keys */
}

/* ---- what has no other copy ---- */

static bool is_in(const struct victim *victim, const char *folder)
{
    return strncmp(victim->injury.path, folder, strlen(folder)) == 0;
}

static uint64_t read_floor(const struct cr_machine *machine)
{
    const struct cr_files *io = cr_memory_disk_files(machine->disk);
    const int folder = cr_files_open(io, CR_NO_FOLDER, "data/log", O_RDONLY | O_DIRECTORY);
    struct cr_log_floor floor = {0};
    CR_ASSERT(cr_log_floor_read(io, folder, &cr_machines_genesis()->id, &floor) != CR_ERR_CORRUPT);
    cr_files_close(io, folder);
    return floor.commit;
}

/* An honest peer without damage has all commits after this one in its log. */
static uint64_t floor_of_peers(void)
{
    uint64_t floor = UINT64_MAX;
    for (uint32_t i = 0; i < cr_world.machines; i++) {
        if (!cr_machine(i)->may_be_damaged && (i != CR_LIAR || cr_world.counts.lies == 0))
            floor = cr_min(floor, read_floor(cr_machine(i)));
    }
    return floor;
}

static bool peer_has_records(const struct victim *victim)
{
    return victim->injury.commits.last == 0 || victim->injury.commits.first > floor_of_peers();
}

/* The damaged commits of which neither a peer, the backup nor the own log has a copy. */
static struct cr_commit_range find_lost(const struct victim *victim)
{
    /* A process goes on writing into a file that was removed, until it notices that. */
    const bool is_still_written = victim->moment == RUNNING &&
                                  victim->injury.harm == CR_HARM_REMOVED &&
                                  cr_world.machines == 1 && strstr(victim->injury.path, ".seg");
    const uint64_t last =
        cr_max(victim->injury.commits.last, is_still_written ? cr_advice.kept_commit : 0);
    const struct cr_commit_range lost = {
        cr_max(victim->injury.commits.first, cr_advice.backup_commit + 1),
        cr_min(last, floor_of_peers())};
    const bool has_copy =
        cr_world.machines == 1 ? is_in(victim, "data/history") : network.retention != ONE_HISTORY;
    if (has_copy || victim->machine->denies_loss || lost.first > lost.last)
        return (struct cr_commit_range){0};
    return lost;
}

/* The commits whose history a node need not have. Peers that keep nothing also delete what it has
 * missed while it was down. */
static struct cr_commit_range find_gap(const struct victim *victim)
{
    const struct cr_commit_range lost = find_lost(victim);
    if (network.retention != ONE_HISTORY || cr_world.machines == 1) return lost;
    if (victim != victims) return (struct cr_commit_range){1, UINT64_MAX};
    if (!victim->machine->has_skipped || floor_of_peers() < victim->commit) return lost;
    return (struct cr_commit_range){lost.last > 0 ? lost.first : victim->commit, floor_of_peers()};
}

/* ---- the judge ---- */

/* A lone validator has only those of its backup if it has lost their file, or their commits. */
static bool find_certificates(struct cr_reply *reply)
{
    const bool is_lost = strcmp(victims->injury.path, "data") == 0 ||
                         strcmp(victims->injury.path, "data/epochs") == 0 ||
                         (cr_advice.kept_commit > 0 && cr_advice.kept_commit <= victims->commit);
    const uint64_t last = cr_world.machines == 1 && is_lost ? network.backup_epoch : newest_epoch;
    for (uint64_t epoch = 2; epoch <= last; epoch++) {
        cr_http_get(reply, "/v1/epochs/%" PRIu64, epoch);
        if (reply->status != CR_HTTP_OK) return false;
    }
    return true;
}

static void judge_recovery(void)
{
    /* Only the log is synced, so it may be the one copy after a loss of power. */
    const struct cr_commit_range lost = find_lost(victims);
    const uint64_t next = cr_advice.kept_commit + 1;
    const bool has_state =
        !victims->machine->has_lost_power && strcmp(victims->injury.path, "data") != 0;
    if (cr_advice.lost_txs == 0) return;
    if (cr_world.machines == 1 && !has_state && lost.first <= next && next <= lost.last) return;
    cr_world_fail("LOST: a recovery from commit %" PRIu64
                  " gives up %u transactions that had a copy",
                  cr_advice.kept_commit, cr_advice.lost_txs);
}

static void audit_victim(const struct victim *victim)
{
    const uint64_t began_us = cr_world.now_us;
    struct cr_reply reply = {.machine = victim->machine->number};
    judge_recovery();
    while (!find_certificates(&reply) || !cr_readers_find_all(&reply, find_gap(victim))) {
        if (!pause_since(began_us)) {
            cr_world_fail("LOST: node%u has no complete answer to %s: %u %.400s", reply.machine,
                          reply.target, reply.status, reply.json ? json_dumps(reply.json, 0) : "");
        }
        if (!cr_advice_attend()) heal_network();
    }
    json_decref(reply.json);
}

static const char *check_of(const struct victim *victim)
{
    return is_in(victim, "backup") ? "backup verify backup" : "repair";
}

/* A healthy node, too, may be without a snapshot, a run of the index, or a piece whose commits are
 * in its log. */
static bool must_be_found(const struct victim *victim)
{
    const struct cr_injury *injury = &victim->injury;
    if (injury->harm != CR_HARM_REMOVED) return injury->target->is_checked;
    if (strcmp(injury->path, "data/epochs") == 0) return newest_epoch > 0;
    if (strstr(injury->path, ".snapshot") || is_in(victim, "data/index")) return false;
    if (is_in(victim, "data/history") && injury->commits.first > read_floor(victim->machine))
        return false;
    return injury->target->is_checked;
}

/* Right after the damage. */
static void judge_first_check(const struct victim *victim)
{
    const struct cr_injury *injury = &victim->injury;
    const struct cr_output output = cr_advice_run(victim->machine, check_of(victim));
    if (injury->target->spot >= CR_SPOT_NONE && output.code != 0)
        cr_world_fail("VERDICT: a finding without damage: %s", output.text);
    if (output.code == 0 && victim->moment == STOPPED && must_be_found(victim))
        cr_world_fail("VERDICT: 'creto %s' does not find the damage of %s", check_of(victim),
                      injury->path);
}

static void scrub_files(const struct victim *victim)
{
    if (victim->machine->process)
        cr_threads_hurry(victim->machine->process, "cr-scrubber", CR_BUCKETS + 16);
}

/* In the end a check may find only what has no other copy. */
static void judge_last_check(const struct victim *victim)
{
    for (uint32_t checks = 1;; checks++) {
        const struct cr_output output = cr_advice_run(victim->machine, check_of(victim));
        if (output.code == 0 || find_lost(victim).last > 0) return;
        if (is_in(victim, "data/log") && !peer_has_records(victim)) return;
        if (checks == CHECKS_MAX)
            cr_world_fail("UNREPAIRED: node%u: %s", victim->machine->number, output.text);
        const char *plan = strstr(output.text, "again with --apply");
        if (checks > 1 || is_in(victim, "backup"))
            (void)cr_advice_follow(victim->machine, plan ? plan : output.text);
        cr_machine_start(victim->machine);
        heal_network();
        scrub_files(victim);
        cr_threads_sleep(checks == 1 ? REPAIR_US : SILENT_PEER_US);
        heal_network();
        audit_victim(victim);
    }
}

/* Whatever the program agrees to delete must not be missed. */
static void judge_discard(const struct victim *victim)
{
    if (!cr_disk_has(victim->machine->disk, "data/set-aside-1")) return;
    if (cr_advice_run(victim->machine, "repair --discard 1 --apply").code != 0) return;
    cr_machine_start(victim->machine);
    heal_network();
    audit_victim(victim);
}

/* The state of a simulation is small, so a second one would pass for a small repair. */
static void judge_state_figures(const struct victim *victim, uint64_t fetched)
{
    const struct cr_injury *injury = &victim->injury;
    const bool is_save = strstr(injury->path, ".tree") || strstr(injury->path, ".snapshot");
    if (injury->harm != CR_HARM_BIT || (is_save && victim->saves < 2)) return;
    if (victim->machine->has_rebuilt)
        cr_world_fail("SPACE: one bit in %s needs room for a second state", injury->path);
    if (cr_advice.effort > CR_EFFORT_COMMAND)
        cr_world_fail("PERSON: one bit in %s has needed more than a repair", injury->path);
    if (fetched > FETCH_FACTOR * injury->bytes + FETCH_EXTRA_BYTES)
        cr_world_fail("FETCHED: %" PRIu64 " bytes for one bit in %s", fetched, injury->path);
}

static void judge_figures(const struct victim *victim)
{
    const struct cr_injury *injury = &victim->injury;
    const uint64_t fetched =
        cr_network_fetched_bytes(victim->machine->number) - victim->fetched_bytes;
    if (cr_advice.has_needed_space) cr_world_fail("SPACE: a repair needs more room than its files");
    if (victims_count == 1 && strstr(injury->path, "data/state/"))
        judge_state_figures(victim, fetched);
    if (victims_count > 1 || !strstr(injury->path, ".seg")) return;
    if (injury->harm == CR_HARM_BIT && cr_advice.effort == CR_EFFORT_RESTORE &&
        injury->commits.last <= cr_advice.backup_commit)
        cr_world_fail("SPACE: one bit in %s needs room for a whole backup", injury->path);
    if (cr_world.machines == 1 || !peer_has_records(victim)) return;
    if (injury->harm == CR_HARM_BIT && cr_advice.effort > CR_EFFORT_NONE)
        cr_world_fail("PERSON: one bit in %s has needed the operator", injury->path);
    if (fetched > FETCH_FACTOR * injury->bytes + FETCH_EXTRA_BYTES)
        cr_world_fail("FETCHED: %" PRIu64 " bytes for %" PRIu64 " damaged ones", fetched,
                      injury->bytes);
}

/* ---- one seed ---- */

/* So a seed keeps its kind of damage when the product changes how many numbers it draws. */
static void begin_choices(void)
{
    static uint32_t count;
    cr_world.prng = cr_prng_stream(cr_world.seed, 2, count++);
}

static void describe_victim(const struct victim *victim)
{
    const struct cr_injury *injury = &victim->injury;
    const size_t used = strlen(cr_world.situation);
    snprintf(cr_world.situation + used, sizeof cr_world.situation - used,
             "  %s, %s; node%u, %s; %s, %s %s\n", size, retentions[network.retention],
             victim->machine->number, moments[victim->moment], injury->target->name,
             cr_harm_name(injury->harm), injury->path);
}

/* Sets an intact part aside, and deletes it if the program agrees. Else it undoes the mistake. With
 * fewer than four validators the chain would not go on without the log. */
static void repair_needlessly(struct cr_machine *machine)
{
    static const char *const parts[] = {"state", "history", "certificates", "log", "data"};
    const uint32_t count = cr_world.machines == CR_MACHINES ? 5 : 3;
    char line[64];
    snprintf(line, sizeof line, "repair --set-aside %s --apply", parts[cr_draw(count)]);
    cr_advice.effort = CR_EFFORT_COMMAND;
    (void)cr_advice_run(machine, line);
    cr_machine_start(machine);
    heal_network();
    cr_threads_sleep(cr_draw(3 * CR_SECOND));
    if (cr_advice_run(machine, "repair --discard 1 --apply").code != 0)
        (void)cr_advice_run(machine, "repair --undo 1 --apply");
}

static const struct cr_target *draw_target(const struct cr_machine *machine)
{
    if (machine->signer && cr_draw(8) == 0)
        return &cr_targets[CR_NODE_TARGETS + cr_draw(CR_TARGETS - CR_NODE_TARGETS)];
    return &cr_targets[cr_draw(cr_draw(4) == 0 ? LOG_TARGETS : CR_NODE_TARGETS)];
}

static void injure_machine(struct cr_machine *machine)
{
    struct victim *victim = &victims[victims_count++];
    begin_choices();
    *victim = (struct victim){.machine = machine,
                              .moment = (enum moment)cr_draw(MOMENTS),
                              .commit = cr_naive_newest() - 1,
                              .fetched_bytes = cr_network_fetched_bytes(machine->number)};
    if (victim->moment == KILLED || victim->moment == POWERLESS)
        cr_machine_crash(machine, victim->moment == POWERLESS);
    if (victim->moment != RUNNING) cr_machine_stop(machine);
    machine->may_be_damaged = true;
    machine->has_rebuilt = false;
    json_t *saves = cr_disk_find(machine->disk, "data/state/*.tree");
    victim->saves = json_array_size(saves);
    json_decref(saves);
    cr_world_note(machine->number, "--- VICTIM: %s", moments[victim->moment]);
    begin_choices();
    for (bool is_done = false; !is_done;) {
        const struct cr_target *target = draw_target(machine);
        const enum cr_harm harm = cr_draw(4) == 0 ? CR_HARM_BIT : (enum cr_harm)cr_draw(CR_HARMS);
        if (victim->moment == RUNNING && target->spot == CR_SPOT_FOLDER) continue;
        if (victim != victims && target->spot == CR_SPOT_MISTAKE) continue;
        is_done = cr_damage(target < cr_targets + CR_NODE_TARGETS ? machine : machine->signer,
                            target, harm, &victim->injury);
    }
    /* A signer reads its key only once. */
    if (is_in(victim, "signer")) cr_machine_crash(machine->signer, false);
    describe_victim(victim);
    cr_advice.free_bytes += victim->injury.file_bytes + RECORD_OF_REPAIR_BYTES;
    if (victim->moment != RUNNING && machine->bytes_max + machine->names_max == 0)
        judge_first_check(victim);
}

/* While its node starts with the damage. */
static void disturb_signer(struct cr_machine *machine)
{
    cr_threads_sleep(cr_draw(400 * CR_MS));
    cr_signers_cause_fault(machine);
    cr_threads_sleep(cr_draw(2 * CR_SECOND));
    cr_signers_end_faults(machine);
}

void cr_sweep_run(void)
{
    const bool has_kills = cr_draw(4) == 0;
    make_payments(cr_draw(2));
    newest_epoch = read_newest_epoch();
    if (cr_draw(2) == 0) (void)cr_payers_pay_at(0);
    injure_machine(cr_machine(0));
    begin_choices();
    if (victims->injury.target->spot == CR_SPOT_MISTAKE)
        repair_needlessly(cr_machine(0));
    else if (cr_world.machines > 1 && cr_draw(8) == 0)
        injure_machine(cr_machine(2));
    else if (cr_draw(3) == 0)
        cr_network_set_provider((enum cr_provider)(1 + cr_draw(CR_PROVIDERS - 1)));
    const struct victim *const end = victims + victims_count;
    const uint64_t crashes = cr_world.counts.crashes;
    cr_advice.kills = has_kills ? 2 : 0;
    cr_machine(0)->calls_left = has_kills ? 1 + cr_draw(40) : 0;
    for (const struct victim *victim = victims; victim < end; victim++)
        cr_machine_start(victim->machine);
    if (cr_machine(0)->signer && cr_draw(3) == 0) disturb_signer(cr_machine(0));
    heal_network();
    for (const struct victim *victim = victims; victim < end; victim++) {
        if (victim->machine->bytes_max + victim->machine->names_max > 0)
            make_payments(8);
        else
            scrub_files(victim);
        cr_machine_limit(victim->machine, 0, 0);
    }
    heal_network();
    for (const struct victim *victim = victims; victim < end; victim++) {
        audit_victim(victim);
        judge_last_check(victim);
        judge_discard(victim);
        judge_figures(victim);
        cr_machine_start(victim->machine);
        count_seed(victim->injury.target->name, true);
        count_seed(cr_harm_name(victim->injury.harm), victim->injury.bytes > 0);
        count_seed(moments[victim->moment], true);
    }
    count_seed(size, true);
    count_seed(retentions[network.retention], true);
    count_seed("old", network.is_old);
    count_seed("an older protocol", cr_world.setup.protocol != CR_PROTOCOL_NEWEST);
    count_seed("a changed protocol", cr_world.setup.protocol != cr_world.setup.first_protocol);
    count_seed("with signers", cr_world.setup.signers != 0);
    count_seed("a large state", cr_world.setup.ballast_batches > 0);
    count_seed("two nodes", victims_count > 1);
    count_seed("a peer has lied", cr_world.counts.lies > 0);
    count_seed("killed meanwhile", cr_world.counts.crashes > crashes);
    count_seed("all seeds", true);
}
