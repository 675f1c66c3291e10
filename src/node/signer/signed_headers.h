/* SPDX-License-Identifier: Apache-2.0 */
/* signed_headers.h: the file in which a signer remembers the headers of one key, so that no two of
 * them are evidence (docs/spec/signer.md). It is written before each signature, but not synced. */
#ifndef CR_NODE_SIGNER_SIGNED_HEADERS_H
#define CR_NODE_SIGNER_SIGNED_HEADERS_H

#include "wire/guard_record.h"
#include "wire/vertex.h"

enum { CR_STATEMENTS_KEPT = 65536 }; /* indexes, of each kind */

/* Takes the space for all slots, if the disk has twice as much and its file system allows it. */
void cr_signed_headers_reserve(int file);

/* All: CR_ERR_CORRUPT, or CR_ERR_IO with errno. An empty file has no header. */
CR_MUST_CHECK enum cr_err cr_signed_headers_check(int file);
CR_MUST_CHECK enum cr_err cr_signed_headers_last(int file, struct cr_guard_record *out);
/* CR_ERR_EXISTS: it may conflict with an earlier one; the file is unchanged. */
CR_MUST_CHECK enum cr_err cr_signed_headers_add(int file, const struct cr_header *header,
                                                const struct cr_hash *digest);
/* From now on every header up to `epoch` counts as a conflict. */
CR_MUST_CHECK enum cr_err cr_signed_headers_retire(int file, uint64_t epoch);

#endif
