/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/epochs/protocol.h"

#include "ledger/epochs/validators.h"
#include "ledger/governance/settings.h"

/* ---- possible successors ---- */

/* The protocol numbers that members can signal, in order of precedence. */
struct followers {
    uint32_t count, protocol[2];
};

/* No program signals the draft any more, but logs have such signals. */
static struct followers followers_of(uint32_t running)
{
    const bool may_get_draft = !cr_protocol_has(running, CR_FEATURE_GOVERNANCE);
    return (struct followers){may_get_draft ? 2 : 1,
                              {cr_protocol_after(running), CR_PROTOCOL_DRAFT}};
}

bool cr_protocol_may_follow(uint32_t running, uint32_t next)
{
    const struct followers f = followers_of(running);
    for (uint32_t i = 0; i < f.count; i++)
        if (f.protocol[i] == next) return true;
    return false;
}

/* ---- the deciding account ---- */

/* The protocol that the deciding account wants in the next epoch; 0: it is not asked. */
static uint32_t find_decision(const struct cr_genesis *genesis, const struct cr_state *state,
                              uint32_t running)
{
    if (!cr_protocol_has(running, CR_FEATURE_REVISED_RULES)) return 0;
    const struct cr_settings settings = cr_settings_running(genesis, state);
    if (cr_hash_is_zero(&settings.decider)) return 0;
    return (uint32_t)cr_settings_next(genesis, state).protocol;
}

uint32_t cr_protocol_to_signal(const struct cr_protocol_outlook *outlook, uint32_t accepted,
                               uint32_t newest)
{
    const uint32_t next = cr_protocol_after(outlook->running);
    if (outlook->decision == 0 && !cr_protocol_is_draft(outlook->running))
        return cr_protocol_reaches(accepted, next) ? next : 0;
    return cr_protocol_is_known(next, newest) ? next : 0;
}

/* ---- counting signals ---- */

static uint64_t total_of(const struct cr_entry_committee *members)
{
    uint64_t total = 0;
    for (uint32_t seat = 0; seat < members->count; seat++)
        total += members->stake[seat];
    return total;
}

uint32_t cr_protocol_next(const struct cr_genesis *genesis, const struct cr_state *state,
                          const struct cr_entry_committee *running, uint64_t index)
{
    const struct followers f = followers_of(running->protocol);
    const uint64_t total = total_of(running), quorum = total - (total - 1) / 3;
    const uint32_t decision = find_decision(genesis, state, running->protocol);
    for (uint32_t i = 0; i < f.count; i++) {
        if (decision != 0 && decision != f.protocol[i]) continue;
        const struct cr_signals signals =
            cr_signals_find(genesis, state, running, index, f.protocol[i]);
        if (signals.stake >= quorum) return f.protocol[i];
    }
    return running->protocol;
}

struct cr_protocol_outlook cr_protocol_look(const struct cr_genesis *genesis,
                                            const struct cr_state *state,
                                            const struct cr_ledger_head *head, uint32_t newest)
{
    struct cr_protocol_outlook outlook = {0};
    struct cr_entry_committee members;
    if (!cr_validators_stakes(genesis, state, head->epoch.number, &members)) return outlook;
    const struct followers f = followers_of(members.protocol);
    const uint64_t total = total_of(&members), faulty = (total - 1) / 3;
    outlook.epoch = head->epoch.number;
    outlook.running = outlook.next = members.protocol;
    outlook.quorum = total - faulty;
    outlook.decision = find_decision(genesis, state, members.protocol);
    for (uint32_t i = 0; i < f.count; i++) {
        const struct cr_signals signals =
            cr_signals_find(genesis, state, &members, head->index, f.protocol[i]);
        if (i > 0 && signals.stake <= outlook.signals.stake) continue;
        outlook.next = f.protocol[i];
        outlook.signals = signals;
    }
    outlook.too_old = outlook.signals.stake > faulty && !cr_protocol_is_known(outlook.next, newest);
    return outlook;
}
