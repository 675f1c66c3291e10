/* SPDX-License-Identifier: Apache-2.0 */
/* background.h: a thread that runs one function for the main loop, once for each request. Between
 * begin and end, what that function uses belongs to the thread. */
#ifndef CR_NODE_PIPELINE_BACKGROUND_H
#define CR_NODE_PIPELINE_BACKGROUND_H

#include "base/base.h"

struct cr_background;

/* `wake_fd` is woken whenever `run` has returned. NULL: no memory, or no thread. */
struct cr_background *cr_background_start(const char *name, void (*run)(void *), void *context,
                                          int wake_fd);
void cr_background_stop(struct cr_background *background); /* ends a run first; NULL is allowed */
void cr_background_begin(struct cr_background *background);
/* False: it still runs, and the caller did not want to wait. */
bool cr_background_end(struct cr_background *background, bool waits);

#endif
