/* SPDX-License-Identifier: Apache-2.0 */
/* Whether docs/spec/bounds.md gives each limit the value that the code has. A limit that is
 * added to that page is added here. Its value may be in docs/reference/sizes.md instead. */
#include "base/testing/unit.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/backoff.h"
#include "config/config.h"
#include "consensus/chain.h"
#include "consensus/schedule.h"
#include "core/certify.h"
#include "core/core_internal.h"
#include "host/host.h"
#include "host/wall_clock.h"
#include "net/conn.h"
#include "net/gate.h"
#include "net/net.h"
#include "net/outbox.h"
#include "node/node_internal.h"
#include "node/peers/log_server.h"
#include "node/pipeline/disk.h"
#include "node/pipeline/executor.h"
#include "peer/budget.h"
#include "peer/peer_score.h"
#include "store/log/log.h"
#include "verify/batch.h"
#include "verify/verify.h"
#include "wire/log_record.h"
#include "wire/tx.h"

static const struct limit {
    const char *name;
    uint64_t value;
    const char *words; /* how the document says it, if not by the number */
} limits[] = {
    {"CR_ATTEST_KEPT", CR_ATTEST_KEPT, NULL},
    {"CR_AUTHOR_WORDS", CR_AUTHOR_WORDS, "two 64-bit words"},
    {"CR_BACKOFF_FAULT_US", CR_BACKOFF_FAULT_US, NULL},
    {"CR_BATCH_ITEMS_MAX", CR_BATCH_ITEMS_MAX, NULL},
    {"CR_BATCH_WORK_NS", CR_BATCH_WORK_NS, NULL},
    {"CR_BLAME_CHECKS_BURST", CR_BLAME_CHECKS_BURST, NULL},
    {"CR_BLAME_CHECKS_PER_S", CR_BLAME_CHECKS_PER_S, NULL},
    {"CR_BLAME_CLIENTS_BURST", CR_BLAME_CLIENTS_BURST, NULL},
    {"CR_BLAME_CLIENTS_PER_S", CR_BLAME_CLIENTS_PER_S, NULL},
    {"CR_BLAME_REQUESTS_BURST", CR_BLAME_REQUESTS_BURST, NULL},
    {"CR_BLAME_REQUESTS_PER_S", CR_BLAME_REQUESTS_PER_S, NULL},
    {"CR_BUCKETS", CR_BUCKETS, NULL},
    {"CR_BUCKETS_LOG2", CR_BUCKETS_LOG2, NULL},
    {"CR_BUDGET_BARS_PER_S", CR_BUDGET_BARS_PER_S, NULL},
    {"CR_BUDGET_HAVES_PER_S", CR_BUDGET_HAVES_PER_S, NULL},
    {"CR_BUDGET_BURST_MS", CR_BUDGET_BURST_MS, "two seconds' worth"},
    {"CR_BUDGET_BUSY_PERCENT", CR_BUDGET_BUSY_PERCENT, "a quarter of a core"},
    {"CR_BUDGET_READ_PER_S", CR_BUDGET_READ_PER_S, NULL},
    {"CR_BUDGET_REQUESTS_PER_S", CR_BUDGET_REQUESTS_PER_S, NULL},
    {"CR_BUDGET_SENT_PER_S", CR_BUDGET_SENT_PER_S, NULL},
    {"CR_BUDGET_USELESS_PER_S", CR_BUDGET_USELESS_PER_S, NULL},
    {"CR_CERTIFY_BATCH_MAX", CR_CERTIFY_BATCH_MAX, NULL},
    {"CR_CERTIFY_OLD_VOTES_MAX", CR_CERTIFY_OLD_VOTES_MAX, NULL},
    {"CR_CERTIFY_OPEN", CR_CERTIFY_OPEN, NULL},
    {"CR_CERTIFY_SERVED_MAX", CR_CERTIFY_SERVED_MAX, NULL},
    {"CR_CLOCK_DRIFT_MS", CR_CLOCK_DRIFT_MS, NULL},
    {"CR_CLOCK_PATIENCE_US", CR_CLOCK_PATIENCE_US, NULL},
    {"CR_CONFIG_NAME_BYTES", CR_CONFIG_NAME_BYTES, NULL},
    {"CR_CONN_STREAM_WINDOW", CR_CONN_STREAM_WINDOW, NULL},
    {"CR_DISK_ITEMS_MAX", CR_DISK_ITEMS_MAX, NULL},
    {"CR_DISK_LINGER_MS", CR_DISK_LINGER_MS, NULL},
    {"CR_DISK_IDLE_LINGER_MS", CR_DISK_IDLE_LINGER_MS, NULL},
    {"CR_DISK_PAUSE_MS", CR_DISK_PAUSE_MS, NULL},
    {"CR_DISK_PUT_OFF_BYTES", CR_DISK_PUT_OFF_BYTES, NULL},
    {"CR_EPOCH_ROUNDS_MIN", CR_EPOCH_ROUNDS_MIN, NULL},
    {"CR_EVIDENCE_BYTES_MAX", CR_EVIDENCE_BYTES_MAX, NULL},
    {"CR_EVIDENCE_MAX", CR_EVIDENCE_MAX, NULL},
    {"CR_EXECUTOR_COMMITS_MAX", CR_EXECUTOR_COMMITS_MAX, NULL},
    {"CR_FETCH_REFS_MAX", CR_FETCH_REFS_MAX, NULL},
    {"CR_FRAME_BYTES_MAX", CR_FRAME_BYTES_MAX, NULL},
    {"CR_GATE_HALF_OPEN_MAX", CR_GATE_HALF_OPEN_MAX, NULL},
    {"CR_GATE_HOST_MAX", CR_GATE_HOST_MAX, NULL},
    {"CR_GC_DEPTH", CR_GC_DEPTH, NULL},
    {"CR_HASH_BYTES", CR_HASH_BYTES, NULL},
    {"CR_HEADER_BYTES_MAX", CR_HEADER_BYTES_MAX, NULL},
    {"CR_HELPERS", CR_HELPERS, NULL},
    {"CR_HELP_MAX", CR_HELP_MAX, NULL},
    {"CR_HOST_BODIES_MAX", CR_HOST_BODIES_MAX, NULL},
    {"CR_HOST_RANGE_JOBS_MAX", CR_HOST_RANGE_JOBS_MAX, NULL},
    {"CR_KEY_BYTES_MAX", CR_KEY_BYTES_MAX, "the largest of each row"},
    {"CR_LOG_RECORD_BYTES_MAX", CR_LOG_RECORD_BYTES_MAX, NULL},
    {"CR_LOG_SEGMENT_BYTES", CR_LOG_SEGMENT_BYTES, NULL},
    {"CR_LOG_SERVER_REQUESTS_MAX", CR_LOG_SERVER_REQUESTS_MAX, NULL},
    {"CR_MLDSA44_KEY_BYTES", CR_MLDSA44_KEY_BYTES, NULL},
    {"CR_MLDSA44_SIG_BYTES", CR_MLDSA44_SIG_BYTES, NULL},
    {"CR_MLDSA65_KEY_BYTES", CR_MLDSA65_KEY_BYTES, NULL},
    {"CR_MLDSA65_SIG_BYTES", CR_MLDSA65_SIG_BYTES, NULL},
    {"CR_MLDSA87_KEY_BYTES", CR_MLDSA87_KEY_BYTES, NULL},
    {"CR_MLDSA87_SIG_BYTES", CR_MLDSA87_SIG_BYTES, NULL},
    {"CR_NET_QUEUE_BYTES_MAX", CR_NET_QUEUE_BYTES_MAX, NULL},
    {"CR_NODE_BODY_BYTES_MAX", CR_NODE_BODY_BYTES_MAX, NULL},
    {"CR_NODE_BODY_BYTES_MIN", CR_NODE_BODY_BYTES_MIN, "between 128 and"},
    {"CR_OLD_PARENTS_MAX", CR_OLD_PARENTS_MAX, NULL},
    {"CR_OUTBOX_FRAMES_MAX", CR_OUTBOX_FRAMES_MAX, NULL},
    {"CR_PATH_BYTES_MAX", CR_PATH_BYTES_MAX, NULL},
    {"CR_PAYLOAD_BYTES_MAX", CR_PAYLOAD_BYTES_MAX, NULL},
    {"CR_PAYLOAD_TXS_MAX", CR_PAYLOAD_TXS_MAX, NULL},
    {"CR_ROUNDS_AHEAD", CR_ROUNDS_AHEAD, NULL},
    {"CR_ROUND_WINDOW", CR_ROUND_WINDOW, NULL},
    {"CR_SCHEDULE_STATE_BYTES", CR_SCHEDULE_STATE_BYTES, NULL},
    {"CR_SCHEDULE_WINDOW", CR_SCHEDULE_WINDOW, NULL},
    {"CR_SCORE_WINDOW", CR_SCORE_WINDOW, NULL},
    {"CR_SIG_BYTES_MAX", CR_SIG_BYTES_MAX, "the largest of each row"},
    {"CR_HELD_VERTICES_MAX", CR_HELD_VERTICES_MAX, NULL},
    {"CR_HOST_BARS_MAX", CR_HOST_BARS_MAX, NULL},
    {"CR_STEP_ACCEPTS_MAX", CR_STEP_ACCEPTS_MAX, NULL},
    {"CR_SYNC_BYTES_MAX", CR_SYNC_BYTES_MAX, NULL},
    {"CR_SYNC_COMMITS_MAX", CR_SYNC_COMMITS_MAX, NULL},
    {"CR_SYNC_LANES", CR_SYNC_LANES, NULL},
    {"CR_SYNC_RECORD_BYTES_MAX", CR_SYNC_RECORD_BYTES_MAX, NULL},
    {"CR_SYNC_CLAIMS_KEPT", CR_SYNC_CLAIMS_KEPT, NULL},
    {"CR_TX_BYTES_MAX", CR_TX_BYTES_MAX, NULL},
    {"CR_TX_MANY", CR_TX_MANY, NULL},
    {"CR_VARIANTS_MAX", CR_VARIANTS_MAX, NULL},
    {"CR_VERIFY_CLIENTS_MAX", CR_VERIFY_CLIENTS_MAX, NULL},
    {"CR_VERIFY_JOBS_MAX", CR_VERIFY_JOBS_MAX, NULL},
    {"CR_VERTEX_BYTES_MAX", CR_VERTEX_BYTES_MAX, NULL},
    {"CR_WALL_JUMP_MS", CR_WALL_JUMP_MS, NULL},
    {"CR_WALL_PATIENCE_US", CR_WALL_PATIENCE_US, NULL},
};

static char document[256 * 1024];

/* ---- how a value can be written ---- */

static bool ends_in(const char *name, const char *end)
{
    const size_t count = strlen(name), end_count = strlen(end);
    return count >= end_count && strcmp(name + count - end_count, end) == 0;
}

/* 131072: "131,072" */
static const char *with_commas(uint64_t value)
{
    static char out[32];
    char digits[24];
    const int count = snprintf(digits, sizeof digits, "%" PRIu64, value);
    size_t at = 0;
    for (int i = 0; i < count; i++) {
        if (i > 0 && (count - i) % 3 == 0) out[at++] = ',';
        out[at++] = digits[i];
    }
    out[at] = 0;
    return out;
}

static bool is_number(char c)
{
    return (c >= '0' && c <= '9') || c == ',' || c == '.';
}

/* Whether `text` has this number with this unit; not as a part of another number. */
static bool says(const char *text, uint64_t value, const char *unit)
{
    char wanted[64];
    const int count = snprintf(wanted, sizeof wanted, "%s%s", with_commas(value), unit);
    for (const char *at = strstr(text, wanted); at; at = strstr(at + 1, wanted)) {
        const bool begins = at == text || !is_number(at[-1]);
        const char *behind = at + count;
        if (begins && !(is_number(behind[0]) && is_number(behind[1]))) return true;
    }
    return false;
}

static bool says_limit(const char *text, const struct limit *limit)
{
    static const struct unit {
        const char *end; /* of the name; "": of any */
        uint64_t factor;
        const char *text;
    } units[] = {{"", 1, ""},
                 {"", 1024, " KiB"},
                 {"", UINT64_C(1024) * 1024, " MiB"},
                 {"_S", 1000000, " MB/s"},
                 {"_MS", 1, " ms"},
                 {"_MS", 1000, " s"},
                 {"_US", 1000, " ms"},
                 {"_US", 1000000, " s"},
                 {"_NS", 1000, " µs"}};
    if (limit->words) return strstr(text, limit->words) != NULL;
    for (size_t i = 0; i < CR_COUNT_OF(units); i++) {
        if (ends_in(limit->name, units[i].end) && limit->value % units[i].factor == 0 &&
            says(text, limit->value / units[i].factor, units[i].text))
            return true;
    }
    return limit->value == UINT64_C(1536) * 1024 && strstr(text, "1.5 MiB");
}

/* ---- the document ---- */

static void append_page(const char *path)
{
    const size_t used = strlen(document), room = sizeof document - 1 - used;
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    const size_t count = fread(document + used, 1, room, file);
    assert_true(count > 0 && count < room);
    assert_int_equal(fclose(file), 0);
    document[used + count] = 0;
}

static void read_document(void)
{
    document[0] = 0;
    append_page(CR_SOURCE_DIR "/docs/reference/sizes.md");
    append_page(CR_SOURCE_DIR "/docs/spec/bounds.md");
    /* Each row of a table ends a part, as an empty line does. */
    for (char *at = document; *at; at++) {
        if (at[0] == '\n' && (at[1] == '\n' || at[1] == '|')) at[0] = 0x1e;
    }
}

static bool is_documented(const struct limit *limit)
{
    char quoted[80], part[4096];
    (void)snprintf(quoted, sizeof quoted, "`%s`", limit->name);
    for (const char *at = strstr(document, quoted); at; at = strstr(at + 1, quoted)) {
        const char *begin = at, *end = strchr(at, 0x1e);
        while (begin > document && begin[-1] != 0x1e)
            begin--;
        const size_t count = end ? (size_t)(end - begin) : strlen(begin);
        assert_true(count < sizeof part);
        memcpy(part, begin, count);
        part[count] = 0;
        if (says_limit(part, limit)) return true;
    }
    return false;
}

static void values_are_those_of_the_code(void **state)
{
    (void)state;
    read_document();
    for (size_t i = 0; i < CR_COUNT_OF(limits); i++) {
        if (!is_documented(&limits[i]))
            fail_msg("neither sizes.md nor bounds.md says that %s is %" PRIu64, limits[i].name,
                     limits[i].value);
    }
}

static void every_documented_limit_is_compared(void **state)
{
    (void)state;
    document[0] = 0;
    append_page(CR_SOURCE_DIR "/docs/spec/bounds.md");
    for (const char *at = strstr(document, "`CR_"); at; at = strstr(at + 1, "`CR_")) {
        const size_t count = strcspn(at + 1, "`");
        bool known = false;
        for (size_t i = 0; i < CR_COUNT_OF(limits) && !known; i++)
            known = strlen(limits[i].name) == count && memcmp(at + 1, limits[i].name, count) == 0;
        if (!known) fail_msg("add %.*s to limits_doc_test.c", (int)count, at + 1);
    }
}

/* The page for users repeats some values without their names. */
static void overview_has_the_values_of_the_code(void **state)
{
    (void)state;
    document[0] = 0;
    append_page(CR_SOURCE_DIR "/docs/reference/limits.md");
    assert_true(says(document, CR_VALIDATORS_MAX, " validators"));
    assert_true(says(document, CR_STATE_KEY_BYTES_MAX, " bytes in a key"));
    assert_true(says(document, CR_STATE_VALUE_BYTES_MAX, " in a value"));
    assert_true(says(document, CR_OPS_MAX, " operations"));
    assert_true(says(document, CR_TX_BYTES_MAX / 1024, " KiB in a transaction"));
    assert_true(says(document, CR_PROPOSAL_BYTES_MAX, " bytes in a proposal"));
    assert_true(says(document, CR_FUEL_MAX, " fuel"));
    assert_true(says(document, CR_HELD_VERTICES_MAX, " vertices"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(values_are_those_of_the_code),
                                       cmocka_unit_test(overview_has_the_values_of_the_code),
                                       cmocka_unit_test(every_documented_limit_is_compared)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
