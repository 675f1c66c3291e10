/* SPDX-License-Identifier: Apache-2.0 */
/* writers.h: the options that say whose records a link counts (contracts/link/writers.md). */
#ifndef CR_CLI_LINK_WRITERS_H
#define CR_CLI_LINK_WRITERS_H

#include "cli/link/words.h"

struct cr_link_writers {
    struct cr_words accounts;
    const char *proof;
};

#define CR_OPT_WRITERS(to)                                                     \
    CR_OPT_LIST("writer", "ACCOUNT", &(to)->accounts,                          \
                "accept records that this source account writes; up to 80"),   \
        CR_OPT_TEXT("proof", "LEVEL", &(to)->proof,                            \
                    "how the writer is proven: writer, prefix, owner or none", \
                    .repeat = CR_REPEAT_SAME)

/* Adds what is given to an input of `init` or `trust`. Prints a failure and returns the exit
 * code. */
int cr_link_add_writers(const struct cr_link_writers *given, json_t *input);
/* Says what a link with this level does not check. The contract of version 0.4.0 has "". */
void cr_link_warn_of_proof(const char *proof);

#endif
