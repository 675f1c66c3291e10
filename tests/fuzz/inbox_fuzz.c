/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include "crypto/hash.h"
#include "net/inbox.h"

static enum cr_inbox_verdict take(void *context, const uint8_t *bytes, size_t count)
{
    cr_hasher_add_le(context, count, 4);
    cr_hasher_add(context, bytes, count);
    return CR_INBOX_TAKEN;
}

/* Hashes the frames of a stream that arrives `piece` bytes at a time. */
static struct cr_hash frames_of(const uint8_t *bytes, size_t count, size_t piece, enum cr_err *err)
{
    struct cr_hasher hasher;
    struct cr_inbox inbox = {0};
    const struct cr_inbox_sink sink = {.context = &hasher, .take = take};
    size_t consumed = 0;
    cr_hasher_init(&hasher);
    *err = CR_OK;
    for (size_t at = 0; at < count && *err == CR_OK; at += piece) {
        const size_t some = count - at < piece ? count - at : piece;
        *err = cr_inbox_put(&inbox, bytes + at, some, 0, &sink, &consumed);
    }
    CR_ASSERT(consumed <= count);
    cr_inbox_deinit(&inbox);
    return cr_hasher_end(&hasher);
}

/* How a peer's stream is split changes neither its frames nor the verdict. The first byte sets the
 * size of the pieces. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    if (bytes_count < 2) return 0;
    enum cr_err whole_err, cut_err;
    const size_t count = bytes_count - 1;
    const struct cr_hash whole = frames_of(bytes + 1, count, count, &whole_err);
    const struct cr_hash cut = frames_of(bytes + 1, count, 1 + (size_t)bytes[0], &cut_err);
    CR_ASSERT(whole_err == cut_err && cr_hash_equal(&whole, &cut));
    return 0;
}
