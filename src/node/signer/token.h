/* SPDX-License-Identifier: Apache-2.0 */
/* token.h: how a signer asks its token worker, and keeps answering while the token hangs. */
#ifndef CR_NODE_SIGNER_TOKEN_H
#define CR_NODE_SIGNER_TOKEN_H

#include "node/signer/token_worker.h"

/* Keys that one signer process tries to make. A hostile node could otherwise fill the token. */
enum { CR_TOKEN_MAKES_MAX = 16 };

struct cr_token {
    int worker; /* from cr_token_worker_start; all other members begin as zeros */
    uint32_t makes_count;
    struct {
        enum cr_key_use use; /* 0: the worker is idle */
        struct cr_hash request, account;
        uint64_t late_us;
    } running;
    /* A late answer waits here for the repetition of exactly its request. */
    struct cr_token_result {
        struct cr_hash request;
        union cr_key_answer answer;
    } results[CR_KEY_USES_END];
    struct {
        struct cr_store_failure why;
        struct cr_hash account;
        uint64_t retry_us;
    } failed;
};

/* `bytes`: a valid request. CR_ERR_BUSY: the token has failed or is late, and the request is to be
 * repeated. Only CR_KEY_MAKE waits for longer than a second, and has other errors. */
CR_MUST_CHECK enum cr_err cr_token_ask(struct cr_token *token, const uint8_t *bytes, size_t count,
                                       union cr_key_answer *out, struct cr_store_failure *failure);

#endif
