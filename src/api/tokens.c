/* SPDX-License-Identifier: Apache-2.0 */
#include "api/tokens.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include <openssl/evp.h>

#include "config/path.h"
#include "config/text_file.h"
#include "net/tls.h"

enum cr_may cr_token_right_named(const char *name)
{
    if (strcmp(name, "write") == 0) return CR_MAY_WRITE;
    return strcmp(name, "read") == 0 ? CR_MAY_READ : CR_MAY_NOTHING;
}

const struct cr_token *cr_tokens_named(const struct cr_tokens *tokens, const char *name)
{
    for (uint32_t i = 0; i < tokens->count; i++)
        if (strcmp(tokens->items[i].name, name) == 0) return &tokens->items[i];
    return NULL;
}

/* Its time may tell something about a hash, but that does not help to find the token. */
enum cr_may cr_tokens_right(const struct cr_tokens *tokens, const struct cr_hash *hash)
{
    for (uint32_t i = 0; i < tokens->count; i++)
        if (cr_hash_equal(&tokens->items[i].hash, hash)) return tokens->items[i].right;
    return CR_MAY_NOTHING;
}

/* NULL, or what is wrong. */
static const char *add_token(struct cr_tokens *tokens, const struct cr_text_line *line)
{
    struct cr_token token = {.line_at = line->at, .line_bytes = line->bytes};
    if (line->words_count != 3) return "expected NAME read|write SHA-256-OF-TOKEN";
    const char *name = line->words[0], *hash = line->words[2];
    token.right = cr_token_right_named(line->words[1]);
    if (!cr_name_ok(name)) return "the name is not valid";
    if (token.right == CR_MAY_NOTHING) return "the right is neither read nor write";
    if (cr_hex_decode(hash, strlen(hash), token.hash.bytes, CR_HASH_BYTES) != CR_OK)
        return "the hash is not 64 hexadecimal digits";
    if (cr_tokens_named(tokens, name) || cr_tokens_right(tokens, &token.hash) != CR_MAY_NOTHING)
        return "an earlier line has this name or hash";
    if (tokens->count == CR_TOKENS_MAX) return "there are more than 1,024 tokens";
    memcpy(token.name, name, strlen(name) + 1);
    tokens->items[tokens->count++] = token;
    return NULL;
}

bool cr_tokens_parse(const char *text, size_t count, const char *path, struct cr_tokens *out,
                     struct cr_config_failure *failure)
{
    out->count = 0;
    for (struct cr_text_line line = {0}; cr_text_next_line(text, count, &line);) {
        const char *fault = add_token(out, &line);
        if (!fault) continue;
        (void)snprintf(failure->text, sizeof failure->text,
                       "%s:%u: %s; correct or delete this line", path, line.number, fault);
        return false;
    }
    return true;
}

struct cr_tokens *cr_tokens_load(const char *setting, const char *path,
                                 struct cr_config_failure *failure)
{
    struct cr_text_file file;
    struct stat status;
    const bool is_special =
        stat(path, &status) == 0 && (!S_ISREG(status.st_mode) || (status.st_mode & S_IWOTH));
    if (is_special || !cr_text_file_open(path, CR_TOKENS_FILE_BYTES_MAX, &file)) {
        (void)snprintf(failure->text, sizeof failure->text, "%s: %s: %s%s", setting, path,
                       is_special ? "it must be a file that other users cannot write"
                                  : strerror(errno),
                       !is_special && errno == ENOENT ? "; 'creto token new' creates it" : "");
        return NULL;
    }
    struct cr_tokens *tokens = malloc(sizeof *tokens);
    if (!tokens) (void)snprintf(failure->text, sizeof failure->text, "out of memory");
    const bool is_valid = tokens && cr_tokens_parse(file.text, file.count, path, tokens, failure);
    cr_text_file_free(&file);
    if (is_valid) return tokens;
    free(tokens);
    return NULL;
}

void cr_token_new(char out[CR_TOKEN_TEXT_BYTES])
{
    uint8_t bytes[CR_TOKEN_TEXT_BYTES / 2];
    cr_tls_random(bytes, sizeof bytes);
    cr_hex_encode(bytes, sizeof bytes, out);
}

static EVP_MD *sha256; /* finding it takes longer than a hash */

static void find_sha256(void)
{
    sha256 = EVP_MD_fetch(NULL, "SHA256", NULL);
}

bool cr_token_hash(const char *token, struct cr_hash *out)
{
    static CRYPTO_ONCE once = CRYPTO_ONCE_STATIC_INIT;
    return CRYPTO_THREAD_run_once(&once, find_sha256) == 1 && sha256 &&
           EVP_Digest(token, strlen(token), out->bytes, NULL, sha256, NULL) == 1;
}

bool cr_token_of_header(const char *authorization, struct cr_hash *out)
{
    if (!authorization || strncasecmp(authorization, "Bearer ", 7) != 0) return false;
    const char *token = authorization + 7 + strspn(authorization + 7, " ");
    return token[0] != 0 && cr_token_hash(token, out);
}

bool cr_token_line(const char *name, const char *right, const char *token,
                   char out[CR_TOKEN_LINE_BYTES])
{
    struct cr_hash hash;
    char hex[2 * CR_HASH_BYTES + 1];
    if (!cr_token_hash(token, &hash)) return false;
    cr_hex_encode(hash.bytes, CR_HASH_BYTES, hex);
    (void)snprintf(out, CR_TOKEN_LINE_BYTES, "%s %s %s\n", name, right, hex);
    return true;
}

bool cr_token_of_home(const char *home, char out[CR_TOKEN_TEXT_BYTES])
{
    char path[CR_PATH_BYTES_MAX];
    struct cr_text_file file;
    if (!cr_path_join(path, home, CR_OWN_TOKEN_FILE) || !cr_text_file_open(path, 256, &file))
        return false;
    const bool is_valid = strspn(file.text, "0123456789abcdef") == CR_TOKEN_TEXT_BYTES - 1;
    if (is_valid) (void)snprintf(out, CR_TOKEN_TEXT_BYTES, "%s", file.text);
    cr_text_file_free(&file);
    return is_valid;
}
