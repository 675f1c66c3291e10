/* SPDX-License-Identifier: Apache-2.0 */
/* words.h: the arguments that the commands of a link share. The functions print a failure. */
#ifndef CR_CLI_LINK_WORDS_H
#define CR_CLI_LINK_WORDS_H

#include "cli/contract/lookup.h"
#include "cli/record_word.h"
#include "link/link.h"

/* `word` is a CONTRACT. Opens *home, and reads the link from it. Returns the exit code. */
int cr_link_open(struct cr_link *link, const char *word, const struct cr_nodes *nodes,
                 struct cr_urls *home);
/* cr_link_read, which prints a failure and returns the exit code. */
int cr_link_load(struct cr_link *link);
/* Returns the exit code for a link that is not open. */
int cr_link_fail_closed(const struct cr_link *link);
/* False: the exit code is CR_EXIT_USAGE. */
bool cr_link_read_key(const struct cr_link *link, const char *word, struct cr_record_key *out);

#define CR_OPT_WATCHERS(list) \
    CR_OPT_LIST("watcher", "ACCOUNT", list, "may freeze the link; up to 16")
/* The ids of accounts, for an input. NULL: it has printed a failure, and set *code. */
json_t *cr_link_accounts(const struct cr_words *words, int *code);

#define CR_OPT_SOURCE(nodes)                                                                \
    CR_OPT_TEXT("from", "URL[,URL]", &(nodes)->api, "nodes of the source, or its context"), \
        CR_OPT_TEXT("from-token-file", "FILE", &(nodes)->client.token_file,                 \
                    "--token-file for the source alone"),                                   \
        CR_OPT_TEXT("from-ca-file", "FILE", &(nodes)->client.ca_file,                       \
                    "--ca-file for the source alone"),                                      \
        CR_OPT_TEXT("from-cert-file", "FILE", &(nodes)->client.cert_file,                   \
                    "--cert-file for the source alone")
/* The context that --from names. NULL: it has URLs, or *code is set. */
const struct cr_user_context *cr_source_context(const struct cr_nodes *nodes, int *code);
/* Opens a second client, by default with the files for access of `home`. Returns the exit code. */
int cr_source_open(struct cr_nodes *nodes, const struct cr_nodes *home, struct cr_urls *out);

#endif
