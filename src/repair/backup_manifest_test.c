/* SPDX-License-Identifier: Apache-2.0 */
/* The manifests of a folder. Backup N ends with commit N, and has one chunk of its own. */
#include "repair/testing/sweep.h"

#include "repair/backup_manifest.h"

static struct cr_backup_job folder_job(void)
{
    return (struct cr_backup_job){.io = job.io, .folder = "backup", .report = count_warning};
}

static struct cr_repair_path chunk_of(uint64_t commit)
{
    return cr_repair_path("backup/chunks/%02x%062d", (unsigned)commit, 0);
}

static void save(uint64_t until, uint8_t commit)
{
    struct cr_backup_job folder = folder_job();
    struct cr_backup backup = {0};
    struct cr_backup_file *file = cr_backup_add(&backup, "log/00000000.seg", 1);
    file->commit = commit;
    file->chunks[0] = (struct cr_hash){{commit}};
    if (cr_backup_manifest_save(&folder, until, &backup) != CR_OK) job.failure = folder.failure;
    cr_backup_free(&backup);
}

static void save_first_two(void)
{
    save(1, 1);
    save(0, 2);
}

static int begin(void **state)
{
    (void)begin_with_home(state);
    put(chunk_of(1).text, "one");
    put(chunk_of(2).text, "two");
    return run(save_first_two);
}

static void clean(void)
{
    struct cr_backup_job folder = folder_job();
    const uint64_t former = cr_backup_manifest_clean(&folder);
    assert_true(former > 0 || !has("backup/manifest-1.json"));
}

/* As `backup new` does, it also cleans after a failure. */
static void save_third(void)
{
    if (!has(chunk_of(3).text)) cr_repair_write(&job, chunk_of(3).text, "three", 5, true);
    save(0, 3);
    clean();
}

static void forget(void)
{
    struct cr_backup_job folder = folder_job();
    if (cr_backup_manifest_remove(&folder, 1) != CR_OK) job.failure = folder.failure;
}

/* The folder has a backup, so no failure may say that it has none, or that all is damaged. */
static void load(void)
{
    struct cr_backup_job folder = folder_job();
    struct cr_backup backup = {0};
    bool is_damaged;
    const enum cr_err err = cr_backup_manifest_load(&folder, 0, &backup, &is_damaged);
    assert_true(err != CR_ERR_NOT_FOUND && (err != CR_ERR_CHECKSUM || fault->error == EIO));
    assert_true(err != CR_OK || has(chunk_of(cr_backup_commit(&backup)).text));
    job.failure = folder.failure;
    cr_backup_free(&backup);
}

/* Each of the two copies is enough. */
static void check_restorable(void)
{
    assert_int_equal(run(load), CR_OK);
    drop("backup/manifest.json");
    assert_int_equal(run(load), CR_OK);
}

static void a_folder_always_has_a_complete_backup(void **state)
{
    (void)state;
    put(chunk_of(3).text, "three");
    put("backup/chunks/notes", "of the operator");
    SWEEP(save_third, .deletes = "backup/@(manifest.*|chunks/0[23]*)", .is_optional = true,
          .check = check_restorable);
    assert_true(!has(chunk_of(2).text) && has(chunk_of(3).text));
}

/* The changed manifest is still JSON, and names another commit. */
static void the_copy_stands_in_for_a_damaged_manifest(void **state)
{
    (void)state;
    static const char member[] = "   \"commit\": ";
    const char *text = text_of("backup/manifest.json");
    file_write("backup/manifest.json", (size_t)(strstr(text, member) - text) + strlen(member), "6",
               1);
    SWEEP(load);
    assert_int_equal(warnings, 1);
}

static void a_damaged_copy_of_a_former_manifest_is_written_again(void **state)
{
    (void)state;
    put("backup/manifest-1.json", "damaged");
    SWEEP(clean, .deletes = "backup/manifest-1.json", .is_optional = true);
    assert_int_equal(file_bytes("backup/manifest-1.json"),
                     file_bytes("backup/manifest-1.copy.json"));
}

/* Its chunk goes only after that backup was forgotten. Without any manifest all chunks stay. */
static void an_unreadable_manifest_keeps_its_chunks(void **state)
{
    (void)state;
    put("backup/manifest-1.json", "damaged");
    put("backup/manifest-1.copy.json", "damaged");
    SWEEP(clean);
    SWEEP(forget, .deletes = "backup/manifest-1.*");
    assert_int_equal(run(clean), CR_OK);
    assert_false(has(chunk_of(1).text));
    drop("backup/manifest.json");
    drop("backup/manifest.copy.json");
    assert_true(cr_files_sync_parent(test_files, chunk_of(1).text));
    SWEEP(clean);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        REPAIR_TEST(a_folder_always_has_a_complete_backup),
        REPAIR_TEST(the_copy_stands_in_for_a_damaged_manifest),
        REPAIR_TEST(a_damaged_copy_of_a_former_manifest_is_written_again),
        REPAIR_TEST(an_unreadable_manifest_keeps_its_chunks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
