/* SPDX-License-Identifier: Apache-2.0 */
#include "config/path.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "crypto/hash.h"

bool cr_path_copy(char *out, const char *path)
{
    const int count = snprintf(out, CR_PATH_BYTES_MAX, "%s", path);
    return count > 0 && count < CR_PATH_BYTES_MAX;
}

bool cr_path_join(char *out, const char *folder, const char *name)
{
    char joined[CR_PATH_BYTES_MAX]; /* `out` may be `folder` */
    const int count = snprintf(joined, sizeof joined, "%s/%s", folder, name);
    if (count < 0 || (size_t)count >= sizeof joined) return false;
    memcpy(out, joined, (size_t)count + 1);
    return true;
}

enum cr_err cr_path_error(int number)
{
    if (number == ENOSPC || number == EDQUOT) return CR_ERR_NO_SPACE;
    if (number == EEXIST) return CR_ERR_EXISTS;
    if (number == ENOENT || number == ENOTDIR) return CR_ERR_NOT_FOUND;
    return number == EACCES ? CR_ERR_PERMISSION : CR_ERR_IO;
}

uint64_t cr_path_stamp(const char *const *paths, uint32_t count)
{
    struct cr_hasher hasher;
    struct stat status;
    cr_hasher_init(&hasher);
    for (uint32_t i = 0; i < count; i++) {
        if (!paths[i] || stat(paths[i], &status) != 0 || !S_ISREG(status.st_mode)) continue;
        cr_hasher_add_le(&hasher, status.st_ino, 8);
        cr_hasher_add_le(&hasher, (uint64_t)status.st_size, 8);
        cr_hasher_add(&hasher, &status.st_ctim, sizeof status.st_ctim);
    }
    const struct cr_hash hash = cr_hasher_end(&hasher);
    return cr_load_le(hash.bytes, 8);
}

bool cr_renewal_is_due(struct cr_renewal *renewal, uint64_t stamp)
{
    const bool is_due = stamp == renewal->seen && stamp != renewal->loaded;
    renewal->seen = stamp;
    if (is_due) renewal->loaded = stamp;
    return is_due;
}
