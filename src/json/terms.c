/* SPDX-License-Identifier: Apache-2.0 */
#include "json/terms.h"

#include "json/op.h"

json_t *cr_json_terms(const struct cr_tx *tx)
{
    json_t *fuel = tx->has_trace ? json_array() : NULL;
    struct cr_op op;
    for (size_t position = 0; fuel && cr_tx_op_next(tx, &position, &op);)
        json_array_append_new(fuel, cr_json_number(op.fuel));
    return json_pack("{s:o, s:o, s:o*}", "client_id",
                     cr_json_hex(tx->client_id, sizeof tx->client_id), "valid_until_commit",
                     cr_json_number(tx->valid_until_commit), "fuel", fuel);
}
