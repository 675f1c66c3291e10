/* SPDX-License-Identifier: Apache-2.0 */
/* news.c: requests that wait for a commit or a signed tree head. They wait like submissions
 * (wait.h), for an id that no transaction has. */
#include <strings.h>

#include "api/prefer.h"
#include "api/request.h"
#include "os/clock.h"

struct wish {
    bool found;
    uint32_t seconds;
};

/* There may be several headers; the first `wait` counts. */
static bool on_header(void *context, const struct cr_pair *header)
{
    struct wish *wish = context;
    if (header->value && strcasecmp(header->name, "Prefer") == 0)
        wish->found = cr_prefer_find_wait(header->value, &wish->seconds);
    return !wish->found;
}

uint64_t cr_request_wait_us(struct cr_request *request, uint32_t preset_s)
{
    struct wish wish = {0};
    request->transport->visit(request, CR_HEADERS, on_header, &wish);
    return cr_min(wish.found ? wish.seconds : preset_s, CR_WAIT_SECONDS_MAX) * 1000000;
}

void cr_api_announce(struct cr_api *api, enum cr_news news)
{
    cr_waiters_final(api->waiters, &(struct cr_api_result){.id = {{(uint8_t)news}}}, 1);
}

void cr_request_stop_listening(struct cr_request *request)
{
    if (request->is_listening) cr_waiters_leave(request->api->waiters, &request->listener);
    request->is_listening = false;
}

void cr_request_listen(struct cr_request *request, enum cr_news news)
{
    cr_request_stop_listening(request);
    request->news = (struct cr_wait_entry){.id = {{(uint8_t)news}}};
    request->listener =
        (struct cr_waiter){.entries = &request->news, .entries_count = 1, .wake_context = request};
    request->is_listening = cr_waiters_join(request->api->waiters, &request->listener);
}

enum cr_served cr_request_yield(struct cr_request *request)
{
    request->at_work = false;
    request->transport->resume(request);
    return CR_SERVED;
}

/* The connection is already suspended. Waking the request returns it to the server thread. */
void cr_request_park(void *context)
{
    struct cr_request *request = context;
    request->at_work = false;
}

bool cr_request_sleep(struct cr_request *request, uint64_t until_us)
{
    if (!request->is_listening || cr_now_us() >= until_us || request->transport->has_left(request))
        return false;
    request->listener.deadline_us = until_us;
    if (!cr_waiters_park(request->api->waiters, &request->listener, cr_request_park))
        (void)cr_request_yield(request);
    return true;
}

bool cr_request_await(struct cr_request *request, uint32_t preset_s)
{
    return cr_request_sleep(request, request->began_us + cr_request_wait_us(request, preset_s));
}
