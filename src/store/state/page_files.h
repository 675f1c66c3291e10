/* SPDX-License-Identifier: Apache-2.0 */
/* page_files.h: the files with the pages of the tree, "00000007.pages" (docs/spec/pages.md). A
 * process appends only to files that it has made, and a new file takes the lowest free number. Any
 * thread may add and read pages. Their places are like those of entries. Internal to store/. */
#ifndef CR_STORE_STATE_PAGE_FILES_H
#define CR_STORE_STATE_PAGE_FILES_H

#include "ledger/tree/tree_page.h"
#include "store/state/batch_files.h"

#define CR_STATE_PAGES ".pages"

enum { CR_PAGE_FILES_MAX = 1 << 16 };

struct cr_page_file_name {
    char text[10 + sizeof CR_STATE_PAGES];
};
struct cr_page_file_name cr_page_file_name(uint32_t number);

struct cr_page_file_set {
    uint8_t bits[CR_PAGE_FILES_MAX / 8];
};
static inline void cr_page_file_set_add(struct cr_page_file_set *set, uint64_t number)
{
    set->bits[number % CR_PAGE_FILES_MAX / 8] |= (uint8_t)(1u << number % 8);
}
static inline bool cr_page_file_set_has(const struct cr_page_file_set *set, uint32_t number)
{
    return set->bits[number % CR_PAGE_FILES_MAX / 8] >> number % 8 & 1;
}
static inline void cr_page_file_set_join(struct cr_page_file_set *set,
                                         const struct cr_page_file_set *other)
{
    for (size_t i = 0; i < sizeof set->bits; i++)
        set->bits[i] |= other->bits[i];
}

/* What a save needs of each file. */
struct cr_page_use {
    uint32_t end; /* above all numbers */
    struct {
        uint32_t live, end; /* the bytes of its pages; where the last one ends */
    } files[CR_PAGE_FILES_MAX];
};
void cr_page_use_add(struct cr_page_use *use, uint64_t place);

/* Reads a page from its open file, and checks it. Errors as for cr_files_read_all. */
CR_MUST_CHECK enum cr_err cr_page_read(const struct cr_files *io, int fd, uint64_t place,
                                       const struct cr_hash *digest, struct cr_tree_page *out);

struct cr_page_files;

/* `file_bytes`: as for cr_batch_files_open. NULL: errno says why. */
struct cr_page_files *cr_page_files_open(const struct cr_files *io, int folder,
                                         uint32_t file_bytes);
void cr_page_files_close(struct cr_page_files *files); /* NULL is allowed */
/* Of one file; 0 if it is missing. */
uint64_t cr_page_files_size(struct cr_page_files *files, uint64_t number);
uint64_t cr_page_files_added_bytes(struct cr_page_files *files); /* since they were opened */
uint64_t cr_page_files_bytes(struct cr_page_files *files);       /* of all */

/* Returns the place. 0: errno says why, and all earlier pages can still be read. */
uint64_t cr_page_files_add(struct cr_page_files *files, const struct cr_tree_page *page);
/* Hands all pages to the system. False: as above. */
CR_MUST_CHECK bool cr_page_files_flush(struct cr_page_files *files);
/* Makes those durable; one thread at a time. `forgets`: their files leave the page cache. False:
 * errno says why, pages may be lost, and all later calls fail, too. */
CR_MUST_CHECK bool cr_page_files_sync(struct cr_page_files *files, bool forgets);
/* The present file gets no more pages, and those that were not flushed are lost. */
void cr_page_files_abandon(struct cr_page_files *files);

/* Grows with each page that is added, from 0. */
uint64_t cr_page_files_clock(struct cr_page_files *files);
/* Whether this file has got a page after that time of the clock, or may still get one. */
bool cr_page_files_is_newer(struct cr_page_files *files, uint32_t number, uint64_t clock);
/* Deletes the files that are neither needed nor newer. Nobody
 * may be reading them, or be in cr_page_files_sync. */
void cr_page_files_remove(struct cr_page_files *files, const struct cr_page_file_set *needed,
                          uint64_t clock);

/* Like cr_page_read. Unless it may wait, CR_ERR_BUSY: the disk has begun to fetch it. */
CR_MUST_CHECK enum cr_err cr_page_files_read(struct cr_page_files *files, uint64_t place,
                                             const struct cr_hash *digest, bool may_wait,
                                             struct cr_tree_page *out);
void cr_page_files_prefetch(struct cr_page_files *files, uint64_t place);
/* Checks a page as the disk has it. Errors as for cr_batch_files_read_disk. */
CR_MUST_CHECK enum cr_err cr_page_files_check_disk(struct cr_page_files *files, uint64_t place,
                                                   const struct cr_hash *digest);
/* Durably writes the same bytes to a place again. */
CR_MUST_CHECK bool cr_page_files_rewrite(struct cr_page_files *files, uint64_t place,
                                         const struct cr_tree_page *page);

#endif
