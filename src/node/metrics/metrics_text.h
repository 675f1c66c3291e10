/* SPDX-License-Identifier: Apache-2.0 */
/* metrics_text.h: pieces of the Prometheus text format. */
#ifndef CR_NODE_METRICS_METRICS_TEXT_H
#define CR_NODE_METRICS_METRICS_TEXT_H

#include "api/api.h"
#include "base/histogram.h"

enum { CR_METRICS_BUCKETS = 8 }; /* of a histogram, with +Inf */

void cr_metrics_head(struct cr_text *out, const char *name, const char *type, const char *help);
/* Prints a histogram of microseconds in seconds. The first bucket ends at `first_us`, a power of
 * two, and each further one at four times as much. `label` is like `stage="final"`, or empty. */
void cr_metrics_histogram(struct cr_text *out, const char *name, const char *label,
                          const struct cr_histogram *us, uint64_t first_us);

#endif
