/* SPDX-License-Identifier: Apache-2.0 */
/* service.h: the SERVICE entry: who took part in an epoch, how well, and for what reward. The
 * closing commit writes it, and it stays for ever. Layout: docs/spec/economy.md. Pure. */
#ifndef CR_LEDGER_STAKING_SERVICE_H
#define CR_LEDGER_STAKING_SERVICE_H

#include "ledger/state.h"
#include "wire/cursor.h"

enum cr_reward_part {
    CR_REWARD_REPUTATION,
    CR_REWARD_STAKE,
    CR_REWARD_BONUS,
};
enum { CR_REWARD_PARTS = CR_REWARD_BONUS + 1 };

struct cr_service_seat {
    uint64_t votes;
    uint64_t score;      /* the mean, of CR_REPUTATION_ONE; 0 without votes or windows */
    uint64_t reputation; /* R after this epoch */
    uint32_t seen;       /* rounds with a committed vertex */
    bool is_eligible;    /* for rewards; also set while the economy is off */
    bool has_bonus;      /* the same */
    uint64_t reward[CR_REWARD_PARTS];
};

struct cr_service {
    uint64_t epoch;
    uint64_t commits;
    uint32_t rounds, windows;
    uint64_t pool;     /* fees, emission, and what the epoch before has left */
    uint64_t treasury; /* the part of it that went to the deciding account */
    uint32_t count;
    struct cr_service_seat seats[CR_VALIDATORS_MAX];
};

/* False: the epoch has not ended, or had protocol 1. */
bool cr_service_find(const struct cr_state *state, uint64_t epoch, struct cr_service *out);
void cr_service_put(const struct cr_state *state, const struct cr_service *service);
/* Checks the form of the body of an entry. Leaves out->epoch alone. */
bool cr_service_read(struct cr_reader *body, struct cr_service *out);

/* The sum of its parts, commission included. */
uint64_t cr_service_reward(const struct cr_service_seat *seat);
/* 0 to 10,000. */
uint64_t cr_service_uptime_bps(const struct cr_service *service, uint32_t seat);

#endif
