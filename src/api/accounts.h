/* SPDX-License-Identifier: Apache-2.0 */
/* accounts.h: keys of accounts, organisations and prefixes (docs/accounts.md). */
#ifndef CR_API_ACCOUNTS_H
#define CR_API_ACCOUNTS_H

#include "api/request.h"

cr_serve cr_serve_organisation, cr_serve_prefix;
/* Adds what KEY and ENROL have stored about an account. The caller has begun a read. */
void cr_json_add_keys(struct cr_request *request, const struct cr_hash *id, json_t *json);

#endif
