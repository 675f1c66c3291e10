/* SPDX-License-Identifier: Apache-2.0 */
#include "node/pipeline/vertex_signer.h"

#include <stdlib.h>

#include "crypto/hash.h"
#include "os/thread.h"
#include "os/wake.h"
#include "wire/draft.h"

/* The signer goes from GIVEN to DONE. The main loop takes all other steps: from FREE to GIVEN or
 * SMALL, from SMALL to DONE, from DONE to FREE. */
enum phase { FREE = 0, GIVEN, SMALL, DONE };

struct cr_signer {
    struct cr_consensus_key *key;
    struct cr_hash genesis_id;
    int wake_fd;
    struct cr_thread thread;
    enum phase phase; /* under the lock */
    struct cr_signer_job job;
};

size_t cr_signer_vertex_bytes(const struct cr_header *header, enum cr_alg alg)
{
    return cr_header_bytes(header) + 3 + cr_alg_sig_bytes(alg) + header->payload_bytes;
}

static void sign_vertex(const struct cr_signer *s, struct cr_signer_job *job)
{
    uint8_t header[CR_HEADER_BYTES_MAX];
    union cr_key_answer answer = {0};
    const size_t payload_offset = job->vertex_bytes - job->header.payload_bytes;

    job->header.payload_root = cr_hash_of(job->vertex + payload_offset, job->header.payload_bytes);
    const size_t header_bytes = cr_header_encode(&job->header, header, sizeof header);
    job->digest = cr_header_digest(header, header_bytes);
    job->is_draft = !s->key->secret;
    job->failed =
        !job->is_draft && cr_consensus_key_use(s->key, CR_KEY_VERTEX, &s->genesis_id, header,
                                               header_bytes, &answer, &job->failure) != CR_OK;
    if (job->failed) return;
    const size_t head_bytes =
        cr_vertex_encode_head(&job->header, CR_ALG_MLDSA65, answer.signature, CR_MLDSA65_SIG_BYTES,
                              job->vertex, payload_offset);
    CR_ASSERT(head_bytes == payload_offset);
    if (job->is_draft) cr_draft_make(job->vertex, header_bytes);
}

static void *run_signer(void *context)
{
    struct cr_signer *s = context;
    for (;;) {
        cr_thread_lock(&s->thread);
        while (s->phase != GIVEN && !s->thread.stopping)
            cr_thread_wait(&s->thread);
        const bool stopping = s->thread.stopping;
        cr_thread_unlock(&s->thread);
        if (stopping) return NULL;
        sign_vertex(s, &s->job);
        cr_thread_lock(&s->thread);
        s->phase = DONE;
        cr_thread_unlock(&s->thread);
        cr_wake(s->wake_fd);
    }
}

struct cr_signer *cr_signer_start(struct cr_consensus_key *key, const struct cr_hash *genesis_id,
                                  int wake_fd)
{
    struct cr_signer *s = calloc(1, sizeof *s);
    if (!s) return NULL;
    s->key = key;
    s->wake_fd = wake_fd;
    s->genesis_id = *genesis_id;
    cr_thread_init(&s->thread);
    if (cr_thread_start(&s->thread, "cr-signer", run_signer, s)) return s;
    free(s);
    return NULL;
}

void cr_signer_stop(struct cr_signer *s)
{
    if (!s) return;
    cr_thread_stop(&s->thread);
    cr_thread_deinit(&s->thread);
    free(s);
}

static bool is_in_phase(struct cr_signer *s, enum phase phase)
{
    cr_thread_lock(&s->thread);
    const bool is = s->phase == phase;
    cr_thread_unlock(&s->thread);
    return is;
}

static void set_phase(struct cr_signer *s, enum phase phase)
{
    cr_thread_lock(&s->thread);
    s->phase = phase;
    cr_thread_unlock(&s->thread);
    if (phase == GIVEN) cr_thread_wake(&s->thread);
}

void cr_signer_use_key(struct cr_signer *s, struct cr_consensus_key *key)
{
    CR_ASSERT(is_in_phase(s, FREE));
    s->key = key;
}

struct cr_signer_job *cr_signer_new(struct cr_signer *s)
{
    CR_ASSERT(is_in_phase(s, FREE));
    return &s->job;
}

/* A small job is left to cr_signer_done: the core is in the middle of a step. */
void cr_signer_submit(struct cr_signer *s)
{
    const bool is_small = s->job.header.payload_bytes <= CR_SIGNER_SMALL_BYTES;
    set_phase(s, is_small ? SMALL : GIVEN);
}

bool cr_signer_has_small(struct cr_signer *s)
{
    return is_in_phase(s, SMALL);
}

struct cr_signer_job *cr_signer_done(struct cr_signer *s)
{
    if (is_in_phase(s, SMALL)) {
        sign_vertex(s, &s->job);
        set_phase(s, DONE);
    }
    return is_in_phase(s, DONE) ? &s->job : NULL;
}

void cr_signer_release(struct cr_signer *s)
{
    set_phase(s, FREE);
}
