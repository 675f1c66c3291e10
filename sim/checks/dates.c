/* SPDX-License-Identifier: Apache-2.0 */
/* dates.c: the time of a commit, against the moments at which its transactions were sent. */
#include <inttypes.h>

#include "cluster.h"
#include "host/freshness.h"
#include "wire/payload.h"

enum {
    EARLY_MS_MAX = 1000, /* of a write through a correct node */
    SKEW_MS_MAX = 101,   /* of a correct clock */
};

static bool are_clocks_right(const struct cr_plan *plan)
{
    for (uint32_t i = 0; i < plan->entries_count; i++) {
        const enum cr_fault fault = plan->entries[i].fault;
        if (fault == CR_FAULT_CLOCK || fault == CR_FAULT_DAY || fault == CR_FAULT_RATE ||
            fault == CR_FAULT_WALL)
            return false;
    }
    return true;
}

/* When the youngest transaction of a vertex was sent first; 0: it has none of a client. */
static uint64_t youngest_ms(const struct cr_sim *sim, const struct cr_sim_body *body)
{
    struct cr_payload payload =
        cr_payload_begin(body->payload, body->payload_bytes, body->payload_count);
    const uint8_t *tx;
    uint32_t tx_bytes;
    uint64_t ms = 0;
    while (cr_payload_next(&payload, &tx, &tx_bytes)) {
        const uint32_t number = cr_sim_clients_find(sim, tx, tx_bytes);
        if (number == CR_MAP_NONE) continue;
        const struct cr_client_tx *known = &sim->clients.txs[number];
        if (!known->of_process && !known->is_leaked)
            ms = cr_max(ms, CR_SIM_EPOCH_MS + known->submit_us / 1000);
    }
    return ms;
}

static void check_not_early(const struct cr_commit *commit, uint64_t sent_ms, uint64_t early_ms_max,
                            const char *what)
{
    if (commit->timestamp_ms + early_ms_max >= sent_ms) return;
    cr_run_fail("DATE: commit %" PRIu64 " is dated %" PRIu64 " ms before %s was sent",
                commit->index, sent_ms - commit->timestamp_ms, what);
}

void cr_check_dates(const struct cr_sim_node *node, const struct cr_effect *effect)
{
    struct cr_sim *sim = node->sim;
    const struct cr_commit *commit = &effect->commit.record;
    struct cr_check_commit *agreed = &sim->check.commits[commit->index];
    if (sim->plan.expect != CR_EXPECT_HELD || sim->hooks || !are_clocks_right(&sim->plan)) return;
    for (uint32_t i = 0; i < commit->vertices_count; i++) {
        const uint64_t sent_ms = youngest_ms(sim, node->bodies[effect->commit.bodies[i]]);
        agreed->youngest_ms = cr_max(agreed->youngest_ms, sent_ms);
        if (!cr_sim_byz_is_liar(sim, commit->vertices[i].author))
            check_not_early(commit, sent_ms, EARLY_MS_MAX, "a transaction of a correct node in it");
    }
    if (commit->index > CR_FRESH_COMMITS) {
        check_not_early(commit, agreed[-CR_FRESH_COMMITS].youngest_ms, SKEW_MS_MAX,
                        "a transaction five commits before it");
    }
}
