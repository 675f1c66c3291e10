/* SPDX-License-Identifier: Apache-2.0 */
/* survey.h: what each node observes for itself, such as the end of the epoch or a peer that is
 * down. Honest nodes differ there, so their answers cannot be compared. But the median of two
 * thirds of the weight lies between the values of honest nodes (docs/spec/answers.md). */
#ifndef CR_CLI_SURVEY_H
#define CR_CLI_SURVEY_H

#include "client/read.h"

/* A figure from one answer of GET /v1/node/status. Negative: that answer has none. */
typedef double cr_survey_measure(const json_t *status, const void *subject);

/* Negative: most nodes have no such figure, or `client` is NULL, or it has warned that `what` is
 * not known. Only the first call of a command asks the nodes. */
double cr_survey_median(struct cr_client *client, const char *what, cr_survey_measure *measure,
                        const void *subject);
/* Measures the member with this name. */
double cr_survey_member(const json_t *status, const void *name);

#endif
