/* SPDX-License-Identifier: Apache-2.0 */
/* groups.h: accounts that have a rule instead of a key (docs/spec/groups.md).
 *
 *   GROUP 18   name: the id of the group
 *     threshold u64 | count u16 | count x {account[32] | weight u32}, ascending by account
 *
 * A group also has an ACCOUNT entry, with the algorithm 0. The built-in group `validators` has no
 * GROUP entry: its rule follows the running epoch. Pure. */
#ifndef CR_LEDGER_GOVERNANCE_GROUPS_H
#define CR_LEDGER_GOVERNANCE_GROUPS_H

#include "ledger/context.h"
#include "wire/op_form.h"

struct cr_member {
    struct cr_hash account;
    uint64_t weight;
};

struct cr_group {
    uint64_t threshold;
    uint32_t count;
    struct cr_member members[CR_VALIDATORS_MAX];
};

/* The id of the group whose first rule is that of this GROUP operation with a salt. */
struct cr_hash cr_groups_id(const struct cr_op *op);
/* Whether the members of a GROUP operation ascend and have weights that can reach its threshold. */
bool cr_groups_is_rule(const struct cr_op *op);
/* The GROUP operation that would create a group of the genesis; its views point to `group`. */
struct cr_op cr_groups_op_of(const struct cr_genesis_group *group);

/* Needs only the `genesis`, `state` and `epoch` of the context. False: it is not a group. */
bool cr_groups_find(const struct cr_context *context, const struct cr_hash *id,
                    struct cr_group *out);
/* 0: not a member. */
uint64_t cr_group_weight(const struct cr_group *group, const struct cr_hash *account);
/* Members of a member are not members. False also if `group` is not a group. */
bool cr_groups_has_member(const struct cr_context *context, const struct cr_hash *group,
                          const struct cr_hash *account);

/* Creates the account of `validators` and the groups of the genesis, unless they exist. Call it
 * before the first commit of protocol 2. */
void cr_groups_begin(const struct cr_context *context);
cr_rule cr_rule_group;

#endif
