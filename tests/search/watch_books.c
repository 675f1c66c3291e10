/* SPDX-License-Identifier: Apache-2.0 */
/* watch_books.c: the oracle that transfers and movements explain each change of a balance. */
#include "tests/search/search.h"

static struct {
    struct history *h;
    uint32_t count; /* of the persons before the commit */
    uint64_t balances[PERSONS_MAX];
} books;

static uint64_t balance_in_state(struct history *h, uint32_t person)
{
    struct cr_account account;
    return cr_ledger_find_account(state_of(h), &h->persons[person].id, &account) ? account.balance
                                                                                 : 0;
}

static void book(const struct cr_hash *account, uint64_t change)
{
    for (uint32_t i = 0; i < books.count; i++)
        if (cr_hash_equal(&books.h->persons[i].id, account)) books.balances[i] += change;
}

void book_transfer(const struct cr_hash *sender, const struct cr_op *op)
{
    book(sender, -op->amount);
    book(&op->to, op->amount);
}

static void on_movements(void *context, const struct cr_ledger_commit *commit, uint32_t position,
                         struct cr_movements list)
{
    (void)context, (void)commit, (void)position;
    for (uint32_t i = 0; i < list.count; i++) {
        const struct cr_movement m = cr_movement_at(list, i);
        const bool leaves = m.kind == CR_MOVEMENT_FEE || m.kind == CR_MOVEMENT_BOND;
        if (m.kind != CR_MOVEMENT_SLASH) book(&m.account, leaves ? -m.amount : m.amount);
    }
}

void open_books(struct history *h)
{
    books.h = h;
    books.count = h->persons_count;
    for (uint32_t i = 0; i < books.count; i++)
        books.balances[i] = balance_in_state(h, i);
    h->world->host.on_movements = on_movements;
}

void close_books(struct history *h)
{
    for (uint32_t i = 0; i < books.count; i++) {
        if (books.balances[i] != balance_in_state(h, i))
            violate(h, ORACLE_BOOKS, "nothing explains the balance of %s",
                    name_of(h, &h->persons[i].id).text);
    }
}
