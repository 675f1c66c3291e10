/* SPDX-License-Identifier: Apache-2.0 */
#include "peer/timeouts.h"

enum {
    SUB_LOG2 = 3,
    SUB = 1 << SUB_LOG2,
    SAMPLES_MIN = 64,   /* for a P99 */
    SAMPLES_MAX = 4096, /* then all counts are halved */
    SAMPLE_US_MAX = 256 * 1000 * 1000,
    BACKOFF_ANSWERS = 128, /* the back-off alone then lets 1 % of the requests time out */
};

static uint32_t bucket_of(uint32_t us)
{
    if (us < SUB) return us;
    const uint32_t shift = 31 - (uint32_t)__builtin_clz(us) - SUB_LOG2;
    return shift * SUB + (us >> shift);
}

/* The end of its bucket. */
static uint32_t p99_us(const struct cr_answer_times *times)
{
    uint32_t bucket = CR_ANSWER_BUCKETS;
    for (uint32_t slower = 0; slower <= times->count / 100;)
        slower += times->buckets[--bucket];
    return bucket < SUB ? bucket + 1 : (bucket % SUB + SUB + 1) << (bucket / SUB - 1);
}

static void halve_counts(struct cr_answer_times *times)
{
    times->count = 0;
    for (uint32_t i = 0; i < CR_ANSWER_BUCKETS; i++) {
        times->buckets[i] /= 2;
        times->count += times->buckets[i];
    }
}

/* RFC 6298, 2.2 and 2.3. */
static void smooth(struct cr_answer_times *times, uint32_t us)
{
    const uint32_t mean_us = times->smoothed_us;
    const uint32_t error_us = us > mean_us ? us - mean_us : mean_us - us;
    times->variation_us = times->count == 0 ? us / 2 : (3 * times->variation_us + error_us) / 4;
    times->smoothed_us = times->count == 0 ? us : (7 * mean_us + us) / 8;
}

static void add_sample(struct cr_answer_times *times, uint32_t us)
{
    smooth(times, us);
    times->buckets[bucket_of(us)]++;
    if (++times->count == SAMPLES_MAX) halve_counts(times);
    const uint32_t usual_us = times->count < SAMPLES_MIN
                                  ? times->smoothed_us + 4 * times->variation_us + 1
                                  : p99_us(times) * 3 / 2;
    times->timeout_us = cr_max32(usual_us, times->backoff_us);
}

void cr_answer_times_add(struct cr_answer_times *times, uint64_t took_us)
{
    times->backoff_us -= times->backoff_us / BACKOFF_ANSWERS;
    add_sample(times, (uint32_t)cr_min(took_us, SAMPLE_US_MAX));
}

void cr_answer_times_add_timeout(struct cr_answer_times *times, uint64_t waited_us)
{
    times->backoff_us = (uint32_t)cr_min(2 * waited_us, SAMPLE_US_MAX);
    add_sample(times, times->backoff_us);
}
