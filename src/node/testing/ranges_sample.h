/* SPDX-License-Identifier: Apache-2.0 */
/* ranges_sample.h: a log and a state of two commits, for tests of what peers get that request old
 * vertices. One test program includes it once. */
#ifndef CR_NODE_TESTING_RANGES_SAMPLE_H
#define CR_NODE_TESTING_RANGES_SAMPLE_H

#include "store/state/state.h"
#include "store/testing.h"
#include "wire/commit_record.h"

enum { NODES = 4, HORIZON = 4, EPOCH = 2, PAYLOAD = 100 * 1000 };

/* In the order of the log. The first two commits are made behind SECOND and behind LEFT. */
enum { OLD, FIRST, SECOND, THIRD, LEFT, OTHER_EPOCH, LATER, VERTICES };
static const struct {
    uint32_t round;
    uint64_t epoch;
    uint32_t payload_bytes;
} made[VERTICES] = {
    [OLD] = {HORIZON, EPOCH, 0}, /* below the horizon of the first commit */
    [FIRST] = {5, EPOCH, 0},           [SECOND] = {6, EPOCH, 0}, [THIRD] = {7, EPOCH, 0},
    [LEFT] = {6, EPOCH, PAYLOAD}, /* in no commit, accepted before the second one was made */
    [OTHER_EPOCH] = {9, EPOCH - 1, 0}, [LATER] = {8, EPOCH, 0},
};

static struct cr_log *chain_log;
static struct cr_state_db *db;
static struct cr_store_failure failure;
static struct cr_log_position at[VERTICES], commit_at[3];
static struct cr_ref refs[VERTICES];
static struct cr_hash previous;

static void append_vertex(uint32_t i)
{
    static const uint8_t signature[CR_MLDSA44_SIG_BYTES];
    static struct cr_header header;
    static uint8_t bytes[CR_HEADER_BYTES_MAX + CR_SIG_BYTES_MAX];
    static const uint8_t payload[PAYLOAD];
    memset(&header, 0, sizeof header);
    header.epoch = made[i].epoch;
    header.round = made[i].round;
    header.author = i % NODES;
    header.validators_count = NODES;
    header.timestamp_ms = i;
    header.payload_bytes = made[i].payload_bytes;
    header.payload_count = header.payload_bytes > 0;
    header.payload_root = cr_hash_of(payload, header.payload_bytes);
    for (uint32_t a = 0; a < NODES; a++) {
        cr_authors_add(&header.parents, a);
        header.parent_digests[a] = (struct cr_hash){{1, (uint8_t)a}};
    }
    const size_t count = cr_vertex_encode_head(&header, CR_ALG_MLDSA44, signature, sizeof signature,
                                               bytes, sizeof bytes);
    refs[i] = (struct cr_ref){header.round, header.author,
                              cr_header_digest(bytes, cr_header_bytes(&header))};
    assert_int_equal(cr_log_append(chain_log, CR_LOG_VERTEX, bytes, count, payload,
                                   header.payload_bytes, &at[i], &failure),
                     CR_OK);
}

static void append_commit(uint64_t index, const struct cr_ref *vertices, uint32_t count)
{
    static uint8_t bytes[4096];
    const struct cr_commit commit = {.index = index,
                                     .previous = previous,
                                     .epoch = EPOCH,
                                     .row = CR_ROW_CLASSIC,
                                     .leader_round = vertices[count - 1].round,
                                     .gc_round = HORIZON,
                                     .leaders_count = 1,
                                     .leaders = &vertices[count - 1],
                                     .vertices_count = count,
                                     .vertices = vertices};
    const struct cr_commit_record record = {.scan = {.sequence = 1}};
    const size_t used = cr_commit_record_encode(&record, &commit, bytes, sizeof bytes);
    assert_int_equal(
        cr_log_append(chain_log, CR_LOG_COMMIT, bytes, used, NULL, 0, &commit_at[index], &failure),
        CR_OK);
    previous = cr_commit_digest(&commit);
}

static void open_chain(void)
{
    static const struct cr_hash id = {{7}};
    struct cr_ledger_head head = {0};
    bool rebuilt;
    test_root_make();
    previous = (struct cr_hash){{0}};
    assert_int_equal(cr_log_open(path_of("log").text, &id, 0, &chain_log, &failure), CR_OK);
    for (uint32_t i = OLD; i <= SECOND; i++)
        append_vertex(i);
    append_commit(1, &refs[FIRST], 2);
    for (uint32_t i = THIRD; i <= OTHER_EPOCH; i++)
        append_vertex(i);
    append_commit(2, &refs[THIRD], 1);
    append_vertex(LATER);
    assert_int_equal(cr_log_sync(chain_log, &failure), CR_OK);

    assert_int_equal(cr_state_db_open(path_of("state").text, &id, &db, &head, &rebuilt, &failure),
                     CR_OK);
    assert_int_equal(cr_state_db_begin(db, &failure), CR_OK);
    for (uint64_t index = 1; index <= 2; index++)
        cr_state_db_put_commit(
            db, &(struct cr_commit_row){.index = index, .position = commit_at[index]});
    for (uint32_t i = FIRST; i <= THIRD; i++)
        cr_state_db_put_vertex(db, 2, &refs[i].digest, &at[i]);
    head.index = 2;
    assert_int_equal(cr_state_db_end(db, &head, &failure), CR_OK);
}

static void close_chain(void)
{
    cr_state_db_close(db);
    cr_log_close(chain_log);
    remove_tree(test_root);
}

#endif
