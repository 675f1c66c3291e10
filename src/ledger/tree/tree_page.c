/* SPDX-License-Identifier: Apache-2.0 */
/* tree_page.c: makes the bytes of a page, checks them, and shows them as nodes. */
#include "ledger/tree/tree_page.h"

#include "ledger/tree/tree_internal.h"

enum { HEAD_BYTES = offsetof(struct cr_tree_page, leaves) };

static uint32_t count_before(const struct cr_tree_page *page, uint32_t child)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < child; i++)
        count += page->counts[i];
    return count;
}

uint32_t cr_tree_page_leaves(const struct cr_tree_page *page)
{
    return count_before(page, CR_TREE_FANOUT);
}

uint32_t cr_tree_page_bytes(const struct cr_tree_page *page)
{
    return HEAD_BYTES + cr_tree_page_leaves(page) * CR_TREE_UNIT_BYTES;
}

/* In parts, which the processor hashes side by side. */
static struct cr_hash check_of(const struct cr_tree_page *page, const struct cr_hash *digest)
{
    enum { PARTS = 8 };
    const size_t bytes = (cr_tree_page_bytes(page) - sizeof page->check) / PARTS;
    struct cr_hash_input parts[PARTS];
    struct cr_hash hashes[PARTS];
    _Static_assert(HEAD_BYTES % PARTS == 0 && CR_TREE_UNIT_BYTES % PARTS == 0, "none is left out");
    for (size_t i = 0; i < PARTS; i++)
        parts[i] =
            (struct cr_hash_input){(const uint8_t *)page + sizeof page->check + i * bytes, bytes};
    cr_hash_many(parts, PARTS, hashes);
    return cr_hash_keyed(digest->bytes, hashes, sizeof hashes);
}

void cr_tree_set_check(struct cr_tree_page *page, const struct cr_hash *digest)
{
    memcpy(page->check, check_of(page, digest).bytes, sizeof page->check);
}

bool cr_tree_page_is_intact(const struct cr_tree_page *page, size_t bytes,
                            const struct cr_hash *digest)
{
    if (bytes < HEAD_BYTES || bytes != cr_tree_page_bytes(page)) return false;
    for (uint32_t child = 0; child < CR_TREE_FANOUT; child++)
        if (page->counts[child] > CR_TREE_GROUP_MAX) return false;
    return memcmp(check_of(page, digest).bytes, page->check, sizeof page->check) == 0;
}

struct cr_hash cr_tree_page_digest(const struct cr_tree_inner *node, const struct cr_hash *digest)
{
    if (digest && cr_tree_is_bottom(node, digest)) return *digest;
    struct cr_hash digests[CR_TREE_FANOUT] = {0};
    for (uint32_t child = 0; child < CR_TREE_FANOUT; child++)
        if (!cr_tree_has_children(node->children[child])) digests[child] = node->digests[child];
    return cr_hash_of(digests, sizeof digests);
}

/* ---- writing ---- */

static const void *read_memory(void *tree, uint32_t depth, uint64_t offset, size_t count)
{
    (void)depth, (void)count;
    return ((const struct cr_tree *)tree)->memory + offset;
}

struct cr_tree_file cr_tree_as_file(const struct cr_tree *tree)
{
    return (struct cr_tree_file){.source.context = tree->writer.tree, .read = read_memory};
}

/* Not by memcpy, because its entry may be moving. */
static void copy_leaf(struct cr_tree_leaf *to, const struct cr_tree_leaf *from)
{
    to->digest = from->digest;
    to->prefix = from->prefix;
    atomic_init(&to->place, atomic_load_explicit(&from->place, memory_order_relaxed));
    to->fingerprint = from->fingerprint;
}

bool cr_tree_make_page(const struct cr_tree_file *file, const struct cr_tree_inner *node,
                       const struct cr_hash *digest, struct cr_tree_page *out)
{
    struct cr_tree_leaf *next = out->leaves;
    memset(out, 0, HEAD_BYTES);
    for (uint32_t child = 0; child < CR_TREE_FANOUT; child++) {
        const uint32_t count = cr_tree_count(node->children[child]);
        if (count == 0) continue;
        const struct cr_tree_leaf *group = cr_tree_file_node(file, node->children[child], 0);
        if (!group) return false;
        out->counts[child] = (uint8_t)count;
        out->digests[child] = node->digests[child];
        for (uint32_t i = 0; i < count; i++)
            copy_leaf(next++, &group[i]);
    }
    cr_tree_set_check(out, digest);
    return true;
}

/* ---- reading ---- */

static void read_page(struct cr_tree_buffer *buffer, uint64_t place, const struct cr_hash *digest)
{
    const struct cr_tree_source *source = buffer->source;
    buffer->place = place;
    if (source->read_page(source->context, place, digest, &buffer->page)) return;
    buffer->has_failed = true;
    memset(&buffer->page, 0, HEAD_BYTES);
}

const struct cr_tree_inner *cr_tree_stored_node(struct cr_tree_buffer *buffer,
                                                const struct cr_tree_inner *parent, uint32_t child)
{
    struct cr_tree_inner *node = &buffer->node;
    const uint64_t place = cr_tree_place(parent->children[child]);
    read_page(buffer, place, &parent->digests[child]);
    *node = (struct cr_tree_inner){.page = place};
    memcpy(node->digests, buffer->page.digests, sizeof node->digests);
    for (uint32_t i = 0; i < CR_TREE_FANOUT; i++)
        node->children[i] = buffer->page.counts[i] > 0 ? CR_TREE_STORED_GROUP | place : 0;
    return node;
}

struct cr_tree_group cr_tree_stored_group(struct cr_tree_buffer *buffer,
                                          const struct cr_tree_inner *node, uint32_t child)
{
    const struct cr_tree_page *page = &buffer->page;
    const uint64_t place = cr_tree_place(node->children[child]);
    if (buffer->place != place) {
        const struct cr_hash digest = cr_tree_page_digest(node, NULL);
        read_page(buffer, place, &digest);
    }
    return (struct cr_tree_group){page->leaves + count_before(page, child), page->counts[child]};
}
