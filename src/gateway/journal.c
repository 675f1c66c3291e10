/* SPDX-License-Identifier: Apache-2.0 */
/* journal.c: a value is `check[32] | bytes`. LMDB itself would not notice a changed byte. */
#include "gateway/journal.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <lmdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/prefetch.h"
#include "os/clock.h"
#include "store/files.h"
#include "json/op.h"

enum { FORMAT = 1 };
enum { SPARE_BYTES = 1 << 30 }; /* of addresses. Half of them hold the largest commit */
enum { ROOM_BYTES = 1 << 20 };  /* a disk with less counts as full */
enum { NEIGHBOURS_MAX = 16, COUNTED_PAGES_MAX = 16384 };
enum { TURN_US = 2000 * 1000, TURN_AGAIN_US = 20 * 1000, TURN_POLL_US = 200 };

struct cr_journal {
    MDB_env *env;
    MDB_dbi table;
    MDB_txn *group; /* of a group or a reading */
    bool is_reading;
    int users;    /* the lock file of LMDB. Each process has a shared lock on its first byte */
    int lock;     /* of the file. The process that writes holds its flock */
    int obstacle; /* why the last write has failed; 0: none has since the last commit */
};

/* LMDB would wait for ever while a frozen process has its lock, and this one would answer nobody.
 * So writers first take a lock that they can give up on. */
static int take_turn(const struct cr_journal *journal)
{
    const uint64_t until_us =
        cr_now_us() + (journal->obstacle == EWOULDBLOCK ? TURN_AGAIN_US : TURN_US);
    while (flock(journal->lock, LOCK_EX | LOCK_NB) != 0) {
        if (errno != EWOULDBLOCK) return 0; /* no such locks here; that of LMDB keeps it safe */
        if (cr_now_us() >= until_us) return EWOULDBLOCK;
        (void)usleep(TURN_POLL_US);
    }
    return 0;
}

static bool is_disk_full(const struct cr_journal *journal)
{
    struct statvfs disk;
    return fstatvfs(journal->lock, &disk) == 0 && disk.f_blocks > 0 &&
           (uint64_t)disk.f_bavail * disk.f_frsize < ROOM_BYTES;
}

/* A small commit can fit into free pages of the file, although the disk is still full. */
static int commit(struct cr_journal *journal, MDB_txn *txn)
{
    int error = mdb_txn_commit(txn);
    if (error == EIO && is_disk_full(journal)) error = ENOSPC; /* LMDB's word for a short write */
    if (error != 0 || journal->obstacle != ENOSPC || !is_disk_full(journal))
        journal->obstacle = error;
    return error;
}

static size_t used_bytes(MDB_env *env)
{
    MDB_envinfo info;
    MDB_stat figures;
    CR_ASSERT(mdb_env_info(env, &info) == 0 && mdb_env_stat(env, &figures) == 0);
    return (info.me_last_pgno + 1) * figures.ms_psize;
}

/* The map grows with the file, which another process may have written. */
static int begin(struct cr_journal *journal, unsigned flags, MDB_txn **out)
{
    *out = journal->group;
    if (*out) return 0;
    MDB_envinfo info;
    const size_t used = used_bytes(journal->env);
    int error = mdb_env_info(journal->env, &info);
    if (error == 0 && info.me_mapsize < used + SPARE_BYTES / 2)
        error = mdb_env_set_mapsize(journal->env, used + SPARE_BYTES);
    return error != 0 ? error : mdb_txn_begin(journal->env, NULL, flags, out);
}

static int begin_write(struct cr_journal *journal, MDB_txn **out)
{
    int error = journal->group ? 0 : take_turn(journal);
    if (error == 0) error = begin(journal, 0, out);
    if (error == 0) return 0;
    (void)flock(journal->lock, LOCK_UN);
    return journal->obstacle = error;
}

static int finish_read(const struct cr_journal *journal, MDB_txn *txn, int error)
{
    if (txn != journal->group) mdb_txn_abort(txn);
    return error;
}

static int finish_write(struct cr_journal *journal, MDB_txn *txn, int error)
{
    if (txn == journal->group) return error;
    if (error == 0)
        error = commit(journal, txn);
    else
        mdb_txn_abort(txn);
    (void)flock(journal->lock, LOCK_UN);
    return error;
}

/* Damage in the header of a page can hide its rows. A large journal would take too long. */
static int count_rows(const struct cr_journal *journal, MDB_txn *txn)
{
    MDB_stat figures;
    MDB_cursor *cursor = NULL;
    MDB_val key;
    size_t count = 0;
    int error = mdb_stat(txn, journal->table, &figures);
    if (error != 0 || figures.ms_leaf_pages > COUNTED_PAGES_MAX) return error;
    error = mdb_cursor_open(txn, journal->table, &cursor);
    while (error == 0 && count <= figures.ms_entries)
        count += (error = mdb_cursor_get(cursor, &key, NULL, MDB_NEXT)) == 0;
    mdb_cursor_close(cursor);
    return count == figures.ms_entries ? 0 : MDB_CORRUPTED;
}

static int open_table(struct cr_journal *journal, const char *path)
{
    char users[PATH_MAX];
    struct stat status;
    MDB_txn *txn;
    int error = mdb_env_open(journal->env, path, MDB_NOSUBDIR | MDB_NORDAHEAD, 0600);
    if (error != 0) return error;
    /* A read beyond the end of a file that was cut would end the process. */
    if (stat(path, &status) != 0 || (size_t)status.st_size < used_bytes(journal->env))
        return MDB_CORRUPTED;
    if (!cr_files_sync_parent(&cr_files_system, path)) return errno;
    (void)mdb_reader_check(journal->env, NULL); /* frees the places of killed processes */
    journal->lock = open(path, O_RDONLY | O_CLOEXEC);
    if (journal->lock < 0) return errno;
    if (snprintf(users, sizeof users, "%s-lock", path) < (int)sizeof users)
        journal->users = open(users, O_RDONLY | O_CLOEXEC);
    error = begin_write(journal, &txn);
    if (error != 0) return error;
    error = finish_write(journal, txn, mdb_dbi_open(txn, NULL, 0, &journal->table));
    if (error == 0) error = begin(journal, MDB_RDONLY, &txn);
    return error != 0 ? error : finish_read(journal, txn, count_rows(journal, txn));
}

const char cr_journal_race[] = "another request with this key was faster";
const char cr_journal_damage[] =
    "it is damaged; name a copy or a new file, after reading docs/guides/gateway.md";

static const char *text_of(int error)
{
    if (error == MDB_CORRUPTED || error == MDB_PAGE_NOTFOUND) return cr_journal_damage;
    if (error == MDB_INVALID) return "it is not a journal of a gateway; name another file";
    if (error == MDB_KEYEXIST) return cr_journal_race;
    if (error == ENOSPC) return "its disk is full";
    if (error == EWOULDBLOCK)
        return "another gateway that shares it is frozen; resume or end that one";
    return error != 0 ? mdb_strerror(error) : NULL;
}

const char *cr_journal_open(const char *path, struct cr_journal **out)
{
    struct cr_journal *journal = *out = calloc(1, sizeof *journal);
    if (!journal) return text_of(ENOMEM);
    journal->lock = journal->users = -1;
    const int error = mdb_env_create(&journal->env);
    return text_of(error != 0 ? error : open_table(journal, path));
}

void cr_journal_close(struct cr_journal *journal)
{
    if (journal && journal->env) mdb_env_close(journal->env);
    if (journal && journal->lock >= 0) (void)close(journal->lock);
    if (journal && journal->users >= 0) (void)close(journal->users); /* ends the locks of LMDB */
    free(journal);
}

static struct cr_hash check_of(const struct cr_hash *key, const void *text, size_t count)
{
    struct cr_hasher hasher;
    cr_hasher_init(&hasher);
    cr_hasher_add_le(&hasher, FORMAT, 1);
    cr_hasher_add(&hasher, key->bytes, CR_HASH_BYTES);
    cr_hasher_add(&hasher, text, count);
    return cr_hasher_end(&hasher);
}

static bool is_value_of(const struct cr_journal *journal, const struct cr_hash *key, MDB_val value)
{
    if (value.mv_size < CR_HASH_BYTES || value.mv_size > used_bytes(journal->env)) return false;
    cr_prefetch(value.mv_data, cr_min(value.mv_size, 2048));
    const struct cr_hash check =
        check_of(key, (char *)value.mv_data + CR_HASH_BYTES, value.mv_size - CR_HASH_BYTES);
    return memcmp(check.bytes, value.mv_data, CR_HASH_BYTES) == 0;
}

static int read_value(const struct cr_journal *journal, MDB_txn *txn, struct cr_hash key,
                      MDB_val *out)
{
    MDB_val value;
    const int error = mdb_get(txn, journal->table, &(MDB_val){CR_HASH_BYTES, key.bytes}, &value);
    *out = (MDB_val){0};
    if (error != 0) return error == MDB_NOTFOUND ? 0 : error;
    if (!is_value_of(journal, &key, value)) return MDB_CORRUPTED;
    *out = (MDB_val){value.mv_size - CR_HASH_BYTES, (char *)value.mv_data + CR_HASH_BYTES};
    return 0;
}

static int read_entry(const struct cr_journal *journal, MDB_txn *txn, struct cr_hash key,
                      json_t **out)
{
    MDB_val value;
    const int error = read_value(journal, txn, key, &value);
    *out = NULL;
    if (!value.mv_data) return error;
    *out = json_loadb(value.mv_data, value.mv_size, 0, NULL);
    return *out ? 0 : ENOMEM;
}

const char *cr_journal_find(struct cr_journal *journal, const struct cr_hash *key, json_t **entry)
{
    MDB_txn *txn;
    *entry = NULL;
    int error = begin(journal, MDB_RDONLY, &txn);
    if (error != 0) return text_of(error);
    return text_of(finish_read(journal, txn, read_entry(journal, txn, *key, entry)));
}

const char *cr_journal_get(struct cr_journal *journal, const struct cr_hash *key, uint8_t *out,
                           size_t *count)
{
    MDB_txn *txn;
    MDB_val value;
    int error = begin(journal, MDB_RDONLY, &txn);
    if (error != 0) return text_of(error);
    error = read_value(journal, txn, *key, &value);
    if (value.mv_size > *count) error = MDB_CORRUPTED;
    if (error == 0 && out && value.mv_data) memcpy(out, value.mv_data, value.mv_size);
    if (error == 0) *count = value.mv_size;
    return text_of(finish_read(journal, txn, error));
}

const char *cr_journal_view(struct cr_journal *journal, const struct cr_hash *key,
                            struct cr_journal_value *out)
{
    MDB_val value;
    CR_ASSERT(journal->group);
    const int error = read_value(journal, journal->group, *key, &value);
    *out = (struct cr_journal_value){value.mv_data, value.mv_size};
    return text_of(error);
}

static bool are_twins(const void *key, const void *other)
{
    return memcmp(key, other, CR_HASH_BYTES - 1) == 0;
}

/* Goes from where the key would be to the next intact key, with MDB_NEXT or MDB_PREV. A damaged key
 * on the way may be this one, or may have misled the search, so that the intact one is on the wrong
 * side. The rows of a shared transaction have twin keys, which confirm each other with no hash. */
static int check_side(const struct cr_journal *journal, MDB_cursor *cursor, struct cr_hash key,
                      MDB_cursor_op step)
{
    MDB_val found = {CR_HASH_BYTES, key.bytes}, value;
    int error = mdb_cursor_get(cursor, &found, &value, MDB_SET_RANGE);
    if (step == MDB_PREV) error = mdb_cursor_get(cursor, &found, &value, error ? MDB_LAST : step);
    for (uint32_t i = 0; i < NEIGHBOURS_MAX && error == 0; i++) {
        const MDB_val own = value;
        struct cr_hash other;
        if (found.mv_size != CR_HASH_BYTES) return MDB_CORRUPTED;
        memcpy(other.bytes, found.mv_data, CR_HASH_BYTES);
        error = mdb_cursor_get(cursor, &found, &value, step);
        const bool has_twin = error == 0 && found.mv_size == CR_HASH_BYTES &&
                              are_twins(&other, found.mv_data) && !are_twins(&other, &key);
        const int order = memcmp(other.bytes, key.bytes, CR_HASH_BYTES);
        if (has_twin || is_value_of(journal, &other, own))
            return (step == MDB_NEXT ? order > 0 : order < 0) ? 0 : MDB_CORRUPTED;
        if (is_value_of(journal, &key, own)) return MDB_CORRUPTED;
    }
    return error == MDB_NOTFOUND ? 0 : error;
}

const char *cr_journal_confirm_absence(struct cr_journal *journal, const struct cr_hash *key)
{
    MDB_cursor *cursor = NULL;
    CR_ASSERT(journal->group);
    int error = mdb_cursor_open(journal->group, journal->table, &cursor);
    if (error == 0) error = check_side(journal, cursor, *key, MDB_NEXT);
    if (error == 0) error = check_side(journal, cursor, *key, MDB_PREV);
    mdb_cursor_close(cursor);
    return text_of(error);
}

const char *cr_journal_find_surely(struct cr_journal *journal, const struct cr_hash *key,
                                   json_t **entry)
{
    const bool is_own_reading = !journal->group;
    *entry = NULL;
    const char *fault = is_own_reading ? cr_journal_begin_reading(journal) : NULL;
    if (!fault) fault = cr_journal_find(journal, key, entry);
    if (!fault && !*entry) fault = cr_journal_confirm_absence(journal, key);
    if (is_own_reading) cr_journal_end_reading(journal);
    return fault;
}

const char *cr_journal_find_from(struct cr_journal *journal, const struct cr_hash *key,
                                 json_t **entry)
{
    struct cr_hash least = *key;
    MDB_val found = {CR_HASH_BYTES, least.bytes}, value;
    MDB_cursor *cursor = NULL;
    MDB_txn *txn;
    *entry = NULL;
    int error = begin(journal, MDB_RDONLY, &txn);
    if (error != 0) return text_of(error);
    error = mdb_cursor_open(txn, journal->table, &cursor);
    if (error == 0) error = mdb_cursor_get(cursor, &found, &value, MDB_SET_RANGE);
    if (error == 0 && found.mv_size != CR_HASH_BYTES) error = MDB_CORRUPTED;
    if (error == 0) memmove(least.bytes, found.mv_data, CR_HASH_BYTES);
    if (error == 0) error = read_entry(journal, txn, least, entry);
    mdb_cursor_close(cursor);
    return text_of(finish_read(journal, txn, error == MDB_NOTFOUND ? 0 : error));
}

const char *cr_journal_walk(struct cr_journal *journal,
                            void (*visit)(void *context, const json_t *entry), void *context)
{
    MDB_val found, value;
    MDB_cursor *cursor = NULL;
    MDB_txn *txn;
    int error = begin(journal, MDB_RDONLY, &txn);
    if (error != 0) return text_of(error);
    error = mdb_cursor_open(txn, journal->table, &cursor);
    while (error == 0) {
        struct cr_hash key;
        json_t *entry;
        error = mdb_cursor_get(cursor, &found, &value, MDB_NEXT);
        if (error != 0 || found.mv_size != CR_HASH_BYTES) continue;
        memcpy(key.bytes, found.mv_data, CR_HASH_BYTES);
        if (read_entry(journal, txn, key, &entry) == 0) visit(context, entry);
        json_decref(entry);
    }
    mdb_cursor_close(cursor);
    return text_of(finish_read(journal, txn, error == MDB_NOTFOUND ? 0 : error));
}

static int write_value(const struct cr_journal *journal, MDB_txn *txn, struct cr_hash key,
                       const void *bytes, size_t count)
{
    MDB_val value = {.mv_size = CR_HASH_BYTES + count};
    const int error =
        mdb_put(txn, journal->table, &(MDB_val){CR_HASH_BYTES, key.bytes}, &value, MDB_RESERVE);
    if (error != 0) return error;
    const struct cr_hash check = check_of(&key, bytes, count);
    memcpy(mempcpy(value.mv_data, check.bytes, CR_HASH_BYTES), bytes, count);
    return 0;
}

static int write_entry(const struct cr_journal *journal, MDB_txn *txn, struct cr_hash key,
                       const json_t *entry)
{
    char *text = entry ? json_dumps(entry, JSON_COMPACT) : NULL;
    const int error = text ? write_value(journal, txn, key, text, strlen(text)) : ENOMEM;
    free(text);
    return error;
}

const char *cr_journal_put(struct cr_journal *journal, const struct cr_hash *key,
                           const uint8_t *bytes, size_t count)
{
    MDB_txn *txn;
    const int error = begin_write(journal, &txn);
    if (error != 0) return text_of(error);
    return text_of(finish_write(journal, txn, write_value(journal, txn, *key, bytes, count)));
}

static int compare_entry(const struct cr_journal *journal, MDB_txn *txn, const struct cr_hash *key,
                         const json_t *old)
{
    json_t *found;
    int error = read_entry(journal, txn, *key, &found);
    if (error == 0 && found != old && !json_equal(found, old)) error = MDB_KEYEXIST;
    json_decref(found);
    return error;
}

const char *cr_journal_erase(struct cr_journal *journal, const struct cr_hash *key)
{
    struct cr_hash copy = *key;
    CR_ASSERT(journal->group && !journal->is_reading);
    const int error =
        mdb_del(journal->group, journal->table, &(MDB_val){CR_HASH_BYTES, copy.bytes}, NULL);
    return text_of(error == MDB_NOTFOUND ? 0 : error);
}

const char *cr_journal_replace(struct cr_journal *journal, const struct cr_hash *key,
                               const json_t *old, const json_t *next)
{
    MDB_txn *txn;
    int error = begin_write(journal, &txn);
    if (error != 0) return text_of(error);
    error = compare_entry(journal, txn, key, old);
    if (error == 0) error = write_entry(journal, txn, *key, next);
    return text_of(finish_write(journal, txn, error));
}

const char *cr_journal_merge(struct cr_journal *journal, const struct cr_journal_row *rows,
                             size_t count, bool (*replaces)(const json_t *next, const json_t *old))
{
    MDB_txn *txn;
    int error = begin_write(journal, &txn);
    if (error != 0) return text_of(error);
    for (size_t i = 0; i < count && error == 0; i++) {
        json_t *old = NULL;
        if (replaces) error = read_entry(journal, txn, rows[i].key, &old);
        if (error == 0 && (!replaces || replaces(rows[i].entry, old)))
            error = write_entry(journal, txn, rows[i].key, rows[i].entry);
        json_decref(old);
    }
    return text_of(finish_write(journal, txn, error));
}

const char *cr_journal_begin_group(struct cr_journal *journal)
{
    CR_ASSERT(!journal->group);
    MDB_txn *txn;
    const int error = begin_write(journal, &txn);
    if (error == 0) journal->group = txn;
    return text_of(error);
}

const char *cr_journal_end_group(struct cr_journal *journal, const char *fault)
{
    MDB_txn *txn = journal->group;
    CR_ASSERT(txn);
    journal->group = NULL;
    const int error = finish_write(journal, txn, fault ? ECANCELED : 0);
    return fault ? fault : text_of(error);
}

const char *cr_journal_begin_reading(struct cr_journal *journal)
{
    MDB_txn *txn;
    CR_ASSERT(!journal->is_reading);
    if (journal->group) return NULL;
    const int error = begin(journal, MDB_RDONLY, &txn);
    if (error == 0) journal->group = txn;
    journal->is_reading = error == 0;
    return text_of(error);
}

void cr_journal_end_reading(struct cr_journal *journal)
{
    if (!journal->is_reading) return;
    mdb_txn_abort(journal->group);
    journal->group = NULL;
    journal->is_reading = false;
}

uint64_t cr_journal_version(const struct cr_journal *journal)
{
    CR_ASSERT(journal->group);
    return mdb_txn_id(journal->group) - !journal->is_reading;
}

bool cr_journal_is_shared(const struct cr_journal *journal)
{
    struct flock lock = {.l_type = F_WRLCK, .l_len = 1};
    return fcntl(journal->users, F_GETLK, &lock) != 0 || lock.l_type != F_UNLCK;
}

const char *cr_journal_obstacle(const struct cr_journal *journal)
{
    return text_of(journal->obstacle);
}

bool cr_journal_has_hash(const json_t *entry, const char *name, const struct cr_hash *hash)
{
    struct cr_hash found;
    return cr_json_read_hex(json_object_get(entry, name), found.bytes, CR_HASH_BYTES) &&
           cr_hash_equal(&found, hash);
}
