/* SPDX-License-Identifier: Apache-2.0 */
/* node_answers.h: the members that an answer must have, but that do not matter to a test. Each text
 * follows other members of an object. */
#ifndef CR_CLIENT_TESTING_NODE_ANSWERS_H
#define CR_CLIENT_TESTING_NODE_ANSWERS_H

#define SOME_HASH "\"abababababababababababababababababababababababababababababababab\""

/* After "key" and "value". */
#define REST_OF_RECORD ",\"owner\":" SOME_HASH ",\"version\":1"

/* After "ready", "genesis_id", "commit_index" and "epoch". */
#define REST_OF_STATUS                                                                  \
    ",\"chain\":\"test\",\"validator\":null,\"validator_index\":null,\"validators\":4," \
    "\"round\":1,\"ordered_index\":1,\"checkpoint_index\":0,\"degraded_level\":0,"      \
    "\"peers_up\":3,\"stake_up\":4,\"stake_quorum\":3,\"mempool_transactions\":0,"      \
    "\"syncing\":false,\"probing\":false,\"halted\":false,\"leaders_absent\":0,"        \
    "\"leaders_bad\":0,\"contradicted_by\":0,\"version\":\"test\","                     \
    "\"effects_digest\":" SOME_HASH ",\"state_root\":" SOME_HASH

/* After "operations", in the data of the event "transaction". */
#define REST_OF_EVENT                                                          \
    ",\"commit_index\":1,\"position\":0,\"timestamp_ms\":1,\"result\":\"ok\"," \
    "\"id\":" SOME_HASH ",\"account\":" SOME_HASH

#endif
