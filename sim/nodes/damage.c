/* SPDX-License-Identifier: Apache-2.0 */
#include "damage.h"

#include <stdlib.h>
#include <string.h>

#include "disk.h"
#include "store/log/record.h"
#include "wire/commit_record.h"

enum {
    RECORDS_MAX = 4096, /* of a segment */
    TAIL_RECORDS = 8,
    COMMIT_DELAY_MAX = 4, /* a vertex of a lone validator belongs to one of the next commits */
};

const struct cr_target cr_targets[CR_TARGETS] = {
    {"log: vertex", "data/log/*.seg", CR_SPOT_VERTEX, false},
    {"log: commit", "data/log/*.seg", CR_SPOT_COMMIT, false},
    {"log: last records", "data/log/*.seg", CR_SPOT_TAIL, false},
    {"log: header", "data/log/*.seg", CR_SPOT_HEADER, false},
    {"log: anywhere", "data/log/*.seg", CR_SPOT_ANY, false},
    {"log: floor", "data/log/floor", CR_SPOT_ANY, true},
    {"state: tree", "data/state/*.tree", CR_SPOT_ANY, false},
    {"state: snapshot", "data/state/*.snapshot", CR_SPOT_ANY, true},
    {"state: entries", "data/state/!(*.tree|*.snapshot|*.run|*.pages)", CR_SPOT_ANY, false},
    {"state: pages", "data/state/*.pages", CR_SPOT_ANY, false},
    {"state: run", "data/state/*.run", CR_SPOT_ANY, true},
    {"index: run", "data/index/*", CR_SPOT_ANY, true},
    {"history: piece", "data/history/*.piece", CR_SPOT_ANY, true},
    {"history: other", "data/history/!(*.piece)", CR_SPOT_ANY, false},
    {"certificates", "data/epochs", CR_SPOT_ANY, false},
    {"data: other", "data/!(epochs|*/*)", CR_SPOT_ANY, false},
    {"keys: guard", "keys/guard", CR_SPOT_ANY, false},
    {"keys: vote", "keys/epoch", CR_SPOT_ANY, false},
    {"keys: secret", "keys/*.key", CR_SPOT_ANY, true},
    {"backup: manifest", "backup/manifest*", CR_SPOT_ANY, false},
    {"backup: chunk", "backup/chunks/*", CR_SPOT_ANY, true},
    {"backup: piece", "backup/history/*.piece", CR_SPOT_ANY, true},
    {"backup: home", "backup/home/*", CR_SPOT_ANY, true},
    {"all of the log", "data/log", CR_SPOT_FOLDER, false},
    {"all of the state", "data/state", CR_SPOT_FOLDER, false},
    {"all of the index", "data/index", CR_SPOT_FOLDER, false},
    {"all of the history", "data/history", CR_SPOT_FOLDER, false},
    {"all data", "data", CR_SPOT_FOLDER, false},
    {"all keys", "keys", CR_SPOT_FOLDER, false},
    {"no space", "", CR_SPOT_SPACE, false},
    {"no inodes", "", CR_SPOT_INODES, false},
    {"nothing", "", CR_SPOT_NONE, false},
    {"needless repair", "", CR_SPOT_MISTAKE, false},
    {"signer: headers", "signer/*.headers", CR_SPOT_ANY, false},
    {"signer: vote", "signer/*.epoch", CR_SPOT_ANY, false},
    {"signer: secret", "signer/*.key", CR_SPOT_ANY, false},
};

const char *cr_harm_name(enum cr_harm harm)
{
    static const char *const names[CR_HARMS] = {"bit",       "zeros", "garbage",
                                                "misplaced", "cut",   "removed"};
    return names[harm];
}

struct span {
    size_t at, end;
};

/* ---- records of the log ---- */

struct records {
    uint32_t count;
    struct record {
        struct span span;
        uint64_t commit; /* 0: it is a vertex */
    } list[RECORDS_MAX];
};

static void list_records(const struct cr_contents *file, struct records *out)
{
    struct cr_record_header header;
    out->count = 0;
    for (size_t at = CR_SEGMENT_HEADER_BYTES; at + CR_RECORD_HEADER_BYTES <= file->count;) {
        const size_t body = at + CR_RECORD_HEADER_BYTES;
        struct cr_commit_record record;
        struct cr_commit_view view;
        if (!cr_record_decode(file->bytes + at, &header) || body + header.bytes > file->count)
            break;
        const bool is_commit =
            header.kind == CR_LOG_COMMIT &&
            cr_commit_record_open(file->bytes + body, header.bytes, &record, &view) == CR_OK;
        CR_ASSERT(out->count < RECORDS_MAX);
        out->list[out->count++] =
            (struct record){{at, body + header.bytes}, is_commit ? view.head.index : 0};
        at = body + header.bytes;
    }
}

/* Returns an empty span if the segment has no such record. */
static struct span choose_record(const struct records *records, enum cr_spot spot)
{
    struct span chosen = {0};
    uint32_t seen = 0;
    if (spot == CR_SPOT_HEADER && records->count > 0)
        return (struct span){0, CR_SEGMENT_HEADER_BYTES};
    for (uint32_t i = 0; i < records->count; i++) {
        const bool fits = spot == CR_SPOT_TAIL
                              ? i + TAIL_RECORDS >= records->count
                              : (records->list[i].commit > 0) == (spot == CR_SPOT_COMMIT);
        if (fits && cr_draw(++seen) == 0) chosen = records->list[i].span;
    }
    if (seen > 0 && cr_draw(4) == 0) chosen.end = chosen.at + CR_RECORD_HEADER_BYTES;
    return chosen;
}

static struct cr_commit_range find_commits(const struct records *records, struct span damaged)
{
    struct cr_commit_range commits = {0};
    if (records->count == 0 || damaged.at >= records->list[records->count - 1].span.end)
        return commits;
    for (const struct record *record = records->list; record < records->list + records->count;
         record++) {
        if (record->commit == 0) continue;
        if (commits.first == 0) commits.first = record->commit;
        if (record->span.end <= damaged.at) commits.first = record->commit + 1;
        commits.last = record->commit + COMMIT_DELAY_MAX;
        if (record->span.end >= damaged.end) break;
    }
    if (commits.last > 0) return commits;
    return (struct cr_commit_range){cr_world.counts.commits,
                                    cr_world.counts.commits + COMMIT_DELAY_MAX};
}

/* ---- files ---- */

/* Changes the contents around a byte. Returns an empty span if they are the same as before. */
static struct span harm_contents(struct cr_contents *file, enum cr_harm harm, size_t at)
{
    const size_t first = at - at % CR_SECTOR_BYTES, end = file->count;
    const size_t count = cr_min(CR_SECTOR_BYTES, end - first);
    uint8_t sector[CR_SECTOR_BYTES] = {0};
    switch (harm) {
    case CR_HARM_BIT:
        file->bytes[at] ^= (uint8_t)(1u << cr_draw(8));
        return (struct span){at, at + 1};
    case CR_HARM_CUT: file->count = at; return (struct span){at, end};
    case CR_HARM_REMOVED: return (struct span){0, end};
    case CR_HARM_ZEROS: break;
    case CR_HARM_GARBAGE:
        for (size_t i = 0; i < count; i++)
            sector[i] = (uint8_t)cr_draw(256);
        break;
    case CR_HARM_MISPLACED:
        memcpy(sector,
               file->bytes + (size_t)cr_draw((end - count) / CR_SECTOR_BYTES + 1) * CR_SECTOR_BYTES,
               count);
        break;
    case CR_HARMS: CR_UNREACHABLE();
    }
    if (memcmp(file->bytes + first, sector, count) == 0) return (struct span){0};
    memcpy(file->bytes + first, sector, count);
    return (struct span){first, first + count};
}

static bool damage_file(struct cr_machine *machine, struct cr_injury *injury)
{
    static struct records records;
    struct cr_contents file = cr_disk_read(machine->disk, injury->path);
    struct span span = {0, file.count};
    injury->file_bytes = file.count;
    records.count = 0;
    if (strstr(injury->path, ".seg")) list_records(&file, &records);
    if (injury->target->spot != CR_SPOT_ANY)
        span = choose_record(&records, injury->target->spot);
    else if (cr_draw(3) == 0)
        span.end = cr_min(span.end, 128); /* most files have a header */
    if (span.end > 0)
        span = harm_contents(&file, injury->harm, span.at + cr_draw(span.end - span.at));
    if (span.end > 0) {
        cr_world_note(machine->number, "--- DAMAGE of %s (%s): bytes %zu to %zu of %s",
                      injury->target->name, cr_harm_name(injury->harm), span.at, span.end - 1,
                      injury->path);
        injury->bytes = span.end - span.at;
        if (!cr_piece_parse_name(strrchr(injury->path, '/') + 1, &injury->commits))
            injury->commits = find_commits(&records, span);
        cr_disk_write(machine->disk, injury->path, file.bytes, file.count);
        if (injury->harm == CR_HARM_REMOVED)
            cr_memory_disk_remove_folder(machine->disk, injury->path);
    }
    free(file.bytes);
    return span.end > 0;
}

/* Prefers new files, which a start reads. */
static bool damage_any_file(struct cr_machine *machine, struct cr_injury *injury)
{
    json_t *paths = cr_disk_find(machine->disk, injury->target->pattern);
    size_t left = json_array_size(paths);
    bool is_done = false;
    if (left > 0 && injury->target->spot != CR_SPOT_TAIL && cr_draw(3) > 0) left -= cr_draw(left);
    while (!is_done && left > 0) {
        snprintf(injury->path, sizeof injury->path, "%s",
                 json_string_value(json_array_get(paths, --left)));
        is_done = damage_file(machine, injury);
    }
    json_decref(paths);
    return is_done;
}

bool cr_damage(struct cr_machine *machine, const struct cr_target *target, enum cr_harm harm,
               struct cr_injury *out)
{
    const uint64_t bytes = cr_memory_disk_bytes(machine->disk);
    *out = (struct cr_injury){.target = target, .harm = harm};
    if (target->spot < CR_SPOT_FOLDER) return damage_any_file(machine, out);
    cr_world_note(machine->number, "--- DAMAGE: %s", target->name);
    out->harm = CR_HARM_REMOVED;
    if (target->spot == CR_SPOT_MISTAKE) out->file_bytes = bytes;
    if (target->spot == CR_SPOT_SPACE) cr_machine_limit(machine, bytes + cr_draw(20000), 0);
    if (target->spot == CR_SPOT_INODES)
        cr_machine_limit(machine, 0, cr_memory_disk_names(machine->disk) - cr_draw(8));
    if (target->spot != CR_SPOT_FOLDER) return true;
    snprintf(out->path, sizeof out->path, "%s", target->pattern);
    cr_memory_disk_remove_folder(machine->disk, out->path);
    out->bytes = out->file_bytes = bytes;
    if (strcmp(out->path, "data") == 0 || strstr(out->path, "log") || strstr(out->path, "history"))
        out->commits = (struct cr_commit_range){1, cr_world.counts.commits + COMMIT_DELAY_MAX};
    return true;
}
