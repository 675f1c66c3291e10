/* SPDX-License-Identifier: Apache-2.0 */
/* metrics.c: the metrics of a relayer, for Prometheus (contracts/link/README.md). */
#include <inttypes.h>

#include "link/relay_internal.h"
#include "os/clock.h"

enum { CONNECTIONS_MAX = 16 };

struct request {
    const struct cr_relay *relay;
    struct cr_http_stream *stream;
};

static size_t write_metrics(const struct cr_relay *relay, char *out, size_t room)
{
    const struct cr_link *link = relay->link;
    const struct {
        const char *name, *type, *help;
        uint64_t value;
    } list[] = {
        {"open", "gauge", "1 if the link takes imports and checks", link->state == CR_LINK_OPEN},
        {"expiry_seconds", "gauge", "Time until the link expires",
         (cr_max(link->expires_ms, link->time_ms) - link->time_ms) / 1000},
        {"period_seconds", "gauge", "The trusting period", link->period_ms / 1000},
        {"lag_seconds", "gauge", "Time since the link was last known to have every change",
         (cr_now_us() - relay->current_us) / 1000000},
        {"imported_total", "counter", "Records and absences that were imported", relay->imported},
        {"passed_over_total", "counter", "Keys that are too long", relay->passed_over},
        {"failures_total", "counter", "Attempts that have failed", relay->failures},
        {"active", "gauge", "0 while it leaves the work to another relayer",
         relay->turn.role != CR_RELAY_STANDBY},
        {"unchecked", "gauge", "Accepted commits and epochs that await the source's word",
         relay->unchecked_count},
        {"prefix_lost", "gauge", "1 if the prefix is free or has changed hands",
         relay->premises.is_prefix_lost},
        {"period_unsafe", "gauge", "1 if the period is too long for the source's unbonding time",
         relay->premises.is_period_unsafe},
        {"strangers_total", "counter", "Imports that are not from a writer", relay->strangers},
        {"removed_total", "counter", "Old records that were removed", relay->removed},
    };
    size_t count = 0;
    for (size_t i = 0; i < CR_COUNT_OF(list); i++) {
        const char *name = list[i].name;
        count +=
            (size_t)snprintf(out + count, room - count,
                             "# HELP creto_link_%s %s\n# TYPE creto_link_%s %s\n"
                             "creto_link_%s{link=\"%s\"} %" PRIu64 "\n",
                             name, list[i].help, name, list[i].type, name, link->id, list[i].value);
        CR_ASSERT(count < room);
    }
    return count;
}

static void *on_head(void *context, struct cr_http_stream *stream)
{
    struct request *request = malloc(sizeof *request);
    if (request != NULL) *request = (struct request){context, stream};
    return request;
}

static void on_data(void *request, const uint8_t *bytes, size_t count)
{
    (void)request, (void)bytes, (void)count;
}

static void on_end(void *context)
{
    static const struct cr_http_field type = {"Content-Type", "text/plain; version=0.0.4"};
    const struct request *request = context;
    struct cr_http_stream *stream = request->stream;
    char text[8192];
    const bool is_known = strcmp(cr_http_head_find(&stream->head, ":path"), "/metrics") == 0;
    cr_http_answer(
        stream, &(struct cr_http_message){
                    .status = is_known ? 200 : 404,
                    .fields = &type,
                    .fields_count = 1,
                    .body = text,
                    .body_count = is_known ? write_metrics(request->relay, text, sizeof text) : 0});
}

enum cr_err cr_relay_serve_metrics(struct cr_relay *relay, const char *address)
{
    CR_ASSERT(relay->metrics.server == NULL);
    const struct cr_http_handler handler = {
        .context = relay, .head = on_head, .data = on_data, .end = on_end, .closed = free};
    struct cr_loop *loop = &relay->link->home->pool.loop;
    relay->metrics.server =
        cr_http_server_new(loop, &handler, CONNECTIONS_MAX, &relay->metrics.figures);
    if (relay->metrics.server == NULL)
        return cr_client_fail(relay->link->why, CR_ERR_FULL, "out of memory");
    const struct cr_http_tcp_config config = {
        .loop = loop, .server = relay->metrics.server, .address = address};
    return cr_http_tcp_listen(&config, &relay->metrics.listener, relay->link->why);
}
