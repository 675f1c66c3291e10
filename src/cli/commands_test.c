/* SPDX-License-Identifier: Apache-2.0 */
/* Reads command lines by the option table of every command. No command runs. */
#include "base/testing/unit.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "cli/cli.h"
#include "cli/commands.h"

enum { ROWS_MAX = 64, WORDS_MAX = 8, WORD_BYTES = 96 };

/* A copy of the table of one command, whose values arrive here. */
static struct {
    const char *name;
    size_t count;
    struct cr_option rows[ROWS_MAX];
    struct {
        bool on;
        const char *text;
        uint64_t number;
        struct cr_words list;
    } values[ROWS_MAX];
} table;

static struct {
    int count;
    char words[WORDS_MAX][WORD_BYTES];
    char messages[2048];
} line;

static void copy_table(const struct cr_command *command, const struct cr_option *list, size_t count,
                       void *context)
{
    (void)context;
    assert_true(count <= ROWS_MAX);
    table.name = command->name;
    table.count = count;
    for (size_t i = 0; i < count; i++) {
        struct cr_option *row = &table.rows[i];
        *row = list[i];
        if (row->kind == CR_OPTION_SWITCH) row->out.on = &table.values[i].on;
        if (row->kind == CR_OPTION_TEXT) row->out.text = &table.values[i].text;
        if (row->kind == CR_OPTION_NUMBER) row->out.number = &table.values[i].number;
        if (row->kind == CR_OPTION_LIST) row->out.list = &table.values[i].list;
    }
}

static void for_each_option(void (*check)(const struct cr_option *option))
{
    for (size_t i = 0; cr_command_at(i) != NULL; i++) {
        cr_options_of(cr_command_at(i), copy_table, NULL);
        for (size_t row = 0; row < table.count; row++)
            check(&table.rows[row]);
    }
}

static void expect(bool holds, const struct cr_option *option, const char *what)
{
    if (!holds) fail_msg("%s --%s: %s\n%s", table.name, option->name, what, line.messages);
}

/* Adds the option to the line, with a value that is `offset` above its lowest one. */
static void type_option(const struct cr_option *option, uint64_t offset)
{
    char *word = line.words[line.count++];
    (void)snprintf(word, WORD_BYTES, "--%s=%" PRIu64, option->name, option->least + offset);
    if (option->kind == CR_OPTION_SWITCH) word[strcspn(word, "=")] = 0;
}

/* Reads the line and empties it. Returns the result of cr_options_read. */
static int read_line(void)
{
    const struct cr_command command = {.name = table.name, .words = ""};
    const int messages = memfd_create("messages", 0), saved = dup(STDERR_FILENO);
    char *words[WORDS_MAX];
    for (size_t i = 0; i < WORDS_MAX; i++)
        words[i] = line.words[i];
    for (size_t i = 0; i < table.count; i++)
        table.values[i].list.count = 0;
    assert_int_equal(dup2(messages, STDERR_FILENO), STDERR_FILENO);
    const int code = cr_options_read(&command, line.count, words, table.rows, table.count, NULL);
    assert_int_equal(dup2(saved, STDERR_FILENO), STDERR_FILENO);
    memset(line.messages, 0, sizeof line.messages);
    assert_true(pread(messages, line.messages, sizeof line.messages - 1, 0) >= 0);
    close(messages);
    close(saved);
    line.count = 0;
    return code;
}

static bool has_warning(const struct cr_option *option, const char *text)
{
    char warning[WORD_BYTES];
    (void)snprintf(warning, sizeof warning, "warning: --%s %s", option->name, text);
    return strstr(line.messages, warning) != NULL;
}

/* ---- repetition ---- */

static void check_repetition(const struct cr_option *option)
{
    static const uint64_t counting[] = {
        [CR_REPEAT_DEFAULT] = 1, [CR_REPEAT_LOWEST] = 0, [CR_REPEAT_HIGHEST] = 2};
    type_option(option, 0);
    type_option(option, 0);
    expect(read_line() == -1, option, "the same value twice is refused");
    if (option->repeat == CR_REPEAT_EACH)
        expect(option->out.list->count == 1, option, "the same condition is added twice");

    const bool has_two_values =
        option->kind == CR_OPTION_NUMBER && option->most == option->least + 1;
    type_option(option, has_two_values ? 1 : 2);
    type_option(option, 0);
    type_option(option, 1);
    const bool refuses = option->repeat == CR_REPEAT_SAME;
    expect(read_line() == (refuses ? CR_EXIT_USAGE : -1), option, "wrong exit code");
    if (refuses) return;
    if (option->kind == CR_OPTION_LIST)
        expect(option->out.list->count == 3, option, "a value is dropped");
    else
        expect(has_warning(option, "is given more than once"), option, "no warning");
    if (option->kind == CR_OPTION_NUMBER)
        expect(*option->out.number == option->least + counting[option->repeat], option,
               "the wrong value counts");
}

/* Each option is given with three values. All count, or the user is told. */
static void no_repeated_option_is_dropped_in_silence(void **state)
{
    (void)state;
    for_each_option(check_repetition);
}

static bool begins_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

static void check_condition(const struct cr_option *option)
{
    const bool is_condition =
        begins_with(option->name, "if-") || begins_with(option->name, "expect") ||
        begins_with(option->name, "trusted") || strstr(option->meaning, "only if") != NULL;
    if (is_condition && (option->kind == CR_OPTION_TEXT || option->kind == CR_OPTION_NUMBER))
        expect(option->repeat != CR_REPEAT_DEFAULT, option, "a condition needs .repeat");
}

/* An option whose name or help reads like a condition never lets only its last value count. */
static void a_warning_is_not_enough_for_a_condition(void **state)
{
    (void)state;
    for_each_option(check_condition);
}

/* ---- options without effect ---- */

/* Adds those options of "a+b=c" that the table has. False: it has none of them. */
static bool type_alternative(char *alternative)
{
    const int before = line.count;
    for (char *value; (value = strsep(&alternative, "+")) != NULL;) {
        const char *name = strsep(&value, "=");
        for (size_t i = 0; i < table.count; i++) {
            if (strcmp(table.rows[i].name, name) != 0) continue;
            if (value == NULL)
                type_option(&table.rows[i], 0);
            else
                (void)snprintf(line.words[line.count++], WORD_BYTES, "--%s=%s", name, value);
        }
    }
    return line.count > before;
}

static void expect_warning(const struct cr_option *option, const char *text, bool is_expected)
{
    type_option(option, 0);
    expect(read_line() == -1, option, "it is refused");
    expect(has_warning(option, text) == is_expected, option,
           is_expected ? "no warning" : "a false warning");
}

static json_t *alternatives; /* of all rows; true if some command has the options */

static void check_alternatives(const struct cr_option *option, const char *rule, bool overrides)
{
    char copy[WORD_BYTES], key[2 * WORD_BYTES], *rest = copy;
    if (rule == NULL || rule[0] == 0) return;
    (void)snprintf(copy, sizeof copy, "%s", rule);
    for (char *alternative; (alternative = strsep(&rest, " ")) != NULL;) {
        (void)snprintf(key, sizeof key, "--%s: %s", option->name, alternative);
        const bool exists = type_alternative(alternative);
        if (exists || json_object_get(alternatives, key) == NULL)
            json_object_set_new(alternatives, key, json_boolean(exists));
        if (exists)
            expect_warning(option, overrides ? "has no effect with --" : "has no effect",
                           overrides);
    }
}

static void check_effect(const struct cr_option *option)
{
    expect_warning(option, "", option->needs != NULL);
    check_alternatives(option, option->needs, false);
    check_alternatives(option, option->overridden_by, true);
}

/* Each option is given alone, and with each alternative of its row. A misspelt one is found because
 * no command has it. */
static void an_option_without_effect_gets_a_warning(void **state)
{
    const char *key;
    json_t *exists;
    (void)state;
    alternatives = json_object();
    for_each_option(check_effect);
    assert_true(json_object_size(alternatives) > 0);
    json_object_foreach(alternatives, key, exists)
    {
        if (json_is_false(exists)) fail_msg("%s is not an option", key);
    }
    json_decref(alternatives);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(no_repeated_option_is_dropped_in_silence),
                                       cmocka_unit_test(a_warning_is_not_enough_for_a_condition),
                                       cmocka_unit_test(an_option_without_effect_gets_a_warning)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
