/* SPDX-License-Identifier: Apache-2.0 */
/* cover.c: the marks that the linker has gathered. */
#include "cover.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cover.h"
#include "faults/fault_coverage.h"

enum { MARKS_MAX = 1024 };

/* The bounds of the section, by the linker. */
/* NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming): the linker's */
extern struct cr_cover_mark __start_cr_cover[], __stop_cr_cover[]; /* lint: allow, linker's names */

#define RARE      "seen, but in less than one of a hundred seeds"
#define SERVERS   "reached by scenario servers"
#define SIGNERS   "scenario signers"
#define COLLUSION "scenario collusion"

/* Marks that a thousand random seeds need not reach, and why. */
static const struct {
    const char *name;
    const char *why;
} exempt[] = {
    {"window_almost_full", "needs a network made for it: sim/pacemaker_test.c"},
    {"anchor_above_the_first_round", "needs a whole round skipped: src/consensus/decide_test.c"},
    {"fetch_full", "needs more than 32 vertices missing at one peer: pushes mostly come first"},
    {"twin_met_at_start",
     "needs an answer that one vertex has overtaken: src/core/signing_recovery_test.c"},
    {"vertex_signed_after_our_start", "reached by scenario doubles"},
    {"fetch_of_what_is_not_durable", RARE},
    {"horizon_took_what_was_ready", RARE},
    {"undecided_depth_12", RARE},
    {"range_without_commits", RARE},
    {"core_without_a_seat", "needs five nodes: sim.seven"},
    {"core_without_a_voice", "needs five nodes: sim.seven"},
    {"validator_added", "needs five nodes: sim.seven"},
    {"offence_of_one_who_left", "needs five nodes: sim.changes"},
    {"silent_member_replaced", "needs five nodes: sim.standbys"},
    {"silent_member_without_a_standby", "needs five nodes: sim.standbys"},
    {"range_in_too_many_parts", RARE},
    {"uncommitted_requested", RARE},
    {"lie-range 0", RARE},
    {"lie-range 3", SERVERS},
    {"lie-range 4", RARE},
    {"lie-range 5", SERVERS},
    {"lie-range 8", SERVERS},
    {"lie-range 9", SERVERS},
    {"lie-range 10", SERVERS},
    {"lie-range 11", SERVERS},
    {"lie-range 12", SERVERS},
    {"lie-range 13", SERVERS},
    {"lie-range 14", SERVERS},
    {"lie-range 15", SERVERS},
    {"lie-range 16", SERVERS},
    {"lie-range 17", SERVERS},
    {"lie-epoch 9", "reached by scenario economy"},
    {"range_records_do_not_chain", SERVERS},
    {"range_does_not_follow", SERVERS},
    {"range_badly_signed", SERVERS},
    {"range_was_forged", SERVERS},
    {"range_conflict", SERVERS},
    {"range_conflict_with_all", SERVERS},
    {"sleep", "scenario sleeps"},
    {"double 0", "scenario doubles"},
    {"double 1", "scenario doubles"},
    {"double 2", "scenario doubles"},
    {"old-program 0", "scenario programs"},
    {"old-program 1", "scenario programs"},
    {"replace 0", "scenario replace"},
    {"replace 1", "scenario replace"},
    {"replace 2", "scenario replace"},
    {"replace 3", "scenario replace"},
    {"state 0", "scenario states"},
    {"state 1", "scenario states"},
    {"state 2", "scenario states"},
    {"state 3", "scenario states"},
    {"state 4", "scenario states"},
    {"state 5", "scenario states"},
    {"collude 0", COLLUSION},
    {"collude 1", COLLUSION},
    {"collude 2", COLLUSION},
    {"collude 3", COLLUSION},
    {"collude 4", COLLUSION},
    {"collude 5", COLLUSION},
    {"collude 6", COLLUSION},
    {"collude 7", COLLUSION},
    {"collude 8", COLLUSION},
    {"collude 9", "scenario large"},
    {"gap_without_an_entry", COLLUSION},
    {"heavy_parent_needed_for_the_quorum", "scenario large"},
    {"history_too_heavy", "scenario large"},
    {"request_put_off", "needs uplinks: scenario narrow"},
    {"record_in_slices", "needs a large commit: sim/floods_test.c"},
    {"signer", SIGNERS},
    {"draft_resumed", SIGNERS},
    {"draft_withdrawn", SIGNERS},
    {"no-bars", "scenario rolling"},
    {"copy_without_bars", "scenario rolling"},
    {"sync_stuck", "needs ten seconds in sync without a commit"},
};

static const char *exemption(const char *name)
{
    for (size_t i = 0; i < sizeof exempt / sizeof exempt[0]; i++) {
        if (strcmp(exempt[i].name, name) == 0) return exempt[i].why;
    }
    return NULL;
}

static int by_name(const void *a, const void *b)
{
    const struct cr_cover_mark *left = a, *right = b;
    const int files = strcmp(left->file, right->file);
    return files != 0 ? files : strcmp(left->name, right->name);
}

/* One entry for each name; the marks of a name at several places are one. */
static size_t gather(struct cr_cover_mark *out)
{
    size_t count = 0;
    for (const struct cr_cover_mark *mark = __start_cr_cover; mark < __stop_cr_cover; mark++) {
        size_t at = 0;
        while (at < count && strcmp(out[at].name, mark->name) != 0)
            at++;
        if (at == MARKS_MAX) abort();
        if (at == count) out[count++] = (struct cr_cover_mark){mark->name, mark->file, 0};
        out[at].hits += mark->hits;
    }
    qsort(out, count, sizeof out[0], by_name);
    return count;
}

static const char *short_file(const char *file)
{
    const char *src = strstr(file, "/src/");
    return src ? src + 5 : file;
}

/* Returns whether it is missing. */
static bool report(uint64_t hits, const char *where, const char *name)
{
    const char *why = exemption(name);
    printf("%12" PRIu64 "  %-24s %s%s%s\n", hits, where, name, why ? "  -- exempt: " : "",
           why ? why : "");
    return hits == 0 && !why;
}

/* What the plans have done: "crash 1", where there are several ways of doing it. */
static size_t report_acts(size_t *never)
{
    char name[32];
    size_t count = 0;
    for (uint32_t kind = 1; kind < CR_FAULTS_END; kind++) {
        const enum cr_fault fault = (enum cr_fault)kind;
        for (uint32_t way = 0; way < cr_acts_ways(fault); way++, count++) {
            if (cr_acts_ways(fault) == 1)
                snprintf(name, sizeof name, "%s", cr_fault_name(fault));
            else
                snprintf(name, sizeof name, "%s %" PRIu32, cr_fault_name(fault), way);
            *never += report(cr_acts_count(fault, way), "(plan)", name);
        }
    }
    return count;
}

bool cr_cover_report(void)
{
    static struct cr_cover_mark marks[MARKS_MAX];
    const size_t count = gather(marks);
    size_t never = 0;
    for (size_t i = 0; i < count; i++)
        never += report(marks[i].hits, short_file(marks[i].file), marks[i].name);
    const size_t acts = report_acts(&never);
    printf("%zu marks, %zu kinds and ways of faults, %zu never reached\n", count, acts, never);
    return count > 0 && never == 0;
}
