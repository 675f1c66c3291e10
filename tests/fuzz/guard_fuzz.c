/* SPDX-License-Identifier: Apache-2.0 */
#include "file.h"

#include "store/keys/guard.h"

/* Any guard file is either refused with a message, or opens and stores the next record. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static struct fuzz_file file;
    static const struct cr_hash owner = {{1}}; /* as in the seeds */
    struct cr_store_failure failure = {0};
    struct cr_guard *guard;
    struct cr_guard_record record;
    bool found;
    const char *path = fuzz_file_set(&file, bytes, bytes_count);
    if (cr_guard_open(path, &owner, &guard, &record, &found, &failure) != CR_OK) {
        CR_ASSERT(failure.text[0] != 0);
        return 0;
    }
    CR_ASSERT(found);
    const struct cr_guard_record next = {.epoch = record.epoch + 1, .round = 1};
    CR_ASSERT(cr_guard_write(guard, &next, &failure) == CR_OK);
    cr_guard_close(guard);
    CR_ASSERT(cr_guard_open(path, &owner, &guard, &record, &found, &failure) == CR_OK);
    CR_ASSERT(record.epoch == next.epoch && record.round == 1 && !record.lost);
    cr_guard_close(guard);
    return 0;
}
