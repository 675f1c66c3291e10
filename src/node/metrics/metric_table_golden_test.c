/* SPDX-License-Identifier: Apache-2.0 */
/* Whether the tables of docs/reference/metrics.md are what the table of metrics makes.
 * With CR_GOLDEN_REWRITE set (`make golden`), the test writes them. */
#include "base/testing/golden.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/metrics/metrics_text.h"

enum { LISTED_VALUES_MAX = 8 };

/* ---- the manual ---- */

/* Lists the values of a label, unless they are many or depend on the node. */
static void print_values(const struct cr_label *label, struct cr_text *out)
{
    if (!(label->values || label->value) || label->count > LISTED_VALUES_MAX) return;
    cr_text_print(out, " `%s`:", label->name);
    for (uint32_t at = 0; at < label->count; at++) {
        const char *value = label->values ? label->values[at] : label->value(at);
        if (value) cr_text_print(out, " %s%s", value, at + 1 < label->count ? "," : ".");
    }
}

static void print_row(const struct cr_metric *metric, struct cr_text *out)
{
    const struct cr_metric_axis *axes = metric->axes;
    cr_text_print(out, "| `%s", metric->name);
    for (uint32_t i = 0; i < CR_METRIC_LABELS_MAX && axes[i].label; i++)
        cr_text_print(out, "%s%s", i == 0 ? "{" : ",", axes[i].label->name);
    cr_text_print(out, "%s` | %s | %s", axes[0].label ? "}" : "", cr_metric_type(metric),
                  metric->help);
    for (uint32_t i = 0; i < CR_METRIC_LABELS_MAX && axes[i].label; i++)
        print_values(axes[i].label, out);
    cr_text_print(out, " |\n");
}

static void the_manual_has_the_table(void **state)
{
    (void)state;
    static const char begin[] = "<!-- `make golden` writes the tables from here on. -->\n";
    struct cr_text made = {0};
    const char *old = golden_read("docs/reference/metrics.md"), *tables = strstr(old, begin);
    assert_non_null(tables);
    cr_text_print(&made, "%.*s%s", (int)(tables - old), old, begin);
    for (const struct cr_metric *m = cr_metrics; m < cr_metrics + cr_metrics_count; m++) {
        if (m->name)
            print_row(m, &made);
        else
            cr_text_print(&made, "\n## %s\n\n| metric | kind | meaning |\n|---|---|---|\n",
                          m->help);
    }
    golden_expect("docs/reference/metrics.md", made.bytes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_manual_has_the_table),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
