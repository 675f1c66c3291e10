/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include <string.h>

#include "core/bar/bar.h"

enum { NODES = 4, AUTHOR = 3 };

static void check_frame(void *context, const struct cr_authors *to, const uint8_t *frame,
                        size_t count)
{
    struct cr_bar_message message;
    (void)context, (void)to;
    CR_ASSERT(cr_bar_message_decode(frame, count, &message));
}

static struct cr_bar *make_bar(uint32_t which)
{
    static _Alignas(64) uint8_t memory[2][1024 * 1024];
    struct cr_committee committee;
    struct cr_arena arena;
    const struct cr_bar_config config = {&committee, .author = AUTHOR, .send = check_frame};
    CR_ASSERT(cr_committee_init(&committee, &config.genesis_id, 0, (uint64_t[]){1, 1, 1, 1},
                                NODES) == CR_OK);
    cr_arena_init(&arena, memory[which], sizeof memory[which]);
    struct cr_bar *bar = cr_bar_init(&arena, &config);
    cr_bar_set_rounds(bar, 2, 2 + CR_BAR_ROUNDS);
    return bar;
}

static void settle(struct cr_bar *bar)
{
    struct cr_ref refs[3];
    size_t offset, count;
    while (cr_bar_begin_write(bar, &offset, &count)) {
        CR_ASSERT(offset + count <= cr_bar_record_bytes(NODES));
        cr_bar_end_write(bar);
    }
    while (cr_bar_take_listed(bar, refs, CR_COUNT_OF(refs)) > 0)
        CR_ASSERT(cr_bar_is_listed(bar, refs[0].round, &refs[0].digest));
}

static void receive(struct cr_bar *bar, uint32_t peer, const uint8_t *frame, size_t count)
{
    static uint8_t again[CR_BAR_BYTES_MAX];
    struct cr_bar_message message;
    if (!cr_bar_message_decode(frame, count, &message)) return;
    CR_ASSERT(cr_bar_message_encode(&message, again) == count && memcmp(again, frame, count) == 0);
    if (message.author != AUTHOR || message.kind < CR_BAR_LIST) return;
    (void)cr_bar_receive(bar, peer, &message);
    settle(bar);
}

/* Frames of peers, each as: peer u8 | bytes u16 | frame. Then the record of the bar is loaded
 * again, after the rest of the input has overwritten a part of it. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    struct cr_bar *bar = make_bar(0), *loaded = make_bar(1);
    cr_bar_open(bar, (const uint8_t *)"proof", 5);
    cr_bar_end_list(bar);
    settle(bar);
    while (bytes_count >= 3 && cr_load_le(bytes + 1, 2) <= bytes_count - 3) {
        const size_t count = cr_load_le(bytes + 1, 2);
        receive(bar, 1 + (bytes[0] + NODES - 1u) % NODES, bytes + 3, count);
        bytes += 3 + count;
        bytes_count -= 3 + count;
    }
    const size_t record_bytes = cr_bar_record_bytes(NODES);
    uint8_t *record = memcpy(cr_bar_record(loaded)->bytes, cr_bar_record(bar)->bytes, record_bytes);
    if (bytes_count > 3) {
        const size_t at = cr_load_le(bytes, 3) % record_bytes;
        memcpy(record + at, bytes + 3, cr_min(bytes_count - 3, record_bytes - at));
    }
    if (!cr_bar_load(loaded)) return 0;
    if (!cr_bar_has_list(loaded)) cr_bar_end_list(loaded);
    settle(loaded);
    cr_bar_repeat(loaded, &(struct cr_authors){{2}}, CR_BAR_PROOF);
    return 0;
}
