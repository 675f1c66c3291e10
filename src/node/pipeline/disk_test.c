/* SPDX-License-Identifier: Apache-2.0 */
/* The order of log, guard and sending (protocol 4.5). Set up: a real log and guard. Each sync is
 * recorded together with what the main loop was allowed to send at that moment. */
#include "node/pipeline/disk.h"

#include <poll.h>
#include <stdatomic.h>
#include <sys/eventfd.h>

#include "os/clock.h"
#include "store/keys/guard_internal.h"
#include "store/log/log_internal.h"
#include "store/testing/disk.h"

enum { SYNCS_MAX = 64, PATIENCE_US = 20 * 1000 * 1000 };

static const struct cr_hash genesis_id = {{1}}, owner = {{2}};
static struct cr_log *written_log;
static struct cr_guard *guard;
static struct cr_disk *disk;
static int wake_fd;
/* Such as "L1" "G2": the synced file, and the greatest sequence that could be sent before. */
static char syncs[SYNCS_MAX];
static _Atomic bool watching, log_fails, guard_fails;
static _Atomic bool holds, is_held; /* a sync of the log waits for the test */
static _Atomic uint32_t guard_syncs;

static int watched_sync(void *context, int fd)
{
    if (!watching) return 0;
    const bool of_guard =
        cr_files_size(test_files, fd) == (int64_t)CR_GUARD_SLOTS * CR_GUARD_SLOT_BYTES;
    char entry[] = {of_guard ? 'G' : 'L', (char)('0' + cr_disk_durable(disk)), 0};
    const size_t used = strlen(syncs);
    assert_true(used + sizeof entry < SYNCS_MAX);
    memcpy(syncs + used, entry, sizeof entry);
    guard_syncs += of_guard;
    for (is_held = holds && !of_guard; is_held; is_held = holds)
        (void)poll(NULL, 0, 1);
    errno = EIO;
    return (of_guard ? guard_fails : log_fails) ? -1 : test_files->sync(context, fd);
}

static int setup(void **state)
{
    static struct cr_files io;
    struct cr_guard_record record;
    struct cr_store_failure failure;
    bool found;
    (void)begin_with_disk(state);
    io = *test_files;
    io.sync = watched_sync;
    struct cr_log_options options = cr_log_options_default;
    options.io = &io;
    watching = log_fails = guard_fails = false;
    guard_syncs = 0;
    memset(syncs, 0, sizeof syncs);
    assert_int_equal(cr_log_open_with("log", &genesis_id, 0, &options, &written_log, &failure),
                     CR_OK);
    assert_int_equal(cr_guard_open_with("guard", &owner, &io, &guard, &record, &found, &failure),
                     CR_OK);
    wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    disk = cr_disk_start(written_log, guard, wake_fd);
    assert_non_null(disk);
    watching = true;
    return 0;
}

static bool stop(void)
{
    struct cr_store_failure failure;
    const bool stopped = cr_disk_stop(disk, &failure);
    disk = NULL;
    return stopped;
}

static int teardown(void **state)
{
    (void)stop();
    cr_guard_close(guard);
    cr_log_close(written_log);
    close(wake_fd);
    (void)end_with_disk(state);
    return 0;
}

/* An own vertex of this epoch and round. Round 0: a vertex of another validator. */
static struct cr_disk_item vertex_of(uint64_t sequence, uint64_t epoch, uint32_t round)
{
    static const uint8_t bytes[100] = {1};
    return (struct cr_disk_item){
        .kind = CR_LOG_VERTEX,
        .bytes = bytes,
        .bytes_count = sizeof bytes,
        .sequence = sequence,
        .own = round > 0,
        .guard = {.epoch = epoch, .round = round, .digest = {{(uint8_t)round}}}};
}

static void put_quietly(uint64_t sequence, uint64_t epoch, uint32_t round, bool lost)
{
    struct cr_disk_item item = vertex_of(sequence, epoch, round);
    item.lost = lost;
    assert_true(cr_disk_put(disk, &item));
}

static void put(uint64_t sequence, uint64_t epoch, uint32_t round)
{
    put_quietly(sequence, epoch, round, false);
    cr_disk_kick(disk);
}

/* Waits until the vertex with this sequence may be sent. */
static void await(uint64_t sequence)
{
    struct cr_store_failure failure;
    struct pollfd fd = {.fd = wake_fd, .events = POLLIN};
    uint64_t count;
    const uint64_t end_us = cr_now_us() + PATIENCE_US;
    while (cr_disk_durable(disk) < sequence && !cr_disk_failed(disk, &failure)) {
        assert_true(cr_now_us() < end_us);
        if (poll(&fd, 1, 10) > 0) (void)!read(wake_fd, &count, sizeof count);
    }
}

/* Must hold: the main loop is woken when an own vertex is durable, and not before. */
static void an_own_vertex_wakes_once(void **state)
{
    (void)state;
    uint64_t wakes;
    put(1, 1, 1);
    assert_true(stop());
    assert_int_equal(read(wake_fd, &wakes, sizeof wakes), sizeof wakes);
    assert_int_equal(wakes, 1);
}

/* Must hold: an awaited record does not wait for the sync. */
static void an_awaited_record_wakes_before_the_sync(void **state)
{
    (void)state;
    struct cr_disk_item item = vertex_of(1, 1, 1);
    uint64_t wakes;
    item.awaited = true;
    assert_true(cr_disk_put(disk, &item));
    assert_true(stop());
    assert_int_equal(read(wake_fd, &wakes, sizeof wakes), sizeof wakes);
    assert_int_equal(wakes, 2);
}

/* Must hold: only a few bytes that nobody waits for are put off. */
static void urgent_records_are_not_put_off(void **state)
{
    (void)state;
    const struct cr_disk_item other = vertex_of(1, 1, 0);
    struct cr_disk_item urgent[] = {vertex_of(1, 1, 1), other, other};
    urgent[1].lost = urgent[2].awaited = true;
    watching = false;
    for (size_t i = 0; i < CR_COUNT_OF(urgent); i++) {
        assert_true(cr_disk_put(disk, &other));
        cr_disk_kick_if_urgent(disk);
        assert_true(cr_disk_has_put_off(disk));
        assert_true(cr_disk_put(disk, &urgent[i]));
        cr_disk_kick_if_urgent(disk);
        assert_false(cr_disk_has_put_off(disk));
    }
    for (size_t bytes = other.bytes_count; bytes < CR_DISK_PUT_OFF_BYTES + other.bytes_count;
         bytes += other.bytes_count) {
        assert_true(cr_disk_put(disk, &other));
        cr_disk_kick_if_urgent(disk);
        assert_int_equal(cr_disk_has_put_off(disk), bytes < CR_DISK_PUT_OFF_BYTES);
    }
}

/* Must hold: the log is synced before a vertex is sent, and the guard after that, before the next
 * sync of the log. If the guard is more than one round behind, or of an earlier epoch, the vertex
 * waits for it. Vertices of other validators do not change the guard. */
static void guard_is_one_round_behind_at_most(void **state)
{
    (void)state;
    put(1, 1, 1); /* the first of an epoch */
    await(1);
    put(2, 1, 2);
    await(2);
    put(3, 1, 3);
    await(3);
    put(4, 1, 0);
    await(4);
    put(5, 1, 9); /* a jump */
    await(5);
    put(6, 2, 1); /* another epoch */
    await(6);
    put(7, 2, 2);
    await(7);
    assert_true(stop());
    assert_string_equal(syncs, "L0G0"
                               "L1G2"
                               "L2G3"
                               "L3"
                               "L4G4"
                               "L5G5"
                               "L6G7"
                               "G7"); /* exact */
}

static void put_last(uint32_t round)
{
    struct cr_disk_item item = vertex_of(round, 1, round);
    item.last = true;
    assert_true(cr_disk_put(disk, &item));
    cr_disk_kick(disk);
}

/* Round 1 is in the guard. Round 2 is a last vertex, whose sync waits until `holds` is false. */
static void hold_a_last_vertex(void)
{
    put(1, 1, 1);
    await(1);
    holds = true;
    put_last(2);
    while (!is_held)
        (void)poll(NULL, 0, 1);
}

/* Must hold: the guard of a last vertex is written later: before the next vertex is sent, after
 * some time, before it is replaced, and at a stop. */
static void the_guard_of_a_last_vertex_lingers(void **state)
{
    (void)state;
    hold_a_last_vertex();
    put(3, 1, 3);
    holds = false;
    await(3);
    put_last(4);
    for (uint32_t ms = 0; guard_syncs < 3; ms++) {
        assert_true(ms < PATIENCE_US / 1000);
        (void)poll(NULL, 0, 1);
    }
    put_last(5);
    await(5);
    cr_disk_use_guard(disk, guard);
    assert_int_equal(guard_syncs, 4);
    put_last(6);
    await(6);
    assert_true(stop());
    assert_string_equal(syncs, "L0G0"
                               "L1"
                               "L2G2"
                               "L3G4"
                               "L4G5"
                               "L5G6"
                               "G6");
}

/* Must hold: a guard that is replaced does not come to name a vertex that the log may not have. */
static void no_guard_follows_a_failed_sync(void **state)
{
    (void)state;
    log_fails = true;
    put_last(1);
    await(1);
    cr_disk_use_guard(disk, guard);
    assert_int_equal(guard_syncs, 0);
}

/* Set up: a guard without a vertex, as after a start without the log. Must hold: the next vertex
 * waits for the guard, so a further start retires no additional round. */
static void a_guard_without_a_vertex_goes_first(void **state)
{
    (void)state;
    struct cr_store_failure failure;
    const struct cr_guard_record burned = {.epoch = 1, .round = 4};
    assert_int_equal(cr_guard_write(guard, &burned, &failure), CR_OK);
    put(1, 1, 5);
    await(1);
    put(2, 1, 6);
    await(2);
    assert_true(stop());
    assert_string_equal(syncs, "G0"
                               "L0G0"
                               "L1G2"
                               "G2");
}

/* A vertex that proves that the key has signed more than the guard knows. */
static void put_proof_and_find_mark(void)
{
    struct cr_guard_record record;
    struct cr_store_failure failure;
    bool found;
    put_quietly(3, 1, 0, true);
    cr_disk_kick(disk);
    holds = false;
    await(3);
    assert_true(stop());
    cr_guard_close(guard);
    assert_int_equal(
        cr_guard_open_with("guard", &owner, test_files, &guard, &record, &found, &failure), CR_OK);
    assert_true(record.lost);
}

/* Must hold: the guard is marked as lost, whatever was written together with the proof. */
static void a_lost_guard_stays_marked(void **state)
{
    (void)state;
    put(1, 1, 1);
    await(1);
    put_quietly(2, 1, 2, false);
    put_proof_and_find_mark();
}

static void a_lingering_guard_stays_marked(void **state)
{
    (void)state;
    hold_a_last_vertex();
    put_proof_and_find_mark();
}

static void take_all(void)
{
    struct cr_disk_item item;
    while (cr_disk_take(disk, &item))
        ;
}

/* Set up: a kick without a record, as one that was taken early leaves it, and an own vertex some
 * microseconds later. Must hold: it becomes durable, whatever the thread was doing. */
static void a_vertex_is_synced_whenever_it_arrives(void **state)
{
    (void)state;
    watching = false;
    for (uint32_t round = 1; round <= 20000; round++) {
        cr_disk_kick(disk);
        for (volatile uint32_t spin = 0; spin < round * 7919 % 20000; spin++)
            ;
        put(round, 1, round);
        const uint64_t end_us = cr_now_us() + 100;
        while (cr_disk_durable(disk) < round && cr_now_us() < end_us)
            ; /* without sleeping, so that the two threads stay on two cores */
        await(round);
        take_all();
    }
}

/* Set up: vertices of others without a pause, as at a node without votes. Must hold: they become
 * durable. */
static void a_stream_of_other_vertices_is_synced(void **state)
{
    (void)state;
    watching = false;
    for (uint64_t sequence = 1; cr_disk_durable(disk) == 0; sequence++) {
        assert_true(sequence < PATIENCE_US / 1000);
        put(sequence, 1, 0);
        (void)poll(NULL, 0, 1);
        take_all();
    }
}

/* Must hold: after a failed sync no own vertex of it is sent, and nothing more is synced. */
static void nothing_is_sent_after_a_failure(void **state)
{
    struct cr_store_failure failure;
    (void)state;
    put(1, 1, 1);
    await(1);
    log_fails = true;
    put(2, 1, 2);
    await(2);
    assert_true(cr_disk_failed(disk, &failure));
    assert_int_equal(cr_disk_durable(disk), 1);
    put(3, 1, 3);
    assert_false(stop());
    assert_string_equal(syncs, "L0G0"
                               "L1");
}

static void nothing_is_sent_after_a_failed_guard(void **state)
{
    struct cr_store_failure failure;
    (void)state;
    guard_fails = true;
    put(1, 1, 1); /* waits for its guard */
    await(1);
    assert_true(cr_disk_failed(disk, &failure));
    assert_int_equal(cr_disk_durable(disk), 0);
}

/* Must hold: a stop tells that its own sync has failed. */
static void a_failed_last_sync_is_told(void **state)
{
    (void)state;
    log_fails = true;
    put_quietly(1, 1, 0, false);
    assert_false(stop());
}

/* Set up: the main loop takes no results until there is no room for more. Must hold: the next
 * vertex is written when it has taken them, without another kick. */
static void a_vertex_waits_for_room(void **state)
{
    (void)state;
    watching = false;
    for (uint64_t sequence = 1; sequence <= CR_DISK_ITEMS_MAX; sequence++)
        put(sequence, 1, 0);
    await(CR_DISK_ITEMS_MAX);
    put(CR_DISK_ITEMS_MAX + 1, 1, 1);
    (void)poll(NULL, 0, 50);
    assert_int_equal(cr_disk_durable(disk), CR_DISK_ITEMS_MAX);
    take_all();
    await(CR_DISK_ITEMS_MAX + 1);
}

/* The time has only a lower bound, so a slow machine passes. */
static void an_idle_record_is_synced_later(void **state)
{
    (void)state;
    struct cr_disk_item item = vertex_of(1, 1, 0);
    const uint64_t begin_us = cr_now_us();
    item.is_idle = true;
    assert_true(cr_disk_put(disk, &item));
    cr_disk_kick(disk);
    await(1);
    assert_true(cr_now_us() - begin_us >= UINT64_C(1000) * CR_DISK_IDLE_LINGER_MS);
}

static void a_stop_makes_the_guard_exact(void **state)
{
    (void)state;
    put(1, 1, 1);
    put_last(2);
    assert_true(stop());
    const struct cr_guard_record last = cr_guard_last(guard);
    assert_true(last.round == 2 && !cr_guard_names_vertex(&last));
}

/* Set up: a pause makes the guard exact, and the sync of the next vertex fails. Must hold: the
 * guard allows for that vertex before the log has it, and still does so after the stop. */
static void an_exact_guard_hides_no_vertex(void **state)
{
    (void)state;
    struct cr_disk_item item = vertex_of(1, 1, 1);
    item.is_needed = true;
    assert_true(cr_disk_put(disk, &item));
    cr_disk_kick(disk);
    for (uint32_t ms = 0; guard_syncs < 2; ms++) {
        assert_true(ms < PATIENCE_US / 1000);
        (void)poll(NULL, 0, 1);
    }
    log_fails = true;
    put(2, 1, 2);
    assert_false(stop());
    assert_string_equal(syncs, "L0G0G1G1L1");
    const struct cr_guard_record last = cr_guard_last(guard);
    assert_true(last.round == 1 && cr_guard_names_vertex(&last));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_own_vertex_wakes_once, setup, teardown),
        cmocka_unit_test_setup_teardown(guard_is_one_round_behind_at_most, setup, teardown),
        cmocka_unit_test_setup_teardown(an_awaited_record_wakes_before_the_sync, setup, teardown),
        cmocka_unit_test_setup_teardown(urgent_records_are_not_put_off, setup, teardown),
        cmocka_unit_test_setup_teardown(the_guard_of_a_last_vertex_lingers, setup, teardown),
        cmocka_unit_test_setup_teardown(no_guard_follows_a_failed_sync, setup, teardown),
        cmocka_unit_test_setup_teardown(a_lingering_guard_stays_marked, setup, teardown),
        cmocka_unit_test_setup_teardown(a_guard_without_a_vertex_goes_first, setup, teardown),
        cmocka_unit_test_setup_teardown(a_lost_guard_stays_marked, setup, teardown),
        cmocka_unit_test_setup_teardown(a_vertex_is_synced_whenever_it_arrives, setup, teardown),
        cmocka_unit_test_setup_teardown(a_stream_of_other_vertices_is_synced, setup, teardown),
        cmocka_unit_test_setup_teardown(nothing_is_sent_after_a_failure, setup, teardown),
        cmocka_unit_test_setup_teardown(nothing_is_sent_after_a_failed_guard, setup, teardown),
        cmocka_unit_test_setup_teardown(a_failed_last_sync_is_told, setup, teardown),
        cmocka_unit_test_setup_teardown(an_idle_record_is_synced_later, setup, teardown),
        cmocka_unit_test_setup_teardown(a_stop_makes_the_guard_exact, setup, teardown),
        cmocka_unit_test_setup_teardown(an_exact_guard_hides_no_vertex, setup, teardown),
        cmocka_unit_test_setup_teardown(a_vertex_waits_for_room, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
