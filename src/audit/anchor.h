/* SPDX-License-Identifier: Apache-2.0 */
/* anchor.h: the transparency log before a transaction, as {"size": N, "roots": [HASH]}. It stands
 * for all earlier lines of an export. Nobody need trust it, because with a false one the later
 * lines do not lead to the root that a receipt proves. */
#ifndef CR_AUDIT_ANCHOR_H
#define CR_AUDIT_ANCHOR_H

#include "ledger/tlog.h"
#include "json/value.h"

/* From a path that cr_tlog_includes accepts for a tree of this size. */
json_t *cr_anchor_json(const struct cr_tlog_path *path, uint64_t size);
CR_MUST_CHECK bool cr_anchor_read(const json_t *json, struct cr_tlog *out);

#endif
