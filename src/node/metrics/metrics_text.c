/* SPDX-License-Identifier: Apache-2.0 */
#include "node/metrics/metrics_text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { BUCKETS = 8 }; /* of a histogram, with +Inf; each ends at four times the one before */

/* One series while it is printed. */
struct series {
    const struct cr_metric *metric;
    const char *values[CR_METRIC_LABELS_MAX]; /* of its labels */
    const void *place;
    struct cr_text *out;
};

static bool ends_with(const char *name, const char *end)
{
    return strcmp(name + strlen(name) - strlen(end), end) == 0;
}

const char *cr_metric_type(const struct cr_metric *metric)
{
    if (metric->source == CR_METRIC_HISTOGRAM)
        return metric->first_bucket_us > 0 ? "histogram" : "summary";
    return ends_with(metric->name, "_total") ? "counter" : "gauge";
}

/* Begins a line. `more` is a further label, such as `le="+Inf"`, or NULL. */
static void print_name(const struct series *s, const char *suffix, const char *more)
{
    const struct cr_metric_axis *axes = s->metric->axes;
    cr_text_print(s->out, "%s%s", s->metric->name, suffix);
    for (uint32_t i = 0; i < CR_METRIC_LABELS_MAX && axes[i].label; i++)
        cr_text_print(s->out, "%c%s=\"%s\"", i == 0 ? '{' : ',', axes[i].label->name, s->values[i]);
    if (more) cr_text_print(s->out, "%c%s", axes[0].label ? ',' : '{', more);
    cr_text_print(s->out, "%s ", more || axes[0].label ? "}" : "");
}

/* Ends a line. It keeps all digits, which a double would not. */
static void print_decimal(struct cr_text *out, uint64_t value, uint32_t decimals)
{
    uint64_t one = 1;
    for (uint32_t i = 0; i < decimals; i++)
        one *= 10;
    if (decimals == 0)
        cr_text_print(out, "%" PRIu64 "\n", value);
    else
        cr_text_print(out, "%" PRIu64 ".%0*" PRIu64 "\n", value / one, (int)decimals, value % one);
}

static void print_line(const struct series *s, const char *suffix, const char *more, uint64_t value,
                       uint32_t decimals)
{
    print_name(s, suffix, more);
    print_decimal(s->out, value, decimals);
}

static void print_histogram(const struct series *s)
{
    const struct cr_histogram *us = s->place;
    if (s->metric->hides_zero && us->count == 0) return;
    if (s->metric->first_bucket_us == 0) {
        print_line(s, "", "quantile=\"0.5\"", cr_histogram_quantile(us, 50000), 6);
        print_line(s, "", "quantile=\"0.99\"", cr_histogram_quantile(us, 99000), 6);
    } else {
        for (uint32_t i = 0; i < BUCKETS - 1; i++) {
            char end[32];
            const uint64_t end_us = (uint64_t)s->metric->first_bucket_us << (2 * i);
            (void)snprintf(end, sizeof end, "le=\"%.6f\"", (double)end_us / 1e6);
            print_line(s, "_bucket", end, cr_histogram_count_below(us, end_us), 0);
        }
        print_line(s, "_bucket", "le=\"+Inf\"", us->count, 0);
    }
    print_line(s, "_sum", NULL, us->sum, 6);
    print_line(s, "_count", NULL, us->count, 0);
}

static void print_of_meter(const struct series *s, uint32_t token_decimals)
{
    const struct cr_series *series = s->place;
    const char *name = s->metric->name;
    if (s->metric->axes[0].label && !series->is_shown) return;
    print_name(s, "", NULL);
    if (ends_with(name, "_ratio"))
        cr_text_print(s->out, "%.9g\n", (double)series->value / (double)CR_REPUTATION_ONE);
    else
        print_decimal(s->out, series->value, strstr(name, "_tokens") ? token_decimals : 0);
}

static void print_integer(const struct series *s, bool is_negative, uint64_t bits)
{
    if (s->metric->hides_zero && bits == 0) return;
    print_name(s, "", NULL);
    if (is_negative) cr_text_print(s->out, "-");
    print_decimal(s->out, is_negative ? 0 - bits : bits, s->metric->decimals);
}

static void print_series(const struct cr_scrape *scrape, const struct series *s)
{
    const void *at = s->place;
    switch (s->metric->source) {
    case CR_METRIC_BOOL: print_integer(s, false, *(const bool *)at); break;
    case CR_METRIC_U32: print_integer(s, false, *(const uint32_t *)at); break;
    case CR_METRIC_U64: print_integer(s, false, *(const uint64_t *)at); break;
    case CR_METRIC_I64: print_integer(s, *(const int64_t *)at < 0, *(const uint64_t *)at); break;
    case CR_METRIC_SERIES: print_of_meter(s, scrape->node.measures.meter.decimals); break;
    case CR_METRIC_HISTOGRAM: print_histogram(s); break;
    }
}

/* NULL: it has no series. An axis without a label has one value. */
static const char *label_value(const struct cr_scrape *scrape, const struct cr_label *label,
                               uint32_t at)
{
    if (!label) return "";
    if (label->values) return label->values[at];
    if (label->text_offset > 0) return (const char *)scrape + label->text_offset;
    return label->value ? label->value(at) : label->value_in(scrape, at);
}

static void print_metric(const struct cr_scrape *scrape, const struct cr_metric *metric,
                         struct cr_text *out)
{
    const struct cr_metric_axis *axes = metric->axes;
    struct series s = {.metric = metric, .out = out};
    cr_text_print(out, "# HELP %s %s\n# TYPE %s %s\n", metric->name, metric->help, metric->name,
                  cr_metric_type(metric));
    for (uint32_t i = 0; i < cr_max(axes[0].count, 1); i++) {
        s.values[0] = label_value(scrape, axes[0].label, i);
        for (uint32_t k = 0; s.values[0] && k < cr_max(axes[1].count, 1); k++) {
            s.values[1] = label_value(scrape, axes[1].label, k);
            s.place =
                (const uint8_t *)scrape + metric->offset + i * axes[0].stride + k * axes[1].stride;
            if (s.values[1]) print_series(scrape, &s);
        }
    }
}

void cr_metrics_print(const struct cr_scrape *scrape, struct cr_text *out)
{
    for (const struct cr_metric *m = cr_metrics; m < cr_metrics + cr_metrics_count; m++)
        if (m->name && (!m->exists || m->exists(scrape))) print_metric(scrape, m, out);
}
