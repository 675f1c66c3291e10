/* SPDX-License-Identifier: Apache-2.0 */
/* Set up: nodes list one grant on each page. Must hold: a stranger cannot make the list too long to
 * read, and one node cannot make it endless. */
#include "client/testing/mock_nodes.h"

#include "client/seal/prover.h"

enum { PAGES = 2100, ENDLESS = 1000000 };

static const char *page_of(const char *path, unsigned long pages)
{
    static char page[256];
    char next[64] = "";
    const char *cursor = strstr(path, "cursor=1.");
    const unsigned long number = cursor ? strtoul(cursor + strlen("cursor=1."), NULL, 10) : 1;
    if (number < pages) (void)snprintf(next, sizeof next, ",\"next\":\"1.%lu\"", number + 1);
    (void)snprintf(
        page, sizeof page,
        "{\"commit_index\":1,\"records\":[{\"key\":\"g/%07lu\",\"value\":\"\"" REST_OF_RECORD
        "}]%s}",
        number, next);
    return page;
}

static const char *long_list(const char *path)
{
    return page_of(path, PAGES);
}

static const char *endless_list(const char *path)
{
    return page_of(path, ENDLESS);
}

static uint32_t listed;

static void count_record(void *context, const struct cr_listed *record)
{
    (void)context, (void)record;
    assert_true(++listed < 2 * PAGES);
}

static enum cr_err list_at_first_node(void)
{
    static struct cr_prover prover;
    prover.client = client;
    listed = 0;
    return cr_prover_list(&prover, "g/", NULL, count_record, NULL);
}

static void a_long_list_is_read_to_its_end(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, NULL)->answer_to = long_list;
    add(1, NULL)->answer_to = long_list;
    assert_int_equal(list_at_first_node(), CR_OK);
    assert_int_equal(listed, PAGES);
    stop();
}

static void two_nodes_end_the_endless_list_of_a_third(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    for (uint8_t i = 0; i < 3; i++)
        add(i, NULL)->answer_to = i == 0 ? endless_list : long_list;
    assert_int_equal(list_at_first_node(), CR_OK);
    assert_true(listed >= PAGES);
    stop();
}

static void a_list_that_no_other_node_confirms_fails(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, NULL)->answer_to = endless_list;
    assert_int_equal(list_at_first_node(), CR_ERR_UNAVAILABLE);
    add(1, "{\"type\":\"urn:creto:problem:pruned\"}")->status = 410;
    assert_int_not_equal(list_at_first_node(), CR_OK);
    stop();
}

static void a_list_that_repeats_a_page_fails(void **state)
{
    (void)state;
    start(false, CR_TRANSPORT_TCP);
    add(0, page_of("", ENDLESS));
    add(1, page_of("", ENDLESS));
    assert_int_equal(list_at_first_node(), CR_ERR_UNAVAILABLE);
    stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_long_list_is_read_to_its_end),
        cmocka_unit_test(two_nodes_end_the_endless_list_of_a_third),
        cmocka_unit_test(a_list_that_no_other_node_confirms_fails),
        cmocka_unit_test(a_list_that_repeats_a_page_fails),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
