/* SPDX-License-Identifier: Apache-2.0 */
#include "client/context/updater.h"

#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "client/call.h"
#include "client/trust/update.h"
#include "os/thread.h"

enum { LOOK_US = 20 * 1000 };

/* Only the two flags are shared while the thread runs. */
struct cr_updater {
    atomic_bool is_cancelled, is_done;
    pthread_t thread;
    const struct cr_user_context *context; /* of which it reads only what never changes */
    struct cr_client client;
    struct cr_timer look;
    json_t *before, *after;
    char why[CR_WHY_BYTES];
    struct cr_genesis genesis;
};

/* The update skips a node after a failed request, so it soon runs out of nodes. */
static void look_for_cancellation(void *context)
{
    struct cr_updater *u = context;
    struct cr_loop *loop = &u->client.pool.loop;
    const bool is_cancelled = atomic_load(&u->is_cancelled);
    while (is_cancelled && !TAILQ_EMPTY(&u->client.open))
        cr_call_end(TAILQ_FIRST(&u->client.open));
    cr_timer_set(loop, &u->look, loop->now_us + (is_cancelled ? 1 : LOOK_US));
}

static void *run(void *context)
{
    struct cr_updater *u = context;
    const struct cr_trust_order order = {
        .genesis = &u->genesis, .file = u->before, .name = "the context"};
    cr_timer_set(&u->client.pool.loop, &u->look, CR_TIMER_SOON);
    if (cr_context_genesis(u->context, &u->genesis, u->why) == CR_OK &&
        cr_trust_update_context(&u->client, &order, &u->after, u->why) == CR_OK)
        u->why[0] = 0;
    if (u->after && !json_equal(u->before, u->after))
        (void)cr_context_save_proven(u->context, u->after); /* else the next client proves it */
    atomic_store(&u->is_done, true);
    return NULL;
}

/* It prefers TCP, because its transport keys may be the very thing that is out of date. */
static bool copy_pool(const struct cr_user_context *context, const struct cr_pool *pool,
                      struct cr_pool *out)
{
    const struct cr_client_options options = {
        .http3_per_node = 1, .tcp_per_node = 1, .connections_max = CR_VALIDATORS_MAX};
    SSL_CTX *tls = pool->credentials.tls;
    char why[CR_WHY_BYTES];
    if (cr_pool_open(out, &options, why) != CR_OK) return false;
    out->options.transport = pool->options.transport;
    if (tls && SSL_CTX_up_ref(tls) == 1) out->credentials.tls = tls;
    if (cr_context_add_nodes(context, out, why) != CR_OK) return false;
    for (uint32_t i = 0; i < out->nodes_end; i++) {
        const struct cr_pool_node *node = pool->nodes[i];
        if (node && cr_url_equal(&node->url, &out->nodes[i]->url))
            memcpy(out->nodes[i]->token, node->token, sizeof node->token);
        else
            cr_pool_remove(out, i);
    }
    return true;
}

/* Signals are for the threads of the program. */
static bool start_thread(struct cr_updater *u)
{
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    const bool is_started = cr_thread_create(&u->thread, "context", run, u);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return is_started;
}

static void free_updater(struct cr_updater *u)
{
    cr_pool_close(&u->client.pool);
    json_decref(u->before);
    free(u);
}

struct cr_updater *cr_updater_start(const struct cr_user_context *context,
                                    const struct cr_pool *pool)
{
    struct cr_updater *u = calloc(1, sizeof *u);
    if (!u) return NULL;
    TAILQ_INIT(&u->client.open);
    TAILQ_INIT(&u->client.done);
    u->context = context;
    u->look = (struct cr_timer){.fire = look_for_cancellation, .context = u};
    u->before = json_deep_copy(context->proven);
    if (copy_pool(context, pool, &u->client.pool) && u->before && start_thread(u)) return u;
    free_updater(u);
    return NULL;
}

bool cr_updater_is_done(const struct cr_updater *updater)
{
    return atomic_load(&updater->is_done);
}

json_t *cr_updater_end(struct cr_updater *updater, char why[CR_WHY_BYTES])
{
    atomic_store(&updater->is_cancelled, true);
    pthread_join(updater->thread, NULL);
    json_t *proven = updater->after;
    memcpy(why, updater->why, CR_WHY_BYTES);
    free_updater(updater);
    return proven;
}
