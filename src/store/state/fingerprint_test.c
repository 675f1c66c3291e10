/* SPDX-License-Identifier: Apache-2.0 */
/* Fingerprints, and the reads that they spare the state and the ledger. */
#include "store/testing/disk.h"

#include "ledger/testing/accounts.h"
#include "store/state/state_internal.h"

enum { WHOLE = sizeof(struct cr_state_beginning), ENTRY_BYTES = 100 };

static const struct cr_hash genesis = {{1, 2, 3}};
static struct cr_store_failure failure;
static struct cr_ledger_head head;
static uint64_t reads, read_bytes;

static void flip(uint8_t *bytes, size_t bit)
{
    bytes[bit / 8] ^= (uint8_t)(1u << bit % 8);
}

static uint64_t fingerprint_of(uint8_t secret, const struct cr_hash *key, const uint8_t *entry,
                               uint32_t count)
{
    struct cr_fingerprints fingerprints = {.secret = {{secret}}};
    uint64_t out;
    cr_fingerprints_add(&fingerprints, key, (struct cr_state_value){entry, count}, &out);
    cr_fingerprints_flush(&fingerprints);
    return out;
}

/* Goal: the secret counts, each bit of the key that the index does not have, each of the beginning,
 * and the length of a short entry; the rest of an entry does not. */
static void what_counts(void **state)
{
    (void)state;
    struct cr_hash key = {{0}};
    uint8_t entry[ENTRY_BYTES] = {0};
    uint64_t seen[2 + 8 * (CR_HASH_BYTES + WHOLE) + WHOLE];
    size_t count = 0;
    seen[count++] = fingerprint_of(1, &key, entry, sizeof entry);
    seen[count++] = fingerprint_of(2, &key, entry, sizeof entry);
    for (size_t bit = 64; bit < 8 * sizeof key.bytes; flip(key.bytes, bit++)) {
        flip(key.bytes, bit);
        seen[count++] = fingerprint_of(1, &key, entry, sizeof entry);
    }
    for (size_t bit = 0; bit < (size_t)8 * WHOLE; flip(entry, bit++)) {
        flip(entry, bit);
        seen[count++] = fingerprint_of(1, &key, entry, sizeof entry);
    }
    for (uint32_t bytes = 0; bytes < WHOLE; bytes++)
        seen[count++] = fingerprint_of(1, &key, entry, bytes);
    for (size_t i = 0; i < count; i++)
        for (size_t before = 0; before < i; before++)
            assert_int_not_equal(seen[i], seen[before]);
    memset(entry + WHOLE, 0xff, sizeof entry - WHOLE);
    assert_int_equal(fingerprint_of(1, &key, entry, sizeof entry), seen[0]);
    assert_int_equal(fingerprint_of(1, &key, entry, WHOLE), seen[0]);
}

/* Goal: no two nodes have the same secret. */
static void secrets_are_random(void **state)
{
    (void)state;
    struct cr_hash secrets[2];
    for (uint32_t i = 0; i < 2; i++) {
        struct cr_state_db *db;
        bool rebuilt;
        const struct test_path path = path_of(i == 0 ? "one" : "two");
        assert_int_equal(cr_state_db_open(path.text, &genesis, &db, &head, &rebuilt, &failure),
                         CR_OK);
        secrets[i] = db->fingerprints.secret;
        cr_state_db_close(db);
    }
    assert_false(cr_hash_equal(&secrets[0], &secrets[1]));
}

/* ---- the state ---- */

static ssize_t count_read(void *context, int fd, void *bytes, size_t count, uint64_t offset)
{
    reads++;
    read_bytes += count;
    return test_files->read(context, fd, bytes, count, offset);
}

/* Like a node, it brings another secret to each start. */
static struct cr_state_db *open_db(void)
{
    static struct cr_files files;
    static uint8_t starts;
    const struct cr_state_options options = {.io = &files,
                                             .file_bytes = 16 * 1024,
                                             .rows_bytes = 1 << 20,
                                             .saved_bytes = UINT64_MAX,
                                             .no_threads = true,
                                             .secret = {{++starts}}};
    struct cr_state_db *db;
    bool rebuilt;
    files = *test_files;
    files.read = files.try_read = count_read;
    assert_int_equal(
        cr_state_db_open_with("state", &genesis, &options, &db, &head, &rebuilt, &failure), CR_OK);
    assert_false(rebuilt);
    return db;
}

static struct cr_state_db *kill_and_open(struct cr_state_db *db)
{
    struct cr_memory_disk *left = cr_memory_disk_copy(test_disk);
    cr_state_db_close(db);
    end_copy(left);
    return open_db();
}

enum { KEYS = 400, ALIKE = 12, OWNERS = 3 };

struct model {
    struct cr_hash keys[KEYS]; /* the first ALIKE share 64 bits in threes */
    uint8_t owners[KEYS];      /* all bytes of the entry; 0: absent */
};

static bool is_known(struct cr_state_db *db, const struct cr_hash *key, uint8_t owner)
{
    struct cr_state_beginning beginning;
    bool known = false;
    memset(&beginning, owner, sizeof beginning);
    db->keeper.read_ahead(db, key, 1, &beginning, &known);
    return known;
}

static void random_step(struct cr_state_db *db, struct model *model, struct cr_prng *prng)
{
    const uint64_t i = cr_prng_below(prng, cr_prng_below(prng, 10) == 0 ? KEYS : 2 * ALIKE);
    const uint8_t owner = (uint8_t)(1 + cr_prng_below(prng, OWNERS));
    const struct cr_hash *key = &model->keys[i];
    struct cr_state_value value;
    uint8_t entry[ENTRY_BYTES];
    if (is_known(db, key, owner)) assert_int_equal(model->owners[i], owner);
    switch (cr_prng_below(prng, 6)) {
    case 0:
        assert_int_equal(db->keeper.get(db, key, &value) ? value.bytes[0] : 0, model->owners[i]);
        break;
    case 1: db->keeper.erase(db, key), model->owners[i] = 0; break;
    case 2: (void)db->keeper.top(db); break;
    case 3: break;
    default:
        memset(entry, model->owners[i] = owner, sizeof entry);
        db->keeper.put(db, key, entry, sizeof entry);
    }
}

static void expect_owners_without_reads(struct cr_state_db *db, const struct model *model)
{
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    read_bytes = db->pages.read_bytes;
    for (uint32_t i = ALIKE; i < KEYS; i++)
        assert_int_equal(is_known(db, &model->keys[i], model->owners[i]), model->owners[i] != 0);
    assert_int_equal(read_bytes, db->pages.read_bytes); /* only pages were read */
    cr_state_db_cancel(db);
}

/* Set up: random puts, erasures and gets, each after a question about its owner; executions are
 * cancelled, compacted and saved, and the process is killed. Must hold: no answer is wrong, and the
 * owner of each entry with a prefix of its own is known without a read. */
static void owners_are_known(void **state)
{
    (void)state;
    struct cr_prng prng = cr_prng_stream(16, 1, 1);
    struct model model = {.owners = {0}};
    for (uint64_t i = 0; i < KEYS; i++) {
        const uint64_t number = i < ALIKE ? i / 3 : i;
        model.keys[i] = cr_hash_of(&number, sizeof number);
        model.keys[i].bytes[20] = (uint8_t)i;
    }
    struct cr_state_db *db = open_db();
    for (uint32_t turn = 1; turn <= 600; turn++) {
        struct model next = model;
        assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
        for (uint32_t step = 0; step < 60; step++)
            random_step(db, &next, &prng);
        if (turn % 11 == 0) {
            cr_state_db_cancel(db);
        } else {
            head.index++;
            assert_int_equal(cr_state_db_end(db, &head, &failure), CR_OK);
            model = next;
        }
        if (turn % 40 == 0) assert_int_equal(cr_state_save(db, &failure), CR_OK);
        if (turn % 25 == 0) db = kill_and_open(db);
        expect_owners_without_reads(db, &model);
    }
    assert_true(cr_batch_files_first(db->files) > 1); /* compaction has moved entries */
    cr_state_db_close(db);
}

/* Returns whether the owner was known. */
static bool put_again(const struct cr_hash *key)
{
    const uint8_t entry[ENTRY_BYTES] = {0};
    struct cr_state_value value;
    struct cr_state_db *db = open_db();
    assert_false(cr_hash_is_zero(&db->fingerprints.secret));
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    const bool known = is_known(db, key, 0);
    assert_int_equal(db->keeper.get(db, key, &value), head.index > 0);
    db->keeper.put(db, key, entry, sizeof entry);
    head.index++;
    assert_int_equal(cr_state_db_end(db, &head, &failure), CR_OK);
    cr_state_db_close(db);
    return known;
}

/* Goal: a secret that is missing, as in a backup, or zeros costs one read of each entry. */
static void a_lost_secret_is_replaced(void **state)
{
    (void)state;
    const struct cr_hash key = {{7}}, zeros = {{0}};
    assert_false(put_again(&key));
    assert_true(put_again(&key));
    assert_true(cr_files_remove(test_files, CR_NO_FOLDER, "state/secret"));
    assert_false(put_again(&key));
    assert_true(put_again(&key));
    file_write("state/secret", 0, zeros.bytes, sizeof zeros.bytes);
    assert_false(put_again(&key));
    assert_true(put_again(&key));
}

/* ---- the ledger ---- */

enum { OWNER = 1, HEIR = 2 };

static enum cr_result run(struct world *world, struct cr_state_db *db)
{
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    reads = 0;
    const enum cr_result result = tx_run(world);
    assert_int_equal(cr_state_db_end(db, world_head(world), &failure), CR_OK);
    return result;
}

/* OWNER has the records "a" and "b". */
static struct world *open_world(struct cr_state_db *db)
{
    struct world *world = accounts_world_new();
    world->host.state = *cr_state_db_writer(db);
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    cr_ledger_start_genesis(world->ledger);
    assert_int_equal(cr_state_db_end(db, world_head(world), &failure), CR_OK);
    for (uint32_t i = 0; i < 2; i++) {
        tx_begin(world, OWNER, 0);
        tx_put(world, i == 0 ? "a" : "b", "old");
        assert_int_equal(run(world, db), CR_RESULT_OK);
    }
    return world;
}

/* Goal: an owner replaces and deletes records with no more reads than it takes to create one, and
 * nobody else does. */
static void owners_write_without_reading(void **state)
{
    (void)state;
    struct cr_state_db *db = open_db();
    struct world *world = open_world(db);
    const uint64_t for_creation = reads;
    tx_begin(world, OWNER, 0);
    tx_put(world, "a", "new");
    tx_delete(world, "b");
    assert_int_equal(run(world, db), CR_RESULT_OK);
    assert_int_equal(reads, for_creation);
    const uint64_t written = world_head(world)->index;

    tx_begin(world, HEIR, 0);
    tx_put(world, "a", "stolen");
    assert_int_equal(run(world, db), CR_RESULT_NOT_OWNER);
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    world_expect(world, "a", "new", OWNER, written);
    world_expect(world, "b", NULL, OWNER, 0);
    cr_state_db_close(db);
    world_close(world);
}

/* Goal: an owner who gives a record away cannot put it, not even in the same transaction. */
static void a_given_record_is_not_own(void **state)
{
    (void)state;
    struct cr_state_db *db = open_db();
    struct world *world = open_world(db);
    const struct cr_op give = {
        .type = CR_OP_GIVE, .key = (const uint8_t *)"a", .key_bytes = 1, .to = test_account(HEIR)};
    tx_begin(world, OWNER, CR_TX_INDEPENDENT);
    cr_tx_add(&world->builder, &give);
    tx_put(world, "a", "mine");
    assert_int_equal(run(world, db), CR_RESULT_OK);
    EXPECT_OPS(world, 0, CR_RESULT_OK, CR_RESULT_NOT_OWNER);
    tx_begin(world, OWNER, 0);
    tx_put(world, "a", "mine");
    assert_int_equal(run(world, db), CR_RESULT_NOT_OWNER);
    cr_state_db_close(db);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(what_counts),
                                       STORE_TEST(secrets_are_random),
                                       DISK_TEST(owners_are_known),
                                       DISK_TEST(a_lost_secret_is_replaced),
                                       DISK_TEST(owners_write_without_reading),
                                       DISK_TEST(a_given_record_is_not_own)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
