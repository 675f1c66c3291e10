/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/view.h"

#include "ledger/epochs/clock.h"

void cr_view_init(struct cr_view *view, const struct cr_genesis *genesis,
                  const struct cr_state *state, const struct cr_ledger_head *head, uint64_t wall_ms)
{
    view->epoch = head->epoch;
    view->settings = cr_settings_running(genesis, state);
    view->timestamp_ms = cr_max(head->timestamp_ms, wall_ms);
    view->context = (struct cr_context){.genesis = genesis,
                                        .state = state,
                                        .settings = &view->settings,
                                        .epoch = &view->epoch,
                                        .commit_index = head->index + 1};
    if (cr_settings_are_draft(&view->settings)) return;
    view->context.now_ms = cr_clock_at_end(state, view->epoch.number - 1) +
                           cr_clock_elapsed(&view->context, view->timestamp_ms);
}

uint64_t cr_view_unix_ms(const struct cr_view *view, uint64_t ledger_ms)
{
    const cr_u128 sum = (cr_u128)view->timestamp_ms + ledger_ms;
    const cr_u128 unix_ms = sum < view->context.now_ms ? 0 : sum - view->context.now_ms;
    return unix_ms < INT64_MAX ? (uint64_t)unix_ms : INT64_MAX;
}

uint64_t cr_view_epoch_at(const struct cr_view *view, uint64_t ledger_ms)
{
    const uint64_t began_ms = cr_clock_at_end(view->context.state, view->epoch.number - 1);
    if (ledger_ms <= view->context.now_ms) return view->epoch.number;
    return view->epoch.number + (ledger_ms - began_ms) / cr_settings_idle_epoch_ms(&view->settings);
}
