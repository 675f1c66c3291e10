/* SPDX-License-Identifier: Apache-2.0 */
/* collections.h: the options with which commands name a collection of sealed records, and the
 * collections that this user has used. Functions that return an exit code have printed their
 * failure. */
#ifndef CR_CLI_SEAL_COLLECTIONS_H
#define CR_CLI_SEAL_COLLECTIONS_H

#include "cli/audit/receipts.h"
#include "client/seal/collection.h"

struct cr_seal_words {
    const char *file, *identity, *trust;
    bool is_unproven;
};
#define CR_OPT_SEAL(words) \
    CR_OPT_TEXT("seal", "FILE", &(words)->file, "the collection file, for sealed records")
#define CR_OPT_IDENTITY(words) CR_OPT_IDENTITY_FOR(words, NULL)
#define CR_OPT_IDENTITY_FOR(words, needed)                                           \
    CR_OPT_TEXT("identity", "FILE", &(words)->identity,                              \
                "a reader's secret from 'creto seal key'; default: $CRETO_IDENTITY", \
                .needs = (needed))
#define CR_OPT_UNPROVEN(words)                       \
    CR_OPT_SWITCH("unproven", &(words)->is_unproven, \
                  "continue without receipts if the nodes have pruned them")
#define CR_OPT_READER(words)                                                               \
    CR_OPT_SEAL(words), CR_OPT_IDENTITY(words), CR_OPT_TRUST_FOR(&(words)->trust, "seal"), \
        CR_OPT_UNPROVEN(words)

int cr_cli_pin_load(const char *path, struct cr_seal_pin *out);
/* Opens the collection of `pin`, or else of words->file; *out is NULL if there is neither. It lasts
 * until the program ends. */
int cr_cli_collection_open(struct cr_urls *urls, const struct cr_seal_words *words,
                           const struct cr_seal_pin *pin, struct cr_collection **out);
/* The same, and it insists on an identity. */
int cr_cli_collection_open_to_read(struct cr_urls *urls, const struct cr_seal_words *words,
                                   struct cr_collection **out);
int cr_cli_collection_check(const struct cr_collection *collection, enum cr_err err);
int cr_cli_collection_forget(const struct cr_seal_pin *pin);
/* Gives the guard each collection that this user has used. */
void cr_cli_protect_used(struct cr_seal_guard *guard);

#endif
