/* SPDX-License-Identifier: Apache-2.0 */
/* consensus_key.h: a file consensus.key has the secret, or refers to the signer process that has
 * it. The node uses both in the same way, from any thread. */
#ifndef CR_NODE_SIGNER_CONSENSUS_KEY_H
#define CR_NODE_SIGNER_CONSENSUS_KEY_H

#include <pthread.h>
#include <sys/un.h>

#include "node/signer/request.h"
#include "store/files.h"
#include "json/value.h"

/* After the path of a key file in the folder of a node. */
#define CR_NODE_KEY_NAMES_MODULE                                  \
    "names a hardware module, which only a signer may load: see " \
    "docs/reference/hardware.md#consensus-keys"

/* Why the last request to a signer has failed. */
enum cr_signer_fault { CR_SIGNER_IS_SILENT, CR_SIGNER_DISK_IS_FULL, CR_SIGNER_TOKEN_IS_AWAY };

struct cr_consensus_key {
    struct cr_public_key public;
    struct cr_secret_key *secret; /* NULL: the signer has it */
    struct sockaddr_un signer;
    struct cr_token_label label; /* in the token of that signer, as the file says */
    pthread_mutex_t lock;
    int connection;        /* -1: none */
    int polled;            /* the connection of cr_consensus_key_poll; -1: none */
    enum cr_key_use asked; /* on that one; 0: no answer is outstanding */
    bool is_hurried;       /* a use waits 1 s at most; if it fails so, it sets the next */
    bool is_away;          /* a use fails at once */
    _Atomic enum cr_signer_fault fault;
};

/* Both: NULL if out of memory, or the path is too long. The first takes `secret`. */
struct cr_consensus_key *cr_consensus_key_of(struct cr_secret_key *secret);
struct cr_consensus_key *cr_consensus_key_at(const char *socket,
                                             const struct cr_public_key *public);
/* The contents of a file that refers to a signer. */
json_t *cr_consensus_key_reference(const struct cr_consensus_key *key);
/* Both: NULL if it is no such file. */
struct cr_consensus_key *cr_consensus_key_from_reference(const json_t *json);
struct cr_consensus_key *cr_consensus_key_read_reference(const char *path);
/* Like cr_secret_key_load. CR_ERR_CONFIG: the file names a hardware module. */
CR_MUST_CHECK enum cr_err cr_node_key_load(const char *path, struct cr_secret_key **out);
/* Either kind of file, with the errors of cr_node_key_load. It does not connect. */
CR_MUST_CHECK enum cr_err cr_consensus_key_load(const char *path, struct cr_consensus_key **out);
void cr_consensus_key_free(struct cr_consensus_key *key); /* NULL is allowed */

/* CR_ERR_UNAVAILABLE: the signer has not answered for 5 s. A NULL `failure` is logged. */
CR_MUST_CHECK enum cr_err cr_consensus_key_use(struct cr_consensus_key *key, enum cr_key_use use,
                                               const struct cr_hash *genesis_id, const void *body,
                                               size_t count, union cr_key_answer *out,
                                               struct cr_store_failure *failure);
/* The same without a wait, for one thread. CR_ERR_BUSY: repeat the call when the descriptor can be
 * read. A call with another `use`, or a hang-up, forgets the request. */
CR_MUST_CHECK enum cr_err cr_consensus_key_poll(struct cr_consensus_key *key, enum cr_key_use use,
                                                const struct cr_hash *genesis_id, const void *body,
                                                size_t count, union cr_key_answer *out,
                                                struct cr_store_failure *failure);
int cr_consensus_key_poll_fd(const struct cr_consensus_key *key); /* -1: no request is open */
void cr_consensus_key_hang_up(struct cr_consensus_key *key);
/* These two log a failure, unless `failure` takes it. A signature has CR_MLDSA65_SIG_BYTES. */
bool cr_consensus_key_sign_tx(struct cr_consensus_key *key, const uint8_t *signed_part,
                              size_t count, uint8_t *signature);
bool cr_consensus_key_sign_epoch(struct cr_consensus_key *key, const struct cr_hash *genesis_id,
                                 const struct cr_epoch *epoch, uint8_t *signature,
                                 struct cr_store_failure *failure);

#endif
