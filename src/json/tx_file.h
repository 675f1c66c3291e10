/* SPDX-License-Identifier: Apache-2.0 */
/* tx_file.h: the operations (op.h) that a user is about to sign. A file is one operation, a list of
 * them, one on each line (JSON Lines), or {"mode":"atomic"|"independent","operations":[...]}. */
#ifndef CR_JSON_TX_FILE_H
#define CR_JSON_TX_FILE_H

#include "json/op.h"

struct cr_tx_file {
    const json_t *operations; /* borrowed from the root: a list or one object */
    bool independent;
};

struct cr_tx_file_failure {
    char text[CR_JSON_WHY_BYTES];
};

/* Finds the account that a word such as the name of a key file stands for. False: there is none. */
typedef bool cr_account_finder(const char *word, struct cr_hash *out);

/* Parses the text of a file (parse.h), checks its operations, and returns a root for
 * cr_tx_file_read. In it each account is an id, and a "value" or "input" that was an object, a
 * list or a number is that JSON as text: as it was written, without white space. A "deploy" that
 * follows a "code" has its hash by default. Fuel may still be missing. NULL: see *failure. */
json_t *cr_tx_file_parse(const char *text, size_t count, cr_account_finder *find,
                         struct cr_tx_file_failure *failure);

CR_MUST_CHECK enum cr_err cr_tx_file_read(const json_t *root, struct cr_tx_file *out,
                                          struct cr_tx_file_failure *failure);
size_t cr_tx_file_count(const struct cr_tx_file *file);
const json_t *cr_tx_file_at(const struct cr_tx_file *file, size_t index);
/* Whether the operation runs code, and leaves out its fuel (client/fuel.h). */
bool cr_tx_file_lacks_fuel(const json_t *op);
/* Adds every operation. "register" registers the key `signer`. */
CR_MUST_CHECK enum cr_err cr_tx_file_add(const struct cr_tx_file *file,
                                         const struct cr_public_key *signer,
                                         struct cr_tx_builder *builder,
                                         struct cr_tx_file_failure *failure);
/* Finds two puts of one key with different values, of which only the later one would count. False:
 * there are none. */
bool cr_tx_file_find_overwritten(const struct cr_tx_file *file, size_t *first, size_t *second);

#endif
