/* SPDX-License-Identifier: Apache-2.0 */
#include "client/once.h"

#include <string.h>

#include "json/value.h"

enum { PATH_BYTES = 3 * CR_STATE_KEY_BYTES_MAX + 32 };

/* A narrow context and older nodes name no writer. It is the owner if the history ends with a
 * PUT. */
static bool is_put_by_owner(struct cr_client *client, const struct cr_record_key *key,
                            const json_t *record)
{
    char path[PATH_BYTES] = "/v1/history/";
    cr_record_key_add(key, path, sizeof path);
    struct cr_pages pages = {
        .client = client, .question = *CR_GET(path), .list = "versions", .limit = 1};
    const json_t *newest =
        cr_pages_next(&pages) == CR_FOUND ? json_array_get(pages.items, 0) : NULL;
    const bool is_put = json_object_get(newest, "transaction") &&
                        !json_object_get(newest, "given") &&
                        cr_client_number(newest, "version") == cr_client_number(record, "version");
    cr_read_free(&pages.page);
    return is_put;
}

enum cr_once_user cr_once_find_user(struct cr_client *client, const struct cr_record_key *key,
                                    const struct cr_hash *sender, struct cr_read *record)
{
    char path[PATH_BYTES] = "/v1/state/";
    struct cr_hash account;
    cr_record_key_add(key, path, sizeof path);
    const enum cr_found found = cr_read(client, CR_GET(path), record);
    if (found == CR_ABSENT && record->warning[0] == 0) return CR_ONCE_NOBODY;
    if (found == CR_ABSENT) memcpy(record->why, record->warning, sizeof record->why);
    if (found != CR_FOUND) return CR_ONCE_UNREAD;

    const json_t *writer = json_object_get(record->json, "writer");
    if (writer == NULL && is_put_by_owner(client, key, record->json))
        writer = json_object_get(record->json, "owner");
    if (!cr_json_read_hex(writer, account.bytes, CR_HASH_BYTES)) return CR_ONCE_UNNAMED;
    return cr_hash_equal(&account, sender) ? CR_ONCE_SENDER : CR_ONCE_OTHER;
}
