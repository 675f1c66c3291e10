/* SPDX-License-Identifier: Apache-2.0 */
#include "store/testing/log_sample.h"

#include <pthread.h>
#include <stdatomic.h>

/* ---- what goes in comes out ---- */

/* Goal: records of all sizes come back, over segments and openings, by walk and by place. */
static void round_trip(void **state)
{
    (void)state;
    enum { COUNT = 200, OPENINGS = 5 };
    static struct cr_log_position positions[COUNT * OPENINGS];
    static const char path[] = "log";
    uint8_t body[BODY_MAX];
    uint8_t expected[BODY_MAX];
    enum cr_log_kind kind;
    size_t count;
    struct cr_log *log;
    for (uint64_t opening = 0; opening < OPENINGS; opening++) {
        assert_int_equal(open_log(path, opening * COUNT, &log), CR_OK);
        append_many(log, COUNT, positions + opening * COUNT);
        assert_true(check_log(log) == (opening + 1) * COUNT);
        struct cr_log_stats stats;
        cr_log_stats(log, &stats);
        assert_true(stats.records == (opening + 1) * COUNT && stats.torn_bytes_cut == 0);
        assert_true(stats.segments == cr_log_end(log).segment + 1 && stats.prepare_failures == 0);
        if (opening == OPENINGS - 1) break;
        cr_log_close(log);
    }
    assert_true(cr_log_end(log).segment > CR_SEGMENT_FILES);
    for (uint32_t i = COUNT * OPENINGS; i-- > 0;) {
        enum cr_log_kind expected_kind;
        const size_t expected_count = body_of(i + 1, expected, &expected_kind);
        assert_int_equal(cr_log_read(log, &positions[i], &kind, body, sizeof body, &count), CR_OK);
        assert_int_equal(count, expected_count);
        assert_memory_equal(body, expected, count);
    }
    cr_log_close(log);
}

/* Goal: the bytes are those of docs/spec/log.md, in every version of the program. */
static void documented_bytes(void **state)
{
    (void)state;
    static const char segment_hex[] =
        "435245544f4c4f47010000000000000001020300000000000000000000000000"
        "0000000000000000000000000000000001000000000000000000000100000000"
        "515c23276d6e2e2253e763d066568022";
    static const char record_hex[] =
        "b1c5a1008f77845928d4e23e96832cb601000000000000000300000002000000616263";
    static struct test_file file;
    static const char path[] = "log";
    static const char segment[] = "log/00000000.seg";
    struct cr_log *log;
    struct cr_log_position at;
    char hex[2 * CR_SEGMENT_HEADER_BYTES + 1];
    assert_int_equal(open_real(path, 0, &log), CR_OK);
    assert_int_equal(
        cr_log_append(log, CR_LOG_COMMIT, (const uint8_t *)"abc", 3, NULL, 0, &at, &failure),
        CR_OK);
    assert_int_equal(cr_log_sync(log, &failure), CR_OK);
    cr_log_close(log);
    const int fd = cr_files_open(test_files, CR_NO_FOLDER, segment, O_RDONLY);
    assert_int_equal(cr_files_read(test_files, fd, file.bytes, 4096, 0), 4096);
    cr_files_close(test_files, fd);
    cr_hex_encode(file.bytes, CR_SEGMENT_HEADER_BYTES, hex);
    assert_string_equal(hex, segment_hex);
    cr_hex_encode(file.bytes + CR_SEGMENT_HEADER_BYTES, CR_RECORD_HEADER_BYTES + 3, hex);
    assert_string_equal(hex, record_hex);
}

/* Goal: the edges of reading: a small buffer, no such record, not written or not durable yet. */
static void reading_edges(void **state)
{
    (void)state;
    static const char path[] = "log";
    struct cr_log *log;
    uint8_t body[BODY_MAX] = {7};
    enum cr_log_kind kind;
    size_t count = 0;
    struct cr_log_position at;
    assert_int_equal(open_log(path, 0, &log), CR_OK);
    struct cr_log_position begin = {.sequence = 1};
    assert_int_equal(cr_log_next(log, &begin, &kind, body, 1, &count), CR_ERR_NOT_FOUND);
    assert_int_equal(cr_log_append(log, CR_LOG_VERTEX, body, 100, NULL, 0, &at, &failure), CR_OK);
    assert_int_equal(cr_log_read(log, &at, &kind, body, 100, &count), CR_ERR_NOT_FOUND);
    assert_int_equal(cr_log_write(log, &failure), CR_OK);
    assert_true(cr_log_durable(log) == 0);
    assert_int_equal(cr_log_read(log, &at, &kind, body, 100, &count), CR_OK);
    assert_int_equal(cr_log_next(log, &begin, &kind, body, 100, &count), CR_ERR_NOT_FOUND);
    assert_int_equal(cr_log_sync(log, &failure), CR_OK);
    assert_true(cr_log_durable(log) == 1);
    assert_int_equal(cr_log_read(log, &at, &kind, body, 99, &count), CR_ERR_TOO_BIG);
    assert_int_equal(count, 100);
    assert_int_equal(cr_log_next(log, &begin, &kind, body, 99, &count), CR_ERR_TOO_BIG);
    assert_true(begin.sequence == 1 && begin.offset == 0);
    assert_int_equal(cr_log_read(log, &at, &kind, body, 100, &count), CR_OK);
    body[3] = 9;
    assert_int_equal(cr_log_peek(log, &begin, &kind, body, 3, &count), CR_OK);
    assert_true(count == 100 && kind == CR_LOG_VERTEX && body[0] == 7 && body[3] == 9);
    assert_int_equal(cr_log_peek(log, &begin, &kind, body, 3, &count), CR_ERR_NOT_FOUND);
    const struct cr_log_position nowhere[] = {{.sequence = 0},
                                              {.sequence = 2},
                                              {.sequence = 1, .segment = 9},
                                              {.sequence = 1, .segment = 0, .offset = SEGMENT - 8}};
    for (size_t i = 0; i < CR_COUNT_OF(nowhere); i++)
        assert_int_equal(cr_log_read(log, &nowhere[i], &kind, body, 100, &count), CR_ERR_NOT_FOUND);
    const struct cr_log_position inside = {.sequence = 1, .offset = at.offset + 3};
    assert_int_equal(cr_log_read(log, &inside, &kind, body, 100, &count), CR_ERR_CHECKSUM);
    cr_log_close(log);
}

/* Goal: records larger than what is left of a segment or of the buffer, and misuse. */
static void sizes(void **state)
{
    (void)state;
    static const char path[] = "log";
    static uint8_t body[CR_LOG_RECORD_BYTES_MAX + 1];
    enum { GREATEST = 2048 - CR_SEGMENT_HEADER_BYTES - CR_RECORD_HEADER_BYTES };
    struct cr_log *log;
    struct cr_log_position at;
    enum cr_log_kind kind;
    size_t count;
    assert_int_equal(open_log(path, 0, &log), CR_OK);
    for (uint32_t i = 0; i < 20; i++) {
        body[0] = (uint8_t)i;
        assert_int_equal(
            cr_log_append(log, CR_LOG_COMMIT, body, GREATEST - i, NULL, 0, &at, &failure), CR_OK);
    }
    expect_assert_failure(
        (void)!cr_log_append(log, CR_LOG_COMMIT, body, GREATEST + 1, NULL, 0, &at, &failure));
    expect_assert_failure((void)!cr_log_append(
        log, CR_LOG_COMMIT, body, CR_LOG_RECORD_BYTES_MAX + 1, NULL, 0, &at, &failure));
    assert_int_equal(cr_log_sync(log, &failure), CR_OK);
    struct cr_log_position position = {.sequence = 1};
    for (uint32_t i = 0; i < 20; i++) {
        struct cr_log_position same = position;
        assert_int_equal(cr_log_next(log, &position, &kind, body, GREATEST, &count), CR_OK);
        assert_true(count == GREATEST - i && body[0] == i);
        assert_int_equal(cr_log_peek(log, &same, &kind, body, 1, &count), CR_OK);
        assert_memory_equal(&same, &position, sizeof same);
    }
    cr_log_close(log);

    /* The real sizes, once. */
    static const char real[] = "real";
    assert_int_equal(open_real(real, 0, &log), CR_OK);
    for (uint32_t i = 0; i < 9; i++) {
        body[i] = (uint8_t)(i + 1);
        assert_int_equal(cr_log_append(log, CR_LOG_VERTEX, body, 1000, body + 1000,
                                       CR_LOG_RECORD_BYTES_MAX - 1000, &at, &failure),
                         CR_OK);
    }
    assert_int_equal(cr_log_sync(log, &failure), CR_OK);
    cr_log_close(log);
    assert_int_equal(open_real(real, 9, &log), CR_OK);
    assert_int_equal(cr_log_read(log, &at, &kind, body, sizeof body, &count), CR_OK);
    assert_true(count == CR_LOG_RECORD_BYTES_MAX && body[8] == 9 && at.segment == 2);
    cr_log_close(log);
}

/* ---- damage ---- */

/* Where the records of the last segment end, to know how many a cut leaves. */
static uint64_t records_before(const struct cr_log_position *positions, uint64_t count,
                               const struct cr_log_position *end, uint32_t offset)
{
    uint64_t whole = 0;
    for (uint64_t i = 0; i < count; i++) {
        const struct cr_log_position *next = i + 1 == count ? end : &positions[i + 1];
        const bool is_earlier = positions[i].segment < end->segment;
        if (is_earlier || next->offset <= offset) whole++;
    }
    return whole;
}

enum damage { CUT, ZEROED, GARBAGE, DAMAGES };

static void apply(enum damage damage, struct test_file *file, uint32_t from)
{
    struct cr_prng prng = cr_prng_stream(3, 3, from);
    for (size_t i = from; i < file->count; i++)
        file->bytes[i] = damage == GARBAGE ? (uint8_t)cr_prng_next(&prng) : 0;
    if (damage == CUT) file->count = from;
}

/* Goal: whatever the tail lost, the log is exactly the whole records before it, unless the guard
 * knows that more was durable. Method: the last segment cut, zeroed and overwritten from every byte
 * on. */
static void torn_at_every_byte(void **state)
{
    (void)state;
    static struct cr_log_position positions[200];
    static struct test_file file;
    static struct test_file damaged;
    static const char path[] = "log";
    struct cr_log *log;
    struct cr_log_position end;
    const uint64_t all = make_short_log(path, positions, &end);
    char name[CR_SEGMENT_NAME_BYTES];
    cr_segment_name(end.segment, name);
    const struct test_path last = path_in(path, name);
    file_load(last.text, &file);
    const uint64_t before = records_before(positions, all, &end, 0);

    for (uint32_t offset = 0; offset <= end.offset + 40; offset++) {
        const uint64_t whole = records_before(positions, all, &end, offset);
        for (uint32_t damage = CUT; damage < DAMAGES; damage++) {
            struct cr_memory_disk *original = begin_copy();
            damaged = file;
            apply((enum damage)damage, &damaged, offset);
            file_save(last.text, &damaged);
            /* A header is never torn: garbage there is damage, or a version that is not ours. */
            if (damage == GARBAGE && offset < CR_SEGMENT_HEADER_BYTES) {
                assert_int_not_equal(open_log(path, 0, &log), CR_OK);
                end_copy(original);
                continue;
            }
            if (whole < all) assert_incomplete(path, all);
            assert_true(check_folder(path, before, whole) == whole);
            end_copy(original);
        }
    }
}

/* Goal: damage that happens while the log is open is found by the reader. */
static void reader_finds_damage(void **state)
{
    (void)state;
    static const char path[] = "log";
    static const char victim[] = "log/00000000.seg";
    struct cr_log *log;
    uint8_t body[BODY_MAX];
    enum cr_log_kind kind;
    size_t count;
    make_log(path, 1, NULL);
    assert_int_equal(open_log(path, 1, &log), CR_OK);
    const struct cr_log_position end = cr_log_end(log);
    const struct cr_log_position at = {.sequence = 1};
    for (uint32_t offset = CR_SEGMENT_HEADER_BYTES; offset < end.offset; offset++) {
        cr_memory_disk_flip(test_disk, victim, 8 * offset + 4);
        const enum cr_err err = cr_log_read(log, &at, &kind, body, sizeof body, &count);
        assert_true(err == CR_ERR_CHECKSUM || err == CR_ERR_NOT_FOUND);
        cr_memory_disk_flip(test_disk, victim, 8 * offset + 4);
    }
    assert_int_equal(cr_log_read(log, &at, &kind, body, sizeof body, &count), CR_OK);
    cr_log_close(log);
}

/* Goal: a valid record from elsewhere is not taken for the next one. Method: behind the end lie a
 * record of another chain, the last record again, and the one after the next. */
static void foreign_records(void **state)
{
    (void)state;
    static struct cr_log_position positions[5];
    static struct test_file ours;
    static struct test_file theirs;
    static const char path[] = "log";
    static const char other[] = "other";
    static const char segment[] = "log/00000000.seg";
    static const char other_segment[] = "other/00000000.seg";
    struct cr_log *log;
    make_log(path, 3, positions);
    const struct cr_log_options options = small();
    assert_int_equal(cr_log_open_with(other, &other_genesis, 0, &options, &log, &failure), CR_OK);
    append_many(log, 5, positions);
    const struct cr_log_position end = cr_log_end(log);
    cr_log_close(log);
    file_load(other_segment, &theirs);

    const uint32_t our_end = positions[3].offset; /* the records have equal sizes and offsets */
    file_load(segment, &ours);
    memcpy(ours.bytes + our_end, theirs.bytes + our_end, end.offset - our_end);
    file_save(segment, &ours);
    assert_true(check_folder(path, 0, 3) == 3);

    memset(ours.bytes + our_end, 0, SEGMENT - our_end);
    memcpy(ours.bytes + our_end, ours.bytes + positions[2].offset, our_end - positions[2].offset);
    file_save(segment, &ours);
    assert_true(check_folder(path, 0, 3) == 3);

    use_new_disk();
    make_log(path, 5, positions);
    file_load(segment, &ours);
    memmove(ours.bytes + positions[3].offset, ours.bytes + positions[4].offset,
            SEGMENT - positions[4].offset);
    file_save(segment, &ours);
    assert_incomplete(path, 4);
    assert_true(check_folder(path, 3, 3) == 3);
}

/* Goal: reading, walking and start-up all detect a misdirected read or write, and no walk takes it
 * for the end of the log. Method: replace each of many equally long records with each of the
 * others, and with nothing. */
static void misplaced_records(void **state)
{
    (void)state;
    enum { COUNT = 40, BODY = 100, RECORD = CR_RECORD_HEADER_BYTES + BODY };
    static struct cr_log_position positions[COUNT];
    uint8_t records[COUNT][RECORD];
    static const uint8_t nothing[RECORD];
    static const char path[] = "log";
    uint8_t body[BODY] = {0};
    static const char *const files[] = {"log/00000000.seg", "log/00000001.seg"};
    static struct test_file file;
    enum cr_log_kind kind;
    size_t count;
    struct cr_log *log;
    assert_int_equal(open_log(path, 0, &log), CR_OK);
    for (uint32_t i = 0; i < COUNT; i++) {
        body[0] = (uint8_t)i;
        assert_int_equal(
            cr_log_append(log, CR_LOG_VERTEX, body, BODY, NULL, 0, &positions[i], &failure), CR_OK);
    }
    assert_int_equal(cr_log_sync(log, &failure), CR_OK);
    assert_int_equal(positions[COUNT - 1].segment, 1);
    for (uint32_t i = 0; i < COUNT; i++) {
        file_load(files[positions[i].segment], &file);
        memcpy(records[i], file.bytes + positions[i].offset, RECORD);
    }
    for (uint32_t i = 0; i < COUNT; i++) {
        const char *name = files[positions[i].segment];
        for (uint32_t j = 0; j < COUNT; j++) {
            const uint8_t *other = i == j ? nothing : records[j];
            struct cr_log_position walk = positions[i];
            file_write(name, positions[i].offset, other, RECORD);
            assert_int_not_equal(cr_log_read(log, &walk, &kind, body, BODY, &count), CR_OK);
            assert_int_equal(cr_log_next(log, &walk, &kind, body, BODY, &count), CR_ERR_CHECKSUM);
            assert_true(walk.sequence == i + 1);
        }
        cr_log_close(log);
        assert_incomplete(path, COUNT);
        file_write(name, positions[i].offset, records[i], RECORD);
        assert_int_equal(open_log(path, COUNT, &log), CR_OK);
    }
    cr_log_close(log);
}

/* Goal: what is torn leaves nothing behind. Method: the old records 2 and 3 are whole, record 1 is
 * torn; a new record 1 of the same length must not make them valid again. */
static void old_tail_does_not_return(void **state)
{
    (void)state;
    static struct cr_log_position positions[3];
    static struct test_file file;
    static const char path[] = "log";
    static const char segment[] = "log/00000000.seg";
    struct cr_log *log;
    make_log(path, 3, positions);
    file_load(segment, &file);
    memset(file.bytes + positions[0].offset, 0, CR_RECORD_CHECKSUM_BYTES);
    file_save(segment, &file);
    assert_int_equal(open_log(path, 0, &log), CR_OK);
    assert_true(cr_log_durable(log) == 0);
    struct cr_log_stats stats;
    cr_log_stats(log, &stats);
    assert_true(stats.torn_bytes_cut > positions[2].offset - positions[0].offset);
    append_many(log, 1, NULL);
    cr_log_close(log);
    assert_int_equal(open_log(path, 1, &log), CR_OK);
    assert_true(check_log(log) == 1);
    cr_log_close(log);
}

/* Goal: a start does not read old segments, so that it takes the same time for every log; reading
 * them later finds the damage. Method: the files of all old segments are emptied. */
static void old_segments_are_not_read(void **state)
{
    (void)state;
    enum { COUNT = 400 };
    static const struct test_file empty = {.is_there = true};
    static const char path[] = "log";
    struct cr_log *log;
    make_log(path, COUNT, NULL);
    assert_int_equal(open_log(path, COUNT, &log), CR_OK);
    const uint32_t last = cr_log_end(log).segment;
    cr_log_close(log);
    assert_true(last > 5);
    for (uint32_t i = 0; i < last; i++) {
        char name[CR_SEGMENT_NAME_BYTES];
        cr_segment_name(i, name);
        file_save(path_in(path, name).text, &empty);
    }
    assert_int_equal(open_log(path, COUNT, &log), CR_OK);
    struct cr_log_stats stats;
    cr_log_stats(log, &stats);
    assert_true(stats.unreadable == 0);
    assert_int_equal(walk_log(log), CR_ERR_CHECKSUM);
    cr_log_stats(log, &stats);
    assert_true(stats.unreadable == 1);
    append_many(log, 3, NULL);
    assert_true(cr_log_durable(log) == COUNT + 3);
    cr_log_close(log);
}

/* Goal: a foreign or incomplete log is refused with a specific error, and left unchanged. */
static void refusals(void **state)
{
    (void)state;
    static struct test_file before;
    static struct test_file after;
    static const char path[] = "log";
    static const char first[] = "log/00000000.seg";
    struct cr_log *log;
    struct cr_log *second;
    make_log(path, 20, NULL);
    assert_int_equal(open_log(path, 0, &log), CR_OK);
    assert_int_equal(cr_log_end(log).segment, 0);
    assert_int_equal(open_log(path, 0, &second), CR_ERR_BUSY);
    cr_log_close(log);

    file_load(first, &before);
    const struct cr_log_options options = small();
    assert_int_equal(cr_log_open_with(path, &other_genesis, 0, &options, &log, &failure),
                     CR_ERR_MISMATCH);
    assert_non_null(strstr(failure.text, "0102030000000000"));
    assert_non_null(strstr(failure.text, "0405060000000000"));
    assert_int_equal(open_real(path, 0, &log), CR_ERR_VERSION);

    after = before;
    cr_segment_header_encode(&(struct cr_segment_header){.version = CR_LOG_VERSION + 1},
                             after.bytes);
    after.bytes[SEGMENT / 2] ^= 1; /* would count as damage in our own log */
    file_save(first, &after);
    before = after;
    assert_int_equal(open_log(path, 0, &log), CR_ERR_VERSION);
    file_load(first, &after);
    assert_memory_equal(before.bytes, after.bytes, before.count);

    use_new_disk();
    make_log(path, 80, NULL);
    assert_true(cr_files_remove(test_files, CR_NO_FOLDER, first));
    assert_int_equal(open_log(path, 0, &log), CR_ERR_CORRUPT);
    use_new_disk();
    assert_int_equal(open_log(path, 80, &log), CR_ERR_NOT_FOUND);
    assert_false(cr_files_has(test_files, CR_NO_FOLDER, path));
    assert_int_equal(test_files->make_folder(test_files->context, path), 0);
    assert_int_equal(open_log(path, 80, &log), CR_ERR_CORRUPT);
    assert_non_null(strstr(failure.text, "knows 80 durable records"));
    static const char no_parent[] = "no/log";
    assert_int_equal(open_log(no_parent, 0, &log), CR_ERR_IO);
}

/* ---- failures while writing ---- */

/* Appends, writes and syncs until something fails; returns what was acknowledged as durable. */
static uint64_t run_until_failure(const char *path, enum cr_err expected)
{
    struct cr_log *log;
    struct cr_log_position position;
    enum cr_err err = open_log(path, 0, &log);
    if (err != CR_OK) {
        assert_int_equal(err, expected);
        return 0;
    }
    const uint64_t begin = cr_log_durable(log);
    for (uint32_t i = 0; err == CR_OK && i < 100; i++) {
        err = append_next(log, &position);
        if (err == CR_OK && i % 5 == 4) err = cr_log_write(log, &failure);
        if (err == CR_OK && i % 7 == 6) err = cr_log_sync(log, &failure);
    }
    if (err != CR_OK) { /* the error and its message repeat, without any disk access */
        const struct cr_store_failure first = failure;
        const uint64_t calls = fault->calls;
        assert_int_equal(err, expected);
        assert_int_equal(append_next(log, &position), expected);
        assert_int_equal(cr_log_write(log, &failure), expected);
        assert_int_equal(cr_log_sync(log, &failure), expected);
        assert_string_equal(failure.text, first.text);
        assert_true(fault->calls == calls);
    }
    const uint64_t durable = cr_log_durable(log);
    assert_true(durable >= begin);
    if (err != CR_OK) assert_true(check_log(log) == durable); /* still readable */
    cr_log_close(log);
    return durable;
}

static void fail_every_call(int error, enum cr_err expected)
{
    static const char path[] = "log";
    bool was_hit = true;
    for (uint64_t n = 1; was_hit; n++) {
        use_new_disk();
        fault->fail_at = n;
        fault->error = error;
        const uint64_t durable = run_until_failure(path, expected);
        was_hit = fault->hit;
        fault_reset();
        check_folder(path, durable, durable);
    }
}

/* Goal: every single failure is reported, is final, and loses nothing acknowledged. Method: fail
 * the n-th call that changes something, for every n, a write after half of its bytes. */
static void every_failing_call(void **state)
{
    (void)state;
    fail_every_call(EIO, CR_ERR_IO);
    fail_every_call(ENOSPC, CR_ERR_NO_SPACE);
}

/* Goal: the operator is told the path and the remedy. Having no space for the next segment is not a
 * failure as long as the current one has room. */
static void no_space(void **state)
{
    (void)state;
    static const char path[] = "log";
    struct cr_log *log;
    struct cr_log_position position;
    struct cr_log_stats stats;
    assert_int_equal(open_log(path, 0, &log), CR_OK);
    fault->bytes_max = cr_memory_disk_bytes(test_disk);
    while (append_next(log, &position) == CR_OK)
        assert_int_equal(cr_log_sync(log, &failure), CR_OK);
    assert_int_equal(failure.err, CR_ERR_NO_SPACE);
    assert_non_null(strstr(failure.text, "log/00000001.seg': No space left on device; free space"));
    cr_log_stats(log, &stats);
    assert_true(stats.prepare_failures == 1 && stats.segments == 1);
    assert_true(cr_log_end(log).offset > SEGMENT - BODY_MAX - CR_RECORD_HEADER_BYTES);
    const uint64_t durable = cr_log_durable(log);
    assert_true(cr_log_end(log).sequence == durable + 1);
    cr_log_close(log);
    fault_reset();
    assert_true(check_folder(path, durable, durable) == durable);
}

static uint64_t bytes_written;

static ssize_t count_write(void *context, int file, const void *bytes, size_t count, uint64_t at)
{
    bytes_written += count;
    return test_files->write(context, file, bytes, count, at);
}

/* Goal: the first segment is written with zeros once, and never when it has records. */
static void the_first_segment_is_zeroed(void **state)
{
    (void)state;
    struct cr_log *log;
    struct cr_log_position position;
    struct cr_files counting = *test_files;
    counting.write = count_write;
    struct cr_log_options options = cr_log_options_default;
    options.segment_bytes = SEGMENT;
    options.io = &counting;
    for (uint64_t records = 0; records < 2; records++) {
        bytes_written = 0;
        assert_int_equal(cr_log_open_with("log", &genesis, records, &options, &log, &failure),
                         CR_OK);
        assert_int_equal(bytes_written, records == 0 ? SEGMENT + CR_SEGMENT_HEADER_BYTES : 0);
        assert_int_equal(append_next(log, &position), CR_OK);
        assert_int_equal(cr_log_sync(log, &failure), CR_OK);
        cr_log_close(log);
    }
    assert_true(check_folder("log", 2, 2) == 2);
}

/* Goal: EINTR and short counts change nothing. */
static void choppy_calls(void **state)
{
    (void)state;
    static const char path[] = "log";
    fault->is_choppy = true;
    make_log(path, 60, NULL);
    assert_true(check_folder(path, 60, 60) == 60);
    fault->is_choppy = false;
    assert_true(check_folder(path, 63, 63) == 63);
}

/* ---- the process dies, the machine dies ---- */

static struct {
    uint64_t durable; /* the last sequence number acknowledged as durable */
    uint64_t checks;
    uint64_t seed;
} crash;

/* Goal: the log is whole after a kill; or after a power failure, which leaves any part of what was
 * not synced. */
static void check_copy(bool power_lost, uint64_t number)
{
    struct cr_prng prng = cr_prng_stream(crash.seed, 5, number);
    struct cr_memory_disk *original = begin_copy();
    if (power_lost) cr_memory_disk_crash(test_disk, &prng);
    check_folder("log", crash.durable, crash.durable);
    end_copy(original);
}

static void check_killed(void)
{
    check_copy(false, crash.checks++);
}

static void check_lost(void)
{
    for (uint32_t variant = 0; variant < 3; variant++)
        check_copy(true, crash.checks * 3 + variant);
    crash.checks++;
}

static void run_with_crashes(void (*after)(void))
{
    struct cr_log *log;
    struct cr_log_position position;
    crash.durable = crash.checks = 0;
    fault->after = after;
    assert_int_equal(open_log("log", 0, &log), CR_OK);
    for (uint32_t i = 0; i < 150; i++) {
        assert_int_equal(append_next(log, &position), CR_OK);
        if (i % 5 == 4) assert_int_equal(cr_log_write(log, &failure), CR_OK);
        if (i % 3 == 2) assert_int_equal(cr_log_sync(log, &failure), CR_OK);
        crash.durable = cr_log_durable(log);
    }
    assert_true(cr_log_end(log).segment >= 3);
    assert_true(crash.checks > 100);
    cr_log_close(log);
}

/* Goal: kill -9 after any system call loses nothing that was durable. */
static void killed_after_every_call(void **state)
{
    (void)state;
    run_with_crashes(check_killed);
}

/* Goal: a power loss, which keeps any part of the unsynced data, loses nothing that was durable. */
static void power_lost_after_every_call(void **state)
{
    (void)state;
    for (crash.seed = 1; crash.seed <= 3; crash.seed++) {
        run_with_crashes(check_lost);
        use_new_disk();
    }
}

/* ---- threads ---- */

struct reading {
    struct cr_log *log;
    _Atomic bool stop;
    _Atomic uint64_t reads;
};

static void *read_always(void *context)
{
    struct reading *reading = context;
    struct cr_log_position position = {.sequence = 1};
    uint8_t body[BODY_MAX];
    uint8_t expected[BODY_MAX];
    enum cr_log_kind kind;
    enum cr_log_kind expected_kind;
    size_t count;
    while (!atomic_load(&reading->stop)) {
        const uint64_t sequence = position.sequence;
        const uint64_t durable = cr_log_durable(reading->log);
        const enum cr_err err =
            cr_log_next(reading->log, &position, &kind, body, sizeof body, &count);
        if (err == CR_ERR_NOT_FOUND && sequence > durable) {
            position = (struct cr_log_position){.sequence = 1};
            continue;
        }
        if (err != CR_OK || count != body_of(sequence, expected, &expected_kind) ||
            memcmp(body, expected, count) != 0 || kind != expected_kind) {
            abort(); /* cmocka's assertions belong to the main thread */
        }
        struct cr_log_stats stats;
        cr_log_stats(reading->log, &stats);
        atomic_fetch_add(&reading->reads, 1);
    }
    return NULL;
}

/* Goal: readers see whole records only, at any speed of the writer. Meant for the thread
 * sanitizer. */
static void readers_beside_the_writer(void **state)
{
    (void)state;
    static const char path[] = "log";
    struct reading reading = {.log = NULL};
    pthread_t threads[2];
    const struct cr_log_options options = small();
    assert_int_equal(cr_log_open_with(path, &genesis, 0, &options, &reading.log, &failure), CR_OK);
    for (uint32_t i = 0; i < 2; i++)
        assert_int_equal(pthread_create(&threads[i], NULL, read_always, &reading), 0);
    for (uint32_t i = 0; i < 100 || atomic_load(&reading.reads) < 2000; i++)
        append_many(reading.log, 10, NULL);
    atomic_store(&reading.stop, true);
    for (uint32_t i = 0; i < 2; i++)
        pthread_join(threads[i], NULL);
    cr_log_close(reading.log);
}

/* ---- pruning ---- */

static struct cr_log_floor wanted_floor;
static uint32_t floors_seen[2];

/* The log begins at the old floor or the new one, and has every record from there on. */
static void check_pruned_copy(void)
{
    for (uint64_t seed = 0; seed < 4; seed++) {
        struct cr_memory_disk *original = begin_copy();
        struct cr_prng prng = cr_prng_stream(seed, 9, floors_seen[1]);
        struct cr_log *log;
        uint8_t body[BODY_MAX];
        enum cr_log_kind kind;
        size_t count;
        if (seed > 0) cr_memory_disk_crash(test_disk, &prng);
        assert_int_equal(open_log("log", 200, &log), CR_OK);
        struct cr_log_floor floor = cr_log_floor(log);
        if (floor.commit > 0) assert_memory_equal(&floor, &wanted_floor, sizeof floor);
        assert_int_equal(file_bytes("log/00000000.seg") < 0, floor.commit > 0);
        floors_seen[floor.commit > 0]++;
        append_many(log, 3, NULL);
        while (floor.position.sequence <= 203)
            assert_int_equal(cr_log_next(log, &floor.position, &kind, body, sizeof body, &count),
                             CR_OK);
        cr_log_close(log);
        end_copy(original);
    }
}

/* Prunes half of the records of one log, then all records of another. */
static void pruning_survives_a_crash_after_each_call(void **state)
{
    struct cr_log_position positions[200];
    struct cr_log *log;
    (void)state;
    for (uint32_t all = 0; all < 2; all++) {
        use_new_disk();
        assert_int_equal(open_log("log", 0, &log), CR_OK);
        append_many(log, 200, positions);
        fault->after = check_pruned_copy;
        for (uint32_t i = 0; i < 2 * all; i++)
            assert_int_equal(cr_log_begin_segment(log, &failure), CR_OK);
        wanted_floor =
            (struct cr_log_floor){7, all ? cr_log_end(log) : positions[100], {3, genesis}};
        assert_int_equal(cr_log_prune(log, &wanted_floor, &failure), CR_OK);
        assert_int_equal(file_bytes("log/00000001.seg"), -1);
        cr_log_close(log);
    }
    assert_true(floors_seen[0] > 0 && floors_seen[1] > 0);
}

static void a_damaged_floor_is_corrected_or_refused(void **state)
{
    struct cr_log_position positions[200];
    struct cr_log *log;
    (void)state;
    assert_int_equal(open_log("log", 0, &log), CR_OK);
    append_many(log, 200, positions);
    const struct cr_log_floor floor = {.commit = 7, .position = positions[100]};
    assert_int_equal(cr_log_prune(log, &floor, &failure), CR_OK);
    cr_log_close(log);
    for (uint64_t byte = 0; byte < (uint64_t)file_bytes("log/floor"); byte++) {
        struct cr_memory_disk *original = begin_copy();
        cr_memory_disk_flip(test_disk, "log/floor", 8 * byte);
        assert_int_equal(open_log("log", 0, &log), CR_OK);
        struct cr_log_floor stored;
        assert_int_equal(cr_log_floor_read(test_files, log->folder, &genesis, &stored), CR_OK);
        assert_memory_equal(&stored, &floor, sizeof floor);
        cr_log_close(log);
        end_copy(original);
    }
    for (uint32_t i = 0; i < 4; i++) { /* each file restores the other */
        const char *name = i % 2 ? "log/floor" : "log/floor.copy";
        file_write(name, 12, (const uint8_t *)"no", 2);
        if (i >= 2) assert_true(cr_files_remove(test_files, CR_NO_FOLDER, name));
        assert_int_equal(open_log("log", 0, &log), CR_OK);
        assert_int_equal(cr_log_floor(log).commit, floor.commit);
        cr_log_close(log);
    }
    assert_true(cr_files_remove(test_files, CR_NO_FOLDER, "log/floor.copy"));
    file_write("log/floor", 12, (const uint8_t *)"no", 2);
    assert_int_equal(open_log("log", 0, &log), CR_ERR_CORRUPT);
    assert_true(cr_files_remove(test_files, CR_NO_FOLDER, "log/floor"));
    assert_int_equal(open_log("log", 0, &log), CR_ERR_CORRUPT);
}

/* Version 0.4.0 has replaced a pruned log by a whole one, and has left the copy of the floor. */
static void the_floor_of_a_former_log_deletes_nothing(void **state)
{
    struct cr_log_position positions[200];
    struct cr_log *log;
    uint8_t bytes[CR_LOG_FLOOR_BYTES];
    (void)state;
    assert_int_equal(open_log("log", 0, &log), CR_OK);
    append_many(log, 200, positions);
    cr_log_close(log);
    const struct cr_log_floor floor = {.commit = 7, .position = positions[100]};
    cr_log_floor_encode(&floor, &genesis, bytes);
    const int fd = cr_files_open(test_files, CR_NO_FOLDER, "log/floor.copy", O_WRONLY | O_CREAT);
    assert_true(cr_files_write(test_files, fd, bytes, sizeof bytes, 0));
    cr_files_close(test_files, fd);
    assert_int_equal(open_log("log", 0, &log), CR_OK);
    assert_int_equal(cr_log_floor(log).commit, 0);
    assert_true(cr_files_has(test_files, CR_NO_FOLDER, "log/00000000.seg"));
    cr_log_close(log);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DISK_TEST(pruning_survives_a_crash_after_each_call),
        DISK_TEST(a_damaged_floor_is_corrected_or_refused),
        DISK_TEST(the_floor_of_a_former_log_deletes_nothing),
        DISK_TEST(round_trip),
        DISK_TEST(documented_bytes),
        DISK_TEST(reading_edges),
        DISK_TEST(sizes),
        DISK_TEST(torn_at_every_byte),
        DISK_TEST(reader_finds_damage),
        DISK_TEST(foreign_records),
        DISK_TEST(misplaced_records),
        DISK_TEST(old_tail_does_not_return),
        DISK_TEST(old_segments_are_not_read),
        DISK_TEST(refusals),
        DISK_TEST(every_failing_call),
        DISK_TEST(no_space),
        DISK_TEST(the_first_segment_is_zeroed),
        DISK_TEST(choppy_calls),
        DISK_TEST(killed_after_every_call),
        DISK_TEST(power_lost_after_every_call),
        DISK_TEST(readers_beside_the_writer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
