/* SPDX-License-Identifier: Apache-2.0 */
#include "wire/applied.h"

enum { RESULT_OK = 0 }; /* docs/reference/results.md */

void cr_applied_begin(struct cr_applied *applied, const struct cr_tx *tx, const uint8_t *results)
{
    applied->account = &tx->account;
    applied->tx = tx;
    applied->results = results;
    applied->next = 0;
    applied->position = 0;
}

bool cr_applied_next(struct cr_applied *applied)
{
    while (cr_tx_op_next(applied->tx, &applied->position, &applied->op)) {
        CR_ASSERT(applied->next < applied->tx->ops_count);
        applied->number = applied->next++;
        if (applied->results == NULL || applied->results[applied->number] == RESULT_OK) return true;
    }
    return false;
}

bool cr_applied_seek(struct cr_applied *applied, uint32_t number)
{
    while (cr_applied_next(applied))
        if (applied->number >= number) return applied->number == number;
    return false;
}
