/* SPDX-License-Identifier: Apache-2.0 */
/* What agreement costs a client. One that names the first node and one that names all take turns:
 *
 *   answers_bench KEY_FILE URLS COUNT [PATH]    reads of PATH; without it, writes */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/histogram.h"
#include "client/client.h"
#include "os/clock.h"

enum { TURNS = 10 };

static char why[CR_WHY_BYTES];
static struct cr_client_key *key;
static struct cr_terms terms;

struct side {
    struct cr_client *client;
    clock_t cpu;
    struct cr_histogram us;
};

static void must(bool holds, const char *fault)
{
    if (holds) return;
    fprintf(stderr, "answers_bench: %s\n", fault);
    exit(1);
}

static void make_call(struct cr_client *client, const char *path)
{
    static const char put[] = "{\"op\":\"put\",\"key\":\"cost\",\"value\":\"x\"}";
    struct cr_call *call;
    struct cr_bytes tx = {0};
    must(path || cr_client_sign(key, &terms, put, &tx, why) == CR_OK, why);
    const enum cr_err err = path ? cr_client_get(client, path, 0, &call)
                                 : cr_client_submit(client, &tx, 1, 60000, &call);
    must(err == CR_OK, cr_client_error(client));
    const bool is_done = cr_call_wait(call) == CR_OK;
    must(is_done && (path ? cr_call_status(call) == 200
                          : cr_call_outcome(call, 0, NULL) == CR_OUTCOME_FINAL),
         cr_call_error(call));
    must(cr_call_warning(call)[0] == 0, cr_call_warning(call));
    cr_call_free(call);
    free(tx.bytes);
}

static void take_turn(struct side *side, const char *path, unsigned long count)
{
    make_call(side->client, path); /* it connects, and catches up on its timers */
    side->cpu -= clock();
    for (unsigned long i = 0; i < count; i++) {
        const uint64_t begin_us = cr_now_us();
        make_call(side->client, path);
        cr_histogram_add(&side->us, cr_now_us() - begin_us);
    }
    side->cpu += clock();
}

int main(int count, char **word)
{
    static struct side sides[2];
    struct cr_client_options options;
    must(count == 4 || count == 5, "run tools/report answers");
    const unsigned long calls = strtoul(word[3], NULL, 10);
    cr_client_defaults(&options);
    options.nodes = word[2];
    must(cr_client_open(&options, &sides[1].client, why) == CR_OK, why);
    word[2][strcspn(word[2], ",")] = 0;
    must(cr_client_open(&options, &sides[0].client, why) == CR_OK, why);
    must(cr_client_key_load(word[1], &key, why) == CR_OK, why);
    must(cr_client_terms(sides[0].client, &terms, why) == CR_OK, why);
    for (unsigned turn = 0; turn < 2 * TURNS; turn++)
        take_turn(&sides[turn % 2], word[4], calls / TURNS);
    for (struct side *side = sides; side < sides + 2; side++) {
        printf("{\"cpu_ms\":%.4f,\"p50_us\":%u,\"p99_us\":%u}\n",
               1000.0 * (double)side->cpu / CLOCKS_PER_SEC / (double)calls,
               (unsigned)cr_histogram_quantile(&side->us, 50000),
               (unsigned)cr_histogram_quantile(&side->us, 99000));
        cr_client_close(side->client);
    }
    cr_client_key_free(key);
    return 0;
}
