/* SPDX-License-Identifier: Apache-2.0 */
/* state_memory.c: the memory of the tree. It cannot move, so its address space is reserved at the
 * start. It is made writable as the tree grows, because a strict kernel charges for that. */
#include <sys/mman.h>

#include "store/state/state_internal.h"

#define MIB            (UINT64_C(1) << 20)
#define TREE_BYTES_MAX (UINT64_C(1) << 38)
#define TREE_BYTES_MIN (64 * MIB)
#define STEP_BYTES     (16 * MIB)
/* Enough for 64 changes, each with a page, and a new node on every level. */
#define SPARE_BYTES (8 * MIB)
/* It is used from both ends. Beyond this it has huge pages: a put touches ten nodes at random. */
#define SMALL_TREE_BYTES (4 * MIB)

static void *reserve(uint64_t bytes)
{
    void *memory = mmap(NULL, bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    return memory == MAP_FAILED ? NULL : memory;
}

/* Under a limit of address space, half of what is left stays for the rest of the node. */
static uint64_t choose_bytes(void)
{
    uint64_t bytes = 0;
    for (uint64_t more = TREE_BYTES_MAX; more >= STEP_BYTES && bytes < TREE_BYTES_MAX; more /= 2) {
        void *memory = reserve(2 * (bytes + more));
        if (memory == NULL) continue;
        bytes += more;
        munmap(memory, 2 * bytes);
    }
    return cr_max(bytes, TREE_BYTES_MIN);
}

static bool open_end(struct cr_state_memory *memory, uint32_t end, uint64_t bytes)
{
    if (bytes <= memory->writable[end]) return true;
    bytes = cr_min((bytes / STEP_BYTES + 1) * STEP_BYTES, memory->bytes);
    uint8_t *from = end == 0 ? memory->base : memory->base + memory->bytes - bytes;
    if (mprotect(from, bytes, PROT_READ | PROT_WRITE) != 0) return false;
    memory->writable[end] = bytes;
    return true;
}

bool cr_state_make_room(struct cr_state_db *db, uint64_t more)
{
    struct cr_state_memory *memory = &db->memory;
    const uint64_t upper = cr_tree_bytes_upper(db->tree);
    const uint64_t lower = cr_tree_bytes_used(db->tree) - upper + more;
    const uint64_t spare = memory->head_bytes + SPARE_BYTES;
    return lower + upper + spare <= memory->bytes && open_end(memory, 0, lower + spare) &&
           open_end(memory, 1, upper + spare);
}

bool cr_state_may_change(struct cr_state_db *db, uint64_t more)
{
    if (db->failed.err == CR_OK && !cr_state_make_room(db, more))
        (void)cr_state_fail_memory(db, &db->failed);
    return db->failed.err == CR_OK;
}

bool cr_state_make_tree(struct cr_state_db *db, const struct cr_tree_source *source)
{
    struct cr_state_memory *memory = &db->memory;
    const uint64_t bytes = db->options.tree_bytes > 0 ? db->options.tree_bytes : choose_bytes();
    struct cr_arena arena;
    cr_arena_init_measure(&arena);
    (void)cr_tree_init(&arena, 64, source);
    *memory = (struct cr_state_memory){
        .base = reserve(bytes), .bytes = bytes, .head_bytes = arena.bytes_used + 4096};
    if (memory->base == NULL) return false;
    (void)madvise(memory->base, bytes, MADV_DONTDUMP);
    (void)madvise(memory->base + SMALL_TREE_BYTES, bytes - 2 * SMALL_TREE_BYTES, MADV_HUGEPAGE);
    if (!open_end(memory, 0, memory->head_bytes + SPARE_BYTES)) return false;
    cr_arena_init(&arena, memory->base, bytes);
    db->tree = cr_tree_init(&arena, bytes - memory->head_bytes, source);
    return cr_state_make_room(db, 0);
}

void cr_state_free_tree(struct cr_state_db *db)
{
    if (db->memory.base != NULL) munmap(db->memory.base, db->memory.bytes);
    db->memory.base = NULL;
}

enum cr_err cr_state_fail_memory(const struct cr_state_db *db, struct cr_store_failure *failure)
{
    return cr_store_fail(
        failure, CR_ERR_FULL,
        "out of memory for the state in '%s', which is intact: add memory, or raise "
        "'ulimit -v' or LimitAS, or lower storage.memory_bytes, and start again",
        db->path);
}
