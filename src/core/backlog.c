/* SPDX-License-Identifier: Apache-2.0 */
/* backlog.c: a node signs no new round while its earlier work waits, for the uplink or for the
 * executor (docs/spec/proposing.md 4.2). Local code: it only changes when this node proposes. */
#include "base/cover.h"
#include "core/core_internal.h"

/* After our last proposal. */
enum { WAIT_US_MAX = 500 * 1000, HELD_BACK_US = 20 * 1000 };

void cr_backlog_on_commit(struct cr_core *core, bool has_payload)
{
    core->ordered_us[core->chain.index % CR_ROUND_WINDOW] = has_payload ? core->now_us : 0;
}

/* Nobody waits for a commit without transactions, so a host may put those off. */
static bool is_executor_behind(const struct cr_core *core)
{
    if (core->config.execution_lag_us == 0) return false;
    const uint64_t waiting = cr_min(core->chain.index - core->executed_index, CR_ROUND_WINDOW);
    for (uint64_t index = core->chain.index - waiting + 1; index <= core->chain.index; index++) {
        const uint64_t ordered_us = core->ordered_us[index % CR_ROUND_WINDOW];
        if (ordered_us != 0) return core->now_us - ordered_us > core->config.execution_lag_us;
    }
    return false;
}

static bool is_uplink_behind(const struct cr_core *core)
{
    uint64_t stake = 0;
    for (uint32_t p = 0; p < core->validators_count; p++)
        if (core->peers[p].health.has_backlog) stake += core->committee->stake[p];
    return stake > core->committee->faulty;
}

/* Rounds of a few milliseconds would carry a payload below the horizon before its author has sent
 * it to a quorum, and the author would have to send it again. */
static uint64_t wait_us_max(const struct cr_core *core)
{
    if (is_executor_behind(core) || is_uplink_behind(core)) return WAIT_US_MAX;
    return core->credit.holds_back ? HELD_BACK_US : 0;
}

uint64_t cr_backlog_wait_us(const struct cr_core *core)
{
    const uint64_t until_us = core->own.proposed_us + wait_us_max(core);
    if (core->own.proposed_us == 0 || core->now_us >= until_us) return 0;
    CR_COVER(round_waits_for_a_backlog);
    return until_us;
}
