/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/stopped.h"

#include <errno.h>
#include <sys/file.h>
#include <unistd.h>

#include "crypto/new_file.h"

static const struct cr_files *const io = &cr_files_system;

static int refuse_running(const struct cr_config *config)
{
    return cr_cli_fail(CR_EXIT_CONFLICT,
                       "the node in %s runs, or another command works there: "
                       "stop it first",
                       config->home);
}

int cr_stopped_lock(const struct cr_config *config, struct cr_stopped *out)
{
    char path[CR_PATH_BYTES_MAX];
    struct cr_store_failure failure;
    *out = CR_STOPPED_NONE;
    if (!cr_path_join(path, config->keys, "guard"))
        return cr_cli_fail(CR_EXIT_USAGE, "%s: the path is too long", config->keys);
    out->guard_lock = open(path, O_RDWR | O_CLOEXEC);
    if (out->guard_lock < 0 && errno != ENOENT)
        return cr_cli_fail(CR_EXIT_AUTH, "cannot open %s: %s; run this as the user of the node",
                           path, strerror(errno));
    if (out->guard_lock >= 0 && flock(out->guard_lock, LOCK_EX | LOCK_NB) != 0)
        return refuse_running(config);
    if (access(config->data, F_OK) != 0) return CR_EXIT_OK;
    const enum cr_err err = cr_files_lock_file(io, config->data, &out->data_lock, &failure);
    if (err == CR_ERR_BUSY) return refuse_running(config);
    return err == CR_OK ? CR_EXIT_OK : cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
}

int cr_stopped_open_guard(const struct cr_config *config, const struct cr_public_key *key,
                          struct cr_stopped *stopped)
{
    char path[CR_PATH_BYTES_MAX];
    struct cr_store_failure failure;
    const struct cr_hash owner = cr_public_key_account(key);
    bool found;
    if (stopped->guard_lock < 0) return CR_EXIT_OK;
    CR_ASSERT(cr_path_join(path, config->keys, "guard")); /* it was opened */
    (void)close(stopped->guard_lock);                     /* the guard takes this lock itself */
    stopped->guard_lock = -1;
    const enum cr_err err =
        cr_guard_open(path, &owner, &stopped->guard, &stopped->record, &found, &failure);
    stopped->guard_err = err;
    if (err == CR_OK || err == CR_ERR_CORRUPT || err == CR_ERR_MISMATCH) return CR_EXIT_OK;
    return cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
}

void cr_stopped_unlock(struct cr_stopped *stopped)
{
    cr_guard_close(stopped->guard);
    if (stopped->guard_lock >= 0) (void)close(stopped->guard_lock);
    if (stopped->data_lock >= 0) (void)close(stopped->data_lock);
    *stopped = CR_STOPPED_NONE;
}

/* The first FOLDER/NAME.forgotten-N that does not exist. False: the path is too long. */
static bool find_free_path(const char *folder, const char *name, char *out)
{
    char copy[64];
    for (unsigned number = 1;; number++) {
        (void)snprintf(copy, sizeof copy, "%s.forgotten-%u", name, number);
        if (!cr_path_join(out, folder, copy)) return false;
        if (access(out, F_OK) != 0) return true;
    }
}

int cr_stopped_set_aside(const struct cr_config *config, const char *name)
{
    char path[CR_PATH_BYTES_MAX], kept[CR_PATH_BYTES_MAX];
    if (!cr_path_join(path, config->home, name) || !find_free_path(config->home, name, kept))
        return cr_cli_fail(CR_EXIT_USAGE, "%s: the path is too long", config->home);
    if (rename(path, kept) == 0 && cr_files_sync_parent(io, path)) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_IO, "cannot rename %s: %s", path, strerror(errno));
}

int cr_stopped_forget(const struct cr_config *config, const char *name, char *kept)
{
    char path[CR_PATH_BYTES_MAX];
    uint8_t bytes[16 * 1024];
    if (!cr_path_join(path, config->keys, name) || !find_free_path(config->keys, name, kept))
        return cr_cli_fail(CR_EXIT_USAGE, "%s: the path is too long", config->keys);
    const int from = cr_files_open(io, CR_NO_FOLDER, path, O_RDONLY);
    const ssize_t count = from < 0 ? -1 : cr_files_read(io, from, bytes, sizeof bytes, 0);
    if (from >= 0) cr_files_close(io, from);
    /* What the disk cannot read is lost already. */
    const bool is_kept = cr_new_file(kept, bytes, count < 0 ? 0 : (size_t)count, CR_READERS_OWNER);
    explicit_bzero(bytes, sizeof bytes);
    if (!is_kept) return cr_cli_check_written(kept, CR_ERR_IO);
    if (unlink(path) == 0 && cr_files_sync_parent(io, path)) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_IO, "cannot remove %s: %s", path, strerror(errno));
}
