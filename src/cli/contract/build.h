/* SPDX-License-Identifier: Apache-2.0 */
/* build.h: builds the folder of a contract in a copy that has no results of earlier builds. So a
 * module that merely lies in the folder cannot pass for a build of its sources. */
#ifndef CR_CLI_CONTRACT_BUILD_H
#define CR_CLI_CONTRACT_BUILD_H

#include "base/base.h"

bool cr_is_module_name(const char *path);

/* Visits each module that `make` leaves at the top of the copy, in the order of their names. Both
 * functions print a failure and return the exit code. */
typedef int cr_built_visit(void *context, const char *path);
int cr_build_folder(const char *folder, cr_built_visit *visit, void *context);

#endif
