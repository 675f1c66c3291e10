/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include <stdlib.h>
#include <string.h>

#include "client/url.h"

/* A decoded body is no longer than its chunked form, and is incomplete until the last byte. */
static void join_chunks(const uint8_t *bytes, size_t count)
{
    size_t body_bytes = 0, part_bytes = 0;
    uint8_t *body = malloc(count + 1);
    CR_ASSERT(body != NULL);
    if (count > 0) memcpy(body, bytes, count);
    const enum cr_err err = cr_http_unchunk(body, count, &body_bytes);
    CR_ASSERT(err != CR_OK || (body_bytes < count && body_bytes <= CR_HTTP_BODY_BYTES_MAX));
    CR_ASSERT(err != CR_ERR_TRUNCATED || count == 0 || memcmp(body, bytes, count) == 0);
    if (err == CR_ERR_TRUNCATED && count > 0)
        CR_ASSERT(cr_http_unchunk(body, count - 1, &part_bytes) == CR_ERR_TRUNCATED);
    free(body);
}

/* An answer's head stays within its bounds and is incomplete until the last byte. Parsed URLs are
 * zero-terminated. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    struct cr_http_answer answer, part;
    struct cr_url url;
    if (cr_http_parse(bytes, bytes_count, &answer) == CR_OK) {
        CR_ASSERT(answer.head_bytes > 0 && answer.head_bytes <= bytes_count);
        CR_ASSERT(answer.status >= 0 && answer.status <= 999);
        CR_ASSERT(answer.body_bytes <= CR_HTTP_BODY_BYTES_MAX);
        CR_ASSERT(cr_http_parse(bytes, answer.head_bytes - 1, &part) == CR_ERR_TRUNCATED);
    }
    join_chunks(bytes, bytes_count);
    if (cr_url_parse((const char *)bytes, bytes_count, &url)) {
        CR_ASSERT(memchr(url.host, 0, sizeof url.host) && url.host[0] != 0);
        CR_ASSERT(memchr(url.port, 0, sizeof url.port) && url.port[0] != 0);
        CR_ASSERT(memchr(url.authority, 0, sizeof url.authority));
    }
    return 0;
}
