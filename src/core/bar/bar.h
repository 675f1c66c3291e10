/* SPDX-License-Identifier: Apache-2.0 */
/* bar.h: one barred author of one epoch: the reliable broadcasts of the lists that say which of its
 * vertices may be accepted (docs/spec/copies.md). A bar outlives the core of its epoch.
 *
 * Pure, for one thread. The host opens a bar with a proof or loads it from its record, and gives it
 * our list. It writes each change of the record durably. Nothing is sent or counted before that.
 *
 * Invariants:
 *   this node says each step of a broadcast once, also over restarts;
 *   no list counts before our own is durable, so the log shows which copies were our first ones;
 *   a peer has one vote in each step, so no input takes more memory.
 */
#ifndef CR_CORE_BAR_BAR_H
#define CR_CORE_BAR_BAR_H

#include "base/arena.h"
#include "consensus/committee.h"
#include "core/bar/record.h"

struct cr_bar_config {
    const struct cr_committee *committee; /* of the epoch; copied */
    struct cr_hash genesis_id;
    uint32_t author;
    uint32_t self; /* our seat; beyond the committee: none */
    void *context;
    /* `to` NULL: all peers. Frames may be lost. */
    void (*send)(void *context, const struct cr_authors *to, const uint8_t *frame, size_t count);
};

struct cr_bar; /* opaque; lives in the arena */

/* With a measuring arena it only counts and returns NULL. Then call one of the next two. */
struct cr_bar *cr_bar_init(struct cr_arena *arena, const struct cr_bar_config *config);
void cr_bar_open(struct cr_bar *bar, const uint8_t *proof, size_t count);
/* After the host has read the bytes of cr_bar_record. False: they are no record of this bar. */
CR_MUST_CHECK bool cr_bar_load(struct cr_bar *bar);
const struct cr_bar_record *cr_bar_record(const struct cr_bar *bar);

/* The author's vertices are broadcast in the rounds between these two, exclusively. */
void cr_bar_set_rounds(struct cr_bar *bar, uint32_t low, uint32_t high);

/* ---- our list ---- */
bool cr_bar_has_list(const struct cr_bar *bar);
/* Adds a vertex of one of the rounds, unless that round has one. The author calls it for each of
 * its vertices, also later. */
void cr_bar_add_to_list(struct cr_bar *bar, uint32_t round, const struct cr_hash *digest);
void cr_bar_end_list(struct cr_bar *bar);

/* ---- the disk ---- */
/* The bytes of the record to write now. False: none. When they are durable: cr_bar_end_write. */
bool cr_bar_begin_write(struct cr_bar *bar, size_t *offset, size_t *count);
void cr_bar_end_write(struct cr_bar *bar);
bool cr_bar_is_durable(const struct cr_bar *bar); /* proof and own list are */

/* ---- peers ---- */
/* A LIST or VOTES. Returns whether it had anything new. */
bool cr_bar_receive(struct cr_bar *bar, uint32_t peer, const struct cr_bar_message *message);
/* Sends all that this node has said, beginning with a proof of this kind. */
void cr_bar_repeat(struct cr_bar *bar, const struct cr_authors *to, enum cr_bar_kind proof);

/* ---- results ---- */
bool cr_bar_is_listed(const struct cr_bar *bar, uint32_t round, const struct cr_hash *digest);
/* Writes vertices that have become listed since the last call, and returns how many. */
uint32_t cr_bar_take_listed(struct cr_bar *bar, struct cr_ref *out, uint32_t count_max);

#endif
