/* SPDX-License-Identifier: Apache-2.0 */
/* sequence.h: the shared transactions of a journal that have executed (docs/spec/files.md).
 *
 * Those that write one record are in the order of their writes. What a recovery has undone returns
 * to the open list in that order. A transaction that cannot have its place again is *withheld*: it
 * is not sent while it could execute. A request that writes with a transaction of its own has a
 * row, too. It is never sent from here, but can withhold older ones.
 *
 * A text that a function returns says why it has failed. Those that write need a group. */
#ifndef CR_GATEWAY_SEQUENCE_H
#define CR_GATEWAY_SEQUENCE_H

#include "client/rule.h"
#include "gateway/open_list.h"

struct cr_sequence {
    uint64_t count;
    uint64_t reach;     /* the highest commit of any row */
    uint64_t era, kept; /* of the last recovery: its era, and the last commit that it has kept */
    /* The rows from `wave` to `next` are being sent again, and those up to `end` follow. */
    uint64_t wave, next, end;
};

const char *cr_sequence_read(struct cr_journal *journal, struct cr_sequence *out);
/* False also if that cannot be read. */
bool cr_sequence_is_empty(struct cr_journal *journal);
/* Precedes cr_open_list_update. `ends` has a height for each id, with the commit 0 if it has not
 * executed. An end from before the last recovery does not count, and is removed from `ended`. */
const char *cr_sequence_add(struct cr_journal *journal, struct cr_open_list *ended,
                            const struct cr_height *ends);
/* Precedes the sending of a request's own transaction in this era. Takes `records`, an array with
 * cr_shared_record_of for its writes; NULL stands for "out of memory". */
const char *cr_sequence_add_own(struct cr_journal *journal, const struct cr_hash *name,
                                uint64_t era, json_t *records);
/* Finds what the recovery has undone, unless another process has done so. */
const char *cr_sequence_rewind(struct cr_journal *journal, uint64_t era, uint64_t kept);
/* Whether all transactions that were opened last have an outcome again. */
const char *cr_sequence_has_wave_ended(struct cr_journal *journal, const struct cr_sequence *head,
                                       bool *out);
/* Notes that another transaction has written a record in this era, so no undone write follows. */
const char *cr_sequence_protect(struct cr_journal *journal, uint64_t record, uint64_t era);
/* If the last wave has ended, opens the next undone transactions that have no record in common. It
 * withholds those that write a protected record. */
const char *cr_sequence_reopen(struct cr_journal *journal, bool protects_all);

/* From this era on. */
const char *cr_sequence_withhold(struct cr_journal *journal, const struct cr_hash *id,
                                 uint64_t era);
const char *cr_sequence_is_withheld(struct cr_journal *journal, const struct cr_hash *id,
                                    uint64_t era, bool *out);

#endif
