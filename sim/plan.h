/* SPDX-License-Identifier: Apache-2.0 */
/* plan.h: the plan of a run: the configuration of the cluster and its faults.
 *
 * From the seed comes a plan: the values of the cluster and a list of faults, each with an interval
 * of virtual time; execution only reads it. Every seed enables a random subset of the kinds (swarm
 * testing): bugs hide where faults mask each other. Every kind draws from a random stream of its
 * own, so that leaving one entry out changes no other. A plan can be written as text, edited, and
 * executed again (plan_text.c).
 */
#ifndef CR_SIM_PLAN_H
#define CR_SIM_PLAN_H

#include "base/prng.h"

enum {
    CR_SIM_NODES_MIN = 4,
    CR_SIM_NODES_MAX = 31, /* sets of nodes are bits of 32 */
    CR_SIM_SECONDS_MAX = 100000,
    CR_SIM_COUNTERS_MAX = 64,
    CR_SIM_CALLS_MAX = 300,
    CR_PLAN_ENTRIES_MAX = 256,
    CR_NETWORK_REGIONS = 4, /* network_kind: five regions of the world, as for the profile wan */
};

/* The purposes of random streams. Do not change the numbers: that would change what every seed
 * means. */
enum cr_purpose {
    CR_PURPOSE_SETUP = 1,
    CR_PURPOSE_SWARM,
    CR_PURPOSE_FAULTS,         /* + kind, by index */
    CR_PURPOSE_LINKS,          /* delays of every pair */
    CR_PURPOSE_CONNECT,        /* by pair and generation */
    CR_PURPOSE_DISK,           /* by node and sync */
    CR_PURPOSE_CRASH,          /* by node and incarnation */
    CR_PURPOSE_SEAL,           /* by node and proposal */
    CR_PURPOSE_EXECUTE,        /* by node and commit */
    CR_PURPOSE_LOAD,           /* by transaction */
    CR_PURPOSE_RESET,          /* by plan entry */
    CR_PURPOSE_LIES,           /* by kind, link and frame */
    CR_PURPOSE_TWINS,          /* by plan entry and number of the change */
    CR_PURPOSE_PACKET,         /* + link, by frame: takes as many numbers as there are links */
    CR_PURPOSE_REORDER = 4096, /* after the run */
    CR_PURPOSE_STATE,          /* by node */
    CR_PURPOSE_COUNTER,        /* by time and client */
    CR_PURPOSE_ABSENCE,        /* by node */
    CR_PURPOSE_SUSPICION,      /* by time and node */
    CR_PURPOSE_ADVERSARY,      /* by plan entry and number of the move */
    CR_PURPOSE_CALLERS,        /* by transaction */
};

/* kind, name, entries at most, interval in ms (least, most), value (least, most), what it is */
/* Lies (byz.h): `node` is the liar, and the group are its victims. */
#define CR_LIES(X)                                                                                 \
    X(EQUIVOCATE, "equivocate", 3, 500, 8000, 1, 3, "the group gets other copies of each vertex")  \
    X(LATE_COPY, "late-copy", 2, 500, 6000, 1, 3000, "ms after a vertex the group gets a copy")    \
    X(WITHHOLD, "withhold", 3, 500, 8000, 0, 1, "vertices are not pushed to the group")            \
    X(MUTE, "mute", 2, 500, 6000, 0, 0, "the group hears nothing")                                 \
    X(LAST_MOMENT, "last-moment", 2, 500, 6000, 5000, 400000,                                      \
      "us that vertices are held back, in each round or (by the value) in one of two to four")     \
    X(ONE_LISTENER, "one-listener", 2, 500, 6000, 0, 0, "each vertex is pushed to one node only")  \
    X(BAD_SIGNATURE, "bad-signature", 2, 500, 4000, 1, 1000, "per 1000 vertices are signed badly") \
    X(FORGE, "forge", 5, 200, 4000, 0, 17, "beside each vertex one that breaks this rule")         \
    X(GARBAGE, "garbage", 3, 200, 4000, 0, 5, "beside each vertex a frame that does not decode")   \
    X(FLOOD, "flood", 2, 200, 3000, 1, 20, "number of invented vertices with each")                \
    X(LIE_STATUS, "lie-status", 4, 500, 6000, 0, 6, "a false status of this kind")                 \
    X(LIE_RANGE, "lie-range", 4, 500, 6000, 0, 17, "wrong answers to SYNC of this kind")           \
    X(LIE_DIGEST, "lie-digest", 2, 500, 6000, 1, 7, "attests a wrong commit 1, effects 2, root 4") \
    X(CENSOR, "censor", 2, 500, 6000, 0, 0, "does not reference the group if a quorum is left")    \
    X(TWIN, "twin", 2, 500, 8000, 100, 3000,                                                       \
      "ms after which peers change between it and a second process with its key and log")          \
    X(OLD_TWIN, "old-twin", 1, 500, 8000, 100, 3000, "the same, and the second has an old log")    \
    X(FALSE_EVIDENCE, "false-evidence", 4, 200, 4000, 0, 9,                                        \
      "payloads have false evidence of this kind")                                                 \
    X(JUNK, "junk", 3, 200, 4000, 0, 2, "payloads have useless transactions of this kind")

#define CR_FAULTS(X)                                                                               \
    X(PARTITION, "partition", 3, 100, 4000, 0, 0, "group and rest hear nothing of each other")     \
    X(ISOLATE, "isolate", 3, 100, 5000, 0, 0, "one node hears nothing and is not heard")           \
    X(ONE_WAY, "one-way", 3, 100, 3000, 0, 0, "the group is not heard, but hears")                 \
    X(LOSS, "loss", 3, 100, 4000, 10, 400, "per 1000 frames are lost")                             \
    X(DUPLICATE, "duplicate", 2, 100, 4000, 10, 500, "per 1000 frames arrive twice")               \
    X(CORRUPT, "corrupt", 2, 100, 3000, 1, 50, "per 1000 frames have a bit flipped")               \
    X(REORDER, "reorder", 2, 100, 4000, 1000, 200000, "us of extra delay, each frame its own")     \
    X(DELAY, "delay", 3, 100, 3000, 10000, 1500000, "us more on all links of one node")            \
    X(RESET, "reset", 3, 100, 4000, 20, 800, "ms between resets of random connections")            \
    X(CRASH, "crash", 6, 20, 4000, 0, 1, "process killed (0) or power lost (1)")                   \
    X(WIPE, "wipe", 1, 20, 2000, 0, 0, "one node loses its data folder, not its key and guard")    \
    X(POWER, "power", 2, 20, 1500, 0, 0, "all nodes lose power at once")                           \
    X(PAUSE, "pause", 3, 20, 3000, 0, 0, "one node stands still")                                  \
    X(DISK, "disk", 3, 100, 4000, 5000, 2000000, "us that each sync of one node takes longer")     \
    X(CLOCK, "clock", 4, 100, 4000, 0, 6000, "ms of jump of one node's wall clock, less 3000")     \
    X(LINK, "link", 6, 200, 5000, 20000, 800000,                                                   \
      "us more from one node to the first other of the group")                                     \
    X(BRIDGE, "bridge", 2, 100, 4000, 0, 0, "group and rest have only one node in common")         \
    X(RING, "ring", 2, 100, 4000, 0, 0, "every node hears its two neighbours only")                \
    X(FLAP, "flap", 2, 500, 5000, 50, 1000, "ms until a partition comes, goes, comes again")       \
    X(BANDWIDTH, "bandwidth", 2, 500, 5000, 100, 3000, "kB/s on each link of one node")            \
    X(STALL, "stall", 2, 100, 4000, 10, 300, "per 1000 frames come late, with their stream")       \
    X(RATE, "rate", 2, 100, 5000, 800, 1200, "per 1000: how fast the clocks of one node run")      \
    X(WALL, "wall", 2, 100, 5000, 0, 2, "one wall clock stands (0), runs back (1), races (2)")     \
    X(SYNC_ERROR, "sync-error", 2, 100, 3000, 0, 0, "a sync of one node fails: it stops")          \
    X(FULL, "full", 2, 100, 3000, 0, 0, "the disk of one node is full: it stops")                  \
    X(ROT, "rot", 2, 20, 3000, 0, 999, "per 1000 of one node's log: the record that goes bad")     \
    X(BACKUP, "backup", 1, 500, 6000, 0, 0, "one node gets its old data back at the end")          \
    X(CRASH_AT, "crash-at", 2, 100, 4000, 2, 500,                                                  \
      "half of it: the disk operation at which one node dies (odd: power lost)")                   \
    X(SLEEP, "sleep", 3, 30000, 180000, 0, 0, "one node stands still for minutes")                 \
    CR_LIES(X)                                                                                     \
    X(FORGET, "forget", 2, 20, 2000, 0, 0, "one node loses its data folder and its guard")         \
    X(ROLLBACK, "rollback", 2, 500, 6000, 0, 1, "old data and guard are back; 1: unnoticed")       \
    X(SPLIT, "split", 1, 500, 4000, 0, 0, "a partition that does not affect liars")                \
    X(DOUBLE, "double", 1, 2000, 9000, 100, 1500,                                                  \
      "ms after which the next peers hear a second process, of a correct node, by mistake")        \
    X(DAY, "day", 2, 100, 4000, 0, 172800, "s of jump of one wall clock, less a day")              \
    X(SHY, "shy", 2, 500, 6000, 0, 0, "says nothing in rounds that it leads first (a lie)")        \
    X(REPEAT, "repeat", 2, 200, 3000, 1, 20, "number of old vertices of others with each (a lie)") \
    X(LIE_EPOCH, "lie-epoch", 4, 500, 6000, 0, 12,                                                 \
      "wrong epoch votes and certificates of this kind (a lie)")                                   \
    X(RELAPSE, "relapse", 2, 2000, 9000, 0, 2,                                                     \
      "while it may lead, it misbehaves in this way; else it is correct (a lie)")                  \
    X(FOREIGN, "foreign", 4, 200, 4000, 0, 3,                                                      \
      "with each vertex or in its payload: signatures for another chain (a lie)")                  \
    X(OLD_PROGRAM, "old-program", 3, 500, 9000, 0, 1,                                              \
      "one node runs version 0.1.0 (0) or an early one (1) until then; the protocol changes")      \
    X(LIE_TIME, "lie-time", 2, 500, 8000, 0, 5,                                                    \
      "vertices name a wrong time; 3 and more: and after round 1 there are none (a lie)")          \
    X(ORPHAN, "orphan", 2, 500, 6000, 1, 16,                                                       \
      "number of full vertices with each whose parents nobody has (a lie)")                        \
    X(REPLACE, "replace", 1, 20000, 20000, 10, 200,                                                \
      "ms between looks: one node after the other gets a new disk, when all are ready")            \
    X(GREED, "greed", 2, 500, 2000, 1, 20, "number of expensive requests with each (a lie)")       \
    X(STATE, "state", 12, 500, 5000, 0, 5,                                                         \
      "the disk under the state of one node fails in this way")                                    \
    X(COLLUDE, "collude", 0, 0, 0, 0, 0, "all liars together make this move against the group")    \
    X(NO_BARS, "no-bars", 4, 500, 9000, 0, 0, "one node runs a program without bars until then")   \
    X(SIGNER, "signer", 8, 20, 2000, 0, 0,                                                         \
      "all nodes have signers, and that of one answers only then")

#define CR_FAULTS_ENUM(name, ...) CR_FAULT_##name,
enum cr_fault { CR_FAULT_NONE = 0, CR_FAULTS(CR_FAULTS_ENUM) CR_FAULTS_END };

/* What a seed decides about the cluster itself: name, least, most. */
#define CR_SETUP(X)                                                                      \
    X(network_kind, 0, CR_NETWORK_REGIONS)                                               \
    X(equal_stakes, 0, 1)                                                                \
    X(gc_depth, 3, CR_GC_DEPTH)                                                          \
    X(round_window, 0, CR_ROUND_WINDOW)                                                  \
    X(round_delay_us, 1, 10000000)                                                       \
    X(idle_delay_us, 1, 10000000)                                                        \
    X(round_timeout_us, 1, 2000000)                                                      \
    X(checkpoint_commits, 1, 1000000)                                                    \
    X(payload_bytes_max, 1, CR_PAYLOAD_BYTES_MAX)                                        \
    X(txs_count, 0, 100000)                                                              \
    X(epoch_rounds, 0, 1000000)                                                          \
    X(epoch_ms, 0, 100000000)                                                            \
    X(changes, 0, 1000) /* transactions of the operator: 0, no operator (operator.h) */  \
    X(joiner, 0, 2)     /* the last node: 1, the operator adds it; 2, it is a standby */ \
    X(liars, 0, (1u << CR_SIM_NODES_MAX) - 1) /* bit mask; at most F stake of them (byz.h) */

#define CR_SETUP_FIELD(name, ...) uint32_t name;
struct cr_sim_setup {
    CR_SETUP(CR_SETUP_FIELD)
};

struct cr_plan_entry {
    uint32_t number; /* never changes if other entries are left out: it selects random streams */
    enum cr_fault fault;
    uint64_t from_us, to_us;
    uint32_t node; /* of the kinds that concern one node */
    uint32_t
        group; /* bit mask of nodes, of the kinds that concern several; never none, never all */
    uint32_t value;
};

/* The required result of a run. Except for HELD, more than F stake may lie. Then liveness is not
 * required, but a fork must not go unnoticed (checks/forks.c). */
enum cr_expect {
    CR_EXPECT_HELD = 0, /* all that the protocol promises */
    CR_EXPECT_NOTICED,  /* every correct node that more than F stake contradicts halts */
    CR_EXPECT_FORK,     /* as NOTICED, and there was a fork */
    CR_EXPECT_HALT,     /* as NOTICED, and every correct node has halted */
    CR_EXPECT_PROVED,   /* as FORK, and every correct node that can be shown the fork halts */
};

/* A named set of faults. */
struct cr_scenario {
    const char *name;
    const char *text;
    cr_u128 faults; /* bit mask of kinds (1 << kind) that are allowed */
    bool swarm;     /* each run has a random half of them; else all */
    bool steady;    /* no faults; the limits for the work per round are lowest */
    bool operated;  /* every run has liars and changes of the validators */
    enum cr_expect expect;
};

struct cr_plan {
    uint64_t seed;
    const struct cr_scenario *scenario;
    uint32_t nodes_count;
    uint64_t faults_until_us; /* everything has ended by then */
    /* A plan file may leave out these six: then they are 0. */
    uint32_t protocol;  /* of the genesis: enum cr_protocol */
    uint32_t signal_ms; /* from then on nodes signal the next one (faults/programs.h); 0: never */
    uint32_t absent;    /* bit mask of the nodes that may go down for long (faults/absences.h) */
    uint32_t counters;  /* clients of the counter (counter.h) */
    uint32_t calls;     /* transactions that deploy and call contracts (callers.h) */
    uint32_t fast;      /* the setting fast_commits of the genesis, from protocol 2 on */
    struct cr_sim_setup setup;
    enum cr_expect expect;
    uint32_t entries_count;
    struct cr_plan_entry entries[CR_PLAN_ENTRIES_MAX];
};

/* Appends a fault; the caller sets its value. */
static inline struct cr_plan_entry *cr_plan_add(struct cr_plan *plan, enum cr_fault fault,
                                                uint32_t node, uint32_t group, uint64_t from_us,
                                                uint64_t to_us)
{
    CR_ASSERT(plan->entries_count < CR_PLAN_ENTRIES_MAX);
    struct cr_plan_entry *entry = &plan->entries[plan->entries_count];
    *entry = (struct cr_plan_entry){plan->entries_count++, fault, from_us, to_us, node, group, 0};
    return entry;
}

/* With `protocol` 0 the seed decides it. Otherwise the chain ends in that protocol, which the
 * scenario must allow. */
void cr_plan_make(struct cr_plan *plan, uint64_t seed, uint32_t nodes_count, uint64_t until_us,
                  const struct cr_scenario *scenario, uint32_t protocol);
/* Leaves out the entries with these numbers: "3,7". Returns NULL, or the part of the text that
 * begins with the first unknown number. */
const char *cr_plan_skip(struct cr_plan *plan, const char *list);
/* Whether a fault makes a node lose what it has signed or accepted. Until such nodes have caught up
 * they count as faulty: together with liars they may be at most F. */
bool cr_fault_forgets(enum cr_fault fault);
/* Whether liars and nodes with such faults are at most F, as a plan with CR_EXPECT_HELD
 * requires. */
bool cr_plan_is_within_f(const struct cr_plan *plan);
/* The protocol in which the chain ends: that of its genesis or, with signals, the next one. */
uint32_t cr_plan_last_protocol(const struct cr_plan *plan);
/* Whether the chains of this scenario can end in this protocol. */
bool cr_scenario_allows_protocol(const struct cr_scenario *scenario, uint32_t protocol);
/* Whether this is `late`, which compares the number of commits while liars are late and while they
 * are silent. */
bool cr_scenario_is_late(const struct cr_scenario *scenario);
/* Whether nodes suspect peers at random (heartbeats.h). */
bool cr_scenario_is_suspicious(const struct cr_scenario *scenario);
/* Whether liveness is judged during the faults, too (faults/minority.h). */
bool cr_scenario_is_minority(const struct cr_scenario *scenario);
/* Whether pauses of the commits are judged while liars act together (checks/service.h). */
bool cr_scenario_is_pauses(const struct cr_scenario *scenario);
/* Whether clients send more than the payloads can carry. */
bool cr_scenario_is_loaded(const struct cr_scenario *scenario);
bool cr_scenario_is_narrow(const struct cr_scenario *scenario); /* nodes have uplinks */
/* Whether liars show large vertices to some nodes (faults/large.h). */
bool cr_scenario_is_large(const struct cr_scenario *scenario);
/* Whether owners and the deciding account send operations of the economy (faults/owners.h). */
bool cr_scenario_is_economy(const struct cr_scenario *scenario);
/* Whether the liars follow a strategy (faults/strategies.h). */
bool cr_scenario_is_gain(const struct cr_scenario *scenario);
void cr_plan_print(const struct cr_plan *plan); /* readable, with a description of each fault */
const char *cr_expect_name(enum cr_expect expect);
bool cr_expect_find(const char *name, enum cr_expect *out); /* false: no such name */
const char *cr_fault_name(enum cr_fault fault);
bool cr_fault_is_lie(enum cr_fault fault);                        /* a kind of CR_LIES */
enum cr_fault cr_fault_find(const char *name, size_t name_bytes); /* CR_FAULT_NONE: no such name */

/* Writes a plan as text for cr_plan_read. False: `path` cannot be written; it has printed why. */
bool cr_plan_write(const struct cr_plan *plan, const char *path);
/* False: this is not a valid plan; it has printed the line and the reason. */
bool cr_plan_read(struct cr_plan *plan, const char *path);

const struct cr_scenario *cr_scenario_find(const char *name); /* NULL: no such name */
void cr_scenarios_print(void);

#endif
