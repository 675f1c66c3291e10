/* SPDX-License-Identifier: Apache-2.0 */
/* terms.h: the members that, with its operations, give the same transaction again. */
#ifndef CR_JSON_TERMS_H
#define CR_JSON_TERMS_H

#include <jansson.h>

#include "wire/tx.h"

/* NULL: out of memory. */
json_t *cr_json_terms(const struct cr_tx *tx);

#endif
