/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "cli/contract/bindings.h"
#include "cli/contract/sections.h"

static void use_interface(FILE *out, const json_t *interface, const char *input, size_t count)
{
    char why[CR_JSON_WHY_BYTES];
    cr_interface_print_changes(out, interface, interface);
    CR_ASSERT(ftell(out) == 0);
    cr_interface_print(out, interface);
    (void)cr_interface_allows(interface, "echo", input, count, why);
    if (!cr_bindings_are_possible(interface, why)) return;
    cr_bindings_python(out, interface);
    cr_bindings_typescript(out, interface);
}

/* The bytes are a module, or an interface in one line and then an input. An interface does not
 * differ from itself, and nothing that is printed for it controls a terminal. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    json_decref(cr_module_stamp(bytes, bytes_count));
    json_decref(cr_module_parts(bytes, bytes_count));

    char why[CR_JSON_WHY_BYTES], *printed = NULL;
    const char *text = (const char *)bytes;
    size_t line = 0, count;
    while (line < bytes_count && text[line] != '\n')
        line++;
    if (line == 0) return 0;
    FILE *out = open_memstream(&printed, &count);
    CR_ASSERT(out != NULL);
    json_t *interface = cr_interface_parse(text, line, why);
    if (interface != NULL)
        use_interface(out, interface, text + line, bytes_count - line);
    else
        fputs(why, out);
    CR_ASSERT(fclose(out) == 0);
    for (size_t at = 0, step; at < count; at += step) {
        step = printed[at] == '\n' ? 1 : cr_text_visible(printed + at);
        CR_ASSERT(step > 0);
    }
    json_decref(interface);
    free(printed);
    return 0;
}
