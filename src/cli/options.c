/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/options.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "cli/cli.h"
#include "cli/shell.h"
#include "config/quantity.h"

enum { OPTIONS_MAX = 40, COLUMNS = 100, REASON_BYTES = 160 };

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

/* What the user has typed, by the rows of the table. A process runs one command. */
static struct typed {
    const char *name;  /* NULL: not given */
    const char *value; /* the last one */
    bool is_repeated, is_reported_unused;
} typed[OPTIONS_MAX];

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

static int read_number(const struct cr_option *option, const char *value, uint64_t *out)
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
    *out = number;
    return -1;
}

static int missing_value(const struct cr_option *option)
{
    return cr_cli_fail(CR_EXIT_USAGE, "--%s wants a value: %s", option->name, option->value);
}

static int refuse_second_value(const struct cr_option *option)
{
    return cr_cli_fail(CR_EXIT_USAGE,
                       "--%s is given with different values, but this condition takes only one; "
                       "nothing was done",
                       option->name);
}

static int set_text(const struct cr_option *option, const char *value, bool is_repeated)
{
    if (value[0] == 0) return missing_value(option); /* probably an unset variable of the shell */
    if (is_repeated && option->repeat == CR_REPEAT_SAME && strcmp(*option->out.text, value) != 0)
        return refuse_second_value(option);
    *option->out.text = value;
    return -1;
}

static int set_number(const struct cr_option *option, const char *value, bool is_repeated)
{
    uint64_t number = 0, *out = option->out.number;
    const int code = read_number(option, value, &number);
    if (code >= 0) return code;
    if (is_repeated && option->repeat == CR_REPEAT_SAME && number != *out)
        return refuse_second_value(option);
    if (is_repeated && option->repeat == CR_REPEAT_LOWEST) number = cr_min(number, *out);
    if (is_repeated && option->repeat == CR_REPEAT_HIGHEST) number = cr_max(number, *out);
    *out = number;
    return -1;
}

static int add_item(const struct cr_option *option, const char *value)
{
    struct cr_words *list = option->out.list;
    const int code = option->most > 0 ? read_number(option, value, &(uint64_t){0}) : -1;
    if (code >= 0) return code;
    if (option->repeat == CR_REPEAT_EACH) {
        if (value[0] == 0) return missing_value(option);
        for (uint32_t i = 0; i < list->count; i++)
            if (strcmp(list->list[i], value) == 0) return -1;
    }
    if (list->count == CR_WORDS_MAX)
        return cr_cli_fail(CR_EXIT_USAGE, "--%s: more than %d of them", option->name, CR_WORDS_MAX);
    list->list[list->count++] = value;
    return -1;
}

static int set(struct reading *r, const struct cr_option *option, const char *value)
{
    struct typed *row = &typed[option - r->list];
    const bool is_repeated = row->name != NULL;
    *row = (struct typed){.name = option->name, .value = value, .is_repeated = is_repeated};
    switch (option->kind) {
    case CR_OPTION_SWITCH: *option->out.on = true; return -1;
    case CR_OPTION_TEXT: return set_text(option, value, is_repeated);
    case CR_OPTION_NUMBER: return set_number(option, value, is_repeated);
    case CR_OPTION_LIST: return add_item(option, value);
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
    for (size_t i = 0; i < r->count; i++) {
        const struct cr_option *option = &r->list[i];
        if (option->kind != CR_OPTION_WORD && find(r, option->name, strlen(option->name)) == option)
            shown[count++] = *option;
    }
    memset(typed, 0, sizeof typed); /* no warning follows the help */
    visitor.visit(r->command, shown, count, visitor.context);
    return CR_EXIT_OK;
}

/* ---- options that do not count ---- */

static void warn_unused(struct typed *row, const char *reason)
{
    if (row->is_reported_unused) return;
    row->is_reported_unused = true;
    (void)cr_cli_fail(CR_EXIT_OK, "warning: --%s has no effect %s", row->name, reason);
}

static const char *next_word(const char *text)
{
    text += strcspn(text, " ");
    return text + strspn(text, " ");
}

void cr_options_warn_unused(const char *names, const char *reason)
{
    for (const char *name = names; *name != 0; name = next_word(name)) {
        for (size_t i = 0; i < OPTIONS_MAX; i++)
            if (is_called(typed[i].name, name, strcspn(name, " "))) warn_unused(&typed[i], reason);
    }
}

/* Whether the first alternative of `text` is given. If the table has its options, it appends
 * `before` and their names to `reason`. */
static bool is_given(const struct reading *r, const char *text, const char *before,
                     char reason[REASON_BYTES])
{
    uint32_t known = 0, given = 0;
    for (const char *part = text; *part != 0 && *part != ' '; part += *part == '+') {
        const size_t count = strcspn(part, "+ "), name_count = strcspn(part, "=+ ");
        const struct cr_option *option = find(r, part, name_count);
        if (option != NULL) {
            const char *value = typed[option - r->list].value;
            const size_t end = strlen(reason);
            (void)snprintf(reason + end, REASON_BYTES - end, "%s --%.*s",
                           known == 0 ? before : " and", (int)count, part);
            known++;
            given += name_count == count
                         ? value != NULL
                         : is_called(value, part + name_count + 1, count - name_count - 1);
        }
        part += count;
    }
    return known > 0 && given == known;
}

static void check_needs(const struct reading *r, const char *needs, struct typed *row)
{
    char reason[REASON_BYTES] = "";
    for (const char *at = needs; *at != 0; at = next_word(at))
        if (is_given(r, at, reason[0] == 0 ? "without" : " or", reason)) return;
    warn_unused(row, reason[0] != 0 ? reason : "on this command");
}

static void check_overridden(const struct reading *r, const char *others, struct typed *row)
{
    for (const char *at = others; *at != 0; at = next_word(at)) {
        char reason[REASON_BYTES] = "";
        if (is_given(r, at, "with", reason)) warn_unused(row, reason);
    }
}

static void warn_repeated(const struct cr_option *option)
{
    const char *result = "";
    if (option->kind == CR_OPTION_LIST) return;
    switch (option->repeat) {
    case CR_REPEAT_DEFAULT:
        if (option->kind != CR_OPTION_SWITCH) result = "; only the last value counts";
        break;
    case CR_REPEAT_LOWEST: result = "; the lowest value counts"; break;
    case CR_REPEAT_HIGHEST: result = "; the highest value counts"; break;
    case CR_REPEAT_EACH:
    case CR_REPEAT_SAME: break;
    }
    (void)cr_cli_fail(CR_EXIT_OK, "warning: --%s is given more than once%s", option->name, result);
}

static void warn_of_options(const struct reading *r)
{
    for (size_t i = 0; i < r->count; i++) {
        const struct cr_option *option = &r->list[i];
        if (typed[i].name == NULL) continue;
        if (typed[i].is_repeated) warn_repeated(option);
        if (option->overridden_by != NULL) check_overridden(r, option->overridden_by, &typed[i]);
        if (option->needs != NULL) check_needs(r, option->needs, &typed[i]);
    }
}

/* ---- the command line ---- */

int cr_options_read(const struct cr_command *command, int words, char **word,
                    const struct cr_option *list, size_t count, struct cr_words *out)
{
    struct reading r = {.command = command, .list = list, .count = count, .words = out};
    bool only_words = false;
    int code = -1;
    CR_ASSERT(count <= OPTIONS_MAX);
    memset(typed, 0, sizeof typed);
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
    if (code >= 0) return code;
    if ((out == NULL ? 0 : out->count) < r.words_least) {
        return cr_cli_fail(CR_EXIT_USAGE, "missing: %s; see: %s %s --help", command->words,
                           cr_shell_program(), command->name);
    }
    warn_of_options(&r);
    return -1;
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

const char *cr_options_last(const char *name)
{
    for (size_t i = 0; i < CR_COUNT_OF(typed); i++)
        if (typed[i].name != NULL && strcmp(typed[i].name, name) == 0) return typed[i].value;
    return NULL;
}
