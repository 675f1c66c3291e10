/* SPDX-License-Identifier: Apache-2.0 */
/* paged_state.h: what the tests of pages share: a state on a disk in memory, and a model of it.
 * The value of each entry is the commit that wrote it. */
#ifndef CR_STORE_TESTING_PAGED_STATE_H
#define CR_STORE_TESTING_PAGED_STATE_H

#include "store/testing/disk.h"

#include "ledger/summary.h"
#include "store/state/state_index.h"
#include "store/testing/budgets.h"

enum { KEYS_MAX = 40000, FILE_BYTES = 32 * 1024, DESCRIPTORS_MAX = 4096 };

struct model {
    uint32_t count;
    uint32_t commits[KEYS_MAX];
};

static struct model model;
static struct cr_state_db *db;
static struct cr_state_options options;
static struct cr_store_failure failure;
static struct cr_prng prng;
static bool rebuilt;

/* ---- a disk that tells files of pages from others ---- */

static struct cr_files calls; /* a test may replace some */
static bool page_files[DESCRIPTORS_MAX];

static inline bool has_pages(int fd)
{
    return page_files[fd % DESCRIPTORS_MAX];
}

static inline int open_and_note(void *disk, int folder, const char *name, int flags)
{
    const int fd = test_files->open(disk, folder, name, flags);
    if (fd >= 0) page_files[fd % DESCRIPTORS_MAX] = strstr(name, CR_STATE_PAGES) != NULL;
    return fd;
}

static inline void remove_page_files(void)
{
    const struct test_names files = names_with("state", CR_STATE_PAGES);
    for (uint32_t i = 0; i < files.count; i++) {
        const struct test_path path = path_in("state", files.names[i]);
        assert_true(cr_files_remove(test_files, CR_NO_FOLDER, path.text));
    }
}

/* ---- starts and ends ---- */

static inline int begin_paged(void **state)
{
    (void)begin_with_disk(state);
    calls = *test_files;
    calls.open = open_and_note;
    options = (struct cr_state_options){.io = &calls,
                                        .file_bytes = FILE_BYTES,
                                        .rows_bytes = 64 * 1024,
                                        .saved_bytes = UINT64_MAX,
                                        .budget_bytes = test_budget,
                                        .no_threads = true};
    prng = cr_prng_stream(1, 2, 3);
    model.count = 0;
    db = NULL;
    return 0;
}

static inline void close_db(void)
{
    cr_state_db_close(db);
    db = NULL;
}

/* Without a save. */
static inline void kill_db(void)
{
    if (db != NULL) db->condemned = true;
    close_db();
}

static inline int end_paged(void **state)
{
    kill_db();
    return end_with_disk(state);
}

#define PAGED_TEST(name) cmocka_unit_test_setup_teardown(name, begin_paged, end_paged)

static inline enum cr_err try_open(const char *path)
{
    static const struct cr_hash genesis = {{1, 2, 3}};
    struct cr_ledger_head head;
    calls.context = test_files->context;
    return cr_state_db_open_with(path, &genesis, &options, &db, &head, &rebuilt, &failure);
}

static inline void open_db(void)
{
    assert_int_equal(try_open("state"), CR_OK);
}

static inline void save(void)
{
    assert_int_equal(cr_state_save(db, &failure), CR_OK);
}

/* ---- executions ---- */

static inline struct cr_hash key_of(uint32_t number)
{
    return cr_hash_of(&number, sizeof number);
}

static inline void begin(void)
{
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
}

static inline void put(uint32_t number)
{
    const struct cr_hash key = key_of(number);
    model.commits[number] = (uint32_t)db->head.index + 1;
    db->keeper.put(db, &key, (const uint8_t *)&model.commits[number], sizeof(uint32_t));
}

static inline enum cr_err end(void)
{
    return cr_state_db_end(db, &(struct cr_ledger_head){.index = db->head.index + 1}, &failure);
}

static inline void add_entries(uint32_t count)
{
    begin();
    for (uint32_t i = 0; i < count; i++)
        put(model.count++);
    assert_int_equal(end(), CR_OK);
}

static inline void change_entries(uint32_t count)
{
    begin();
    for (uint32_t i = 0; i < count; i++)
        put((uint32_t)cr_prng_below(&prng, model.count));
    assert_int_equal(end(), CR_OK);
}

/* Of a commit that changes nothing. */
static inline struct cr_ledger_head take_snapshot(void)
{
    const uint64_t index = db->head.index + 1;
    struct cr_ledger_head head = {.index = index,
                                  .epoch.index = index,
                                  .results = {{1}},
                                  .state_root = cr_tree_top(db->tree)};
    struct cr_summary summary;
    assert_true(cr_summary_of(&head, &summary));
    head.effects_digest = cr_summary_digest(&summary);
    cr_state_save_cancel(db);
    cr_snapshots_schedule(db, 0, 1);
    cr_state_db_renew_saves(db);
    begin();
    assert_int_equal(cr_state_db_end(db, &head, &failure), CR_OK);
    cr_state_save_cancel(db);
    assert_int_equal(db->snapshots.items[0].head.index, index);
    return head;
}

/* ---- reading ---- */

static inline struct cr_state_reader *begin_reading(void)
{
    struct cr_state_reader *reader;
    assert_int_equal(cr_state_reader_open(db, &reader), CR_OK);
    assert_int_equal(cr_state_reader_begin(reader), CR_OK);
    return reader;
}

static inline enum cr_err end_reading(struct cr_state_reader *reader)
{
    const enum cr_err err = cr_state_reader_end(reader);
    cr_state_reader_close(reader);
    return err;
}

/* Closes the reader. */
static inline void expect_entries(struct cr_state_reader *reader, const struct model *expected)
{
    uint32_t right = 0;
    for (uint32_t number = 0; number < expected->count; number++) {
        const struct cr_hash key = key_of(number);
        struct cr_state_value value;
        if (cr_state_reader_state(reader)->get(reader, &key, &value))
            right += memcmp(value.bytes, &expected->commits[number], sizeof(uint32_t)) == 0;
    }
    assert_int_equal(end_reading(reader), CR_OK);
    assert_int_equal(right, expected->count);
}

static inline bool fetch_subtree(struct cr_state_db *from, uint64_t commit,
                                 const struct cr_subtree_ref *wanted, struct cr_state_db *to)
{
    static uint8_t path[CR_SUBTREE_PATH_BYTES_MAX], bytes[CR_SUBTREE_BYTES_MAX];
    struct cr_writer request = cr_writer_of(path, sizeof path);
    struct cr_writer answer = cr_writer_of(bytes, sizeof bytes);
    struct cr_subtree subtree;
    cr_subtree_path_write(&request, &wanted->path);
    struct cr_reader reader = cr_reader_of(path, request.position);
    if (!cr_snapshot_read(from, commit, &reader, &answer)) return false;
    reader = cr_reader_of(bytes, answer.position);
    assert_true(cr_subtree_read(&reader, wanted, &subtree));
    if (to != NULL && subtree.parts_count == 0) cr_import_subtree(to, &wanted->path, &subtree);
    for (uint32_t i = 0; i < subtree.parts_count; i++) {
        if (cr_hash_is_zero(&subtree.parts[i].digest)) continue;
        if (!fetch_subtree(from, commit, &subtree.parts[i], to)) return false;
    }
    return true;
}

/* Reads all of a snapshot as a peer does, and imports it unless `to` is NULL. Each answer must have
 * its digest. False: one was denied. */
static inline bool fetch_snapshot(struct cr_state_db *from, const struct cr_ledger_head *head,
                                  struct cr_state_db *to)
{
    const struct cr_subtree_ref top = {.digest = head->state_root};
    return fetch_subtree(from, head->index, &top, to);
}

#endif
