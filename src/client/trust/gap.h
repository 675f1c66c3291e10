/* SPDX-License-Identifier: Apache-2.0 */
/* gap.h: how a client crosses epochs without certificates (docs/spec/certificates.md, Gaps). */
#ifndef CR_CLIENT_TRUST_GAP_H
#define CR_CLIENT_TRUST_GAP_H

#include "client/read.h"

/* Requests to one node. The first certificates after a gap may have other signers than those that
 * the client knows, and a faulty node could name further epochs for ever. */
enum { CR_GAP_TRIES_MAX = 64 };

/* The epoch to try after `read` has requested the certificate of `epoch`, before its release. */
static inline uint64_t cr_gap_next(const struct cr_read *read, uint64_t epoch)
{
    return cr_max(epoch + 1, cr_client_number(read->problem, "next_epoch"));
}

#endif
