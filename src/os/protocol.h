/* SPDX-License-Identifier: Apache-2.0 */
/* protocol.h: the protocols that this process accepts. */
#ifndef CR_OS_PROTOCOL_H
#define CR_OS_PROTOCOL_H

#include "wire/features.h"

/* The newest protocol that this program knows. New networks get it by default. */
uint32_t cr_newest_protocol(void);

/* Whether this process has the rules of a protocol that some input names. If not, `why` has both
 * numbers and the way out. */
enum { CR_PROTOCOL_WHY_BYTES = 128 };
bool cr_knows_protocol(uint64_t number, char why[CR_PROTOCOL_WHY_BYTES]);

#endif
