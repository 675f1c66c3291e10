/* SPDX-License-Identifier: Apache-2.0 */
/* creto help */
#include "cli/help/help.h"

#include <string.h>

#include "base/text.h"
#include "cli/cli.h"
#include "cli/shell.h"

void cr_help_overview(FILE *out)
{
    fputs("usage: creto COMMAND [options]  "
          "(a post-quantum, Byzantine fault tolerant ledger)\n",
          out);
    for (const struct cr_subject *subject = cr_subjects; subject->word != NULL; subject++) {
        if (subject->job != NULL && subject != cr_subjects) fprintf(out, "%s\n", subject->job);
        fprintf(out, "  %-13s %s\n", subject->word, cr_subject_meaning(subject));
    }
    fprintf(out, "To begin: %s localnet up. More: help COMMAND|options|docs, completion\n",
            cr_shell_program());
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

int cr_help_unknown(const char *first, const char *second)
{
    char typed[2 * CR_TEXT_WORD_BYTES];
    struct guess best = {.distance = 3};
    const struct cr_command *command;
    const bool is_noun = cr_command_is_noun(first);
    (void)snprintf(typed, sizeof typed, second != NULL ? "%s %s" : "%s", first, second);
    for (size_t i = 0; (command = cr_command_at(i)) != NULL; i++) {
        try_name(&best, typed, command->name, command->name);
        try_name(&best, typed, command->alias, command->name);
    }
    for (const struct cr_subject *subject = cr_subjects; subject->word && !is_noun; subject++)
        try_name(&best, first, subject->word, subject->word);
    if (best.name != NULL) {
        return cr_cli_fail(CR_EXIT_USAGE, "unknown command '%s'; did you mean: %s %s", typed,
                           cr_shell_program(), best.name);
    }
    return cr_cli_fail(CR_EXIT_USAGE, "unknown command '%s'; this lists all: %s%s%s --help",
                       is_noun ? typed : first, cr_shell_program(), is_noun ? " " : "",
                       is_noun ? first : "");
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
                   "  $ creto help docs\n  $ creto help docs/guides/incidents.md#safety-halt\n"};
    static struct cr_words given;
    bool man = false;
    const struct cr_option list[] = {CR_OPT_SWITCH("man", &man, "print the manual page (roff)")};
    const int code = cr_options_read(&help, words, word, list, CR_COUNT_OF(list), &given);
    if (code >= 0) return code;
    const char *first = given.list[0], *second = given.list[1]; /* NULL if not given */
    if (man) return print_man(first);
    const struct cr_command *command = first != NULL ? cr_command_find(first, second) : NULL;
    char option[] = "--help", *options = option;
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
    else
        return cr_help_unknown(first, second);
    return CR_EXIT_OK;
}
