/* SPDX-License-Identifier: Apache-2.0 */
/* Two gateways take turns at one journal. Its window is small, so that it has many sweeps. */
#include "base/testing/unit.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/prng.h"
#include "gateway/completion.h"

#define PACKS_TEST(name) cmocka_unit_test_setup_teardown(name, make_journal, remove_journal)

enum { WINDOW_LOG2 = 11, KEYS_MAX = 30000 };

static char path[40];
static struct cr_journal *journal;
static struct cr_packs gateways[2];
static struct cr_prng prng;
static uint32_t keys, first_of[KEYS_MAX]; /* the first key of the same pack */

static struct cr_hash name_of(uint32_t key)
{
    return cr_hash_of(&key, sizeof key);
}

static void close_journal(void)
{
    cr_packs_free(&gateways[0]);
    cr_packs_free(&gateways[1]);
    cr_journal_close(journal);
}

static void open_journal(void)
{
    assert_null(cr_journal_open(path, &journal));
    gateways[0].journal = gateways[1].journal = journal;
}

static int make_journal(void **state)
{
    (void)state;
    keys = 0;
    prng = cr_prng_stream(1, 0, 0);
    (void)snprintf(path, sizeof path, "/tmp/creto-packs-XXXXXX");
    assert_int_equal(close(mkstemp(path)), 0);
    open_journal();
    assert_null(cr_journal_begin_group(journal));
    assert_null(cr_journal_end_group(journal, cr_packs_begin(&gateways[0], WINDOW_LOG2)));
    return 0;
}

static int remove_journal(void **state)
{
    (void)state;
    char lock[48];
    close_journal();
    (void)snprintf(lock, sizeof lock, "%s-lock", path);
    return unlink(path) | unlink(lock);
}

static struct cr_packs *any_gateway(void)
{
    return &gateways[cr_prng_below(&prng, 2)];
}

/* With a `fault`, the group is discarded. */
static void add_pack(uint32_t count, const char *fault)
{
    struct cr_pack pack = {.id = name_of(~keys), .valid_until = keys, .count = count};
    for (uint32_t i = 0; i < count; i++) {
        const struct cr_hash name = name_of(keys + i);
        memcpy(pack.rows[i].name, name.bytes, sizeof pack.rows[i].name);
        pack.rows[i].request = name;
        first_of[keys + i] = keys;
    }
    assert_null(cr_journal_begin_group(journal));
    assert_null(cr_packs_add(any_gateway(), &pack));
    assert_ptr_equal(cr_journal_end_group(journal, fault), fault);
    if (!fault) keys += count;
}

/* Returns the fault. Without one, the answer must be true. */
static const char *look_up(uint32_t key)
{
    const struct cr_hash name = name_of(key);
    json_t *entry, *expected = NULL;
    const char *fault = cr_entries_find(any_gateway(), &name, &entry);
    if (key < keys) {
        expected = cr_entries_of_write(&(struct cr_packed_write){.id = name_of(~first_of[key]),
                                                                 .request = name,
                                                                 .valid_until = first_of[key],
                                                                 .operation = key - first_of[key]});
    }
    assert_true(fault || entry == expected || json_equal(entry, expected));
    json_decref(entry);
    json_decref(expected);
    return fault;
}

static uint32_t count_refused(uint32_t step)
{
    uint32_t refused = 0;
    for (uint32_t key = 0; key < keys; key += step)
        refused += look_up(key) != NULL;
    return refused;
}

static void every_key_is_found_at_every_step(void **state)
{
    (void)state;
    while (keys + CR_SHARED_WRITES_MAX < KEYS_MAX) {
        const bool is_discarded = keys > 0 && cr_prng_below(&prng, 8) == 0;
        add_pack(1 + (uint32_t)cr_prng_below(&prng, CR_SHARED_WRITES_MAX),
                 is_discarded ? "killed" : NULL);
        if (cr_prng_below(&prng, 16) == 0) cr_packs_free(any_gateway());
        for (uint32_t i = 0; i < 30; i++)
            assert_null(look_up((uint32_t)cr_prng_below(&prng, keys + 100)));
    }
    assert_int_equal(count_refused(7), 0);
    assert_true(gateways[0].head.generation >= 10);
    assert_true(gateways[0].weight < 2 << WINDOW_LOG2);
}

static void a_row_takes_the_place_of_a_packed_write(void **state)
{
    (void)state;
    const struct cr_hash name = name_of(1);
    json_t *packed, *found, *next = json_pack("{s:s}", "id", "next");
    add_pack(3, NULL);
    assert_null(cr_entries_find(&gateways[0], &name, &packed));
    assert_null(cr_journal_begin_group(journal));
    assert_ptr_equal(cr_entries_replace(&gateways[1], &name, NULL, next), cr_journal_race);
    assert_null(cr_entries_replace(&gateways[1], &name, packed, next));
    assert_null(cr_journal_end_group(journal, NULL));
    assert_null(cr_entries_find(&gateways[0], &name, &found));
    assert_true(json_equal(found, next));
    json_decref(packed);
    json_decref(found);
    json_decref(next);
}

/* Flips a bit `offset` bytes behind each copy of these bytes: LMDB keeps old pages. */
static void flip(const void *bytes, size_t count, size_t offset, uint8_t bit)
{
    struct stat status;
    close_journal();
    const int fd = open(path, O_RDWR | O_CLOEXEC);
    assert_int_equal(fstat(fd, &status), 0);
    const size_t size = (size_t)status.st_size;
    uint8_t *file = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0), *at = file;
    assert_non_null(memmem(file, size, bytes, count));
    for (; (at = memmem(at, size - (size_t)(at - file), bytes, count)) != NULL; at++)
        if (at + offset < file + size) at[offset] ^= bit;
    assert_int_equal(munmap(file, size) | close(fd), 0);
    open_journal();
}

static void fill(uint32_t count)
{
    while (keys < count)
        add_pack(100, NULL);
}

static void a_damaged_pack_refuses_only_its_keys_once_it_is_indexed(void **state)
{
    (void)state;
    const struct cr_hash old = name_of(0), recent = name_of(4999);
    fill(5000);
    flip(&old, sizeof old, 0, 1);
    assert_in_range(count_refused(1), 100, 102); /* two prints may be equal */
    flip(&recent, sizeof recent, 0, 1);
    assert_int_equal(count_refused(1), keys);
    assert_ptr_equal(look_up(keys), cr_journal_damage);
}

static void a_lost_bucket_refuses_its_keys_for_good(void **state)
{
    (void)state;
    fill(5000);
    assert_null(look_up(0));
    assert_null(cr_journal_begin_group(journal));
    assert_null(cr_packs_exist(&gateways[0], &(bool){false}));
    const struct cr_packs_head head = gateways[0].head;
    struct cr_hash last_bucket = {.bytes[27] = (uint8_t)head.generation,
                                  .bytes[31] = (uint8_t)((1 << head.buckets_log2) - 1)};
    memset(last_bucket.bytes, 0xff, 24);
    assert_null(cr_journal_end_group(journal, cr_journal_erase(journal, &last_bucket)));
    fill(12000);
    assert_in_range(count_refused(1), 1, keys / 10);
}

static void a_damaged_key_hides_no_row(void **state)
{
    (void)state;
    enum { ROWS = 40 };
    json_t *row = json_pack("{s:s}", "id", "own"), *found;
    assert_null(cr_journal_begin_group(journal));
    for (uint32_t key = 0; key < ROWS; key++) {
        const struct cr_hash name = name_of(key);
        assert_null(cr_entries_replace(&gateways[0], &name, NULL, row));
    }
    assert_null(cr_journal_end_group(journal, NULL));
    for (uint32_t damaged = 0; damaged < ROWS; damaged++) {
        struct cr_hash name = name_of(damaged);
        const size_t byte = damaged % 2 ? 0 : 20;
        flip(&name, sizeof name, byte, 0x80);
        for (uint32_t key = 0; key < ROWS; key++) {
            const struct cr_hash other = name_of(key);
            assert_true(cr_entries_find(&gateways[0], &other, &found) != NULL || found);
            json_decref(found);
        }
        name.bytes[byte] ^= 0x80;
        flip(&name, sizeof name, byte, 0x80);
    }
    json_decref(row);
}

static void a_lost_head_is_damage(void **state)
{
    (void)state;
    fill(100);
    assert_null(cr_journal_begin_group(journal));
    const char *fault = cr_journal_erase(journal, &(struct cr_hash){.bytes[7] = 1});
    assert_null(cr_journal_end_group(journal, fault));
    assert_ptr_equal(look_up(0), cr_journal_damage);
    assert_null(cr_journal_begin_group(journal));
    fault = cr_packs_begin(&gateways[0], WINDOW_LOG2);
    assert_ptr_equal(cr_journal_end_group(journal, fault), cr_journal_damage);
}

static void a_damaged_key_hides_no_finding(void **state)
{
    (void)state;
    const struct cr_hash name = name_of(1);
    struct cr_hash key = name;
    json_t *finding;
    memset(key.bytes + CR_TX_CLIENT_ID_BYTES, 0xff, CR_HASH_BYTES - CR_TX_CLIENT_ID_BYTES);
    assert_null(cr_journal_put(journal, &key, (const uint8_t *)"{}", 2));
    flip(&key, sizeof key, 9, 1);
    const struct cr_completion completion = {.journal = journal};
    assert_ptr_equal(cr_completion_find(&completion, &name, &finding), cr_journal_damage);
}

/* Such values have a true check, so only a faulty program could have written them. */
static void nonsense_in_a_head_or_a_pack_is_survived(void **state)
{
    (void)state;
    static const struct cr_hash victims[] = {{.bytes[7] = 1}, {.bytes[23] = 4, .bytes[31] = 30}};
    fill(3000);
    for (uint32_t trial = 0; trial < 100; trial++) {
        const struct cr_hash *key = &victims[trial % 2], name = name_of(trial);
        uint8_t sound[8192], bytes[8192];
        size_t count = sizeof sound;
        json_t *entry;
        assert_null(cr_journal_get(journal, key, sound, &count));
        memcpy(bytes, sound, count);
        bytes[cr_prng_below(&prng, count)] = (uint8_t)cr_prng_next(&prng);
        const bool is_cut = trial % 10 < 2;
        assert_null(cr_journal_put(journal, key, bytes, is_cut ? trial % count : count));
        cr_packs_free(&gateways[0]);
        const char *fault = cr_entries_find(&gateways[0], &name, &entry);
        assert_true(fault == cr_journal_damage || (!fault && !is_cut));
        json_decref(entry);
        assert_null(cr_journal_put(journal, key, sound, count));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PACKS_TEST(every_key_is_found_at_every_step),
        PACKS_TEST(a_row_takes_the_place_of_a_packed_write),
        PACKS_TEST(a_damaged_pack_refuses_only_its_keys_once_it_is_indexed),
        PACKS_TEST(a_lost_bucket_refuses_its_keys_for_good),
        PACKS_TEST(a_damaged_key_hides_no_row),
        PACKS_TEST(a_lost_head_is_damage),
        PACKS_TEST(a_damaged_key_hides_no_finding),
        PACKS_TEST(nonsense_in_a_head_or_a_pack_is_survived),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
