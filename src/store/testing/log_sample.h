/* SPDX-License-Identifier: Apache-2.0 */
/* log_sample.h: a log with small segments, whose records follow from their numbers. */
#ifndef CR_STORE_TESTING_LOG_SAMPLE_H
#define CR_STORE_TESTING_LOG_SAMPLE_H

#include "store/log/log_internal.h"
#include "store/testing/disk.h"

enum {
    SEGMENT = 4096,
    BODY_MAX = 900,
};

static const struct cr_hash genesis = {{1, 2, 3}};
static const struct cr_hash other_genesis = {{4, 5, 6}};
static struct cr_store_failure failure;

static inline struct cr_log_options small(void)
{
    return (struct cr_log_options){
        .segment_bytes = SEGMENT, .buffer_bytes = 2048, .io = test_files};
}

/* Opens the log with the production sizes. */
static inline enum cr_err open_real(const char *path, uint64_t durable, struct cr_log **log)
{
    struct cr_log_options options = cr_log_options_default;
    options.io = test_files;
    return cr_log_open_with(path, &genesis, durable, &options, log, &failure);
}

/* The record with this number: its kind, length and bytes follow from the number alone. */
static inline size_t body_of(uint64_t sequence, uint8_t body[BODY_MAX], enum cr_log_kind *kind)
{
    struct cr_prng prng = cr_prng_stream(7, 1, sequence);
    const size_t count = cr_prng_below(&prng, 8) == 0 ? cr_prng_below(&prng, BODY_MAX + 1)
                                                      : cr_prng_below(&prng, 120);
    for (size_t i = 0; i < count; i++)
        body[i] = (uint8_t)cr_prng_next(&prng);
    *kind = cr_prng_below(&prng, 3) == 0 ? CR_LOG_COMMIT : CR_LOG_VERTEX;
    return count;
}

static inline enum cr_err open_log(const char *path, uint64_t durable, struct cr_log **log)
{
    const struct cr_log_options options = small();
    memset(&failure, 0, sizeof failure);
    const enum cr_err err = cr_log_open_with(path, &genesis, durable, &options, log, &failure);
    assert_int_equal(failure.err, err);
    assert_int_equal(failure.text[0] != '\0', err != CR_OK);
    return err;
}

static inline enum cr_err append_next(struct cr_log *log, struct cr_log_position *position)
{
    uint8_t body[BODY_MAX];
    enum cr_log_kind kind;
    const uint64_t sequence = cr_log_end(log).sequence;
    const size_t count = body_of(sequence, body, &kind);
    const size_t first = sequence % 3 == 0 ? count / 2 : count;
    const enum cr_err err =
        cr_log_append(log, kind, body, first, body + first, count - first, position, &failure);
    if (err == CR_OK) assert_true(position->sequence == sequence);
    return err;
}

static inline void append_many(struct cr_log *log, uint64_t count,
                               struct cr_log_position *positions)
{
    struct cr_log_position ignored;
    for (uint64_t i = 0; i < count; i++) {
        struct cr_log_position *position = positions != NULL ? &positions[i] : &ignored;
        assert_int_equal(append_next(log, position), CR_OK);
        if (i % 5 == 4) assert_int_equal(cr_log_write(log, &failure), CR_OK);
        if (i % 7 == 6) assert_int_equal(cr_log_sync(log, &failure), CR_OK);
    }
    assert_int_equal(cr_log_sync(log, &failure), CR_OK);
}

/* Walks the log and checks every record; returns how many there are. */
static inline uint64_t check_log(struct cr_log *log)
{
    uint8_t expected[BODY_MAX];
    uint8_t body[BODY_MAX];
    enum cr_log_kind expected_kind;
    enum cr_log_kind kind;
    size_t count;
    struct cr_log_position position = {.sequence = 1};
    for (;;) {
        const struct cr_log_position here = position;
        const enum cr_err err = cr_log_next(log, &position, &kind, body, sizeof body, &count);
        if (err == CR_ERR_NOT_FOUND) break;
        assert_int_equal(err, CR_OK);
        const size_t expected_count = body_of(here.sequence, expected, &expected_kind);
        assert_int_equal(kind, expected_kind);
        assert_int_equal(count, expected_count);
        assert_memory_equal(body, expected, count);
        /* The place before the step names the record as well. */
        assert_int_equal(cr_log_read(log, &here, &kind, body, sizeof body, &count), CR_OK);
        assert_memory_equal(body, expected, count);
    }
    assert_true(position.sequence == cr_log_durable(log) + 1);
    return cr_log_durable(log);
}

/* Walks from the first record to the first error. */
static inline enum cr_err walk_log(struct cr_log *log)
{
    uint8_t body[SEGMENT]; /* a damaged length may fill a segment */
    enum cr_log_kind kind;
    size_t count;
    struct cr_log_position position = {.sequence = 1};
    enum cr_err err;
    do
        err = cr_log_next(log, &position, &kind, body, sizeof body, &count);
    while (err == CR_OK);
    return err;
}

/* The log does not pass for one that has all of these records. */
static inline void assert_incomplete(const char *path, uint64_t durable)
{
    struct cr_log *log;
    const enum cr_err err = open_log(path, durable, &log);
    if (err == CR_ERR_CORRUPT) return;
    assert_int_equal(err, CR_OK);
    assert_int_equal(walk_log(log), CR_ERR_CHECKSUM);
    cr_log_close(log);
}

/* Goal: the folder holds exactly the first records, at least `least`, and accepts more. */
static inline uint64_t check_folder(const char *path, uint64_t durable, uint64_t least)
{
    struct cr_log *log;
    assert_int_equal(open_log(path, durable, &log), CR_OK);
    const uint64_t found = check_log(log);
    assert_true(found >= least);
    append_many(log, 3, NULL);
    cr_log_close(log);
    assert_int_equal(open_log(path, found + 3, &log), CR_OK);
    assert_true(check_log(log) == found + 3);
    struct cr_log_stats stats;
    cr_log_stats(log, &stats);
    assert_true(stats.torn_bytes_cut == 0); /* nothing was left of what had been cut */
    cr_log_close(log);
    return found;
}

static inline void make_log(const char *path, uint64_t count, struct cr_log_position *positions)
{
    struct cr_log *log;
    assert_int_equal(open_log(path, 0, &log), CR_OK);
    append_many(log, count, positions);
    cr_log_close(log);
}

/* Makes a log that has just started its second segment; returns its length. */
static inline uint64_t make_short_log(const char *path, struct cr_log_position *positions,
                                      struct cr_log_position *end)
{
    struct cr_log *log;
    uint64_t count = 0;
    assert_int_equal(open_log(path, 0, &log), CR_OK);
    while (cr_log_end(log).segment == 0 || cr_log_end(log).offset < 400)
        append_many(log, 1, &positions[count++]);
    *end = cr_log_end(log);
    cr_log_close(log);
    return count;
}

#endif
