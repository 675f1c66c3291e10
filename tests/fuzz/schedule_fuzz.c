/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include <string.h>

#include "consensus/schedule.h"
#include "wire/features.h"

enum { VALIDATORS = 4, ROUNDS = 128, LEADER_ROUND = 70, GC_ROUND = 30 };

/* A saved schedule is either refused, or further loads and saves give identical bytes. Its first
 * byte, the version, chooses the protocol. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static _Alignas(64) uint8_t memory[256 * 1024];
    static struct cr_schedule_state given, saved, again;
    static const uint64_t stake[VALIDATORS] = {1, 1, 1, 1};
    static const struct cr_hash genesis_id;
    struct cr_committee committee;
    struct cr_schedule schedule;
    struct cr_score score;
    struct cr_arena arena;
    cr_arena_init(&arena, memory, sizeof memory);
    CR_ASSERT(cr_committee_init(&committee, &genesis_id, 1, stake, VALIDATORS) == CR_OK);
    const uint8_t version = bytes_count > 0 ? bytes[0] : 0;
    committee.protocol = version >= 4   ? CR_PROTOCOL_NEWEST
                         : version == 3 ? CR_PROTOCOL_DRAFT
                                        : CR_PROTOCOL_1;
    const struct cr_commit closing = {.leader_round = LEADER_ROUND, .closing = true};
    struct cr_epoch_counts counts;
    const bool has_counts = cr_schedule_counts(&closing, bytes, bytes_count, &counts) != NULL;
    cr_schedule_init(&schedule, &committee);
    cr_score_init(&score, &arena, &committee, 100, ROUNDS);
    memset(&given, 0, sizeof given);
    if (bytes_count > 0)
        memcpy(&given, bytes, bytes_count < sizeof given ? bytes_count : sizeof given);
    if (cr_schedule_load(&schedule, &score, LEADER_ROUND, GC_ROUND, &given) != CR_OK) return 0;
    CR_ASSERT(has_counts == (committee.protocol != CR_PROTOCOL_1));
    cr_schedule_save(&schedule, &score, &saved);
    CR_ASSERT(cr_schedule_load(&schedule, &score, LEADER_ROUND, GC_ROUND, &saved) == CR_OK);
    cr_schedule_save(&schedule, &score, &again);
    CR_ASSERT(memcmp(&saved, &again, sizeof saved) == 0);
    return 0;
}
