/* SPDX-License-Identifier: Apache-2.0 */
/* segment.h: segment files: names, creation, the recovery scan, and a small cache of open files for
 * readers. Internal to store/. */
#ifndef CR_STORE_LOG_SEGMENT_H
#define CR_STORE_LOG_SEGMENT_H

#include <pthread.h>

#include "store/files.h"
#include "store/log/record.h"

enum {
    CR_SEGMENT_NAME_BYTES = 16, /* "00000007.seg" and up to 10 digits */
    CR_SEGMENT_FILES = 16,      /* segments that readers keep open */
};

void cr_segment_name(uint32_t index, char name[CR_SEGMENT_NAME_BYTES]);
/* False when `name` is not the name of a segment. */
bool cr_segment_parse_name(const char *name, uint32_t *index);
/* Returns a descriptor, or -1 and errno. */
int cr_segment_open(const struct cr_files *io, int folder, uint32_t index, int flags);
/* Makes an empty segment of `bytes` bytes, its name and size durable. Reuses a leftover empty
 * segment. On failure, removes the file and returns -1 and errno. */
int cr_segment_create(const struct cr_files *io, int folder, uint32_t index, uint32_t bytes);

/* The result of scanning the records of a segment. */
struct cr_segment_scan {
    uint32_t end;           /* offset behind the last valid record */
    uint64_t sequence_next; /* sequence number after the last valid record */
    bool is_clean;          /* nothing but zeros from `end` on */
};
/* Finds the longest run of valid records that starts with number `sequence`. */
struct cr_segment_scan cr_segment_scan(const struct cr_hasher *hasher, const uint8_t *image,
                                       size_t image_bytes, uint64_t sequence);

/* Moves *at behind the valid records that begin there. */
void cr_segment_pass(const struct cr_hasher *hasher, const uint8_t *image, size_t image_bytes,
                     struct cr_log_position *at);
/* Where the damaged record at `at` ends, if its header still tells that; else at.offset. A search
 * for records goes on there, because a value of a client in its body can imitate them. */
uint32_t cr_segment_end_of_damaged(const struct cr_hasher *hasher, const uint8_t *image,
                                   size_t image_bytes, struct cr_log_position at);
/* Finds the salt in the header, or else in the records. False: nothing is intact. */
bool cr_segment_find_salt(const struct cr_hasher *hasher, const uint8_t *image, size_t image_bytes,
                          uint32_t *out);
/* Moves *at, where a record should begin, to the next intact record. False: there is none. */
bool cr_segment_resume(const struct cr_hasher *hasher, const uint8_t *image, size_t image_bytes,
                       struct cr_log_position *at);
/* The next offset that a search for records tries. It skips the values of a transaction. */
uint32_t cr_segment_search_step(const uint8_t *image, size_t image_bytes, uint32_t offset);
/* Whether all bytes from the damaged record at `at` on may be that record alone. Then a record that
 * is found in them counts only if the log is known to have one with its number. */
bool cr_segment_may_end_in_one_vertex(const struct cr_hasher *hasher, const uint8_t *image,
                                      size_t image_bytes, struct cr_log_position at);
/* Like cr_files_read, but a page that the disk cannot read becomes zeros, and *lost_end the offset
 * behind it. */
CR_MUST_CHECK ssize_t cr_segment_salvage(const struct cr_files *io, int fd, uint8_t *bytes,
                                         size_t count, size_t offset, size_t *lost_end);
/* Like cr_files_write, also over such pages. */
CR_MUST_CHECK bool cr_segment_overwrite(const struct cr_files *io, int fd, const uint8_t *bytes,
                                        size_t count, size_t offset);

/* Open files for readers, by segment number modulo CR_SEGMENT_FILES. A reader holds the lock of its
 * slot during one pread; the appending thread uses a file of its own and takes no lock. */
struct cr_segment_files {
    const struct cr_files *io;
    int folder; /* borrowed */
    struct cr_segment_file {
        pthread_mutex_t lock;
        int fd; /* -1: none */
        uint32_t index;
    } slots[CR_SEGMENT_FILES];
};

void cr_segment_files_init(struct cr_segment_files *files, const struct cr_files *io, int folder);
void cr_segment_files_deinit(struct cr_segment_files *files);
/* Deletes a segment and closes it, which frees its space. */
CR_MUST_CHECK bool cr_segment_files_remove(struct cr_segment_files *files, uint32_t index);
/* Like cr_files_read. CR_ERR_NOT_FOUND: there is no such segment. */
CR_MUST_CHECK enum cr_err cr_segment_files_read(struct cr_segment_files *files, uint32_t index,
                                                uint64_t offset, uint8_t *bytes, size_t count,
                                                size_t *read_count);

#endif
