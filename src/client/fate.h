/* SPDX-License-Identifier: Apache-2.0 */
/* fate.h: turns the answers of nodes, fresh or stored, into the inputs of pay_once.h. */
#ifndef CR_CLIENT_FATE_H
#define CR_CLIENT_FATE_H

#include "client/deliver.h"
#include "client/pay_once.h"

/* Of a transaction with this last valid commit. `chain` was read before it was sent. */
enum cr_fate cr_fate_of(const struct cr_delivery_end *end, uint64_t valid_until,
                        const struct cr_client_chain *chain);
/* Reads the members "outcome" and "era", which a pending file and a journal have in common.
 * `stored` is NULL if there is no entry. */
struct cr_pay_entry cr_fate_read_entry(const json_t *stored, uint64_t valid_until);

enum { CR_KEPT_PATH_BYTES = 64 };
/* The path that nodes refuse with the "kept_commit" of the recovery that has ended `era`. */
const char *cr_fate_kept_path(uint64_t era, char out[CR_KEPT_PATH_BYTES]);
/* Asks for it, and blocks. 0: no commit is known to be kept. */
uint64_t cr_fate_ask_kept(struct cr_client *client, uint64_t era);

#endif
