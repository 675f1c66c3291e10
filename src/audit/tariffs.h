/* SPDX-License-Identifier: Apache-2.0 */
/* tariffs.h: the fee settings that can be in force at a line of an export. New settings begin with
 * the next epoch, or are dropped, and an export proves neither. So this keeps all possibilities,
 * and each fee rules out those that it does not fit. Pure. */
#ifndef CR_AUDIT_TARIFFS_H
#define CR_AUDIT_TARIFFS_H

#include "ledger/staking/fees.h"

enum { CR_TARIFFS_MAX = 256 };

struct cr_tariffs {
    bool may_have_economy;
    bool is_unknown; /* there were too many possibilities */
    uint32_t count;
    struct cr_tariff_pair {
        struct cr_tariff running, next;
    } list[CR_TARIFFS_MAX];
};

void cr_tariffs_add(struct cr_tariffs *tariffs, struct cr_tariff running, struct cr_tariff next);
/* Any commit may begin an epoch. */
void cr_tariffs_begin_commit(struct cr_tariffs *tariffs);
/* For a SETTINGS operation that took effect. */
void cr_tariffs_change(struct cr_tariffs *tariffs, const struct cr_op *op);

#endif
