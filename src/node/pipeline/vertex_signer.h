/* SPDX-License-Identifier: Apache-2.0 */
/* vertex_signer.h: makes a signed vertex from a proposed header and a payload. A thread does it,
 * because hashing a large payload takes too long for the main loop. There is one job at a time,
 * because the core has at most one open proposal. */
#ifndef CR_NODE_PIPELINE_VERTEX_SIGNER_H
#define CR_NODE_PIPELINE_VERTEX_SIGNER_H

#include "node/pipeline/body.h"
#include "node/signer/consensus_key.h"
#include "wire/vertex.h"

/* Up to this payload cr_signer_done signs itself: waking the thread and being woken by it takes
 * as long. */
enum { CR_SIGNER_SMALL_BYTES = 8 * 1024 };

struct cr_signer_job {
    struct cr_header header; /* in: payload_bytes and payload_count set; out: payload_root too */
    uint32_t body;
    uint8_t *vertex;       /* memory for the encoded vertex; the payload is already at its end */
    size_t vertex_bytes;   /* exactly cr_signer_vertex_bytes(header, alg) */
    struct cr_hash digest; /* out */
    bool is_draft;         /* out: a signer process has the key (wire/draft.h) */
    bool failed;           /* out: signing has failed */
    struct cr_store_failure failure;
};

struct cr_signer;

struct cr_signer *cr_signer_start(struct cr_consensus_key *key, const struct cr_hash *genesis_id,
                                  int wake_fd);
void cr_signer_stop(struct cr_signer *signer); /* waits for a running job; NULL is allowed */

/* Main loop, while there is no job: later ones are signed with this key. */
void cr_signer_use_key(struct cr_signer *signer, struct cr_consensus_key *key);

/* Size of the encoded vertex with this header. */
size_t cr_signer_vertex_bytes(const struct cr_header *header, enum cr_alg alg);
/* Main loop: returns the job to fill in; then call cr_signer_submit. Fails an assertion if the last
 * job was not released. */
struct cr_signer_job *cr_signer_new(struct cr_signer *signer);
void cr_signer_submit(struct cr_signer *signer);
/* Main loop: whether cr_signer_done has a job to sign. Nobody wakes the loop for that. */
bool cr_signer_has_small(struct cr_signer *signer);
/* Main loop: returns the job if it is done, else NULL. Call cr_signer_release afterwards. */
struct cr_signer_job *cr_signer_done(struct cr_signer *signer);
void cr_signer_release(struct cr_signer *signer);

#endif
