/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/last_copy.h"

#include <inttypes.h>
#include <stdlib.h>

#include "store/backup/backup.h"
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
static bool find_gap(struct cr_repair_job *job, const json_t *record, struct cr_commit_range *out)
{
    struct cr_commit_ranges present = {0};
    bool has_gap = false;
    cr_repair_list_part(job, CR_PART_HISTORY, add_piece, &present);
    cr_commit_ranges_join(&present);
    for (size_t i = 0; !has_gap && i < cr_aside_moves_count(record); i++) {
        const char *name = cr_aside_move(record, i).from;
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

static struct reach find_reach(struct cr_repair_job *job, const char *name,
                               const struct cr_hash *genesis_id)
{
    struct reach reach = {0};
    struct cr_log_survey survey;
    struct cr_store_failure failure;
    struct cr_repair_path path = cr_repair_in_data(job, name);
    *strrchr(path.text, '/') = 0; /* `name` ends with a slash */
    const enum cr_err err =
        cr_log_survey_with(job->io, path.text, genesis_id, note_commit, &reach, &survey, &failure);
    if (err != CR_OK && err != CR_ERR_NOT_FOUND && err != CR_ERR_MISMATCH)
        cr_repair_fail(job, err, "%s", failure.text);
    return reach;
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

static bool has_newer_state(struct cr_repair_job *job, const json_t *record)
{
    uint64_t kept = 0, own = 0;
    for (size_t i = 0; i < cr_aside_moves_count(record); i++)
        (void)note_save(&kept, cr_aside_move(record, i).from);
    cr_repair_list_part(job, CR_PART_STATE, note_own_save, &own);
    return own < kept;
}

static void refuse_part(struct cr_repair_job *job, const char *what)
{
    cr_repair_fail(job, CR_ERR_EXISTS,
                   "this repair has %s that the node lacks: let the node run until it is ready, "
                   "and stop it by SIGTERM; if it cannot get ready, undo the repair",
                   what);
}

/* After a recovery the numbers of commits say nothing, but the members have gone on. */
static void check_log_and_state(struct cr_repair_job *job, const struct cr_genesis *genesis,
                                const json_t *record)
{
    bool is_comparable = true;
    if (cr_aside_has_part(record, CR_PART_LOG)) {
        const struct cr_aside_name folder = cr_aside_kept_name(cr_aside_number(record), "log/");
        const struct reach own = find_reach(job, "log/", &genesis->id);
        const struct reach kept = find_reach(job, folder.text, &genesis->id);
        if (kept.last > 0 && own.era > kept.era) return;
        const bool needs_whole_log = job->config->archive || genesis->validators_count == 1;
        if (own.last < cr_max(kept.last, 1)) refuse_part(job, "commits");
        if (needs_whole_log && own.first > cr_max(kept.first, 1)) refuse_part(job, "commits");
        is_comparable = kept.last > 0; /* or else its numbers may be those of another chain */
    }
    if (is_comparable && has_newer_state(job, record)) refuse_part(job, "a state");
}

void cr_last_copy_check(struct cr_repair_job *job, const struct cr_genesis *genesis,
                        const json_t *record)
{
    const struct cr_config *config = job->config;
    struct cr_commit_range gap;
    if (cr_aside_count(job, record).present == 0) return;
    check_log_and_state(job, genesis, record);
    if (cr_aside_has_part(record, CR_PART_CERTIFICATES) &&
        !cr_repair_has_part(job, CR_PART_CERTIFICATES))
        refuse_part(job, "certificates");
    const bool may_forget = !config->archive && (cr_config_is_set(config, "storage.keep_days") ||
                                                 cr_config_is_set(config, "storage.keep_bytes"));
    if (may_forget || !find_gap(job, record, &gap)) return;
    cr_repair_fail(job, CR_ERR_EXISTS,
                   "this repair has the node's only history of commits %" PRIu64 " to %" PRIu64
                   ": let the node run until it has fetched them",
                   gap.first, gap.last);
}
