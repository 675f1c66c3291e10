/* SPDX-License-Identifier: Apache-2.0 */
/* bars.h: the bars of a node (core/bar/bar.h), of the running epoch and of those that have no
 * certificate of their end yet. Only the files of the host include this header. */
#ifndef CR_HOST_BARS_H
#define CR_HOST_BARS_H

#include "core/bar/bar.h"
#include "host/host.h"
#include "wire/evidence.h"

enum cr_bar_state {
    CR_BAR_FREE = 0,
    CR_BAR_ON_DISK, /* of an earlier run, and not loaded: its epoch has not begun here yet */
    CR_BAR_PROVEN,  /* the core still takes first copies */
    CR_BAR_LISTING, /* our list waits for the log */
    CR_BAR_ACTIVE,
};

/* A place in memory and on the disk. */
struct cr_host_bar {
    enum cr_bar_state state;
    struct cr_bar_name name;
    struct cr_bar *bar;
    uint32_t low, horizon;      /* our list has the rounds between these two from the log, ... */
    uint64_t stored;            /* ... when this STORE is durable */
    struct cr_authors knowing;  /* peers that have sent their proof on this connection */
    struct cr_authors due;      /* peers to which all is to be repeated, ... */
    enum cr_bar_kind due_proof; /* ... beginning with this */
    uint64_t repeat_us;         /* not before */
    uint64_t to_all_us;         /* before this, a stuck peer causes no repeat to the others */
};

struct cr_host_bars {
    struct cr_host_bar places[CR_HOST_BARS_MAX];
    uint32_t end;         /* all places from here on are free */
    bool has_read;        /* the names on the disk */
    bool is_syncing;      /* io.sync_bars runs */
    bool is_pending;      /* something has happened since cr_bars_run */
    uint64_t wake_us;     /* meaningless while `end` is 0 */
    struct cr_event told; /* the last BARS of the running core; kind 0: none */
    struct {
        uint64_t index, since_us, patience_us;
    } progress;                  /* of the commits */
    struct cr_evidence evidence; /* scratch, like the next two */
    uint8_t bytes[CR_EVIDENCE_BYTES_MAX];
    uint8_t *record; /* [CR_LOG_RECORD_BYTES_MAX] */
};

/* ---- bars.c: which bars there are ---- */
/* Before the new core gets an event. */
CR_MUST_CHECK enum cr_err cr_bars_begin_epoch(struct cr_host *host);
/* The core has found two copies of a slot. */
void cr_bars_on_conflict(struct cr_host *host, const struct cr_host_conflict *conflict);
/* Returns whether it had anything new. */
bool cr_bars_on_message(struct cr_host *host, uint32_t peer, const struct cr_bar_message *message);
void cr_bars_on_peer(struct cr_host *host, uint32_t peer);
void cr_bars_on_status(struct cr_host *host, uint32_t peer, uint64_t epoch);
/* Our vertex is durable. */
void cr_bars_on_own_vertex(struct cr_host *host, uint32_t round);
void cr_bars_drop_ended(struct cr_host *host);

/* Whether a vertex of the running epoch may enter the DAG beside other copies. `is_confirmed`: a
 * confirmed commit names it. */
bool cr_bars_allow(const struct cr_host *host, const struct cr_ref *ref, bool is_confirmed);
/* Whether the core would not accept it now. */
bool cr_bars_forbid(const struct cr_host *host, const struct cr_ref *ref);

/* ---- bar_upkeep.c: what is due ---- */
void cr_bars_tell_core(struct cr_host *host); /* before START */
/* False: the disk has failed. */
CR_MUST_CHECK bool cr_bars_run(struct cr_host *host, uint64_t now_us);
uint64_t cr_bars_deadline_us(const struct cr_host *host);

/* ---- bar_list.c: our list ---- */
/* The rounds in which a node takes part, after a commit with these values. */
void cr_bar_list_set_rounds(const struct cr_host *host, struct cr_host_bar *place,
                            uint32_t leader_round, uint32_t gc_round);
/* The same for an epoch that has ended. */
void cr_bar_list_set_last_rounds(struct cr_host *host, struct cr_host_bar *place);
/* Takes the first copies that the core holds, and those that only the log has. */
void cr_bar_list_begin(struct cr_host *host, struct cr_host_bar *place);
void cr_bar_list_end(struct cr_host *host, struct cr_host_bar *place);

#endif
