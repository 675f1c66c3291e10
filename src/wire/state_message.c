/* SPDX-License-Identifier: Apache-2.0 */
#include "wire/state_message.h"

#define HISTORY_BIT (UINT64_C(1) << 63)

bool cr_state_message_decode(const uint8_t *bytes, size_t count, struct cr_state_message *out)
{
    if (count < CR_STATE_HEAD_BYTES || bytes[1] > CR_STATE_SUBTREES) return false;
    if (bytes[0] != CR_STATE_ANSWER && (bytes[0] != CR_STATE_GET || count > CR_STATE_GET_BYTES_MAX))
        return false;
    *out = (struct cr_state_message){
        .type = (enum cr_state_type)bytes[0],
        .what = (enum cr_state_what)bytes[1],
        .id = (uint32_t)cr_load_le(bytes + 2, 4),
        .number = cr_load_le(bytes + 6, 8),
        .body = cr_reader_of(bytes + CR_STATE_HEAD_BYTES, count - CR_STATE_HEAD_BYTES)};
    if (out->what == CR_STATE_SUBTREES && (out->number & HISTORY_BIT)) {
        out->what = CR_STATE_HISTORY;
        out->number -= HISTORY_BIT;
    }
    return true;
}

void cr_state_message_begin(struct cr_writer *writer, const struct cr_state_message *message)
{
    const bool is_history = message->what == CR_STATE_HISTORY;
    cr_write_le(writer, message->type, 1);
    cr_write_le(writer, is_history ? CR_STATE_SUBTREES : message->what, 1);
    cr_write_le(writer, message->id, 4);
    cr_write_le(writer, is_history ? message->number | HISTORY_BIT : message->number, 8);
}
