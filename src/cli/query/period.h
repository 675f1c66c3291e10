/* SPDX-License-Identifier: Apache-2.0 */
/* period.h: --from and --to, each a commit or a date. Both ends belong to the period. The functions
 * are in moment.c. They print a failure and return the exit code. */
#ifndef CR_CLI_QUERY_PERIOD_H
#define CR_CLI_QUERY_PERIOD_H

#include "cli/query/query.h"

struct cr_period {
    struct cr_bound {
        const char *word; /* NULL: it was not given */
        bool is_time;
        uint64_t value; /* a commit, or a Unix time in milliseconds */
    } from, to;
};

#define CR_OPT_PERIOD(period)                                 \
    CR_OPT_TEXT("from", "N|DATE", &(period)->from.word,       \
                "the first commit, day or time; default: 1"), \
        CR_OPT_TEXT("to", "N|DATE", &(period)->to.word,       \
                    "the last commit, day or time; default: the newest commit")

int cr_period_read(struct cr_period *period);
/* Turns its times into commits. If it has none, `from` is then above `to`. */
int cr_period_find_commits(struct cr_urls *urls, struct cr_period *period);

#endif
