/* SPDX-License-Identifier: Apache-2.0 */
/* peer_version.h: which messages both ends of a connection know. Version N has the ALPN "creto/N"
 * (docs/spec/messages.md). */
#ifndef CR_PEER_PEER_VERSION_H
#define CR_PEER_PEER_VERSION_H

enum {
    CR_PEER_FIRST = 1,
    CR_PEER_BARS, /* BAR, KEYS, and commit records in slices */
    CR_PEER_HAVE, /* HAVE and LINKS */
    CR_PEER_NEWEST = CR_PEER_HAVE,
};

#endif
