/* SPDX-License-Identifier: Apache-2.0 */
/* Damaged files of the state: no read returns a wrong value, and the node recovers after a few
 * restarts. */
#include "store/testing/disk.h"

#include "store/state/state_internal.h"
#include "store/testing/budgets.h"

enum {
    KEYS = 120,
    WRITES = 40,
    TEXT_BYTES = 150,
    EXECUTIONS = 20,
    MORE = 20,
    TURNS = 12,
    STARTS_MAX = 3
};

static const struct cr_hash genesis = {{1, 2, 3}};
static struct cr_store_failure failure;
static struct cr_ledger_head head;
static bool rebuilt;

static struct cr_state_db *open_db(void)
{
    /* So small that every execution fills files, and that runs are merged. */
    const struct cr_state_options options = {.io = test_files,
                                             .file_bytes = 8 * 1024,
                                             .rows_bytes = 1024,
                                             .budget_bytes = test_budget,
                                             .saved_bytes = 65536};
    struct cr_state_db *db;
    assert_int_equal(
        cr_state_db_open_with("state", &genesis, &options, &db, &head, &rebuilt, &failure), CR_OK);
    return db;
}

static struct cr_hash key_of(uint64_t number)
{
    return cr_hash_of(&number, sizeof number);
}

/* The first executions write all entries, later ones the same few again and again. */
static uint64_t written_key(uint64_t index, uint32_t i)
{
    return index <= KEYS / WRITES ? (index - 1) * WRITES + i : i;
}

static void text_of(uint64_t key, uint64_t index, char text[TEXT_BYTES])
{
    snprintf(text, TEXT_BYTES, "%020u %0*u", (unsigned)key, TEXT_BYTES - 22, (unsigned)index);
}

static enum cr_err execute(struct cr_state_db *db, uint64_t index)
{
    const struct cr_commit_row row = {.index = index, .txs_count = (uint32_t)index};
    const struct cr_ledger_head next = {.index = index};
    const struct cr_state *keeper = cr_state_db_writer(db);
    const enum cr_err err = cr_state_db_begin(db, &failure);
    char text[TEXT_BYTES];
    if (err != CR_OK) return err;
    for (uint32_t i = 0; i < WRITES; i++) {
        const struct cr_hash key = key_of(written_key(index, i));
        text_of(written_key(index, i), index, text);
        keeper->put(keeper->context, &key, (const uint8_t *)text, sizeof text);
    }
    for (uint32_t i = 0; i < 10; i++) {
        const struct cr_hash vertex = key_of(1000 * index + i);
        const struct cr_log_position position = {.sequence = index, .offset = i};
        cr_state_db_put_vertex(db, index, &vertex, &position);
    }
    cr_state_db_put_commit(db, &row);
    return cr_state_db_end(db, &next, &failure);
}

/* Each entry and row is that of this execution, or the state has found that it is damaged. */
static void expect_truth(struct cr_state_db *db, uint64_t index)
{
    struct cr_state_reader *reader;
    assert_int_equal(cr_state_reader_open(db, &reader), CR_OK);
    uint64_t versions[KEYS] = {0};
    for (uint64_t i = 1; i <= index; i++)
        for (uint32_t write = 0; write < WRITES; write++)
            versions[written_key(i, write)] = i;
    if (cr_state_reader_begin(reader) == CR_OK) {
        const struct cr_state *view = cr_state_reader_state(reader);
        for (uint64_t i = 0; i < KEYS; i++) {
            const struct cr_hash key = key_of(i);
            struct cr_state_value value;
            char text[TEXT_BYTES];
            text_of(i, versions[i], text);
            if (i % 2 == 0) view->read_ahead(view->context, &key, 1, NULL, &(bool){false});
            const bool found = view->get(view->context, &key, &value);
            if (found) assert_true(value.count == sizeof text);
            if (found) assert_memory_equal(value.bytes, text, sizeof text);
            assert_true(found == (versions[i] > 0) || db->condemned);
        }
        for (uint64_t i = 1; i <= index; i++) {
            const struct cr_hash vertex = key_of(1000 * i + i % 10);
            struct cr_log_position position;
            struct cr_commit_row row;
            if (cr_state_reader_commit(reader, i, &row))
                assert_int_equal(row.txs_count, i);
            else
                assert_true(db->condemned);
            if (cr_state_reader_vertex(reader, &vertex, &position))
                assert_true(position.sequence == i && position.offset == i % 10);
            else
                assert_true(db->condemned);
        }
    }
    cr_state_reader_close(reader);
}

/* Starts as a node does: executes what is missing, and more. False: it ended with an error. */
static bool start_goes_well(bool reads_first)
{
    struct cr_state_db *db = open_db();
    if (reads_first) expect_truth(db, head.index);
    bool good = true;
    for (uint64_t index = head.index + 1; good && index <= EXECUTIONS + MORE; index++)
        good = execute(db, index) == CR_OK;
    if (good) expect_truth(db, EXECUTIONS + MORE);
    good = good && !db->condemned;
    cr_state_db_close(db);
    return good;
}

/* A closed state with two saves. Returns the place of an entry that is not written again. */
static uint64_t make_state(struct cr_prng *prng)
{
    const struct cr_hash key = key_of(WRITES + cr_prng_below(prng, KEYS - WRITES));
    uint64_t place = 0;
    use_new_disk();
    for (uint32_t run = 1; run <= 2; run++) {
        struct cr_state_db *db = open_db();
        for (uint64_t index = head.index + 1; 2 * index <= run * (uint64_t)EXECUTIONS; index++)
            assert_int_equal(execute(db, index), CR_OK);
        const struct cr_tree_view now = cr_tree_now(db->tree);
        place = cr_tree_find(&now, &key, NULL);
        cr_state_db_close(db);
    }
    assert_true(place != 0);
    return place;
}

/* Changes a bit of `count` bytes; 0: up to the end. */
static void damage(const char *path, uint64_t from, uint64_t count, struct cr_prng *prng)
{
    if (count == 0) count = (uint64_t)file_bytes(path) - from;
    const uint64_t at = from + cr_prng_below(prng, count);
    cr_memory_disk_flip(test_disk, path, 8 * at + cr_prng_below(prng, 8));
}

/* Damages a random file whose name ends with `end`, but not its version. */
static void damage_any(const char *folder, const char *end, struct cr_prng *prng)
{
    const struct test_names names = names_with(folder, end);
    assert_true(names.count > 0);
    const char *name = names.names[cr_prng_below(prng, names.count)];
    damage(path_in(folder, name).text, 16, 0, prng);
}

static void expect_recovery(bool reads_first)
{
    for (uint32_t starts = 1; !start_goes_well(reads_first); starts++)
        assert_true(starts < STARTS_MAX);
}

/* Damages a byte of an entry that is then read, or moved by compaction. */
static void damaged_entries(void **state)
{
    (void)state;
    struct cr_prng prng = cr_prng_stream(14, 9, 1);
    for (uint32_t turn = 0; turn < TURNS; turn++) {
        char name[32];
        const uint64_t place = make_state(&prng);
        snprintf(name, sizeof name, "state/%08u.dat", cr_place_file(place));
        damage(name, cr_place_offset(place), cr_place_bytes(place), &prng);
        expect_recovery(turn % 2 == 0);
    }
}

/* Damages a byte anywhere in the files. */
static void damaged_files(void **state)
{
    (void)state;
    static const char *const files[][2] = {
        {"state", ".dat"}, {"state", ".tree"}, {"state/history", ".run"}};
    struct cr_prng prng = cr_prng_stream(14, 9, 2);
    for (uint32_t turn = 0; turn < TURNS; turn++) {
        const char *const *file = files[turn % CR_COUNT_OF(files)];
        (void)make_state(&prng);
        damage_any(file[0], file[1], &prng);
        expect_recovery(turn % 2 == 0);
    }
}

/* Damages a byte in each file of pages, because most of their bytes are dead. */
static void damaged_pages(void **state)
{
    (void)state;
    struct cr_prng prng = cr_prng_stream(14, 9, 6);
    for (uint32_t turn = 0; turn < 4; turn++) {
        (void)make_state(&prng);
        const struct test_names files = names_with("state", ".pages");
        assert_true(files.count > 0);
        for (uint32_t i = 0; i < files.count; i++)
            damage(path_in("state", files.names[i]).text, 0, 0, &prng);
        expect_recovery(turn % 2 == 0);
    }
}

/* Nothing reads the rows, so only a merge finds the damage. It is more than a bit, which a start
 * would correct. */
static void a_run_that_cannot_be_merged_is_rebuilt(void **state)
{
    (void)state;
    struct cr_prng prng = cr_prng_stream(14, 9, 7);
    struct cr_state_db *db = open_db();
    assert_int_equal(execute(db, 1), CR_OK);
    cr_state_db_close(db);
    const struct test_names runs = names_with("state/history", ".run");
    assert_int_equal(runs.count, 1);
    for (uint64_t at = 200; at < 208; at++)
        damage(path_in("state/history", runs.names[0]).text, at, 1, &prng);
    const struct cr_state_options options = {.io = test_files,
                                             .file_bytes = 1 << 20,
                                             .rows_bytes = 1024,
                                             .budget_bytes = test_budget,
                                             .saved_bytes = UINT64_MAX,
                                             .no_threads = true};
    enum cr_err err =
        cr_state_db_open_with("state", &genesis, &options, &db, &head, &rebuilt, &failure);
    assert_true(err == CR_OK && head.index == 1);
    for (uint64_t index = 2; err == CR_OK && index < EXECUTIONS; index++) {
        err = execute(db, index);
        cr_rows_work(db->rows); /* writes a run */
        cr_rows_work(db->rows); /* merges, if that is due */
    }
    assert_int_equal(err, CR_ERR_CORRUPT);
    cr_state_db_close(db);
    db = open_db();
    assert_int_equal(head.index, 0);
    cr_state_db_close(db);
}

/* A saved index without the entries that it refers to is not used, nor is its head. */
static void lost_entries(void **state)
{
    (void)state;
    struct cr_prng prng = cr_prng_stream(14, 9, 3);
    (void)make_state(&prng);
    for (uint32_t file = 1; file < 100; file++) {
        char name[32];
        snprintf(name, sizeof name, "state/%08u.dat", file);
        (void)cr_files_remove(test_files, CR_NO_FOLDER, name);
    }
    struct cr_state_db *db = open_db();
    assert_int_equal(head.index, 0);
    cr_state_db_close(db);
    assert_true(start_goes_well(true));
}

/* Each run is missing once. Its rows must not look absent: a client would be told that an executed
 * payment has expired. */
static void lost_runs_are_noticed(void **state)
{
    (void)state;
    struct cr_prng prng = cr_prng_stream(14, 9, 4);
    (void)make_state(&prng);
    const struct test_names runs = names_with("state/history", ".run");
    assert_true(runs.count > 0);
    for (uint32_t i = 0; i < runs.count; i++) {
        struct cr_memory_disk *original = begin_copy();
        const struct test_path path = path_in("state/history", runs.names[i]);
        assert_true(cr_files_remove(test_files, CR_NO_FOLDER, path.text));
        assert_true(start_goes_well(true));
        end_copy(original);
    }
}

/* ---- what a save refers to ---- */

/* Ends as after kill -9, and starts again, with a reader. */
static struct cr_state_db *restart(struct cr_state_db *killed, struct cr_state_reader **reader)
{
    struct cr_memory_disk *left = cr_memory_disk_copy(test_disk);
    cr_state_db_close(killed);
    end_copy(left);
    struct cr_state_db *db = open_db();
    assert_false(rebuilt);
    assert_int_equal(cr_state_reader_open(db, reader), CR_OK);
    assert_int_equal(cr_state_reader_begin(*reader), CR_OK);
    return db;
}

/* All entries are as this execution has left them. */
static void expect_entries(const struct cr_state *view, uint64_t index)
{
    for (uint64_t i = 0; i < KEYS; i++) {
        const struct cr_hash key = key_of(i);
        struct cr_state_value value;
        char text[TEXT_BYTES];
        text_of(i, i < WRITES ? index : 1 + i / WRITES, text);
        assert_true(view->get(view->context, &key, &value) && value.count == sizeof text);
        assert_memory_equal(value.bytes, text, sizeof text);
    }
}

/* Set up: executions and two saves that share a file, then power is lost: of what was not synced,
 * any part is left. Must hold: the state is that of the second save or a later execution. */
static void saves_survive_a_power_loss(void **state)
{
    (void)state;
    const struct cr_state_options one_file = {.io = test_files,
                                              .file_bytes = 1 << 20,
                                              .rows_bytes = 1 << 20,
                                              .budget_bytes = test_budget,
                                              .saved_bytes = UINT64_MAX};
    struct cr_state_db *written;
    const enum cr_err err =
        cr_state_db_open_with("state", &genesis, &one_file, &written, &head, &rebuilt, &failure);
    assert_int_equal(err, CR_OK);
    for (uint64_t index = 1; index <= 8; index++) {
        assert_int_equal(execute(written, index), CR_OK);
        if (index % 3 == 0) assert_int_equal(cr_state_save(written, &failure), CR_OK);
    }
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct cr_prng prng = cr_prng_stream(14, 9, seed);
        struct cr_state_reader *reader;
        struct cr_memory_disk *original = begin_copy();
        cr_memory_disk_crash(test_disk, &prng);
        struct cr_state_db *db = open_db();
        assert_true(!rebuilt && head.index >= 6);
        assert_int_equal(cr_state_reader_open(db, &reader), CR_OK);
        assert_int_equal(cr_state_reader_begin(reader), CR_OK);
        expect_entries(cr_state_reader_state(reader), head.index);
        cr_state_reader_close(reader);
        cr_state_db_close(db);
        end_copy(original);
    }
    cr_state_db_close(written);
}

/* Set up: keys that share 64 bits are read ahead, put and erased at random; the process is killed
 * after every few executions. Must hold: each read has the last value, each start the last top
 * digest. */
static void similar_keys_stay_apart(void **state)
{
    (void)state;
    enum { COUNT = 6 };
    struct cr_prng prng = cr_prng_stream(14, 9, 5);
    struct cr_hash keys[COUNT];
    uint8_t values[COUNT] = {0}; /* 0: absent */
    for (uint32_t i = 0; i < COUNT; i++) {
        keys[i] = key_of(i / 3);
        keys[i].bytes[20] = (uint8_t)i;
    }
    struct cr_state_db *db = open_db();
    for (uint8_t index = 1; index <= 100; index++) {
        const struct cr_state *keeper = cr_state_db_writer(db);
        struct cr_state_reader *reader;
        struct cr_state_value value;
        assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
        for (uint32_t step = 0; step < 8; step++) {
            const uint64_t i = cr_prng_below(&prng, COUNT);
            if (step > 1) keeper->read_ahead(db, &keys[i], 1, NULL, &(bool){false});
            assert_int_equal(keeper->get(db, &keys[i], &value) ? value.bytes[0] : 0, values[i]);
            values[i] = cr_prng_below(&prng, 2) == 0 ? index : 0;
            keeper->put(db, &keys[i], &values[i], 1);
            if (values[i] == 0) keeper->erase(db, &keys[i]);
            if (cr_prng_below(&prng, 3) == 0) (void)keeper->top(db);
        }
        const struct cr_hash top = keeper->top(db);
        head.index = index;
        assert_int_equal(cr_state_db_end(db, &head, &failure), CR_OK);
        if (index % 7 == 0) assert_int_equal(cr_state_save(db, &failure), CR_OK);
        if (index % 5 != 0) continue;
        db = restart(db, &reader);
        const struct cr_hash found = cr_state_reader_state(reader)->top(reader);
        assert_true(cr_hash_equal(&found, &top));
        cr_state_reader_close(reader);
    }
    cr_state_db_close(db);
}

/* Set up: the digest of a bucket is saved, then an entry of the bucket is written, and the process
 * is killed. Must hold: the old digest is not used for the state root. */
static void old_bucket_digests_are_dropped(void **state)
{
    (void)state;
    const struct cr_hash changed = key_of(0), other = key_of(WRITES), digest = {{7}};
    struct cr_state_reader *reader;
    struct cr_hash found;
    struct cr_state_db *db = open_db();
    const struct cr_state *keeper = cr_state_db_writer(db);
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    keeper->bucket_put(keeper->context, cr_state_bucket(&changed), &digest);
    keeper->bucket_put(keeper->context, cr_state_bucket(&other), &digest);
    assert_int_equal(cr_state_db_end(db, &head, &failure), CR_OK);
    assert_int_equal(cr_state_save(db, &failure), CR_OK);
    assert_int_equal(execute(db, 1), CR_OK);
    db = restart(db, &reader);
    const struct cr_state *view = cr_state_reader_state(reader);
    assert_int_equal(head.index, 1);
    assert_false(view->bucket_get(view->context, cr_state_bucket(&changed), &found));
    assert_true(view->bucket_get(view->context, cr_state_bucket(&other), &found));
    cr_state_reader_close(reader);
    cr_state_db_close(db);
}

/* Set up: an expiry is saved, then taken by an execution, and the process is killed. Must hold: it
 * is not taken again, and a later one is still there. */
static void expiries_are_taken_once(void **state)
{
    (void)state;
    const struct cr_hash key = key_of(1);
    struct cr_state_reader *reader;
    struct cr_ledger_head next = {.index = 1};
    struct cr_hash keys[2];
    struct cr_state_db *db = open_db();
    const struct cr_state *keeper = cr_state_db_writer(db);
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    keeper->expiry_put(keeper->context, 1, &key);
    keeper->expiry_put(keeper->context, 9, &key);
    assert_int_equal(cr_state_db_end(db, &next, &failure), CR_OK);
    assert_int_equal(cr_state_save(db, &failure), CR_OK);
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    assert_int_equal(keeper->expiry_take(keeper->context, 1, keys, 2), 1);
    next.index = 2;
    assert_int_equal(cr_state_db_end(db, &next, &failure), CR_OK);
    db = restart(db, &reader);
    cr_state_reader_close(reader);
    keeper = cr_state_db_writer(db);
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    assert_int_equal(keeper->expiry_take(keeper->context, 1, keys, 2), 0);
    assert_int_equal(keeper->expiry_take(keeper->context, 9, keys, 2), 1);
    cr_state_db_cancel(db);
    cr_state_db_close(db);
}

/* Set up: a reader reads an entry ahead, and each later execution changes it. Must hold: each
 * snapshot has its own value, before and after reading ahead again. */
static void entries_read_ahead_are_never_stale(void **state)
{
    const struct cr_hash key = key_of(0);
    struct cr_state_db *db = open_db();
    struct cr_state_reader *reader;
    (void)state;
    assert_int_equal(cr_state_reader_open(db, &reader), CR_OK);
    const struct cr_state *view = cr_state_reader_state(reader);
    for (uint64_t index = 1; index <= KEYS / WRITES + 3; index++) {
        char text[TEXT_BYTES];
        struct cr_state_value value;
        text_of(0, index <= KEYS / WRITES ? 1 : index, text);
        assert_int_equal(execute(db, index), CR_OK);
        assert_int_equal(cr_state_reader_begin(reader), CR_OK);
        for (uint32_t turn = 0; turn < 2; turn++) {
            assert_true(view->get(reader, &key, &value));
            assert_memory_equal(value.bytes, text, sizeof text);
            view->read_ahead(reader, &key, 1, NULL, &(bool){false});
        }
        assert_int_equal(cr_state_reader_end(reader), CR_OK);
    }
    cr_state_reader_close(reader);
    cr_state_db_close(db);
}

int main(void)
{
    const struct CMUnitTest tests[] = {DISK_TEST(damaged_entries),
                                       DISK_TEST(damaged_files),
                                       DISK_TEST(damaged_pages),
                                       DISK_TEST(a_run_that_cannot_be_merged_is_rebuilt),
                                       DISK_TEST(lost_entries),
                                       DISK_TEST(entries_read_ahead_are_never_stale),
                                       DISK_TEST(lost_runs_are_noticed),
                                       DISK_TEST(saves_survive_a_power_loss),
                                       DISK_TEST(similar_keys_stay_apart),
                                       DISK_TEST(old_bucket_digests_are_dropped),
                                       DISK_TEST(expiries_are_taken_once)};
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed + run_with_budgets(tests, CR_COUNT_OF(tests), 5000);
}
