/* SPDX-License-Identifier: Apache-2.0 */
/* last_copy.c: files that were set aside may go only when the node has others in their place. */
#include <inttypes.h>
#include <stdlib.h>

#include "repair/repair.h"
#include "store/log/survey.h"
#include "wire/commit_record.h"

/* ---- the history ---- */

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
    (void)!cr_part_list(&cr_files_system, data, CR_PART_HISTORY, add_piece, &present);
    cr_commit_ranges_join(&present);
    for (size_t i = 0; !has_gap && i < json_array_size(moves); i++) {
        const char *name = json_string_value(json_array_get(json_array_get(moves, i), 0));
        has_gap = parse_piece(name, out) && cr_commit_ranges_miss(&present, out);
    }
    free(present.list);
    return has_gap;
}

/* ---- log and state ---- */

/* The commits of a log. Zeros: it has none, or is of another chain. */
struct reach {
    uint64_t first, last, era;
};

static bool note_commit(void *context, enum cr_log_kind kind, const uint8_t *body, size_t bytes)
{
    struct reach *reach = context;
    struct cr_commit_record record;
    struct cr_commit_view commit;
    if (kind != CR_LOG_COMMIT || cr_commit_record_open(body, bytes, &record, &commit) != CR_OK)
        return true;
    if (reach->first == 0) reach->first = commit.head.index;
    reach->last = commit.head.index;
    reach->era = (commit.head.epoch + 1) / CR_ERA_EPOCHS; /* a recovery commit begins its era */
    return true;
}

static int find_reach(const char *path, const struct cr_hash *genesis_id, struct reach *out)
{
    struct cr_log_survey survey;
    struct cr_store_failure failure;
    const enum cr_err err = cr_log_survey(path, genesis_id, note_commit, out, &survey, &failure);
    if (err == CR_OK || err == CR_ERR_NOT_FOUND || err == CR_ERR_MISMATCH) return CR_EXIT_OK;
    return cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
}

static bool note_save(void *newest, const char *name)
{
    const char *dot = strrchr(name, '.'), *slash = strrchr(name, '/');
    if (cr_part_of(name) != CR_PART_STATE || dot == NULL) return true;
    if (strcmp(dot, ".tree") == 0 || strcmp(dot, ".snapshot") == 0)
        *(uint64_t *)newest = cr_max(*(uint64_t *)newest, strtoull(slash + 1, NULL, 16));
    return true;
}

/* A former state that the node keeps is not one that it uses. */
static bool note_own_save(void *newest, const char *name)
{
    return strstr(name, "/aside/") != NULL || note_save(newest, name);
}

static bool has_part(const json_t *record, enum cr_part part)
{
    return json_object_get(json_object_get(record, "parts"), cr_part_name(part)) != NULL;
}

static bool has_newer_state(const char *data, const json_t *record)
{
    const json_t *moves = json_object_get(record, "moves");
    uint64_t kept = 0, own = 0;
    for (size_t i = 0; i < json_array_size(moves); i++)
        (void)note_save(&kept, json_string_value(json_array_get(json_array_get(moves, i), 0)));
    return cr_part_list(&cr_files_system, data, CR_PART_STATE, note_own_save, &own) && own < kept;
}

static int refuse_part(const char *what)
{
    return cr_cli_fail(
        CR_EXIT_CONFLICT,
        "this repair has %s that the node lacks: let the node run until it is ready, "
        "and stop it by SIGTERM; if it cannot get ready, undo the repair",
        what);
}

/* After a recovery the numbers of commits say nothing, but the members have gone on. */
static int check_log_and_state(const struct cr_repair *r, const json_t *record)
{
    const char *data = r->config.data;
    char path[CR_PATH_BYTES_MAX];
    struct reach own = {0}, kept = {0};
    if (!cr_path_join(path, data, "log"))
        return cr_cli_fail(CR_EXIT_USAGE, "%s: the path is too long", data);
    int code = find_reach(path, &r->genesis.id, &own);
    if (code == CR_EXIT_OK && has_part(record, CR_PART_LOG))
        code = find_reach(cr_plan_kept_path(data, record, "log/").text, &r->genesis.id, &kept);
    if (code != CR_EXIT_OK || (kept.last > 0 && own.era > kept.era)) return code;
    const bool needs_whole_log = r->config.archive || r->genesis.validators_count == 1;
    if (has_part(record, CR_PART_LOG) &&
        (own.last < cr_max(kept.last, 1) || (needs_whole_log && own.first > cr_max(kept.first, 1))))
        return refuse_part("commits");
    /* Its numbers may be those of another chain. */
    const bool is_comparable = !has_part(record, CR_PART_LOG) || kept.last > 0;
    return is_comparable && has_newer_state(data, record) ? refuse_part("a state") : CR_EXIT_OK;
}

int cr_repair_check_replaced(const struct cr_repair *repair, const json_t *record)
{
    const struct cr_config *config = &repair->config;
    struct cr_commit_range gap;
    if (!cr_plan_keeps_files(config->data, record)) return CR_EXIT_OK;
    const int code = check_log_and_state(repair, record);
    if (code != CR_EXIT_OK) return code;
    if (has_part(record, CR_PART_CERTIFICATES) &&
        !cr_part_exists(config->data, CR_PART_CERTIFICATES))
        return refuse_part("certificates");
    const bool may_forget = !config->archive && (cr_config_is_set(config, "storage.keep_days") ||
                                                 cr_config_is_set(config, "storage.keep_bytes"));
    if (may_forget || !find_gap(config->data, record, &gap)) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_CONFLICT,
                       "this repair has the node's only history of commits %" PRIu64 " to %" PRIu64
                       ": let the node run until it has fetched them",
                       gap.first, gap.last);
}
