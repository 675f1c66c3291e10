/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/contracts/contract_entry.h"

bool cr_contract_read(struct cr_reader *body, struct cr_contract *out)
{
    *out = (struct cr_contract){.code = cr_read_hash(body)};
    out->code_bytes = (uint32_t)cr_read_le(body, 4);
    out->upgraded_at = cr_read_le(body, 8);
    out->owner = cr_read_hash(body);
    out->notice_ms = cr_read_le(body, 8);
    out->is_frozen = cr_read_le(body, 1) != 0;
    out->due_ms = cr_read_le(body, 8);
    if (out->due_ms > 0) {
        out->announced.code = cr_read_hash(body);
        out->announced.owner = cr_read_hash(body);
        out->announced.notice_ms = cr_read_le(body, 8);
        out->announced.freezes = cr_read_le(body, 1) != 0;
        out->announced.input = cr_read_hash(body);
    }
    return cr_reader_end(body) == CR_OK && out->code_bytes <= CR_MODULE_BYTES_MAX;
}
