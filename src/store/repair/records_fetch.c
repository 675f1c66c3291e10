/* SPDX-License-Identifier: Apache-2.0 */
/* records_fetch.c: asks one peer after the other for a record, and verifies the answers. */
#include <string.h>

#include "store/repair/genuine.h"
#include "store/repair/records_internal.h"
#include "wire/draft.h"

enum { SCAN_BYTES = 8 + 4 + 4 }; /* they precede the commit in its record */

bool cr_records_begin_read(struct cr_records *r)
{
    if (r->state_err == CR_OK) r->state_err = cr_state_reader_begin(r->job->reader);
    return r->state_err == CR_OK;
}

bool cr_records_end_read(struct cr_records *r)
{
    r->state_err = cr_state_reader_end(r->job->reader);
    return r->state_err == CR_OK;
}

/* ---- asking ---- */

struct inquiry {
    enum cr_log_kind kind;
    uint64_t commit;
    const struct cr_hash *digest;
    uint32_t peer; /* of the last answer */
    struct cr_authors answered;
};

static void write_request(const struct cr_records_job *job, const struct inquiry *q,
                          struct cr_writer *out)
{
    if (q->kind == CR_LOG_COMMIT) {
        cr_write_le(out, CR_RECORDS_COMMIT, 4);
    } else if (q->digest != NULL) {
        cr_write_le(out, CR_RECORDS_VERTEX, 4);
        cr_write_hash(out, q->digest);
    } else {
        cr_write_le(out, CR_RECORDS_ROUND, 4);
        cr_write_le(out, job->guard.epoch, 8);
        cr_write_le(out, job->guard.round, 4);
        cr_write_le(out, job->seat, 4);
    }
}

/* The first of those that have cost the fewest whole seconds. So a repair stays with a quick peer,
 * and asks a slow one last until each of the others has cost as much. */
static uint32_t choose_peer(const struct cr_records_job *job, const struct cr_authors *open)
{
    enum { TURN_US = 1000 * 1000 };
    uint32_t best = cr_authors_next(open, 0);
    for (uint32_t peer = best; peer < CR_VALIDATORS_MAX; peer++) {
        if (!cr_authors_has(open, peer)) continue;
        if (job->waited_us[peer] / TURN_US < job->waited_us[best] / TURN_US) best = peer;
    }
    return best;
}

/* Puts the next answer that is not empty into r->fetched. False: all peers were asked. */
static bool next_answer(struct cr_records *r, struct inquiry *q)
{
    const struct cr_records_peers *peers = &r->job->peers;
    uint8_t request[CR_RECORDS_REQUEST_BYTES];
    struct cr_writer out = cr_writer_of(request, sizeof request);
    write_request(r->job, q, &out);
    q->answered = cr_authors_or(q->answered, &r->forgers);
    for (;;) {
        struct cr_reader answer;
        const struct cr_authors done = cr_authors_or(q->answered, &r->silent);
        const struct cr_authors open = cr_authors_without(peers->connected(peers->context), &done);
        q->peer = choose_peer(r->job, &open);
        if (q->peer == CR_VALIDATORS_MAX) return false;
        const uint64_t asked_us = peers->now_us();
        const bool has_answered = peers->ask(peers->context, q->peer, q->commit,
                                             cr_reader_of(request, out.position), &answer);
        r->job->waited_us[q->peer] += peers->now_us() - asked_us;
        cr_authors_add(has_answered ? &q->answered : &r->silent, q->peer);
        if (!has_answered || answer.count == 0) continue;
        CR_ASSERT(answer.count <= CR_LOG_RECORD_BYTES_MAX); /* it came in a frame */
        r->job->fetched_bytes += answer.count;
        r->fetched = (struct cr_log_patch){
            .kind = q->kind, .bytes = r->fetched_bytes, .count = (uint32_t)answer.count};
        memcpy(cr_log_patch_body(&r->fetched), answer.bytes, answer.count);
        return true;
    }
}

static void accuse(struct cr_records *r, uint32_t peer)
{
    cr_authors_add(&r->forgers, peer);
    r->job->peers.on_forged(r->job->peers.context, peer);
}

static enum cr_err give_up(struct cr_records *r, const struct inquiry *q)
{
    const struct cr_records_peers *peers = &r->job->peers;
    if (peers->are_enough(peers->context, &q->answered)) return CR_ERR_NOT_FOUND;
    r->awaits_peers = true;
    return CR_ERR_BUSY;
}

/* ---- vertices ---- */

bool cr_records_is_guarded(const struct cr_records *r, const struct cr_vertex *vertex)
{
    const struct cr_header *header = &vertex->header;
    const uint64_t epoch = header->epoch > 0 ? header->epoch : cr_draft_epoch(vertex);
    return epoch == r->job->guard.epoch && header->round == r->job->guard.round &&
           header->author == r->job->seat;
}

static bool is_vertex(struct cr_records *r, const struct cr_hash *digest)
{
    return cr_vertex_is_whole(cr_log_patch_body(&r->fetched), r->fetched.count, &r->vertex) &&
           (digest ? cr_hash_equal(&r->vertex.digest, digest)
                   : cr_records_is_guarded(r, &r->vertex));
}

/* The digest does not cover the signature. */
static bool is_signed(struct cr_records *r)
{
    if (!cr_records_begin_read(r)) return false;
    const bool is_valid = cr_vertex_is_signed(
        r->job->genesis, cr_state_reader_state(r->job->reader), r->head.epoch.number, &r->vertex);
    return cr_records_end_read(r) && is_valid;
}

enum cr_err cr_records_fetch_vertex(struct cr_records *r, uint64_t commit_before,
                                    const struct cr_hash *digest)
{
    struct inquiry q = {.kind = CR_LOG_VERTEX, .commit = commit_before, .digest = digest};
    while (next_answer(r, &q)) {
        const bool is_wanted = is_vertex(r, digest);
        if (is_wanted && is_signed(r)) return CR_OK;
        if (!is_wanted || (r->state_err == CR_OK && r->vertex.header.epoch <= r->head.epoch.number))
            accuse(r, q.peer);
    }
    return give_up(r, &q);
}

/* ---- commits ---- */

static void store_scan(uint8_t *bytes, const struct cr_log_position *scan)
{
    cr_store_le(bytes, scan->sequence, 8);
    cr_store_le(bytes + 8, scan->segment, 4);
    cr_store_le(bytes + 12, scan->offset, 4);
}

/* Gives the fetched record a scan position of this log. True: that is the old one, and the old
 * checksum confirms the result. */
static bool compare_with_remains(struct cr_records *r, const struct cr_wanted_commit *wanted,
                                 size_t scan_at)
{
    struct cr_log_patch *patch = &r->fetched;
    uint8_t *body = cr_log_patch_body(patch);
    const uint8_t *old_body = r->remains + CR_RECORD_HEADER_BYTES;
    patch->position = wanted->position;
    cr_log_patch_seal(r->job->log, patch);
    cr_log_read_remains(r->job->log, &patch->position, r->remains,
                        CR_RECORD_HEADER_BYTES + patch->count);
    memcpy(body + scan_at, old_body + scan_at, SCAN_BYTES);
    cr_log_patch_seal(r->job->log, patch);
    if (memcmp(patch->bytes, r->remains, CR_RECORD_CHECKSUM_BYTES) == 0) return true;
    store_scan(body + scan_at, &wanted->scan);
    return false;
}

/* No digest covers the state of the schedule. So it needs the old checksum, or a correct peer. */
enum cr_err cr_records_fetch_commit(struct cr_records *r, const struct cr_wanted_commit *wanted)
{
    const struct cr_records_peers *peers = &r->job->peers;
    struct inquiry q = {.kind = CR_LOG_COMMIT, .commit = wanted->index};
    struct cr_hash said[CR_VALIDATORS_MAX] = {0};
    while (next_answer(r, &q)) {
        const uint8_t *body = cr_log_patch_body(&r->fetched);
        struct cr_commit_record record;
        struct cr_commit_view commit;
        struct cr_authors agreeing = {0};
        if (cr_commit_record_open(body, r->fetched.count, &record, &commit) != CR_OK) {
            accuse(r, q.peer);
            continue;
        }
        const struct cr_hash digest = cr_commit_view_digest(&commit);
        if (!cr_hash_equal(&digest, &wanted->digest)) { /* it may be on an abandoned branch */
            cr_authors_add(&r->forgers, q.peer);
            continue;
        }
        if (compare_with_remains(r, wanted, (size_t)(commit.bytes - body) - SCAN_BYTES))
            return CR_OK;
        said[q.peer] = cr_hash_of(body, r->fetched.count);
        for (uint32_t peer = 0; peer < CR_VALIDATORS_MAX; peer++)
            if (cr_hash_equal(&said[peer], &said[q.peer])) cr_authors_add(&agreeing, peer);
        if (peers->has_correct(peers->context, &agreeing)) return CR_OK;
    }
    return give_up(r, &q);
}
