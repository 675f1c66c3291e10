/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/table/names.h"

#include <locale.h>
#include <stdlib.h>
#include <strings.h>
#include <wchar.h>

enum { FOLDED_LETTERS_MAX = 128 };

uint32_t cr_column_names_take(struct cr_column_names *names, const struct cr_csv *csv)
{
    uint32_t named = 0;
    names->count = csv->cells_count;
    names->text_bytes = 0;
    for (uint32_t i = 0; i < names->count; i++) {
        const char *text = csv->cells[i].text + strspn(csv->cells[i].text, " \t\n");
        size_t count = strlen(text);
        while (count > 0 && strchr(" \t\n", text[count - 1]) != NULL)
            count--;
        names->list[i] = memcpy(names->text + names->text_bytes, text, count);
        names->list[i][count] = 0;
        names->text_bytes += count + 1;
        named += count > 0;
    }
    return named;
}

void cr_column_names_invent(struct cr_column_names *names, uint32_t column)
{
    char *name = names->text + names->text_bytes;
    const size_t room = sizeof names->text - names->text_bytes;
    CR_ASSERT(column <= names->count && column < CR_CSV_COLUMNS_MAX);
    const char *old = column < names->count ? names->list[column] : "";
    size_t stem = strlen(old);
    unsigned number = 2;
    CR_ASSERT(stem + 32 <= room);
    if (stem > 0)
        memcpy(name, old, stem + 1);
    else
        stem = (size_t)snprintf(name, room, "column%u", column + 1);
    while (cr_column_find(names, name) != CR_NO_COLUMN)
        (void)snprintf(name + stem, room - stem, "_%u", number++);
    names->list[column] = name;
    names->text_bytes += strlen(name) + 1;
    names->count = cr_max32(names->count, column + 1);
}

uint32_t cr_column_find(const struct cr_column_names *names, const char *name)
{
    for (uint32_t i = 0; i < names->count && name[0] != 0; i++)
        if (strcmp(names->list[i], name) == 0) return i;
    return CR_NO_COLUMN;
}

uint32_t cr_column_find_alike(const struct cr_column_names *names, const char *name)
{
    uint32_t found = cr_column_find(names, name);
    if (found != CR_NO_COLUMN || name[0] == 0) return found;
    for (uint32_t i = 0; i < names->count; i++) {
        if (!cr_names_are_alike(names->list[i], name)) continue;
        if (found != CR_NO_COLUMN) return CR_NO_COLUMN;
        found = i;
    }
    return found;
}

/* The user's own locale has no say, so a script does the same everywhere. */
bool cr_names_are_alike(const char *a, const char *b)
{
    static locale_t unicode;
    wchar_t wide_a[FOLDED_LETTERS_MAX], wide_b[FOLDED_LETTERS_MAX];
    if (strcasecmp(a, b) == 0) return true;
    if (unicode == NULL) unicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", NULL);
    if (unicode == NULL) return false;
    locale_t before = uselocale(unicode);
    const bool are_alike = mbstowcs(wide_a, a, FOLDED_LETTERS_MAX) < FOLDED_LETTERS_MAX &&
                           mbstowcs(wide_b, b, FOLDED_LETTERS_MAX) < FOLDED_LETTERS_MAX &&
                           wcscasecmp(wide_a, wide_b) == 0;
    (void)uselocale(before);
    return are_alike;
}
