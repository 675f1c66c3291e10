/* SPDX-License-Identifier: Apache-2.0 */
#include "file.h"

#include <fcntl.h>
#include <string.h>

#include "store/state/state_internal.h"

static void check_rows(const struct cr_state_value *value)
{
    uint8_t again[CR_TX_ROW_BYTES_MAX + CR_HEAD_ROW_BYTES_MAX + CR_COMMIT_ROW_BYTES];
    struct cr_ledger_head head;
    struct cr_commit_row commit;
    struct cr_log_position position;
    uint64_t index;
    struct cr_tx_row tx;
    if (cr_row_decode_head(value, &head)) {
        CR_ASSERT(cr_row_encode_head(&head, again) == value->count);
        CR_ASSERT(memcmp(value->bytes, again, value->count) == 0);
    }
    if (cr_row_decode_commit(value, &commit)) {
        CR_ASSERT(cr_row_encode_commit(&commit, again) == value->count);
        CR_ASSERT(memcmp(value->bytes, again, value->count) == 0);
    }
    if (cr_row_decode_vertex(value, &index, &position)) {
        cr_row_encode_vertex(index, &position, again);
        CR_ASSERT(memcmp(value->bytes, again, CR_VERTEX_ROW_BYTES) == 0);
    }
    if (cr_row_decode_tx(value, &tx)) CR_ASSERT(tx.ops_results_count <= CR_OPS_MAX);
}

static void check_records(const uint8_t *bytes, size_t count)
{
    static uint8_t again[CR_BATCH_RECORD_BYTES_MAX + 65536];
    struct cr_batch_record record;
    struct cr_batch_header header;
    const struct cr_hash genesis_id = {{1}};
    struct cr_batch_chain chain = cr_batch_chain_begin(&genesis_id);
    (void)cr_batch_open(&chain, bytes, count, &header);
    for (size_t at = 0; at < count;) {
        const uint32_t used = cr_batch_record_read(bytes + at, count - at, &record);
        if (used == 0) break;
        CR_ASSERT(used <= count - at && record.value + record.value_bytes <= bytes + count);
        cr_batch_record_write(&record, again);
        CR_ASSERT(memcmp(record.key, again + CR_BATCH_RECORD_HEADER_BYTES, record.key_bytes) == 0);
        at += used;
    }
}

/* Each input as a row of the history, as records of the state, and as a run. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static struct fuzz_file file;
    static int folder = -1;
    const struct cr_hash genesis_id = {{1}};
    struct cr_store_failure failure;
    struct cr_run *run;
    check_rows(&(struct cr_state_value){.bytes = bytes, .count = (uint32_t)bytes_count});
    check_records(bytes, bytes_count);
    (void)fuzz_file_set(&file, bytes, bytes_count);
    if (folder < 0) folder = open(fuzz_folder_with(&file, "run"), O_RDONLY | O_CLOEXEC);
    CR_ASSERT(folder >= 0);
    if (cr_run_open(&cr_files_system, folder, "run", &genesis_id, &run, &failure) == CR_OK)
        cr_run_close(run);
    return 0;
}
