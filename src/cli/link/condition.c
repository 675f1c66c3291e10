/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/link/condition.h"

#include "cli/contract/lookup.h"
#include "cli/contract/send.h"

struct cr_linked cr_linked;

/* A value that is not UTF-8 goes as its hash. NULL: the key is not UTF-8. */
static json_t *make_input(const char *key)
{
    const char *equals = strchrnul(key, '=');
    json_t *input = json_pack("{s:s%}", "key", key, (size_t)(equals - key));
    if (*equals == 0) {
        json_object_set_new(input, "absent", json_true());
    } else {
        json_t *value = json_string(equals + 1);
        const struct cr_hash hash = cr_hash_of(equals + 1, strlen(equals + 1));
        json_object_set_new(input, value ? "value" : "value_blake3",
                            value ? value : cr_json_id(&hash));
    }
    if (cr_linked.age_ms > 0)
        json_object_set_new(input, "age_ms", cr_json_number(cr_linked.age_ms));
    return input;
}

static int add_call(json_t *operations, const char *word)
{
    char link[CR_PATH_BYTES_MAX], id[CR_ID_TEXT_BYTES];
    const char *colon = strchr(word, ':');
    json_t *input = colon != NULL ? make_input(colon + 1) : NULL;
    if (input == NULL)
        return cr_cli_fail(CR_EXIT_USAGE, "--if-linked: write it like port.json:cargo/7=cleared");
    (void)snprintf(link, sizeof link, "%.*s", (int)(colon - word), word);
    const int code = cr_cli_contract_id(link, id);
    json_t *op = json_pack("{s:s, s:s, s:s}", "op", "call", "contract", id, "function", "check");
    cr_cli_set_input(op, input);
    json_array_append_new(operations, op);
    json_decref(input);
    return code;
}

int cr_linked_add_check(json_t *operations)
{
    int code = CR_EXIT_OK;
    if (cr_linked.words.count == 0 && cr_linked.age_ms > 0)
        return cr_cli_fail(CR_EXIT_USAGE, "--linked-age needs --if-linked");
    for (uint32_t i = 0; i < cr_linked.words.count && code == CR_EXIT_OK; i++)
        code = add_call(operations, cr_linked.words.list[i]);
    return code;
}
