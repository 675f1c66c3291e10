/* SPDX-License-Identifier: Apache-2.0 */
/* staking.h: the rules that decide who votes, and what it costs and earns (docs/spec/economy.md).
 *
 *   INVITATION 36   name: the id of a validator that may join; the name that it must have
 *
 * Pure. */
#ifndef CR_LEDGER_STAKING_STAKING_H
#define CR_LEDGER_STAKING_STAKING_H

#include "ledger/context.h"

/* member_rules.c */
cr_rule cr_rule_validator, cr_rule_join, cr_rule_unjail, cr_rule_pardon, cr_rule_ready;
/* money_rules.c */
cr_rule cr_rule_bond, cr_rule_unbond, cr_rule_withdraw, cr_rule_claim, cr_rule_commission;
/* evidence_rule.c */
cr_rule cr_rule_evidence;

#endif
