/* SPDX-License-Identifier: Apache-2.0 */
/* log_floor.c: the file that says where a pruned log begins (docs/spec/log.md). It is replaced
 * before any segment is deleted, so a start can tell pruned segments from lost ones. */
#include <errno.h>
#include <string.h>

#include "store/log/log_internal.h"
#include "wire/cursor.h"

/* No other node has this file, so it is kept twice. */
#define COPY_NAME "floor.copy"

/* Both versions have the same fields. */
enum { VERSION = 1, VERSION_FENCED = 2, FLOOR_BYTES = CR_LOG_FLOOR_BYTES };
static const uint8_t magic[8] = {'C', 'R', 'E', 'T', 'O', 'L', 'F', 'L'};
static const struct cr_log_floor whole_log = {.position.sequence = 1};

static void encode(const struct cr_log_floor *floor, uint32_t version,
                   const struct cr_hash *genesis_id, uint8_t out[FLOOR_BYTES])
{
    struct cr_writer writer = cr_writer_of(out, FLOOR_BYTES);
    cr_write_bytes(&writer, magic, sizeof magic);
    cr_write_le(&writer, version, 4);
    cr_write_le(&writer, floor->commit, 8);
    cr_write_le(&writer, floor->position.sequence, 8);
    cr_write_le(&writer, floor->position.segment, 4);
    cr_write_le(&writer, floor->position.offset, 4);
    cr_write_le(&writer, floor->trusted.number, 8);
    cr_write_hash(&writer, &floor->trusted.origin);
    cr_write_hash(&writer, genesis_id);
    const struct cr_hash check = cr_hash_of(out, writer.position);
    cr_write_hash(&writer, &check);
}

void cr_log_floor_encode(const struct cr_log_floor *floor, const struct cr_hash *genesis_id,
                         uint8_t *out)
{
    encode(floor, VERSION_FENCED, genesis_id, out);
}

static enum cr_err decode(const uint8_t bytes[FLOOR_BYTES], const struct cr_hash *genesis_id,
                          struct cr_log_floor *out, bool *is_fenced)
{
    uint8_t expected[FLOOR_BYTES];
    struct cr_reader reader = cr_reader_of(bytes + sizeof magic, FLOOR_BYTES - sizeof magic);
    const uint32_t version = (uint32_t)cr_read_le(&reader, 4);
    struct cr_log_floor floor = {.commit = cr_read_le(&reader, 8)};
    floor.position.sequence = cr_read_le(&reader, 8);
    floor.position.segment = (uint32_t)cr_read_le(&reader, 4);
    floor.position.offset = (uint32_t)cr_read_le(&reader, 4);
    floor.trusted.number = cr_read_le(&reader, 8);
    floor.trusted.origin = cr_read_hash(&reader);
    const struct cr_hash chain = cr_read_hash(&reader);
    encode(&floor, version, &chain, expected);
    if (memcmp(bytes, expected, FLOOR_BYTES) != 0) return CR_ERR_CORRUPT;
    if (version != VERSION && version != VERSION_FENCED) return CR_ERR_VERSION;
    if (!cr_hash_equal(&chain, genesis_id)) return CR_ERR_MISMATCH;
    *out = floor;
    *is_fenced = version == VERSION_FENCED;
    return CR_OK;
}

/* False: errno says why. */
static bool read_file(const struct cr_files *io, int folder, const char *name,
                      uint8_t bytes[FLOOR_BYTES])
{
    memset(bytes, 0, FLOOR_BYTES);
    const int fd = cr_files_open(io, folder, name, O_RDONLY);
    if (fd < 0) return false;
    const ssize_t got = cr_files_read(io, fd, bytes, FLOOR_BYTES, 0);
    cr_files_close(io, fd);
    return got >= 0;
}

/* The file is so short that each value of each byte can be tried. */
static bool correct(uint8_t bytes[FLOOR_BYTES])
{
    enum { CHECK_AT = FLOOR_BYTES - CR_HASH_BYTES };
    for (size_t at = 0; at < FLOOR_BYTES; at++) {
        for (unsigned i = 0; i < 256; i++, bytes[at]++) {
            const struct cr_hash check = cr_hash_of(bytes, CHECK_AT);
            if (memcmp(check.bytes, bytes + CHECK_AT, CR_HASH_BYTES) == 0) return i > 0;
        }
    }
    return false;
}

enum cr_err cr_log_floor_read(const struct cr_files *io, int folder,
                              const struct cr_hash *genesis_id, struct cr_log_floor *out)
{
    uint8_t bytes[FLOOR_BYTES];
    if (read_file(io, folder, CR_LOG_FLOOR_NAME, bytes))
        return decode(bytes, genesis_id, out, &(bool){false});
    if (errno != ENOENT) return CR_ERR_IO;
    *out = whole_log;
    return read_file(io, folder, COPY_NAME, bytes) ? CR_ERR_CORRUPT : CR_OK;
}

/* An older program leaves the copy when it replaces the log. Believing that copy would delete the
 * first segments of the new log. */
static bool is_copy_left_over(const struct cr_log *log)
{
    char name[CR_SEGMENT_NAME_BYTES];
    cr_segment_name(0, name);
    return log->floor.position.segment > 0 && cr_files_has(log->options.io, log->folder, name);
}

enum cr_err cr_log_floor_load(struct cr_log *log)
{
    uint8_t bytes[FLOOR_BYTES], copy[FLOOR_BYTES];
    const bool has_file = read_file(log->options.io, log->folder, CR_LOG_FLOOR_NAME, bytes);
    if (!has_file && errno != ENOENT) return CR_ERR_IO;
    const bool has_copy = read_file(log->options.io, log->folder, COPY_NAME, copy);
    log->floor = whole_log;
    if (!has_file && !has_copy) return errno == ENOENT ? CR_OK : CR_ERR_IO;
    log->is_floor_single = memcmp(bytes, copy, FLOOR_BYTES) != 0;
    log->was_floor_corrected = has_file && correct(bytes);
    enum cr_err err = decode(bytes, &log->genesis_id, &log->floor, &log->is_fenced);
    if (err != CR_ERR_CORRUPT) return err;
    log->was_floor_corrected = true;
    err = decode(copy, &log->genesis_id, &log->floor, &log->is_fenced);
    if (!has_file && is_copy_left_over(log)) log->floor = whole_log;
    return err;
}

struct cr_log_floor cr_log_floor(struct cr_log *log)
{
    pthread_mutex_lock(&log->floor_lock);
    const struct cr_log_floor floor = log->floor;
    pthread_mutex_unlock(&log->floor_lock);
    return floor;
}

void cr_log_delete_pruned(struct cr_log *log)
{
    if (log->first_file >= log->floor.position.segment) return;
    if (!cr_files_sync_folder(log->options.io, log->folder)) return; /* the floor must be durable */
    for (; log->first_file < log->floor.position.segment; log->first_file++)
        if (!cr_segment_files_remove(&log->files, log->first_file)) return; /* until next time */
}

static bool replace_file(const struct cr_log *log, const char *name,
                         const uint8_t bytes[FLOOR_BYTES])
{
    const struct cr_files *io = log->options.io;
    const int fd = cr_files_open(io, log->folder, "floor.new", O_WRONLY | O_CREAT | O_TRUNC);
    const bool written =
        fd >= 0 && cr_files_write(io, fd, bytes, FLOOR_BYTES, 0) && cr_files_sync(io, fd);
    if (fd >= 0) cr_files_close(io, fd);
    return written && io->rename(io->context, log->folder, "floor.new", name) == 0 &&
           cr_files_sync_folder(io, log->folder);
}

static enum cr_err write_file(const struct cr_log *log, const struct cr_log_floor *floor,
                              bool is_fenced, struct cr_store_failure *failure)
{
    uint8_t bytes[FLOOR_BYTES];
    encode(floor, is_fenced ? VERSION_FENCED : VERSION, &log->genesis_id, bytes);
    if (!replace_file(log, CR_LOG_FLOOR_NAME, bytes) || !replace_file(log, COPY_NAME, bytes))
        return cr_store_fail_errno(failure, "write the floor of the log", log->path);
    return CR_OK;
}

enum cr_err cr_log_prune(struct cr_log *log, const struct cr_log_floor *floor,
                         struct cr_store_failure *failure)
{
    CR_ASSERT(floor->commit >= log->floor.commit);
    CR_ASSERT(floor->position.sequence >= log->floor.position.sequence);
    CR_ASSERT(floor->position.sequence <= cr_log_durable(log) + 1);
    pthread_mutex_lock(&log->floor_file_lock);
    const enum cr_err err = write_file(log, floor, log->is_fenced, failure);
    pthread_mutex_lock(&log->floor_lock);
    if (err == CR_OK) log->floor = *floor;
    pthread_mutex_unlock(&log->floor_lock);
    pthread_mutex_unlock(&log->floor_file_lock);
    if (err == CR_OK) cr_log_delete_pruned(log);
    return err;
}

enum cr_err cr_log_fence(struct cr_log *log, struct cr_store_failure *failure)
{
    if (log->is_fenced) return CR_OK;
    pthread_mutex_lock(&log->floor_file_lock);
    const enum cr_err err = write_file(log, &log->floor, true, failure);
    log->is_fenced = err == CR_OK;
    pthread_mutex_unlock(&log->floor_file_lock);
    return err;
}
