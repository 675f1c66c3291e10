/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include "store/history/backfill.h"
#include "store/history/history_internal.h"
#include "store/log/log_internal.h"
#include "store/state/state_internal.h"
#include "store/testing/memory_disk.h"

enum { LAST = 2 };

static const struct cr_genesis genesis;
static struct cr_store_failure failure;
static uint32_t answers;

static void request(void *context, uint32_t peer, uint64_t commit, uint32_t block,
                    bool takes_unconfirmed)
{
    (void)takes_unconfirmed;
    (void)context, (void)peer, (void)block;
    CR_ASSERT(commit <= LAST);
}

static bool await(void *input, uint64_t until_us, struct cr_reader *answer)
{
    (void)until_us;
    *answer = *(struct cr_reader *)input;
    return answers++ < 4;
}

static struct cr_authors peers(void *context)
{
    struct cr_authors one = {0};
    (void)context;
    cr_authors_add(&one, 0);
    return one;
}

static bool has_correct(void *context, const struct cr_authors *some)
{
    (void)context, (void)some;
    return true;
}

static enum cr_signatures verify(void *context, const struct cr_tx *txs, uint32_t count)
{
    (void)context, (void)txs, (void)count;
    return CR_SIGNATURES_VALID;
}

static void on_forged(void *context, uint32_t peer)
{
    (void)context, (void)peer;
}

/* A node that knows no digest, and misses the first commits. */
static struct cr_state_reader *open_node(struct cr_log **log)
{
    const struct cr_files *io = cr_memory_disk_files(cr_memory_disk_new());
    const struct cr_log_options of_log = {.segment_bytes = 512, .buffer_bytes = 512, .io = io};
    const struct cr_state_options of_state = {
        .io = io, .file_bytes = CR_BATCH_FILE_BYTES, .rows_bytes = 1024, .saved_bytes = UINT64_MAX};
    const struct cr_log_floor floor = {.commit = LAST, .position.sequence = 1};
    struct cr_state_db *db;
    struct cr_state_reader *reader;
    struct cr_ledger_head head;
    bool rebuilt;
    CR_ASSERT(cr_log_open_with("log", &genesis.id, 0, &of_log, log, &failure) == CR_OK);
    CR_ASSERT(cr_log_prune(*log, &floor, &failure) == CR_OK);
    CR_ASSERT(cr_state_db_open_with("state", &genesis.id, &of_state, &db, &head, &rebuilt,
                                    &failure) == CR_OK);
    CR_ASSERT(cr_state_reader_open(db, &reader) == CR_OK);
    return reader;
}

static void read_as_file(const struct cr_piece_folder *folder, const uint8_t *bytes, size_t count)
{
    const struct cr_commit_range range = {1, LAST};
    char name[CR_PIECE_NAME_BYTES];
    cr_piece_name(range, name);
    const int fd = cr_files_open(folder->io, folder->fd, name, O_RDWR | O_CREAT | O_TRUNC);
    CR_ASSERT(cr_files_write(folder->io, fd, bytes, count, 0));
    cr_files_close(folder->io, fd);
    (void)!cr_piece_verify(folder, range, &(struct cr_piece_check){0});
}

/* The input is the answer of a provider that is believed, and then a piece on the disk. What was
 * stored of an answer can be read again. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static struct cr_state_reader *reader;
    static struct cr_log *log;
    struct cr_memory_disk *disk = cr_memory_disk_new();
    struct cr_reader input = cr_reader_of(bytes, bytes_count);
    const struct cr_history_options options = {
        cr_memory_disk_files(disk), 1024, 1024, 1024, 0, NULL};
    const struct cr_backfill_io io = {&input,      request, await,    peers,
                                      has_correct, verify,  on_forged};
    struct cr_history_cursor cursor = {0};
    struct cr_backfill_result result;
    if (!reader) reader = open_node(&log);
    answers = 0;
    CR_ASSERT(cr_history_open("history", &genesis, &options, log, &cursor.history, &failure) ==
              CR_OK);
    (void)cr_history_trim(cursor.history, (struct cr_history_limits){.bytes = UINT64_MAX});
    struct cr_backfill *backfill = cr_backfill_new(cursor.history, reader, &io);
    CR_ASSERT(cr_backfill_run(backfill, &result, &failure) == CR_OK);
    cr_backfill_free(backfill);
    CR_ASSERT(result.pieces == 0 || cr_history_seek(&cursor, LAST, CR_COMMIT_END) == CR_OK);
    cr_history_cursor_close(&cursor);
    read_as_file(&cursor.history->folder, bytes, bytes_count);
    cr_history_close(cursor.history);
    cr_memory_disk_free(disk);
    return 0;
}
