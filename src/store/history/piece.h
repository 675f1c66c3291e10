/* SPDX-License-Identifier: Apache-2.0 */
/* piece.h: an immutable file with the history of some whole commits (docs/spec/history.md): a
 * header, blocks, and a directory of them. A damaged block leaves the others readable. */
#ifndef CR_STORE_HISTORY_PIECE_H
#define CR_STORE_HISTORY_PIECE_H

#include "store/files.h"
#include "store/history/block.h"

enum { CR_PIECE_NAME_BYTES = 64, CR_PIECE_BYTES = 16 * 1024 * 1024 };

struct cr_commit_range {
    uint64_t first, last;
};

/* An open folder of pieces. */
struct cr_piece_folder {
    const struct cr_files *io;
    int fd;
    const char *path; /* for messages */
    struct cr_hash genesis_id;
};

void cr_piece_name(struct cr_commit_range range, char out[CR_PIECE_NAME_BYTES]);
bool cr_piece_parse_name(const char *name, struct cr_commit_range *out);

/* A mark beside a piece says that its signatures and movements are the word of one peer. Its one
 * byte is the seat of that peer, or CR_PIECE_RELAYED if the peer had them unconfirmed, too. */
enum { CR_PIECE_RELAYED = 255 };
bool cr_piece_parse_mark_name(const char *name, struct cr_commit_range *out);
/* False: it has no mark. One that cannot be read counts as relayed. */
bool cr_piece_read_mark(const struct cr_piece_folder *folder, struct cr_commit_range range,
                        uint32_t *provider);
/* Before the piece gets its name. False: errno says why. */
CR_MUST_CHECK bool cr_piece_mark(const struct cr_piece_folder *folder, struct cr_commit_range range,
                                 uint32_t provider);
/* After the piece was replaced or deleted. */
void cr_piece_unmark(const struct cr_piece_folder *folder, struct cr_commit_range range);

/* ---- writing ---- */

struct cr_piece_writer {
    const struct cr_piece_folder *folder;
    const char *name; /* of the temporary file */
    int fd, error;    /* errno of the first failure */
    uint64_t first, bytes;
    uint8_t *chunk; /* the last of these bytes, which are not written yet; then `block` */
    struct cr_summaries chain;
    uint32_t position; /* no transaction before this one follows in the commit */
    uint8_t *directory;
    uint32_t blocks;
    bool has_movements, has_contracts;
    struct cr_subtrees subtrees;
    struct cr_block_writer block; /* position 0: none is begun */
};

/* Begins the piece after the last commit of `start`, under a temporary name. NULL: out of memory.
 * Errors of the disk are reported at the end. */
struct cr_piece_writer *cr_piece_create(const struct cr_piece_folder *folder, const char *name,
                                        const struct cr_summaries *start);
void cr_piece_add(struct cr_piece_writer *writer, const struct cr_history_item *item);
/* After the end of a commit. Pieces with the same items have the same digest. */
struct cr_hash cr_piece_digest(struct cr_piece_writer *writer);
/* After the end of a commit: makes the piece durable under its own name. */
CR_MUST_CHECK enum cr_err cr_piece_finish(struct cr_piece_writer *writer,
                                          struct cr_store_failure *failure);
/* Deletes the file unless it is finished. NULL is allowed. */
void cr_piece_writer_free(struct cr_piece_writer *writer);

/* ---- reading ----
 * CR_ERR_CORRUPT: damaged or missing. CR_ERR_MISMATCH: of another genesis. Other errors say nothing
 * about the file. */

struct cr_piece {
    const struct cr_piece_folder *folder;
    struct cr_commit_range range;
    int fd;
    bool has_movements;
    uint8_t *directory, *buffer;
    uint32_t blocks, next; /* the block that is loaded next */
    struct cr_block_reader block;
    struct cr_summaries start; /* of that block */
};

CR_MUST_CHECK enum cr_err cr_piece_open(const struct cr_piece_folder *folder,
                                        struct cr_commit_range range, struct cr_piece **out);
void cr_piece_close(struct cr_piece *piece);                         /* NULL is allowed */
struct cr_hash cr_piece_stored_digest(const struct cr_piece *piece); /* see cr_piece_digest */
/* The block in which a search for this transaction begins. UINT32_MAX finds the commit's end. */
uint32_t cr_piece_find(const struct cr_piece *piece, uint64_t commit, uint32_t position);
CR_MUST_CHECK enum cr_err cr_piece_load(struct cr_piece *piece, uint32_t block);
/* Valid until the next call. CR_ERR_NOT_FOUND: the end. After an error it goes on with the next
 * block. */
CR_MUST_CHECK enum cr_err cr_piece_next(struct cr_piece *piece, struct cr_history_item *out);

struct cr_piece_check {
    /* Gets each transaction of the blocks that are intact. NULL is allowed. */
    void (*each)(void *context, const struct cr_history_item *item);
    void *context;
    struct cr_subtrees *subtrees; /* gets those that the piece completes. NULL is allowed */
    struct cr_hash before, after; /* results: effects digests; `before` is zero if not known */
    bool is_proven;               /* by `after` */
    bool is_start_whole;          /* `before` is the digest of a summary */
};
/* Reads a whole piece from the device, and computes its digests. */
CR_MUST_CHECK enum cr_err cr_piece_verify(const struct cr_piece_folder *folder,
                                          struct cr_commit_range range,
                                          struct cr_piece_check *check);

#endif
