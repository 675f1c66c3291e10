/* SPDX-License-Identifier: Apache-2.0 */
/* verify.h: verifies vertices of other validators on worker threads.
 *
 * The urgent part of a vertex is the author's signature and the hash and form of the payload. The
 * clients' signatures follow, as far as their keys are known. Workers take the jobs in adaptive
 * batches (verify/batch.h) and steal them from each other (verify/workers.h). While few vertices
 * wait, cr_verify_put does the urgent part of a small one itself, and wakes nobody.
 *
 * Results return to the main loop in the order in which the jobs were submitted. So vertices that a
 * peer sent in causal order stay in causal order, and the core sees the same events with any number
 * of workers.
 */
#ifndef CR_VERIFY_VERIFY_H
#define CR_VERIFY_VERIFY_H

#include "verify/batch.h"
#include "verify/keycache.h"
#include "verify/workers.h"
#include "wire/vertex.h"

enum {
    CR_VERIFY_JOBS_MAX = 256,
    CR_VERIFY_CLIENTS_MAX = 1024, /* vertices whose clients' signatures are being verified */
    CR_VERIFY_SUBMITTED_MAX = 4096,
};
_Static_assert((int)CR_VERIFY_CLIENTS_MAX <= (int)CR_WORKERS_TASKS_MAX, "one queue holds all jobs");

enum cr_verify_result {
    CR_VERIFY_GOOD = 1,
    CR_VERIFY_BAD_PAYLOAD,   /* wrong hash or count, or malformed transactions */
    CR_VERIFY_BAD_SIGNATURE, /* of the author */
};

struct cr_verify_job {
    uint32_t body;
    uint32_t peer;
    uint32_t lane, request;  /* SYNC only: the answer that it belongs to; CR_SYNC_LANES: none */
    struct cr_vertex vertex; /* views into the body, which must stay until the release */
    uint32_t protocol;       /* of the vertex's epoch */
    enum cr_verify_result result;
};

struct cr_verify;

struct cr_verify_config {
    uint32_t workers;
    int wake_fd; /* eventfd of the main loop */
    struct cr_hash genesis_id;
    struct cr_keycache *keycache;
    struct cr_state_db *db; /* NULL: keys in the executed state are not found */
};

/* NULL: out of memory, or no thread could be started. Add the authors with cr_verify_know. */
struct cr_verify *cr_verify_start(const struct cr_verify_config *config);
/* Main loop only: copies the consensus key of the next author, in the order of their numbers. Jobs
 * may run meanwhile. False: out of memory. */
bool cr_verify_know(struct cr_verify *verify, const struct cr_public_key *key);
/* Main loop only: gives a known author another key. Waits until the vertices that were submitted
 * are verified, with the old key. False: out of memory. */
bool cr_verify_replace(struct cr_verify *verify, uint32_t author, const struct cr_public_key *key);
uint32_t cr_verify_known(const struct cr_verify *verify);
void cr_verify_stop(struct cr_verify *verify); /* NULL is allowed */
/* Lends the workers to the executor. */
struct cr_team *cr_verify_team(struct cr_verify *verify);

/* Main loop only: a free job; fill it in and call cr_verify_put. NULL: all are in use. */
struct cr_verify_job *cr_verify_new(struct cr_verify *verify);
void cr_verify_put(struct cr_verify *verify);
/* Main loop only: the oldest job if it is done, else NULL. Call cr_verify_release afterwards. */
struct cr_verify_job *cr_verify_done(struct cr_verify *verify);
void cr_verify_release(struct cr_verify *verify);
/* Main loop only: verifies the clients' signatures of one well-formed payload. `verdicts` has an
 * enum cr_sig_verdict for each transaction, zeros at first. They are complete when
 * cr_verify_clients_done returns this job; jobs return in the order of submission. Body and
 * verdicts must stay until then. */
struct cr_verify_clients {
    uint32_t body;
    const uint8_t *payload;
    uint32_t payload_bytes, payload_count; /* at least 1 */
    uint8_t *verdicts;
    struct cr_hash *ids; /* they are filled in the same way; may be NULL */
    uint32_t invalid;    /* out: invalid signatures. A correct validator has none in its vertices */
};
bool cr_verify_clients_room(const struct cr_verify *verify);
void cr_verify_clients(struct cr_verify *verify, const struct cr_verify_clients *job);
bool cr_verify_clients_done(struct cr_verify *verify, struct cr_verify_clients *out);

/* Whether a vertex with this digest is being verified. */
bool cr_verify_has(const struct cr_verify *verify, const struct cr_hash *digest);
uint32_t cr_verify_count(const struct cr_verify *verify);

/* Verifies decoded transactions that clients have submitted, and returns when each has its verdict.
 * Only one thread at a time may call it, and never the main loop. Idle workers help with a large
 * batch; the calling thread verifies the parts that none of them takes. */
void cr_verify_submitted(struct cr_verify *verify, struct cr_state_reader *reader,
                         const struct cr_tx *const *txs, uint32_t count,
                         enum cr_sig_verdict *verdicts);

struct cr_verify_stats {
    struct cr_workers_stats workers;
    struct cr_verify_batches {
        uint64_t batches[CR_BATCH_TIERS], items[CR_BATCH_TIERS];
        uint64_t item_ns; /* moving average of the cost of one item */
    } vertices, clients, submitted;
    uint64_t clients_waiting; /* clients' signatures not checked yet */
    uint64_t backlog_us;      /* estimated time until all of them are checked */
};
/* Any thread. */
void cr_verify_stats(const struct cr_verify *verify, struct cr_verify_stats *out);

/* Whether the signature of a decoded vertex is valid for this key and chain. The caller must have
 * compared the algorithm with that of the key. Any thread. */
bool cr_verify_vertex(const struct cr_vertex *vertex, const struct cr_prepared_key *key,
                      const struct cr_hash *genesis_id);
/* The checks that a ledger asks for. They prepare the key each time, because evidence and new keys
 * are rare. Any thread. */
bool cr_verify_evidence(const struct cr_vertex *vertex, const struct cr_public_key *key,
                        const struct cr_hash *genesis_id);
bool cr_verify_digest(void *unused, const struct cr_public_key *key, const char *fips_context,
                      const struct cr_hash *digest, const uint8_t *signature, uint32_t bytes);

#endif
