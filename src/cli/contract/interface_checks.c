/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/contract/interface_checks.h"

#include "cli/contract/interface_find.h"
#include "cli/contract/sections.h"

int cr_interface_check_module(const char *path, const uint8_t *bytes, size_t count,
                              const json_t *exports)
{
    json_t *interface, *function;
    const char *name;
    json_t *stamp = cr_module_stamp(bytes, count);
    const int code = cr_interface_beside(path, stamp, &interface);
    json_decref(stamp);
    if (interface == NULL) return code;
    json_t *unmatched = json_object_get(interface, "functions");
    for (size_t i = 0; i < json_array_size(exports); i++) {
        name = json_string_value(json_array_get(exports, i));
        if (json_object_del(unmatched, name) != 0)
            (void)cr_cli_fail(code, "%s exports %s; add it to the interface", path, name);
    }
    json_object_foreach(unmatched, name, function)
    {
        (void)cr_cli_fail(code, "%s does not export %s; remove it from the interface", path, name);
    }
    json_decref(interface);
    return code;
}

int cr_interface_check_call(struct cr_urls *urls, const json_t *op)
{
    static char input[CR_CALL_BYTES_MAX];
    char why[CR_JSON_WHY_BYTES];
    size_t count;
    json_t *interface;
    const int code = cr_interface_of_code(urls, cr_client_text(op, "code"), &interface);
    if (interface == NULL) return code;
    if (!cr_json_read_bytes(json_object_get(op, "input"), (uint8_t *)input, sizeof input, &count))
        count = 0;
    const bool fits =
        cr_interface_allows(interface, cr_client_text(op, "function"), input, count, why);
    json_decref(interface);
    if (fits) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_USAGE,
                       "%s; nothing was signed. 'creto contract show' prints the interface, and "
                       "--unchecked ignores it",
                       why);
}

int cr_interface_check_upgrade(struct cr_urls *urls, const char *code_hash, const char *path,
                               const json_t *stamp)
{
    json_t *before, *after;
    int code = cr_interface_of_code(urls, code_hash, &before);
    if (before == NULL) return code;
    code = cr_interface_fetch(urls, cr_client_text(stamp, "interface"), &after);
    if (code == CR_EXIT_OK && after == NULL) {
        code = cr_interface_beside(path, stamp, &after);
        (void)cr_cli_fail(code, "%s has no published interface%s; see 'creto contract publish'",
                          path, after == NULL ? ", so it is not known what goes away" : "");
    }
    if (after != NULL) cr_interface_print_changes(stderr, before, after);
    json_decref(before);
    json_decref(after);
    return code;
}
