/* SPDX-License-Identifier: Apache-2.0 */
/* The tables of commands, and the reference page that is made from them. With CR_GOLDEN_REWRITE set
 * (`make golden`), the test writes that page. */
#include "base/testing/golden.h"

#include <stdlib.h>
#include <string.h>

#include "cli/help/help.h"

static void the_page_is_current(void **state)
{
    (void)state;
    golden_expect_printed("docs/reference/commands.md", cr_manual_markdown);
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
