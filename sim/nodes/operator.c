/* SPDX-License-Identifier: Apache-2.0 */
#include "operator.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "api/transport.h"
#include "kernel.h"
#include "machine.h"
#include "network.h"
#include "pages.h"
#include "payers.h"
#include "readers.h"
#include "signers.h"

#define HEAL_US (120 * CR_SECOND)

enum { READERS = 2, FAULTS_PER_STEP_MAX = 5, PATH_BYTES = 128 };

static struct cr_memory_disk *copies[CR_MACHINES]; /* of an earlier step; NULL: none */
static uint32_t victim;
static uint32_t limited = CR_MACHINES;   /* the node that has storage.keep_bytes, if any */
static char damaged_segment[PATH_BYTES]; /* the last one in the log of the victim; "": none */

/* ---- flipped bits ---- */

struct file_choice {
    const struct cr_files *io;
    const char *folder; /* that is being listed */
    uint32_t seen;
    char path[PATH_BYTES];
    uint64_t bytes;
};

/* Chooses one of the files below a name, each with the same probability. */
static bool choose_file(void *argument, const char *name)
{
    struct file_choice *choice = argument;
    const char *parent = choice->folder;
    char path[PATH_BYTES];
    snprintf(path, sizeof path, "%s%s%s", parent, parent[0] ? "/" : "", name);
    int fd = cr_files_open(choice->io, CR_NO_FOLDER, path, O_RDONLY | O_DIRECTORY);
    if (fd >= 0) {
        choice->folder = path;
        (void)cr_files_list(choice->io, fd, choose_file, choice);
        choice->folder = parent;
    } else {
        fd = cr_files_open(choice->io, CR_NO_FOLDER, path, O_RDONLY);
        if (fd < 0) return true;
        const int64_t bytes = cr_files_size(choice->io, fd);
        if (bytes > 0 && cr_draw(++choice->seen) == 0) {
            snprintf(choice->path, sizeof choice->path, "%s", path);
            choice->bytes = (uint64_t)bytes;
        }
    }
    cr_files_close(choice->io, fd);
    return true;
}

static void flip_bit(struct cr_machine *machine)
{
    static const char *const places[] = {"data",        "data/log",     "data/state",  "data/index",
                                         "data/epochs", "data/history", "data/history"};
    struct file_choice choice = {.io = cr_memory_disk_files(machine->disk), .folder = ""};
    (void)choose_file(&choice, places[cr_draw(CR_COUNT_OF(places))]);
    if (choice.seen == 0) return;
    const uint32_t bit = cr_draw(8 * choice.bytes);
    cr_world_note(machine->number, "--- a bit flips in byte %u of %s", bit / 8, choice.path);
    cr_memory_disk_flip(machine->disk, choice.path, bit);
    machine->may_be_damaged = true;
    cr_world.counts.flips++;
    if (strstr(choice.path, "/log/") && strcmp(choice.path, damaged_segment) > 0)
        memcpy(damaged_segment, choice.path, PATH_BYTES);
}

/* Any start may cost such a node its log. If another node lost its own meanwhile, more than F would
 * be faulty. */
static bool has_damaged_log(void)
{
    const struct cr_files *io = cr_memory_disk_files(cr_machine(victim)->disk);
    if (!cr_files_has(io, CR_NO_FOLDER, damaged_segment)) damaged_segment[0] = 0;
    return damaged_segment[0] != 0;
}

/* ---- losses: one node at a time (docs/guides/incidents.md) ---- */

/* `copy` NULL: by an empty one. */
static void replace_disk(struct cr_machine *machine, struct cr_memory_disk *copy)
{
    cr_machine_crash(machine, false);
    cr_world_note(machine->number, copy ? "--- the disk is rolled back" : "--- new disk");
    cr_world.counts.lost_disks++;
    damaged_segment[0] = 0;
    if (copy) {
        cr_memory_disk_free(machine->disk);
        machine->disk = cr_memory_disk_copy(copy);
    } else {
        cr_memory_disk_remove_folder(machine->disk, "data");
        cr_memory_disk_remove_folder(machine->disk, "keys/epoch");
    }
    cr_memory_disk_remove_folder(machine->disk, "keys/guard");
}

static void cause_loss(struct cr_machine *machine)
{
    switch (cr_draw(6)) {
    case 0: replace_disk(machine, NULL); break;
    case 1: replace_disk(machine, copies[machine->number]); break;
    case 2: /* for so long that the others prune what it needs */
        cr_machine_crash(machine, cr_draw(2) == 0);
        machine->down_until_us = cr_world.now_us + 6 * CR_SECOND;
        cr_threads_sleep(6 * CR_SECOND);
        break;
    case 3:
        cr_machine_crash(machine, false);
        cr_world_note(machine->number, "--- data/log is moved away");
        cr_memory_disk_remove_folder(machine->disk, "data/log");
        break;
    default:
        for (uint32_t left = 1 + cr_draw(3); left > 0; left--)
            flip_bit(machine);
    }
}

/* ---- faults that must lose nothing ---- */

static void cause_fault(struct cr_machine *machine)
{
    struct cr_disk_faults *faults = cr_memory_disk_faults(machine->disk);
    if (machine->signer && cr_draw(2) == 0) cr_signers_cause_fault(machine);
    switch (cr_draw(10)) {
    case 0:
        for (uint32_t i = 0; i < CR_MACHINES; i++)
            cr_machine_crash(cr_machine(i), true);
        break;
    case 1:
        if (machine->process) cr_kernel_terminate(machine->process);
        break;
    case 2:
        cr_world_note(machine->number, "--- isolated");
        cr_network_isolate(machine->number, cr_draw(2 * CR_SECOND));
        break;
    case 3:
        cr_world_note(machine->number, "--- a call of the disk will fail");
        faults->fail_at = faults->calls + 1 + cr_draw(100);
        faults->error = EIO;
        break;
    case 4:
        cr_world_note(machine->number, "--- the disk is nearly full");
        faults->bytes_max = cr_memory_disk_bytes(machine->disk) + cr_draw(100000);
        machine->may_refuse = true;
        break;
    case 5:
        if (has_damaged_log()) break;
        cr_memory_disk_free(copies[machine->number]);
        copies[machine->number] = cr_memory_disk_copy(machine->disk);
        break;
    default: machine->calls_left = 1 + cr_draw(1 + cr_draw(400));
    }
}

static void end_faults(struct cr_machine *machine)
{
    struct cr_disk_faults *faults = cr_memory_disk_faults(machine->disk);
    faults->fail_at = faults->bytes_max = 0;
    machine->calls_left = 0;
    if (machine->signer) cr_signers_end_faults(machine);
}

/* ---- steps ---- */

/* Until all nodes are ready together, and have executed a commit that does not exist yet. */
static void wait_until_ready(void)
{
    const uint64_t until_us = cr_world.now_us + HEAL_US, commit = cr_naive_newest() + 1;
    struct cr_reply reply = {0};
    while (reply.machine < CR_MACHINES) {
        cr_http_get(&reply, "/readyz");
        if (reply.status == CR_HTTP_OK && reply.executed >= commit) {
            reply.machine++;
            continue;
        }
        if (cr_world.now_us >= until_us)
            cr_world_fail("STUCK: node%u does not become ready %s", reply.machine,
                          cr_machine(reply.machine)->failure);
        reply.machine = 0;
        cr_threads_sleep(100 * CR_MS);
    }
    json_decref(reply.json);
}

static void audit_node(uint32_t machine)
{
    if (machine != limited) cr_readers_audit(machine, cr_world.now_us + HEAL_US);
}

/* Sets a limit at one node, or lifts it. One honest provider is enough, but history of protocol 1
 * needs two. */
static void change_retention(void)
{
    static const char *const limits[] = {"0", "100KiB", "1MiB"};
    const bool lifts = limited < CR_MACHINES;
    const bool is_upgraded = cr_world.setup.first_protocol != cr_world.setup.protocol;
    if (!lifts) limited = is_upgraded ? CR_LIAR : cr_draw(CR_MACHINES);
    struct cr_machine *machine = cr_machine(limited);
    cr_machine_set(machine, "storage.keep_bytes",
                   lifts ? "1TiB" : limits[cr_draw(CR_COUNT_OF(limits))]);
    if (machine->process) cr_kernel_terminate(machine->process);
    if (lifts) limited = CR_MACHINES;
}

static void run_step(void)
{
    if (!has_damaged_log()) victim = cr_draw(CR_MACHINES);

    const enum cr_provider provider = (enum cr_provider)cr_draw(CR_PROVIDERS);
    cr_world_note(CR_LIAR, "--- provider of kind %d", (int)provider);
    cr_network_set_provider(provider);
    const uint32_t was_limited = limited;
    if (cr_draw(4) == 0) change_retention();
    cause_loss(cr_machine(victim));
    for (uint32_t left = cr_draw(FAULTS_PER_STEP_MAX + 1); left > 0; left--) {
        cause_fault(cr_machine(cr_draw(2) == 0 ? victim : cr_draw(CR_MACHINES)));
        cr_threads_sleep(cr_draw(CR_SECOND));
    }
    for (uint32_t i = 0; i < CR_MACHINES; i++)
        end_faults(cr_machine(i));
    wait_until_ready();
    audit_node(victim);
    if (was_limited < CR_MACHINES) audit_node(was_limited);
}

void cr_operator_run(uint32_t steps)
{
    cr_world.machines = cr_world.founders = CR_MACHINES;
    cr_machines_start();
    for (uint32_t i = 0; i < CR_MACHINES; i++)
        cr_machine_set(cr_machine(i), "storage.log_bytes", cr_draw(8) == 0 ? "1GiB" : "0");
    cr_payers_start();
    for (uint32_t i = 0; i < READERS; i++)
        (void)cr_threads_start(NULL, cr_readers_run, NULL);
    cr_threads_sleep(cr_draw(5 * CR_SECOND));
    wait_until_ready();
    cr_payers_write_ballast();
    for (uint32_t i = 0; i < steps; i++)
        run_step();
    cr_payers_stop(cr_world.now_us + HEAL_US);
    if (limited < CR_MACHINES) change_retention();
    for (uint32_t i = 0; i < CR_MACHINES; i++)
        audit_node(i);
    cr_pages_judge();
}
