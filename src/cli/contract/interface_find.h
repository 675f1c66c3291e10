/* SPDX-License-Identifier: Apache-2.0 */
/* interface_find.h: finds interfaces in files and in records. A record counts only if it has the
 * hash that the module names, so it does not matter who has written it.
 *
 * The functions print a failure and return the exit code. The caller owns *out. */
#ifndef CR_CLI_CONTRACT_INTERFACE_FIND_H
#define CR_CLI_CONTRACT_INTERFACE_FIND_H

#include "cli/contract/interface.h"
#include "cli/contract/lookup.h"

/* The key of a part of the file, from its hash and the number of the part. */
#define CR_INTERFACE_KEY "interface/%.64s/%zu"
/* If another account has taken these keys, a copy has a random word before the number. */
#define CR_INTERFACE_COPY_KEY "interface/%.64s/%s/%zu"
enum { CR_INTERFACE_COPY_DIGITS = 16 };

struct cr_interface_file {
    char text[CR_INTERFACE_BYTES_MAX + 1]; /* without carriage returns */
    size_t count;
    char hash[CR_ID_TEXT_BYTES];
};

int cr_interface_load(const char *path, struct cr_interface_file *file, json_t **out);

/* With these three, *out is NULL if there is no such interface. */
int cr_interface_fetch(struct cr_urls *urls, const char *hash, json_t **out);
int cr_interface_of_code(struct cr_urls *urls, const char *code_hash, json_t **out);
/* NAME.interface.json beside NAME.wasm, if the module was built with that file. */
int cr_interface_beside(const char *module_path, const json_t *stamp, json_t **out);

#endif
