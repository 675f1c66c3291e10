/* SPDX-License-Identifier: Apache-2.0 */
#include "store/state/aside.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store/state/state_internal.h"

#define COMPLETE "aside/complete" /* made last, deleted first; may hold the row of the head */
#define RECALLED "aside/recalled" /* its name while the files come back */
#define PARTIAL  "aside/" CR_STATE_SAVING

enum { COPY_BYTES = 64 * 1024, DELETED_AT_ONCE = 16 };

struct path {
    char text[PATH_MAX + 2 * NAME_MAX];
};

/* `folder` is empty, or begins with a slash. */
static struct path path_of(const struct cr_state_db *db, const char *folder, const char *name)
{
    struct path path;
    (void)snprintf(path.text, sizeof path.text, "%s%s%s%s", db->path, folder, name[0] ? "/" : "",
                   name);
    return path;
}

static bool sync_folder(const struct cr_state_db *db, const char *folder)
{
    return cr_files_sync_parent(db->options.io, path_of(db, folder, "any").text);
}

/* ---- all files of a folder ---- */

struct walk {
    const struct cr_state_db *db;
    const char *from, *to;
    bool failed;
    uint32_t count;
    uint64_t saved; /* the commit of the newest index */
};

/* A missing folder is empty. */
static bool walk_folder(struct walk *walk, const char *folder, cr_files_each *each)
{
    const struct cr_files *io = walk->db->options.io;
    const int fd =
        cr_files_open(io, CR_NO_FOLDER, path_of(walk->db, folder, "").text, O_RDONLY | O_DIRECTORY);
    if (fd < 0) return errno == ENOENT;
    walk->from = folder;
    const bool listed = cr_files_list(io, fd, each, walk);
    cr_files_close(io, fd);
    return listed && !walk->failed;
}

static bool count_file(void *argument, const char *name)
{
    struct walk *walk = argument;
    if (cr_state_is_foreign(name)) return true;
    walk->count++;
    if (strstr(name, CR_STATE_SAVE) != NULL || strstr(name, CR_STATE_SNAPSHOT) != NULL)
        walk->saved = cr_max(walk->saved, strtoull(name, NULL, 16));
    return true;
}

static bool link_file(void *argument, const char *name)
{
    struct walk *walk = argument;
    const struct cr_files *io = walk->db->options.io;
    if (cr_state_is_foreign(name) || strcmp(name, CR_STATE_CONDEMNED) == 0) return true;
    walk->failed = io->link(io->context, path_of(walk->db, walk->from, name).text,
                            path_of(walk->db, walk->to, name).text) != 0;
    return !walk->failed;
}

static bool delete_file(void *argument, const char *name)
{
    struct walk *walk = argument;
    if (cr_state_is_foreign(name)) return true;
    walk->failed = !cr_files_remove(walk->db->options.io, CR_NO_FOLDER,
                                    path_of(walk->db, walk->from, name).text);
    return !walk->failed && ++walk->count < DELETED_AT_ONCE;
}

/* Afterwards `to` has the files of `from`, durably. */
static enum cr_err mirror_folder(const struct cr_state_db *db, const char *from, const char *to,
                                 struct cr_store_failure *failure)
{
    const struct cr_files *io = db->options.io;
    const struct path path = path_of(db, to, "");
    struct walk walk = {.db = db, .to = to};
    enum cr_err err = cr_files_make_folder(io, path.text, failure);
    if (err == CR_OK)
        err = cr_files_empty_folder(io, CR_NO_FOLDER, path.text, cr_state_is_foreign, failure);
    if (err != CR_OK || (walk_folder(&walk, from, link_file) && sync_folder(db, to))) return err;
    return cr_store_fail_errno(failure, "link files into", path.text);
}

/* ---- setting aside ---- */

static enum cr_err cannot_use(const struct cr_state_db *db, struct cr_store_failure *failure)
{
    return cr_store_fail_errno(failure, "use the folder", path_of(db, "/aside", "").text);
}

static bool remove_mark(struct cr_state_db *db, const char *name)
{
    if (!cr_files_remove(db->options.io, db->folder, name) && errno != ENOENT) return false;
    db->aside.is_complete = false;
    db->aside.head.index = 0;
    return sync_folder(db, "/aside") || errno == ENOENT;
}

/* Closes the file PARTIAL. If it is `whole`, it durably gets this name. */
static bool finish_file(const struct cr_files *io, int folder, int fd, bool whole, const char *name)
{
    whole = whole && cr_files_sync(io, fd);
    cr_files_close(io, fd);
    if (!whole || io->rename(io->context, folder, PARTIAL, name) != 0) return false;
    const int aside = cr_files_open(io, folder, "aside", O_RDONLY | O_DIRECTORY);
    if (aside < 0) return false;
    const bool synced = cr_files_sync_folder(io, aside);
    cr_files_close(io, aside);
    return synced;
}

static bool write_mark(const struct cr_state_db *db, const struct cr_commit_row *head)
{
    const struct cr_files *io = db->options.io;
    uint8_t bytes[CR_COMMIT_ROW_BYTES_MAX];
    const int fd = cr_files_open(io, db->folder, PARTIAL, O_WRONLY | O_CREAT | O_TRUNC);
    if (fd < 0) return false;
    if (head != NULL) (void)cr_row_encode_commit(head, bytes);
    const bool whole = head == NULL || cr_files_write(io, fd, bytes, CR_COMMIT_ROW_BYTES, 0);
    return finish_file(io, db->folder, fd, whole, COMPLETE);
}

enum cr_err cr_aside_make(struct cr_state_db *db, const struct cr_commit_row *head,
                          struct cr_store_failure *failure)
{
    struct walk own = {.db = db, .saved = head != NULL ? head->index : 0};
    if (!db->options.sets_aside) return CR_OK;
    if (!walk_folder(&own, "", count_file)) return cr_store_fail_errno(failure, "list", db->path);
    if (db->aside.is_complete && db->aside.commit >= own.saved) return CR_OK;
    if (!remove_mark(db, COMPLETE)) return cannot_use(db, failure);
    enum cr_err err = mirror_folder(db, "", "/aside", failure);
    if (err == CR_OK) err = mirror_folder(db, "/history", "/aside/history", failure);
    if (err != CR_OK) return err;
    return write_mark(db, head) ? cr_aside_open(db, failure) : cannot_use(db, failure);
}

/* What the disk cannot read becomes zeros. */
static bool copy_file(const struct cr_files *io, int from, int to)
{
    uint8_t bytes[COPY_BYTES];
    const int64_t size = cr_files_size(io, from);
    for (uint64_t at = 0; (int64_t)at < size; at += sizeof bytes) {
        const size_t count = cr_min((uint64_t)size - at, sizeof bytes);
        memset(bytes, 0, count);
        if (cr_files_read_all(io, from, bytes, count, at) == CR_ERR_UNAVAILABLE) return false;
        if (!cr_files_write(io, to, bytes, count, at)) return false;
    }
    return size >= 0;
}

bool cr_aside_unshare(const struct cr_files *io, int folder, const char *name, int fd)
{
    char path[sizeof "aside/" + NAME_MAX];
    uint64_t ours, theirs;
    if (!cr_files_has(io, folder, COMPLETE)) return true;
    (void)snprintf(path, sizeof path, "aside/%s", name);
    const int other = cr_files_open(io, folder, path, O_RDONLY);
    if (other < 0) return errno == ENOENT;
    const bool known =
        io->identify(io->context, fd, &ours) == 0 && io->identify(io->context, other, &theirs) == 0;
    cr_files_close(io, other);
    if (!known || ours != theirs) return known;
    const int copy = cr_files_open(io, folder, PARTIAL, O_WRONLY | O_CREAT | O_TRUNC);
    return copy >= 0 && finish_file(io, folder, copy, copy_file(io, fd, copy), path);
}

/* ---- coming back ---- */

enum cr_err cr_aside_recall(struct cr_state_db *db, struct cr_store_failure *failure)
{
    const struct cr_files *io = db->options.io;
    if (io->rename(io->context, db->folder, COMPLETE, RECALLED) == 0 && sync_folder(db, "/aside"))
        return CR_OK;
    return cannot_use(db, failure);
}

static enum cr_err finish_recall(struct cr_state_db *db, struct cr_store_failure *failure)
{
    bool is_recalled = false;
    enum cr_err err = cr_state_has_file(db, RECALLED, &is_recalled, failure);
    if (err != CR_OK || !is_recalled) return err;
    err = mirror_folder(db, "/aside", "", failure);
    if (err == CR_OK) err = mirror_folder(db, "/aside/history", "/history", failure);
    return err != CR_OK || remove_mark(db, RECALLED) ? err : cannot_use(db, failure);
}

enum cr_err cr_aside_open(struct cr_state_db *db, struct cr_store_failure *failure)
{
    const struct cr_files *io = db->options.io;
    struct cr_state_aside *aside = &db->aside;
    struct walk walk = {.db = db};
    uint8_t bytes[CR_COMMIT_ROW_BYTES];
    enum cr_err err = finish_recall(db, failure);
    if (err != CR_OK) return err;
    if (!walk_folder(&walk, "/aside", count_file)) return cannot_use(db, failure);
    *aside = (struct cr_state_aside){.has_files = walk.count > 0};
    const int fd = cr_files_open(io, db->folder, COMPLETE, O_RDONLY);
    if (fd < 0) return errno == ENOENT ? CR_OK : cannot_use(db, failure);
    err = cr_files_read_all(io, fd, bytes, sizeof bytes, 0);
    cr_files_close(io, fd);
    if (err == CR_ERR_UNAVAILABLE) return cannot_use(db, failure);
    if (err == CR_OK)
        (void)cr_row_decode_commit(&(struct cr_state_value){bytes, sizeof bytes}, &aside->head);
    aside->is_complete = true;
    aside->commit = cr_max(walk.saved, aside->head.index);
    return CR_OK;
}

/* ---- for the node ---- */

const struct cr_state_aside *cr_state_db_aside(const struct cr_state_db *db)
{
    return &db->aside;
}

void cr_state_db_release_aside(struct cr_state_db *db)
{
    struct walk walk = {.db = db};
    if (!db->aside.has_files || db->head.index < db->aside.commit) return;
    if (atomic_load_explicit(&db->condemned, memory_order_relaxed)) return;
    if (!remove_mark(db, COMPLETE) || !walk_folder(&walk, "/aside/history", delete_file)) return;
    if (walk.count < DELETED_AT_ONCE && walk_folder(&walk, "/aside", delete_file))
        db->aside.has_files = walk.count == DELETED_AT_ONCE;
}
