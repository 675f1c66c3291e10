/* SPDX-License-Identifier: Apache-2.0 */
/* pending.h: keeps signed transactions whose outcome is not known yet, one file for each.
 *
 * The file is written and synced before the transaction is sent. If the same command runs again
 * after a crash, it finds this transaction and sends it instead of signing a new one. A process
 * locks the file while it works on the transaction. Format: docs/spec/files.md. */
#ifndef CR_CLIENT_PENDING_H
#define CR_CLIENT_PENDING_H

#include <jansson.h>

#include "client/fate.h"
#include "config/config.h"
#include "wire/tx.h"

enum { CR_PENDING_NAME_BYTES = 2 * CR_HASH_BYTES + 1 };

struct cr_pending {
    char folder[CR_PATH_BYTES_MAX];
    char name[CR_PENDING_NAME_BYTES];
    int fd;       /* locked; -1: no file */
    json_t *json; /* the content of the file */
    bool once;    /* signed with --id or an idempotency key: the file keeps its outcome */
    size_t bytes_count;
    uint8_t bytes[CR_TX_BYTES_MAX]; /* the signed transaction ... */
    struct cr_tx tx;                /* ... decoded */
};

/* The name depends on the chain, the account, the operations and `client_id` (NULL: none was
 * given), so the same command finds its file. */
void cr_pending_name(const struct cr_tx *fields, const char *client_id, const json_t *operations,
                     char name[CR_PENDING_NAME_BYTES]);

/* Opens and locks the file. CR_ERR_NOT_FOUND; CR_ERR_BUSY: another process works on it;
 * CR_ERR_CORRUPT: damaged; CR_ERR_IO and others: the folder cannot be used. Close `out` even after
 * an error. */
CR_MUST_CHECK enum cr_err cr_pending_open(const char *folder, const char *name,
                                          struct cr_pending *out);
/* Like cr_pending_open, but only for reading: takes no lock. */
CR_MUST_CHECK enum cr_err cr_pending_look(const char *folder, const char *name,
                                          struct cr_pending *out);
/* Opens and locks the file with this transaction id, or with this name. */
CR_MUST_CHECK enum cr_err cr_pending_find(const char *folder, const char *id,
                                          struct cr_pending *out);
/* Removes unfinished files of commands that were killed. A folder grows for years, so only the
 * start of its list is read, unless `lot` is 0. Callers draw that by chance. */
void cr_pending_sweep(const char *folder, uint8_t lot);
/* Writes and locks a new file. CR_ERR_BUSY: another process was faster. */
CR_MUST_CHECK enum cr_err cr_pending_create(const char *folder, const char *name,
                                            const struct cr_tx *tx, const uint8_t *bytes,
                                            const json_t *operations, bool once,
                                            struct cr_pending *out);
/* Replaces the transaction of an open file, and drops its outcome. */
CR_MUST_CHECK enum cr_err cr_pending_replace(struct cr_pending *pending, const struct cr_tx *tx,
                                             const uint8_t *bytes);
/* `era`: before the transaction was sent. This and the next do nothing if no file is open. */
CR_MUST_CHECK enum cr_err cr_pending_keep_outcome(struct cr_pending *pending, json_t *outcome,
                                                  uint64_t era);
CR_MUST_CHECK enum cr_err cr_pending_remove(struct cr_pending *pending);
void cr_pending_close(struct cr_pending *pending);

/* Describes a transaction for pay_once.h. `stored` is the JSON of its file; NULL: it is new. */
struct cr_pay_entry cr_pending_entry(const struct cr_tx *tx, const json_t *stored);
/* Turns the last answer in *end, if any, into what is to be reported. */
void cr_pending_apply_verdict(const struct cr_pending *pending, enum cr_pay_verdict verdict,
                              struct cr_delivery_end *end);

/* What an error of these functions means, for a message that names the file. */
const char *cr_pending_error_text(enum cr_err err);

#endif
