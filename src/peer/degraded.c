/* SPDX-License-Identifier: Apache-2.0 */
#include "peer/degraded.h"

enum {
    LASTING_US = 2 * 1000 * 1000, /* before a cause counts */
    CALM_US = 10 * 1000 * 1000,   /* before a level is left */
    RELAPSE_US = 60 * 1000 * 1000,
    RELAPSES_MAX = 4,
};

static const struct cause_rule {
    const char *name;
    enum cr_degraded level;
    bool at_once, is_load;
} rules[CR_CAUSES] = {
    [CR_CAUSE_HALTED] = {"halted", CR_DEGRADED_HALTED, .at_once = true},
    [CR_CAUSE_KEY_ELSEWHERE] = {"key-elsewhere", CR_DEGRADED_HALTED, .at_once = true},
    [CR_CAUSE_DISK_FULL] = {"disk-full", CR_DEGRADED_READ_ONLY, .at_once = true},
    [CR_CAUSE_NO_QUORUM] = {"no-quorum", .level = CR_DEGRADED_READ_ONLY},
    [CR_CAUSE_NO_COMMITS] = {"no-commits", CR_DEGRADED_READ_ONLY, .at_once = true},
    [CR_CAUSE_UNREACHABLE] = {"unreachable", .level = CR_DEGRADED_IMPAIRED},
    [CR_CAUSE_NO_VERTICES] = {"no-vertices", .level = CR_DEGRADED_IMPAIRED},
    [CR_CAUSE_CATCHING_UP] = {"catching-up", .level = CR_DEGRADED_IMPAIRED},
    [CR_CAUSE_LAGGING] = {"lagging", .level = CR_DEGRADED_IMPAIRED},
    [CR_CAUSE_OVERLOADED] = {"overloaded", CR_DEGRADED_IMPAIRED, .is_load = true},
    [CR_CAUSE_SLOW_FINALITY] = {"slow-finality", .level = CR_DEGRADED_IMPAIRED},
    [CR_CAUSE_DISK_SHORT] = {"disk-short", CR_DEGRADED_IMPAIRED, .at_once = true},
    [CR_CAUSE_SLOW_DISK] = {"slow-disk", CR_DEGRADED_STRAINED, .is_load = true},
    [CR_CAUSE_SIGNATURES] = {"signatures", CR_DEGRADED_STRAINED, .is_load = true},
    [CR_CAUSE_MEMPOOL] = {"mempool", CR_DEGRADED_STRAINED, .is_load = true},
};

const char *cr_degraded_name(enum cr_degraded level)
{
    static const char *const names[] = {"normal", "strained", "impaired", "read-only", "halted"};
    return names[level];
}

const char *cr_cause_name(uint32_t cause)
{
    return rules[cause].name;
}

enum cr_degraded cr_cause_level(uint32_t cause)
{
    return rules[cause].level;
}

static void update_cause(struct cr_cause_state *cause, enum cr_reading reading, uint64_t lasting_us,
                         uint64_t now_us)
{
    if (reading == CR_READING_OVER) {
        if (cause->over_us == 0) cause->over_us = now_us;
        if (now_us - cause->over_us >= lasting_us) cause->active = true;
        return;
    }
    cause->over_us = 0;
    if (reading == CR_READING_FINE && cause->active)
        *cause = (struct cr_cause_state){.ended_us = now_us};
}

static void raise_level(struct cr_degraded_state *state, enum cr_degraded level, uint64_t now_us)
{
    for (uint32_t l = state->level + 1; l <= level && l < CR_COUNT_OF(state->levels); l++) {
        const uint64_t left_us = state->levels[l].left_us;
        const bool relapse = l == level && left_us != 0 && now_us - left_us < RELAPSE_US;
        state->levels[l].relapses =
            relapse ? (uint32_t)cr_min(state->levels[l].relapses + 1, RELAPSES_MAX) : 0;
    }
    state->level = level;
    state->since_us = now_us;
}

/* Level 3 refuses clients, so it lasts no longer than its causes. */
static bool may_leave_level(const struct cr_degraded_state *state, uint64_t now_us)
{
    uint64_t calm_us = state->since_us;
    if (state->level >= CR_DEGRADED_READ_ONLY) return true;
    for (uint32_t c = 0; c < CR_CAUSES; c++)
        if (rules[c].level == state->level) calm_us = cr_max(calm_us, state->causes[c].ended_us);
    return now_us - calm_us >= (uint64_t)CALM_US << state->levels[state->level].relapses;
}

static void lower_level(struct cr_degraded_state *state, uint64_t now_us)
{
    if (state->level < CR_COUNT_OF(state->levels)) state->levels[state->level].left_us = now_us;
    state->level--;
    state->since_us = now_us;
    for (uint32_t c = 0; c < CR_CAUSES && state->level == CR_DEGRADED_NORMAL; c++)
        state->causes[c].ended_us = 0;
}

void cr_degraded_update(struct cr_degraded_state *state, const enum cr_reading readings[CR_CAUSES],
                        uint64_t now_us)
{
    enum cr_degraded worst = CR_DEGRADED_NORMAL;
    for (uint32_t c = 0; c < CR_CAUSES; c++) {
        struct cr_cause_state *cause = &state->causes[c];
        const bool holds_level = cause->ended_us != 0 && rules[c].level == state->level;
        update_cause(cause, readings[c], rules[c].at_once || holds_level ? 0 : LASTING_US, now_us);
        if (cause->active && rules[c].level > worst) worst = rules[c].level;
    }
    if (worst > state->level) raise_level(state, worst, now_us);
    if (worst < state->level && may_leave_level(state, now_us)) lower_level(state, now_us);
}

/* Without commits the load is not the trouble, and a snapshot may bring the quorum back. */
bool cr_degraded_is_loaded(const struct cr_degraded_state *state)
{
    for (uint32_t c = 0; c < CR_CAUSES && state->level < CR_DEGRADED_READ_ONLY; c++)
        if (rules[c].is_load && state->causes[c].active) return true;
    return false;
}
