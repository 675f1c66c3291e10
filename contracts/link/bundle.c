/* SPDX-License-Identifier: Apache-2.0 */
/* bundle.c: an input has at most 8 KiB, so the caller may put its beginning into records.
 *
 *   input   parts u8 | bytes u8, name | the end of the bundle
 *
 * The records are NAME0, NAME1 and so on. Their owner does not matter: all is verified. */
#include "ledger/state_proof.h"
#include "link.h"

struct cr_reader open_bundle(void)
{
    const struct bytes input = creto_input();
    struct cr_reader head = cr_reader_of(input.data, input.count);
    const size_t parts = (size_t)take_number(&head, 1);
    const struct bytes name = take_sized(&head, 1);
    REQUIRE(parts <= CR_LINK_PARTS_MAX, "the bundle has too many parts");
    REQUIRE(parts > 0 || name.count == 0, "a bundle without parts has no name");

    const size_t room = parts * CR_STATE_VALUE_BYTES_MAX + input.count;
    struct cr_writer whole = cr_writer_of(creto_allocate(room), room);
    for (size_t i = 0; i < parts; i++) {
        struct record part;
        REQUIRE(creto_read(bytes_join(name, amount_to_text(i)), &part),
                "a part of the bundle is missing");
        cr_write_bytes(&whole, part.value.data, part.value.count);
    }
    cr_write_bytes(&whole, input.data + head.position, input.count - head.position);
    return cr_reader_of(whole.bytes, whole.position);
}

void close_bundle(const struct cr_reader *bundle)
{
    REQUIRE(cr_reader_end(bundle) == CR_OK, "bytes are left over");
}

struct bytes take_bytes(struct cr_reader *bundle, size_t count)
{
    const uint8_t *data = cr_read_bytes(bundle, count);
    REQUIRE(data != NULL, "bytes are missing");
    return bytes_of(data, count);
}

uint64_t take_number(struct cr_reader *bundle, size_t count)
{
    return cr_load_le(take_bytes(bundle, count).data, count);
}

struct cr_hash take_hash(struct cr_reader *bundle)
{
    return *(const struct cr_hash *)take_bytes(bundle, CR_HASH_BYTES).data;
}

struct bytes take_sized(struct cr_reader *bundle, size_t length_bytes)
{
    return take_bytes(bundle, (size_t)take_number(bundle, length_bytes));
}

struct cr_summary take_summary(struct cr_reader *bundle)
{
    struct cr_summary summary;
    const struct bytes encoded = take_bytes(bundle, CR_SUMMARY_BYTES);
    REQUIRE(cr_summary_decode(encoded.data, encoded.count, &summary) == CR_OK,
            "the summary has an unknown format");
    return summary;
}

struct cr_state_value take_proven(struct cr_reader *bundle, const struct cr_hash *top,
                                  const struct cr_hash *key)
{
    const struct bytes proof = take_sized(bundle, 2), encoded = take_sized(bundle, 2);
    const struct cr_state_value entry = {encoded.data, encoded.count};
    REQUIRE(entry.count <= CR_ENTRY_BYTES_MAX, "an entry has an unknown format");
    REQUIRE(cr_state_proof_check(top, key, entry.count > 0 ? &entry : NULL, proof.data,
                                 proof.count) == CR_OK,
            "a proof is false");
    return entry;
}
