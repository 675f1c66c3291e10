/* SPDX-License-Identifier: Apache-2.0 */
/* writers.c: decides whether a record or an absence is the word of one of the link's writers.
 *
 *   witness   entry key [32] | bytes u16, proof | bytes u16, entry or nothing */
#include "ledger/authorship.h"
#include "link.h"
#include "wire/features.h"

enum { WITNESSES_MAX = CR_LINK_RECORDS_MAX * CR_AUTHORSHIP_READS_MAX };

struct witness {
    struct cr_hash key;
    struct cr_state_value entry;
};

struct witnesses take_witnesses(struct cr_reader *bundle, const struct cr_hash *top)
{
    struct witnesses all = {.writers = creto_get(TEXT("writers")),
                            .list = creto_allocate(WITNESSES_MAX * sizeof *all.list)};
    while (bundle->position < bundle->count) {
        REQUIRE(all.count < WITNESSES_MAX, "an import has too many witnesses");
        struct witness *witness = &all.list[all.count++];
        witness->key = take_hash(bundle);
        witness->entry = take_proven(bundle, top, &witness->key);
    }
    return all;
}

static bool get_witness(void *context, const struct cr_hash *key, struct cr_state_value *out)
{
    const struct witnesses *all = context;
    for (size_t i = 0; i < all->count; i++) {
        if (!cr_hash_equal(&all->list[i].key, key)) continue;
        *out = all->list[i].entry;
        return out->count > 0;
    }
    creto_fail(TEXT("a witness is missing"));
}

static bool is_witnessed(struct witnesses *witnesses, struct bytes key,
                         const struct cr_entry_record *record)
{
    const struct cr_state source = {.context = witnesses, .get = get_witness};
    const bool keeps_writers = cr_protocol_has((uint32_t)state.protocol, CR_FEATURE_CONTRACTS);
    const struct cr_authorship found = cr_authorship_find(
        &source, (struct cr_state_value){key.data, key.count}, record, keeps_writers);
    const bool is_reserved = has_id(witnesses->writers, id_of(&found.keeper));
    if (record == NULL) return is_reserved; /* else others can keep a writer from writing */
    if (!found.is_writer && (state.proof == PROOF_WRITER || !is_reserved)) return false;
    return has_id(witnesses->writers, id_of(&found.author)) ||
           has_id(witnesses->writers, id_of(&found.organisation));
}

enum cr_link_doubt judge_writer(struct witnesses *witnesses, struct bytes key,
                                const struct cr_entry_record *record)
{
    if (state.proof == PROOF_NONE) return CR_LINK_SURE;
    if (state.proof == PROOF_OWNER) {
        const bool counts = record == NULL || has_id(witnesses->writers, id_of(&record->owner));
        return counts ? CR_LINK_SURE : CR_LINK_STRANGER;
    }
    if (witnesses->count == 0) return CR_LINK_UNPROVEN;
    return is_witnessed(witnesses, key, record) ? CR_LINK_SURE : CR_LINK_STRANGER;
}
