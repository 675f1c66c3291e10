/* SPDX-License-Identifier: Apache-2.0 */
#include "node/upkeep/scrubber.h"

#include <errno.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/signer/consensus_key.h"
#include "os/clock.h"
#include "os/report.h"
#include "os/thread.h"
#include "store/epochs.h"
#include "store/keys/guard.h"
#include "store/log/log_internal.h"
#include "store/rows/run_mend.h"
#include "store/state/mend.h"

/* Part k: bucket k of the entries and pages, and the files whose names have the hash k. Folders are
 * listed only for every LISTED-th part, because that of a log may have a million names. */
enum { PARTS = CR_BUCKETS, LISTED = 16 };

static const struct cr_files *const io = &cr_files_system;

struct cr_scrubber {
    struct cr_scrubber_config config;
    uint64_t part_us;
    struct cr_thread thread;
    _Atomic uint64_t findings, parts_done;
    bool is_floor_damaged;
    /* What is being read. */
    uint32_t part;
    const struct kind *kind;
    int folder, fd;
    const char *name;
    char folder_path[PATH_MAX], path[PATH_MAX + NAME_MAX + 1];
    uint8_t buffer[CR_LOG_RECORD_BYTES_MAX];
};

static bool is_stopping(struct cr_scrubber *s)
{
    cr_thread_lock(&s->thread);
    const bool stopping = s->thread.stopping;
    cr_thread_unlock(&s->thread);
    return stopping;
}

/* ---- one file; an obstacle of the environment is no damage ---- */

/* It ends with the hash of all its other bytes. */
static bool is_save_damaged(struct cr_scrubber *s)
{
    const int64_t size = cr_files_size(io, s->fd);
    struct cr_hasher hasher;
    struct cr_hash stored;
    if (size < CR_HASH_BYTES) return size >= 0;
    const uint64_t end = (uint64_t)size - CR_HASH_BYTES;
    enum cr_err err = cr_files_read_all(io, s->fd, stored.bytes, CR_HASH_BYTES, end);
    cr_hasher_init(&hasher);
    for (uint64_t at = 0; err == CR_OK && at < end; at += sizeof s->buffer) {
        const size_t count = cr_min(end - at, sizeof s->buffer);
        if (is_stopping(s)) return false;
        err = cr_files_read_all(io, s->fd, s->buffer, count, at);
        cr_hasher_add(&hasher, s->buffer, count);
        io->forget(io->context, s->fd, at + count); /* so that it displaces no entries */
    }
    const struct cr_hash found = cr_hasher_end(&hasher);
    return err == CR_OK ? !cr_hash_equal(&found, &stored) : err == CR_ERR_CORRUPT;
}

static bool is_run_damaged(struct cr_scrubber *s)
{
    struct cr_store_failure failure;
    struct cr_run *run = NULL;
    enum cr_err err = cr_run_open(io, s->folder, s->name, s->config.genesis_id, &run, &failure);
    struct cr_run_cursor cursor = {.run = run, .buffer = s->buffer};
    while (err == CR_OK && !is_stopping(s))
        err = cr_run_next(&cursor);
    cr_run_close(run);
    return err == CR_ERR_CORRUPT;
}

static bool is_state_run_damaged(struct cr_scrubber *s)
{
    if (!is_run_damaged(s)) return false;
    if (!cr_run_mend(io, s->folder, s->name, s->config.genesis_id)) return true;
    s->findings++;
    return false;
}

static bool is_segment_damaged(struct cr_scrubber *s)
{
    uint32_t segment;
    return cr_segment_parse_name(s->name, &segment) &&
           !cr_log_segment_is_intact(s->config.log, segment, s->buffer);
}

static bool is_floor_damaged(struct cr_scrubber *s)
{
    struct cr_log_floor floor;
    const enum cr_err err = cr_log_floor_read(io, s->folder, s->config.genesis_id, &floor);
    s->is_floor_damaged =
        err == CR_ERR_CORRUPT || (err == CR_ERR_IO && !cr_files_is_obstacle(errno));
    return s->is_floor_damaged;
}

static bool pass_certificate(void *context, const struct cr_epoch_cert *cert)
{
    (void)cert;
    return !is_stopping(context);
}

static bool are_epochs_damaged(struct cr_scrubber *s)
{
    struct cr_store_failure failure;
    struct cr_epochs_survey survey;
    const enum cr_err err = cr_epochs_survey(s->path, pass_certificate, s, &survey, &failure);
    return err == CR_OK ? survey.damaged_bytes > 0 : !cr_files_is_obstacle(errno);
}

static bool is_vote_damaged(struct cr_scrubber *s)
{
    struct cr_store_failure failure;
    return cr_epochs_read_vote(s->path, &(uint64_t){0}, &failure) == CR_ERR_CORRUPT;
}

static bool is_guard_damaged(struct cr_scrubber *s)
{
    return cr_guard_is_damaged(io, s->fd);
}

static bool is_key_damaged(struct cr_scrubber *s)
{
    struct cr_consensus_key *key = NULL;
    const enum cr_err err = cr_consensus_key_load(s->path, &key);
    cr_consensus_key_free(key);
    return err == CR_ERR_MALFORMED;
}

static const struct kind {
    const char *folder; /* below that of the data; NULL: that of the keys */
    const char *pattern;
    bool (*is_damaged)(struct cr_scrubber *s);
    void (*repair)(struct cr_state_db *db);
    const char *advice;
} kinds[] = {
    {"/state", "*.tree", is_save_damaged, cr_state_db_renew_saves, "the node writes a new one"},
    {"/state", "*.snapshot", is_save_damaged, cr_state_db_renew_saves, "the node writes a new one"},
    {"/state/history", "*.run", is_state_run_damaged, cr_state_db_condemn,
     "the node ends, and its next start repairs the state"},
    {"/index", "*.run", is_run_damaged, NULL, "stop the node, run 'creto repair', and start it"},
    {"/log", "*.seg", is_segment_damaged, NULL,
     "the node fetches the damaged records from its peers"},
    {"/log", CR_LOG_FLOOR_NAME, is_floor_damaged, NULL,
     "restart the node now: a clean stop writes it again"},
    {"", "epochs", are_epochs_damaged, NULL, "stop the node, run 'creto repair', and start it"},
    {NULL, "epoch", is_vote_damaged, NULL, "the next vote writes it again"},
    {NULL, "guard", is_guard_damaged, NULL, "the next two vertices write it again"},
    {NULL, "*.key", is_key_damaged, NULL, "run 'creto key restore' before the next start"},
};

enum { STATE_KINDS = 3 }; /* the first ones */

/* ---- one part ---- */

static void report_damage(struct cr_scrubber *s, const char *advice)
{
    char quoted[600], field[32] = "";
    uint32_t segment;
    if (cr_segment_parse_name(strrchr(s->path, '/') + 1, &segment))
        (void)snprintf(field, sizeof field, "segment=%u ", segment);
    cr_report(
        CR_LOG_LEVEL_ERROR, "store", field[0] ? "log-damaged" : "file-damaged",
        "%sfile=%s text=\"%s. Check the disk, and see docs/guides/incidents.md#damaged-files\"",
        field, cr_report_quote(s->path, quoted, sizeof quoted), advice);
    s->findings++;
}

/* False: the thread must end. */
static bool pause_for(struct cr_scrubber *s, uint64_t us)
{
    const uint64_t until_us = cr_now_us() + us;
    cr_thread_lock(&s->thread);
    while (!s->thread.stopping && cr_thread_wait_until(&s->thread, until_us))
        continue;
    cr_thread_unlock(&s->thread);
    return !is_stopping(s);
}

static bool scrub_file(void *argument, const char *name)
{
    struct cr_scrubber *s = argument;
    const struct kind *kind = s->kind;
    if (fnmatch(kind->pattern, name, 0) != 0) return true;
    const struct cr_hash hash = cr_hash_of(name, strlen(name));
    if (cr_load_le(hash.bytes, 4) % PARTS / LISTED != s->part / LISTED) return true;
    (void)snprintf(s->path, sizeof s->path, "%s/%s", s->folder_path, name);
    s->name = name;
    s->fd = cr_files_open(io, s->folder, name, O_RDONLY | O_NONBLOCK);
    if (s->fd < 0) return true;
    io->forget(io->context, s->fd, 0); /* so the disk is read, not the page cache */
    /* Twice, because a file that is being written may look damaged for a moment. */
    if (kind->is_damaged(s) && pause_for(s, s->part_us / LISTED) && kind->is_damaged(s)) {
        if (kind->repair != NULL) kind->repair(s->config.db);
        report_damage(s, kind->advice);
    }
    cr_files_close(io, s->fd);
    return !is_stopping(s);
}

static void scrub_files(struct cr_scrubber *s, const struct kind *kind)
{
    (void)snprintf(s->folder_path, sizeof s->folder_path, "%s%s",
                   kind->folder ? s->config.data : s->config.keys,
                   kind->folder ? kind->folder : "");
    s->kind = kind;
    s->folder = cr_files_open(io, CR_NO_FOLDER, s->folder_path, O_RDONLY | O_DIRECTORY);
    if (s->folder < 0) return;
    (void)cr_files_list(io, s->folder, scrub_file, s); /* else in the next period */
    cr_files_close(io, s->folder);
}

static void scrub_suspect_state(struct cr_scrubber *s)
{
    char mark[PATH_MAX];
    (void)snprintf(mark, sizeof mark, "%s/state/" CR_STATE_SUSPECT, s->config.data);
    if (!cr_files_has(io, CR_NO_FOLDER, mark)) return;
    for (uint32_t bucket = 0; bucket < CR_BUCKETS; bucket++) {
        if (is_stopping(s)) return;
        s->findings += cr_state_db_scrub(s->config.db, bucket); /* it logs each repair */
    }
    for (s->part = 0; s->part < PARTS && !is_stopping(s); s->part += LISTED)
        for (uint32_t i = 0; i < STATE_KINDS; i++)
            scrub_files(s, &kinds[i]);
    (void)cr_files_remove(io, CR_NO_FOLDER, mark); /* else the next start reads it again */
}

static void scrub_part(struct cr_scrubber *s)
{
    if (cr_state_db_scrub(s->config.db, s->part) > 0) {
        (void)snprintf(s->path, sizeof s->path, "%s/state", s->config.data);
        report_damage(s, "entries or pages are written again; if that fails the node ends, and its "
                         "next start repairs the state");
    }
    for (uint32_t i = 0; s->part % LISTED == 0 && i < CR_COUNT_OF(kinds); i++)
        scrub_files(s, &kinds[i]);
    s->parts_done++;
}

/* ---- the thread ---- */

static void *work(void *context)
{
    struct cr_scrubber *s = context;
    uint64_t pause_us = s->part_us;
    scrub_suspect_state(s);
    /* By the wall clock, so that a restart goes on near the part where the last process was. */
    for (uint64_t turn = cr_wall_ms() * 1000 / s->part_us; pause_for(s, pause_us); turn++) {
        const uint64_t began_us = cr_now_us();
        scrub_suspect_state(s);
        s->part = (uint32_t)(turn % PARTS);
        scrub_part(s);
        /* A part of a large state takes long. That shortens the pause, but at most to half. */
        pause_us = s->part_us - cr_min(cr_now_us() - began_us, s->part_us / 2);
    }
    return NULL;
}

static void free_scrubber(struct cr_scrubber *s)
{
    cr_thread_deinit(&s->thread);
    free(s);
}

struct cr_scrubber *cr_scrubber_start(const struct cr_scrubber_config *config)
{
    struct cr_scrubber *s = calloc(1, sizeof *s);
    if (!s) return NULL;
    s->config = *config;
    s->part_us = config->period_us / PARTS + 1;
    cr_thread_init(&s->thread);
    if (cr_thread_start(&s->thread, "cr-scrubber", work, s)) return s;
    free_scrubber(s);
    return NULL;
}

uint64_t cr_scrubber_findings(const struct cr_scrubber *s)
{
    return s->findings;
}

uint64_t cr_scrubber_passes(const struct cr_scrubber *s)
{
    return s->parts_done / PARTS;
}

void cr_scrubber_stop(struct cr_scrubber *s)
{
    if (!s) return;
    cr_thread_stop(&s->thread);
    if (s->is_floor_damaged) {
        const struct cr_log_floor floor = cr_log_floor(s->config.log);
        struct cr_store_failure failure;
        (void)!cr_log_prune(s->config.log, &floor, &failure); /* else the next start reports it */
    }
    free_scrubber(s);
}
