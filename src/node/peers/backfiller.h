/* SPDX-License-Identifier: Apache-2.0 */
/* backfiller.h: the thread that fetches history (store/history/backfill.h) and damaged records of
 * the log from peers. It has one request open. The main loop sends that, and hands over the
 * answer. */
#ifndef CR_NODE_PEERS_BACKFILLER_H
#define CR_NODE_PEERS_BACKFILLER_H

#include "node/peers/log_repairer.h"
#include "wire/state_message.h"

struct cr_node;
struct cr_backfiller;

/* NULL: out of memory, or no thread could be started. It rests until the first tick. */
struct cr_backfiller *cr_backfiller_start(const struct cr_node *node);
void cr_backfiller_stop(struct cr_backfiller *backfiller); /* NULL is allowed */

/* ---- main loop ---- */

void cr_backfiller_tick(struct cr_backfiller *backfiller); /* once a second */
void cr_backfiller_send(struct cr_backfiller *backfiller); /* in each turn */
/* False: this node has not asked for it. */
bool cr_backfiller_take(struct cr_backfiller *backfiller, uint32_t peer,
                        const struct cr_state_message *answer);

/* ---- any thread ---- */

/* How many commits are in the newest gap that no peer could fill. */
uint64_t cr_backfiller_missing(struct cr_backfiller *backfiller);
/* As it was after its last attempt. */
struct cr_log_repairer cr_backfiller_repairs(struct cr_backfiller *backfiller);

#endif
