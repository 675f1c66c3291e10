/* SPDX-License-Identifier: Apache-2.0 */
/* prefer.h: reads the Prefer headers of a client (RFC 7240). */
#ifndef CR_API_PREFER_H
#define CR_API_PREFER_H

#include "base/base.h"

/* Looks for `wait` in the value of one header, such as `respond-async, Wait="10"; x=y`. False: it
 * is not there. A `wait` that is not a whole number counts as 0 seconds. */
bool cr_prefer_find_wait(const char *value, uint32_t *seconds);
bool cr_prefer_has(const char *value, const char *name);

#endif
