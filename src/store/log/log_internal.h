/* SPDX-License-Identifier: Apache-2.0 */
/* log_internal.h: the log's insides, shared by log.c (append, sync), log_open.c (recovery) and
 * log_read.c; and the sizes that tests change. Internal to store/. */
#ifndef CR_STORE_LOG_LOG_INTERNAL_H
#define CR_STORE_LOG_LOG_INTERNAL_H

#include <limits.h>
#include <stdatomic.h>

#include "store/log/hole.h"
#include "store/log/segment.h"

enum { CR_LOG_PAGE_BYTES = CR_FILES_DIRECT_BYTES };

struct cr_log_options {
    uint32_t segment_bytes;
    uint32_t buffer_bytes; /* of the write buffer; a record of the greatest size fits */
    bool zero_first;       /* writes zeros into segment 0, as into the later ones */
    bool is_last_copy;     /* see cr_log_open_remains */
    const struct cr_files *io;
};

extern const struct cr_log_options cr_log_options_default;

CR_MUST_CHECK enum cr_err cr_log_open_with(const char *path, const struct cr_hash *genesis_id,
                                           uint64_t durable_sequence,
                                           const struct cr_log_options *options,
                                           struct cr_log **out, struct cr_store_failure *failure);
CR_MUST_CHECK enum cr_err cr_log_try_open_with(const char *path, const struct cr_hash *genesis_id,
                                               uint64_t durable_sequence,
                                               const struct cr_log_options *options,
                                               struct cr_store_failure *failure);

/* The segment after the current one, made before it is needed. */
struct cr_log_spare {
    int fd;              /* -1: none yet */
    uint32_t zeroed;     /* bytes written with zeros so far */
    uint64_t retry_sync; /* after a failure: not before this many syncs */
};

struct cr_log {
    struct cr_log_options options;
    char *path;
    int folder; /* holds the lock */
    struct cr_hash genesis_id;
    struct cr_hasher hasher; /* cr_record_hasher(genesis_id) */

    /* Owned by the appending thread. The buffer's bytes belong at `offset` of segment `index`. */
    int fd;
    uint32_t index;
    uint32_t offset;
    uint32_t segment_salt;
    uint8_t *pages; /* the beginning of the page at `offset`, then the buffer, then zeros */
    uint8_t *buffer;
    uint32_t buffer_count;
    uint64_t sequence_next;
    struct cr_log_spare spare;
    struct cr_store_failure failed; /* err != CR_OK: final */

    /* The last record that was handed to the kernel, and the last one that is durable. Stored with
     * release by the appending thread, loaded with acquire by any thread: a thread that sees a
     * number may pread every record up to it. */
    _Atomic uint64_t written, durable;
    /* Relaxed: statistics. Written by the appending thread only. */
    _Atomic uint64_t bytes, syncs, segments, prepare_failures, sync_us_last, sync_us_max;
    uint64_t torn_bytes_cut;     /* fixed after open */
    _Atomic uint64_t unreadable; /* relaxed, from any thread */

    _Atomic uint32_t salt;       /* of new segments; 0: none so far */
    _Atomic uint64_t found_salt; /* of a segment without a header: (its index + 1) << 32 | salt */

    struct cr_segment_files files;

    pthread_mutex_t suspects_lock;
    uint32_t suspects[CR_LOG_SUSPECTS_MAX], suspects_count; /* the oldest first */

    pthread_mutex_t floor_file_lock; /* held while `is_fenced`, `floor` or their file changes */
    bool is_fenced;
    bool was_floor_corrected; /* when it was read */
    bool is_floor_single;     /* its copy was missing or different then */
    pthread_mutex_t floor_lock;
    struct cr_log_floor floor;
    uint32_t first_file; /* older segments are deleted; owned by the pruning thread */
};

/* log_floor.c */
#define CR_LOG_FLOOR_NAME "floor"
enum { CR_LOG_FLOOR_BYTES = 8 + 4 + 8 + 16 + 8 + 3 * CR_HASH_BYTES };
/* Writes the 140 bytes of that file. */
void cr_log_floor_encode(const struct cr_log_floor *floor, const struct cr_hash *genesis_id,
                         uint8_t *out);
/* Reads the floor of the log in this folder. CR_ERR_CORRUPT: the file is damaged.
 * CR_ERR_MISMATCH, CR_ERR_VERSION; CR_ERR_IO and errno. */
CR_MUST_CHECK enum cr_err cr_log_floor_read(const struct cr_files *io, int folder,
                                            const struct cr_hash *genesis_id,
                                            struct cr_log_floor *out);
/* The same, into a log that is being opened. It corrects one wrong byte. */
CR_MUST_CHECK enum cr_err cr_log_floor_load(struct cr_log *log);
void cr_log_delete_pruned(struct cr_log *log);

/* Remembers the failure for ever and returns it. */
enum cr_err cr_log_fail(struct cr_log *log, const char *what, uint32_t index,
                        struct cr_store_failure *failure);
/* "<path>/00000007.seg" */
void cr_log_segment_path(const struct cr_log *log, uint32_t index, char *out, size_t out_bytes);
void cr_log_encode_header(const struct cr_log *log, uint32_t index, uint64_t first_sequence,
                          uint32_t salt, uint8_t out[CR_SEGMENT_HEADER_BYTES]);
/* Puts the header of segment `index` into the (empty) buffer. */
void cr_log_buffer_header(struct cr_log *log, uint32_t index);
/* Writes the next slice of zeros into an unused segment. False: it is full of them, or failed. */
bool cr_log_zero_slice(struct cr_log *log, struct cr_log_spare *segment);

#endif
