/* SPDX-License-Identifier: Apache-2.0 */
/* tokens.h: the file of api.tokens, with lines "NAME read|write SHA-256-OF-TOKEN". It has no
 * secrets. */
#ifndef CR_API_TOKENS_H
#define CR_API_TOKENS_H

#include "config/config.h"

enum { CR_TOKENS_MAX = 1024, CR_TOKENS_FILE_BYTES_MAX = 1 << 20, CR_TOKEN_TEXT_BYTES = 65 };
/* The node's read token, for commands with --home. */
#define CR_OWN_TOKEN_FILE "api.token"

enum cr_may { CR_MAY_NOTHING = 0, CR_MAY_READ, CR_MAY_WRITE };

struct cr_tokens {
    uint32_t count;
    struct cr_token {
        char name[CR_NAME_BYTES_MAX + 1];
        enum cr_may right;
        struct cr_hash hash;
        size_t line_at, line_bytes; /* in the text, with the line end */
    } items[CR_TOKENS_MAX];
};

/* A failure names the line but never quotes it: somebody may have
 * written a token there. */
bool cr_tokens_parse(const char *text, size_t count, const char *path, struct cr_tokens *out,
                     struct cr_config_failure *failure);
/* Reads the file that `setting` names. The caller frees the result. NULL: see *failure. */
struct cr_tokens *cr_tokens_load(const char *setting, const char *path,
                                 struct cr_config_failure *failure);
const struct cr_token *cr_tokens_named(const struct cr_tokens *tokens, const char *name);
enum cr_may cr_tokens_right(const struct cr_tokens *tokens, const struct cr_hash *hash);
enum cr_may cr_token_right_named(const char *name);

/* 32 random bytes in hexadecimal. */
void cr_token_new(char out[CR_TOKEN_TEXT_BYTES]);
/* Of its text. False: out of memory. */
CR_MUST_CHECK bool cr_token_hash(const char *token, struct cr_hash *out);
/* The same for the token in a value of Authorization, which may be NULL. False: it has none. */
CR_MUST_CHECK bool cr_token_of_header(const char *authorization, struct cr_hash *out);
/* Its line in the file. False: out of memory. */
enum { CR_TOKEN_LINE_BYTES = CR_NAME_BYTES_MAX + 80 };
CR_MUST_CHECK bool cr_token_line(const char *name, const char *right, const char *token,
                                 char out[CR_TOKEN_LINE_BYTES]);
/* Reads CR_OWN_TOKEN_FILE. False: there is no valid one, or this user may not read it. */
bool cr_token_of_home(const char *home, char out[CR_TOKEN_TEXT_BYTES]);

#endif
