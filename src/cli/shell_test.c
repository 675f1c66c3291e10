/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/shell.h"

#include <stdio.h>
#include <string.h>

#include "base/testing/unit.h"

/* Must hold: a shell that prints the quoted word returns the original. */
static void the_shell_reads_the_same_word(void **state)
{
    (void)state;
    static const char *const words[] = {
        "/srv/a b/node0", "it's", "''", "", "$HOME `id` \"x\" \\", "~/x", "*", "#1", "a\nb"};
    for (uint32_t i = 0; i < CR_COUNT_OF(words); i++) {
        char quoted[CR_SHELL_WORD_BYTES], command[CR_SHELL_WORD_BYTES + 16], read[64] = "";
        (void)snprintf(command, sizeof command, "printf %%s %s", cr_shell_word(words[i], quoted));
        FILE *out = popen(command, "r"); /* lint: allow: this tests the shell itself */
        assert_non_null(out);
        assert_int_equal(fread(read, 1, sizeof read - 1, out), strlen(words[i]));
        assert_int_equal(pclose(out), 0);
        assert_string_equal(read, words[i]);
    }
}

static void plain_words_stay_plain(void **state)
{
    (void)state;
    char quoted[CR_SHELL_WORD_BYTES], longest[CR_PATH_BYTES_MAX + 2];
    assert_string_equal(cr_shell_word("/var/lib/creto-1/a.json", quoted),
                        "/var/lib/creto-1/a.json");
    memset(longest, '\'', sizeof longest - 1);
    longest[sizeof longest - 1] = 0;
    assert_int_equal(strlen(cr_shell_word(longest, quoted)), CR_SHELL_WORD_BYTES - 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_shell_reads_the_same_word),
        cmocka_unit_test(plain_words_stay_plain),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
