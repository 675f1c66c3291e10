/* SPDX-License-Identifier: Apache-2.0 */
/* contents.h: checks what a node shows of a transaction or a proposal against its id. */
#ifndef CR_CLIENT_CONTENTS_H
#define CR_CLIENT_CONTENTS_H

#include "json/tx.h"

/* Of an answer to /v1/transactions/ID/contents. False: it has no transaction with its "id". */
CR_MUST_CHECK bool cr_contents_read(const json_t *answer, uint8_t bytes[CR_TX_BYTES_MAX],
                                    struct cr_tx *out);
/* Whether such an answer shows that transaction and its sender, and no other. */
bool cr_contents_are_true(const json_t *answer);
/* A member approves the id of a proposal. So this replaces its group, mode and operations by those
 * of its bytes. False: these have another id. */
CR_MUST_CHECK bool cr_contents_restore_proposal(json_t *proposal);

#endif
