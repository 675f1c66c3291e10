/* SPDX-License-Identifier: Apache-2.0 */
/* token_worker.h: the child of a signer that uses its hardware module (docs/spec/signer.md).
 *
 * The signer's sandbox forbids starting programs, and a module may block. So this process has the
 * PIN and starts creto-pkcs11. It gets only requests that the signer has accepted and recorded. */
#ifndef CR_NODE_SIGNER_TOKEN_WORKER_H
#define CR_NODE_SIGNER_TOKEN_WORKER_H

#include "node/signer/request.h"
#include "store/files.h"

struct cr_token_access {
    struct cr_pkcs11_place place; /* its URI names no object */
    char pin[CR_PKCS11_TEXT_BYTES];
};

/* One for each request, in their order. */
struct cr_token_reply {
    struct cr_store_failure failure;
    union cr_key_answer answer;
};

/* Forks the worker, and wipes the caller's PIN. Returns a socket for encoded requests, or -1 with
 * errno. The worker exits when that socket closes. It inherits all other open files. */
int cr_token_worker_start(const char *folder, struct cr_token_access *token);

#endif
