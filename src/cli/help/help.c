/* SPDX-License-Identifier: Apache-2.0 */
/* creto help */
#include "cli/help/help.h"

#include <string.h>

#include "base/text.h"
#include "cli/cli.h"
#include "cli/shell.h"

enum { OVERVIEW_COLUMNS = 80 };

static const char *const everyday[] = {"put",      "get", "delete", "list",    "history", "watch",
                                       "transfer", "tx",  "key",    "account", "status"};

static bool is_everyday(const struct cr_subject *subject)
{
    for (size_t i = 0; i < CR_COUNT_OF(everyday); i++)
        if (strcmp(subject->word, everyday[i]) == 0) return true;
    return false;
}

static void print_other_subjects(FILE *out)
{
    size_t column = 0;
    for (const struct cr_subject *subject = cr_subjects; subject->word != NULL; subject++) {
        if (subject->job != NULL) fprintf(out, "\n%s%s", column > 0 ? "\n" : "", subject->job);
        if (subject->job != NULL) column = OVERVIEW_COLUMNS;
        if (is_everyday(subject)) continue;
        const size_t width = 2 + strlen(subject->word);
        if (column + width > OVERVIEW_COLUMNS) {
            fputc('\n', out);
            column = 0;
        }
        fprintf(out, "  %s", subject->word);
        column += width;
    }
    fputc('\n', out);
}

void cr_help_overview(FILE *out)
{
    const char *program = cr_shell_program();
    fputs("usage: creto COMMAND [options]  "
          "(a post-quantum, Byzantine fault tolerant ledger)\n",
          out);
    fprintf(out,
            "\nHow to start\n"
            "  Try it on this machine:   %s localnet up\n"
            "  Found a network:          %s init, then genesis new, then join\n"
            "  Use an existing network:  %s context add NAME network.json\n"
            "\nEveryday commands\n",
            program, program, program);
    for (const struct cr_subject *subject = cr_subjects; subject->word != NULL; subject++) {
        if (is_everyday(subject))
            fprintf(out, "  %-9s %s\n", subject->word, cr_subject_meaning(subject));
    }
    print_other_subjects(out);
    fprintf(out,
            "\nMore help\n"
            "  A command:                %s help COMMAND\n"
            "  A page of the manual:     %s help SUBJECT, such as network, tls or glossary\n"
            "  Also:                     %s help options, help docs, completion\n",
            program, program, program);
}

void cr_help_verbs(const char *noun, FILE *out)
{
    const struct cr_command *command;
    fprintf(out, "usage: creto %s VERB [options]\n\n", noun);
    for (size_t i = 0; (command = cr_command_at(i)) != NULL; i++) {
        const char *verb = cr_command_verb(command, noun);
        if (verb != NULL) fprintf(out, "  %s %-11s %s\n", noun, verb, command->meaning);
    }
    fprintf(out, "\nMore: %s help %s VERB\n", cr_shell_program(), noun);
}

struct guess {
    const char *name;
    uint32_t distance;
};

static void try_name(struct guess *best, const char *typed, const char *name, const char *meant)
{
    const uint32_t distance = name != NULL ? cr_text_distance(typed, name) : UINT32_MAX;
    if (distance < best->distance) *best = (struct guess){.name = meant, .distance = distance};
}

static struct guess guess_by_spelling(const char *typed, const char *first, uint32_t distance_max)
{
    struct guess best = {.distance = distance_max + 1};
    const struct cr_command *command;
    const bool is_noun = cr_command_is_noun(first);
    for (size_t i = 0; (command = cr_command_at(i)) != NULL; i++) {
        try_name(&best, typed, command->name, command->name);
        try_name(&best, typed, command->alias, command->name);
    }
    for (const struct cr_subject *subject = cr_subjects; subject->word && !is_noun; subject++)
        try_name(&best, first, subject->word, subject->word);
    return best;
}

/* Words that people know from other tools. A row applies to the first word if it names a command,
 * and to the verb after any noun that has the verb of the row. */
static const struct {
    const char *typed, *meant;
} synonyms[] = {
    {"balance", "account show"},
    {"run", "start"},
    {"serve", "start"},
    {"up", "localnet up"},
    {"down", "localnet down"},
    {"keygen", "key new"},
    {"health", "status"},
    {"info", "status"},
    {"set", "put"},
    {"write", "put"},
    {"read", "get"},
    {"pay", "transfer"},
    {"send", "transfer"},
    {"submit", "tx submit"},
    {"deploy", "contract deploy"},
    {"ls", "list"},
    {"rm", "delete"},
    {"rm", "remove"},
    {"delete", "remove"},
    {"info", "show"},
    {"generate", "new"},
    {"gen", "new"},
    {"create", "new"},
    {"start", "up"},
    {"stop", "down"},
};

static const struct cr_command *guess_by_meaning(const char *first, const char *second)
{
    const bool is_verb = second != NULL && cr_command_is_noun(first);
    const struct cr_command *command = NULL;
    for (size_t i = 0; i < CR_COUNT_OF(synonyms) && command == NULL; i++) {
        if (strcmp(synonyms[i].typed, is_verb ? second : first) != 0) continue;
        command = is_verb ? cr_command_find(first, synonyms[i].meant)
                          : cr_command_find(synonyms[i].meant, NULL);
    }
    return command;
}

int cr_help_unknown(const char *first, const char *second)
{
    char typed[2 * CR_TEXT_WORD_BYTES], page[CR_PATH_BYTES_MAX];
    const char *program = cr_shell_program();
    const bool is_noun = cr_command_is_noun(first);
    (void)snprintf(typed, sizeof typed, second != NULL ? "%s %s" : "%s", first, second);
    const char *unknown = is_noun ? typed : first;
    if (strcmp(unknown, "verify") == 0 || strcmp(unknown, "receipt verify") == 0) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "unknown command '%s'; a separate program verifies receipts: "
                           "creto-verify --help",
                           unknown);
    }
    const bool has_page = !is_noun && cr_help_find_page(first, page);
    const struct cr_command *synonym = guess_by_meaning(first, second);
    /* The name of a page is spelt correctly, but it may be the plural of a command. */
    const char *meant =
        synonym != NULL ? synonym->name : guess_by_spelling(typed, first, has_page ? 1 : 2).name;
    if (meant != NULL) {
        return cr_cli_fail(CR_EXIT_USAGE, "unknown command '%s'; did you mean: %s %s%s%s", typed,
                           program, meant, has_page ? "; see also " : "", has_page ? page : "");
    }
    if (has_page) {
        return cr_cli_fail(CR_EXIT_USAGE,
                           "unknown command '%s'; the manual has a page about it: %s help %s",
                           first, program, page);
    }
    return cr_cli_fail(CR_EXIT_USAGE, "unknown command '%s'; this lists all: %s%s%s --help",
                       unknown, program, is_noun ? " " : "", is_noun ? first : "");
}

static int print_man(const char *word)
{
    const struct cr_subject *subject = word != NULL ? cr_subjects : NULL;
    while (subject != NULL && subject->word != NULL && strcmp(subject->word, word) != 0)
        subject++;
    if (subject != NULL && subject->word == NULL) return cr_help_unknown(word, NULL);
    cr_manual_man(subject, stdout);
    return CR_EXIT_OK;
}

int cr_help(int words, char **word)
{
    static const struct cr_command help = {
        .name = "help",
        .words = "[COMMAND] [VERB]",
        .meaning = "Explain a command, or print a page of the manual",
        .example = "  $ creto help tx submit\n  $ creto help validator --man | man -l -\n"
                   "  $ creto help tls\n  $ creto help docs\n"
                   "  $ creto help docs/guides/incidents.md#safety-halt\n"};
    static struct cr_words given;
    bool man = false;
    const struct cr_option list[] = {CR_OPT_SWITCH("man", &man, "print the manual page (roff)")};
    const int code = cr_options_read(&help, words, word, list, CR_COUNT_OF(list), &given);
    if (code >= 0) return code;
    const char *first = given.list[0], *second = given.list[1]; /* NULL if not given */
    if (man) return print_man(first);
    const struct cr_command *command = first != NULL ? cr_command_find(first, second) : NULL;
    char option[] = "--help", *options = option, page[CR_PATH_BYTES_MAX];
    if (first == NULL)
        cr_help_overview(stdout);
    else if (strcmp(first, "options") == 0)
        cr_manual_shared(CR_MANUAL_TEXT, stdout);
    else if (strcmp(first, "docs") == 0 || strncmp(first, "docs/", 5) == 0)
        return cr_help_page(first);
    else if (strcmp(first, "completion") == 0)
        return cr_completion(1, &options);
    else if (second == NULL && cr_command_is_noun(first))
        cr_help_verbs(first, stdout);
    else if (command != NULL)
        cr_options_of(command, cr_options_print_help, NULL);
    else if (second == NULL && cr_help_find_page(first, page))
        return cr_help_page(page);
    else
        return cr_help_unknown(first, second);
    return CR_EXIT_OK;
}
