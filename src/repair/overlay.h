/* SPDX-License-Identifier: Apache-2.0 */
/* overlay.h: a temporary disk that shows files of other disks without copying or changing them.
 *
 * Only pages that are written take room: in memory up to a limit, and beyond it in a scratch file
 * without a name. Nothing outlives the process. Any thread may use the table of calls. It has no
 * `create_like`, and cannot rename or remove folders. */
#ifndef CR_REPAIR_OVERLAY_H
#define CR_REPAIR_OVERLAY_H

#include "store/files.h"

struct cr_overlay;

/* The scratch file is made on `disk` when it is needed, and has the name `scratch` for a moment.
 * NULL: out of memory. */
struct cr_overlay *cr_overlay_new(size_t memory_bytes, const struct cr_files *disk,
                                  const char *scratch);
void cr_overlay_free(struct cr_overlay *o); /* NULL is allowed */
const struct cr_files *cr_overlay_files(const struct cr_overlay *o);
/* Shows the file `source` of the borrowed `disk` at `path`, in place of what is there. No other
 * thread may use the overlay meanwhile. Pages that the disk cannot read are zeros.
 * False: errno says why. */
CR_MUST_CHECK bool cr_overlay_show(struct cr_overlay *o, const char *path,
                                   const struct cr_files *disk, const char *source);

#endif
