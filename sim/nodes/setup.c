/* SPDX-License-Identifier: Apache-2.0 */
#include "setup.h"

#include <stdio.h>
#include <unistd.h>

#include "naive.h"
#include "wire/features.h"

enum { STREAM = 3, OTHER_PROTOCOL_EVERY = 4, CHANGE_EVERY = 4, SOME_EVERY = 3 };

static uint32_t protocol_before(uint32_t protocol)
{
    uint32_t before = CR_PROTOCOL_1;
    while (cr_protocol_after(before) != protocol)
        before = cr_protocol_after(before);
    return before;
}

/* Each older protocol and each change has the same probability. */
static void draw_other_protocol(struct cr_prng *prng, uint32_t oldest, struct cr_setup *setup)
{
    uint32_t seen = 0;
    /* The sweep judges the history of the whole chain by the rules of its last protocol. */
    for (uint32_t first = cr_world.is_sweep ? oldest : protocol_before(oldest);
         first != CR_PROTOCOL_NEWEST; first = cr_protocol_after(first)) {
        if (cr_prng_below(prng, ++seen) == 0)
            *setup =
                (struct cr_setup){.first_protocol = first, .protocol = cr_protocol_after(first)};
        if (cr_protocol_reaches(first, oldest) && cr_prng_below(prng, ++seen) == 0)
            *setup = (struct cr_setup){.first_protocol = first, .protocol = first};
    }
}

static bool is_drawn(struct cr_prng *prng, enum cr_share share)
{
    return share == CR_ALL_SEEDS ||
           (share == CR_SOME_SEEDS && cr_prng_below(prng, SOME_EVERY) == 0);
}

void cr_setup_draw(const struct cr_setup_choices *choices)
{
    const uint32_t protocol = choices->protocol != 0 ? choices->protocol : CR_PROTOCOL_NEWEST;
    struct cr_setup *setup = &cr_world.setup;
    *setup = (struct cr_setup){.first_protocol = protocol, .protocol = protocol};

    /* Each choice has its own stream, so that a new protocol or an option changes no other. */
    struct cr_prng prng = cr_prng_stream(cr_world.seed, STREAM, 0);
    if (choices->protocol == 0 && cr_prng_below(&prng, OTHER_PROTOCOL_EVERY) == 0)
        draw_other_protocol(&prng, choices->oldest, setup);
    if (choices->protocol != 0 && !cr_world.is_sweep && cr_world.seed % CHANGE_EVERY == 0)
        setup->first_protocol = protocol_before(protocol);

    prng = cr_prng_stream(cr_world.seed, STREAM, 1);
    /* The sweep damages node 0. */
    const uint32_t signers =
        (1 + (uint32_t)cr_prng_below(&prng, (1u << CR_MACHINES) - 1)) | (cr_world.is_sweep ? 1 : 0);
    setup->signers = is_drawn(&prng, choices->signers) ? signers : 0;

    prng = cr_prng_stream(cr_world.seed, STREAM, 2);
    const uint32_t batches = 2 + (uint32_t)cr_prng_below(&prng, CR_BALLAST_BATCHES_MAX - 1);
    setup->ballast_batches = is_drawn(&prng, choices->ballast) ? batches : 0;
    /* It is no line of the trace, whose hash is a source of random bytes. */
    if (cr_world.prints_trace) {
        dprintf(STDOUT_FILENO,
                "--- SETUP: protocol %u to %u, signers 0x%x, %u records of ballast\n",
                setup->first_protocol, setup->protocol, setup->signers,
                setup->ballast_batches * CR_BALLAST_BATCH);
    }
}
