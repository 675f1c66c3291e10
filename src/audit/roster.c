/* SPDX-License-Identifier: Apache-2.0 */
#include "audit/roster.h"

#include <stdlib.h>
#include <string.h>

/* Makes room for one more epoch, so that nothing fails after it is proven. */
static bool reserve(struct cr_roster *roster)
{
    void *stakes = realloc(roster->stakes, (roster->stakes_count + 1) * sizeof *roster->stakes);
    if (!stakes) return false;
    roster->stakes = stakes;
    void *holders = realloc(roster->holders,
                            (roster->holders_count + CR_VALIDATORS_MAX) * sizeof *roster->holders);
    if (holders) roster->holders = holders;
    return holders != NULL;
}

static void append_epoch(struct cr_roster *roster)
{
    const struct cr_epoch_chain *chain = &roster->chain;
    struct cr_roster_stakes *stakes = &roster->stakes[roster->stakes_count++];
    *stakes = (struct cr_roster_stakes){.epoch = chain->epoch};
    for (uint32_t seat = 0; seat < chain->committee.validators_count; seat++) {
        const struct cr_genesis_validator *now = &chain->validators[seat];
        const struct cr_genesis_validator *before = cr_roster_find(roster, chain->epoch, seat);
        stakes->stake[seat] = chain->committee.stake[seat];
        if (before && cr_public_key_equal(&before->consensus_key, &now->consensus_key)) continue;
        roster->holders[roster->holders_count++] =
            (struct cr_roster_holder){chain->epoch, seat, *now};
    }
    if (roster->stakes_count > 1 &&
        memcmp(stakes[-1].stake, stakes->stake, sizeof stakes->stake) == 0)
        roster->stakes_count--;
}

bool cr_roster_init(struct cr_roster *roster, const struct cr_genesis *genesis)
{
    roster->stakes = NULL;
    roster->holders = NULL;
    roster->stakes_count = roster->holders_count = 0;
    cr_epoch_chain_begin(&roster->chain, genesis);
    if (!reserve(roster)) return false;
    append_epoch(roster);
    return true;
}

void cr_roster_deinit(struct cr_roster *roster)
{
    free(roster->stakes);
    free(roster->holders);
    roster->stakes = NULL;
    roster->holders = NULL;
}

bool cr_roster_add(struct cr_roster *roster, const struct cr_epoch_proof *proof)
{
    static const char memory[] = "memory is out";
    if (!reserve(roster)) {
        memcpy(roster->chain.text, memory, sizeof memory);
        return false;
    }
    if (!cr_epoch_chain_add(&roster->chain, proof)) return false;
    append_epoch(roster);
    return true;
}

const struct cr_genesis_validator *cr_roster_find(const struct cr_roster *roster, uint64_t epoch,
                                                  uint32_t seat)
{
    const struct cr_genesis_validator *found = NULL;
    for (size_t i = 0; i < roster->holders_count; i++) {
        const struct cr_roster_holder *holder = &roster->holders[i];
        if (holder->seat == seat && (!found || holder->since_epoch <= epoch))
            found = &holder->validator;
    }
    return found;
}

uint64_t cr_roster_stake(const struct cr_roster *roster, uint64_t epoch, uint32_t seat)
{
    size_t count = roster->stakes_count;
    while (count > 0 && roster->stakes[count - 1].epoch > epoch)
        count--;
    return count > 0 && seat < CR_VALIDATORS_MAX ? roster->stakes[count - 1].stake[seat] : 0;
}

uint64_t cr_roster_total(const struct cr_roster *roster, uint64_t epoch)
{
    uint64_t total = 0;
    for (uint32_t seat = 0; seat < CR_VALIDATORS_MAX; seat++)
        total += cr_roster_stake(roster, epoch, seat);
    return total;
}
