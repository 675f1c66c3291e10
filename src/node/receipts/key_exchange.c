/* SPDX-License-Identifier: Apache-2.0 */
#include "node/receipts/key_exchange.h"

#include <stdlib.h>

#include "ledger/epochs/eras.h"
#include "ledger/governance/seats.h"

_Static_assert(CR_KEYS_HEAD_BYTES + CR_KEYS_ITEMS_MAX * CR_KEYS_ITEM_BYTES <= CR_KEYS_BYTES_MAX,
               "an answer is no larger than a request");

void cr_key_exchange_begin(struct cr_key_exchange *exchange, const struct cr_authors *peers)
{
    exchange->pending = cr_authors_or(exchange->pending, peers);
}

static int compare_ids(const void *a, const void *b)
{
    return memcmp(a, b, CR_KEYS_ID_BYTES);
}

static struct cr_writer begin_frame(uint8_t *out, bool is_answer, uint32_t position)
{
    struct cr_writer frame = cr_writer_of(out, CR_KEYS_BYTES_MAX);
    cr_write_le(&frame, CR_KEYS_MESSAGE, 1);
    cr_write_le(&frame, is_answer, 1);
    cr_write_le(&frame, position, 4);
    return frame;
}

size_t cr_key_exchange_request(const struct cr_key_exchange *exchange, uint32_t peer, uint8_t *out)
{
    struct cr_writer frame = begin_frame(out, false, exchange->positions[peer]);
    const size_t count = cr_min(exchange->keys->count, CR_KEYS_IDS_MAX);
    for (size_t i = 0; i < count; i++)
        cr_write_bytes(&frame, &exchange->keys->items[i].id, CR_KEYS_ID_BYTES);
    qsort(out + CR_KEYS_HEAD_BYTES, count, CR_KEYS_ID_BYTES, compare_ids);
    return frame.position;
}

/* A peer whose ids are not sorted gets keys that it has. */
size_t cr_key_exchange_answer(const struct cr_key_exchange *exchange,
                              const struct cr_keys_message *request, uint8_t *out)
{
    struct cr_writer frame = begin_frame(out, true, 0);
    struct cr_kept_key key;
    uint32_t at = request->position;
    for (uint32_t sent = 0; at < exchange->keys->count && sent < CR_KEYS_ITEMS_MAX; at++) {
        const struct cr_endorsed *item = &exchange->keys->items[at];
        if (bsearch(&item->id, request->items, request->count, CR_KEYS_ID_BYTES, compare_ids) ||
            !cr_epochs_get_key(exchange->keys->file, item->number, &key))
            continue;
        cr_write_le(&frame, key.seat, 2);
        cr_write_bytes(&frame, &key.endorsement, sizeof key.endorsement);
        sent++;
    }
    if (at < exchange->keys->count) cr_store_le(out + 2, at, 4);
    return frame.position;
}

static bool has_held_seat(const struct cr_genesis *genesis, const struct cr_state *state,
                          const struct cr_kept_key *key)
{
    struct cr_seat holder;
    for (uint64_t epoch = UINT64_MAX; cr_seats_find(genesis, state, epoch, key->seat, &holder);
         epoch = holder.since_epoch - 1) {
        if (memcmp(holder.profile.consensus_key, key->endorsement.consensus_key,
                   CR_MLDSA65_KEY_BYTES) == 0)
            return true;
        if (holder.since_epoch <= CR_GENESIS_EPOCH) break;
    }
    return false;
}

/* False: it is forged, or of an epoch that this node has not reached, or the disk is full. */
static bool keep(struct cr_key_exchange *exchange, const struct cr_kept_key *key,
                 const struct cr_state *state)
{
    const struct cr_endorsement *e = &key->endorsement;
    return key->seat < CR_VALIDATORS_MAX && cr_eras_has(state, cr_load_le(e->era, sizeof e->era)) &&
           has_held_seat(exchange->genesis, state, key) &&
           cr_endorsement_is_valid(e, &exchange->genesis->id) &&
           cr_endorsements_add(exchange->keys, key) != CR_ERR_FULL;
}

void cr_key_exchange_take(struct cr_key_exchange *exchange, uint32_t peer,
                          const struct cr_keys_message *answer, const struct cr_state *state)
{
    if (!cr_authors_has(&exchange->pending, peer)) return;
    for (size_t i = 0; i < answer->count; i++) {
        const uint8_t *item = answer->items + i * CR_KEYS_ITEM_BYTES;
        struct cr_kept_key key = {.seat = (uint32_t)cr_load_le(item, 2), .source = peer};
        memcpy(&key.endorsement, item + 2, sizeof key.endorsement);
        if (!keep(exchange, &key, state)) cr_authors_add(&exchange->spoiled, peer);
    }
    exchange->positions[peer] = answer->position;
    if (answer->position > 0) return;
    if (!cr_authors_has(&exchange->spoiled, peer)) cr_authors_add(&exchange->compared, peer);
    cr_authors_remove(&exchange->spoiled, peer);
    cr_authors_remove(&exchange->pending, peer);
}
