/* SPDX-License-Identifier: Apache-2.0 */
/* creto contract convert. The contract keeps the progress, so any run continues any other. */
#include <inttypes.h>
#include <string.h>

#include "cli/contract/lookup.h"
#include "cli/tx/tx.h"

static struct {
    uint64_t limit, steps_max, steps;
    bool repeats;
    char contract[CR_ID_TEXT_BYTES];
    char code[CR_ID_TEXT_BYTES]; /* of the first step; no later one signs for another */
} job = {.limit = 100, .steps_max = 10000};

static json_t *make_step(const struct cr_words *words, struct cr_urls *urls, int *code)
{
    (void)urls;
    *code = cr_cli_contract_id(words->list[0], job.contract);
    if (*code != CR_EXIT_OK) return NULL;
    return json_pack("[{s:s, s:s, s:s, s:o}]", "op", "call", "contract", job.contract, "function",
                     "convert", "input", json_sprintf("{\"limit\":%" PRIu64 "}", job.limit));
}

static int pin_code(struct cr_tx_draft *draft)
{
    if (job.code[0] == 0) {
        json_t *contract;
        const int code = cr_cli_contract_find(draft->urls, job.contract, &contract);
        if (code != CR_EXIT_OK) return code;
        (void)snprintf(job.code, sizeof job.code, "%s", cr_client_text(contract, "code"));
        json_decref(contract);
    }
    json_object_set_new(json_array_get(draft->operations, 0), "code", json_string(job.code));
    return CR_EXIT_OK;
}

static int conclude_step(const struct cr_tx_outcome *outcome, int code)
{
    job.repeats = false;
    if (outcome->result == CR_RESULT_OUT_OF_FUEL || outcome->result == CR_RESULT_TRAPPED)
        return cr_cli_fail(code, "the step may be too large; try a lower --limit");
    if (outcome->result == CR_RESULT_NO_SUCH_FUNCTION)
        return cr_cli_fail(code, "the contract must export 'convert' (contracts/kits/rust-kit.md)");
    if (code != CR_EXIT_OK) return code;
    if (strcmp(outcome->output, "{\"done\":true}") == 0) {
        /* The step of an earlier run may have been for older code. */
        job.repeats = !outcome->is_executed;
        if (!job.repeats && outcome->prints) printf("converted all records\n");
        return CR_EXIT_OK;
    }
    if (strcmp(outcome->output, "{\"done\":false}") != 0) {
        return cr_cli_fail(CR_EXIT_FAILED, "'convert' must return {\"done\":true} or "
                                           "{\"done\":false}; no further step was sent");
    }
    if (++job.steps == job.steps_max) {
        return cr_cli_fail(CR_EXIT_FAILED,
                           "records remain after --steps %" PRIu64 "; run the command again",
                           job.steps);
    }
    job.repeats = true;
    return CR_EXIT_OK;
}

static int run_convert(const struct cr_command *command, int words, char **word)
{
    const struct cr_option options[] = {
        CR_OPT_NUMBER("limit", "N", &job.limit, 1, 1000000, "records per step; default 100"),
        CR_OPT_NUMBER("steps", "N", &job.steps_max, 1, INT64_MAX,
                      "exit with code 1 if records remain after N steps; default 10000")};
    const struct cr_tx_command own = {.options = options,
                                      .options_count = CR_COUNT_OF(options),
                                      .make = make_step,
                                      .amend = pin_code,
                                      .conclude = conclude_step,
                                      .repeats = &job.repeats};
    return cr_tx_submit_with(command, words, word, &own);
}

const struct cr_command cr_contract_convert_commands[] = {
    {"contract convert", "CONTRACT", run_convert,
     "Convert the records of a contract after an upgrade, in steps",
     "  $ creto contract convert credit.json\n\n"
     "The command calls the function convert until it returns {\"done\":true}. Each step is a\n"
     "transaction with its own fee and --timeout. You can safely interrupt and repeat the "
     "command.\n",
     NULL},
    {0},
};
