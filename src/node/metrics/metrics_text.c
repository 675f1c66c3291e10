/* SPDX-License-Identifier: Apache-2.0 */
#include "node/metrics/metrics_text.h"

#include <inttypes.h>

void cr_metrics_head(struct cr_text *out, const char *name, const char *type, const char *help)
{
    cr_text_print(out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

void cr_metrics_histogram(struct cr_text *out, const char *name, const char *label,
                          const struct cr_histogram *us, uint64_t first_us)
{
    const char *comma = label[0] ? "," : "", *open = label[0] ? "{" : "",
               *close = label[0] ? "}" : "";
    for (uint32_t i = 0; i < CR_METRICS_BUCKETS - 1; i++) {
        const uint64_t end_us = first_us << (2 * i);
        cr_text_print(out, "%s_bucket{%s%sle=\"%.6f\"} %" PRIu64 "\n", name, label, comma,
                      (double)end_us / 1e6, cr_histogram_count_below(us, end_us));
    }
    cr_text_print(out, "%s_bucket{%s%sle=\"+Inf\"} %" PRIu64 "\n", name, label, comma, us->count);
    cr_text_print(out, "%s_sum%s%s%s %.6f\n", name, open, label, close, (double)us->sum / 1e6);
    cr_text_print(out, "%s_count%s%s%s %" PRIu64 "\n", name, open, label, close, us->count);
}
