/* SPDX-License-Identifier: Apache-2.0 */
/* group_path.h: the nested groups through which an account acts (docs/spec/senders.md).
 *
 * A group needs no consent of its members. So a hostile member of a group can list the people of
 * the others in a group of its own, and would get their votes if a command guessed among paths.
 * Functions print a failure and return the exit code. */
#ifndef CR_CLI_TX_GROUP_PATH_H
#define CR_CLI_TX_GROUP_PATH_H

#include "cli/requests.h"
#include "ledger/governance/approvals.h"

/* The operations come from the first group. Each further one is a member of the one before it, and
 * the signer is a member of the last. Without groups they come from the signer. */
struct cr_group_path {
    uint32_t count;
    struct cr_hash groups[CR_EXECUTIONS_MAX];
    uint64_t proposal_ttl_max;
};

struct cr_group_paths {
    uint32_t count;
    bool may_have_more;
    struct cr_group_path list[8];
};

struct cr_group_search {
    const struct cr_hash *top, *account;
    const struct cr_hash *avoided; /* no path has this group; may be NULL */
    bool doubts_seat; /* a seat among the validators may be a gift, so look into the others, too */
};

/* Reads the value of --as: groups with commas between them. */
int cr_group_path_read(const char *word, struct cr_group_path *out);
/* Adds the paths from `top` down to a group of which `account` is a member, short ones first. */
int cr_group_paths_search(struct cr_urls *urls, const struct cr_group_search *query,
                          struct cr_group_paths *found);
/* Puts the one that was found before `path`. If there are several, the user is to choose; `above`
 * has the groups that --as must name before them. */
int cr_group_path_extend(struct cr_urls *urls, const struct cr_group_paths *found,
                         const struct cr_group_path *above, struct cr_group_path *path);
/* Fails if a withdrawal by this path would miss the signer's approval of the proposal `id`: that
 * still waits in a subgroup, or has come by another path. A proposal that is gone counts, too,
 * because its proposer can make it again with the same id. */
int cr_group_path_check_withdrawal(struct cr_urls *urls, const struct cr_group_path *path,
                                   const struct cr_hash *signer, const char *id);

bool cr_proposal_has_approval(const json_t *proposal, const struct cr_hash *account);

#endif
