/* SPDX-License-Identifier: Apache-2.0 */
/* run_name.h: the names of the files in a folder of rows. */
#ifndef CR_STORE_ROWS_RUN_NAME_H
#define CR_STORE_ROWS_RUN_NAME_H

#include "base/base.h"

enum { CR_RUN_NAME_BYTES = 32 };
/* Runs that are being written: of new rows, and by a merge. */
#define CR_RUN_NEW     "new"
#define CR_RUN_MERGING "merging"

void cr_run_name(uint32_t from, uint32_t to, char name[CR_RUN_NAME_BYTES]);
bool cr_run_parse_name(const char *name, uint32_t *from, uint32_t *to);

#endif
