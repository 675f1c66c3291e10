/* SPDX-License-Identifier: Apache-2.0 */
/* newest_protocol.c: a file of its own, so that the tests can link another one and so play an older
 * program (tests/byz). */
#include "os/protocol.h"

uint32_t cr_newest_protocol(void)
{
    return CR_PROTOCOL_NEWEST;
}
