/* SPDX-License-Identifier: Apache-2.0 */
#include "store/testing/disk.h"

#include <pthread.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/prng.h"
#include "ledger/testing.h"
#include "store/state/state_internal.h"
#include "store/testing/budgets.h"

static const struct cr_hash genesis = {{1, 2, 3}};
static struct cr_store_failure failure;
static struct cr_ledger_head head;
static bool rebuilt;

/* ---- opening ---- */

/* Small, so that files fill and runs merge. */
static enum cr_err try_open(const char *path, struct cr_state_db **out)
{
    const struct cr_state_options options = {.io = &cr_files_system,
                                             .file_bytes = 64 * 1024,
                                             .rows_bytes = 32 * 1024,
                                             .budget_bytes = test_budget,
                                             .saved_bytes = 200000};
    return cr_state_db_open_with(path, &genesis, &options, out, &head, &rebuilt, &failure);
}

static struct cr_state_db *open_db(const char *path)
{
    struct cr_state_db *db;
    memset(&failure, 0, sizeof failure);
    const enum cr_err err = try_open(path, &db);
    if (err != CR_OK) printf("%s\n", failure.text);
    assert_int_equal(err, CR_OK);
    return db;
}

static void begin(struct cr_state_db *db)
{
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
}

static void end(struct cr_state_db *db, uint64_t index)
{
    const struct cr_ledger_head next = {.index = index,
                                        .commit_digest = cr_hash_of(&index, sizeof index)};
    assert_int_equal(cr_state_db_end(db, &next, &failure), CR_OK);
}

static struct cr_hash key_of(uint64_t number)
{
    return cr_hash_of(&number, sizeof number);
}

static void put_text(const struct cr_state *state, uint64_t number, const char *text)
{
    const struct cr_hash key = key_of(number);
    state->put(state->context, &key, (const uint8_t *)text, (uint32_t)strlen(text));
}

static bool has_text(const struct cr_state *state, uint64_t number, const char *text)
{
    const struct cr_hash key = key_of(number);
    struct cr_state_value value;
    return state->get(state->context, &key, &value) && value.count == strlen(text) &&
           memcmp(value.bytes, text, value.count) == 0;
}

static bool has_key(const struct cr_state *state, uint64_t number)
{
    const struct cr_hash key = key_of(number);
    struct cr_state_value value;
    return state->get(state->context, &key, &value);
}

/* One commit that writes entry 1 and its row. */
static void commit_text(struct cr_state_db *db, uint64_t index, const char *text)
{
    const struct cr_commit_row row = {.index = index, .txs_count = (uint32_t)index};
    begin(db);
    put_text(cr_state_db_writer(db), 1, text);
    cr_state_db_put_commit(db, &row);
    end(db, index);
}

/* ---- writer and readers ---- */

/* Goal: a reader sees the last ended execution, whole, until it asks for a new snapshot. */
static void readers_see_whole_executions(void **state)
{
    (void)state;
    const struct test_path path = path_of("state");
    struct cr_state_db *db = open_db(path.text);
    struct cr_state_reader *reader;
    struct cr_ledger_head seen;
    assert_true(head.index == 0 && cr_hash_is_zero(&head.commit_digest) && !rebuilt);
    assert_int_equal(cr_state_reader_open(db, &reader), CR_OK);
    assert_int_equal(cr_state_reader_begin(reader), CR_OK);
    assert_false(cr_state_reader_head(reader, &seen));
    assert_int_equal(cr_state_reader_end(reader), CR_OK);

    commit_text(db, 1, "one");
    assert_int_equal(cr_state_reader_begin(reader), CR_OK);
    const struct cr_state *view = cr_state_reader_state(reader);
    begin(db);
    put_text(cr_state_db_writer(db), 1, "two");
    assert_true(has_text(cr_state_db_writer(db), 1, "two"));
    assert_true(has_text(view, 1, "one"));
    end(db, 2);
    assert_true(has_text(view, 1, "one"));
    assert_true(cr_state_reader_head(reader, &seen) && seen.index == 1);
    assert_int_equal(cr_state_reader_end(reader), CR_OK);
    assert_int_equal(cr_state_reader_begin(reader), CR_OK);
    assert_true(has_text(view, 1, "two") && !has_key(view, 2));
    assert_true(cr_state_reader_head(reader, &seen) && seen.index == 2);
    assert_int_equal(cr_state_reader_end(reader), CR_OK);
    expect_assert_failure(cr_state_db_close(db)); /* a reader is open */
    cr_state_reader_close(reader);
    cr_state_db_close(db);

    db = open_db(path.text);
    assert_true(head.index == 2 && !rebuilt);
    const uint64_t two = 2;
    const struct cr_hash digest = cr_hash_of(&two, sizeof two);
    assert_true(cr_hash_equal(&head.commit_digest, &digest));
    cr_state_db_close(db);
}

/* Goal: rows come back as they were; absent ones are absent. */
static void rows(void **state)
{
    (void)state;
    const struct test_path path = path_of("state");
    struct cr_state_db *db = open_db(path.text);
    struct cr_state_reader *reader;
    const struct cr_commit_row commit = {.index = 2,
                                         .digest = key_of(1),
                                         .effects_digest = key_of(2),
                                         .state_root = key_of(3),
                                         .leader_round = 77,
                                         .gc_round = 13,
                                         .timestamp_ms = UINT64_MAX,
                                         .txs_count = UINT32_MAX,
                                         .position = {.sequence = 5, .segment = 6, .offset = 7}};
    const struct cr_log_position place = {.sequence = UINT64_MAX, .segment = 3, .offset = 9};
    const struct cr_hash vertex = key_of(4);
    struct cr_commit_row early = commit;
    early.state_root = (struct cr_hash){{0}};
    begin(db);
    cr_state_db_put_commit(db, &early);
    cr_state_db_put_vertex(db, 1, &vertex, &place);
    end(db, 1);
    begin(db);
    cr_state_db_put_root(db, commit.index, &commit.state_root);
    end(db, 2);

    struct cr_commit_row commit_out;
    struct cr_log_position place_out;
    const struct cr_hash absent = key_of(5);
    assert_int_equal(cr_state_reader_open(db, &reader), CR_OK);
    assert_int_equal(cr_state_reader_begin(reader), CR_OK);
    assert_true(cr_state_reader_commit(reader, commit.index, &commit_out));
    assert_true(commit_out.index == commit.index && commit_out.txs_count == commit.txs_count);
    assert_true(cr_hash_equal(&commit_out.digest, &commit.digest));
    assert_true(cr_hash_equal(&commit_out.effects_digest, &commit.effects_digest));
    assert_true(cr_hash_equal(&commit_out.state_root, &commit.state_root));
    assert_true(commit_out.leader_round == 77 && commit_out.gc_round == 13);
    assert_true(commit_out.timestamp_ms == UINT64_MAX && commit_out.position.sequence == 5);
    assert_true(commit_out.position.segment == 6 && commit_out.position.offset == 7);
    assert_false(cr_state_reader_commit(reader, 1, &commit_out));
    assert_true(cr_state_reader_vertex(reader, &vertex, &place_out));
    assert_true(place_out.sequence == UINT64_MAX && place_out.segment == 3);
    assert_true(place_out.offset == 9);
    assert_false(cr_state_reader_vertex(reader, &absent, &place_out));
    assert_int_equal(cr_state_reader_end(reader), CR_OK);
    cr_state_reader_close(reader);
    cr_state_db_close(db);
}

static void put_result(struct cr_state_db *db, const struct cr_hash *id, uint64_t commit_index,
                       enum cr_result result, const uint8_t *ops)
{
    const struct cr_tx tx = {.id = *id};
    const struct cr_ledger_tx_result told = {.tx = &tx,
                                             .commit_index = commit_index,
                                             .position = 7,
                                             .result = result,
                                             .authentic = ops != NULL,
                                             .ops_count = CR_OPS_MAX,
                                             .ops = ops};
    begin(db);
    cr_state_db_put_tx(db, &told);
    end(db, commit_index);
}

/* Goal: an executed transaction's row is final, a refusal's row can be replaced, and a duplicate
 * leaves no row. */
static void transaction_rows(void **state)
{
    (void)state;
    const struct test_path path = path_of("state");
    struct cr_state_db *db = open_db(path.text);
    struct cr_state_reader *reader;
    struct cr_tx_row row;
    uint8_t ops[CR_OPS_MAX];
    const struct cr_hash id = key_of(1);
    const struct cr_hash other = key_of(2);
    for (uint32_t i = 0; i < CR_OPS_MAX; i++)
        ops[i] = (uint8_t)(i % CR_RESULTS_COUNT);
    assert_int_equal(cr_state_reader_open(db, &reader), CR_OK);

    put_result(db, &id, 1, CR_RESULT_BAD_SIGNATURE, NULL);
    assert_int_equal(cr_state_reader_begin(reader), CR_OK);
    assert_true(cr_state_reader_tx(reader, &id, &row));
    assert_true(row.result == CR_RESULT_BAD_SIGNATURE && row.commit_index == 1);
    assert_true(row.ops_count == CR_OPS_MAX && row.ops_results_count == 0);
    assert_int_equal(cr_state_reader_end(reader), CR_OK);

    put_result(db, &id, 2, CR_RESULT_OK, ops);
    put_result(db, &id, 3, CR_RESULT_EXPIRED, NULL);
    put_result(db, &id, 4, CR_RESULT_DUPLICATE, NULL);
    put_result(db, &other, 5, CR_RESULT_DUPLICATE, NULL);
    assert_int_equal(cr_state_reader_begin(reader), CR_OK);
    assert_true(cr_state_reader_tx(reader, &id, &row));
    assert_true(row.result == CR_RESULT_OK && row.commit_index == 2 && row.position == 7);
    assert_true(row.ops_results_count == CR_OPS_MAX);
    assert_memory_equal(row.ops, ops, sizeof ops);
    assert_false(cr_state_reader_tx(reader, &other, &row));
    assert_int_equal(cr_state_reader_end(reader), CR_OK);
    cr_state_reader_close(reader);
    cr_state_db_close(db);
}

/* ---- against the state in memory ---- */

struct listing {
    struct cr_hash digest;
    uint32_t count;
    struct cr_hash last;
};

static void list(void *context, const struct cr_hash *key, const struct cr_state_value *value)
{
    struct listing *listing = context;
    struct cr_hasher hasher;
    assert_true(listing->count == 0 || cr_hash_compare(&listing->last, key) < 0);
    listing->last = *key;
    listing->count++;
    cr_hasher_init(&hasher);
    cr_hasher_add(&hasher, listing->digest.bytes, CR_HASH_BYTES);
    cr_hasher_add(&hasher, key->bytes, CR_HASH_BYTES);
    cr_hasher_add(&hasher, value->bytes, value->count);
    listing->digest = cr_hasher_end(&hasher);
}

static void expect_same_bucket(const struct cr_state *a, const struct cr_state *b, uint32_t bucket)
{
    struct listing in_a = {.count = 0};
    struct listing in_b = {.count = 0};
    a->scan(a->context, bucket, list, &in_a);
    b->scan(b->context, bucket, list, &in_b);
    assert_true(in_a.count == in_b.count && cr_hash_equal(&in_a.digest, &in_b.digest));
    struct cr_hash digest_a = {{0}};
    struct cr_hash digest_b = {{0}};
    assert_int_equal(a->bucket_get(a->context, bucket, &digest_a),
                     b->bucket_get(b->context, bucket, &digest_b));
    assert_true(cr_hash_equal(&digest_a, &digest_b));
}

/* Keys of few buckets, so that each has several. */
static struct cr_hash crowded_key(struct cr_prng *prng)
{
    struct cr_hash key = key_of(cr_prng_below(prng, 40));
    key.bytes[0] = cr_prng_below(prng, 2) == 0 ? 0 : 0xff;
    key.bytes[1] = (uint8_t)cr_prng_next(prng) & 0xf0;
    return key;
}

/* As in the ledger, commit n takes out the expiries of commit n - 1. */
static void random_call(struct cr_prng *prng, uint64_t index, const struct cr_state *a,
                        const struct cr_state *b)
{
    static uint8_t bytes[9000];
    const struct cr_hash key = crowded_key(prng);
    const uint64_t commit = index - 1 + cr_prng_below(prng, 20);
    const uint64_t kind = cr_prng_below(prng, 10);
    if (kind < 4) {
        const uint32_t count =
            (uint32_t)cr_prng_below(prng, cr_prng_below(prng, 10) == 0 ? sizeof bytes : 100);
        for (uint32_t i = 0; i < count; i++)
            bytes[i] = (uint8_t)cr_prng_next(prng);
        a->put(a->context, &key, bytes, count);
        b->put(b->context, &key, bytes, count);
    } else if (kind < 6) {
        a->erase(a->context, &key);
        b->erase(b->context, &key);
    } else if (kind == 6) {
        a->bucket_put(a->context, cr_state_bucket(&key), &key);
        b->bucket_put(b->context, cr_state_bucket(&key), &key);
    } else if (kind == 7) {
        a->expiry_put(a->context, commit, &key);
        b->expiry_put(b->context, commit, &key);
    } else if (kind == 8) {
        struct cr_hash keys_a[5];
        struct cr_hash keys_b[5];
        const uint32_t count = a->expiry_take(a->context, index - 1, keys_a, 5);
        assert_int_equal(b->expiry_take(b->context, index - 1, keys_b, 5), count);
        assert_memory_equal(keys_a, keys_b, count * sizeof keys_a[0]);
    } else {
        struct cr_state_value value_a;
        struct cr_state_value value_b;
        const bool found = a->get(a->context, &key, &value_a);
        assert_int_equal(b->get(b->context, &key, &value_b), found);
        if (!found) return;
        assert_int_equal(value_a.count, value_b.count);
        assert_memory_equal(value_a.bytes, value_b.bytes, value_a.count);
    }
}

static void expect_same_top(const struct cr_state *a, const struct cr_state *b)
{
    const struct cr_hash top_a = a->top(a->context), top_b = b->top(b->context);
    assert_memory_equal(&top_a, &top_b, sizeof top_a);
}

/* Goal: the state on disk behaves like the state in memory. Method: the same random calls to both,
 * over many executions and some restarts. */
static void same_as_in_memory(void **state)
{
    (void)state;
    const struct cr_state_memory_limits limits = {
        .entries_max = 2000, .expiries_max = 5000, .bytes_max = (size_t)32 << 20};
    struct cr_arena arena;
    cr_arena_init_measure(&arena);
    (void)cr_state_memory_init(&arena, &limits);
    const size_t bytes = arena.bytes_used;
    void *taken = aligned_alloc(64, bytes);
    assert_non_null(taken);
    cr_arena_init(&arena, taken, bytes);
    const struct cr_state memory = cr_state_memory_keeper(cr_state_memory_init(&arena, &limits));

    const struct test_path path = path_of("state");
    struct cr_state_db *db = open_db(path.text);
    struct cr_prng prng = cr_prng_stream(1, 1, 1);
    for (uint64_t index = 1; index <= 60; index++) {
        begin(db);
        for (uint32_t i = 0; i < 200; i++) {
            random_call(&prng, index, &memory, cr_state_db_writer(db));
            if (i % 40 == 0) expect_same_top(&memory, cr_state_db_writer(db)); /* like commits */
        }
        for (uint32_t i = 0; i < 20; i++) {
            const struct cr_hash key = crowded_key(&prng);
            expect_same_bucket(&memory, cr_state_db_writer(db), cr_state_bucket(&key));
        }
        struct cr_hash keys[64];
        const struct cr_state *both[] = {&memory, cr_state_db_writer(db)};
        for (uint32_t i = 0; i < 2; i++)
            while (both[i]->expiry_take(both[i]->context, index - 1, keys, 64) > 0)
                ;
        end(db, index);
        if (index % 10 != 0) continue;
        cr_state_db_close(db);
        db = open_db(path.text);
        assert_true(head.index == index && !rebuilt);
    }
    struct cr_state_reader *reader;
    assert_int_equal(cr_state_reader_open(db, &reader), CR_OK);
    assert_int_equal(cr_state_reader_begin(reader), CR_OK);
    for (uint32_t bucket = 0; bucket < CR_BUCKETS; bucket++)
        expect_same_bucket(&memory, cr_state_reader_state(reader), bucket);
    expect_same_top(&memory, cr_state_reader_state(reader));
    assert_int_equal(cr_state_reader_end(reader), CR_OK);
    cr_state_reader_close(reader);
    cr_state_db_close(db);
    free(taken);
}

static void random_commit(struct world *world, struct cr_prng *prng)
{
    for (uint64_t txs = cr_prng_below(prng, 12); txs > 0; txs--) {
        tx_begin(world, (uint32_t)cr_prng_below(prng, 6), cr_prng_below(prng, 2) == 0);
        if (cr_prng_below(prng, 4) == 0) tx_register(world, (uint32_t)cr_prng_below(prng, 8));
        for (uint64_t ops = 1 + cr_prng_below(prng, 4); ops > 0; ops--) {
            char name[16];
            snprintf(name, sizeof name, "record %u", (unsigned)cr_prng_below(prng, 40));
            switch (cr_prng_below(prng, 3)) {
            case 0:
                tx_transfer(world, (uint32_t)cr_prng_below(prng, 6), cr_prng_below(prng, 300));
                break;
            case 1: tx_put(world, name, name + cr_prng_below(prng, 6)); break;
            case 2: tx_delete(world, name); break;
            }
        }
        tx_end(world);
    }
}

static void run_commit(struct world *world, struct cr_state_db *db, struct cr_prng *prng)
{
    random_commit(world, prng);
    if (db == NULL) {
        world_commit(world);
        return;
    }
    begin(db);
    world_commit(world);
    assert_int_equal(cr_state_db_end(db, world_head(world), &failure), CR_OK);
}

static void assert_same_ledger_over_both(uint32_t protocol)
{
    const struct test_path path = path_of("state");
    struct world *reference = world_new();
    struct world *world = world_new();
    struct cr_prng prng = cr_prng_stream(9, 9, 9);
    struct cr_prng same_prng = prng;
    struct cr_state_db *db = open_db(path.text);
    reference->genesis.protocol = world->genesis.protocol = protocol;
    cr_ledger_start_genesis(reference->ledger);
    world->host.state = *cr_state_db_writer(db);
    begin(db);
    cr_ledger_start_genesis(world->ledger);
    assert_int_equal(cr_state_db_end(db, world_head(world), &failure), CR_OK);

    for (uint32_t i = 1; i <= 40; i++) {
        run_commit(reference, NULL, &prng);
        run_commit(world, db, &same_prng);
        assert_memory_equal(world_head(world), world_head(reference), sizeof head);
        assert_int_equal(world_head(world)->index, i);
        if (i % 7 != 0) continue;
        cr_state_db_close(db);
        db = open_db(path.text);
        assert_memory_equal(&head, world_head(world), sizeof head);
        world->host.state = *cr_state_db_writer(db);
        begin(db);
        cr_ledger_start_at(world->ledger, &head);
        cr_state_db_cancel(db);
    }
    assert_true(world_head(world)->txs_count > 100);
    cr_state_db_close(db);
    remove_tree(path.text);
    world_close(world);
    world_close(reference);
}

/* Goal: the ledger computes the same digests with this state as with that in memory, also when it
 * is closed and opened in between, in each protocol. */
static void ledger_over_both(void **state)
{
    (void)state;
    assert_same_ledger_over_both(CR_PROTOCOL_1);
    assert_same_ledger_over_both(CR_PROTOCOL_2);
}

/* ---- space ---- */

static uint32_t count_files(const char *path, const char *end)
{
    uint32_t count = 0;
    DIR *folder = opendir(path);
    assert_non_null(folder);
    const struct dirent *entry;
    while ((entry = readdir(folder)) != NULL)
        count += strstr(entry->d_name, end) != NULL;
    closedir(folder);
    return count;
}

static uint64_t bytes_in(const char *path)
{
    uint64_t bytes = 0;
    struct stat file;
    DIR *folder = opendir(path);
    assert_non_null(folder);
    const struct dirent *entry;
    while ((entry = readdir(folder)) != NULL) {
        assert_int_equal(fstatat(dirfd(folder), entry->d_name, &file, 0), 0);
        if (S_ISREG(file.st_mode)) bytes += (uint64_t)file.st_size;
    }
    closedir(folder);
    return bytes;
}

/* Must hold: the size that operators see is that of the files. */
static void expect_bytes(struct cr_state_db *db, const char *path)
{
    uint64_t save_bytes;
    const uint64_t bytes = bytes_in(path), shown = cr_state_db_bytes(db, &save_bytes);
    assert_in_range(shown, bytes / 10 * 9, bytes / 10 * 11);
    assert_in_range(save_bytes, 1, bytes);
}

/* Goal: old versions do not fill the disk. Method: the same entries are written again and again, a
 * hundred times their size in all, and others only once; saves, restarts and readers come in
 * between. */
static void old_versions_make_room(void **state)
{
    (void)state;
    enum { KEYS = 600, ALL_KEYS = 1200, EXECUTIONS = 1500 };
    static uint32_t versions[ALL_KEYS];
    const struct test_path path = path_of("state");
    struct cr_prng prng = cr_prng_stream(7, 7, 7);
    struct cr_state_db *db = open_db(path.text);
    struct cr_state_reader *reader = NULL;
    uint32_t most = 0;
    char text[200];
    memset(versions, 0, sizeof versions);
    for (uint32_t index = 1; index <= EXECUTIONS; index++) {
        begin(db);
        for (uint32_t i = 0; i < (index == 1 ? ALL_KEYS : 40); i++) {
            const uint32_t key = index == 1 ? i : (uint32_t)cr_prng_below(&prng, KEYS);
            snprintf(text, sizeof text, "%0150u", index);
            put_text(cr_state_db_writer(db), key, text);
            versions[key] = index;
        }
        end(db, index);
        /* Save explicitly, so that the result does not depend on disk speed. */
        if (index % 20 == 0) assert_int_equal(cr_state_save(db, &failure), CR_OK);
        if (index % 20 == 0 && index > 20) expect_bytes(db, path.text); /* with two saves */
        const uint32_t files = count_files(path.text, ".dat");
        most = files > most ? files : most;
        if (index % 400 == 0) {
            cr_state_db_close(db);
            db = open_db(path.text);
            assert_true(!rebuilt && head.index == index);
        }
    }
    printf("at most %u files of 64 KiB for %u KiB of entries\n", most, ALL_KEYS * 200 / 1024);
    assert_true(most < 40); /* more than 300 were written */
    assert_int_equal(cr_state_reader_open(db, &reader), CR_OK);
    assert_int_equal(cr_state_reader_begin(reader), CR_OK);
    for (uint32_t key = 0; key < ALL_KEYS; key++) {
        snprintf(text, sizeof text, "%0150u", versions[key]);
        assert_true(has_text(cr_state_reader_state(reader), key, text));
    }
    cr_state_reader_close(reader);
    cr_state_db_close(db);
}

/* ---- failures ---- */

static bool execute(struct cr_state_db *db, uint64_t index)
{
    char text[32];
    const struct cr_commit_row row = {.index = index, .txs_count = (uint32_t)index};
    const struct cr_ledger_head next = {.index = index};
    if (cr_state_db_begin(db, &failure) != CR_OK) return false;
    snprintf(text, sizeof text, "execution %u", (unsigned)index);
    for (uint64_t key = 0; key < 30; key += 1 + key % index)
        put_text(cr_state_db_writer(db), key, text);
    put_text(cr_state_db_writer(db), 1000, text);
    cr_state_db_put_commit(db, &row);
    return cr_state_db_end(db, &next, &failure) == CR_OK;
}

static void expect_execution(struct cr_state_db *db, uint64_t index)
{
    struct cr_state_reader *reader;
    struct cr_commit_row row;
    char text[32];
    snprintf(text, sizeof text, "execution %u", (unsigned)index);
    assert_int_equal(cr_state_reader_open(db, &reader), CR_OK);
    assert_int_equal(cr_state_reader_begin(reader), CR_OK);
    const struct cr_state *view = cr_state_reader_state(reader);
    assert_true(index == 0 ? !has_key(view, 1000) : has_text(view, 1000, text));
    for (uint64_t i = 1; i <= index; i++)
        assert_true(cr_state_reader_commit(reader, i, &row) && row.txs_count == i);
    assert_false(cr_state_reader_commit(reader, index + 1, &row));
    cr_state_reader_close(reader);
}

static bool sync_failed;

static int note_sync(void *context, int file)
{
    const int result = test_files->sync(context, file);
    sync_failed |= result != 0;
    return result;
}

static int note_sync_folder(void *context, int folder)
{
    const int result = test_files->sync_folder(context, folder);
    sync_failed |= result != 0;
    return result;
}

/* Goal: whichever disk call fails, only whole executions are left, and the next start works.
 * Method: some executions and saves, with one failure at each call in turn. */
static void every_call_may_fail(void **state)
{
    (void)state;
    enum { EXECUTIONS = 8 };
    uint32_t failures = 0;
    for (uint64_t fail_at = 1;; fail_at++) {
        struct cr_state_db *db = NULL;
        uint64_t index = 0;
        use_new_disk();
        struct cr_files noting = *test_files;
        noting.sync = note_sync;
        noting.sync_folder = note_sync_folder;
        sync_failed = false;
        const struct cr_state_options alone = {.io = &noting,
                                               .file_bytes = 16 * 1024,
                                               .rows_bytes = 1 << 20,
                                               .budget_bytes = test_budget,
                                               .saved_bytes = UINT64_MAX};
        fault->fail_at = fail_at;
        fault->error = fail_at % 2 == 0 ? ENOSPC : EIO;
        if (cr_state_db_open_with("state", &genesis, &alone, &db, &head, &rebuilt, &failure) ==
            CR_OK) {
            while (index < EXECUTIONS && execute(db, index + 1)) {
                index++;
                if (index % 3 == 0 && cr_state_save(db, &failure) != CR_OK) break;
            }
            cr_state_db_close(db);
        }
        const bool hit = fault->hit;
        failures += hit;
        fault_reset();
        assert_int_equal(
            cr_state_db_open_with("state", &genesis, &alone, &db, &head, &rebuilt, &failure),
            CR_OK);
        assert_true(!rebuilt || sync_failed); /* only a failed sync may have lost something */
        if (rebuilt) index = 0;
        assert_int_equal(head.index, index);
        expect_execution(db, index);
        assert_true(execute(db, index + 1));
        expect_execution(db, index + 1);
        cr_state_db_close(db);
        if (!hit) break;
    }
    printf("%u calls failed\n", failures);
    assert_true(failures > 30);
}

/* ---- killed processes ---- */

/* Executes for ever, and writes each index to `tell`. */
static _Noreturn void execute_until_killed(const char *path, int tell)
{
    struct cr_state_db *db;
    if (try_open(path, &db) != CR_OK) _exit(1);
    for (uint64_t index = head.index + 1;; index++) {
        char text[32];
        const struct cr_commit_row row = {.index = index};
        const struct cr_ledger_head next = {.index = index};
        if (cr_state_db_begin(db, &failure) != CR_OK) _exit(2);
        snprintf(text, sizeof text, "execution %u", (unsigned)index);
        for (uint64_t i = 0; i < 50; i++)
            put_text(cr_state_db_writer(db), i * index % 301, text);
        put_text(cr_state_db_writer(db), 1000, text);
        cr_state_db_put_commit(db, &row);
        if (cr_state_db_end(db, &next, &failure) != CR_OK) _exit(3);
        if (write(tell, &index, sizeof index) != sizeof index) _exit(4);
    }
}

/* Goal: kill -9 at any moment leaves a whole execution, at least the last one reported. */
static void killed_at_any_moment(void **state)
{
    (void)state;
    const struct test_path path = path_of("state");
    struct cr_prng prng = cr_prng_stream(4, 4, 4);
    for (uint32_t run = 0; run < 15; run++) {
        int ends[2];
        assert_int_equal(pipe(ends), 0);
        const pid_t child = fork();
        assert_true(child >= 0);
        if (child == 0) execute_until_killed(path.text, ends[1]);
        close(ends[1]);
        uint64_t told = 0;
        for (uint64_t i = 1 + cr_prng_below(&prng, 20); i > 0; i--)
            assert_true(read(ends[0], &told, sizeof told) == sizeof told);
        usleep((useconds_t)cr_prng_below(&prng, 2000));
        kill(child, SIGKILL);
        waitpid(child, NULL, 0);
        uint64_t more;
        while (read(ends[0], &more, sizeof more) == sizeof more)
            told = more;
        close(ends[0]);

        struct cr_state_db *db = open_db(path.text);
        assert_true(!rebuilt && head.index >= told);
        char text[32];
        snprintf(text, sizeof text, "execution %u", (unsigned)head.index);
        begin(db);
        assert_true(has_text(cr_state_db_writer(db), 1000, text));
        struct listing all = {.count = 0};
        for (uint32_t bucket = 0; bucket < CR_BUCKETS; bucket++) {
            all.count = 0;
            cr_state_db_writer(db)->scan(db, bucket, list, &all);
        }
        end(db, head.index);
        cr_state_db_close(db);
    }
}

/* ---- threads ---- */

struct reading {
    struct cr_state_db *db;
    _Atomic bool stop;
    _Atomic uint64_t snapshots;
};

/* Every snapshot is of one execution: head, entry and row agree. */
static void *read_always(void *context)
{
    struct reading *reading = context;
    struct cr_state_reader *reader;
    if (cr_state_reader_open(reading->db, &reader) != CR_OK) abort();
    while (!atomic_load(&reading->stop)) {
        struct cr_ledger_head seen;
        struct cr_commit_row row;
        char text[32];
        if (cr_state_reader_begin(reader) != CR_OK) abort();
        if (cr_state_reader_head(reader, &seen)) {
            snprintf(text, sizeof text, "execution %u", (unsigned)seen.index);
            if (!has_text(cr_state_reader_state(reader), 1, text)) abort();
            if (!cr_state_reader_commit(reader, seen.index, &row)) abort();
            if (row.txs_count != seen.index) abort();
            if (cr_state_reader_commit(reader, seen.index + 1, &row)) abort();
        }
        if (cr_state_reader_end(reader) != CR_OK) abort();
        atomic_fetch_add(&reading->snapshots, 1);
    }
    cr_state_reader_close(reader);
    return NULL;
}

/* Goal: readers and the writer do not disturb each other. Meant for the thread sanitizer too. */
static void readers_beside_the_writer(void **state)
{
    (void)state;
    const struct test_path path = path_of("state");
    struct reading reading = {.db = open_db(path.text)};
    pthread_t threads[2];
    for (uint32_t i = 0; i < 2; i++)
        assert_int_equal(pthread_create(&threads[i], NULL, read_always, &reading), 0);
    for (uint64_t index = 1; index < 200 || atomic_load(&reading.snapshots) < 2000; index++) {
        char text[32];
        snprintf(text, sizeof text, "execution %u", (unsigned)index);
        commit_text(reading.db, index, text);
    }
    atomic_store(&reading.stop, true);
    for (uint32_t i = 0; i < 2; i++)
        pthread_join(threads[i], NULL);
    cr_state_db_close(reading.db);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORE_TEST(readers_see_whole_executions),
        STORE_TEST(rows),
        STORE_TEST(transaction_rows),
        STORE_TEST(same_as_in_memory),
        STORE_TEST(ledger_over_both),
        STORE_TEST(old_versions_make_room),
        DISK_TEST(every_call_may_fail),
        STORE_TEST(killed_at_any_moment),
        STORE_TEST(readers_beside_the_writer),
    };
    const struct CMUnitTest paged[] = {
        STORE_TEST(same_as_in_memory),         STORE_TEST(ledger_over_both),
        DISK_TEST(every_call_may_fail),        STORE_TEST(killed_at_any_moment),
        STORE_TEST(readers_beside_the_writer),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed + run_with_budgets(paged, CR_COUNT_OF(paged), 2000);
}
