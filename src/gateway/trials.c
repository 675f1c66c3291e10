/* SPDX-License-Identifier: Apache-2.0 */
#include "gateway/trials.h"

#include <stdlib.h>

#include "gateway/forward.h"

struct cr_gateway_trial {
    TAILQ_ENTRY(cr_gateway_trial) entry;
    struct cr_forward *forward; /* NULL: it has left, and its call is `orphan` */
    struct cr_call *orphan;
    void (*ask)(struct cr_forward *forward);
    uint64_t deadline_us, started_us;
    uint32_t caller;
    bool is_running, is_repeated;
};

struct cr_trials {
    TAILQ_HEAD(, cr_gateway_trial) waiting, running;
    uint32_t places_of[CR_CALLERS];
    uint32_t callers_count; /* that have a place */
    uint64_t slow_us, few_until_us;
};

struct cr_trials *cr_trials_new(uint64_t slow_us)
{
    struct cr_trials *trials = calloc(1, sizeof *trials);
    if (!trials) return NULL;
    trials->slow_us = slow_us;
    TAILQ_INIT(&trials->waiting);
    TAILQ_INIT(&trials->running);
    return trials;
}

void cr_trials_add(struct cr_forward *forward, void (*ask)(struct cr_forward *forward))
{
    const uint64_t now_us = forward->gateway->client->pool.loop.now_us;
    CR_ASSERT(!forward->trial);
    forward->trial = malloc(sizeof *forward->trial);
    if (!forward->trial) {
        cr_gateway_refuse(forward, 503, "unavailable", "out of memory");
        return;
    }
    *forward->trial = (struct cr_gateway_trial){.forward = forward,
                                                .ask = ask,
                                                .deadline_us = now_us + CR_TRIALS_WAIT_US_MAX,
                                                .caller = forward->caller};
    TAILQ_INSERT_TAIL(&forward->gateway->trials->waiting, forward->trial, entry);
}

/* One share stays free for the next caller, and each caller gets at least one place. */
static bool has_place(const struct cr_trials *trials, uint32_t caller, uint64_t now_us)
{
    const uint32_t places = now_us < trials->few_until_us ? CR_TRIALS_FEW_PLACES : CR_TRIALS_PLACES;
    return trials->places_of[caller] < cr_max(places / (trials->callers_count + 1), 1);
}

static void start_trial(struct cr_trials *trials, struct cr_gateway_trial *trial)
{
    TAILQ_REMOVE(&trials->waiting, trial, entry);
    TAILQ_INSERT_TAIL(&trials->running, trial, entry);
    trial->is_running = true;
    if (trials->places_of[trial->caller]++ == 0) trials->callers_count++;
    trial->ask(trial->forward);
}

static void give_place(struct cr_trials *trials, struct cr_gateway_trial *trial)
{
    TAILQ_REMOVE(&trials->running, trial, entry);
    trial->is_running = false;
    if (--trials->places_of[trial->caller] == 0) trials->callers_count--;
}

static void free_trial(struct cr_trials *trials, struct cr_gateway_trial *trial)
{
    if (trial->is_running)
        give_place(trials, trial);
    else
        TAILQ_REMOVE(&trials->waiting, trial, entry);
    if (trial->forward) trial->forward->trial = NULL;
    cr_call_free(trial->orphan);
    free(trial);
}

void cr_trials_advance(struct cr_trials *trials, uint64_t now_us)
{
    const struct cr_gateway_trial *oldest = TAILQ_FIRST(&trials->running);
    if (oldest && now_us >= oldest->started_us + trials->slow_us)
        trials->few_until_us = now_us + CR_TRIALS_FEW_US;
    struct cr_gateway_trial *next;
    for (struct cr_gateway_trial *trial = TAILQ_FIRST(&trials->waiting); trial; trial = next) {
        struct cr_forward *forward = trial->forward;
        next = TAILQ_NEXT(trial, entry);
        if (has_place(trials, trial->caller, now_us)) {
            trial->started_us = now_us;
            start_trial(trials, trial);
        } else if (now_us >= trial->deadline_us) {
            free_trial(trials, trial);
            cr_gateway_refuse(forward, 429, "overloaded",
                              "too many dry runs and queries of this caller wait; try again later");
        }
    }
}

/* The cost of a burst shows only when the nodes have it, and they refuse what waits too long behind
 * it. By then there are few places, so a second attempt finds a short queue. If only some nodes
 * refuse, the call fails for too few answers. */
static bool repeat_if_crowded_out(struct cr_trials *trials, struct cr_gateway_trial *trial)
{
    struct cr_forward *forward = trial->forward;
    const struct cr_call *call = forward->call;
    const uint64_t now_us = call->client->pool.loop.now_us;
    const bool has_too_few = call->err == CR_ERR_UNAVAILABLE && !cr_authors_is_empty(&call->heard);
    if (cr_call_status(call) != 429 && !has_too_few) return false;
    if (trial->is_repeated || now_us >= trials->few_until_us) return false;
    give_place(trials, trial);
    trial->is_repeated = true;
    trial->deadline_us = now_us + CR_TRIALS_WAIT_US_MAX;
    TAILQ_INSERT_HEAD(&trials->waiting, trial, entry);
    cr_call_free(forward->call);
    forward->call = NULL;
    return true;
}

bool cr_trials_end(struct cr_trials *trials, struct cr_call *call)
{
    const struct cr_forward *forward = cr_call_user(call);
    if (forward) {
        if (forward->trial && repeat_if_crowded_out(trials, forward->trial)) return true;
        if (forward->trial) free_trial(trials, forward->trial);
        return false;
    }
    struct cr_gateway_trial *trial = TAILQ_FIRST(&trials->running);
    while (trial && trial->orphan != call)
        trial = TAILQ_NEXT(trial, entry);
    if (!trial) return false;
    free_trial(trials, trial);
    return true;
}

void cr_trials_leave(struct cr_forward *forward)
{
    struct cr_gateway_trial *trial = forward->trial;
    if (!trial) return;
    if (!trial->is_running || !forward->call || forward->call->is_done) {
        free_trial(forward->gateway->trials, trial);
        return;
    }
    trial->forward = NULL;
    trial->orphan = forward->call;
    forward->call = NULL;
    cr_call_set_user(trial->orphan, NULL);
}
