/* SPDX-License-Identifier: Apache-2.0 */
/* metric_table.h: the metrics of reputation, stake and rewards as one table. /metrics is printed
 * from it, and `make golden` writes the tables of docs/reference/metrics.md and the dashboard from
 * it. */
#ifndef CR_NODE_METRICS_METRIC_TABLE_H
#define CR_NODE_METRICS_METRIC_TABLE_H

#include "api/api.h"
#include "node/metrics/meter.h"

enum { CR_METRIC_LABELS_MAX = 2 };

struct cr_label {
    const char *name;
    uint32_t count;
    const char *const *values;         /* or else: */
    const char *(*value)(uint32_t at); /* neither: the validators */
};

/* Type and unit follow from the name: _seconds is a histogram, _total a counter, and anything else
 * a gauge; _ratio is a fraction of 2^32, and _tokens are units. */
struct cr_metric {
    const char *name;
    size_t offset; /* in struct cr_meter: of the histogram, or of the first series */
    const struct cr_label *labels[CR_METRIC_LABELS_MAX];
    const char *help;
};

/* NULL behind the last one. */
const struct cr_metric *cr_metric_at(uint32_t i);
/* "counter", "gauge", "histogram". */
const char *cr_metric_type(const struct cr_metric *metric);
void cr_meter_print(const struct cr_meter *meter, struct cr_text *out);

#endif
