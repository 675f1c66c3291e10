/* SPDX-License-Identifier: Apache-2.0 */
/* The two files of tokens: a node's, and a client's. */
#include "fuzz.h"

#include <string.h>

#include "api/tokens.h"
#include "client/credentials.h"

/* The line of a token parses alone, and a client's token is safe in a header. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t count)
{
    static struct cr_tokens all, one;
    static const struct cr_url url = {.origin = "https://a:443"};
    const char *text = (const char *)bytes;
    struct cr_config_failure failure;
    char token[CR_TOKEN_BYTES_MAX] = "";
    (void)cr_token_file_find(text, count, &url, token);
    CR_ASSERT(cr_client_is_word(token));
    if (!cr_tokens_parse(text, count, "", &all, &failure)) return 0;
    for (const struct cr_token *t = all.items; t < all.items + all.count; t++) {
        CR_ASSERT(cr_tokens_parse(text + t->line_at, t->line_bytes, "", &one, &failure));
        CR_ASSERT(one.count == 1 && cr_tokens_right(&all, &one.items[0].hash) == t->right);
    }
    return 0;
}
