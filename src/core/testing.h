/* SPDX-License-Identifier: Apache-2.0 */
/* testing.h: one core, SELF of a committee, for unit tests; the vertices of the others are written
 * by hand, and signed or not: a core does not look. Its host is the test itself. */
#ifndef CR_CORE_TESTING_H
#define CR_CORE_TESTING_H

#include <stdlib.h>
#include <string.h>

#include "core/core.h"

enum { SELF = 0, NODES = 4, OTHERS = 1 << 1 | 1 << 2 | 1 << 3, ALL = OTHERS | 1 << SELF };
enum { TESTING_ROUNDS = 4096 };

#define TESTING_WALL_MS UINT64_C(1700000000000) /* when the core is made */

static struct cr_committee committee;
static uint32_t core_protocol;                /* of the next core that is made */
static enum cr_row core_row = CR_ROW_CLASSIC; /* the same */
static struct cr_core *core;
static struct cr_effects effects; /* of the last step */
static void *memory;
static uint64_t now_us, sequence, commits;
static uint32_t bodies;
static struct cr_header proposal; /* the newest one, without transactions */
static struct cr_hash digests[TESTING_ROUNDS][NODES];

/* Of a test; NULL: nothing. */
static void (*before_step)(const struct cr_event *event);
static void (*on_effect)(const struct cr_effect *effect);

static inline void step(struct cr_event *event)
{
    now_us += 10;
    event->now_us = now_us;
    event->wall_ms = TESTING_WALL_MS + now_us / 1000;
    if (before_step != NULL) before_step(event);
    cr_core_step(core, event, &effects);
    for (uint32_t i = 0; i < effects.count; i++) {
        const struct cr_effect *effect = &effects.items[i];
        if (effect->kind == CR_EFFECT_PROPOSE) {
            proposal = *effect->header;
            proposal.payload_bytes = 0;
        }
        if (effect->kind == CR_EFFECT_STORE) sequence = effect->store.sequence;
        if (effect->kind == CR_EFFECT_COMMIT) commits++;
        if (on_effect != NULL) on_effect(effect);
    }
    cr_core_check(core);
}

static inline uint32_t count_effects(enum cr_effect_kind kind)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < effects.count; i++)
        count += effects.items[i].kind == kind;
    return count;
}

static inline void wait_us(uint64_t us)
{
    now_us += us;
    struct cr_event tick = {.kind = CR_EVENT_TICK};
    step(&tick);
}

static inline struct cr_core_config usual_config(void)
{
    return (struct cr_core_config){
        .committee = &committee,
        .self = SELF,
        .gc_depth = 40,
        .round_delay_us = 100,
        .idle_delay_us = 100,
        .round_timeout_us = 2000,
        .round_timeout_us_max = 100000,
        .payload_bytes_max = 1000,
    };
}

/* A fresh core, before its first event; free_core ends it. */
static inline void make_core(const uint64_t *stakes, uint32_t nodes,
                             const struct cr_core_config *config)
{
    const struct cr_hash genesis_id = {{1, 2, 3}};
    const enum cr_err err = cr_committee_init(&committee, &genesis_id, 0, stakes, nodes);
    CR_ASSERT(err == CR_OK);
    committee.protocol = core_protocol;
    committee.row = core_row;
    struct cr_arena arena;
    cr_arena_init_measure(&arena);
    (void)cr_core_init(&arena, config);
    cr_effects_init(&arena, &effects, config);
    memory = aligned_alloc(64, arena.bytes_used);
    cr_arena_init(&arena, memory, arena.bytes_used);
    core = cr_core_init(&arena, config);
    cr_effects_init(&arena, &effects, config);
    now_us = sequence = commits = 0;
    bodies = 0;
}

static inline void free_core(void)
{
    free(memory);
    memory = NULL;
}

static inline void send_status(uint32_t peer, uint64_t commit_index)
{
    struct cr_event status = {.kind = CR_EVENT_STATUS, .peer = peer};
    status.status.commit_index = commit_index;
    status.status.oldest_commit = 1;
    step(&status);
}

/* Starts a core that has only its guard record; its peers claim `commit_index`. */
static inline void start_configured(const struct cr_core_config *config, struct cr_event start,
                                    uint64_t commit_index)
{
    static const uint64_t stakes[NODES] = {1, 1, 1, 1};
    make_core(stakes, NODES, config);
    start.kind = CR_EVENT_START;
    step(&start);
    for (uint32_t p = 1; p < NODES; p++) {
        struct cr_event up = {.kind = CR_EVENT_PEER, .peer = p, .up = true};
        step(&up);
        send_status(p, commit_index);
    }
}

static inline void start_core(uint32_t signed_round, uint64_t commit_index)
{
    const struct cr_core_config config = usual_config();
    start_configured(&config, (struct cr_event){.signed_round = signed_round}, commit_index);
}

static inline struct cr_core_stats core_stats(void)
{
    struct cr_core_stats stats;
    cr_core_stats(core, &stats);
    return stats;
}

/* ---- vertices ---- */

static inline struct cr_hash digest_of(const struct cr_header *header)
{
    static uint8_t bytes[CR_HEADER_BYTES_MAX];
    return cr_header_digest(bytes, cr_header_encode(header, bytes, sizeof bytes));
}

/* A header with the vertices of the round before as parents, one for each bit of `parents`. */
static inline struct cr_header *write_header(uint32_t round, uint32_t author, uint32_t parents)
{
    static struct cr_header header;
    memset(&header, 0, sizeof header);
    header.round = round;
    header.author = author;
    header.validators_count = NODES;
    header.timestamp_ms = TESTING_WALL_MS;
    for (uint32_t a = 0; a < NODES; a++) {
        if ((parents >> a & 1) == 0) continue;
        cr_authors_add(&header.parents, a);
        header.parent_digests[a] =
            round == 1 ? cr_committee_genesis_digest(&committee, a) : digests[round - 1][a];
    }
    return &header;
}

/* From its author; one of ours from a peer that has kept it. */
static inline void deliver(const struct cr_header *header)
{
    const uint32_t peer = header->author == SELF ? 1 : header->author;
    struct cr_event event = {.kind = CR_EVENT_VERTEX, .peer = peer};
    event.vertex = (struct cr_event_vertex){header, digest_of(header), ++bodies};
    digests[header->round][header->author] = event.vertex.digest;
    step(&event);
}

static inline void deliver_round(uint32_t round, uint32_t authors, uint32_t parents)
{
    for (uint32_t a = 0; a < NODES; a++) {
        if (authors >> a & 1) deliver(write_header(round, a, parents));
    }
}

static inline void seal(const struct cr_header *header)
{
    struct cr_event sealed = {.kind = CR_EVENT_SEALED};
    sealed.vertex = (struct cr_event_vertex){header, digest_of(header), ++bodies};
    step(&sealed);
}

/* Signs and stores our proposal. */
static inline void sign_own(void)
{
    const struct cr_header header = proposal;
    digests[header.round][SELF] = digest_of(&header);
    seal(&header);
    struct cr_event stored = {.kind = CR_EVENT_STORED, .sequence = sequence};
    step(&stored);
}

#endif
