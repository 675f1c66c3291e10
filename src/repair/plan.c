/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/plan.h"

#include <errno.h>
#include <ftw.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "os/clock.h"

#define ASIDE  "set-aside-"
#define STAGED "new/"
#define RECORD "record.json"

enum { FORMAT = 1 };

static const struct cr_files *const io = &cr_files_system;

/* ---- names ---- */

struct name {
    char text[2 * CR_PART_NAME_BYTES];
};

static struct cr_plan_path path_of(const char *data, const char *name)
{
    struct cr_plan_path path;
    (void)snprintf(path.text, sizeof path.text, "%s/%s", data, name);
    return path;
}

static bool exists(const char *data, const char *name)
{
    return lstat(path_of(data, name).text, &(struct stat){0}) == 0 || errno != ENOENT;
}

/* "log/7.seg" becomes "log/set-aside-3/7.seg": the first folder may be another disk. */
static struct name aside_name(uint64_t number, const char *infix, const char *name)
{
    struct name out;
    const char *slash = strchr(name, '/');
    const int top = slash != NULL ? (int)(slash + 1 - name) : 0;
    (void)snprintf(out.text, sizeof out.text, "%.*s" ASIDE "%" PRIu64 "/%s%s", top, name, number,
                   infix, name + top);
    return out;
}

/* Whether a record may name this file. Others could reach out of the data folder. */
static bool is_known_name(const char *name)
{
    struct name plain;
    if (name == NULL || strlen(name) >= sizeof plain.text) return false;
    const char *aside = strstr(name, ASIDE);
    if (aside == NULL) return cr_part_of(name) != CR_PARTS;
    const char *rest = aside + strlen(ASIDE);
    rest += strspn(rest, "0123456789");
    if (*rest++ != '/') return false;
    if (strncmp(rest, STAGED, strlen(STAGED)) == 0) rest += strlen(STAGED);
    (void)snprintf(plain.text, sizeof plain.text, "%.*s%s", (int)(aside - name), name, rest);
    return cr_part_of(plain.text) != CR_PARTS;
}

static const char *end_of(const json_t *move, size_t end)
{
    return json_string_value(json_array_get(move, end));
}

static uint64_t number_of(const json_t *record)
{
    return (uint64_t)json_integer_value(json_object_get(record, "number"));
}

static bool has_part(const json_t *parts, enum cr_part part)
{
    return json_object_get(parts, cr_part_name(part)) != NULL;
}

/* ---- records ---- */

static int load_record(const char *data, const char *name, json_t **out)
{
    const struct cr_plan_path path = path_of(data, name);
    int code = CR_EXIT_OK;
    json_t *record = cr_cli_load_long_json(path.text, &code);
    if (record == NULL) return code;
    const json_t *moves = json_object_get(record, "moves");
    bool is_valid = json_integer_value(json_object_get(record, "format")) == FORMAT &&
                    number_of(record) > 0 && json_is_array(moves);
    for (size_t i = 0; is_valid && i < 2 * json_array_size(moves); i++)
        is_valid = is_known_name(end_of(json_array_get(moves, i / 2), i % 2));
    if (is_valid) {
        *out = record;
        return CR_EXIT_OK;
    }
    json_decref(record);
    return cr_cli_fail(CR_EXIT_VERIFICATION, "%s is damaged, or was written by a newer program",
                       path.text);
}

struct numbers {
    const char *data;
    uint64_t highest;
};

static bool note_number(void *argument, const char *name)
{
    struct numbers *numbers = argument;
    if (strncmp(name, ASIDE, strlen(ASIDE)) != 0) return true;
    const uint64_t number = strtoull(name + strlen(ASIDE), NULL, 10);
    if (number < UINT32_MAX && exists(numbers->data, aside_name(number, "", RECORD).text))
        numbers->highest = cr_max(numbers->highest, number);
    return true;
}

static int find_highest(const char *data, uint64_t *out)
{
    struct numbers numbers = {.data = data};
    const int folder = cr_files_open(io, CR_NO_FOLDER, data, O_RDONLY | O_DIRECTORY);
    const bool is_listed =
        folder < 0 ? errno == ENOENT : cr_files_list(io, folder, note_number, &numbers);
    if (folder >= 0) cr_files_close(io, folder);
    *out = numbers.highest;
    return is_listed ? CR_EXIT_OK
                     : cr_cli_fail(CR_EXIT_IO, "cannot list %s: %s", data, strerror(errno));
}

/* Whether this repair has put a file there, and not only taken one from there. */
static bool is_kept_by(const json_t *record, const char *name)
{
    char folder[32];
    (void)snprintf(folder, sizeof folder, ASIDE "%" PRIu64 "/", number_of(record));
    return strstr(name, folder) != NULL;
}

static uint64_t count_kept(const char *data, const json_t *record, uint64_t *bytes)
{
    const json_t *moves = json_object_get(record, "moves");
    uint64_t count = 0;
    for (size_t i = 0; i < json_array_size(moves); i++) {
        const char *to = end_of(json_array_get(moves, i), 1);
        struct stat status;
        if (!is_kept_by(record, to) || lstat(path_of(data, to).text, &status) != 0) continue;
        *bytes += (uint64_t)status.st_size;
        count++;
    }
    return count;
}

struct cr_plan_path cr_plan_kept_path(const char *data, const json_t *record, const char *name)
{
    return path_of(data, aside_name(number_of(record), "", name).text);
}

bool cr_plan_keeps_files(const char *data, const json_t *record)
{
    return count_kept(data, record, &(uint64_t){0}) > 0;
}

bool cr_plan_is_undone(const char *data, const json_t *record)
{
    const json_t *moves = json_object_get(record, "moves");
    for (size_t i = 0; i < json_array_size(moves); i++)
        if (is_kept_by(record, end_of(json_array_get(moves, i), 1)))
            return !cr_plan_keeps_files(data, record);
    return false;
}

int cr_plan_list(const char *data, json_t **out)
{
    uint64_t highest;
    int code = find_highest(data, &highest);
    *out = json_array();
    for (uint64_t number = 1; code == CR_EXIT_OK && number <= highest; number++) {
        const struct name name = aside_name(number, "", RECORD);
        json_t *record = NULL;
        uint64_t bytes = 0;
        if (exists(data, name.text)) code = load_record(data, name.text, &record);
        if (record == NULL) continue;
        (void)count_kept(data, record, &bytes);
        json_object_set_new(record, "bytes", json_integer((json_int_t)bytes));
        json_array_append_new(*out, record);
    }
    return code;
}

/* ---- making a plan ---- */

void cr_plan_init(struct cr_plan *plan, const char *data)
{
    *plan = (struct cr_plan){.data = data,
                             .steps = json_array(),
                             .parts = json_object(),
                             .files = json_object(),
                             .moves = json_array()};
    plan->code = find_highest(data, &plan->number);
    plan->number++;
}

void cr_plan_deinit(struct cr_plan *plan)
{
    json_decref(plan->steps);
    json_decref(plan->parts);
    json_decref(plan->files);
    json_decref(plan->moves);
}

/* `result` is that of a function of jansson. */
static void check_memory(struct cr_plan *plan, int result)
{
    if (result != 0 && plan->code == CR_EXIT_OK)
        plan->code = cr_cli_fail(CR_EXIT_FAILED, "out of memory");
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

static bool move_aside(void *argument, const char *name)
{
    struct cr_plan *plan = argument;
    add_move(plan, name, aside_name(plan->number, "", name).text);
    return true;
}

void cr_plan_set_part_aside(struct cr_plan *plan, enum cr_part part)
{
    if (has_part(plan->parts, part)) return;
    check_memory(plan, json_object_set_new(plan->parts, cr_part_name(part), json_true()));
    if (cr_part_list(&cr_files_system, plan->data, part, move_aside, plan) ||
        plan->code != CR_EXIT_OK)
        return;
    plan->code = cr_cli_fail(CR_EXIT_IO, "cannot list the %s in %s: %s; is its disk mounted?",
                             cr_part_name(part), plan->data, strerror(errno));
}

void cr_plan_set_file_aside(struct cr_plan *plan, const char *name)
{
    if (has_part(plan->parts, cr_part_of(name)) || json_object_get(plan->files, name)) return;
    check_memory(plan, json_object_set_new(plan->files, name, json_true()));
    if (exists(plan->data, name)) (void)move_aside(plan, name);
}

void cr_plan_replace_file(struct cr_plan *plan, const char *name)
{
    cr_plan_set_file_aside(plan, name);
    add_move(plan, aside_name(plan->number, STAGED, name).text, name);
}

void cr_plan_recall_state(struct cr_plan *plan)
{
    static const char former[] = "state/aside/";
    cr_plan_set_part_aside(plan, CR_PART_STATE);
    for (size_t i = 0, count = json_array_size(plan->moves); i < count; i++) {
        const json_t *move = json_array_get(plan->moves, i);
        struct name name;
        if (strncmp(end_of(move, 0), former, strlen(former)) != 0) continue;
        (void)snprintf(name.text, sizeof name.text, "state/%s", end_of(move, 0) + strlen(former));
        if (cr_part_of(name.text) == CR_PART_STATE) add_move(plan, end_of(move, 1), name.text);
    }
}

void cr_plan_undo(struct cr_plan *plan, const json_t *record)
{
    const json_t *parts = json_object_get(record, "parts"),
                 *moves = json_object_get(record, "moves");
    json_t *files = json_object_get(record, "files");
    for (enum cr_part part = 0; part < CR_PARTS; part++)
        if (has_part(parts, part)) cr_plan_set_part_aside(plan, part);
    /* Its rows name positions in the present log. */
    if (has_part(parts, CR_PART_LOG)) cr_plan_set_part_aside(plan, CR_PART_INDEX);
    for (void *at = json_object_iter(files); at != NULL; at = json_object_iter_next(files, at)) {
        const char *name = json_object_iter_key(at);
        if (cr_part_of(name) != CR_PARTS) cr_plan_set_file_aside(plan, name);
    }
    for (size_t i = 0; i < json_array_size(moves); i++) {
        const char *from = end_of(json_array_get(moves, i), 0);
        const char *to = end_of(json_array_get(moves, i), 1);
        if (is_kept_by(record, to) && exists(plan->data, to)) add_move(plan, to, from);
    }
}

/* ---- applying it ---- */

/* Makes the folders between `data` and the file, and their names durable. */
static bool make_parents(const char *data, const char *name)
{
    struct cr_plan_path path = path_of(data, name);
    for (char *slash = strchr(path.text + strlen(data) + 1, '/'); slash != NULL;
         slash = strchr(slash + 1, '/')) {
        *slash = 0;
        const bool is_new = mkdir(path.text, 0700) == 0;
        if (is_new ? !cr_files_sync_parent(io, path.text) : errno != EEXIST) return false;
        *slash = '/';
    }
    return true;
}

static int fail_at(const char *data, const char *name)
{
    return cr_cli_fail(CR_EXIT_IO, "cannot change %s/%s: %s; remove the cause, and run this again",
                       data, name, strerror(errno));
}

int cr_plan_stage(const struct cr_plan *plan, const char *name, struct cr_plan_path *out)
{
    const struct name staged = aside_name(plan->number, STAGED, name);
    *out = path_of(plan->data, staged.text);
    return make_parents(plan->data, staged.text) ? CR_EXIT_OK : fail_at(plan->data, staged.text);
}

/* Syncs each folder that the moves name, once. */
static int sync_folders(const char *data, const json_t *moves)
{
    json_t *synced = json_object();
    int code = CR_EXIT_OK;
    for (size_t i = 0; code == CR_EXIT_OK && i < 2 * json_array_size(moves); i++) {
        const char *name = end_of(json_array_get(moves, i / 2), i % 2), *slash = strrchr(name, '/');
        const size_t count = slash != NULL ? (size_t)(slash - name) : 0;
        if (json_object_getn(synced, name, count) != NULL) continue;
        json_object_setn_new(synced, name, count, json_true());
        if (!cr_files_sync_parent(io, path_of(data, name).text) && errno != ENOENT)
            code = fail_at(data, name);
    }
    json_decref(synced);
    return code;
}

/* No move replaces a file. So one that has been made is skipped: its source is gone, or its target
 * is there. */
static int run_moves(const char *data, const json_t *moves)
{
    for (size_t i = 0; i < json_array_size(moves); i++) {
        const char *from = end_of(json_array_get(moves, i), 0);
        const char *to = end_of(json_array_get(moves, i), 1);
        if (!exists(data, from) || exists(data, to)) continue;
        if (!make_parents(data, to) ||
            rename(path_of(data, from).text, path_of(data, to).text) != 0)
            return fail_at(data, from);
    }
    return sync_folders(data, moves);
}

static int run_record(const char *data, const json_t *record, struct cr_guard *guard)
{
    const struct name kept = aside_name(number_of(record), "", RECORD);
    const struct cr_plan_path open = path_of(data, CR_REPAIRING), done = path_of(data, kept.text);
    struct cr_store_failure failure;
    if (guard != NULL && has_part(json_object_get(record, "parts"), CR_PART_LOG) &&
        cr_guard_forget_log(guard, &failure) != CR_OK)
        return cr_cli_fail(CR_EXIT_IO, "%s", failure.text);
    const int code = run_moves(data, json_object_get(record, "moves"));
    if (code != CR_EXIT_OK) return code;
    if (make_parents(data, kept.text) && rename(open.text, done.text) == 0 &&
        cr_files_sync_parent(io, done.text) && cr_files_sync_parent(io, open.text))
        return CR_EXIT_OK;
    return fail_at(data, CR_REPAIRING);
}

/* From here on the repair counts. */
static int begin_record(const struct cr_plan *plan, const json_t *record)
{
    const struct cr_plan_path open = path_of(plan->data, CR_REPAIRING);
    struct cr_plan_path staged;
    int code = cr_plan_stage(plan, RECORD, &staged);
    (void)unlink(staged.text); /* left by a kill */
    if (code == CR_EXIT_OK) code = cr_cli_save_json(staged.text, record, cr_cli_write_new);
    if (code != CR_EXIT_OK) return code;
    if (rename(staged.text, open.text) == 0 && cr_files_sync_parent(io, open.text)) return code;
    return fail_at(plan->data, CR_REPAIRING);
}

int cr_plan_apply(const struct cr_plan *plan, struct cr_guard *guard)
{
    if (plan->code != CR_EXIT_OK) return plan->code;
    json_t *record =
        json_pack("{s:i, s:I, s:I, s:O, s:O, s:O, s:O}", "format", FORMAT, "number",
                  (json_int_t)plan->number, "time_ms", (json_int_t)cr_wall_ms(), "steps",
                  plan->steps, "parts", plan->parts, "files", plan->files, "moves", plan->moves);
    int code = sync_folders(plan->data, plan->moves); /* the names of staged files */
    if (code == CR_EXIT_OK) code = begin_record(plan, record);
    if (code == CR_EXIT_OK) code = run_record(plan->data, record, guard);
    json_decref(record);
    return code;
}

bool cr_plan_is_interrupted(const char *data)
{
    return access(path_of(data, CR_REPAIRING).text, F_OK) == 0;
}

int cr_plan_complete(const char *data, struct cr_guard *guard)
{
    json_t *record = NULL;
    int code = load_record(data, CR_REPAIRING, &record);
    if (code == CR_EXIT_OK) code = run_record(data, record, guard);
    json_decref(record);
    return code;
}

/* ---- discarding ---- */

static int remove_entry(const char *path, const struct stat *status, int kind, struct FTW *walk)
{
    (void)status, (void)kind, (void)walk;
    return remove(path);
}

/* Removes the folders of this file up to set-aside-N, as far as they are empty. */
static void remove_parents(const char *data, const char *name)
{
    struct cr_plan_path path = path_of(data, name);
    const char *aside = strstr(path.text + strlen(data), ASIDE);
    char *slash = strrchr(path.text, '/');
    for (; aside != NULL && slash > aside; slash = strrchr(path.text, '/')) {
        *slash = 0;
        (void)rmdir(path.text);
    }
}

int cr_plan_discard(const char *data, const json_t *record)
{
    const json_t *moves = json_object_get(record, "moves");
    const struct name own = aside_name(number_of(record), "", RECORD);
    for (size_t i = 0; i < json_array_size(moves); i++) {
        const char *to = end_of(json_array_get(moves, i), 1);
        /* Only the remains of a restore are a folder. */
        if (is_kept_by(record, to) && exists(data, to) &&
            nftw(path_of(data, to).text, remove_entry, 8, FTW_DEPTH | FTW_PHYS | FTW_MOUNT) != 0)
            return fail_at(data, to);
    }
    /* A later repair may get this number, and must find no file of this one. */
    const int code = sync_folders(data, moves);
    if (code != CR_EXIT_OK) return code;
    for (size_t i = 0; i < 2 * json_array_size(moves); i++) {
        const char *name = end_of(json_array_get(moves, i / 2), i % 2);
        if (is_kept_by(record, name)) remove_parents(data, name);
    }
    if (unlink(path_of(data, own.text).text) != 0) return fail_at(data, own.text);
    remove_parents(data, aside_name(number_of(record), STAGED, RECORD).text);
    return CR_EXIT_OK;
}
