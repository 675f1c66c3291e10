/* SPDX-License-Identifier: Apache-2.0 */
/* The commits that follow from a fixed DAG, down to their digests: every release makes the same.
 * tests/golden/commits.txt has the vertices, encoded, in an order in which a node can get them,
 * then the commits. Validator 0 signs two vertices in each round; validator 2 has crashed after
 * round 7. */
#include <inttypes.h>
#include <stdio.h>

#include "base/testing/unit.h"

#include "core/testing.h"

enum { LINE_MAX_BYTES = 4096 };

static FILE *made;

static void print_commit(const struct cr_effect *effect)
{
    const struct cr_commit *commit = &effect->commit.record;
    char digest[2 * CR_HASH_BYTES + 1];
    if (effect->kind != CR_EFFECT_COMMIT) return;
    fprintf(made, "commit %" PRIu64 " round %u gc %u time %" PRIu64 " leaders", commit->index,
            commit->leader_round, commit->gc_round, commit->timestamp_ms);
    for (uint32_t i = 0; i < commit->leaders_count; i++)
        fprintf(made, " %u", commit->leaders[i].author);
    fprintf(made, " vertices");
    for (uint32_t i = 0; i < commit->vertices_count; i++)
        fprintf(made, " %u@%u", commit->vertices[i].author, commit->vertices[i].round);
    cr_hex_encode(effect->commit.digest.bytes, CR_HASH_BYTES, digest);
    fprintf(made, " digest %s\n", digest);
}

/* "vertex AUTHOR@ROUND HEADER" */
static void deliver_line(const char *line)
{
    static struct cr_header header;
    static uint8_t bytes[LINE_MAX_BYTES];
    const char *hex = strrchr(line, ' ') + 1;
    const size_t count = strcspn(hex, "\n") / 2;
    assert_int_equal(cr_hex_decode(hex, 2 * count, bytes, count), CR_OK);
    assert_int_equal(cr_header_decode(bytes, count, &header), CR_OK);
    deliver(&header);
}

static void a_fixed_dag_gives_the_same_commits(void **state)
{
    (void)state;
    const char *root = getenv("CRETO_ROOT");
    char path[1024], line[LINE_MAX_BYTES], *text, *expected;
    size_t text_bytes, expected_bytes;
    snprintf(path, sizeof path, "%s/tests/golden/commits.txt", root != NULL ? root : "..");
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    made = open_memstream(&text, &text_bytes);
    FILE *commit_lines = open_memstream(&expected, &expected_bytes);

    struct cr_core_config config = usual_config();
    config.observer = true;
    config.round_window = 32;
    config.gc_depth = 8;
    config.score_window = 3;
    on_effect = print_commit;
    start_configured(&config, (struct cr_event){0}, 0);
    while (fgets(line, sizeof line, file) != NULL) {
        if (strncmp(line, "vertex", 6) == 0) deliver_line(line);
        if (strncmp(line, "commit", 6) == 0) fputs(line, commit_lines);
    }
    fclose(file);
    fclose(made);
    fclose(commit_lines);
    assert_true(expected_bytes > 0);
    assert_string_equal(text, expected);
    free(text);
    free(expected);
    free_core();
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_fixed_dag_gives_the_same_commits)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
