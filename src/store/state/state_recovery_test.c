/* SPDX-License-Identifier: Apache-2.0 */
/* Tests start-up after damage, with foreign files, and after the log has lost its end. */
#include "store/testing/disk.h"

#include "store/state/state_internal.h"
#include "store/testing/budgets.h"

enum { KEYS = 30, COMMITS = 40 };

static const struct cr_hash genesis = {{1, 2, 3}};
static struct cr_store_failure failure;
static struct cr_ledger_head head;
static bool rebuilt;

static enum cr_err open_for(const char *path, const struct cr_hash *genesis_id,
                            struct cr_state_db **out)
{
    /* Small enough that there are several files of each kind. */
    const struct cr_state_options options = {.io = test_files,
                                             .file_bytes = 16 * 1024,
                                             .rows_bytes = 16 * 1024,
                                             .budget_bytes = test_budget,
                                             .saved_bytes = UINT64_MAX};
    failure = (struct cr_store_failure){.err = CR_OK};
    return cr_state_db_open_with(path, genesis_id, &options, out, &head, &rebuilt, &failure);
}

static struct cr_state_db *open_db(const char *path)
{
    struct cr_state_db *db;
    assert_int_equal(open_for(path, &genesis, &db), CR_OK);
    return db;
}

/* ---- executions that can be told apart ---- */

static bool writes(uint64_t commit, uint64_t key)
{
    return key == 0 || (commit * 7 + key * 3) % 5 == 0;
}

/* The commit that wrote this key last, up to `commit`. 0: none. */
static uint64_t newest_write(uint64_t commit, uint64_t key)
{
    while (commit > 0 && !writes(commit, key))
        commit--;
    return commit;
}

static void value_of(uint64_t commit, uint64_t key, uint32_t timeline, char text[160])
{
    snprintf(text, 160, "%u: commit %u wrote key %u %0100d", (unsigned)timeline, (unsigned)commit,
             (unsigned)key, 0);
}

static void execute(struct cr_state_db *db, uint64_t commit, uint32_t timeline)
{
    const struct cr_state *keeper = cr_state_db_writer(db);
    const struct cr_commit_row row = {.index = commit, .txs_count = timeline};
    const struct cr_ledger_head next = {.index = commit};
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    for (uint64_t key = 0; key < KEYS; key++) {
        char text[160];
        const struct cr_hash id = cr_hash_of(&key, sizeof key);
        value_of(commit, key, timeline, text);
        if (writes(commit, key))
            keeper->put(keeper->context, &id, (const uint8_t *)text, (uint32_t)strlen(text));
    }
    cr_state_db_put_commit(db, &row);
    assert_int_equal(cr_state_db_end(db, &next, &failure), CR_OK);
}

/* Every value is that of its newest write: up to commit `split` in timeline 0, then in 1. False:
 * some could not be read. */
static bool has_executed(struct cr_state_db *db, uint64_t commit, uint64_t split)
{
    struct cr_state_reader *reader;
    bool whole = true;
    assert_int_equal(cr_state_reader_open(db, &reader), CR_OK);
    if (cr_state_reader_begin(reader) != CR_OK) {
        cr_state_reader_close(reader);
        return false;
    }
    const struct cr_state *view = cr_state_reader_state(reader);
    for (uint64_t key = 0; whole && key < KEYS; key++) {
        const uint64_t written = newest_write(commit, key);
        const struct cr_hash id = cr_hash_of(&key, sizeof key);
        struct cr_state_value value;
        char text[160];
        value_of(written, key, written > split, text);
        const bool found = view->get(view->context, &id, &value);
        if (found) {
            assert_true(written > 0 && value.count == strlen(text));
            assert_memory_equal(value.bytes, text, value.count);
        }
        whole = found == (written > 0);
    }
    for (uint64_t i = 1; whole && i <= commit; i++) {
        struct cr_commit_row row;
        whole = cr_state_reader_commit(reader, i, &row);
        if (whole) assert_true(row.index == i && row.txs_count == (i > split));
    }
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

/* A state with several saves that was not closed cleanly, so that executions follow the newest
 * save. */
static void make_state(const char *path)
{
    struct cr_state_db *db = open_db(path);
    for (uint64_t commit = 1; commit <= COMMITS; commit++) {
        execute(db, commit, 0);
        if (commit % 12 == 0) assert_int_equal(cr_state_save(db, &failure), CR_OK);
    }
    kill_db(db);
}

/* ---- the log has lost its end ---- */

/* Goal: the state goes back to any commit, and continues from there, also after a restart. Method:
 * the executions that follow write other values. */
static void goes_back(void **state)
{
    (void)state;
    static const char path[] = "state";
    make_state(path);
    uint64_t kept = 0;
    for (uint64_t target = 0; target <= COMMITS; target++) {
        struct cr_memory_disk *original = begin_copy();
        struct cr_state_db *db = open_db(path);
        assert_true(head.index == COMMITS && !rebuilt);
        assert_int_equal(cr_state_db_go_back(db, target, &head, &failure), CR_OK);
        /* A target before the older save leaves an empty state. */
        assert_true(head.index == target || (head.index == 0 && target < 24));
        kept += head.index > 0;
        const uint64_t split = head.index;
        assert_true(has_executed(db, split, split));
        for (uint64_t commit = split + 1; commit <= split + 3; commit++)
            execute(db, commit, 1);
        assert_true(has_executed(db, split + 3, split));
        if (target % 2 == 0)
            kill_db(db);
        else
            cr_state_db_close(db);
        db = open_db(path);
        assert_true(!rebuilt && head.index == split + 3);
        assert_true(has_executed(db, split + 3, split));
        cr_state_db_close(db);
        end_copy(original);
    }
    assert_true(kept >= COMMITS - 24);
}

/* ---- damage ---- */

/* Goal: no flipped bit causes a wrong value or a crash; the state may be older, but is rebuilt only
 * after two. Method: every file, at random places. */
static void flipped_bits(void **state)
{
    (void)state;
    const uint32_t rounds = test_budget == TEST_NO_LIMIT || test_is_exhaustive() ? 300 : 40;
    static const char path[] = "state";
    static const char *const folders[] = {"state", "state/history"};
    struct cr_prng prng = cr_prng_stream(3, 1, 4);
    struct test_path names[64];
    uint32_t count = 0, older = 0, again = 0;
    make_state(path);
    for (uint32_t i = 0; i < CR_COUNT_OF(folders); i++) {
        const struct test_names found = names_with(folders[i], ".");
        for (uint32_t k = 0; k < found.count && count < CR_COUNT_OF(names); k++)
            names[count++] = path_in(folders[i], found.names[k]);
    }
    CR_ASSERT(count >= 5); /* an analyser does not know that assert_true ends the test */
    for (uint32_t round = 0; round < rounds; round++) {
        struct cr_memory_disk *original = begin_copy();
        const char *name = names[round % count].text;
        const uint64_t at = cr_prng_below(&prng, (uint64_t)file_bytes(name));
        const uint64_t bit = 8 * at + cr_prng_below(&prng, 8);
        const bool has_two = round / count % 2 == 0;
        cr_memory_disk_flip(test_disk, name, bit);
        if (has_two) cr_memory_disk_flip(test_disk, name, bit ^ 1);

        struct cr_state_db *db = open_db(path);
        assert_true(head.index <= COMMITS);
        older += head.index < COMMITS;
        const bool whole = has_executed(db, head.index, COMMITS);
        cr_state_db_close(db);
        db = open_db(path);
        if (!whole && !rebuilt) printf("%s at %u\n", name, (unsigned)at);
        assert_true(whole || rebuilt);
        assert_true(has_executed(db, head.index, COMMITS));
        assert_true(has_two || !rebuilt);
        again += rebuilt;
        cr_state_db_close(db);
        end_copy(original);
    }
    printf("%u of %u were older, %u made again\n", older, rounds, again);
    assert_true(older > 0 && again > 0);
}

/* Goal: only its hash covers most of a saved index. Method: a wrong digest in its first node. */
static void a_damaged_save_is_passed_over(void **state)
{
    (void)state;
    make_state("state");
    const struct cr_save_name newest = cr_save_name(36, CR_STATE_SAVE);
    cr_memory_disk_flip(test_disk, path_in("state", newest.text).text, UINT64_C(8) * 130);
    struct cr_state_db *db = open_db("state");
    assert_true(!rebuilt && db->saved[0].commit == 24);
    assert_true(has_executed(db, COMMITS, COMMITS));
    cr_state_db_close(db);
}

/* ---- refused files ---- */

static void set_bytes(const char *name, size_t at, uint8_t byte, bool sealed)
{
    static struct test_file file;
    file_load(name, &file);
    file.bytes[at] = byte;
    if (sealed) {
        const struct cr_hash check = cr_hash_of(file.bytes, CR_BATCH_FILE_HEADER_BYTES - 16);
        memcpy(file.bytes + CR_BATCH_FILE_HEADER_BYTES - 16, check.bytes, 16);
    }
    file_save(name, &file);
}

/* Goal: a state in use, of another genesis, or of a newer program is refused, and nothing in it
 * changes. */
static void refusals(void **state)
{
    (void)state;
    enum { VERSION_AT = 8 };
    static const char path[] = "state", data[] = "state/00000001.dat";
    const struct cr_hash other = {{4, 5, 6}};
    struct cr_state_db *db = open_db(path);
    struct cr_state_db *second;
    assert_int_equal(open_for(path, &genesis, &second), CR_ERR_BUSY);
    execute(db, 1, 0);
    cr_state_db_close(db);
    assert_int_equal(open_for(path, &other, &db), CR_ERR_MISMATCH);
    assert_non_null(strstr(failure.text, "another genesis"));
    set_bytes(data, VERSION_AT, 2, true);
    assert_int_equal(open_for(path, &genesis, &db), CR_ERR_VERSION);
    assert_non_null(strstr(failure.text, "newer program"));
    set_bytes(data, VERSION_AT, 1, true);
    db = open_db(path);
    assert_true(!rebuilt && head.index == 1 && has_executed(db, 1, 1));
    cr_state_db_condemn(db);
    cr_state_db_close(db);
    db = open_db(path);
    assert_true(rebuilt && head.index == 0);
    cr_state_db_close(db);
}

int main(void)
{
    const struct CMUnitTest tests[] = {DISK_TEST(goes_back), DISK_TEST(flipped_bits),
                                       DISK_TEST(a_damaged_save_is_passed_over),
                                       DISK_TEST(refusals)};
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed + run_with_budgets(tests, CR_COUNT_OF(tests), 1500);
}
