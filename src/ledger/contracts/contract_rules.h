/* SPDX-License-Identifier: Apache-2.0 */
/* contract_rules.h: CODE, DEPLOY, CALL and UPGRADE (docs/spec/contracts.md#operations). Pure. */
#ifndef CR_LEDGER_CONTRACTS_CONTRACT_RULES_H
#define CR_LEDGER_CONTRACTS_CONTRACT_RULES_H

#include "ledger/context.h"

cr_rule cr_rule_code, cr_rule_deploy, cr_rule_call, cr_rule_upgrade;

/* Whether an operation of governance or staking gives a role or a thing to a contract. A contract
 * can send no such operation, so it could never use or return that. */
bool cr_contracts_are_named(const struct cr_context *context, const struct cr_op *op);

#endif
