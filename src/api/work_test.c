/* SPDX-License-Identifier: Apache-2.0 */
#include "base/unit.h"

#include <semaphore.h>

#include "api/request.h"

enum { LONG_ONES = 8, ALL = LONG_ONES + 2 };

static struct cr_request *served[ALL];
static uint32_t served_count;
static sem_t begun, may_go_on;

static void serve(struct cr_request *request)
{
    served[served_count++] = request;
    if (served_count > 1) return;
    sem_post(&begun);
    sem_wait(&may_go_on);
}

/* Goal: a quick request does not wait for slow ones that came before it, and each kind is served
 * in order. Method: all are put while the first one is being served. */
static void expect_passing(enum cr_work_queue quick, enum cr_work_queue slow)
{
    served_count = 0;
    struct cr_request *requests = calloc(ALL, sizeof *requests);
    struct cr_work *work = cr_work_start(serve);
    assert_true(sem_init(&begun, 0, 0) == 0 && sem_init(&may_go_on, 0, 0) == 0);
    for (uint32_t i = 0; i < ALL; i++) {
        requests[i].queue = i < ALL - 1 ? slow : quick;
        assert_true(cr_work_put(work, &requests[i]));
        if (i == 0) sem_wait(&begun);
    }
    sem_post(&may_go_on);
    cr_work_stop(work);
    assert_int_equal(served_count, ALL);
    const bool second = served[1] == &requests[ALL - 1];
    assert_true(second || served[2] == &requests[ALL - 1]);
    assert_ptr_equal(served[ALL - 1], &requests[ALL - 2]);
    assert_ptr_equal(served[ALL - 2], &requests[ALL - 3]);
    assert_false(cr_work_put(work, &requests[0]));
    cr_work_free(work);
    free(requests);
}

static void short_ones_pass_long_ones(void **state)
{
    (void)state;
    expect_passing(CR_WORK_SHORT, CR_WORK_LONG);
}

static void transactions_pass_reads(void **state)
{
    (void)state;
    expect_passing(CR_WORK_TRANSACTIONS, CR_WORK_SHORT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(transactions_pass_reads),
                                       cmocka_unit_test(short_ones_pass_long_ones)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
