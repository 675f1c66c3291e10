/* SPDX-License-Identifier: Apache-2.0 */
/* Compares index searches with a plain list of all writes. A commit's writes depend only on its
 * number, so the index of a killed process can be checked too. */
#include "store/testing/disk.h"

#include <signal.h>
#include <sys/wait.h>

#include "store/index/index_internal.h"
#include "store/testing/logged.h"

enum { KEYS = 64, OWNERS = 3, COMMITS = 500, OPS = 6, SIGNED_HEAD_BYTES = 74 };

static const struct cr_hash genesis = {{1, 2, 3}};
static struct cr_store_failure failure;
static uint64_t newest; /* commit */

/* Rows become files often, so that these are merged often. */
static struct cr_index *open_in(const struct cr_files *files, const char *path, uint64_t executed)
{
    const struct cr_index_options options = {.io = files, .memory_bytes = 8 * 1024};
    struct cr_index *index = NULL;
    const enum cr_err err = cr_index_open(path, &genesis, &options, executed, &index, &failure);
    if (err != CR_OK) printf("%s\n", failure.text);
    assert_int_equal(err, CR_OK);
    newest = index->newest;
    return index;
}

/* ---- what a commit writes: one transaction ---- */

/* Keys that are prefixes of others or end in zero bytes; half differ only after 200 bytes. */
static struct cr_index_key key_of(uint32_t number)
{
    static const uint8_t alphabet[] = {0, 1, 'a', 0xff};
    struct cr_index_key key = {.count = 0};
    if (number % 2 == 1) {
        memset(key.bytes, 'k', 200);
        key.count = 200;
    }
    for (uint32_t rest = number / 2 + 1; rest > 0; rest /= 4)
        key.bytes[key.count++] = alphabet[rest % 4];
    return key;
}

static struct cr_hash owner_of(uint32_t number)
{
    return (struct cr_hash){{(uint8_t)(number * 127)}}; /* 0, 127, 254 */
}

struct write {
    uint32_t key;
    bool deletes;
};

static uint32_t writes_of(uint64_t commit, uint32_t *owner, struct write out[OPS])
{
    struct cr_prng prng = cr_prng_stream(5, 1, commit);
    const uint32_t count = 1 + (uint32_t)cr_prng_below(&prng, OPS);
    *owner = (uint32_t)cr_prng_below(&prng, OWNERS);
    for (uint32_t i = 0; i < count; i++) {
        out[i].key = (uint32_t)cr_prng_below(&prng, KEYS);
        out[i].deletes = cr_prng_below(&prng, 4) == 0;
    }
    return count;
}

static void put_commit(struct cr_index *index, uint64_t commit)
{
    static const uint8_t results[OPS];
    static uint8_t bytes[OPS * 512];
    struct write writes[OPS];
    struct cr_tx_builder builder;
    uint32_t owner;
    const uint32_t count = writes_of(commit, &owner, writes);
    struct cr_tx tx = {.account = owner_of(owner)};
    cr_tx_begin(&builder, bytes, sizeof bytes, &tx);
    for (uint32_t i = 0; i < count; i++) {
        const struct cr_index_key key = key_of(writes[i].key);
        const struct cr_op op = {.type = writes[i].deletes ? CR_OP_DELETE : CR_OP_PUT,
                                 .key = key.bytes,
                                 .key_bytes = key.count};
        cr_tx_add(&builder, &op);
    }
    assert_int_equal(cr_tx_end(&builder, &tx.id), CR_OK);
    tx.ops = bytes + SIGNED_HEAD_BYTES;
    tx.ops_bytes = (uint32_t)builder.bytes_count - SIGNED_HEAD_BYTES;
    tx.ops_count = count;
    const struct cr_ledger_tx_result result = {.tx = &tx,
                                               .commit_index = commit,
                                               .position = (uint32_t)commit % 3,
                                               .ops_count = count,
                                               .ops = results};
    const struct cr_tx_place place = {.vertex = {.sequence = commit + 7}, .number = 9};
    assert_true(cr_index_put_tx(index, &result, &place));
    assert_true(cr_index_put_commit(index, commit));
    newest = commit;
}

/* ---- the plain list ---- */

struct found {
    uint64_t commit; /* 0: none */
    uint32_t operation;
    bool deleted;
};

/* The newest write of a key up to a commit; by `owner`, unless that is OWNERS. */
static struct found newest_write(uint32_t key, uint32_t owner, uint64_t commit)
{
    for (; commit > 0; commit--) {
        struct write writes[OPS];
        uint32_t by;
        const uint32_t count = writes_of(commit, &by, writes);
        for (uint32_t i = count; i > 0 && (owner == OWNERS || owner == by); i--)
            if (writes[i - 1].key == key)
                return (struct found){commit, i - 1, writes[i - 1].deletes};
    }
    return (struct found){0};
}

static int compare_keys(const void *a, const void *b)
{
    const struct cr_index_key first = key_of(*(const uint32_t *)a);
    const struct cr_index_key second = key_of(*(const uint32_t *)b);
    return cr_row_compare(first.bytes, first.count, second.bytes, second.count);
}

/* ---- comparisons ---- */

static void assert_version(const struct cr_version *version, const struct found *expected)
{
    assert_int_equal(version->commit, expected->commit);
    assert_int_equal(version->place.vertex.sequence, expected->commit + 7);
    assert_int_equal(version->place.number, 9);
    assert_int_equal(version->operation, expected->operation);
    assert_int_equal(version->deleted, expected->deleted);
}

static void compare_versions(struct cr_index *index, uint32_t key, uint64_t last)
{
    struct cr_index_search *search;
    struct cr_version version;
    const struct cr_index_key name = key_of(key);
    assert_int_equal(cr_index_begin(index, last, &search), CR_OK);
    for (;;) {
        const struct found expected = newest_write(key, OWNERS, last);
        const enum cr_err err = cr_index_version(search, name.bytes, name.count, last, &version);
        assert_int_equal(err, expected.commit > 0 ? CR_OK : CR_ERR_NOT_FOUND);
        if (err != CR_OK) break;
        assert_version(&version, &expected);
        last = version.commit - 1;
    }
    cr_index_end(search);
}

/* All keys in order, from a random one on. */
static void compare_list(struct cr_index *index, uint32_t owner, uint32_t from, uint64_t last)
{
    uint32_t sorted[KEYS];
    struct cr_index_search *search;
    struct cr_version version;
    const struct cr_hash account = owner_of(owner);
    for (uint32_t i = 0; i < KEYS; i++)
        sorted[i] = i;
    qsort(sorted, KEYS, sizeof sorted[0], compare_keys);
    struct cr_index_key key = key_of(sorted[from]);
    assert_int_equal(cr_index_begin(index, last, &search), CR_OK);
    const struct cr_hash *by = owner < OWNERS ? &account : NULL;
    enum cr_err err = cr_index_next_record(search, by, &key, last, &version);
    for (uint32_t i = from; i < KEYS; i++) {
        const struct found expected = newest_write(sorted[i], owner, last);
        const struct cr_index_key name = key_of(sorted[i]);
        if (err != CR_OK || key.count != name.count ||
            memcmp(key.bytes, name.bytes, name.count) != 0) {
            assert_true(expected.commit == 0 || expected.deleted); /* it may be passed over */
            continue;
        }
        const bool is_lost = newest_write(sorted[i], OWNERS, last).commit != expected.commit;
        if (expected.commit > 0 && (expected.deleted || !is_lost))
            assert_version(&version, &expected);
        else
            assert_int_equal(version.commit, 0);
        cr_index_key_succeed(&key);
        err = cr_index_next_record(search, by, &key, last, &version);
    }
    assert_int_equal(err, CR_ERR_NOT_FOUND);
    cr_index_end(search);
}

static void compare_account(struct cr_index *index, uint32_t owner, uint64_t last)
{
    struct cr_index_search *search;
    struct cr_account_tx tx = {.commit = last + 1};
    const struct cr_hash account = owner_of(owner);
    assert_int_equal(cr_index_begin(index, last, &search), CR_OK);
    for (uint64_t commit = last; commit > 0; commit--) {
        struct write writes[OPS];
        uint32_t by;
        (void)writes_of(commit, &by, writes);
        if (by != owner) continue;
        assert_int_equal(cr_index_account_tx(search, &account, tx.commit - 1, 5, &tx), CR_OK);
        assert_int_equal(tx.commit, commit);
        assert_int_equal(tx.position, commit % 3);
    }
    assert_int_equal(cr_index_account_tx(search, &account, tx.commit - 1, 5, &tx),
                     CR_ERR_NOT_FOUND);
    cr_index_end(search);
}

static void compare_some(struct cr_index *index, struct cr_prng *prng, uint32_t times)
{
    for (; times > 0; times--) {
        const uint64_t last = 1 + cr_prng_below(prng, newest);
        compare_versions(index, (uint32_t)cr_prng_below(prng, KEYS), last);
        compare_list(index, (uint32_t)cr_prng_below(prng, OWNERS + 1),
                     (uint32_t)cr_prng_below(prng, KEYS), last);
        compare_account(index, (uint32_t)cr_prng_below(prng, OWNERS), last);
    }
}

/* ---- tests ---- */

/* Searches find the same as the plain list, while rows go from memory to files, these are merged,
 * and the index is closed and opened. */
static void searches_find_every_write(void **state)
{
    (void)state;
    struct cr_prng prng = cr_prng_stream(1, 1, 0);
    struct cr_index *index = open_in(test_files, "index", 0);
    for (uint64_t commit = 1; commit <= COMMITS; commit++) {
        put_commit(index, commit);
        if (commit % 40 == 0) compare_some(index, &prng, 2);
        if (commit % 150 != 0) continue;
        cr_index_close(index);
        index = open_in(test_files, "index", commit);
        assert_int_equal(newest, commit);
    }
    compare_some(index, &prng, 10);
    cr_index_close(index);
}

/* A search goes on while later commits write the same keys. */
static void a_search_goes_on_beside_commits(void **state)
{
    (void)state;
    struct cr_index_search *search;
    struct cr_version version;
    struct cr_index *index = open_in(test_files, "index", 0);
    for (uint64_t commit = 1; commit <= 50; commit++)
        put_commit(index, commit);
    assert_int_equal(cr_index_begin(index, 50, &search), CR_OK);
    for (uint64_t commit = 51; commit <= 300; commit++) /* rows move to files and are merged */
        put_commit(index, commit);
    uint32_t live = 0;
    struct cr_index_key key = {.count = 0};
    while (cr_index_next_record(search, NULL, &key, 50, &version) == CR_OK) {
        live += version.commit > 0 && !version.deleted;
        cr_index_key_succeed(&key);
    }
    for (uint32_t i = 0; i < KEYS; i++) {
        const struct found expected = newest_write(i, OWNERS, 50);
        live -= expected.commit > 0 && !expected.deleted;
    }
    assert_int_equal(live, 0);
    cr_index_end(search);
    cr_index_close(index);
}

/* A process that is killed at any moment, also during a merge, has all rows of the commits that the
 * next start finds. */
static void killed_writers_lose_no_row(void **state)
{
    (void)state;
    struct cr_prng prng = cr_prng_stream(2, 1, 0);
    const struct test_path path = path_of("index");
    uint64_t before = 0;
    for (uint32_t turn = 0; turn < 6; turn++) {
        int ends[2];
        uint8_t byte;
        assert_int_equal(pipe(ends), 0);
        const pid_t child = fork();
        if (child == 0) {
            struct cr_index *index = open_in(&cr_files_system, path.text, UINT64_MAX);
            for (uint64_t commit = newest + 1;; commit++) {
                while (!cr_rows_has_room(index->rows))
                    usleep(100);
                put_commit(index, commit);
                if (write(ends[1], "", 1) != 1) _exit(1);
            }
        }
        close(ends[1]);
        for (uint64_t count = 120 + cr_prng_below(&prng, 80); count > 0; count--)
            assert_int_equal(read(ends[0], &byte, 1), 1);
        kill(child, SIGKILL);
        assert_int_equal(waitpid(child, NULL, 0), child);
        close(ends[0]);
        struct cr_index *index = open_in(&cr_files_system, path.text, UINT64_MAX);
        assert_true(newest > before);
        before = newest;
        compare_some(index, &prng, 2);
        cr_index_close(index);
    }
}

/* When the log has lost commits, they are added again, also after another restart. */
static void commits_that_the_log_lost_are_added_again(void **state)
{
    (void)state;
    struct cr_index *index = open_in(test_files, "index", 0);
    for (uint64_t commit = 1; commit <= 100; commit++)
        put_commit(index, commit);
    cr_index_close(index);
    cr_index_close(open_in(test_files, "index", 60));
    index = open_in(test_files, "index", 100);
    assert_int_equal(newest, 60);
    cr_index_close(index);
}

/* Goal: no search finds a transaction that a recovery has given up, and an index without one stays.
 * Method: an earlier start has already lowered the extent to the kept commit. */
static void a_recovery_deletes_the_rows_of_abandoned_commits(void **state)
{
    (void)state;
    for (uint64_t kept = 100; kept >= 99; kept--) {
        struct cr_index *index = open_in(test_files, "index", 0);
        struct cr_index_search *search;
        struct cr_account_tx tx;
        uint32_t owner;
        for (uint64_t commit = 1; commit <= 100; commit++)
            put_commit(index, commit);
        cr_index_close(index);
        cr_index_close(open_in(test_files, "index", kept));
        index = open_in(test_files, "index", kept);
        assert_int_equal(cr_index_abandon(index, kept, &failure), CR_OK);
        cr_index_close(index);
        index = open_in(test_files, "index", kept + 1);
        assert_int_equal(newest, kept == 100 ? 100 : 0);
        (void)writes_of(100, &owner, (struct write[OPS]){{0}});
        const struct cr_hash account = owner_of(owner);
        assert_int_equal(cr_index_begin(index, 0, &search), CR_OK);
        assert_int_equal(cr_index_account_tx(search, &account, 100, CR_POSITION_MAX, &tx),
                         kept == 100 ? CR_OK : CR_ERR_NOT_FOUND);
        cr_index_end(search);
        cr_index_close(index);
    }
}

/* A search reports the damage that it finds, and the index is then rebuilt. */
static void damage_is_made_good(void **state)
{
    (void)state;
    static struct test_file file;
    struct cr_index_search *search;
    struct cr_version version;
    struct cr_index_key key = {.count = 0};
    struct cr_index *index = open_in(test_files, "index", 0);
    for (uint64_t commit = 1; commit <= 10; commit++)
        put_commit(index, commit);
    assert_int_equal(cr_rows_flush(index->rows, &failure), CR_OK);
    file_load("index/00000001-00000001.run", &file);
    file.bytes[500] ^= 1;
    file_save("index/00000001-00000001.run", &file);
    assert_int_equal(cr_index_begin(index, 10, &search), CR_OK);
    assert_int_equal(cr_index_next_record(search, NULL, &key, 10, &version), CR_ERR_CORRUPT);
    cr_index_end(search);
    assert_int_equal(cr_index_begin(index, 10, &search), CR_ERR_BUSY);
    assert_int_equal(cr_index_reopen(index, &failure), CR_OK);
    assert_int_equal(index->newest, 0);
    for (uint64_t commit = 1; commit <= 10; commit++)
        put_commit(index, commit);
    struct cr_prng prng = cr_prng_stream(3, 1, 0);
    compare_some(index, &prng, 5);
    cr_index_close(index);
}

/* An index of 30 commits that was closed after every tenth one. */
static void make_runs(void)
{
    for (uint32_t turn = 0; turn < 3; turn++) {
        struct cr_index *index = open_in(test_files, "index", UINT64_MAX);
        for (uint32_t i = 0; i < 10; i++)
            put_commit(index, newest + 1);
        cr_index_close(index);
    }
}

/* Without one of its older files the index begins again, so that no search leaves rows out. */
static void a_missing_file_is_damage(void **state)
{
    (void)state;
    make_runs();
    assert_true(cr_files_remove(test_files, CR_NO_FOLDER, "index/00000002-00000002.run"));
    const int log = logged_begin();
    cr_index_close(open_in(test_files, "index", 30));
    assert_true(logged_end(log, "event=index-rebuilt"));
    assert_int_equal(newest, 0);
}

/* An operator removes a state that was computed wrongly. No row of its results may stay. */
static void an_empty_state_has_an_empty_index(void **state)
{
    (void)state;
    make_runs();
    const int log = logged_begin();
    cr_index_close(open_in(test_files, "index", 0));
    assert_false(logged_end(log, "event=index-rebuilt"));
    assert_int_equal(names_with("index", ".run").count, 0);
}

static struct cr_index *watched;
static _Atomic uint32_t removals, removals_with_lock;

static int refuse_removal(void *context, int folder, const char *name)
{
    (void)context, (void)folder, (void)name;
    if (pthread_mutex_trylock(&watched->thread.lock) == 0)
        pthread_mutex_unlock(&watched->thread.lock);
    else
        removals_with_lock++;
    removals++;
    errno = EROFS;
    return -1;
}

/* A damaged index cannot be deleted. The builder pauses before its next attempt, and does not hold
 * the lock while it uses the disk: the main loop takes that lock. */
static void a_failing_disk_stops_only_the_index(void **state)
{
    (void)state;
    struct cr_state_db *db;
    struct cr_ledger_head head;
    bool rebuilt;
    struct cr_files files = cr_files_system;
    files.remove = refuse_removal;
    assert_int_equal(
        cr_state_db_open(path_of("state").text, &genesis, &db, &head, &rebuilt, &failure), CR_OK);
    watched = open_in(&files, path_of("index").text, 0);
    put_commit(watched, 1);
    assert_int_equal(cr_rows_flush(watched->rows, &failure), CR_OK);
    cr_index_condemn(watched);
    struct cr_log *log;
    assert_int_equal(cr_log_open(path_of("log").text, &genesis, 0, &log, &failure), CR_OK);
    static const struct cr_genesis chain;
    const struct cr_history_options kept = {&cr_files_system, 1 << 20, 1 << 20, 1 << 20, 0, NULL};
    struct cr_history *history;
    assert_int_equal(
        cr_history_open(path_of("history").text, &chain, &kept, log, &history, &failure), CR_OK);
    struct cr_index_builder *builder = cr_index_builder_start(watched, history, log, db);
    for (uint32_t i = 0; removals == 0 && i < 10000; i++)
        usleep(1000);
    usleep(50 * 1000);
    cr_index_builder_stop(builder);
    cr_history_close(history);
    cr_log_close(log);
    assert_int_equal(removals, 1);
    assert_int_equal(removals_with_lock, 0);
    cr_index_close(watched);
    cr_state_db_close(db);
}

/* The live records after commit `last` are those of the plain list. */
static void compare_live(struct cr_index *index, uint32_t owner, uint64_t last)
{
    const struct cr_hash account = owner_of(owner);
    for (uint32_t i = 0; i < KEYS; i++) {
        const struct found expected = newest_write(i, owner, last);
        const struct cr_index_key name = key_of(i);
        struct cr_index_key key = name;
        struct cr_index_search *search;
        struct cr_version version;
        assert_int_equal(cr_index_begin(index, last, &search), CR_OK);
        const bool live = cr_index_next_record(search, owner < OWNERS ? &account : NULL, &key, last,
                                               &version) == CR_OK &&
                          cr_row_compare(key.bytes, key.count, name.bytes, name.count) == 0 &&
                          version.commit > 0 && !version.deleted;
        cr_index_end(search);
        assert_int_equal(live, expected.commit > 0 && !expected.deleted &&
                                   expected.commit == newest_write(i, OWNERS, last).commit);
        if (live) assert_version(&version, &expected);
    }
}

/* The floor follows the commits, and the files stay small. */
static void pruning_keeps_live_records(void **state)
{
    enum { KEPT = 20, BYTES_MAX = 100 * 1000 };
    (void)state;
    struct cr_index *index = open_in(test_files, "index", 0);
    for (uint64_t commit = 1; commit <= COMMITS; commit++) {
        put_commit(index, commit);
        assert_int_equal(cr_rows_flush(index->rows, &failure), CR_OK);
        if (commit <= KEPT) continue;
        cr_rows_prune(index->rows, commit - KEPT);
        if (commit % 25 == 0) compare_live(index, (uint32_t)commit % (OWNERS + 1), commit - KEPT);
    }
    for (uint32_t i = 0; i < 20000 && cr_rows_bytes(index->rows) > BYTES_MAX; i++)
        usleep(1000);
    assert_in_range(cr_rows_bytes(index->rows), 1, BYTES_MAX);
    cr_index_close(index);
    index = open_in(test_files, "index", COMMITS);
    for (uint32_t owner = 0; owner <= OWNERS; owner++)
        compare_live(index, owner, COMMITS - KEPT);
    cr_index_close(index);
}

/* Eight small runs with old deletions are merged, but not the large one before them. */
static void a_deletion_stays_while_it_hides_a_row(void **state)
{
    const struct cr_index_options options = {.io = test_files, .memory_bytes = 1 << 20};
    struct cr_index *index;
    (void)state;
    assert_int_equal(cr_index_open("index", &genesis, &options, 0, &index, &failure), CR_OK);
    for (uint32_t i = 0; i < 1000; i++) {
        const struct cr_entry_record other = {
            .version = 1, .key = (const uint8_t *)&i, .key_bytes = sizeof i};
        assert_true(cr_index_put_record(index, &other));
    }
    for (uint64_t commit = 1; commit <= 48; commit++) {
        put_commit(index, commit);
        cr_rows_prune(index->rows, commit);
        if (commit >= 40) assert_int_equal(cr_rows_flush(index->rows, &failure), CR_OK);
    }
    for (uint32_t i = 0; i < 20000 && names_with("index", ".run").count > 2; i++)
        usleep(1000);
    assert_int_equal(names_with("index", ".run").count, 2);
    compare_live(index, OWNERS, newest);
    cr_index_close(index);
}

static void write_number(struct cr_index *index, uint64_t commit, uint32_t number,
                         enum cr_op_type type)
{
    static const uint8_t results[1];
    static uint8_t bytes[512];
    const uint8_t key[] = {(uint8_t)(number >> 8), (uint8_t)number};
    struct cr_tx_builder builder;
    struct cr_tx tx = {.ops = bytes + SIGNED_HEAD_BYTES, .ops_count = 1};
    cr_tx_begin(&builder, bytes, sizeof bytes, &tx);
    cr_tx_add(&builder, &(struct cr_op){.type = type, .key = key, .key_bytes = sizeof key});
    assert_int_equal(cr_tx_end(&builder, &tx.id), CR_OK);
    tx.ops_bytes = (uint32_t)builder.bytes_count - SIGNED_HEAD_BYTES;
    const struct cr_ledger_tx_result result = {
        .tx = &tx, .commit_index = commit, .ops_count = 1, .ops = results};
    assert_true(cr_index_put_tx(index, &result, &(struct cr_tx_place){0}));
    assert_true(cr_index_put_commit(index, commit));
}

/* Returns the number of steps. */
static uint32_t count_records(struct cr_index *index, const struct cr_hash *owner, uint64_t commit,
                              uint32_t expected)
{
    struct cr_index_search *search;
    struct cr_index_key key = {.count = 0};
    struct cr_version version;
    uint32_t steps = 0, live = 0;
    assert_int_equal(cr_index_begin(index, commit, &search), CR_OK);
    for (; cr_index_next_record(search, owner, &key, commit, &version) == CR_OK; steps++) {
        live += version.commit > 0 && !version.deleted;
        cr_index_key_succeed(&key);
    }
    cr_index_end(search);
    assert_int_equal(live, expected);
    return steps;
}

/* A queue: record N is put in commit 2N and deleted in the next one, but every 5,000th stays. */
static void a_list_passes_over_deleted_records(void **state)
{
    const struct cr_index_options options = {.io = test_files, .memory_bytes = 1 << 20};
    struct cr_index *index;
    (void)state;
    assert_int_equal(cr_index_open("index", &genesis, &options, 0, &index, &failure), CR_OK);
    for (uint32_t i = 1; i <= 20000; i++) {
        write_number(index, UINT64_C(2) * i, i, CR_OP_PUT);
        write_number(index, UINT64_C(2) * i + 1, i, i % 5000 == 0 ? CR_OP_PUT : CR_OP_DELETE);
    }
    assert_int_equal(cr_rows_flush(index->rows, &failure), CR_OK);
    assert_in_range(count_records(index, NULL, 40001, 4), 4, 60);
    assert_in_range(count_records(index, &(struct cr_hash){{0}}, 40001, 4), 4, 60);
    (void)count_records(index, NULL, UINT64_C(2) * 12345, 3);
    cr_index_close(index);
}

/* A run with 2,000 records, and deletions of the first ones in memory, each in its own commit. */
static struct cr_index *open_with_deletions(uint32_t deletions)
{
    const struct cr_index_options options = {.io = test_files, .memory_bytes = 1 << 20};
    struct cr_index *index;
    assert_int_equal(cr_index_open("index", &genesis, &options, 0, &index, &failure), CR_OK);
    for (uint32_t i = 1; i <= 2000; i++)
        write_number(index, i, i, CR_OP_PUT);
    assert_int_equal(cr_rows_flush(index->rows, &failure), CR_OK);
    for (uint32_t i = 1; i <= deletions; i++)
        write_number(index, 2000 + i, i, CR_OP_DELETE);
    return index;
}

/* These deletions are too few to pay by themselves. */
static void lists_pay_for_merges(void **state)
{
    (void)state;
    struct cr_index *index = open_with_deletions(100);
    assert_int_equal(cr_rows_flush(index->rows, &failure), CR_OK);
    assert_int_equal(count_records(index, NULL, 2100, 1900), 2000);
    for (uint32_t tries = 0; count_records(index, NULL, 2100, 1900) > 1910; tries++) {
        assert_true(tries < 15000);
        usleep(1000);
    }
    cr_index_close(index);
}

static void deletions_pay_before_the_first_list(void **state)
{
    (void)state;
    struct cr_index *index = open_with_deletions(2000);
    assert_int_equal(cr_rows_flush(index->rows, &failure), CR_OK);
    for (uint32_t i = 0; i < 20000 && names_with("index", ".run").count > 1; i++)
        usleep(1000);
    assert_in_range(count_records(index, NULL, 4000, 0), 1, 10);
    cr_index_close(index);
}

static void a_stop_does_not_forget_what_was_paid(void **state)
{
    (void)state;
    cr_index_close(open_with_deletions(2000));
    struct cr_index *index = open_in(test_files, "index", 4000);
    assert_in_range(count_records(index, NULL, 4000, 0), 1, 10);
    cr_index_close(index);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DISK_TEST(searches_find_every_write),
        DISK_TEST(a_search_goes_on_beside_commits),
        STORE_TEST(killed_writers_lose_no_row),
        DISK_TEST(commits_that_the_log_lost_are_added_again),
        DISK_TEST(a_recovery_deletes_the_rows_of_abandoned_commits),
        DISK_TEST(damage_is_made_good),
        DISK_TEST(a_missing_file_is_damage),
        DISK_TEST(an_empty_state_has_an_empty_index),
        STORE_TEST(a_failing_disk_stops_only_the_index),
        DISK_TEST(pruning_keeps_live_records),
        DISK_TEST(a_deletion_stays_while_it_hides_a_row),
        DISK_TEST(a_list_passes_over_deleted_records),
        DISK_TEST(lists_pay_for_merges),
        DISK_TEST(deletions_pay_before_the_first_list),
        DISK_TEST(a_stop_does_not_forget_what_was_paid),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
