/* SPDX-License-Identifier: Apache-2.0 */
/* state_stores.c: the stores that state_bench compares. Only Creto's computes a state root. */
#include <lmdb.h>
#include <stdio.h>
#include <stdlib.h>
#ifdef CR_ROCKSDB
#include <rocksdb/c.h>
#endif

#include "ledger/summary.h"
#include "state_bench.h"
#include "store/state/snapshot.h"
#include "store/state/state_on.h"

static void must(bool good, const char *text)
{
    if (good) return;
    fprintf(stderr, "state_bench: %s\n", text);
    exit(EXIT_FAILURE);
}

/* ---- Creto ---- */

static struct cr_state_db *db;
static struct cr_state_reader *reader;
static struct cr_ledger_head head;
static struct cr_store_failure failure;

static void creto_open(const char *folder, uint64_t cache_bytes)
{
    static const struct cr_hash genesis = {{1}};
    bool rebuilt;
    const struct cr_state_machine machine = {&cr_files_system, cache_bytes};
    must(cr_state_db_open_on(machine, folder, &genesis, &db, &head, &rebuilt, &failure) == CR_OK,
         failure.text);
    must(cr_state_reader_open(db, &reader) == CR_OK, "out of memory");
}

/* A snapshot needs an effects digest that fits its head. */
static void summarise(void)
{
    struct cr_summary summary;
    must(cr_summary_of(&head, &summary), "the head has no summary");
    head.effects_digest = cr_summary_digest(&summary);
}

static uint32_t creto_commit(const struct cr_hash *keys, const uint8_t *entry, bool reads)
{
    const struct cr_state *state = cr_state_db_writer(db);
    struct cr_state_value old;
    struct cr_state_beginning own;
    bool is_own[CR_BENCH_COMMIT_PUTS] = {false};
    uint32_t found = 0;
    memcpy(own.bytes, entry, sizeof own.bytes);
    must(cr_state_db_begin(db, &failure) == CR_OK, failure.text);
    state->read_ahead(state->context, keys, CR_BENCH_COMMIT_PUTS, reads ? NULL : &own, is_own);
    for (uint32_t i = 0; i < CR_BENCH_COMMIT_PUTS; i++) {
        found += is_own[i] || state->get(state->context, &keys[i], &old);
        state->put(state->context, &keys[i], entry, CR_BENCH_ENTRY_BYTES);
    }
    head.index++;
    if (head.epoch.index == head.index) summarise();
    cr_state_db_mark_commit(db, &head);
    must(cr_state_db_end(db, &head, &failure) == CR_OK, failure.text);
    return found;
}

void cr_bench_pass_time(bool takes_snapshot)
{
    cr_snapshots_schedule(db, 0, 1);
    head.timestamp_ms += 250;
    head.txs_count += CR_BENCH_COMMIT_PUTS;
    head.results.bytes[0] = 1; /* protocol 1 has no snapshots */
    if (!takes_snapshot) return;
    head.epoch.number++;
    head.epoch.index = head.index + 1;
}

static void creto_load_index(const struct cr_hash *keys, const uint8_t *entry)
{
    const struct cr_state *state = cr_state_db_writer(db);
    struct cr_state_beginning own;
    bool is_own[CR_BENCH_COMMIT_PUTS] = {false};
    memcpy(own.bytes, entry, sizeof own.bytes);
    must(cr_state_db_begin(db, &failure) == CR_OK, failure.text);
    state->read_ahead(state->context, keys, CR_BENCH_COMMIT_PUTS, &own, is_own);
    head.index++;
    must(cr_state_db_end(db, &head, &failure) == CR_OK, failure.text);
}

static bool creto_get(const struct cr_hash *key)
{
    const struct cr_state *state = cr_state_reader_state(reader);
    struct cr_state_value value;
    if (cr_state_reader_begin(reader) != CR_OK) return false;
    const bool found = state->get(state->context, key, &value);
    return cr_state_reader_end(reader) == CR_OK && found;
}

static void creto_close(void)
{
    cr_state_reader_close(reader);
    cr_state_db_close(db);
}

/* ---- LMDB: a writable map without syncs, its fastest mode ---- */

static MDB_env *env;
static MDB_dbi table;

static void lmdb_must(int code)
{
    must(code == 0, mdb_strerror(code));
}

static void lmdb_open(const char *folder, uint64_t cache_bytes)
{
    MDB_txn *txn;
    (void)cache_bytes; /* it uses only the page cache */
    lmdb_must(mdb_env_create(&env));
    lmdb_must(mdb_env_set_mapsize(env, (size_t)1 << 36));
    lmdb_must(mdb_env_open(env, folder, MDB_NOSYNC | MDB_WRITEMAP | MDB_NORDAHEAD, 0600));
    lmdb_must(mdb_txn_begin(env, NULL, 0, &txn));
    lmdb_must(mdb_dbi_open(txn, NULL, 0, &table));
    lmdb_must(mdb_txn_commit(txn));
}

static uint32_t lmdb_commit(const struct cr_hash *keys, const uint8_t *entry, bool reads)
{
    MDB_txn *txn;
    uint32_t found = 0;
    (void)reads; /* only the entry tells its owner */
    lmdb_must(mdb_txn_begin(env, NULL, 0, &txn));
    for (uint32_t i = 0; i < CR_BENCH_COMMIT_PUTS; i++) {
        struct cr_hash copy = keys[i];
        MDB_val key = {sizeof copy, &copy}, old, value = {CR_BENCH_ENTRY_BYTES, NULL};
        found += mdb_get(txn, table, &key, &old) == 0;
        lmdb_must(mdb_put(txn, table, &key, &value, MDB_RESERVE));
        memcpy(value.mv_data, entry, CR_BENCH_ENTRY_BYTES);
    }
    lmdb_must(mdb_txn_commit(txn));
    return found;
}

static bool lmdb_get(const struct cr_hash *wanted)
{
    MDB_txn *txn;
    struct cr_hash copy = *wanted;
    MDB_val key = {sizeof copy, &copy}, value;
    lmdb_must(mdb_txn_begin(env, NULL, MDB_RDONLY, &txn));
    const bool found = mdb_get(txn, table, &key, &value) == 0;
    mdb_txn_abort(txn);
    return found;
}

static void lmdb_close(void)
{
    mdb_env_close(env);
}

/* ---- RocksDB: Bloom filters, by default a cache of 256 MiB, no compression ---- */
#ifdef CR_ROCKSDB

static rocksdb_t *rocks;
static rocksdb_column_family_handle_t *family;
static rocksdb_readoptions_t *reading;
static rocksdb_writeoptions_t *writing;
static char *error;

static void rocks_open(const char *folder, uint64_t cache_bytes)
{
    rocksdb_options_t *options = rocksdb_options_create();
    rocksdb_options_set_create_if_missing(options, 1);
    rocksdb_options_optimize_for_point_lookup(options, cache_bytes > 0 ? cache_bytes >> 20 : 256);
    if (cache_bytes > 0) rocksdb_options_set_write_buffer_size(options, cache_bytes / 2); /* two */
    rocksdb_options_set_compression(options, rocksdb_no_compression);
    rocks = rocksdb_open_column_families(options, folder, 1, (const char *[]){"default"},
                                         (const rocksdb_options_t *[]){options}, &family, &error);
    must(error == NULL, error);
    rocksdb_options_destroy(options);
    reading = rocksdb_readoptions_create();
    writing = rocksdb_writeoptions_create();
}

static bool rocks_get(const struct cr_hash *key)
{
    size_t count;
    char *value = rocksdb_get(rocks, reading, (const char *)key, sizeof *key, &count, &error);
    const bool found = value != NULL;
    rocksdb_free(value);
    return found;
}

static uint32_t rocks_get_all(const struct cr_hash *keys)
{
    enum { COUNT = CR_BENCH_COMMIT_PUTS };
    const char *names[COUNT];
    size_t sizes[COUNT];
    rocksdb_pinnableslice_t *values[COUNT];
    char *errors[COUNT];
    uint32_t found = 0;
    for (uint32_t i = 0; i < COUNT; i++) {
        names[i] = (const char *)&keys[i];
        sizes[i] = sizeof keys[i];
    }
    rocksdb_batched_multi_get_cf(rocks, reading, family, COUNT, names, sizes, values, errors,
                                 false);
    for (uint32_t i = 0; i < COUNT; i++) {
        must(errors[i] == NULL, errors[i]);
        found += values[i] != NULL;
        rocksdb_pinnableslice_destroy(values[i]);
    }
    return found;
}

static uint32_t rocks_commit(const struct cr_hash *keys, const uint8_t *entry, bool reads)
{
    rocksdb_writebatch_t *batch = rocksdb_writebatch_create();
    const uint32_t found = rocks_get_all(keys);
    (void)reads; /* only the entry tells its owner */
    for (uint32_t i = 0; i < CR_BENCH_COMMIT_PUTS; i++) {
        rocksdb_writebatch_put(batch, (const char *)&keys[i], sizeof keys[i], (const char *)entry,
                               CR_BENCH_ENTRY_BYTES);
    }
    rocksdb_write(rocks, writing, batch, &error);
    must(error == NULL, error);
    rocksdb_writebatch_destroy(batch);
    return found;
}

static void rocks_close(void)
{
    rocksdb_column_family_handle_destroy(family);
    rocksdb_close(rocks);
}

#endif

const struct cr_bench_store cr_bench_stores[] = {
    {"creto", creto_open, creto_commit, creto_get, creto_close, creto_load_index},
    {"lmdb", lmdb_open, lmdb_commit, lmdb_get, lmdb_close, NULL},
#ifdef CR_ROCKSDB
    {"rocksdb", rocks_open, rocks_commit, rocks_get, rocks_close, NULL},
#endif
    {.name = NULL},
};
