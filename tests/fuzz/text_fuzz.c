/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"

/* The plain form of any input fits in CR_TEXT_PLAIN_BYTES and has only LF line ends. No character
 * extends past the end of its text. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    char *out = malloc(CR_TEXT_PLAIN_BYTES(bytes_count));
    CR_ASSERT(out != NULL);
    const size_t count = cr_text_plain(bytes, bytes_count, out);
    CR_ASSERT(count <= CR_TEXT_PLAIN_BYTES(bytes_count));
    CR_ASSERT(memchr(out, '\r', count) == NULL);
    free(out);

    char *text = calloc(1, bytes_count + 1);
    CR_ASSERT(text != NULL);
    if (bytes_count > 0) memcpy(text, bytes, bytes_count);
    const char *end = text + strlen(text);
    for (const char *at = text; at < end;) {
        const size_t visible = cr_text_visible(at);
        CR_ASSERT(visible <= (size_t)(end - at));
        at += visible > 0 ? visible : 1;
    }
    free(text);
    return 0;
}
