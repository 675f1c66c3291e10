/* SPDX-License-Identifier: Apache-2.0 */
/* assignments.h: NAME=VALUE on the command line, for parameters and settings. */
#ifndef CR_CLI_ASSIGNMENTS_H
#define CR_CLI_ASSIGNMENTS_H

#include "cli/cli.h"

/* Reads words of the form NAME=VALUE[,NAME=VALUE]... into an object of whole numbers; a
 * setting that is a time may be written as "10m". NULL: it has
 * printed what is wrong, and the exit code is CR_EXIT_USAGE. */
json_t *cr_assignments_read(const struct cr_words *words);

/* The option --set of the commands that make a genesis, and its effect. Returns the exit code. */
struct cr_option cr_assignments_option(struct cr_words *out);
int cr_assignments_apply(const struct cr_words *words, struct cr_genesis *genesis);

/* Warns if an idle network with this setting gets too old for its clients. */
void cr_cli_warn_of_idle_delay(uint64_t idle_delay_us);

#endif
