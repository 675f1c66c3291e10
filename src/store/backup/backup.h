/* SPDX-License-Identifier: Apache-2.0 */
/* backup.h: backups of a data folder, even while the node runs. The log, the certificates of epochs
 * and the newest saved state are cut into chunks. Each chunk is a file named by its digest, so the
 * next backup into the same folder writes only chunks that are missing.
 *
 * A `struct cr_backup` lists the files and their chunks. The caller stores it (cli/setup/backup.c)
 * after cr_backup_create, and only then calls cr_backup_clean: so an interrupted backup leaves the
 * one before it complete. */
#ifndef CR_STORE_BACKUP_BACKUP_H
#define CR_STORE_BACKUP_BACKUP_H

#include "crypto/hash.h"
#include "store/files.h"

enum {
    CR_BACKUP_CHUNK_BYTES = 4 * 1024 * 1024,
    CR_BACKUP_NAME_BYTES = 64,
};

struct cr_backup_file {
    char name[CR_BACKUP_NAME_BYTES]; /* below the data folder: "log/00000007.seg" */
    uint64_t bytes;
    uint64_t modified_ns; /* time of the last change; 0: it may change again */
    uint64_t commit;      /* newest commit in a segment of the log; 0: none */
    struct cr_hash *chunks;
};

/* Each chunk but the last one of a file has CR_BACKUP_CHUNK_BYTES. */
static inline uint64_t cr_backup_chunks(const struct cr_backup_file *file)
{
    return file->bytes / CR_BACKUP_CHUNK_BYTES + (file->bytes % CR_BACKUP_CHUNK_BYTES != 0);
}

struct cr_backup {
    struct cr_hash genesis_id;
    struct cr_backup_file *files; /* ascending by name */
    uint32_t files_count, files_max;
};

/* Appends a file entry with room for the chunk digests of `bytes` bytes. NULL: out of memory, or
 * `name` is not allowed in a backup. */
struct cr_backup_file *cr_backup_add(struct cr_backup *backup, const char *name, uint64_t bytes);
void cr_backup_free(struct cr_backup *backup);
uint64_t cr_backup_commit(const struct cr_backup *backup); /* the newest one; 0: none */
uint64_t cr_backup_bytes(const struct cr_backup *backup);

/* Copies the data folder `data` into the backup folder `folder`, which exists. `older` is the
 * backup in that folder, or empty. `out` has the genesis id of the chain and no files.
 * CR_ERR_NOT_FOUND: there is no log. CR_ERR_MISMATCH: it is of another chain. CR_ERR_CORRUPT: it is
 * damaged. CR_ERR_EXISTS: `older` has later commits. If the log is pruned, also CR_ERR_NOT_FOUND:
 * there is no saved state; CR_ERR_BUSY: the node changes its files too fast. */
CR_MUST_CHECK enum cr_err cr_backup_create(const struct cr_files *io, const char *data,
                                           const char *folder, const struct cr_backup *older,
                                           struct cr_backup *out, uint64_t *new_bytes,
                                           struct cr_store_failure *failure);
/* Deletes chunks that this backup does not have. */
void cr_backup_clean(const char *folder, const struct cr_backup *backup);
/* For a folder without a manifest: whether a backup has written all that look like chunks.
 * Cleaning would delete those of another program, too. */
bool cr_backup_owns_chunks(const char *folder);

/* Reads all chunks. Calls `report` for each that is missing (CR_ERR_NOT_FOUND), damaged
 * (CR_ERR_CHECKSUM) or unreadable (CR_ERR_IO), and returns how many there are. */
typedef void cr_backup_report(void *context, const char *file, const struct cr_hash *chunk,
                              enum cr_err err);
CR_MUST_CHECK uint64_t cr_backup_verify(const char *folder, const struct cr_backup *backup,
                                        cr_backup_report *report, void *context);

/* Writes the files to the data folder `data`, which is made if it is missing. Each gets its name
 * only after everything was written and checked. CR_ERR_EXISTS: there are such files already.
 * CR_ERR_CORRUPT: a chunk is missing or damaged. */
CR_MUST_CHECK enum cr_err cr_backup_restore(const struct cr_files *io, const char *folder,
                                            const struct cr_backup *backup, const char *data,
                                            struct cr_store_failure *failure);

/* ---- backup.c, for backup_create.c ---- */

/* "chunks" in the folder of a backup. */
#define CR_BACKUP_CHUNKS "chunks"

struct cr_chunk_name {
    char text[2 * CR_HASH_BYTES + 1];
};
struct cr_chunk_name cr_chunk_name(const struct cr_hash *digest);

#endif
