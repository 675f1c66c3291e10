/* SPDX-License-Identifier: Apache-2.0 */
/* state_bench.c: how fast is the store of the state, compared with LMDB and RocksDB?
 *
 *   state_bench FOLDER STORE MILLIONS [quick | CACHE_MB SECONDS]
 *   state_bench FOLDER space THOUSANDS CACHE_MB
 *
 * An empty folder, whose files stay; creto, lmdb or rocksdb. A quick run ends before a save.
 * With a size for the store's cache, each kind of work runs for so many seconds.
 *
 * A process loads the entries in the order of their keys, which is quick in every store. A second
 * one measures gets and three kinds of puts, all with random keys, and is killed. Two more measure
 * the start after that, a stop, the start after it, and the save of one commit.
 *
 * `space` measures the largest size of Creto's files while random entries are replaced. */
#include "state_bench.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/prng.h"
#include "ledger/state.h"
#include "os/clock.h"

enum {
    MILLION = 1000000,
    SAVE_PUTS = 5600000,     /* 1 GiB, after which Creto saves its index */
    OTHERS_US = 5 * MILLION, /* for each kind of puts in the other stores */
    QUICK_PUTS = 200000,
    GETS = 300000,
    SPACE_ROUNDS = 10, /* each has as many updates as there are entries, and a snapshot */
    OWNER = 1,         /* each byte of the beginning of an entry */
};

static const struct cr_bench_store *store = cr_bench_stores;
static const char *folder;
static uint64_t loaded, entries, puts_count = SAVE_PUTS;
static uint64_t cache_bytes, work_us; /* 0: not given */
static struct cr_prng prng = {1};

_Noreturn void cr_assert_failed(const char *cond, const char *file, int line)
{
    fprintf(stderr, "%s:%d: %s\n", file, line, cond);
    abort();
}

/* Each commit of the load has random keys of its own range. */
static struct cr_hash key_of(uint64_t number)
{
    struct cr_hash key;
    struct cr_prng bytes = cr_prng_stream(1, 1, number);
    for (size_t i = 0; i < sizeof key.bytes; i += 8)
        cr_store_le(key.bytes + i, cr_prng_next(&bytes), 8);
    if (number >= loaded) return key;
    const uint64_t range = UINT64_MAX / (loaded / CR_BENCH_COMMIT_PUTS);
    const uint64_t prefix = number / CR_BENCH_COMMIT_PUTS * range + cr_prng_next(&bytes) % range;
    cr_store_le(key.bytes, __builtin_bswap64(prefix), 8);
    return key;
}

/* An update replaces a record of the signer. A change needs the old value, as a transfer does. */
enum put { INSERT, UPDATE, CHANGE };
static const char *const put_names[] = {"insert", "update", "change"};

static void commit(enum put put)
{
    const bool updates = put != INSERT;
    struct cr_hash keys[CR_BENCH_COMMIT_PUTS];
    uint8_t entry[CR_BENCH_ENTRY_BYTES];
    memset(entry, (uint8_t)cr_prng_next(&prng), sizeof entry);
    memset(entry, OWNER, sizeof(struct cr_state_beginning));
    for (uint32_t i = 0; i < CR_BENCH_COMMIT_PUTS; i++)
        keys[i] = key_of(updates ? cr_prng_below(&prng, entries) : entries++);
    const uint32_t found = store->commit(keys, entry, put == CHANGE);
    CR_ASSERT(found == (updates ? CR_BENCH_COMMIT_PUTS : 0));
}

/* ---- figures ---- */

static double read_figure(const char *path, const char *name)
{
    char line[256];
    double figure = 0;
    FILE *file = fopen(path, "re");
    CR_ASSERT(file != NULL);
    while (fgets(line, sizeof line, file))
        if (strncmp(line, name, strlen(name)) == 0) figure = strtod(line + strlen(name), NULL);
    fclose(file);
    return figure;
}

struct use {
    double wall_us, cpu_us, written;
};

static struct use read_use(void)
{
    return (struct use){(double)cr_now_us(), (double)cr_clock_us(CLOCK_PROCESS_CPUTIME_ID),
                        read_figure("/proc/self/io", "write_bytes:")};
}

static void print(const char *name, struct use begin, double count)
{
    const struct use end = read_use();
    const double seconds = (end.wall_us - begin.wall_us) / 1e6;
    printf("{\"bench\":\"state_%s\",\"store\":\"%s\",\"millions\":%" PRIu64 ",\"seconds\":%.3f,"
           "\"per_second\":%.0f,\"cpu_us\":%.2f,\"bytes_written\":%.0f,\"memory_per_entry\":%.0f,"
           "\"entries\":%" PRIu64 ",\"memory_peak\":%.0f}\n",
           name, store->name, loaded / MILLION, seconds, count / seconds,
           (end.cpu_us - begin.cpu_us) / count, (end.written - begin.written) / count,
           read_figure("/proc/self/status", "VmRSS:") * 1024 / (double)entries, entries,
           read_figure("/proc/self/status", "VmHWM:") * 1024);
    fflush(stdout);
}

/* ---- questions ---- */

static void bench_puts(enum put put, uint64_t most)
{
    const struct use begin = read_use();
    const uint64_t end_us = store == cr_bench_stores ? UINT64_MAX : cr_now_us() + OTHERS_US;
    uint64_t count = 0;
    for (; count < most && cr_now_us() < end_us; count += CR_BENCH_COMMIT_PUTS)
        commit(put);
    print(put_names[put], begin, (double)count);
}

static void get_some(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct cr_hash key = key_of(cr_prng_below(&prng, loaded));
        const bool found = store->get(&key);
        CR_ASSERT(found);
    }
}

static void load(void)
{
    store->open(folder, cache_bytes);
    for (entries = 0; entries < loaded;)
        commit(INSERT);
    store->close();
    sync();
}

/* LMDB's file is as long as its map, so only the allocated part is read. */
static void read_file(int file)
{
    static uint8_t bytes[1 << 16];
    struct stat stat;
    if (fstat(file, &stat) != 0) return;
    for (off_t at = 0; at < stat.st_blocks * 512 && pread(file, bytes, sizeof bytes, at) > 0;)
        at += (off_t)sizeof bytes;
}

/* Reads the entries into the page cache, from which some machines drop what is not in use. */
static void warm_up(void)
{
    DIR *names = opendir(folder);
    CR_ASSERT(names != NULL);
    for (const struct dirent *entry; (entry = readdir(names)) != NULL;) {
        const int file = openat(dirfd(names), entry->d_name, O_RDONLY | O_CLOEXEC);
        if (file >= 0 && strstr(entry->d_name, ".tree") == NULL) read_file(file);
        if (file >= 0) close(file);
    }
    closedir(names);
}

static void bench_gets(const char *name)
{
    const struct cr_prng same = prng;
    get_some(GETS); /* so that LMDB has mapped their pages */
    prng = same;
    const struct use begin = read_use();
    get_some(GETS);
    print(name, begin, GETS);
}

static void load_index(void)
{
    struct cr_hash keys[CR_BENCH_COMMIT_PUTS];
    uint8_t entry[CR_BENCH_ENTRY_BYTES];
    memset(entry, OWNER, sizeof entry);
    for (uint64_t number = 0; number < loaded;) {
        for (uint32_t i = 0; i < CR_BENCH_COMMIT_PUTS; i++)
            keys[i] = key_of(number++);
        store->load_index(keys, entry);
    }
}

/* Creto's updates and changes are each measured from shortly before a save to shortly before the
 * next one. Without compaction, a kill then gives the slowest start. */
static void work_until_killed(void)
{
    const uint64_t inserts = cr_min(loaded / 4, cr_min(puts_count, MILLION));
    store->open(folder, cache_bytes);
    warm_up();
    if (store->load_index != NULL) {
        bench_gets("first_get");
        load_index();
    }
    bench_gets("get");
    bench_puts(INSERT, inserts);
    for (uint64_t i = inserts + MILLION / 10; store == cr_bench_stores && i < puts_count;
         i += CR_BENCH_COMMIT_PUTS)
        commit(UPDATE);
    warm_up();
    bench_puts(UPDATE, puts_count);
    warm_up();
    bench_puts(CHANGE, puts_count);
    (void)raise(SIGKILL);
}

static void bench_timed_puts(const char *name, enum put put)
{
    const struct use begin = read_use();
    uint64_t count = 0;
    for (const uint64_t end_us = cr_now_us() + work_us; cr_now_us() < end_us; count++)
        commit(put);
    sync();
    print(name, begin, (double)(count * CR_BENCH_COMMIT_PUTS));
}

static void work_timed_until_killed(void)
{
    store->open(folder, cache_bytes);
    bench_timed_puts("fill_cache", CHANGE);
    const struct use begin = read_use();
    uint64_t count = 0;
    for (const uint64_t end_us = cr_now_us() + work_us; cr_now_us() < end_us; count += 100)
        get_some(100);
    print("get", begin, (double)count);
    bench_timed_puts("update", UPDATE);
    bench_timed_puts("change", CHANGE);
    bench_timed_puts("insert", INSERT);
    (void)raise(SIGKILL);
}

static void bench_stop(const char *name)
{
    const struct use begin = read_use();
    store->close();
    print(name, begin, 1);
}

static void bench_start(const char *name)
{
    const struct use begin = read_use();
    store->open(folder, cache_bytes);
    print(name, begin, 1);
    get_some(1000);
}

static void start_after_kill(void)
{
    bench_start("start_after_kill");
    bench_stop("stop");
}

static void start_after_stop(void)
{
    bench_start("start_after_stop");
    commit(CHANGE);
    bench_stop("save");
}

/* Of the files whose names contain `part`. A snapshot and its save are one file with two names. */
static uint64_t bytes_on_disk(const char *part)
{
    uint64_t bytes = 0;
    struct stat stat;
    DIR *names = opendir(folder);
    CR_ASSERT(names != NULL);
    for (const struct dirent *entry; (entry = readdir(names)) != NULL;) {
        if (strstr(entry->d_name, part) && fstatat(dirfd(names), entry->d_name, &stat, 0) == 0 &&
            S_ISREG(stat.st_mode) && stat.st_nlink > 0)
            bytes += (uint64_t)stat.st_size / stat.st_nlink;
    }
    closedir(names);
    return bytes;
}

static void bench_space(void)
{
    const uint64_t live = bytes_on_disk(""), round = loaded / CR_BENCH_COMMIT_PUTS;
    uint64_t most = 0, most_entries = 0, most_pages = 0;
    store->open(folder, cache_bytes);
    const struct use begin = read_use();
    for (uint64_t i = 1; i <= SPACE_ROUNDS * round; i++) {
        cr_bench_pass_time(i % round == 0);
        commit(UPDATE);
        if (i % 16 != 0) continue;
        most = cr_max(most, bytes_on_disk(""));
        most_entries = cr_max(most_entries, bytes_on_disk(".dat"));
        most_pages = cr_max(most_pages, bytes_on_disk(".pages"));
    }
    CR_ASSERT(bytes_on_disk(".snapshot") > 0);
    print("update", begin, (double)(SPACE_ROUNDS * loaded));
    printf("{\"bench\":\"state_space\",\"live\":%" PRIu64 ",\"most\":%" PRIu64
           ",\"most_entries\":%" PRIu64 ",\"most_pages\":%" PRIu64 "}\n",
           live, most, most_entries, most_pages);
    fflush(stdout);
    store->close();
}

static int run_process(void (*work)(void))
{
    int status;
    const pid_t child = fork();
    if (child == 0) {
        work();
        _exit(EXIT_SUCCESS);
    }
    return child > 0 && waitpid(child, &status, 0) == child ? status : -1;
}

int main(int argc, char **argv)
{
    if (argc == 5 && strcmp(argv[2], "space") == 0) {
        folder = argv[1];
        loaded = entries = strtoull(argv[3], NULL, 10) * 1000;
        cache_bytes = strtoull(argv[4], NULL, 10) * MILLION;
        if (loaded > 0) return run_process(load) != 0 || run_process(bench_space) != 0;
    } else if (argc == 5 && strcmp(argv[4], "quick") == 0) {
        puts_count = QUICK_PUTS;
        argc--;
    } else if (argc == 6) {
        cache_bytes = strtoull(argv[4], NULL, 10) * MILLION;
        work_us = strtoull(argv[5], NULL, 10) * MILLION;
        if (cache_bytes > 0 && work_us > 0) argc -= 2;
    }
    while (argc == 4 && store->name != NULL && strcmp(store->name, argv[2]) != 0)
        store++;
    if (argc == 4) loaded = entries = strtoull(argv[3], NULL, 10) * MILLION;
    if (loaded == 0 || store->name == NULL) {
        fputs("usage: state_bench FOLDER creto|lmdb|rocksdb MILLIONS [quick | CACHE_MB SECONDS]\n"
              "       state_bench FOLDER space THOUSANDS CACHE_MB\n"
              "(rocksdb: if it is built in)\n",
              stderr);
        return EXIT_FAILURE;
    }
    folder = argv[1];
    const bool good =
        run_process(load) == 0 &&
        run_process(work_us > 0 ? work_timed_until_killed : work_until_killed) == SIGKILL &&
        run_process(start_after_kill) == 0 && run_process(start_after_stop) == 0;
    return good ? EXIT_SUCCESS : EXIT_FAILURE;
}
