/* SPDX-License-Identifier: Apache-2.0 */
#include "fuzz.h"

#include <string.h>

#include "host/state_sync.h"

static bool accept_all(const struct cr_hash *origin, const struct cr_public_key *key,
                       const uint8_t *signature)
{
    (void)origin, (void)key, (void)signature;
    return true;
}

static void read_paths(struct cr_reader body)
{
    struct cr_subtree_path path;
    for (size_t at = 0; cr_subtree_path_read(&body, &path); at = body.position) {
        uint8_t again[CR_SUBTREE_PATH_BYTES_MAX];
        struct cr_writer writer = cr_writer_of(again, sizeof again);
        cr_subtree_path_write(&writer, &path);
        CR_ASSERT(writer.position == body.position - at);
        CR_ASSERT(memcmp(again, body.bytes + at, writer.position) == 0);
    }
}

/* Every signature passes, so that the table and the summary behind them are reached. */
static void read_proof(struct cr_reader body)
{
    static struct cr_proven_epoch from, to;
    const struct cr_snapshot_checker checker = {.verify = accept_all};
    struct cr_ledger_head head;
    from.number = from.validators[0].stake = from.count = 1;
    if (cr_snapshot_proof_check(&checker, &from, &body, &to, &head) < CR_PROOF_FORGED)
        CR_ASSERT(to.number > from.number && to.count <= CR_VALIDATORS_MAX);
}

/* A frame of a state sync. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    struct cr_state_message message;
    struct cr_subtree subtree;
    uint8_t again[CR_STATE_HEAD_BYTES];
    struct cr_writer writer = cr_writer_of(again, sizeof again);
    if (!cr_state_message_decode(bytes, bytes_count, &message)) return 0;
    cr_state_message_begin(&writer, &message);
    CR_ASSERT(memcmp(again, bytes, sizeof again) == 0);
    const struct cr_subtree_ref unknown = {.path.depth = (uint8_t)message.number, .digest = {{1}}};
    read_paths(message.body);
    read_proof(message.body);
    CR_ASSERT(!cr_subtree_read(&message.body, &unknown, &subtree));
    return 0;
}
