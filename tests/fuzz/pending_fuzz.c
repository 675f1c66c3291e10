/* SPDX-License-Identifier: Apache-2.0 */
#include "file.h"

#include "client/pending.h"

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
    cr_pending_close(&pending);
    return 0;
}
