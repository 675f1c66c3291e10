/* SPDX-License-Identifier: Apache-2.0 */
/* metric_table.h: all metrics as one table. /metrics is printed from it, and `make golden` writes
 * the tables of docs/reference/metrics.md and the dashboard from it. A new metric is one row, which
 * names a member of struct cr_scrape. */
#ifndef CR_NODE_METRICS_METRIC_TABLE_H
#define CR_NODE_METRICS_METRIC_TABLE_H

#include "node/metrics/scrape.h"

enum { CR_METRIC_LABELS_MAX = 2 };

/* It has one of the four sources of values. A value that is NULL has no series. */
struct cr_label {
    const char *name;
    uint32_t count;
    const char *const *values;
    const char *(*value)(uint32_t at);
    const char *(*value_in)(const struct cr_scrape *scrape, uint32_t at);
    size_t text_offset; /* of its only value, in struct cr_scrape */
};

/* The C type of a value. */
enum cr_metric_source {
    CR_METRIC_BOOL,
    CR_METRIC_U32,
    CR_METRIC_U64,
    CR_METRIC_I64,
    CR_METRIC_SERIES,    /* a name with _ratio is a fraction of 2^32, one with _tokens units */
    CR_METRIC_HISTOGRAM, /* of microseconds */
};

struct cr_metric {
    const char *name; /* NULL: the row is the title of those that follow, in `help` */
    const char *help;
    enum cr_metric_source source;
    size_t offset; /* of the first value in struct cr_scrape */
    struct cr_metric_axis {
        const struct cr_label *label; /* NULL: there is no further label */
        uint32_t count;
        size_t stride; /* bytes from one value to the next */
    } axes[CR_METRIC_LABELS_MAX];
    uint32_t decimals;        /* of an integer: 6 shows microseconds as seconds */
    uint32_t first_bucket_us; /* of a histogram: a power of two; 0 makes it a summary */
    bool hides_zero;          /* a series appears when it differs from 0 */
    bool (*exists)(const struct cr_scrape *scrape); /* NULL: always */
};

extern const struct cr_metric cr_metrics[];
extern const uint32_t cr_metrics_count;

#endif
