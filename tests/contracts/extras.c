/* SPDX-License-Identifier: Apache-2.0 */
/* Shows strings, wide integers and guards of the C kit to extras.test and wide.js. */
#include <string.h>

#include "creto.h"

#define CHECK(condition) REQUIRE(condition, #condition)

EXPORT(init)
{
    creto_mark_contract();
}

/* {"to":ID,"call":FUNCTION,"with":INPUT} */
EXPORT(relay)
{
    struct json in;
    json_open(&in, creto_input());
    creto_call(json_id(&in, "to"), NULL, json_text(&in, "call"), 0, json_raw(&in, "with"));
}

EXPORT(receiver)
{
    creto_require_receiver(id_from_hex(creto_input()));
}

EXPORT(strings)
{
    const char *s = "abcabd";
    CHECK(strlen(s) == 6 && strnlen(s, 2) == 2);
    CHECK(memcmp(s, s + 3, 2) == 0 && memcmp(s, s + 3, 3) < 0 && memcmp("\xff", s, 1) > 0);
    CHECK(strcmp(s, "abcabd") == 0 && strcmp("ab", s) < 0 && strcmp("\xff", s) > 0);
    CHECK(strncmp(s, "abx", 2) == 0 && strncmp(s, "abx", 3) < 0);
    CHECK(memchr(s, 'c', 3) == s + 2 && !memchr(s, 'c', 2));
    CHECK(strchr(s, 'b') == s + 1 && strchr(s, 0) == s + 6 && !strchr(s, 'x'));
    CHECK(strrchr(s, 'b') == s + 4 && strrchr(s, 0) == s + 6 && !strrchr(s, 'x'));
    CHECK(strstr(s, "abd") == s + 3 && strstr(s, "") == s && !strstr(s, "dx"));
    CHECK(strspn(s, "ba") == 2 && strspn(s, s) == 6 && strcspn(s, "dc") == 2);
    CHECK(strpbrk(s, "dc") == s + 2 && !strpbrk(s, "x"));
    char to[] = "xxxxxxx";
    CHECK(memcmp(strncpy(to, "a", 3), "a\0\0x", 4) == 0); /* lint: allow */
    CHECK(memcmp(strcpy(to, "bcd"), "bcd\0x", 5) == 0);   /* lint: allow */
    CHECK(memcmp(strncat(to, s, 1), "bcda\0x", 6) == 0);  /* lint: allow */
    CHECK(memcmp(strcat(to, "e"), "bcdae\0x", 7) == 0);   /* lint: allow */
}

/* The input has two numbers of 128 bits, and the output each result. */
EXPORT(wide)
{
    typedef unsigned __int128 uint128;
    uint128 in[2];
    memcpy(in, creto_input().data, sizeof in);
    uint128 a = in[0], b = in[1];
    __int128 x = (__int128)a, y = (__int128)b, signed_product;
    uint64_t product;
    uint128 out[] = {
        a * b,
        a / b,
        a % b,
        (uint128)(x / y),
        (uint128)(x % y),
        a << (b & 127),
        a >> (b & 127),
        (uint128)(x >> (b & 127)),
        __builtin_mul_overflow((uint64_t)a, (uint64_t)b, &product),
        __builtin_mul_overflow(x, y, &signed_product),
    };
    creto_output((struct bytes){(const uint8_t *)out, sizeof out});
}

EXPORT(share)
{
    struct json in;
    json_open(&in, creto_input());
    uint64_t a = json_amount(&in, "a"), b = json_amount(&in, "b"), c = json_amount(&in, "c");
    creto_output(amount_to_text(creto_mul_div(a, b, c)));
}

EXPORT(grant)
{
    creto_grant(TEXT("guardian"), id_from_hex(creto_input()));
}

EXPORT(revoke)
{
    creto_revoke(TEXT("guardian"), id_from_hex(creto_input()));
}

EXPORT(stop)
{
    creto_stop();
}

EXPORT(resume)
{
    creto_resume();
}

EXPORT(hours)
{
    creto_require_running();
    creto_output(amount_to_text(creto_running_ms() / 3600000));
}
