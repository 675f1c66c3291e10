/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/link/writers.h"

static const struct level {
    const char *name, *gap;
} levels[] = {
    {"writer", NULL},
    {"prefix",
     "the link cannot tell whether another account gave a record to a writer before the source ran "
     "protocol 3"},
    {"owner",
     "the link checks only who owns a record, and any account can give a record to a writer"},
    {"none", "the link does not check who has written a record"},
    {"", "the link has the contract of version 0.4.0, which does not check who has written a "
         "record"},
};

static const struct level *find_level(const char *name)
{
    for (size_t i = 0; i < CR_COUNT_OF(levels); i++)
        if (strcmp(levels[i].name, name) == 0) return &levels[i];
    return NULL;
}

int cr_link_add_writers(const struct cr_link_writers *given, json_t *input)
{
    int code = CR_EXIT_OK;
    if (given->proof != NULL) {
        if (given->proof[0] == 0 || find_level(given->proof) == NULL)
            return cr_cli_fail(CR_EXIT_USAGE, "--proof: it is writer, prefix, owner or none");
        if (strcmp(given->proof, "none") == 0 && given->accounts.count > 0)
            return cr_cli_fail(CR_EXIT_USAGE, "--proof none checks no --writer; leave one out");
        json_object_set_new(input, "proof", json_string(given->proof));
    }
    if (given->accounts.count > CR_LINK_WRITERS_MAX)
        return cr_cli_fail(CR_EXIT_USAGE, "--writer: a link has at most %d", CR_LINK_WRITERS_MAX);
    if (given->accounts.count > 0)
        json_object_set_new(input, "writers", cr_link_accounts(&given->accounts, &code));
    return code;
}

void cr_link_warn_of_proof(const char *proof)
{
    const struct level *level = find_level(proof);
    if (level != NULL && level->gap != NULL)
        (void)cr_cli_fail(CR_EXIT_OK, "warning: %s (contracts/link/writers.md)", level->gap);
}
