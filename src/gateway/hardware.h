/* SPDX-License-Identifier: Apache-2.0 */
/* hardware.h: signs transaction ids in a thread, so that a slow or hung hardware module does not
 * stall the loop. Only the loop's thread calls these functions. */
#ifndef CR_GATEWAY_HARDWARE_H
#define CR_GATEWAY_HARDWARE_H

#include "client/client.h"
#include "crypto/keys.h"
#include "os/loop.h"

struct cr_hardware;

/* Borrows both; nobody else may sign with the key. NULL: out of memory, threads or descriptors. */
struct cr_hardware *cr_hardware_open(const struct cr_secret_key *key, struct cr_loop *loop);
/* Waits for the signature that is being made. NULL is allowed. */
void cr_hardware_close(struct cr_hardware *hardware);
/* From now on cr_hardware_sign fails where it would wait. */
void cr_hardware_stop(struct cr_hardware *hardware);

/* Never blocks. CR_ERR_BUSY: the loop will be woken; call it again then. CR_ERR_UNAVAILABLE: the
 * module has just failed. */
CR_MUST_CHECK enum cr_err cr_hardware_sign(struct cr_hardware *hardware, const struct cr_hash *id,
                                           uint8_t signature[CR_SIG_BYTES_MAX],
                                           char why[CR_WHY_BYTES]);
/* For each turn of the loop. It has a test message signed if one is due. */
void cr_hardware_probe(struct cr_hardware *hardware);
/* Whether the module has made the last signature that it was asked for. False before the first. */
bool cr_hardware_is_ready(const struct cr_hardware *hardware);
uint64_t cr_hardware_failures(const struct cr_hardware *hardware);

#endif
