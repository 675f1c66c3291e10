/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: a backup has everything that a node needs to start and all commits of the one before it, or
 * that one stays. Damage on either side is found, and costs only what is damaged.
 * Method: a real log, state, certificates and pieces of made-up commits. */
#include "store/backup/backup_internal.h"

#include "store/epochs_internal.h"
#include "store/state/state_internal.h"
#include "store/testing/disk.h"
#include "wire/commit_record.h"

static const struct cr_hash genesis = {{1, 2, 3}};
static struct cr_store_failure failure;

static struct cr_log *open_log(const char *path)
{
    struct cr_log_options options = cr_log_options_default;
    struct cr_log *log;
    options.io = test_files;
    options.zero_first = false;
    assert_int_equal(cr_log_open_with(path, &genesis, 0, &options, &log, &failure), CR_OK);
    return log;
}

/* Backups go to any folder of an operator, so these are real files. Writes and syncs can fail. */
static struct cr_files files;
static struct cr_disk_faults faults;

static bool fails(void)
{
    if (++faults.calls != faults.fail_at) return false;
    errno = faults.error;
    return true;
}

static ssize_t write_or_fail(void *context, int fd, const void *bytes, size_t count, uint64_t at)
{
    if (fails()) return -1;
    const ssize_t written = cr_files_system.write(context, fd, bytes, count, at);
    if (faults.after != NULL) faults.after();
    return written;
}

static int only_fail(void *context, int fd)
{
    (void)context, (void)fd;
    return fails() ? -1 : 0;
}

/* ---- a running node ---- */

enum { COMMITS_MAX = 32 };

static struct {
    struct cr_log *log;
    struct cr_state_db *db;
    uint64_t commit, epoch, time_ms;
    bool has_wrong_root;
    struct cr_summaries chains[COMMITS_MAX];
    struct cr_history_item items[COMMITS_MAX];
    struct cr_log_position begins[COMMITS_MAX];
} node;

static struct cr_state_db *open_state(const char *name, uint64_t commit)
{
    const struct cr_state_options options = {
        .io = test_files, .file_bytes = 16 << 10, .rows_bytes = 1 << 20, .saved_bytes = 1 << 30};
    struct cr_state_db *db;
    struct cr_ledger_head head;
    bool rebuilt;
    assert_int_equal(cr_state_db_open_with(path_of(name).text, &genesis, &options, &db, &head,
                                           &rebuilt, &failure),
                     CR_OK);
    assert_false(rebuilt);
    assert_int_equal(head.index, commit);
    return db;
}

static void close_node(void)
{
    cr_state_db_close(node.db);
    if (node.log != NULL) cr_log_close(node.log);
    memset(&node, 0, sizeof node);
}

static void new_disk(void)
{
    close_node();
    remove_tree(path_of("data").text);
    assert_int_equal(mkdir(path_of("data").text, 0700), 0);
    assert_int_equal(mkdir(path_of("data/history").text, 0700), 0);
    node.log = open_log(path_of("data/log").text);
    node.db = open_state("data/state", 0);
    cr_summaries_begin(&node.chains[0], &(struct cr_ledger_head){.effects_digest = genesis});
}

static void append(enum cr_log_kind kind, const void *body, size_t count)
{
    struct cr_log_position at;
    assert_int_equal(cr_log_append(node.log, kind, body, count, NULL, 0, &at, &failure), CR_OK);
    assert_int_equal(cr_log_sync(node.log, &failure), CR_OK);
}

static void execute(uint64_t index, struct cr_hash digest)
{
    const struct cr_state *writer = cr_state_db_writer(node.db);
    struct cr_summaries *chain = &node.chains[index];
    assert_int_equal(cr_state_db_begin(node.db, &failure), CR_OK);
    for (int i = 0; i < 100; i++) {
        char text[32] = "";
        snprintf(text, sizeof text, "entry %d.%d;", (int)index, i);
        const struct cr_hash key = cr_hash_of(text, sizeof text);
        writer->put(writer->context, &key, (const uint8_t *)text, sizeof text);
    }
    node.items[index] = (struct cr_history_item){
        .commit = index,
        .digest = digest,
        .state_root = node.has_wrong_root ? genesis : writer->top(writer->context)};
    *chain = chain[-1];
    cr_summaries_add(chain, &node.items[index]);
    const struct cr_ledger_head head = {.index = index,
                                        .commit_digest = digest,
                                        .effects_digest = chain->effects,
                                        .state_root = chain->last.top,
                                        .previous_effects = chain->last.previous,
                                        .results = chain->last.results};
    cr_state_db_put_commit(node.db, &(struct cr_commit_row){.index = index, .digest = {"a row"}});
    assert_int_equal(cr_state_db_end(node.db, &head, &failure), CR_OK);
}

/* Each commit has one vertex and 100 new entries. */
static void commit_until(uint64_t last)
{
    while (node.commit < last) {
        const uint64_t index = ++node.commit;
        const struct cr_ref ref = {.round = 1};
        const struct cr_commit commit = {.index = index,
                                         .previous = node.items[index - 1].digest,
                                         .epoch = node.epoch + 1,
                                         .row = CR_ROW_CLASSIC,
                                         .timestamp_ms = node.time_ms,
                                         .leaders_count = 1,
                                         .leaders = &ref,
                                         .vertices_count = 1,
                                         .vertices = &ref};
        uint8_t bytes[512] = "";
        const struct cr_commit_record record = {.schedule = genesis.bytes,
                                                .scan = cr_log_end(node.log)};
        node.begins[index] = record.scan;
        snprintf((char *)bytes, sizeof bytes, "vertex %d;", (int)index);
        append(CR_LOG_VERTEX, bytes, 32);
        append(CR_LOG_COMMIT, bytes,
               cr_commit_record_encode(&record, &commit, bytes, sizeof bytes));
        execute(index, cr_commit_digest(&commit));
    }
}

static void save_at(uint64_t commit)
{
    commit_until(commit);
    assert_int_equal(cr_state_save(node.db, &failure), CR_OK);
}

static void end_segment_at(uint64_t commit)
{
    commit_until(commit);
    assert_int_equal(cr_log_begin_segment(node.log, &failure), CR_OK);
}

static void prune(uint64_t commit)
{
    const struct cr_log_floor floor = {.commit = commit, .position = node.begins[commit + 1]};
    assert_int_equal(cr_log_prune(node.log, &floor, &failure), CR_OK);
}

static void write_piece(const char *path, uint64_t first, uint64_t last)
{
    const struct cr_piece_folder folder = {test_files, open(path_of(path).text, O_RDONLY), path,
                                           genesis};
    struct cr_piece_writer *writer = cr_piece_create(&folder, "new", &node.chains[first - 1]);
    for (uint64_t i = first; i <= last; i++)
        cr_piece_add(writer, &node.items[i]);
    assert_int_equal(cr_piece_finish(writer, &failure), CR_OK);
    cr_piece_writer_free(writer);
    close(folder.fd);
}

#define PIECE(first, last) "/00000000000" #first "-00000000000" #last ".piece"

static struct cr_epochs *open_epochs(const char *name)
{
    struct cr_epochs *epochs;
    assert_int_equal(cr_epochs_open_with(test_files, path_of(name).text, path_of("vote").text,
                                         &epochs, &failure),
                     CR_OK);
    return epochs;
}

static void certify(uint64_t first, uint64_t last, size_t bytes)
{
    static const uint8_t certificate[CR_EPOCH_CERT_BYTES_MAX] = "certificate";
    struct cr_epochs *epochs = open_epochs("data/epochs");
    for (uint64_t epoch = first; epoch <= last; epoch++)
        assert_true(cr_epochs_put(epochs, epoch, certificate, bytes));
    cr_epochs_close(epochs);
}

/* ---- commands ---- */

static struct cr_backup backup; /* the manifest */
static struct cr_backup_job job;
static char reports[8192];

static void report(const char *text)
{
    const size_t used = strlen(reports);
    snprintf(reports + used, sizeof reports - used, "%s", text);
}

static struct cr_backup_job *job_for(const char *name)
{
    static struct test_path folder, data;
    folder = path_of("backup");
    data = path_of(name);
    job.folder = folder.text;
    job.data = data.text;
    reports[0] = 0;
    return &job;
}

static enum cr_err create(void)
{
    struct cr_backup out = {.genesis_id = backup.genesis_id};
    const enum cr_err err = cr_backup_create(job_for("data"), &backup, &out);
    cr_backup_free(err == CR_OK ? &backup : &out);
    if (err == CR_OK) backup = out;
    cr_backup_clean(job.folder, &backup);
    return err;
}

static enum cr_err verify(void)
{
    return cr_backup_verify(job_for("none"), &backup);
}

static enum cr_err restore(void)
{
    remove_tree(path_of("new").text);
    return cr_backup_restore(job_for("new"), &backup, NULL);
}

static void check_restored(void)
{
    struct cr_log *log = open_log(path_of("new/log").text);
    assert_int_equal(cr_log_durable(log), cr_log_durable(node.log));
    cr_log_close(log);
    cr_state_db_close(open_state("new/state", node.commit));
}

static void create_and_restore(void)
{
    assert_int_equal(create(), CR_OK);
    assert_int_equal(verify(), CR_OK);
    assert_int_equal(restore(), CR_OK);
    check_restored();
}

/* ---- files ---- */

static bool is_there(const char *name)
{
    return access(path_of(name).text, F_OK) == 0;
}

static void flip(const char *name, off_t at)
{
    uint8_t byte;
    const int fd = open(path_of(name).text, O_RDWR);
    assert_int_equal(pread(fd, &byte, 1, at), 1);
    byte ^= 1;
    assert_int_equal(pwrite(fd, &byte, 1, at), 1);
    close(fd);
}

static off_t find_text(const char *name, const char *text) /* -1: it is not there */
{
    static char bytes[64 << 10];
    const int fd = open(path_of(name).text, O_RDONLY);
    const ssize_t count = read(fd, bytes, sizeof bytes);
    assert_true(count > 0);
    close(fd);
    const char *found = memmem(bytes, (size_t)count, text, strlen(text));
    return found != NULL ? found - bytes : -1;
}

static void flip_text(const char *name, const char *text)
{
    flip(name, find_text(name, text));
}

struct name {
    char text[128];
};

static struct name chunk_of(const char *file)
{
    struct name name;
    snprintf(name.text, sizeof name.text, "backup/chunks/%s",
             cr_chunk_name(cr_backup_find(&backup, file)->chunks).text);
    return name;
}

/* Segment 0 has commits 1 and 2, segment 1 commit 3, which is saved and backed up. */
static int begin(void **state)
{
    (void)state;
    memset(&faults, 0, sizeof faults);
    files = cr_files_system;
    files.write = write_or_fail;
    files.sync = files.sync_folder = only_fail;
    test_files = &files;
    test_root_make();
    assert_int_equal(mkdir(path_of("backup").text, 0700), 0);
    job = (struct cr_backup_job){.io = &files, .report = report};
    backup = (struct cr_backup){.genesis_id = genesis};
    new_disk();
    end_segment_at(2);
    save_at(3);
    certify(2, 2, 100);
    write_piece("data/history", 1, 1);
    return create();
}

static int end(void **state)
{
    close_node();
    cr_backup_free(&backup);
    return test_teardown(state);
}

#define BACKUP_TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

/* ---- without damage ---- */

/* The next backup writes only the end of the log again, and deletes the chunk that it replaces. */
static void a_backup_is_restored_and_continued(void **state)
{
    (void)state;
    static const uint8_t large[3 << 20];
    assert_true(cr_save_link(node.db, 3, CR_STATE_SAVE, CR_STATE_SNAPSHOT));
    file_write(path_of("data/state/Copy of 00000001.dat").text, 0, "x", 1);
    append(CR_LOG_VERTEX, large, sizeof large);
    append(CR_LOG_VERTEX, large, sizeof large);
    save_at(4);
    const struct name replaced = chunk_of("log/00000001.seg");
    assert_int_equal(create(), CR_OK);
    assert_false(is_there(replaced.text));
    commit_until(5);
    assert_int_equal(create(), CR_OK);
    assert_in_range(job.new_bytes, 2 << 20, 3 << 20);
    create_and_restore();
    assert_true(is_there("new/state/0000000000000003.snapshot"));
    assert_true(is_there("new/history" PIECE(1, 1)));
    assert_false(is_there("new/state/Copy of 00000001.dat"));
    assert_int_equal(cr_backup_restore(&job, &backup, NULL), CR_ERR_EXISTS);
}

static void fill_disk_at(uint64_t call)
{
    faults = (struct cr_disk_faults){.fail_at = call, .error = ENOSPC};
}

/* Each write and sync of the second backup fails once. */
static void an_interrupted_backup_leaves_the_older_one(void **state)
{
    (void)state;
    uint64_t call = 0;
    save_at(4);
    write_piece("data/history", 2, 4);
    for (enum cr_err err = CR_ERR_NO_SPACE; err != CR_OK;) {
        assert_int_equal(err, CR_ERR_NO_SPACE);
        fill_disk_at(++call);
        err = create();
        fill_disk_at(0);
        assert_false(is_there("backup/chunks/.creto-new"));
        assert_false(is_there("backup/history/unchecked" PIECE(2, 4)));
        assert_int_equal(verify(), CR_OK);
        assert_int_equal(restore(), CR_OK);
        assert_int_equal(is_there("new/history" PIECE(2, 4)), err == CR_OK);
    }
    assert_true(call > 12);
}

/* After each failure there is no data, or a mark that keeps a node from starting with it. */
static void an_interrupted_restore_is_repeated(void **state)
{
    (void)state;
    uint64_t call = 1, marks = 0;
    for (fill_disk_at(call); restore() != CR_OK; fill_disk_at(++call)) {
        const bool is_marked = is_there("new/" CR_BACKUP_RESTORED);
        marks += is_marked;
        assert_true(is_marked || !is_there("new/log"));
        assert_true(is_marked || !is_there("new/history/restoring"));
        assert_false(is_there("new/restoring"));
        assert_int_equal(cr_backup_restore(&job, &backup, NULL), CR_OK);
        assert_false(is_there("new/" CR_BACKUP_RESTORED));
        assert_true(is_there("new/history" PIECE(1, 1)) && !is_there("new/history/restoring"));
        check_restored();
    }
    assert_int_equal(marks, 3);
}

static void save_again(void)
{
    faults.after = NULL;
    save_at(node.commit + 1);
}

static void a_state_that_is_saved_again_is_copied_again(void **state)
{
    (void)state;
    save_at(4);
    faults.after = save_again;
    create_and_restore();
    assert_non_null(cr_backup_find(&backup, "state/0000000000000005.tree"));
    assert_null(cr_backup_find(&backup, "state/0000000000000004.tree"));
}

static void merge_runs(void)
{
    faults.after = NULL;
    assert_int_equal(rename(path_of("data/state/history/00000002-00000002.run").text,
                            path_of("data/state/history/00000001-00000002.run").text),
                     0);
    remove_tree(path_of("data/state/history/00000001-00000001.run").text);
}

static void merged_runs_are_copied_again(void **state)
{
    (void)state;
    save_at(4);
    faults.after = merge_runs;
    assert_int_equal(create(), CR_OK);
    assert_non_null(cr_backup_find(&backup, "state/history/00000001-00000002.run"));
    assert_null(cr_backup_find(&backup, "state/history/00000001-00000001.run"));
}

static uint32_t writes_left;

static void prune_soon(void)
{
    if (writes_left-- > 0) return;
    faults.after = NULL;
    prune(node.commit - 1);
}

/* Two segments vanish after any write of the backup. It has the newest record all the same, and
 * never goes without the state. */
static void a_log_is_pruned_during_its_backup(void **state)
{
    (void)state;
    job.allows_gaps = true;
    for (uint32_t turn = 0; turn < 4; turn++) {
        end_segment_at(node.commit + 1);
        end_segment_at(node.commit);
        save_at(node.commit + 1);
        assert_int_equal(create(), CR_OK);
        for (uint32_t i = 0; i < backup.files_count; i++) { /* exactly these are written again */
            const struct cr_backup_file *file = &backup.files[i];
            if (cr_backup_file_is(file, ".tree") || cr_backup_file_is(file, ".seg"))
                remove_tree(path_of(chunk_of(file->name).text).text);
        }
        writes_left = turn;
        faults.after = prune_soon;
        assert_int_equal(create(), CR_OK);
        assert_null(faults.after);
        assert_int_equal(restore(), CR_OK);
        check_restored();
    }
    commit_until(node.commit + 2);
    prune(node.commit - 1); /* above the save: the node has lost its state, and fetches one */
    assert_int_equal(create(), CR_ERR_NOT_FOUND);
}

static void a_wrong_folder_is_refused(void **state)
{
    (void)state;
    backup.genesis_id.bytes[0]++;
    assert_int_equal(create(), CR_ERR_MISMATCH);
    assert_int_equal(job.new_bytes, 0);
    remove_tree(path_of("data/log").text);
    assert_int_equal(create(), CR_ERR_NOT_FOUND);
}

/* A manifest is untrusted input. */
static void names_never_lead_out_of_the_folder(void **state)
{
    (void)state;
    static const char *const bad[] = {"",        "/etc/passwd",    "../log/a",   "log/../a", "log/",
                                      "log/a/b", "state/history/", "keys/guard", "log/.a"};
    struct cr_backup list = {0};
    for (uint32_t i = 0; i < CR_COUNT_OF(bad); i++)
        assert_null(cr_backup_add(&list, bad[i], 1));
    assert_non_null(cr_backup_add(&list, "log/00000000.seg", 1));
    cr_backup_free(&list);
}

/* ---- damage at the node ---- */

/* One bit of an entry, a row and an index in turn; then a missing run. */
static void a_damaged_state_replaces_no_backup(void **state)
{
    (void)state;
    static const char *const places[][2] = {{"data/state/00000002.dat", "entry 3.99;"},
                                            {"data/state/0000000000000004.tree", "CRETOTRE"},
                                            {"data/state/history/00000002-00000002.run", "a row"}};
    save_at(4);
    for (uint32_t i = 0; i < CR_COUNT_OF(places); i++) {
        const off_t at = find_text(places[i][0], places[i][1]);
        flip(places[i][0], at);
        assert_int_equal(create(), CR_ERR_CORRUPT);
        assert_int_equal(verify(), CR_OK);
        flip(places[i][0], at);
    }
    create_and_restore();
    remove_tree(path_of(places[2][0]).text);
    assert_int_equal(create(), CR_ERR_CORRUPT);
}

static void a_missing_older_run_replaces_no_backup(void **state)
{
    (void)state;
    save_at(4);
    remove_tree(path_of("data/state/history/00000001-00000001.run").text);
    assert_int_equal(create(), CR_ERR_CORRUPT);
    assert_int_equal(verify(), CR_OK);
}

/* All checksums are right in this test and the next two. */
static void a_tree_must_have_the_root_of_its_head(void **state)
{
    (void)state;
    node.has_wrong_root = true;
    save_at(4);
    assert_int_equal(create(), CR_ERR_CORRUPT);
}

static void verify_follows_the_chain_of_commits(void **state)
{
    (void)state;
    node.items[3].digest.bytes[0] ^= 1;
    commit_until(4);
    assert_int_equal(create(), CR_OK);
    assert_int_equal(verify(), CR_ERR_CORRUPT);
    assert_non_null(strstr(reports, "log/00000001.seg"));
}

/* As in a backup of format 1, which copied the state unchecked. */
static void verify_finds_an_entry_that_was_copied_damaged(void **state)
{
    (void)state;
    static struct test_file file;
    const struct name chunk = chunk_of("state/00000001.dat");
    flip_text(chunk.text, "entry 1.5;");
    file_load(path_of(chunk.text).text, &file);
    cr_backup_find(&backup, "state/00000001.dat")->chunks[0] = cr_hash_of(file.bytes, file.count);
    file_save(path_of(chunk_of("state/00000001.dat").text).text, &file);
    assert_int_equal(verify(), CR_ERR_CORRUPT);
    assert_null(strstr(reports, "chunks"));
    job.repairs = true;
    create_and_restore();
}

/* First in the newest segment, then in one that is complete. */
static void a_damaged_record_is_taken_from_the_former_backup(void **state)
{
    (void)state;
    commit_until(4);
    flip_text("data/log/00000001.seg", "vertex 3;");
    flip("data/log/00000001.seg", 20);
    create_and_restore();
    end_segment_at(5);
    commit_until(6);
    create_and_restore();
    assert_true(find_text("new/log/00000001.seg", "vertex 3;") > 0);
}

/* It is refused only while a restored node would have to read it. */
static void a_lost_record_costs_no_other(void **state)
{
    (void)state;
    commit_until(5);
    flip_text("data/log/00000001.seg", "vertex 4;");
    assert_int_equal(create(), CR_ERR_CORRUPT);
    end_segment_at(5);
    commit_until(6);
    assert_int_equal(create(), CR_ERR_CORRUPT);
    save_at(7);
    assert_int_equal(create(), CR_OK);
    assert_non_null(strstr(reports, "00000001.seg has damaged records"));
    create_and_restore();
    assert_true(find_text("new/log/00000001.seg", "vertex 5;") > 0);
}

static void a_segment_that_ends_early_is_damaged(void **state)
{
    (void)state;
    end_segment_at(4);
    commit_until(5);
    assert_int_equal(truncate(path_of("data/log/00000001.seg").text, node.begins[4].offset), 0);
    assert_int_equal(create(), CR_ERR_CORRUPT);
}

/* Its records lie at other offsets, so the former backup cannot mend it. */
static void the_damaged_log_of_another_node_replaces_no_backup(void **state)
{
    (void)state;
    new_disk();
    append(CR_LOG_VERTEX, "late", 4);
    end_segment_at(3);
    save_at(4);
    flip_text("data/log/00000000.seg", "vertex 2;");
    assert_int_equal(create(), CR_ERR_EXISTS);
    write_piece("data/history", 2, 4);
    create_and_restore();
}

/* They fill more than a chunk. */
static void certificates_are_only_added(void **state)
{
    (void)state;
    flip_text("data/epochs", "certificate");
    certify(3, 14, CR_EPOCH_CERT_BYTES_MAX);
    create_and_restore();
    struct cr_epochs *epochs = open_epochs("new/epochs");
    for (uint64_t epoch = 2; epoch <= 14; epoch++)
        assert_true(cr_epochs_has(epochs, epoch));
    cr_epochs_close(epochs);
    assert_int_equal(create(), CR_OK);
    assert_int_equal(job.new_bytes, 0);
}

static void a_damaged_piece_is_kept_until_there_is_a_better_one(void **state)
{
    (void)state;
    write_piece("data/history", 2, 3);
    flip("data/history" PIECE(2, 3), 200);
    flip("data/history" PIECE(1, 1), 200);
    create_and_restore();
    assert_non_null(strstr(reports, "damaged" PIECE(2, 3)));
    assert_true(is_there("new/history" PIECE(2, 3)));
    write_piece("data/history", 2, 3);
    create_and_restore();
    assert_string_equal(reports, "");
}

/* ---- damage in the backup ---- */

/* Each file has a flipped bit, is cut short, and is missing. */
static void any_damaged_file_is_found_and_repaired(void **state)
{
    (void)state;
    job.repairs = true;
    for (uint32_t i = 0; i < 3 * (backup.files_count + 1); i++) {
        struct name name = {"backup/history" PIECE(1, 1)};
        if (i / 3 < backup.files_count) name = chunk_of(backup.files[i / 3].name);
        if (i % 3 == 0) flip(name.text, 100);
        if (i % 3 == 1) assert_int_equal(truncate(path_of(name.text).text, 100), 0);
        if (i % 3 == 2) remove_tree(path_of(name.text).text);
        assert_int_equal(verify(), CR_ERR_CORRUPT);
        assert_int_equal(restore(), CR_ERR_CORRUPT);
        assert_false(is_there("new/log") || is_there("new/restoring"));
        assert_int_equal(create(), CR_OK);
        assert_int_equal(verify(), CR_OK);
    }
}

static void salvage_gives_all_that_is_intact(void **state)
{
    (void)state;
    flip_text(chunk_of("log/00000000.seg").text, "vertex 1;");
    remove_tree(path_of(chunk_of("epochs").text).text);
    flip("backup/history" PIECE(1, 1), 0);
    job.salvages = true;
    assert_int_equal(restore(), CR_OK);
    assert_int_equal(job.damaged, 3);
    check_restored();
    assert_true(find_text("new/log/00000000.seg", "vertex 2;") > 0);
    assert_true(is_there("new/history" PIECE(1, 1)));
}

static int open_or_fail(void *context, int folder, const char *name, int flags)
{
    return fails() ? -1 : cr_files_system.open(context, folder, name, flags);
}

static void a_limit_of_open_files_is_no_damage(void **state)
{
    (void)state;
    files.open = open_or_fail;
    for (uint64_t call = 1; faults.calls >= faults.fail_at; call++) {
        faults = (struct cr_disk_faults){.fail_at = call, .error = EMFILE};
        const enum cr_err err = verify();
        assert_int_equal(err, faults.calls >= call ? CR_ERR_IO : CR_OK);
        assert_string_equal(reports, "");
    }
    faults.fail_at = 0;
}

static void a_lost_piece_is_reported_until_a_repair(void **state)
{
    (void)state;
    remove_tree(path_of("backup/history").text);
    remove_tree(path_of("data/history").text);
    assert_int_equal(create(), CR_OK);
    assert_int_equal(verify(), CR_ERR_CORRUPT);
    assert_non_null(strstr(reports, "commits 1 to 1"));
    job.repairs = true;
    create_and_restore();
}

/* ---- history is only added ---- */

/* The node is behind, then has a snapshot, then the piece that the backup is missing. */
static void a_new_disk_erases_no_history(void **state)
{
    (void)state;
    new_disk();
    save_at(2);
    assert_int_equal(create(), CR_ERR_EXISTS);
    end_segment_at(5);
    save_at(6);
    prune(5);
    assert_int_equal(create(), CR_ERR_EXISTS);
    assert_non_null(strstr(job.failure.text, "commits 2 to 3"));
    write_piece("data/history", 2, 5);
    create_and_restore();
    assert_true(is_there("new/history" PIECE(1, 1)) && is_there("new/history" PIECE(2, 5)));
}

static void a_damaged_piece_does_not_replace_the_log(void **state)
{
    (void)state;
    flip("backup/history" PIECE(1, 1), 200);
    remove_tree(path_of("data/history" PIECE(1, 1)).text);
    prune(1);
    assert_int_equal(create(), CR_ERR_EXISTS);
    write_piece("data/history", 1, 1);
    create_and_restore();
}

static void only_a_gap_keeps_the_former_backup(void **state)
{
    (void)state;
    job.allows_gaps = true;
    for (uint64_t floor = 1; floor <= 2; floor++) {
        prune(floor);
        assert_int_equal(create(), CR_OK);
        assert_int_equal(job.needs_older, floor == 2);
    }
}

/* The other branch begins with commit 3. The node shows it in its log, then in a piece, then only
 * by its recovery. */
static void another_branch_is_not_mixed_in(void **state)
{
    (void)state;
    job.allows_gaps = true;
    new_disk();
    commit_until(2);
    node.time_ms = 1;
    end_segment_at(4);
    save_at(5);
    assert_int_equal(create(), CR_ERR_EXISTS);
    prune(4);
    write_piece("data/history", 2, 4);
    assert_int_equal(create(), CR_ERR_EXISTS);
    assert_false(is_there("backup/history" PIECE(2, 4)));
    remove_tree(path_of("data/history").text);
    node.epoch = CR_ERA_EPOCHS;
    save_at(6);
    assert_int_equal(create(), CR_ERR_EXISTS);
    assert_non_null(strstr(job.failure.text, "recovered"));
}

static void pieces_must_continue_each_other(void **state)
{
    (void)state;
    new_disk();
    node.has_wrong_root = true;
    commit_until(3);
    write_piece("data/history", 2, 2);
    assert_int_equal(create(), CR_ERR_EXISTS);
    write_piece("backup/history", 2, 2);
    assert_int_equal(verify(), CR_ERR_CORRUPT);
    remove_tree(path_of("backup/history" PIECE(2, 2)).text);
    write_piece("backup/history", 3, 3); /* it has no neighbour, but ends with the state */
    assert_int_equal(verify(), CR_ERR_CORRUPT);
}

static void the_log_of_an_archive_is_not_replaced(void **state)
{
    (void)state;
    job.is_archive = true;
    assert_int_equal(create(), CR_OK);
    job.is_archive = false;
    assert_int_equal(create(), CR_OK); /* another node, which has not pruned yet */
    prune(1);
    assert_int_equal(create(), CR_ERR_EXISTS);
    assert_int_equal(verify(), CR_OK);
}

static void a_backup_without_state_has_an_intact_log(void **state)
{
    (void)state;
    flip_text(chunk_of("log/00000000.seg").text, "vertex 1;");
    cr_state_db_condemn(node.db);
    assert_int_equal(create(), CR_OK);
    assert_int_equal(verify(), CR_OK);
}

static void a_log_that_ends_before_the_state_is_reported(void **state)
{
    (void)state;
    save_at(6);
    assert_int_equal(truncate(path_of("data/log/00000001.seg").text, node.begins[6].offset), 0);
    assert_int_equal(create(), CR_OK);
    assert_non_null(strstr(reports, "ends before its saved state"));
}

static void a_lost_floor_is_salvaged(void **state)
{
    (void)state;
    prune(1);
    assert_int_equal(create(), CR_OK);
    flip(chunk_of("log/floor").text, 20);
    job.salvages = true;
    assert_int_equal(restore(), CR_OK);
    check_restored();
}

static void a_restore_deletes_only_the_files_of_the_index(void **state)
{
    (void)state;
    static const char run[] = "new/index/00000001-00000001.run", notes[] = "new/index/notes";
    remove_tree(path_of("new").text);
    assert_int_equal(mkdir(path_of("new").text, 0700), 0);
    assert_int_equal(mkdir(path_of("new/index").text, 0700), 0);
    file_write(path_of(run).text, 0, "x", 1);
    file_write(path_of(notes).text, 0, "x", 1);
    assert_int_equal(cr_backup_restore(job_for("new"), &backup, NULL), CR_OK);
    assert_true(is_there(notes) && !is_there(run));
}

/* Piece 1 is damaged in the backup, piece 2 at the node, piece 3 in both. */
static void only_a_damaged_piece_makes_way_for_an_intact_one(void **state)
{
    (void)state;
    write_piece("data/history", 2, 2);
    write_piece("data/history", 3, 3);
    assert_int_equal(create(), CR_OK);
    assert_int_equal(mkdir(path_of("new").text, 0700), 0);
    assert_int_equal(symlink("../data/history", path_of("new/history").text), 0);
    file_write(path_of("new/history" PIECE(2, 2)).text, 0, "spoiled", 7);
    file_write(path_of("new/history" PIECE(3, 3)).text, 0, "spoiled", 7);
    flip("backup/history" PIECE(1, 1), 0);
    flip("backup/history" PIECE(3, 3), 0);
    job.salvages = true;
    assert_int_equal(cr_backup_restore(job_for("new"), &backup, NULL), CR_OK);
    assert_null(strstr(reports, PIECE(1, 1))); /* it was not copied */
    assert_false(is_there("data/history" PIECE(1, 1) ".damaged"));
    assert_int_equal(find_text("data/history" PIECE(2, 2), "spoiled"), -1);
    assert_int_equal(find_text("data/history" PIECE(2, 2) ".damaged", "spoiled"), 0);
    assert_int_equal(find_text("data/history" PIECE(3, 3), "spoiled"), 0);
    assert_int_equal(unlink(path_of("new/history").text), 0);
}

static void the_history_may_have_a_disk_of_its_own(void **state)
{
    (void)state;
    char disk[] = "/dev/shm/store_test_XXXXXX";
    if (mkdtemp(disk) == NULL) skip(); /* this machine offers no second file system */
    assert_int_equal(mkdir(path_of("new").text, 0700), 0);
    assert_int_equal(symlink(disk, path_of("new/history").text), 0);
    const enum cr_err err = cr_backup_restore(job_for("new"), &backup, NULL);
    const bool has_piece = is_there("new/history" PIECE(1, 1));
    remove_tree(disk);
    assert_int_equal(err, CR_OK);
    assert_true(has_piece);
}

static void interrupt_the_move(void)
{
    for (uint64_t call = 1; !is_there("new/" CR_BACKUP_RESTORED); call++) {
        fill_disk_at(call);
        assert_int_equal(restore(), CR_ERR_NO_SPACE);
    }
}

static void a_restore_is_not_completed_without_its_history(void **state)
{
    (void)state;
    interrupt_the_move();
    assert_int_equal(rename(path_of("new/history").text, path_of("disk").text), 0);
    assert_int_equal(mkdir(path_of("new/history").text, 0700), 0);
    assert_int_equal(cr_backup_restore(&job, &backup, NULL), CR_ERR_NOT_FOUND);
    assert_int_equal(rename(path_of("disk").text, path_of("new/history").text), 0);
    assert_int_equal(cr_backup_restore(&job, &backup, NULL), CR_OK);
    assert_true(is_there("new/history" PIECE(1, 1)));
}

static void completing_another_backup_is_no_success(void **state)
{
    (void)state;
    interrupt_the_move();
    save_at(4);
    assert_int_equal(create(), CR_OK);
    assert_int_equal(cr_backup_restore(job_for("new"), &backup, NULL), CR_ERR_EXISTS);
    cr_state_db_close(open_state("new/state", 3));
}

static void a_history_that_is_not_mounted_is_noticed(void **state)
{
    (void)state;
    cr_backup_free(&backup);
    prune(2);
    remove_tree(path_of("data/history").text);
    assert_int_equal(create(), CR_OK);
    assert_non_null(strstr(reports, "commits 2 to 2"));
    assert_int_equal(symlink("nowhere", path_of("data/history").text), 0);
    assert_int_equal(create(), CR_ERR_IO);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        BACKUP_TEST(a_backup_is_restored_and_continued),
        BACKUP_TEST(an_interrupted_backup_leaves_the_older_one),
        BACKUP_TEST(an_interrupted_restore_is_repeated),
        BACKUP_TEST(a_state_that_is_saved_again_is_copied_again),
        BACKUP_TEST(merged_runs_are_copied_again),
        BACKUP_TEST(a_log_is_pruned_during_its_backup),
        BACKUP_TEST(a_wrong_folder_is_refused),
        BACKUP_TEST(names_never_lead_out_of_the_folder),
        BACKUP_TEST(a_damaged_state_replaces_no_backup),
        BACKUP_TEST(a_missing_older_run_replaces_no_backup),
        BACKUP_TEST(a_tree_must_have_the_root_of_its_head),
        BACKUP_TEST(verify_follows_the_chain_of_commits),
        BACKUP_TEST(verify_finds_an_entry_that_was_copied_damaged),
        BACKUP_TEST(a_damaged_record_is_taken_from_the_former_backup),
        BACKUP_TEST(a_lost_record_costs_no_other),
        BACKUP_TEST(a_segment_that_ends_early_is_damaged),
        BACKUP_TEST(the_damaged_log_of_another_node_replaces_no_backup),
        BACKUP_TEST(certificates_are_only_added),
        BACKUP_TEST(a_damaged_piece_is_kept_until_there_is_a_better_one),
        BACKUP_TEST(any_damaged_file_is_found_and_repaired),
        BACKUP_TEST(salvage_gives_all_that_is_intact),
        BACKUP_TEST(a_limit_of_open_files_is_no_damage),
        BACKUP_TEST(a_lost_piece_is_reported_until_a_repair),
        BACKUP_TEST(a_new_disk_erases_no_history),
        BACKUP_TEST(a_damaged_piece_does_not_replace_the_log),
        BACKUP_TEST(only_a_gap_keeps_the_former_backup),
        BACKUP_TEST(another_branch_is_not_mixed_in),
        BACKUP_TEST(pieces_must_continue_each_other),
        BACKUP_TEST(the_log_of_an_archive_is_not_replaced),
        BACKUP_TEST(a_backup_without_state_has_an_intact_log),
        BACKUP_TEST(a_log_that_ends_before_the_state_is_reported),
        BACKUP_TEST(a_lost_floor_is_salvaged),
        BACKUP_TEST(a_restore_deletes_only_the_files_of_the_index),
        BACKUP_TEST(only_a_damaged_piece_makes_way_for_an_intact_one),
        BACKUP_TEST(the_history_may_have_a_disk_of_its_own),
        BACKUP_TEST(a_restore_is_not_completed_without_its_history),
        BACKUP_TEST(completing_another_backup_is_no_success),
        BACKUP_TEST(a_history_that_is_not_mounted_is_noticed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
