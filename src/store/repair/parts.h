/* SPDX-License-Identifier: Apache-2.0 */
/* parts.h: which files of a data folder belong together. Files with other names are not the node's,
 * and are never moved. The folder of a part may be a mount point or a link. */
#ifndef CR_STORE_REPAIR_PARTS_H
#define CR_STORE_REPAIR_PARTS_H

#include "store/files.h"

enum cr_part {
    CR_PART_LOG,
    CR_PART_STATE,
    CR_PART_INDEX,
    CR_PART_HISTORY,
    CR_PART_CERTIFICATES,
    CR_PART_HALT,
    CR_PART_REST,
    CR_PARTS,
};

enum { CR_PART_NAME_BYTES = 128 }; /* of a file below the data folder: "log/00000007.seg" */

/* In a data folder: a repair has not moved all of its files yet. No node starts then. */
#define CR_REPAIRING "repairing"

/* In a data folder: the origins of the recovery manifests that were made from this data. */
#define CR_PROPOSED "proposed-recovery"

const char *cr_part_name(enum cr_part part);
/* Calls `each` with the name of each file below `data`. False: errno says why. */
CR_MUST_CHECK bool cr_part_list(const struct cr_files *io, const char *data, enum cr_part part,
                                cr_files_each *each, void *argument);
/* False only if it is certain that the part has no file. */
bool cr_part_exists(const char *data, enum cr_part part);
/* CR_PARTS: no node makes a file of this name. */
enum cr_part cr_part_of(const char *name);

#endif
