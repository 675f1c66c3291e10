/* SPDX-License-Identifier: Apache-2.0 */
#include "client/record_key.h"

#include <string.h>

#include "client/url.h"

void cr_record_key_add(const struct cr_record_key *key, char *path, size_t path_bytes)
{
    const size_t end = strlen(path);
    CR_ASSERT(cr_http_escape((const char *)key->bytes, key->count, path + end, path_bytes - end));
}
