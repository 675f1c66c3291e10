/* SPDX-License-Identifier: Apache-2.0 */
/* disk.c: writes and reads the log and the guard of a node with the product's code. */
#include "disk.h"

#include <string.h>

#include "body.h"
#include "store/keys/guard_internal.h"
#include "store/log/log_internal.h"

enum {
    SEGMENT_BYTES = 256 * 1024, /* more than any record of a run */
};

static const char log_path[] = "log", guard_path[] = "guard";

/* ---- the list of records ---- */

static void note_vertex(struct cr_sim_disk *disk, const struct cr_sim_disk_record *record,
                        uint32_t at)
{
    cr_map_add(&disk->vertices, &record->body->digest, at);
    if (record->body->epoch > disk->newest_epoch) disk->newest_epoch = record->body->epoch;
}

void cr_sim_disk_append(struct cr_sim_disk *disk, const struct cr_sim_disk_record *record)
{
    disk->records =
        cr_run_grow(disk->records, &disk->count_max, disk->count + 1, sizeof disk->records[0]);
    if (record->kind == CR_RECORD_VERTEX) {
        note_vertex(disk, record, disk->count);
    }
    disk->records[disk->count++] = *record;
}

static void note_commit(struct cr_sim_disk *disk, uint64_t index, uint32_t at)
{
    CR_ASSERT(index <= disk->commits_count && index < UINT32_MAX);
    disk->commits =
        cr_run_grow(disk->commits, &disk->commits_max, (uint32_t)index + 1, sizeof(uint32_t));
    disk->commits[index] = at;
    if (index == disk->commits_count) disk->commits_count++;
}

void cr_sim_disk_append_commit(struct cr_sim_disk *disk, uint64_t index,
                               const struct cr_sim_disk_record *record)
{
    CR_ASSERT(record->kind == CR_RECORD_COMMIT && index >= 1);
    if (disk->commits_count == 0) note_commit(disk, 0, UINT32_MAX); /* commit 0 has no record */
    note_commit(disk, index, disk->count);
    cr_sim_disk_append(disk, record);
}

static void cut(struct cr_sim_disk *disk, uint32_t count)
{
    if (disk->rotten > count) disk->rotten = 0;
    while (disk->count > count) {
        const struct cr_sim_disk_record *record = &disk->records[--disk->count];
        if (record->kind != CR_RECORD_COMMIT) cr_sim_body_give(record->body);
        cr_run_give(record->commit);
    }
}

/* Indexes all vertices and commits again, as a node does when it opens its log. */
static void find_all(struct cr_sim_disk *disk)
{
    cr_map_clear(&disk->vertices);
    disk->commits_count = 0;
    for (uint32_t i = 0; i < disk->count; i++) {
        const struct cr_sim_disk_record *record = &disk->records[i];
        if (record->kind == CR_RECORD_VERTEX) note_vertex(disk, record, i);
        if (record->kind != CR_RECORD_COMMIT) continue;
        if (disk->commits_count == 0) note_commit(disk, 0, UINT32_MAX);
        note_commit(disk, cr_sim_disk_record_commit_index(record), i);
    }
}

/* ---- bytes of records ---- */

/* Of a vertex the log has only the digest. All nodes share its bytes, which never change: a copy
 * in each log would take too much time and memory. */
static enum cr_err write_record(struct cr_sim_disk *disk, struct cr_sim_disk_record *record,
                                struct cr_store_failure *failure)
{
    if (record->kind == CR_RECORD_COMMIT)
        return cr_log_append(disk->log, CR_LOG_COMMIT, record->commit, record->commit_bytes, NULL,
                             0, &record->position, failure);
    return cr_log_append(disk->log, CR_LOG_VERTEX, record->body->digest.bytes, CR_HASH_BYTES, NULL,
                         0, &record->position, failure);
}

enum cr_err cr_sim_disk_read(struct cr_sim_disk *disk, struct cr_log_position *position,
                             enum cr_log_kind *kind, uint8_t *buffer, size_t buffer_bytes,
                             size_t *count, bool whole)
{
    static uint8_t body[SEGMENT_BYTES];
    const uint8_t *bytes = body;
    struct cr_log_position next = *position;
    if (position->sequence > disk->durable) return CR_ERR_NOT_FOUND;
    const enum cr_err err = whole ? cr_log_next(disk->log, &next, kind, body, sizeof body, count)
                                  : cr_log_peek(disk->log, &next, kind, body, sizeof body, count);
    if (err != CR_OK) return err;
    if (*kind == CR_LOG_VERTEX) {
        const struct cr_sim_body *vertex = disk->records[position->sequence - 1].body;
        CR_ASSERT(*count == CR_HASH_BYTES);
        if (whole) CR_ASSERT(memcmp(body, vertex->digest.bytes, CR_HASH_BYTES) == 0);
        bytes = vertex->vertex;
        *count = vertex->vertex_bytes;
    }
    if (whole && *count > buffer_bytes) return CR_ERR_TOO_BIG;
    memcpy(buffer, bytes, *count < buffer_bytes ? *count : buffer_bytes);
    *position = next;
    return CR_OK;
}

struct cr_log_position cr_sim_disk_place(const struct cr_sim_disk *disk, uint32_t number)
{
    return number <= disk->written ? disk->records[number - 1].position
                                   : (struct cr_log_position){.sequence = number};
}

/* ---- writing ---- */

static _Noreturn void fail(const char *what, const struct cr_store_failure *failure)
{
    cr_run_fail("the store cannot %s: %s", what, failure->text);
}

/* Appends all waiting records to the log and writes them, so that they survive the process. */
static void write_waiting(struct cr_sim_disk *disk)
{
    struct cr_store_failure failure;
    for (; disk->written < disk->count; disk->written++) {
        struct cr_sim_disk_record *record = &disk->records[disk->written];
        if (write_record(disk, record, &failure) != CR_OK) fail("append a record", &failure);
        CR_ASSERT(record->position.sequence == disk->written + 1);
    }
    if (cr_log_write(disk->log, &failure) != CR_OK) fail("write the log", &failure);
}

static void write_guard(struct cr_sim_disk *disk, const struct cr_guard_record *record)
{
    struct cr_store_failure failure;
    struct cr_guard_record next = *record;
    next.lost = false;
    if (cr_guard_write(disk->guard_file, &next, &failure) != CR_OK)
        fail("write the guard", &failure);
    /* The node marks it after this record, because the vertex that tells of the loss came later. */
    if (record->lost && cr_guard_mark_lost(disk->guard_file, &failure) != CR_OK)
        fail("write the guard", &failure);
    disk->guard_durable = *record;
}

bool cr_sim_disk_sync_begin(struct cr_sim_disk *disk)
{
    if (disk->syncing != CR_SIM_DISK_SYNC_NONE || disk->durable == disk->count) return false;
    write_waiting(disk);
    disk->syncing = CR_SIM_DISK_SYNC_LOG;
    disk->sync_count = disk->count;
    disk->sync_guard = disk->guard;
    disk->syncs_total++;
    return true;
}

uint64_t cr_sim_disk_sync_end(struct cr_sim_disk *disk)
{
    const struct cr_guard_record *guard = &disk->sync_guard;
    struct cr_store_failure failure;
    CR_ASSERT(disk->syncing == CR_SIM_DISK_SYNC_LOG && disk->sync_count > disk->durable);
    if (cr_log_sync(disk->log, &failure) != CR_OK) fail("sync the log", &failure);
    const bool behind = cr_sim_disk_guard_allows(&disk->guard_durable, guard->epoch, guard->round);
    disk->syncing = behind ? CR_SIM_DISK_SYNC_GUARD : CR_SIM_DISK_SYNC_NONE;
    disk->sync_guard.log_sequence = cr_log_durable(disk->log);
    disk->durable = disk->sync_count;
    return disk->records[disk->durable - 1].sequence;
}

void cr_sim_disk_guard_end(struct cr_sim_disk *disk)
{
    CR_ASSERT(disk->syncing == CR_SIM_DISK_SYNC_GUARD);
    disk->syncing = CR_SIM_DISK_SYNC_NONE;
    write_guard(disk, &disk->sync_guard);
}

/* ---- opening ---- */

static void open_guard(struct cr_sim_disk *disk)
{
    struct cr_store_failure failure;
    bool found;
    if (cr_guard_open_with(guard_path, &disk->owner, cr_memory_disk_files(disk->files),
                           &disk->guard_file, &disk->guard, &found, &failure) != CR_OK)
        fail("open the guard", &failure);
    disk->guard_durable = disk->guard;
}

static enum cr_err try_log(struct cr_sim_disk *disk, uint64_t floor,
                           struct cr_store_failure *failure)
{
    const struct cr_log_options options = {.segment_bytes = SEGMENT_BYTES,
                                           .buffer_bytes = SEGMENT_BYTES,
                                           .io = cr_memory_disk_files(disk->files)};
    return cr_log_open_with(log_path, &disk->genesis_id, floor, &options, &disk->log, failure);
}

/* Opens the log like src/node/open.c. If that fails, the operator follows the advice in the
 * message, and moves the log away. */
static void open_log(struct cr_sim_disk *disk)
{
    struct cr_store_failure failure;
    const uint64_t floor = disk->guard.log_sequence;
    enum cr_err err = try_log(disk, floor, &failure);
    if (err == CR_ERR_CORRUPT) {
        cr_memory_disk_remove_folder(disk->files, log_path);
        err = try_log(disk, floor, &failure);
    }
    if (err == CR_ERR_NOT_FOUND) {
        if (cr_guard_forget_log(disk->guard_file, &failure) != CR_OK)
            fail("write the guard", &failure);
        disk->guard = disk->guard_durable = cr_guard_last(disk->guard_file);
        err = try_log(disk, 0, &failure);
    }
    if (err != CR_OK) fail("open the log", &failure);
}

static void close_files(struct cr_sim_disk *disk)
{
    cr_log_close(disk->log);
    cr_guard_close(disk->guard_file);
    disk->log = NULL;
    disk->guard_file = NULL;
}

/* Opens what is left, and forgets the records that are not. */
static void open_files(struct cr_sim_disk *disk)
{
    open_guard(disk);
    open_log(disk);
    const uint64_t found = cr_log_durable(disk->log);
    CR_ASSERT(found <= disk->written);
    cut(disk, (uint32_t)found);
    disk->written = disk->told = disk->durable = disk->count;
    disk->syncing = CR_SIM_DISK_SYNC_NONE;
    find_all(disk);
}

static void close_disk(void *item)
{
    struct cr_sim_disk *disk = item;
    close_files(disk);
    cr_memory_disk_free(disk->files);
}

static void make_guard(struct cr_sim_disk *disk)
{
    struct cr_store_failure failure;
    if (cr_guard_make_with(guard_path, &disk->owner, cr_memory_disk_files(disk->files), &failure) !=
        CR_OK)
        fail("make the guard", &failure);
}

void cr_sim_disk_init(struct cr_sim_disk *disk, const struct cr_hash *genesis_id,
                      const struct cr_hash *owner)
{
    *disk = (struct cr_sim_disk){
        .files = cr_memory_disk_new(), .genesis_id = *genesis_id, .owner = *owner};
    cr_run_at_end(close_disk, disk);
    /* So slow that the log does not write zeros in advance, which would take half of the time. */
    cr_memory_disk_faults(disk->files)->call_us = 1000;
    make_guard(disk);
    open_files(disk);
}

/* ---- the end of a process ---- */

/* The power fails while the guard is written: its sync has not ended. */
static void write_half_a_guard(struct cr_sim_disk *disk)
{
    struct cr_disk_faults *faults = cr_memory_disk_faults(disk->files);
    faults->ignores_syncs = true;
    write_guard(disk, &disk->sync_guard);
    faults->ignores_syncs = false;
}

void cr_sim_disk_crash(struct cr_sim_disk *disk, struct cr_prng *prng, bool all_written)
{
    const uint32_t durable = disk->rotten != 0 ? 0 : disk->durable;
    const bool guard_written = cr_prng_next(prng) & 1;
    if (all_written) write_waiting(disk);
    if (disk->syncing == CR_SIM_DISK_SYNC_GUARD) {
        if (!all_written)
            write_half_a_guard(disk);
        else if (guard_written)
            write_guard(disk, &disk->sync_guard);
    }
    close_files(disk);
    if (!all_written) {
        cr_memory_disk_crash(disk->files, prng);
        cr_epoch_file_lose(&disk->epochs, prng);
        cr_bar_file_lose_power(&disk->bars, prng);
    }
    open_files(disk);
    if (disk->count < durable)
        cr_run_fail("a crash has lost %u durable records", durable - disk->count);
}

/* ---- what operators do ---- */

void cr_sim_disk_wipe(struct cr_sim_disk *disk)
{
    disk->wipes_total++;
    close_files(disk);
    cr_memory_disk_remove_folder(disk->files, log_path);
    open_files(disk);
    cr_epoch_file_clear(&disk->epochs);
    cr_bar_file_clear(&disk->bars);
}

void cr_sim_disk_restore_guard(struct cr_sim_disk *disk, const struct cr_guard_record *guard,
                               bool told)
{
    struct cr_store_failure failure;
    const bool lost = guard->lost || told;
    cr_guard_close(disk->guard_file);
    if (!cr_files_remove(cr_memory_disk_files(disk->files), CR_NO_FOLDER, guard_path))
        cr_run_fail("there is no guard");
    if (!lost || guard->round > 0) make_guard(disk);
    open_guard(disk);
    if (guard->round > 0) write_guard(disk, guard);
    if (lost && cr_guard_mark_lost(disk->guard_file, &failure) != CR_OK)
        fail("write the guard", &failure);
    disk->guard = *guard;
    disk->guard.lost = lost;
    disk->guard_durable = disk->guard;
}

void cr_sim_disk_mark_guard_lost(struct cr_sim_disk *disk)
{
    struct cr_store_failure failure;
    if (cr_guard_mark_lost(disk->guard_file, &failure) != CR_OK) fail("write the guard", &failure);
    disk->guard.lost = disk->guard_durable.lost = disk->sync_guard.lost = true;
}

void cr_sim_disk_forget(struct cr_sim_disk *disk)
{
    cr_sim_disk_wipe(disk);
    disk->epochs.voted_epoch = 0;
    cr_sim_disk_restore_guard(disk, &(struct cr_guard_record){0}, true);
}

/* Makes the log anew from the list of records, as if its files had been copied. */
static void rewrite_log(struct cr_sim_disk *disk)
{
    struct cr_store_failure failure;
    cr_log_close(disk->log);
    cr_memory_disk_remove_folder(disk->files, log_path);
    if (try_log(disk, 0, &failure) != CR_OK) fail("make a log", &failure);
    disk->written = 0;
    write_waiting(disk);
    if (cr_log_sync(disk->log, &failure) != CR_OK) fail("sync the log", &failure);
    disk->told = disk->durable = disk->count;
}

void cr_sim_disk_restore(struct cr_sim_disk *disk, uint32_t count)
{
    CR_ASSERT(disk->syncing == CR_SIM_DISK_SYNC_NONE && disk->durable == disk->count);
    cut(disk, count);
    rewrite_log(disk);
    close_files(disk);
    open_files(disk); /* which refuses a log that is shorter than the guard knows */
    cr_epoch_file_clear(&disk->epochs);
    cr_bar_file_clear(&disk->bars);
}

static void *copy_of(const void *bytes, size_t count)
{
    void *copy = cr_run_take_raw(count);
    memcpy(copy, bytes, count);
    return copy;
}

void cr_sim_disk_copy(struct cr_sim_disk *disk, const struct cr_sim_disk *from, uint32_t count)
{
    CR_ASSERT(disk->count == 0 && count <= from->durable);
    for (uint32_t i = 0; i < count; i++) {
        struct cr_sim_disk_record record = from->records[i];
        if (record.kind != CR_RECORD_COMMIT) {
            record.body = cr_sim_body_share(record.body);
            cr_sim_disk_append(disk, &record);
            continue;
        }
        record.commit = copy_of(record.commit, record.commit_bytes);
        cr_sim_disk_append_commit(disk, cr_sim_disk_record_commit_index(&record), &record);
    }
    rewrite_log(disk);
}

void cr_sim_disk_rot(struct cr_sim_disk *disk, uint32_t per_1000)
{
    char path[32];
    if (disk->durable == 0 || disk->rotten != 0) return;
    disk->rotten = 1 + (uint32_t)((uint64_t)disk->durable * per_1000 / 1000);
    if (disk->rotten > disk->durable) disk->rotten = disk->durable;
    const struct cr_log_position *at = &disk->records[disk->rotten - 1].position;
    cr_log_segment_path(disk->log, at->segment, path, sizeof path);
    cr_memory_disk_flip(disk->files, path, 8 * ((uint64_t)at->offset + CR_RECORD_HEADER_BYTES));
}

/* ---- questions ---- */

bool cr_sim_disk_guard_allows(const struct cr_guard_record *guard, uint64_t epoch, uint32_t round)
{
    return epoch > guard->epoch || (epoch == guard->epoch && round > guard->round);
}

bool cr_sim_disk_guard_may_follow(const struct cr_guard_record *guard, uint64_t epoch,
                                  uint32_t round)
{
    return !cr_sim_disk_guard_allows(guard, epoch, round) ||
           (cr_guard_names_vertex(guard) && epoch == guard->epoch && round == guard->round + 1);
}

void cr_sim_disk_write_guard(struct cr_sim_disk *disk, const struct cr_guard_record *record)
{
    CR_ASSERT(!cr_sim_disk_guard_allows(record, disk->guard.epoch, disk->guard.round));
    struct cr_guard_record next = *record;
    next.log_sequence = cr_log_durable(disk->log);
    write_guard(disk, &next);
    disk->guard = disk->guard_durable;
}

bool cr_sim_disk_is_durable(const struct cr_sim_disk *disk, const struct cr_hash *vertex)
{
    const uint32_t at = cr_map_find(&disk->vertices, vertex);
    return at != CR_MAP_NONE && at < disk->durable;
}

const struct cr_sim_disk_record *cr_sim_disk_vertex(const struct cr_sim_disk *disk,
                                                    const struct cr_hash *digest)
{
    const uint32_t at = cr_map_find(&disk->vertices, digest);
    return at == CR_MAP_NONE ? NULL : &disk->records[at];
}

const struct cr_sim_disk_record *cr_sim_disk_commit(const struct cr_sim_disk *disk, uint64_t index)
{
    if (index == 0 || index >= disk->commits_count) return NULL;
    return &disk->records[disk->commits[index]];
}

uint64_t cr_sim_disk_commits_durable(const struct cr_sim_disk *disk)
{
    uint32_t index = disk->commits_count ? disk->commits_count - 1 : 0;
    while (index > 0 && disk->commits[index] >= disk->durable)
        index--;
    return index;
}
