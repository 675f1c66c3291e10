/* SPDX-License-Identifier: Apache-2.0 */
/* money.h: the rows of the index that say where a balance has changed, and by how much
 * (docs/spec/balances.md). Some rows also have a running sum, so that the change over any span
 * takes few reads. Changes and sums are modulo 2^64. */
#ifndef CR_STORE_INDEX_MONEY_H
#define CR_STORE_INDEX_MONEY_H

#include "ledger/postings.h"
#include "store/index/index.h"
#include "wire/place.h"

enum { CR_MONEY_ROWS_PER_SUM = 256 }; /* on average */

/* The commits after `floor` and up to `newest` have their rows. */
struct cr_money_extent {
    uint64_t floor, newest;
    uint64_t first_movement; /* the first commit that had one; 0: none */
    uint64_t unconfirmed;    /* the last commit that came from an unconfirmed piece; 0: none */
};

/* The end of a commit has the position CR_POSITION_MAX. */
struct cr_place cr_money_place_of(const struct cr_history_item *item);
struct cr_place cr_money_place_after(struct cr_place place);
void cr_money_begin_postings(struct cr_postings *postings, const struct cr_history_item *item);

/* ---- searches, within the extent ---- */

struct cr_money_extent cr_money_extent_of(const struct cr_index_search *search);
/* The first place from `from` on that has a posting of the account. It moves the search forward. */
CR_MUST_CHECK enum cr_err cr_money_find(struct cr_index_search *search,
                                        const struct cr_hash *account, struct cr_place from,
                                        struct cr_place *out);
/* The sum of its postings from `from` to the end of commit `last`. It does not move the search. */
CR_MUST_CHECK enum cr_err cr_money_change(struct cr_index_search *search,
                                          const struct cr_hash *account, struct cr_place from,
                                          uint64_t last, uint64_t *out);

/* ---- for the builder ---- */

struct cr_money_writer;
struct cr_money_writer *cr_money_writer_new(void); /* for free(); NULL: out of memory */
/* Adds an item if it is of the commit that follows the extent. The end of that commit prolongs the
 * extent. After a failure, the commit is put again from its beginning. */
CR_MUST_CHECK enum cr_err cr_money_put(struct cr_index *index, const struct cr_history_item *item);

#endif
