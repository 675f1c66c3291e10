/* SPDX-License-Identifier: Apache-2.0 */
/* newest_protocol.c: a file of its own, so that the tests can link another one and so play an older
 * program (tests/byz). */
#include "os/protocol.h"

#include <stdlib.h>
#include <string.h>

uint32_t cr_newest_protocol(void)
{
    const char *next = getenv("CR_NEXT_PROTOCOL");
    return next != NULL && strcmp(next, "1") == 0 ? CR_PROTOCOL_UNFROZEN : CR_PROTOCOL_NEWEST;
}
