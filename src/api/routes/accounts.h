/* SPDX-License-Identifier: Apache-2.0 */
/* accounts.h: keys of accounts, organisations and prefixes (docs/reference/http-governance.md). */
#ifndef CR_API_ROUTES_ACCOUNTS_H
#define CR_API_ROUTES_ACCOUNTS_H

#include "api/request.h"

cr_serve cr_serve_organisation, cr_serve_prefix;
cr_serve cr_serve_seals; /* seals.c */

#endif
