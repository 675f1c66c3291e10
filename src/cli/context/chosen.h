/* SPDX-License-Identifier: Apache-2.0 */
/* chosen.h: the context of the running command, and the user's names in it. */
#ifndef CR_CLI_CONTEXT_CHOSEN_H
#define CR_CLI_CONTEXT_CHOSEN_H

#include "cli/options.h"
#include "client/context/files.h"

#define CR_NO_CONTEXT_TEXT "no context is chosen; specify a context, or see 'creto context use'"

/* --context; else, without --api and --home, $CRETO_CONTEXT; else, without $CRETO_API and
 * $CRETO_NODE_HOME, the current one. NULL: the command has no context. */
const char *cr_cli_context_word(void);
/* From now on, --home does not hide the context. */
void cr_cli_context_ignore_home(void);
/* Loads that context once. NULL: there is none, or it has printed a failure and set *code. */
const struct cr_user_context *cr_cli_context(int *code);
/* Loads any context into *out, which is all zero. Prints a failure and returns the exit code. */
int cr_cli_context_open(const char *word, struct cr_user_context *out);
/* The same for the command's first word, or else for the chosen context. Sets *word. */
int cr_cli_context_named(const struct cr_words *words, const char **word,
                         struct cr_user_context *out);

/* True: the word is one of the user's names, or *code says that the context cannot be read. */
bool cr_cli_find_own_name(const char *word, struct cr_hash *out, int *code);
/* The user's name for an id in hexadecimal, or NULL. */
const char *cr_cli_own_name_of(const char *id);

#endif
