/* SPDX-License-Identifier: Apache-2.0 */
/* api.c: opens and closes the parts of the API. */
#include <stdio.h>
#include <stdlib.h>

#include "api/dry_run.h"
#include "api/request.h"
#include "api/server/server.h"

static void wake(void *context)
{
    struct cr_request *request = context;
    request->transport->resume(request);
}

static bool has_left(void *context)
{
    const struct cr_request *request = context;
    return request->transport->has_left(request);
}

static enum cr_err fail_for_memory(struct cr_store_failure *failure)
{
    failure->err = CR_ERR_FULL;
    (void)snprintf(failure->text, sizeof failure->text, "cannot start the API: out of memory");
    return CR_ERR_FULL;
}

static bool open_lanes(struct cr_api *api)
{
    static const char *const names[] = {"cr-api-submit", "cr-api-read",  "cr-api-search",
                                        "cr-api-events", "cr-api-trial", "cr-api-outcome"};
    /* On busy processors, consensus goes before reads. */
    static const int niceness[] = {0, 5, 10, 5, 10, 5};
    bool are_open = true;
    for (uint32_t i = 0; i < CR_WORK_QUEUES; i++) {
        struct cr_api_lane *lane = &api->lanes[i];
        pthread_mutex_init(&lane->lock, NULL);
        const uint32_t percent = i == CR_WORK_TRIALS ? api->config.dry_run_percent : 0;
        lane->work = cr_work_start(names[i], niceness[i], percent, cr_request_work);
        if (!lane->work || cr_state_reader_open(api->config.backend.state, &lane->reader) != CR_OK)
            are_open = false;
    }
    return are_open;
}

enum cr_err cr_api_open(const struct cr_api_config *config, struct cr_api **out,
                        struct cr_store_failure *failure)
{
    struct cr_api *api = calloc(1, sizeof *api);
    if (!api) return fail_for_memory(failure);
    cr_answers_init();
    api->config = *config;
    pthread_mutex_init(&api->routes_lock, NULL);
    if (config->backend.genesis)
        cr_hex_encode(config->backend.genesis->id.bytes, CR_TX_CHAIN_BYTES, api->chain);
    api->waiters = cr_waiters_new(wake, has_left);
    const bool has_parts = open_lanes(api) && api->waiters;
    const enum cr_err err =
        has_parts ? cr_server_open(api, &api->server, failure) : fail_for_memory(failure);
    if (err != CR_OK) {
        cr_api_close(api);
        return err;
    }
    *out = api;
    return CR_OK;
}

void cr_api_close(struct cr_api *api)
{
    if (!api) return;
    atomic_store_explicit(&api->stopping, true, memory_order_relaxed);
    if (api->waiters) cr_waiters_stop(api->waiters);
    for (uint32_t i = 0; i < CR_WORK_QUEUES; i++)
        cr_work_stop(api->lanes[i].work);
    cr_server_close(api->server);
    cr_waiters_free(api->waiters);
    for (uint32_t i = 0; i < CR_WORK_QUEUES; i++) {
        cr_work_free(api->lanes[i].work);
        cr_state_reader_close(api->lanes[i].reader);
        free(api->lanes[i].replay);
        pthread_mutex_destroy(&api->lanes[i].lock);
    }
    pthread_mutex_destroy(&api->routes_lock);
    free(api->leaves);
    cr_dry_runs_free(api->dry_runs);
    free(api);
}

void cr_api_set_level(struct cr_api *api, enum cr_degraded level)
{
    atomic_store_explicit(&api->level, level, memory_order_relaxed);
}

void cr_api_set_stale(struct cr_api *api, enum cr_stale stale)
{
    atomic_store_explicit(&api->stale, stale, memory_order_relaxed);
}

void cr_api_final(struct cr_api *api, const struct cr_api_result *results, uint32_t count)
{
    cr_waiters_final(api->waiters, results, count);
}
