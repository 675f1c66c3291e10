/* SPDX-License-Identifier: Apache-2.0 */
/* journal_fill FILE KEYS: makes the journal that a gateway with shared signatures has after so many
 * puts of 128 bytes, in a fraction of the time. Its transactions and outcomes only have the size of
 * real ones. The experiment `gateway` of tools/report uses it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "gateway/mark.h"
#include "gateway/packs.h"

enum { WRITES = 253, TX_BYTES = 42500, OUTCOME_BYTES = 1500 };

static struct cr_hash hash_number(uint64_t number, uint64_t salt)
{
    const uint64_t words[] = {number, salt};
    return cr_hash_of(words, sizeof words);
}

static const char *add_transaction(struct cr_packs *packs, uint64_t first_key)
{
    static uint8_t bytes[TX_BYTES];
    static struct cr_pack pack = {.count = WRITES};
    pack.id = hash_number(first_key, 0);
    for (uint32_t i = 0; i < WRITES; i++) {
        pack.rows[i].request = hash_number(first_key + i, 1);
        memcpy(pack.rows[i].name, pack.rows[i].request.bytes, sizeof pack.rows[i].name);
    }
    const struct cr_hash key = cr_shared_bytes_key(packs->journal, &pack.id);
    const struct cr_hash outcome_key = cr_shared_outcome_key(packs->journal, &pack.id);
    const char *fault = cr_journal_put(packs->journal, &key, bytes, TX_BYTES);
    if (!fault) fault = cr_journal_put(packs->journal, &outcome_key, bytes, OUTCOME_BYTES);
    return fault ? fault : cr_packs_add(packs, &pack);
}

static const char *fill(struct cr_packs *packs, uint64_t keys)
{
    struct cr_journal *journal = packs->journal;
    const char *fault = cr_mark_write(journal, &(struct cr_mark){0});
    if (!fault) fault = cr_journal_begin_group(journal);
    if (!fault) fault = cr_journal_end_group(journal, cr_packs_begin(packs, CR_PACKS_WINDOW_LOG2));
    for (uint64_t key = 0; !fault && key < keys; key += WRITES) {
        fault = cr_journal_begin_group(journal);
        if (!fault) fault = cr_journal_end_group(journal, add_transaction(packs, key));
    }
    return fault;
}

int main(int count, char **words)
{
    struct cr_packs packs = {0};
    const char *fault =
        count == 3 ? cr_journal_open(words[1], &packs.journal) : "usage: journal_fill FILE KEYS";
    if (!fault) fault = fill(&packs, strtoull(words[2], NULL, 10));
    if (fault) fprintf(stderr, "journal_fill: %s\n", fault);
    cr_packs_free(&packs);
    cr_journal_close(packs.journal);
    return fault != NULL;
}
