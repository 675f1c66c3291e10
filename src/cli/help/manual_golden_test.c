/* SPDX-License-Identifier: Apache-2.0 */
/* The tables of commands, and the reference page that is made from them. With CR_GOLDEN_REWRITE set
 * (`make golden`), the test writes that page. */
#include "base/testing/unit.h"

#include <stdlib.h>
#include <string.h>

#include "cli/help/help.h"

enum { PAGE_BYTES_MAX = 128 * 1024 };

static void the_page_is_current(void **state)
{
    static char stored[PAGE_BYTES_MAX];
    const char *root = getenv("CRETO_ROOT");
    const bool rewrites = getenv("CR_GOLDEN_REWRITE") != NULL;
    char path[4096], *made = NULL;
    size_t made_count = 0;
    (void)state;
    FILE *out = open_memstream(&made, &made_count);
    assert_non_null(out);
    cr_manual_markdown(out);
    assert_int_equal(fclose(out), 0);
    (void)snprintf(path, sizeof path, "%s/docs/reference/commands.md", root ? root : ".");
    FILE *file = fopen(path, rewrites ? "w+" : "r");
    assert_non_null(file);
    if (rewrites) assert_true(fputs(made, file) >= 0);
    assert_int_equal(fseek(file, 0, SEEK_SET), 0);
    stored[fread(stored, 1, sizeof stored - 1, file)] = 0;
    assert_int_equal(fclose(file), 0);
    const bool is_same = strcmp(stored, made) == 0;
    free(made);
    if (!is_same) fail_msg("%s differs from the tables of commands: run make golden", path);
}

/* Else the help would not lead to it, or another command would hide it. */
static void each_command_has_a_subject_and_names_of_its_own(void **state)
{
    const struct cr_command *command;
    (void)state;
    for (size_t i = 0; (command = cr_command_at(i)) != NULL; i++) {
        const struct cr_subject *subject = cr_subjects;
        char first[32];
        (void)snprintf(first, sizeof first, "%.*s", (int)strcspn(command->name, " "),
                       command->name);
        while (subject->word != NULL && strcmp(subject->word, first) != 0)
            subject++;
        if (subject->word == NULL) fail_msg("'%s' is not among the subjects", first);
        assert_ptr_equal(cr_command_find(command->name, NULL), command);
        if (command->alias != NULL)
            assert_ptr_equal(cr_command_find(command->alias, NULL), command);
        assert_non_null(strstr(command->example, command->name));
    }
}

static void released_names_still_work(void **state)
{
    static const char *const names[][3] = {
        {"account", NULL, "account show"},    {"approve", NULL, "proposal approve"},
        {"backup", "create", "backup new"},   {"commits", NULL, "commit list"},
        {"keys", "list", "key list"},         {"keys", "new", "key new"},
        {"keys", "show", "key show"},         {"offences", NULL, "offence list"},
        {"proposals", NULL, "proposal list"}, {"protocol", NULL, "protocol show"},
        {"rewards", NULL, "epoch rewards"},   {"service", NULL, "epoch service"},
        {"settings", NULL, "settings show"},  {"validators", NULL, "validator list"},
        {"--version", NULL, "version"}};
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(names); i++) {
        const struct cr_command *command = cr_command_find(names[i][0], names[i][1]);
        assert_string_equal(command != NULL ? command->name : "", names[i][2]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_page_is_current),
        cmocka_unit_test(each_command_has_a_subject_and_names_of_its_own),
        cmocka_unit_test(released_names_still_work)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
