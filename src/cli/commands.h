/* SPDX-License-Identifier: Apache-2.0 */
/* commands.h: the list of all commands. A new command is a row in the table of its file; a new
 * first word is also a row of the subjects. */
#ifndef CR_CLI_COMMANDS_H
#define CR_CLI_COMMANDS_H

#include "cli/options.h"

/* A first word: a command of one word, or a noun that verbs follow. */
struct cr_subject {
    const char *job;     /* a heading that begins with this row, or NULL */
    const char *word;    /* NULL: the end */
    const char *meaning; /* of a noun; NULL for a command */
};
extern const struct cr_subject cr_subjects[];

/* NULL: there are fewer. */
const struct cr_command *cr_command_at(size_t index);
/* By name or alias. `second` is NULL for a command of one word. */
const struct cr_command *cr_command_find(const char *first, const char *second);
/* The word that follows `noun` in the name or alias of the command. NULL: there is none. */
const char *cr_command_verb(const struct cr_command *command, const char *noun);
bool cr_command_is_noun(const char *word);
/* Runs it, and warns of shared options that it has not needed. Returns the exit code. */
int cr_command_run(const struct cr_command *command, int words, char **word);

#endif
