/* SPDX-License-Identifier: Apache-2.0 */
/* backup.h: backups of a data folder, even while the node runs (docs/spec/backups.md). The log, the
 * certificates of epochs and the saved state are cut into chunks. Each chunk is a file named by its
 * digest, so the next backup into the same folder writes only chunks that are missing. Pieces of
 * the history stay plain files, and are never deleted.
 *
 * A `struct cr_backup` lists the files and their chunks. The caller stores it (cli/setup/backup.c)
 * after cr_backup_create, and only then calls cr_backup_clean: so an interrupted backup leaves the
 * one before it complete. */
#ifndef CR_STORE_BACKUP_BACKUP_H
#define CR_STORE_BACKUP_BACKUP_H

#include "store/history/piece.h"
#include "store/keys/guard.h"

enum {
    CR_BACKUP_CHUNK_BYTES = 4 * 1024 * 1024,
    CR_BACKUP_NAME_BYTES = 64,
};

struct cr_backup_file {
    char name[CR_BACKUP_NAME_BYTES]; /* below the data folder: "log/00000007.seg" */
    uint64_t bytes;
    uint64_t modified_ns; /* time of the last change; 0: it may change again */
    uint64_t commit;      /* newest commit in a segment of the log; 0: none */
    bool is_damaged;      /* a segment in which the node had lost records */
    struct cr_hash *chunks;
};

/* Each chunk but the last one of a file has CR_BACKUP_CHUNK_BYTES. */
static inline uint64_t cr_backup_chunks(const struct cr_backup_file *file)
{
    return file->bytes / CR_BACKUP_CHUNK_BYTES + (file->bytes % CR_BACKUP_CHUNK_BYTES != 0);
}

struct cr_commit_ranges {
    struct cr_commit_range *list; /* owned */
    size_t count, max;
};
/* False: out of memory. */
CR_MUST_CHECK bool cr_commit_ranges_add(struct cr_commit_ranges *ranges,
                                        struct cr_commit_range range);
void cr_commit_ranges_sort(struct cr_commit_ranges *ranges);
/* Sorts them, and joins those that touch. */
void cr_commit_ranges_join(struct cr_commit_ranges *ranges);
/* Narrows `wanted` to its first commits that the sorted ranges do not have. False: they have
 * all. */
bool cr_commit_ranges_miss(const struct cr_commit_ranges *ranges, struct cr_commit_range *wanted);

/* The files of a node's home that a backup has copies of. */
enum cr_home_file {
    CR_HOME_GENESIS,
    CR_HOME_CONFIG,
    CR_HOME_VALIDATOR,
    CR_HOME_EPOCHS,
    CR_HOME_TOKENS,
    CR_HOME_FILES,
};
const char *cr_home_file_name(enum cr_home_file file);

struct cr_backup {
    struct cr_hash genesis_id;
    struct cr_backup_file *files; /* ascending by name */
    uint32_t files_count, files_max;
    struct cr_commit_ranges history;    /* what its pieces must cover, ascending */
    bool is_archive;                    /* its log is meant to be kept for ever */
    uint64_t number;                    /* counts the backups into its folder */
    struct cr_hash home[CR_HOME_FILES]; /* digests; zeros: it has no such file */
};

/* Appends a file entry with room for the chunk digests of `bytes` bytes. NULL: out of memory, or
 * `name` is not allowed in a backup. */
struct cr_backup_file *cr_backup_add(struct cr_backup *backup, const char *name, uint64_t bytes);
void cr_backup_free(struct cr_backup *backup);
uint64_t cr_backup_commit(const struct cr_backup *backup); /* the newest one; 0: none */
uint64_t cr_backup_bytes(const struct cr_backup *backup);

/* The system's calls for writing to the folder of a backup. Some network shares cannot sync a
 * folder at all, and that is no failure here. */
const struct cr_files *cr_backup_files(void);
/* Renames a file to NAME.kept-N, with the first free N. Nothing if there is no such file. False:
 * errno says why. */
CR_MUST_CHECK bool cr_backup_make_way(const struct cr_files *io, int folder, const char *name);

/* One command. */
struct cr_backup_job {
    const struct cr_files *io;
    const char *folder, *data; /* of the backup, which exists; of the node */
    bool repairs;     /* create: reads what the backup has already, and replaces what is damaged */
    bool allows_gaps; /* create: the node is configured to delete history */
    bool is_archive;  /* create: the node is configured to keep its log */
    bool trims_log;   /* create: commits before the snapshots are kept only as pieces */
    /* create: about so many bytes of the chunks that it takes over are read, and as many of the
     * pieces; 0: all. The next backups read the others. */
    uint64_t reread_bytes;
    struct cr_trusted_epoch trusted;  /* create: of the node's configuration */
    const struct cr_genesis *genesis; /* verify, supply; NULL: no signature is verified */
    bool salvages;                    /* restore: goes on after damage */
    const struct cr_files *source_io; /* supply: has the offered pieces; NULL: `io` has */
    void (*report)(const char *text); /* a finding that does not end the command */

    /* Results. */
    uint64_t new_bytes, history_bytes;
    uint64_t damaged;   /* how many findings were damage in the backup */
    bool has_unread;    /* create: it has taken over something without reading it */
    bool has_new_holes; /* create: its log has damage where that of `older` may have none */
    bool needs_older;   /* create, with `allows_gaps`: only `older` has some commits, so keep it */
    struct cr_store_failure failure;

    /* Private. */
    int chunks;
    uint8_t *chunk, *image; /* buffers for a chunk, and for a segment of the log */
};

/* `older` is the backup in the folder, or empty. `out` has the genesis id of the chain and no
 * files. CR_ERR_NOT_FOUND: there is no log, or a pruned one without a saved state. CR_ERR_MISMATCH:
 * it is of another chain. CR_ERR_CORRUPT: no node could start with the copy. CR_ERR_EXISTS: `older`
 * has something that would be lost, or may be of another branch. CR_ERR_BUSY: the node changes its
 * files too fast. */
CR_MUST_CHECK enum cr_err cr_backup_create(struct cr_backup_job *job, const struct cr_backup *older,
                                           struct cr_backup *out);
/* Once its manifest is stored: merges the small pieces between the commit `after` and its log.
 * `commits`: as in struct cr_merge. */
CR_MUST_CHECK enum cr_err cr_backup_merge(struct cr_backup_job *job, const struct cr_backup *backup,
                                          uint64_t after, uint64_t commits);
/* Deletes chunks that this backup does not have. */
void cr_backup_clean(const struct cr_files *io, const char *folder, const struct cr_backup *backup);
/* For a folder without a manifest: checks that a backup has written all files that look like
 * chunks, because cleaning would delete those of another program. CR_ERR_EXISTS: it has not. */
CR_MUST_CHECK enum cr_err cr_backup_claim_chunks(struct cr_backup_job *job);

/* Reads everything, and recomputes the digests of state, commits and history. CR_ERR_CORRUPT:
 * damage was reported. Other errors say nothing about the backup. */
CR_MUST_CHECK enum cr_err cr_backup_verify(struct cr_backup_job *job,
                                           const struct cr_backup *backup);

/* Writes the files to the data folder, which is made if it is missing. They get their names only
 * after everything was written and checked. `guard` forgets the length of the former log; NULL is
 * allowed. CR_ERR_EXISTS: there are such files already. CR_ERR_CORRUPT: damage was reported. */
CR_MUST_CHECK enum cr_err cr_backup_restore(struct cr_backup_job *job,
                                            const struct cr_backup *backup, struct cr_guard *guard);

/* In a data folder: a restore is writing its files, or has not moved all of them into place. */
#define CR_BACKUP_RESTORING "restoring"
#define CR_BACKUP_RESTORED  "restoring.checked"

/* "chunks" in the folder of a backup. */
#define CR_BACKUP_CHUNKS "chunks"

struct cr_chunk_name {
    char text[2 * CR_HASH_BYTES + 1];
};
struct cr_chunk_name cr_chunk_name(const struct cr_hash *digest);

#endif
