/* SPDX-License-Identifier: Apache-2.0 */
/* relay.h: a relayer keeps a link current (contracts/link/README.md). It keeps nothing on disk, and
 * trusts no node of the source: it verifies what it sends, and so does the contract.
 *
 * It belongs to the thread of its two clients, and its functions block. They print only log events.
 * After a failure, `why` of the link explains it. */
#ifndef CR_LINK_RELAY_H
#define CR_LINK_RELAY_H

#include "link/link.h"

struct cr_relay;

/* All of these are borrowed, and outlive the relayer. */
struct cr_relay_config {
    struct cr_link *link; /* it has been read */
    struct cr_client *source;
    const struct cr_client_key *key;
    const char *account;  /* the id of the sender, in hexadecimal */
    const char *scratch;  /* the beginning of the keys of its own records */
    bool takes_turns;     /* it begins by waiting for another relayer */
    bool ignores_wishes;  /* it pays only for changes of the source */
    uint64_t wish_budget; /* fees for wishes in a day; 0: a hundredth of its balance */
};

/* NULL: out of memory. */
struct cr_relay *cr_relay_open(const struct cr_relay_config *config);
void cr_relay_close(struct cr_relay *relay);

/* Serves /metrics while the client of the home chain runs. CR_ERR_BUSY: the port is taken. */
CR_MUST_CHECK enum cr_err cr_relay_serve_metrics(struct cr_relay *relay, const char *address);

/* Does what is due, and returns when to call it again at the latest. It logs a failure, and a later
 * step tries again. */
uint64_t cr_relay_step(struct cr_relay *relay);
/* Waits until a node answers or this time has come, and then runs both clients. */
void cr_relay_wait(struct cr_relay *relay, uint64_t until_us);

/* ---- single imports, instead of steps ---- */

void cr_relay_request_key(struct cr_relay *relay, const struct cr_record_key *key);
/* After the requests: stores each transaction in this folder of pending ones before it is sent, and
 * goes on with one that an earlier run has left for the same keys. False: it cannot. */
CR_MUST_CHECK bool cr_relay_keep_pending(struct cr_relay *relay, const char *folder);
/* The id of a transaction whose outcome is unknown, or NULL. */
const char *cr_relay_open_transaction(const struct cr_relay *relay);
/* Makes one attempt to import the requested keys as they are now. True: the link has them all, as
 * of *commit or later. */
CR_MUST_CHECK bool cr_relay_import_now(struct cr_relay *relay, uint64_t *commit);

#endif
