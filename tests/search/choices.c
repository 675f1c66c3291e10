/* SPDX-License-Identifier: Apache-2.0 */
/* choices.c: the amounts, accounts and seats that an actor chooses. It prefers edges,
 * accounts that have a role, and what the honest side has just named. */
#include "tests/search/search.h"

enum { TRIES = 12 };

static uint32_t pick(struct history *h, uint32_t count)
{
    return (draw(h, count) + h->sweep) % count;
}

uint64_t any_amount(struct history *h, uint64_t usual)
{
    const uint64_t small = 1 + draw(h, 100);
    const uint64_t amounts[] = {0, 1, 1, 2, small, usual / 2, usual, usual, usual + 1, INT64_MAX};
    const uint64_t amount = amounts[draw(h, CR_COUNT_OF(amounts))];
    return cr_min(amount, INT64_MAX);
}

static struct cr_hash any_person(struct history *h)
{
    return h->persons[RESERVE + 1 + pick(h, h->persons_count - 1)].id;
}

struct cr_hash any_member(struct history *h, const struct cr_hash *group)
{
    struct cr_group found;
    if (!cr_groups_find(&h->view.context, group, &found)) return *group;
    return found.members[pick(h, found.count)].account;
}

struct cr_hash any_contract(struct history *h)
{
    const struct rebuilt *all = &h->rebuilt;
    return all->count > 0 ? all->contracts[pick(h, all->count)].id : any_person(h);
}

struct cr_hash any_account(struct history *h)
{
    if (h->rebuilt.count > 0 && one_in(h, 5)) return any_contract(h);
    const struct cr_hash validators = cr_validators_group();
    const uint32_t choice = draw(h, 8);
    struct cr_hash account = {{0}};
    if (choice == 0) account = any_member(h, &h->view.settings.decider);
    if (choice == 1) account = any_member(h, &validators);
    if (choice == 2) account = h->focus.account;
    const struct cr_hash reserve = account_of_key(RESERVE);
    return cr_hash_is_zero(&account) || cr_hash_equal(&account, &reserve) ? any_person(h) : account;
}

struct cr_hash own_account(struct history *h, enum side side)
{
    struct cr_hash account = h->theft.victim;
    if (side == HOSTILE && one_in(h, 2) && can_act(h, side, &account)) return account;
    for (uint32_t i = 0; i < 2 * TRIES; i++) {
        account = any_person(h);
        if (can_act(h, side, &account)) return account;
    }
    return side == HOSTILE ? account : account_of_key(RESERVE + 1);
}

/* Also one that was taken in this epoch. */
uint32_t any_seat(struct history *h)
{
    const uint32_t seat = pick(h, votes_in(h->world, epoch_of(h) + 1).count);
    const uint32_t named = one_in(h, 4) ? seat_of(h, &h->focus.validator) : CR_VALIDATORS_MAX;
    return named < CR_VALIDATORS_MAX ? named : seat;
}

uint32_t own_seat(struct history *h, enum side side)
{
    uint32_t seat = side == HOSTILE && one_in(h, 2) ? seat_of(h, &h->focus.validator) : any_seat(h);
    if (seat == CR_VALIDATORS_MAX) seat = any_seat(h);
    for (uint32_t i = 0; i < TRIES; i++) {
        const struct cr_hash owner =
            cr_seats_owner(&h->world->genesis, state_of(h), epoch_of(h), seat);
        if (can_act(h, side, &owner)) break;
        seat = any_seat(h);
    }
    return seat;
}
