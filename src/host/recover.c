/* SPDX-License-Identifier: Apache-2.0 */
/* recover.c: restores the state and the core from the log (docs/spec/log.md, "Recovery").
 *
 *   1. Roll the executed state forward: execute every commit in the log after the executed
 *      head. An empty or rebuilt state begins at the genesis.
 *   2. Restore the core: the head of the last logged commit, then every logged vertex above its
 *      horizon. A vertex is committed if the state knows its position.
 *
 * With io.log.skip, both pass holes whose records they do not need (docs/spec/lost-records.md).
 */
#include <string.h>

#include "host/host_internal.h"
#include "host/stand_ins.h"
#include "wire/draft.h"

/* Hash table from digest to position in the log, for the vertices that a later commit can contain.
 * Open addressing, at most half full. When it is full it is rebuilt without the vertices that the
 * horizon has passed. */
enum {
    PLACES_BITS_MIN = 10,
    PLACES_BITS_MAX = 18,
    PLACES_MAX = 1 << PLACES_BITS_MAX,
    VERTICES_MAX = CR_LOG_RECORD_BYTES_MAX / CR_REF_BYTES, /* of one commit */
};
_Static_assert((int)PLACES_MAX >= 2 * (int)CR_HELD_VERTICES_MAX, "all that can be restored fits");

struct place {
    struct cr_hash digest;
    struct cr_log_position position; /* sequence 0: free */
    uint64_t epoch;
    uint32_t round;
};

struct places {
    struct place *items, *other; /* [PLACES_MAX]; the first 1 << bits are used */
    uint32_t bits, count;
    uint64_t epoch;   /* vertices of older epochs cannot be committed ... */
    uint32_t horizon; /* ... nor those of this epoch up to this round */
};

/* What the last walk through the log has passed. */
struct holes {
    struct cr_log_position first;
    uint64_t last, records;
};

struct cr_recovery {
    struct holes holes;
    struct cr_stand_ins stand_ins;
    uint32_t own_listed; /* the round of our newest vertex or draft in the window */
    struct places places;
    struct cr_log_position *vertices; /* vertex positions of the commit being executed */
    struct cr_vertex vertex;
    struct cr_core_head head; /* of the last commit in the log */
    struct cr_log_position scan;
    struct cr_guard_record own;   /* our newest vertex above the horizon; round 0: none */
    struct cr_log_position draft; /* the last one of the running epoch; sequence 0: none */
    uint64_t replayed;
    bool with_core;
    bool ended; /* io.go_on has ended the recovery early */
};

/* ---- places ---- */

static void clear_places(struct places *places)
{
    places->bits = PLACES_BITS_MIN;
    places->count = 0;
    memset(places->items, 0, ((size_t)1 << places->bits) * sizeof places->items[0]);
}

static struct place *find_place(const struct places *places, const struct cr_hash *digest)
{
    const uint32_t mask = (1u << places->bits) - 1;
    uint32_t i = (uint32_t)cr_load_le(digest->bytes, 4) & mask;
    while (places->items[i].position.sequence > 0 &&
           !cr_hash_equal(&places->items[i].digest, digest))
        i = (i + 1) & mask;
    return &places->items[i];
}

/* False: more vertices lie above the horizon than a core can hold. */
static bool rebuild_places(struct places *places)
{
    const struct places old = *places;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < 1u << old.bits; i++) {
        struct place *place = &old.items[i];
        if (place->epoch < old.epoch || (place->epoch == old.epoch && place->round <= old.horizon))
            place->position.sequence = 0;
        kept += place->position.sequence > 0;
    }
    places->items = old.other;
    places->other = old.items;
    clear_places(places);
    while (kept > 1u << places->bits >> 2 && places->bits < PLACES_BITS_MAX)
        places->bits++;
    if (kept > 1u << places->bits >> 1) return false;
    memset(places->items, 0, ((size_t)1 << places->bits) * sizeof places->items[0]);
    for (uint32_t i = 0; i < 1u << old.bits; i++) {
        if (old.items[i].position.sequence > 0)
            *find_place(places, &old.items[i].digest) = old.items[i];
    }
    places->count = kept;
    return true;
}

/* If a digest is there already, its first position stays. False: there are too many. */
static bool add_place(struct places *places, const struct cr_vertex *vertex,
                      const struct cr_log_position *position)
{
    if (places->count >= 1u << places->bits >> 1 && !rebuild_places(places)) return false;
    struct place *place = find_place(places, &vertex->digest);
    if (place->position.sequence > 0) return true;
    *place = (struct place){.digest = vertex->digest,
                            .position = *position,
                            .epoch = vertex->header.epoch,
                            .round = vertex->header.round};
    places->count++;
    return true;
}

/* ---- commits ---- */

static enum cr_err damaged(struct cr_host_failure *failure, enum cr_err err, const char *what,
                           const struct cr_log_position *position)
{
    *failure = (struct cr_host_failure){
        .problem = CR_HOST_LOG_DAMAGED, .err = err, .what = what, .sequence = position->sequence};
    return err;
}

/* Executes a logged commit, unless the state already contains it. */
static enum cr_err replay(struct cr_host *host, const struct cr_logged_commit *logged,
                          struct cr_host_failure *failure)
{
    const struct cr_log_position *position = &logged->position;
    const struct cr_commit_view *commit = &logged->commit;
    struct cr_recovery *r = host->recovery;
    const struct cr_ledger_head *head = host->io.head(host->io.context);
    const struct cr_commit *record = &commit->head;
    if (record->index <= head->index) return CR_OK;
    /* The first commit names no previous one, but the ledger's head names the genesis then. */
    const bool follows = head->index == 0 ? cr_hash_is_zero(&record->previous)
                                          : cr_hash_equal(&record->previous, &head->commit_digest);
    if (record->index != head->index + 1 || !follows)
        return damaged(failure, CR_ERR_CORRUPT, "a commit does not follow the executed one",
                       position);
    for (uint32_t i = 0; i < record->vertices_count; i++) {
        const struct cr_ref vertex = cr_commit_view_vertex(commit, i);
        r->vertices[i] = find_place(&r->places, &vertex.digest)->position;
        if (r->vertices[i].sequence == 0)
            return damaged(failure, CR_ERR_CORRUPT, "a committed vertex is not in the log",
                           position);
    }
    r->replayed++;
    const enum cr_err err = host->io.replay(host->io.context, logged, r->vertices);
    return err == CR_OK ? CR_OK : cr_host_fail(failure, err, CR_HOST_OUTSIDE);
}

static void note_head(struct cr_recovery *r, const struct cr_commit *commit,
                      const struct cr_hash *digest, const struct cr_commit_record *record)
{
    r->places.epoch = commit->closing ? commit->epoch + 1 : commit->epoch;
    r->places.horizon = commit->closing ? 0 : commit->gc_round;
    r->scan = record->scan;
    r->head = (struct cr_core_head){.commit_index = commit->index,
                                    .commit_digest = *digest,
                                    .leader_round = commit->leader_round,
                                    .gc_round = commit->gc_round,
                                    .timestamp_ms = commit->timestamp_ms};
    CR_ASSERT(record->schedule_bytes <= sizeof r->head.schedule.bytes);
    memcpy(r->head.schedule.bytes, record->schedule, record->schedule_bytes);
}

static enum cr_err on_commit(struct cr_host *host, const struct cr_log_position *position,
                             size_t count, struct cr_host_failure *failure)
{
    struct cr_recovery *r = host->recovery;
    struct cr_logged_commit logged = {.position = *position};
    enum cr_err err =
        cr_commit_record_open(host->log_record, count, &logged.record, &logged.commit);
    if (err != CR_OK || logged.record.schedule_bytes > CR_SCHEDULE_STATE_BYTES)
        return damaged(failure, CR_ERR_CORRUPT, "not a commit record", position);
    logged.digest = cr_commit_view_digest(&logged.commit);
    err = replay(host, &logged, failure);
    /* A recovery abandons the commits that a hole keeps from being executed. */
    if (err != CR_OK && failure->problem == CR_HOST_LOG_DAMAGED && r->holes.records > 0 &&
        !r->with_core)
        return CR_OK;
    if (err == CR_OK && logged.commit.head.index > r->head.commit_index)
        note_head(r, &logged.commit.head, &logged.digest, &logged.record);
    return err;
}

static enum cr_err read_next(struct cr_host *host, struct cr_log_position *position,
                             enum cr_log_kind *kind, size_t *count)
{
    const struct cr_log_reader *log = &host->io.log;
    return log->next(log->context, position, kind, host->log_record, CR_LOG_RECORD_BYTES_MAX,
                     count);
}

/* The same, but it passes holes if it may. *here: the record that was read, or has failed. */
static enum cr_err read_next_intact(struct cr_host *host, struct cr_log_position *position,
                                    struct cr_log_position *here, enum cr_log_kind *kind,
                                    size_t *count)
{
    const struct cr_log_reader *log = &host->io.log;
    struct holes *holes = &host->recovery->holes;
    for (;;) {
        *here = *position;
        const enum cr_err err = read_next(host, position, kind, count);
        if (err == CR_OK || err == CR_ERR_NOT_FOUND) return err;
        if (!log->skip || !log->skip(log->context, position)) return err;
        CR_ASSERT(position->sequence > here->sequence);
        if (holes->records == 0) holes->first = *here;
        holes->last = position->sequence - 1;
        holes->records += position->sequence - here->sequence;
    }
}

static enum cr_err roll_forward(struct cr_host *host, struct cr_log_position position,
                                struct cr_host_failure *failure)
{
    struct cr_recovery *r = host->recovery;
    for (;;) {
        enum cr_log_kind kind;
        size_t count;
        struct cr_log_position here;
        enum cr_err err = read_next_intact(host, &position, &here, &kind, &count);
        if (err == CR_ERR_NOT_FOUND) return CR_OK;
        if (err != CR_OK) return damaged(failure, err, "cannot be read", &here);
        if (kind == CR_LOG_BLANK) continue;
        if (kind == CR_LOG_COMMIT) {
            err = on_commit(host, &here, count, failure);
            if (err != CR_OK) return err;
            r->ended = !host->io.go_on(host->io.context, r->replayed, &here);
            if (r->ended) return CR_OK;
            continue;
        }
        if (cr_vertex_decode(host->log_record, count, &r->vertex) != CR_OK)
            return damaged(failure, CR_ERR_CORRUPT, "not a vertex", &here);
        if (!add_place(&r->places, &r->vertex, &here))
            return damaged(failure, CR_ERR_FULL, "too many vertices", &here);
    }
}

/* Reads the record of an executed commit. CR_ERR_NOT_FOUND: the log ends before it.
 * CR_ERR_CORRUPT: the state does not know where it is. */
static enum cr_err read_executed(struct cr_host *host, uint64_t index,
                                 struct cr_commit_place *place, size_t *count)
{
    const struct cr_log_reader *log = &host->io.log;
    enum cr_log_kind kind;
    if (!log->find_commit(log->context, index, place)) return CR_ERR_CORRUPT;
    const enum cr_err err = cr_log_reader_read(log, &place->position, &kind, host->log_record,
                                               CR_LOG_RECORD_BYTES_MAX, count);
    return err == CR_OK && kind != CR_LOG_COMMIT ? CR_ERR_CORRUPT : err;
}

/* Sets where to begin reading: at the scan position of the executed head, or at the first record if
 * nothing of the log was executed. If holes may be passed, an earlier commit will do. But no core
 * may append to a log that ends before the head: the state names positions there. */
static enum cr_err find_begin(struct cr_host *host, struct cr_host_failure *failure)
{
    const struct cr_log_reader *log = &host->io.log;
    const struct cr_log_floor floor = cr_log_reader_floor(log);
    uint64_t index = host->io.head(host->io.context)->index;
    struct cr_commit_place place = {.position.sequence = 1};
    size_t count = 0;
    host->recovery->scan = floor.position;
    if (index == floor.commit) return CR_OK;

    enum cr_err err = log->begin(log->context);
    if (err != CR_OK) return cr_host_fail(failure, err, CR_HOST_STATE_DAMAGED);
    enum cr_err read = read_executed(host, index, &place, &count);
    const bool may_pass = log->skip && read != CR_ERR_CORRUPT &&
                          (read != CR_ERR_NOT_FOUND || !host->recovery->with_core);
    while (may_pass && read != CR_OK && --index > floor.commit)
        read = read_executed(host, index, &place, &count);
    err = log->end(log->context);
    if (err != CR_OK) return cr_host_fail(failure, err, CR_HOST_STATE_DAMAGED);
    if (read == CR_OK) return on_commit(host, &place.position, count, failure);
    if (may_pass) return CR_OK;
    *failure = (struct cr_host_failure){
        .problem = CR_HOST_STATE_AHEAD, .err = CR_ERR_CORRUPT, .sequence = place.position.sequence};
    return CR_ERR_CORRUPT;
}

/* ---- a window with holes ---- */

static bool has_one_member(const struct cr_host *host)
{
    return cr_authors_count(&host->view.committee.members) == 1;
}

static bool are_listed(const struct cr_recovery *r, const struct cr_commit_view *commit)
{
    for (uint32_t i = 0; i < commit->head.vertices_count; i++) {
        const struct cr_ref vertex = cr_commit_view_vertex(commit, i);
        if (vertex.round > r->head.gc_round &&
            find_place(&r->places, &vertex.digest)->position.sequence == 0)
            return false;
    }
    return true;
}

/* Whether the log has all committed vertices above the horizon: the scores depend on their parents.
 * Only the commits name them, so if a commit is lost, all lost records must be commits. */
static bool has_committed_vertices(struct cr_host *host)
{
    const struct cr_recovery *r = host->recovery;
    uint64_t lost_commits = 0;
    for (uint64_t index = r->head.commit_index; index > host->view.epoch.index; index--) {
        struct cr_commit_place place;
        struct cr_commit_record record;
        struct cr_commit_view commit;
        size_t count = 0;
        const enum cr_err err = read_executed(host, index, &place, &count);
        if (err == CR_ERR_CORRUPT) return false;
        if (place.position.sequence < r->scan.sequence) break;
        lost_commits += err != CR_OK;
        if (err != CR_OK) continue;
        if (cr_commit_record_open(host->log_record, count, &record, &commit) != CR_OK ||
            !are_listed(r, &commit))
            return false;
    }
    return lost_commits == 0 || lost_commits == r->holes.records;
}

/* Whether a hole may have taken our newest vertex. The guard does not know a later record. */
static bool may_have_lost_own(const struct cr_host *host)
{
    const struct cr_recovery *r = host->recovery;
    const struct cr_guard_record *guard = &host->config.guard;
    const uint64_t epoch = host->view.epoch.number;
    if (guard->epoch > epoch) return true;
    if (!cr_host_is_member(&host->view)) return false;
    if (r->holes.last > guard->log_sequence) return true;
    return guard->epoch == epoch && guard->round > cr_max32(r->own_listed, r->head.gc_round);
}

static enum cr_err restore_stand_ins(struct cr_host *host)
{
    struct cr_recovery *r = host->recovery;
    const struct cr_log_position newest = host->newest;
    for (uint32_t round = r->head.gc_round + 1; round < r->head.leader_round; round++) {
        if (!cr_stand_ins_make(&r->stand_ins, &host->view.committee, round, &r->vertex)) continue;
        const uint32_t body = host->io.restore(host->io.context, &r->vertex, 0, &r->holes.first);
        if (body == CR_HOST_NO_BODY) return CR_ERR_FULL;
        /* Each start must meet the hole until the horizon has passed this round. */
        cr_host_note_position(host, round, &r->holes.first);
        cr_host_step(host,
                     &(struct cr_event){.kind = CR_EVENT_RESTORE_VERTEX,
                                        .committed = true,
                                        .vertex = {&r->vertex.header, r->vertex.digest, body}});
    }
    host->newest = newest;
    return CR_OK;
}

/* CR_ERR_CHECKSUM: the core needs one of the lost records. */
static enum cr_err bridge_holes(struct cr_host *host)
{
    const struct cr_recovery *r = host->recovery;
    if (may_have_lost_own(host)) return CR_ERR_CHECKSUM;
    if (!has_one_member(host)) return has_committed_vertices(host) ? CR_OK : CR_ERR_CHECKSUM;
    if (r->own_listed > r->stand_ins.highest + 1) return CR_ERR_CHECKSUM; /* a draft's parent */
    if (!cr_stand_ins_suffice(&r->stand_ins, r->head.leader_round)) return CR_ERR_CHECKSUM;
    return restore_stand_ins(host);
}

/* ---- the core ---- */

static enum cr_err restore_vertex(struct cr_host *host, const struct cr_log_position *position)
{
    struct cr_recovery *r = host->recovery;
    const struct cr_log_reader *log = &host->io.log;
    const struct cr_header *header = &r->vertex.header;
    struct cr_log_position committed_at, next = *position;
    enum cr_log_kind kind;
    size_t count;
    enum cr_err err = read_next(host, &next, &kind, &count);
    if (err == CR_OK) err = cr_vertex_decode(host->log_record, count, &r->vertex);
    if (err != CR_OK) return err;
    const uint32_t body = host->io.restore(host->io.context, &r->vertex, (uint32_t)count, position);
    if (body == CR_HOST_NO_BODY) return CR_ERR_FULL;
    if (header->author == host->view.self && header->round > r->own.round) {
        r->own = (struct cr_guard_record){
            .epoch = header->epoch, .round = header->round, .digest = r->vertex.digest};
    }
    struct cr_event event = {.kind = CR_EVENT_RESTORE_VERTEX};
    event.committed = log->find_vertex(log->context, &r->vertex.digest, &committed_at);
    event.vertex =
        (struct cr_event_vertex){.header = header, .digest = r->vertex.digest, .body = body};
    cr_host_step(host, &event);
    return CR_OK;
}

/* Lists every vertex of the running epoch above the horizon, each once: the log may contain it
 * twice. `position` ends where reading has stopped. */
static enum cr_err list_window(struct cr_host *host, struct cr_log_position *position)
{
    struct cr_recovery *r = host->recovery;
    const struct cr_header *header = &r->vertex.header;
    enum cr_err err = CR_OK;
    clear_places(&r->places);
    r->holes = (struct holes){0};
    r->stand_ins.horizon = r->head.gc_round;
    while (err == CR_OK) {
        enum cr_log_kind kind;
        size_t count;
        struct cr_log_position here;
        err = read_next_intact(host, position, &here, &kind, &count);
        if (err != CR_OK || kind != CR_LOG_VERTEX) continue;
        err = cr_vertex_decode(host->log_record, count, &r->vertex);
        if (err != CR_OK) continue;
        const bool is_draft = cr_draft_epoch(&r->vertex) == host->view.epoch.number;
        const bool is_of_epoch = header->epoch == host->view.epoch.number;
        if (is_draft) r->draft = here;
        if ((is_draft || is_of_epoch) && header->author == host->view.self)
            r->own_listed = cr_max32(r->own_listed, header->round);
        if (!is_of_epoch || header->round <= r->head.gc_round) continue;
        if (find_place(&r->places, &r->vertex.digest)->position.sequence > 0) continue;
        if (!add_place(&r->places, &r->vertex, &here)) return CR_ERR_FULL;
        cr_host_note_position(host, header->round, &here);
        if (has_one_member(host)) cr_stand_ins_note(&r->stand_ins, &r->vertex);
    }
    return err == CR_ERR_NOT_FOUND ? CR_OK : err;
}

/* Restores the listed vertices of *round, which then becomes the next that has any, or 0. */
static enum cr_err restore_round(struct cr_host *host, uint32_t *round,
                                 struct cr_log_position *position)
{
    const struct places *places = &host->recovery->places;
    uint32_t next = 0;
    for (const struct place *p = places->items; p < places->items + (1u << places->bits); p++) {
        if (p->position.sequence == 0) continue;
        if (p->round > *round && (next == 0 || p->round < next)) next = p->round;
        if (p->round != *round) continue;
        *position = p->position;
        const enum cr_err err = restore_vertex(host, position);
        if (err != CR_OK) return err;
    }
    *round = next;
    return CR_OK;
}

/* Our last draft, unless the log has its vertex, too. */
static enum cr_err restore_draft(struct cr_host *host)
{
    struct cr_recovery *r = host->recovery;
    const struct cr_vertex *vertex = &r->vertex;
    struct cr_log_position next = r->draft;
    enum cr_log_kind kind;
    size_t count;
    enum cr_err err = read_next(host, &next, &kind, &count);
    if (err == CR_OK) err = cr_vertex_decode(host->log_record, count, &r->vertex);
    if (err != CR_OK) return err;
    const uint32_t round = vertex->header.round;
    if (vertex->header.author != host->view.self) return CR_OK;
    if (round <= r->own.round || round <= r->head.gc_round) return CR_OK;
    cr_draft_open(host->log_record, vertex->header_bytes);
    err = cr_vertex_decode(host->log_record, count, &r->vertex);
    if (err != CR_OK) return err;
    const uint32_t body =
        host->io.restore_draft(host->io.context, vertex, host->log_record, (uint32_t)count);
    if (body == CR_HOST_NO_BODY) return CR_ERR_FULL;
    r->own = (struct cr_guard_record){
        .epoch = vertex->header.epoch, .round = round, .digest = vertex->digest};
    cr_host_note_position(host, round, &r->draft);
    cr_drafts_restore(host, &(struct cr_event_vertex){&vertex->header, vertex->digest, body});
    return CR_OK;
}

/* By ascending rounds. In the order of the log a committed vertex can come before its ancestors,
 * and liars can have used up the room for missing vertices with references that were never
 * logged. */
static enum cr_err restore_window(struct cr_host *host, struct cr_host_failure *failure)
{
    const struct cr_log_reader *log = &host->io.log;
    struct cr_log_position position = host->recovery->scan;
    enum cr_err err = log->begin(log->context);
    if (err != CR_OK) return cr_host_fail(failure, err, CR_HOST_STATE_DAMAGED);
    err = list_window(host, &position);
    if (err == CR_OK && host->recovery->holes.records > 0) {
        position = host->recovery->holes.first;
        err = bridge_holes(host);
    }
    for (uint32_t round = 1; err == CR_OK && round > 0;)
        err = restore_round(host, &round, &position);
    if (err == CR_OK && host->recovery->draft.sequence > 0) err = restore_draft(host);
    const enum cr_err of_state = log->end(log->context);
    if (err != CR_OK) return damaged(failure, err, "cannot be restored", &position);
    /* In a damaged state, committed vertices may have passed for uncommitted ones. */
    return of_state == CR_OK ? CR_OK : cr_host_fail(failure, of_state, CR_HOST_STATE_DAMAGED);
}

/* Finds the highest round that may have been signed, and records it in the guard if the guard does
 * not have it. */
static enum cr_err reconcile_guard(struct cr_host *host, struct cr_host_failure *failure)
{
    const struct cr_recovery *r = host->recovery;
    const struct cr_guard_record *guard = &host->config.guard;
    const uint64_t epoch = host->view.epoch.number;
    const uint32_t round = guard->epoch == epoch ? guard->round : 0;
    host->start_round =
        cr_core_signed_round(round, cr_host_guard_may_lag(host), r->own.round, r->head.gc_round);
    if (guard->epoch > epoch) return CR_OK; /* the node is an observer until that epoch */
    if (host->start_round <= round) return CR_OK;
    if (host->guard_lost) return CR_OK;
    if (host->start_round > r->own.round)
        return cr_host_retire_round(host, host->start_round, failure);
    if (host->io.write_guard(host->io.context, &r->own)) return CR_OK;
    return cr_host_fail(failure, CR_ERR_IO, CR_HOST_OUTSIDE);
}

static enum cr_err restore_core(struct cr_host *host, struct cr_host_failure *failure)
{
    struct cr_recovery *r = host->recovery;
    const struct cr_ledger_head *executed = host->io.head(host->io.context);
    if (executed->index > cr_max(r->head.commit_index, executed->epoch.index)) {
        return damaged(failure, CR_ERR_CORRUPT, "the last commit of the state is lost",
                       r->holes.records > 0 ? &r->holes.first : &r->scan);
    }
    enum cr_err err = cr_host_begin_epoch(host, failure);
    if (err != CR_OK) return err;
    if (r->head.commit_index > host->view.epoch.index) {
        struct cr_event event = {.kind = CR_EVENT_RESTORE_HEAD, .head = &r->head};
        cr_host_step(host, &event);
    } else {
        r->head.gc_round = r->head.leader_round = 0; /* that commit belongs to the epoch before */
    }
    host->newest = r->scan;
    err = restore_window(host, failure);
    return err == CR_OK ? reconcile_guard(host, failure) : err;
}

/* ---- memory ---- */

/* `host`: NULL when the arena only measures. */
static void init_recovery(struct cr_arena *arena, struct cr_host *host)
{
    struct cr_recovery *r = cr_arena_take(arena, 1, sizeof *r);
    struct place *items = cr_arena_take_raw(arena, PLACES_MAX, sizeof *items);
    struct place *other = cr_arena_take_raw(arena, PLACES_MAX, sizeof *other);
    uint8_t *record = cr_arena_take_raw(arena, 1, CR_LOG_RECORD_BYTES_MAX);
    struct cr_log_position *vertices = cr_arena_take_raw(arena, VERTICES_MAX, sizeof *vertices);
    if (!host) return;
    r->places = (struct places){.items = items, .other = other};
    r->vertices = vertices;
    clear_places(&r->places);
    host->recovery = r;
    host->log_record = record;
}

size_t cr_host_recovery_bytes(void)
{
    struct cr_arena arena;
    cr_arena_init_measure(&arena);
    init_recovery(&arena, NULL);
    return arena.bytes_used;
}

static enum cr_err read_log(struct cr_host *host, struct cr_arena *arena, bool with_core,
                            struct cr_host_failure *failure)
{
    init_recovery(arena, host);
    host->recovery->with_core = with_core;
    enum cr_err err = find_begin(host, failure);
    if (err == CR_OK) err = roll_forward(host, host->recovery->scan, failure);
    if (err == CR_OK && with_core && !host->recovery->ended) err = restore_core(host, failure);
    host->recovery = NULL;
    host->log_record = NULL;
    return err;
}

enum cr_err cr_host_recover(struct cr_host *host, struct cr_arena *arena,
                            struct cr_host_failure *failure)
{
    return read_log(host, arena, true, failure);
}

enum cr_err cr_host_replay(struct cr_host *host, struct cr_arena *arena,
                           struct cr_host_failure *failure)
{
    return read_log(host, arena, false, failure);
}
