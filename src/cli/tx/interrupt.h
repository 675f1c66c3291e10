/* SPDX-License-Identifier: Apache-2.0 */
/* interrupt.h: the message of a command that is ended (Ctrl-C) while the outcome of its transaction
 * is unknown. */
#ifndef CR_CLI_TX_INTERRUPT_H
#define CR_CLI_TX_INTERRUPT_H

#include "base/base.h"

/* `ask`: the command that shows the outcome. `kept`: running the same command again continues with
 * this transaction. */
void cr_interrupt_watch(const struct cr_hash *id, const char *ask, bool kept);
void cr_interrupt_end(void);

#endif
