/* SPDX-License-Identifier: Apache-2.0 */
/* seats.h: who holds a seat in an epoch: id, owner and profile (docs/spec/profiles.md).
 *
 *   SEAT 28      name: seat u16                  count u32, of its PROFILE entries
 *   PROFILE 29   name: seat u16 | number u32     first epoch u64 | id[32] | owner[32] | profile
 *                                                | in version 2: flags u8, 1 final, 2 limited
 *
 * The PROFILE entries of a seat are numbered from 0, by ascending first epoch, and stay for ever.
 * Before the first one, the genesis or the VALIDATOR entry of protocol 1 holds; there the id is the
 * account of the consensus key, and so is the owner unless the genesis names one. Seats without
 * stake may repeat a name. Pure. */
#ifndef CR_LEDGER_GOVERNANCE_SEATS_H
#define CR_LEDGER_GOVERNANCE_SEATS_H

#include "ledger/context.h"
#include "wire/profile.h"

struct cr_seat {
    struct cr_hash id;         /* the account of the validator's first consensus key */
    struct cr_hash owner;      /* an account, which need not be registered yet */
    uint64_t since_epoch;      /* the first epoch with this id, owner and profile */
    struct cr_profile profile; /* the next write invalidates its views */
    /* About the change to this holder, until its epoch begins. */
    bool is_final;   /* the deciding account has made it, and the owner cannot undo it */
    bool is_limited; /* it waits while it would take too many votes (staking/votes.h) */
};

/* False: the seat does not exist in that epoch. Seats have no gaps. A seat that was taken in the
 * running epoch is found from the next one on. */
bool cr_seats_find(const struct cr_genesis *genesis, const struct cr_state *state, uint64_t epoch,
                   uint32_t seat, struct cr_seat *out);
/* The owner for rules of the running `epoch`: that of this epoch, or of the next one if the
 * validator has only just taken the seat. Zero: there is no such seat. */
struct cr_hash cr_seats_owner(const struct cr_genesis *genesis, const struct cr_state *state,
                              uint64_t epoch, uint32_t seat);
/* A consensus or transport key of a profile. */
struct cr_public_key cr_seats_key(const uint8_t *bytes);
/* The account of a consensus or transport key of a profile. */
struct cr_hash cr_seats_key_account(const uint8_t *key);
/* Writes without checks. `holder->since_epoch` is the next epoch; a second call for it replaces
 * the first. */
void cr_seats_put(const struct cr_state *state, uint32_t seat, const struct cr_seat *holder);
/* At the end of `epoch`: the change that would hold from the next one on waits for one more. */
void cr_seats_postpone(const struct cr_state *state, uint64_t epoch, uint32_t seat);

/* ---- for rules: these use context->cache ---- */

/* cr_seats_put in a transaction. */
void cr_seats_change(const struct cr_context *context, uint32_t seat, const struct cr_seat *holder);
/* The seat that the validator with this id has in the next epoch. */
bool cr_seats_find_id(const struct cr_context *context, const struct cr_hash *id, uint32_t *seat);
/* The seat whose consensus key in that epoch has this account. */
bool cr_seats_find_signer(const struct cr_context *context, uint64_t epoch,
                          const struct cr_hash *account, uint32_t *seat);
/* Whether the account owns a seat in the running epoch. */
bool cr_seats_has_owner(const struct cr_context *context, const struct cr_hash *account);

/* ---- profile_rule.c ---- */

/* The profile of an operation that has one. */
struct cr_profile cr_seats_profile_of(const struct cr_op *op);
/* Whether the holder of this seat in the next epoch keeps others from having its name: it has votes
 * or awaits them, or its profile is new. */
bool cr_seats_is_in_use(const struct cr_context *context, uint32_t seat,
                        const struct cr_seat *next);
/* Gives a seat to a new validator from the next epoch on, without checks. `seat` is an unused one,
 * or the count of the next epoch's seats: then it is appended to the COMMITTEE entry of the next
 * epoch, without stake. `owner` NULL: the id. */
void cr_seats_take(const struct cr_context *context, uint32_t seat,
                   const struct cr_profile *profile, const struct cr_hash *owner);
/* The holder that a PROFILE of the sender is about. `now` is `next` if it has only just taken the
 * seat. CR_RESULT_UNKNOWN_VALIDATOR, CR_RESULT_NOT_OWNER. */
enum cr_result cr_seats_open_change(const struct cr_context *context, const struct cr_op *op,
                                    uint32_t *seat, struct cr_seat *now, struct cr_seat *next);
/* Applies the owner of a PROFILE, if it names one. CR_RESULT_UNKNOWN_RECEIVER. */
enum cr_result cr_seats_name_owner(const struct cr_context *context, const struct cr_op *op,
                                   struct cr_seat *next);
/* Undoes each PROFILE that this account has sent, as owner or decider, and that is still
 * pending. */
void cr_seats_drop_changes(const struct cr_context *context, const struct cr_hash *account);
cr_rule cr_rule_profile;

#endif
