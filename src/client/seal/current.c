/* SPDX-License-Identifier: Apache-2.0 */
/* current.c: proves the head of a collection, and decides whether it may be used. */
#include <inttypes.h>

#include "client/seal/collection.h"

struct search {
    struct cr_collection *c;
    struct cr_seal_key key;
    enum cr_seal_role role;
    uint64_t shown_version; /* by a node, without proof */
    /* A node may lag, or lie about that version. So first we look for a receipt that is fresh and
     * has the version, and only then for what the rules allow. */
    bool is_demanding, has_met_older;
    struct cr_seal_proven found;
};

static bool goes_back(const struct cr_seal_head *found, const struct cr_seal_head *known)
{
    if (found->era != known->era) return found->era < known->era;
    if (found->generation != known->generation) return found->generation < known->generation;
    return !cr_seal_head_equal(found, known);
}

/* Only a recovery can undo a head. */
static bool may_go_back(const struct search *s)
{
    if (s->role == CR_SEAL_READER) return !s->is_demanding;
    return s->c->remembered.head.era < cr_trust_era(s->c->prover.trust);
}

static enum cr_err check_age(struct cr_prover *p, struct search *s)
{
    const bool is_fresh = cr_is_fresh(s->found.timestamp_ms);
    const bool is_behind = s->found.version < s->shown_version;
    const bool is_back = goes_back(&s->found.head, &s->c->remembered.head) && !may_go_back(s);
    if (is_fresh && !is_back && !(is_behind && s->is_demanding)) return CR_OK;
    if (s->role == CR_SEAL_READER && !s->is_demanding) return CR_OK;
    s->has_met_older = true;
    if (is_back) {
        return cr_client_fail(p->why, CR_ERR_UNAVAILABLE,
                              "the nodes prove generation %" PRIu32 ", but this client has seen "
                              "another head with generation %" PRIu32,
                              s->found.head.generation, s->c->remembered.head.generation);
    }
    return cr_client_fail(
        p->why, CR_ERR_UNAVAILABLE,
        "no receipt of its head is younger than 2 minutes; check the clock of this machine, and "
        "whether the chain is making progress");
}

static enum cr_err check_writer(struct cr_prover *p, const struct search *s)
{
    const struct cr_collection *c = s->c;
    const bool is_owned = cr_hash_equal(&p->record.record.owner, &c->pin.manager);
    const bool is_known = c->remembered.version == s->found.version &&
                          cr_seal_head_equal(&c->remembered.head, &s->found.head);
    if (is_owned && (is_known || (c->is_unproven && s->role == CR_SEAL_MANAGER))) return CR_OK;
    const enum cr_err err = cr_prove_writer(p, &c->pin.manager);
    if (err == CR_ERR_SIGNATURE)
        return cr_client_fail(p->why, err, "its head was not written by its manager");
    if (err != CR_ERR_NOT_FOUND) return err;
    return cr_client_fail(p->why, CR_ERR_UNTRUSTED,
                          "the nodes have pruned the transaction that wrote its head: ask an "
                          "archive node, or let its manager run 'creto seal renew'");
}

static enum cr_err prove_at_node(struct cr_prover *p, void *context)
{
    struct search *s = context;
    const struct cr_entry_record *record = &p->record.record;
    enum cr_err err = cr_prove_record(p, cr_text_value(s->key.text));
    if (err != CR_OK) return err;
    s->found = (struct cr_seal_proven){.timestamp_ms = p->record.summary.timestamp_ms};
    if (p->record.has_record) s->found.version = record->version;
    if (p->record.has_record &&
        !cr_seal_head_decode(record->value, record->value_bytes, &s->found.head))
        return cr_client_fail(p->why, CR_ERR_SIGNATURE, "the record %s is no head", s->key.text);
    err = check_age(p, s);
    return err == CR_OK && p->record.has_record ? check_writer(p, s) : err;
}

static enum cr_err prove(struct search *s)
{
    struct cr_collection *c = s->c;
    const struct cr_seal_proven *known = &c->remembered;
    if (known->version > 0 && known->version == s->shown_version &&
        cr_is_fresh(known->timestamp_ms) && s->role != CR_SEAL_MANAGER &&
        c->prover.trust->chain != NULL && known->head.era == cr_trust_era(c->prover.trust)) {
        c->current = *known;
        return CR_OK;
    }
    s->is_demanding = true;
    enum cr_err err = cr_prove_with_any(&c->prover, prove_at_node, s);
    s->is_demanding = false;
    if (err != CR_OK && s->has_met_older) err = cr_prove_with_any(&c->prover, prove_at_node, s);
    if (err != CR_OK) return err;
    c->current = s->found;
    const bool is_vouched = !c->is_unproven || s->role == CR_SEAL_WRITER;
    if (s->found.version > 0 && is_vouched && !goes_back(&s->found.head, &known->head))
        cr_seal_remember(c);
    return CR_OK;
}

static enum cr_err believe(struct cr_collection *c, const json_t *record)
{
    uint8_t bytes[CR_SEAL_HEAD_BYTES_MAX];
    size_t count;
    c->current = (struct cr_seal_proven){.version = cr_client_number(record, "version")};
    if (record == NULL ||
        (cr_json_read_bytes(json_object_get(record, "value"), bytes, sizeof bytes, &count) &&
         cr_seal_head_decode(bytes, count, &c->current.head)))
        return CR_OK;
    return cr_client_fail(c->prover.why, CR_ERR_SIGNATURE, "its head has a wrong form");
}

enum cr_err cr_seal_prove_head(struct cr_collection *c, enum cr_seal_role role)
{
    char fault[CR_WHY_BYTES];
    struct search s = {.c = c, .key = cr_seal_key_of(c, ".seal"), .role = role};
    json_t *shown;
    enum cr_err err = cr_prover_peek(&c->prover, cr_text_value(s.key.text), &shown);
    s.shown_version = cr_client_number(shown, "version");
    if (err == CR_OK)
        err = c->is_unproven && role == CR_SEAL_READER ? believe(c, shown) : prove(&s);
    json_decref(shown);
    if (err == CR_OK && c->current.head.generation == 0)
        err = cr_client_fail(c->prover.why, CR_ERR_NOT_FOUND,
                             "it has no head; its manager creates the head with 'creto seal new'");
    if (err == CR_OK && role == CR_SEAL_WRITER &&
        c->current.head.era != cr_trust_era(c->prover.trust)) {
        err = cr_client_fail(c->prover.why, CR_ERR_UNTRUSTED,
                             "a recovery may have undone the removal of a reader, so its manager "
                             "must check the readers and run 'creto seal renew'");
    }
    if (err == CR_OK) return err;
    memcpy(fault, c->prover.why, sizeof fault);
    return cr_client_fail(c->prover.why, err, "collection %s: %s", c->pin.name, fault);
}
