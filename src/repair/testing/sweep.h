/* SPDX-License-Identifier: Apache-2.0 */
/* sweep.h: runs a task on a disk in memory. Each of its disk calls fails in turn, also those that
 * only read, and the power is cut after each change. Whatever happens:
 *
 *   - every file that the task is not meant to delete is still somewhere on the disk;
 *   - a run that reports nothing has the result of the undisturbed run;
 *   - a repetition has that result, too. */
#ifndef CR_REPAIR_TESTING_SWEEP_H
#define CR_REPAIR_TESTING_SWEEP_H

#include "store/testing/disk.h"

#include <fnmatch.h>

#include "base/testing/sample.h"
#include "repair/job.h"
#include "store/keys/guard_internal.h"

/* ---- a disk whose reads fail, too ---- */

static inline bool fails(void)
{
    if (++fault->calls != fault->fail_at) return false;
    errno = fault->error;
    return true;
}

static inline int open_or_fail(void *disk, int folder, const char *name, int flags)
{
    return fails() ? -1 : test_files->open(disk, folder, name, flags);
}

static inline int lock_or_fail(void *disk, int file)
{
    return fails() ? -1 : test_files->lock(disk, file);
}

static inline int64_t size_or_fail(void *disk, int file)
{
    return fails() ? -1 : test_files->size(disk, file);
}

static inline ssize_t read_or_fail(void *disk, int file, void *bytes, size_t count, uint64_t at)
{
    return fails() ? -1 : test_files->read(disk, file, bytes, count, at);
}

static inline int status_or_fail(void *disk, const char *path, struct stat *out, int flags)
{
    return fails() ? -1 : test_files->status(disk, path, out, flags);
}

static inline int list_or_fail(void *disk, int folder, cr_files_each *each, void *argument)
{
    return fails() ? -1 : test_files->list(disk, folder, each, argument);
}

/* ---- files ---- */

static inline void make_parents(const char *name)
{
    struct cr_store_failure failure;
    for (const char *slash = strchr(name + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        const struct cr_repair_path folder = cr_repair_path("%.*s", (int)(slash - name), name);
        assert_int_equal(cr_files_make_folder(test_files, folder.text, &failure), CR_OK);
    }
}

static inline void put(const char *path, const char *text)
{
    make_parents(path);
    assert_true(cr_repair_save(test_files, path, text, strlen(text), true));
}

static inline void put_link(const char *path, const char *original)
{
    make_parents(path);
    assert_int_equal(test_files->link(test_files->context, original, path), 0);
    assert_true(cr_files_sync_parent(test_files, path));
}

static inline void drop(const char *path)
{
    assert_true(cr_files_remove(test_files, CR_NO_FOLDER, path) &&
                cr_files_sync_parent(test_files, path));
}

static inline bool has(const char *path)
{
    return file_bytes(path) >= 0;
}

/* Valid until the next call. */
static inline const char *text_of(const char *path)
{
    static struct test_file file;
    file_load(path, &file);
    file.bytes[file.count] = 0;
    return file.is_there ? (const char *)file.bytes : "no file";
}

#define ASSERT_TEXT(path, text) assert_string_equal(text_of(path), text)

/* ---- made-up keys: "secret X", or JSON that ends with the same X, has the public key X ---- */

static inline struct cr_public_key key_named(char name)
{
    return (struct cr_public_key){.alg = CR_ALG_MLDSA65, .bytes = {(uint8_t)name}};
}

static inline struct cr_hash account_named(char name)
{
    const struct cr_public_key key = key_named(name);
    return cr_public_key_account(&key);
}

static inline enum cr_err check_secret(void *context, const char *path)
{
    (void)context;
    if (fails()) return CR_ERR_IO;
    if (!has(path)) return CR_ERR_NOT_FOUND;
    return strncmp(text_of(path), "secret ", 7) == 0 ? CR_OK : CR_ERR_MALFORMED;
}

static inline bool read_public_key(void *context, const char *path, struct cr_public_key *out)
{
    const char *text = text_of(path);
    (void)context;
    if (fails() || (text[0] != 's' && text[0] != '{')) return false;
    *out = key_named(strrchr(text, text[0] == 's' ? ' ' : '/')[1]);
    return true;
}

static inline void put_reference(const char *path, char name)
{
    put(path, cr_repair_path("{\"consensus_key\":\"%0*d\",\"signer\":\"/%c\"}",
                             2 * CR_MLDSA65_KEY_BYTES, 0, name)
                  .text);
}

static inline struct cr_guard *open_guard(const char *path, char name, struct cr_guard_record *out)
{
    const struct cr_hash owner = account_named(name);
    struct cr_store_failure failure;
    struct cr_guard *guard;
    bool found;
    assert_int_equal(cr_guard_open_with(path, &owner, test_files, &guard, out, &found, &failure),
                     CR_OK);
    return guard;
}

/* The key has signed round 7, when its log had one record. */
static inline void put_guard(const char *path, char name)
{
    struct cr_store_failure failure;
    const struct cr_guard_record record = {.epoch = 1, .round = 7, .log_sequence = 1};
    make_parents(path);
    struct cr_guard *guard = open_guard(path, name, &(struct cr_guard_record){0});
    assert_int_equal(cr_guard_write(guard, &record, &failure), CR_OK);
    cr_guard_close(guard);
}

/* ---- one run ---- */

static struct cr_config config;
static struct cr_repair_job job;
static uint32_t warnings; /* of the last run */

static inline void count_warning(const char *text)
{
    (void)text;
    warnings++;
}

static inline int begin_with_home(void **state)
{
    config = (struct cr_config){.home = "home", .data = "data", .keys = "keys"};
    return begin_with_disk(state);
}

static inline enum cr_err run(void (*task)(void))
{
    static struct cr_files files;
    files = *test_files;
    files.open = open_or_fail;
    files.lock = lock_or_fail;
    files.size = size_or_fail;
    files.read = read_or_fail;
    files.status = status_or_fail;
    files.list = list_or_fail;
    job = (struct cr_repair_job){.io = &files,
                                 .config = &config,
                                 .report = count_warning,
                                 .check_secret = check_secret,
                                 .read_public_key = read_public_key};
    warnings = 0;
    task();
    return job.failure.err;
}

/* ---- all files of the disk ---- */

struct inventory {
    uint32_t count;
    struct entry {
        char path[128];
        struct cr_hash contents;
    } entries[64];
    const char *folder; /* while it is taken */
};

static inline bool matches(const char *pattern, const char *path)
{
    return pattern != NULL && fnmatch(pattern, path, FNM_EXTMATCH) == 0;
}

static inline bool add_entry(void *argument, const char *name)
{
    static struct test_file file;
    struct inventory *all = argument;
    const char *outer = all->folder;
    const struct cr_repair_path path = cr_repair_path("%s%s", outer, name);
    const int fd = cr_files_open(test_files, CR_NO_FOLDER, path.text, O_RDONLY | O_DIRECTORY);
    if (fd >= 0) {
        const struct cr_repair_path inner = cr_repair_path("%s/", path.text);
        all->folder = strcmp(name, ".") == 0 ? "" : inner.text;
        assert_true(cr_files_list(test_files, fd, add_entry, all));
        all->folder = outer;
        cr_files_close(test_files, fd);
    } else if (strcmp(name, "lock") != 0) {
        assert_true(all->count < CR_COUNT_OF(all->entries));
        struct entry *entry = &all->entries[all->count++];
        (void)snprintf(entry->path, sizeof entry->path, "%.127s", path.text);
        file_load(path.text, &file);
        /* A guard counts its writes, so only its size is compared. */
        entry->contents = strstr(name, "guard") != NULL ? cr_hash_of(&file.count, sizeof file.count)
                                                        : cr_hash_of(file.bytes, file.count);
    }
    return true;
}

static inline struct inventory take_inventory(void)
{
    struct inventory all = {.folder = ""};
    (void)add_entry(&all, ".");
    return all;
}

/* The first file of `wanted` that is not in `found`, except those that match; NULL: none. */
static inline const char *find_missing(const struct inventory *wanted,
                                       const struct inventory *found, const char *except,
                                       bool may_move)
{
    for (const struct entry *a = wanted->entries; a < wanted->entries + wanted->count; a++) {
        bool is_found = false;
        for (const struct entry *b = found->entries; b < found->entries + found->count; b++)
            is_found |= cr_hash_equal(&a->contents, &b->contents) &&
                        (may_move || strcmp(a->path, b->path) == 0);
        if (!is_found && !matches(except, a->path)) return a->path;
    }
    return NULL;
}

/* ---- the sweep ---- */

struct sweep {
    void (*task)(void);
    enum cr_err result;        /* of the undisturbed run; a refusal must change nothing */
    const char *deletes;       /* pattern of the files that it is meant to delete, or NULL */
    bool takes_eio_for_damage; /* so EIO may lead to another plan, but to no loss */
    bool is_optional;          /* if disturbed, it may silently leave work for the next run */
    void (*check)(void); /* more rules, on a copy of each disk that a disturbance leaves; or NULL */
};

static struct {
    struct inventory before, after;
    char disturbance[64];
    struct cr_memory_disk *moments[512]; /* after each change of the undisturbed run */
    uint32_t moments_count;
} swept;

static inline void check_equal(const struct inventory *wanted, const char *except)
{
    const struct inventory found = take_inventory();
    const char *path = find_missing(wanted, &found, except, false);
    if (path == NULL) path = find_missing(&found, wanted, except, false);
    if (path != NULL) fail_msg("%s: %s is not as it should be", swept.disturbance, path);
}

static inline void check_files_in_use(const struct inventory *wanted)
{
    check_equal(wanted, "@(*set-aside-*|*.forgotten-*|*.creto-copy)");
}

static inline void check_nothing_lost(const struct sweep *sweep)
{
    const struct inventory found = take_inventory();
    const char *path = find_missing(&swept.before, &found, sweep->deletes, true);
    if (path != NULL) fail_msg("%s: %s is lost", swept.disturbance, path);
}

/* A repetition of a task that was complete may not find its subject any more. */
static inline void check_repetition(const struct sweep *sweep)
{
    check_nothing_lost(sweep);
    if (sweep->check != NULL) {
        struct cr_memory_disk *original = begin_copy();
        sweep->check();
        end_copy(original);
    }
    const enum cr_err err = run(sweep->task);
    if (err != sweep->result && err != CR_ERR_NOT_FOUND)
        fail_msg("%s: the repetition says \"%s\"", swept.disturbance, job.failure.text);
    check_nothing_lost(sweep);
    check_files_in_use(&swept.after);
}

/* On copies of the disk, each with other luck. */
static inline void cut_power(const struct sweep *sweep, uint64_t seed, uint32_t count,
                             void (*check)(const struct sweep *))
{
    if (test_is_exhaustive()) count *= 8;
    for (uint32_t i = 0; i < count; i++) {
        struct cr_prng prng = cr_prng_stream(seed, 0, i);
        struct cr_memory_disk *original = begin_copy();
        cr_memory_disk_crash(test_disk, &prng);
        check(sweep);
        end_copy(original);
    }
}

static inline void check_durable(const struct sweep *sweep)
{
    if (!sweep->is_optional) check_equal(&swept.after, NULL);
}

static inline void keep_moment(void)
{
    assert_true(swept.moments_count < CR_COUNT_OF(swept.moments));
    swept.moments[swept.moments_count++] = cr_memory_disk_copy(test_disk);
}

static inline void fail_call(const struct sweep *sweep, uint64_t call, int error,
                             uint32_t usual_warnings)
{
    struct cr_memory_disk *original = begin_copy();
    (void)snprintf(swept.disturbance, sizeof swept.disturbance, "errno %d in call %d", error,
                   (int)call);
    fault->fail_at = call;
    fault->error = error;
    const enum cr_err err = run(sweep->task);
    assert_true(fault->calls >= call);
    if (error == EIO && sweep->takes_eio_for_damage) {
        check_nothing_lost(sweep);
    } else {
        if (err == CR_OK && warnings <= usual_warnings && !sweep->is_optional) {
            if (sweep->result != CR_OK) fail_msg("%s: it is not refused", swept.disturbance);
            check_equal(&swept.after, "*/record.json"); /* it has the time */
        }
        /* One kind of failure is followed by a power cut, and the other by none. */
        if (error == EIO)
            cut_power(sweep, call, 1, check_repetition);
        else
            check_repetition(sweep);
    }
    end_copy(original);
}

/* The address sanitizer is slow, so it gets a sample of what other builds do. */
static inline uint32_t stride(void)
{
#ifdef __has_feature
#if __has_feature(address_sanitizer)
    if (!test_is_exhaustive()) return 4;
#endif
#endif
    return 1;
}

/* Afterwards the disk, `job` and `warnings` are those of an undisturbed run. */
static inline void run_sweep(const struct sweep *sweep)
{
    struct cr_memory_disk *original = begin_copy();
    (void)snprintf(swept.disturbance, sizeof swept.disturbance, "undisturbed");
    swept.before = take_inventory();
    swept.moments_count = 0;
    fault->after = keep_moment;
    if (run(sweep->task) != sweep->result) fail_msg("the task says \"%s\"", job.failure.text);
    const uint64_t calls = fault->calls;
    const uint32_t usual_warnings = warnings;
    swept.after = take_inventory();
    if (sweep->result != CR_OK) check_equal(&swept.before, NULL);
    check_nothing_lost(sweep);
    cut_power(sweep, 0, 8, check_durable);
    end_copy(original);
    for (uint32_t i = 0; i < swept.moments_count; i++) {
        (void)snprintf(swept.disturbance, sizeof swept.disturbance, "power cut after change %u", i);
        use_disk(swept.moments[i]);
        cut_power(sweep, i, 4 / stride(), check_repetition);
        end_copy(original);
    }
    for (uint64_t call = 1; call <= calls; call += stride()) {
        fail_call(sweep, call, ESTALE, usual_warnings);
        fail_call(sweep, call, EIO, usual_warnings);
    }
    assert_int_equal(run(sweep->task), sweep->result);
}

#define SWEEP(...) run_sweep(&(struct sweep){.task = __VA_ARGS__})

/* `begin` is the set-up of the test program. */
#define REPAIR_TEST(name) cmocka_unit_test_setup_teardown(name, begin, end_with_disk)

#endif
