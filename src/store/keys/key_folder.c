/* SPDX-License-Identifier: Apache-2.0 */
#include "store/keys/key_folder.h"

#include <errno.h>
#include <stdio.h>

#include "store/keys/guard_internal.h"

struct path {
    char text[CR_KEY_PATH_BYTES];
};

static struct path path_of(const struct cr_key_folder *keys, const char *folder, const char *name)
{
    struct path path;
    const int count = snprintf(path.text, sizeof path.text, "%s/%s%s", keys->path, folder, name);
    CR_ASSERT(count > 0 && (size_t)count < sizeof path.text); /* configured paths are shorter */
    return path;
}

/* `name` is empty or begins with a slash. */
static struct path old_path(const struct cr_key_folder *keys, const struct cr_hash *account,
                            const char *name)
{
    char folder[4 + 16 + 1] = "old/";
    cr_hex_encode(account->bytes, 8, folder + 4);
    return path_of(keys, folder, name);
}

bool cr_key_folder_find_old(const struct cr_key_folder *keys, const struct cr_hash *account,
                            char out[CR_KEY_PATH_BYTES])
{
    const struct path path = old_path(keys, account, "/consensus.key");
    (void)snprintf(out, CR_KEY_PATH_BYTES, "%s", path.text);
    return cr_files_has(keys->io, CR_NO_FOLDER, out);
}

/* After a call that has made `path`. It may have been there, from an attempt before a crash. */
static enum cr_err sync_new_name(const struct cr_files *io, int result, const char *path,
                                 struct cr_store_failure *failure)
{
    if ((result == 0 || errno == EEXIST) && cr_files_sync_parent(io, path)) return CR_OK;
    return cr_store_fail_errno(failure, "create", path);
}

static enum cr_err make_folder(const struct cr_files *io, const char *path,
                               struct cr_store_failure *failure)
{
    return sync_new_name(io, io->make_folder(io->context, path), path, failure);
}

/* False: errno says why. */
static bool remove_if_empty(const struct cr_files *io, const char *path)
{
    struct stat status;
    if (io->status(io->context, path, &status, 0) != 0) return errno == ENOENT;
    return status.st_size > 0 || cr_files_remove(io, CR_NO_FOLDER, path);
}

/* The key may have been an old one before, and was destroyed then. */
static enum cr_err keep_key(const struct cr_key_folder *keys, const struct cr_hash *account,
                            const char *name, struct cr_store_failure *failure)
{
    const struct cr_files *io = keys->io;
    const struct path from = path_of(keys, "", name + 1), to = old_path(keys, account, name);
    if (!cr_files_has(io, CR_NO_FOLDER, from.text)) return CR_OK;
    if (!remove_if_empty(io, to.text)) return cr_store_fail_errno(failure, "replace", to.text);
    return sync_new_name(io, io->link(io->context, from.text, to.text), to.text, failure);
}

/* A crash can leave a file under both names. Then rename succeeds and keeps both. */
static enum cr_err move_up(const struct cr_key_folder *keys, const char *name,
                           struct cr_store_failure *failure)
{
    const struct cr_files *io = keys->io;
    const struct path from = path_of(keys, "next/", name), to = path_of(keys, "", name);
    if (!cr_files_has(io, CR_NO_FOLDER, from.text)) return CR_OK;
    if (io->rename(io->context, CR_NO_FOLDER, from.text, to.text) == 0 &&
        cr_files_sync_parent(io, to.text) &&
        (cr_files_remove(io, CR_NO_FOLDER, from.text) || errno == ENOENT) &&
        cr_files_sync_parent(io, from.text))
        return CR_OK;
    return cr_store_fail_errno(failure, "move", from.text);
}

static enum cr_err move_all_up(const struct cr_key_folder *keys, struct cr_store_failure *failure)
{
    enum cr_err err = move_up(keys, "consensus.key", failure);
    if (err == CR_OK) err = move_up(keys, "transport.key", failure);
    return err == CR_OK ? move_up(keys, "guard", failure) : err;
}

static enum cr_err keep_keys(const struct cr_key_folder *keys, const struct cr_hash *account,
                             struct cr_store_failure *failure)
{
    const struct path all = path_of(keys, "", "old"), own = old_path(keys, account, "");
    enum cr_err err = make_folder(keys->io, all.text, failure);
    if (err == CR_OK) err = make_folder(keys->io, own.text, failure);
    if (err == CR_OK) err = keep_key(keys, account, "/consensus.key", failure);
    return err == CR_OK ? keep_key(keys, account, "/transport.key", failure) : err;
}

enum cr_err cr_key_folder_displace(const struct cr_key_folder *keys, const struct cr_hash *account,
                                   struct cr_store_failure *failure)
{
    const struct path mark = old_path(keys, account, "/" CR_KEYS_DISPLACED);
    const enum cr_err err = keep_keys(keys, account, failure);
    if (err != CR_OK) return err;
    const int fd = cr_files_open(keys->io, CR_NO_FOLDER, mark.text, O_WRONLY | O_CREAT);
    if (fd >= 0) cr_files_close(keys->io, fd);
    return sync_new_name(keys->io, fd < 0 ? -1 : 0, mark.text, failure);
}

enum cr_err cr_key_folder_rotate(const struct cr_key_folder *keys, const struct cr_hash *account,
                                 struct cr_store_failure *failure)
{
    const struct path mark = old_path(keys, account, "/" CR_KEYS_DISPLACED);
    if (cr_files_has(keys->io, CR_NO_FOLDER, mark.text))
        (void)cr_files_remove(keys->io, CR_NO_FOLDER,
                              mark.text); /* else they are only kept longer */
    const enum cr_err err = keep_keys(keys, account, failure);
    return err == CR_OK ? move_all_up(keys, failure) : err;
}

/* Opens a guard, and makes none. `*guard` holds its lock. */
static enum cr_err open_guard(const struct cr_key_folder *keys, const char *folder,
                              const struct cr_hash *account, struct cr_guard **guard,
                              struct cr_store_failure *failure)
{
    const struct path path = path_of(keys, folder, "guard");
    struct cr_guard_record record;
    bool found;
    if (!cr_files_has(keys->io, CR_NO_FOLDER, path.text)) return CR_ERR_NOT_FOUND;
    return cr_guard_open_with(path.text, account, keys->io, guard, &record, &found, failure);
}

/* Whether the next key has moved up, and stands beside the guard of the old one. */
static bool is_half_moved(const struct cr_key_folder *keys, const struct cr_hash *account)
{
    struct cr_store_failure failure; /* the start reports it */
    struct cr_guard *guard = NULL;
    if (cr_files_has(keys->io, CR_NO_FOLDER, path_of(keys, "next/", "consensus.key").text))
        return false;
    const enum cr_err err = open_guard(keys, "", account, &guard, &failure);
    cr_guard_close(guard);
    return err == CR_ERR_MISMATCH;
}

enum cr_err cr_key_folder_renew_next_guard(const struct cr_key_folder *keys,
                                           const struct cr_hash *next,
                                           struct cr_store_failure *failure)
{
    const struct path path = path_of(keys, "next/", "guard"),
                      renewed = path_of(keys, "next/", "guard.renewed");
    const struct cr_files *io = keys->io;
    (void)cr_files_remove(io, CR_NO_FOLDER, renewed.text); /* left by a crash */
    const enum cr_err err = cr_guard_make_with(renewed.text, next, io, failure);
    if (err != CR_OK) return err;
    return sync_new_name(io, io->rename(io->context, CR_NO_FOLDER, renewed.text, path.text),
                         path.text, failure);
}

enum cr_err cr_key_folder_recover(const struct cr_key_folder *keys, const struct cr_hash *account,
                                  struct cr_store_failure *failure)
{
    struct cr_store_failure why = {0};
    struct cr_guard *guard = NULL;
    enum cr_err err = open_guard(keys, "next/", account, &guard, &why);
    if (err == CR_ERR_NOT_FOUND || err == CR_ERR_MISMATCH) return CR_OK;
    if (err == CR_ERR_CORRUPT)
        return is_half_moved(keys, account) ? move_all_up(keys, failure) : CR_OK;
    if (err == CR_OK)
        err = move_all_up(keys, failure);
    else
        *failure = why;
    cr_guard_close(guard);
    return err;
}
