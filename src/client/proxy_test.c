/* SPDX-License-Identifier: Apache-2.0 */
#include "client/proxy.h"

#include "base/testing/unit.h"

static bool choose(const char *node, const char *address, const char *list, struct cr_proxy *out)
{
    struct cr_url url;
    assert_true(cr_url_parse(node, strlen(node), &url));
    return cr_proxy_choose(&url, address, list, out);
}

static void exceptions_are_domains_and_networks(void **state)
{
    (void)state;
    static const struct {
        const char *node, *list;
        bool is_used;
    } rows[] = {{"https://a.example", NULL, true},
                {"http://a.example", NULL, false},
                {"https://127.0.0.2", NULL, false},
                {"https://[::1]", NULL, false},
                {"https://a.example", "*", false},
                {"https://a.example", "b, .EXAMPLE", false},
                {"https://a.example", "*.example", false},
                {"https://a.example", "ample,.,b.a.example", true},
                {"https://a.example:7443", "a.example:7443", false},
                {"https://a.example:7443", "a.example:443", true},
                {"https://a.example", "a.example.:443", false},
                {"https://a.example.", "a.example", false},
                {"https://[fd00::1]", "[fd00::1]:443", false},
                {"https://10.1.2.3", "10.0.0.0/15", false},
                {"https://10.2.2.3", "10.0.0.0/15,10.2.2.3/33", true},
                {"https://[fd00::1]", "fd00::/8", false}};
    struct cr_proxy proxy;
    for (size_t i = 0; i < CR_COUNT_OF(rows); i++) {
        assert_true(choose(rows[i].node, "p:3128", rows[i].list, &proxy));
        assert_int_equal(proxy.is_used, rows[i].is_used);
    }
}

static void an_address_may_have_a_password(void **state)
{
    (void)state;
    struct cr_proxy proxy;
    assert_true(choose("https://a", "http://user:p%40ss@p:3128/", NULL, &proxy));
    assert_string_equal(proxy.url.authority, "p:3128");
    assert_string_equal(proxy.authorization, "Basic dXNlcjpwQHNz");
    assert_false(choose("https://a", "socks5://u:p@p:1080", NULL, &proxy));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(exceptions_are_domains_and_networks),
                                       cmocka_unit_test(an_address_may_have_a_password)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
