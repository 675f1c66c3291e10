/* SPDX-License-Identifier: Apache-2.0 */
/* lost_records.h: what a start does about damaged records of its log that no peer supplies
 * (docs/spec/lost-records.md). */
#ifndef CR_NODE_RECOVERY_LOST_RECORDS_H
#define CR_NODE_RECOVERY_LOST_RECORDS_H

#include "node/node_internal.h"

/* If this start has passed holes, it names them, and has the state saved soon: the log cannot make
 * it again. */
void cr_node_note_lost_records(struct cr_node *node);

#endif
