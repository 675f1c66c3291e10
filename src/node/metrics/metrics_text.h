/* SPDX-License-Identifier: Apache-2.0 */
/* metrics_text.h: prints the table of metrics in the text format of Prometheus. */
#ifndef CR_NODE_METRICS_METRICS_TEXT_H
#define CR_NODE_METRICS_METRICS_TEXT_H

#include "api/text.h"
#include "node/metrics/metric_table.h"

/* "histogram", "summary", "counter" if its name ends with _total, or else "gauge". */
const char *cr_metric_type(const struct cr_metric *metric);
void cr_metrics_print(const struct cr_scrape *scrape, struct cr_text *out);

#endif
