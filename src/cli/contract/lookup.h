/* SPDX-License-Identifier: Apache-2.0 */
/* lookup.h: finds contracts and their code at the nodes. The functions print a failure and return
 * the exit code. */
#ifndef CR_CLI_CONTRACT_LOOKUP_H
#define CR_CLI_CONTRACT_LOOKUP_H

#include "cli/requests.h"

enum { CR_ID_TEXT_BYTES = 2 * CR_HASH_BYTES + 1 };

/* Fails on a chain whose protocol has no contracts. */
int cr_cli_need_contracts(struct cr_urls *urls);
/* Fails on a chain that is older than what cr_cli_module_protocol has returned. */
int cr_cli_need_imports(struct cr_urls *urls, uint32_t needed);
/* By the setting `fuel_per_second`. */
CR_MUST_CHECK int cr_cli_contracts_are_paused(struct cr_urls *urls, bool *out);
/* `word` is an id, or a file of `creto contract deploy --out`. It asks no node. */
int cr_cli_contract_id(const char *word, char out[CR_ID_TEXT_BYTES]);
/* The answer of GET /v1/contracts/{id}, which the caller owns. */
int cr_cli_contract_find(struct cr_urls *urls, const char *word, json_t **out);
/* Writes a new file that stands for the contract. */
int cr_cli_contract_save(const char *path, const char *id);
/* `word` names a contract or a code. The caller releases *out, whose body is the module. */
int cr_cli_code_download(struct cr_urls *urls, const char *word, char hash[CR_ID_TEXT_BYTES],
                         struct cr_read *out);

/* Prints nothing. The module is the body of the read; the client has checked its hash. */
CR_MUST_CHECK enum cr_found cr_cli_code_read(const char *hash, struct cr_read *out);

#endif
