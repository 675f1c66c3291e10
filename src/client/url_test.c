/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include "client/url.h"

static bool parse_url(const char *text, struct cr_url *out)
{
    return cr_url_parse(text, strlen(text), out);
}

static void only_http_urls_are_accepted(void **state)
{
    (void)state;
    struct cr_url url;
    assert_true(parse_url("http://127.0.0.1:7080", &url));
    assert_string_equal(url.host, "127.0.0.1");
    assert_string_equal(url.port, "7080");
    assert_string_equal(url.authority, "127.0.0.1:7080");
    assert_true(parse_url("http://a.example/", &url));
    assert_string_equal(url.port, "80");
    assert_true(parse_url("http://a.example:65535", &url));
    assert_true(parse_url("http://[::1]:7", &url));
    assert_string_equal(url.host, "::1");
    assert_string_equal(url.authority, "[::1]:7");
    assert_true(parse_url("https://a/#bank-a", &url) && url.is_https);
    assert_string_equal(url.origin, "https://a:443");
    assert_string_equal(url.name, "bank-a");
    assert_true(parse_url("https://a/ledger/one/#bank-a", &url));
    assert_string_equal(url.origin, "https://a:443/ledger/one");
    static const char *const bad[] = {"",
                                      "http://",
                                      "ftp://a:1",
                                      "http://a#",
                                      "http://a#b c",
                                      "https://u:p@a",
                                      "a:1",
                                      "http://a:",
                                      "http://:1",
                                      "http://a:1x",
                                      "http://a b:1",
                                      "http://[",
                                      "http://[::1]x",
                                      "http://a:123456",
                                      "http://a:65536",
                                      "http://a/x?y",
                                      "http://a\r\nb:1"};
    for (uint32_t i = 0; i < CR_COUNT_OF(bad); i++)
        assert_false(parse_url(bad[i], &url));
}

static void special_characters_are_escaped(void **state)
{
    (void)state;
    char out[32];
    assert_true(cr_http_escape("a/b-c d%\xff", 9, out, sizeof out));
    assert_string_equal(out, "a/b-c%20d%25%FF");
    assert_false(cr_http_escape("aaaa", 4, out, 4));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_http_urls_are_accepted),
                                       cmocka_unit_test(special_characters_are_escaped)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
