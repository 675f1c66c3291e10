/* SPDX-License-Identifier: Apache-2.0 */
/* condition.h: --if-linked, which makes a transaction depend on a record of another network. */
#ifndef CR_CLI_LINK_CONDITION_H
#define CR_CLI_LINK_CONDITION_H

#include "cli/cli.h"

extern struct cr_linked {
    struct cr_words words;
    uint64_t age_ms; /* 0: any */
} cr_linked;

#define CR_OPT_IF_LINKED                                                                          \
    CR_OPT_LIST("if-linked", "LINK:KEY=VALUE", &cr_linked.words,                                  \
                "only if the link contains this record; without =VALUE, only if it is absent",    \
                .repeat = CR_REPEAT_EACH),                                                        \
        CR_OPT_NUMBER("linked-age", "TIME", &cr_linked.age_ms, 1, INT64_MAX,                      \
                      "only if the linked record was imported within this time", .unit_us = 1000, \
                      .repeat = CR_REPEAT_LOWEST)

/* Adds a call of its link for each condition. Prints a failure and returns the exit code. */
int cr_linked_add_check(json_t *operations);
/* The operations that older programs made of the same command: they took only the last --if-linked
 * and --linked-age. NULL: they are the same. */
json_t *cr_linked_former_operations(const json_t *operations);

#endif
