/* SPDX-License-Identifier: Apache-2.0 */
/* What a recovery costs a node with 10 commits of one transaction each. The test is its state and
 * its history. */
#include "base/testing/unit.h"

#include "repair/losses.h"

static uint64_t unreadable; /* this commit; 0: none */

/* The author of the manifest has other commits after `fork`. */
static struct cr_hash digest_of(uint64_t commit, uint64_t fork)
{
    return (struct cr_hash){{(uint8_t)commit, commit > fork}};
}

bool cr_state_reader_commit(struct cr_state_reader *reader, uint64_t index,
                            struct cr_commit_row *out)
{
    (void)reader;
    *out = (struct cr_commit_row){.index = index, .digest = digest_of(index, 10), .txs_count = 1};
    return index != unreadable;
}

enum cr_err cr_history_seek(struct cr_history_cursor *cursor, uint64_t commit, uint32_t position)
{
    (void)cursor, (void)commit, (void)position;
    return CR_ERR_UNAVAILABLE;
}

void cr_history_cursor_close(struct cr_history_cursor *cursor)
{
    (void)cursor;
}

uint64_t cr_history_floor(struct cr_history *history)
{
    (void)history;
    return 0;
}

void cr_history_stats(struct cr_history *history, struct cr_history_stats *out)
{
    (void)history;
    *out = (struct cr_history_stats){0};
}

/* The manifest keeps 7 commits, and its author has the history from commit 3 on. */
static struct cr_losses find_losses(uint64_t fork, uint64_t unreadable_commit)
{
    const struct cr_stopped_node node = {.head = {.index = 10, .commit_digest = digest_of(10, 10)},
                                         .history = (struct cr_history *)&unreadable};
    const struct cr_commit recovery = {.index = 8, .previous = digest_of(7, fork)};
    json_t *manifest = json_pack("{s:i,s:[]}", "first_commit", 3, "commits");
    for (uint64_t commit = 6; commit >= 3; commit--) {
        const struct cr_hash digest = digest_of(commit, fork);
        json_array_append_new(json_object_get(manifest, "commits"),
                              json_pack("[I,o]", (json_int_t)commit, cr_json_id(&digest)));
    }
    unreadable = unreadable_commit;
    const struct cr_losses losses = cr_losses_find(&node, &recovery, manifest);
    json_decref(manifest);
    return losses;
}

static void commits_after_the_kept_one_are_lost(void **state)
{
    (void)state;
    const struct cr_losses losses = find_losses(7, 0);
    assert_true(losses.common == 7 && losses.commits == 3 && losses.transactions == 3);
    assert_true(losses.is_exact && !losses.is_claimed);
    assert_int_equal(losses.older_until, 2);
}

/* Nobody signs the list of digests. */
static void the_place_of_a_fork_is_a_claim(void **state)
{
    (void)state;
    const struct cr_losses losses = find_losses(4, 0);
    assert_true(losses.common == 4 && losses.transactions == 6);
    assert_true(losses.is_exact && losses.is_claimed);
}

static void an_unreadable_commit_makes_the_answer_inexact(void **state)
{
    (void)state;
    for (uint64_t commit = 4; commit <= 10; commit++) {
        const struct cr_losses losses = find_losses(4, commit);
        assert_true(losses.common <= 4 && losses.is_partial && !losses.is_exact);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(commits_after_the_kept_one_are_lost),
        cmocka_unit_test(the_place_of_a_fork_is_a_claim),
        cmocka_unit_test(an_unreadable_commit_makes_the_answer_inexact),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
