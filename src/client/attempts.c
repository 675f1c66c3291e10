/* SPDX-License-Identifier: Apache-2.0 */
#include "client/attempts.h"

#include <stdlib.h>
#include <string.h>

#include "os/clock.h"
#include "os/thread.h"

struct ended {
    struct ended *next;
    struct cr_attempt attempt;
};

struct cr_attempts {
    struct cr_urls *urls;
    struct cr_http_request request;
    char *path;
    uint8_t *body;
    pthread_mutex_t lock; /* protects the members below */
    pthread_cond_t changed;
    uint32_t references; /* the owner and each running thread */
    bool left;           /* the owner has called cr_attempts_free */
    struct ended *first, **last;
};

struct begun {
    struct cr_attempts *attempts;
    char url[CR_URL_BYTES_MAX]; /* a copy, because the owner may free its list */
    uint32_t node, wait_seconds;
};

struct cr_attempts *cr_attempts_new(struct cr_urls *urls, const struct cr_http_request *request)
{
    struct cr_attempts *a = calloc(1, sizeof *a);
    if (a == NULL) return NULL;
    a->urls = urls;
    a->request = *request;
    a->path = strdup(request->path);
    a->body = malloc(request->body_bytes + 1);
    if (a->path == NULL || a->body == NULL) {
        free(a->path);
        free(a->body);
        free(a);
        return NULL;
    }
    if (request->body_bytes > 0) memcpy(a->body, request->body, request->body_bytes);
    a->request.path = a->path;
    a->request.body = a->body;
    a->references = 1;
    a->last = &a->first;
    pthread_mutex_init(&a->lock, NULL);
    cr_cond_init(&a->changed);
    return a;
}

static void release(struct cr_attempts *a)
{
    pthread_mutex_lock(&a->lock);
    const bool last = --a->references == 0;
    pthread_mutex_unlock(&a->lock);
    if (!last) return;
    pthread_cond_destroy(&a->changed);
    pthread_mutex_destroy(&a->lock);
    free(a->path);
    free(a->body);
    free(a);
}

static void deliver_result(struct cr_attempts *a, struct ended *ended)
{
    pthread_mutex_lock(&a->lock);
    const bool left = a->left;
    if (!left) {
        *a->last = ended;
        a->last = &ended->next;
        pthread_cond_signal(&a->changed);
    }
    pthread_mutex_unlock(&a->lock);
    if (!left) return;
    json_decref(ended->attempt.answer);
    free(ended);
}

static void call_node(const struct begun *begun, struct cr_attempt *out)
{
    struct cr_http_request request = begun->attempts->request;
    struct cr_http http;
    const uint8_t *body = NULL;
    size_t body_bytes = 0;
    request.wait_seconds = begun->wait_seconds;
    CR_ASSERT(
        cr_http_open(&http, begun->url, CR_CLIENT_TIMEOUT_MS)); /* valid in any struct cr_urls */
    out->err = cr_http_call(&http, &request, &out->status, &body, &body_bytes);
    if (out->err == CR_OK) {
        out->answer = json_loadb((const char *)body, body_bytes, JSON_ALLOW_NUL, NULL);
        out->retry_after_s = http.retry_after_s;
    } else {
        out->status = 0;
        (void)snprintf(out->text, sizeof out->text, "%s", http.text);
    }
    cr_http_close(&http);
}

static void *run_attempt(void *context)
{
    struct begun *begun = context;
    struct cr_attempts *a = begun->attempts;
    struct ended *ended = calloc(1, sizeof *ended);
    CR_ASSERT(ended != NULL); /* a command that cannot get 400 bytes cannot go on */
    ended->attempt.node = begun->node;
    call_node(begun, &ended->attempt);
    free(begun);
    deliver_result(a, ended);
    release(a);
    return NULL;
}

void cr_attempts_begin(struct cr_attempts *a, uint32_t node, uint32_t wait_seconds)
{
    struct begun *begun = malloc(sizeof *begun);
    CR_ASSERT(begun != NULL);
    *begun = (struct begun){.attempts = a, .node = node, .wait_seconds = wait_seconds};
    memcpy(begun->url, a->urls->list[node], sizeof begun->url);
    pthread_mutex_lock(&a->lock);
    a->references++;
    pthread_mutex_unlock(&a->lock);
    if (cr_thread_create(NULL, "cr-attempt", run_attempt, begun)) return;
    run_attempt(begun); /* no thread could be started: wait for this node */
}

bool cr_attempts_next(struct cr_attempts *a, uint64_t until_us, struct cr_attempt *out)
{
    const struct timespec until = cr_timespec_of_us(until_us);
    int failed = 0;
    pthread_mutex_lock(&a->lock);
    while (a->first == NULL && failed == 0)
        failed = pthread_cond_timedwait(&a->changed, &a->lock, &until);
    struct ended *ended = a->first;
    if (ended != NULL) a->first = ended->next;
    if (a->first == NULL) a->last = &a->first;
    pthread_mutex_unlock(&a->lock);
    if (ended == NULL) return false;
    *out = ended->attempt;
    free(ended);
    return true;
}

void cr_attempts_free(struct cr_attempts *a)
{
    struct cr_attempt rest;
    if (a == NULL) return;
    pthread_mutex_lock(&a->lock);
    a->left = true;
    pthread_mutex_unlock(&a->lock);
    while (cr_attempts_next(a, 0, &rest))
        json_decref(rest.answer);
    release(a);
}
