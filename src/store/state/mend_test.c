/* SPDX-License-Identifier: Apache-2.0 */
/* A state and its peer have the same entries at other places. Nothing stays loaded or cached. */
#include "store/testing/paged_state.h"

#include "store/state/mend_message.h"
#include "store/state/patches.h"

#define MEND_TEST(name) cmocka_unit_test_setup_teardown(name, begin_pair, end_pair)

enum { KEYS = 1500, SECTOR = 512, FILE_MAX = 2 * FILE_BYTES };

static struct cr_state_db *peer;
static uint64_t fetched_bytes;
static bool lies_first, has_no_truth;

static bool ask(void *context, uint64_t number, const uint8_t request[CR_MEND_REQUEST_BYTES],
                bool (*accepts)(void *argument, struct cr_reader answer), void *argument)
{
    static uint8_t bytes[32 * 1024];
    struct cr_writer answer = cr_writer_of(bytes, sizeof bytes);
    (void)context;
    if (!cr_mend_serve(peer, number, cr_reader_of(request, CR_MEND_REQUEST_BYTES), &answer))
        return false;
    if (lies_first) {
        bytes[answer.position - 1] ^= 1;
        assert_false(accepts(argument, cr_reader_of(bytes, answer.position)));
        bytes[answer.position - 1] ^= 1;
    }
    fetched_bytes += answer.position;
    return !has_no_truth && accepts(argument, cr_reader_of(bytes, answer.position));
}

static void fill(bool is_reversed)
{
    for (uint32_t commit = 0; commit < 3; commit++) { /* so that the files have dead copies */
        begin();
        for (uint32_t i = 0; i < KEYS; i += commit + 1)
            put(is_reversed ? (KEYS - 1) / (commit + 1) * (commit + 1) - i : i);
        assert_int_equal(end(), CR_OK);
    }
    model.count = KEYS;
    (void)take_snapshot();
}

static int begin_pair(void **state)
{
    (void)begin_paged(state);
    options.budget_bytes = 1;
    assert_int_equal(try_open("peer"), CR_OK);
    fill(true);
    peer = db;
    options.secret.bytes[0] = 1;
    open_db();
    fill(false);
    fetched_bytes = lies_first = has_no_truth = 0;
    return 0;
}

static int end_pair(void **state)
{
    cr_state_db_close(peer);
    return end_paged(state);
}

struct file {
    struct test_path path;
    uint8_t bytes[FILE_MAX];
    size_t count;
};

static void read_file(const char *name, struct file *out)
{
    out->path = path_in("state", name);
    const int fd = cr_files_open(test_files, CR_NO_FOLDER, out->path.text, O_RDONLY);
    out->count = (size_t)cr_files_read(test_files, fd, out->bytes, sizeof out->bytes, 0);
    assert_in_range(out->count, 1, sizeof out->bytes - 1);
    cr_files_close(test_files, fd);
}

static void write_at(const struct file *file, size_t offset, const void *bytes, size_t count)
{
    const int fd = cr_files_open(test_files, CR_NO_FOLDER, file->path.text, O_WRONLY);
    assert_true(cr_files_write(test_files, fd, bytes, cr_min(count, file->count - offset), offset));
    cr_files_close(test_files, fd);
}

static struct cr_hash any_key(void)
{
    return key_of((uint32_t)cr_prng_below(&prng, KEYS));
}

/* Of a live page or entry. */
static uint64_t choose_place(bool is_page, struct file *out)
{
    const struct cr_tree_view now = cr_tree_now(db->tree);
    const struct cr_hash key = any_key();
    const uint64_t place =
        is_page ? cr_tree_page_needed(&now, &key) : cr_tree_find(&now, &key, NULL);
    char name[CR_STATE_FILE_NAME_BYTES];
    assert_int_not_equal(place, 0);
    (void)snprintf(name, sizeof name, "%08u%s", cr_place_file(place), is_page ? ".pages" : ".dat");
    read_file(name, out);
    db->read.place = 0;
    return place;
}

static void expect_place(const struct file *before, uint64_t place, size_t skipped)
{
    static struct file after;
    const size_t offset = cr_place_offset(place) + skipped;
    read_file(strchr(before->path.text, '/') + 1, &after);
    assert_memory_equal(after.bytes + offset, before->bytes + offset,
                        cr_place_bytes(place) - skipped);
}

static void read_as_writer(void)
{
    static struct cr_hash keys[KEYS];
    static bool known[KEYS];
    for (uint32_t i = 0; i < KEYS; i++)
        keys[i] = key_of(i);
    cr_hot_entries_forget(&db->hot);
    begin();
    db->keeper.read_ahead(db, keys, KEYS, NULL, known);
    assert_int_equal(db->failed.err, CR_OK);
    cr_state_db_cancel(db);
}

/* In each of the ways in which a node meets damage. */
static void read_all(uint32_t way)
{
    if (way % 3 == 0) expect_entries(begin_reading(), &model);
    if (way % 3 == 1) read_as_writer();
    for (uint32_t bucket = 0; way % 3 == 2 && bucket < CR_BUCKETS; bucket++)
        (void)cr_state_db_scrub(db, bucket);
    assert_false(db->condemned);
}

static void flip_bit(const struct file *file, uint64_t place)
{
    const size_t at = cr_place_offset(place) + 2 + cr_prng_below(&prng, 40);
    const uint8_t byte = file->bytes[at] ^ (uint8_t)(1 << cr_prng_below(&prng, 8));
    write_at(file, at, &byte, 1);
}

static void one_wrong_bit_needs_no_peer(void **state)
{
    static struct file file;
    (void)state;
    for (uint32_t trial = 0; trial < 12; trial++) {
        const uint64_t place = choose_place(trial % 2, &file);
        flip_bit(&file, place);
        read_all(trial);
        expect_place(&file, place, 0);
    }
    assert_int_equal(cr_mender_count(db->mender), 12);
}

static void a_peer_supplies_a_lost_sector(void **state)
{
    static struct file file;
    static const uint8_t zeros[SECTOR];
    (void)state;
    cr_mend_use_peers(db, (struct cr_mend_peers){.ask = ask});
    lies_first = true;
    for (uint32_t trial = 0; trial < 6; trial++) {
        const bool is_page = trial >= 3; /* their search meets the zeros of the earlier trials */
        const uint64_t place = choose_place(is_page, &file);
        const size_t inside = cr_place_offset(place) + cr_place_bytes(place) / 2;
        write_at(&file, inside / SECTOR * SECTOR, zeros, SECTOR);
        fetched_bytes = 0;
        read_all(trial);
        expect_place(&file, place, is_page ? 0 : 2);
        assert_in_range(fetched_bytes, !is_page, is_page ? 0 : 4 * SECTOR);
    }
    assert_true(fetch_snapshot(db, &db->snapshots.items[0].head, NULL));
}

static void destroy_page(struct file *file, uint64_t *place)
{
    static const struct cr_tree_page zeros;
    *place = choose_place(true, file);
    write_at(file, cr_place_offset(*place), &zeros, cr_place_bytes(*place));
}

/* Erases a key of each page, and hides that, as the deletion of a file does. */
static void lose_erasures(void)
{
    static struct file file;
    static const uint8_t zeros[FILE_MAX];
    char name[CR_STATE_FILE_NAME_BYTES];
    struct cr_batch_point begins[2];
    for (uint32_t erases = 0; erases < 2; erases++) {
        begins[erases] = db->point;
        begin();
        for (uint32_t number = KEYS; number < KEYS + 400; number++) {
            const struct cr_hash key = key_of(number);
            if (erases)
                db->keeper.erase(db, &key);
            else
                put(number);
        }
        assert_int_equal(end(), CR_OK);
    }
    for (uint32_t number = begins[1].file; number <= db->point.file; number++) {
        (void)snprintf(name, sizeof name, "%08u.dat", number);
        read_file(name, &file);
        write_at(&file, number == begins[1].file ? begins[1].offset : CR_BATCH_FILE_HEADER_BYTES,
                 zeros, sizeof zeros);
    }
}

static void a_page_is_made_from_its_entries_without_a_peer(void **state)
{
    static struct file file;
    uint64_t place;
    (void)state;
    change_entries(KEYS);
    destroy_page(&file, &place);
    read_all(1);
    expect_place(&file, place, 0);
}

static void a_peer_that_has_moved_on_answers_from_its_snapshot(void **state)
{
    static struct file file;
    static struct model own;
    struct cr_state_db *damaged = db;
    uint64_t place;
    (void)state;
    own = model;
    db = peer;
    change_entries(3 * KEYS);
    db = damaged;
    model = own;
    cr_mend_use_peers(db, (struct cr_mend_peers){.ask = ask});
    lies_first = true;
    lose_erasures();
    destroy_page(&file, &place);
    read_all(0);
    assert_in_range(fetched_bytes, 1, sizeof(struct cr_tree_page));
    expect_place(&file, place, 0);
}

static void without_a_true_copy_the_state_is_condemned(void **state)
{
    static struct file file;
    uint64_t place;
    (void)state;
    cr_mend_use_peers(db, (struct cr_mend_peers){.ask = ask});
    lies_first = has_no_truth = true;
    lose_erasures();
    destroy_page(&file, &place);
    for (uint32_t bucket = 0; bucket < CR_BUCKETS; bucket++)
        (void)cr_state_db_scrub(db, bucket);
    assert_true(db->condemned);
    assert_int_equal(cr_mender_count(db->mender), 0);
}

/* Its record was read before the repair, so it must not be the copy. */
static void compaction_skips_an_entry_that_it_has_repaired(void **state)
{
    static struct file file;
    struct cr_tree_match match = {0};
    struct cr_batch_record record;
    (void)state;
    const uint64_t place = choose_place(false, &file);
    uint8_t *bytes = file.bytes + cr_place_offset(place);
    bytes[CR_BATCH_RECORD_HEADER_BYTES + CR_HASH_BYTES] ^= 4;
    write_at(&file, cr_place_offset(place), bytes, cr_place_bytes(place));
    assert_int_equal(cr_batch_record_read(bytes, cr_place_bytes(place), &record),
                     cr_place_bytes(place));
    begin();
    assert_int_equal(cr_state_match(db, (const void *)record.key, 1, &match, false), CR_OK);
    assert_int_equal(cr_state_check_records(db, &record, &match, 1), CR_OK);
    assert_int_equal(match.place, 0);
    cr_state_db_cancel(db);
    read_all(0);
}

static int open_at_peer(void *disk, int folder, const char *name, int flags)
{
    return test_files->open(disk, folder, path_in("peer", name).text, flags);
}

static enum cr_err check_save(struct cr_state_patches *patches)
{
    struct cr_saved_state *saved;
    struct cr_checked_save checked;
    const struct cr_save_name name =
        cr_save_name(db->snapshots.items[0].head.index, CR_STATE_SNAPSHOT);
    assert_int_equal(
        cr_saved_state_open(test_files, db->folder, name.text, &db->genesis_id, &saved), CR_OK);
    cr_saved_state_use_patches(saved, patches);
    const enum cr_err err = cr_saved_state_check(saved, &(struct cr_saved_basis){0}, &checked);
    cr_saved_state_close(saved);
    return err;
}

static void a_stopped_node_takes_no_page_with_the_places_of_another(void **state)
{
    static struct file file;
    struct cr_files backup = *test_files;
    struct cr_state_patches patches = {.backup = &backup};
    uint64_t place;
    (void)state;
    backup.open = open_at_peer;
    flip_bit(&file, choose_place(false, &file));
    assert_int_equal(check_save(NULL), CR_ERR_CORRUPT);
    assert_int_equal(check_save(&patches), CR_OK);
    assert_true(cr_state_patches_write(&patches, test_files, "state"));
    assert_int_equal(check_save(NULL), CR_OK);
    destroy_page(&file, &place);
    assert_int_equal(check_save(&patches), CR_ERR_CORRUPT);
    assert_int_equal(patches.count, 1);
    cr_state_patches_free(&patches);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        MEND_TEST(one_wrong_bit_needs_no_peer),
        MEND_TEST(a_peer_supplies_a_lost_sector),
        MEND_TEST(a_page_is_made_from_its_entries_without_a_peer),
        MEND_TEST(a_peer_that_has_moved_on_answers_from_its_snapshot),
        MEND_TEST(without_a_true_copy_the_state_is_condemned),
        MEND_TEST(compaction_skips_an_entry_that_it_has_repaired),
        MEND_TEST(a_stopped_node_takes_no_page_with_the_places_of_another),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
