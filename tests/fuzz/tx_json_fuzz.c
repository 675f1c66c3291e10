/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include <string.h>

#include "json/tx.h"

/* Any JSON is refused with a reason, or becomes a transaction that decodes and is shown without
 * loss. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static uint8_t tx_bytes[CR_TX_BYTES_MAX], again[CR_TX_BYTES_MAX];
    char why[CR_JSON_WHY_BYTES] = "";
    struct cr_tx tx;
    json_t *json =
        json_loadb((const char *)bytes, bytes_count, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, NULL);
    if (!json) return 0;
    const size_t count = cr_tx_json_read(json, tx_bytes, why);
    if (count > 0) {
        CR_ASSERT(cr_tx_decode(tx_bytes, count, &tx) == CR_OK);
        json_t *shown = cr_tx_json(&tx);
        CR_ASSERT(cr_tx_json_read(shown, again, why) == count);
        CR_ASSERT(memcmp(again, tx_bytes, count) == 0);
        json_decref(shown);
    } else {
        CR_ASSERT(why[0] != 0);
    }
    json_decref(json);
    return 0;
}
