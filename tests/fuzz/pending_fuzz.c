/* SPDX-License-Identifier: Apache-2.0 */
#include "file.h"

#include "client/pending_ids.h"
#include "config/path.h"

/* No bytes in the cache of ids make a search find a file that does not exist. */
static void try_as_cache(const uint8_t *bytes, size_t count)
{
    char path[CR_PATH_BYTES_MAX];
    struct cr_hash other;
    int lock;
    CR_ASSERT(cr_path_join(path, fuzz_folder, CR_PENDING_IDS_FILE));
    FILE *cache = fopen(path, "we");
    CR_ASSERT(cache != NULL);
    CR_ASSERT(write(fileno(cache), bytes, count) == (ssize_t)count && fclose(cache) == 0);
    CR_ASSERT(cr_pending_find_same_id(fuzz_folder, "", &(struct cr_tx){0}, &other, &lock) ==
              CR_ERR_NOT_FOUND);
    CR_ASSERT(close(lock) == 0 && unlink(path) == 0);
}

/* A stored transaction is either reported as damaged or can be sent. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static struct fuzz_file file;
    static struct cr_pending pending;
    struct cr_tx tx;
    (void)fuzz_file_set(&file, bytes, bytes_count);
    const enum cr_err err = cr_pending_open(fuzz_folder_with(&file, "stored"), "stored", &pending);
    CR_ASSERT(err == CR_OK || err == CR_ERR_CORRUPT);
    if (err == CR_OK) CR_ASSERT(cr_tx_decode(pending.bytes, pending.bytes_count, &tx) == CR_OK);
    if (err == CR_OK) CR_ASSERT(cr_pending_entry(&tx, pending.json).exists);
    cr_pending_close(&pending);
    try_as_cache(bytes, bytes_count);
    return 0;
}
