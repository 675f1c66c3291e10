/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include <string.h>

#include "ledger/entry.h"
#include "ledger/named_entry.h"
#include "ledger/staking/economy.h"
#include "ledger/staking/replacement.h"
#include "ledger/staking/stake.h"

static void expect_input(void *input, const struct cr_hash *key, const uint8_t *bytes,
                         uint32_t count)
{
    const struct cr_reader *body = input;
    (void)key;
    CR_ASSERT(count == body->count && memcmp(bytes, body->bytes, count) == 0);
}

/* An entry of staking that can be read is written back as the same bytes. */
static bool is_named(const uint8_t *bytes, size_t count)
{
    static struct cr_service service;
    struct cr_entry_name name;
    struct cr_reader body;
    struct cr_stake stake;
    struct cr_economy economy;
    struct cr_replacement replacement;
    const struct cr_state state = {.context = &body, .put = expect_input};
    if (cr_named_open(bytes, count, &name, &body) != CR_OK) return false;
    if (name.kind == CR_ENTRY_STAKE && name.count == 2 && cr_stake_read(&body, &stake))
        cr_stake_put(&state, (uint32_t)cr_load_le(name.bytes, 2), &stake);
    if (name.kind == CR_ENTRY_SERVICE && name.count == 8 && cr_service_read(&body, &service)) {
        service.epoch = cr_load_le(name.bytes, 8);
        cr_service_put(&state, &service);
    }
    if (name.kind == CR_ENTRY_ECONOMY && name.count == 0 && cr_economy_read(&body, &economy))
        cr_economy_put(&state, &economy);
    if (name.kind == CR_ENTRY_REPLACEMENT && name.count == 0 &&
        cr_replacement_read(&body, &replacement))
        cr_replacement_put(&state, &replacement);
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static uint8_t again[CR_ENTRY_BYTES_MAX];
    struct cr_entry_account account;
    struct cr_entry_record record;
    struct cr_entry_recent recent;
    struct cr_entry_offence offence;
    struct cr_entry_validator validator;
    struct cr_entry_committee committee;
    struct cr_hash key;
    size_t count = 0;

    if (cr_entry_decode_account(bytes, bytes_count, &account) == CR_OK)
        count = cr_entry_encode_account(&account, again);
    else if (cr_entry_decode_record(bytes, bytes_count, &record) == CR_OK)
        count = cr_entry_encode_record(&record, again);
    else if (cr_entry_decode_recent(bytes, bytes_count, &recent) == CR_OK)
        count = cr_entry_encode_recent(&recent, again);
    else if (cr_entry_decode_offence(bytes, bytes_count, &offence) == CR_OK)
        count = cr_entry_encode_offence(&offence, again);
    else if (cr_entry_decode_validator(bytes, bytes_count, &validator) == CR_OK)
        count = cr_entry_encode_validator(&validator, again);
    else if (cr_entry_decode_committee(bytes, bytes_count, &committee) == CR_OK)
        count = cr_entry_encode_committee(&committee, again);
    CR_ASSERT((cr_entry_key_of(bytes, bytes_count, &key) == CR_OK) ==
              (count > 0 || is_named(bytes, bytes_count)));
    if (count == 0) return 0;
    CR_ASSERT(count == bytes_count);
    CR_ASSERT(memcmp(bytes, again, count) == 0);
    return 0;
}
