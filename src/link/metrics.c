/* SPDX-License-Identifier: Apache-2.0 */
/* metrics.c: the metrics of a relayer, for Prometheus (docs/guides/link.md). */
#include <inttypes.h>

#include "http/tcp_listener.h"
#include "link/relay_internal.h"
#include "os/clock.h"

enum { CONNECTIONS_MAX = 16 };

static const struct cr_relay *served;

static size_t write_metrics(char *out, size_t room)
{
    const struct cr_link *link = &served->link;
    const struct {
        const char *name, *type, *help;
        uint64_t value;
    } list[] = {
        {"open", "gauge", "1 if the link takes imports and checks", link->state == CR_LINK_OPEN},
        {"expiry_seconds", "gauge", "Time until the link expires",
         (cr_max(link->expires_ms, link->time_ms) - link->time_ms) / 1000},
        {"period_seconds", "gauge", "The trusting period", link->period_ms / 1000},
        {"lag_seconds", "gauge", "Time since the link was last known to have every change",
         (cr_now_us() - served->current_us) / 1000000},
        {"imported_total", "counter", "Records and absences that were imported", served->imported},
        {"passed_over_total", "counter", "Keys that are too long", served->passed_over},
        {"failures_total", "counter", "Attempts that have failed", served->failures},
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
    (void)context;
    return stream;
}

static void on_data(void *stream, const uint8_t *bytes, size_t count)
{
    (void)stream, (void)bytes, (void)count;
}

static void on_end(void *context)
{
    static const struct cr_http_field type = {"Content-Type", "text/plain; version=0.0.4"};
    struct cr_http_stream *stream = context;
    char text[4096];
    const bool is_known = strcmp(cr_http_head_find(&stream->head, ":path"), "/metrics") == 0;
    cr_http_answer(stream, &(struct cr_http_message){
                               .status = is_known ? 200 : 404,
                               .fields = &type,
                               .fields_count = 1,
                               .body = text,
                               .body_count = is_known ? write_metrics(text, sizeof text) : 0});
}

static void on_closed(void *stream)
{
    (void)stream;
}

int cr_relay_serve_metrics(struct cr_relay *relay, const char *address)
{
    static const struct cr_http_handler handler = {
        .head = on_head, .data = on_data, .end = on_end, .closed = on_closed};
    static struct cr_http_figures figures;
    static struct cr_http_tcp_listener *listener;
    struct cr_http_tcp_config config = {.loop = &relay->link.home.client->pool.loop,
                                        .address = address};
    char why[200] = "out of memory";
    served = relay;
    config.server = cr_http_server_new(config.loop, &handler, CONNECTIONS_MAX, &figures);
    const enum cr_err err =
        config.server != NULL ? cr_http_tcp_listen(&config, &listener, why) : CR_ERR_FULL;
    if (err == CR_OK) return CR_EXIT_OK;
    return cr_cli_fail(err == CR_ERR_BUSY ? CR_EXIT_CONFLICT : CR_EXIT_USAGE,
                       "%s; choose another --metrics", why);
}
