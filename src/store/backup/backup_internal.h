/* SPDX-License-Identifier: Apache-2.0 */
/* backup_internal.h: what the files of store/backup share. Errors are explained in job->failure. */
#ifndef CR_STORE_BACKUP_BACKUP_INTERNAL_H
#define CR_STORE_BACKUP_BACKUP_INTERNAL_H

#include "store/backup/backup.h"
#include "store/log/log_internal.h"

#define CR_BACKUP_UNCHANGED "; the backup before this one is unchanged"

/* ---- backup.c ---- */

void cr_backup_sort(struct cr_backup *backup);
const struct cr_backup_file *cr_backup_find(const struct cr_backup *backup, const char *name);
bool cr_backup_file_is(const struct cr_backup_file *file, const char *suffix);
static inline size_t cr_backup_chunk_bytes(const struct cr_backup_file *file, uint64_t chunk)
{
    return (size_t)cr_min(file->bytes - chunk * CR_BACKUP_CHUNK_BYTES, CR_BACKUP_CHUNK_BYTES);
}

/* `is_damage`: of the backup, not of the node. */
__attribute__((format(printf, 3, 4))) void
cr_backup_report(struct cr_backup_job *job, bool is_damage, const char *format, ...);
enum cr_err cr_backup_out_of_memory(struct cr_backup_job *job);
enum cr_err cr_backup_cannot_read(struct cr_backup_job *job); /* the backup; errno says why */
enum cr_err cr_backup_cannot_write(struct cr_backup_job *job);

/* ---- backup_restore.c ---- */

/* Without its floor a node could use nothing of the log. This writes one into job->chunk. */
CR_MUST_CHECK enum cr_err cr_backup_salvage_floor(struct cr_backup_job *job,
                                                  const struct cr_backup *backup);

/* ---- chunks.c ---- */

/* Call cr_backup_end after an error, too. */
CR_MUST_CHECK enum cr_err cr_backup_begin(struct cr_backup_job *job, bool writes);
void cr_backup_end(struct cr_backup_job *job);
/* -1: errno says why. */
int cr_backup_open_folder(const struct cr_files *io, const char *parent, const char *name,
                          bool makes);
/* Like cr_files_read, but pages that the disk cannot read are zeros. */
CR_MUST_CHECK ssize_t cr_backup_read(const struct cr_files *io, int fd, uint8_t *out, size_t count,
                                     uint64_t offset);
/* CR_ERR_NOT_FOUND, CR_ERR_CHECKSUM: `out` has what is left of it, and zeros. */
CR_MUST_CHECK enum cr_err cr_chunk_read(struct cr_backup_job *job,
                                        const struct cr_backup_file *file, uint64_t chunk,
                                        uint8_t *out);
/* The same into job->chunk, but damage is reported and no error. */
CR_MUST_CHECK enum cr_err cr_chunk_check(struct cr_backup_job *job,
                                         const struct cr_backup_file *file, uint64_t chunk);
/* Sets the digest, and writes the chunk unless it is there and intact. */
CR_MUST_CHECK enum cr_err cr_chunk_put(struct cr_backup_job *job, struct cr_backup_file *file,
                                       uint64_t chunk, const uint8_t *bytes);

/* ---- view.c: the files of a backup as a disk, for the readers of the store ---- */

struct cr_backup_view {
    struct cr_files io; /* only open, close, size and read; nothing is checked */
    struct cr_backup_job *job;
    const struct cr_backup *backup;
    const char *prefix; /* of all names, in place of a folder */
    int obstacle;       /* an errno that is no damage */
    /* A walk of the tree alternates between the pages of many saves. */
    struct cr_open_chunk {
        const struct cr_hash *digest; /* NULL: none is open */
        int fd;
    } chunks[64];
};
void cr_backup_view_open(struct cr_backup_view *view, struct cr_backup_job *job,
                         const struct cr_backup *backup, const char *prefix);
/* Returns `err`, the result of the reader, unless the environment has caused it. */
CR_MUST_CHECK enum cr_err cr_backup_view_close(struct cr_backup_view *view, enum cr_err err);

/* ---- segments.c: reads the log of a backup ---- */

struct cr_backup_commit {
    uint64_t index; /* 0: none */
    uint64_t epoch;
    struct cr_hash digest, previous;
    uint32_t leader_round;
    struct cr_log_position scan; /* a start after this commit reads the log from here on */
};

/* The intact records of a segment, also those behind damage. */
struct cr_segment_walk {
    struct cr_hasher hasher;
    const uint8_t *image;
    size_t count;
    uint32_t salt;
    size_t at, end;    /* of the current record */
    uint64_t sequence; /* of the next record; 0: not known */
    size_t hole;       /* where the first bytes were skipped; 0: nowhere */
    size_t last_hole, last_hole_end;
    bool is_commit, is_vertex;
    struct cr_backup_commit commit; /* the newest so far */
    uint64_t commit_before_hole;
};
struct cr_segment_walk cr_segment_walk_begin(const struct cr_hash *genesis_id, const uint8_t *image,
                                             size_t count);
bool cr_segment_walk_next(struct cr_segment_walk *walk);
/* Whether an intact record begins at this offset. */
bool cr_segment_has_record(const struct cr_segment_walk *walk, size_t at,
                           struct cr_record_header *out);
/* Loads a segment into `image` and begins a walk. Damaged chunks are no error. */
CR_MUST_CHECK enum cr_err cr_backup_walk(struct cr_backup_job *job, const struct cr_backup *backup,
                                         const struct cr_backup_file *file, uint8_t *image,
                                         struct cr_segment_walk *out);
/* out->index is 0 if the log does not have it. */
CR_MUST_CHECK enum cr_err cr_backup_find_commit(struct cr_backup_job *job,
                                                const struct cr_backup *backup, uint64_t index,
                                                struct cr_backup_commit *out);
/* Its log has all commits after this one. */
uint64_t cr_backup_floor(const struct cr_backup *backup);

/* ---- pieces.c: folders with pieces of the history ---- */

#define CR_BACKUP_HISTORY "history"
#define CR_BACKUP_DAMAGED "history/damaged" /* pieces that are kept for their intact blocks */
#define CR_BACKUP_OTHER   "history/other"   /* pieces of another branch */

struct cr_pieces {
    struct cr_backup_job *job;
    struct cr_piece_folder folder;  /* fd -1: there is none */
    struct cr_commit_ranges ranges; /* when it was opened; sorted */
    bool has_marks;
    struct cr_backup_signatures *signatures; /* for cr_pieces_verify; may be NULL */
    char path[PATH_MAX];
};
/* Call cr_pieces_close after an error, too. */
CR_MUST_CHECK enum cr_err cr_pieces_open(struct cr_backup_job *job,
                                         const struct cr_hash *genesis_id, const char *parent,
                                         const char *name, bool makes, struct cr_pieces *out);
/* The same below job->folder, on job->source_io. */
CR_MUST_CHECK enum cr_err cr_pieces_open_source(struct cr_backup_job *job,
                                                const struct cr_hash *genesis_id, const char *name,
                                                struct cr_pieces *out);
void cr_pieces_close(struct cr_pieces *pieces); /* zeros are allowed */
uint64_t cr_pieces_bytes(const struct cr_pieces *pieces,
                         struct cr_commit_range range); /* 0: none */
/* CR_ERR_CORRUPT: it is damaged or missing, or of another chain. */
CR_MUST_CHECK enum cr_err cr_pieces_verify(const struct cr_pieces *pieces,
                                           struct cr_commit_range range,
                                           struct cr_piece_check *out);
/* Syncs the copy, but not its folder. CR_ERR_NOT_FOUND: it was deleted. */
CR_MUST_CHECK enum cr_err cr_pieces_copy(const struct cr_pieces *from, const struct cr_pieces *to,
                                         struct cr_commit_range range);
bool cr_pieces_is_marked(const struct cr_pieces *pieces, struct cr_commit_range range);
/* Before the piece gets its name there. Nothing if it has no mark. */
CR_MUST_CHECK enum cr_err cr_pieces_copy_mark(const struct cr_pieces *from,
                                              const struct cr_pieces *to,
                                              struct cr_commit_range range);
/* Sets only index and digest, and nothing if no piece has it. */
CR_MUST_CHECK enum cr_err cr_pieces_find_commit(const struct cr_pieces *pieces, uint64_t index,
                                                struct cr_backup_commit *out);
/* Reports commits of `expected` that are in no piece. */
void cr_pieces_report_missing(const struct cr_pieces *pieces,
                              const struct cr_commit_ranges *expected);

static inline bool cr_digests_conflict(const struct cr_hash *a, const struct cr_hash *b)
{
    return !cr_hash_is_zero(a) && !cr_hash_is_zero(b) && !cr_hash_equal(a, b);
}

/* ---- backup_signatures.c. What has no key in the saved state passes; with NULL, all does ---- */

struct cr_backup_signatures;
/* *out is NULL without a genesis or a state. */
CR_MUST_CHECK enum cr_err cr_backup_signatures_begin(struct cr_backup_job *job,
                                                     const struct cr_backup *backup,
                                                     struct cr_backup_signatures **out);
/* A record of `epochs`. False: it has a wrong signature. */
bool cr_backup_signatures_add_record(struct cr_backup_signatures *signatures, const uint8_t *record,
                                     size_t count);
void cr_backup_signatures_add_vertex(struct cr_backup_signatures *signatures, const uint8_t *bytes,
                                     size_t count);
void cr_backup_signatures_add_tx(void *context, const struct cr_history_item *item);
/* Reports the wrong ones as damage. Returns `err` as cr_backup_view_close does. */
CR_MUST_CHECK enum cr_err cr_backup_signatures_end(struct cr_backup_signatures *signatures,
                                                   enum cr_err err);

/* ---- backup_state.c ---- */

/* Checks runs, saved indexes, and their pages and entries, except what `older` has, too: a backup
 * in the same folder that has passed this check, or NULL. *head: of the newest index; zeros if
 * there is none. CR_ERR_CORRUPT: `bad` names the file. */
CR_MUST_CHECK enum cr_err cr_backup_check_state(struct cr_backup_job *job,
                                                const struct cr_backup *backup,
                                                const struct cr_backup *older,
                                                struct cr_ledger_head *head,
                                                char bad[CR_BACKUP_NAME_BYTES]);

#endif
