/* SPDX-License-Identifier: Apache-2.0 */
/* The files with the entries of the state: their bytes, and which executions a start finds. */
#include "store/state/batch_files.h"
#include "store/testing/disk.h"

enum { FILE_BYTES = 4096, VALUE_BYTES = 300 };

static const struct cr_hash genesis_id = {{1, 2, 3}};
static struct cr_store_failure failure;

static enum cr_err try_open(const struct cr_hash *id, struct cr_batch_files **out)
{
    static const char path[] = "state";
    int folder;
    cr_memory_disk_kill(test_disk); /* the folder of the last opening is still open */
    assert_int_equal(cr_files_open_folder(test_files, path, &folder, &failure), CR_OK);
    return cr_batch_files_open(test_files, folder, path, id, FILE_BYTES, out, &failure);
}

/* ---- executions of entries whose values repeat one byte ---- */

static uint8_t found[64]; /* the values of a replay */
static uint32_t found_count;

static bool note_value(void *context, uint64_t place, const struct cr_batch_record *record)
{
    (void)context;
    (void)place;
    found[found_count++] = record->value[0];
    return true;
}

static struct cr_batch_files *open_files(const struct cr_batch_point *point)
{
    struct cr_batch_files *files;
    found_count = 0;
    assert_int_equal(try_open(&genesis_id, &files), CR_OK);
    assert_int_equal(cr_batch_files_replay(files, point, UINT64_MAX, note_value, NULL, &failure),
                     CR_OK);
    return files;
}

static void add(struct cr_batch_files *files, uint8_t byte, uint32_t bytes)
{
    static uint8_t value[FILE_BYTES];
    const struct cr_hash key = {{byte}};
    memset(value, byte, bytes);
    const struct cr_batch_record record = {.kind = CR_BATCH_ENTRY,
                                           .key = key.bytes,
                                           .key_bytes = sizeof key.bytes,
                                           .value = value,
                                           .value_bytes = bytes};
    assert_true(cr_batch_files_add(files, &record) != 0);
}

static void write_one(struct cr_batch_files *files, uint8_t byte)
{
    add(files, byte, VALUE_BYTES);
    assert_int_equal(cr_batch_files_write(files, byte, &failure), CR_OK);
}

static void expect_found(const char *values)
{
    assert_int_equal(found_count, strlen(values));
    assert_memory_equal(found, values, found_count);
}

static void flip(const char *name, size_t at)
{
    static struct test_file file;
    file_load(name, &file);
    assert_true(file.is_there && at < file.count);
    file.bytes[at] ^= 1;
    file_save(name, &file);
}

/* ---- tests ---- */

/* The example of docs/spec/state.md: the first file after one execution with one entry. */
static void example_of_the_docs(void **state)
{
    (void)state;
    static const char expected[] =
        "435245544f5354410100000001000000"
        "0102030000000000000000000000000000000000000000000000000000000000"
        "f5e8317de6a3621245de74c8a9de56f8"
        "ccec409b3c75e0c1b1cd27e9ecf6ab03"
        "78000000010000000700000000000000"
        "010020002e000000"
        "11b1bf2bb0da658c940c0e7aacb91a2672b0814c45ff6761d1cd049f41e60fca"
        "02010000000000000000000000000000000000000000000000000000000000000000010000000000"
        "0000010061310000";
    static struct test_file file;
    static char text[2 * 512 + 1];
    static const uint8_t entry[46] = {2, 1, [34] = 1, [42] = 1, [44] = 'a', [45] = '1'};
    const struct cr_hash name = {{0x11, 0xb1, 0xbf, 0x2b, 0xb0, 0xda, 0x65, 0x8c, 0x94, 0x0c, 0x0e,
                                  0x7a, 0xac, 0xb9, 0x1a, 0x26, 0x72, 0xb0, 0x81, 0x4c, 0x45, 0xff,
                                  0x67, 0x61, 0xd1, 0xcd, 0x04, 0x9f, 0x41, 0xe6, 0x0f, 0xca}};
    const struct cr_batch_record record = {.kind = CR_BATCH_ENTRY,
                                           .key = name.bytes,
                                           .key_bytes = sizeof name.bytes,
                                           .value = entry,
                                           .value_bytes = sizeof entry};
    struct cr_batch_files *files = open_files(NULL);
    assert_int_equal(cr_batch_files_add(files, &record), cr_place(1, 96, 88));
    assert_int_equal(cr_batch_files_write(files, 7, &failure), CR_OK);
    cr_batch_files_close(files);
    static const char path[] = "state/00000001.dat";
    file_load(path, &file);
    const size_t used = strlen(expected) / 2;
    cr_hex_encode(file.bytes, used, text);
    assert_string_equal(text, expected);
    assert_int_equal(file.count, 3 * FILE_BYTES / 64); /* whole blocks */
    assert_true(cr_is_zero(file.bytes + used, file.count - used));
}

/* Set up: three executions of equal size, of which the second is damaged. Must hold: only the first
 * one is replayed, and the third does not come back when a new one has taken the place of the
 * second. */
static void old_bytes_continue_nothing(void **state)
{
    (void)state;
    struct cr_batch_files *files = open_files(NULL);
    write_one(files, 'a');
    const struct cr_batch_point second = cr_batch_files_point(files);
    write_one(files, 'b');
    write_one(files, 'c');
    cr_batch_files_close(files);
    flip("state/00000001.dat", second.offset + 100);
    files = open_files(NULL);
    expect_found("a");
    write_one(files, 'd');
    cr_batch_files_close(files);
    files = open_files(NULL);
    expect_found("ad");
    cr_batch_files_close(files);
    files = open_files(&second); /* as after a save */
    expect_found("d");
    cr_batch_files_close(files);
}

/* Set up: an execution that spans two files. Must hold: none of it is replayed if its end is
 * missing. */
static void half_an_execution_does_not_count(void **state)
{
    (void)state;
    struct cr_batch_files *files = open_files(NULL);
    write_one(files, 'a');
    for (const char *value = "bcd"; *value != '\0'; value++)
        add(files, (uint8_t)*value, 1500);
    assert_int_equal(cr_batch_files_write(files, 2, &failure), CR_OK);
    write_one(files, 'e');
    cr_batch_files_close(files);
    files = open_files(NULL);
    expect_found("abcde");
    cr_batch_files_close(files);
    flip("state/00000002.dat", 200);
    files = open_files(NULL);
    expect_found("a");
    assert_int_equal(cr_batch_files_point(files).file, 1);
    write_one(files, 'f');
    cr_batch_files_close(files);
    files = open_files(NULL);
    expect_found("af");
    cr_batch_files_close(files);
}

/* Files of another chain are refused, and damage is not taken for a later version. */
static void foreign_files_are_refused(void **state)
{
    (void)state;
    const struct cr_hash other = {{4}};
    struct cr_batch_files *files = open_files(NULL);
    write_one(files, 'a');
    cr_batch_files_close(files);
    assert_int_equal(try_open(&other, &files), CR_ERR_MISMATCH);
    flip("state/00000001.dat", 9); /* changes the version but not its checksum: damage */
    files = open_files(NULL);
    expect_found("a");
    cr_batch_files_close(files);
    flip("state/00000001.dat", 9);
    files = open_files(NULL);
    expect_found("a");
    cr_batch_files_close(files);
}

/* Goal: a record is read back by its place, and by a walk through its file. */
static void records_are_read_by_place(void **state)
{
    (void)state;
    static uint8_t buffer[CR_BATCH_RECORD_BYTES_MAX], walked[CR_BATCH_CURSOR_BYTES];
    uint64_t places[20], place;
    struct cr_batch_record record;
    struct cr_batch_files *files = open_files(NULL);
    for (uint32_t i = 0; i < CR_COUNT_OF(places); i++) {
        const struct cr_hash key = {{(uint8_t)i}};
        record = (struct cr_batch_record){.kind = CR_BATCH_ENTRY,
                                          .key = key.bytes,
                                          .key_bytes = sizeof key.bytes,
                                          .value = walked,
                                          .value_bytes = 37 * i};
        places[i] = cr_batch_files_add(files, &record);
        assert_true(cr_batch_files_is_added(files, places[i]));
        assert_int_equal(cr_batch_files_added(files, places[i]).key[0], i);
        if (i % 3 == 2) assert_int_equal(cr_batch_files_write(files, i, &failure), CR_OK);
    }
    assert_int_equal(cr_batch_files_write(files, 20, &failure), CR_OK);
    struct cr_batch_cursor cursor = {.files = files, .file = 1, .buffer = walked};
    for (uint32_t i = 0; i < CR_COUNT_OF(places); i++) {
        assert_int_equal(cr_batch_files_read(files, places[i], buffer, &record), CR_OK);
        assert_true(record.key[0] == i && record.value_bytes == 37 * i);
        while (cr_batch_cursor_next(&cursor, &place, &record) == CR_ERR_NOT_FOUND)
            cursor =
                (struct cr_batch_cursor){.files = files, .file = cursor.file + 1, .buffer = walked};
        assert_int_equal(place, places[i]);
        assert_true(record.key[0] == i && record.value_bytes == 37 * i);
    }
    assert_true(cr_place_file(places[19]) > 1);
    cr_batch_files_close(files);
}

static uint64_t forgotten;

static void note_forgotten(void *context, int file, uint64_t bytes)
{
    (void)context, (void)file;
    assert_true(bytes > forgotten); /* no call is in vain, and none drops the whole file */
    forgotten = bytes;
}

static void the_page_cache_keeps_little_behind_a_cursor(void **state)
{
    (void)state;
    enum { BLOCK_BYTES = 2 * CR_BATCH_CURSOR_BYTES, RECORDS = 4 * BLOCK_BYTES / 1000 };
    static uint8_t walked[CR_BATCH_CURSOR_BYTES];
    struct cr_files forgetting = *test_files;
    struct cr_batch_cursor cursor = {.file = 1, .buffer = walked};
    struct cr_batch_record record;
    uint64_t place;
    int folder;
    forgetting.forget = note_forgotten;
    assert_int_equal(cr_files_open_folder(test_files, "state", &folder, &failure), CR_OK);
    assert_int_equal(cr_batch_files_open(&forgetting, folder, "state", &genesis_id,
                                         64 * BLOCK_BYTES, &cursor.files, &failure),
                     CR_OK);
    for (uint32_t i = 0; i < RECORDS; i++)
        add(cursor.files, 1, 1000);
    assert_int_equal(cr_batch_files_write(cursor.files, 1, &failure), CR_OK);
    for (uint32_t i = 0; i < RECORDS; i++) {
        assert_int_equal(cr_batch_cursor_next(&cursor, &place, &record), CR_OK);
        assert_in_range(cr_place_offset(place), forgotten,
                        forgotten + BLOCK_BYTES + CR_BATCH_CURSOR_BYTES);
    }
    cr_batch_files_close(cursor.files);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DISK_TEST(example_of_the_docs),
        DISK_TEST(old_bytes_continue_nothing),
        DISK_TEST(half_an_execution_does_not_count),
        DISK_TEST(foreign_files_are_refused),
        DISK_TEST(records_are_read_by_place),
        DISK_TEST(the_page_cache_keeps_little_behind_a_cursor),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
