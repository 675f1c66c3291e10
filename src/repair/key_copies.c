/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/key_copies.h"

#include <errno.h>

#include "repair/stopped.h"
#include "store/keys/key_folder.h"

/* The folder above that of the operator may be one that we cannot read, and so cannot sync. */
static void make_folder(struct cr_repair_job *job, const char *path, bool is_last)
{
    struct stat status;
    const bool exists = cr_repair_status(job, path, &status, 0) && S_ISDIR(status.st_mode);
    if (!cr_repair_ok(job) || (exists && !is_last)) return;
    if ((!exists && job->io->make_folder(job->io->context, path) != 0) ||
        (!cr_files_sync_parent(job->io, path) && errno != EACCES))
        cr_repair_fail_errno(job, "make", path);
}

static void make_folders(struct cr_repair_job *job, const char *path)
{
    for (size_t count = 1; count < strlen(path); count++)
        if (path[count] == '/')
            make_folder(job, cr_repair_path("%.*s", (int)count, path).text, false);
    make_folder(job, path, true);
}

/* ---- backup ---- */

static void warn_of_reference(struct cr_repair_job *job, const char *path)
{
    const struct cr_token_label label = cr_key_file_label(job, path);
    if (label.text[0] == 0) {
        cr_repair_warn(job, "warning: %s has no secret, because a signer holds the key", path);
        return;
    }
    cr_repair_warn(job,
                   "warning: %s has no secret: it names %s in a hardware module, which only "
                   "the tools of that module can back up or restore",
                   path, label.text);
}

/* A secret that is there already stays: a signer may have taken over the original since. */
static void add_key(struct cr_repair_job *job, const char *from, const char *to)
{
    struct cr_public_key own, kept;
    if (!cr_key_file_public(job, from, &own)) return;
    const bool exists = cr_repair_has(job, to);
    if (exists && cr_key_file_public(job, to, &kept) && !cr_public_key_equal(&own, &kept))
        cr_repair_fail(job, CR_ERR_EXISTS, "%s is another key, and stays as it is", to);
    if (!exists || cr_key_file_is_reference(job, to))
        cr_key_file_copy(job, from, to);
    else
        cr_repair_sync_parent(job, to); /* an interrupted attempt may not have */
    if (cr_key_file_is_reference(job, to))
        warn_of_reference(job, to);
    else if (!cr_key_file_is_reference(job, from) && !cr_key_file_has_same_text(job, from, to))
        cr_repair_warn(job, "warning: %s stays, with another passphrase or without one", to);
}

static void add_keys(struct cr_repair_job *job, const char *from, const char *to)
{
    make_folders(job, to);
    for (enum cr_key_role role = 0; role < CR_KEY_ROLES; role++)
        add_key(job, cr_key_file_path(from, role).text, cr_key_file_path(to, role).text);
}

bool cr_keys_back_up(struct cr_repair_job *job, const char *folder, bool takes_next)
{
    const struct cr_repair_path next = cr_repair_in_keys(job, "next");
    const char *keys = takes_next ? next.text : job->config->keys;
    if (!cr_repair_has(job, cr_key_file_path(keys, CR_ROLE_CONSENSUS).text)) {
        cr_repair_fail(job, CR_ERR_NOT_FOUND, "%s has no %s", job->config->keys,
                       takes_next ? "next keys; if their epoch has begun, leave out --next"
                                  : "keys");
    }
    add_keys(job, keys, folder);
    return !cr_key_file_is_reference(job, cr_key_file_path(folder, CR_ROLE_CONSENSUS).text);
}

/* ---- restore ---- */

enum standing { KEY_MISSING, KEY_DAMAGED, KEY_SAME, KEY_AT_SIGNER, KEY_OTHER };

/* A key of the node, and its counterpart in the backup. */
struct pair {
    struct cr_repair_path own, copy;
    enum standing standing;
    struct cr_public_key found, wanted;
};

static void compare_key(struct cr_repair_job *job, const char *keys, const char *folder,
                        enum cr_key_role role, struct pair *out)
{
    *out = (struct pair){.own = cr_key_file_path(keys, role),
                         .copy = cr_key_file_path(folder, role),
                         .standing = KEY_MISSING};
    const char *own = out->own.text, *copy = out->copy.text;
    if (!cr_repair_has(job, copy)) cr_repair_fail(job, CR_ERR_NOT_FOUND, "there is no %s", copy);
    if (!cr_key_file_public(job, copy, &out->wanted) || !cr_repair_has(job, own)) return;
    if (cr_key_file_is_damaged(job, own))
        out->standing = KEY_DAMAGED;
    else if (cr_key_file_public(job, own, &out->found) &&
             !cr_public_key_equal(&out->found, &out->wanted))
        out->standing = KEY_OTHER;
    else if (cr_key_file_is_reference(job, own) && !cr_key_file_is_reference(job, copy))
        out->standing = KEY_AT_SIGNER;
    else
        out->standing = KEY_SAME;
}

static void begin_restore(struct cr_repair_job *job, const char *folder, struct cr_stopped *stopped)
{
    if (!cr_repair_has(job, cr_key_file_path(folder, CR_ROLE_CONSENSUS).text))
        cr_repair_fail(job, CR_ERR_NOT_FOUND, "%s has no consensus.key", folder);
    make_folders(job, job->config->keys);
    cr_stopped_lock(job, stopped);
}

/* Where a key is kept after this consensus key was replaced. */
static struct cr_repair_path old_path(const struct cr_repair_job *job,
                                      const struct cr_public_key *consensus, enum cr_key_role role)
{
    const struct cr_hash account = cr_public_key_account(consensus);
    char path[CR_KEY_PATH_BYTES];
    (void)cr_key_folder_find_old(&(struct cr_key_folder){job->io, job->config->keys}, &account,
                                 path);
    *strrchr(path, '/') = 0;
    return cr_key_file_path(path, role);
}

/* A start would take this guard for an unfinished rotation: it would trust it, and move the keys
 * beside it over the restored ones. */
static void forget_next_guard(struct cr_repair_job *job, const struct cr_public_key *restored)
{
    struct cr_store_failure failure;
    if (!cr_repair_ok(job)) return;
    const struct cr_hash account = cr_public_key_account(restored);
    const enum cr_err err = cr_stopped_try_next_guard(job, &account, &failure);
    if (err == CR_OK)
        cr_stopped_forget_guard(job, "next/guard", NULL);
    else if (err != CR_ERR_NOT_FOUND && err != CR_ERR_MISMATCH && err != CR_ERR_CORRUPT)
        cr_repair_fail(job, err, "%s", failure.text);
}

/* The guard goes first: without one the node asks the others, whichever key it has. */
static void retire_keys(struct cr_repair_job *job, const struct cr_public_key *consensus)
{
    const struct cr_key_folder keys = {job->io, job->config->keys};
    const struct cr_hash account = cr_public_key_account(consensus);
    struct cr_store_failure failure;
    if (cr_repair_ok(job) && cr_key_folder_displace(&keys, &account, &failure) != CR_OK)
        cr_repair_fail(job, CR_ERR_UNAVAILABLE, "%s", failure.text);
    cr_stopped_forget_guard(job, "guard", NULL);
}

/* Its place among the old keys may have been taken by another file. */
static bool is_retired(struct cr_repair_job *job, const struct pair *pairs, enum cr_key_role role)
{
    const struct pair *consensus = &pairs[CR_ROLE_CONSENSUS];
    if (consensus->standing != KEY_OTHER) return false;
    const struct cr_repair_path old = old_path(job, &consensus->found, role);
    return cr_repair_status(job, old.text, &(struct stat){0}, 0) &&
           cr_key_file_has_same_text(job, pairs[role].own.text, old.text);
}

static void restore_key(struct cr_repair_job *job, const struct pair *pairs, enum cr_key_role role)
{
    const struct pair *pair = &pairs[role];
    if (pair->standing == KEY_DAMAGED ||
        (pair->standing == KEY_OTHER && !is_retired(job, pairs, role)))
        cr_stopped_set_aside(job, pair->own.text);
    if (pair->standing != KEY_SAME)
        cr_key_file_copy(job, pair->copy.text, pair->own.text);
    else
        cr_repair_sync_parent(job, pair->own.text); /* an interrupted attempt may not have */
}

void cr_keys_restore(struct cr_repair_job *job, const char *folder, bool replaces,
                     bool is_copied[CR_KEY_ROLES])
{
    struct cr_stopped stopped;
    struct pair pairs[CR_KEY_ROLES];
    const struct pair *consensus = &pairs[CR_ROLE_CONSENSUS];
    begin_restore(job, folder, &stopped);
    for (enum cr_key_role role = 0; role < CR_KEY_ROLES; role++) {
        struct pair *pair = &pairs[role];
        compare_key(job, job->config->keys, folder, role, pair);
        if (pair->standing == KEY_OTHER && !replaces) {
            cr_repair_fail(
                job, CR_ERR_EXISTS,
                "%s is another key; --replace keeps it as an old one, and restores these",
                pair->own.text);
        }
        if (pair->standing == KEY_AT_SIGNER && !replaces) pair->standing = KEY_SAME;
        is_copied[role] = pair->standing != KEY_SAME;
    }
    if (consensus->standing != KEY_SAME) forget_next_guard(job, &consensus->wanted);
    if (consensus->standing == KEY_OTHER) retire_keys(job, &consensus->found);
    /* The consensus key comes last, because it names the folder of the old keys. */
    restore_key(job, pairs, CR_ROLE_TRANSPORT);
    restore_key(job, pairs, CR_ROLE_CONSENSUS);
    if (cr_key_file_is_reference(job, consensus->copy.text))
        warn_of_reference(job, consensus->copy.text);
    cr_stopped_unlock(job, &stopped);
}

void cr_keys_restore_next(struct cr_repair_job *job, const char *folder)
{
    const struct cr_repair_path next = cr_repair_in_keys(job, "next");
    struct cr_stopped stopped;
    begin_restore(job, folder, &stopped);
    for (enum cr_key_role role = 0; role < CR_KEY_ROLES; role++) {
        struct pair pair;
        compare_key(job, next.text, folder, role, &pair);
        if (pair.standing == KEY_DAMAGED) cr_stopped_set_aside(job, pair.own.text);
    }
    add_keys(job, folder, next.text);
    cr_stopped_unlock(job, &stopped);
}

bool cr_keys_restore_old(struct cr_repair_job *job, const char *folder, struct cr_repair_path *out)
{
    const struct cr_repair_path copy = cr_key_file_path(folder, CR_ROLE_CONSENSUS);
    struct cr_stopped stopped;
    struct cr_public_key key;
    bool has_secret = false;
    begin_restore(job, folder, &stopped);
    if (cr_key_file_public(job, copy.text, &key)) {
        *out = old_path(job, &key, CR_ROLE_CONSENSUS);
        if (!cr_repair_has(job, out->text)) {
            cr_repair_fail(
                job, CR_ERR_NOT_FOUND,
                "%s is no old key of this node; name the backup from before the rotation",
                copy.text);
        }
        add_key(job, copy.text, out->text);
        has_secret = !cr_key_file_is_reference(job, out->text);
    }
    cr_stopped_unlock(job, &stopped);
    return has_secret;
}
