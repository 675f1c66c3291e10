/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peers/log_repairer.h"

#include <inttypes.h>
#include <string.h>

#include "os/clock.h"
#include "os/report.h"

enum {
    PAUSE_US = 500 * 1000, /* after a failure, and then twice as long each time */
    POSTPONED_DOUBLINGS_MAX = 4,
    LOST_DOUBLINGS_MAX = 13,
};

static uint32_t count_suspects(const struct cr_log_repairer *r)
{
    uint32_t suspects[CR_LOG_SUSPECTS_MAX];
    return cr_log_suspects(r->job.log, suspects);
}

static bool is_due(const struct cr_log_repairer *r)
{
    const uint32_t suspects = count_suspects(r);
    const uint32_t most = r->job.postponed > 0 ? POSTPONED_DOUBLINGS_MAX : LOST_DOUBLINGS_MAX;
    if (!r->job.has_core || suspects > r->suspects) return true;
    return suspects > 0 &&
           cr_now_us() >= r->tried_us + ((uint64_t)PAUSE_US << cr_min(r->failures, most));
}

static void report(struct cr_log_repairer *r)
{
    const struct cr_records_job *job = &r->job;
    char quoted[sizeof job->failure.text];
    if (job->repaired > 0) {
        cr_report(CR_LOG_LEVEL_WARN, "store", "log-repaired",
                  "records=%" PRIu64 " blanks=%" PRIu64 " fetched_bytes=%" PRIu64
                  " text=\"damaged records were replaced; check the disk\"",
                  job->repaired, job->blanks, job->fetched_bytes);
    }
    if (r->err != CR_OK) {
        cr_report(CR_LOG_LEVEL_ERROR, "store", "log-not-repaired", "text=%s",
                  cr_report_quote(job->failure.text, quoted, sizeof quoted));
    } else if (job->lost > 0 && job->lost != r->told_lost && job->repaired + job->postponed == 0) {
        /* Otherwise the records that were repaired or will be may help the next attempt. */
        cr_report(CR_LOG_LEVEL_ERROR, "store", "log-not-repaired",
                  "records=%" PRIu64 " text=\"no peer has supplied these damaged records; a backup "
                  "of this node may have them (docs/guides/incidents.md#damaged-files)\"",
                  job->lost);
        r->told_lost = job->lost;
        if (job->has_core) cr_state_db_renew_saves(r->db); /* the log cannot rebuild the state */
    }
}

void cr_log_repairer_run(struct cr_log_repairer *r, bool has_new_peers)
{
    struct cr_records_job *job = &r->job;
    if (has_new_peers) r->failures = (uint32_t)cr_min(r->failures, POSTPONED_DOUBLINGS_MAX);
    if (!is_due(r)) return;
    job->repaired = job->blanks = job->fetched_bytes = job->lost = job->postponed = 0;
    r->err = cr_records_repair(job);
    r->attempts++;
    r->repaired += job->repaired;
    r->suspects = count_suspects(r);
    if (r->suspects == 0) memset(job->waited_us, 0, sizeof job->waited_us);
    r->failures = job->repaired > 0 || r->suspects == 0 ? 0 : r->failures + 1;
    r->tried_us = cr_now_us();
    report(r);
}
