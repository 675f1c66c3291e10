/* SPDX-License-Identifier: Apache-2.0 */
#include "client/pool.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/backoff.h"
#include "os/clock.h"

enum {
    BUSY_PROBE_US = 150 * 1000,      /* of silence, while attempts are open */
    IDLE_PROBE_US = 5 * 1000 * 1000, /* it also keeps one connection open */
    SUSPICION_US = 400 * 1000,       /* without an answer to a probe, beyond its usual time */
    WAITING_TICK_US = 2000,          /* no event tells of a resolved name, or of more streams */
    BUSY_TICK_US = 25 * 1000,
    IDLE_TICK_US = 500 * 1000,
    ABSENT_US = 3 * 1000 * 1000, /* without a run of the loop */
    OUTAGE_PROBE_US = 1000 * 1000,
    RENEWAL_US = 1000 * 1000, /* between two looks at the files */
};

/* ---- health ---- */

static void on_probed(struct cr_attempt *probe)
{
    struct cr_pool_node *node = (void *)((char *)probe - offsetof(struct cr_pool_node, probe));
    struct cr_pool *pool = node->pool;
    const bool has_answered = probe->reply.status != 0;
    node->is_ready = probe->reply.status == 200;
    if (has_answered) node->probed_seat = probe->reply.seat;
    if (has_answered) node->probe_us = cr_min(pool->loop.now_us - probe->begun_us, SUSPICION_US);
    node->probe_pause_us =
        node->is_ready ? 0
                       : cr_backoff_next(CR_BACKOFF_BREAKER, node->probe_pause_us, 0, &pool->prng);
    if (has_answered) node->probe_pause_us = cr_min(node->probe_pause_us, IDLE_TICK_US);
    if (!cr_pool_suffices(pool, true))
        node->probe_pause_us = cr_min(node->probe_pause_us, OUTAGE_PROBE_US);
    node->probe_at_us = pool->loop.now_us + node->probe_pause_us;
    cr_pool_reply_free(&probe->reply);
    if (node->heard_us < probe->begun_us &&
        pool->loop.now_us >= probe->begun_us + CR_CLIENT_TIMEOUT_MS * UINT64_C(1000))
        cr_links_drop(node, strerror(ETIMEDOUT));
}

static bool is_probe_due(const struct cr_pool_node *node, uint64_t now_us)
{
    const struct cr_pool *pool = node->pool;
    const uint32_t links = node->quic.count + node->tcp.count;
    if (now_us < node->probe_at_us) return false;
    /* Over TCP the kernel tells of a process that has ended; UDP has to ask. */
    if (node->open > 0 && (pool->options.keeps_warm || node->quic.up > 0) &&
        now_us >= cr_max(node->heard_us, node->busy_us) + BUSY_PROBE_US)
        return true;
    if (!pool->options.keeps_warm) return false;
    if (links == 0)
        return pool->links_count < pool->options.connections_max &&
               now_us >= node->heard_us + IDLE_TICK_US;
    return !node->is_ready || now_us >= node->heard_us + IDLE_PROBE_US;
}

static void raise_alarms(struct cr_pool *pool, const struct cr_attempts *attempts)
{
    for (struct cr_attempt *a = TAILQ_FIRST(attempts); a; a = TAILQ_NEXT(a, entry))
        if (a->alarm) cr_timer_set(&pool->loop, a->alarm, CR_TIMER_SOON);
}

static void check_health(struct cr_pool_node *node, uint64_t now_us)
{
    struct cr_attempt *probe = &node->probe;
    if (cr_breaker_deadline_us(&node->breaker) <= now_us) cr_breaker_try(&node->breaker);
    if (!probe->node && is_probe_due(node, now_us)) {
        *probe = (struct cr_attempt){
            .request = {.method = "GET", .path = "/readyz", .reply_bytes_max = CR_STATUS_BYTES_MAX},
            .ended = on_probed};
        cr_attempt_begin(node, probe);
    }
    const uint64_t silent_us = now_us - cr_max(probe->begun_us, node->heard_us);
    if (!probe->node || node->standing.is_suspected ||
        silent_us < SUSPICION_US + 2 * node->probe_us)
        return;
    cr_pool_note(node, CR_STANDING_SILENT);
    raise_alarms(node->pool, &node->waiting);
    raise_alarms(node->pool, &node->sent);
}

/* What the pool knows beyond the node's standing. A half-open breaker lets one request pass at a
 * time. */
static enum cr_rank least_rank_of(const struct cr_pool_node *node)
{
    const struct cr_pool *pool = node->pool;
    const enum cr_breaker_state state = node->breaker.state;
    if (state == CR_BREAKER_OPEN || (state == CR_BREAKER_HALF_OPEN && node->open > 0))
        return CR_RANK_DEMOTED;
    if (pool->context != CR_CONTEXT_NONE && cr_pool_guess_weight(node) == 0) return CR_RANK_DEMOTED;
    return pool->options.keeps_warm && !cr_pool_is_ready(node) ? CR_RANK_STALE : CR_RANK_HEALTHY;
}

static uint32_t rank_of(const struct cr_pool_node *node)
{
    return cr_max32(cr_standing_rank(&node->standing, node->pool->loop.now_us),
                    least_rank_of(node));
}

static uint64_t load_of(const struct cr_pool_node *node)
{
    return (node->open + UINT64_C(1)) * (node->mean_us + 1);
}

uint32_t cr_pool_choose(struct cr_pool *pool, const struct cr_authors *excluded, uint32_t preferred)
{
    uint32_t best[CR_VALIDATORS_MAX], count = 0, best_rank = UINT32_MAX;
    for (uint32_t i = 0; i < pool->nodes_end; i++) {
        if (!pool->nodes[i] || cr_authors_has(excluded, i)) continue;
        const uint32_t rank = rank_of(pool->nodes[i]);
        if (rank < best_rank) count = 0;
        if (rank <= best_rank) best[count++] = i;
        best_rank = (uint32_t)cr_min(rank, best_rank);
    }
    if (count == 0) return CR_NO_NODE;
    for (uint32_t i = 0; i < count; i++)
        if (best[i] >= preferred) return best[i];
    if (preferred != CR_NO_NODE || count == 1) return best[0];
    const uint64_t first = cr_prng_below(&pool->prng, count),
                   other = cr_prng_below(&pool->prng, count - 1);
    const uint32_t a = best[first], b = best[other + (other >= first)];
    return load_of(pool->nodes[a]) <= load_of(pool->nodes[b]) ? a : b;
}

static void find_token(struct cr_pool_node *node)
{
    const struct cr_text_file *tokens = &node->pool->credentials.tokens;
    if (!tokens->text) return;
    explicit_bzero(node->token, sizeof node->token);
    (void)cr_token_file_find(tokens->text, tokens->count, &node->url, node->token);
}

static void renew_credentials(struct cr_pool *pool)
{
    char why[CR_WHY_BYTES];
    const SSL_CTX *old = pool->credentials.tls;
    pool->renewed_us = pool->loop.now_us;
    const enum cr_err err = cr_credentials_renew(&pool->credentials, why);
    if (err != CR_ERR_NOT_FOUND && pool->on_renewal) pool->on_renewal(err == CR_OK ? NULL : why);
    pool->renewals += err == CR_OK;
    for (uint32_t i = 0; i < pool->nodes_end && err == CR_OK; i++) {
        if (!pool->nodes[i]) continue;
        find_token(pool->nodes[i]);
        if (pool->credentials.tls != old) cr_links_renew(pool->nodes[i]);
    }
}

static void work(void *context)
{
    struct cr_pool *pool = context;
    uint64_t tick_us = IDLE_TICK_US;
    if (pool->loop.now_us >= pool->renewed_us + RENEWAL_US) renew_credentials(pool);
    for (uint32_t i = 0; i < pool->nodes_end; i++) {
        struct cr_pool_node *node = pool->nodes[i];
        if (!node) continue;
        if (pool->loop.now_us > pool->worked_us + ABSENT_US) cr_links_resume(node);
        check_health(node, pool->loop.now_us);
        cr_links_work(node);
        if (node->open > 0) tick_us = cr_min(tick_us, BUSY_TICK_US);
        if (node->waiting_count > 0 && (node->lookup || node->quic.up > 0))
            tick_us = WAITING_TICK_US;
    }
    pool->pass++;
    pool->worked_us = pool->loop.now_us;
    if (pool->work.at_us == 0) cr_timer_set(&pool->loop, &pool->work, pool->loop.now_us + tick_us);
}

/* ---- nodes ---- */

static const char *variable(const char *name, const char *other)
{
    const char *value = getenv(name);
    return value && value[0] ? value : getenv(other);
}

static enum cr_err check_node(struct cr_pool_node *node, char why[CR_WHY_BYTES])
{
    struct cr_credentials *known = &node->pool->credentials;
    const struct cr_client_options *options = &node->pool->options;
    const struct cr_url *url = &node->url;
    uint32_t matches = 0;
    find_token(node);
    if (!cr_proxy_choose(url, variable("https_proxy", "HTTPS_PROXY"),
                         variable("no_proxy", "NO_PROXY"), &node->proxy)) {
        return cr_client_fail(
            why, CR_ERR_CONFIG,
            "HTTPS_PROXY: write it like http://proxy.example:3128, or add %s to NO_PROXY",
            url->host);
    }
    if (options->agree && !known->seats) node->named_seat = node->index;
    for (uint32_t seat = 0; known->seats && seat < known->seats_count && url->name[0]; seat++) {
        if (strcmp(known->seats[seat].name, url->name) != 0) continue;
        node->named_seat = seat;
        matches++;
    }
    if (known->seats && url->name[0] && matches != 1) {
        return cr_client_fail(
            why, CR_ERR_CONFIG,
            "%s: %s validator is named '%s'; are the genesis and the epochs current?", url->origin,
            matches == 0 ? "no" : "more than one", url->name);
    }
    const bool needs_key = options->transport == CR_TRANSPORT_HTTP3 ||
                           (options->agree && node->named_seat == CR_NO_SEAT);
    if (needs_key &&
        (options->transport == CR_TRANSPORT_TCP || url->path[0] || cr_links_need_name(node)))
        return cr_client_fail(why, CR_ERR_CONFIG, "say which validator this node is, as in %s#NAME",
                              url->origin);
    if (url->is_https && !cr_credentials_tls(known))
        return cr_client_fail(why, CR_ERR_CRYPTO, "OpenSSL cannot start");
    return CR_OK;
}

static void free_node(struct cr_pool_node *node)
{
    cr_lookup_end(node->lookup);
    X509_STORE_free(node->authority);
    SSL_SESSION_free(node->quic.ticket.session);
    SSL_SESSION_free(node->tcp.ticket.session);
    explicit_bzero(node->token, sizeof node->token);
    explicit_bzero(&node->proxy, sizeof node->proxy);
    free(node);
}

enum cr_err cr_pool_add(struct cr_pool *pool, const struct cr_url *url, char why[CR_WHY_BYTES])
{
    uint32_t index = 0;
    while (index < CR_NO_NODE && pool->nodes[index])
        index++;
    if (index == CR_NO_NODE)
        return cr_client_fail(why, CR_ERR_FULL, "more than %d nodes", CR_NO_NODE);
    struct cr_pool_node *node = malloc(sizeof *node);
    if (!node) return cr_client_fail(why, CR_ERR_FULL, "out of memory");
    *node =
        (struct cr_pool_node){.pool = pool, .index = index, .named_seat = CR_NO_SEAT, .url = *url};
    const enum cr_err err = check_node(node, why);
    if (err != CR_OK) {
        free_node(node);
        return err;
    }
    TAILQ_INIT(&node->waiting);
    TAILQ_INIT(&node->sent);
    TAILQ_INIT(&node->quic.list);
    TAILQ_INIT(&node->tcp.list);
    pool->nodes[index] = node;
    pool->nodes_end = cr_max32(pool->nodes_end, index + 1);
    cr_pool_wake(pool);
    return CR_OK;
}

void cr_pool_remove(struct cr_pool *pool, uint32_t index)
{
    struct cr_pool_node *node = pool->nodes[index];
    cr_links_drop(node, "it was removed");
    pool->nodes[index] = NULL;
    cr_loop_turn(&pool->loop, 0); /* its connections end */
    free_node(node);
}

enum cr_err cr_pool_open(struct cr_pool *pool, const struct cr_client_options *options,
                         char why[CR_WHY_BYTES])
{
    pool->options = *options;
    pool->prng = cr_prng_stream(cr_now_ns(), (uint64_t)getpid(), 0);
    pool->work = (struct cr_timer){.fire = work, .context = pool};
    TAILQ_INIT(&pool->idle);
    if (!cr_loop_open(&pool->loop))
        return cr_client_fail(why, CR_ERR_IO, "epoll: %s", strerror(errno));
    if (options->http3_per_node == 0 || options->tcp_per_node == 0 || options->connections_max == 0)
        return cr_client_fail(why, CR_ERR_CONFIG,
                              "a limit of connections is 0; begin with cr_client_defaults");
    if (!options->genesis &&
        (options->epochs || options->trusted_epoch || options->transport == CR_TRANSPORT_HTTP3))
        return cr_client_fail(why, CR_ERR_CONFIG, "HTTP/3 and epochs need the genesis file");
    return cr_credentials_load(options, &pool->credentials, why);
}

void cr_pool_close(struct cr_pool *pool)
{
    pool->options.keeps_warm = false;
    for (uint32_t i = 0; i < pool->nodes_end; i++)
        if (pool->nodes[i]) cr_pool_remove(pool, i);
    cr_credentials_free(&pool->credentials);
    cr_loop_close(&pool->loop);
}
