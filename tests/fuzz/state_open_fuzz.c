/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include <string.h>

#include "state_sample.h"
#include "store/state/state_check.h"
#include "store/state/state_internal.h"
#include "store/testing/memory_disk.h"

static bool begins_with(const uint8_t *bytes, size_t count, const char *magic)
{
    return count >= strlen(magic) && memcmp(bytes, magic, strlen(magic)) == 0;
}

/* The first bytes of a file tell which one it is. */
static const char *name_for(const uint8_t *bytes, size_t count)
{
    if (begins_with(bytes, count, "CRETOTRE")) return "state/0000000000000009.tree";
    if (begins_with(bytes, count, "CRETORUN")) return "state/history/00000001-00000001.run";
    return "state/00000001.dat";
}

static void write_file(const struct cr_files *io, const char *path, const uint8_t *bytes,
                       size_t count)
{
    const int fd = cr_files_open(io, CR_NO_FOLDER, path, O_WRONLY | O_CREAT | O_TRUNC);
    CR_ASSERT(cr_files_write(io, fd, bytes, count, 0));
    cr_files_close(io, fd);
}

/* Checks it as a backup does, with a corrected hash so that the tree is read. */
static void check_save(const struct cr_files *io, const uint8_t *bytes, size_t count)
{
    struct cr_checked_save save;
    if (count < CR_HASH_BYTES) return;
    count -= CR_HASH_BYTES;
    const struct cr_hash hash = cr_hash_of(bytes, count);
    write_sample_state(io, "sample");
    const int folder = cr_files_open(io, CR_NO_FOLDER, "sample", O_RDONLY | O_DIRECTORY);
    const int fd = cr_files_open(io, folder, "save", O_WRONLY | O_CREAT);
    CR_ASSERT(cr_files_write(io, fd, bytes, count, 0));
    CR_ASSERT(cr_files_write(io, fd, hash.bytes, CR_HASH_BYTES, count));
    cr_files_close(io, fd);
    if (cr_state_check_save(io, folder, "save", &sample_genesis_id, &save) == CR_OK) {
        CR_ASSERT(io->remove(io->context, folder, "00000001.dat") == 0);
        CR_ASSERT(cr_state_check_save(io, folder, "save", &sample_genesis_id, &save) != CR_OK);
    }
    cr_files_close(io, folder);
}

/* Replaces the pages of the sample. An execution must find its entry, or fail. */
static void check_pages(const struct cr_state_options *options, const uint8_t *bytes, size_t count)
{
    struct cr_state_db *db;
    struct cr_ledger_head head;
    struct cr_store_failure failure;
    struct cr_state_value value;
    bool rebuilt;
    write_sample_state(options->io, "sample");
    write_file(options->io, "sample/00000001.pages", bytes, count);
    CR_ASSERT(cr_state_db_open_with("sample", &sample_genesis_id, options, &db, &head, &rebuilt,
                                    &failure) == CR_OK);
    const struct cr_state *state = cr_state_db_writer(db);
    CR_ASSERT(head.index == 9 && cr_state_db_begin(db, &failure) == CR_OK);
    const bool is_found = state->get(state->context, &sample_state_key, &value);
    head.index++;
    CR_ASSERT(is_found == (cr_state_db_end(db, &head, &failure) == CR_OK));
    cr_state_db_close(db);
}

/* An entry that is written can be read. */
static void use(struct cr_state_db *db, const struct cr_ledger_head *head)
{
    const struct cr_state *state = cr_state_db_writer(db);
    const struct cr_hash key = {{7}};
    const struct cr_ledger_head next = {.index = head->index + 1};
    struct cr_store_failure failure;
    struct cr_state_value value;
    CR_ASSERT(cr_state_db_begin(db, &failure) == CR_OK);
    state->put(state->context, &key, key.bytes, 1);
    CR_ASSERT(cr_state_db_end(db, &next, &failure) == CR_OK);
    CR_ASSERT(cr_state_db_begin(db, &failure) == CR_OK);
    CR_ASSERT(state->get(state->context, &key, &value) && value.count == 1);
    cr_state_db_cancel(db);
}

/* Uses the input as a state file. Either the state opens, dropping invalid data, and is usable, or
 * it is refused as belonging to another chain or a later version. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    struct cr_memory_disk *disk = cr_memory_disk_new();
    const struct cr_files *io = cr_memory_disk_files(disk);
    const struct cr_state_options options = {
        .io = io, .file_bytes = 64 * 1024, .rows_bytes = 64 * 1024, .saved_bytes = UINT64_MAX};
    struct cr_state_db *db;
    struct cr_ledger_head head;
    struct cr_store_failure failure;
    bool rebuilt;
    if (begins_with(bytes, bytes_count, "CRETOTRE")) check_save(io, bytes, bytes_count);
    if (!begins_with(bytes, bytes_count, "CRETO")) check_pages(&options, bytes, bytes_count);
    CR_ASSERT(io->make_folder(io->context, "state") == 0);
    CR_ASSERT(io->make_folder(io->context, "state/history") == 0);
    write_file(io, name_for(bytes, bytes_count), bytes, bytes_count);
    const enum cr_err err = cr_state_db_open_with("state", &sample_genesis_id, &options, &db, &head,
                                                  &rebuilt, &failure);
    if (err == CR_OK) {
        uint8_t index[8]; /* any: the fuzzer learns checksums from their comparison */
        cr_store_le(index, head.index, sizeof index);
        CR_ASSERT(head.index == 0 || memmem(bytes, bytes_count, index, sizeof index) != NULL);
        use(db, &head);
        cr_state_db_condemn(db); /* so that it is not saved */
        cr_state_db_close(db);
    } else {
        CR_ASSERT(err == CR_ERR_VERSION || err == CR_ERR_MISMATCH);
    }
    cr_memory_disk_free(disk);
    return 0;
}
