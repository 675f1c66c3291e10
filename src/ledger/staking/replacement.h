/* SPDX-License-Identifier: Apache-2.0 */
/* replacement.h: a ready standby takes the place of a silent member (docs/spec/replacement.md).
 *
 * The REPLACEMENT entry is written only between epochs, so a restart and a state sync give the
 * consensus the same rule as the nodes have that kept running. Pure. */
#ifndef CR_LEDGER_STAKING_REPLACEMENT_H
#define CR_LEDGER_STAKING_REPLACEMENT_H

#include "ledger/context.h"
#include "ledger/staking/stake.h"

/* After so many early ends in a row, an epoch has its full length. From protocol 4 on its alarms
 * wait instead, twice as long after each further one. */
enum { CR_EARLY_ENDS_MAX = 3 };

static inline bool cr_has_live_seats(const struct cr_settings *settings)
{
    return cr_protocol_has((uint32_t)settings->rules, CR_FEATURE_LIVE_SEATS);
}

/* For how long a READY is recent, in ledger time. */
uint64_t cr_ready_period_ms(const struct cr_settings *settings);

/* The entry. Without one, all of it is zero. */
struct cr_replacement {
    struct cr_silence_rule rule; /* of the running epoch */
    uint32_t count;              /* of seats */
    uint32_t early_ends;         /* in a row, directly before the running epoch */
    struct cr_authors silent;    /* the members that have ended the epoch before */
    struct cr_authors replaced;  /* those of them that were jailed for it */
};

struct cr_replacement cr_replacement_get(const struct cr_state *state);
void cr_replacement_put(const struct cr_state *state, const struct cr_replacement *entry);
/* Checks the form of the body of an entry; `out` is undefined if it returns false. */
bool cr_replacement_read(struct cr_reader *body, struct cr_replacement *out);

/* Whether this seat could get the votes of a member. `votes`: its own, of the running epoch. */
bool cr_standby_is_eligible(const struct cr_stake *stake, uint64_t votes,
                            const struct cr_settings *settings);
/* For operators: it is eligible, has sent READY in the running epoch, and members are watched.
 * From protocol 4 on that READY must be recent. */
bool cr_standby_is_ready(const struct cr_context *context, const struct cr_stake *stake,
                         uint64_t votes);

/* What a closing commit decides. All sets are empty unless the epoch ends early. */
struct cr_early_end {
    struct cr_authors silent, replaced;
    struct cr_authors passed_over; /* seats without votes that have not answered the alarm */
};

struct cr_early_end cr_replacement_decide(const struct cr_context *context,
                                          const struct cr_silence *silence);
/* Writes the entry of the next epoch. Call it when the votes of that epoch are fixed. */
void cr_replacement_close_epoch(const struct cr_context *context, const struct cr_silence *silence,
                                const struct cr_early_end *end);
/* Writes the standbys of the genesis, and the entry of the first epoch. */
void cr_replacement_write_genesis(const struct cr_context *context);

#endif
