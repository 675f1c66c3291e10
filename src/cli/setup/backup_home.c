/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/setup/backup_home.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/tokens.h"
#include "cli/setup/node_files.h"
#include "config/genesis/genesis_file.h"
#include "node/peers/epochs_file.h"
#include "repair/job.h"

/* A copy has this suffix until the manifest with its digest is durable. */
#define STAGED ".creto-new"

static struct cr_repair_path in_backup(const struct cr_backup_job *job, enum cr_home_file file,
                                       const char *suffix)
{
    return cr_repair_path("%s/home/%s%s", job->folder, cr_home_file_name(file), suffix);
}

static struct cr_repair_path at_node(const struct cr_config *config, enum cr_home_file file)
{
    if (file == CR_HOME_GENESIS) return cr_repair_path("%s", config->genesis);
    return cr_repair_path("%s/%s", config->home, cr_home_file_name(file));
}

static int fail_on(const char *what, const char *path)
{
    const int error = errno;
    return cr_cli_fail(cr_cli_exit_of(cr_path_error(error)), "cannot %s %s: %s", what, path,
                       strerror(error));
}

/* ---- reading ---- */

struct content {
    struct cr_repair_path path;
    struct cr_text_file file;
    struct cr_hash digest;
    int error; /* why it was not read; then `file` and `digest` are zeros */
};

static struct content load(struct cr_repair_path path)
{
    struct content content = {.path = path};
    if (!cr_repair_load_text(&cr_files_system, path.text, INT32_MAX, &content.file))
        return (struct content){.path = path, .error = errno};
    content.digest = cr_hash_of(content.file.text, content.file.count);
    return content;
}

static void unload(struct content *content)
{
    if (content->error == 0) cr_text_file_free(&content->file);
}

static bool has_digest(struct cr_repair_path path, const struct cr_hash *digest)
{
    struct content content = load(path);
    unload(&content);
    return content.error == 0 && cr_hash_equal(&content.digest, digest);
}

static bool exists(struct cr_repair_path path)
{
    return cr_files_has(&cr_files_system, CR_NO_FOLDER, path.text);
}

/* Whether a node could use this file. The genesis must have been read for a proof of epochs. */
static bool is_valid(const struct cr_backup_job *job, enum cr_home_file file,
                     const struct content *content)
{
    static struct cr_config config;
    static struct cr_epochs_file epochs;
    static struct cr_tokens tokens;
    struct cr_config_failure failure;
    struct cr_repair_path path = content->path;
    if (file == CR_HOME_EPOCHS)
        return job->genesis == NULL || cr_epochs_file_read(path.text, job->genesis, &epochs);
    if (file == CR_HOME_TOKENS)
        return cr_tokens_parse(content->file.text, content->file.count, path.text, &tokens,
                               &failure);
    if (file == CR_HOME_CONFIG) {
        *strrchr(path.text, '/') = 0;
        return cr_config_load(path.text, &config, &failure) == CR_OK;
    }
    json_t *json = json_loadb(content->file.text, content->file.count, 0, NULL);
    const bool is_json = json != NULL;
    json_decref(json);
    return is_json;
}

/* A manifest of version 0.4.0 or older has none. */
static bool has_digests(const struct cr_backup *backup)
{
    return !cr_hash_is_zero(&backup->home[CR_HOME_GENESIS]);
}

static bool is_expected(const struct cr_backup_job *job, const struct cr_backup *backup,
                        enum cr_home_file file)
{
    if (has_digests(backup)) return !cr_hash_is_zero(&backup->home[file]);
    if (file != CR_HOME_GENESIS) return exists(in_backup(job, file, ""));
    for (enum cr_home_file any = 0; any < CR_HOME_FILES; any++)
        if (exists(in_backup(job, any, ""))) return true; /* the genesis was written first */
    return false;
}

/* Loads a copy that is expected, and checks it. The caller unloads it only after CR_EXIT_OK. */
static int load_copy(const struct cr_backup_job *job, const struct cr_backup *backup,
                     enum cr_home_file file, struct content *out)
{
    const struct cr_hash *digest =
        file == CR_HOME_GENESIS ? &backup->genesis_id : &backup->home[file];
    *out =
        load(in_backup(job, file, has_digest(in_backup(job, file, STAGED), digest) ? STAGED : ""));
    errno = out->error;
    if (out->error != 0 && cr_files_is_obstacle(out->error)) return fail_on("read", out->path.text);
    if (out->error == 0 &&
        (cr_hash_is_zero(digest) ? is_valid(job, file, out) : cr_hash_equal(&out->digest, digest)))
        return CR_EXIT_OK;
    unload(out);
    return cr_cli_fail(CR_EXIT_VERIFICATION, "%s is %s", out->path.text,
                       out->error == ENOENT ? "missing" : "damaged");
}

static int check_copy(struct cr_backup_job *job, const struct cr_backup *backup,
                      enum cr_home_file file)
{
    static struct cr_genesis genesis;
    struct cr_config_failure failure;
    struct content copy;
    if (!is_expected(job, backup, file)) return CR_EXIT_OK;
    const int code = load_copy(job, backup, file, &copy);
    if (code != CR_EXIT_OK) return code;
    unload(&copy);
    if (file != CR_HOME_GENESIS) return CR_EXIT_OK;
    const enum cr_err err = cr_genesis_load(copy.path.text, &genesis, &failure);
    if (err != CR_OK) return cr_cli_fail(cr_cli_exit_of(err), "%s", failure.text);
    job->genesis = &genesis;
    return CR_EXIT_OK;
}

int cr_cli_home_verify(struct cr_backup_job *job, const struct cr_backup *backup, bool *is_damaged)
{
    for (enum cr_home_file file = 0; file < CR_HOME_FILES; file++) {
        const int code = check_copy(job, backup, file);
        if (code != CR_EXIT_OK && code != CR_EXIT_VERIFICATION) return code;
        *is_damaged |= code != CR_EXIT_OK;
    }
    if (!is_expected(job, backup, CR_HOME_GENESIS)) {
        job->report("no signatures are verified until 'creto backup new' has added the genesis; "
                    "until then a restore needs the genesis.json of a node");
    } else if (!has_digests(backup)) {
        job->report("only the syntax of the configuration is checked until 'creto backup new' has "
                    "added its digest");
    }
    return CR_EXIT_OK;
}

/* Warns of each file that a start needs for TLS or tokens, and that only a key backup has. */
static void warn_of_access_files(const struct cr_config *config, bool only_missing,
                                 const char *advice)
{
    const char *paths[] = {config->api_certificate, config->api_key, config->api_client_ca,
                           config->api_tokens};
    const struct cr_repair_path saved = at_node(config, CR_HOME_TOKENS);
    for (uint32_t i = 0; i < CR_COUNT_OF(paths); i++) {
        if (paths[i][0] == 0 || strcmp(paths[i], saved.text) == 0) continue;
        if (only_missing && access(paths[i], F_OK) == 0) continue;
        (void)cr_cli_fail(CR_EXIT_OK, "warning: the backup does not have %s; %s", paths[i], advice);
    }
}

/* ---- saving ---- */

int cr_cli_home_claim(const struct cr_backup_job *job, const struct cr_config *config)
{
    for (enum cr_home_file file = 0; file < CR_HOME_FILES; file++) {
        const struct cr_repair_path path = in_backup(job, file, "");
        struct content own = load(at_node(config, file));
        unload(&own);
        if (own.error != 0 || !exists(path) || has_digest(path, &own.digest)) continue;
        return cr_cli_fail(CR_EXIT_CONFLICT,
                           "%s exists already, and belongs to no backup; choose another folder",
                           path.text);
    }
    return CR_EXIT_OK;
}

/* Keeps a file that no manifest vouches for: it may be damaged, or the work of the user. */
static int set_aside(const struct cr_backup_job *job, enum cr_home_file file)
{
    const struct cr_repair_path path = in_backup(job, file, "");
    if (!cr_backup_make_way(job->io, CR_NO_FOLDER, path.text)) return fail_on("rename", path.text);
    return cr_cli_fail(CR_EXIT_OK,
                       "%s has no matching digest in the manifest; it is kept as %s.kept-N",
                       path.text, cr_home_file_name(file));
}

static int stage_file(const struct cr_backup_job *job, const struct cr_backup *older,
                      enum cr_home_file file, const struct content *own)
{
    const struct cr_repair_path path = in_backup(job, file, ""),
                                staged = in_backup(job, file, STAGED);
    if (has_digest(path, &own->digest)) return CR_EXIT_OK;
    if (!cr_repair_save(job->io, staged.text, own->file.text, own->file.count, false))
        return fail_on("write", staged.text);
    return !exists(path) || has_digest(path, &older->home[file]) ? CR_EXIT_OK
                                                                 : set_aside(job, file);
}

/* The node has no usable file, so an intact copy stays in the backup. */
static int keep_copy(const struct cr_backup_job *job, const struct cr_backup *older,
                     enum cr_home_file file, const struct content *own, struct cr_hash *digest)
{
    struct content copy;
    if (own->error != ENOENT) {
        (void)cr_cli_fail(CR_EXIT_OK, "warning: %s is left out: %s", own->path.text,
                          own->error != 0 ? strerror(own->error) : "it is damaged");
    }
    if (older->files_count == 0 || !is_expected(job, older, file)) return CR_EXIT_OK;
    const int code = load_copy(job, older, file, &copy);
    if (code != CR_EXIT_OK) return code == CR_EXIT_VERIFICATION ? CR_EXIT_OK : code;
    *digest = copy.digest;
    unload(&copy);
    return CR_EXIT_OK;
}

int cr_cli_home_stage(const struct cr_backup_job *job, const struct cr_config *config,
                      const struct cr_backup *older, struct cr_backup *backup)
{
    const struct cr_repair_path folder = cr_repair_path("%s/home", job->folder);
    int code = cr_cli_check_written(folder.text, cr_cli_make_folder(folder.text));
    if (code == CR_EXIT_OK && !cr_files_sync_parent(job->io, folder.text))
        code = fail_on("write", folder.text);
    if (code == CR_EXIT_OK) code = cr_cli_home_commit(job, older); /* if that was interrupted */
    for (enum cr_home_file file = 0; code == CR_EXIT_OK && file < CR_HOME_FILES; file++) {
        struct content own = load(at_node(config, file));
        if (own.error == 0 &&
            (cr_hash_equal(&own.digest, &older->home[file]) || is_valid(job, file, &own))) {
            backup->home[file] = own.digest;
            code = stage_file(job, older, file, &own);
        } else {
            code = keep_copy(job, older, file, &own, &backup->home[file]);
        }
        unload(&own);
    }
    if (code != CR_EXIT_OK) return code;
    /* A daily backup stays silent until the configuration changes. */
    if (!cr_hash_equal(&older->home[CR_HOME_CONFIG], &backup->home[CR_HOME_CONFIG]))
        warn_of_access_files(config, false, "the node needs it, and 'creto key backup' saves it");
    return CR_EXIT_OK;
}

int cr_cli_home_commit(const struct cr_backup_job *job, const struct cr_backup *backup)
{
    for (enum cr_home_file file = 0; file < CR_HOME_FILES; file++) {
        const struct cr_repair_path path = in_backup(job, file, ""),
                                    staged = in_backup(job, file, STAGED);
        struct stat former;
        if (!has_digest(staged, &backup->home[file])) continue;
        if (stat(path.text, &former) == 0) (void)chmod(staged.text, former.st_mode & 0777);
        if (rename(staged.text, path.text) != 0 || !cr_files_sync_parent(job->io, path.text))
            return fail_on("write", path.text);
    }
    return CR_EXIT_OK;
}

/* ---- restoring ---- */

/* A file of a key backup keeps the time at which it was saved. */
static bool is_newer(const struct content *copy, const char *path)
{
    struct stat theirs, ours;
    if (has_digest(cr_repair_path("%s", path), &copy->digest)) return false;
    const bool is = stat(copy->path.text, &theirs) == 0 && stat(path, &ours) == 0 &&
                    (theirs.st_mtim.tv_sec != ours.st_mtim.tv_sec
                         ? theirs.st_mtim.tv_sec > ours.st_mtim.tv_sec
                         : theirs.st_mtim.tv_nsec > ours.st_mtim.tv_nsec);
    (void)cr_cli_fail(CR_EXIT_OK, "the backups differ in %s; the file of the %s backup is newer",
                      path, is ? "data" : "key");
    return is;
}

void cr_cli_home_warn_of_keys(void)
{
    (void)cr_cli_fail(
        CR_EXIT_OK,
        "warning: these keys are not those of the backup. If they are newer, prove them before you "
        "start the node, with 'creto init --epochs' (docs/guides/backup.md)");
}

static bool names_other_key(const struct content *validator, const char *path)
{
    json_t *theirs = json_loadb(validator->file.text, validator->file.count, 0, NULL);
    json_t *ours = json_load_file(path, 0, NULL);
    const bool differs = !json_equal(json_object_get(theirs, "consensus_key"),
                                     json_object_get(ours, "consensus_key"));
    json_decref(theirs);
    json_decref(ours);
    return differs;
}

static int restore_file(const struct cr_backup_job *job, const struct cr_backup *backup,
                        const struct cr_config *config, enum cr_home_file file)
{
    const struct cr_repair_path to = at_node(config, file);
    struct content copy;
    const bool is_there = access(to.text, F_OK) == 0;
    if (is_there && !cr_cli_node_file_is_provisional(config, to.text)) return CR_EXIT_OK;
    if (!is_expected(job, backup, file)) return CR_EXIT_OK;
    int code = load_copy(job, backup, file, &copy);
    if (code == CR_EXIT_VERIFICATION && file == CR_HOME_GENESIS && is_there)
        return cr_cli_fail(code, "the key backup had an intact genesis; run this again to use it");
    if (code == CR_EXIT_VERIFICATION && file == CR_HOME_GENESIS)
        return cr_cli_fail(code, "copy the genesis.json of any node to %s, and run this again",
                           to.text);
    if (code == CR_EXIT_VERIFICATION && job->salvages)
        return cr_cli_fail(CR_EXIT_OK, "warning: %s is left out", to.text);
    if (code == CR_EXIT_VERIFICATION) {
        return cr_cli_fail(code,
                           "write %s yourself, and run this again; or leave it out with "
                           "'creto backup restore --salvage'",
                           to.text);
    }
    if (code != CR_EXIT_OK) return code;
    const bool is_taken = !is_there || is_newer(&copy, to.text);
    if (is_taken) {
        code = cr_cli_check_written(
            to.text, (is_there ? cr_cli_replace_file : cr_cli_write_new)(to.text, copy.file.text));
    } else if (file == CR_HOME_VALIDATOR && names_other_key(&copy, to.text)) {
        cr_cli_home_warn_of_keys();
    }
    unload(&copy);
    return code == CR_EXIT_OK && is_taken ? cr_cli_fail(code, "took %s from the backup", to.text)
                                          : code;
}

/* The genesis comes last, so an interrupted command goes on. */
int cr_cli_home_restore(const char *flag, const struct cr_backup_job *job,
                        const struct cr_backup *backup)
{
    static struct cr_config config;
    int code = cr_cli_config_load(flag, &config);
    if (code != CR_EXIT_OK) return code;
    const bool is_provisional = cr_cli_node_files_are_unsettled(&config) &&
                                has_digest(at_node(&config, CR_HOME_GENESIS), &backup->genesis_id);
    if (access(config.genesis, F_OK) == 0 && !is_provisional) return CR_EXIT_OK;
    if (!is_expected(job, backup, CR_HOME_GENESIS)) return CR_EXIT_OK; /* the caller asks for one */
    code = cr_cli_check_written(config.home, cr_cli_make_folder(config.home));
    for (enum cr_home_file file = CR_HOME_CONFIG; code == CR_EXIT_OK && file < CR_HOME_FILES;
         file++)
        code = restore_file(job, backup, &config, file);
    if (code == CR_EXIT_OK) code = cr_cli_config_load(flag, &config);
    if (code != CR_EXIT_OK) return code;
    warn_of_access_files(&config, true,
                         "run 'creto key restore --all' before the start. If the key backup lacks "
                         "this file too, restore your own copy, or see docs/guides/tls.md");
    code = restore_file(job, backup, &config, CR_HOME_GENESIS);
    cr_cli_node_files_settle(&config);
    return code;
}
