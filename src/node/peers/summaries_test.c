/* SPDX-License-Identifier: Apache-2.0 */
#include "store/testing/disk.h"

#include "node/peers/summaries.h"
#include "store/epochs_internal.h"
#include "store/epochs_summaries.h"

enum { SILENT = 1, FORGING, WITHOUT, HONEST, PEERS };

static struct cr_summary_fetcher fetcher;
static struct cr_epochs *provider;
static uint32_t asked[PEERS];
static uint64_t time_us;

static uint64_t read_time_us(void)
{
    return time_us;
}

static bool ask(void *context, uint32_t peer, uint64_t epoch, struct cr_reader request,
                struct cr_reader *answer)
{
    static uint8_t bytes[CR_SUMMARY_BYTES];
    struct cr_writer out = cr_writer_of(bytes, sizeof bytes);
    (void)context;
    asked[peer]++;
    if (peer != WITHOUT) (void)cr_summary_serve(provider, epoch, request, &out);
    if (peer == FORGING) bytes[sizeof bytes - 1] ^= 1;
    *answer = cr_reader_of(bytes, out.position);
    return peer != SILENT;
}

/* The fetcher gets the certificate of an epoch that begins after the commit of the same number. */
static struct cr_epoch add_epoch(uint64_t number, bool is_provided)
{
    static const uint8_t vote[8 + CR_MLDSA65_SIG_BYTES];
    uint8_t bytes[CR_EPOCH_CERT_HEAD_BYTES + sizeof vote];
    const struct cr_summary summary = {.index = number};
    const struct cr_epoch epoch = {
        .number = number, .index = number, .effects_digest = cr_summary_digest(&summary)};
    struct cr_writer out = cr_writer_of(bytes, sizeof bytes);
    cr_epoch_cert_write(&out,
                        &(struct cr_epoch_cert){.epoch = epoch, .votes_count = 1, .votes = vote});
    assert_true(cr_epochs_put(fetcher.epochs, number, bytes, out.position));
    if (is_provided) assert_true(cr_epochs_put_summary(provider, &epoch, &summary));
    return epoch;
}

static void step(uint64_t floor)
{
    struct cr_authors peers = {0};
    for (uint32_t peer = SILENT; peer < PEERS; peer++)
        cr_authors_add(&peers, peer);
    cr_summary_fetcher_step(&fetcher, peers, floor);
}

static bool has(struct cr_epoch epoch)
{
    struct cr_summary summary;
    return cr_epochs_get_summary(fetcher.epochs, &epoch, &summary);
}

static void open_both(void)
{
    struct cr_store_failure failure;
    fetcher = (struct cr_summary_fetcher){.ask = ask, .now_us = read_time_us};
    memset(asked, 0, sizeof asked);
    assert_int_equal(cr_epochs_open_with(test_files, "a", "a.vote", &fetcher.epochs, &failure),
                     CR_OK);
    assert_int_equal(cr_epochs_open_with(test_files, "b", "b.vote", &provider, &failure), CR_OK);
}

static void close_both(void)
{
    cr_epochs_close(fetcher.epochs);
    cr_epochs_close(provider);
}

/* The honest peer is asked last. Nobody has epoch 4, and the certificate of epoch 2 comes late. */
static void one_honest_peer_supplies_the_summaries_before_the_log(void **state)
{
    (void)state;
    open_both();
    const struct cr_epoch old = add_epoch(3, true), lost = add_epoch(4, false);
    const struct cr_epoch of_snapshot = add_epoch(5, true), in_log = add_epoch(6, true);
    step(5);
    assert_true(has(old) && has(of_snapshot));
    assert_false(has(lost) || has(in_log));
    assert_int_equal(asked[SILENT] + asked[FORGING], 2);
    const struct cr_epoch late = add_epoch(2, true);
    time_us = fetcher.due_us;
    step(5);
    assert_true(has(late));
    close_both();
}

/* A day has fewer than 40 passes, each for 64 of the 200 epochs. */
static void summaries_that_nobody_has_cost_few_requests(void **state)
{
    (void)state;
    open_both();
    for (uint64_t number = 2; number < 202; number++)
        (void)add_epoch(number, false);
    for (int minute = 0; minute < 24 * 60; minute++, time_us += 60000000)
        step(1000);
    assert_in_range(asked[HONEST], 24 * 64, 40 * 64);
    close_both();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DISK_TEST(one_honest_peer_supplies_the_summaries_before_the_log),
        DISK_TEST(summaries_that_nobody_has_cost_few_requests),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
