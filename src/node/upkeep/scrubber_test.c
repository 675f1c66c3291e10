/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: the scrubber finds damage that no other reader meets. Method: one changed byte in a file
 * on the real disk, and a scrubber without pauses. */
#include "node/upkeep/scrubber.h"

#include "node/testing/ranges_sample.h"
#include "store/epochs.h"
#include "store/keys/guard.h"
#include "store/state/state_internal.h"
#include "store/testing/budgets.h"

static const struct cr_hash genesis_id = {{7}};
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

/* Returns how often one pass at least has found damage. */
static uint64_t scrub(void)
{
    const struct cr_scrubber_config config = {.log = chain_log,
                                              .db = db,
                                              .genesis_id = &genesis_id,
                                              .data = test_root,
                                              .keys = test_root};
    struct cr_scrubber *scrubber = cr_scrubber_start(&config);
    while (cr_scrubber_passes(scrubber) == 0 && cr_scrubber_findings(scrubber) == 0)
        usleep(1000);
    const uint64_t findings = cr_scrubber_findings(scrubber);
    cr_scrubber_stop(scrubber);
    return findings;
}

static void scrub_until(bool (*is_found)(void))
{
    assert_false(is_found());
    assert_true(scrub() > 0 && is_found());
}

/* Two, because the state corrects one. */
static void flip_bits(const char *name)
{
    uint8_t byte;
    const int fd = open(path_of(name).text, O_RDWR);
    const off_t offset = strstr(name, ".run") ? 100 : 20;
    assert_int_equal(pread(fd, &byte, 1, offset), 1);
    byte ^= 3;
    assert_int_equal(pwrite(fd, &byte, 1, offset), 1);
    close(fd);
}

#define SAVE "state/0000000000000002"
#define RUN  "/00000001-00000001.run"

static void make_all_kinds(void)
{
    static uint8_t vote[CR_EPOCH_VOTE_BYTES];
    const struct cr_epoch_cert cert = {
        .epoch = {.number = 2, .index = 1}, .votes = vote, .votes_count = 1};
    const struct cr_log_floor floor = cr_log_floor(chain_log);
    struct cr_writer writer = cr_writer_of(record, sizeof record);
    struct cr_epochs *epochs;
    assert_int_equal(cr_state_save(db, &failure), CR_OK);
    assert_int_equal(cr_log_prune(chain_log, &floor, &failure), CR_OK);
    assert_int_equal(cr_guard_make(path_of("guard").text, &genesis_id, &failure), CR_OK);
    assert_int_equal(
        cr_epochs_open(path_of("epochs").text, path_of("epoch").text, &epochs, &failure), CR_OK);
    cr_epoch_cert_write(&writer, &cert);
    assert_true(cr_epochs_put(epochs, 2, record, writer.position));
    assert_true(cr_epochs_may_sign(epochs, 2, &genesis_id));
    cr_epochs_close(epochs);
}

static void expect_finding(const char *name)
{
    flip_bits(name);
    if (scrub() == 0) fail_msg("damage in %s is not found", name);
    flip_bits(name);
}

static void every_kind_of_file_is_read(void **state)
{
    (void)state;
    open_chain();
    make_all_kinds();
    flip_bits("log/floor");
    assert_true(scrub() > 0);
    assert_int_equal(scrub(), 0); /* it was written again, and all others are intact */
    expect_finding("guard");
    expect_finding("epoch");
    expect_finding("epochs");
    expect_finding(SAVE ".tree");
    assert_true(db->wants_save && !is_condemned());
    assert_int_equal(rename(path_of(SAVE ".tree").text, path_of(SAVE ".snapshot").text), 0);
    expect_finding(SAVE ".snapshot");
    expect_finding("state/history" RUN);
    assert_true(is_condemned());
    assert_int_equal(rename(path_of("state/history").text, path_of("index").text), 0);
    expect_finding("index" RUN);
    assert_int_equal(rename(path_of("guard").text, path_of("consensus.key").text), 0);
    assert_true(scrub() > 0);
    close_chain();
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

static void open_with_entry(void)
{
    open_chain();
    db->options.budget_bytes = test_budget;
    const struct cr_state *writer = cr_state_db_writer(db);
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    writer->put(writer->context, &refs[FIRST].digest, value, sizeof value);
    assert_int_equal(cr_state_db_end(db, &(struct cr_ledger_head){.index = 2}, &failure), CR_OK);
}

static void a_damaged_page_is_repaired(void **state)
{
    (void)state;
    open_with_entry();
    assert_int_equal(cr_state_save(db, &failure), CR_OK);
    assert_int_equal(scrub(), 0);
    flip_bits("state/00000001.pages");
    assert_true(scrub() > 0);
    assert_false(is_condemned());
    assert_int_equal(scrub(), 0);
    close_chain();
}

static void a_damaged_entry_condemns_the_state(void **state)
{
    (void)state;
    open_with_entry();
    const struct cr_tree_view now = cr_tree_now(db->tree);
    const uint64_t place = cr_tree_find(&now, &refs[FIRST].digest, NULL);
    assert_int_equal(cr_batch_files_read_disk(db->files, place, record), CR_OK); /* O_DIRECT */
    assert_int_equal(scrub(), 0);
    change_bytes(path_of("state/00000001.dat").text, value, sizeof value);
    change_bytes(path_of("state/00000001.dat").text, value + 1,
                 sizeof value - 1); /* a second bit */
    scrub_until(is_condemned);
    assert_false(is_log_damaged());
    close_chain();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_kind_of_file_is_read),
        cmocka_unit_test(a_damaged_record_is_found_until_it_is_pruned),
        cmocka_unit_test(a_damaged_page_is_repaired),
        cmocka_unit_test(a_damaged_entry_condemns_the_state),
    };
    const struct CMUnitTest paged[] = {
        cmocka_unit_test(a_damaged_page_is_repaired),
        cmocka_unit_test(a_damaged_entry_condemns_the_state),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed + run_with_budgets(paged, CR_COUNT_OF(paged), 1000);
}
