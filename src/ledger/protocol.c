/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/protocol.h"

#include "ledger/validators.h"

bool cr_protocol_is_known(uint32_t protocol, uint32_t newest)
{
    if (protocol <= CR_PROTOCOL_1) return true;
    return protocol <= newest && protocol == CR_PROTOCOL_2;
}

uint32_t cr_protocol_frozen(uint32_t newest)
{
    return cr_protocol_is_draft(newest) ? CR_PROTOCOL_1 : newest;
}

/* ---- possible successors ---- */

/* The protocol numbers that members can signal, in order of precedence. */
struct followers {
    uint32_t count, protocol[2];
};

static struct followers followers_of(uint32_t running)
{
    struct followers f = {0};
    if (cr_protocol_is_draft(running)) return f;
    f.protocol[f.count++] = running + 1;
    if (cr_protocol_is_draft(CR_PROTOCOL_2)) f.protocol[f.count++] = CR_PROTOCOL_2;
    return f;
}

bool cr_protocol_may_follow(uint32_t running, uint32_t next)
{
    const struct followers f = followers_of(running);
    for (uint32_t i = 0; i < f.count; i++)
        if (f.protocol[i] == next) return true;
    return false;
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
    for (uint32_t i = 0; i < f.count; i++) {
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
