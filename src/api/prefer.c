/* SPDX-License-Identifier: Apache-2.0 */
#include "api/prefer.h"

#include <string.h>
#include <strings.h>

enum { WORD_BYTES = 16 }; /* longer words are neither a name nor a number that matters */

static const char *skip_blanks(const char *at)
{
    return at + strspn(at, " \t");
}

/* A token or a quoted string; what does not fit into `out` is cut off. */
static const char *read_word(const char *at, char out[WORD_BYTES])
{
    const bool quoted = *at == '"';
    size_t count = 0;
    if (quoted) at++;
    for (; *at != 0; at++) {
        if (quoted && *at == '"') break;
        if (!quoted && strchr(" \t,;=\"", *at) != NULL) break;
        if (quoted && *at == '\\' && at[1] != 0) at++;
        if (count + 1 < WORD_BYTES) out[count++] = *at;
    }
    out[count] = 0;
    return quoted && *at == '"' ? at + 1 : at;
}

/* Skips to the comma after a preference and its parameters, ignoring commas in quoted strings. */
static const char *skip_rest(const char *at)
{
    char ignored[WORD_BYTES];
    while (*at != 0 && *at != ',')
        at = *at == '"' ? read_word(at, ignored) : at + 1;
    return at;
}

static uint32_t seconds_of(const char *word)
{
    uint32_t seconds = 0;
    if (word[0] == 0 || word[strspn(word, "0123456789")] != 0) return 0;
    for (; *word != 0; word++)
        seconds = seconds > 100000 ? seconds : seconds * 10 + (uint32_t)(*word - '0');
    return seconds;
}

static bool find(const char *value, const char *wanted, char word[WORD_BYTES])
{
    const char *at = value;
    while (*at != 0) {
        char name[WORD_BYTES];
        word[0] = 0;
        at = skip_blanks(read_word(skip_blanks(at), name));
        if (*at == '=') at = read_word(skip_blanks(at + 1), word);
        if (strcasecmp(name, wanted) == 0) return true;
        at = skip_rest(at);
        if (*at == ',') at++;
    }
    return false;
}

bool cr_prefer_find_wait(const char *value, uint32_t *seconds)
{
    char word[WORD_BYTES];
    if (!find(value, "wait", word)) return false;
    *seconds = seconds_of(word);
    return true;
}

bool cr_prefer_has(const char *value, const char *name)
{
    char word[WORD_BYTES];
    return find(value, name, word);
}
