/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/plan.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

#include "os/clock.h"

static bool exists(struct cr_repair_job *job, const char *name)
{
    return cr_repair_has(job, cr_repair_in_data(job, name).text);
}

/* The interrupted repair has the same number, and still needs its record and its staged files. */
static void refuse_interrupted(struct cr_repair_job *job)
{
    if (cr_plan_is_interrupted(job)) cr_repair_fail(job, CR_ERR_BUSY, CR_PLAN_INTERRUPTED);
}

/* ---- making a plan ---- */

/* `result` is that of a function of jansson. */
static void check_memory(const struct cr_plan *plan, int result)
{
    if (result != 0) cr_repair_fail(plan->job, CR_ERR_FULL, "out of memory");
}

void cr_plan_init(struct cr_plan *plan, struct cr_repair_job *job)
{
    *plan = (struct cr_plan){.job = job, .number = cr_aside_highest_number(job) + 1};
    plan->record = json_pack("{s:i, s:I, s:I, s:[], s:{}, s:{}, s:[]}", "format", CR_ASIDE_FORMAT,
                             "number", (json_int_t)plan->number, "time_ms",
                             (json_int_t)cr_wall_ms(), "steps", "parts", "files", "moves");
    check_memory(plan,
                 json_unpack(plan->record, "{s:o, s:o, s:o, s:o}", "steps", &plan->steps, "parts",
                             &plan->parts, "files", &plan->files, "moves", &plan->moves));
}

void cr_plan_deinit(struct cr_plan *plan)
{
    json_decref(plan->record);
}

void cr_plan_describe(struct cr_plan *plan, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    json_t *step = json_vsprintf(format, list);
    va_end(list);
    check_memory(plan, json_array_append_new(plan->steps, step));
}

static void add_move(struct cr_plan *plan, const char *from, const char *to)
{
    check_memory(plan, json_array_append_new(plan->moves, json_pack("[s,s]", from, to)));
}

/* A move whose target exists would count as made. */
static bool move_aside(void *argument, const char *name)
{
    struct cr_plan *plan = argument;
    const struct cr_aside_name kept = cr_aside_kept_name(plan->number, name);
    if (exists(plan->job, kept.text)) {
        refuse_interrupted(plan->job);
        cr_repair_fail(plan->job, CR_ERR_EXISTS,
                       "%s is left by a repair whose record is lost: move its folder away",
                       cr_repair_in_data(plan->job, kept.text).text);
    }
    add_move(plan, name, kept.text);
    return true;
}

void cr_plan_set_part_aside(struct cr_plan *plan, enum cr_part part)
{
    if (cr_aside_has_part(plan->record, part)) return;
    check_memory(plan, json_object_set_new(plan->parts, cr_part_name(part), json_true()));
    cr_repair_list_part(plan->job, part, move_aside, plan);
}

void cr_plan_set_file_aside(struct cr_plan *plan, const char *name)
{
    if (cr_aside_has_part(plan->record, cr_part_of(name)) || json_object_get(plan->files, name))
        return;
    check_memory(plan, json_object_set_new(plan->files, name, json_true()));
    if (exists(plan->job, name)) (void)move_aside(plan, name);
}

void cr_plan_replace_file(struct cr_plan *plan, const char *name)
{
    cr_plan_set_file_aside(plan, name);
    add_move(plan, cr_aside_staged_name(plan->number, name).text, name);
}

void cr_plan_recall_state(struct cr_plan *plan)
{
    static const char former[] = "state/aside/";
    cr_plan_set_part_aside(plan, CR_PART_STATE);
    for (size_t i = 0, count = json_array_size(plan->moves); i < count; i++) {
        const struct cr_aside_move move = cr_aside_move(plan->record, i);
        if (strncmp(move.from, former, strlen(former)) != 0) continue;
        const struct cr_repair_path name = cr_repair_path("state/%s", move.from + strlen(former));
        if (cr_part_of(name.text) == CR_PART_STATE) add_move(plan, move.to, name.text);
    }
}

void cr_plan_undo(struct cr_plan *plan, const json_t *record)
{
    json_t *files = json_object_get(record, "files");
    for (enum cr_part part = 0; part < CR_PARTS; part++)
        if (cr_aside_has_part(record, part)) cr_plan_set_part_aside(plan, part);
    /* Its rows name positions in the present log. */
    if (cr_aside_has_part(record, CR_PART_LOG)) cr_plan_set_part_aside(plan, CR_PART_INDEX);
    for (void *at = json_object_iter(files); at != NULL; at = json_object_iter_next(files, at)) {
        const char *name = json_object_iter_key(at);
        if (cr_part_of(name) != CR_PARTS) cr_plan_set_file_aside(plan, name);
    }
    for (size_t i = 0; i < cr_aside_moves_count(record); i++) {
        const struct cr_aside_move move = cr_aside_move(record, i);
        if (cr_aside_owns(record, move.to) && exists(plan->job, move.to))
            add_move(plan, move.to, move.from);
    }
}

/* ---- applying it ---- */

/* Makes the folders between the data folder and the file, and their names durable. An interrupted
 * attempt may have made one without the sync. */
static void make_parents(struct cr_repair_job *job, const char *name)
{
    struct cr_repair_path path = cr_repair_in_data(job, name);
    char *slash = strchr(path.text + strlen(job->config->data) + 1, '/');
    for (; cr_repair_ok(job) && slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = 0;
        if (job->io->make_folder(job->io->context, path.text) != 0 && errno != EEXIST)
            cr_repair_fail_disk(job, "make", path.text);
        cr_repair_sync_parent(job, path.text);
        *slash = '/';
    }
}

struct cr_repair_path cr_plan_stage(const struct cr_plan *plan, const char *name)
{
    const struct cr_aside_name staged = cr_aside_staged_name(plan->number, name);
    refuse_interrupted(plan->job);
    make_parents(plan->job, staged.text);
    return cr_repair_in_data(plan->job, staged.text);
}

static bool is_same_folder(const char *name, const char *other)
{
    const char *slash = strrchr(name, '/');
    const size_t count = slash != NULL ? (size_t)(slash + 1 - name) : 0;
    return strncmp(name, other, count) == 0 && strchr(other + count, '/') == NULL;
}

/* A batch is a sequence of moves from one folder to one other. Returns the move after it. */
static size_t find_batch_end(const json_t *record, size_t begin)
{
    const struct cr_aside_move first = cr_aside_move(record, begin);
    size_t end = begin + 1;
    for (; end < cr_aside_moves_count(record); end++) {
        const struct cr_aside_move move = cr_aside_move(record, end);
        if (!is_same_folder(first.from, move.from) || !is_same_folder(first.to, move.to)) break;
    }
    return end;
}

/* Whether later moves have brought another file to the source of this move. */
static bool is_refilled(struct cr_repair_job *job, const json_t *record, size_t index)
{
    const char *name = cr_aside_move(record, index).from;
    bool has_successor = false;
    for (size_t i = cr_aside_moves_count(record) - 1; i > index; i--) {
        const struct cr_aside_move later = cr_aside_move(record, i);
        if (strcmp(later.to, name) != 0) continue;
        if (exists(job, later.from)) return false;
        name = later.from;
        has_successor = true;
    }
    return has_successor;
}

/* No move replaces a file, so all can be repeated. A loss of power may leave a file under both
 * names. But so does a successor that is a hard link of it, and that one must stay. */
static void run_move(struct cr_repair_job *job, const json_t *record, size_t index)
{
    const struct cr_aside_move move = cr_aside_move(record, index);
    const struct cr_repair_path from = cr_repair_in_data(job, move.from);
    const struct cr_repair_path to = cr_repair_in_data(job, move.to);
    if (!cr_repair_has(job, from.text)) return;
    if (!cr_repair_has(job, to.text))
        cr_repair_rename(job, from.text, to.text);
    else if (cr_repair_is_same_file(job, from.text, to.text) && !is_refilled(job, record, index))
        cr_repair_remove(job, from.text);
}

/* The new names are durable before the removal of the old ones, and both before the next batch. */
static void run_moves(struct cr_repair_job *job, const json_t *record)
{
    for (size_t i = 0; i < cr_aside_moves_count(record);) {
        const struct cr_aside_move first = cr_aside_move(record, i);
        make_parents(job, first.to);
        for (const size_t end = find_batch_end(record, i); i < end; i++)
            run_move(job, record, i);
        cr_repair_sync_parent(job, cr_repair_in_data(job, first.to).text);
        cr_repair_sync_parent(job, cr_repair_in_data(job, first.from).text);
    }
}

static void run_record(struct cr_repair_job *job, const json_t *record, struct cr_guard *guard)
{
    const struct cr_aside_name kept = cr_aside_kept_name(cr_aside_number(record), CR_ASIDE_RECORD);
    const struct cr_repair_path open = cr_repair_in_data(job, CR_REPAIRING);
    const struct cr_repair_path done = cr_repair_in_data(job, kept.text);
    struct cr_store_failure failure;
    make_parents(job, kept.text);
    if (!cr_repair_ok(job)) return;
    if (guard != NULL && cr_aside_has_part(record, CR_PART_LOG) &&
        cr_guard_forget_log(guard, &failure) != CR_OK)
        cr_repair_fail(job, CR_ERR_UNAVAILABLE, "%s", failure.text);
    run_moves(job, record);
    cr_repair_rename(job, open.text, done.text);
    cr_repair_sync_parent(job, done.text);
    cr_repair_remove(job, open.text); /* a rename between two names of one file keeps both */
    cr_repair_sync_parent(job, open.text);
}

/* From here on the repair counts. */
static void write_record(const struct cr_plan *plan)
{
    char *text = json_dumps(plan->record, JSON_INDENT(1) | JSON_ENSURE_ASCII);
    if (text == NULL) {
        cr_repair_fail(plan->job, CR_ERR_FULL, "out of memory");
        return;
    }
    cr_repair_write(plan->job, cr_repair_in_data(plan->job, CR_REPAIRING).text, text, strlen(text),
                    false);
    free(text);
}

void cr_plan_apply(const struct cr_plan *plan, struct cr_guard *guard)
{
    struct cr_repair_job *job = plan->job;
    refuse_interrupted(job);
    for (size_t i = 0; i < json_array_size(plan->moves); i = find_batch_end(plan->record, i)) {
        const char *from = cr_aside_move(plan->record, i).from;
        const bool is_staged = cr_aside_owns(plan->record, from);
        if (is_staged) cr_repair_sync_parent(job, cr_repair_in_data(job, from).text);
    }
    /* A disk without room for a folder shall refuse the repair before it counts. */
    make_parents(job, cr_aside_kept_name(plan->number, CR_ASIDE_RECORD).text);
    write_record(plan);
    run_record(job, plan->record, guard);
}

bool cr_plan_is_interrupted(struct cr_repair_job *job)
{
    return exists(job, CR_REPAIRING);
}

void cr_plan_complete(struct cr_repair_job *job, struct cr_guard *guard)
{
    json_t *record = cr_aside_load(job, CR_REPAIRING);
    if (record == NULL) return;
    cr_aside_check_mounted(job, record);
    run_record(job, record, guard);
    json_decref(record);
}
