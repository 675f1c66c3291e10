/* SPDX-License-Identifier: Apache-2.0 */
/* groups.h: groups and proposals in the HTTP interface (docs/reference/http-governance.md). */
#ifndef CR_API_ROUTES_GROUPS_H
#define CR_API_ROUTES_GROUPS_H

#include "api/request.h"

cr_serve cr_serve_proposals, cr_serve_proposal;

/* Adds the rule to the JSON of an account, if it is a group. */
void cr_json_add_group(const struct cr_view *view, const struct cr_hash *id, json_t *account);

/* The operations of a transaction, in the form in which users write them (operations_json.c). A
 * PROPOSE also shows the id, group and operations of its proposal. */
json_t *cr_json_operations(const struct cr_tx *tx);
/* A transaction as POST takes it. That of a proposal has no signature. */
json_t *cr_json_tx(const struct cr_tx *tx);

#endif
