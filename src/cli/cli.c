/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/cli.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/shell.h"
#include "crypto/new_file.h"
#include "os/clock.h"
#include "store/files.h"

int cr_cli_exit_of(enum cr_err err)
{
    switch (err) {
    case CR_OK: return CR_EXIT_OK;
    case CR_ERR_CONFIG:
    case CR_ERR_TOO_BIG:
    case CR_ERR_MALFORMED:
    case CR_ERR_TRUNCATED:
    case CR_ERR_TRAILING:
    case CR_ERR_VERSION: return CR_EXIT_USAGE;
    case CR_ERR_NOT_FOUND: return CR_EXIT_NOT_FOUND;
    case CR_ERR_CHECKSUM:
    case CR_ERR_SIGNATURE:
    case CR_ERR_UNTRUSTED:
    case CR_ERR_MISMATCH: return CR_EXIT_VERIFICATION;
    case CR_ERR_UNAVAILABLE: return CR_EXIT_UNKNOWN;
    case CR_ERR_PERMISSION: return CR_EXIT_AUTH;
    case CR_ERR_EXISTS:
    case CR_ERR_BUSY: return CR_EXIT_CONFLICT;
    case CR_ERR_PROTOCOL: return CR_EXIT_PROTOCOL;
    case CR_ERR_OUTCOME_OPEN: return CR_EXIT_UNKNOWN;
    case CR_ERR_REJECTED:
    case CR_ERR_FULL:
    case CR_ERR_IO:
    case CR_ERR_NO_SPACE:
    case CR_ERR_CORRUPT:
    case CR_ERR_CRYPTO: return CR_EXIT_FAILED;
    }
    CR_UNREACHABLE();
}

static bool below_home(const char *home, const char *name, char *out)
{
    return cr_path_join(out, home, ".local/share/creto") && cr_path_join(out, out, name);
}

/* Services run without HOME. One that has its data in /var/lib/creto keeps it there. */
static bool without_home(const char *name, char *out)
{
    static const char shared[] = "/var/lib/creto";
    if (cr_path_join(out, shared, name) && access(out, F_OK) == 0) return true;
    const struct passwd *user = getpwuid(geteuid());
    if (user != NULL && user->pw_dir[0] == '/' && below_home(user->pw_dir, name, out) &&
        (access(out, F_OK) == 0 || access(user->pw_dir, W_OK) == 0))
        return true;
    return cr_path_join(out, shared, name);
}

bool cr_cli_data_folder(const char *name, char *out)
{
    const char *data = getenv("XDG_DATA_HOME");
    if (data != NULL && data[0] == '/') {
        return cr_path_join(out, data, "creto") && cr_path_join(out, out, name);
    }
    const char *home = getenv("HOME");
    return home != NULL && home[0] == '/' ? below_home(home, name, out) : without_home(name, out);
}

bool cr_cli_home(const char *flag, char *out)
{
    const char *env = getenv("CRETO_NODE_HOME");
    if (flag != NULL) return cr_path_copy(out, flag);
    if (env != NULL && env[0] != 0) return cr_path_copy(out, env);
    return cr_cli_data_folder("node", out);
}

bool cr_cli_localnet_home(const char *flag, char *out)
{
    char here[CR_PATH_BYTES_MAX] = "";
    if (flag == NULL) return cr_cli_data_folder("localnet", out);
    /* Always the same absolute path: `creto localnet` finds the processes of a network by their
     * command lines. */
    if (flag[0] != '/' && getcwd(here, sizeof here) == NULL) return false;
    if (flag[0] == '/' ? !cr_path_copy(out, flag) : !cr_path_join(out, here, flag)) return false;
    for (size_t count = strlen(out); count > 1; count = strlen(out)) {
        const bool here_again = count > 2 && memcmp(out + count - 2, "/.", 2) == 0;
        if (out[count - 1] != '/' && !here_again) break;
        out[count - 1] = 0;
    }
    return true;
}

const char *cr_cli_reason(enum cr_err err)
{
    if (err == CR_ERR_NOT_FOUND) return "its folder does not exist";
    if (err == CR_ERR_TOO_BIG) return "the path is too long";
    return err == CR_ERR_IO && errno != 0 ? strerror(errno) : cr_err_text(err);
}

static enum cr_err make_one(const char *path)
{
    struct stat status;
    if (mkdir(path, 0700) == 0) {
        /* Some shares cannot sync a folder, and a parent need not be readable. */
        const bool is_done = cr_files_sync_parent(&cr_files_system, path) || errno == EINVAL ||
                             errno == ENOTSUP || errno == EACCES;
        return is_done ? CR_OK : cr_path_error(errno);
    }
    if (errno != EEXIST) return cr_path_error(errno);
    if (stat(path, &status) != 0 || !S_ISDIR(status.st_mode)) return CR_ERR_EXISTS;
    return CR_OK;
}

enum cr_err cr_cli_make_folder(const char *path)
{
    char part[CR_PATH_BYTES_MAX];
    if (!cr_path_copy(part, path)) return CR_ERR_TOO_BIG;
    for (char *slash = strchr(part + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = 0;
        const enum cr_err err = make_one(part);
        if (err != CR_OK) return err;
        *slash = '/';
    }
    return make_one(part);
}

int cr_cli_lock(const char *folder)
{
    const int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    /* Go on without a lock if the file system has none. */
    while (fd >= 0 && flock(fd, LOCK_EX) != 0 && errno == EINTR)
        continue;
    return fd;
}

static enum cr_err write_new(const char *path, const void *bytes, size_t count,
                             enum cr_readers readers)
{
    return cr_new_file(path, bytes, count, readers) ? CR_OK : cr_path_error(errno);
}

enum cr_err cr_cli_write_new(const char *path, const char *text)
{
    return write_new(path, text, strlen(text), CR_READERS_ALL);
}

enum cr_err cr_cli_write_secret(const char *path, const char *text)
{
    return write_new(path, text, strlen(text), CR_READERS_OWNER);
}

enum cr_err cr_cli_replace_file(const char *path, const char *text)
{
    char aside[CR_PATH_BYTES_MAX + 64]; /* a name of its own: PATH.new may be a user's file */
    (void)snprintf(aside, sizeof aside, "%s.creto-%" PRIu64 "-%d", path, cr_wall_ms(),
                   (int)getpid());
    if (cr_files_replace(&cr_files_system, path, aside, text, strlen(text), false)) return CR_OK;
    return cr_path_error(errno);
}

int cr_cli_check_written(const char *path, enum cr_err err)
{
    if (err == CR_OK) return CR_EXIT_OK;
    if (err == CR_ERR_EXISTS) return cr_cli_fail(CR_EXIT_CONFLICT, "%s exists already", path);
    return cr_cli_fail(cr_cli_exit_of(err), "cannot write %s: %s", path, cr_cli_reason(err));
}

int cr_cli_check_free(const char *path, const char *ending)
{
    char whole[CR_PATH_BYTES_MAX + 8], folder[CR_PATH_BYTES_MAX];
    enum cr_err err = cr_path_copy(folder, path) ? CR_OK : CR_ERR_TOO_BIG;
    (void)snprintf(whole, sizeof whole, "%s%s", path, ending);
    if (err == CR_OK && access(dirname(folder), W_OK | X_OK) != 0) err = cr_path_error(errno);
    if (lstat(whole, &(struct stat){0}) != 0) return cr_cli_check_written(whole, err);
    return cr_cli_fail(CR_EXIT_CONFLICT,
                       "%s exists already; move it away, or choose another file name", whole);
}

int cr_cli_save(const char *path, const void *bytes, size_t count)
{
    return cr_cli_check_written(path, write_new(path, bytes, count, CR_READERS_ALL));
}

int cr_cli_save_json(const char *path, const json_t *json,
                     enum cr_err (*write)(const char *path, const char *text))
{
    char *text = json_dumps(json, JSON_INDENT(1) | JSON_ENSURE_ASCII);
    const int code = cr_cli_check_written(path, text != NULL ? write(path, text) : CR_ERR_FULL);
    free(text);
    return code;
}

int cr_cli_save_proof(const char *path, const json_t *json, const char *checker, const char *option)
{
    const int code = cr_cli_save_json(path, json, cr_cli_write_new);
    if (code == CR_EXIT_OK) cr_cli_name_checker(path, checker, option);
    return code;
}

void cr_cli_name_checker(const char *path, const char *checker, const char *option)
{
    char word[CR_SHELL_WORD_BYTES];
    fprintf(stderr, "creto: wrote %s; anyone can check it: %s %s %s %s\n", path, cr_shell_program(),
            checker, cr_shell_word(path, word), option);
}
