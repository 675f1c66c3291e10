/* SPDX-License-Identifier: Apache-2.0 */
/* Compares the index with a table of who owned each record after each commit, while records are
 * written, deleted and given, also several times in one commit. */
#include "store/testing/disk.h"

#include "store/index/index_internal.h"

enum { KEYS = 6, OWNERS = 3, COMMITS = 300, TXS = 24 };

struct record {
    bool exists, is_given;
    uint32_t owner;
    uint64_t version;
    uint64_t value_commit; /* with the position: the PUT of its value */
    uint32_t value_position;
};

static struct record records[COMMITS + 1][KEYS];

static struct cr_hash owner_of(uint32_t number)
{
    return (struct cr_hash){{(uint8_t)(1 + number)}};
}

static void put_tx(struct cr_index *index, uint64_t commit, uint32_t position, uint32_t sender,
                   const struct cr_op *op)
{
    static const uint8_t results[1];
    uint8_t bytes[256];
    struct cr_tx_builder builder;
    struct cr_tx tx = {.account = owner_of(sender)};
    cr_tx_begin(&builder, bytes, sizeof bytes, &tx);
    cr_tx_add(&builder, op);
    assert_int_equal(cr_tx_end(&builder, &tx.id), CR_OK);
    assert_int_equal(cr_tx_decode_unsigned(bytes, builder.bytes_count, &tx), CR_OK);
    const struct cr_ledger_tx_result result = {
        .tx = &tx, .commit_index = commit, .position = position, .ops_count = 1, .ops = results};
    const struct cr_tx_place place = {.vertex = {.sequence = commit + 7}, .number = position};
    assert_true(cr_index_put_tx(index, &result, &place));
}

static void write_run(struct cr_index *index)
{
    struct cr_store_failure failure;
    assert_int_equal(cr_rows_flush(index->rows, &failure), CR_OK);
}

/* The sender of a GIVE may be anybody, as the owner of a prefix is. */
static void put_commit(struct cr_index *index, uint64_t commit)
{
    struct cr_prng prng = cr_prng_stream(7, 1, commit);
    memcpy(records[commit], records[commit - 1], sizeof records[0]);
    for (uint32_t position = 0; position < commit % TXS; position++) {
        const uint8_t key = (uint8_t)cr_prng_below(&prng, KEYS);
        const uint32_t kind = (uint32_t)cr_prng_below(&prng, 5);
        const uint32_t other = (uint32_t)cr_prng_below(&prng, OWNERS);
        struct record *record = &records[commit][key];
        struct cr_op op = {.type = CR_OP_PUT, .key = &key, .key_bytes = 1};
        uint32_t sender = record->exists ? record->owner : other;
        if (record->exists && kind < 3) {
            op.type = CR_OP_GIVE;
            op.to = owner_of(other);
            sender = kind;
            *record = (struct record){
                true, true, other, commit, record->value_commit, record->value_position};
        } else if (record->exists && kind == 3) {
            op.type = CR_OP_DELETE;
            *record = (struct record){0};
        } else {
            *record = (struct record){true, false, sender, commit, commit, position};
        }
        put_tx(index, commit, position, sender, &op);
        if (cr_prng_below(&prng, 32) == 0) write_run(index);
    }
    assert_true(cr_index_put_commit(index, commit));
}

static void expect_version(const struct cr_version *version, const struct record *record)
{
    const struct cr_hash given_to =
        record->is_given ? owner_of(record->owner) : (struct cr_hash){0};
    assert_int_equal(version->commit, record->version);
    assert_int_equal(version->value_commit, record->value_commit);
    assert_int_equal(version->place.vertex.sequence, record->value_commit + 7);
    assert_int_equal(version->place.number, record->value_position);
    assert_true(cr_hash_equal(&version->given_to, &given_to));
}

/* Owner OWNERS stands for all of them. */
static void compare_list(struct cr_index *index, uint32_t owner, uint64_t commit)
{
    const struct cr_hash account = owner_of(owner);
    struct cr_index_key key = {.count = 0};
    struct cr_index_search *search;
    struct cr_version version;
    bool is_listed[KEYS] = {0};
    assert_int_equal(cr_index_begin(index, commit, &search), CR_OK);
    while (cr_index_next_record(search, owner < OWNERS ? &account : NULL, &key, commit, &version) ==
           CR_OK) {
        is_listed[key.bytes[0]] = version.commit > 0 && !version.deleted;
        if (is_listed[key.bytes[0]]) expect_version(&version, &records[commit][key.bytes[0]]);
        cr_index_key_succeed(&key);
    }
    cr_index_end(search);
    for (uint32_t i = 0; i < KEYS; i++) {
        const struct record *record = &records[commit][i];
        assert_int_equal(is_listed[i],
                         record->exists && (owner == OWNERS || owner == record->owner));
    }
}

static void compare_version(struct cr_index *index, uint8_t key, uint64_t commit)
{
    struct cr_index_search *search;
    struct cr_version version;
    if (!records[commit][key].exists) return;
    assert_int_equal(cr_index_begin(index, commit, &search), CR_OK);
    assert_int_equal(cr_index_version(search, &key, 1, commit, &version), CR_OK);
    expect_version(&version, &records[commit][key]);
    cr_index_end(search);
}

static struct cr_index *open_index(const struct cr_files *io, uint64_t executed)
{
    static const struct cr_hash genesis = {{1, 2, 3}};
    const struct cr_index_options options = {.io = io, .memory_bytes = 1024 * 1024};
    struct cr_store_failure failure;
    struct cr_index *index = NULL;
    assert_int_equal(cr_index_open("index", &genesis, &options, executed, &index, &failure), CR_OK);
    return index;
}

/* The last third is added twice, as after a crash that the state did not survive. */
static void lists_and_versions_follow_given_records(void **state)
{
    (void)state;
    struct cr_index *index = open_index(test_files, 0);
    for (uint64_t commit = 1; commit <= COMMITS; commit++)
        put_commit(index, commit);
    cr_index_close(index);
    index = open_index(test_files, (uint64_t)COMMITS / 3 * 2);
    for (uint64_t commit = COMMITS / 3 * 2 + 1; commit <= COMMITS; commit++)
        put_commit(index, commit);
    for (uint64_t commit = 1; commit <= COMMITS; commit++) {
        for (uint32_t owner = 0; owner <= OWNERS; owner++)
            compare_list(index, owner, commit);
        compare_version(index, (uint8_t)(commit % KEYS), commit);
    }
    cr_index_close(index);
}

static _Thread_local uint32_t reads;

static ssize_t count_read(void *disk, int file, void *bytes, size_t count, uint64_t offset)
{
    reads++;
    return test_files->read(disk, file, bytes, count, offset);
}

/* Commit 1 writes records, and each later one gives all of them. Each commit has its own run. */
static void many_gives_cause_few_reads(void **state)
{
    enum { RECORDS = 250, LAST = 5 };
    struct cr_files files = *test_files;
    struct cr_index_search *search;
    struct cr_version version;
    (void)state;
    files.read = count_read;
    struct cr_index *index = open_index(&files, 0);
    for (uint64_t commit = 1; commit <= LAST; commit++) {
        const enum cr_op_type type = commit == 1 ? CR_OP_PUT : CR_OP_GIVE;
        for (uint32_t i = 0; i < RECORDS; i++) {
            const uint8_t key = (uint8_t)i;
            const struct cr_op op = {.type = type, .key = &key, .key_bytes = 1, .to = owner_of(1)};
            put_tx(index, commit, i, 0, &op);
        }
        assert_true(cr_index_put_commit(index, commit));
        write_run(index);
    }
    const uint32_t builder_reads = reads;
    assert_int_equal(cr_index_begin(index, LAST, &search), CR_OK);
    for (uint32_t i = 0; i < RECORDS; i++) {
        const uint8_t key = (uint8_t)i;
        assert_int_equal(cr_index_version(search, &key, 1, LAST, &version), CR_OK);
        expect_version(&version, &(struct record){true, true, 1, LAST, 1, i});
    }
    cr_index_end(search);
    cr_index_close(index);
    assert_in_range(builder_reads, 1, RECORDS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {DISK_TEST(lists_and_versions_follow_given_records),
                                       DISK_TEST(many_gives_cause_few_reads)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
