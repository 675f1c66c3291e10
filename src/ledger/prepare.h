/* SPDX-License-Identifier: Apache-2.0 */
/* prepare.h: the part of executing a transaction that needs no state: decoding it, and hashing its
 * id and the keys of its entries. A team does that side by side, and the ledger then runs the
 * operations in order. So conflicts between transactions cost nothing. Pure. */
#ifndef CR_LEDGER_PREPARE_H
#define CR_LEDGER_PREPARE_H

#include "base/team.h"
#include "wire/payload.h"
#include "wire/tx.h"

struct cr_tx_keys {
    struct cr_hash recent, account;
    struct cr_hash receiver;       /* of a transfer that follows only puts and deletes; or zeros */
    const struct cr_hash *records; /* one for each operation; NULL: they are not prepared */
};

/* Consecutive transactions of a payload. */
struct cr_prepared {
    uint32_t count;
    struct cr_hash_input views[CR_TX_MANY];
    const struct cr_hash *ids; /* NULL: they have to be computed */
    struct cr_tx txs[CR_TX_MANY];
    bool good[CR_TX_MANY]; /* false: it does not decode */
    struct cr_tx_keys keys[CR_TX_MANY];
    struct cr_hash records[CR_OPS_MAX];
};

/* Prepares the next transactions of the payload, and returns the number of parts; 0: none was
 * left. Without a team (NULL) it fills one part, else up to CR_TEAM_PARTS_MAX. `ids`: those of
 * the rest, or NULL. */
uint32_t cr_prepare(struct cr_team *team, struct cr_payload *rest, const struct cr_hash *ids,
                    struct cr_prepared *parts);

/* From now on the ledger shares large payloads with this team; NULL: with none. It borrows `parts`.
 * The results are the same, and only the calling thread uses the host. */
struct cr_ledger;
void cr_ledger_use_team(struct cr_ledger *ledger, struct cr_team *team, struct cr_prepared *parts);

#endif
