/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/repair/job.h"
#include "node/mounts.h"

static void report(const char *text)
{
    (void)cr_cli_fail(CR_EXIT_OK, "%s", text);
}

static enum cr_err check_secret(void *context, const char *path)
{
    struct cr_secret_key *key = NULL;
    (void)context;
    const enum cr_err err = cr_secret_key_load(path, &key);
    cr_secret_key_free(key);
    return err;
}

static bool read_public_key(void *context, const char *path, struct cr_public_key *out)
{
    struct cr_cli_job *run = context;
    run->key_code = cr_cli_public_key_of(path, out);
    return run->key_code == CR_EXIT_OK;
}

struct cr_repair_job *cr_cli_job_init(struct cr_cli_job *out, const struct cr_config *config)
{
    *out = (struct cr_cli_job){.job = {.io = &cr_files_system,
                                       .config = config,
                                       .report = report,
                                       .context = out,
                                       .check_secret = check_secret,
                                       .read_public_key = read_public_key}};
    return &out->job;
}

int cr_cli_job_result(const struct cr_repair_job *job)
{
    const struct cr_cli_job *run = job->context;
    const enum cr_err err = job->failure.err;
    if (err == CR_OK) return CR_EXIT_OK;
    if (run->key_code != CR_EXIT_OK) return run->key_code;
    return cr_cli_fail(err == CR_ERR_UNAVAILABLE ? CR_EXIT_IO : cr_cli_exit_of(err), "%s",
                       job->failure.text);
}

int cr_cli_config_load_mounted(const char *flag, struct cr_config *out)
{
    struct cr_config_failure failure;
    const int code = cr_cli_config_load(flag, out);
    if (code != CR_EXIT_OK || cr_mounts_check_listed(out, &failure)) return code;
    return cr_cli_fail(CR_EXIT_IO, "%s", failure.text);
}
