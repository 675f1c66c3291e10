/* SPDX-License-Identifier: Apache-2.0 */
#include "faults/fault_coverage.h"

#include "faults/adversary.h"

static const uint32_t ways[CR_FAULTS_END] = {
    [CR_FAULT_CRASH] = 2,           [CR_FAULT_CRASH_AT] = 2,       [CR_FAULT_WALL] = 3,
    [CR_FAULT_ROLLBACK] = 2,        [CR_FAULT_DOUBLE] = 3,         [CR_FAULT_WITHHOLD] = 2,
    [CR_FAULT_FORGE] = 18,          [CR_FAULT_GARBAGE] = 6,        [CR_FAULT_LIE_STATUS] = 7,
    [CR_FAULT_LIE_EPOCH] = 13,      [CR_FAULT_LIE_RANGE] = 18,     [CR_FAULT_JUNK] = 3,
    [CR_FAULT_FALSE_EVIDENCE] = 10, [CR_FAULT_RELAPSE] = 3,        [CR_FAULT_FOREIGN] = 4,
    [CR_FAULT_OLD_PROGRAM] = 2,     [CR_FAULT_LIE_TIME] = 6,       [CR_FAULT_REPLACE] = 4,
    [CR_FAULT_STATE] = 6,           [CR_FAULT_COLLUDE] = CR_MOVES,
};

static uint64_t counts[CR_FAULTS_END][CR_ACT_WAYS_MAX];

uint32_t cr_acts_ways(enum cr_fault fault)
{
    return ways[fault] > 0 ? ways[fault] : 1;
}

void cr_act(enum cr_fault fault, uint32_t way)
{
    CR_ASSERT(cr_acts_ways(fault) <= CR_ACT_WAYS_MAX);
    counts[fault][way % cr_acts_ways(fault)]++;
}

uint64_t cr_acts_count(enum cr_fault fault, uint32_t way)
{
    return counts[fault][way];
}
