/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/setup/node_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/setup/access.h"
#include "config/genesis/genesis_file.h"
#include "http/issuer.h"
#include "repair/job.h"
#include "store/backup/backup.h"

/* In the home folder: the digests of the files that were restored with the keys, one on a line. */
#define PROVISIONAL "restored-with-keys"

enum { ISSUER, CONFIG, VALIDATOR, FILES = 11 };

struct node_file {
    const char *name;           /* in the backup */
    struct cr_repair_path path; /* at the node; empty: not configured */
    bool is_secret;
};

static struct node_file node_file(const struct cr_config *config, uint32_t index)
{
    const struct {
        const char *name, *folder, *path;
        bool is_secret;
    } files[FILES] = {
        [ISSUER] = {CR_ISSUER_FILE, config->keys, NULL, true},
        [CONFIG] = {"creto.conf", config->home, NULL, false},
        [VALIDATOR] = {"validator.json", config->home, NULL, false},
        {"network.json", config->home, NULL, false},
        {"epochs.json", config->home, NULL, false},
        {CR_LOCAL_TOKEN_FILE, config->home, NULL, true},
        {"tokens", NULL, config->api_tokens, false},
        {"tls.crt", NULL, config->api_certificate, false},
        {"tls.key", NULL, config->api_key, true},
        {"client-ca.crt", NULL, config->api_client_ca, false},
        {"genesis.json", NULL, config->genesis, false},
    };
    const char *name = files[index].name, *folder = files[index].folder;
    return (struct node_file){name,
                              folder != NULL ? cr_repair_path("%s/%s", folder, name)
                                             : cr_repair_path("%s", files[index].path),
                              files[index].is_secret};
}

static struct cr_repair_path in_backup(const char *backup, const char *name)
{
    return cr_repair_path("%s/node-files/%s", backup, name);
}

static bool load(const char *path, struct cr_text_file *out)
{
    return cr_repair_load_text(&cr_files_system, path, INT32_MAX, out);
}

/* False: the file cannot be read. */
static bool digest_of(const char *path, char out[2 * CR_HASH_BYTES + 1])
{
    struct cr_text_file file;
    if (!load(path, &file)) return false;
    cr_hex_encode(cr_hash_of(file.text, file.count).bytes, CR_HASH_BYTES, out);
    cr_text_file_free(&file);
    return true;
}

static bool differ(const char *path, const char *other)
{
    char a[2 * CR_HASH_BYTES + 1], b[sizeof a];
    return digest_of(path, a) && digest_of(other, b) && strcmp(a, b) != 0;
}

static int fail_on(const char *what, const char *path)
{
    const int error = errno;
    return cr_cli_fail(cr_cli_exit_of(cr_path_error(error)), "cannot %s %s: %s", what, path,
                       strerror(error));
}

/* ---- saving ---- */

static int save_file(const struct node_file *file, const char *backup)
{
    const struct cr_repair_path copy = in_backup(backup, file->name);
    struct cr_text_file own;
    if (!load(file->path.text, &own)) {
        if (errno == ENOENT) return CR_EXIT_OK;
        return cr_cli_fail(CR_EXIT_OK, "warning: %s is left out: %s; keep a copy of it yourself",
                           file->path.text, strerror(errno));
    }
    const bool is_saved =
        cr_repair_save(cr_backup_files(), copy.text, own.text, own.count, file->is_secret);
    const int code = is_saved ? CR_EXIT_OK : fail_on("write", copy.text);
    cr_text_file_free(&own);
    return code;
}

int cr_cli_node_files_save(const struct cr_config *config, const char *backup)
{
    const struct cr_repair_path folder = cr_repair_path("%s/node-files", backup);
    const struct cr_repair_path issuer = in_backup(backup, CR_ISSUER_FILE);
    if (config->api_names[0] && access(node_file(config, ISSUER).path.text, F_OK) != 0) {
        return cr_cli_fail(CR_EXIT_NOT_FOUND,
                           "%s is missing, so the backup is incomplete; run 'creto key restore' "
                           "with an earlier one, or see docs/guides/tls.md#a-lost-or-stolen-ca",
                           node_file(config, ISSUER).path.text);
    }
    if (differ(node_file(config, ISSUER).path.text, issuer.text)) {
        return cr_cli_fail(CR_EXIT_CONFLICT,
                           "%s is another CA, and stays as it is; choose another folder",
                           issuer.text);
    }
    int code = cr_cli_check_written(folder.text, cr_cli_make_folder(folder.text));
    if (code == CR_EXIT_OK && !cr_files_sync_parent(cr_backup_files(), folder.text))
        code = fail_on("write", folder.text);
    for (uint32_t i = 0; i < FILES && code == CR_EXIT_OK; i++) {
        const struct node_file file = node_file(config, i);
        if (file.path.text[0] != 0) code = save_file(&file, backup);
    }
    return code;
}

/* ---- files that a data backup may replace ---- */

static struct cr_repair_path list_path(const struct cr_config *config)
{
    return cr_repair_path("%s/" PROVISIONAL, config->home);
}

static bool note_provisional(const struct cr_config *config, const char *path)
{
    char digest[2 * CR_HASH_BYTES + 1], *text;
    struct cr_text_file list;
    if (!digest_of(path, digest)) return false;
    const bool has_list = load(list_path(config).text, &list);
    CR_ASSERT(asprintf(&text, "%s%s\n", has_list ? list.text : "", digest) > 0);
    if (has_list) cr_text_file_free(&list);
    const bool is_saved =
        cr_repair_save(&cr_files_system, list_path(config).text, text, strlen(text), false);
    free(text);
    return is_saved;
}

bool cr_cli_node_file_is_provisional(const struct cr_config *config, const char *path)
{
    char digest[2 * CR_HASH_BYTES + 1];
    struct cr_text_file list;
    if (!load(list_path(config).text, &list)) return false;
    const bool is_listed = digest_of(path, digest) && strstr(list.text, digest) != NULL;
    cr_text_file_free(&list);
    return is_listed;
}

bool cr_cli_node_files_are_unsettled(const struct cr_config *config)
{
    return access(list_path(config).text, F_OK) == 0;
}

void cr_cli_node_files_settle(const struct cr_config *config)
{
    (void)unlink(list_path(config).text);
}

/* ---- restoring ---- */

/* A configured path may lie in a folder that only root can write. */
static int restore_file(const struct cr_config *config, const char *backup, uint32_t index)
{
    const struct node_file file = node_file(config, index);
    const struct cr_repair_path from = in_backup(backup, file.name);
    struct cr_text_file copy;
    if (file.path.text[0] == 0 || lstat(file.path.text, &(struct stat){0}) == 0) return CR_EXIT_OK;
    if (!load(from.text, &copy)) return errno == ENOENT ? CR_EXIT_OK : fail_on("read", from.text);
    int code = cr_cli_check_written(config->home, cr_cli_make_folder(config->home));
    if (code == CR_EXIT_OK && !note_provisional(config, from.text))
        code = fail_on("write", list_path(config).text);
    if (code == CR_EXIT_OK &&
        !cr_repair_save(&cr_files_system, file.path.text, copy.text, copy.count, file.is_secret)) {
        code = fail_on("write", file.path.text);
        (void)cr_cli_fail(code, "copy %s there yourself, and run this again", from.text);
    }
    cr_text_file_free(&copy);
    struct stat saved;
    if (code == CR_EXIT_OK && stat(from.text, &saved) == 0) /* a data backup compares this time */
        (void)utimensat(AT_FDCWD, file.path.text, (struct timespec[]){saved.st_mtim, saved.st_mtim},
                        0);
    return code == CR_EXIT_OK ? cr_cli_fail(code, "took %s from the backup", file.path.text) : code;
}

bool cr_cli_node_files_have_url(const char *backup)
{
    json_t *validator = json_load_file(in_backup(backup, "validator.json").text, 0, NULL);
    const bool has_url = json_object_get(validator, "url") != NULL;
    json_decref(validator);
    /* A rotation after a rollback drops the URL from validator.json. */
    return has_url || access(in_backup(backup, CR_ISSUER_FILE).text, F_OK) == 0;
}

void cr_cli_node_files_offer(const struct cr_config *config, const char *backup)
{
    for (uint32_t i = 0; i < FILES; i++) {
        const struct node_file file = node_file(config, i);
        if (file.path.text[0] == 0 || access(file.path.text, F_OK) == 0) continue;
        if (access(in_backup(backup, file.name).text, F_OK) != 0) continue;
        (void)cr_cli_fail(CR_EXIT_OK, "the backup also has %s; --all restores all missing files",
                          file.name);
        return;
    }
}

int cr_cli_node_files_restore_config(const struct cr_config *config, const char *backup)
{
    return restore_file(config, backup, CONFIG);
}

/* Until a folder has a genesis, no client knows its CA. Later its CA may have replaced a stolen
 * one. validator.json names the CA, and so goes first. */
static int displace_issuer(const struct cr_config *config, bool replaces)
{
    static const uint32_t displaced[] = {VALIDATOR, ISSUER};
    CR_ASSERT(config != NULL);
    if (!replaces || access(config->genesis, F_OK) == 0) {
        return cr_cli_fail(CR_EXIT_OK,
                           "warning: the backup has another CA than %s, which stays; if clients "
                           "know the backup's CA, move that file away and run this again",
                           node_file(config, ISSUER).path.text);
    }
    for (size_t i = 0; i < CR_COUNT_OF(displaced); i++) {
        const struct cr_repair_path path = node_file(config, displaced[i]).path;
        if (access(path.text, F_OK) != 0) continue;
        if (!cr_backup_make_way(&cr_files_system, CR_NO_FOLDER, path.text))
            return fail_on("rename", path.text);
        (void)cr_cli_fail(CR_EXIT_OK, "the former %s is kept, with .kept- and a number in its name",
                          path.text);
    }
    return CR_EXIT_OK;
}

int cr_cli_node_files_restore(const struct cr_config *config, const char *backup, bool replaces)
{
    int code = CR_EXIT_OK;
    if (differ(node_file(config, ISSUER).path.text, in_backup(backup, CR_ISSUER_FILE).text))
        code = displace_issuer(config, replaces);
    for (uint32_t i = 0; i < FILES && code == CR_EXIT_OK; i++)
        code = restore_file(config, backup, i);
    return code;
}
