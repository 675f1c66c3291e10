/* SPDX-License-Identifier: Apache-2.0 */
/* job.h: how a command runs a job of the layer `repair`. */
#ifndef CR_CLI_REPAIR_JOB_H
#define CR_CLI_REPAIR_JOB_H

#include "cli/cli.h"
#include "repair/job.h"

struct cr_cli_job {
    struct cr_repair_job job;
    int key_code; /* of a key that could not be opened; that failure is printed already */
};

/* Returns the job in `out`. It prints its warnings, and asks for passphrases. */
struct cr_repair_job *cr_cli_job_init(struct cr_cli_job *out, const struct cr_config *config);
/* Prints the failure of such a job, if it has one, and returns the exit code. */
int cr_cli_job_result(const struct cr_repair_job *job);

/* Like cr_cli_config_load, but it also fails while a disk of the node is not mounted. A file in the
 * bare mount point would let the node start there. */
int cr_cli_config_load_mounted(const char *flag, struct cr_config *out);

#endif
