/* SPDX-License-Identifier: Apache-2.0 */
/* vetted.h: fetches receipts, proofs, certificates and modules (docs/spec/answers.md, Receipts).
 *
 * One node's copy is enough, but that node could deny that there is one, or send a true one of an
 * old state. So enough nodes must share a refusal. A state must be no older than the commit on
 * which the nodes agreed just before, and must have the effects digest on which they agree. */
#ifndef CR_CLIENT_VETTED_H
#define CR_CLIENT_VETTED_H

#include "client/ask.h"
#include "client/subject.h"

/* Whether there is anything to check beyond what cr_ask_nodes does. */
bool cr_vetted_is_needed(const struct cr_client *client, const struct cr_question *question,
                         const struct cr_subject *subject);
/* The question has no body. NULL: out of memory. */
struct cr_call *cr_vetted_fetch(struct cr_client *client, const struct cr_question *question,
                                struct cr_authors hung);
/* The nodes for which a finished part has waited in vain since then. A fetch does not ask them. */
struct cr_authors cr_vetted_find_hung(const struct cr_call *part, uint64_t since_us);

#endif
