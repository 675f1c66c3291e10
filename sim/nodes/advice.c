/* SPDX-License-Identifier: Apache-2.0 */
#include "advice.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/transport.h"
#include "disk.h"
#include "http.h"
#include "keys.h"
#include "naive.h"
#include "sockets.h"

enum { TRIES_MAX = 3, TEXT_BYTES = 1400 };
#define PATIENCE_US (15 * CR_SECOND) /* with a status that may pass */

struct cr_advice cr_advice;
static char complaint[TEXT_BYTES];

const char *cr_advice_complaint(void)
{
    return complaint;
}

static void note_effort(enum cr_effort effort)
{
    if (effort > cr_advice.effort) cr_advice.effort = effort;
}

/* ---- commands ---- */

struct cr_output cr_advice_run(struct cr_machine *machine, const char *line)
{
    const bool is_tight =
        strncmp(line, "repair", strlen("repair")) == 0 && cr_advice.effort < CR_EFFORT_RESTORE;
    struct cr_output output = {.code = CR_KILLED};
    cr_machine_stop(machine);
    cr_machine_limit(machine,
                     is_tight ? cr_memory_disk_bytes(machine->disk) + cr_advice.free_bytes : 0, 0);
    while (output.code == CR_KILLED) {
        machine->calls_left = cr_advice.kills > 0 ? 1 + cr_draw(1 + cr_draw(60)) : 0;
        output = cr_creto(machine, "%s", line);
        cr_advice.kills -= output.code == CR_KILLED;
    }
    machine->calls_left = 0;
    cr_machine_limit(machine, 0, 0);
    if (!strstr(output.text, "No space left")) return output;
    cr_advice.has_needed_space = true;
    return cr_creto(machine, "%s", line);
}

static void run_and_follow(struct cr_machine *machine, const char *line)
{
    const struct cr_output output = cr_advice_run(machine, line);
    if (output.code != 0) (void)cr_advice_follow(machine, output.text);
}

static void restore_keys(struct cr_machine *machine, const char *unused)
{
    (void)unused;
    cr_machine_stop(machine);
    cr_stub_keys_write(machine->disk, machine->number);
}

static bool names_wrong_socket(struct cr_machine *machine)
{
    static const char socket[] = "\"" CR_SIGNER_PATH "\"";
    const struct cr_contents file = cr_disk_read(machine->disk, "keys/consensus.key");
    const bool is_wrong = file.bytes && !memmem(file.bytes, file.count, socket, strlen(socket));
    free(file.bytes);
    return is_wrong;
}

static void correct_socket(struct cr_machine *machine, const char *unused)
{
    restore_keys(machine, unused);
}

/* What `creto key restore --replace` and `creto signer add` come to. */
static void restore_signer_key(struct cr_machine *machine, const char *unused)
{
    (void)unused;
    cr_stub_keys_write_signer(machine->signer->disk, machine->number);
}

static void run_at_signer(struct cr_machine *machine, const char *line)
{
    const struct cr_output output = cr_advice_run(machine->signer, line);
    if (output.code != 0) cr_world_fail("STUCK: creto %s: %s", line, output.text);
    cr_machine_start(machine->signer);
}

static void restart_node(struct cr_machine *machine, const char *unused)
{
    (void)unused;
    cr_machine_stop(machine);
}

static void end_archive(struct cr_machine *machine, const char *unused)
{
    (void)unused;
    cr_machine_stop(machine);
    cr_machine_set(machine, "storage.archive", "false");
}

static void make_space(struct cr_machine *machine, const char *unused)
{
    (void)unused;
    cr_machine_limit(machine, 0, 0);
}

/* What `creto epoch show --proof` at the last node and `creto init --epochs` come to. */
static void prove_keys(struct cr_machine *machine, const char *unused)
{
    struct cr_reply reply = {.machine = cr_world.machines - 1};
    json_t *proof = json_array();
    (void)unused;
    do {
        cr_http_get(&reply, "/v1/epochs/%zu?full=1", 2 + json_array_size(proof));
    } while (reply.status == CR_HTTP_OK && json_array_append(proof, reply.json) == 0);
    char *text = json_dumps(proof, JSON_COMPACT);
    cr_machine_stop(machine);
    cr_disk_write(machine->disk, "home/epochs.json", text, strlen(text));
    free(text);
    json_decref(proof);
    json_decref(reply.json);
}

/* docs/guides/backup.md, Restoring. */
static void restore_backup(struct cr_machine *machine, const char *line)
{
    note_effort(CR_EFFORT_RESTORE);
    (void)cr_advice_run(machine, "repair --set-aside data --apply");
    const struct cr_output output = cr_advice_run(machine, line);
    if (strstr(output.text, "--salvage"))
        (void)cr_advice_run(machine, "backup restore backup --salvage");
}

/* ---- docs/guides/recovery.md ---- */

static uint64_t number_after(const char *text, const char *words)
{
    const char *at = strstr(text, words);
    return at ? strtoull(at + strlen(words), NULL, 10) : 0;
}

static bool follow_stopped(struct cr_machine *machine, const char *text)
{
    const bool has_followed = cr_advice_follow(machine, text);
    cr_machine_stop(machine);
    return has_followed;
}

static struct cr_output propose_recovery(struct cr_machine *machine)
{
    for (;;) {
        cr_memory_disk_remove_folder(machine->disk, "manifest.json");
        const struct cr_output output = cr_creto(machine, "recover new manifest.json");
        const char *keeping = strstr(output.text, "to keep them, run");
        if (keeping && follow_stopped(machine, keeping)) continue;
        if (output.code == 0 || cr_world.machines > 1) return output;
        if (!follow_stopped(machine, output.text))
            cr_world_fail("STUCK: no manifest: %s", output.text);
    }
}

/* Returns the node with the newest data, which then has the manifest. */
static struct cr_machine *choose_author(char trusted[100])
{
    struct cr_machine *author = NULL;
    cr_advice.kept_commit = 0;
    for (uint32_t i = 0; i < cr_world.machines; i++) {
        const struct cr_output output = propose_recovery(cr_machine(i));
        const uint64_t kept = number_after(output.text, "all up to commit ");
        if (output.code != 0 || kept <= cr_advice.kept_commit) continue;
        author = cr_machine(i);
        cr_advice.kept_commit = kept;
        CR_ASSERT(sscanf(strstr(output.text, "recovery    "), "recovery %99s", trusted) == 1);
    }
    if (!author) cr_world_fail("STUCK: no node can make a manifest");
    return author;
}

static void pass_manifest(struct cr_machine *author, struct cr_machine *machine, const char *line)
{
    cr_disk_copy(author->disk, machine->disk, "manifest.json");
    for (;;) {
        const struct cr_output output = cr_advice_run(machine, line);
        if (output.code == 0) break;
        const char *restore = strstr(output.text, "restore a backup of the node that made");
        if (restore) {
            cr_memory_disk_remove_folder(author->disk, "backup");
            cr_memory_disk_remove_folder(machine->disk, "backup");
            (void)cr_advice_run(author, "backup new backup");
            cr_disk_copy(author->disk, machine->disk, "backup/*");
        }
        if (!follow_stopped(machine, restore ? restore : output.text))
            cr_world_fail("STUCK: node%u, creto %s: %s", machine->number, line, output.text);
    }
    cr_disk_copy(machine->disk, author->disk, "manifest.json");
}

static uint32_t count_undamaged(void)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < cr_world.machines; i++)
        count += !cr_machine(i)->may_be_damaged;
    return count;
}

static void recover_chain(struct cr_machine *adviser, const char *unused)
{
    static bool is_recovering;
    char trusted[100], line[200];
    (void)unused;
    if (is_recovering) return;
    is_recovering = true;
    if (count_undamaged() * 3 > cr_world.machines * 2)
        cr_world_fail("ADVICE: node%u asks for a recovery beside an intact quorum: %s",
                      adviser->number, complaint);
    note_effort(CR_EFFORT_RECOVERY);
    for (uint32_t i = 0; i < cr_world.machines; i++) {
        cr_machine_stop(cr_machine(i));
        cr_machine(i)->calls_left = 0;
    }
    struct cr_machine *author = choose_author(trusted);
    if (cr_advice.kept_commit < cr_advice.backup_commit) { /* the guide: look for newer data */
        restore_backup(cr_machine(0), "backup restore backup");
        author = choose_author(trusted);
    }
    cr_advice.lost_txs += cr_naive_rewind(cr_advice.kept_commit);
    snprintf(line, sizeof line, "signer allow " CR_SIGNER_FOLDER " %" PRIu64,
             number_after(trusted, ""));
    for (uint32_t i = 0; i < cr_world.machines; i++)
        if (cr_machine(i)->signer) run_at_signer(cr_machine(i), line);
    snprintf(line, sizeof line, "recover sign manifest.json --trusted %s", trusted);
    for (uint32_t i = 0; i < cr_world.machines; i++)
        pass_manifest(author, cr_machine(i), line);
    snprintf(line, sizeof line, "recover apply manifest.json --trusted %s", trusted);
    for (uint32_t i = 0; i < cr_world.machines; i++)
        pass_manifest(author, cr_machine(i), line);
    for (uint32_t i = 0; i < cr_world.machines; i++)
        cr_machine_start(cr_machine(i));
    is_recovering = false;
}

/* ---- from words to steps ---- */

static const struct step {
    const char *words;
    void (*take)(struct cr_machine *machine, const char *line);
    const char *line;
} steps[] = {
    {"'creto repair'", run_and_follow, "repair --apply"},
    {"'creto repair --apply'", run_and_follow, "repair --apply"},
    {"again with --apply", run_and_follow, "repair --apply"},
    {"'creto repair --from", run_and_follow, "repair --from backup --apply"},
    {"a backup of this node may", run_and_follow, "repair --from backup --apply"},
    {"'creto repair --undo", run_and_follow, "repair --undo 1 --apply"},
    {"'creto repair --former-state", run_and_follow, "repair --former-state --apply"},
    {"--set-aside log", run_and_follow, "repair --set-aside log --apply"},
    {"--set-aside state", run_and_follow, "repair --set-aside state --apply"},
    {"--set-aside data", run_and_follow, "repair --set-aside data --apply"},
    {"'creto guard keep'", run_and_follow, "guard keep"},
    {"'creto guard adopt --log'", run_and_follow, "guard adopt --log"},
    {"'creto guard forget'", run_and_follow, "guard forget"},
    {"'creto backup new --repair'", run_and_follow, "backup new backup --repair"},
    {"'creto backup restore' again", run_and_follow, "backup restore backup"},
    {"restore a backup", restore_backup, "backup restore backup"},
    {"'creto key restore'", restore_keys, ""},
    {"check its socket", correct_socket, ""},
    {"--replace' and 'creto signer add'", restore_signer_key, ""},
    {"creto signer forget", run_at_signer, "signer forget " CR_SIGNER_FOLDER " --apply"},
    {"'creto init --epochs", prove_keys, ""},
    {"restart the node", restart_node, ""},
    {"unset storage.archive", end_archive, ""},
    {"No space left", make_space, ""},
    {"'creto recover new", recover_chain, ""},
    {"docs/guides/recovery.md", recover_chain, ""},
};

bool cr_advice_follow(struct cr_machine *machine, const char *text)
{
    static uint32_t all_tries[CR_MACHINES][CR_COUNT_OF(steps)];
    uint32_t *tries = all_tries[machine->number];
    const char *first = NULL;
    size_t best = 0;
    if (cr_advice.peers_keep_history && strstr(text, "if no peer keeps the history")) return false;
    for (size_t i = 0; i < CR_COUNT_OF(steps); i++) {
        const char *at = strcasestr(text, steps[i].words);
        if (!at || tries[i] == TRIES_MAX) continue;
        if (steps[i].take == prove_keys && cr_world.machines == 1) continue; /* none has joined */
        if (steps[i].take == correct_socket && !names_wrong_socket(machine)) continue;
        if (strstr(steps[i].line, "backup") && !cr_disk_has(machine->disk, "backup")) continue;
        if (first && (tries[i] == tries[best] ? at > first : tries[i] > tries[best])) continue;
        first = at;
        best = i;
    }
    if (!first) return false;
    cr_world_note(machine->number, "--- the operator follows %s", steps[best].words);
    tries[best]++;
    note_effort(CR_EFFORT_COMMAND);
    steps[best].take(machine, steps[best].line);
    cr_machine_start(machine);
    return true;
}

static const char *member_text(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text ? text : "";
}

/* True: the node is ready. Else `text` gets its reasons. */
static bool read_status(uint32_t machine, char text[TEXT_BYTES])
{
    struct cr_reply reply = {.machine = machine};
    cr_http_get(&reply, "/v1/node/status");
    const bool is_ready = json_is_true(json_object_get(reply.json, "ready"));
    snprintf(text, TEXT_BYTES, "node%u: %s; %s; %s", machine,
             member_text(reply.json, "not_ready_because"), member_text(reply.json, "advice"),
             member_text(reply.json, "detail"));
    json_decref(reply.json);
    return is_ready;
}

/* The service manager gets one try before the operator looks at a failure. */
static bool attend_machine(struct cr_machine *machine)
{
    static uint64_t quiet_us[CR_MACHINES]; /* since then it has waited for help; 0: it is ready */
    uint64_t *since_us = &quiet_us[machine->number];
    char text[TEXT_BYTES];
    if (machine->failures > 1 && cr_advice_follow(machine, machine->failure)) {
        *since_us = 0;
        return false;
    }
    if (machine->failures > 2 * TRIES_MAX)
        cr_world_fail("STUCK: node%u: %s", machine->number, machine->failure);
    if (cr_advice_follow(machine, machine->advice)) return false;
    const bool is_ready = read_status(machine->number, text);
    if (is_ready)
        machine->failures = 0;
    else if (machine->may_be_damaged || complaint[0] == 0)
        memcpy(complaint, text, sizeof text);
    if (*since_us == 0) *since_us = cr_world.now_us;
    if (is_ready || (cr_world.now_us > *since_us + PATIENCE_US && cr_advice_follow(machine, text)))
        *since_us = 0;
    return is_ready;
}

bool cr_advice_attend(void)
{
    bool are_ready = true;
    complaint[0] = 0;
    for (uint32_t i = 0; i < cr_world.machines; i++)
        are_ready &= attend_machine(cr_machine(i));
    return are_ready;
}
