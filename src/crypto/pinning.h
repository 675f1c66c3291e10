/* SPDX-License-Identifier: Apache-2.0 */
/* pinning.h: keeps secret keys out of swap space, by mlock. OpenSSL 3.5 has no secure heap for
 * ML-DSA, so all that it allocates while it makes a key is pinned. Pages stay pinned: another key
 * may share them. */
#ifndef CR_CRYPTO_PINNING_H
#define CR_CRYPTO_PINNING_H

#include "base/base.h"

/* Without this call the others do nothing. It must precede any use of OpenSSL. */
void cr_pinning_start(void);
/* OpenSSL's allocations in this thread, between these two. */
void cr_pinning_begin(void);
void cr_pinning_end(void);
void cr_pin(const void *secret, size_t bytes);
/* Whether the system has refused to pin something. */
bool cr_pinning_has_failed(void);

#endif
