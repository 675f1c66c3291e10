/* SPDX-License-Identifier: Apache-2.0 */
#include "gateway/hardware.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>

#include "crypto/pkcs11_key.h"
#include "os/report.h"
#include "os/thread.h"
#include "os/wake.h"
#include "wire/tx.h"

/* Most of the ring keeps finished signatures, so that each lasts until its caller returns. */
enum { JOBS_MAX = 64, WAITING_MAX = 4, REST_US = 1000 * 1000 };
enum { IDLE_US = 60 * 1000 * 1000 }; /* a module that works is probed after this long */

#define PROBE_CONTEXT "creto/gateway-probe/1"

struct job {
    struct cr_hash id; /* zeros: a probe */
    bool is_signed;
    uint8_t signature[CR_SIG_BYTES_MAX];
};

struct cr_hardware {
    const struct cr_secret_key *key;
    struct cr_loop *loop;
    struct cr_watch wake;
    char fault[CR_PKCS11_WHY_BYTES]; /* of the last attempt, or empty */
    uint64_t rests_until_us, failures;
    uint64_t probe_at_us;
    bool is_ready;

    struct cr_thread thread; /* its lock protects the rest */
    uint64_t ordered, done;
    struct job jobs[JOBS_MAX];
    char new_fault[CR_PKCS11_WHY_BYTES]; /* the thread pauses until the loop has taken it */
};

/* ---- the thread ---- */

static void sign_next(struct cr_hardware *h)
{
    struct job job = {.id = h->jobs[h->done % JOBS_MAX].id};
    const char *context = cr_hash_is_zero(&job.id) ? PROBE_CONTEXT : CR_TX_CONTEXT;
    size_t count;
    cr_thread_unlock(&h->thread);
    const enum cr_err err = cr_sign(h->key, (const uint8_t *)context, strlen(context), job.id.bytes,
                                    CR_HASH_BYTES, job.signature, &count);
    cr_thread_lock(&h->thread);
    job.is_signed = err == CR_OK;
    h->jobs[h->done++ % JOBS_MAX] = job;
    if (err != CR_OK)
        (void)snprintf(h->new_fault, sizeof h->new_fault, "cannot sign: %.480s",
                       cr_secret_key_why(h->key, err));
    cr_wake(h->wake.fd);
}

static void *sign_until_stop(void *context)
{
    struct cr_hardware *h = context;
    cr_thread_lock(&h->thread);
    while (!h->thread.stopping) {
        if (h->done < h->ordered && !h->new_fault[0])
            sign_next(h);
        else
            cr_thread_wait(&h->thread);
    }
    cr_thread_unlock(&h->thread);
    return NULL;
}

/* SIGTERM must reach the loop, which may begin to watch for it later. */
static bool start_thread(struct cr_hardware *h)
{
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, &before);
    const bool is_started = cr_thread_start(&h->thread, "hardware", sign_until_stop, h);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return is_started;
}

/* ---- the loop ---- */

static void report_change(const char *fault)
{
    char quoted[900];
    if (fault[0]) {
        cr_report(CR_LOG_LEVEL_ERROR, "gateway", "hardware-failed", "text=%s",
                  cr_report_quote(fault, quoted, sizeof quoted));
    } else {
        cr_report(CR_LOG_LEVEL_INFO, "gateway", "hardware-ready",
                  "text=\"the module signs again\"");
    }
}

/* After a failure all waiting requests fail together, not one timeout after the other. */
static void take_results(void *context, uint32_t events)
{
    struct cr_hardware *h = context;
    (void)events;
    cr_thread_lock(&h->thread);
    (void)eventfd_read(h->wake.fd, &(eventfd_t){0});
    const bool has_changed = strcmp(h->fault, h->new_fault) != 0;
    memcpy(h->fault, h->new_fault, sizeof h->fault);
    h->is_ready = !h->fault[0];
    h->probe_at_us = h->is_ready ? h->loop->now_us + IDLE_US : 0;
    if (h->fault[0]) {
        h->new_fault[0] = 0;
        h->done = h->ordered;
        h->failures++;
        h->rests_until_us = cr_max(h->rests_until_us, h->loop->now_us + REST_US);
    }
    cr_thread_unlock(&h->thread);
    if (has_changed) report_change(h->fault);
}

static bool copy_signature(const struct cr_hardware *h, const struct cr_hash *id, uint8_t *out)
{
    for (const struct job *job = h->jobs; job < h->jobs + JOBS_MAX; job++) {
        if (!job->is_signed || !cr_hash_equal(&job->id, id)) continue;
        memcpy(out, job->signature, sizeof job->signature);
        return true;
    }
    return false;
}

static void order_signature(struct cr_hardware *h, const struct cr_hash *id)
{
    if (h->ordered - h->done == WAITING_MAX) return;
    for (uint64_t i = h->done; i < h->ordered; i++) {
        if (cr_hash_equal(&h->jobs[i % JOBS_MAX].id, id)) return;
    }
    h->jobs[h->ordered++ % JOBS_MAX] = (struct job){.id = *id};
    cr_thread_wake(&h->thread);
}

enum cr_err cr_hardware_sign(struct cr_hardware *h, const struct cr_hash *id,
                             uint8_t signature[CR_SIG_BYTES_MAX], char why[CR_WHY_BYTES])
{
    const bool rests = h->loop->now_us < h->rests_until_us;
    cr_thread_lock(&h->thread);
    const bool is_signed = copy_signature(h, id, signature);
    if (!is_signed && !rests) order_signature(h, id);
    cr_thread_unlock(&h->thread);
    if (is_signed) return CR_OK;
    if (!rests) return CR_ERR_BUSY;
    (void)snprintf(why, CR_WHY_BYTES, "%s", h->fault[0] ? h->fault : "the gateway stops");
    return CR_ERR_UNAVAILABLE;
}

/* A proxy sends no writes to a gateway that is not ready, so only a probe can end that. */
void cr_hardware_probe(struct cr_hardware *h)
{
    if (h->loop->now_us < cr_max(h->probe_at_us, h->rests_until_us)) return;
    h->probe_at_us = UINT64_MAX; /* until the next result */
    cr_thread_lock(&h->thread);
    if (h->done == h->ordered) order_signature(h, &(struct cr_hash){{0}});
    cr_thread_unlock(&h->thread);
}

bool cr_hardware_is_ready(const struct cr_hardware *h)
{
    return h->is_ready;
}

uint64_t cr_hardware_failures(const struct cr_hardware *h)
{
    return h->failures;
}

struct cr_hardware *cr_hardware_open(const struct cr_secret_key *key, struct cr_loop *loop)
{
    struct cr_hardware *h = calloc(1, sizeof *h);
    if (!h) return NULL;
    h->key = key;
    h->loop = loop;
    h->wake = (struct cr_watch){
        .fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK), .ready = take_results, .context = h};
    cr_thread_init(&h->thread);
    if (h->wake.fd >= 0 && cr_watch_set(loop, &h->wake, EPOLLIN) && start_thread(h)) return h;
    cr_hardware_close(h);
    return NULL;
}

void cr_hardware_stop(struct cr_hardware *h)
{
    h->rests_until_us = UINT64_MAX;
}

void cr_hardware_close(struct cr_hardware *h)
{
    if (!h) return;
    cr_thread_stop(&h->thread);
    cr_thread_deinit(&h->thread);
    cr_watch_stop(h->loop, &h->wake);
    if (h->wake.fd >= 0) (void)close(h->wake.fd);
    free(h);
}
