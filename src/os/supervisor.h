/* SPDX-License-Identifier: Apache-2.0 */
/* supervisor.h: tells systemd how the process is doing (sd_notify(3)). Without $NOTIFY_SOCKET it
 * does nothing. One thread. */
#ifndef CR_OS_SUPERVISOR_H
#define CR_OS_SUPERVISOR_H

#include "base/base.h"

/* For each turn of the main loop. The first one ends the start of the service. */
void cr_supervisor_turn(uint64_t now_us);
/* Switches the watchdog off until the next turn: saving and opening a state can take long. */
void cr_supervisor_pause(void);
/* Sets the text that `systemctl status` shows; "" removes it. */
void cr_supervisor_show(const char *status);
/* Whether a SIGTERM or SIGINT is blocked and waits, also without systemd. For long work before the
 * main loop. */
bool cr_supervisor_wants_stop(void);

#endif
