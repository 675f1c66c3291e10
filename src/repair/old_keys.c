/* SPDX-License-Identifier: Apache-2.0 */
#include "repair/old_keys.h"

#include <errno.h>
#include <fnmatch.h>

#include "repair/key_file.h"
#include "store/keys/key_folder.h"

struct destruction {
    struct cr_repair_job *job;
    const struct cr_old_keys_order *order;
    const char *leftovers; /* the folder that is searched for them */
    const char *originals; /* the folder with the keys of which they are copies */
};

static void report_fate(const struct destruction *d, enum cr_old_key_fate fate, const char *path)
{
    if (cr_repair_ok(d->job)) d->order->found(d->order->context, fate, path);
}

static void overwrite(struct cr_repair_job *job, const char *path)
{
    if (cr_repair_ok(job) && !cr_key_file_overwrite(job->io, path))
        cr_repair_fail(job, CR_ERR_IO, "cannot write %s: %s", path, strerror(errno));
}

static bool has_bytes(struct cr_repair_job *job, const char *path, int flags)
{
    struct stat status;
    return cr_repair_status(job, path, &status, flags) && S_ISREG(status.st_mode) &&
           status.st_size > 0;
}

/* The file stays, empty: a node finds its seat in old epochs by that name. */
static void destroy_key(const struct destruction *d, const char *folder, enum cr_key_role role)
{
    struct cr_repair_job *job = d->job;
    const struct cr_repair_path path = cr_key_file_path(folder, role);
    const struct cr_repair_path in_use = cr_key_file_path(job->config->keys, role);
    if (!has_bytes(job, path.text, AT_SYMLINK_NOFOLLOW)) return;
    /* An interrupted rotation leaves the keys in use under both names. */
    if (cr_repair_is_same_file(job, path.text, in_use.text)) return;
    if (!d->order->is_signer_lost && cr_key_file_is_reference(job, path.text)) {
        cr_repair_warn(job, "a signer has the secret of %s: see 'creto signer remove'", path.text);
        return;
    }
    if (d->order->is_signer_lost) {
        const struct cr_token_label label = cr_key_file_label(job, path.text);
        if (label.text[0] != 0)
            cr_repair_warn(job, "the secret stays in the hardware module, as %s", label.text);
    }
    if (d->order->applies) overwrite(job, path.text);
    report_fate(d, CR_OLD_KEY_DESTROYED, path.text);
}

/* A command that was killed while it wrote a key leaves a copy beside it, or a second name. */
static bool destroy_leftover(void *argument, const char *name)
{
    const struct destruction *d = argument;
    struct cr_repair_job *job = d->job;
    struct stat status;
    if (fnmatch("@(consensus|transport).key.creto-@(copy|+([-0-9]))", name, FNM_EXTMATCH) != 0)
        return true;
    const struct cr_repair_path path = cr_repair_path("%s/%s", d->leftovers, name);
    struct cr_repair_path original = cr_repair_path("%s/%s", d->originals, name);
    *strrchr(original.text, '.') = 0;
    if (!cr_repair_status(job, path.text, &status, AT_SYMLINK_NOFOLLOW)) return true;
    if (!has_bytes(job, original.text, 0)) return true;
    if (cr_key_file_is_damaged(job, original.text)) {
        cr_repair_warn(job, "%s stays, because %s is damaged", path.text, original.text);
        return true;
    }
    if (d->order->applies) {
        if (status.st_nlink == 1) overwrite(job, path.text);
        cr_repair_remove(job, path.text);
        cr_repair_sync_parent(job, path.text);
    }
    report_fate(d, CR_OLD_KEY_DESTROYED, path.text);
    return true;
}

static bool destroy_folder(void *argument, const char *name)
{
    const struct destruction *d = argument;
    if (fnmatch("+([0-9a-f])", name, FNM_EXTMATCH) != 0) return true;
    const struct cr_repair_path folder = cr_repair_path("%s/old/%s", d->job->config->keys, name);
    const struct cr_repair_path mark = cr_repair_path("%s/" CR_KEYS_DISPLACED, folder.text);
    if (!d->order->takes_displaced && cr_repair_has(d->job, mark.text)) {
        report_fate(d, CR_OLD_KEYS_DISPLACED, folder.text);
        return true;
    }
    for (enum cr_key_role role = 0; role < CR_KEY_ROLES; role++)
        destroy_key(d, folder.text, role);
    return true;
}

static bool destroy_unused(void *argument, const char *name)
{
    const struct destruction *d = argument;
    if (fnmatch("next.unused-+([0-9])", name, FNM_EXTMATCH) != 0) return true;
    const struct cr_repair_path folder = cr_repair_in_keys(d->job, name);
    for (enum cr_key_role role = 0; role < CR_KEY_ROLES; role++) {
        if (d->order->takes_displaced) {
            destroy_key(d, folder.text, role);
        } else if (has_bytes(d->job, cr_key_file_path(folder.text, role).text, 0)) {
            report_fate(d, CR_OLD_KEYS_UNUSED, folder.text);
            break;
        }
    }
    return true;
}

void cr_old_keys_destroy(struct cr_repair_job *job, const struct cr_old_keys_order *order)
{
    static const char *const of_next[] = {"next/guard", "next/consensus.key", "next/transport.key"};
    const char *keys = job->config->keys;
    const struct cr_repair_path next = cr_repair_in_keys(job, "next");
    struct destruction d = {.job = job, .order = order, .leftovers = keys, .originals = keys};
    cr_repair_list(job, cr_repair_in_keys(job, "old").text, destroy_folder, &d);
    cr_repair_list(job, keys, destroy_leftover, &d);
    cr_repair_list(job, keys, destroy_unused, &d);
    d.leftovers = next.text;
    /* If none of these is left, a rotation has moved the originals up. */
    for (size_t i = 0; i < CR_COUNT_OF(of_next); i++)
        if (cr_repair_has(job, cr_repair_in_keys(job, of_next[i]).text)) d.originals = next.text;
    cr_repair_list(job, next.text, destroy_leftover, &d);
}
