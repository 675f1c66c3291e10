/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/contract/bindings.h"

#include <ctype.h>
#include <string.h>

#include "wire/op_form.h"

struct cr_spelling cr_bindings_spell(const char *label)
{
    struct cr_spelling out = {{0}, {0}};
    CR_ASSERT(cr_label_ok((const uint8_t *)label, strlen(label)));
    for (size_t i = 0, count = 0; label[i] != 0; i++) {
        const int letter = (uint8_t)label[i];
        const bool begins_word = i == 0 || out.snake[i - 1] == '_';
        out.snake[i] = (char)(isalnum(letter) ? letter : '_');
        if (isalnum(letter)) out.camel[count++] = (char)(begins_word ? (toupper)(letter) : letter);
    }
    return out;
}

/* Labels that are equal as `snake` are also equal as `camel`. */
static bool are_distinct(json_t *items, char why[CR_JSON_WHY_BYTES])
{
    const char *name;
    json_t *item, *seen = json_object();
    json_object_foreach(items, name, item)
    {
        const struct cr_spelling spelling = cr_bindings_spell(name);
        const char *other = json_string_value(json_object_get(seen, spelling.camel));
        if (other != NULL) {
            (void)cr_json_refuse(why, "%s and %s would get the same name", other, name);
            break;
        }
        json_object_set_new(seen, spelling.camel, json_string(name));
    }
    json_decref(seen);
    return name == NULL;
}

bool cr_bindings_are_possible(const json_t *interface, char why[CR_JSON_WHY_BYTES])
{
    return are_distinct(json_object_get(interface, "functions"), why) &&
           are_distinct(json_object_get(interface, "events"), why);
}
