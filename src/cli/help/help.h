/* SPDX-License-Identifier: Apache-2.0 */
/* help.h: all that is made from the tables of commands: help, manual and completion. */
#ifndef CR_CLI_HELP_HELP_H
#define CR_CLI_HELP_HELP_H

#include <stdio.h>

#include "cli/commands.h"

/* ---- help.c: for the terminal ---- */
void cr_help_overview(FILE *out);
void cr_help_verbs(const char *noun, FILE *out);
/* `creto help`. Returns the exit code. */
int cr_help(int words, char **word);
/* Prints what the user may have meant, and returns the exit code. `second` may be NULL. */
int cr_help_unknown(const char *first, const char *second);

/* ---- manual.c: what holds for all commands, and whole pages ---- */
enum cr_manual_format { CR_MANUAL_TEXT, CR_MANUAL_MARKDOWN, CR_MANUAL_MAN };
/* Shared options, environment variables, the forms of words, exit codes. */
void cr_manual_shared(enum cr_manual_format format, FILE *out);
/* docs/reference/commands.md */
void cr_manual_markdown(FILE *out);
/* creto-WORD(1), or creto(1) if `subject` is NULL. */
void cr_manual_man(const struct cr_subject *subject, FILE *out);
const char *cr_subject_meaning(const struct cr_subject *subject);

/* ---- pages.c: the guides and other pages that are installed with the program ---- */
/* Prints the page or section with a name such as "docs/guides/runbooks.md#cretonodedown". For
 * "docs" it prints where the pages and the site are. Returns the exit code. */
int cr_help_page(const char *name);
/* Finds the page that a word such as "tls" or "reference/mirror.md#options" names, and writes its
 * name for cr_help_page to `out` (CR_PATH_BYTES_MAX). False: there is no such page. */
bool cr_help_find_page(const char *word, char *out);

/* ---- completion.c ---- */
/* `creto completion SHELL` prints a script, which runs `creto completion -- WORD...` at each press
 * of Tab. Returns the exit code. */
int cr_completion(int words, char **word);

#endif
