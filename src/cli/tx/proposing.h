/* SPDX-License-Identifier: Apache-2.0 */
/* proposing.h: turns the operations of a command into a proposal if they must come from a group
 * (docs/guides/accounts.md#groups). Functions with an int print a failure and return the exit
 * code. */
#ifndef CR_CLI_TX_PROPOSING_H
#define CR_CLI_TX_PROPOSING_H

#include "cli/tx/group_path.h"
#include "json/tx_file.h"

struct cr_path_query {
    struct cr_tx_file file;
    struct cr_hash signer;
    struct cr_group_path as; /* the groups that the user has named */
    struct cr_hash from;     /* the operations must come from it; zero: ask the network */
};

int cr_proposing_find_path(struct cr_urls *urls, const struct cr_path_query *query,
                           struct cr_group_path *out);
/* `builder` has the operations, in a transaction of the first group that was begun with
 * cr_proposing_fields. Afterwards it has the signer's transaction with `fields`, not ended. */
int cr_proposing_wrap(const struct cr_group_path *path, const struct cr_tx *fields,
                      struct cr_tx_builder *builder);
/* The fields for group number `step` of the path; behind the last one, `fields` themselves. */
struct cr_tx cr_proposing_fields(const struct cr_group_path *path, uint32_t step,
                                 const struct cr_tx *fields);

/* The proposal that a transaction proposes or approves with its first operation, as a node shows
 * it. If that was executed and has only approved another one, that one. Only "id" if no node can
 * say what became of it; with the "state" "gone" if it was withdrawn or has expired. NULL: there is
 * none. Prints nothing. */
json_t *cr_proposing_follow(const struct cr_tx *tx);
/* Of an executed proposal with independent operations, which may have failed, or with a trace: its
 * status as a transaction. Other proposals need none, and out->json is NULL. False: no node says
 * it. The caller releases *out.
 * With `trust`, a receipt must prove each execution. */
CR_MUST_CHECK bool cr_proposing_read_results(const json_t *proposal, const struct cr_trust *trust,
                                             struct cr_read *out);
/* Whether it is open although it has enough approvals, because it has met `over-fuel`. Then the
 * next approval executes it, also one of a member that has approved it before. */
bool cr_proposing_waits_for_fuel(const json_t *proposal);

#endif
