/* SPDX-License-Identifier: Apache-2.0 */
/* disk.h: the disk thread. It appends records to the segment log in order and makes them durable.
 *
 * It appends all waiting records together (group commit). If a vertex of this node is among them,
 * one fdatasync makes them durable at once, and then the guard is written and synced. The vertex
 * may be sent before that, unless the guard would then be more than one round behind. Vertices of
 * others, commit records and the guard of a `last` vertex are synced with the next own vertex, at
 * the latest CR_DISK_LINGER_MS after they were written. A few idle records wait longer.
 *
 * A failure is final: the thread writes nothing more and reports it to the main loop. */
#ifndef CR_NODE_PIPELINE_DISK_H
#define CR_NODE_PIPELINE_DISK_H

#include "base/histogram.h"
#include "store/keys/guard.h"
#include "store/log/log.h"

enum {
    CR_DISK_ITEMS_MAX = 16384, /* > twice what one step of the core can store */
    CR_DISK_PAUSE_MS = 100,    /* after an own vertex; less than a pause between idle rounds */
    CR_DISK_LINGER_MS = 20,
    CR_DISK_IDLE_LINGER_MS = 1000,
    CR_DISK_PUT_OFF_BYTES = 64 * 1024, /* writing more would delay the next own vertex */
};

struct cr_disk_item {
    enum cr_log_kind kind;
    uint32_t tag;         /* for the owner: a body handle, or the slot of a commit */
    const uint8_t *bytes; /* borrowed until the item comes back */
    size_t bytes_count;
    uint64_t sequence; /* of the STORE effect; 0 for commit records */
    bool own;          /* an own vertex: write it to the guard */
    bool is_draft;     /* for the owner */
    bool last;         /* of an own vertex: probably no other one follows at once */
    bool is_needed;    /* own, and no round ends without it: a pause makes the guard exact */
    bool lost;         /* first mark the guard as lost */
    bool is_idle;      /* it has no transaction, and ends no epoch */
    bool awaited;      /* the main loop is woken as soon as it is written */
    struct cr_guard_record guard;
    struct cr_log_position position; /* out: its place in the log */
};

struct cr_disk;

struct cr_disk *cr_disk_start(struct cr_log *log, struct cr_guard *guard, int wake_fd);
/* Makes everything durable. False: the disk has failed; *failure says why. NULL is allowed. */
CR_MUST_CHECK bool cr_disk_stop(struct cr_disk *disk, struct cr_store_failure *failure);

/* Main loop, when all own vertices are durable: later ones go to this guard. The last one is
 * brought up to date, and can be closed afterwards. */
void cr_disk_use_guard(struct cr_disk *disk, struct cr_guard *guard);

/* Main loop. False: the queue is full (CR_DISK_ITEMS_MAX). */
bool cr_disk_put(struct cr_disk *disk, const struct cr_disk_item *item);
/* Main loop: lets the thread write what was put. */
void cr_disk_kick(struct cr_disk *disk);
/* The same, but only for an item that is `own`, `lost` or `awaited`, or CR_DISK_PUT_OFF_BYTES. */
void cr_disk_kick_if_urgent(struct cr_disk *disk);
bool cr_disk_has_put_off(const struct cr_disk *disk); /* items that were put since the last kick */
bool cr_disk_has_own(const struct cr_disk *disk);     /* an own vertex that is not durable yet */
uint32_t cr_disk_room(const struct cr_disk *disk);
/* Main loop: the next item that was written to the log, but may not be durable yet. False: there is
 * none. */
bool cr_disk_take(struct cr_disk *disk, struct cr_disk_item *item);
/* The greatest STORE sequence that is durable. */
uint64_t cr_disk_durable(const struct cr_disk *disk);
/* True: the disk has failed, and *failure explains it. */
bool cr_disk_failed(struct cr_disk *disk, struct cr_store_failure *failure);

struct cr_disk_stats {
    uint64_t syncs;
    struct cr_histogram sync_us; /* of the log */
};
void cr_disk_stats(struct cr_disk *disk, struct cr_disk_stats *out);

#endif
