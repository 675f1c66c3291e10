/* SPDX-License-Identifier: Apache-2.0 */
#include "os/heap.h"

#include <malloc.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/testing/unit.h"
#include "os/thread.h"

enum { BLOCK_BYTES = 1 << 20, BUSY = 50, QUIET = 5 };

static void pass(uint32_t seconds, uint64_t percent)
{
    static struct cr_heap heap;
    static uint64_t now_us, cpu_us;
    for (uint32_t i = 0; i < 10 * seconds; i++) {
        now_us += 100000;
        cpu_us += 1000 * percent;
        cr_heap_tend(&heap, now_us, cpu_us);
    }
}

/* It writes to one page in the middle. */
static void *new_block(uintptr_t *page)
{
    uint8_t *block = malloc(BLOCK_BYTES);
    assert_non_null(block);
    volatile uint8_t *middle = block + BLOCK_BYTES / 2;
    *middle = 1;
    *page = (uintptr_t)middle - (uintptr_t)middle % (uintptr_t)getpagesize();
    return block;
}

static bool is_resident(uintptr_t page)
{
    uint8_t flags;
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): a pointer must not outlive its block */
    return mincore((void *)page, 1, &flags) == 0 && (flags & 1) != 0;
}

static void only_a_quiet_process_returns_holes(void **state)
{
    uintptr_t hole, used;
    (void)state;
    if (mallinfo2().arena == 0) test_skip("a sanitizer has its own allocator");
    void *first = new_block(&hole), *second = new_block(&used);
    free(first);
    for (uint32_t burst = 0; burst < 5; burst++) {
        pass(15, BUSY);
        pass(5, QUIET);
    }
    assert_true(is_resident(hole));
    pass(6, QUIET);
    assert_false(is_resident(hole));
    assert_true(is_resident(used));
    free(second);
}

static void *use_block(void *page)
{
    free(new_block(page));
    return NULL;
}

static bool thread_keeps_its_block(void)
{
    pthread_t id;
    uintptr_t page;
    assert_true(cr_thread_create(&id, "user", use_block, &page));
    assert_int_equal(pthread_join(id, NULL), 0);
    return is_resident(page);
}

static void threads_follow_the_load(void **state)
{
    (void)state;
    if (mallinfo2().arena == 0) test_skip("a sanitizer has its own allocator");
    pass(12, QUIET);
    assert_false(thread_keeps_its_block());
    pass(2, BUSY);
    assert_true(thread_keeps_its_block());
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_quiet_process_returns_holes),
        cmocka_unit_test(threads_follow_the_load),
    };
    (void)prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0); /* a huge page would fill a hole again */
    cr_heap_prepare();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
