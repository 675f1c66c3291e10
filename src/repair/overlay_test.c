/* SPDX-License-Identifier: Apache-2.0 */
/* An overlay with four pages of memory shows the file "source" of a disk as "top/file". */
#include "base/testing/unit.h"

#include "repair/job.h"
#include "repair/overlay.h"
#include "store/testing/memory_disk.h"

enum { MEMORY_BYTES = 4 * 4096, SOURCE_BYTES = 50000 };

static struct cr_memory_disk *disk;
static struct cr_overlay *overlay;
static const struct cr_files *below, *io;
static uint8_t source[SOURCE_BYTES];

static void expect_file(const struct cr_files *files, const char *path, const uint8_t *bytes,
                        size_t count)
{
    static uint8_t found[2 * SOURCE_BYTES];
    const int fd = cr_files_open(files, CR_NO_FOLDER, path, O_RDONLY);
    assert_true(fd >= 0);
    assert_int_equal(cr_files_read(files, fd, found, sizeof found, 0), count);
    assert_true(memcmp(found, bytes, count) == 0);
    cr_files_close(files, fd);
}

static void begin(void)
{
    for (size_t i = 0; i < sizeof source; i++)
        source[i] = (uint8_t)(1 + i % 251);
    disk = cr_memory_disk_new();
    below = cr_memory_disk_files(disk);
    assert_true(cr_repair_save(below, "source", source, sizeof source, true));
    overlay = cr_overlay_new(MEMORY_BYTES, below, "scratch");
    io = cr_overlay_files(overlay);
    assert_int_equal(io->make_folder(io->context, "top"), 0);
    assert_true(cr_overlay_show(overlay, "top/file", below, "source"));
}

static void end(void)
{
    expect_file(below, "source", source, sizeof source);
    assert_false(cr_files_has(below, CR_NO_FOLDER, "scratch"));
    cr_overlay_free(overlay);
    cr_memory_disk_free(disk);
}

static void writes_and_cuts_match_an_array(void **state)
{
    (void)state;
    static uint8_t model[2 * SOURCE_BYTES];
    size_t size = sizeof source;
    begin();
    memcpy(model, source, size);
    const int fd = cr_files_open(io, CR_NO_FOLDER, "top/file", O_RDWR);
    for (size_t step = 1; step < 300; step++) {
        const size_t at = step * step * 7919 % SOURCE_BYTES, count = step * 4099 % 15000;
        if (step % 5 == 0) {
            assert_int_equal(io->resize(io->context, fd, at), 0);
            memset(model + at, 0, sizeof model - at);
            size = at;
        } else {
            assert_true(cr_files_write(io, fd, source + step, count, at));
            memcpy(model + at, source + step, count);
            size = cr_max(size, at + count);
        }
        expect_file(io, "top/file", model, size);
    }
    end();
}

static void only_living_pages_beyond_the_memory_need_space(void **state)
{
    (void)state;
    begin();
    cr_memory_disk_faults(disk)->bytes_max = cr_memory_disk_bytes(disk);
    for (int i = 0; i < 10; i++)
        assert_true(cr_repair_save(io, "top/new", source + i, MEMORY_BYTES / 2, true));
    assert_false(cr_repair_save(io, "top/new", source, MEMORY_BYTES, true));
    cr_memory_disk_faults(disk)->bytes_max = 0;
    assert_true(cr_repair_save(io, "top/new", source, sizeof source, true));
    expect_file(io, "top/new", source, sizeof source);
    end();
}

static void a_link_outlives_an_emptied_folder(void **state)
{
    (void)state;
    struct cr_store_failure failure;
    begin();
    assert_int_equal(io->make_folder(io->context, "top/aside"), 0);
    assert_int_equal(io->link(io->context, "top/file", "top/aside/file"), 0);
    assert_int_equal(cr_files_empty_folder(io, CR_NO_FOLDER, "top/", NULL, &failure), CR_OK);
    assert_false(cr_files_has(io, CR_NO_FOLDER, "top/file"));
    expect_file(io, "top/aside/file", source, sizeof source);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(writes_and_cuts_match_an_array),
        cmocka_unit_test(only_living_pages_beyond_the_memory_need_space),
        cmocka_unit_test(a_link_outlives_an_emptied_folder),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
