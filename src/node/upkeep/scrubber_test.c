/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: the scrubber finds damage that no other reader meets. Method: one changed byte in a log or
 * a state on the real disk, and a scrubber without pauses. */
#include "node/upkeep/scrubber.h"

#include "node/ranges_sample.h"

static const uint8_t value[] = "an entry that nobody reads";
static uint8_t record[CR_LOG_RECORD_BYTES_MAX];

static bool is_log_damaged(void)
{
    struct cr_log_stats stats;
    cr_log_stats(chain_log, &stats);
    return stats.unreadable > 0;
}

static bool is_condemned(void)
{
    return access(path_of("state/condemned").text, F_OK) == 0;
}

static void scrub_until(bool (*is_found)(void))
{
    assert_false(is_found());
    struct cr_scrubber *scrubber = cr_scrubber_start(chain_log, db, 0);
    for (uint32_t i = 0; i < 6000 && !is_found(); i++)
        usleep(10 * 1000);
    cr_scrubber_stop(scrubber);
    assert_true(is_found());
}

static void a_damaged_record_is_found_until_it_is_pruned(void **state)
{
    (void)state;
    open_chain();
    assert_int_equal(cr_log_begin_segment(chain_log, &failure), CR_OK);
    assert_true(cr_log_segment_is_intact(chain_log, 0, record));
    change_bytes(path_of("log/00000000.seg").text, refs[THIRD].digest.bytes, 8);
    scrub_until(is_log_damaged);
    assert_false(is_condemned());
    assert_true(cr_log_segment_is_intact(chain_log, 1, record));
    const struct cr_log_floor floor = {.commit = 2, .position = cr_log_end(chain_log)};
    assert_int_equal(cr_log_prune(chain_log, &floor, &failure), CR_OK);
    assert_true(cr_log_segment_is_intact(chain_log, 0, record));
    close_chain();
}

static void a_damaged_entry_condemns_the_state(void **state)
{
    (void)state;
    open_chain();
    const struct cr_state *writer = cr_state_db_writer(db);
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    writer->put(writer->context, &refs[FIRST].digest, value, sizeof value);
    assert_int_equal(cr_state_db_end(db, &(struct cr_ledger_head){.index = 2}, &failure), CR_OK);
    change_bytes(path_of("state/00000001.dat").text, value, sizeof value);
    scrub_until(is_condemned);
    assert_false(is_log_damaged());
    close_chain();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_damaged_record_is_found_until_it_is_pruned),
        cmocka_unit_test(a_damaged_entry_condemns_the_state),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
