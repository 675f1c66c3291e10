/* SPDX-License-Identifier: Apache-2.0 */
/* nodes.h: gives a pool the nodes, stakes and keys of a context. The seat of a node is its place in
 * the network file, so no update moves it. */
#ifndef CR_CLIENT_CONTEXT_NODES_H
#define CR_CLIENT_CONTEXT_NODES_H

#include "client/context/files.h"
#include "client/pool.h"

/* Fills in the files of the context that `options` does not name. They are borrowed. */
void cr_context_add_defaults(const struct cr_user_context *context,
                             struct cr_client_options *options);
/* The pool is open, and has no node yet. */
CR_MUST_CHECK enum cr_err cr_context_add_nodes(const struct cr_user_context *context,
                                               struct cr_pool *pool, char why[CR_WHY_BYTES]);
/* Call it when context->proven has changed. */
void cr_context_weigh_nodes(const struct cr_user_context *context, struct cr_pool *pool);
/* Counts the members without a URL. `advice` names one, and says how to enter a URL. */
uint32_t cr_context_count_missing(const struct cr_user_context *context,
                                  char advice[CR_ADVICE_BYTES]);
/* Finds a validator without a URL that has joined since the network file was made, and adds its
 * name to the object `warned`. False: that object has all their names. */
bool cr_context_next_warning(const struct cr_user_context *context, json_t *warned,
                             char advice[CR_ADVICE_BYTES]);

#endif
