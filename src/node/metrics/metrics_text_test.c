/* SPDX-License-Identifier: Apache-2.0 */
/* The rows of the table, and the forms in which their values are printed. */
#include "base/testing/unit.h"

#include <stdlib.h>
#include <string.h>

#include "node/metrics/metrics_text.h"

static struct cr_scrape scrape;
static struct cr_text page;

/* Three seats; this node has the first. */
static int set_up(void **state)
{
    (void)state;
    memset(&scrape, 0, sizeof scrape);
    scrape.node.status.validators_count = scrape.node.measures.meter.seats_count = 3;
    for (uint32_t i = 0; i < 3; i++)
        scrape.node.measures.meter.seats[i].label[0] = (char)('a' + i);
    return 0;
}

static bool shows(const char *text)
{
    page.count = 0;
    cr_metrics_print(&scrape, &page);
    assert_false(page.truncated);
    return strstr(page.bytes, text) != NULL;
}

/* Prometheus refuses a page with a name twice, and a label that is shorter than its array would be
 * read beyond its end. */
static void names_are_unique_and_labels_fit_their_arrays(void **state)
{
    (void)state;
    for (const struct cr_metric *m = cr_metrics; m < cr_metrics + cr_metrics_count; m++) {
        for (const struct cr_metric *other = cr_metrics; m->name && other < m; other++)
            if (other->name) assert_string_not_equal(other->name, m->name);
        for (uint32_t i = 0; i < CR_METRIC_LABELS_MAX && m->axes[i].label; i++) {
            const struct cr_label *label = m->axes[i].label;
            assert_int_equal(label->count, m->axes[i].count);
            for (uint32_t at = 0; label->values && at < label->count; at++)
                assert_non_null(label->values[at]);
        }
    }
}

static void integers_keep_sign_and_digits(void **state)
{
    (void)state;
    scrape.node.ahead_ms[1] = -7;
    scrape.node.ahead_ms[2] = 61050;
    scrape.node.core.commit_index = UINT64_MAX;
    assert_true(shows("\ncreto_validator_clock_ahead_seconds{validator=\"b\"} -0.007\n"
                      "creto_validator_clock_ahead_seconds{validator=\"c\"} 61.050\n#"));
    assert_true(shows("\ncreto_commit_index 18446744073709551615\n"));
}

static void series_without_a_subject_are_left_out(void **state)
{
    (void)state;
    scrape.node.connections[2].up = true;
    scrape.classes[1].dropped[1] = 5;
    assert_true(shows("gauge\ncreto_peer_up{validator=\"b\"} 0\n"
                      "creto_peer_up{validator=\"c\"} 1\n#"));
    assert_true(shows("counter\ncreto_net_dropped_total{class=\"fetch\",reason=\"down\"} 5\n#"));
    assert_false(shows("creto_searchable_index"));
    scrape.has_index = true;
    assert_true(shows("\ncreto_searchable_index 0\n"));
}

static void times_are_histograms_or_summaries(void **state)
{
    (void)state;
    cr_histogram_add(&scrape.stages_us[1], 5000);
    cr_histogram_add(&scrape.disk.sync_us, 20);
    assert_true(shows("histogram\ncreto_final_seconds_bucket{stage=\"final\",le=\"0.004096\"} 0\n"
                      "creto_final_seconds_bucket{stage=\"final\",le=\"0.016384\"} 1\n"));
    assert_true(shows("\ncreto_final_seconds_sum{stage=\"final\"} 0.005000\n"));
    assert_true(shows("summary\ncreto_log_sync_seconds{quantile=\"0.5\"} 0.000020\n"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_are_unique_and_labels_fit_their_arrays),
        cmocka_unit_test_setup(integers_keep_sign_and_digits, set_up),
        cmocka_unit_test_setup(series_without_a_subject_are_left_out, set_up),
        cmocka_unit_test_setup(times_are_histograms_or_summaries, set_up),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    free(page.bytes);
    return failed;
}
