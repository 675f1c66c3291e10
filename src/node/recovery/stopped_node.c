/* SPDX-License-Identifier: Apache-2.0 */
#include "node/recovery/stopped_node.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "node/halt.h"
#include "node/node_internal.h"
#include "os/clock.h"
#include "store/backup/backup.h"
#include "store/history/merge.h"
#include "store/history/transcriber.h"
#include "store/log/hole.h"
#include "store/repair/parts.h"

struct path {
    char text[CR_PATH_BYTES_MAX + 64];
};

static struct path path_of(const char *folder, const char *name)
{
    struct path path;
    (void)snprintf(path.text, sizeof path.text, "%s/%s", folder, name);
    return path;
}

static int exit_code_of(const struct cr_node *node, enum cr_err err)
{
    return err == CR_OK ? CR_EXIT_OK : cr_node_refuse_store(&node->failure);
}

/* ---- opening ---- */

static bool has_data(const struct cr_config *config)
{
    static const char *const unfinished[] = {CR_BACKUP_RESTORING, CR_BACKUP_RESTORED, CR_REPAIRING};
    for (size_t i = 0; i < CR_COUNT_OF(unfinished); i++)
        if (cr_files_has(&cr_files_system, CR_NO_FOLDER, path_of(config->data, unfinished[i]).text))
            return true;
    return cr_part_exists(config->data, CR_PART_LOG) ||
           cr_part_exists(config->data, CR_PART_STATE) ||
           cr_part_exists(config->data, CR_PART_HISTORY);
}

static int open_guard(struct cr_node *node)
{
    const struct cr_hash owner = cr_public_key_account(&node->own_key);
    bool found;
    return exit_code_of(node,
                        cr_guard_open(path_of(node->config->keys, "guard").text, &owner,
                                      &node->guard, &node->guard_record, &found, &node->failure));
}

static int execute_log(struct cr_node *node)
{
    struct cr_host_failure failure;
    struct cr_arena arena;
    if (cr_node_is_below_floor(node)) {
        return cr_node_refuse(
            CR_EXIT_IO, "recovery",
            "the state is lost and the log is pruned: run 'creto repair --set-aside log "
            "--set-aside state', and continue without them");
    }
    void *memory = aligned_alloc(64, cr_host_recovery_bytes());
    if (!memory) return cr_node_refuse(CR_EXIT_FAILED, "memory", "out of memory");
    cr_arena_init(&arena, memory, cr_host_recovery_bytes());
    node->replay_told_us = cr_now_us();
    const enum cr_err err = cr_host_replay(node->host, &arena, &failure);
    free(memory);
    if (err != CR_OK) return cr_node_refuse_host(node, &failure);
    return node->stopping ? CR_EXIT_UNKNOWN : CR_EXIT_OK;
}

static int describe_data(struct cr_node *node, struct cr_stopped_node *out)
{
    struct cr_commit_row row;
    const struct cr_state_aside *aside = cr_state_db_aside(node->db);
    out->head = *cr_executor_head(node->executor);
    out->former_commit = aside->is_complete ? cr_max(aside->commit, aside->head.index) : 0;
    out->has_lost_records = node->log_source.first_skipped > 0;
    enum cr_err err = cr_state_reader_begin(node->reader);
    if (err == CR_OK) {
        out->is_ahead_of_log = cr_state_reader_commit(node->reader, out->head.index, &row) &&
                               row.position.sequence >= cr_log_end(node->log).sequence;
        err = cr_state_reader_end(node->reader);
    }
    if (err == CR_OK) return CR_EXIT_OK;
    return cr_node_refuse_host(
        node, &(struct cr_host_failure){.problem = CR_HOST_STATE_DAMAGED, .err = err});
}

static struct cr_node *new_node(const struct cr_config *config)
{
    struct cr_node *node = calloc(1, sizeof *node);
    if (!node) return NULL;
    node->config = config;
    node->phase = CR_PHASE_STOPPED;
    pthread_mutex_init(&node->submit_lock, NULL);
    pthread_mutex_init(&node->status_lock, NULL);
    return node;
}

int cr_stopped_node_open(const struct cr_config *config, const struct cr_files *state_io,
                         struct cr_stopped_node *out)
{
    struct cr_node *node = new_node(config);
    *out = (struct cr_stopped_node){.node = node};
    if (!node) return cr_node_refuse(CR_EXIT_FAILED, "memory", "out of memory");
    int code = cr_node_open_stopped(node, has_data(config) ? state_io : NULL);
    if (code == CR_EXIT_OK) code = node->executor ? execute_log(node) : open_guard(node);
    if (code == CR_EXIT_OK && node->executor) code = describe_data(node, out);
    if (code != CR_EXIT_OK) return code;
    out->genesis = node->genesis;
    out->key = &node->own_key;
    out->reader = node->reader;
    out->history = node->history;
    const enum cr_err err =
        cr_epochs_read_vote(path_of(config->keys, "epoch").text, &out->voted_epoch, &node->failure);
    out->signed_epoch = cr_max(out->voted_epoch, node->guard_record.epoch);
    return exit_code_of(node, err);
}

void cr_stopped_node_close(struct cr_stopped_node *stopped)
{
    if (stopped->node) cr_node_close(stopped->node);
    free(stopped->node);
}

static enum cr_err write_history(struct cr_node *node)
{
    struct cr_transcriber *transcriber = cr_transcriber_new(node->history, node->db);
    if (!transcriber) return cr_store_fail(&node->failure, CR_ERR_FULL, "out of memory");
    const enum cr_err err = cr_transcriber_drain(transcriber, &node->failure);
    cr_transcriber_free(transcriber);
    return err;
}

int cr_stopped_node_transcribe(const struct cr_config *config, const struct cr_files *io)
{
    struct cr_node *node = new_node(config);
    if (!node) return cr_node_refuse(CR_EXIT_FAILED, "memory", "out of memory");
    cr_report_level(
        CR_LOG_LEVEL_ERROR); /* warnings about the copy would seem to be about the node */
    int code = cr_node_open_copy(node, io);
    if (code == CR_EXIT_OK) code = execute_log(node);
    if (code == CR_EXIT_OK) code = exit_code_of(node, write_history(node));
    if (node->db) cr_state_db_condemn(node->db); /* so that closing saves no index */
    cr_stopped_node_close(&(struct cr_stopped_node){.node = node});
    return code;
}

/* ---- the steps of a recovery ---- */

static bool is_log_damaged(const struct cr_node *node)
{
    uint32_t segments[CR_LOG_SUSPECTS_MAX];
    return node->log && cr_log_suspects(node->log, segments) > 0;
}

int cr_stopped_node_try(struct cr_stopped_node *stopped, const struct cr_commit *commit,
                        struct cr_epoch_table *out)
{
    struct cr_node *node = stopped->node;
    return exit_code_of(node,
                        cr_executor_try_recovery(node->executor, commit, out, &node->failure));
}

int cr_stopped_node_sign(struct cr_stopped_node *stopped,
                         const struct cr_recovery_manifest *manifest,
                         uint8_t signature[CR_SIG_BYTES_MAX])
{
    struct cr_node *node = stopped->node;
    const struct cr_hash *origin = &manifest->chain.committee.origin;
    const uint64_t epoch = manifest->chain.epoch;
    enum cr_err err = CR_OK;
    /* Without the length of the log, a hole near its end would be cut off as a torn tail. */
    const struct cr_guard_record record = {
        .epoch = epoch, .log_sequence = is_log_damaged(node) ? cr_log_durable(node->log) : 0};
    /* The epoch has not begun, so even a lost guard knows that nothing was signed in it. */
    if (stopped->signed_epoch < epoch) err = cr_guard_write(node->guard, &record, &node->failure);
    if (err == CR_OK)
        err = cr_epochs_record_vote(path_of(node->config->keys, "epoch").text, epoch, origin,
                                    &node->failure);
    if (err == CR_ERR_EXISTS) {
        return cr_node_refuse(CR_EXIT_CONFLICT, "recovery",
                              "this key has signed another manifest with this number, or an epoch "
                              "after it; if that recovery is given up, make a manifest with a "
                              "higher --number");
    }
    if (err != CR_OK) return exit_code_of(node, err);
    return cr_consensus_key_sign_epoch(node->consensus_key, &node->genesis->id,
                                       &manifest->proof.cert.epoch, signature, NULL)
               ? CR_EXIT_OK
               : CR_EXIT_FAILED;
}

static enum cr_err make_data_folder(struct cr_node *node)
{
    const struct cr_config *config = node->config;
    if ((mkdir(config->data, 0700) != 0 && errno != EEXIST) ||
        !cr_files_sync_parent(&cr_files_system, config->data))
        return cr_store_fail_errno(&node->failure, "create", config->data);
    const enum cr_err err = cr_guard_forget_log(node->guard, &node->failure);
    if (err != CR_OK) return err;
    return cr_epochs_open(path_of(config->data, "epochs").text, path_of(config->keys, "epoch").text,
                          &node->epochs, &node->failure);
}

static enum cr_err store_certificate(struct cr_node *node, const struct cr_epoch_proof *proof)
{
    const struct path path = path_of(node->config->data, "epochs");
    if (cr_epochs_put(node->epochs, proof->cert.epoch.number, proof->bytes,
                      cr_epoch_cert_bytes(&proof->cert)) &&
        cr_files_sync_parent(&cr_files_system, path.text))
        return CR_OK;
    return cr_store_fail_errno(&node->failure, "write", path.text);
}

/* The state names positions that new records will take, so the log must not count for its commits.
 * What it still has of them goes into the history first. No segment is deleted. */
static enum cr_err begin_log_after(struct cr_node *node, uint64_t commit)
{
    const enum cr_err err = write_history(node);
    struct cr_log_floor floor = cr_log_floor(node->log);
    floor.commit = commit;
    return err == CR_OK ? cr_log_prune(node->log, &floor, &node->failure) : err;
}

static enum cr_err append_commit(struct cr_node *node, const struct cr_commit *commit)
{
    const struct cr_commit_record record = {.scan = cr_log_end(node->log)};
    struct cr_log_position position;
    const size_t bytes =
        cr_commit_record_encode(&record, commit, node->record_scratch, CR_LOG_RECORD_BYTES_MAX);
    const enum cr_err err = cr_log_append(node->log, CR_LOG_COMMIT, node->record_scratch, bytes,
                                          NULL, 0, &position, &node->failure);
    return err == CR_OK ? cr_log_sync(node->log, &node->failure) : err;
}

static enum cr_err set_halt_aside(struct cr_node *node, uint64_t epoch)
{
    char halted[CR_HALT_PATH_BYTES], name[64];
    if (!cr_node_was_halted(node, halted)) return CR_OK;
    (void)snprintf(name, sizeof name, "halted-before-%" PRIu64 ".json", epoch);
    if (rename(halted, path_of(node->config->data, name).text) == 0 &&
        cr_files_sync_parent(&cr_files_system, halted))
        return CR_OK;
    return cr_store_fail_errno(&node->failure, "rename", halted);
}

struct sweep {
    struct cr_piece_folder pieces;
    int folder, error;
    uint64_t kept;
    uint64_t floor; /* the log has the kept commits after this one */
};

static bool set_piece_aside(void *argument, const char *name)
{
    struct sweep *sweep = argument;
    struct cr_commit_range range;
    struct stat status;
    char aside[2 * CR_PIECE_NAME_BYTES];
    if (!cr_piece_parse_name(name, &range) || range.last <= sweep->kept) return true;
    /* It may be the last copy of kept commits. */
    const struct cr_commit_range kept = {range.first, cr_min(sweep->floor, sweep->kept)};
    if (kept.first <= kept.last &&
        cr_merge_write_part(&sweep->pieces, range, kept, &(struct cr_store_failure){0}) != CR_OK)
        return true;
    if (fstatat(sweep->folder, name, &status, 0) == 0) {
        (void)snprintf(aside, sizeof aside, "%s.other-%016" PRIx64, name, (uint64_t)status.st_ino);
        if (renameat(sweep->folder, name, sweep->folder, aside) == 0) return true;
    }
    sweep->error = errno;
    return false;
}

/* A log that was cut short leaves pieces with commits of the abandoned branch. */
static enum cr_err set_pieces_aside(struct cr_stopped_node *stopped, uint64_t kept)
{
    struct cr_node *node = stopped->node;
    const struct cr_files *io = &cr_files_system;
    const struct path path = path_of(node->config->data, "history");
    struct sweep sweep = {.folder = open(path.text, O_RDONLY | O_DIRECTORY | O_CLOEXEC),
                          .kept = kept,
                          .floor = stopped->head.index > 0 ? cr_log_floor(node->log).commit : kept};
    if (sweep.folder < 0) return cr_store_fail_errno(&node->failure, "open", path.text);
    sweep.pieces = (struct cr_piece_folder){io, sweep.folder, path.text, node->genesis->id};
    if (!cr_files_list(io, sweep.folder, set_piece_aside, &sweep) ||
        !cr_files_sync_folder(io, sweep.folder))
        sweep.error = errno;
    cr_files_close(io, sweep.folder);
    errno = sweep.error;
    return errno == 0 ? CR_OK : cr_store_fail_errno(&node->failure, "rename a piece in", path.text);
}

/* From the certificate until the commit the node does not start (era.c). */
int cr_stopped_node_apply(struct cr_stopped_node *stopped,
                          const struct cr_recovery_manifest *manifest)
{
    struct cr_node *node = stopped->node;
    enum cr_err err = node->epochs ? CR_OK : make_data_folder(node);
    if (err == CR_OK) err = store_certificate(node, &manifest->proof);
    if (err == CR_OK && node->history && stopped->head.index < manifest->commit.index)
        err = set_pieces_aside(stopped, manifest->commit.index - 1);
    if (err != CR_OK || stopped->head.index == 0 || stopped->head.index == manifest->commit.index)
        return exit_code_of(node, err);
    err = set_halt_aside(node, manifest->chain.epoch);
    if (err == CR_OK)
        err = cr_state_db_abandon_results(node->db, stopped->head.index, &node->failure);
    if (err == CR_OK && node->index)
        err = cr_index_abandon(node->index, stopped->head.index, &node->failure);
    if (err == CR_OK && stopped->is_ahead_of_log) err = begin_log_after(node, stopped->head.index);
    /* The new era shares no segment with holes, or with abandoned commits behind them. */
    if (err == CR_OK && is_log_damaged(node)) err = cr_log_begin_segment(node->log, &node->failure);
    if (err == CR_OK) err = append_commit(node, &manifest->commit);
    return err == CR_OK ? execute_log(node) : exit_code_of(node, err);
}
