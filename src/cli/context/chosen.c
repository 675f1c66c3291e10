/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/context/chosen.h"

#include <stdlib.h>

#include "cli/cli.h"

static bool ignores_home;
static int loaded = -1; /* the exit code of the attempt to load the context */

const char *cr_cli_context_word(void)
{
    static char current[CR_OWN_NAME_BYTES_MAX + 1];
    const char *home = getenv("CRETO_NODE_HOME");
    if (cr_options_last("context") != NULL) return cr_options_last("context");
    if (cr_options_last("api") != NULL) return NULL;
    if (cr_options_last("home") != NULL && !ignores_home) return NULL;
    if (cr_context_of_environment() != NULL) return cr_context_of_environment();
    if (getenv("CRETO_API") != NULL || (home != NULL && home[0] != 0)) return NULL;
    return cr_context_current(current) ? current : NULL;
}

void cr_cli_context_ignore_home(void)
{
    if (cr_cli_context_word() == NULL) loaded = -1;
    ignores_home = true;
}

int cr_cli_context_open(const char *word, struct cr_user_context *out)
{
    char why[CR_WHY_BYTES];
    /* Not the code for "not found", which a script would take for an absent record. */
    if (cr_context_open(word, out, why) != CR_OK) return cr_cli_fail(CR_EXIT_USAGE, "%s", why);
    return CR_EXIT_OK;
}

int cr_cli_context_named(const struct cr_words *words, const char **word,
                         struct cr_user_context *out)
{
    *word = words->count > 0 ? words->list[0] : cr_cli_context_word();
    if (*word == NULL) return cr_cli_fail(CR_EXIT_USAGE, CR_NO_CONTEXT_TEXT);
    return cr_cli_context_open(*word, out);
}

const struct cr_user_context *cr_cli_context(int *code)
{
    static struct cr_user_context context;
    if (loaded < 0) {
        const char *word = cr_cli_context_word();
        loaded = word != NULL ? cr_cli_context_open(word, &context) : CR_EXIT_OK;
    }
    *code = loaded;
    return loaded == CR_EXIT_OK && context.network != NULL ? &context : NULL;
}

static json_t *own_names(int *code)
{
    const struct cr_user_context *context = cr_cli_context(code);
    return context != NULL ? json_object_get(context->local, "names") : NULL;
}

bool cr_cli_find_own_name(const char *word, struct cr_hash *out, int *code)
{
    if (!cr_context_name_ok(word)) return false;
    const json_t *id = json_object_get(own_names(code), word);
    return *code != CR_EXIT_OK || cr_json_read_hex(id, out->bytes, CR_HASH_BYTES);
}

const char *cr_cli_own_name_of(const char *id)
{
    json_t *names = own_names(&(int){0}), *value;
    struct cr_hash wanted, named;
    const char *name;
    if (cr_hex_decode(id, strlen(id), wanted.bytes, CR_HASH_BYTES) != CR_OK) return NULL;
    json_object_foreach(names, name, value)
    {
        if (cr_json_read_hex(value, named.bytes, CR_HASH_BYTES) && cr_hash_equal(&named, &wanted))
            return name;
    }
    return NULL;
}
