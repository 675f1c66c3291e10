/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CR_CLI_QUERY_STATUS_H
#define CR_CLI_QUERY_STATUS_H

#include <jansson.h>
#include <stdio.h>

/* Describes in one line whether a node is in sync, or how far it is behind and how fast it catches
 * up. `node` is the answer of GET /v1/node/status. */
void cr_status_sync(const json_t *node, char *out, size_t out_bytes);
/* The last column of the table: the level with its causes, and why the node is not ready. */
void cr_status_remark(const json_t *node, char *out, size_t out_bytes);
/* All that the node says is wrong, for `status` and `doctor`: a new list of objects with "cause",
 * "found" and "advice". The node's own advice comes first, and has no "found". */
json_t *cr_status_findings(const json_t *node);
/* Prints the lines `health` and `action`. */
void cr_status_print_health(const json_t *node, FILE *out);

#endif
