/* SPDX-License-Identifier: Apache-2.0 */
/* access.h: what `creto init --url` adds to the folder of a validator: a CA, API tokens, and the
 * fields of validator.json that tell clients about them (docs/guides/tls.md). */
#ifndef CR_CLI_SETUP_ACCESS_H
#define CR_CLI_SETUP_ACCESS_H

#include "api/tokens.h"
#include "cli/cli.h"
#include "client/url.h"

/* In the home folder: the write token of the operator's own commands, as a line "URL TOKEN". */
#define CR_LOCAL_TOKEN_FILE "local.tokens"

struct cr_access_plan {
    struct cr_url url;
    const char *authority; /* the file of a foreign CA, or "public"; NULL: the node's own CA */
    json_t *certificates;  /* the text of that file, or NULL */
    json_t *owner;         /* its public key, or NULL */
};

/* These two print a failure and return the exit code. The first reads the options, and changes
 * nothing. `authority` and `owner` may be NULL. */
int cr_cli_plan_access(const char *url, const char *authority, const char *owner,
                       struct cr_access_plan *out);
/* For a folder that has its validator.json. It keeps an existing CA, so it can be repeated. */
int cr_cli_make_access(const char *home, const struct cr_access_plan *plan);

/* Where commands on the node's machine reach it. */
void cr_cli_local_url(const struct cr_config *config, char out[CR_URL_BYTES_MAX]);
/* False: there is no CR_LOCAL_TOKEN_FILE, or its token was removed. */
bool cr_cli_local_token(const struct cr_config *config, char out[CR_TOKEN_TEXT_BYTES]);

#endif
