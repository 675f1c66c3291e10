/* SPDX-License-Identifier: Apache-2.0 */
/* disk.h: the log and the guard of one node: the product's code (store/log/log.h,
 * store/keys/guard.h) on a disk in memory (store/testing/memory_disk.h).
 *
 * This file takes the place of the disk thread (node/pipeline/disk.h). It appends all waiting
 * records together and syncs them, which takes virtual time, while new records wait. Then it writes
 * the guard, before the next sync of the log. In the other order, a power failure of all nodes
 * could leave a round that more than F nodes must not sign again and that no log contains, and the
 * chain would stop for ever. An own vertex may be sent before the guard is written.
 *
 * The list of records is what the checks and the liars know of a log. After a crash it is cut to
 * what the product finds.
 */
#ifndef CR_SIM_DISK_H
#define CR_SIM_DISK_H

#include "bar_file.h"
#include "base/prng.h"
#include "core/core.h"
#include "epoch_file.h"
#include "memory.h"
#include "store/keys/guard.h"
#include "store/log/log.h"
#include "store/testing/memory_disk.h"

struct cr_sim_body;

enum cr_sim_disk_record_kind {
    CR_RECORD_VERTEX = 1,
    CR_RECORD_DRAFT, /* its body has the form of wire/draft.h */
    CR_RECORD_COMMIT,
};

struct cr_sim_disk_record {
    enum cr_sim_disk_record_kind kind;
    uint64_t sequence;        /* VERTEX: of its STORE; COMMIT: of the last STORE before it */
    struct cr_sim_body *body; /* VERTEX: holds one reference */
    uint8_t *commit;          /* COMMIT: encoded (wire/commit_record.h) */
    uint32_t commit_bytes;
    struct cr_log_position position; /* in the log, once it is written */
};

enum cr_sim_disk_sync {
    CR_SIM_DISK_SYNC_NONE = 0,
    CR_SIM_DISK_SYNC_LOG,
    CR_SIM_DISK_SYNC_GUARD,
};

struct cr_sim_disk {
    struct cr_memory_disk *files;
    struct cr_hash genesis_id, owner;
    struct cr_log *log;
    struct cr_guard *guard_file;

    struct cr_sim_disk_record *records;
    uint32_t count, count_max;
    uint32_t written; /* records in the log */
    uint32_t told;    /* records whose position the host knows */
    uint32_t durable; /* records */
    struct cr_guard_record guard, guard_durable;

    enum cr_sim_disk_sync syncing;
    uint32_t sync_count; /* records that the running sync covers */
    struct cr_guard_record sync_guard;
    uint64_t syncs_total;
    uint64_t operations_total; /* writes, syncs and ends of syncs */
    uint32_t wipes_total;
    uint32_t rotten; /* number of the damaged record, from 1; 0: none */

    struct cr_map vertices; /* digest -> first record */
    uint64_t newest_epoch;  /* no vertex in the log has a greater one */
    uint32_t *commits;      /* commit index -> record; a later record of the same index wins */
    uint32_t commits_count, commits_max;
    struct cr_epoch_file epochs;
    struct cr_bar_file bars;
};

/* An empty disk, with a guard for a new key. */
void cr_sim_disk_init(struct cr_sim_disk *disk, const struct cr_hash *genesis_id,
                      const struct cr_hash *owner);
/* Append a record, and take over its reference or memory. */
void cr_sim_disk_append(struct cr_sim_disk *disk, const struct cr_sim_disk_record *record);
void cr_sim_disk_append_commit(struct cr_sim_disk *disk, uint64_t index,
                               const struct cr_sim_disk_record *record);

/* Begins a sync, unless one is running or there is nothing to sync. Returns whether it did. */
bool cr_sim_disk_sync_begin(struct cr_sim_disk *disk);
/* Ends the sync of the log. Returns the greatest STORE sequence that is durable; 0: none. If the
 * durable guard is older than the one of this sync, the sync of the guard begins. */
uint64_t cr_sim_disk_sync_end(struct cr_sim_disk *disk);
void cr_sim_disk_guard_end(struct cr_sim_disk *disk);
/* Whether an own vertex of (epoch, round) may be sent while this guard is the durable one. */
bool cr_sim_disk_guard_may_follow(const struct cr_guard_record *guard, uint64_t epoch,
                                  uint32_t round);

/* Simulates a crash. `all_written`: only the process ends, so the log keeps everything appended;
 * otherwise the power fails. Everything left is durable. */
void cr_sim_disk_crash(struct cr_sim_disk *disk, struct cr_prng *prng, bool all_written);
/* Whether (epoch, round) is after the last round that counts as signed in this guard. */
bool cr_sim_disk_guard_allows(const struct cr_guard_record *guard, uint64_t epoch, uint32_t round);
/* Removes the data folder, but not the guard: that is beside the key. */
void cr_sim_disk_wipe(struct cr_sim_disk *disk);
/* Removes the data folder and the guard, so that only the key is left. */
void cr_sim_disk_forget(struct cr_sim_disk *disk);
/* Damages the record at `per_1000` of the log. A node notices that when it reads the record. */
void cr_sim_disk_rot(struct cr_sim_disk *disk, uint32_t per_1000);
/* Puts back the log from the time when it had `count` records, and removes the certificates of
 * epochs. The guard does not change. */
void cr_sim_disk_restore(struct cr_sim_disk *disk, uint32_t count);
/* Puts the guard back from a copy. `told`: the node recognises it as a copy. */
void cr_sim_disk_restore_guard(struct cr_sim_disk *disk, const struct cr_guard_record *guard,
                               bool told);
/* Copies the first `count` records of another disk to an empty one, without the guard. */
void cr_sim_disk_copy(struct cr_sim_disk *disk, const struct cr_sim_disk *from, uint32_t count);
/* Marks the guard as lost. This is durable at once, before any record that is appended later. */
void cr_sim_disk_mark_guard_lost(struct cr_sim_disk *disk);
/* Writes the guard durably, as a start does when the log knows of a newer signature. */
void cr_sim_disk_write_guard(struct cr_sim_disk *disk, const struct cr_guard_record *record);

/* Reads the log, as struct cr_log_reader demands. `whole`: false for `peek`. */
enum cr_err cr_sim_disk_read(struct cr_sim_disk *disk, struct cr_log_position *position,
                             enum cr_log_kind *kind, uint8_t *buffer, size_t buffer_bytes,
                             size_t *count, bool whole);
/* The position of record `number`, from 1. Without segment and offset if it is not written yet. */
struct cr_log_position cr_sim_disk_place(const struct cr_sim_disk *disk, uint32_t number);
bool cr_sim_disk_is_durable(const struct cr_sim_disk *disk, const struct cr_hash *vertex);
/* The first record of a vertex, the newest of a commit, durable or not; NULL when there is none. */
const struct cr_sim_disk_record *cr_sim_disk_vertex(const struct cr_sim_disk *disk,
                                                    const struct cr_hash *digest);
const struct cr_sim_disk_record *cr_sim_disk_commit(const struct cr_sim_disk *disk, uint64_t index);
/* The greatest commit index in the log whose record is durable. */
uint64_t cr_sim_disk_commits_durable(const struct cr_sim_disk *disk);

#endif
