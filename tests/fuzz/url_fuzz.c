/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include <string.h>

#include "client/credentials.h"

/* The origin of a URL is safe in a header, and names the same node. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    struct cr_url url, again;
    if (!cr_url_parse((const char *)bytes, bytes_count, &url)) return 0;
    CR_ASSERT(url.host[0] != 0 && url.port[0] != 0 && cr_client_is_word(url.origin));
    CR_ASSERT(cr_url_parse(url.origin, strlen(url.origin), &again) && cr_url_equal(&url, &again));
    return 0;
}
