/* SPDX-License-Identifier: Apache-2.0 */
/* files.h: the files of a context, as a client reads and writes them. */
#ifndef CR_CLIENT_CONTEXT_FILES_H
#define CR_CLIENT_CONTEXT_FILES_H

#include "client/credentials.h"
#include "ledger/genesis.h"
#include "receipt/context.h"

enum { CR_NETWORK_FILE_BYTES_MAX = 64 << 20 };

/* cr_context_load, and then cr_context_check_urls. */
CR_MUST_CHECK enum cr_err cr_context_open(const char *word, struct cr_user_context *out,
                                          char why[CR_WHY_BYTES]);
/* Checks the URLs and authorities of a context that has been read. */
CR_MUST_CHECK bool cr_context_check_urls(const struct cr_user_context *context,
                                         char why[CR_JSON_WHY_BYTES]);
/* The caller frees it. NULL: the text is not certificates in PEM, or has a secret key. */
X509_STORE *cr_context_authority(const char *text);
CR_MUST_CHECK enum cr_err cr_context_genesis(const struct cr_user_context *context,
                                             struct cr_genesis *out, char why[CR_WHY_BYTES]);
/* Replaces the file at `proven_path`, if its folder exists. Any thread. False: errno says why. */
bool cr_context_save_proven(const struct cr_user_context *context, const json_t *proven);

#endif
