/* SPDX-License-Identifier: Apache-2.0 */
#include "file.h"

#include "store/cosigned.h"
#include "store/history/tiles.h"
#include "wire/keys_message.h"
#include "wire/links_message.h"

/* The input is a message, a rim, and also the file of tree heads. Whatever that has, it takes a
 * new one. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static const struct cr_signed_head fields = {.era = 77, .count = 1};
    static struct fuzz_file input;
    struct cr_cosign_message message;
    if (cr_cosign_message_decode(bytes, bytes_count, &message))
        CR_ASSERT(bytes_count <= CR_COSIGN_BYTES_MAX && message.summary == bytes + 2);
    struct cr_keys_message keys;
    if (cr_keys_message_decode(bytes, bytes_count, &keys))
        CR_ASSERT(bytes_count <= CR_KEYS_BYTES_MAX && keys.items == bytes + CR_KEYS_HEAD_BYTES);
    struct cr_links_message links;
    if (cr_links_message_decode(bytes, bytes_count, &links)) {
        uint8_t again[CR_LINKS_BYTES];
        cr_links_message_encode(&links, again);
        CR_ASSERT(bytes_count == sizeof again && memcmp(bytes, again, sizeof again) == 0);
    }
    const struct cr_tlog edge = {.size = (uint64_t)(3 * CR_TILE_WIDTH + 2) * CR_TILE_WIDTH};
    CR_ASSERT(!cr_rim_fits(&edge, cr_reader_of(bytes, bytes_count)));

    (void)fuzz_file_set(&input, bytes, bytes_count);
    const struct cr_cosigned file = {.io = &cr_files_system, .fd = input.fd};
    struct cr_signed_head *head = calloc(1, sizeof *head + fields.count);
    CR_ASSERT(head != NULL);
    *head = fields;
    free(cr_cosigned_get_head(&file));
    cr_cosigned_put_head(&file, head);
    free(head);
    head = cr_cosigned_get_head(&file);
    CR_ASSERT(head != NULL && head->era == fields.era);
    free(head);
    return 0;
}
