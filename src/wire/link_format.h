/* SPDX-License-Identifier: Apache-2.0 */
/* link_format.h: what the contract of a link and its relayer share (docs/spec/link.md). */
#ifndef CR_WIRE_LINK_FORMAT_H
#define CR_WIRE_LINK_FORMAT_H

#include "base/base.h"

enum {
    CR_LINK_KEY_BYTES_MAX = 176, /* of the source; "GENERATION/is/" goes before it */
    CR_LINK_RECORDS_MAX = 64,    /* of an import */
    CR_LINK_WATCHERS_MAX = 16,
    CR_LINK_WRITERS_MAX = 80,
    CR_LINK_FORMAT = 2,      /* in `status`; the contract of version 0.4.0 names none */
    CR_LINK_PARTS_MAX = 127, /* records that hold one bundle */
    CR_LINK_BUNDLE_BYTES_MAX = CR_LINK_PARTS_MAX * CR_STATE_VALUE_BYTES_MAX,
    CR_LINK_SKEW_MS = 10 * 60 * 1000, /* between the times of the two chains */
    CR_LINK_MARK_BYTES = 16,
};

/* Why an import does not pass `check`. */
enum cr_link_doubt {
    CR_LINK_SURE,
    CR_LINK_UNPROVEN, /* it has come without witnesses */
    CR_LINK_STRANGER, /* it is not known to be from a writer of the link */
};

/* The failures of `check` that a new import can cure. */
#define CR_LINK_NOT_IMPORTED "the link has not imported this key"
#define CR_LINK_NOT_RESERVED "no writer of the link had the prefix of this absent key"
#define CR_LINK_TOO_OLD      "the import of this key is too old"
#define CR_LINK_NO_WITNESSES "the import of this key proves no writer; its relayer needs an upgrade"

/* In the output of `seats`. A mark is the beginning of a BLAKE3. */
struct cr_link_seat {
    uint8_t stake[8];
    uint8_t name_mark[CR_LINK_MARK_BYTES];
    uint8_t consensus_mark[CR_LINK_MARK_BYTES];
    uint8_t cosigner_mark[CR_LINK_MARK_BYTES]; /* zeros: the link has no such key */
};

/* The most stake that may be faulty. All the rest is a quorum. */
static inline uint64_t cr_link_faulty(uint64_t total)
{
    return (total - 1) / 3;
}

#endif
