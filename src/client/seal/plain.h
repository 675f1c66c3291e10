/* SPDX-License-Identifier: Apache-2.0 */
/* plain.h: keeps a program from sending a plain value into a collection that it has opened. */
#ifndef CR_CLIENT_SEAL_PLAIN_H
#define CR_CLIENT_SEAL_PLAIN_H

#include "client/call.h"
#include "wire/tx.h"

/* It lasts until the client is closed. CR_ERR_FULL. */
CR_MUST_CHECK enum cr_err cr_seal_protect(struct cr_client *client, const struct cr_seal_pin *pin,
                                          char why[CR_WHY_BYTES]);
/* CR_ERR_MALFORMED: a PUT or CHECK has such a value, perhaps in a proposal. */
CR_MUST_CHECK enum cr_err cr_seal_refuse_plain(const struct cr_client *client,
                                               const struct cr_tx *tx, char why[CR_WHY_BYTES]);
/* The same for one operation that is no proposal. */
CR_MUST_CHECK enum cr_err cr_seal_refuse_plain_op(const struct cr_client *client,
                                                  const struct cr_op *op, char why[CR_WHY_BYTES]);

#endif
