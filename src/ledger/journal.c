/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/journal.h"

#include <string.h>

#define ABSENT UINT32_MAX

struct trailer {
    struct cr_hash key;
    uint32_t count; /* of the old entry, or ABSENT */
};

static void note_old_entry(struct cr_journal *journal, const struct cr_hash *key)
{
    struct cr_state_value old = {0};
    const bool existed = journal->below->get(journal->below->context, key, &old);
    const struct trailer trailer = {*key, existed ? old.count : ABSENT};
    if (!existed) old.count = 0;
    CR_ASSERT(journal->max - journal->count >= old.count + sizeof trailer);
    if (old.count > 0) memcpy(journal->bytes + journal->count, old.bytes, old.count);
    memcpy(journal->bytes + journal->count + old.count, &trailer, sizeof trailer);
    journal->count += old.count + sizeof trailer;
}

static bool get(void *context, const struct cr_hash *key, struct cr_state_value *out)
{
    const struct cr_state *below = ((struct cr_journal *)context)->below;
    return below->get(below->context, key, out);
}

static void put(void *context, const struct cr_hash *key, const uint8_t *bytes, uint32_t count)
{
    struct cr_journal *journal = context;
    note_old_entry(journal, key);
    journal->below->put(journal->below->context, key, bytes, count);
}

static void erase(void *context, const struct cr_hash *key)
{
    struct cr_journal *journal = context;
    note_old_entry(journal, key);
    journal->below->erase(journal->below->context, key);
}

static void expiry_put(void *context, uint64_t commit, const struct cr_hash *key)
{
    const struct cr_state *below = ((struct cr_journal *)context)->below;
    below->expiry_put(below->context, commit, key);
}

void cr_journal_init(struct cr_journal *journal, struct cr_arena *arena, size_t bytes)
{
    uint8_t *memory = cr_arena_take_raw(arena, 1, bytes);
    if (!journal) return; /* the arena only measures */
    *journal =
        (struct cr_journal){.state = {.context = journal, .get = get, .put = put, .erase = erase},
                            .bytes = memory,
                            .max = bytes};
    journal->state.expiry_put = expiry_put;
}

void cr_journal_begin(struct cr_journal *journal, const struct cr_state *below)
{
    journal->below = below;
    journal->count = 0;
}

void cr_journal_undo(struct cr_journal *journal, size_t mark)
{
    const struct cr_state *below = journal->below;
    while (journal->count > mark) {
        struct trailer trailer;
        journal->count -= sizeof trailer;
        memcpy(&trailer, journal->bytes + journal->count, sizeof trailer);
        if (trailer.count == ABSENT) {
            below->erase(below->context, &trailer.key);
            continue;
        }
        journal->count -= trailer.count;
        below->put(below->context, &trailer.key, journal->bytes + journal->count, trailer.count);
    }
}
