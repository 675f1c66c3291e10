/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/account_word.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "cli/context/chosen.h"
#include "ledger/governance/groups.h"
#include "json/group.h"
#include "json/members.h"

static int read_group(const char *path, json_t *json, struct cr_genesis_group *out)
{
    char why[CR_JSON_WHY_BYTES];
    json_t *named = json_incref(json_object_get(json, "id"));
    int code;
    json_object_del(json, "id"); /* it follows from the rest */
    if (cr_group_json_read(json, out, why)) {
        const struct cr_op op = cr_groups_op_of(out);
        const struct cr_hash id = cr_groups_id(&op);
        code = cr_cli_check_named_id(path, named, &id);
    } else {
        code = cr_cli_fail(CR_EXIT_USAGE, "%s: %s; expected the output of 'creto group id --json'",
                           path, why);
    }
    json_decref(named);
    return code;
}

int cr_cli_group_load(const char *path, struct cr_genesis_group *out)
{
    int code;
    json_t *json = cr_cli_load_json(path, &code);
    if (json != NULL) code = read_group(path, json, out);
    json_decref(json);
    return code;
}

static int account_of_group(const char *path, json_t *json, struct cr_hash *out)
{
    struct cr_genesis_group group = {0};
    const int code = read_group(path, json, &group);
    const struct cr_op op = cr_groups_op_of(&group);
    if (code == CR_EXIT_OK) *out = cr_groups_id(&op);
    return code;
}

static int account_of_key(const char *path, struct cr_hash *out)
{
    struct cr_public_key key;
    const int code = cr_cli_public_key_load(path, &key);
    if (code == CR_EXIT_OK) *out = cr_public_key_account(&key);
    return code;
}

/* What `creto group new --json` has printed. */
static bool names_new_group(const json_t *json, struct cr_hash *out)
{
    return json_object_get(json, "client_id") != NULL && json_object_get(json, "account") == NULL &&
           cr_json_read_hex(json_object_get(json, "group"), out->bytes, CR_HASH_BYTES);
}

static bool names_contract(const json_t *json, struct cr_hash *out)
{
    return cr_json_read_hex(json_object_get(json, "contract"), out->bytes, CR_HASH_BYTES);
}

int cr_cli_account_of(const char *word, struct cr_hash *out)
{
    bool is_key;
    int code = CR_EXIT_OK;
    if (cr_hex_decode(word, strlen(word), out->bytes, CR_HASH_BYTES) == CR_OK) return code;
    if (strcmp(word, CR_VALIDATORS_GROUP_NAME) == 0) {
        *out = cr_validators_group();
        return code;
    }
    if (cr_cli_find_own_name(word, out, &code)) return code;
    if (access(word, F_OK) != 0 && errno == ENOENT) {
        return cr_cli_fail(
            CR_EXIT_NOT_FOUND,
            "%s: no such file; name an account by its id of 64 hexadecimal digits, a key file, a "
            "group file, or '%s'; 'creto context show' lists your own names",
            word, CR_VALIDATORS_GROUP_NAME);
    }
    json_t *json = cr_cli_json_or_key(word, &is_key, &code);
    if (json_object_get(json, "threshold") != NULL)
        code = account_of_group(word, json, out);
    else if (is_key || (json != NULL && !names_new_group(json, out) && !names_contract(json, out)))
        code = account_of_key(word, out);
    json_decref(json);
    return code;
}

int cr_cli_account_hex(const char *word, char out[2 * CR_HASH_BYTES + 1])
{
    struct cr_hash id = {{0}};
    const int code = cr_cli_account_of(word, &id);
    cr_hex_encode(id.bytes, CR_HASH_BYTES, out);
    return code;
}

bool cr_cli_find_account(const char *word, struct cr_hash *out)
{
    return cr_cli_account_of(word, out) == CR_EXIT_OK;
}
