/* SPDX-License-Identifier: Apache-2.0 */
/* The puts that a program in C gets, with a signature for each or with shared signatures:
 *
 *   writer_bench URLS|CONTEXT KEY_FILE plain|shared CALLERS SECONDS
 *
 * Each caller puts 128 bytes under a new key, checks the result, and begins again. With the library
 * of version 0.4.0 only `plain` works. */
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/histogram.h"
#include "client/client.h"
#include "os/clock.h"

enum { VALUE_BYTES = 128, TIMEOUT_MS = 60 * 1000, SECOND_US = 1000 * 1000 };

struct mode {
    struct cr_call *(*put)(const char *name);
    bool (*has_succeeded)(const struct cr_call *call);
};

static char why[CR_WHY_BYTES], value[VALUE_BYTES + 1];
static struct cr_client *client;
static struct cr_client_key *key;

static void must(bool holds, const char *fault)
{
    if (holds) return;
    fprintf(stderr, "writer_bench: %s\n", fault);
    exit(1);
}

static struct cr_call *put_plain(const char *name)
{
    static struct cr_terms terms;
    static uint64_t terms_due_us;
    char json[128 + VALUE_BYTES];
    struct cr_bytes tx;
    struct cr_call *call;
    if (cr_now_us() >= terms_due_us) {
        must(cr_client_terms(client, &terms, why) == CR_OK, why);
        terms_due_us = cr_now_us() + 10 * (uint64_t)SECOND_US;
    }
    (void)snprintf(json, sizeof json, "{\"op\":\"put\",\"key\":\"%s\",\"value\":\"%s\"}", name,
                   value);
    must(cr_client_sign(key, &terms, json, &tx, why) == CR_OK, why);
    must(cr_client_submit(client, &tx, 1, TIMEOUT_MS, &call) == CR_OK, cr_client_error(client));
    free(tx.bytes);
    return call;
}

static bool has_plain_succeeded(const struct cr_call *call)
{
    return cr_call_outcome(call, 0, NULL) == CR_OUTCOME_FINAL;
}

#ifdef CR_HAS_SHARED_WRITER
static struct cr_shared_writer *writer;

static struct cr_call *put_shared(const char *name)
{
    struct cr_call *call;
    must(writer || cr_shared_writer_open(client, key, NULL, &writer, why) == CR_OK, why);
    must(cr_shared_writer_put(writer, name, strlen(name), value, VALUE_BYTES, &call) == CR_OK,
         cr_client_error(client));
    return call;
}

static bool has_shared_succeeded(const struct cr_call *call)
{
    return cr_call_write_outcome(call, NULL) == CR_OUTCOME_FINAL;
}
#endif

static struct mode mode_named(const char *name)
{
#ifdef CR_HAS_SHARED_WRITER
    if (strcmp(name, "shared") == 0) return (struct mode){put_shared, has_shared_succeeded};
#endif
    must(strcmp(name, "plain") == 0, "this library has no such mode");
    return (struct mode){put_plain, has_plain_succeeded};
}

static void begin_put(struct mode mode, uint64_t *begun_us)
{
    static uint64_t run, number;
    char name[48];
    *begun_us = cr_now_us();
    if (run == 0) run = *begun_us;
    (void)snprintf(name, sizeof name, "%" PRIx64 "-%" PRIu64, run, number++);
    cr_call_set_user(mode.put(name), begun_us);
}

/* Waits for any put, and returns its caller. */
static uint64_t *end_put(struct mode mode)
{
    struct cr_call *call;
    while ((call = cr_client_next_done(client)) == NULL) {
        const uint64_t now_us = cr_now_us(), due_us = cr_client_deadline_us(client);
        struct pollfd watch = {.fd = cr_client_fd(client), .events = POLLIN};
        if (due_us > now_us)
            (void)poll(&watch, 1, (int)(cr_min(due_us - now_us, SECOND_US) / 1000 + 1));
        cr_client_run(client);
    }
    must(cr_call_wait(call) == CR_OK, cr_call_error(call));
    must(mode.has_succeeded(call), "a put has failed");
    uint64_t *begun_us = cr_call_user(call);
    cr_call_free(call);
    return begun_us;
}

int main(int count, char **word)
{
    static struct cr_histogram latencies_us;
    struct cr_client_options options;
    must(count == 6, "usage: writer_bench URLS KEY_FILE plain|shared CALLERS SECONDS");
    const struct mode mode = mode_named(word[3]);
    const size_t callers = strtoul(word[4], NULL, 10);
    uint64_t *begun_us = callers > 0 ? calloc(callers, sizeof *begun_us) : NULL, puts_count = 0;
    must(begun_us != NULL, "CALLERS is no usable number");
    memset(value, 'v', VALUE_BYTES);
    cr_client_defaults(&options);
    *(strstr(word[1], "://") ? &options.nodes : &options.context) = word[1];
    must(cr_client_open(&options, &client, why) == CR_OK, why);
    must(cr_client_key_load(word[2], &key, why) == CR_OK, why);
    begin_put(mode, begun_us); /* it connects */
    (void)end_put(mode);

    const uint64_t start_us = cr_now_us();
    const uint64_t stop_us = start_us + (uint64_t)(strtod(word[5], NULL) * SECOND_US);
    for (size_t i = 0; i < callers; i++)
        begin_put(mode, &begun_us[i]);
    for (size_t open = callers; open > 0; puts_count++) {
        uint64_t *caller = end_put(mode);
        const uint64_t now_us = cr_now_us();
        cr_histogram_add(&latencies_us, now_us - *caller);
        if (now_us < stop_us)
            begin_put(mode, caller);
        else
            open--;
    }
    printf("{\"puts_per_second\":%.0f,\"p50_ms\":%.2f,\"p99_ms\":%.2f}\n",
           (double)puts_count * SECOND_US / (double)(cr_now_us() - start_us),
           (double)cr_histogram_quantile(&latencies_us, 50000) / 1000,
           (double)cr_histogram_quantile(&latencies_us, 99000) / 1000);
    cr_client_close(client);
    cr_client_key_free(key);
    free(begun_us);
    return 0;
}
