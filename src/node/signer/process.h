/* SPDX-License-Identifier: Apache-2.0 */
/* process.h: the signer process: a keyring behind a Unix socket (docs/guides/signer.md). */
#ifndef CR_NODE_SIGNER_PROCESS_H
#define CR_NODE_SIGNER_PROCESS_H

#define CR_SIGNER_SOCKET "socket" /* in its folder */

/* The first byte of an answer. */
enum cr_signer_verdict { CR_SIGNER_DONE, CR_SIGNER_REFUSED, CR_SIGNER_FULL };

/* Runs until SIGTERM or SIGINT, and returns the exit code. `passphrase` may be NULL. */
int cr_signer_process_run(const char *folder, const char *passphrase);

#endif
