/* SPDX-License-Identifier: Apache-2.0 */
/* state_names.c: finds, links and deletes the saved indexes of a state. */
#include <errno.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store/state/state_internal.h"

bool cr_state_is_foreign(const char *name)
{
    static const char *const own[] = {
        "+([0-9]).@(dat|pages)", "+([0-9a-f]).@(tree|snapshot)", "+([0-9])-+([0-9]).run",
        "@(secret|saving|expiring|condemned|suspect)", "@(data.mdb|lock.mdb|mark)"};
    for (uint32_t i = 0; i < CR_COUNT_OF(own); i++)
        if (fnmatch(own[i], name, FNM_EXTMATCH) != FNM_NOMATCH) return false;
    return true;
}

enum cr_err cr_state_has_file(const struct cr_state_db *db, const char *name, bool *out,
                              struct cr_store_failure *failure)
{
    const int fd = cr_files_open(db->options.io, db->folder, name, O_PATH);
    if (fd < 0 && errno != ENOENT) return cr_store_fail_errno(failure, "open files in", db->path);
    if (fd >= 0) cr_files_close(db->options.io, fd);
    *out = fd >= 0;
    return CR_OK;
}

struct cr_save_name cr_save_name(uint64_t commit, const char *kind)
{
    struct cr_save_name name;
    (void)snprintf(name.text, sizeof name.text, "%016" PRIx64 "%s", commit, kind);
    return name;
}

static bool add_save(void *argument, const char *name)
{
    struct cr_saves *saves = argument;
    const uint64_t commit = strtoull(name, NULL, 16);
    if (strcmp(cr_save_name(commit, saves->kind).text, name) != 0) return true;
    uint32_t at = saves->count++;
    for (; at > 0 && saves->commits[at - 1] < commit; at--)
        saves->commits[at] = saves->commits[at - 1];
    saves->commits[at] = commit;
    return saves->count < CR_COUNT_OF(saves->commits);
}

enum cr_err cr_saves_list(const struct cr_state_db *db, const char *kind, struct cr_saves *out,
                          struct cr_store_failure *failure)
{
    *out = (struct cr_saves){.kind = kind};
    if (cr_files_list(db->options.io, db->folder, add_save, out)) return CR_OK;
    return cr_store_fail_errno(failure, "list", db->path);
}

void cr_saves_retire(const struct cr_state_db *db, const char *kind, uint32_t kept)
{
    struct cr_saves saves;
    struct cr_store_failure failure;
    if (cr_saves_list(db, kind, &saves, &failure) == CR_OK)
        (void)!cr_saves_delete(db, &saves, kept, saves.count, &failure);
}

enum cr_err cr_saves_delete(const struct cr_state_db *db, const struct cr_saves *saves,
                            uint32_t first, uint32_t end, struct cr_store_failure *failure)
{
    const struct cr_files *io = db->options.io;
    bool done = true;
    for (uint32_t i = first; done && i < end; i++)
        done = cr_files_remove(io, db->folder, cr_save_name(saves->commits[i], saves->kind).text);
    if (done && (first >= end || cr_files_sync_folder(io, db->folder))) return CR_OK;
    return cr_store_fail_errno(failure, "delete files in", db->path);
}

bool cr_save_link(const struct cr_state_db *db, uint64_t commit, const char *from, const char *to)
{
    const struct cr_files *io = db->options.io;
    char paths[2][PATH_MAX + sizeof(struct cr_save_name)];
    (void)snprintf(paths[0], sizeof paths[0], "%s/%s", db->path, cr_save_name(commit, from).text);
    (void)snprintf(paths[1], sizeof paths[1], "%s/%s", db->path, cr_save_name(commit, to).text);
    return io->link(io->context, paths[0], paths[1]) == 0 && cr_files_sync_folder(io, db->folder);
}
