/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/last_copy.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

#include "repair/aside.h"
#include "repair/holdings.h"
#include "repair/members.h"
#include "repair/reach.h"

#define DAY_MS (UINT64_C(24) * 60 * 60 * 1000)

struct comparison {
    struct cr_repair_job *job;
    uint64_t repair;
    struct cr_holdings original, node, backup;
    bool is_alone;
    bool keeps_log;     /* the node prunes nothing, so a piece is no copy of its log */
    uint64_t forgotten; /* commits up to this one are beyond the limits of the node */
    struct cr_last_copy found;
};

/* ---- what is found ---- */

enum way_out { FETCH, TAKE_BACK, KEEP_ELSEWHERE, READ_AGAIN, RIGHT_GENESIS };

static struct cr_repair_path describe_way_out(enum way_out way, uint64_t repair)
{
    switch (way) {
    case FETCH:
        return cr_repair_path("Let the node run until it has fetched them; if no peer has them, "
                              "--undo %" PRIu64 " puts the files back. ",
                              repair);
    case TAKE_BACK:
        return cr_repair_path("Once the node has been ready, 'creto repair --from-repair %" PRIu64
                              " --apply' gives it the history, certificates, keys and votes. ",
                              repair);
    case KEEP_ELSEWHERE:
        return cr_repair_path("The node cannot fetch them: to keep them, copy the folders "
                              "set-aside-%" PRIu64 " to another disk. ",
                              repair);
    case READ_AGAIN: return cr_repair_path("Check the disk, and run this again. ");
    case RIGHT_GENESIS: return cr_repair_path("Check that genesis.json is the right one. ");
    }
    CR_UNREACHABLE();
}

static void append(char *out, size_t out_bytes, const char *text)
{
    const size_t used = strlen(out), count = cr_min(strlen(text), out_bytes - 1 - used);
    memcpy(out + used, text, count);
    out[used + count] = 0;
}

__attribute__((format(printf, 3, 4))) static void add_loss(struct comparison *c, enum way_out way,
                                                           const char *format, ...)
{
    struct cr_last_copy *found = &c->found;
    char text[128];
    va_list list;
    va_start(list, format);
    (void)vsnprintf(text, sizeof text, format, list);
    va_end(list);
    if (found->what[0] != 0) append(found->what, sizeof found->what, ", ");
    append(found->what, sizeof found->what, text);
    const struct cr_repair_path advice = describe_way_out(way, c->repair);
    if (strstr(found->ways_out, advice.text) == NULL)
        append(found->ways_out, sizeof found->ways_out, advice.text);
}

/* ---- the limits of the history ---- */

static uint64_t subtract(uint64_t a, uint64_t b)
{
    return a - cr_min(a, b);
}

static uint64_t read_bytes(struct cr_repair_job *job, const char *name)
{
    struct stat status;
    if (!cr_repair_status(job, cr_repair_in_data(job, name).text, &status, 0)) return 0;
    return (uint64_t)status.st_size;
}

struct room {
    struct cr_repair_job *job;
    uint64_t bytes;
    struct cr_commit_ranges pieces; /* of the repair */
};

static bool take_room(void *argument, const char *name)
{
    struct room *room = argument;
    room->bytes = subtract(room->bytes, read_bytes(room->job, name));
    return true;
}

static bool add_piece(void *argument, const char *name)
{
    struct room *room = argument;
    struct cr_commit_range range;
    if (cr_piece_parse_name(name, &range) && !cr_commit_ranges_add(&room->pieces, range))
        cr_repair_fail(room->job, CR_ERR_FULL, "out of memory");
    return true;
}

/* The newest commit that storage.keep_bytes has no room for, beside what the node has. */
static uint64_t find_beyond_bytes(const struct comparison *c)
{
    struct cr_repair_job *job = c->job;
    const uint64_t log_bytes = c->node.needed_segments * CR_LOG_SEGMENT_BYTES;
    struct room room = {.job = job, .bytes = subtract(job->config->keep_bytes, log_bytes)};
    cr_repair_list_part(job, CR_PART_HISTORY, take_room, &room);
    if (room.bytes == 0) return UINT64_MAX;
    cr_repair_list(job, cr_aside_folder(job, c->repair, "history/").text, add_piece, &room);
    cr_commit_ranges_sort(&room.pieces);
    uint64_t beyond = 0;
    for (size_t i = room.pieces.count; beyond == 0 && i-- > 0;) {
        struct cr_commit_range missing = room.pieces.list[i];
        char name[CR_PIECE_NAME_BYTES];
        cr_piece_name(missing, name);
        if (!cr_commit_ranges_miss(&c->node.history, &missing)) continue;
        const uint64_t bytes = read_bytes(
            job, cr_aside_kept_name(c->repair, cr_repair_path("history/%s", name).text).text);
        if (bytes > room.bytes) beyond = missing.last;
        room.bytes = subtract(room.bytes, bytes);
    }
    free(room.pieces.list);
    return beyond;
}

/* A node forgets only what lies before a snapshot. */
static uint64_t find_forgotten(const struct comparison *c)
{
    uint64_t beyond = c->original.aged;
    if (cr_config_is_set(c->job->config, "storage.keep_bytes"))
        beyond = cr_max(beyond, find_beyond_bytes(c));
    return cr_min(beyond, c->node.oldest_snapshot);
}

/* ---- commits and state ---- */

static void add_all(const struct comparison *c, struct cr_commit_ranges *to,
                    const struct cr_commit_ranges *from)
{
    for (size_t i = 0; i < from->count; i++)
        if (!cr_commit_ranges_add(to, from->list[i]))
            cr_repair_fail(c->job, CR_ERR_FULL, "out of memory");
    cr_commit_ranges_join(to);
}

/* From the first to the last commit of `wanted` that is not in `copies`. Zeros: there is none. */
static struct cr_commit_range find_missing(const struct comparison *c,
                                           const struct cr_commit_ranges *wanted,
                                           const struct cr_commit_ranges *copies)
{
    struct cr_commit_range all = {0};
    for (size_t i = 0; i < wanted->count; i++) {
        struct cr_commit_range gap = wanted->list[i];
        gap.first = cr_max(gap.first, c->forgotten + 1);
        while (gap.first > 0 && cr_commit_ranges_miss(copies, &gap)) {
            all = (struct cr_commit_range){all.first > 0 ? all.first : gap.first, gap.last};
            gap = (struct cr_commit_range){gap.last + 1, wanted->list[i].last};
        }
    }
    return all;
}

static bool is_abandoned(const struct comparison *c, uint64_t commit)
{
    return c->node.branch > 0 && commit >= c->node.branch;
}

static void add_commits(struct comparison *c, enum way_out way, const char *what,
                        struct cr_commit_range range)
{
    if (range.last == 0) return;
    add_loss(c, is_abandoned(c, range.last) ? KEEP_ELSEWHERE : way,
             "%s %" PRIu64 " to %" PRIu64 "%s", what, range.first, range.last,
             is_abandoned(c, range.last) ? " (ending on a branch that the node has left)" : "");
}

static void compare_commits(struct comparison *c)
{
    struct cr_commit_ranges pieces = {0}, logs = {0};
    add_all(c, &pieces, &c->node.history);
    add_all(c, &pieces, &c->backup.history);
    add_all(c, &logs, &c->node.logged);
    add_all(c, &logs, &c->backup.logged);
    /* After a recovery not even an archive gets its former log again. */
    if (!c->keeps_log || c->node.era > c->original.era) {
        add_all(c, &logs, &pieces);
        /* A node that has a log again can take these back, so they are judged as pieces. */
        if (c->node.logged.count > 0) add_all(c, &logs, &c->original.history);
    }
    add_all(c, &pieces, &c->backup.logged);
    const struct cr_commit_range logged = find_missing(c, &c->original.logged, &logs);
    const struct cr_commit_range history = find_missing(c, &c->original.history, &pieces);
    add_commits(c, c->is_alone ? KEEP_ELSEWHERE : FETCH, "commits", logged);
    add_commits(c, TAKE_BACK, "the only history of commits", history);
    free(pieces.list);
    free(logs.list);
}

static void compare_states(struct comparison *c)
{
    const uint64_t commit = c->original.state;
    if (commit <= cr_max(c->node.state, c->backup.state)) return;
    add_loss(c, is_abandoned(c, commit) ? KEEP_ELSEWHERE : FETCH, "a state of commit %" PRIu64,
             commit);
}

/* ---- certificates, keys and evidence ---- */

static void compare_records(struct comparison *c, enum cr_epochs_kind kind, const char *what)
{
    const struct cr_pairs *records = &c->original.records[kind];
    uint64_t count = 0, newest = 0;
    for (size_t i = 0; i < records->count; i++) {
        const uint64_t key = records->list[i].key;
        if (i > 0 && key == records->list[i - 1].key) continue;
        if (cr_pairs_has(&c->node.records[kind], key)) continue;
        if (cr_pairs_has(&c->backup.records[kind], key)) continue;
        newest = cr_max(newest, records->list[i].value);
        count++;
    }
    if (count == 0) return;
    add_loss(c, is_abandoned(c, newest) ? KEEP_ELSEWHERE : TAKE_BACK, "%s (%" PRIu64 ")", what,
             count);
}

/* ---- the verdict ---- */

static void read_repair_and_node(struct comparison *c, const struct cr_genesis *genesis)
{
    const struct cr_config *config = c->job->config;
    c->is_alone = cr_members_find(c->job, genesis, NULL).is_alone;
    c->keeps_log = config->archive || c->is_alone;
    if (cr_config_is_set(config, "storage.keep_days")) {
        /* The agreed time counts, so a wrong clock of this machine deletes nothing. */
        const uint64_t now_ms = cr_reach_find_state(c->job, &genesis->id, 0).time_ms;
        c->original.aged_ms = subtract(now_ms, config->keep_days * DAY_MS);
    }
    cr_holdings_read_node(&c->original, c->repair);
    cr_holdings_read_node(&c->node, 0);
    if (!c->keeps_log) c->forgotten = find_forgotten(c);
}

struct cr_last_copy cr_last_copy_find(struct cr_repair_job *job, const struct cr_deletion *deletion)
{
    struct comparison c = {.job = job, .repair = deletion->repair};
    const struct cr_hash *id =
        c.repair > 0 ? &deletion->genesis->id : &deletion->former->genesis_id;
    c.original = (struct cr_holdings){.job = job, .genesis_id = *id};
    c.node = c.backup =
        (struct cr_holdings){.job = job, .genesis_id = *id, .original = &c.original};
    c.keeps_log = c.repair == 0 && deletion->former->is_archive;
    if (c.repair > 0)
        read_repair_and_node(&c, deletion->genesis);
    else
        cr_holdings_read_backup(&c.original, deletion->folder, deletion->former);
    if (deletion->backup != NULL && cr_repair_ok(job))
        cr_holdings_read_backup(&c.backup, deletion->folder, deletion->backup);

    if (c.original.is_foreign) add_loss(&c, RIGHT_GENESIS, "files of another chain");
    compare_commits(&c);
    compare_states(&c);
    compare_records(&c, CR_EPOCHS_CERTIFICATE, "certificates");
    compare_records(&c, CR_EPOCHS_KEY, "keys of cosigners");
    compare_records(&c, CR_EPOCHS_KEPT, "votes that are evidence of a fork");
    if (c.original.is_unreadable) add_loss(&c, READ_AGAIN, "files that cannot be read");
    cr_holdings_free(&c.original);
    cr_holdings_free(&c.node);
    cr_holdings_free(&c.backup);
    return c.found;
}
