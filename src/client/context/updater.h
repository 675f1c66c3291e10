/* SPDX-License-Identifier: Apache-2.0 */
/* updater.h: updates the trust of a context in a thread with connections of its own, so that no
 * loop waits for certificates. It stores what it has proven. */
#ifndef CR_CLIENT_CONTEXT_UPDATER_H
#define CR_CLIENT_CONTEXT_UPDATER_H

#include "client/context/nodes.h"

struct cr_updater;

/* Copies the nodes of the pool, and borrows the context. NULL: no memory or no thread. */
struct cr_updater *cr_updater_start(const struct cr_user_context *context,
                                    const struct cr_pool *pool);
bool cr_updater_is_done(const struct cr_updater *updater);
/* Cancels it unless it is done, and frees it. The caller owns the result, a trust file or NULL.
 * `why` is empty if the update is complete. */
json_t *cr_updater_end(struct cr_updater *updater, char why[CR_WHY_BYTES]);

#endif
