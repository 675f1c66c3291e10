/* SPDX-License-Identifier: Apache-2.0 */
/* once.h: the record that lets a transaction take effect only once, for --once and cr_client_write.
 * Anybody can write a free key and give that record away, so its writer decides, not its owner. */
#ifndef CR_CLIENT_ONCE_H
#define CR_CLIENT_ONCE_H

#include "client/read.h"

enum cr_once_user {
    CR_ONCE_UNREAD = 0, /* no node has given a usable answer, or only a doubtful "absent" */
    CR_ONCE_NOBODY,
    CR_ONCE_SENDER,
    CR_ONCE_OTHER,
    CR_ONCE_UNNAMED, /* the record exists, but no node names its writer */
};

/* Finds out who has used the key, and blocks. *record is the read of its record, which the caller
 * releases with cr_read_free. With CR_ONCE_UNREAD, record->why has the reason. */
CR_MUST_CHECK enum cr_once_user cr_once_find_user(struct cr_client *client,
                                                  const struct cr_record_key *key,
                                                  const struct cr_hash *sender,
                                                  struct cr_read *record);

#endif
