/* SPDX-License-Identifier: Apache-2.0 */
/* creto key backup, key restore, key destroy: the copies of a validator's keys. */
#include "repair/key_copies.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/passphrase.h"
#include "cli/shell.h"
#include "config/text_file.h"
#include "node/signer/consensus_key.h"
#include "repair/stopped.h"
#include "store/keys/key_folder.h"

enum { KEY_FILE_BYTES_MAX = 16 * 1024 };

static const char *const names[] = {"consensus.key", "transport.key"};
static const struct cr_files *const io = &cr_files_system;

struct path {
    char text[2 * CR_PATH_BYTES_MAX];
};

static struct path path_of(const char *folder, const char *name)
{
    struct path path;
    (void)snprintf(path.text, sizeof path.text, "%.1000s/%s", folder, name);
    return path;
}

static bool exists(const char *path)
{
    return lstat(path, &(struct stat){0}) == 0 || errno != ENOENT;
}

static bool is_reference(const char *path)
{
    struct cr_consensus_key *key = cr_consensus_key_read_reference(path);
    cr_consensus_key_free(key);
    return key != NULL;
}

/* The copy appears whole under its name, and replaces what is there. */
static int copy_key(const char *from, const char *to)
{
    struct cr_text_file file;
    char unnamed[sizeof(struct path) + 16];
    if (!cr_text_file_open(from, KEY_FILE_BYTES_MAX, &file))
        return cr_cli_fail(CR_EXIT_IO, "cannot read %s: %s", from, strerror(errno));
    (void)snprintf(unnamed, sizeof unnamed, "%s.creto-copy", to);
    (void)unlink(unnamed); /* left by a kill */
    enum cr_err err = cr_cli_write_secret(unnamed, file.text);
    cr_text_file_free(&file);
    if (err == CR_OK && (rename(unnamed, to) != 0 || !cr_files_sync_parent(io, to)))
        err = CR_ERR_IO;
    return cr_cli_check_written(to, err);
}

static int make_folder(const char *path)
{
    enum cr_err err = cr_cli_make_folder(path);
    if (err == CR_OK && !cr_files_sync_parent(io, path) && errno != EACCES) err = CR_ERR_IO;
    if (err == CR_OK) return CR_EXIT_OK;
    return cr_cli_fail(cr_cli_exit_of(err), "cannot make %s: %s", path, cr_cli_reason(err));
}

/* ---- backup ---- */

static bool have_same_bytes(const char *a, const char *b)
{
    struct cr_text_file one, other;
    if (!cr_text_file_open(a, KEY_FILE_BYTES_MAX, &one)) return false;
    const bool has_other = cr_text_file_open(b, KEY_FILE_BYTES_MAX, &other);
    const bool are_same = has_other && strcmp(one.text, other.text) == 0;
    if (has_other) cr_text_file_free(&other);
    cr_text_file_free(&one);
    return are_same;
}

/* A secret that is there already stays: a signer may have taken over the original since. */
static int add_key(const char *from, const char *to)
{
    struct cr_public_key own, kept;
    int code = cr_cli_public_key_of(from, &own);
    if (code == CR_EXIT_OK && exists(to)) code = cr_cli_public_key_of(to, &kept);
    if (code != CR_EXIT_OK) return code;
    if (exists(to) && !cr_public_key_equal(&own, &kept))
        return cr_cli_fail(CR_EXIT_CONFLICT, "%s is another key, and stays as it is", to);
    if (!exists(to) || is_reference(to)) code = copy_key(from, to);
    if (code != CR_EXIT_OK) return code;
    if (is_reference(to))
        return cr_cli_fail(code, "warning: %s has no secret, because a signer has it", to);
    if (is_reference(from) || have_same_bytes(from, to)) return code;
    return cr_cli_fail(code, "warning: %s stays, with another passphrase or without one", to);
}

static int add_keys(const char *from, const char *to)
{
    int code = make_folder(to);
    for (size_t i = 0; code == CR_EXIT_OK && i < CR_COUNT_OF(names); i++)
        code = add_key(path_of(from, names[i]).text, path_of(to, names[i]).text);
    return code;
}

static int run_key_backup(const struct cr_command *command, int words, char **word)
{
    static struct cr_words folder;
    static struct cr_config config;
    const char *home = NULL;
    bool takes_next = false;
    const struct cr_option list[] = {
        CR_OPT_SWITCH("next", &takes_next, "the keys that 'validator rotate' has just made"),
        CR_OPT_HOME(&home), CR_OPT_PASSPHRASE};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &folder);
    if (code >= 0) return code;
    code = cr_cli_config_load(home, &config);
    if (code != CR_EXIT_OK) return code;
    const struct path keys = path_of(config.keys, takes_next ? "next" : ".");
    if (!exists(path_of(keys.text, names[0]).text)) {
        return cr_cli_fail(CR_EXIT_NOT_FOUND, "%s has no %s", config.keys,
                           takes_next ? "next keys; if their epoch has begun, leave out --next"
                                      : "keys");
    }
    code = add_keys(keys.text, folder.list[0]);
    const bool has_secret = !is_reference(path_of(folder.list[0], names[0]).text);
    if (code == CR_EXIT_OK) {
        printf("%s in %s; keep that folder offline\n",
               has_secret ? "both keys are" : "only the transport key is", folder.list[0]);
    }
    return code;
}

/* ---- restore ---- */

enum standing { KEY_MISSING, KEY_DAMAGED, KEY_SAME, KEY_AT_SIGNER, KEY_OTHER };

static int compare_key(const char *own, const char *copy, enum standing *out,
                       struct cr_public_key *found)
{
    struct cr_public_key wanted;
    struct cr_consensus_key *key = NULL;
    if (!exists(copy)) return cr_cli_fail(CR_EXIT_NOT_FOUND, "there is no %s", copy);
    int code = cr_cli_public_key_of(copy, &wanted);
    *out = KEY_MISSING;
    if (code != CR_EXIT_OK || !exists(own)) return code;
    *out = KEY_DAMAGED;
    const enum cr_err err = is_reference(own) ? CR_OK : cr_consensus_key_load(own, &key);
    cr_consensus_key_free(key);
    if (err == CR_ERR_MALFORMED) return CR_EXIT_OK;
    code = cr_cli_public_key_of(own, found);
    *out = is_reference(own) && !is_reference(copy) ? KEY_AT_SIGNER : KEY_SAME;
    if (code == CR_EXIT_OK && !cr_public_key_equal(found, &wanted)) *out = KEY_OTHER;
    return code;
}

/* The guard goes first: without one the node asks the others, whichever key it has. */
static int retire_keys(const struct cr_config *config, const struct cr_public_key *consensus)
{
    char kept[CR_PATH_BYTES_MAX];
    struct cr_store_failure failure;
    const struct cr_hash account = cr_public_key_account(consensus);
    if (cr_key_folder_displace(&(struct cr_key_folder){io, config->keys}, &account, &failure) !=
        CR_OK)
        return cr_cli_fail(CR_EXIT_IO, "%s", failure.text);
    if (!exists(path_of(config->keys, "guard").text)) return CR_EXIT_OK;
    return cr_stopped_forget(config, "guard", kept);
}

static int restore_key(const struct cr_config *config, const char *folder, const char *name,
                       enum standing standing)
{
    char kept[CR_PATH_BYTES_MAX];
    const struct path own = path_of(config->keys, name);
    int code = standing == KEY_DAMAGED ? cr_stopped_forget(config, name, kept) : CR_EXIT_OK;
    if (code == CR_EXIT_OK && standing != KEY_SAME)
        code = copy_key(path_of(folder, name).text, own.text);
    if (code == CR_EXIT_OK)
        printf("%s: %s\n", own.text, standing == KEY_SAME ? "is this key already" : "restored");
    return code;
}

/* A start would take this guard for an unfinished rotation: it would trust it, and move the keys
 * beside it over the restored ones. */
static int forget_next_guard(const struct cr_config *config, const char *folder)
{
    const struct path path = path_of(config->keys, "next/guard");
    struct cr_public_key key;
    struct cr_guard *guard = NULL;
    bool found;
    if (!exists(path.text)) return CR_EXIT_OK;
    const int code = cr_cli_public_key_of(path_of(folder, names[0]).text, &key);
    if (code != CR_EXIT_OK) return code;
    const struct cr_hash account = cr_public_key_account(&key);
    const enum cr_err err = cr_guard_open(path.text, &account, &guard, &(struct cr_guard_record){0},
                                          &found, &(struct cr_store_failure){0});
    cr_guard_close(guard);
    return err == CR_OK ? cr_stopped_forget(config, "next/guard", (char[CR_PATH_BYTES_MAX]){0})
                        : CR_EXIT_OK;
}

static int restore_next(const struct cr_config *config, const char *folder)
{
    const struct path next = path_of(config->keys, "next");
    int code = CR_EXIT_OK;
    for (size_t i = 0; code == CR_EXIT_OK && i < CR_COUNT_OF(names); i++) {
        const struct path name = path_of("next", names[i]);
        enum standing standing = KEY_MISSING;
        code = compare_key(path_of(next.text, names[i]).text, path_of(folder, names[i]).text,
                           &standing, &(struct cr_public_key){0});
        if (code == CR_EXIT_OK && standing == KEY_DAMAGED)
            code = cr_stopped_forget(config, name.text, (char[CR_PATH_BYTES_MAX]){0});
    }
    if (code == CR_EXIT_OK) code = add_keys(folder, next.text);
    if (code == CR_EXIT_OK) printf("%s: restored\n", next.text);
    return code;
}

/* The node needs a replaced key once more, to certify the rotation. */
static int restore_old(const struct cr_config *config, const char *folder)
{
    const struct path copy = path_of(folder, names[0]);
    struct cr_public_key key;
    char old[CR_KEY_PATH_BYTES];
    int code = cr_cli_public_key_of(copy.text, &key);
    if (code != CR_EXIT_OK) return code;
    const struct cr_hash account = cr_public_key_account(&key);
    if (!cr_key_folder_find_old(&(struct cr_key_folder){io, config->keys}, &account, old)) {
        return cr_cli_fail(
            CR_EXIT_NOT_FOUND,
            "%s is no old key of this node; name the backup from before the rotation", copy.text);
    }
    code = add_key(copy.text, old);
    if (code == CR_EXIT_OK && !is_reference(old)) printf("%s: restored\n", old);
    return code;
}

static int restore_keys(const struct cr_config *config, const char *folder, bool replaces)
{
    enum standing standings[CR_COUNT_OF(names)] = {0};
    struct cr_public_key own[CR_COUNT_OF(names)];
    int code = CR_EXIT_OK;
    for (size_t i = 0; code == CR_EXIT_OK && i < CR_COUNT_OF(names); i++) {
        const struct path path = path_of(config->keys, names[i]);
        code = compare_key(path.text, path_of(folder, names[i]).text, &standings[i], &own[i]);
        if (code != CR_EXIT_OK || standings[i] < KEY_AT_SIGNER || replaces) continue;
        if (standings[i] == KEY_OTHER) {
            return cr_cli_fail(
                CR_EXIT_CONFLICT,
                "%s is another key; --replace keeps it as an old one, and restores these",
                path.text);
        }
        standings[i] = KEY_SAME;
    }
    if (code == CR_EXIT_OK && standings[0] != KEY_SAME) code = forget_next_guard(config, folder);
    if (code != CR_EXIT_OK) return code;
    if (standings[1] == KEY_OTHER && standings[0] != KEY_OTHER)
        code = cr_stopped_forget(config, names[1], (char[CR_PATH_BYTES_MAX]){0});
    if (code == CR_EXIT_OK && standings[0] == KEY_OTHER) code = retire_keys(config, &own[0]);
    /* The consensus key comes last, because it names the folder of the old keys. */
    for (size_t i = CR_COUNT_OF(names); code == CR_EXIT_OK && i-- > 0;)
        code = restore_key(config, folder, names[i], standings[i]);
    return code;
}

static int run_key_restore(const struct cr_command *command, int words, char **word)
{
    static struct cr_words folder;
    static struct cr_config config;
    struct cr_stopped stopped = CR_STOPPED_NONE;
    const char *home = NULL;
    bool replaces = false, are_next = false, is_old = false;
    const struct cr_option list[] = {
        CR_OPT_SWITCH("next", &are_next, "as the keys of a rotation that the chain has accepted"),
        CR_OPT_SWITCH("old", &is_old, "as the key before a rotation, whose signer is lost"),
        CR_OPT_SWITCH("replace", &replaces,
                      "also where there are other keys, or a signer has them"),
        CR_OPT_HOME(&home), CR_OPT_PASSPHRASE};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &folder);
    if (code >= 0) return code;
    if (is_old && (are_next || replaces))
        return cr_cli_fail(CR_EXIT_USAGE, "--old cannot be combined with --next or --replace");
    code = cr_cli_config_load(home, &config);
    if (code == CR_EXIT_OK && !exists(path_of(folder.list[0], names[0]).text))
        code = cr_cli_fail(CR_EXIT_NOT_FOUND, "%s has no %s", folder.list[0], names[0]);
    if (code == CR_EXIT_OK) code = make_folder(config.keys);
    if (code == CR_EXIT_OK) code = cr_stopped_lock(&config, &stopped);
    if (code == CR_EXIT_OK && is_old) {
        code = restore_old(&config, folder.list[0]);
    } else if (code == CR_EXIT_OK) {
        code = are_next ? restore_next(&config, folder.list[0])
                        : restore_keys(&config, folder.list[0], replaces);
    }
    cr_stopped_unlock(&stopped);
    return code;
}

/* ---- destroy ---- */

struct destruction {
    const char *keys;
    const char *originals; /* the folder with the keys of which leftovers are copies */
    bool applies, takes_displaced, is_signer_lost;
    uint32_t count;
    int code;
};

static bool is_same_file(const struct stat *status, const char *path)
{
    struct stat other;
    return stat(path, &other) == 0 && other.st_ino == status->st_ino &&
           other.st_dev == status->st_dev;
}

bool cr_cli_overwrite_key(const char *path)
{
    static const uint8_t zeros[KEY_FILE_BYTES_MAX];
    const int fd = cr_files_open(io, CR_NO_FOLDER, path, O_WRONLY | O_NOFOLLOW);
    if (fd < 0) return false;
    const int64_t bytes = cr_files_size(io, fd);
    const bool is_done = bytes >= 0 &&
                         cr_files_write(io, fd, zeros, cr_min((size_t)bytes, sizeof zeros), 0) &&
                         cr_files_sync(io, fd) && ftruncate(fd, 0) == 0;
    cr_files_close(io, fd);
    return is_done;
}

/* The file stays, empty: a node finds its seat in old epochs by that name. */
static int destroy_key(struct destruction *d, const char *folder, const char *name)
{
    const struct path path = path_of(folder, name);
    struct stat status;
    if (lstat(path.text, &status) != 0 || !S_ISREG(status.st_mode) || status.st_size == 0)
        return CR_EXIT_OK;
    /* An interrupted rotation leaves the keys in use under both names. */
    if (is_same_file(&status, path_of(d->keys, name).text)) return CR_EXIT_OK;
    if (is_reference(path.text) && !d->is_signer_lost) {
        return cr_cli_fail(CR_EXIT_OK, "a signer has the secret of %s: see 'creto signer remove'",
                           path.text);
    }
    d->count++;
    printf("%s %s\n", d->applies ? "destroyed" : "would destroy", path.text);
    if (!d->applies) return CR_EXIT_OK;
    return cr_cli_check_written(path.text, cr_cli_overwrite_key(path.text) ? CR_OK : CR_ERR_IO);
}

/* A command that was killed while it wrote a key leaves a copy beside it, or a second name. */
static bool destroy_leftover(void *argument, const char *name)
{
    struct destruction *d = argument;
    struct stat status, key;
    if (fnmatch("@(consensus|transport).key.creto-@(copy|+([-0-9]))", name, FNM_EXTMATCH) != 0)
        return true;
    const struct path path = path_of(d->keys, name);
    struct path original = path_of(d->originals, name);
    *strrchr(original.text, '.') = 0;
    if (lstat(path.text, &status) != 0 || stat(original.text, &key) != 0 || key.st_size == 0)
        return true;
    d->count++;
    printf("%s %s\n", d->applies ? "destroyed" : "would destroy", path.text);
    if (!d->applies) return true;
    const bool is_done =
        (status.st_nlink > 1 || cr_cli_overwrite_key(path.text)) && unlink(path.text) == 0;
    d->code = cr_cli_check_written(path.text, is_done ? CR_OK : CR_ERR_IO);
    return d->code == CR_EXIT_OK;
}

static void destroy_in(struct destruction *d, const char *path, cr_files_each *each)
{
    const int folder = cr_files_open(io, CR_NO_FOLDER, path, O_RDONLY | O_DIRECTORY);
    if (folder < 0 ? errno != ENOENT : !cr_files_list(io, folder, each, d))
        d->code = cr_cli_fail(CR_EXIT_IO, "cannot list %s: %s", path, strerror(errno));
    if (folder >= 0) cr_files_close(io, folder);
}

static bool destroy_folder(void *argument, const char *name)
{
    struct destruction *d = argument;
    if (fnmatch("+([0-9a-f])", name, FNM_EXTMATCH) != 0) return true;
    const struct path folder = path_of(path_of(d->keys, "old").text, name);
    if (!d->takes_displaced && exists(path_of(folder.text, CR_KEYS_DISPLACED).text)) {
        d->count++;
        printf("kept %s: 'key restore --replace' has put these keys aside, so the chain may still "
               "name them; if the node is ready without them, add --displaced\n",
               folder.text);
        return true;
    }
    for (size_t i = 0; d->code == CR_EXIT_OK && i < CR_COUNT_OF(names); i++)
        d->code = destroy_key(d, folder.text, names[i]);
    return d->code == CR_EXIT_OK;
}

static bool destroy_unused(void *argument, const char *name)
{
    struct destruction *d = argument;
    if (fnmatch("next.unused-+([0-9])", name, FNM_EXTMATCH) != 0) return true;
    const struct path folder = path_of(d->keys, name);
    for (size_t i = 0; d->code == CR_EXIT_OK && i < CR_COUNT_OF(names); i++) {
        struct stat status;
        if (lstat(path_of(folder.text, names[i]).text, &status) != 0 || status.st_size == 0)
            continue;
        if (!d->takes_displaced) {
            d->count++;
            printf("kept %s: 'validator rotate --fresh' has put these keys aside; if neither the "
                   "chain nor an open proposal names them, add --displaced\n",
                   folder.text);
            break;
        }
        d->code = destroy_key(d, folder.text, names[i]);
    }
    return d->code == CR_EXIT_OK;
}

static int run_key_destroy(const struct cr_command *command, int words, char **word)
{
    static struct cr_config config;
    struct destruction d = {.keys = config.keys, .originals = config.keys};
    const char *home = NULL;
    const struct cr_option list[] = {
        CR_OPT_SWITCH("apply", &d.applies, "do it; without this the keys are only listed"),
        CR_OPT_SWITCH("displaced", &d.takes_displaced,
                      "also those put aside by 'restore --replace' or 'rotate --fresh'"),
        CR_OPT_SWITCH("signer-lost", &d.is_signer_lost,
                      "also give up old keys whose signer is lost"),
        CR_OPT_HOME(&home)};
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), NULL);
    if (code >= 0) return code;
    code = cr_cli_config_load(home, &config);
    if (code == CR_EXIT_OK) code = cr_cli_find_home(config.home, CR_EXIT_NOT_FOUND);
    if (code != CR_EXIT_OK) return code;
    destroy_in(&d, path_of(config.keys, "old").text, destroy_folder);
    if (d.code == CR_EXIT_OK) destroy_in(&d, config.keys, destroy_leftover);
    if (d.code == CR_EXIT_OK) destroy_in(&d, config.keys, destroy_unused);
    const struct path next = path_of(config.keys, "next");
    d.keys = next.text;
    /* Otherwise a rotation has moved all of these. */
    if (exists(path_of(next.text, "guard").text) || exists(path_of(next.text, names[0]).text) ||
        exists(path_of(next.text, names[1]).text))
        d.originals = next.text;
    if (d.code == CR_EXIT_OK) destroy_in(&d, next.text, destroy_leftover);
    if (d.code == CR_EXIT_OK && d.count == 0) puts("there are no old keys");
    return d.code;
}

const struct cr_command cr_key_copies_commands[] = {
    {"key backup", "FOLDER", run_key_backup, "Copy the two keys of a validator into a folder",
     "  $ creto key backup /media/safe/keys-2027 --home /var/lib/creto\n", NULL},
    {"key restore", "FOLDER", run_key_restore,
     "Give a stopped node its keys back, also on a new disk",
     "  $ creto key restore /media/safe/keys-2027 --home /var/lib/creto\n"
     "\nOnly when no other machine can run with these keys.\n",
     NULL},
    {"key destroy", "", run_key_destroy, "Overwrite the keys that rotations have replaced",
     "  $ creto key destroy --home /var/lib/creto --apply\n"
     "\nFirst make a backup in the epoch of the new keys: see docs/guides/keys.md.\n",
     NULL},
    {0},
};
