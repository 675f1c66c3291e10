/* SPDX-License-Identifier: Apache-2.0 */
/* Readers of earlier commits, against a model that keeps the whole state after each commit. */
#include "store/testing/disk.h"

#include "base/prng.h"
#include "base/team.h"
#include "store/state/state_internal.h"
#include "store/testing/budgets.h"

enum { KEYS = 900, HOT_KEYS = 12, COMMITS = 2 * CR_PAST_COMMITS_MAX, VALUE_BYTES_MAX = 61 };

static struct cr_store_failure failure;
static struct cr_state_db *db;
static struct cr_prng prng;
static struct cr_hash keys[KEYS];
static uint8_t model[COMMITS][KEYS]; /* the byte that a value repeats; 0: there is no entry */
static uint64_t commit_ms;           /* between two commits */

static struct cr_ledger_head head_of(uint64_t commit)
{
    return (struct cr_ledger_head){
        .index = commit, .timestamp_ms = commit * commit_ms, .epoch.number = 1 + commit / 7};
}

static void end(uint64_t commit)
{
    const struct cr_ledger_head head = head_of(commit);
    assert_int_equal(cr_state_db_end(db, &head, &failure), CR_OK);
}

/* The files are small, and the oldest one is always compacted. */
static void open_db(uint64_t seed, uint64_t ms)
{
    static const uint64_t budgets[] = {10000, TEST_NO_LIMIT, TEST_NO_PAGES};
    const struct cr_state_options options = {.io = test_files,
                                             .file_bytes = 32 * 1024,
                                             .files_max = 1,
                                             .rows_bytes = 1 << 20,
                                             .saved_bytes = UINT64_MAX,
                                             .budget_bytes = budgets[seed % CR_COUNT_OF(budgets)],
                                             .no_threads = true};
    struct cr_ledger_head head;
    bool rebuilt;
    prng = cr_prng_stream(seed, 1, 1);
    commit_ms = ms;
    for (uint32_t i = 0; i < KEYS; i++)
        keys[i] = cr_hash_of(&i, sizeof i);
    assert_int_equal(
        cr_state_db_open_with("state", &keys[0], &options, &db, &head, &rebuilt, &failure), CR_OK);
    assert_int_equal(cr_state_db_go_back(db, 0, &head, &failure), CR_OK);
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    end(0);
}

static bool one_in(uint64_t count)
{
    return cr_prng_below(&prng, count) == 0;
}

static void write_one(uint64_t commit)
{
    const struct cr_state *writer = cr_state_db_writer(db);
    const uint64_t i = cr_prng_below(&prng, one_in(2) ? HOT_KEYS : KEYS);
    uint8_t byte = one_in(4) ? 0 : (uint8_t)cr_prng_next(&prng);
    if (one_in(3)) byte = model[db->head.index][i]; /* back to what the tree may have */
    uint8_t value[VALUE_BYTES_MAX];
    memset(value, byte, sizeof value);
    if (one_in(3)) (void)writer->get(db, &keys[i], &(struct cr_state_value){0});
    if (byte == 0)
        writer->erase(db, &keys[i]);
    else
        writer->put(db, &keys[i], value, byte % VALUE_BYTES_MAX);
    model[commit][i] = byte;
}

/* Returns the last commit. Now and then the changes so far go into the tree. */
static uint64_t begin(uint64_t commits, uint64_t writes)
{
    uint64_t commit = db->head.index;
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    while (commit < db->head.index + commits) {
        const struct cr_ledger_head head = head_of(++commit);
        memcpy(model[commit], model[commit - 1], KEYS);
        for (uint64_t i = 0; i < writes; i++) {
            write_one(commit);
            if (one_in(3 * writes)) (void)cr_state_db_writer(db)->top(db);
        }
        cr_state_db_mark_commit(db, &head);
    }
    return commit;
}

static struct cr_state_reader *read_at(uint64_t commit)
{
    struct cr_state_reader *reader;
    assert_int_equal(cr_state_reader_open(db, &reader), CR_OK);
    assert_int_equal(cr_state_reader_begin(reader), CR_OK);
    if (cr_state_reader_go_back(reader, commit)) return reader;
    cr_state_reader_close(reader);
    return NULL;
}

/* Closes the reader. */
static void expect_state(struct cr_state_reader *reader, uint64_t commit)
{
    struct cr_ledger_head head;
    assert_non_null(reader);
    assert_true(cr_state_reader_head(reader, &head));
    assert_int_equal(head.index, commit);
    assert_int_equal(head.epoch.number, head_of(commit).epoch.number);
    assert_int_equal(head.timestamp_ms, head_of(commit).timestamp_ms);
    for (uint32_t i = 0; i < KEYS; i++) {
        struct cr_state_value value = {0};
        const uint8_t byte = model[commit][i];
        assert_int_equal(cr_state_reader_state(reader)->get(reader, &keys[i], &value), byte != 0);
        assert_int_equal(value.count, byte % VALUE_BYTES_MAX);
        if (value.count > 0) assert_int_equal(value.bytes[value.count - 1], byte);
    }
    assert_int_equal(cr_state_reader_end(reader), CR_OK);
    cr_state_reader_close(reader);
}

/* Checks both ends of the span, and returns how many commits it reaches back. */
static uint64_t check_span(void)
{
    const struct cr_state_span span = cr_state_db_span(db);
    assert_null(read_at(span.oldest - 1));
    assert_null(read_at(span.newest + 1));
    expect_state(read_at(span.oldest), span.oldest);
    return span.newest - span.oldest;
}

static void run_backwards(struct cr_team *team, cr_team_job *work, void *job, uint32_t parts)
{
    while (parts-- > 0)
        work(job, parts, parts % team->size);
}

static void execute_randomly(void)
{
    const uint64_t writes = one_in(25) ? UINT64_C(3) * KEYS : cr_prng_below(&prng, 30);
    const uint64_t last = begin(cr_prng_below(&prng, 5), writes);
    if (one_in(10))
        cr_state_db_cancel(db);
    else
        end(last);
    if (one_in(3)) assert_int_equal(cr_state_save(db, &failure), CR_OK); /* lets files go */
}

/* Readers stay open while executions go on, entries move, and their own commits leave the span. */
static void readers_see_the_state_of_their_commit(void **state)
{
    (void)state;
    struct cr_team team = {.size = 3, .run = run_backwards};
    for (uint64_t seed = 1; seed <= (getenv("CR_EXHAUSTIVE") ? 40u : 3u); seed++) {
        open_db(seed, 300);
        assert_true(cr_state_db_use_team(db, &team));
        while (db->head.index < 300) {
            const uint64_t commit = db->head.index - cr_prng_below(&prng, check_span() + 1);
            struct cr_state_reader *reader = read_at(commit);
            for (uint32_t left = one_in(20) ? 20 : 1; left > 0; left--)
                execute_randomly();
            expect_state(reader, commit);
        }
        assert_true(check_span() >= CR_PAST_MS / commit_ms);
        assert_true(cr_batch_files_first(db->files) > 1);
        cr_state_db_close(db);
    }
}

static void the_span_follows_the_pace_of_commits(void **state)
{
    (void)state;
    static const struct {
        uint64_t commit_ms, together, span;
    } paces[] = {
        {60000, 1, CR_PAST_COMMITS_MIN},
        {200, 1, CR_PAST_MS / 200 + 1},
        {0, 64, CR_PAST_COMMITS_MAX},
    };
    for (size_t i = 0; i < CR_COUNT_OF(paces); i++) {
        open_db(1, paces[i].commit_ms);
        for (uint32_t execution = 0; execution < 100; execution++)
            end(begin(paces[i].together, 1));
        assert_int_equal(check_span(), paces[i].span);
        cr_state_db_close(db);
    }
}

static void a_reader_that_stays_holds_bounded_memory(void **state)
{
    (void)state;
    open_db(1, 0);
    db->past.bytes_max = 20000;
    end(begin(2, 20));
    struct cr_state_reader *reader = read_at(1);
    for (uint32_t i = 0; i < 100; i++) {
        end(begin(1, 20));
        assert_true(db->past.bytes <= 2 * db->past.bytes_max);
    }
    assert_int_equal(check_span(), 0);
    expect_state(reader, 1);
    for (uint32_t i = 0; i < 30; i++) {
        end(begin(1, 20));
        assert_true(db->past.bytes <= db->past.bytes_max);
    }
    assert_true(check_span() > 3);
    cr_state_db_close(db);
}

/* One execution is too large. Another has a commit without a mark, as an import has. */
static void no_reader_goes_back_over_a_gap(void **state)
{
    (void)state;
    open_db(1, 0);
    db->past.bytes_max = 20000;
    end(begin(3, 5));
    end(begin(1, (uint64_t)4 * KEYS));
    end(begin(2, 5));
    assert_int_equal(check_span(), 2);
    const uint64_t unmarked = begin(1, 5) + 1;
    memcpy(model[unmarked], model[unmarked - 1], KEYS);
    write_one(unmarked);
    end(unmarked);
    assert_int_equal(check_span(), 0);
    cr_state_db_close(db);
}

/* In each of three commits, every entry is read, erased or replaced, and then restored. */
static void what_is_undone_is_not_written(void **state)
{
    (void)state;
    open_db(1, 0);
    end(begin(1, KEYS));
    const struct cr_state *writer = cr_state_db_writer(db);
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    const uint64_t added_bytes = cr_batch_files_added_bytes(db->files);
    for (uint64_t commit = 2; commit <= 4; commit++) {
        const struct cr_ledger_head head = head_of(commit);
        memcpy(model[commit], model[1], KEYS);
        for (uint32_t i = 0; i < KEYS; i++) {
            struct cr_state_value old;
            const bool existed = writer->get(db, &keys[i], &old);
            if (one_in(2)) writer->put(db, &keys[i], (const uint8_t *)"new", 3);
            writer->erase(db, &keys[i]);
            if (existed) writer->put(db, &keys[i], old.bytes, old.count);
        }
        cr_state_db_mark_commit(db, &head);
    }
    (void)writer->top(db);
    assert_int_equal(cr_batch_files_added_bytes(db->files), added_bytes);
    end(4);
    for (uint64_t commit = 1; commit <= 4; commit++)
        expect_state(read_at(commit), commit);
    cr_state_db_close(db);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DISK_TEST(readers_see_the_state_of_their_commit),
        DISK_TEST(the_span_follows_the_pace_of_commits),
        DISK_TEST(a_reader_that_stays_holds_bounded_memory),
        DISK_TEST(no_reader_goes_back_over_a_gap),
        DISK_TEST(what_is_undone_is_not_written),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
