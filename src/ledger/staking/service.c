/* SPDX-License-Identifier: Apache-2.0 */
#include "ledger/staking/service.h"

#include "ledger/entry.h"
#include "ledger/named_entry.h"
#include "ledger/staking/amounts.h"

enum {
    ELIGIBLE = 1,
    BONUS = 2,
    HEAD_BYTES = 4 + 8 + 8 + 4 + 4 + 8 + 8 + 2,
    SEAT_BYTES = 3 * 8 + 4 + 1 + CR_REWARD_PARTS * 8,
};
_Static_assert(HEAD_BYTES + CR_VALIDATORS_MAX * SEAT_BYTES <= CR_ENTRY_BYTES_MAX,
               "all seats fit one entry");

static struct cr_entry_name name_of(uint64_t epoch, uint8_t bytes[8])
{
    cr_store_le(bytes, epoch, 8);
    return (struct cr_entry_name){CR_ENTRY_SERVICE, bytes, 8};
}

static bool read_seat(struct cr_reader *body, struct cr_service_seat *out)
{
    out->votes = cr_read_le(body, 8);
    out->score = cr_read_le(body, 8);
    out->reputation = cr_read_le(body, 8);
    out->seen = (uint32_t)cr_read_le(body, 4);
    const uint64_t flags = cr_read_le(body, 1);
    out->is_eligible = (flags & ELIGIBLE) != 0;
    out->has_bonus = (flags & BONUS) != 0;
    for (uint32_t part = 0; part < CR_REWARD_PARTS; part++)
        out->reward[part] = cr_read_le(body, 8);
    return flags <= (ELIGIBLE | BONUS);
}

bool cr_service_read(struct cr_reader *body, struct cr_service *out)
{
    out->commits = cr_read_le(body, 8);
    out->rounds = (uint32_t)cr_read_le(body, 4);
    out->windows = (uint32_t)cr_read_le(body, 4);
    out->pool = cr_read_le(body, 8);
    out->treasury = cr_read_le(body, 8);
    out->count = (uint32_t)cr_read_le(body, 2);
    if (out->count > CR_VALIDATORS_MAX || cr_named_is_version_2(body)) return false;
    for (uint32_t seat = 0; seat < out->count; seat++)
        if (!read_seat(body, &out->seats[seat])) return false;
    return cr_reader_end(body) == CR_OK;
}

bool cr_service_find(const struct cr_state *state, uint64_t epoch, struct cr_service *out)
{
    uint8_t name[8];
    struct cr_reader body;
    if (!cr_named_find(state, name_of(epoch, name), &body)) return false;
    out->epoch = epoch;
    return cr_service_read(&body, out);
}

static void write_seat(struct cr_writer *entry, const struct cr_service_seat *seat)
{
    cr_write_le(entry, seat->votes, 8);
    cr_write_le(entry, seat->score, 8);
    cr_write_le(entry, seat->reputation, 8);
    cr_write_le(entry, seat->seen, 4);
    cr_write_le(entry, (seat->is_eligible ? ELIGIBLE : 0u) | (seat->has_bonus ? BONUS : 0u), 1);
    for (uint32_t part = 0; part < CR_REWARD_PARTS; part++)
        cr_write_le(entry, seat->reward[part], 8);
}

void cr_service_put(const struct cr_state *state, const struct cr_service *service)
{
    uint8_t name[8], bytes[CR_ENTRY_BYTES_MAX];
    struct cr_writer entry = cr_named_begin(name_of(service->epoch, name), bytes);
    cr_write_le(&entry, service->commits, 8);
    cr_write_le(&entry, service->rounds, 4);
    cr_write_le(&entry, service->windows, 4);
    cr_write_le(&entry, service->pool, 8);
    cr_write_le(&entry, service->treasury, 8);
    cr_write_le(&entry, service->count, 2);
    for (uint32_t seat = 0; seat < service->count; seat++)
        write_seat(&entry, &service->seats[seat]);
    cr_named_put(state, &entry);
}

uint64_t cr_service_reward(const struct cr_service_seat *seat)
{
    return seat->reward[CR_REWARD_REPUTATION] + seat->reward[CR_REWARD_STAKE] +
           seat->reward[CR_REWARD_BONUS];
}

uint64_t cr_service_uptime_bps(const struct cr_service *service, uint32_t seat)
{
    const uint64_t seen = service->seats[seat].seen;
    return cr_min(CR_BPS_ALL, CR_BPS_ALL * seen / cr_max(1, service->rounds));
}
