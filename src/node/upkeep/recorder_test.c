/* SPDX-License-Identifier: Apache-2.0 */
#include "node/upkeep/recorder.h"

#include <signal.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "core/testing.h"
#include "node/crash.h"
#include "store/testing.h"

enum { FILE_BYTES = 64 * 1024 * 1024, EVENTS = 20000 }; /* they fill the buffer several times */

/* Records in a process of its own, which ends with `number`; 0: it closes the recorder. */
static _Noreturn void record_and_end(const char *path, const char *state_path, int number)
{
    static const struct cr_hash genesis = {{1}};
    const struct cr_core_config config = usual_config();
    struct cr_store_failure failure;
    struct cr_ledger_head head;
    struct cr_state_db *db;
    bool rebuilt;
    (void)signal(SIGABRT, SIG_DFL);
    cr_crash_forbid_dumps();
    if (cr_state_db_open(state_path, &genesis, &db, &head, &rebuilt, &failure) != CR_OK) _exit(1);
    struct cr_recorder *recorder = cr_recorder_open(path, FILE_BYTES);
    cr_crash_watch(db);
    cr_crash_note_ready();
    cr_crash_watch_recorder(recorder);
    start_configured(&config, (struct cr_event){0}, 0);
    cr_recorder_begin(recorder, core, &config);
    for (uint32_t i = 0; i < EVENTS; i++)
        cr_recorder_add(recorder, &(struct cr_event){.kind = CR_EVENT_TICK, .now_us = i + 1});
    if (number != 0) (void)raise(number);
    cr_recorder_close(recorder);
    _exit(0);
}

static uint64_t events_after(int number)
{
    const struct test_path path = path_of(number == SIGKILL ? "killed"
                                          : number          ? "crashed"
                                                            : "closed");
    uint64_t segment, events;
    int status;
    const pid_t child = fork();
    if (child == 0) record_and_end(path.text, path_of("state").text, number);
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, number);
    const int fd = open(path.text, O_RDONLY | O_CLOEXEC);
    void *file = mmap(NULL, FILE_BYTES, PROT_READ, MAP_SHARED, fd, 0);
    assert_true(file != MAP_FAILED);
    cr_recording_end(file, FILE_BYTES, &segment, &events);
    munmap(file, FILE_BYTES);
    close(fd);
    return events;
}

/* The event at which an assertion fails is the one that matters most. */
static void only_a_kill_loses_the_newest_events(void **state)
{
    (void)state;
    assert_int_equal(events_after(0), EVENTS);
    assert_int_equal(events_after(SIGABRT), EVENTS);
    assert_in_range(events_after(SIGKILL), EVENTS / 2, EVENTS - 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {STORE_TEST(only_a_kill_loses_the_newest_events)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
