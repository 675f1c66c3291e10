/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/options.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "cli/cli.h"
#include "cli/shell.h"
#include "config/quantity.h"

enum { OPTIONS_MAX = 40, COLUMNS = 100 };

struct reading {
    const struct cr_command *command;
    const struct cr_option *list;
    size_t count;
    uint32_t words_least, words_most;
    struct cr_words *words;
    const char *last_word; /* of a CR_OPTION_WORD */
};

static struct {
    cr_options_visit *visit;
    void *context;
} visitor = {.visit = cr_options_print_help};

static bool is_called(const char *name, const char *text, size_t count)
{
    return name != NULL && strlen(name) == count && memcmp(name, text, count) == 0;
}

static const struct cr_option *find(const struct reading *r, const char *text, size_t count)
{
    for (size_t i = 0; i < r->count; i++) {
        const struct cr_option *option = &r->list[i];
        if (is_called(option->name, text, count) || is_called(option->alias, text, count))
            return option;
    }
    return NULL;
}

static const struct cr_option *find_letter(const struct reading *r, char letter)
{
    for (size_t i = 0; i < r->count; i++) {
        if (r->list[i].letter == letter) return &r->list[i];
    }
    return NULL;
}

static int unknown(const struct reading *r, const char *word)
{
    const char *nearest = NULL;
    uint32_t best = 3;
    if (word[1] != '-' && r->words_most > 0) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "unknown option '%s'; write -- before words that begin with a dash",
                           word);
    }
    for (size_t i = 0; i < r->count; i++) {
        const uint32_t distance = cr_text_distance(word + 2, r->list[i].name);
        if (distance >= best) continue;
        best = distance;
        nearest = r->list[i].name;
    }
    if (nearest != NULL) {
        return cr_cli_fail(CR_EXIT_USAGE, "unknown option '%s'; did you mean '--%s'?", word,
                           nearest);
    }
    return cr_cli_fail(CR_EXIT_USAGE, "unknown option '%s'; see: %s %s --help", word,
                       cr_shell_program(), r->command->name);
}

static int set_number(const struct cr_option *option, const char *value)
{
    char least[CR_QUANTITY_BYTES], most[CR_QUANTITY_BYTES];
    uint64_t number = 0;
    if (!cr_quantity_read(value, strlen(value), option->unit_us, &number)) {
        return cr_cli_fail(CR_EXIT_USAGE, "--%s: '%s' is not %s", option->name, value,
                           cr_quantity_form(option->unit_us));
    }
    if (number < option->least || number > option->most) {
        return cr_cli_fail(CR_EXIT_USAGE, "--%s: %s is out of range; it must be %s to %s",
                           option->name, value,
                           cr_quantity_text(option->least, option->unit_us, least),
                           cr_quantity_text(option->most, option->unit_us, most));
    }
    *option->out.number = number;
    return -1;
}

static int missing_value(const struct cr_option *option)
{
    return cr_cli_fail(CR_EXIT_USAGE, "--%s wants a value: %s", option->name, option->value);
}

static int set(struct reading *r, const struct cr_option *option, const char *value)
{
    switch (option->kind) {
    case CR_OPTION_SWITCH: *option->out.on = true; return -1;
    case CR_OPTION_TEXT:
        if (value[0] == 0)
            return missing_value(option); /* probably an unset variable of the shell */
        *option->out.text = value;
        return -1;
    case CR_OPTION_NUMBER: return set_number(option, value);
    case CR_OPTION_LIST: {
        struct cr_words *list = option->out.list;
        if (list->count == CR_WORDS_MAX) {
            return cr_cli_fail(CR_EXIT_USAGE, "--%s: more than %d of them", option->name,
                               CR_WORDS_MAX);
        }
        list->list[list->count++] = value;
        return -1;
    }
    case CR_OPTION_WORD:
        *option->out.on = true;
        r->last_word = value;
        return -1;
    }
    CR_UNREACHABLE();
}

/* Reads the option at word[*at] and sets *at to its last word. */
static int read_option(struct reading *r, int words, char **word, int *at)
{
    const char *text = word[*at];
    const bool is_long = text[1] == '-';
    const char *equals = is_long ? strchr(text, '=') : NULL;
    const struct cr_option *option = NULL;
    if (is_long) {
        const size_t count = equals ? (size_t)(equals - text) - 2 : strlen(text + 2);
        option = find(r, text + 2, count);
    } else if (text[2] == 0) {
        option = find_letter(r, text[1]);
    }
    if (option == NULL) return unknown(r, text);
    if (option->kind == CR_OPTION_SWITCH) {
        if (equals == NULL) return set(r, option, "");
        return cr_cli_fail(CR_EXIT_USAGE, "--%s takes no value", option->name);
    }
    if (equals != NULL) return set(r, option, equals + 1);
    if (*at + 1 == words) return missing_value(option);
    ++*at;
    return set(r, option, word[*at]);
}

static int read_word(const struct reading *r, const char *word)
{
    if (r->words == NULL || r->words->count == r->words_most) {
        return cr_cli_fail(CR_EXIT_USAGE, "unexpected argument '%s'; see: %s %s --help", word,
                           cr_shell_program(), r->command->name);
    }
    r->words->list[r->words->count++] = word;
    return -1;
}

static void count_words(struct reading *r)
{
    const char *words = r->command->words;
    for (const char *at = words; *at != 0; at++) {
        if (at != words && at[-1] != ' ') continue;
        r->words_most++;
        r->words_least += *at != '[';
    }
    if (strstr(words, "...") != NULL) r->words_most = CR_WORDS_MAX;
    CR_ASSERT(CR_IMPLIES(r->words_most > 0, r->words != NULL));
}

static int describe(const struct reading *r)
{
    struct cr_option shown[OPTIONS_MAX];
    size_t count = 0;
    CR_ASSERT(r->count <= OPTIONS_MAX);
    for (size_t i = 0; i < r->count; i++) {
        const struct cr_option *option = &r->list[i];
        if (option->kind != CR_OPTION_WORD && find(r, option->name, strlen(option->name)) == option)
            shown[count++] = *option;
    }
    visitor.visit(r->command, shown, count, visitor.context);
    return CR_EXIT_OK;
}

int cr_options_read(const struct cr_command *command, int words, char **word,
                    const struct cr_option *list, size_t count, struct cr_words *out)
{
    struct reading r = {.command = command, .list = list, .count = count, .words = out};
    bool only_words = false;
    int code = -1;
    count_words(&r);
    for (int i = 0; i < words && code < 0; i++) {
        const bool dash = !only_words && word[i][0] == '-' && word[i][1] != 0;
        if (dash && strcmp(word[i], "--") == 0)
            only_words = true;
        else if (dash && (strcmp(word[i], "--help") == 0 || strcmp(word[i], "-h") == 0))
            code = describe(&r);
        else
            code = dash ? read_option(&r, words, word, &i) : read_word(&r, word[i]);
    }
    if (code < 0 && r.last_word != NULL) code = read_word(&r, r.last_word);
    if (code >= 0 || (out == NULL ? 0 : out->count) >= r.words_least) return code;
    return cr_cli_fail(CR_EXIT_USAGE, "missing: %s; see: %s %s --help", command->words,
                       cr_shell_program(), command->name);
}

void cr_options_of(const struct cr_command *command, cr_options_visit *visit, void *context)
{
    char help[] = "--help", *word = help;
    visitor.visit = visit;
    visitor.context = context;
    CR_ASSERT(command->run(command, 1, &word) == CR_EXIT_OK);
    visitor.visit = cr_options_print_help;
    visitor.context = NULL;
}

/* ---- help ---- */

const char *cr_option_form(const struct cr_option *option, char out[CR_OPTION_FORM_BYTES])
{
    char letter[8] = "";
    if (option->letter != 0) (void)snprintf(letter, sizeof letter, "-%c, ", option->letter);
    (void)snprintf(out, CR_OPTION_FORM_BYTES, "%s--%s%s%s", letter, option->name,
                   option->value ? " " : "", option->value ? option->value : "");
    return out;
}

static void print_shared(const struct cr_option *list, size_t count)
{
    char form[CR_OPTION_FORM_BYTES];
    size_t column = 0;
    for (size_t i = 0; i < count; i++) {
        if (list[i].group == CR_OPTIONS_OWN) continue;
        const size_t width = 2 + strlen(cr_option_form(&list[i], form));
        if (column == 0) printf("\nshared options, explained by 'creto help options':");
        if (column == 0 || column + width > COLUMNS) {
            putchar('\n');
            column = 0;
        }
        printf("  %s", form);
        column += width;
    }
    if (column > 0) putchar('\n');
}

void cr_options_print_help(const struct cr_command *command, const struct cr_option *list,
                           size_t count, void *context)
{
    char form[CR_OPTION_FORM_BYTES];
    const char *heading = "\noptions:\n";
    (void)context;
    printf("usage: creto %s%s%s%s\n\n%s.\n", command->name, command->words[0] != 0 ? " " : "",
           command->words, count > 0 ? " [options]" : "", command->meaning);
    for (size_t i = 0; i < count; i++) {
        if (list[i].group != CR_OPTIONS_OWN) continue;
        printf("%s  %-24s  %s\n", heading, cr_option_form(&list[i], form), list[i].meaning);
        heading = "";
    }
    print_shared(list, count);
    printf("\nexample:\n%s", command->example);
}
