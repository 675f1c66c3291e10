/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/tx/dry_run.h"

#include <string.h>

#include "cli/contract/runs.h"
#include "cli/tx/tx_report.h"
#include "client/fuel.h"
#include "client/trace.h"

int cr_dry_run_ask(struct cr_urls *urls, const struct cr_tx_file *file,
                   const struct cr_public_key *signer, struct cr_tx_builder *builder,
                   json_t **answer)
{
    char why[CR_WHY_BYTES];
    struct cr_question question;
    struct cr_read read;
    *answer = NULL;
    if (cr_fuel_question(file, signer, builder, &question, why) != CR_OK)
        return cr_cli_fail(CR_EXIT_USAGE, "%s", why);
    if (cr_cli_read(urls, &question, &read) != CR_FOUND) return cr_cli_read_failure(&read);
    *answer = cr_read_take(&read);
    return CR_EXIT_OK;
}

static int judge(const json_t *answer, const char *advice)
{
    const char *result = cr_client_text(answer, "result");
    if (strcmp(result, "ok") == 0) return CR_EXIT_OK;
    return cr_cli_fail_run(result, cr_client_failed_step(json_object_get(answer, "trace")), advice);
}

int cr_dry_run_show(const json_t *answer, bool json)
{
    const json_t *trace = json_object_get(answer, "trace");
    if (json) {
        cr_cli_print_json(json_deep_copy(answer));
    } else {
        printf("dry-run  result=%s\n", cr_client_text(answer, "result"));
        cr_cli_print_logs(answer);
        for (size_t i = 0; i < json_array_size(trace); i++)
            cr_cli_print_step(0, json_array_get(trace, i));
        if (json_array_size(json_object_get(answer, "operations")) > 1)
            cr_tx_print_operations(answer);
    }
    (void)cr_cli_printed(); /* before the message */
    return judge(answer, "");
}

int cr_dry_run_check(const json_t *answer, bool is_proposal)
{
    if (is_proposal && strcmp(cr_client_text(answer, "result"), "fee-unpaid") == 0)
        return judge(answer, ". That account is the group; nothing was signed");
    return judge(answer, is_proposal
                             ? "; nothing was signed. To propose what fails now, name its fuel"
                             : "; nothing was signed");
}
