/* SPDX-License-Identifier: Apache-2.0 */
#include "node/receipts/collector.h"

#include <stdlib.h>

/* ---- keys ---- */

/* The first key of a validator stays. If it could show a new one each time, no trust file would
 * know the signers of our receipts. */
static void load_key(struct cr_collector *c, uint32_t seat)
{
    struct cr_kept_key key;
    if (cr_authors_has(&c->keyed, seat) ||
        !cr_endorsements_first(c->endorsements, &c->cosigners.seats[seat].consensus_key,
                               c->cosigners.era, &key))
        return;
    c->keys[seat] = cr_public_key_of(CR_ALG_MLDSA44, key.endorsement.key);
    cr_authors_add(&c->keyed, seat);
}

/* No receipt uses a key before it is durable. */
static void learn_key(struct cr_collector *c, uint32_t seat, const struct cr_endorsement *key)
{
    const struct cr_hash endorser = cr_hash_of(key->consensus_key, sizeof key->consensus_key);
    if (cr_authors_has(&c->keyed, seat)) return;
    if (cr_hash_equal(&endorser, &c->cosigners.seats[seat].consensus_key) &&
        cr_load_le(key->era, sizeof key->era) == c->cosigners.era &&
        cr_endorsement_is_valid(key, &c->genesis->id))
        (void)cr_endorsements_add(c->endorsements, &(struct cr_kept_key){seat, seat, *key});
    load_key(c, seat);
}

void cr_collector_use(struct cr_collector *c, const struct cr_cosigners *cosigners)
{
    c->cosigners = *cosigners;
    c->keyed = (struct cr_authors){0};
    for (uint32_t kind = 0; kind < CR_TREE_KINDS; kind++)
        c->collections[kind].is_open = false;
    for (uint32_t seat = 0; seat < cosigners->count; seat++)
        load_key(c, seat);
}

/* ---- requests ---- */

void cr_collector_begin(struct cr_collector *c, enum cr_tree_kind kind,
                        const struct cr_summary *summary)
{
    struct cr_collection *collection = &c->collections[kind];
    collection->is_open = true;
    collection->has_log_signature = false;
    collection->summary = *summary;
    collection->signers = (struct cr_authors){0};
}

static bool is_awaited(const struct cr_collector *c, const struct cr_collection *collection,
                       uint32_t seat)
{
    return collection->is_open && c->cosigners.seats[seat].stake > 0 &&
           !cr_authors_has(&collection->signers, seat);
}

static bool signs_as_log(const struct cr_collector *c, uint32_t seat)
{
    return seat == c->cosigners.self || c->cosigners.self == CR_VALIDATORS_MAX;
}

size_t cr_collector_request(const struct cr_collector *c, enum cr_tree_kind kind, uint32_t seat,
                            uint8_t out[CR_COSIGN_BYTES_MAX])
{
    if (!is_awaited(c, &c->collections[kind], seat)) return 0;
    out[0] = CR_COSIGN_MESSAGE;
    out[1] = (uint8_t)kind;
    if (signs_as_log(c, seat)) out[1] |= CR_COSIGN_AS_LOG;
    if (!cr_authors_has(&c->keyed, seat)) out[1] |= CR_COSIGN_WITH_KEY;
    cr_summary_encode(&c->collections[kind].summary, out + 2);
    return 2 + CR_SUMMARY_BYTES;
}

/* ---- answers ---- */

/* Leaves out signers that the quorum does not need. False: they are none. */
static bool trim_to_quorum(const struct cr_cosigners *all, struct cr_authors *signers)
{
    uint64_t stake = 0;
    for (uint32_t seat = 0; seat < all->count; seat++)
        stake += cr_authors_has(signers, seat) ? all->seats[seat].stake : 0;
    for (uint32_t seat = 0; seat < all->count; seat++) {
        if (!cr_authors_has(signers, seat) || stake - all->seats[seat].stake < all->quorum)
            continue;
        stake -= all->seats[seat].stake;
        cr_authors_remove(signers, seat);
    }
    return stake >= all->quorum;
}

static int by_name(const void *a, const void *b)
{
    const struct cr_cosignature *x = *(const void *const *)a, *y = *(const void *const *)b;
    return strcmp(x->name, y->name);
}

static struct cr_signed_head *write_note(const struct cr_collector *c,
                                         const struct cr_collection *collection,
                                         const struct cr_tree_head *head)
{
    const size_t max =
        (size_t)(2 + cr_authors_count(&collection->signers)) * CR_NOTE_LINE_BYTES_MAX;
    struct cr_signed_head *out = malloc(sizeof *out + max);
    if (!out) return NULL;
    struct cr_writer note = cr_writer_of(out->note, max);
    const void *lines[CR_VALIDATORS_MAX];
    uint32_t count = 0;
    for (uint32_t seat = 0; seat < c->cosigners.count; seat++)
        if (cr_authors_has(&collection->signers, seat)) lines[count++] = &collection->of_seat[seat];
    qsort(lines, count, sizeof lines[0], by_name);
    cr_tree_head_write(&note, head);
    cr_cosignature_write(&note, &collection->of_log);
    for (uint32_t i = 0; i < count; i++)
        cr_cosignature_write(&note, lines[i]);
    out->summary = collection->summary;
    out->era = c->cosigners.era;
    out->count = note.position;
    return out;
}

struct signing {
    struct cr_tree_head head;
    uint64_t time_s;
    const struct cr_public_key *key;
};

static bool take_signature(const struct signing *s, const char *name, const uint8_t *signature,
                           struct cr_cosignature *out)
{
    cr_cosignature_begin(out, name, s->key, s->time_s);
    memcpy(out->value.signature, signature, sizeof out->value.signature);
    return cr_cosignature_is_valid(out, &s->head, s->key);
}

struct cr_signed_head *cr_collector_take(struct cr_collector *c, uint32_t seat,
                                         const struct cr_cosign_message *answer)
{
    const enum cr_tree_kind kind = answer->flags & CR_COSIGN_OF_STATE;
    const struct cr_endorsement *key = (const struct cr_endorsement *)answer->key;
    struct cr_collection *collection = &c->collections[kind];
    char name[CR_NOTE_NAME_BYTES];
    if (key) learn_key(c, seat, key);
    if (!is_awaited(c, collection, seat) || !cr_authors_has(&c->keyed, seat)) return NULL;

    const struct signing s = {
        cr_tree_head_of(c->genesis->chain, &c->genesis->id, kind, &collection->summary),
        collection->summary.timestamp_ms / 1000, &c->keys[seat]};
    cr_cosigner_name(c->genesis->chain, c->cosigners.seats[seat].name, name);
    if (!take_signature(&s, name, answer->signature, &collection->of_seat[seat])) return NULL;
    cr_authors_add(&collection->signers, seat);
    if (!collection->has_log_signature && answer->log_signature && signs_as_log(c, seat))
        collection->has_log_signature =
            take_signature(&s, s.head.origin, answer->log_signature, &collection->of_log);
    if (!collection->has_log_signature || !trim_to_quorum(&c->cosigners, &collection->signers))
        return NULL;
    collection->is_open = false;
    return write_note(c, collection, &s.head);
}
