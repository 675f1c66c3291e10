/* SPDX-License-Identifier: Apache-2.0 */
#include "store/repair/parts.h"

#include <errno.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "store/backup/backup.h"
#include "store/rows/rows.h"
#include "store/state/state_internal.h"

static bool is_of_state(const char *name)
{
    return !cr_state_is_foreign(name);
}

static bool is_run(const char *name)
{
    return !cr_rows_is_foreign(name);
}

static bool is_piece(const char *name)
{
    return cr_piece_parse_name(name, &(struct cr_commit_range){0});
}

/* A file of the folder belongs to the part if it matches `pattern`, or if `owns` says so. */
static const struct place {
    enum cr_part part;
    const char *folder; /* empty, or with a slash at its end */
    const char *pattern;
    bool (*owns)(const char *name);
} places[] = {
    {CR_PART_LOG, "log/", "@(+([0-9]).seg?(.suspect)|floor?(.new|.copy)|length|unrepaired)", NULL},
    {CR_PART_STATE, "state/", "", is_of_state},
    {CR_PART_STATE, "state/history/", "", is_run},
    {CR_PART_STATE, "state/aside/", "@(complete|recalled)", is_of_state},
    {CR_PART_STATE, "state/aside/history/", "", is_run},
    {CR_PART_INDEX, "index/", "", is_run},
    {CR_PART_HISTORY, "history/", "@(tiles|+([-0-9]).piece.unconfirmed)", is_piece},
    {CR_PART_HISTORY, "history/ids/", "", is_run},
    {CR_PART_CERTIFICATES, "", "epochs?(.places)", NULL},
    {CR_PART_HALT, "", "halted.json", NULL},
    {CR_PART_REST, "",
     "@(bars|cosigned|" CR_PROPOSED "|" CR_BACKUP_RESTORING "|" CR_BACKUP_RESTORED ")", NULL},
};

const char *cr_part_name(enum cr_part part)
{
    static const char *const names[CR_PARTS] = {"log",          "state", "index", "history",
                                                "certificates", "halt",  "rest"};
    CR_ASSERT(part < CR_PARTS);
    return names[part];
}

static bool has_file(const struct place *place, const char *name)
{
    if (strlen(place->folder) + strlen(name) >= CR_PART_NAME_BYTES) return false;
    return (name[0] != 0 && fnmatch(place->pattern, name, FNM_EXTMATCH) == 0) ||
           (place->owns != NULL && place->owns(name));
}

enum cr_part cr_part_of(const char *name)
{
    for (const struct place *place = places; place < places + CR_COUNT_OF(places); place++) {
        const size_t count = strlen(place->folder);
        if (strncmp(name, place->folder, count) == 0 && has_file(place, name + count))
            return place->part;
    }
    return CR_PARTS;
}

struct listing {
    const struct place *place;
    cr_files_each *each;
    void *argument;
    bool goes_on;
};

static bool list_file(void *argument, const char *name)
{
    struct listing *listing = argument;
    char whole[CR_PART_NAME_BYTES];
    if (!has_file(listing->place, name)) return true;
    (void)snprintf(whole, sizeof whole, "%s%s", listing->place->folder, name);
    listing->goes_on = listing->each(listing->argument, whole);
    return listing->goes_on;
}

static bool list_place(const struct cr_files *io, const char *data, struct listing *listing)
{
    char path[PATH_MAX];
    const int count = snprintf(path, sizeof path, "%s/%s", data, listing->place->folder);
    CR_ASSERT(count > 0 && count < PATH_MAX); /* configured paths are shorter */
    path[count - 1] = 0;
    const int folder = cr_files_open(io, CR_NO_FOLDER, path, O_RDONLY | O_DIRECTORY);
    if (folder < 0) return cr_files_is_absent(io, path);
    const bool is_listed = cr_files_list(io, folder, list_file, listing);
    cr_files_close(io, folder);
    return is_listed;
}

bool cr_part_list(const struct cr_files *io, const char *data, enum cr_part part,
                  cr_files_each *each, void *argument)
{
    struct listing listing = {.each = each, .argument = argument, .goes_on = true};
    for (size_t i = 0; listing.goes_on && i < CR_COUNT_OF(places); i++) {
        listing.place = &places[i];
        if (places[i].part == part && !list_place(io, data, &listing)) return false;
    }
    return true;
}

static bool note_file(void *found, const char *name)
{
    (void)name;
    *(bool *)found = true;
    return false;
}

bool cr_part_exists(const char *data, enum cr_part part)
{
    bool found = false;
    return !cr_part_list(&cr_files_system, data, part, note_file, &found) || found;
}
