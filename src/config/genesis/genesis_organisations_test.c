/* SPDX-License-Identifier: Apache-2.0 */
#include "base/testing/unit.h"

#include <stdio.h>

#include "config/genesis/genesis_internal.h"
#include "wire/commit.h"

static struct cr_genesis genesis;
static struct cr_config_failure failure;

/* Reads both members from a text in which each @ is the only account of the genesis. */
static enum cr_err decode(uint32_t protocol, const char *text, json_t **root)
{
    char json[2048] = "", hex[2 * CR_HASH_BYTES + 1];
    genesis = (struct cr_genesis){.protocol = protocol, .accounts_count = 1};
    genesis.accounts[0].key.alg = CR_ALG_MLDSA44;
    const struct cr_hash id = cr_public_key_account(&genesis.accounts[0].key);
    cr_hex_encode(id.bytes, CR_HASH_BYTES, hex);
    for (size_t at = 0; *text != 0; text++) {
        if (*text == '@')
            at += (size_t)snprintf(json + at, sizeof json - at, "\"account\":\"%s\"", hex);
        else
            json[at++] = *text == '\'' ? '"' : *text;
    }
    *root = json_loads(json, 0, NULL);
    assert_non_null(*root);
    const enum cr_err err = cr_genesis_decode_organisations(*root, &genesis, &failure);
    return err == CR_OK ? cr_genesis_check_organisations(&genesis, &failure) : err;
}

static void both_members_are_written_as_they_were_read(void **state)
{
    static const char text[] =
        "{'organisations':[{@,'transactions':0,'bytes':9223372036854775807,'accounts':1}],"
        "'prefixes':[{@,'prefix':'bank/'},{@,'prefix':'/'}]}";
    json_t *read, *written = json_object();
    (void)state;
    assert_int_equal(decode(CR_PROTOCOL_2, text, &read), CR_OK);
    assert_int_equal(genesis.organisations[0].quota.bytes, INT64_MAX);
    assert_true(cr_genesis_encode_organisations(&genesis, written));
    assert_true(json_equal(read, written));
    json_decref(read);
    json_decref(written);
    assert_int_equal(decode(CR_PROTOCOL_1, text, &read), CR_ERR_CONFIG);
    json_decref(read);
}

#define QUOTA  "'transactions':1,'bytes':1,'accounts':1"
#define NOBODY "'account':'0101010101010101010101010101010101010101010101010101010101010101'"
#define K64    "kkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkk"

static void wrong_members_are_explained(void **state)
{
    static const char *const cases[][2] = {
        {"{'organisations':[{@," QUOTA "},{@," QUOTA "}]}", "organisations[1]: it is there twice"},
        {"{'organisations':[{" NOBODY "," QUOTA "}]}", "no account or group"},
        {"{'organisations':[{'account':'01'," QUOTA "}]}", "hexadecimal"},
        {"{'organisations':[{@,'transactions':-1,'bytes':1,'accounts':1}]}", "from 0 to"},
        {"{'organisations':[{@,'transactions':1,'accounts':1}]}", "bytes"},
        {"{'organisations':[7]}", "organisations[0]"},
        {"{'prefixes':[{@,'prefix':'a/'},{@,'prefix':'a/'}]}", "prefixes[1]: it is there twice"},
        {"{'prefixes':[{" NOBODY ",'prefix':'a/'}]}", "no account or group"},
        {"{'prefixes':[{@,'prefix':'a/b/'}]}", "one slash"},
        {"{'prefixes':[{@,'prefix':''}]}", "one slash"},
        {"{'prefixes':[{@,'prefix':'" K64 K64 K64 K64 "/'}]}", "at most 256 bytes"},
    };
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(cases); i++) {
        json_t *root;
        assert_int_equal(decode(CR_PROTOCOL_2, cases[i][0], &root), CR_ERR_CONFIG);
        if (strstr(failure.text, cases[i][1]) == NULL) fail_msg("%s", failure.text);
        json_decref(root);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_members_are_written_as_they_were_read),
        cmocka_unit_test(wrong_members_are_explained),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
