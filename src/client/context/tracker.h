/* SPDX-License-Identifier: Apache-2.0 */
/* tracker.h: keeps the stakes and keys of a pool current (docs/reference/contexts.md).
 *
 * A check asks all nodes for changes of the committee, on the pool's own connections. Only if one
 * lists a change that no quorum denies does updater.h fetch certificates. The trust file of the
 * context is changed in place, so each struct cr_trust of it stays valid and current. */
#ifndef CR_CLIENT_CONTEXT_TRACKER_H
#define CR_CLIENT_CONTEXT_TRACKER_H

#include "client/context/nodes.h"

/* Adds the nodes, and shares the JSON of the context. */
CR_MUST_CHECK enum cr_err cr_tracker_open(struct cr_pool *pool,
                                          const struct cr_user_context *context,
                                          char why[CR_WHY_BYTES]);
/* Call it before cr_pool_close. The pool need not have a tracker. */
void cr_tracker_close(struct cr_pool *pool);

/* ---- client.c ---- */
/* cr_client_open for a context that is loaded already. */
CR_MUST_CHECK enum cr_err cr_client_open_context(const struct cr_client_options *options,
                                                 const struct cr_user_context *context,
                                                 struct cr_client **out, char why[CR_WHY_BYTES]);

#endif
