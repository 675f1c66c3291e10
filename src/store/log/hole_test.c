/* SPDX-License-Identifier: Apache-2.0 */
#include "store/backup/backup_internal.h"
#include "store/log/correct.h"
#include "store/log/hole_walk.h"
#include "store/log/length.h"
#include "store/log/salt.h"
#include "store/testing/log_sample.h"
#include "wire/tx.h"

/* Writes the true records into all holes, and returns how many that were. */
static uint64_t fill_holes(struct cr_log *log)
{
    uint8_t bytes[SEGMENT];
    struct cr_log_patch patch = {.bytes = bytes};
    struct cr_log_hole hole;
    uint64_t filled = 0;
    size_t count;
    for (struct cr_log_position at = {.sequence = 1}; at.sequence <= cr_log_durable(log);) {
        if (cr_log_next(log, &at, &patch.kind, bytes, sizeof bytes, &count) == CR_OK) continue;
        assert_int_equal(cr_log_find_hole(log, &at, &hole, &failure), CR_OK);
        assert_true(hole.first.sequence == at.sequence);
        for (; at.sequence < hole.next.sequence; filled++) {
            patch.position = at;
            patch.count = (uint32_t)body_of(at.sequence, cr_log_patch_body(&patch), &patch.kind);
            cr_log_patch_seal(log, &patch);
            assert_int_equal(cr_log_fill(log, &hole, &patch, &failure), CR_OK);
            assert_int_equal(cr_log_next(log, &at, &patch.kind, bytes, sizeof bytes, &count),
                             CR_OK);
        }
    }
    return filled;
}

/* Goal: a flipped byte is noticed, and costs one record at most. Method: flip each byte, repair the
 * log, and compare the files. */
static void every_flipped_byte_is_found(void **state)
{
    (void)state;
    static struct cr_log_position positions[200];
    static const char path[] = "log";
    struct cr_log *log;
    struct cr_log_position end;
    const uint64_t all = make_short_log(path, positions, &end);
    for (uint32_t segment = 0; segment <= end.segment; segment++) {
        char name[CR_SEGMENT_NAME_BYTES];
        cr_segment_name(segment, name);
        const struct test_path victim = path_in(path, name);
        uint32_t used = end.offset;
        for (uint32_t i = 0; i < all && segment < end.segment; i++) {
            enum cr_log_kind kind;
            uint8_t body[BODY_MAX];
            if (positions[i].segment != segment) continue;
            used = positions[i].offset + CR_RECORD_HEADER_BYTES +
                   (uint32_t)body_of(i + 1, body, &kind);
        }
        static struct test_file before, after;
        file_load(victim.text, &before);
        for (uint32_t offset = 0; offset < used; offset++) {
            uint8_t buffer[SEGMENT];
            cr_memory_disk_flip(test_disk, victim.text, 8 * offset + offset % 8);
            const uint64_t durable = offset % 3 == 0 ? 0 : all; /* one bit is never a torn tail */
            assert_int_equal(open_log(path, durable, &log), CR_OK);
            assert_false(cr_log_segment_is_intact(log, segment, buffer));
            assert_int_equal(fill_holes(log), offset >= CR_SEGMENT_HEADER_BYTES);
            assert_int_equal(cr_log_restore_header(log, segment, &failure), CR_OK);
            cr_log_close(log);
            file_load(victim.text, &after);
            assert_memory_equal(before.bytes, after.bytes, before.count);
        }
    }
    assert_int_equal(open_log(path, all, &log), CR_OK);
    assert_true(check_log(log) == all);
    cr_log_close(log);
}

static void lost_sectors_and_segments_are_holes(void **state)
{
    static const uint8_t zeros[512];
    static const char victim[] = "log/00000001.seg";
    struct cr_log *log;
    (void)state;
    make_log("log", 120, NULL);
    for (uint32_t offset = 0; offset <= SEGMENT; offset += sizeof zeros) {
        if (offset < SEGMENT)
            file_write(victim, offset, zeros, sizeof zeros);
        else
            assert_true(cr_files_remove(test_files, CR_NO_FOLDER, victim));
        assert_int_equal(open_log("log", 120, &log), CR_OK);
        assert_in_range(fill_holes(log), offset < SEGMENT ? 0 : 10, offset < SEGMENT ? 10 : 50);
        assert_true(check_log(log) == 120);
        cr_log_close(log);
    }
}

/* Goal: a start searches the log before anything repairs it, and must get past a record that a cut
 * has cost only zeros. Method: cut each old segment before the last byte of its first record, and
 * then of its second one. */
static void a_search_passes_a_record_that_has_lost_only_zeros(void **state)
{
    static const uint8_t body[1500] = {1};
    struct cr_log_position at[6];
    struct cr_log_hole hole;
    struct cr_log *log;
    (void)state;
    for (uint32_t cut = 0; cut < 4; cut++) {
        char name[CR_SEGMENT_NAME_BYTES];
        use_new_disk();
        assert_int_equal(open_log("log", 0, &log), CR_OK);
        for (size_t i = 0; i < CR_COUNT_OF(at); i++) {
            assert_int_equal(
                cr_log_append(log, CR_LOG_COMMIT, body, sizeof body, NULL, 0, &at[i], &failure),
                CR_OK);
            assert_int_equal(cr_log_sync(log, &failure), CR_OK);
        }
        cr_log_close(log);
        cr_segment_name(at[cut].segment, name);
        const int fd = cr_files_open(test_files, CR_NO_FOLDER, path_in("log", name).text, O_RDWR);
        const size_t end = at[cut].offset + CR_RECORD_HEADER_BYTES + sizeof body;
        assert_int_equal(test_files->resize(test_files->context, fd, end - 1), 0);
        cr_files_close(test_files, fd);
        assert_int_equal(open_log("log", CR_COUNT_OF(at), &log), CR_OK);
        const bool cuts_next = at[cut + 1].segment == at[cut].segment;
        assert_int_equal(cuts_next, cut % 2 == 0);
        assert_int_equal(cr_log_seek_hole(log, at[0], UINT64_MAX, &hole, &failure),
                         cuts_next ? CR_OK : CR_ERR_NOT_FOUND);
        if (cuts_next) assert_int_equal(hole.first.sequence, at[cut + 1].sequence);
        cr_log_close(log);
    }
}

static void a_header_is_restored_without_the_records_below_the_floor(void **state)
{
    static const uint8_t zeros[512];
    static struct cr_log_position positions[120];
    const struct cr_log_position *at = positions;
    uint8_t image[SEGMENT];
    struct cr_log *log;
    (void)state;
    make_log("log", 120, positions);
    while (at->segment == 0 || at->offset < 2 * sizeof zeros)
        at++;
    const struct cr_log_floor floor = {.commit = 1, .position = *at};
    assert_int_equal(open_log("log", 120, &log), CR_OK);
    assert_int_equal(cr_log_prune(log, &floor, &failure), CR_OK);
    file_write("log/00000001.seg", 0, zeros, sizeof zeros);
    assert_false(cr_log_segment_is_intact(log, 1, image));
    assert_int_equal(cr_log_restore_header(log, 1, &failure), CR_OK);
    assert_true(cr_log_segment_is_intact(log, 1, image));
    cr_log_read_remains(log, &(struct cr_log_position){.segment = 1}, image, sizeof image);
    cr_log_close(log);
    struct cr_segment_walk walk = cr_segment_walk_begin(&genesis, image, sizeof image);
    assert_true(cr_segment_walk_next(&walk) && walk.at < at->offset);
}

/* A client can compute checksums, and guess the numbers of records. */
static void a_record_inside_a_value_ends_no_hole(void **state)
{
    (void)state;
    for (uint64_t guess = 1; guess < 12; guess++) {
        uint8_t value[200] = {0};
        struct cr_log_position at, next[5];
        struct cr_log_hole hole;
        struct cr_log *log;
        use_new_disk();
        assert_int_equal(open_log("log", 0, &log), CR_OK);
        cr_log_patch_seal(
            log, &(struct cr_log_patch){{.sequence = guess}, CR_LOG_VERTEX, value + 50, 9});
        assert_int_equal(
            cr_log_append(log, CR_LOG_VERTEX, value, sizeof value, NULL, 0, &at, &failure), CR_OK);
        append_many(log, 5, next);
        cr_memory_disk_flip(test_disk, "log/00000000.seg",
                            UINT64_C(8) * (at.offset + CR_RECORD_CHECKSUM_BYTES));
        assert_int_equal(cr_log_find_hole(log, &at, &hole, &failure), CR_OK);
        assert_memory_equal(&hole.next, &next[0], sizeof hole.next);
        cr_log_close(log);
    }
}

/* Makes a log whose sixth and last record has a value that imitates the record `guess`. */
static struct cr_log_position end_with_imitation(uint64_t guess, size_t value_at, size_t count)
{
    static uint8_t body[64 * 1024];
    struct cr_log_position at;
    struct cr_log *log;
    use_new_disk();
    assert_int_equal(open_real("log", 0, &log), CR_OK);
    append_many(log, 5, NULL);
    memset(body, 'x', count);
    cr_log_patch_seal(
        log, &(struct cr_log_patch){{.sequence = guess}, CR_LOG_COMMIT, body + value_at, 9});
    assert_int_equal(cr_log_append(log, CR_LOG_VERTEX, body, count, NULL, 0, &at, &failure), CR_OK);
    assert_int_equal(cr_log_sync(log, &failure), CR_OK);
    cr_log_close(log);
    return at;
}

/* No true record follows a torn one, so none can contradict the imitation. */
static void a_record_inside_a_torn_tail_is_cut_off(void **state)
{
    static const uint8_t unwritten[16 * 1024];
    struct cr_log *log;
    (void)state;
    (void)end_with_imitation(7, (size_t)40 * 1024, (size_t)56 * 1024);
    file_write("log/00000000.seg", (size_t)48 * 1024, unwritten, sizeof unwritten);
    assert_int_equal(open_real("log", 5, &log), CR_OK);
    assert_int_equal(cr_log_durable(log), 5);
    assert_int_equal(check_log(log), 5);
    cr_log_close(log);
}

static void a_record_inside_the_last_one_prevents_no_repair(void **state)
{
    struct cr_log_hole hole;
    struct cr_log *log;
    (void)state;
    const struct cr_log_position at = end_with_imitation(1000000, 50, 200);
    cr_memory_disk_flip(test_disk, "log/00000000.seg",
                        UINT64_C(8) * (at.offset + CR_RECORD_HEADER_BYTES));
    assert_int_equal(open_real("log", 6, &log), CR_OK);
    assert_int_equal(cr_log_durable(log), 6);
    assert_int_equal(cr_log_find_hole(log, &at, &hole, &failure), CR_OK);
    assert_int_equal(cr_log_correct(log, &hole, &failure), CR_OK);
    cr_log_close(log);
}

/* An imitation in a second damaged record must not outvote the intact records before it. */
static void a_record_inside_a_later_hole_hides_nothing(void **state)
{
    const struct cr_log_position first = {1, 0, CR_SEGMENT_HEADER_BYTES};
    struct cr_log_hole hole;
    struct cr_log *log;
    (void)state;
    const struct cr_log_position last = end_with_imitation(2, 50, 200);
    assert_int_equal(open_real("log", 6, &log), CR_OK);
    cr_memory_disk_flip(test_disk, "log/00000000.seg", UINT64_C(8) * first.offset);
    cr_memory_disk_flip(test_disk, "log/00000000.seg", UINT64_C(8) * last.offset);
    assert_int_equal(cr_log_find_hole(log, &first, &hole, &failure), CR_OK);
    assert_true(hole.next.offset < last.offset);
    cr_log_close(log);
}

/* A backup supplies no record whose place seems to have an intact one. */
static void the_walk_of_a_backup_takes_no_imitation(void **state)
{
    uint8_t image[SEGMENT];
    struct cr_log *log;
    (void)state;
    const struct cr_log_position last = end_with_imitation(7, 50, 200);
    assert_int_equal(open_real("log", 6, &log), CR_OK);
    cr_log_read_remains(log, &(struct cr_log_position){0}, image, sizeof image);
    cr_log_close(log);
    image[last.offset] ^= 1;
    struct cr_segment_walk walk = cr_segment_walk_begin(&genesis, image, sizeof image);
    while (cr_segment_walk_next(&walk))
        continue;
    assert_int_equal(walk.end, last.offset);
}

enum { VALUE_AT = 4096, IMITATION_AT = VALUE_AT + 100 };

/* Appends a record that ends like a vertex: with a transaction. Its value imitates the next
 * record. */
static struct cr_log_position append_transaction(struct cr_log *log, uint32_t guessed_salt)
{
    enum { HEAD_BYTES = 74 + 8, VALUE_BYTES = 200 };
    static uint8_t body[2 * VALUE_AT];
    const uint32_t sig_bytes = cr_alg_sig_bytes(CR_ALG_MLDSA44);
    const uint32_t count = HEAD_BYTES + VALUE_BYTES + 3 + sig_bytes;
    uint8_t *tx = body + VALUE_AT - HEAD_BYTES;
    struct cr_log_position at = {.sequence = cr_log_end(log).sequence + 1};
    memset(body, 'x', sizeof body);
    struct cr_writer out = cr_writer_of(tx - 4, 4 + count);
    cr_write_le(&out, count, 4);
    cr_write_bytes(&out, "CTX1", 4);
    cr_write_le(&out, CR_TX_VERSION, 4);
    out.position += CR_TX_CHAIN_BYTES + CR_HASH_BYTES + CR_TX_CLIENT_ID_BYTES + 8;
    cr_write_le(&out, 1, 2);
    cr_write_le(&out, CR_OP_PUT, 1);
    cr_write_le(&out, 1, 2);
    cr_write_bytes(&out, "k", 1);
    cr_write_le(&out, VALUE_BYTES, 4);
    out.position += VALUE_BYTES;
    cr_write_le(&out, CR_ALG_MLDSA44, 1);
    cr_write_le(&out, sig_bytes, 2);
    const struct cr_record_header imitation = {
        .sequence = at.sequence, .bytes = 9, .kind = CR_LOG_COMMIT, .salt = guessed_salt};
    cr_record_encode(&log->hasher, &imitation, body + IMITATION_AT + CR_RECORD_HEADER_BYTES, NULL,
                     0, body + IMITATION_AT);
    assert_int_equal(cr_tx_check(tx, count), CR_OK);
    assert_int_equal(
        cr_log_append(log, CR_LOG_VERTEX, body, (size_t)(tx - body), tx, count, &at, &failure),
        CR_OK);
    assert_int_equal(cr_log_sync(log, &failure), CR_OK);
    return at;
}

static void erase(struct cr_log_position at, size_t count)
{
    static const uint8_t zeros[IMITATION_AT];
    file_write("log/00000000.seg", at.offset, zeros, count);
}

/* Makes a log whose sixth and last record has lost its first bytes. */
static struct cr_log_position end_without_header(size_t lost_bytes)
{
    struct cr_log *log;
    use_new_disk();
    assert_int_equal(open_real("log", 0, &log), CR_OK);
    append_many(log, 5, NULL);
    const struct cr_log_position at = append_transaction(log, 0);
    cr_log_close(log);
    erase(at, lost_bytes);
    return at;
}

/* The longer damage takes the start of the transaction, too. The hole must also stay the same when
 * the log has got a true record with the number of the imitation. */
static void a_last_record_without_a_header_is_one_hole(void **state)
{
    static const size_t lost_bytes[] = {CR_RECORD_HEADER_BYTES, IMITATION_AT};
    (void)state;
    for (size_t i = 0; i < CR_COUNT_OF(lost_bytes); i++) {
        const struct cr_log_position at = end_without_header(lost_bytes[i]);
        struct cr_log_hole before, after;
        struct cr_log *log;
        assert_int_equal(open_real("log", 6, &log), CR_OK);
        assert_int_equal(cr_log_durable(log), 6);
        assert_int_equal(cr_log_find_hole(log, &at, &before, &failure), CR_OK);
        append_many(log, 3, NULL);
        assert_int_equal(cr_log_find_hole(log, &at, &after, &failure), CR_OK);
        assert_true(before.is_open_ended && after.is_open_ended);
        cr_log_close(log);
    }
}

/* This needs no guard. */
static void a_search_skips_transactions(void **state)
{
    const struct cr_hasher hasher = cr_record_hasher(&genesis);
    struct cr_log_position at = end_without_header(CR_RECORD_HEADER_BYTES);
    uint8_t image[4 * VALUE_AT];
    struct cr_log *log;
    (void)state;
    assert_int_equal(open_real("log", 6, &log), CR_OK);
    cr_log_read_remains(log, &(struct cr_log_position){0}, image, sizeof image);
    cr_log_close(log);
    assert_false(cr_segment_resume(&hasher, image, sizeof image, &at));
    struct cr_segment_walk walk = cr_segment_walk_begin(&genesis, image, sizeof image);
    while (cr_segment_walk_next(&walk))
        continue;
    assert_int_equal(walk.end, at.offset);
}

/* First the end of the log confirms them, and then the guard. */
static void true_records_behind_a_lost_header_stay(void **state)
{
    struct cr_log_position first[5];
    struct cr_log *log;
    (void)state;
    assert_int_equal(open_real("log", 0, &log), CR_OK);
    append_many(log, 5, first);
    const struct cr_log_position last = append_transaction(log, 0);
    cr_log_close(log);
    erase(first[1], CR_RECORD_HEADER_BYTES);
    assert_int_equal(open_real("log", 2, &log), CR_OK);
    assert_int_equal(cr_log_durable(log), 6);
    cr_log_close(log);
    erase(last, CR_RECORD_HEADER_BYTES);
    assert_int_equal(open_real("log", 3, &log), CR_OK);
    assert_int_equal(cr_log_durable(log), 5);
    cr_log_close(log);
}

static void the_noted_length_tells_a_hole_from_a_torn_tail(void **state)
{
    struct cr_log_position at[100];
    struct cr_log *log;
    (void)state;
    assert_int_equal(open_real("log", 0, &log), CR_OK);
    append_many(log, CR_COUNT_OF(at), at);
    cr_log_note_length(log, 50);
    cr_log_close(log);
    erase(at[10], 512);
    erase(at[50], 512);
    assert_int_equal(open_real("log", 0, &log), CR_OK);
    assert_int_equal(cr_log_durable(log), 50);
    for (uint32_t bit = 0; bit < 8 * CR_RECORD_HEADER_BYTES; bit++) {
        cr_memory_disk_flip(test_disk, "log/length", bit);
        assert_int_equal(cr_log_noted_length(log), 0);
        cr_log_note_length(log, 50);
    }
    cr_log_note_length(log, 0);
    assert_int_equal(cr_log_noted_length(log), 0);
    cr_log_close(log);
}

/* ---- salts ---- */

/* Record 21 loses all but the imitation of record 22, so that no other rule helps. Returns how many
 * of two readers take it: a start, and the walk of backups and repairs. */
static uint32_t count_deceived(uint32_t protocol, bool guesses, size_t lost_first_bytes)
{
    uint8_t image[4 * VALUE_AT];
    struct cr_log *log;
    use_new_disk();
    assert_int_equal(open_real("log", 0, &log), CR_OK);
    assert_int_equal(cr_log_begin_with_protocol(log, protocol, &failure), CR_OK);
    append_many(log, 20, NULL);
    struct cr_log_position at = append_transaction(log, guesses ? log->salt + 1 : 0);
    cr_log_close(log);
    if (lost_first_bytes > 0) erase((struct cr_log_position){0}, lost_first_bytes);
    erase(at, IMITATION_AT);
    at.offset += IMITATION_AT + 100;
    erase(at, IMITATION_AT);

    assert_int_equal(open_real("log", 21, &log), CR_OK);
    const uint64_t last = cr_log_durable(log);
    cr_log_read_remains(log, &(struct cr_log_position){0}, image, sizeof image);
    cr_log_close(log);
    struct cr_segment_walk walk = cr_segment_walk_begin(&genesis, image, sizeof image);
    while (cr_segment_walk_next(&walk))
        continue;
    return (uint32_t)((last != 21) + (walk.sequence != 21));
}

static void no_imitation_passes_in_a_salted_segment(void **state)
{
    static const size_t lost_first_bytes[] = {0, CR_SEGMENT_HEADER_BYTES, 512};
    (void)state;
    assert_int_equal(count_deceived(CR_PROTOCOL_3, false, 0), 2);
    for (size_t i = 0; i < CR_COUNT_OF(lost_first_bytes); i++) {
        assert_int_equal(count_deceived(CR_PROTOCOL_4, false, lost_first_bytes[i]), 0);
        assert_int_equal(count_deceived(CR_PROTOCOL_4, true, lost_first_bytes[i]), 0);
    }
}

static void expect_exact_repair(const char *path, uint32_t version, size_t from, size_t count)
{
    static const uint8_t zeros[SEGMENT];
    static struct test_file before, after;
    struct cr_log *log;
    file_load(path, &before);
    assert_int_equal(before.bytes[8], version);
    file_write(path, from, zeros, count);
    assert_int_equal(open_log("log", 0, &log), CR_OK);
    assert_true(fill_holes(log) > 0);
    cr_log_close(log);
    file_load(path, &after);
    assert_memory_equal(before.bytes, after.bytes, before.count);
}

/* The protocol changes in segment 1, and the node restarts in segment 2. */
static void a_repair_keeps_the_format_of_each_segment(void **state)
{
    struct cr_log *log;
    (void)state;
    for (uint32_t segment = 0; segment < 4; segment++) {
        assert_int_equal(open_log("log", 0, &log), CR_OK);
        cr_log_follow_protocol(log, segment == 1 ? CR_PROTOCOL_4 : CR_PROTOCOL_3);
        while (cr_log_end(log).segment == segment)
            append_many(log, 1, NULL);
        cr_log_close(log);
    }
    for (size_t from = 0; from <= 512; from += 512) {
        expect_exact_repair("log/00000001.seg", CR_LOG_VERSION_UNSALTED, from, 512);
        expect_exact_repair("log/00000002.seg", CR_LOG_VERSION, from, 512);
    }
    expect_exact_repair("log/00000000.seg", CR_LOG_VERSION_UNSALTED, 0, SEGMENT);
    expect_exact_repair("log/00000003.seg", CR_LOG_VERSION, 0, SEGMENT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DISK_TEST(every_flipped_byte_is_found),
        DISK_TEST(lost_sectors_and_segments_are_holes),
        DISK_TEST(a_search_passes_a_record_that_has_lost_only_zeros),
        DISK_TEST(a_header_is_restored_without_the_records_below_the_floor),
        DISK_TEST(a_record_inside_a_value_ends_no_hole),
        DISK_TEST(a_record_inside_a_torn_tail_is_cut_off),
        DISK_TEST(a_record_inside_the_last_one_prevents_no_repair),
        DISK_TEST(a_record_inside_a_later_hole_hides_nothing),
        DISK_TEST(the_walk_of_a_backup_takes_no_imitation),
        DISK_TEST(a_last_record_without_a_header_is_one_hole),
        DISK_TEST(a_search_skips_transactions),
        DISK_TEST(true_records_behind_a_lost_header_stay),
        DISK_TEST(the_noted_length_tells_a_hole_from_a_torn_tail),
        DISK_TEST(no_imitation_passes_in_a_salted_segment),
        DISK_TEST(a_repair_keeps_the_format_of_each_segment),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
