/* SPDX-License-Identifier: Apache-2.0 */
/* state_convert.c: converts the state of version 0.1, an LMDB environment ("data.mdb"). Only one
 * that was closed and synced is converted; others are rebuilt from the log. The old files stay
 * until the new ones are saved, and a start that finds them converts them again. */
#include <lmdb.h>

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "store/state/state_internal.h"
#include "store/state/state_progress.h"

enum { TABLES = 7, CHECKSUM_BYTES = 8, MARK_BYTES = 512 };
enum { BYTES_AT_ONCE = 1024 * 1024 };

enum table { META = 0, STATE, BUCKETS, EXPIRY, COMMITS, TXS, VERTICES };
static const char *const names[TABLES] = {"meta",    "state", "buckets", "expiry",
                                          "commits", "txs",   "vertices"};

#define CHECKSUM_SEED UINT64_C(0x31454c4156455243)

struct conversion {
    struct cr_state_progress progress;
    uint64_t rows_done, rows_total; /* of all tables */
    struct cr_state_db *db;
    const struct cr_state *to; /* NULL: the rows are only read */
    struct cr_ledger_head head;
    uint64_t bytes; /* imported in the current execution, which keeps them in memory */
    struct cr_store_failure *failure;
};

/* ---- values with their checksums ---- */

static uint64_t stir(uint64_t sum, uint64_t word)
{
    sum = (sum ^ word) * UINT64_C(0x9fb21c651e98df25);
    return sum ^ sum >> 32;
}

static uint64_t stir_bytes(uint64_t sum, const uint8_t *bytes, size_t count)
{
    sum = stir(sum, count);
    for (; count >= 8; count -= 8, bytes += 8)
        sum = stir(sum, cr_load_le(bytes, 8));
    return count > 0 ? stir(sum, cr_load_le(bytes, count)) : sum;
}

uint64_t cr_state_old_checksum(uint32_t table, struct cr_state_value key,
                               struct cr_state_value value)
{
    const uint64_t sum = stir_bytes(stir(CHECKSUM_SEED, table), key.bytes, key.count);
    return stir_bytes(sum, value.bytes, value.count);
}

static bool open_value(enum table table, const MDB_val *key, const MDB_val *stored,
                       struct cr_state_value *out)
{
    const uint8_t *bytes = stored->mv_data;
    if (stored->mv_size < CHECKSUM_BYTES) return false;
    const size_t count = stored->mv_size - CHECKSUM_BYTES;
    const struct cr_state_value name = {.bytes = key->mv_data, .count = (uint32_t)key->mv_size};
    *out = (struct cr_state_value){.bytes = bytes, .count = (uint32_t)count};
    return cr_state_old_checksum(table, name, *out) == cr_load_le(bytes + count, CHECKSUM_BYTES);
}

/* ---- rows ---- */

static uint64_t load_be(const uint8_t *bytes, size_t count)
{
    uint64_t value = 0;
    for (size_t i = 0; i < count; i++)
        value = value << 8 | bytes[i];
    return value;
}

static bool take_row(struct conversion *c, enum table table, const MDB_val *key,
                     const struct cr_state_value *value)
{
    static const size_t key_bytes[TABLES] = {4, 32, 2, 40, 8, 32, 32};
    const uint8_t *bytes = key->mv_data;
    struct cr_hash hash = {{0}};
    if (key->mv_size != key_bytes[table]) return false;
    if (key->mv_size >= CR_HASH_BYTES)
        memcpy(hash.bytes, bytes + key->mv_size - CR_HASH_BYTES, CR_HASH_BYTES);
    switch (table) {
    case META: return cr_row_decode_head(value, &c->head);
    case STATE: c->to->put(c->to->context, &hash, value->bytes, value->count); return true;
    case BUCKETS:
        if (value->count != CR_HASH_BYTES) return false;
        memcpy(hash.bytes, value->bytes, CR_HASH_BYTES);
        c->to->bucket_put(c->to->context, (uint32_t)load_be(bytes, 2) % CR_BUCKETS, &hash);
        return true;
    case EXPIRY: c->to->expiry_put(c->to->context, load_be(bytes, 8), &hash); return true;
    case COMMITS: {
        const struct cr_row_key row = cr_row_key_number(CR_ROWS_COMMITS, load_be(bytes, 8));
        cr_state_put_row(c->db, &row, value->bytes, value->count);
        return true;
    }
    case TXS: {
        const struct cr_row_key row = cr_row_key_hash(CR_ROWS_TXS, &hash);
        cr_state_put_row(c->db, &row, value->bytes, value->count);
        return true;
    }
    case VERTICES: {
        struct cr_log_position position;
        if (!cr_row_decode_position(value, &position)) return false;
        cr_state_db_put_vertex(c->db, c->head.index, &hash, &position);
        return true;
    }
    }
    CR_UNREACHABLE();
}

static enum cr_err end_some(struct conversion *c)
{
    c->bytes = 0;
    const enum cr_err err = cr_state_db_end(c->db, &c->head, c->failure);
    return err == CR_OK ? cr_state_db_begin(c->db, c->failure) : err;
}

/* `code`: of LMDB, or an errno. LMDB answers some damaged headers with EINVAL. */
static enum cr_err judge(const struct conversion *c, int code)
{
    if (code <= 0 || code == EINVAL || !cr_files_is_obstacle(code)) return CR_ERR_CORRUPT;
    errno = code;
    return cr_store_fail_errno(c->failure, "convert the state in", c->db->path);
}

/* Only values have checksums. A damaged page shows in the order or the number of the keys. */
static enum cr_err convert_table(struct conversion *c, MDB_txn *txn, enum table table)
{
    MDB_dbi dbi;
    MDB_cursor *cursor;
    MDB_stat stat;
    MDB_val key, stored, previous = {0};
    size_t count = 0;
    enum cr_err err = CR_OK;
    int code = mdb_dbi_open(txn, names[table], 0, &dbi);
    if (code == MDB_SUCCESS) code = mdb_stat(txn, dbi, &stat);
    if (code == MDB_SUCCESS) code = mdb_cursor_open(txn, dbi, &cursor);
    if (code != MDB_SUCCESS) return judge(c, code);
    while (err == CR_OK &&
           (code = mdb_cursor_get(cursor, &key, &stored, MDB_NEXT)) == MDB_SUCCESS) {
        struct cr_state_value value;
        const bool is_next = count++ == 0 || mdb_cmp(txn, dbi, &previous, &key) < 0;
        previous = key;
        if (!is_next || !open_value(table, &key, &stored, &value)) err = CR_ERR_CORRUPT;
        if (err != CR_OK || c->to == NULL) continue;
        c->bytes += key.mv_size + stored.mv_size;
        if (!take_row(c, table, &key, &value))
            err = CR_ERR_CORRUPT;
        else if (c->bytes >= BYTES_AT_ONCE)
            err = end_some(c);
        if (!cr_state_progress_step(&c->progress, ++c->rows_done, c->rows_total))
            err = CR_ERR_UNAVAILABLE;
    }
    mdb_cursor_close(cursor);
    if (err != CR_OK) return err;
    return code == MDB_NOTFOUND && count == stat.ms_entries ? CR_OK : judge(c, code);
}

/* Only for the progress: convert_table reports a failure. */
static uint64_t count_rows(MDB_txn *txn, enum table table)
{
    MDB_dbi dbi;
    MDB_stat stat;
    if (mdb_dbi_open(txn, names[table], 0, &dbi) != MDB_SUCCESS) return 0;
    return mdb_stat(txn, dbi, &stat) == MDB_SUCCESS ? stat.ms_entries : 0;
}

static enum cr_err convert_all(struct conversion *c, MDB_txn *txn)
{
    /* Convert the head first, because each execution ends by writing it. Convert bucket digests
     * last, because writing an entry invalidates them. */
    static const enum table order[TABLES] = {META, STATE, EXPIRY, COMMITS, TXS, VERTICES, BUCKETS};
    for (uint32_t i = 0; i < TABLES; i++)
        c->rows_total += count_rows(txn, order[i]);
    c->progress = cr_state_progress_begin(count_rows(txn, STATE));
    enum cr_err err = cr_state_db_begin(c->db, c->failure);
    for (uint32_t i = 0; err == CR_OK && i < TABLES; i++)
        err = convert_table(c, txn, order[i]);
    if (err == CR_OK) return cr_state_db_end(c->db, &c->head, c->failure);
    if (c->db->executing) cr_state_db_cancel(c->db);
    return err;
}

/* ---- whether the old state can be trusted ---- */

/* The file "mark" records a clean stop, and the size at that time. */
static enum cr_err check_mark(const struct conversion *c)
{
    const struct cr_state_db *db = c->db;
    char text[MARK_BYTES], id[2 * CR_HASH_BYTES + 1];
    const struct cr_files *io = db->options.io;
    const int fd = cr_files_open(io, db->folder, "mark", O_RDONLY);
    const ssize_t count = fd < 0 ? -1 : cr_files_read(io, fd, text, sizeof text - 1, 0);
    if (fd >= 0) cr_files_close(io, fd);
    if (count < 0) return judge(c, errno);
    const int data = cr_files_open(io, db->folder, "data.mdb", O_RDONLY);
    const int64_t data_bytes = data < 0 ? -1 : cr_files_size(io, data);
    if (data >= 0) cr_files_close(io, data);
    if (data_bytes < 0) return judge(c, errno);
    text[count] = '\0';
    cr_hex_encode(db->genesis_id.bytes, CR_HASH_BYTES, id);
    const char *closed = strstr(text, "\nis closed ");
    const bool trusted = strncmp(text, "creto state cache 1\n", 20) == 0 &&
                         strstr(text, id) != NULL && closed != NULL &&
                         (uint64_t)data_bytes >= strtoull(closed + 11, NULL, 10);
    return trusted ? CR_OK : CR_ERR_CORRUPT;
}

static enum cr_err read_old(struct conversion *c)
{
    MDB_env *env = NULL;
    MDB_txn *txn = NULL;
    int code = mdb_env_create(&env);
    if (code == MDB_SUCCESS) code = mdb_env_set_maxdbs(env, TABLES);
    if (code == MDB_SUCCESS) code = mdb_env_set_mapsize(env, 1); /* only the pages in use */
    if (code == MDB_SUCCESS)
        code = mdb_env_open(env, c->db->path, MDB_RDONLY | MDB_NOLOCK | MDB_NORDAHEAD, 0600);
    if (code == MDB_SUCCESS) code = mdb_txn_begin(env, NULL, MDB_RDONLY, &txn);
    enum cr_err err = code == MDB_SUCCESS ? CR_OK : judge(c, code);
    if (err == CR_OK && c->to != NULL) err = convert_all(c, txn);
    for (uint32_t i = 0; err == CR_OK && c->to == NULL && i < TABLES; i++)
        err = convert_table(c, txn, (enum table)i);
    if (txn != NULL) mdb_txn_abort(txn);
    if (env != NULL) mdb_env_close(env);
    return err;
}

static void exit_as_damaged(int number)
{
    (void)number;
    _exit(EXIT_FAILURE);
}

/* LMDB trusts its pages and crashes on a damaged one, so a child process reads them first. */
static enum cr_err try_reading(struct conversion *c)
{
    static const int crashes[] = {SIGSEGV, SIGBUS, SIGABRT, SIGFPE};
    int status = 0;
    const pid_t child = fork();
    if (child < 0) return judge(c, errno);
    if (child == 0) {
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL); /* it shares the locks of its parent */
        close(STDERR_FILENO);
        for (uint32_t i = 0; i < CR_COUNT_OF(crashes); i++)
            (void)signal(crashes[i], exit_as_damaged);
        _exit(read_old(c) == CR_ERR_CORRUPT ? EXIT_FAILURE : EXIT_SUCCESS);
    }
    while (waitpid(child, &status, 0) < 0 && errno == EINTR)
        continue;
    return WIFEXITED(status) && WEXITSTATUS(status) == EXIT_FAILURE ? CR_ERR_CORRUPT : CR_OK;
}

enum cr_err cr_state_convert(struct cr_state_db *db, struct cr_store_failure *failure)
{
    struct conversion conversion = {.db = db, .failure = failure};
    enum cr_err err = check_mark(&conversion);
    if (err == CR_OK) err = try_reading(&conversion);
    conversion.to = cr_state_db_writer(db);
    if (err == CR_OK) err = read_old(&conversion);
    if (err == CR_OK) err = cr_state_save(db, failure);
    static const char *const files[] = {"data.mdb", "lock.mdb", "mark"};
    for (uint32_t i = 0; err == CR_OK && i < CR_COUNT_OF(files); i++)
        if (!cr_files_remove(db->options.io, db->folder, files[i]) && errno != ENOENT)
            err = cr_store_fail_errno(failure, "delete old files in", db->path);
    return cr_state_progress_end(&conversion.progress, err, failure);
}
