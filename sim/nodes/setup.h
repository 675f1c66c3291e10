/* SPDX-License-Identifier: Apache-2.0 */
/* setup.h: what a network is made of: its protocol, its signers, and the size of its state. */
#ifndef CR_SIM_NODES_SETUP_H
#define CR_SIM_NODES_SETUP_H

#include "world.h"

enum cr_share { CR_SOME_SEEDS, CR_NO_SEED, CR_ALL_SEEDS };

/* What the command line leaves to the seeds. */
struct cr_setup_choices {
    uint32_t protocol; /* 0: mostly the newest one */
    uint32_t oldest;   /* protocol that this mode can run */
    enum cr_share signers, ballast;
};

/* Sets cr_world.setup from cr_world.seed. It draws nothing from cr_world.prng. */
void cr_setup_draw(const struct cr_setup_choices *choices);

#endif
