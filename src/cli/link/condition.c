/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/link/condition.h"

#include "cli/contract/lookup.h"
#include "cli/contract/send.h"
#include "config/quantity.h"

struct cr_linked cr_linked;

/* A quoted key follows "=", which begins no plain one. Sets *rest to what follows the key.
 * NULL: it is not UTF-8, or badly quoted. */
static json_t *read_key(const char *word, const char **rest)
{
    json_error_t end;
    *rest = strchrnul(word, '=');
    if (strncmp(word, "=\"", 2) != 0) return json_stringn(word, (size_t)(*rest - word));
    json_t *key = json_loads(word + 1, JSON_DECODE_ANY | JSON_DISABLE_EOF_CHECK, &end);
    if (key == NULL) return NULL;
    *rest = word + 1 + end.position;
    if (**rest == 0 || **rest == '=') return key;
    json_decref(key);
    return NULL;
}

/* A value that is not UTF-8 goes as its hash. NULL: the key cannot be read. */
static json_t *make_input(const char *word, uint64_t age_ms)
{
    const char *equals;
    json_t *input = json_pack("{s:o}", "key", read_key(word, &equals));
    if (input == NULL) return NULL;
    if (*equals == 0) {
        json_object_set_new(input, "absent", json_true());
    } else {
        json_t *value = json_string(equals + 1);
        const struct cr_hash hash = cr_hash_of(equals + 1, strlen(equals + 1));
        json_object_set_new(input, value ? "value" : "value_blake3",
                            value ? value : cr_json_id(&hash));
    }
    if (age_ms > 0) json_object_set_new(input, "age_ms", cr_json_number(age_ms));
    return input;
}

static int add_call(json_t *operations, const char *word, uint64_t age_ms)
{
    char link[CR_PATH_BYTES_MAX], id[CR_ID_TEXT_BYTES];
    const char *colon = strchr(word, ':');
    json_t *input = colon != NULL ? make_input(colon + 1, age_ms) : NULL;
    if (input == NULL) {
        return cr_cli_fail(CR_EXIT_USAGE, "--if-linked: write it like port.json:cargo/7=cleared, "
                                          "or 'port.json:=\"cargo/Nw==\"=cleared'");
    }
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
        code = add_call(operations, cr_linked.words.list[i], cr_linked.age_ms);
    return code;
}

json_t *cr_linked_former_operations(const json_t *operations)
{
    const char *word = cr_options_last("if-linked"), *age = cr_options_last("linked-age");
    uint64_t age_ms = 0;
    if (age != NULL) CR_ASSERT(cr_quantity_read(age, strlen(age), 1000, &age_ms));
    if (cr_linked.words.count <= 1 && age_ms == cr_linked.age_ms) return NULL;
    json_t *former = json_array();
    for (size_t i = 0, calls = 0; i < json_array_size(operations); i++) {
        json_t *op = json_array_get(operations, i);
        if (strcmp(cr_client_text(op, "op"), "call") != 0)
            json_array_append(former, op);
        else if (calls++ == 0)
            (void)add_call(former, word, age_ms); /* cr_linked_add_check has accepted it */
    }
    return former;
}
