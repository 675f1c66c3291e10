/* SPDX-License-Identifier: Apache-2.0 */
#include "gateway/stamp.h"

#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config/path.h"
#include "os/report.h"

struct contents {
    struct cr_hash key, check;
};

static struct cr_hash hash_both(const struct cr_hash *first, const void *bytes, size_t count)
{
    struct cr_hasher hasher;
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, first->bytes, CR_HASH_BYTES);
    cr_hasher_add(&hasher, bytes, count);
    return cr_hasher_end(&hasher);
}

static int open_file(const char *folder, const char *journal_path, const struct cr_hash *account)
{
    char path[PATH_MAX], name[2 * CR_HASH_BYTES + 1];
    if (!realpath(journal_path, path)) return -1;
    const struct cr_hash hash = hash_both(account, path, strlen(path));
    cr_hex_encode(hash.bytes, CR_HASH_BYTES, name);
    return cr_path_join(path, folder, name) ? open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600) : -1;
}

int cr_stamp_open(const char *folder, const char *journal_path, const struct cr_hash *account)
{
    const int stamp = folder ? open_file(folder, journal_path, account) : -1;
    if (stamp < 0) {
        cr_report(CR_LOG_LEVEL_INFO, "gateway", "no-stamp",
                  "text=\"a lost journal is harder to notice; set XDG_DATA_HOME to a folder that "
                  "the gateway can write\"");
    }
    return stamp;
}

void cr_stamp_close(int stamp)
{
    if (stamp >= 0) (void)close(stamp);
}

void cr_stamp_write(int stamp, const struct cr_hash *genesis_id, const struct cr_hash *key)
{
    const struct contents contents = {*key, hash_both(genesis_id, key->bytes, CR_HASH_BYTES)};
    if (stamp >= 0) (void)!pwrite(stamp, &contents, sizeof contents, 0);
}

void cr_stamp_clear(int stamp)
{
    if (stamp >= 0) (void)!ftruncate(stamp, 0);
}

bool cr_stamp_shows_loss(int stamp, const struct cr_hash *genesis_id, struct cr_packs *packs)
{
    struct contents found;
    json_t *entry;
    if (stamp < 0 || pread(stamp, &found, sizeof found, 0) != sizeof found) return false;
    const struct cr_hash check = hash_both(genesis_id, found.key.bytes, CR_HASH_BYTES);
    if (!cr_hash_equal(&check, &found.check)) return false;
    const bool is_lost = cr_entries_find(packs, &found.key, &entry) == NULL && !entry;
    json_decref(entry);
    return is_lost;
}
