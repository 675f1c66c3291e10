/* SPDX-License-Identifier: Apache-2.0 */
/* open_list.h: the shared transactions of a journal that may still execute (docs/spec/files.md).
 *
 * Any caller can have one sent again, with the writes of all the others. So it must hold its
 * records also after a restart, and at each gateway that uses the journal. */
#ifndef CR_GATEWAY_OPEN_LIST_H
#define CR_GATEWAY_OPEN_LIST_H

#include "gateway/journal.h"

enum { CR_OPEN_LIST_MAX = 128 }; /* a gateway stops at 64, but several may add one at a time */

struct cr_open_list {
    uint32_t count;
    struct cr_hash ids[CR_OPEN_LIST_MAX];
};

bool cr_open_list_has(const struct cr_open_list *list, const struct cr_hash *id);
/* False: the list is full. */
bool cr_open_list_add(struct cr_open_list *list, const struct cr_hash *id);

/* These return NULL, or why they have failed. Both leave out the ids of `ended`. */
const char *cr_open_list_read(struct cr_journal *journal, const struct cr_open_list *ended,
                              struct cr_open_list *out);
/* Within a group of the journal. `added` may be NULL. */
const char *cr_open_list_update(struct cr_journal *journal, const struct cr_open_list *ended,
                                const struct cr_hash *added);

#endif
