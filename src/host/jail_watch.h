/* SPDX-License-Identifier: Apache-2.0 */
/* jail_watch.h: follows the STAKE entries of protocol 2. It reports who is slashed, jailed and
 * back, and sends UNJAIL if this node was jailed for an absence. After an offence it sends nothing:
 * an operator has to find the cause first. It sends READY if this node waits for votes in a
 * committee that is too small to do without it. A standby sends READY in each epoch, and again
 * after each alarm. From protocol 4 on, a seat that could get votes also keeps its READY recent
 * (docs/spec/replacement.md). */
#ifndef CR_HOST_JAIL_WATCH_H
#define CR_HOST_JAIL_WATCH_H

#include "host/own_tx.h"

struct cr_watched_seat {
    uint64_t slashed;
    bool is_jailed, is_tombstoned;
};

/* Zeros are the initial state. */
struct cr_jail_watch {
    uint64_t epoch;          /* in which the entries were last read; 0: never */
    bool has_evidence;       /* evidence was executed since then */
    bool is_waiting;         /* for our UNJAIL, or for a reason to send READY */
    enum cr_op_type request; /* UNJAIL or READY, if the ledger would accept it; else 0 */
    struct cr_hash id;       /* of our validator, while there is a request */
    uint64_t alarm_index;    /* cr_core_alarm_index; the caller sets it before each run */
    uint64_t ready_commit;   /* of our last READY */
    uint64_t ready_until_ms; /* of the same */
    uint64_t renew_us;       /* when the next one is due, by our own clock */
    bool has_account;        /* of our consensus key */
    struct cr_own_tx sent;
    struct cr_watched_seat seats[CR_VALIDATORS_MAX];
};

/* Cheap enough for ten calls per second. Afterwards `request` is up to date. */
void cr_jail_watch_run(struct cr_jail_watch *watch, const struct cr_own_sender *sender);
/* Call it after each run while there is a request and the node has caught up. */
void cr_jail_watch_send(struct cr_jail_watch *watch, struct cr_own_sender *sender);

#endif
