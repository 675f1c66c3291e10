/* SPDX-License-Identifier: Apache-2.0 */
/* large.h: liars that show large, valid vertices to some correct nodes only, so that those nodes
 * have to upload them to the others (docs/spec/payloads.md). They sign no round twice. */
#ifndef CR_SIM_LARGE_H
#define CR_SIM_LARGE_H

#include "base/prng.h"

struct cr_sim;

struct cr_large_attack {
    uint32_t payload_bytes;
    uint32_t victims;        /* so many correct nodes see each vertex */
    uint32_t burst_rounds;   /* the vertices of so many rounds are shown at once */
    uint32_t moving_rounds;  /* the next nodes become the victims after so many rounds; 0: never */
    uint32_t request_rounds; /* the liars request correct vertices once in so many; 0: never */
    uint32_t assured;        /* so many correct nodes hear that all liars hold these vertices */
    bool is_apart;           /* each liar has other victims */
    bool is_chained;         /* a vertex builds on the liars' vertices before it */
    bool ignores_one;        /* the vertices build on the first correct node only if they must */
};

struct cr_large_attack cr_large_attack_draw(struct cr_prng *prng, uint32_t correct,
                                            uint32_t payload_bytes_max);
/* Shows the vertices that are due. Call it at least once in each round. */
void cr_large_attack_run(struct cr_sim *sim, const struct cr_large_attack *large,
                         struct cr_prng *prng);

#endif
