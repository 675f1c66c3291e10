/* SPDX-License-Identifier: Apache-2.0 */
/* Tests start-up after kills, and with files that the disk cannot read: the state always recovers,
 * and no files pile up. */
#include "store/testing/disk.h"

#include "store/state/state_internal.h"
#include "store/testing/budgets.h"

enum { KEYS = 100, WRITES = 40, TEXT_BYTES = 160, FILES_MAX = 15 };

static const struct cr_hash genesis = {{1, 2, 3}};
static struct cr_store_failure failure;
static struct cr_ledger_head head;
static bool rebuilt;

/* Files that the disk cannot read. */
static struct {
    uint32_t count;
    uint64_t ids[64];
} unreadable;

static ssize_t read_if_readable(void *context, int fd, void *bytes, size_t count, uint64_t offset)
{
    uint64_t id;
    assert_int_equal(test_files->identify(context, fd, &id), 0);
    for (uint32_t i = 0; i < unreadable.count; i++) {
        if (unreadable.ids[i] != id) continue;
        errno = EIO;
        return -1;
    }
    return test_files->read(context, fd, bytes, count, offset);
}

static struct cr_state_db *open_db(void)
{
    static struct cr_files files;
    const struct cr_state_options options = {.io = &files,
                                             .file_bytes = 32 * 1024,
                                             .rows_bytes = 8 * 1024,
                                             .saved_bytes = UINT64_C(100) * 1024,
                                             .budget_bytes = test_budget,
                                             .files_max = FILES_MAX};
    struct cr_state_db *db;
    files = *test_files;
    files.read = read_if_readable;
    const enum cr_err err =
        cr_state_db_open_with("state", &genesis, &options, &db, &head, &rebuilt, &failure);
    if (err != CR_OK) printf("%s\n", failure.text);
    assert_int_equal(err, CR_OK);
    return db;
}

static uint64_t written_key(uint64_t commit, uint64_t i)
{
    return (commit * 7 + i) % KEYS;
}

static void text_of(uint64_t commit, char text[TEXT_BYTES])
{
    snprintf(text, TEXT_BYTES, "%0*u", TEXT_BYTES - 1, (unsigned)commit);
}

static enum cr_err execute(struct cr_state_db *db, uint64_t commit)
{
    const struct cr_state *keeper = cr_state_db_writer(db);
    const struct cr_commit_row row = {.index = commit, .txs_count = (uint32_t)commit};
    const struct cr_ledger_head next = {.index = commit};
    char text[TEXT_BYTES];
    const enum cr_err err = cr_state_db_begin(db, &failure);
    if (err != CR_OK) return err;
    text_of(commit, text);
    for (uint64_t i = 0; i < WRITES; i++) {
        const uint64_t number = written_key(commit, i);
        const struct cr_hash key = cr_hash_of(&number, sizeof number);
        keeper->put(keeper->context, &key, (const uint8_t *)text, TEXT_BYTES);
    }
    cr_state_db_put_commit(db, &row);
    return cr_state_db_end(db, &next, &failure);
}

static void execute_up_to(struct cr_state_db *db, uint64_t last)
{
    for (uint64_t commit = head.index + 1; commit <= last; commit++)
        assert_int_equal(execute(db, commit), CR_OK);
}

/* Every entry is as this commit has left it. False: the state has found that it is damaged. */
static bool has_commit(struct cr_state_db *db, struct cr_state_reader *reader, uint64_t commit)
{
    const struct cr_state *view = cr_state_reader_state(reader);
    uint64_t versions[KEYS] = {0};
    for (uint64_t i = 1; i <= commit; i++)
        for (uint64_t write = 0; write < WRITES; write++)
            versions[written_key(i, write)] = i;
    for (uint64_t i = 0; i < KEYS; i++) {
        const struct cr_hash key = cr_hash_of(&i, sizeof i);
        struct cr_state_value value;
        char text[TEXT_BYTES];
        text_of(versions[i], text);
        const bool found = view->get(view->context, &key, &value);
        if (db->condemned) return false;
        assert_int_equal(found, versions[i] > 0);
        if (found) assert_memory_equal(value.bytes, text, TEXT_BYTES);
    }
    return true;
}

static bool is_whole(struct cr_state_db *db, uint64_t commit)
{
    struct cr_state_reader *reader;
    assert_int_equal(cr_state_reader_open(db, &reader), CR_OK);
    assert_int_equal(cr_state_reader_begin(reader), CR_OK);
    const bool whole = has_commit(db, reader, commit);
    cr_state_reader_close(reader);
    return whole;
}

/* Ends as after kill -9: only what was written is left. */
static void kill_db(struct cr_state_db *db)
{
    struct cr_memory_disk *left = cr_memory_disk_copy(test_disk);
    cr_state_db_close(db);
    end_copy(left);
}

/* Goal: a node that is killed again and again before it has written enough for a save does not read
 * more at each start, nor fill the disk. */
static void killed_before_each_save(void **state)
{
    (void)state;
    for (uint64_t start = 1; start <= 60; start++) {
        struct cr_state_db *db = open_db();
        assert_true(!rebuilt && head.index == 6 * (start - 1)); /* half of a save each */
        execute_up_to(db, 6 * start - 1);
        cr_state_save_cancel(db); /* waits for a running save */
        assert_int_equal(execute(db, 6 * start), CR_OK);
        assert_true(is_whole(db, 6 * start));
        kill_db(db);
    }
    assert_in_range(names_with("state", ".dat").count, 1, 30); /* of more than 100 */
}

/* Goal: the same for a node that saves only at its stops; and the older save stays whole. */
static void stopped_before_each_save(void **state)
{
    (void)state;
    for (uint64_t start = 1; start <= 30; start++) {
        struct cr_state_db *db = open_db();
        execute_up_to(db, 6 * start);
        if (start > 2 && start % 10 == 0) {
            assert_in_range(names_with("state", ".dat").count, 1, 10); /* of up to 50 */
            assert_int_equal(cr_state_db_go_back(db, 6 * start - 12, &head, &failure), CR_OK);
            assert_true(head.index == 6 * start - 12 && is_whole(db, head.index));
        }
        cr_state_db_close(db);
    }
}

/* Goal: four validators that execute the same commits never save at the same one, and equally
 * often. */
static void validators_take_turns_to_save(void **state)
{
    (void)state;
    enum { COMMITS = 100 };
    bool is_taken[COMMITS + 1] = {false};
    uint32_t saves[4] = {0};
    for (uint32_t seat = 0; seat < 4; seat++) {
        use_new_disk();
        struct cr_state_db *db = open_db();
        cr_state_db_stagger_saves(db, seat);
        for (uint64_t commit = 1; commit <= COMMITS; commit++) {
            assert_int_equal(execute(db, commit), CR_OK);
            if (db->saver == NULL) continue;
            cr_state_save_cancel(db);
            assert_false(is_taken[commit]);
            is_taken[commit] = true;
            saves[seat]++;
        }
        cr_state_db_close(db);
        assert_in_range(saves[seat], cr_max(saves[0], 5), saves[0] + 1);
    }
}

/* Goal: the same after a snapshot, which all of them save at the same commit. */
static void they_take_turns_again_after_a_snapshot(void **state)
{
    (void)state;
    enum { SNAPSHOT = 30 };
    uint64_t next[4];
    for (uint32_t seat = 0; seat < 4; seat++) {
        const struct cr_ledger_head closing = {.index = SNAPSHOT,
                                               .epoch.index = SNAPSHOT,
                                               .timestamp_ms = 1,
                                               .txs_count = KEYS,
                                               .results = {{1}}};
        use_new_disk();
        struct cr_state_db *db = open_db();
        cr_state_db_stagger_saves(db, seat);
        cr_snapshots_schedule(db, 0, 1);
        execute_up_to(db, SNAPSHOT - 1);
        cr_state_save_cancel(db);
        assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
        cr_state_db_put_commit(db, &(struct cr_commit_row){.index = SNAPSHOT});
        assert_int_equal(cr_state_db_end(db, &closing, &failure), CR_OK);
        assert_non_null(db->saver);
        cr_state_save_cancel(db);
        for (next[seat] = SNAPSHOT; db->saver == NULL;)
            assert_int_equal(execute(db, ++next[seat]), CR_OK);
        cr_state_db_close(db);
        assert_true(seat == 0 || next[seat] < next[seat - 1]);
    }
}

/* Goal: executions that were undone do not come back. Method: the log has lost its end. The first
 * of the commits that it lost is executed again, as it was, and then the process is killed. */
static void undone_executions(void **state)
{
    (void)state;
    struct cr_state_db *db = open_db();
    execute_up_to(db, 10);
    for (uint64_t last = 9; last > 5; last--) {
        assert_int_equal(cr_state_db_go_back(db, last - 1, &head, &failure), CR_OK);
        execute_up_to(db, last);
        kill_db(db);
        db = open_db();
        assert_true(head.index == last && is_whole(db, last));
    }
    cr_state_db_close(db);
}

/* Goal: what the older save needs stays when the newer one is written twice. */
static void same_save_again(void **state)
{
    (void)state;
    struct cr_state_db *db = open_db();
    db->options.saved_bytes = UINT64_MAX;
    for (uint64_t commit = 1; commit <= 60; commit++) {
        assert_int_equal(execute(db, commit), CR_OK);
        if (commit == 20) assert_int_equal(cr_state_save(db, &failure), CR_OK);
    }
    assert_int_equal(cr_state_save(db, &failure), CR_OK);
    assert_int_equal(cr_state_save(db, &failure), CR_OK);
    assert_int_equal(execute(db, 61), CR_OK);
    assert_int_equal(cr_state_db_go_back(db, 59, &head, &failure), CR_OK);
    assert_true(head.index == 59 && is_whole(db, 59));
    cr_state_db_close(db);
}

/* Goal: all threads of a node can read at once: 64 workers, and those of the API, of the log server
 * and of checkpoints. A save reads, too. */
static void many_readers(void **state)
{
    (void)state;
    enum { READERS = 80 };
    struct cr_state_reader *readers[READERS];
    struct cr_state_db *db = open_db();
    execute_up_to(db, 3);
    for (uint32_t i = 0; i < READERS; i++) {
        assert_int_equal(cr_state_reader_open(db, &readers[i]), CR_OK);
        assert_int_equal(cr_state_reader_begin(readers[i]), CR_OK);
    }
    assert_int_equal(cr_state_save(db, &failure), CR_OK);
    assert_true(has_commit(db, readers[READERS - 1], 3));
    for (uint32_t i = 0; i < READERS; i++)
        cr_state_reader_close(readers[i]);
    cr_state_db_close(db);
}

/* Goal: a file stays as long as a snapshot needs it, also in the first executions after a start. */
static void long_snapshots(void **state)
{
    (void)state;
    enum { READERS = 10 };
    struct cr_state_reader *readers[READERS];
    struct cr_state_db *db = open_db();
    execute_up_to(db, 50);
    cr_state_db_close(db);
    db = open_db();
    for (uint32_t i = 0; i < READERS; i++) {
        assert_int_equal(execute(db, 51 + i), CR_OK);
        assert_int_equal(cr_state_reader_open(db, &readers[i]), CR_OK);
        assert_int_equal(cr_state_reader_begin(readers[i]), CR_OK);
    }
    for (uint32_t i = 0; i < READERS; i++) {
        for (uint64_t commit = 0; commit < 10; commit++)
            assert_int_equal(execute(db, 51 + READERS + 10 * i + commit), CR_OK);
        assert_int_equal(cr_state_save(db, &failure), CR_OK);
        assert_true(has_commit(db, readers[i], 51 + i));
        cr_state_reader_close(readers[i]);
    }
    cr_state_db_close(db);
}

/* Goal: the newest file never needs the slot of the oldest one. Method: entries that are never
 * written again, so that moving them frees no space. */
static void oldest_files_go(void **state)
{
    (void)state;
    enum { OLD = 160 }; /* nearly fill the first file */
    const struct cr_hash first = {{1}};
    struct cr_state_value value;
    struct cr_state_db *db = open_db();
    const struct cr_state *keeper = cr_state_db_writer(db);
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    for (uint32_t i = 0; i < OLD; i++) {
        const struct cr_hash key = {{1, (uint8_t)i}};
        keeper->put(keeper->context, &key, (const uint8_t[TEXT_BYTES]){(uint8_t)i}, TEXT_BYTES);
    }
    assert_int_equal(cr_state_db_end(db, &(struct cr_ledger_head){.index = 0}, &failure), CR_OK);
    for (uint64_t commit = 1; commit <= 250; commit++) {
        assert_int_equal(execute(db, commit), CR_OK);
        if (commit % 3 == 0) assert_int_equal(cr_state_save(db, &failure), CR_OK);
        const struct cr_batch_point end = cr_batch_files_point(db->files);
        assert_in_range(end.file - cr_batch_files_first(db->files), 0, 2 * FILES_MAX);
    }
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    assert_true(keeper->get(keeper->context, &first, &value) && value.count == TEXT_BYTES);
    cr_state_db_cancel(db);
    cr_state_db_close(db);
}

/* ---- files that cannot be read ---- */

/* Closed, with two saves, and without the first files of entries. */
static void make_state(void)
{
    struct cr_state_db *db = open_db();
    for (uint64_t commit = 1; commit <= 101; commit++) {
        assert_int_equal(execute(db, commit), CR_OK);
        if (commit % 20 == 0) assert_int_equal(cr_state_save(db, &failure), CR_OK);
    }
    cr_state_db_close(db);
    assert_int_equal(file_bytes("state/00000001.dat"), -1);
    assert_int_equal(names_with("state", ".tree").count, 2);
}

/* Returns the number of saves. */
static uint32_t shift_version_of_saves(int by)
{
    static struct test_file file;
    const struct test_names saves = names_with("state", ".tree");
    for (uint32_t i = 0; i < saves.count; i++) {
        const struct test_path path = path_in("state", saves.names[i]);
        file_load(path.text, &file);
        file.bytes[8] = (uint8_t)(file.bytes[8] + by);
        const struct cr_hash check = cr_hash_of(file.bytes, file.count - CR_HASH_BYTES);
        memcpy(file.bytes + file.count - CR_HASH_BYTES, check.bytes, CR_HASH_BYTES);
        file_save(path.text, &file);
    }
    return saves.count;
}

/* Goal: a saved index of version 2 is not loaded. Execution begins again, and gives the same
 * state. */
static void older_versions(void **state)
{
    (void)state;
    make_state();
    (void)shift_version_of_saves(-2);
    struct cr_state_db *db = open_db();
    assert_int_equal(head.index, 0);
    execute_up_to(db, 101);
    cr_state_db_close(db);
    db = open_db();
    assert_true(head.index == 101 && is_whole(db, 101));
    cr_state_db_close(db);
}

/* Goal: snapshots of version 2 are refused and kept: there may be no other copy. */
static void older_snapshots(void **state)
{
    (void)state;
    const struct cr_state_options options = {.io = test_files, .file_bytes = 32 * 1024};
    struct cr_state_db *db;
    make_state();
    (void)shift_version_of_saves(-2);
    const struct test_path save = path_in("state", cr_save_name(101, CR_STATE_SAVE).text);
    const struct test_path snapshot = path_in("state", cr_save_name(101, CR_STATE_SNAPSHOT).text);
    assert_int_equal(test_files->link(test_files->context, save.text, snapshot.text), 0);
    const uint32_t files = names_with("state", ".").count;
    assert_int_equal(
        cr_state_db_open_with("state", &genesis, &options, &db, &head, &rebuilt, &failure),
        CR_ERR_VERSION);
    assert_non_null(strstr(failure.text, "--set-aside state"));
    assert_int_equal(names_with("state", ".").count, files);
}

/* Goal: a saved index of a newer version is refused and kept: the log may be pruned. */
static void newer_versions(void **state)
{
    (void)state;
    make_state();
    const uint32_t saves = shift_version_of_saves(1);
    const struct cr_state_options options = {.io = test_files, .file_bytes = 32 * 1024};
    struct cr_state_db *db;
    assert_int_equal(
        cr_state_db_open_with("state", &genesis, &options, &db, &head, &rebuilt, &failure),
        CR_ERR_VERSION);
    assert_int_equal(names_with("state", ".tree").count, saves);
}

/* Goal: after a few starts the node executes again, and no start shows a wrong entry. */
static void expect_recovery(void)
{
    for (uint32_t start = 0;; start++) {
        assert_true(start < 3);
        struct cr_state_db *db = open_db();
        bool good = is_whole(db, head.index);
        const uint64_t last = head.index + 30;
        for (uint64_t commit = head.index + 1; good && commit <= last; commit++)
            good = execute(db, commit) == CR_OK;
        good = good && is_whole(db, last);
        cr_state_db_close(db);
        if (good) return;
    }
}

static void unreadable_files(void **state)
{
    (void)state;
    static const char *const kinds[][2] = {
        {"state/history", ".run"}, {"state", ".tree"}, {"state", ".dat"}, {"state", ".pages"}};
    for (uint32_t kind = 0; kind < CR_COUNT_OF(kinds); kind++) {
        use_new_disk();
        make_state();
        const struct test_names files = names_with(kinds[kind][0], kinds[kind][1]);
        assert_in_range(files.count, 1, CR_COUNT_OF(unreadable.ids));
        for (uint32_t i = 0; i < files.count; i++) {
            const struct test_path path = path_in(kinds[kind][0], files.names[i]);
            const int fd = cr_files_open(test_files, CR_NO_FOLDER, path.text, O_RDONLY);
            uint64_t *id = &unreadable.ids[unreadable.count++];
            assert_int_equal(test_files->identify(test_files->context, fd, id), 0);
            cr_files_close(test_files, fd);
        }
        expect_recovery();
        unreadable.count = 0;
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DISK_TEST(killed_before_each_save),
        DISK_TEST(stopped_before_each_save),
        DISK_TEST(undone_executions),
        DISK_TEST(same_save_again),
        DISK_TEST(many_readers),
        DISK_TEST(long_snapshots),
        DISK_TEST(oldest_files_go),
        DISK_TEST(validators_take_turns_to_save),
        DISK_TEST(they_take_turns_again_after_a_snapshot),
        DISK_TEST(older_versions),
        DISK_TEST(older_snapshots),
        DISK_TEST(newer_versions),
        DISK_TEST(unreadable_files),
    };
    const struct CMUnitTest paged[] = {
        DISK_TEST(killed_before_each_save), DISK_TEST(undone_executions), DISK_TEST(long_snapshots),
        DISK_TEST(same_save_again),         DISK_TEST(unreadable_files),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed + run_with_budgets(paged, CR_COUNT_OF(paged), 4000);
}
