/* SPDX-License-Identifier: Apache-2.0 */
/* view.h: a state as the rules of the next commit would see it, for those who only read. Pure. */
#ifndef CR_LEDGER_VIEW_H
#define CR_LEDGER_VIEW_H

#include "ledger/context.h"

struct cr_view {
    struct cr_epoch epoch;
    struct cr_settings settings;
    uint64_t timestamp_ms;
    struct cr_context context; /* points into this struct; without `host`, `tx` and `cache` */
};

/* `wall_ms`: the Unix time, if the last commit may be long ago; else 0. */
void cr_view_init(struct cr_view *view, const struct cr_genesis *genesis,
                  const struct cr_state *state, const struct cr_ledger_head *head,
                  uint64_t wall_ms);

/* Estimates for a ledger time: its Unix time, and the epoch that runs then on an idle chain. */
uint64_t cr_view_unix_ms(const struct cr_view *view, uint64_t ledger_ms);
uint64_t cr_view_epoch_at(const struct cr_view *view, uint64_t ledger_ms);

#endif
