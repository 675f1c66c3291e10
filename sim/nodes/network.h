/* SPDX-License-Identifier: Apache-2.0 */
/* network.h: net/net.h without sockets. Each stream keeps its order until the connection breaks. */
#ifndef CR_SIM_NODES_NETWORK_H
#define CR_SIM_NODES_NETWORK_H

#include "threads.h"

/* What becomes of the answers of CR_LIAR to requests for snapshots and history. */
enum cr_provider {
    CR_PROVIDER_HONEST = 0,
    CR_PROVIDER_FLIPS,   /* one bit is wrong */
    CR_PROVIDER_CUTS,    /* the end is missing */
    CR_PROVIDER_REFUSES, /* it does not have what it has offered */
    CR_PROVIDER_STALLS,  /* there is no answer */
    CR_PROVIDERS,
};

void cr_network_set_provider(enum cr_provider provider);
void cr_network_isolate(uint32_t machine, uint64_t for_us);
/* All that the machine sends from now on takes so much longer. */
void cr_network_delay(uint32_t machine, uint64_t by_us);
/* All that was sent to a machine so far, except the stream of consensus. */
uint64_t cr_network_fetched_bytes(uint32_t machine);

#endif
