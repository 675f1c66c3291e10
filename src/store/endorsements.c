/* SPDX-License-Identifier: Apache-2.0 */
#include "store/endorsements.h"

#include <stdlib.h>

static struct cr_hash signer_of(const struct cr_hash *consensus_key, uint64_t era)
{
    uint8_t name[CR_HASH_BYTES + 8];
    memcpy(name, consensus_key->bytes, CR_HASH_BYTES);
    cr_store_le(name + CR_HASH_BYTES, era, 8);
    return cr_hash_of(name, sizeof name);
}

/* The id leaves out the signature: a key can be signed twice. */
static struct cr_endorsed describe(const struct cr_kept_key *key, uint32_t number)
{
    const struct cr_endorsement *e = &key->endorsement;
    const struct cr_hash id = cr_hash_of(e, offsetof(struct cr_endorsement, signature));
    const struct cr_hash consensus_key = cr_hash_of(e->consensus_key, sizeof e->consensus_key);
    struct cr_endorsed item = {.signer =
                                   signer_of(&consensus_key, cr_load_le(e->era, sizeof e->era)),
                               .source = key->source,
                               .number = number};
    memcpy(item.id.bytes, id.bytes, sizeof item.id.bytes);
    return item;
}

static bool make_room(struct cr_endorsements *all)
{
    if (all->count < all->count_max) return true;
    const uint32_t count_max = 2 * all->count_max + 16;
    struct cr_endorsed *items = realloc(all->items, count_max * sizeof *items);
    if (!items) return false;
    all->items = items;
    all->count_max = count_max;
    return true;
}

bool cr_endorsements_open(struct cr_endorsements *all, struct cr_epochs *file)
{
    struct cr_kept_key key;
    *all = (struct cr_endorsements){.file = file};
    for (uint32_t number = 0; number < cr_epochs_keys_count(file); number++) {
        if (!make_room(all)) return false;
        if (cr_epochs_get_key(file, number, &key))
            all->items[all->count++] = describe(&key, number);
    }
    return true;
}

void cr_endorsements_close(struct cr_endorsements *all)
{
    free(all->items);
    *all = (struct cr_endorsements){0};
}

enum cr_err cr_endorsements_add(struct cr_endorsements *all, const struct cr_kept_key *key)
{
    const struct cr_endorsed item = describe(key, cr_epochs_keys_count(all->file));
    for (uint32_t i = 0; i < all->count; i++) {
        const struct cr_endorsed *kept = &all->items[i];
        if (!cr_hash_equal(&kept->signer, &item.signer)) continue;
        if (kept->source == item.source || memcmp(&kept->id, &item.id, sizeof item.id) == 0)
            return CR_ERR_EXISTS;
    }
    if (!make_room(all) || !cr_epochs_put_key(all->file, key)) return CR_ERR_FULL;
    all->items[all->count++] = item;
    return CR_OK;
}

bool cr_endorsements_first(const struct cr_endorsements *all, const struct cr_hash *consensus_key,
                           uint64_t era, struct cr_kept_key *out)
{
    const struct cr_hash signer = signer_of(consensus_key, era);
    for (uint32_t i = 0; i < all->count; i++) {
        if (cr_hash_equal(&all->items[i].signer, &signer))
            return cr_epochs_get_key(all->file, all->items[i].number, out);
    }
    return false;
}
