/* SPDX-License-Identifier: Apache-2.0 */
/* Why a recovery is refused: a damaged log and a damaged state need different ways out. Method:
 * recover.c runs alone; log and state are the callbacks below. */
#include "base/testing/unit.h"

#include "host/host_internal.h"

static struct cr_host host;
static struct cr_ledger_head executed; /* nothing */
static enum cr_err log_says;
static uint32_t calls, good_calls; /* of begin and end */

/* ---- the parts around it ---- */

void cr_host_step(struct cr_host *h, struct cr_event *event)
{
    (void)h, (void)event;
    fail();
}

void cr_host_note_position(struct cr_host *h, uint32_t round,
                           const struct cr_log_position *position)
{
    (void)h, (void)round, (void)position;
    fail();
}

void cr_drafts_restore(struct cr_host *h, const struct cr_event_vertex *vertex)
{
    (void)h, (void)vertex;
    fail();
}

enum cr_err cr_host_begin_epoch(struct cr_host *h, struct cr_host_failure *failure)
{
    (void)h, (void)failure;
    return CR_OK;
}

enum cr_err cr_host_retire_round(struct cr_host *h, uint32_t round, struct cr_host_failure *failure)
{
    (void)h, (void)round, (void)failure;
    return CR_OK;
}

static enum cr_err next(void *context, struct cr_log_position *position, enum cr_log_kind *kind,
                        uint8_t *buffer, size_t buffer_bytes, size_t *count)
{
    (void)context, (void)position;
    *kind = CR_LOG_VERTEX;
    *count = buffer_bytes;
    memset(buffer, 0, buffer_bytes);
    return log_says;
}

static enum cr_err begin(void *context)
{
    (void)context;
    return calls++ < good_calls ? CR_OK : CR_ERR_CORRUPT;
}

static enum cr_err end(void *context)
{
    return begin(context);
}

static const struct cr_ledger_head *head(void *context)
{
    (void)context;
    return &executed;
}

static enum cr_err recover(struct cr_host_failure *failure)
{
    const size_t bytes = cr_host_recovery_bytes();
    void *memory = aligned_alloc(64, bytes);
    struct cr_arena arena;
    assert_non_null(memory);
    cr_arena_init(&arena, memory, bytes);
    host.io.head = head;
    host.io.log = (struct cr_log_reader){.next = next, .begin = begin, .end = end};
    calls = 0;
    const enum cr_err err = cr_host_recover(&host, &arena, failure);
    free(memory);
    return err;
}

/* ---- tests ---- */

/* Goal: a damaged record is the fault of the log, and is named. */
static void damaged_records_are_refused(void **state)
{
    (void)state;
    struct cr_host_failure failure;
    log_says = CR_ERR_CHECKSUM;
    good_calls = UINT32_MAX;
    assert_int_equal(recover(&failure), CR_ERR_CHECKSUM);
    assert_int_equal(failure.problem, CR_HOST_LOG_DAMAGED);
    assert_int_equal(failure.sequence, 1);
}

/* Goal: no node runs with a core that was restored from a damaged state, even if only the last read
 * has found the damage: a committed vertex may have passed for an uncommitted one. */
static void damaged_states_are_refused(void **state)
{
    (void)state;
    struct cr_host_failure failure;
    log_says = CR_ERR_NOT_FOUND; /* an empty log */
    good_calls = UINT32_MAX;
    assert_int_equal(recover(&failure), CR_OK);
    const uint32_t all = calls;
    assert_true(all >= 2);
    for (good_calls = 0; good_calls < all; good_calls++) {
        assert_int_equal(recover(&failure), CR_ERR_CORRUPT);
        assert_int_equal(failure.problem, CR_HOST_STATE_DAMAGED);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(damaged_records_are_refused),
        cmocka_unit_test(damaged_states_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
