/* SPDX-License-Identifier: Apache-2.0 */
/* follow_changes.h: the puts and deletes below a prefix, out of events that list whole
 * transactions. Pure; tests/vectors/follow.json binds it. */
#ifndef CR_CLIENT_FOLLOW_CHANGES_H
#define CR_CLIENT_FOLLOW_CHANGES_H

#include <jansson.h>

#include "client/client.h"
#include "client/record_key.h"

struct cr_change_cursor {
    size_t event, operation;
};

/* Takes the next change of [{"id", "event", "data"}]. False: there is none. */
bool cr_changes_next(const json_t *events, const struct cr_record_key *prefix,
                     struct cr_change_cursor *at, struct cr_change *out);

#endif
