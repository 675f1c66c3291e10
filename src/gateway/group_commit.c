/* SPDX-License-Identifier: Apache-2.0 */
/* group_commit.c: stores the entries and outcomes of all waiting requests with one commit of the
 * journal. A shared transaction is packed within that commit, because it may only have writes whose
 * entries name it, and another process may change an entry until then. */
#include <string.h>

#include "client/ask.h"
#include "gateway/signer.h"

enum { ROWS_MAX = 512 };
enum { RECOVERY_US_LEAST = 1000 * 1000 }; /* all validators stop, sign and start again */

struct batch {
    uint32_t count;
    struct cr_signing *writes[CR_SHARED_WRITES_MAX];
};

/* ---- a shared transaction ---- */

/* Each would stay open until it expires, and take a place from the writes of other callers. */
static void refuse_above_quota(struct cr_gateway_signer *signer, size_t frame_bytes)
{
    struct cr_signings refused = TAILQ_HEAD_INITIALIZER(refused);
    if (!signer->quota.is_enforced || signer->quota.bytes == 0) return;
    for (struct cr_signing *s = TAILQ_FIRST(&signer->packing), *next; s; s = next) {
        next = TAILQ_NEXT(s, in_queue);
        if (frame_bytes + s->write_bytes + CR_TX_CLIENT_ID_BYTES > signer->quota.bytes)
            cr_signing_move(s, &refused);
    }
    cr_signings_resume(&refused, cr_quota_exceeded);
}

/* Takes the oldest writes that cannot overtake an open write of their record. */
static void choose_writes(struct cr_gateway_signer *signer, struct batch *batch)
{
    size_t bytes = CR_SHARED_FRAME_BYTES + cr_alg_sig_bytes(signer->public.alg);
    if (TAILQ_EMPTY(&signer->packing) || !cr_flights_have_room(signer)) return;
    if (!cr_flights_adopt(signer)) return;
    if (!cr_flights_have_room(signer) || !cr_quota_watch_update(&signer->quota)) return;
    refuse_above_quota(signer, bytes);
    const uint64_t bytes_max = cr_min(signer->quota.bytes, CR_SHARED_BYTES_MAX);
    for (struct cr_signing *s = TAILQ_FIRST(&signer->packing); s; s = TAILQ_NEXT(s, in_queue)) {
        if (cr_flights_have_record(signer, s->record)) continue;
        bytes += s->write_bytes + CR_TX_CLIENT_ID_BYTES;
        if (batch->count == CR_SHARED_WRITES_MAX || (batch->count > 0 && bytes > bytes_max)) return;
        batch->writes[batch->count++] = s;
    }
}

/* Keeps one write for each Idempotency-Key, and none whose entry has changed. */
static void drop_repetitions(struct cr_packs *packs, struct batch *batch)
{
    bool has_start[1 << 12] = {0}; /* spares most of the comparisons */
    uint32_t kept = 0;
    for (uint32_t i = 0; i < batch->count; i++) {
        struct cr_signing *s = batch->writes[i];
        bool *may_repeat = &has_start[cr_load_le(s->name.bytes, 2) % sizeof has_start];
        s->fault = cr_entries_expect(packs, &s->name, s->entry);
        for (uint32_t k = 0; *may_repeat && k < kept && !s->fault; k++)
            if (cr_hash_equal(&batch->writes[k]->name, &s->name)) s->fault = cr_journal_race;
        if (!s->fault) batch->writes[kept++] = s;
        *may_repeat = true;
    }
    batch->count = kept;
}

static struct cr_hash build_shared(struct cr_gateway_signer *signer, const struct batch *batch,
                                   uint64_t valid_until, struct cr_tx_builder *builder)
{
    uint8_t names[CR_SHARED_WRITES_MAX * CR_TX_CLIENT_ID_BYTES], *name = names;
    struct cr_tx fields = {
        .account = signer->account, .valid_until_commit = valid_until, .flags = CR_TX_INDEPENDENT};
    struct cr_hash id;
    struct cr_op op;
    memcpy(fields.chain, signer->chain.chain, sizeof fields.chain);
    memcpy(fields.client_id, cr_shared_client_id, sizeof fields.client_id);
    cr_tx_begin(builder, signer->bytes, sizeof signer->bytes, &fields);
    for (uint32_t i = 0; i < batch->count; i++) {
        const struct cr_signing *s = batch->writes[i];
        struct cr_reader reader = cr_reader_of(s->write, s->write_bytes);
        CR_ASSERT(cr_op_read(&reader, &op) == CR_OK);
        cr_tx_add(builder, &op);
        name = mempcpy(name, s->name.bytes, CR_TX_CLIENT_ID_BYTES);
    }
    cr_shared_add_manifest(builder, &signer->account, names);
    CR_ASSERT(cr_tx_end(builder, &id) == CR_OK);
    return id;
}

/* Writes that have waited long have an old status, but the outcome that frees them is new. */
static uint64_t choose_valid_until(const struct cr_gateway_signer *signer)
{
    const struct cr_height floor = signer->client->floor;
    struct cr_client_chain chain = signer->chain;
    if (floor.era == chain.era) chain.commit_index = cr_max(chain.commit_index, floor.commit);
    return cr_min(cr_client_valid_until(&chain), INT64_MAX);
}

static const char *store_row(struct cr_journal *journal, const struct cr_signing *s,
                             uint64_t valid_until)
{
    const struct cr_packed_write write = {.id = s->shared_id,
                                          .request = s->request,
                                          .valid_until = valid_until,
                                          .operation = (uint32_t)s->operation};
    const struct cr_journal_row row = {s->name, cr_entries_of_write(&write)};
    const char *fault = cr_journal_merge(journal, &row, 1, NULL);
    json_decref(row.entry);
    return fault;
}

static const char *store_entries(struct cr_gateway_signer *signer, const struct batch *batch,
                                 const struct cr_hash *id, uint64_t valid_until)
{
    struct cr_pack stored = {.id = *id, .valid_until = valid_until, .count = batch->count};
    bool has_packs;
    const char *fault = cr_packs_exist(&signer->packs, &has_packs);
    for (uint32_t i = 0; i < batch->count && !fault; i++) {
        const struct cr_signing *s = batch->writes[i];
        if (s->entry || !has_packs) {
            fault = store_row(signer->journal, s, valid_until);
        } else {
            memcpy(stored.rows[i].name, s->name.bytes, sizeof stored.rows[i].name);
            stored.rows[i].request = s->request;
        }
    }
    return fault || !has_packs ? fault : cr_packs_add(&signer->packs, &stored);
}

static const char *store_shared(struct cr_gateway_signer *signer, struct batch *batch)
{
    drop_repetitions(&signer->packs, batch);
    if (batch->count == 0) return cr_open_list_update(signer->journal, &signer->ended, NULL);
    struct cr_tx_builder builder;
    const uint64_t valid_until = choose_valid_until(signer);
    const struct cr_hash id = build_shared(signer, batch, valid_until, &builder);
    const struct cr_hash key = cr_shared_bytes_key(signer->journal, &id);
    const char *fault = cr_journal_put(signer->journal, &key, builder.bytes, builder.bytes_count);
    json_t *common =
        json_pack("{s:o, s:I}", "id", cr_json_id(&id), "valid_until", (json_int_t)valid_until);
    if (!common) fault = "out of memory";
    for (uint32_t i = 0; i < batch->count && !fault; i++) {
        struct cr_signing *s = batch->writes[i];
        CR_ASSERT(!s->next);
        s->next = json_incref(common);
        s->shared_id = id;
        s->operation = i;
    }
    json_decref(common);
    if (!fault) fault = store_entries(signer, batch, &id, valid_until);
    return fault ? fault : cr_open_list_update(signer->journal, &signer->ended, &id);
}

/* ---- the commit ---- */

/* An outcome need not name its era, but the sequence must know whether a recovery came before it.
 * So if there was time for one, the commit waits for a new status. */
static bool awaits_era(struct cr_gateway_signer *signer)
{
    if (signer->checks_era) return signer->status != NULL;
    if (signer->client->pool.loop.now_us - signer->chain_us < RECOVERY_US_LEAST) return false;
    if (signer->ended.count == 0 && TAILQ_EMPTY(&signer->storing)) return false;
    if (cr_sequence_is_empty(signer->journal)) return false;
    if (!signer->status) signer->status = cr_ask(signer->client, &cr_status_question);
    signer->checks_era = true;
    return signer->status != NULL;
}

static const char *store_ends(struct cr_gateway_signer *signer, bool has_checked_era)
{
    for (uint32_t i = 0; i < signer->ended.count && has_checked_era; i++)
        if (signer->ends[i].commit > 0) signer->ends[i].era = cr_signer_era(signer);
    return cr_sequence_add(signer->journal, &signer->ended, signer->ends);
}

/* Tells the sequence of a request's own transaction, or of the era by which that has ended. */
static const char *place_own(struct cr_gateway_signer *signer, struct cr_signing *s)
{
    const uint64_t era = cr_signer_era(signer);
    if (s->pay.action == CR_PAY_STORE) return cr_signing_add_to_sequence(signer, s, s->next);
    if (era == s->chain.era) return NULL;
    return json_object_set_new(s->next, "end_era", cr_json_number(era)) == 0 ? NULL
                                                                             : "out of memory";
}

/* The requests of a shared transaction follow each other, and have one outcome together. */
static void store_rows(struct cr_gateway_signer *signer, const struct cr_signings *group)
{
    struct cr_journal *journal = signer->journal;
    const bool has_sequence = !cr_sequence_is_empty(journal);
    const json_t *last_outcome = NULL;
    for (struct cr_signing *s = TAILQ_FIRST(group); s; s = TAILQ_NEXT(s, in_queue)) {
        if (s->pay.action == CR_PAY_STORE || !s->is_shared) {
            s->fault = has_sequence ? place_own(signer, s) : NULL;
            if (!s->fault)
                s->fault = cr_entries_replace(&signer->packs, &s->name, s->entry, s->next);
        } else if (s->end.item != last_outcome) {
            json_t *row = cr_signing_add_outcome(s, json_object());
            const struct cr_hash key = cr_shared_outcome_key(journal, &s->shared_id);
            s->fault = cr_journal_replace(journal, &key, s->settled, row);
            if (!s->fault) last_outcome = s->end.item;
            json_decref(row);
        }
    }
}

static void stamp_newest(const struct cr_gateway_signer *signer, const struct cr_signings *group)
{
    const struct cr_signing *newest = NULL;
    for (const struct cr_signing *s = TAILQ_FIRST(group); s; s = TAILQ_NEXT(s, in_queue))
        if (!s->fault && !s->entry) newest = s;
    if (newest) cr_stamp_write(signer->completion.stamp, &signer->chain.genesis_id, &newest->name);
}

bool cr_group_commit(struct cr_gateway_signer *signer)
{
    struct cr_signings group = TAILQ_HEAD_INITIALIZER(group);
    struct batch batch = {0};
    if (awaits_era(signer)) return false;
    const bool has_checked_era = signer->checks_era;
    signer->checks_era = false;
    if (!cr_redo_is_due(signer)) choose_writes(signer, &batch);
    if (batch.count == 0 && signer->ended.count == 0 && TAILQ_EMPTY(&signer->storing)) return false;
    for (uint32_t i = 0; i < ROWS_MAX && !TAILQ_EMPTY(&signer->storing); i++)
        cr_signing_move(TAILQ_FIRST(&signer->storing), &group);
    const char *fault = cr_journal_begin_group(signer->journal);
    const bool has_begun = !fault;
    if (!fault) fault = store_ends(signer, has_checked_era);
    if (!fault) store_rows(signer, &group);
    for (uint32_t i = 0; i < batch.count; i++)
        cr_signing_move(batch.writes[i], &group);
    if (!fault) fault = store_shared(signer, &batch);
    if (has_begun) fault = cr_journal_end_group(signer->journal, fault);
    if (!fault) stamp_newest(signer, &group);
    signer->ended.count = 0;
    cr_signings_resume(&group, fault);
    return true;
}
