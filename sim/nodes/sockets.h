/* SPDX-License-Identifier: Apache-2.0 */
/* sockets.h: the Unix sockets of type SOCK_SEQPACKET between a node and its signer. */
#ifndef CR_SIM_NODES_SOCKETS_H
#define CR_SIM_NODES_SOCKETS_H

#include "world.h"

#define CR_SIGNER_FOLDER "signer"         /* on the disk of a signer */
#define CR_SIGNER_PATH   "/signer/socket" /* at which its node reaches it */

/* Until then no message arrives at the signer of this node, or comes from it. */
void cr_sockets_stall(uint32_t node, uint64_t for_us);

#endif
