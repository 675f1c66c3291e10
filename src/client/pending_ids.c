/* SPDX-License-Identifier: Apache-2.0 */
#include "client/pending_ids.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "config/path.h"
#include "crypto/hash.h"

enum {
    ROWS_MAX = 1 << 22,     /* further files are read in each search */
    ABANDONED_SECONDS = 60, /* far more than the steps in which a file system counts time */
};

struct row {
    uint8_t name[CR_HASH_BYTES];
    uint8_t client_id[CR_TX_CLIENT_ID_BYTES];
    uint8_t check[16];
};
_Static_assert(sizeof(struct row) == 64, "rows are stored as they are");

struct search {
    const char *folder;
    const struct cr_tx *tx;
    int fd;
    struct row *rows; /* sorted by name */
    size_t rows_count;
    struct cr_pending file;
};

static int compare_names(const void *a, const void *b)
{
    return memcmp(a, b, CR_HASH_BYTES);
}

static struct cr_hash check_of(const struct row *row)
{
    return cr_hash_of(row, offsetof(struct row, check));
}

static bool are_intact(const struct row *rows, size_t count)
{
    for (const struct row *row = rows; row < rows + count; row++)
        if (memcmp(check_of(row).bytes, row->check, sizeof row->check) != 0) return false;
    return true;
}

static void load_cache(struct search *s)
{
    struct stat status;
    if (fstat(s->fd, &status) != 0) return;
    const size_t count = cr_min((uint64_t)status.st_size / sizeof *s->rows, ROWS_MAX);
    const size_t bytes = count * sizeof *s->rows;
    s->rows = count > 0 ? malloc(bytes) : NULL;
    if (s->rows == NULL) return;
    if (pread(s->fd, s->rows, bytes, 0) != (ssize_t)bytes || !are_intact(s->rows, count)) {
        (void)!ftruncate(s->fd, 0); /* this search rebuilds it */
        return;
    }
    qsort(s->rows, count, sizeof *s->rows, compare_names);
    s->rows_count = count;
}

static const struct row *find_row(const struct search *s, const struct cr_hash *name)
{
    if (s->rows_count == 0) return NULL;
    return bsearch(name->bytes, s->rows, s->rows_count, sizeof *s->rows, compare_names);
}

static void add_row(const struct search *s, const struct cr_hash *name)
{
    struct row row;
    if (s->rows_count == ROWS_MAX) return;
    memcpy(row.name, name->bytes, sizeof row.name);
    memcpy(row.client_id, s->file.tx.client_id, sizeof row.client_id);
    memcpy(row.check, check_of(&row).bytes, sizeof row.check);
    (void)!write(s->fd, &row, sizeof row); /* else the next search reads the file again */
}

/* Only with `once` does a name always stand for the same client id. So the row of another file is
 * named after its present version. False: the file is new, and will probably go soon. */
static bool name_version(const struct search *s, const char *name, struct cr_hash *out)
{
    char path[CR_PATH_BYTES_MAX];
    struct stat status;
    struct cr_hasher hasher;
    if (!cr_path_join(path, s->folder, name) || stat(path, &status) != 0) return false;
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, name, strlen(name));
    cr_hasher_add_le(&hasher, (uint64_t)status.st_mtim.tv_sec, 8);
    cr_hasher_add_le(&hasher, (uint64_t)status.st_ctim.tv_sec, 8);
    cr_hasher_add_le(&hasher, (uint64_t)status.st_ctim.tv_nsec, 8);
    *out = cr_hasher_end(&hasher);
    return status.st_mtim.tv_sec < time(NULL) - ABANDONED_SECONDS;
}

static enum cr_err compare_file(struct search *s, const char *name)
{
    const struct cr_tx *own = s->tx, *its = &s->file.tx;
    struct cr_hash plain, version;
    if (cr_hex_decode(name, strlen(name), plain.bytes, CR_HASH_BYTES) != CR_OK)
        return CR_ERR_NOT_FOUND;
    const struct row *known = find_row(s, &plain);
    const bool has_version = known == NULL && name_version(s, name, &version);
    if (has_version) known = find_row(s, &version);
    if (known != NULL && memcmp(known->client_id, own->client_id, sizeof own->client_id) != 0)
        return CR_ERR_NOT_FOUND;

    const enum cr_err err = cr_pending_look(s->folder, name, &s->file);
    cr_pending_close(&s->file);
    if (err != CR_OK) return err;
    if (known == NULL && (s->file.once || has_version))
        add_row(s, s->file.once ? &plain : &version);
    const bool is_same = memcmp(its->client_id, own->client_id, sizeof own->client_id) == 0 &&
                         memcmp(its->chain, own->chain, sizeof own->chain) == 0 &&
                         cr_hash_equal(&its->account, &own->account);
    return is_same ? CR_OK : CR_ERR_NOT_FOUND;
}

static enum cr_err search_folder(struct search *s, const char *own_name)
{
    enum cr_err result = CR_ERR_NOT_FOUND;
    DIR *list = opendir(s->folder);
    if (list == NULL) return CR_ERR_IO;
    while (result != CR_OK) {
        errno = 0;
        const struct dirent *entry = readdir(list);
        if (entry == NULL && errno != 0) result = CR_ERR_IO;
        if (entry == NULL) break;
        if (strcmp(entry->d_name, own_name) == 0) continue;
        const enum cr_err err = compare_file(s, entry->d_name);
        if (err != CR_ERR_NOT_FOUND) result = err;
    }
    (void)closedir(list); /* it was only read */
    return result;
}

/* Each client id has a byte of its own, so that other payments do not wait. */
static bool lock_id(int fd, const struct cr_tx *tx)
{
    const struct cr_hash hash = cr_hash_of(tx->client_id, sizeof tx->client_id);
    const struct flock range = {
        .l_type = F_WRLCK, .l_start = (off_t)cr_load_le(hash.bytes, 3), .l_len = 1};
    while (fcntl(fd, F_OFD_SETLKW, &range) != 0)
        if (errno != EINTR) return false;
    return true;
}

enum cr_err cr_pending_find_same_id(const char *folder, const char *name, const struct cr_tx *tx,
                                    struct cr_hash *other, int *lock)
{
    char path[CR_PATH_BYTES_MAX];
    *lock = -1;
    if (!cr_path_join(path, folder, CR_PENDING_IDS_FILE)) return CR_ERR_TOO_BIG;
    *lock = open(path, O_RDWR | O_CREAT | O_APPEND | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600);
    if (*lock < 0 || !lock_id(*lock, tx)) return CR_ERR_IO;
    struct search *s = calloc(1, sizeof *s);
    if (s == NULL) return CR_ERR_FULL;
    s->folder = folder;
    s->tx = tx;
    s->fd = *lock;
    load_cache(s);
    const enum cr_err err = search_folder(s, name);
    if (err == CR_OK) *other = s->file.tx.id;
    free(s->rows);
    free(s);
    return err;
}
