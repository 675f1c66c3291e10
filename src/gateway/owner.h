/* SPDX-License-Identifier: Apache-2.0 */
/* owner.h: the row of a journal that names the account and the chain of all others, and its format
 * (docs/spec/files.md). These return NULL, or why they have failed. */
#ifndef CR_GATEWAY_OWNER_H
#define CR_GATEWAY_OWNER_H

#include "gateway/packs.h"

/* *out stays as it is if the journal has no owner yet. */
const char *cr_owner_read_account(struct cr_journal *journal, struct cr_hash *out);
/* Makes the journal that of this account and chain, unless it has others. */
const char *cr_owner_claim(struct cr_journal *journal, const struct cr_hash *account,
                           const struct cr_hash *genesis_id);
/* Gives the journal the format with packs, which older gateways refuse. A running one might
 * notice that too late, so this returns cr_journal_race while another process has the journal. */
const char *cr_owner_allow_packs(struct cr_packs *packs, const struct cr_hash *account);
/* Writes the row again, to see whether the journal can be written. */
void cr_owner_rewrite(struct cr_journal *journal);

#endif
