/* SPDX-License-Identifier: Apache-2.0 */
/* opened.h: remembers the sealed rows that this user has saved in plain text, so that an import
 * recognises them under any key. A table of `list --csv` has no place for a mark. The file has only
 * fingerprints (docs/reference/table-edits.md). */
#ifndef CR_CLI_TABLE_OPENED_H
#define CR_CLI_TABLE_OPENED_H

#include "cli/table/rows.h"

/* A failure is only a warning, because a reader may have no folder to write into. */
void cr_opened_remember(struct cr_sheet *rows);
/* Sets `was_sealed` of the pending rows that are remembered. Prints a failure, and returns the exit
 * code. */
int cr_opened_recognise(struct cr_sheet *rows);

#endif
