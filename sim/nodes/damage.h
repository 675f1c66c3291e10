/* SPDX-License-Identifier: Apache-2.0 */
/* damage.h: the kinds of files and records that a machine has, and what a disk can do to them. */
#ifndef CR_SIM_NODES_DAMAGE_H
#define CR_SIM_NODES_DAMAGE_H

#include "machine.h"
#include "store/history/piece.h"

enum cr_harm {
    CR_HARM_BIT,
    CR_HARM_ZEROS,     /* a sector */
    CR_HARM_GARBAGE,   /* a sector */
    CR_HARM_MISPLACED, /* a sector gets the contents of another one */
    CR_HARM_CUT,
    CR_HARM_REMOVED,
    CR_HARMS,
};

enum cr_spot {
    CR_SPOT_ANY,    /* of a file */
    CR_SPOT_HEADER, /* this and the next three: of a segment of the log */
    CR_SPOT_VERTEX,
    CR_SPOT_COMMIT,
    CR_SPOT_TAIL,   /* one of the last records of the log */
    CR_SPOT_FOLDER, /* it is removed as a whole */
    CR_SPOT_SPACE,  /* this and the next: the disk runs out of it */
    CR_SPOT_INODES,
    CR_SPOT_NONE,
    CR_SPOT_MISTAKE, /* no damage, but the operator sets a part aside */
};

struct cr_target {
    const char *name, *pattern;
    enum cr_spot spot;
    bool is_checked; /* `creto repair` or `creto backup verify` must find each changed byte */
};

enum { CR_NODE_TARGETS = 33, CR_TARGETS = 36 }; /* the last ones are files of a signer */
extern const struct cr_target cr_targets[CR_TARGETS];

struct cr_injury {
    const struct cr_target *target;
    enum cr_harm harm;
    char path[128];
    uint64_t bytes, file_bytes;     /* that are damaged; of the whole file */
    struct cr_commit_range commits; /* whose records or history may be damaged; {0}: none */
};

const char *cr_harm_name(enum cr_harm harm);
/* False: the machine has no such thing, or the harm has changed nothing. */
bool cr_damage(struct cr_machine *machine, const struct cr_target *target, enum cr_harm harm,
               struct cr_injury *out);

#endif
