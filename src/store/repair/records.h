/* SPDX-License-Identifier: Apache-2.0 */
/* records.h: fills the holes of a log with records from peers (docs/spec/log.md, "Repair"). It
 * waits for disk and peers, so it needs a thread of its own. */
#ifndef CR_STORE_REPAIR_RECORDS_H
#define CR_STORE_REPAIR_RECORDS_H

#include "store/keys/guard.h"
#include "store/log/hole.h"
#include "store/state/state.h"
#include "wire/cursor.h"

/* In the folder of a log: the node has needed a record to start, and its peers had no copy. */
#define CR_LOG_UNREPAIRED "unrepaired"

struct cr_records_peers {
    void *context;
    struct cr_authors (*connected)(void *context);
    /* Sends a request of the kind CR_STATE_HISTORY. The answer is valid until the next call. False:
     * none came in time. */
    bool (*ask)(void *context, uint32_t peer, uint64_t commit, struct cr_reader request,
                struct cr_reader *answer);
    bool (*has_correct)(void *context, const struct cr_authors *peers); /* more than F stake */
    /* Whether a record counts as lost if none of these has it. */
    bool (*are_enough)(void *context, const struct cr_authors *peers);
    void (*on_forged)(void *context, uint32_t peer);
    uint64_t (*now_us)(void);
};

struct cr_records_job {
    const struct cr_genesis *genesis;
    struct cr_log *log;
    struct cr_state_reader *reader; /* without a snapshot */
    struct cr_records_peers peers;
    /* A core keeps positions of the newest vertices, so beside one only older holes are filled. The
     * next three members count only without it. */
    bool has_core;
    bool is_needed; /* the others are no quorum, so this node may forget none of those vertices */
    uint32_t seat;
    struct cr_guard_record guard;
    uint64_t uncorrectable[61]; /* records with more than one wrong bit, by their remainders */
    /* For the answers of each peer, since the log was last whole. */
    uint64_t waited_us[CR_VALIDATORS_MAX];

    /* Results, which add up. */
    uint64_t repaired, blanks, fetched_bytes;
    uint64_t lost;      /* records in holes for which no copy was found */
    uint64_t postponed; /* in holes that are too new, or for which too few peers have answered */
    struct cr_store_failure failure;
};

/* Tries each hole in the suspect segments once, and acquits those that are whole. An error is one
 * of this node. */
CR_MUST_CHECK enum cr_err cr_records_repair(struct cr_records_job *job);

/* ---- records_serve.c ---- */

/* A request begins with one of these as u32. An older program takes it for a block of the history,
 * and answers "not available". */
#define CR_RECORDS_COMMIT (UINT32_MAX - 2)
/* Its digest follows. The vertex is above the horizon of the commit. */
#define CR_RECORDS_VERTEX (UINT32_MAX - 3)
/* The same by `epoch u64 | round u32 | author u32`: a guard does not always have the digest. */
#define CR_RECORDS_ROUND (UINT32_MAX - 4)
enum { CR_RECORDS_REQUEST_BYTES = 4 + CR_HASH_BYTES };

bool cr_records_is_request(struct cr_reader request);
/* Writes the body of the record. False: it is not available. */
bool cr_records_serve(struct cr_log *log, struct cr_state_reader *reader, uint32_t peer,
                      uint64_t commit, struct cr_reader request, struct cr_writer *out);

#endif
