/* SPDX-License-Identifier: Apache-2.0 */
/* record_key.h: the key of a record, which may have any bytes. */
#ifndef CR_CLIENT_RECORD_KEY_H
#define CR_CLIENT_RECORD_KEY_H

#include "base/base.h"

struct cr_record_key {
    size_t count;
    uint8_t bytes[CR_STATE_KEY_BYTES_MAX];
};

/* Appends it to the path of a request, percent-encoded. That takes three times its bytes. */
void cr_record_key_add(const struct cr_record_key *key, char *path, size_t path_bytes);

#endif
