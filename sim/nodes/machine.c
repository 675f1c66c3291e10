/* SPDX-License-Identifier: Apache-2.0 */
#include "machine.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "disk.h"
#include "kernel.h"
#include "keys.h"
#include "naive.h"
#include "node/node.h"
#include "node/signer/process.h"
#include "os/log_lines.h"
#include "os/machine.h"
#include "pages.h"
#include "sockets.h"
#include "store/history/history.h"
#include "store/keys/guard_internal.h"
#include "store/log/log_internal.h"
#include "store/state/state_internal.h"
#include "store/state/state_on.h"
#include "wire/features.h"

/* So small that a few seconds have segments, saves, merges and compaction. */
enum { SEGMENT_BYTES = 256 * 1024, ROWS_BYTES = 16 * 1024, SAVED_BYTES = 64 * 1024 };

static struct cr_machine machines[2 * CR_MACHINES];
static struct cr_genesis genesis;
static char genesis_text[32]; /* what its file has instead */

struct cr_machine *cr_machine(uint32_t number)
{
    return &machines[number];
}

/* ---- the genesis, and the sizes of files ---- */

const struct cr_genesis *cr_machines_genesis(void)
{
    return &genesis;
}

static void make_genesis(void)
{
    struct cr_config_failure failure;
    snprintf(genesis.chain, sizeof genesis.chain, "simulation");
    snprintf(genesis_text, sizeof genesis_text, "{\"seed\": %u}", (unsigned)cr_world.seed);
    genesis.id = cr_hash_of(genesis_text, strlen(genesis_text));
    genesis.protocol = cr_world.setup.first_protocol;
    genesis.timestamp_ms = CR_WORLD_EPOCH_MS + cr_world.now_us / CR_MS;
    genesis.params =
        (struct cr_params){.gc_depth = 16,
                           .round_delay_us = 40 * CR_MS,
                           .idle_delay_us = cr_world.is_sweep ? 400 * CR_MS : 80 * CR_MS,
                           .checkpoint_commits = 16,
                           .score_window = 8,
                           .tx_ttl_max = 1024,
                           .epoch_rounds = 10 + cr_draw(20),
                           .payload_bytes_max = SEGMENT_BYTES / 2};
    if (cr_protocol_has(genesis.protocol, CR_FEATURE_CONTRACTS)) /* so low that calls wait */
        CR_ASSERT(cr_genesis_set(&genesis, "fuel_per_second", 2000000, &failure) == CR_OK);
    if (cr_protocol_reaches(genesis.protocol, CR_PROTOCOL_4))
        CR_ASSERT(cr_genesis_set(&genesis, "reads_per_second", 100, &failure) == CR_OK);
    if (cr_protocol_has(genesis.protocol, CR_FEATURE_GOVERNANCE))
        CR_ASSERT(cr_genesis_set(&genesis, "absent_epochs", 0, &failure) == CR_OK);
    for (uint32_t i = 0; i < cr_world.founders; i++) {
        struct cr_genesis_validator *validator = &genesis.validators[genesis.validators_count++];
        snprintf(validator->name, sizeof validator->name, "node%u", i);
        snprintf(validator->address, sizeof validator->address, "127.0.0.1:%u", 7000 + i);
        validator->stake = 1;
        validator->consensus_key = cr_stub_key(CR_ROLE_CONSENSUS, i).public;
        validator->transport_key = cr_stub_key(CR_ROLE_TRANSPORT, i).public;
    }
    if (cr_world.founders < cr_world.machines) genesis.operator_account = cr_naive_account(0);
    /* With idle accounts, a state sync takes several requests. */
    const uint32_t accounts = CR_NAIVE_ACCOUNTS + cr_draw(2) * 200;
    for (uint32_t i = 0; i < accounts; i++) {
        genesis.accounts[genesis.accounts_count++] =
            (struct cr_genesis_account){cr_stub_key(CR_ROLE_CLIENT, i).public, CR_NAIVE_BALANCE};
    }
}

static enum cr_err load_genesis(const char *path, struct cr_genesis *out,
                                struct cr_config_failure *failure)
{
    const struct cr_contents file = cr_disk_read(cr_threads_process()->disk, path);
    snprintf(failure->text, sizeof failure->text, "%s is no genesis", path);
    if (!file.bytes) return CR_ERR_NOT_FOUND;
    const bool is_intact = strcmp((const char *)file.bytes, genesis_text) == 0;
    free(file.bytes);
    if (!is_intact) return CR_ERR_CONFIG;
    /* Without the unused accounts, which take megabytes. */
    const size_t accounts = offsetof(struct cr_genesis, accounts);
    const size_t rest = accounts + sizeof genesis.accounts;
    memcpy(out, &genesis, accounts + genesis.accounts_count * sizeof genesis.accounts[0]);
    memcpy((char *)out + rest, (const char *)&genesis + rest, sizeof genesis - rest);
    return CR_OK;
}
CR_REPLACE(cr_genesis_load, load_genesis);

static enum cr_err open_log(const char *path, const struct cr_hash *genesis_id, uint64_t durable,
                            struct cr_log **out, struct cr_store_failure *failure)
{
    const struct cr_log_options options = {
        .segment_bytes = SEGMENT_BYTES, .buffer_bytes = SEGMENT_BYTES, .io = &cr_files_system};
    return cr_log_open_with(path, genesis_id, durable, &options, out, failure);
}
CR_REPLACE(cr_log_open, open_log);

static enum cr_err open_remains(const struct cr_files *io, const char *path,
                                const struct cr_hash *genesis_id, uint64_t durable,
                                struct cr_log **out, struct cr_store_failure *failure)
{
    const struct cr_log_options options = {.segment_bytes = SEGMENT_BYTES,
                                           .buffer_bytes = SEGMENT_BYTES,
                                           .is_last_copy = true,
                                           .io = io};
    return cr_log_open_with(path, genesis_id, durable, &options, out, failure);
}
CR_REPLACE(cr_log_open_remains, open_remains);

static enum cr_err try_log(const struct cr_files *io, const char *path,
                           const struct cr_hash *genesis_id, uint64_t durable,
                           struct cr_store_failure *failure)
{
    const struct cr_log_options options = {
        .segment_bytes = SEGMENT_BYTES, .buffer_bytes = SEGMENT_BYTES, .io = io};
    return cr_log_try_open_with(path, genesis_id, durable, &options, failure);
}
CR_REPLACE(cr_log_try_open, try_log);

static enum cr_err open_state(struct cr_state_machine machine, const char *path,
                              const struct cr_hash *genesis_id, struct cr_state_db **out,
                              struct cr_ledger_head *head, bool *rebuilt,
                              struct cr_store_failure *failure)
{
    const struct cr_state_options options = {.io = machine.io,
                                             .file_bytes = 2 * CR_BATCH_RECORD_BYTES_MAX,
                                             .rows_bytes = ROWS_BYTES,
                                             .saved_bytes = SAVED_BYTES,
                                             .budget_bytes = cr_pages_draw_budget(),
                                             .sets_aside = true,
                                             .secret = cr_world.trace};
    return cr_state_db_open_with(path, genesis_id, &options, out, head, rebuilt, failure);
}
CR_REPLACE(cr_state_db_open_on, open_state);

/* Each start has another size of pieces, so that those of different nodes overlap. */
CR_ORIGINAL(cr_history_open, cr_original_history_open);
static enum cr_err open_history(const char *path, const struct cr_genesis *chain,
                                const struct cr_history_options *options, struct cr_log *log,
                                struct cr_history **out, struct cr_store_failure *failure)
{
    struct cr_history_options small = *options;
    small.piece_bytes = 4096u << cr_draw(6);
    small.merge_commits = 128;
    return cr_original_history_open(path, chain, &small, log, out, failure);
}
CR_REPLACE(cr_history_open, open_history);

/* All rows, also those of the index. */
CR_ORIGINAL(cr_rows_open, cr_original_rows_open);
static enum cr_err open_rows(const char *path, const struct cr_hash *genesis_id,
                             const struct cr_rows_options *options, struct cr_rows **out,
                             struct cr_store_failure *failure)
{
    struct cr_rows_options small = *options;
    small.memory_bytes = ROWS_BYTES >> cr_draw(3);
    return cr_original_rows_open(path, genesis_id, &small, out, failure);
}
CR_REPLACE(cr_rows_open, open_rows);

/* The handlers of fatal signals know only one node. */
static void watch_no_crash(const struct cr_state_db *db)
{
    (void)db;
}
CR_REPLACE(cr_crash_watch, watch_no_crash);

/* Peers notice a second vertex only in recent rounds, and a lone validator has no peers. */
CR_ORIGINAL(cr_guard_write, cr_original_guard_write);
static enum cr_err watch_guard(struct cr_guard *guard, const struct cr_guard_record *record,
                               struct cr_store_failure *failure)
{
    static struct cr_guard_record newest[CR_MACHINES];
    const struct cr_process *process = cr_threads_process();
    struct cr_guard_record *last = &newest[process->machine];
    const struct cr_guard_record before = *last;
    if (cr_world.is_sweep && !process->is_killed && cr_guard_names_vertex(record)) {
        if (record->epoch > last->epoch ||
            (record->epoch == last->epoch && record->round > last->round))
            *last = *record;
        if (!cr_hash_equal(&record->digest, &last->digest))
            cr_world_fail("SIGNED TWICE: node%u returns to round %u", process->machine,
                          record->round);
    }
    if (cr_world.machines > 1) return cr_original_guard_write(guard, record, failure);
    /* A lone validator sends its vertex nowhere, and executes with it only after this write. */
    const struct cr_guard_record written = *last;
    *last = before;
    const enum cr_err err = cr_original_guard_write(guard, record, failure);
    if (!process->is_killed) *last = written;
    return err;
}
CR_REPLACE(cr_guard_write, watch_guard);

/* ---- os/log_lines.h ---- */

bool cr_log_lines_start(int fd)
{
    (void)fd;
    return true;
}

void cr_log_lines_flush(void)
{
}

void cr_log_lines_hold(void)
{
}

/* The operator decides on a recovery only by the status, and after a wait. */
static bool asks_for_step(const char *text)
{
    return (strstr(text, "'creto ") || strstr(text, "restart the node") ||
            strstr(text, "a backup")) &&
           !strstr(text, "recovery.md");
}

bool cr_log_lines_put(const char *line, size_t count)
{
    const struct cr_process *process = cr_threads_process();
    struct cr_machine *machine = &machines[process->machine];
    char text[sizeof machine->failure];
    if (process->is_killed) return true;
    const char *event = memmem(line, count, "event=", strlen("event="));
    snprintf(text, sizeof text, "%.*s", (int)(line + count - 1 - event), event);
    cr_world_note(machine->number, "%s", text);
    cr_world.counts.prunings += strstr(text, "event=pruned ") != NULL;
    cr_world.counts.state_syncs += strstr(text, "event=state-synced ") != NULL;
    cr_world.counts.backfills += strstr(text, "event=history-fetched ") != NULL;
    machine->has_rebuilt |= strstr(text, "event=state-rebuilt ") != NULL;
    machine->has_skipped |= strstr(text, "event=state-synced ") != NULL;
    machine->denies_loss |= strstr(text, "nothing is lost") != NULL;
    if (strstr(text, "event=forged-")) {
        cr_world.counts.liars_named++;
        if (!strstr(text, "node1") && !strstr(text, " seat=1 ")) cr_world_fail("ACCUSED: %s", text);
    }
    if (strstr(text, "event=failed "))
        memcpy(machine->failure, text, sizeof text);
    else if (asks_for_step(text))
        memcpy(machine->advice, text, sizeof text);
    if (strstr(text, " text=\"\"")) cr_world_fail("ADVICE: a line has no text: %s", text);
    if (strstr(text, "event=equivocation")) cr_world_fail("SIGNED TWICE: %s", text);
    return true;
}

/* ---- processes ---- */

static void kill_process(struct cr_machine *machine, bool loses_power)
{
    struct cr_process *process = machine->process;
    cr_world_note(machine->number, loses_power ? "--- power fails" : "--- killed");
    cr_world.counts.crashes++;
    machine->has_lost_power |= loses_power;
    if (process && !process->is_killed) {
        process->is_killed = true;
        machine->disk = cr_memory_disk_copy(process->disk);
        cr_kernel_terminate(process);
    }
    if (loses_power) cr_memory_disk_crash(machine->disk, &cr_world.prng);
}

void cr_machine_crash(struct cr_machine *machine, bool loses_power)
{
    struct cr_machine *node = &machines[cr_node_of(machine->number)];
    kill_process(machine, loses_power);
    if (loses_power && node->signer) kill_process(machine == node ? node->signer : node, true);
}

static void count_disk_call(void)
{
    const struct cr_process *process = cr_threads_process();
    if (!process || process->is_killed) return;
    struct cr_machine *machine = &machines[process->machine];
    if (machine->calls_left > 0 && --machine->calls_left == 0)
        cr_machine_crash(machine, cr_draw(2) == 0);
}

/* Only damage may cost a folder. */
static void follow_advice(struct cr_machine *machine, int code)
{
    char folder[64];
    const char *advice = strstr(machine->failure, "If that sets '");
    if (!machine->may_be_damaged && (advice || !machine->may_refuse)) {
        cr_world_fail("EXIT: %snode%u ends with %d: %s",
                      machine->number < CR_MACHINES ? "" : "the signer of ",
                      cr_node_of(machine->number), code, machine->failure);
    }
    if (!advice || sscanf(advice, "If that sets '%63[^']", folder) != 1) return;
    cr_world_note(machine->number, "--- %s is moved away", folder);
    cr_memory_disk_remove_folder(machine->disk, folder);
}

void cr_machine_limit(struct cr_machine *machine, uint64_t bytes_max, uint64_t names_max)
{
    struct cr_disk_faults *faults = cr_memory_disk_faults(machine->disk);
    faults->bytes_max = machine->bytes_max = bytes_max;
    faults->names_max = machine->names_max = names_max;
}

int cr_machine_run(struct cr_machine *machine, int (*program)(void *), void *argument)
{
    struct cr_process process = {.machine = machine->number, .disk = machine->disk};
    CR_ASSERT(!machine->process);
    *cr_memory_disk_faults(process.disk) = (struct cr_disk_faults){
        .after = count_disk_call, .bytes_max = machine->bytes_max, .names_max = machine->names_max};
    machine->process = &process;
    cr_threads_enter(&process);
    const int code = program(argument);
    cr_threads_enter(NULL);
    machine->process = NULL;
    if (process.is_killed) {
        cr_memory_disk_free(process.disk);
        return CR_KILLED;
    }
    cr_memory_disk_kill(process.disk);
    machine->may_refuse |= cr_memory_disk_faults(process.disk)->hit;
    *cr_memory_disk_faults(process.disk) = (struct cr_disk_faults){0};
    return code;
}

static int run_node(void *config)
{
    return cr_node_run(config);
}

/* Unlike a node, it leaves its descriptors to the kernel. */
static int run_signer(void *unused)
{
    (void)unused;
    const int code = cr_signer_process_run(CR_SIGNER_FOLDER, NULL, NULL);
    cr_kernel_exit(cr_threads_process());
    return code;
}

static void run_process(struct cr_machine *machine)
{
    struct cr_config config = machine->config;
    machine->may_refuse = false;
    const int code =
        cr_machine_run(machine, machine->number < CR_MACHINES ? run_node : run_signer, &config);
    if (code == CR_KILLED || code == 0) return;
    machine->failures++;
    if (cr_world.is_sweep && machine->may_be_damaged) return; /* advice.c takes over */
    follow_advice(machine, code);
}

void cr_machine_stop(struct cr_machine *machine)
{
    const uint64_t until_us = cr_world.now_us + 60 * CR_SECOND;
    machine->down_until_us = CR_NEVER;
    if (machine->process) cr_kernel_terminate(machine->process);
    while (machine->process) {
        if (cr_world.now_us > until_us)
            cr_world_fail("STUCK: node%u does not stop", machine->number);
        cr_threads_sleep(10 * CR_MS);
    }
}

void cr_machine_start(struct cr_machine *machine)
{
    machine->down_until_us = 0;
    machine->failures = 0;
    machine->failure[0] = machine->advice[0] = 0;
}

static void *run_service(void *context)
{
    struct cr_machine *machine = context;
    for (;;) {
        if (cr_world.now_us >= machine->down_until_us) run_process(machine);
        cr_threads_sleep(200 * CR_MS);
    }
    return NULL;
}

void cr_machine_set(struct cr_machine *machine, const char *key, const char *value)
{
    struct cr_config_failure failure;
    cr_world_note(machine->number, "--- %s = %s", key, value);
    if (cr_config_set(&machine->config, key, value, &failure) != CR_OK)
        cr_world_fail("%s", failure.text);
}

uint64_t cr_machine_address_bytes(void)
{
    return UINT64_MAX;
}

uint64_t cr_machine_memory_bytes(void)
{
    return UINT64_C(8) << 30;
}

bool cr_machine_is_small(void)
{
    return false;
}

uint64_t cr_machine_memory_room(void)
{
    return UINT64_C(1) << 30;
}

uint32_t cr_machine_cores(void)
{
    return 1;
}

static void configure_node(struct cr_machine *machine)
{
    struct cr_config *config = &machine->config;
    struct cr_config_failure failure;
    if (cr_config_load("/", config, &failure) != CR_OK) cr_world_fail("%s", failure.text);
    config->sandbox = false; /* all nodes share this process */
    snprintf(config->home, sizeof config->home, "home");
    snprintf(config->genesis, sizeof config->genesis, "home/genesis.json");
    snprintf(config->data, sizeof config->data, "data");
    snprintf(config->keys, sizeof config->keys, "keys");
    if (machine->number >= cr_world.founders)
        cr_machine_set(machine, "p2p.listen", "127.0.0.1:7000");
    config->snapshot_seconds = 1;
    config->recorder_bytes = 0;
    config->workers = 1;
    config->accept_protocol = cr_world.setup.protocol;
    config->api_connections_max = 16;
    config->mempool_txs = config->mempool_txs_per_account = 64;
    config->core_dumps = true;
}

static void make_disk(struct cr_machine *machine)
{
    const struct cr_secret_key key = cr_stub_key(CR_ROLE_CONSENSUS, machine->number);
    const struct cr_hash owner = cr_public_key_account(&key.public);
    struct cr_store_failure failure;
    machine->disk = cr_memory_disk_new();
    const struct cr_files *io = cr_memory_disk_files(machine->disk);
    cr_disk_write(machine->disk, machine->config.genesis, genesis_text, strlen(genesis_text));
    cr_disk_write(machine->disk, "home/validator.json", "{}", 2);
    cr_stub_keys_write(machine->disk, machine->number);
    CR_ASSERT(cr_guard_make_with("keys/guard", &owner, io, &failure) == CR_OK);
}

static void start_signer(struct cr_machine *node)
{
    struct cr_machine *signer = node->signer = &machines[CR_MACHINES + node->number];
    signer->number = CR_MACHINES + node->number;
    signer->disk = cr_memory_disk_new();
    cr_stub_keys_write_signer(signer->disk, node->number);
    (void)cr_threads_start(NULL, run_service, signer);
}

void cr_machines_start(void)
{
    environ[0] = NULL; /* it could change the configuration */
    cr_verifier_use(&cr_stub_verifier);
    make_genesis();
    for (uint32_t i = 0; i < cr_world.machines; i++) {
        machines[i].number = i;
        configure_node(&machines[i]);
        make_disk(&machines[i]);
        (void)cr_threads_start(NULL, run_service, &machines[i]);
        if (cr_world.setup.signers >> i & 1) start_signer(&machines[i]);
    }
}
