/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/recover/losses.h"

#include <inttypes.h>

#include "cli/cli.h"

/* The distance between two listed commits grows by one after so many commits. */
enum { DENSE_COMMITS = 2048 };

json_t *cr_losses_list_commits(const struct cr_stopped_node *node)
{
    json_t *list = json_array();
    struct cr_commit_row row;
    for (uint64_t back = 1; back < node->head.index &&
                            cr_state_reader_commit(node->reader, node->head.index - back, &row);
         back += 1 + back / DENSE_COMMITS)
        json_array_append_new(list,
                              json_pack("[I,o]", (json_int_t)row.index, cr_json_id(&row.digest)));
    return list;
}

struct bounds {
    uint64_t kept, lost; /* the last commit that is known to be kept, the first that is lost */
};

static void compare_commit(const struct cr_stopped_node *node, uint64_t index,
                           const struct cr_hash *digest, struct bounds *bounds)
{
    struct cr_commit_row row = {.digest = node->head.commit_digest};
    if (index <= bounds->kept || index >= bounds->lost || index > node->head.index) return;
    if (index < node->head.index && !cr_state_reader_commit(node->reader, index, &row)) return;
    *(cr_hash_equal(&row.digest, digest) ? &bounds->kept : &bounds->lost) = index;
}

struct cr_losses cr_losses_find(const struct cr_stopped_node *node,
                                const struct cr_commit *recovery, const json_t *commits)
{
    struct bounds bounds = {.lost = recovery->index};
    struct cr_commit_row row;
    compare_commit(node, recovery->index - 1, &recovery->previous, &bounds);
    for (size_t i = 0; i < json_array_size(commits); i++) {
        const json_t *pair = json_array_get(commits, i);
        struct cr_hash digest;
        if (cr_json_read_hex(json_array_get(pair, 1), digest.bytes, CR_HASH_BYTES))
            compare_commit(node, (uint64_t)json_integer_value(json_array_get(pair, 0)), &digest,
                           &bounds);
    }
    struct cr_losses losses = {.common = bounds.kept,
                               .commits = node->head.index - bounds.kept,
                               .last_ms = node->head.timestamp_ms};
    uint64_t index = node->head.index;
    for (; index > bounds.kept && cr_state_reader_commit(node->reader, index, &row); index--)
        losses.transactions += row.txs_count;
    losses.is_exact =
        losses.commits == 0 || (bounds.lost == bounds.kept + 1 && index == bounds.kept);
    return losses;
}

void cr_losses_print(const struct cr_losses *losses)
{
    char time[CR_CLI_TIME_BYTES];
    if (losses->commits == 0) {
        puts("loses       nothing that this node has");
        return;
    }
    printf("%-11s %" PRIu64 " transaction%s of this node, from commit %" PRIu64
           " to commit %" PRIu64 " of %s\n",
           losses->is_exact ? "loses" : "may lose", losses->transactions,
           losses->transactions == 1 ? "" : "s", losses->common + 1,
           losses->common + losses->commits, cr_cli_time(losses->last_ms, time));
    if (!losses->is_exact)
        puts("            not all of these commits can be compared; without a "
             "fork, those up to the kept one stay");
}
