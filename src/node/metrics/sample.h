/* SPDX-License-Identifier: Apache-2.0 */
/* sample.h: a copy of what the state says about reputation, stake and rewards. */
#ifndef CR_NODE_METRICS_SAMPLE_H
#define CR_NODE_METRICS_SAMPLE_H

#include "consensus/committee.h"
#include "ledger/staking/economy.h"
#include "ledger/staking/stake.h"
#include "ledger/view.h"

struct cr_seat_sample {
    struct cr_hash id;
    char name[CR_NAME_BYTES_MAX + 1];
    uint64_t votes; /* of the running epoch */
    uint64_t goal;  /* the votes towards which it moves */
    bool is_ready;  /* as a standby */
    struct cr_stake stake;
};

struct cr_economy_sample {
    uint64_t epoch;
    uint32_t protocol;
    uint64_t total, quorum; /* votes */
    uint32_t decimals;      /* of a token; 0 while the economy is off */
    uint64_t treasury;      /* the balance of the deciding account; 0 while the economy is off */
    uint32_t broken;        /* cr_invariants_broken */
    struct cr_economy economy;
    struct cr_service paid; /* the last epoch, if the economy was on in it; else all zero */
    uint32_t seats_count;   /* with those that were taken in this epoch */
    struct cr_seat_sample seats[CR_VALIDATORS_MAX];
};

/* `committee` is that of the state's running epoch. False: the state cannot be read. */
bool cr_economy_sample_read(const struct cr_genesis *genesis, const struct cr_state *state,
                            const struct cr_ledger_head *head, const struct cr_committee *committee,
                            struct cr_economy_sample *out);

#endif
