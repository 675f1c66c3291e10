/* SPDX-License-Identifier: Apache-2.0 */
/* history.h: executes the commits of a test's ledger as a node does, with records in a log and rows
 * in a state. */
#ifndef CR_STORE_TESTING_HISTORY_H
#define CR_STORE_TESTING_HISTORY_H

#include "ledger/testing.h"
#include "store/history/history.h"
#include "wire/commit_record.h"

/* Appends the commit that the world is building, as one vertex. Returns the place of its record. */
static inline struct cr_log_position world_log_commit(const struct world *world, struct cr_log *log,
                                                      struct cr_state_db *db)
{
    static const uint8_t signature[CR_MLDSA44_SIG_BYTES];
    static uint8_t bytes[CR_HEADER_BYTES_MAX + CR_SIG_BYTES_MAX];
    static struct cr_header header = {.epoch = 1, .validators_count = 1, .parent_digests = {{{1}}}};
    const uint32_t index = (uint32_t)world_head(world)->index + 1;
    struct cr_log_position position;
    struct cr_store_failure why;
    header.round = index + 1;
    header.payload_bytes = world->payload_bytes;
    header.payload_count = world->txs_count;
    header.payload_root = cr_hash_of(world->payload, world->payload_bytes);
    cr_authors_add(&header.parents, 0);
    size_t count = cr_vertex_encode_head(&header, CR_ALG_MLDSA44, signature, sizeof signature,
                                         bytes, sizeof bytes);
    const struct cr_ref ref = {header.round, 0, cr_header_digest(bytes, cr_header_bytes(&header))};
    assert_int_equal(cr_log_append(log, CR_LOG_VERTEX, bytes, count, world->payload,
                                   world->payload_bytes, &position, &why),
                     CR_OK);
    cr_state_db_put_vertex(db, index, &ref.digest, &position);
    const struct cr_commit commit = {.index = index,
                                     .previous = {{index > 1}},
                                     .epoch = 1,
                                     .row = CR_ROW_CLASSIC,
                                     .closing = world->closing,
                                     .leader_round = ref.round,
                                     .leaders_count = 1,
                                     .leaders = &ref,
                                     .vertices_count = 1,
                                     .vertices = &ref};
    count = cr_commit_record_encode(&(struct cr_commit_record){.scan.sequence = 1}, &commit, bytes,
                                    sizeof bytes);
    assert_int_equal(cr_log_append(log, CR_LOG_COMMIT, bytes, count, NULL, 0, &position, &why),
                     CR_OK);
    assert_int_equal(cr_log_sync(log, &why), CR_OK);
    return position;
}

#endif
