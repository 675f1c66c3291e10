/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/losses.h"

#include "store/repair/inspect.h"
#include "json/value.h"

/* The distance between two listed commits grows by one after so many commits. */
enum { DENSE_COMMITS = 2048 };

/* Digest, time and number of transactions, from the state or else from a piece of the history. */
static bool read_commit(const struct cr_stopped_node *node, struct cr_history_cursor *cursor,
                        uint64_t index, struct cr_commit_row *out)
{
    if (index <= node->head.index && cr_state_reader_commit(node->reader, index, out)) return true;
    if (cr_history_seek(cursor, index, CR_COMMIT_END) != CR_OK) return false;
    *out = (struct cr_commit_row){.index = index,
                                  .digest = cursor->item.digest,
                                  .timestamp_ms = cursor->item.timestamp_ms,
                                  .txs_count = cursor->item.txs_count};
    return true;
}

void cr_losses_describe_history(const struct cr_stopped_node *node, json_t *manifest)
{
    json_t *list = json_array();
    struct cr_history_cursor cursor = {.history = node->history};
    struct cr_commit_row row;
    for (uint64_t back = 1;
         back < node->head.index && read_commit(node, &cursor, node->head.index - back, &row);
         back += 1 + back / DENSE_COMMITS)
        json_array_append_new(list,
                              json_pack("[I,o]", (json_int_t)row.index, cr_json_id(&row.digest)));
    cr_history_cursor_close(&cursor);
    json_object_set_new(manifest, "commits", list);
    json_object_set_new(manifest, "first_commit",
                        json_integer((json_int_t)cr_history_floor(node->history) + 1));
}

struct comparison {
    const struct cr_stopped_node *node;
    struct cr_history_cursor cursor;
    uint64_t kept, lost; /* the last commit that is known to be kept, the first that is lost */
};

static void compare_commit(struct comparison *c, uint64_t index, const struct cr_hash *digest)
{
    struct cr_commit_row row = {.digest = c->node->head.commit_digest};
    if (index <= c->kept || index >= c->lost) return;
    if (index != c->node->head.index && !read_commit(c->node, &c->cursor, index, &row)) return;
    *(cr_hash_equal(&row.digest, digest) ? &c->kept : &c->lost) = index;
}

static struct cr_losses count_losses(struct comparison *c)
{
    const struct cr_ledger_head *head = &c->node->head;
    struct cr_history_stats pieces;
    struct cr_commit_row row;
    cr_history_stats(c->node->history, &pieces);
    const uint64_t last = cr_max(cr_max(head->index, pieces.newest), c->node->logged_commit);
    struct cr_losses losses = {.common = c->kept,
                               .commits = last - c->kept,
                               .last_ms = head->timestamp_ms,
                               .is_log_short = pieces.newest > cr_max(head->index, c->kept)};
    uint64_t index = cr_max(c->kept, cr_history_floor(c->node->history)), counted = 0;
    for (; index < last && read_commit(c->node, &c->cursor, index + 1, &row); index++, counted++) {
        losses.transactions += row.txs_count;
        losses.last_ms = cr_max(losses.last_ms, row.timestamp_ms);
    }
    losses.is_partial = counted < losses.commits;
    losses.is_exact = losses.commits == 0 || (c->lost == c->kept + 1 && !losses.is_partial);
    return losses;
}

struct cr_losses cr_losses_find(const struct cr_stopped_node *node,
                                const struct cr_commit *recovery, const json_t *manifest)
{
    if (!node->history) return (struct cr_losses){.is_exact = true};
    const json_t *commits = json_object_get(manifest, "commits");
    const json_int_t first = json_integer_value(json_object_get(manifest, "first_commit"));
    struct comparison c = {.node = node, .cursor.history = node->history, .lost = recovery->index};
    compare_commit(&c, recovery->index - 1, &recovery->previous);
    const uint64_t proven = c.kept;
    for (size_t i = 0; i < json_array_size(commits); i++) {
        const json_t *pair = json_array_get(commits, i);
        struct cr_hash digest;
        if (cr_json_read_hex(json_array_get(pair, 1), digest.bytes, CR_HASH_BYTES))
            compare_commit(&c, (uint64_t)json_integer_value(json_array_get(pair, 0)), &digest);
    }
    struct cr_losses losses = count_losses(&c);
    cr_history_cursor_close(&c.cursor);
    losses.is_claimed = c.kept > proven;
    const uint64_t older = first > 0 ? cr_min((uint64_t)first - 1, node->head.index) : 0;
    if (older > cr_history_floor(node->history)) losses.older_until = older;
    return losses;
}

struct cr_reached cr_losses_find_aside(struct cr_repair_job *job,
                                       const struct cr_stopped_node *node,
                                       const struct cr_commit *recovery)
{
    const struct cr_reach reach = cr_reach_find_aside(job, &node->genesis->id);
    const struct cr_reached aside = cr_reach_newest(&reach);
    /* An earlier recovery has given up what is left of earlier eras. */
    const struct cr_reached kept = {.commit = recovery->index - 1,
                                    .era = cr_min(node->head.epoch.number, recovery->epoch) /
                                           CR_ERA_EPOCHS};
    const bool is_rival = aside.era == kept.era && aside.commit == kept.commit &&
                          !cr_hash_equal(&aside.digest, &recovery->previous);
    if (is_rival || cr_reached_is_before(&kept, &aside)) return aside;
    if (node->former_commit <= cr_max(kept.commit, node->head.index)) return (struct cr_reached){0};
    return (struct cr_reached){.commit = node->former_commit, .era = kept.era};
}

static void warn_of_damage(void *job, enum cr_damage damage, const char *name)
{
    if (damage != CR_DAMAGE_STATE && damage != CR_DAMAGE_ENTRIES) return;
    cr_repair_warn(
        job,
        "warning: %s is damaged, so nodes that need this state will wait for it. Before anybody "
        "signs, run 'creto repair --from BACKUP' here, or choose another node",
        name);
}

void cr_losses_warn_of_damage(struct cr_repair_job *job, const struct cr_hash *genesis_id)
{
    struct cr_state_patches patches = {0}; /* the node corrects single bits when it reads them */
    struct cr_store_failure failure;
    const struct cr_inspection inspection = {.io = job->io,
                                             .data = job->config->data,
                                             .genesis_id = *genesis_id,
                                             .is_state_only = true,
                                             .patches = &patches,
                                             .context = job,
                                             .found = warn_of_damage};
    if (cr_inspect(&inspection, &failure) != CR_OK)
        cr_repair_warn(job, "warning: the state is not checked for damage: %s", failure.text);
    cr_state_patches_free(&patches);
}
