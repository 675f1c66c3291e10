/* SPDX-License-Identifier: Apache-2.0 */
#include "client/follow_changes.h"

#include <string.h>

#include "client/answers.h"
#include "json/value.h"

_Static_assert((int)CR_CHANGE_KEY_BYTES_MAX == (int)CR_STATE_KEY_BYTES_MAX &&
                   (int)CR_CHANGE_VALUE_BYTES_MAX == (int)CR_STATE_VALUE_BYTES_MAX,
               "the header stands alone");

static bool read_change(const json_t *transaction, const json_t *op, struct cr_change *out)
{
    const char *name = cr_client_text(op, "op");
    const json_t *actor = json_object_get(op, "account") ? op : transaction; /* or a contract */
    out->is_delete = strcmp(name, "delete") == 0;
    out->value_count = 0;
    if (!out->is_delete && (strcmp(name, "put") != 0 ||
                            !cr_json_read_bytes(json_object_get(op, "value"), out->value,
                                                CR_CHANGE_VALUE_BYTES_MAX, &out->value_count)))
        return false;
    if (!cr_json_read_bytes(json_object_get(op, "key"), out->key, CR_CHANGE_KEY_BYTES_MAX,
                            &out->key_count))
        return false;
    out->key[out->key_count] = out->value[out->value_count] = 0;
    (void)snprintf(out->writer, sizeof out->writer, "%s", cr_client_text(actor, "account"));
    (void)snprintf(out->transaction, sizeof out->transaction, "%s",
                   cr_client_text(transaction, "id"));
    out->commit_index = cr_client_number(transaction, "commit_index");
    return true;
}

bool cr_changes_next(const json_t *events, const struct cr_record_key *prefix,
                     struct cr_change_cursor *at, struct cr_change *out)
{
    struct cr_change change;
    for (; at->event < json_array_size(events); at->event++, at->operation = 0) {
        const json_t *transaction = json_object_get(json_array_get(events, at->event), "data");
        const json_t *operations = json_object_get(transaction, "operations");
        while (at->operation < json_array_size(operations)) {
            if (read_change(transaction, json_array_get(operations, at->operation++), &change) &&
                change.key_count >= prefix->count &&
                memcmp(change.key, prefix->bytes, prefix->count) == 0) {
                *out = change;
                return true;
            }
        }
    }
    return false;
}
