/* SPDX-License-Identifier: Apache-2.0 */
/* path.h: paths of at most CR_PATH_BYTES_MAX bytes, and what errors on files mean. */
#ifndef CR_CONFIG_PATH_H
#define CR_CONFIG_PATH_H

#include "config/config.h"

/* Copies a path. False: it is empty or does not fit. */
bool cr_path_copy(char *out, const char *path);
/* Writes FOLDER/NAME; `out` may be `folder`. False: it does not fit. */
bool cr_path_join(char *out, const char *folder, const char *name);
/* What an errno of a call on a file means. */
enum cr_err cr_path_error(int number);
/* A number that changes when one of these files is written or replaced. A path may be NULL or
 * empty. Only regular files count: a pipe cannot be read again. */
uint64_t cr_path_stamp(const char *const *paths, uint32_t count);

/* Decides when to read files again. Set both members to the stamp from before they were read. */
struct cr_renewal {
    uint64_t loaded, seen;
};
/* Call it about once a second. True: they have changed, and then rested since the last call, so a
 * certificate is unlikely to be read without its new key. */
bool cr_renewal_is_due(struct cr_renewal *renewal, uint64_t stamp);

#endif
