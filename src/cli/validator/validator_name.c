/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/validator/validator_name.h"

#include <string.h>

#include "cli/shell.h"

/* Only validators without stake can repeat a name. */
json_t *cr_cli_find_validator(const json_t *answer, const char *name, int *code)
{
    const json_t *list = json_object_get(answer, "validators");
    json_t *found = NULL;
    uint32_t count = 0;
    for (size_t i = 0; i < json_array_size(list); i++) {
        json_t *item = json_array_get(list, i);
        if (strcmp(cr_client_text(item, "validator"), name) == 0) return item;
        if (strlen(name) > CR_NAME_BYTES_MAX) continue; /* a node cannot redirect an id */
        if (strcmp(cr_client_text(item, "name"), name) != 0) continue;
        if (cr_client_number(item, "stake") > 0 || cr_client_number(item, "next_stake") > 0)
            return item;
        found = item;
        count++;
    }
    if (count == 1) return found;
    if (count == 0) {
        *code = cr_cli_fail(CR_EXIT_NOT_FOUND, "'%s' is not a validator; see: %s validator list",
                            name, cr_shell_program());
    } else {
        *code = cr_cli_fail(
            CR_EXIT_USAGE,
            "%u validators are called '%s'; name one by its id: %s validator list --json", count,
            name, cr_shell_program());
    }
    return NULL;
}

json_t *cr_cli_validator_op(const char *op, const char *name, struct cr_urls *urls, int *code)
{
    json_t *answer = NULL, *root = NULL;
    *code = cr_cli_get_json(urls, "/v1/validators", &answer);
    if (*code != CR_EXIT_OK) return NULL;
    const json_t *item = cr_cli_find_validator(answer, name, code);
    if (item != NULL)
        root = json_pack("{s:s, s:s}", "op", op, "validator", cr_client_text(item, "validator"));
    json_decref(answer);
    return root;
}
