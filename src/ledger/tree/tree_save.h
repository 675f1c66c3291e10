/* SPDX-License-Identifier: Apache-2.0 */
/* tree_save.h: saves a published tree in a format that a restart loads into memory unchanged
 * (docs/spec/state.md). Pure. */
#ifndef CR_LEDGER_TREE_TREE_SAVE_H
#define CR_LEDGER_TREE_TREE_SAVE_H

#include "ledger/tree/subtree.h"
#include "ledger/tree/tree_page.h"

struct cr_tree_sink {
    void *context;
    bool (*write)(void *context, const void *bytes, size_t count);
    uint64_t at;                /* how many bytes were written before; a multiple of 8 */
    struct cr_tree_store store; /* for the pages that have no place */
    void (*needs)(void *context, uint64_t place); /* each page of the saved tree */
};

/* Like cr_tree_reader_begin, for one save at a time. Only for the thread that changes the tree, and
 * only while it has no unpublished changes. */
CR_MUST_CHECK bool cr_tree_save_begin(struct cr_tree *tree, struct cr_tree_view *out);
/* Writes the nodes above the pages, children before their parent; on any thread. `root` names the
 * top one. The tree does not keep what has been written, so afterwards the view can only be
 * ended. */
CR_MUST_CHECK bool cr_tree_save(struct cr_tree *tree, const struct cr_tree_view *view,
                                struct cr_tree_sink *sink, uint64_t *root);

/* Memory for the first `bytes` of the saved file. NULL: the tree has too little memory. The tree
 * must be empty and have no readers. */
uint8_t *cr_tree_load_begin(struct cr_tree *tree, uint64_t bytes);
/* Takes the tree that the caller has read into that memory and checked. It counts as state 1, but
 * has no readers: until cr_tree_publish it is changed in place. */
void cr_tree_load_end(struct cr_tree *tree, uint64_t bytes, uint64_t root, uint64_t entries);

/* A saved tree that is read in place. It may be damaged. */
struct cr_tree_file {
    struct cr_tree_source source;
    /* Bytes of the file, valid until the next read at this `depth`. NULL: they cannot be read. */
    const void *(*read)(void *context, uint32_t depth, uint64_t offset, size_t count);
    uint64_t root;
};
enum { CR_TREE_NODE_BYTES_MAX = 896 };
/* Like cr_tree_save, for a tree that was saved without pages. */
CR_MUST_CHECK bool cr_tree_file_convert(const struct cr_tree_file *file, struct cr_tree_sink *sink,
                                        uint64_t *root);
/* The reverse: writes all groups among the inner nodes. It uses only `write` of the sink. */
CR_MUST_CHECK bool cr_tree_file_flatten(const struct cr_tree_file *file, struct cr_tree_sink *sink,
                                        uint64_t *root);
/* Writes a subtree (ledger/tree/subtree.h) of up to CR_SUBTREE_BYTES_MAX. False: the file is
 * damaged, or no correct node requests this path. */
CR_MUST_CHECK bool cr_tree_file_subtree(const struct cr_tree_file *file,
                                        const struct cr_subtree_path *path, struct cr_writer *out);
/* key NULL: there is none, or the file is damaged. */
struct cr_tree_entry cr_tree_file_find(const struct cr_tree_file *file, const struct cr_hash *key);
/* Recomputes all inner digests. `each` gets the leaves, with the context of the source, and must
 * compare them with their entries. False: the file is damaged. */
CR_MUST_CHECK bool cr_tree_file_check(const struct cr_tree_file *file, cr_tree_each *each,
                                      struct cr_hash *top);

/* A saved tree that has passed that check. */
struct cr_tree_basis {
    struct cr_tree_file file;
    /* Whether its page at this place has the same bytes in the source with this context. */
    bool (*is_shared)(void *context, uint64_t place);
};
/* Like cr_tree_file_check, but it leaves out the pages and leaves that `basis` has, too. */
CR_MUST_CHECK bool cr_tree_file_check_changes(const struct cr_tree_file *file,
                                              const struct cr_tree_basis *basis, cr_tree_each *each,
                                              struct cr_hash *top);

#endif
