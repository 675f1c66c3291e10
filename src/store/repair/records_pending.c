/* SPDX-License-Identifier: Apache-2.0 */
/* records_pending.c: repairs records that no row names, because they are not executed. The records
 * around a hole tell what is missing, but not where it was. Any place will do that a start
 * accepts. */
#include <stdlib.h>
#include <string.h>

#include "store/repair/packing.h"
#include "store/repair/records_internal.h"

enum {
    HOLES_MAX = 256,
    NAMES_MAX = 64 * 1024,
    COMMITS_MAX = 16 * 1024,
    RECORDS_MAX = 8 * 1024,
    RECORDS_BYTES_MAX = 2 * CR_LOG_SEGMENT_BYTES,
};

/* Why a vertex should be in the log; the greatest reason counts. */
enum reason { GUESSED = 1, REFERENCED, GUARDED, COMMITTED };

struct name {
    struct cr_hash digest;
    uint64_t sequence; /* where the log has it; 0: nowhere */
    enum reason reason;
    uint32_t commit; /* COMMITTED: its place in `commits` */
    bool is_tried;
};

/* Vertices above this round, and those of later epochs, may still be committed. */
struct horizon {
    uint64_t epoch;
    uint32_t round;
};

struct commit {
    uint64_t sequence; /* 0: it is missing */
    struct cr_log_position scan;
    struct horizon horizon;
    struct cr_hash previous;
    struct cr_packed_record record; /* of a missing one */
};

struct pending {
    struct cr_records *r;
    bool is_too_large;
    bool has_read_to_end; /* so the holes are above the horizon of the newest commit */
    bool has_guarded, misses_vertex;
    uint64_t base; /* the index of commits[0], which is the last one before the holes */
    uint64_t holes_bytes, records_bytes;
    uint32_t holes_count, names_count, commits_count, records_count;
    struct cr_packed_hole holes[HOLES_MAX];
    struct commit commits[COMMITS_MAX];
    struct name names[NAMES_MAX];
    uint32_t slots[2 * NAMES_MAX]; /* a hash table of places in `names`, plus 1 */
    struct cr_packed_record records[RECORDS_MAX];
    uint8_t bytes[RECORDS_BYTES_MAX];
};

/* ---- what the log has, and what it names ---- */

static struct name *find_name(struct pending *p, const struct cr_hash *digest)
{
    uint32_t i = (uint32_t)cr_load_le(digest->bytes, 4) % CR_COUNT_OF(p->slots);
    for (; p->slots[i] > 0; i = (i + 1) % CR_COUNT_OF(p->slots))
        if (cr_hash_equal(&p->names[p->slots[i] - 1].digest, digest))
            return &p->names[p->slots[i] - 1];
    p->is_too_large = p->is_too_large || p->names_count == NAMES_MAX;
    if (p->is_too_large) return &p->names[0]; /* nothing will be written */
    p->names[p->names_count].digest = *digest;
    p->slots[i] = ++p->names_count;
    return &p->names[p->names_count - 1];
}

static bool is_above(struct horizon horizon, uint64_t epoch, uint32_t round)
{
    return epoch > horizon.epoch || (epoch == horizon.epoch && round > horizon.round);
}

static void want(struct pending *p, const struct cr_hash *digest, uint64_t epoch, uint32_t round,
                 enum reason reason)
{
    if (!is_above(p->commits[0].horizon, epoch, round)) return;
    struct name *name = find_name(p, digest);
    if (reason > name->reason) name->reason = reason;
}

static void want_parents(struct pending *p, const struct cr_header *h)
{
    for (uint32_t a = cr_authors_next(&h->parents, 0); a < CR_VALIDATORS_MAX && h->round > 1;
         a = cr_authors_next(&h->parents, a + 1))
        want(p, &h->parent_digests[a], h->epoch, h->round - 1, REFERENCED);
    for (uint32_t i = 0; i < h->old_count; i++)
        want(p, &h->old[i].digest, h->epoch, h->old[i].round, REFERENCED);
}

static void note_vertex(struct pending *p, uint64_t sequence, size_t count)
{
    struct cr_vertex *vertex = &p->r->vertex;
    if (cr_vertex_decode(p->r->record, count, vertex) != CR_OK) return;
    p->has_guarded = p->has_guarded || cr_records_is_guarded(p->r, vertex);
    if (vertex->header.epoch == 0) return; /* a draft */
    struct name *name = find_name(p, &vertex->digest);
    if (name->sequence == 0) name->sequence = sequence;
    if (p->holes_count > 0) want_parents(p, &vertex->header);
}

static void add_hole(struct pending *p, uint32_t place, const struct cr_log_hole *hole)
{
    p->is_too_large = p->is_too_large || p->holes_count == HOLES_MAX;
    if (p->is_too_large) return;
    memmove(&p->holes[place + 1], &p->holes[place],
            (p->holes_count++ - place) * sizeof p->holes[0]);
    p->holes[place] = (struct cr_packed_hole){.hole = *hole};
}

/* A start reads from the scan position of a commit, so a record must begin there. */
static void split_hole(struct pending *p, const struct cr_log_position *at)
{
    for (uint32_t i = 0; i < p->holes_count; i++) {
        struct cr_log_hole *hole = &p->holes[i].hole, rest = *hole;
        const uint32_t bytes = at->offset - hole->first.offset;
        if (at->sequence <= hole->first.sequence || at->sequence >= hole->next.sequence) continue;
        p->is_too_large |= at->segment != hole->first.segment || bytes > hole->bytes;
        *hole = (struct cr_log_hole){.first = hole->first, .next = *at, .bytes = bytes};
        rest.first = *at;
        rest.bytes -= bytes;
        add_hole(p, i + 1, &rest);
        return;
    }
}

/* Returns the last record of the log that has one of its vertices. */
static uint64_t note_commit(struct pending *p, const struct cr_logged_commit *logged)
{
    const struct cr_commit *head = &logged->commit.head;
    const uint64_t place = head->index - p->base;
    uint64_t last = 0;
    p->is_too_large = p->is_too_large || place >= COMMITS_MAX;
    if (p->is_too_large) return 0;
    p->commits_count = cr_max32(p->commits_count, (uint32_t)place + 1);
    p->commits[place] = (struct commit){
        .sequence = logged->position.sequence,
        .scan = logged->record.scan,
        .horizon = {head->epoch + head->closing, head->closing ? 0 : head->gc_round},
        .previous = head->previous};
    split_hole(p, &logged->record.scan);
    for (uint32_t i = 0; head->index > p->r->head.index && i < head->vertices_count; i++) {
        const struct cr_ref ref = cr_commit_view_vertex(&logged->commit, i);
        struct name *name = find_name(p, &ref.digest);
        name->reason = COMMITTED;
        name->commit = (uint32_t)place;
        last = cr_max(last, name->sequence);
    }
    return last;
}

/* The header of a damaged vertex is often intact. */
static void guess(struct pending *p, const struct cr_log_hole *hole)
{
    struct cr_records *r = p->r;
    const size_t count = cr_min(hole->bytes, sizeof r->remains);
    cr_log_read_remains(r->job->log, &hole->first, r->remains, count);
    if (count > CR_RECORD_HEADER_BYTES &&
        cr_vertex_decode_head(r->remains + CR_RECORD_HEADER_BYTES, count - CR_RECORD_HEADER_BYTES,
                              &r->vertex) == CR_OK)
        want(p, &r->vertex.digest, r->vertex.header.epoch, r->vertex.header.round, GUESSED);
}

/* Moves *at over a hole, unless records have appeared in it. */
static enum cr_err note_hole(struct pending *p, uint64_t first, struct cr_log_position *at)
{
    struct cr_records_job *job = p->r->job;
    const uint64_t repaired = job->repaired;
    struct cr_log_hole hole;
    enum cr_err err = cr_log_find_hole(job->log, at, &hole, &job->failure);
    if (err != CR_OK) return err == CR_ERR_NOT_FOUND ? CR_ERR_BUSY : err;
    const bool is_skipped =
        at->sequence < first || (job->has_core && hole.next.sequence > p->r->settled);
    err = is_skipped ? CR_ERR_NOT_FOUND : cr_records_fill_executed(p->r, &hole);
    if (cr_records_is_failure(err)) return err;
    if (job->repaired > repaired) return CR_ERR_BUSY; /* the next attempt finds smaller holes */
    *at = hole.next;
    if (err != CR_OK) return CR_OK;
    add_hole(p, p->holes_count, &hole);
    p->holes_bytes += hole.bytes;
    guess(p, &hole);
    return CR_OK;
}

/* Reads all records that can name one of the holes. */
static enum cr_err read_around(struct pending *p, uint64_t first)
{
    struct cr_records *r = p->r;
    struct cr_logged_commit logged;
    cr_records_commit_before(r, first, &logged);
    p->base = logged.commit.head.index;
    (void)note_commit(p, &logged);
    for (struct cr_log_position at = logged.record.scan; !p->is_too_large;) {
        enum cr_log_kind kind;
        size_t count;
        logged.position = at;
        enum cr_err err = cr_log_next(r->job->log, &at, &kind, r->record, sizeof r->record, &count);
        p->has_read_to_end = err == CR_ERR_NOT_FOUND && !r->job->has_core;
        if (err == CR_ERR_NOT_FOUND) break;
        if (err != CR_OK) {
            err = note_hole(p, first, &at);
            if (err != CR_OK) return err;
        } else if (kind == CR_LOG_VERTEX) {
            note_vertex(p, logged.position.sequence, count);
        } else if (kind == CR_LOG_COMMIT &&
                   cr_commit_record_open(r->record, count, &logged.record, &logged.commit) ==
                       CR_OK &&
                   logged.commit.head.index > p->base) {
            (void)note_commit(p, &logged);
            const uint64_t end =
                p->holes_count ? p->holes[p->holes_count - 1].hole.next.sequence : first + 1;
            if (logged.record.scan.sequence >= end) break;
        }
    }
    return p->holes_count > 0 ? CR_OK : CR_ERR_BUSY;
}

/* ---- fetching what is missing ---- */

static struct cr_log_patch keep_fetched(struct pending *p)
{
    struct cr_log_patch patch = p->r->fetched;
    const size_t count = CR_RECORD_HEADER_BYTES + patch.count;
    p->is_too_large = p->is_too_large || p->records_bytes + count > RECORDS_BYTES_MAX;
    if (p->is_too_large) return patch;
    patch.bytes = memcpy(p->bytes + p->records_bytes, patch.bytes, count);
    p->records_bytes += count;
    return patch;
}

static void add_record(struct pending *p, const struct cr_packed_record *record)
{
    p->is_too_large = p->is_too_large || p->records_count == RECORDS_MAX;
    if (!p->is_too_large) p->records[p->records_count++] = *record;
}

/* The record before which a commit and its vertices must lie. */
static uint64_t limit_of(const struct commit *commit)
{
    return commit->sequence > 0 ? commit->sequence : commit->record.before;
}

/* From the newest down, because each names the digest of the one before it. The newest commit of a
 * log is never missed: the node decides it again. */
static enum cr_err fetch_commits(struct pending *p)
{
    struct cr_records *r = p->r;
    for (uint32_t i = p->commits_count - 1; i > 0 && p->base + i > r->head.index; i--) {
        const struct commit *earlier = &p->commits[i];
        const struct cr_packed_hole *likely = p->holes;
        struct cr_logged_commit logged = {0};
        if (earlier->sequence > 0) continue;
        while (earlier->sequence == 0)
            earlier--;
        while (likely + 1 < p->holes + p->holes_count &&
               likely->hole.first.sequence < earlier->sequence)
            likely++;
        const struct cr_wanted_commit wanted = {p->base + i, p->commits[i + 1].previous,
                                                likely->hole.first, earlier->scan};
        enum cr_err err = cr_records_fetch_commit(r, &wanted);
        if (err != CR_OK) return err;
        const struct cr_log_patch patch = keep_fetched(p);
        err = cr_commit_record_open(cr_log_patch_body(&patch), patch.count, &logged.record,
                                    &logged.commit);
        CR_ASSERT(err == CR_OK);
        const uint64_t from = cr_max(note_commit(p, &logged), earlier->sequence);
        if (p->is_too_large) return CR_ERR_NOT_FOUND;
        p->commits[i].record = (struct cr_packed_record){
            .patch = patch, .from = from, .before = limit_of(&p->commits[i + 1])};
    }
    return CR_OK;
}

static enum cr_err fetch_vertex(struct pending *p, struct name *name)
{
    struct cr_records *r = p->r;
    const struct cr_header *header = &r->vertex.header;
    struct cr_packed_record record = {.before = UINT64_MAX,
                                      .is_optional = name->reason < COMMITTED};
    if (name->sequence > 0 || name->is_tried) return CR_OK;
    name->is_tried = true;
    if (cr_records_find_executed(r, &name->digest, &(struct cr_log_position){0})) return CR_OK;
    /* A vertex can name some that this log has never had. */
    const bool is_futile = record.is_optional && p->records_bytes > 4 * p->holes_bytes;
    const enum cr_err err =
        is_futile ? CR_ERR_NOT_FOUND : cr_records_fetch_vertex(r, p->base, &name->digest);
    if (err == CR_ERR_NOT_FOUND && record.is_optional) {
        p->misses_vertex = p->misses_vertex || name->reason > GUESSED;
        return CR_OK;
    }
    if (err != CR_OK) return err;
    for (const struct commit *c = p->commits; c < p->commits + p->commits_count; c++)
        if (is_above(c->horizon, header->epoch, header->round))
            record.from = cr_max(record.from, c->scan.sequence);
    if (!record.is_optional) record.before = limit_of(&p->commits[name->commit]);
    record.patch = keep_fetched(p);
    add_record(p, &record);
    want_parents(p, header);
    return CR_OK;
}

static enum cr_err fetch_vertices(struct pending *p, enum reason reason, uint32_t commit)
{
    enum cr_err err = CR_OK;
    for (uint32_t i = 0; i < p->names_count && err == CR_OK && !p->is_too_large; i++)
        if (p->names[i].reason == reason && p->names[i].commit == commit)
            err = fetch_vertex(p, &p->names[i]);
    return err;
}

/* No other record names our newest vertex. */
static enum cr_err want_guarded(struct pending *p)
{
    const struct cr_guard_record *guard = &p->r->job->guard;
    if (!p->has_read_to_end || p->has_guarded || guard->round == 0 ||
        !is_above(p->commits[p->commits_count - 1].horizon, guard->epoch, guard->round))
        return CR_OK;
    const enum cr_err err = cr_records_fetch_vertex(p->r, p->base, NULL);
    if (err == CR_OK) want(p, &p->r->vertex.digest, guard->epoch, guard->round, GUARDED);
    p->misses_vertex = err == CR_ERR_NOT_FOUND;
    return p->misses_vertex ? CR_OK : err;
}

/* In the order that cr_pack_records needs. */
static enum cr_err fetch_all(struct pending *p)
{
    static const enum reason optional[] = {GUARDED, GUESSED, REFERENCED};
    enum cr_err err = want_guarded(p);
    if (err == CR_OK) err = fetch_commits(p);
    for (uint32_t i = 1; err == CR_OK && i < p->commits_count; i++) {
        err = fetch_vertices(p, COMMITTED, i);
        if (p->commits[i].record.patch.bytes != NULL) add_record(p, &p->commits[i].record);
    }
    for (size_t i = 0; err == CR_OK && i < CR_COUNT_OF(optional); i++)
        err = fetch_vertices(p, optional[i], 0);
    return err;
}

/* ---- writing ---- */

static enum cr_err write_at(struct pending *p, const struct cr_log_hole *hole,
                            struct cr_log_patch patch, struct cr_log_position *at)
{
    patch.position = *at;
    at->sequence++;
    at->offset += CR_RECORD_HEADER_BYTES + patch.count;
    return cr_records_write(p->r, hole, &patch);
}

static enum cr_err write_hole(struct pending *p, uint32_t index)
{
    struct cr_packed_hole *h = &p->holes[index];
    struct cr_log_position at = h->hole.first;
    enum cr_err err = CR_OK;
    for (uint32_t i = 0; err == CR_OK && i < p->records_count; i++)
        if (p->records[i].hole == index) err = write_at(p, &h->hole, p->records[i].patch, &at);
    for (; err == CR_OK && h->records_left > 0; h->records_left--) {
        const uint64_t bytes =
            h->hole.is_open_ended ? CR_RECORD_HEADER_BYTES : h->bytes_left / h->records_left;
        const struct cr_log_patch blank = {.kind = CR_LOG_BLANK,
                                           .bytes = memset(p->r->record, 0, bytes),
                                           .count = (uint32_t)bytes - CR_RECORD_HEADER_BYTES};
        h->bytes_left -= bytes;
        err = write_at(p, &h->hole, blank, &at);
    }
    return err;
}

static enum cr_err fill(struct pending *p, const struct cr_log_hole *first)
{
    enum cr_err err = read_around(p, first->first.sequence);
    if (err == CR_OK && !p->is_too_large) err = fetch_all(p);
    if (p->is_too_large) return CR_ERR_NOT_FOUND;
    if (err != CR_OK) return err;
    const bool needs_lost_vertex = p->has_read_to_end && p->r->job->is_needed && p->misses_vertex;
    for (uint32_t i = 0; i < p->holes_count; i++)
        p->holes[i].takes_blanks = !needs_lost_vertex;
    /* Some of the records may belong into an earlier hole that was postponed. */
    if (!cr_pack_records(p->holes, p->holes_count, p->records, p->records_count))
        return p->r->awaits_peers ? CR_ERR_BUSY : CR_ERR_NOT_FOUND;
    for (uint32_t i = 0; err == CR_OK && i < p->holes_count; i++)
        err = write_hole(p, i);
    return err;
}

enum cr_err cr_records_fill_pending(struct cr_records *r, const struct cr_log_hole *hole)
{
    struct pending *p = calloc(1, sizeof *p); /* few of its pages are ever touched */
    if (p == NULL) return cr_store_fail(&r->job->failure, CR_ERR_FULL, "out of memory");
    p->r = r;
    const enum cr_err err = fill(p, hole);
    free(p);
    return err;
}
