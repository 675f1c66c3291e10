/* SPDX-License-Identifier: Apache-2.0 */
/* context.h: a network file, with what its user has added and what clients have proven since
 * (docs/reference/contexts.md). URLs and certificates are left to client/context/files.h. */
#ifndef CR_RECEIPT_CONTEXT_H
#define CR_RECEIPT_CONTEXT_H

#include "receipt/trust.h"

#define CR_NETWORK_FORMAT "creto-network-1"
#define CR_OWN_NAME_FORM  "up to 32 letters, digits, '-' and '_', beginning with a letter"
#define CR_CONTEXT_CACHE  ".files" /* the folder with what is proven about plain network files */
/* The field of a network file's trust with the keys of nodes that wait for a vote. */
#define CR_CANDIDATES "candidates"

enum { CR_CONTEXT_PATH_BYTES = 512, CR_CONTEXT_WHY_BYTES = 640, CR_OWN_NAME_BYTES_MAX = 32 };

/* It owns a reference to each JSON value. */
struct cr_user_context {
    json_t *network;
    json_t *local;         /* may be NULL */
    json_t *proven;        /* the newest trust file */
    struct cr_trust trust; /* views of that */
    struct cr_hash fingerprint;
    char proven_path[CR_CONTEXT_PATH_BYTES]; /* may be empty */
};

/* Whether a user can give this name to a context or an account. No id has this form. */
bool cr_context_name_ok(const char *name);
/* Whether the word is the name of a stored context, and not the path of a network file. */
bool cr_context_is_stored(const char *word);
/* NAME/FILE in this user's folder of contexts. `file` may be NULL. False: there is no home. */
bool cr_context_path(const char *name, const char *file, char out[CR_CONTEXT_PATH_BYTES]);
/* $CRETO_CONTEXT, or NULL. */
const char *cr_context_of_environment(void);
/* The name that `creto context use` has chosen. False: there is none. */
bool cr_context_current(char out[CR_OWN_NAME_BYTES_MAX + 1]);

/* Takes the reference to `network`. *out is all zero before; free it also after a failure. */
CR_MUST_CHECK bool cr_context_read(json_t *network, struct cr_user_context *out,
                                   char why[CR_JSON_WHY_BYTES]);
bool cr_is_network_file(const json_t *json);
/* Reads a trust file or a network file. Returns a new reference to the trust file that *out views,
 * or NULL. */
json_t *cr_trust_take(json_t *file, struct cr_trust *out, char why[CR_JSON_WHY_BYTES]);
/* CR_ERR_CONFIG: `hex` is no fingerprint. CR_ERR_MISMATCH: it belongs to another file. */
CR_MUST_CHECK enum cr_err cr_context_check_fingerprint(const struct cr_user_context *context,
                                                       const char *hex, const char **why);
/* Takes the reference to `local`. */
CR_MUST_CHECK bool cr_context_read_local(json_t *local, struct cr_user_context *context,
                                         char why[CR_JSON_WHY_BYTES]);
/* Parses a file. NULL: `why` explains it. */
typedef json_t *cr_context_source(const char *path, char why[CR_JSON_WHY_BYTES]);
/* Reads all files of a name or a path, like cr_context_read. CR_ERR_NOT_FOUND or CR_ERR_CONFIG. */
CR_MUST_CHECK enum cr_err cr_context_load(const char *word, cr_context_source *source,
                                          struct cr_user_context *out,
                                          char why[CR_CONTEXT_WHY_BYTES]);
void cr_context_free(struct cr_user_context *context);

json_t *cr_context_nodes(const struct cr_user_context *context);
/* The item of that list for this validator, or NULL. */
json_t *cr_context_find_node(const struct cr_user_context *context, const char *name);
/* The stake that the answers of this item have by a trust file. `node` may be NULL. */
uint64_t cr_context_weight(const struct cr_trust *trust, const json_t *node);
/* Whether the nodes have more than a third of the stake of its newest committee. */
bool cr_context_suffices(const struct cr_user_context *context, const struct cr_trust *trust);
bool cr_context_is_narrow(const struct cr_user_context *context);

#endif
