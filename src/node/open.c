/* SPDX-License-Identifier: Apache-2.0 */
/* open.c: opens and closes all parts of a validator. */
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config/genesis/genesis_file.h"
#include "node/byz.h"
#include "node/crash.h"
#include "node/files.h"
#include "node/halt.h"
#include "node/node_internal.h"
#include "node/recovery/lost_records.h"
#include "os/clock.h"
#include "os/machine.h"
#include "os/protocol.h"
#include "os/supervisor.h"
#include "store/backup/backup.h"
#include "store/epochs_internal.h"
#include "store/history/merge.h"
#include "store/log/hole.h"
#include "store/log/length.h"
#include "store/log/salt.h"
#include "store/repair/parts.h"
#include "store/state/state_on.h"
#include "wasm/wasm.h"

#define DAY_US (UINT64_C(24) * 60 * 60 * 1000 * 1000)

enum {
    KEY_CACHE_AUTO_BYTES_MAX = 256 * 1024 * 1024, /* 11,000 keys of ML-DSA-44 */
    TXS_REMEMBERED_MAX = 64 * 1024,               /* some seconds at full load; 3 MiB */
};

/* ---- opening: each failure is logged in one sentence ---- */

_Static_assert((int)CR_CONFIG_WORKERS_MAX <= (int)CR_WORKERS_MAX,
               "any configured number of workers can start");

/* The first epoch begins at the time of the genesis, and does not end by time before that. */
static void report_future_genesis(const struct cr_genesis *genesis)
{
    const uint64_t ahead_s =
        (genesis->timestamp_ms - cr_min(genesis->timestamp_ms, cr_wall_ms())) / 1000;
    if (ahead_s == 0) return;
    cr_report(CR_LOG_LEVEL_WARN, "node", "genesis-in-future",
              "ahead_s=%" PRIu64 " text=\"the time of the genesis is %" PRIu64 "d%" PRIu64
              "h%" PRIu64 "m%" PRIu64
              "s in the future, and no epoch ends by time before that; correct the clock of this "
              "machine, or create the genesis again\"",
              ahead_s, ahead_s / 86400, ahead_s / 3600 % 24, ahead_s / 60 % 60, ahead_s % 60);
}

static int open_genesis(struct cr_node *node)
{
    struct cr_config_failure failure = {0};
    node->genesis = calloc(1, sizeof *node->genesis);
    if (!node->genesis) return cr_node_refuse(CR_EXIT_FAILED, "memory", "out of memory");
    node->validators = calloc(CR_VALIDATORS_MAX, sizeof *node->validators);
    if (!node->validators) return cr_node_refuse(CR_EXIT_FAILED, "memory", "out of memory");
    const enum cr_err err = cr_genesis_load(node->config->genesis, node->genesis, &failure);
    if (err == CR_ERR_NOT_FOUND) {
        char text[CR_PATH_BYTES_MAX + 128];
        (void)snprintf(text, sizeof text,
                       "there is no '%s'; put the genesis.json there that all validators of the "
                       "chain have, or mount its disk",
                       node->config->genesis);
        return cr_node_refuse(CR_EXIT_USAGE, "genesis", text);
    }
    if (err != CR_OK) return cr_node_refuse(CR_EXIT_USAGE, "genesis", failure.text);
    if (node->phases_before == 0) report_future_genesis(node->genesis);
    return CR_EXIT_OK;
}

/* The cause of a halt may still exist. So the node starts only after an operator has cleared it. */
static int refuse_halted(const struct cr_node *node)
{
    char path[CR_HALT_PATH_BYTES], text[CR_HALT_PATH_BYTES + 200];
    bool is_state_wrong = false;
    if (!cr_node_was_halted(node, path)) return CR_EXIT_OK;
    const uint32_t protocol = cr_node_halted_before_protocol(node, &is_state_wrong);
    if (protocol != 0) {
        (void)snprintf(text, sizeof text,
                       "this node has halted because its program did not know protocol %u: %s "
                       "run 'creto repair --clear-halt%s' and start it again; nothing is lost",
                       protocol,
                       cr_protocol_is_known(protocol, cr_newest_protocol())
                           ? "this one does,"
                           : "install a newer one,",
                       is_state_wrong ? " --set-aside state" : "");
        return cr_node_refuse(CR_EXIT_HALT, "halted", text);
    }
    (void)snprintf(text, sizeof text,
                   "this node has halted, and '%s' says why; read it and \"Safety halt\" in "
                   "docs/guides/incidents.md, then run 'creto repair --clear-halt'",
                   path);
    return cr_node_refuse(CR_EXIT_HALT, "halted", text);
}

static bool has_in_data(const struct cr_node *node, const char *name)
{
    char path[CR_PATH_BYTES_MAX + 32];
    snprintf(path, sizeof path, "%s/%s", node->config->data, name);
    return access(path, F_OK) == 0;
}

/* Opens the log. If it is missing but the state is there, the disk is mounted, and an operator has
 * moved the log away so that the node fetches it again. Then it begins a new log. */
static enum cr_err open_log(struct cr_node *node, uint64_t durable,
                            struct cr_store_failure *failure)
{
    char path[CR_PATH_BYTES_MAX + 32];
    struct stat stat;
    if (has_in_data(node, CR_REPAIRING)) {
        return cr_store_fail(failure, CR_ERR_CONFIG,
                             "a repair in '%s' was interrupted: run 'creto repair --apply'",
                             node->config->data);
    }
    if (has_in_data(node, CR_BACKUP_RESTORED) ||
        (has_in_data(node, CR_BACKUP_RESTORING) &&
         !cr_part_exists(node->config->data, CR_PART_LOG))) {
        return cr_store_fail(
            failure, CR_ERR_CONFIG,
            "a restore into '%s' was interrupted: run 'creto backup restore' again, or 'creto "
            "repair --set-aside data'",
            node->config->data);
    }
    snprintf(path, sizeof path, "%s/log", node->config->data);
    enum cr_err err = node->phase == CR_PHASE_STOPPED
                          ? cr_log_open_remains(&cr_files_system, path, &node->genesis->id, durable,
                                                &node->log, failure)
                          : cr_log_open(path, &node->genesis->id, durable, &node->log, failure);
    /* A dangling link may point to a disk that is not mounted. */
    if (err != CR_ERR_NOT_FOUND || lstat(path, &stat) == 0 || !has_in_data(node, "state"))
        return err;
    cr_report(CR_LOG_LEVEL_WARN, "store", "log-begins-anew",
              "text=\"the log was moved away; it is fetched from the other validators\"");
    err = cr_guard_forget_log(node->guard, failure);
    if (err != CR_OK) return err;
    node->guard_record = cr_guard_last(node->guard); /* it may be lost now */
    return cr_log_open(path, &node->genesis->id, 0, &node->log, failure);
}

/* Makes and locks the data folder, and opens the log in it. */
static int open_data(struct cr_node *node, uint64_t durable)
{
    struct cr_store_failure failure = {0};
    char lock[CR_PATH_BYTES_MAX + 32];
    const char *data = node->config->data;
    const bool made = node->has_new_data || mkdir(data, 0700) == 0;
    /* The owner of the parent may allow writing to it, but not reading. */
    if (made ? !cr_files_sync_parent(&cr_files_system, data) && errno != EACCES : errno != EEXIST) {
        snprintf(failure.text, sizeof failure.text,
                 "cannot create '%.200s': %s; is its disk mounted?", data, strerror(errno));
        return cr_node_refuse(CR_EXIT_USAGE, "storage", failure.text);
    }
    /* Without both, the log refuses to open. A bare mount point gets no lock before that. */
    const bool is_bare = durable > 0 && !has_in_data(node, "log") && !has_in_data(node, "state");
    if (!is_bare && cr_files_lock_file(&cr_files_system, data, &node->data_lock, &failure) != CR_OK)
        return cr_node_refuse_store(&failure);
    if (open_log(node, durable, &failure) == CR_OK &&
        cr_log_begin_with_protocol(node->log, node->genesis->protocol, &failure) == CR_OK) {
        if (!is_bare) return CR_EXIT_OK;
        return cr_node_refuse(CR_EXIT_IO, "storage", "its disk was mounted just now: start again");
    }
    snprintf(lock, sizeof lock, "%s/lock", data);
    if (made && (is_bare || cr_files_remove(&cr_files_system, CR_NO_FOLDER, lock)))
        (void)rmdir(data); /* the missing folder belongs there */
    return cr_node_refuse_store(&failure);
}

static void report_map_bytes(const struct cr_config *config)
{
    if (!cr_config_is_set(config, "storage.map_bytes")) return;
    cr_report(CR_LOG_LEVEL_WARN, "config", "without-effect",
              "key=storage.map_bytes text=\"the state has no maximum size; remove this key\"");
}

static void give_block(void *block)
{
    cr_net_block_give(block);
}

static enum cr_err open_history(struct cr_node *node, const struct cr_files *io,
                                struct cr_store_failure *failure)
{
    node->handover = cr_handover_new(node->config->storage_index, give_block);
    if (!node->handover) return cr_store_fail(failure, CR_ERR_FULL, "out of memory");
    const struct cr_history_options options = {
        .io = io,
        .piece_bytes = CR_PIECE_BYTES,
        .memory_bytes = 4 * 1024 * 1024,
        .merge_commits = CR_MERGE_COMMITS,
        .budget_bytes = cr_state_memory_budget(node->config->memory_bytes),
        .handover = node->handover};
    char path[CR_PATH_BYTES_MAX + 32];
    snprintf(path, sizeof path, "%s/history", node->config->data);
    const enum cr_err err =
        cr_history_open(path, node->genesis, &options, node->log, &node->history, failure);
    return err == CR_OK ? cr_history_sort_out(node->history, node->reader, failure) : err;
}

static enum cr_err open_index(struct cr_node *node, struct cr_store_failure *failure)
{
    const bool is_limited = cr_config_is_set(node->config, "storage.keep_days") ||
                            cr_config_is_set(node->config, "storage.keep_bytes");
    const struct cr_index_options options = {
        .io = &cr_files_system,
        .memory_bytes = 32 * 1024 * 1024,
        .budget_bytes = cr_state_memory_budget(node->config->memory_bytes),
        .handover = node->handover,
        .keeps_replaced = is_limited && !node->config->archive};
    char path[CR_PATH_BYTES_MAX + 32];
    snprintf(path, sizeof path, "%s/index", node->config->data);
    const bool syncs = node->phase == CR_PHASE_STATE_SYNC;
    if (!node->config->storage_index || (syncs && node->recovered_head.index == 0))
        return cr_index_delete(options.io, path, failure);
    if (syncs) return CR_OK; /* it goes on when the history has the commits that are skipped */
    return cr_index_open(path, &node->genesis->id, &options, node->recovered_head.index,
                         &node->index, failure);
}

/* A guard learns the length of the log only when its key signs. */
static void note_log_length(const struct cr_node *node)
{
    if (node->log == NULL || node->guard == NULL) return;
    if (cr_guard_last(node->guard).log_sequence < cr_log_floor(node->log).position.sequence)
        cr_log_note_length(node->log, cr_log_durable(node->log));
}

/* A signal ends a conversion, and that is no failure of the node. */
static int on_unopened_state(struct cr_node *node, const struct cr_store_failure *failure)
{
    if (failure->err != CR_ERR_UNAVAILABLE || node->phase == CR_PHASE_STOPPED ||
        !cr_supervisor_wants_stop())
        return cr_node_refuse_store(failure);
    while (!node->stopping)
        cr_node_read_signals(node);
    return CR_EXIT_OK;
}

static int open_storage(struct cr_node *node, const struct cr_files *state_io)
{
    struct cr_store_failure failure = {0};
    char path[CR_PATH_BYTES_MAX + 32];
    bool found, rebuilt;
    const struct cr_hash owner = cr_public_key_account(&node->own_key);

    snprintf(path, sizeof path, "%s/guard", node->config->keys);
    if (cr_guard_open(path, &owner, &node->guard, &node->guard_record, &found, &failure) != CR_OK)
        return cr_node_refuse_store(&failure);
    snprintf(path, sizeof path, "%s/log", node->config->data);
    if (!found) cr_log_mark_holes(path, &node->genesis->id);
    const int code = open_data(node, found ? node->guard_record.log_sequence : 0);
    if (code != CR_EXIT_OK) return code;
    note_log_length(node);
    report_map_bytes(node->config);
    if (cr_node_open_state(node, state_io, &rebuilt, &failure) != CR_OK)
        return on_unopened_state(node, &failure);
    if (state_io == &cr_files_system) cr_crash_watch(node->db);
    cr_snapshots_schedule(node->db, node->genesis->timestamp_ms,
                          node->config->snapshot_seconds * UINT64_C(1000));
    if (cr_node_is_below_floor(node)) {
        node->phase = CR_PHASE_STATE_SYNC;
    } else if (rebuilt) {
        cr_report(CR_LOG_LEVEL_WARN, "store", "state-rebuilt",
                  "text=\"the state is missing or may be damaged; it is rebuilt from the log\"");
    }
    if (cr_state_reader_open(node->db, &node->reader) != CR_OK ||
        cr_state_reader_open(node->db, &node->submit_reader) != CR_OK)
        return cr_node_refuse(CR_EXIT_IO, "storage", "cannot read the state database");
    if (open_history(node, &cr_files_system, &failure) != CR_OK ||
        open_index(node, &failure) != CR_OK)
        return cr_node_refuse_store(&failure);
    char vote_path[sizeof path];
    snprintf(vote_path, sizeof vote_path, "%s/epoch", node->config->keys);
    snprintf(path, sizeof path, "%s/epochs", node->config->data);
    if (cr_epochs_open(path, vote_path, &node->epochs, &failure) != CR_OK)
        return cr_node_refuse_store(&failure);
    snprintf(path, sizeof path, "%s/recording", node->config->data);
    node->recorder = cr_recorder_open(path, node->config->recorder_bytes);
    cr_crash_watch_recorder(node->recorder);
    return CR_EXIT_OK;
}

static bool open_host(struct cr_node *node)
{
    const struct cr_host_config config = {.genesis = node->genesis,
                                          .key = &node->own_key,
                                          .validators = node->validators,
                                          .guard = node->guard_record,
                                          .signer = &node->signed_by_signer,
                                          .trusted = node->config->trusted_epoch,
                                          .vertex_bytes_min =
                                              cr_machine_fit(CR_NODE_BODY_BYTES_MIN),
                                          .vertex_bytes_max = CR_NODE_BODY_BYTES_MAX,
                                          .record_bytes_max = CR_SYNC_RECORD_BYTES_MAX,
                                          .twin_expected = CR_BYZ_TWIN_EXPECTED};
    const struct cr_host_io io = cr_node_host_io(node);
    struct cr_arena arena;
    cr_arena_init_measure(&arena);
    (void)cr_host_init(&arena, &config, &io);
    node->host_memory = aligned_alloc(64, arena.bytes_used);
    if (!node->host_memory) return false;
    cr_arena_init(&arena, node->host_memory, arena.bytes_used);
    node->host = cr_host_init(&arena, &config, &io);
    node->view = cr_host_view(node->host);
    return true;
}

static uint64_t key_cache_bytes(const struct cr_config *config)
{
    if (config->key_cache_bytes > 0) return config->key_cache_bytes;
    const uint64_t room = cr_min(cr_machine_memory_room(), cr_machine_memory_bytes());
    return cr_min(room / 16, KEY_CACHE_AUTO_BYTES_MAX);
}

static int open_parts(struct cr_node *node)
{
    struct cr_store_failure failure = {.text = "out of memory"};
    const struct cr_mempool_limits limits = {
        .txs_max = node->config->mempool_txs,
        .txs_per_account_max = node->config->mempool_txs_per_account,
        .bytes_max = node->config->mempool_bytes,
        .payload_bytes_max = node->genesis->params.payload_bytes_max};
    if (!cr_bodies_init(&node->bodies, CR_HOST_BODIES_MAX, cr_machine_fit(CR_NODE_BODY_BYTES_MIN),
                        node->log))
        return cr_node_refuse(CR_EXIT_FAILED, "memory", "out of memory for vertices");
    node->payload_scratch = malloc(CR_PAYLOAD_BYTES_MAX);
    node->submitted = calloc(1, sizeof *node->submitted);
    node->record_scratch = malloc(CR_LOG_RECORD_BYTES_MAX);
    node->mempool = cr_mempool_new(&limits);
    node->keycache = cr_keycache_new(key_cache_bytes(node->config), TXS_REMEMBERED_MAX);
    if (!node->payload_scratch || !node->submitted || !node->record_scratch || !node->mempool ||
        !node->keycache)
        return cr_node_refuse(CR_EXIT_FAILED, "memory", "out of memory");
    if (!cr_wasm_self_test()) {
        return cr_node_refuse(CR_EXIT_FAILED, "self-test",
                              "floats of this processor or build do not follow IEEE 754, so "
                              "contracts would get other results here; use an official build");
    }
    const struct cr_executor_config config = {.genesis = node->genesis,
                                              .db = node->db,
                                              .log = node->log,
                                              .bodies = &node->bodies,
                                              .keycache = node->keycache,
                                              .mempool = node->mempool,
                                              .handover = node->handover,
                                              .newest_protocol =
                                                  cr_byz_play_older(cr_newest_protocol()),
                                              .wake_fd = node->wake_fd};
    const bool empty =
        node->recovered_head.index == 0 && cr_hash_is_zero(&node->recovered_head.commit_digest);
    node->executor = cr_executor_new(&config, &node->recovered_head, empty, &failure);
    if (!node->executor) return cr_node_refuse_store(&failure);
    cr_signaller_init(&node->signaller,
                      &(struct cr_signaller_config){.genesis = node->genesis,
                                                    .accept = node->config->accept_protocol,
                                                    .newest = config.newest_protocol,
                                                    .key = node->consensus_key,
                                                    .mempool = node->mempool,
                                                    .reader = node->reader});
    if (!open_host(node)) return cr_node_refuse(CR_EXIT_FAILED, "memory", "out of memory");
    return CR_EXIT_OK;
}

static int on_failed_recovery(struct cr_node *node, const struct cr_host_failure *failure)
{
    uint32_t suspects[CR_LOG_SUSPECTS_MAX];
    if (!cr_node_may_repair(failure)) return cr_node_refuse_host(node, failure);
    if (node->phase == CR_PHASE_WITHOUT_COPY || cr_log_suspects(node->log, suspects) == 0) {
        cr_node_mark_unrepaired(node, true);
        return cr_node_refuse_host(node, failure);
    }
    node->next_phase = CR_PHASE_LOG_REPAIR;
    node->stopping = true;
    return CR_EXIT_OK;
}

static int recover(struct cr_node *node)
{
    const uint64_t start_us = cr_now_us();
    const size_t bytes = cr_host_recovery_bytes();
    void *memory = aligned_alloc(64, bytes);
    struct cr_arena arena;
    struct cr_host_failure failure;
    if (!memory) return cr_node_refuse(CR_EXIT_FAILED, "memory", "out of memory");
    cr_arena_init(&arena, memory, bytes);
    node->replay_told_us = start_us;
    const enum cr_err err = cr_host_recover(node->host, &arena, &failure);
    free(memory);
    if (err != CR_OK) return on_failed_recovery(node, &failure);
    if (node->stopping) return CR_EXIT_OK; /* the commits replayed so far stay in the state */
    cr_report(CR_LOG_LEVEL_INFO, "store", "recovered",
              "commit=%" PRIu64 " replayed=%" PRIu64 " log_records=%" PRIu64 " took_ms=%" PRIu64,
              cr_executor_head(node->executor)->index, node->replayed,
              cr_log_end(node->log).sequence - 1, (cr_now_us() - start_us) / 1000);
    cr_node_mark_unrepaired(node, false);
    cr_node_note_lost_records(node);
    if (node->index) cr_index_wake(node->index);
    return CR_EXIT_OK;
}

static int open_threads(struct cr_node *node)
{
    node->workers = cr_workers_count(node->config->workers, cr_machine_cores());
    const struct cr_verify_config config = {.workers = node->workers,
                                            .wake_fd = node->wake_fd,
                                            .genesis_id = node->genesis->id,
                                            .keycache = node->keycache,
                                            .db = node->db};
    node->verify = cr_verify_start(&config);
    node->signer = cr_signer_start(node->consensus_key, &node->genesis->id, node->wake_fd);
    const struct cr_scrubber_config scrubbed = {.log = node->log,
                                                .db = node->db,
                                                .genesis_id = &node->genesis->id,
                                                .data = node->config->data,
                                                .keys = node->config->keys,
                                                .period_us = node->config->scrub_days * DAY_US};
    node->mend_source = cr_mend_source_start(node);
    node->scrubber = cr_scrubber_start(&scrubbed);
    node->disk = cr_disk_start(node->log, node->guard, node->wake_fd);
    const struct cr_snapshot_server state = {
        .genesis = node->genesis, .db = node->db, .epochs = node->epochs, .history = node->history};
    node->log_server = cr_log_server_start(node->log, &state, node->wake_fd);
    node->historian = cr_historian_start(node->history, node->log, node->db, node->epochs,
                                         node->config->scrub_days * DAY_US / 1000);
    node->backfiller = cr_backfiller_start(node);
    node->cosigning = cr_cosigning_start(node);
    if (node->index)
        node->index_builder =
            cr_index_builder_start(node->index, node->history, node->log, node->db);
    if (node->verify && node->signer && node->scrubber && node->disk && node->log_server &&
        node->historian && node->backfiller && node->mend_source && node->cosigning &&
        (node->index_builder || !node->index) &&
        cr_executor_use_team(node->executor, cr_verify_team(node->verify)))
        return CR_EXIT_OK;
    return cr_node_refuse(CR_EXIT_FAILED, "threads", "cannot start the threads of the node");
}

static int open_loop(struct cr_node *node)
{
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGHUP);
    node->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    node->signal_fd = signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
    if (node->wake_fd < 0 || node->signal_fd < 0)
        return cr_node_refuse(CR_EXIT_FAILED, "system", strerror(errno));
    return CR_EXIT_OK;
}

/* A state sync signs nothing, so only the core waits for the signer. */
static int open_core(struct cr_node *node)
{
    const enum cr_err err = cr_node_await_signer(node);
    if (node->stopping) return CR_EXIT_OK;
    return err == CR_OK ? recover(node) : cr_node_refuse(CR_EXIT_FAILED, "key", node->failure.text);
}

static int open_phase(struct cr_node *node)
{
    if (node->phase == CR_PHASE_STATE_SYNC) return cr_node_open_state_sync(node);
    return node->phase == CR_PHASE_LOG_REPAIR ? cr_node_open_log_repair(node) : open_core(node);
}

int cr_node_open(struct cr_node *node)
{
    node->data_lock = -1;
    cr_node_raise_files_limit();
    int code = open_loop(node);
    if (code == CR_EXIT_OK) code = open_genesis(node);
    if (code == CR_EXIT_OK) code = cr_node_read_epochs_file(node);
    if (code == CR_EXIT_OK) code = cr_node_open_keys(node);
    if (code == CR_EXIT_OK) code = refuse_halted(node);
    if (code == CR_EXIT_OK) code = open_storage(node, &cr_files_system);
    if (node->stopping) return code;
    if (code == CR_EXIT_OK) code = open_parts(node);
    if (code == CR_EXIT_OK) code = open_threads(node);
    if (code == CR_EXIT_OK) code = cr_node_open_api(node);
    if (code == CR_EXIT_OK) code = open_phase(node);
    if (node->stopping) return code;
    if (code == CR_EXIT_OK) code = cr_node_open_net(node);
    if (code == CR_EXIT_OK) code = cr_node_open_quic(node);
    return code;
}

int cr_node_open_stopped(struct cr_node *node, const struct cr_files *state_io)
{
    node->data_lock = -1;
    cr_node_raise_files_limit();
    int code = open_loop(node);
    if (code == CR_EXIT_OK) code = open_genesis(node);
    if (code == CR_EXIT_OK) code = cr_node_open_keys(node);
    if (code == CR_EXIT_OK && state_io) code = open_storage(node, state_io);
    if (code == CR_EXIT_OK && state_io) code = open_parts(node);
    return code;
}

static int open_copied_storage(struct cr_node *node, const struct cr_files *io)
{
    struct cr_store_failure failure = {.text = "out of memory"};
    char path[CR_PATH_BYTES_MAX + 32], vote_path[sizeof path];
    node->guard_record.lost = true;
    snprintf(path, sizeof path, "%s/log", node->config->data);
    cr_log_mark_holes_on(io, path, &node->genesis->id);
    enum cr_err err = cr_log_open_remains(io, path, &node->genesis->id, 0, &node->log, &failure);
    if (err == CR_OK) err = cr_node_open_state(node, io, &(bool){false}, &failure);
    if (err == CR_OK) err = cr_state_reader_open(node->db, &node->reader);
    if (err == CR_OK) err = open_history(node, io, &failure);
    snprintf(path, sizeof path, "%s/epochs", node->config->data);
    snprintf(vote_path, sizeof vote_path, "%s/epoch", node->config->keys);
    if (err == CR_OK) err = cr_epochs_open_with(io, path, vote_path, &node->epochs, &failure);
    return err == CR_OK ? CR_EXIT_OK : cr_node_refuse_store(&failure);
}

int cr_node_open_copy(struct cr_node *node, const struct cr_files *io)
{
    node->data_lock = -1;
    node->own_key = (struct cr_public_key){.alg = CR_ALG_MLDSA65}; /* of no validator */
    cr_node_raise_files_limit();
    int code = open_loop(node);
    if (code == CR_EXIT_OK) code = open_genesis(node);
    if (code == CR_EXIT_OK) code = open_copied_storage(node, io);
    return code == CR_EXIT_OK ? open_parts(node) : code;
}

/* Answers the clients that wait, executes the commits that are ready, and makes everything durable
 * that was queued for the log. If that fails, it sets the exit code. */
void cr_node_close(struct cr_node *node)
{
    struct cr_store_failure failure;
    bool executed = true;
    cr_mend_source_stop(node->mend_source); /* other threads may be waiting in it */
    node->mend_source = NULL;
    cr_api_close(node->api);
    node->api = NULL;
    cr_access_close(node->access);
    node->access = NULL;
    if (node->executor) cr_executor_set_api(node->executor, NULL);
    cr_net_close(node->net);
    cr_node_end_lookups(node);
    if (node->executor) cr_executor_work_alone(node->executor);
    cr_verify_stop(node->verify);
    cr_signer_stop(node->signer);
    if (node->executor) cr_executor_hurry(node->executor);
    while (node->executor && node->exit_code == CR_EXIT_OK && executed) {
        if (cr_executor_run(node->executor, &executed, &failure) != CR_OK) break;
    }
    if (!cr_disk_stop(node->disk, &failure) && node->exit_code == CR_EXIT_OK)
        node->exit_code = cr_node_refuse_store(&failure);
    cr_log_server_stop(node->log_server);
    cr_backfiller_stop(node->backfiller);
    cr_cosigning_stop(node->cosigning);
    cr_historian_stop(node->historian);
    cr_scrubber_stop(node->scrubber);
    cr_epochs_close(node->epochs);
    cr_node_close_bars(node);
    cr_executor_free(node->executor);
    cr_index_builder_stop(node->index_builder);
    cr_index_close(node->index);
    cr_history_close(node->history);
    cr_handover_free(node->handover);
    cr_keycache_free(node->keycache);
    cr_mempool_free(node->mempool);
    cr_state_reader_close(node->reader);
    cr_state_reader_close(node->submit_reader);
    cr_crash_watch(NULL);
    cr_state_db_close(node->db);
    note_log_length(node);
    cr_log_close(node->log);
    if (node->data_lock >= 0) cr_files_close(&cr_files_system, node->data_lock);
    cr_guard_close(node->guard);
    cr_crash_watch_recorder(NULL);
    cr_recorder_close(node->recorder);
    cr_bodies_deinit(&node->bodies);
    cr_consensus_key_free(node->consensus_key);
    cr_secret_key_free(node->transport_key);
    free(node->payload_scratch);
    free(node->submitted);
    free(node->record_scratch);
    free(node->core_memory);
    free(node->host_memory);
    free(node->state_sync.memory);
    free(node->state_sync.own);
    free(node->net_peers);
    free(node->validators);
    free(node->genesis);
    if (node->wake_fd >= 0) close(node->wake_fd);
    if (node->signal_fd >= 0) close(node->signal_fd);
    pthread_mutex_destroy(&node->submit_lock);
    pthread_mutex_destroy(&node->status_lock);
}
