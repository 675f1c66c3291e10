/* SPDX-License-Identifier: Apache-2.0 */
/* The digests of protocol 2, computed a second time from the calls to the host and the state
 * backend. */
#include "ledger/summary.h"

#include "crypto/sha256.h"
#include "ledger/entry.h"
#include "ledger/testing.h"
#include "ledger/testing/naive_tree.h"
#include "wire/testing/doc_sample.h"

enum { COMMITS = 12, LEAVES_MAX = 64, ENTRIES_MAX = 256 };

/* What the digests have to cover. */
static struct {
    uint8_t results[64 * 1024];
    size_t results_bytes;
    uint64_t timestamp_ms;
    uint32_t leaves_count;
    struct cr_hash leaves[LEAVES_MAX];
    uint32_t entries_count;
    struct naive_entry entries[ENTRIES_MAX];
} seen;

static void add_result(const void *bytes, size_t count)
{
    assert_true(count <= sizeof seen.results - seen.results_bytes);
    if (count > 0) memcpy(seen.results + seen.results_bytes, bytes, count);
    seen.results_bytes += count;
}

/* A leaf of the log, byte by byte. */
static void add_leaf(const struct cr_ledger_tx_result *result)
{
    uint8_t leaf[1 + 1 + 8 + 4 + 8 + 32 + 1 + 32] = {0, 1};
    const struct cr_hash ops = cr_hash_of(result->ops, result->ops_count);
    cr_store_le(leaf + 2, result->commit_index, 8);
    cr_store_le(leaf + 10, result->position, 4);
    cr_store_le(leaf + 14, 1000 + 10 * result->commit_index, 8);
    memcpy(leaf + 22, result->tx->id.bytes, 32);
    leaf[54] = (uint8_t)result->result;
    memcpy(leaf + 55, ops.bytes, 32);
    assert_true(seen.leaves_count < LEAVES_MAX);
    seen.leaves[seen.leaves_count++] = cr_sha256(leaf, sizeof leaf);
}

static void see_result(void *context, const struct cr_ledger_tx_result *result)
{
    world_on_result(context, result);
    if (result->result == CR_RESULT_DUPLICATE) return;
    const uint16_t count = (uint16_t)(result->ops ? result->ops_count : 0);
    const uint8_t ends[3] = {(uint8_t)result->result, (uint8_t)count, (uint8_t)(count >> 8)};
    add_result("\1", 1);
    add_result(result->tx->id.bytes, 32);
    add_result(ends, sizeof ends);
    add_result(result->ops, count);
    if (result->authentic) add_leaf(result);
}

static void see_entry(void *context, const struct cr_hash *key, const struct cr_state_value *value)
{
    (void)context;
    assert_true(seen.entries_count < ENTRIES_MAX);
    seen.entries[seen.entries_count++] = naive_entry(key, value->bytes, value->count);
}

static struct cr_hash top_of(const struct cr_state *state)
{
    seen.entries_count = 0;
    for (uint32_t bucket = 0; bucket < CR_BUCKETS; bucket++)
        state->scan(state->context, bucket, see_entry, NULL);
    return naive_top(seen.entries, seen.entries_count);
}

/* RFC 6962, 2.1. */
static struct cr_hash log_root(const struct cr_hash *leaves, uint32_t count)
{
    if (count == 0) return cr_sha256(NULL, 0);
    if (count == 1) return leaves[0];
    uint32_t left = 1;
    while (2 * left < count)
        left *= 2;
    uint8_t bytes[1 + 64] = {1};
    const struct cr_hash a = log_root(leaves, left), b = log_root(leaves + left, count - left);
    memcpy(bytes + 1, a.bytes, 32);
    memcpy(bytes + 33, b.bytes, 32);
    return cr_sha256(bytes, sizeof bytes);
}

/* The expected effects digest: the hash of the commit's 196-byte summary, encoded by hand. */
static struct cr_hash expected_digest(const struct world *world, const struct cr_hash *previous,
                                      const struct cr_hash *top)
{
    const struct cr_ledger_head *head = world_head(world);
    const struct cr_hash results = cr_hash_of(seen.results, seen.results_bytes);
    const struct cr_hash log = log_root(seen.leaves, seen.leaves_count);
    uint8_t bytes[196] = {'C', 'E', 'F', '2'};
    memcpy(bytes + 4, previous->bytes, 32);
    cr_store_le(bytes + 36, head->index, 8);
    memcpy(bytes + 44, head->commit_digest.bytes, 32);
    cr_store_le(bytes + 76, head->timestamp_ms, 8);
    cr_store_le(bytes + 84, head->txs_count, 8);
    memcpy(bytes + 92, results.bytes, 32);
    cr_store_le(bytes + 124, seen.leaves_count, 8);
    memcpy(bytes + 132, log.bytes, 32);
    memcpy(bytes + 164, top->bytes, 32);
    return cr_hash_of(bytes, sizeof bytes);
}

static void assert_digests(const struct world *world, const struct cr_hash *previous)
{
    const struct cr_ledger_head *head = world_head(world);
    const struct cr_hash top = top_of(&world->host.state);
    const struct cr_hash effects = expected_digest(world, previous, &top);
    assert_int_equal(head->checkpoint_index, head->index);
    assert_memory_equal(&head->state_root, &top, sizeof top);
    assert_memory_equal(&head->effects_digest, &effects, sizeof effects);
}

static struct world *open_2(void)
{
    struct world *world = world_new();
    memset(&seen, 0, sizeof seen);
    world->genesis.protocol = CR_PROTOCOL_2;
    world_set_validators(world, 4, 10);
    world->host.on_result = see_result;
    return world;
}

static void add_txs(struct world *world, uint64_t index)
{
    tx_begin(world, (uint32_t)(index % 3), index % 2 ? CR_TX_INDEPENDENT : 0);
    tx_put(world, index % 4 ? "often" : "rare", "value");
    tx_delete(world, "often");
    tx_transfer(world, 1, index == 3 ? WORLD_BALANCE + 1000 : 1);
    tx_end(world);
    tx_begin(world, 0, 0);
    tx_put(world, "forged", "");
    world->forged = index == 5;
    tx_end(world);
}

/* After the genesis and after each commit, with failures, a bad signature and expiries, and with a
 * restart from the head alone in the middle. */
static void digests_are_as_documented(void **state)
{
    (void)state;
    static const struct cr_hash none;
    struct world *world = open_2();
    void *memory = NULL;
    cr_ledger_start_genesis(world->ledger);
    assert_digests(world, &none);
    for (uint32_t i = 1; i <= COMMITS; i++) {
        const struct cr_hash previous = world_head(world)->effects_digest;
        seen.results_bytes = 0;
        if (i <= COMMITS - 2) add_txs(world, i);
        world->closing = i == 6;
        world_commit(world);
        assert_digests(world, &previous);
        if (i != 7) continue;
        const struct cr_ledger_head left = *world_head(world);
        memory = world_restart(world, &left);
    }
    assert_true(seen.leaves_count > COMMITS);
    world_close(world);
    free(memory);
}

/* A changed byte of a summary gives another digest; only complete ones are decoded. */
static void summaries_are_read_as_written(void **state)
{
    (void)state;
    struct world *world = open_2();
    struct cr_summary summary, again;
    uint8_t bytes[CR_SUMMARY_BYTES + 1], copy[CR_SUMMARY_BYTES];
    cr_ledger_start_genesis(world->ledger);
    assert_true(cr_summary_of(world_head(world), &summary));
    cr_summary_encode(&summary, bytes);
    for (uint32_t count = 0; count < CR_SUMMARY_BYTES; count++)
        assert_int_equal(cr_summary_decode(bytes, count, &again), CR_ERR_TRUNCATED);
    assert_int_equal(cr_summary_decode(bytes, sizeof bytes, &again), CR_ERR_TRAILING);
    for (uint32_t at = 4; at < CR_SUMMARY_BYTES; at++) {
        bytes[at] ^= 1;
        assert_int_equal(cr_summary_decode(bytes, CR_SUMMARY_BYTES, &again), CR_OK);
        cr_summary_encode(&again, copy);
        assert_memory_equal(copy, bytes, sizeof copy);
        const struct cr_hash digest = cr_summary_digest(&again);
        assert_false(cr_hash_equal(&digest, &world_head(world)->effects_digest));
        bytes[at] ^= 1;
    }
    bytes[3] = '1';
    assert_int_equal(cr_summary_decode(bytes, CR_SUMMARY_BYTES, &again), CR_ERR_MALFORMED);
    world_close(world);
}

/* The example of docs/spec/execution.md, "Summary", ends with the digest of all before it. */
static void the_documented_summary_has_its_digest(void **state)
{
    (void)state;
    uint8_t bytes[CR_SUMMARY_BYTES + CR_HASH_BYTES];
    struct cr_summary summary;
    assert_int_equal(cr_doc_sample("summary", bytes, sizeof bytes), sizeof bytes);
    assert_int_equal(cr_summary_decode(bytes, CR_SUMMARY_BYTES, &summary), CR_OK);
    assert_int_equal(summary.index, 7);
    const struct cr_hash digest = cr_summary_digest(&summary);
    assert_memory_equal(bytes + CR_SUMMARY_BYTES, &digest, sizeof digest);
}

/* The state keeps the result of a transaction until the transaction expires. */
static void the_state_has_recent_results(void **state)
{
    (void)state;
    struct world *world = open_2();
    struct cr_state_value value;
    struct cr_entry_recent recent;
    cr_ledger_start_genesis(world->ledger);
    world_commit(world);
    tx_begin(world, 0, CR_TX_INDEPENDENT);
    tx_put(world, "a", "b");
    tx_end(world);
    tx_begin(world, 1, CR_TX_INDEPENDENT);
    tx_delete(world, "a");
    tx_put(world, "c", "d");
    const struct cr_hash id = tx_end(world);
    world_commit(world);
    const struct cr_hash key = cr_entry_key(CR_ENTRY_RECENT, id.bytes, sizeof id.bytes);
    assert_true(world->host.state.get(world->host.state.context, &key, &value));
    assert_int_equal(cr_entry_decode_recent(value.bytes, value.count, &recent), CR_OK);
    assert_int_equal(recent.commit_index, 2);
    assert_int_equal(recent.position, 1);
    assert_int_equal(recent.result, CR_RESULT_OK);
    assert_int_equal(recent.ops_count, 2);
    assert_int_equal(recent.ops[0], CR_RESULT_NOT_OWNER);
    assert_int_equal(recent.ops[1], CR_RESULT_OK);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(digests_are_as_documented),
        cmocka_unit_test(summaries_are_read_as_written),
        cmocka_unit_test(the_documented_summary_has_its_digest),
        cmocka_unit_test(the_state_has_recent_results),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
