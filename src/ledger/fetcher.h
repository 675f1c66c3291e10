/* SPDX-License-Identifier: Apache-2.0 */
/* fetcher.h: advice to a state backend (state.h) whose entries lie on a disk. It changes no entry,
 * and only `make_room` ends the views of earlier reads. */
#ifndef CR_LEDGER_FETCHER_H
#define CR_LEDGER_FETCHER_H

#include "base/base.h"

struct cr_fetcher {
    void *context;
    /* Whether a recent read has needed the disk. If not, advice only costs time. */
    bool (*is_cold)(void *context);
    /* Asks the disk for the part of the index that has this key, and does not wait. */
    void (*request_page)(void *context, const struct cr_hash *key);
    /* Whether `get` can answer from memory. If not, it asks the disk, and does not wait. */
    bool (*try_fetch)(void *context, const struct cr_hash *key);
    /* Asks the disk for these entries together. It waits for all but large ones. */
    void (*fetch)(void *context, const struct cr_hash *keys, uint32_t count);
    /* The backend may move what the execution has read and written out of its memory. */
    void (*make_room)(void *context);
};

#endif
