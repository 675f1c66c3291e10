/* SPDX-License-Identifier: Apache-2.0 */
/* older.h: what the nodes of older releases lack, and how a client copes with that. No other client
 * file names the version of a node. A new feature gets cr_older_refusal, and no workaround
 * (docs/internals/routes.md#older-nodes).
 *
 * The `x-since` fields of docs/openapi.json date the routes, parameters and fields. Older nodes
 * also behave differently. The named files handle the differences that have no function here:
 *
 *   up to 0.4.0  The headers name no commit. Only a list of records names its commit and takes
 *                `at`, and no route takes `time` (ask.c, vetted.c).
 *                A dry run uses the node's own clock, and quotes neither fee nor fuel.
 *   up to 0.3.0  Only the status names the chain (ask.c).
 *                An event id with an era is refused (follow.c).
 *                An outcome lacks the results of its operations (cli/tx/tx_report.c).
 *                A record key is read only from the path (subject.c).
 *                No header says that the node is stale.
 *   0.1.0        The node sends no headers of its own (call.c).
 *                Some open outcomes are called rejected (answers.c).
 *                A late copy of an executed transaction is called expired. */
#ifndef CR_CLIENT_OLDER_H
#define CR_CLIENT_OLDER_H

#include "client/answers.h"
#include "client/pool.h"
#include "client/routes.h"

/* Writes "<what> needs nodes newer than <version>", and returns `out`. `addition` is a route or
 * "route?parameter" with an `x-since`. It must be a literal, which unit.routes_golden checks. */
const char *cr_older_refusal(const char *addition, const char *what, char out[CR_WHY_BYTES]);

/* ---- recognising an older node ---- */

/* Whether this HTTP status is that for a parameter which the node does not know. */
bool cr_older_refuses_parameter(int status);
/* Whether the problem says that /v1/proofs takes no `witnesses`. */
bool cr_older_refuses_witnesses(const json_t *problem);
/* Whether an "unknown-transaction" without `first_commit` is from a node with pruned history. */
bool cr_older_has_pruned(const json_t *problem);
/* Whether a reply without Creto-Stale is from a node that is behind. */
bool cr_older_is_behind(const struct cr_pool_reply *reply);
/* Whether its "expired" may be about a transaction that has executed. */
bool cr_older_may_misreport_expiry(const struct cr_pool_reply *reply);

/* ---- working around it ---- */

/* Whether an older node may refuse or ignore a part of this request. `route` may be NULL. */
bool cr_older_may_misread(const struct cr_route *route, const char *path);
/* Whether the reply to such a request shows that its node has done so. */
bool cr_older_has_misread(const struct cr_route *route, const struct cr_pool_reply *reply,
                          const json_t *json);
/* Dry runs by different clocks confirm each other if they have the same results, and the same fuel
 * within a factor of two. A quote counts only with an equal one. */
bool cr_older_dry_runs_are_alike(const json_t *a, const json_t *b);
/* The fuel to sign without a quote: twice what the operation has used, but at most `share`. */
uint64_t cr_older_fuel_for(uint64_t used, uint64_t share);

/* ---- rules that released programs do not have ---- */

/* Scripts for release 0.4.0 must keep working on the protocols that it knows. So these rules apply
 * only on chains with a later protocol. */
enum cr_strict_rule {
    CR_STRICT_GROUP_CHOICE,    /* with several paths through groups, --as must name one */
    CR_STRICT_NESTED_PROPOSAL, /* an unknown nested proposal is not approved */
    CR_STRICT_OPENED_COLUMN,   /* an exported table has a column that marks opened values */
    CR_STRICT_LINK_FREEZE,     /* a link with the first contract is frozen before `link trust` */
    CR_STRICT_JOURNAL_GAP,     /* a gateway does not sign over a gap at its first start */
};
bool cr_older_is_strict(enum cr_strict_rule rule, uint32_t protocol);

#endif
