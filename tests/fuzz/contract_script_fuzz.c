/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include <string.h>

#include "cli/contract/script.h"

static bool lookup(void *context, struct cr_script_word name, char out[CR_SCRIPT_VARIABLE_BYTES],
                   char why[CR_JSON_WHY_BYTES])
{
    (void)context;
    memset(out, 'a', CR_SCRIPT_VARIABLE_BYTES - 1);
    out[CR_SCRIPT_VARIABLE_BYTES - 1] = 0;
    return cr_script_is_name(name) || cr_json_refuse(why, "unknown name");
}

static void check_word(const struct cr_script *script, struct cr_script_word word)
{
    static struct cr_script_value value;
    char why[CR_JSON_WHY_BYTES] = "";
    if (word.text == NULL) return;
    CR_ASSERT(word.text >= script->text && word.text + word.count <= script->text + script->at);
    CR_ASSERT(memchr(word.text, '\n', word.count) == NULL);
    const bool is_value = cr_script_expand(word, lookup, NULL, &value, why);
    CR_ASSERT(is_value ? value.count <= CR_CALL_BYTES_MAX : why[0] != 0);
}

/* Each word lies within one line that has been read, and gives a value or a reason. Reading stops
 * only at the end or with a reason. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    struct cr_script script = {.text = (const char *)bytes, .count = bytes_count};
    struct cr_statement statement;
    while (cr_script_next(&script, &statement)) {
        CR_ASSERT(script.why[0] == 0 && statement.words_count > 0);
        check_word(&script, statement.head);
        check_word(&script, statement.sender);
        for (uint32_t i = 0; i < CR_STATEMENT_WORDS_MAX; i++) {
            CR_ASSERT((statement.words[i].text != NULL) == (i < statement.words_count));
            check_word(&script, statement.words[i]);
        }
        for (uint32_t i = 0; i < CR_SCRIPT_OPTIONS; i++)
            check_word(&script, statement.options[i]);
    }
    CR_ASSERT(script.at == bytes_count || script.why[0] != 0);
    return 0;
}
