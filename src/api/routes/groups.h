/* SPDX-License-Identifier: Apache-2.0 */
/* groups.h: groups and proposals in the HTTP interface (docs/reference/http-governance.md). */
#ifndef CR_API_ROUTES_GROUPS_H
#define CR_API_ROUTES_GROUPS_H

#include "api/request.h"

cr_serve cr_serve_proposals, cr_serve_proposal;

/* Adds the rule to the JSON of an account, if it is a group. */
void cr_json_add_group(const struct cr_view *view, const struct cr_hash *id, json_t *account);

#endif
