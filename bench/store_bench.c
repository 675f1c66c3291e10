/* SPDX-License-Identifier: Apache-2.0 */
/* store_bench.c: what does it cost to make a group durable, to open a log, to add to the index?
 *
 *   store_bench FOLDER    a folder on the disk in question; files are made in it and stay
 *
 * One JSON line per question. The disk is part of the answer: note which one it was, and whether it
 * is virtual (a flush may then end in the host's memory). */
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/histogram.h"
#include "base/prng.h"
#include "os/clock.h"
#include "store/history/history_internal.h"
#include "store/index/index_internal.h"
#include "store/keys/guard.h"
#include "store/log/log.h"

static const struct cr_hash genesis = {{1}};
static struct cr_store_failure failure;
static char path[512];

_Noreturn void cr_assert_failed(const char *cond, const char *file, int line)
{
    fprintf(stderr, "%s:%d: %s\n", file, line, cond);
    abort();
}

static void must(enum cr_err err)
{
    if (err == CR_OK) return;
    fprintf(stderr, "store_bench: %s: %s\n", cr_err_text(err), failure.text);
    exit(EXIT_FAILURE);
}

static void print_latency(const char *name, size_t group_bytes,
                          const struct cr_histogram *latencies, uint64_t cpu_us, uint64_t wall_us)
{
    printf("{\"bench\":\"%s\",\"group_bytes\":%zu,\"count\":%" PRIu64
           ",\"unit\":\"us\",\"p50\":%" PRIu64 ",\"p99\":%" PRIu64 ",\"p999\":%" PRIu64
           ",\"max\":%" PRIu64 ",\"cpu\":%.1f,\"per_second\":%.0f}\n",
           name, group_bytes, latencies->count, cr_histogram_quantile(latencies, 50000),
           cr_histogram_quantile(latencies, 99000), cr_histogram_quantile(latencies, 99900),
           latencies->max, (double)cpu_us / (double)latencies->count,
           (double)latencies->count * 1e6 / (double)wall_us);
    fflush(stdout);
}

/* Groups of one record, with a pause between them that lets the disk breathe, as rounds do. */
static void bench_sync(struct cr_log *log, size_t group_bytes, uint32_t count)
{
    static struct cr_histogram latencies;
    static uint8_t body[1024 * 1024];
    struct cr_log_position position;
    memset(&latencies, 0, sizeof latencies);
    const uint64_t start_us = cr_now_us();
    const uint64_t start_cpu_us = cr_clock_us(CLOCK_PROCESS_CPUTIME_ID);
    for (uint32_t i = 0; i < count; i++) {
        const uint64_t begin_us = cr_now_us();
        must(cr_log_append(log, CR_LOG_VERTEX, body, group_bytes, NULL, 0, &position, &failure));
        must(cr_log_sync(log, &failure));
        cr_histogram_add(&latencies, cr_now_us() - begin_us);
        usleep(100);
    }
    print_latency("log_append_sync", group_bytes, &latencies,
                  cr_clock_us(CLOCK_PROCESS_CPUTIME_ID) - start_cpu_us, cr_now_us() - start_us);
}

static void bench_log(const char *folder)
{
    struct cr_log *log;
    snprintf(path, sizeof path, "%s/log", folder);
    must(cr_log_open(path, &genesis, 0, &log, &failure));
    bench_sync(log, 4096, 12000); /* three segments */
    bench_sync(log, (size_t)64 << 10, 1000);
    bench_sync(log, (size_t)512 << 10, 200);
    cr_log_close(log);

    const uint64_t start_us = cr_now_us();
    must(cr_log_open(path, &genesis, 0, &log, &failure));
    printf("{\"bench\":\"log_open\",\"unit\":\"us\",\"value\":%" PRIu64 "}\n",
           cr_now_us() - start_us);
    cr_log_close(log);
}

static void bench_guard(const char *folder)
{
    static struct cr_histogram latencies;
    struct cr_guard *guard;
    struct cr_guard_record record;
    bool found;
    memset(&latencies, 0, sizeof latencies);
    snprintf(path, sizeof path, "%s/guard", folder);
    must(cr_guard_open(path, &genesis, &guard, &record, &found, &failure));
    record.lost = false; /* there is no older guard to recover */
    const uint64_t start_us = cr_now_us();
    const uint64_t start_cpu_us = cr_clock_us(CLOCK_PROCESS_CPUTIME_ID);
    for (uint32_t i = 1; i <= 2000; i++) {
        const uint64_t begin_us = cr_now_us();
        record.round = i;
        must(cr_guard_write(guard, &record, &failure));
        cr_histogram_add(&latencies, cr_now_us() - begin_us);
        usleep(100);
    }
    print_latency("guard_write", 4096, &latencies,
                  cr_clock_us(CLOCK_PROCESS_CPUTIME_ID) - start_cpu_us, cr_now_us() - start_us);
    cr_guard_close(guard);
}

static struct cr_hash random_key(struct cr_prng *prng)
{
    struct cr_hash key;
    for (size_t i = 0; i < sizeof key.bytes; i++)
        key.bytes[i] = (uint8_t)cr_prng_next(prng);
    return key;
}

static void print_rate(const char *name, uint32_t batch, uint32_t count, uint64_t wall_us,
                       uint64_t cpu_us)
{
    printf("{\"bench\":\"%s\",\"batch\":%u,\"count\":%u,\"unit\":\"1/s\",\"value\":%.0f,"
           "\"cpu_us\":%.2f}\n",
           name, batch, count, (double)count * 1e6 / (double)wall_us,
           (double)cpu_us / (double)count);
    fflush(stdout);
}

/* Puts the rows of a transaction that puts one record. */
static void put_rows(struct cr_index *index, const struct cr_hash *id, uint64_t commit,
                     uint32_t position)
{
    static const uint8_t done[1]; /* CR_RESULT_OK */
    static uint8_t bytes[512];
    char key[32];
    struct cr_tx tx = {.account = *id};
    struct cr_tx_builder builder;
    struct cr_hash unused;
    const int key_bytes =
        snprintf(key, sizeof key, "invoice/%016" PRIx64, cr_load_le(id->bytes, 8));
    const struct cr_op op = {
        .type = CR_OP_PUT, .key = (const uint8_t *)key, .key_bytes = (uint32_t)key_bytes};
    cr_tx_begin(&builder, bytes, sizeof bytes, &tx);
    const size_t ops_at = builder.bytes_count;
    cr_tx_add(&builder, &op);
    must(cr_tx_end(&builder, &unused));
    tx.id = *id;
    tx.ops = bytes + ops_at;
    tx.ops_bytes = (uint32_t)(builder.bytes_count - ops_at);
    tx.ops_count = 1;
    const struct cr_ledger_tx_result result = {
        .tx = &tx, .commit_index = commit, .position = position, .ops_count = 1, .ops = done};
    const struct cr_tx_place place = {.number = position};
    if (!cr_index_put_tx(index, &result, &place)) abort();
}

/* With the time until all of it is on the disk. */
static void bench_history(const char *folder)
{
    enum { COUNT = 1000 * 1000, COMMIT = 1000 };
    const struct cr_index_options options = {.io = &cr_files_system,
                                             .memory_bytes = 64 * 1024 * 1024};
    struct cr_index *index;
    struct cr_prng prng = cr_prng_stream(1, 1, 1);
    snprintf(path, sizeof path, "%s/index", folder);
    must(cr_index_open(path, &genesis, &options, 0, &index, &failure));
    const uint64_t start_us = cr_now_us();
    const uint64_t start_cpu_us = cr_clock_us(CLOCK_PROCESS_CPUTIME_ID);
    for (uint32_t i = 0; i < COUNT; i++) {
        const struct cr_hash id = random_key(&prng);
        const uint64_t commit = i / COMMIT + 1;
        put_rows(index, &id, commit, i % COMMIT);
        if (i % COMMIT == COMMIT - 1 && !cr_index_put_commit(index, commit)) abort();
    }
    cr_index_close(index);
    print_rate("history_put", COMMIT, COUNT, cr_now_us() - start_us,
               cr_clock_us(CLOCK_PROCESS_CPUTIME_ID) - start_cpu_us);
}

/* All that takes memory as the history grows, for one transaction a second: the list of pieces, the
 * ids and the index. The pieces are empty files, because their bytes stay on the disk. */
static void bench_days(const char *folder, uint64_t days)
{
    enum { EPOCH_S = 600 };
    static const struct cr_genesis chain;
    const struct cr_history_options of_history = {.io = &cr_files_system,
                                                  .memory_bytes = 4 * 1024 * 1024};
    const struct cr_index_options of_index = {.io = &cr_files_system,
                                              .memory_bytes = 64 * 1024 * 1024};
    const uint64_t seconds = days * 24 * 60 * 60;
    struct cr_prng prng = cr_prng_stream(1, 1, 1);
    struct cr_history *history;
    struct cr_index *index;
    struct rusage use;
    for (uint64_t last = EPOCH_S; last <= seconds; last += EPOCH_S) {
        char name[CR_PIECE_NAME_BYTES];
        cr_piece_name((struct cr_commit_range){last - EPOCH_S + 1, last}, name);
        snprintf(path, sizeof path, "%s/%s", folder, name);
        cr_files_close(&cr_files_system,
                       cr_files_open(&cr_files_system, CR_NO_FOLDER, path, O_CREAT));
    }
    const uint64_t start_us = cr_now_us();
    must(cr_history_open(folder, &chain, &of_history, NULL, &history, &failure));
    const uint64_t open_us = cr_now_us() - start_us;
    snprintf(path, sizeof path, "%s/index", folder);
    must(cr_index_open(path, &genesis, &of_index, 0, &index, &failure));
    for (uint64_t commit = 1; commit <= seconds; commit++) {
        const struct cr_history_item item = {.commit = commit, .tx.id = random_key(&prng)};
        put_rows(index, &item.tx.id, commit, 0);
        if (!cr_history_put_id(history, &item)) abort();
        while (!cr_rows_has_room(index->rows) || !cr_rows_has_room(history->ids)) {
            must(cr_rows_flush(index->rows, &failure));
            must(cr_rows_flush(history->ids, &failure));
        }
    }
    if (getrusage(RUSAGE_SELF, &use) != 0) abort();
    printf("{\"bench\": \"history_days\", \"days\": %" PRIu64
           ", \"pieces\": %zu, \"open_ms\": %" PRIu64 ", \"ids_bytes\": %" PRIu64
           ", \"index_bytes\": %" PRIu64 ", \"memory_mib_max\": %ld}\n",
           days, history->count, open_us / 1000, cr_rows_bytes(history->ids),
           cr_rows_bytes(index->rows), use.ru_maxrss / 1024);
    cr_index_close(index);
    cr_history_close(history);
}

int main(int argc, char **argv)
{
    if (argc == 3) {
        bench_days(argv[1], strtoull(argv[2], NULL, 10));
        return EXIT_SUCCESS;
    }
    if (argc != 2) {
        fprintf(stderr,
                "usage: store_bench FOLDER (an empty one, on the disk to be measured) [DAYS]\n");
        return EXIT_FAILURE;
    }
    bench_history(argv[1]);
    bench_log(argv[1]);
    bench_guard(argv[1]);
    return EXIT_SUCCESS;
}
