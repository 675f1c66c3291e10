/* SPDX-License-Identifier: Apache-2.0 */
/* world.h: what all parts of a simulation of whole nodes share: the time, the random numbers and
 * the trace. Each seed runs in a process of its own, so the state of a run is in static
 * variables. */
#ifndef CR_SIM_NODES_WORLD_H
#define CR_SIM_NODES_WORLD_H

#include <time.h>

#include "base/prng.h"

enum { CR_MACHINES = 4, CR_LIAR = 1 };

/* The signer of node N counts as machine CR_MACHINES + N. */
static inline uint32_t cr_node_of(uint32_t machine)
{
    return machine % CR_MACHINES;
}

#define CR_MS             UINT64_C(1000)
#define CR_SECOND         (1000 * CR_MS)
#define CR_NEVER          UINT64_MAX
#define CR_WORLD_EPOCH_MS UINT64_C(1790000000000) /* Unix time at virtual 0 */

/* Other object files get `ours` in the place of `symbol`. CMakeLists.txt looks for these lines. */
#define CR_REPLACE(symbol, ours)                                            \
    extern __typeof__(ours) cr_replaced_##symbol __asm__("__wrap_" #symbol) \
        __attribute__((alias(#ours)))
/* Declares the original of a replaced function under another name. */
#define CR_ORIGINAL(symbol, name) extern __typeof__(symbol)(name) __asm__("__real_" #symbol)

/* What a run has reached. */
/* clang-format off */
#define CR_WORLD_COUNTS(X) \
    X(commits) X(payments) X(expired) X(lost_answers) X(whole_reads) X(partial_reads) X(crashes) \
    X(lost_disks) X(flips) X(prunings) X(state_syncs) X(backfills) X(lies) X(liars_named) \
    X(contracts) X(actions) X(signer_answers) X(signer_faults) X(evictions) X(reloads)
/* clang-format on */
#define CR_WORLD_COUNT_FIELD(name) uint64_t name;
struct cr_world_counts {
    CR_WORLD_COUNTS(CR_WORLD_COUNT_FIELD)
};

struct cr_setup {
    uint32_t first_protocol, protocol; /* of the genesis; that the chain has or changes to */
    uint32_t signers;                  /* a bit for each node that has one */
    uint32_t ballast_batches;          /* of records that only enlarge the state (naive.h) */
};

struct cr_world {
    uint64_t seed, now_us;
    struct cr_prng prng;
    bool prints_trace, has_contracts;
    bool is_sweep;               /* of damage (sweep.h) */
    struct cr_setup setup;       /* see setup.h */
    uint32_t machines, founders; /* all validators; those of the genesis */
    char situation[400];         /* is printed below a failure */
    struct cr_hash trace;        /* of all lines */
    struct cr_world_counts counts;
};
extern struct cr_world cr_world;

static inline uint32_t cr_draw(uint64_t bound)
{
    return (uint32_t)cr_prng_below(&cr_world.prng, bound);
}

static inline uint64_t cr_us_of_timespec(const struct timespec *time)
{
    return (uint64_t)time->tv_sec * CR_SECOND + (uint64_t)time->tv_nsec / 1000;
}

/* Zeroed, from calloc. */
void *cr_world_take(size_t bytes);
/* Adds a line to the trace. */
void cr_world_note(uint32_t machine, const char *format, ...) __attribute__((format(printf, 2, 3)));
_Noreturn void cr_world_fail(const char *format, ...) __attribute__((format(printf, 1, 2)));

#endif
