/* SPDX-License-Identifier: Apache-2.0 */
#include "client/pending.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "config/path.h"
#include "config/text_file.h"
#include "crypto/hash.h"
#include "wire/op_form.h"
#include "json/parse.h"

enum { FORMAT = 1, FILE_BYTES_MAX = 8 << 20 }; /* twice the largest file of operations */

const char *cr_pending_error_text(enum cr_err err)
{
    return err == CR_ERR_TOO_BIG ? "it has more than 8 MiB, or its path is too long"
                                 : cr_err_text(err);
}

void cr_pending_name(const struct cr_tx *fields, const char *client_id, const json_t *operations,
                     char name[CR_PENDING_NAME_BYTES])
{
    char *text = json_dumps(operations, JSON_COMPACT | JSON_SORT_KEYS);
    struct cr_hasher hasher;
    CR_ASSERT(text != NULL);
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, fields->chain, sizeof fields->chain);
    cr_hasher_add(&hasher, fields->account.bytes, CR_HASH_BYTES);
    cr_hasher_add_le(&hasher, client_id != NULL, 1);
    if (client_id != NULL) cr_hasher_add(&hasher, fields->client_id, sizeof fields->client_id);
    cr_hasher_add(&hasher, text, strlen(text));
    const struct cr_hash hash = cr_hasher_end(&hasher);
    cr_hex_encode(hash.bytes, CR_HASH_BYTES, name);
    free(text);
}

static bool path_of(const struct cr_pending *pending, char path[CR_PATH_BYTES_MAX])
{
    return cr_path_join(path, pending->folder, pending->name);
}

static bool set_names(struct cr_pending *out, const char *folder, const char *name)
{
    out->fd = -1;
    out->json = NULL;
    out->bytes_count = 0;
    (void)snprintf(out->name, sizeof out->name, "%s", name);
    return cr_path_copy(out->folder, folder);
}

/* ---- reading ---- */

static bool decode(struct cr_pending *p)
{
    const char *hex = json_string_value(json_object_get(p->json, "transaction"));
    const size_t count = hex != NULL ? strlen(hex) / 2 : 0;
    if (json_integer_value(json_object_get(p->json, "format")) != FORMAT) return false;
    if (count == 0 || count > sizeof p->bytes) return false;
    if (cr_hex_decode(hex, strlen(hex), p->bytes, count) != CR_OK) return false;
    p->bytes_count = count;
    p->once = json_is_true(json_object_get(p->json, "once"));
    return cr_tx_decode(p->bytes, count, &p->tx) == CR_OK;
}

/* Whether the path still leads to the locked file: its owner may have removed or replaced it before
 * this process got the lock. */
static bool is_current(int fd, const char *path)
{
    struct stat ours, named;
    return fstat(fd, &ours) == 0 && stat(path, &named) == 0 && ours.st_ino == named.st_ino &&
           ours.st_dev == named.st_dev;
}

/* NFS locks only a file that is open for writing. A FIFO in its place must not block. */
static int open_to_lock(const char *path, int flags)
{
    const int fd = open(path, O_RDWR | O_CLOEXEC | O_NONBLOCK | flags);
    const bool is_read_only = fd < 0 && (errno == EACCES || errno == EROFS);
    return is_read_only ? open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | flags) : fd;
}

static enum cr_err load(struct cr_pending *p)
{
    char why[CR_JSON_WHY_BYTES];
    struct cr_text_file file;
    if (!cr_text_file_read(p->fd, FILE_BYTES_MAX, &file))
        return errno == EFBIG ? CR_ERR_TOO_BIG : CR_ERR_CORRUPT;
    p->json = cr_json_parse(file.text, file.count, JSON_ALLOW_NUL, why);
    cr_text_file_free(&file);
    return p->json != NULL && decode(p) ? CR_OK : CR_ERR_CORRUPT;
}

enum cr_err cr_pending_look(const char *folder, const char *name, struct cr_pending *out)
{
    char path[CR_PATH_BYTES_MAX];
    if (!set_names(out, folder, name) || !path_of(out, path)) return CR_ERR_TOO_BIG;
    out->fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    return out->fd < 0 ? cr_path_error(errno) : load(out);
}

enum cr_err cr_pending_find(const char *folder, const char *id, struct cr_pending *out)
{
    uint8_t hash[CR_HASH_BYTES];
    DIR *list = opendir(folder);
    bool found = false;
    if (list == NULL) return cr_path_error(errno);
    const struct dirent *entry;
    while (!found && (entry = readdir(list)) != NULL) {
        const char *name = entry->d_name;
        if (cr_hex_decode(name, strlen(name), hash, sizeof hash) != CR_OK) continue;
        const enum cr_err err = cr_pending_look(folder, name, out);
        const char *its = json_string_value(json_object_get(out->json, "id"));
        found =
            strcasecmp(name, id) == 0 || (err == CR_OK && its != NULL && strcasecmp(its, id) == 0);
        cr_pending_close(out);
    }
    (void)closedir(list); /* it was only read */
    if (!found) return CR_ERR_NOT_FOUND;
    char name[CR_PENDING_NAME_BYTES];
    memcpy(name, out->name, sizeof name); /* cr_pending_open overwrites out->name */
    return cr_pending_open(folder, name, out);
}

enum cr_err cr_pending_open(const char *folder, const char *name, struct cr_pending *out)
{
    char path[CR_PATH_BYTES_MAX];
    if (!set_names(out, folder, name) || !path_of(out, path)) return CR_ERR_TOO_BIG;
    for (;;) {
        out->fd = open_to_lock(path, 0);
        if (out->fd < 0) return cr_path_error(errno);
        if (flock(out->fd, LOCK_EX | LOCK_NB) != 0)
            return errno == EWOULDBLOCK ? CR_ERR_BUSY : cr_path_error(errno);
        if (is_current(out->fd, path)) break;
        (void)close(out->fd); /* nothing was written */
    }
    return load(out);
}

/* ---- writing ---- */

static enum cr_err sync_folder(const char *path)
{
    const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) return cr_path_error(errno);
    const enum cr_err err = fsync(fd) == 0 ? CR_OK : cr_path_error(errno);
    (void)close(fd); /* nothing was written */
    return err;
}

/* The folder may be one in which the user keeps files, so this is no name that a person chooses. */
static const char temporary_name[] = ".creto-pending.XXXXXX";

static bool is_temporary(const char *name)
{
    return strlen(name) == strlen(temporary_name) &&
           memcmp(name, temporary_name, strcspn(temporary_name, "X")) == 0;
}

/* A process holds the lock on its temporary file. If nobody holds it, the process was killed. */
void cr_pending_sweep(const char *folder, uint8_t lot)
{
    enum { START_FILES = 256 };
    char path[CR_PATH_BYTES_MAX];
    DIR *list = opendir(folder);
    if (list == NULL) return; /* the next write reports the error */
    for (uint32_t seen = 0; lot == 0 || seen < START_FILES; seen++) {
        const struct dirent *entry = readdir(list);
        if (entry == NULL) break;
        if (!is_temporary(entry->d_name) || !cr_path_join(path, folder, entry->d_name)) continue;
        const int fd = open_to_lock(path, O_NOFOLLOW);
        if (fd < 0) continue;
        if (flock(fd, LOCK_EX | LOCK_NB) == 0) (void)unlink(path); /* the next sweep retries */
        (void)close(fd);                                           /* nothing was written */
    }
    (void)closedir(list); /* it was only read */
}

/* Makes an empty, locked temporary file. Another command may remove it before it is locked; in that
 * case, try again. */
static enum cr_err open_temporary(const char *folder, char path[CR_PATH_BYTES_MAX], int *fd)
{
    for (;;) {
        if (!cr_path_join(path, folder, temporary_name)) return CR_ERR_TOO_BIG;
        *fd = mkostemp(path, O_CLOEXEC); /* mode 0600 */
        if (*fd < 0) return cr_path_error(errno);
        if (flock(*fd, LOCK_EX) != 0) break;
        if (is_current(*fd, path)) return CR_OK;
        (void)close(*fd); /* nothing was written */
    }
    const enum cr_err err = cr_path_error(errno);
    (void)unlink(path); /* on failure, the next sweep removes the file */
    (void)close(*fd);
    *fd = -1;
    return err;
}

/* Writes the content to a temporary file, synced and locked. */
static enum cr_err write_temporary(const struct cr_pending *p, char path[CR_PATH_BYTES_MAX],
                                   int *fd)
{
    const enum cr_err opened = open_temporary(p->folder, path, fd);
    if (opened != CR_OK) return opened;
    errno = ENOSPC; /* a short write does not set it */
    if (json_dumpfd(p->json, *fd, JSON_INDENT(1)) == 0 && fsync(*fd) == 0) return CR_OK;
    const enum cr_err err = cr_path_error(errno);
    (void)unlink(path); /* half a file is of no use */
    (void)close(*fd);
    *fd = -1;
    return err;
}

static bool set_content(struct cr_pending *p, const struct cr_tx *tx, const uint8_t *bytes,
                        const json_t *operations, bool once)
{
    json_t *json =
        json_pack("{s:i, s:o, s:I, s:b, s:O, s:o}", "format", FORMAT, "id", cr_json_id(&tx->id),
                  "signed_at", (json_int_t)time(NULL), "once", once, "operations", operations,
                  "transaction", cr_json_hex(bytes, tx->bytes_count));
    json_decref(p->json);
    p->json = json;
    return json != NULL && decode(p);
}

enum cr_err cr_pending_create(const char *folder, const char *name, const struct cr_tx *tx,
                              const uint8_t *bytes, const json_t *operations, bool once,
                              struct cr_pending *out)
{
    char path[CR_PATH_BYTES_MAX], aside[CR_PATH_BYTES_MAX];
    if (!set_names(out, folder, name) || !path_of(out, path)) return CR_ERR_TOO_BIG;
    if (!set_content(out, tx, bytes, operations, once)) return CR_ERR_FULL;
    enum cr_err err = write_temporary(out, aside, &out->fd);
    if (err != CR_OK) return err;
    if (link(aside, path) != 0) err = errno == EEXIST ? CR_ERR_BUSY : cr_path_error(errno);
    (void)unlink(aside); /* on failure, the next sweep removes the file */
    return err == CR_OK ? sync_folder(folder) : err;
}

static enum cr_err rewrite_file(struct cr_pending *p)
{
    char path[CR_PATH_BYTES_MAX], aside[CR_PATH_BYTES_MAX];
    int fd = -1;
    if (!path_of(p, path)) return CR_ERR_TOO_BIG;
    const enum cr_err err = write_temporary(p, aside, &fd);
    if (err != CR_OK) return err;
    if (rename(aside, path) != 0) {
        const enum cr_err why = cr_path_error(errno);
        (void)unlink(aside); /* as above */
        (void)close(fd);
        return why;
    }
    (void)close(p->fd); /* the replaced file */
    p->fd = fd;
    return sync_folder(p->folder);
}

enum cr_err cr_pending_replace(struct cr_pending *p, const struct cr_tx *tx, const uint8_t *bytes)
{
    CR_ASSERT(p->fd >= 0);
    const json_t *operations = json_object_get(p->json, "operations");
    return set_content(p, tx, bytes, operations, p->once) ? rewrite_file(p) : CR_ERR_FULL;
}

enum cr_err cr_pending_keep_outcome(struct cr_pending *p, json_t *outcome, uint64_t era)
{
    if (p->fd < 0) return CR_OK;
    const bool is_whole = json_object_set(p->json, "outcome", outcome) == 0 &&
                          json_object_set_new(p->json, "era", cr_json_number(era)) == 0;
    return is_whole ? rewrite_file(p) : CR_ERR_FULL;
}

enum cr_err cr_pending_remove(struct cr_pending *p)
{
    char path[CR_PATH_BYTES_MAX];
    if (p->fd < 0) return CR_OK;
    if (!path_of(p, path)) return CR_ERR_TOO_BIG;
    /* The folder is not synced: if a power failure restores the file, the same command only reports
     * the outcome again. Syncing would take time, and if the process is killed after the removal, a
     * user who repeats the command pays twice. */
    return unlink(path) == 0 || errno == ENOENT ? CR_OK : cr_path_error(errno);
}

void cr_pending_close(struct cr_pending *p)
{
    if (p->fd >= 0) (void)close(p->fd); /* everything is synced; this releases the lock */
    p->fd = -1;
    json_decref(p->json);
    p->json = NULL;
}

/* ---- for pay_once.h ---- */

struct cr_pay_entry cr_pending_entry(const struct cr_tx *tx, const json_t *stored)
{
    struct cr_pay_entry entry = cr_fate_read_entry(stored, tx->valid_until_commit);
    struct cr_op op;
    entry.exists = true;
    for (size_t position = 0; cr_tx_op_next(tx, &position, &op);)
        entry.moves_money |= cr_op_moves_money(&op);
    return entry;
}

void cr_pending_apply_verdict(const struct cr_pending *p, enum cr_pay_verdict verdict,
                              struct cr_delivery_end *end)
{
    if (verdict == CR_PAY_AS_STORED) {
        json_t *outcome = json_incref(json_object_get(p->json, "outcome"));
        json_decref(end->item);
        *end =
            (struct cr_delivery_end){.delivery = cr_delivery_judge(200, outcome), .item = outcome};
    } else if (verdict == CR_PAY_NODES_BEHIND) {
        json_decref(end->item);
        *end = (struct cr_delivery_end){.text = CR_PAY_NODES_BEHIND_TEXT};
    }
}
