/* SPDX-License-Identifier: Apache-2.0 */
/* process.h: the signer process: a keyring behind a Unix socket (docs/guides/signer.md). */
#ifndef CR_NODE_SIGNER_PROCESS_H
#define CR_NODE_SIGNER_PROCESS_H

#define CR_SIGNER_SOCKET "socket" /* in its folder */

/* The first byte of an answer. */
enum cr_signer_verdict { CR_SIGNER_DONE, CR_SIGNER_REFUSED, CR_SIGNER_FULL };

/* While the token is away, CR_SIGNER_DONE is followed by the reason, padded to a length that no
 * result has. Released nodes take that for no answer and wait; any other verdict ends them. */
enum { CR_SIGNER_AWAY_BYTES = 768 };

struct cr_token_access;

/* Runs until SIGTERM or SIGINT, and returns the exit code. `passphrase` and `token` may be NULL. */
int cr_signer_process_run(const char *folder, const char *passphrase,
                          struct cr_token_access *token);

#endif
