/* SPDX-License-Identifier: Apache-2.0 */
#include "os/protocol.h"

#include <inttypes.h>
#include <stdio.h>

bool cr_knows_protocol(uint64_t number, char why[CR_PROTOCOL_WHY_BYTES])
{
    const uint32_t newest = cr_newest_protocol();
    if (number <= UINT32_MAX && cr_protocol_is_known((uint32_t)number, newest)) return true;
    (void)snprintf(why, CR_PROTOCOL_WHY_BYTES,
                   "protocol %" PRIu64 " needs a newer program; this one knows up to %" PRIu32,
                   number, newest);
    return false;
}
