/* SPDX-License-Identifier: Apache-2.0 */
/* mark.h: up to which commit a journal is complete (docs/spec/files.md). */
#ifndef CR_GATEWAY_MARK_H
#define CR_GATEWAY_MARK_H

#include "gateway/journal.h"

struct cr_mark {
    uint64_t era;
    uint64_t commit;    /* the list of the account's transactions is read back to here */
    uint64_t in_use;    /* its own gateway has signed nothing else up to here; at least `commit` */
    uint64_t unchecked; /* the last pruned commit that was passed without a sign of loss, or 0 */
    bool has_loss;      /* it has lost keys for certain, and is not complete again */
};

/* These return NULL, or why they have failed. Reading gives a journal its first mark. */
const char *cr_mark_read(struct cr_journal *journal, struct cr_mark *out);
const char *cr_mark_write(struct cr_journal *journal, const struct cr_mark *mark);

#endif
