/* SPDX-License-Identifier: Apache-2.0 */
/* backup.h: what the tests of backups share: a node with a real log, state, certificates and pieces
 * of made-up commits, and a first backup of it. */
#ifndef CR_STORE_TESTING_BACKUP_H
#define CR_STORE_TESTING_BACKUP_H

#include "store/backup/backup_internal.h"

#include "ledger/accounts.h"
#include "ledger/testing.h"
#include "store/epochs_internal.h"
#include "store/state/state_internal.h"
#include "store/testing/disk.h"
#include "wire/commit_record.h"

static const struct cr_hash genesis = {{1, 2, 3}};
static struct cr_store_failure failure;

static inline struct cr_log *open_log(const char *path)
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

static inline bool fails(void)
{
    if (++faults.calls != faults.fail_at) return false;
    errno = faults.error;
    return true;
}

static inline ssize_t write_or_fail(void *context, int fd, const void *bytes, size_t count,
                                    uint64_t at)
{
    if (fails()) return -1;
    const ssize_t written = cr_files_system.write(context, fd, bytes, count, at);
    if (faults.after != NULL) faults.after();
    return written;
}

static inline int only_fail(void *context, int fd)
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
    struct cr_history_item tx; /* the only one; commit 0: none */
    struct cr_summaries chains[COMMITS_MAX];
    struct cr_history_item items[COMMITS_MAX];
    struct cr_log_position begins[COMMITS_MAX];
} node;

static inline struct cr_state_db *open_state(const char *name, uint64_t commit)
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

static inline void close_node(void)
{
    cr_state_db_close(node.db);
    if (node.log != NULL) cr_log_close(node.log);
    memset(&node, 0, sizeof node);
}

static inline void new_disk(void)
{
    close_node();
    remove_tree(path_of("data").text);
    assert_int_equal(mkdir(path_of("data").text, 0700), 0);
    assert_int_equal(mkdir(path_of("data/history").text, 0700), 0);
    node.log = open_log(path_of("data/log").text);
    node.db = open_state("data/state", 0);
    cr_summaries_begin(&node.chains[0], &(struct cr_ledger_head){.effects_digest = genesis});
}

static inline void append(enum cr_log_kind kind, const void *body, size_t count)
{
    struct cr_log_position at;
    assert_int_equal(cr_log_append(node.log, kind, body, count, NULL, 0, &at, &failure), CR_OK);
    assert_int_equal(cr_log_sync(node.log, &failure), CR_OK);
}

static inline void execute(uint64_t index, struct cr_hash digest)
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
    if (node.tx.commit == index)
        cr_accounts_put(writer, &node.tx.tx.account, &(struct cr_account){.key = test_key(0)});
    node.items[index] = (struct cr_history_item){
        .commit = index,
        .txs_count = node.tx.commit == index,
        .digest = digest,
        .state_root = node.has_wrong_root ? genesis : writer->top(writer->context)};
    *chain = chain[-1];
    if (node.tx.commit == index) cr_summaries_add(chain, &node.tx);
    cr_summaries_add(chain, &node.items[index]);
    const struct cr_ledger_head head = {.index = index,
                                        .epoch.number = 1,
                                        .commit_digest = digest,
                                        .effects_digest = chain->effects,
                                        .state_root = chain->last.top,
                                        .previous_effects = chain->last.previous,
                                        .txs_count = chain->last.txs_count,
                                        .log = chain->log,
                                        .results = chain->last.results};
    cr_state_db_put_commit(node.db, &(struct cr_commit_row){.index = index, .digest = {"a row"}});
    assert_int_equal(cr_state_db_end(node.db, &head, &failure), CR_OK);
}

/* Each commit has one vertex and 100 new entries. */
static inline void commit_until(uint64_t last)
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

static inline void save_at(uint64_t commit)
{
    commit_until(commit);
    assert_int_equal(cr_state_save(node.db, &failure), CR_OK);
}

static inline void end_segment_at(uint64_t commit)
{
    commit_until(commit);
    assert_int_equal(cr_log_begin_segment(node.log, &failure), CR_OK);
}

static inline void prune(uint64_t commit)
{
    const struct cr_log_floor floor = {.commit = commit, .position = node.begins[commit + 1]};
    assert_int_equal(cr_log_prune(node.log, &floor, &failure), CR_OK);
}

static inline void write_piece(const char *path, uint64_t first, uint64_t last)
{
    const struct cr_piece_folder folder = {test_files, open(path_of(path).text, O_RDONLY), path,
                                           genesis};
    struct cr_piece_writer *writer = cr_piece_create(&folder, "new", &node.chains[first - 1]);
    for (uint64_t i = first; i <= last; i++) {
        if (node.tx.commit == i) cr_piece_add(writer, &node.tx);
        cr_piece_add(writer, &node.items[i]);
    }
    assert_int_equal(cr_piece_finish(writer, &failure), CR_OK);
    cr_piece_writer_free(writer);
    close(folder.fd);
}

#define PIECE(first, last) "/00000000000" #first "-00000000000" #last ".piece"

static inline struct cr_epochs *open_epochs(const char *name)
{
    struct cr_epochs *epochs;
    assert_int_equal(cr_epochs_open_with(test_files, path_of(name).text, path_of("vote").text,
                                         &epochs, &failure),
                     CR_OK);
    return epochs;
}

static inline void certify(uint64_t first, uint64_t last, size_t bytes)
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

static inline void report(const char *text)
{
    const size_t used = strlen(reports);
    snprintf(reports + used, sizeof reports - used, "%s", text);
}

static inline struct cr_backup_job *job_for(const char *name)
{
    static struct test_path folder, data;
    folder = path_of("backup");
    data = path_of(name);
    job.folder = folder.text;
    job.data = data.text;
    reports[0] = 0;
    return &job;
}

static inline enum cr_err create(void)
{
    struct cr_backup out = {.genesis_id = backup.genesis_id};
    const enum cr_err err = cr_backup_create(job_for("data"), &backup, &out);
    cr_backup_free(err == CR_OK ? &backup : &out);
    if (err == CR_OK) backup = out;
    cr_backup_clean(job.io, job.folder, &backup);
    return err;
}

static inline enum cr_err verify(void)
{
    return cr_backup_verify(job_for("none"), &backup);
}

static inline enum cr_err restore(void)
{
    remove_tree(path_of("new").text);
    return cr_backup_restore(job_for("new"), &backup, NULL);
}

static inline void check_restored(void)
{
    struct cr_log *log = open_log(path_of("new/log").text);
    assert_int_equal(cr_log_durable(log), cr_log_durable(node.log));
    cr_log_close(log);
    cr_state_db_close(open_state("new/state", node.commit));
}

static inline void create_and_restore(void)
{
    assert_int_equal(create(), CR_OK);
    assert_int_equal(verify(), CR_OK);
    assert_int_equal(restore(), CR_OK);
    check_restored();
}

/* ---- files ---- */

static inline bool is_there(const char *name)
{
    return access(path_of(name).text, F_OK) == 0;
}

static inline void flip(const char *name, off_t at)
{
    uint8_t byte;
    const int fd = open(path_of(name).text, O_RDWR);
    assert_int_equal(pread(fd, &byte, 1, at), 1);
    byte ^= 1;
    assert_int_equal(pwrite(fd, &byte, 1, at), 1);
    close(fd);
}

static inline off_t find_text(const char *name, const char *text) /* -1: it is not there */
{
    static char bytes[64 << 10];
    const int fd = open(path_of(name).text, O_RDONLY);
    const ssize_t count = read(fd, bytes, sizeof bytes);
    assert_true(count > 0);
    close(fd);
    const char *found = memmem(bytes, (size_t)count, text, strlen(text));
    return found != NULL ? found - bytes : -1;
}

static inline void flip_text(const char *name, const char *text)
{
    flip(name, find_text(name, text));
}

struct name {
    char text[128];
};

static inline struct name chunk_of(const char *file)
{
    struct name name;
    snprintf(name.text, sizeof name.text, "backup/chunks/%s",
             cr_chunk_name(cr_backup_find(&backup, file)->chunks).text);
    return name;
}

/* Segment 0 has commits 1 and 2, segment 1 commit 3, which is saved and backed up. */
static inline void fill_disk_at(uint64_t call)
{
    faults = (struct cr_disk_faults){.fail_at = call, .error = ENOSPC};
}

static inline int begin(void **state)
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

static inline int end(void **state)
{
    close_node();
    cr_backup_free(&backup);
    return test_teardown(state);
}

#define BACKUP_TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

#endif
