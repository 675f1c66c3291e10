/* SPDX-License-Identifier: Apache-2.0 */
#include "gateway/shared.h"

#include <string.h>

_Static_assert(CR_SHARED_WRITES_MAX <= CR_STATE_VALUE_BYTES_MAX / CR_TX_CLIENT_ID_BYTES,
               "the manifest is one value");

const uint8_t cr_shared_client_id[CR_TX_CLIENT_ID_BYTES] = "creto/gateway/1";

void cr_shared_add_manifest(struct cr_tx_builder *builder, const struct cr_hash *account,
                            const uint8_t *names)
{
    char key[sizeof CR_MANIFEST_PREFIX + 2 * sizeof account->bytes] = CR_MANIFEST_PREFIX;
    cr_hex_encode(account->bytes, CR_HASH_BYTES, key + strlen(CR_MANIFEST_PREFIX));
    cr_tx_add(builder, &(struct cr_op){.type = CR_OP_PUT,
                                       .key = (const uint8_t *)key,
                                       .key_bytes = sizeof key - 1,
                                       .value = names,
                                       .value_bytes = builder->ops_count * CR_TX_CLIENT_ID_BYTES});
}

const uint8_t *cr_shared_find_names(const struct cr_tx *tx)
{
    const uint32_t writes = tx->ops_count - 1;
    struct cr_op op = {0};
    size_t position = 0;
    if (memcmp(tx->client_id, cr_shared_client_id, sizeof tx->client_id) != 0) return NULL;
    if (tx->flags != CR_TX_INDEPENDENT || writes == 0 || writes > CR_SHARED_WRITES_MAX) return NULL;
    for (uint32_t i = 0; i < tx->ops_count; i++)
        if (!cr_tx_op_next(tx, &position, &op) || !cr_shared_takes(&op)) return NULL;
    return op.value_bytes == writes * CR_TX_CLIENT_ID_BYTES ? op.value : NULL;
}

struct cr_hash cr_shared_request_of(const struct cr_hash *account, const struct cr_op *write)
{
    uint8_t bytes[CR_SHARED_FRAME_BYTES + CR_STATE_KEY_BYTES_MAX + CR_STATE_VALUE_BYTES_MAX];
    struct cr_tx_builder builder;
    struct cr_hash request;
    CR_ASSERT(cr_shared_takes(write));
    cr_tx_begin(&builder, bytes, sizeof bytes, &(struct cr_tx){.account = *account});
    cr_tx_add(&builder, write);
    CR_ASSERT(cr_tx_end(&builder, &request) == CR_OK);
    return request;
}

uint64_t cr_shared_record_of(const struct cr_op *write)
{
    const struct cr_hash hash = cr_hash_of(write->key, write->key_bytes);
    return cr_load_le(hash.bytes, 8);
}

int cr_shared_compare_records(const void *a, const void *b)
{
    const uint64_t left = *(const uint64_t *)a, right = *(const uint64_t *)b;
    return (left > right) - (left < right);
}
