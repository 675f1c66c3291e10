/* SPDX-License-Identifier: Apache-2.0 */
/* key_copies.h: how commands destroy a secret key. */
#ifndef CR_REPAIR_KEY_COPIES_H
#define CR_REPAIR_KEY_COPIES_H

#include "base/base.h"

/* Overwrites the file, and leaves it empty. False: errno says why. */
CR_MUST_CHECK bool cr_cli_overwrite_key(const char *path);

#endif
