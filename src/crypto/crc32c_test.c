/* SPDX-License-Identifier: Apache-2.0 */
#include "crypto/crc32c.h"

#include "base/testing/unit.h"

/* RFC 3720, B.4: the bytes 0 to 31. Here each lane gets them. */
static void each_lane_has_the_known_answer(void **state)
{
    (void)state;
    uint8_t bytes[32 * CR_CRC_LANES];
    uint32_t sums[CR_CRC_LANES] = {UINT32_MAX, UINT32_MAX, UINT32_MAX, UINT32_MAX};
    for (uint32_t i = 0; i < sizeof bytes; i++)
        bytes[i] = (uint8_t)(i / 32 * 8 + i % 8);
    cr_crc32c_lanes(sums, bytes, sizeof bytes);
    for (uint32_t i = 0; i < CR_CRC_LANES; i++)
        assert_int_equal(~sums[i], 0x46dd794e);
}

static void every_bit_counts_with_both_kernels(void **state)
{
    (void)state;
    for (size_t count = 8; count <= 96; count += 8) {
        for (size_t bit = 0; bit < 8 * count; bit++) {
            uint8_t bytes[96] = {0};
            uint32_t sums[CR_CRC_LANES] = {0}, portable[CR_CRC_LANES] = {0};
            bytes[bit / 8] = (uint8_t)(1u << bit % 8);
            cr_crc32c_lanes(sums, bytes, count);
            cr_crc32c_lanes_portable(portable, bytes, count);
            assert_memory_equal(sums, portable, sizeof sums);
            assert_int_not_equal(sums[bit / 64 % CR_CRC_LANES], 0);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_lane_has_the_known_answer),
        cmocka_unit_test(every_bit_counts_with_both_kernels),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
