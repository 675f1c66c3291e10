/* SPDX-License-Identifier: Apache-2.0 */
#include "store/state/state_progress.h"

#include <inttypes.h>
#include <stdio.h>

#include "os/report.h"
#include "os/supervisor.h"

enum { STEP_PERCENT = 5 };

static void show(struct cr_state_progress *progress, uint64_t percent)
{
    char status[64];
    progress->percent = percent;
    cr_report(CR_LOG_LEVEL_INFO, "store", "converting", "entries=%" PRIu64 " percent=%" PRIu64,
              progress->entries, percent);
    (void)snprintf(status, sizeof status, "converting the state: %" PRIu64 " %%", percent);
    cr_supervisor_show(status);
}

struct cr_state_progress cr_state_progress_begin(uint64_t entries)
{
    struct cr_state_progress progress = {.entries = entries};
    show(&progress, 0);
    return progress;
}

bool cr_state_progress_step(struct cr_state_progress *progress, uint64_t done, uint64_t total)
{
    const uint64_t percent = done < total ? 100 * done / total : 99; /* it is not durable yet */
    if (percent >= progress->percent + STEP_PERCENT) show(progress, percent);
    return !cr_supervisor_wants_stop();
}

enum cr_err cr_state_progress_end(struct cr_state_progress *progress, enum cr_err err,
                                  struct cr_store_failure *failure)
{
    if (err == CR_OK) show(progress, 100);
    cr_supervisor_show("");
    if (err == CR_OK || !cr_supervisor_wants_stop()) return err;
    return cr_store_fail(failure, CR_ERR_UNAVAILABLE,
                         "the conversion of the state was stopped; the next start begins it again");
}
