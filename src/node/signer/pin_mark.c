/* SPDX-License-Identifier: Apache-2.0 */
#include "node/signer/pin_mark.h"

#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>

#include "crypto/pkcs11_watch.h"

/* The login goes on after a failure: a full disk must not stop a validator whose PIN is right. */
static void write_mark(void *context)
{
    struct cr_pin_mark *mark = context;
    mark->file = open(mark->path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (mark->file < 0) return;
    (void)flock(mark->file, LOCK_EX);
    (void)!cr_files_sync_parent(&cr_files_system, mark->path);
}

static void settle_mark(void *context, bool is_refused)
{
    struct cr_pin_mark *mark = context;
    if (mark->file < 0) return;
    if (!is_refused && unlink(mark->path) == 0)
        (void)!cr_files_sync_parent(&cr_files_system, mark->path);
    (void)close(mark->file);
    mark->file = -1;
}

void cr_pin_mark_open(struct cr_pin_mark *mark, const char *folder)
{
    (void)snprintf(mark->path, sizeof mark->path, "%s/pin-refused", folder);
    mark->file = -1;
    cr_pkcs11_watch_logins((struct cr_pkcs11_watch){write_mark, settle_mark, mark});
}

void cr_pin_mark_close(struct cr_pin_mark *mark)
{
    CR_ASSERT(mark->file < 0);
    cr_pkcs11_watch_logins((struct cr_pkcs11_watch){0});
}

bool cr_pin_mark_exists(const struct cr_pin_mark *mark)
{
    const int file = open(mark->path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (file >= 0) {
        (void)flock(file, LOCK_SH);
        (void)close(file);
    }
    return cr_files_has(&cr_files_system, CR_NO_FOLDER, mark->path);
}
