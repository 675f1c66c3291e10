/* SPDX-License-Identifier: Apache-2.0 */
/* last_copy.c: files that were set aside may go only when the node has others in their place. */
#include <inttypes.h>
#include <stdlib.h>

#include "cli/repair/repair.h"

static bool parse_piece(const char *name, struct cr_commit_range *out)
{
    return cr_part_of(name) == CR_PART_HISTORY && cr_piece_parse_name(strchr(name, '/') + 1, out);
}

/* Without memory, pieces seem to be missing. */
static bool add_piece(void *ranges, const char *name)
{
    struct cr_commit_range range;
    return !parse_piece(name, &range) || cr_commit_ranges_add(ranges, range);
}

/* Finds commits that only the pieces of this repair have. */
static bool find_gap(const char *data, const json_t *record, struct cr_commit_range *out)
{
    const json_t *moves = json_object_get(record, "moves");
    struct cr_commit_ranges present = {0};
    bool has_gap = false;
    (void)!cr_part_list(data, CR_PART_HISTORY, add_piece, &present);
    cr_commit_ranges_join(&present);
    for (size_t i = 0; !has_gap && i < json_array_size(moves); i++) {
        const char *name = json_string_value(json_array_get(json_array_get(moves, i), 0));
        has_gap = parse_piece(name, out) && cr_commit_ranges_miss(&present, out);
    }
    free(present.list);
    return has_gap;
}

int cr_repair_check_replaced(const struct cr_config *config, const json_t *record)
{
    static const enum cr_part parts[] = {CR_PART_LOG, CR_PART_STATE, CR_PART_CERTIFICATES};
    struct cr_commit_range gap;
    if (!cr_plan_keeps_files(config->data, record)) return CR_EXIT_OK;
    for (size_t i = 0; i < CR_COUNT_OF(parts); i++) {
        const char *name = cr_part_name(parts[i]);
        if (json_object_get(json_object_get(record, "parts"), name) == NULL ||
            cr_part_exists(config->data, parts[i]))
            continue;
        return cr_cli_fail(CR_EXIT_CONFLICT,
                           "this repair has the only %s of the node: start the node, and wait "
                           "until it is ready",
                           name);
    }
    const bool may_forget = !config->archive && (cr_config_is_set(config, "storage.keep_days") ||
                                                 cr_config_is_set(config, "storage.keep_bytes"));
    if (may_forget || !find_gap(config->data, record, &gap)) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_CONFLICT,
                       "this repair has the node's only history of commits %" PRIu64 " to %" PRIu64
                       ": let the node run until it has fetched them",
                       gap.first, gap.last);
}
